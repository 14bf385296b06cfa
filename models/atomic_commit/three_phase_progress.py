"""Three-phase commit under fairness: it ends without the coordinator, on a reliable network."""

from __future__ import annotations

from ...language import deliver, heal, restart, timeout, weak_fairness, witness
from .three_phase_system import Role, ThreePhaseCommitSystem


class ThreePhaseCommitProgress(ThreePhaseCommitSystem):
    """The states and steps of the system, with fairness and claims of termination (BHG 7.5)."""

    messages_arrive = weak_fairness(deliver, each=True)
    sites_act = weak_fairness(timeout, "begin", each=True)
    partitions_heal = weak_fairness(heal, each=True)
    sites_return = weak_fairness(restart, each=True)

    # The promises are in invariants/commit_termination.py.

    @witness
    def backup_prepares(self) -> bool:
        """The coordinator is down, and a backup leads the others to commit (TR4)."""
        preparing = any(self.waits_as(p, Role.PREPARING) for p in self.participants)
        return preparing and not self.coordinator_up
