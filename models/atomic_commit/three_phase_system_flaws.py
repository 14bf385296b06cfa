"""Known mistakes in three-phase commit."""

from __future__ import annotations

from ...language import Node, Set, flaw
from .three_phase_system import Decision, State, ThreePhaseCommitSystem


class FlawedThreePhaseCommitSystem(ThreePhaseCommitSystem):
    """Three-phase commit with mistakes in the termination rule and in recovery."""

    backup_skips_phase1: bool = flaw("D02: a prepared backup commits without preparing the others")
    uncertain_means_commit: bool = flaw("D03: the termination rule commits when all are uncertain")
    recover_p_commits: bool = flaw("D04: a prepared participant commits alone when it recovers")
    recover_aborts: bool = flaw("D05: an undecided participant aborts alone when it recovers")
    mixed_means_abort: bool = flaw("the termination rule aborts when some are prepared, some not")

    def conclude(self, backup: Node) -> None:
        """D03 commits where TR3 aborts."""
        if self.uncertain_means_commit and self.all_uncertain(backup):
            self.backup_decides(backup, Decision.COMMIT)
        else:
            super().conclude(backup)

    def all_uncertain(self, backup: Node) -> bool:
        """The backup knows of no participant that is prepared or has decided."""
        return not self.any_committable(backup) and not any(
            self.reports[backup][p] in {State.ABORTED, State.COMMITTED} for p in self.participants
        )

    def prepare_others(self, backup: Node, uncertain: Set[Node]) -> None:
        """D02 and `mixed_means_abort` decide at once, without the round of TR4."""
        if self.backup_skips_phase1:
            self.backup_decides(backup, Decision.COMMIT)
        elif self.mixed_means_abort and (
            len(uncertain) > 0 or self.state[backup] is State.UNCERTAIN
        ):
            self.backup_decides(backup, Decision.ABORT)
        else:
            super().prepare_others(backup, uncertain)

    def recover(self, node: Node) -> None:
        """D04 and D05 decide instead of asking."""
        if self.recover_p_commits and self.state[node] is State.PREPARED:
            self.settle(node, Decision.COMMIT)
        elif self.recover_aborts and self.undecided(node):
            self.settle(node, Decision.ABORT)
        else:
            super().recover(node)
