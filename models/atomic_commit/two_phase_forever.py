"""Two-phase commit, one transaction after the other, for measurements."""

from __future__ import annotations

from ...language import Node, action, assume, crash, each, empty, require, witness
from .two_phase_system import CoordinatorLog, CoordinatorState, Log, State, TwoPhaseCommitSystem


class TwoPhaseCommitForever(TwoPhaseCommitSystem):
    """The steps of `two-phase-commit-system`, with any number of crashes and transactions."""

    @assume
    def counts_no_crashes(self) -> bool:
        """It needs max_crashes = 1: each crash is forgotten at once."""
        return self.max_crashes == 1

    @crash
    def crash_coordinator(self) -> None:
        """The coordinator crashes, however many sites have before."""
        super().crash_coordinator()
        self.crashes = 0

    @crash
    def crash_node(self, node: Node) -> None:
        """A participant crashes, however many sites have before."""
        super().crash_node(node)
        self.crashes = 0

    @action
    def next_transaction(self) -> None:
        """All sites are done, and begin afresh. Messages of the old transaction are ignored."""
        require(self.coordinator_up and self.coordinator is CoordinatorState.FORGOTTEN)
        require(all(self.up[p] and self.has_decided(p) for p in self.participants))
        self.coordinator = CoordinatorState.IDLE
        self.coordinator_log = CoordinatorLog.NONE
        self.state, self.log = each(State.WORKING), each(Log.NONE)
        self.vote, self.decisions = each(None), each(empty())
        self.coordinator_decisions, self.network = empty(), empty()

    def in_doubt(self) -> bool:
        """A running participant has voted yes and knows no decision."""
        return any(self.up[p] and self.state[p] is State.UNCERTAIN for p in self.participants)

    @witness
    def blocked(self) -> bool:
        """A participant is in doubt while the coordinator is down."""
        return self.in_doubt() and not self.coordinator_up

    @witness
    def all_committed(self) -> bool:
        """Every participant has committed."""
        return all(self.committed(p) for p in self.participants)
