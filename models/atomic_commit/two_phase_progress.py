"""Two-phase commit under fairness: it ends only if the coordinator comes back."""

from __future__ import annotations

from ...language import deliver, heal, timeout, weak_fairness, witness
from .two_phase_system import State, TwoPhaseCommitSystem


class TwoPhaseCommitProgress(TwoPhaseCommitSystem):
    """The states and steps of the system, with fairness and claims of termination (BHG 7.4).

    Nobody has to request the commit: a participant that is never asked times out and aborts.
    """

    messages_arrive = weak_fairness(deliver, each=True)
    sites_act = weak_fairness(timeout, "decide", each=True)
    participants_return = weak_fairness("restart_node", heal, each=True)
    coordinator_returns = weak_fairness("restart_coordinator")

    # The promises are in invariants/commit_termination.py.

    @witness
    def left_uncertain(self) -> bool:
        """The coordinator is down while every participant is uncertain."""
        uncertain = all(self.state[p] is State.UNCERTAIN for p in self.participants)
        return uncertain and not self.coordinator_up
