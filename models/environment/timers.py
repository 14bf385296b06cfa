"""Timers without time: a timer that is set may run out at any moment."""

from __future__ import annotations

from typing import Generic

from ...language import Set, Spec, empty, require
from .nodes import N


class Timers(Spec, Generic[N]):
    """One timer per node. You do not need it if `require` can tell when a time-out may happen."""

    timers: Set[N] = empty()  # the nodes whose timer is set

    def set_timer(self, node: N) -> None:
        """Start the node's timer, or start it again."""
        self.timers.add(node)

    def cancel_timer(self, node: N) -> None:
        """Stop the node's timer; nothing if it is not running."""
        self.timers.discard(node)

    def expire(self, node: N) -> None:
        """The guard of a time-out: the timer was running, and has run out."""
        require(node in self.timers)
        self.timers.discard(node)
