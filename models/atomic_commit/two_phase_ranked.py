"""Two-phase commit ends, for any number of resource managers: fairness, claims and rankings."""

from __future__ import annotations

from ...language import Node, Set, deliver, invariant, weak_fairness
from .transaction import RmState
from .two_phase import Prepared, TmState, TwoPhaseCommit


class RankedTwoPhaseCommit(TwoPhaseCommit):
    """Two-phase commit in which nobody stays down, and every message arrives in the end.

    The steps are those of `TwoPhaseCommit`, where a crashed process is one that does nothing.
    Fairness says that it comes back. A resource manager that aborts on its own tells nobody, so
    the transaction manager needs a time-out in that case, and in no other.
    """

    messages_arrive = weak_fairness(deliver, each=True)
    everybody_votes = weak_fairness("prepare", "choose_to_abort", per="rm")
    manager_commits = weak_fairness("tm_commit")
    manager_times_out = weak_fairness("tm_abort")

    # Lemmas. The promises are in invariants/commit_termination.py.

    @invariant
    def prepared_have_voted(self) -> bool:
        """A prepared resource manager has sent Prepared."""
        return all(
            self.rm_state[rm] is not RmState.PREPARED or Prepared(rm) in self.messages
            for rm in self.rms
        )

    def deciding(self) -> bool:
        """The transaction manager has not decided."""
        return self.tm_state is TmState.INIT

    def working(self) -> Set[Node]:
        """The resource managers that have not voted."""
        return {rm for rm in self.rms if self.rm_state[rm] is RmState.WORKING}

    def unheard(self) -> Set[Node]:
        """The resource managers whose vote has not arrived."""
        return {rm for rm in self.rms if rm not in self.tm_prepared}

    def undecided(self) -> Set[Node]:
        """The resource managers that have neither committed nor aborted."""
        return {rm for rm in self.rms if not (self.committed(rm) or self.aborted(rm))}
