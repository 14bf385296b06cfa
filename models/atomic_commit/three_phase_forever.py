"""Three-phase commit, one transaction after the other, for measurements."""

from __future__ import annotations

from ...language import Node, action, assume, crash, each, empty, require, witness
from .three_phase_system import State, ThreePhaseCommitSystem


class ThreePhaseCommitForever(ThreePhaseCommitSystem):
    """The steps of `three-phase-commit-system`, with any number of crashes and transactions."""

    @assume
    def counts_no_crashes(self) -> bool:
        """It needs max_crashes = 1, since each crash is forgotten at once, and total_recovery."""
        return self.max_crashes == 1 and self.total_recovery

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
        require(self.coordinator_up and self.coordinator in {State.COMMITTED, State.ABORTED})
        require(all(self.up[p] and self.decided(p) for p in self.participants))
        self.coordinator, self.state, self.vote = State.INITIAL, each(State.INITIAL), each(None)
        self.failed_sites, self.coordinator_has_failed = empty(), False
        self.network = empty()

    def in_doubt(self) -> bool:
        """A running participant has voted yes and knows no decision."""
        return any(self.up[p] and self.undecided(p) for p in self.participants)

    @witness
    def blocked(self) -> bool:
        """A participant is in doubt while the coordinator is down."""
        return self.in_doubt() and not self.coordinator_up

    @witness
    def all_committed(self) -> bool:
        """Every participant has committed."""
        return all(self.committed(p) for p in self.participants)
