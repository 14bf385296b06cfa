"""Known mistakes in transaction commit and in abstract two-phase commit."""

from __future__ import annotations

from ...language import Node, flaw
from .transaction import RmState, TransactionCommit
from .two_phase import TwoPhaseCommit


class FlawedTransactionCommit(TransactionCommit):
    """Resource managers that decide without regard to the others."""

    abort_after_yes: bool = flaw("C02: a prepared resource manager aborts alone")
    heuristic_commit: bool = flaw("C03: a prepared resource manager commits alone")

    def can_commit(self) -> bool:
        """C03 does not wait until all are prepared."""
        return super().can_commit() or self.heuristic_commit

    def not_committed(self) -> bool:
        """C02 overlooks a commit."""
        return super().not_committed() or self.abort_after_yes


class FlawedTwoPhaseCommit(TwoPhaseCommit):
    """Two-phase commit in which a vote is not binding, or not needed."""

    abort_after_yes: bool = flaw("C02: a prepared resource manager aborts alone")
    missing_vote: bool = flaw("C08: the transaction manager commits with one vote missing")

    def may_abort(self, rm: Node) -> bool:
        """C02 allows an abort after a yes vote."""
        return super().may_abort(rm) or (
            self.abort_after_yes and self.rm_state[rm] is RmState.PREPARED
        )

    def all_prepared(self) -> bool:
        """C08 is off by one."""
        return super().all_prepared() or (self.missing_vote and self.one_is_missing())

    def one_is_missing(self) -> bool:
        """The transaction manager has heard Prepared from all but one."""
        return any(self.tm_prepared == self.rms - {rm} for rm in self.rms)
