"""Known mistakes in leader election on a ring."""

from __future__ import annotations

from ...language import (
    Map,
    flaw,
)
from .ring import Message, Number, Process, RingLeaderElection


class FlawedRingLeaderElection(RingLeaderElection):
    """An election whose numbers are not unique, or not compared."""

    duplicate_ids: bool = flaw("E01: two processes may have the same number")
    no_comparison: bool = flaw("E02: lower numbers are passed on too")

    def all_different(self, numbers: Map[Process, Number]) -> bool:
        """E01 allows any numbering."""
        return self.duplicate_ids or super().all_different(numbers)

    def outranks_receiver(self, message: Message) -> bool:
        """E02 has `!=` for `>`."""
        return super().outranks_receiver(message) or (
            self.no_comparison and message.number != self.number[message.to]
        )
