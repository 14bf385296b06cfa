"""Known mistakes of the proposers, acceptors and learners of single-decree Paxos."""

from __future__ import annotations

from typing import Annotated

from ...language import Map, Set, between, crash, each, flaw, require, timeout, volatile
from .consensus import ProposedValue
from .system import Learner, PaxosSystem, Phase, Promise, Proposer
from .voting import Acceptor, Vote


class FlawedPaxosSystem(PaxosSystem):
    """The Paxos system with mistakes in each role."""

    forget_promise: bool = flaw("P01: an acceptor's promise is lost in a crash")
    forget_accepted: bool = flaw("P02: an acceptor's last vote is lost in a crash")
    disk_loss: bool = flaw("P03: an acceptor loses promise and vote in a crash")
    ignore_reported: bool = flaw("P04: a proposer asks for votes for its own value regardless")
    adopt_lowest: bool = flaw("P05: a proposer takes the earliest of the votes reported")
    adopt_any: bool = flaw("P05: a proposer takes the vote that is reported first")
    accept_without_check: bool = flaw("P06: an acceptor votes whatever it has promised")
    promise_not_recorded: bool = flaw("P07: an acceptor does not note its promise")
    accept_gt: bool = flaw("P08: an acceptor wants a number above its promise, not at least it")
    accept_keeps_maxbal: bool = flaw("P09: to vote in a ballot is not to promise it")
    ballot_reuse: bool = flaw("P10: two proposers use the same number")
    forget_ballot: bool = flaw("P10: a proposer uses a number again after a crash")
    promises_counted_twice: bool = flaw("P11: a proposer counts promises, not acceptors")
    promise_of_other_ballot: bool = flaw("P12: a proposer counts promises of its earlier ballots")
    learner_crosses_ballots: bool = flaw("P13: a learner counts votes across ballots")
    report_first_accepted: bool = flaw("P14: an acceptor reports its first vote, not its last")
    quorum_half: bool = flaw("P15: half of the acceptors pass for a quorum")
    lossy_phase1_no_retry: bool = flaw("P20: a proposer that gets no answer does not ask again")

    # The number of promises received, duplicates included (P11).
    counted: Map[Proposer, Annotated[int, between(0, "len(acceptors)")]] = volatile(each(0))

    def is_majority(self, subset: Set[Acceptor]) -> bool:
        """P15 accepts exactly half."""
        if self.quorum_half:
            return 2 * len(subset) >= len(self.acceptors)
        return super().is_majority(subset)

    # Proposers

    def ask_for_votes(self, proposer: Proposer) -> None:
        """P04 discards the reported vote."""
        if self.ignore_reported:
            self.latest[proposer] = None
        super().ask_for_votes(proposer)

    def prefers(self, vote: Vote, latest: Vote | None) -> bool:
        """P05 keeps the lowest vote, or the first to arrive."""
        if self.adopt_lowest:
            return latest is None or vote.ballot < latest.ballot
        if self.adopt_any:
            return latest is None
        return super().prefers(vote, latest)

    def is_number_of(self, ballot: int, proposer: Proposer) -> bool:
        """P10 shares all numbers among the proposers."""
        return self.ballot_reuse or super().is_number_of(ballot, proposer)

    @crash
    def crash_proposer(self, proposer: Proposer) -> None:
        """A proposer crashes; with `forget_ballot` it loses its number too."""
        super().crash_proposer(proposer)
        if self.forget_ballot:
            self.tried[proposer] = -1

    def record_promise(self, proposer: Proposer, message: Promise) -> None:
        """P11 counts every message."""
        super().record_promise(proposer, message)
        if self.promises_counted_twice:
            self.counted[proposer] += 1

    def has_majority(self, proposer: Proposer) -> bool:
        """P11 uses its count instead of the set of senders."""
        if self.promises_counted_twice:
            return 2 * self.counted[proposer] > len(self.acceptors)
        return super().has_majority(proposer)

    def drop_promises(self, proposer: Proposer) -> None:
        """The count of P11 is dropped with the promises."""
        super().drop_promises(proposer)
        self.counted[proposer] = 0

    def counts(self, proposer: Proposer, message: Promise) -> bool:
        """P12 does not check the ballot of a promise."""
        if self.promise_of_other_ballot:
            return self.phase[proposer] is Phase.PREPARING
        return super().counts(proposer, message)

    @timeout
    def time_out(self, proposer: Proposer) -> None:
        """A proposer sends its requests again; with P20 it never does."""
        require(not self.lossy_phase1_no_retry)
        super().time_out(proposer)

    # Acceptors

    def recover(self, node: Acceptor) -> None:
        """P01 to P03 lose state that must be durable."""
        super().recover(node)
        if self.forget_promise or self.disk_loss:
            self.max_bal[node] = -1
        if self.forget_accepted or self.disk_loss:
            self.vote[node] = None

    def promise(self, acceptor: Acceptor, ballot: int) -> None:
        """P07 answers without storing the number."""
        if self.promise_not_recorded:
            self.send(Promise(acceptor, ballot, self.vote[acceptor]))
        else:
            super().promise(acceptor, ballot)

    def may_vote(self, acceptor: Acceptor, ballot: int) -> bool:
        """P08 has `>` for `>=`; P06 does not compare at all."""
        if self.accept_gt:
            return ballot > self.max_bal[acceptor]
        return self.accept_without_check or super().may_vote(acceptor, ballot)

    def cast_vote(self, acceptor: Acceptor, vote: Vote) -> None:
        """P09 keeps the old promise; P14 keeps the old vote."""
        promised = self.max_bal[acceptor]
        first = self.vote[acceptor]
        super().cast_vote(acceptor, vote)
        if self.accept_keeps_maxbal:
            self.max_bal[acceptor] = promised
        if self.report_first_accepted and first is not None:
            self.vote[acceptor] = first

    # Learners

    def agreeing(self, learner: Learner, vote: Vote) -> Set[Acceptor]:
        """P13 compares values and ignores ballots."""
        if self.learner_crosses_ballots:
            return {a for a in self.acceptors if self.has_value(self.heard[learner][a], vote.value)}
        return super().agreeing(learner, vote)

    def has_value(self, vote: Vote | None, value: ProposedValue) -> bool:
        """There is a vote, and it is for the value."""
        return vote is not None and vote.value == value

    def learned(self, listener: Learner, value: ProposedValue) -> bool:
        """Without `tells_learners`, P13 extends the values that a learner could learn."""
        if self.learner_crosses_ballots and not self.tells_learners:
            return self.seems_chosen(value)
        return super().learned(listener, value)

    def seems_chosen(self, value: ProposedValue) -> bool:
        """With P13, a majority has voted for the value, in any ballots."""
        voters = {a for a in self.acceptors if any(v.value == value for v in self.votes[a])}
        return self.learner_crosses_ballots and self.is_majority(voters)
