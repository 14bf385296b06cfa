"""Incarnation numbers, which tell a node from its earlier lives."""

from __future__ import annotations

from typing import Annotated, Generic

from ...language import Map, Spec, between, durable, each, parameter, within
from .nodes import N

Incarnation = Annotated[int, between(0, "max_incarnation")]


class Incarnations(Spec, Generic[N]):
    """Each node numbers its lives, so that it can ignore messages to an earlier one.

    Call `reincarnate` at a restart. A request carries its sender's `incarnation` in a field of the
    type `Incarnation`, the answer repeats it, and its receiver tests `is_current`.
    """

    max_incarnation: int = parameter(1, at_least=0)

    # Written out, since `part` does not rename the parameter inside an alias.
    # restarts of each node
    incarnation: Map[N, Annotated[int, between(0, "max_incarnation")]] = durable(each(0))

    def reincarnate(self, node: N) -> None:
        """Begin the node's next life."""
        within(self.incarnation[node] < self.max_incarnation, "more incarnations")
        self.incarnation[node] += 1

    def is_current(self, node: N, incarnation: int) -> bool:
        """True if the number is that of the node's present life."""
        return incarnation == self.incarnation[node]
