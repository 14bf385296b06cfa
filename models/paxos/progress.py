"""Paxos under fairness: proposers may duel for ever, and a distinguished one succeeds."""

from __future__ import annotations

from dataclasses import replace

from ...language import (
    Set,
    action,
    assume,
    deliver,
    request,
    require,
    timeout,
    weak_fairness,
    within,
    witness,
)
from .consensus import ProposedValue
from .system import Accept, Message, PaxosSystem, Prepare, Promise, Proposer
from .voting import Ballot, Vote


def lowered(ballot: int, gap: int) -> int:
    """The number of a ballot once the number `gap` is taken out."""
    return ballot - 1 if ballot > gap else ballot


def lowered_vote(vote: Vote | None, gap: int) -> Vote | None:
    """A vote, if any, with its new number."""
    return None if vote is None else Vote(lowered(vote.ballot, gap), vote.value)


def lowered_message(message: Message, gap: int) -> Message:
    """A message with its new numbers."""
    ballot = lowered(message.ballot, gap)
    if isinstance(message, Promise):
        return Promise(message.sender, ballot, lowered_vote(message.vote, gap))
    return replace(message, ballot=ballot)


class PaxosProgress(PaxosSystem):
    """Proposers try ever higher ballots until a value is chosen (2.4).

    The protocol only compares numbers, so `renumber` closes the gaps between those in use, and
    `ballots` bounds how many are in use at once. Two guards of `propose` are assumptions: a
    proposer's time-out outlasts its messages, and it knows a number above all others.

    Left out: how the distinguished proposer is elected; messages to learners; duplicates.
    """

    @assume
    def ballots_end(self) -> bool:
        """Progress needs duplicating and tells_learners off: a ballot ends with its requests."""
        return not self.duplicating and not self.tells_learners

    distinguished: Proposer | None = None  # once set, the only one to begin ballots

    messages_arrive = weak_fairness(deliver)
    proposers_retry = weak_fairness("propose", "renumber")

    @request
    def propose(self, proposer: Proposer, ballot: Ballot, value: ProposedValue) -> None:
        """A proposer whose last ballot has failed begins one above all others (2.4)."""
        require(self.may_retry(proposer))
        require(self.proposal[proposer] is None or self.proposal[proposer] == value)
        require(ballot == min(self.highest() + 1, self.ballots - 1))
        require(not self.gaps())
        within(ballot > self.highest(), "more ballots in use at once")
        if self.tried[proposer] >= 0:
            self.close(self.tried[proposer])
        super().propose(proposer, ballot, value)

    @timeout
    def time_out(self, proposer: Proposer) -> None:
        """A proposer never repeats its requests: it begins a new ballot."""
        require(False)

    @action
    def distinguish(self, proposer: Proposer) -> None:
        """The proposers agree on one of them (2.4). Ballots that have begun go on."""
        require(self.distinguished is None)
        self.distinguished = proposer

    @action
    def renumber(self, gap: Ballot) -> None:
        """The ballots above the lowest unused number move down by one. No process notices."""
        require({proposer for proposer in self.proposers if self.may_retry(proposer)})
        require(gap == min(self.gaps(), default=-1))
        self.network = {lowered_message(message, gap) for message in self.network}
        for proposer in self.proposers:
            self.tried[proposer] = lowered(self.tried[proposer], gap)
            self.latest[proposer] = lowered_vote(self.latest[proposer], gap)
        for acceptor in self.acceptors:
            self.max_bal[acceptor] = lowered(self.max_bal[acceptor], gap)
            self.vote[acceptor] = lowered_vote(self.vote[acceptor], gap)
            self.votes[acceptor] = {
                Vote(lowered(vote.ballot, gap), vote.value) for vote in self.votes[acceptor]
            }
        for ballot in range(gap, self.ballots - 1):
            self.owner[ballot] = self.owner[ballot + 1]
        self.owner[self.ballots - 1] = None

    # Rules and helpers

    def may_retry(self, proposer: Proposer) -> bool:
        """The proposer may lead, its last ballot has run its course, and nothing is chosen."""
        return (
            self.proposer_up[proposer]
            and (self.distinguished is None or self.distinguished == proposer)
            and self.tried[proposer] not in {m.ballot for m in self.network if self.travels(m)}
            and not self.has_choice()
        )

    def close(self, ballot: int) -> None:
        """Drop a failed ballot from the history, and its requests to crashed acceptors."""
        self.network = {message for message in self.network if message.ballot != ballot}
        self.owner[ballot] = None
        for acceptor in self.acceptors:
            self.votes[acceptor] = {vote for vote in self.votes[acceptor] if vote.ballot != ballot}

    def travels(self, message: Message) -> bool:
        """The message does not wait for a crashed acceptor."""
        return not isinstance(message, Prepare | Accept) or self.up[message.to]

    def highest(self) -> int:
        """The number of the newest ballot; -1 before the first."""
        return max(self.tried[proposer] for proposer in self.proposers)

    def gaps(self) -> Set[int]:
        """The numbers below the highest that no process and no message has."""
        return {b for b in range(self.ballots) if b < self.highest() and not self.is_used(b)}

    def is_used(self, ballot: int) -> bool:
        """A process or a report has the number. Every message is of a ballot in `tried`."""
        return (
            any(self.tried[p] == ballot or cast_in(self.latest[p], ballot) for p in self.proposers)
            or any(self.max_bal[a] == ballot for a in self.acceptors)
            or any(cast_in(self.vote[a], ballot) for a in self.acceptors)
            or any(isinstance(m, Promise) and cast_in(m.vote, ballot) for m in self.network)
        )

    def has_choice(self) -> bool:
        """Some value is chosen."""
        return any(self.is_chosen(value) for value in self.values)

    # Progress

    def enough_are_up(self) -> bool:
        """All proposers and a majority of the acceptors are up."""
        running = {acceptor for acceptor in self.acceptors if self.up[acceptor]}
        return self.is_majority(running) and all(self.proposer_up[p] for p in self.proposers)

    def one_leads(self) -> bool:
        """A proposer is distinguished, and enough processes are up."""
        return self.distinguished is not None and self.enough_are_up()

    # The promises are in invariants/progress.py.

    @witness
    def leader_is_outbid(self) -> bool:
        """The distinguished proposer has lost a ballot to a rival, and must try again."""
        leader = self.distinguished
        if leader is None:
            return False
        return 0 <= self.tried[leader] < self.highest() and self.may_retry(leader)


def cast_in(vote: Vote | None, ballot: int) -> bool:
    """There is a vote, and it is of this ballot."""
    return vote is not None and vote.ballot == ballot
