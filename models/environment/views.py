"""Versioned views of a configuration, which nodes learn at different times."""

from __future__ import annotations

from typing import Annotated, Generic, TypeVar

from ...language import (
    Map,
    Seq,
    Spec,
    action,
    at_most,
    between,
    durable,
    each,
    empty,
    parameter,
    require,
    weak_fairness,
    within,
)
from .nodes import N

V = TypeVar("V")

Version = Annotated[int, between(0, "max_version")]


class Views(Spec, Generic[V, N]):
    """Numbered views, such as lists of members. Each node acts on the latest view on its disk.

    Call `publish` in `@start` for version 0, which all nodes know, and in steps for later ones.
    """

    max_version: int = parameter(1, at_least=0)

    views: Annotated[Seq[V], at_most("max_version + 1")] = empty()  # all views so far, oldest first
    # Written out, since `part` does not rename the parameter inside an alias.
    known: Map[N, Annotated[int, between(0, "max_version")]] = durable(each(0))  # its latest view

    def can_learn(self, node: N) -> bool:
        """Hook: False while a node is down or cut off from the authority."""
        return True

    def view_changed(self, node: N, before: int) -> None:
        """Hook: a node has left the version `before` for a later one."""

    def next_version(self) -> int:
        """The version that `publish` gives next; not possible beyond `max_version`."""
        within(len(self.views) <= self.max_version, "more views")
        return len(self.views)

    def publish(self, view: V) -> None:
        """Give a view the next version."""
        self.next_version()
        self.views.append(view)

    def view_of(self, node: N) -> V:
        """The view that a node acts on."""
        return self.views[self.known[node]]

    def adopt(self, node: N, version: int) -> None:
        """Move a node to a version, such as one that a message names, unless that goes back."""
        before = self.known[node]
        if version > before:
            self.known[node] = version
            self.view_changed(node, before)

    @action
    def learn(self, node: N) -> None:
        """A node learns the next view."""
        require(self.can_learn(node) and self.known[node] + 1 < len(self.views))
        self.adopt(node, self.known[node] + 1)

    views_spread = weak_fairness(learn, per="node")
