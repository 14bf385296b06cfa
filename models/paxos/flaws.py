"""Known mistakes in voting and in abstract Paxos."""

from __future__ import annotations

from ...language import Set, flaw, is_quorum
from .consensus import ProposedValue
from .spec import Paxos, Promise
from .voting import Acceptor, Voting


class FlawedVoting(Voting):
    """Voting without one of the two guards that read the votes of others."""

    ignore_reported: bool = flaw("P04: an acceptor votes without asking whether the value is safe")
    ballot_reuse: bool = flaw("P10: acceptors vote for different values in one ballot")

    def some_quorum_shows_safe_at(self, ballot: int, value: ProposedValue) -> bool:
        """P04 treats every value as safe."""
        return self.ignore_reported or super().some_quorum_shows_safe_at(ballot, value)

    def no_other_value_at(self, ballot: int, value: ProposedValue) -> bool:
        """P10 ignores the other votes of the ballot."""
        return self.ballot_reuse or super().no_other_value_at(ballot, value)


class FlawedPaxos(Paxos):
    """Paxos with a weakened guard."""

    ignore_reported: bool = flaw("P04: a leader asks for votes for any value regardless")
    adopt_any: bool = flaw("P05: a leader takes any of the votes reported, not the latest")
    accept_without_check: bool = flaw("P06: an acceptor votes whatever it has promised")
    quorum_half: bool = flaw("P15: half of the acceptors pass for a quorum")

    def adopt_reported_value(self, bal: int, val: ProposedValue, quorum: Set[Acceptor]) -> None:
        """P04 allows any value."""
        if not self.ignore_reported:
            super().adopt_reported_value(bal, val, quorum)

    def is_highest_numbered(self, report: Promise, reports: Set[Promise]) -> bool:
        """P05 allows any reported vote."""
        return self.adopt_any or super().is_highest_numbered(report, reports)

    def may_vote(self, acc: Acceptor, bal: int) -> bool:
        """P06 ignores the promise."""
        return self.accept_without_check or super().may_vote(acc, bal)

    def is_majority(self, group: Set[Acceptor]) -> bool:
        """P15 accepts any group whose complement is not a majority."""
        return super().is_majority(group) or (
            self.quorum_half and not is_quorum(self.acceptors - group, self.acceptors)
        )
