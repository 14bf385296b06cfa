"""Single-decree Paxos as a system: proposers, acceptors, learners, crashes, a bad network."""

from __future__ import annotations

from enum import Enum

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    crash,
    deliver,
    durable,
    each,
    empty,
    is_quorum,
    parameter,
    record,
    refines,
    request,
    require,
    restart,
    step_property,
    timeout,
    volatile,
    within,
)
from ..environment import CrashRestart, UnorderedNetwork
from .consensus import ProposedValue
from .voting import Acceptor, Ballot, BallotOrNone, Vote, Voting


class Proposer(Node):
    """A process that proposes values on behalf of clients."""


class Learner(Node):
    """A process that learns the chosen value."""


class Phase(Enum):
    """The progress of a proposer in its current ballot."""

    IDLE = "idle"
    PREPARING = "preparing"  # it waits for promises
    PROPOSING = "proposing"  # it has asked for votes


@record
class Prepare:
    """The proposer of `ballot` to an acceptor: a prepare request (1a)."""

    to: Acceptor
    ballot: Ballot


@record
class Promise:
    """An acceptor to the proposer of `ballot`: a promise, with its last vote (1b)."""

    sender: Acceptor
    ballot: Ballot
    vote: Vote | None


@record
class Accept:
    """The proposer of `ballot` to an acceptor: an accept request (2a)."""

    to: Acceptor
    ballot: Ballot
    value: ProposedValue


@record
class Accepted:
    """An acceptor to a learner: it has voted for `value` in `ballot` (2b)."""

    sender: Acceptor
    to: Learner
    ballot: Ballot
    value: ProposedValue


Message = Prepare | Promise | Accept | Accepted


class PaxosSystem(UnorderedNetwork[Message], CrashRestart[Acceptor]):
    """Proposers, acceptors and learners choose one value.

    Lamport, 'Paxos Made Simple' (2001), sections 2.2 to 2.5, cited by section. Ballots are his
    proposal numbers; a vote is an accepted proposal. A number belongs to the first proposer that
    uses it, which covers every way to divide the numbers.

    Left out: a distinguished proposer, which only progress needs (2.4); crashes of learners, which
    are equivalent to lost messages; refusals, an optimisation (2.2).
    """

    proposers: Nodes[Proposer]
    acceptors: Nodes[Acceptor]
    learners: Nodes[Learner]
    values: Nodes[ProposedValue]
    ballots: int = parameter(2, at_least=1, at_most=8)
    proposers_crash: bool = parameter(False)  # otherwise only acceptors crash
    tells_learners: bool = parameter(True)  # false: no 2b messages; learners read the votes
    promises_again: bool = parameter(False)  # phase 1 (b) also answers a repeated number

    # Proposers: the highest number used (2.5); its phase and proposed value, and the
    # promises it has, with the latest vote that they report.
    tried: Map[Proposer, BallotOrNone] = durable(each(-1))
    phase: Map[Proposer, Phase] = volatile(each(Phase.IDLE))
    proposal: Map[Proposer, ProposedValue | None] = volatile(each(None))
    promised_by: Map[Proposer, Set[Acceptor]] = volatile(each(empty()))
    latest: Map[Proposer, Vote | None] = volatile(each(None))
    proposer_up: Map[Proposer, bool] = each(True)

    # Acceptors: the number of the highest ballot taken part in, and the last vote (2.2).
    max_bal: Map[Acceptor, BallotOrNone] = durable(each(-1))
    vote: Map[Acceptor, Vote | None] = durable(each(None))

    # Learners: the latest vote heard of from each acceptor (2.3).
    heard: Map[Learner, Map[Acceptor, Vote | None]] = each(each(None))

    # History: the owner of each number, requested values, votes cast, learned values.
    owner: Map[Ballot, Proposer | None] = each(None)
    requested: Set[ProposedValue] = empty()
    votes: Map[Acceptor, Set[Vote]] = each(empty())
    decided: Map[Learner, Set[ProposedValue]] = each(empty())

    # Proposers

    @request
    def propose(self, proposer: Proposer, ballot: Ballot, value: ProposedValue) -> None:
        """Asked by a client, a proposer sends prepare requests with a new number (2.2, 1 (a)).

        It abandons its current ballot. The number is its own, and above all that it has used (2.5).
        """
        require(self.proposer_up[proposer])
        require(ballot > self.tried[proposer])
        require(self.owner[ballot] is None or self.is_number_of(ballot, proposer))
        self.owner[ballot] = proposer
        self.requested.add(value)
        self.drop_promises(proposer)
        self.tried[proposer] = ballot
        self.phase[proposer] = Phase.PREPARING
        self.proposal[proposer] = value
        for acceptor in self.acceptors:
            self.send(Prepare(acceptor, ballot))

    @deliver
    def receive_promise(self, proposer: Proposer, message: Promise) -> None:
        """With promises from a majority, a proposer asks for votes (2.2, 2 (a)).

        It proposes the value of the latest vote reported, or its own if none is reported.
        """
        self.receive(message)
        require(self.proposer_up[proposer])
        require(self.is_number_of(message.ballot, proposer))
        if self.counts(proposer, message):
            self.record_promise(proposer, message)
            if self.has_majority(proposer):
                self.ask_for_votes(proposer)

    @timeout
    def time_out(self, proposer: Proposer) -> None:
        """A proposer without an answer sends its requests again: messages may be lost (2.2)."""
        require(self.lossy)
        require(self.proposer_up[proposer])
        require(self.phase[proposer] is not Phase.IDLE)
        if self.phase[proposer] is Phase.PREPARING:
            for acceptor in self.acceptors - self.promised_by[proposer]:
                self.send(Prepare(acceptor, self.tried[proposer]))
        else:
            self.send_accept_requests(proposer)

    @crash
    def crash_proposer(self, proposer: Proposer) -> None:
        """A proposer crashes and keeps only its highest number (2.5)."""
        require(self.proposers_crash)
        require(self.proposer_up[proposer])
        require(self.phase[proposer] is not Phase.IDLE)  # else it has nothing to lose
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.proposer_up[proposer] = False
        self.lose_volatile(proposer)

    @restart
    def restart_proposer(self, proposer: Proposer) -> None:
        """A proposer starts again, and waits for clients."""
        require(not self.crash_stop)
        require(not self.proposer_up[proposer])
        self.proposer_up[proposer] = True

    # Acceptors

    @deliver
    def receive_prepare(self, message: Prepare) -> None:
        """An acceptor promises a number that is above all others so far (2.2, 1 (b))."""
        self.receive(message)
        acceptor = message.to
        require(self.up[acceptor])
        if self.may_promise(acceptor, message.ballot):
            self.promise(acceptor, message.ballot)

    @deliver
    def receive_accept(self, message: Accept) -> None:
        """An acceptor votes as asked, unless it has promised a higher number (2.2, 2 (b)).

        It tells all learners (2.3).
        """
        self.receive(message)
        acceptor = message.to
        require(self.up[acceptor])
        if self.may_vote(acceptor, message.ballot):
            self.cast_vote(acceptor, Vote(message.ballot, message.value))
            if self.tells_learners:
                for learner in self.learners:
                    self.send(Accepted(acceptor, learner, message.ballot, message.value))

    # Learners

    @deliver
    def receive_accepted(self, message: Accepted) -> None:
        """A learner that knows of a majority of votes in one ballot learns their value (2.3)."""
        self.receive(message)
        learner = message.to
        vote = Vote(message.ballot, message.value)
        if self.is_later(vote, self.heard[learner][message.sender]):
            self.heard[learner][message.sender] = vote
            if self.is_majority(self.agreeing(learner, vote)):
                self.decided[learner].add(vote.value)

    # Rules and helpers

    def is_number_of(self, ballot: int, proposer: Proposer) -> bool:
        """The proposer owns the number."""
        return self.owner[ballot] == proposer

    def is_majority(self, subset: Set[Acceptor]) -> bool:
        """These acceptors are a quorum."""
        return is_quorum(subset, self.acceptors)

    def may_promise(self, acceptor: Acceptor, ballot: int) -> bool:
        """The number is above the acceptor's promise, or equal to it with `promises_again`."""
        if self.promises_again and ballot == self.max_bal[acceptor]:
            return True
        return ballot > self.max_bal[acceptor]

    def promise(self, acceptor: Acceptor, ballot: int) -> None:
        """The acceptor stores the number, then answers with its last vote."""
        self.max_bal[acceptor] = ballot
        self.send(Promise(acceptor, ballot, self.vote[acceptor]))

    def may_vote(self, acceptor: Acceptor, ballot: int) -> bool:
        """P1a: the acceptor has not promised a higher number."""
        return ballot >= self.max_bal[acceptor]

    def cast_vote(self, acceptor: Acceptor, vote: Vote) -> None:
        """The acceptor stores the vote, which is also a promise of its ballot."""
        self.max_bal[acceptor] = vote.ballot
        self.vote[acceptor] = vote
        self.votes[acceptor].add(vote)

    def counts(self, proposer: Proposer, message: Promise) -> bool:
        """The promise is for the ballot that the proposer is preparing."""
        return self.phase[proposer] is Phase.PREPARING and message.ballot == self.tried[proposer]

    def record_promise(self, proposer: Proposer, message: Promise) -> None:
        """The proposer notes the sender, and keeps the latest vote reported so far."""
        self.promised_by[proposer].add(message.sender)
        vote = message.vote
        if vote is not None and self.prefers(vote, self.latest[proposer]):
            self.latest[proposer] = vote

    def has_majority(self, proposer: Proposer) -> bool:
        """The proposer has promises from a majority."""
        return self.is_majority(self.promised_by[proposer])

    def prefers(self, vote: Vote, latest: Vote | None) -> bool:
        """P2c: a proposer adopts the highest-numbered of the votes reported."""
        return self.is_later(vote, latest)

    def ask_for_votes(self, proposer: Proposer) -> None:
        """The proposer settles its value and sends accept requests."""
        latest = self.latest[proposer]
        if latest is not None:
            self.proposal[proposer] = latest.value
        self.phase[proposer] = Phase.PROPOSING
        self.drop_promises(proposer)
        self.send_accept_requests(proposer)

    def send_accept_requests(self, proposer: Proposer) -> None:
        """The proposer asks all acceptors to vote for its proposal."""
        value = self.proposal[proposer]
        require(value is not None)
        assert value is not None
        for acceptor in self.acceptors:
            self.send(Accept(acceptor, self.tried[proposer], value))

    def drop_promises(self, proposer: Proposer) -> None:
        """The proposer discards the promises that it has collected."""
        self.promised_by[proposer] = empty()
        self.latest[proposer] = None

    def is_later(self, vote: Vote, before: Vote | None) -> bool:
        """The vote is in a higher ballot than `before`, or `before` is None."""
        return before is None or vote.ballot > before.ballot

    def agreeing(self, learner: Learner, vote: Vote) -> Set[Acceptor]:
        """The acceptors whose latest vote, as far as the learner knows, is this one."""
        return {a for a in self.acceptors if self.heard[learner][a] == vote}

    # Lemmas

    @step_property
    def votes_as_asked(self, after: PaxosSystem) -> bool:
        """P1a, the other half: an accept request gets a vote unless a higher number is promised.

        Section 2.2, phase 2 (b). A request has arrived when it is no longer in flight, so this says
        nothing where messages are lost or repeated.
        """
        return self.lossy or all(
            not isinstance(message, Accept)
            or message in after.network
            or self.left_behind(message.to, message.ballot)
            or after.voted_for(message.to, message.ballot, message.value)
            for message in self.network
        )

    # Predicates for the invariants, and the refinement mapping

    def choosable(self) -> Set[ProposedValue]:
        """All values."""
        return self.values

    def proposed(self, value: ProposedValue) -> bool:
        """A client has requested the value."""
        return value in self.requested

    def is_chosen(self, value: ProposedValue) -> bool:
        """A quorum has voted for the value in some ballot."""
        return any(
            self.is_majority({a for a in self.acceptors if self.voted_for(a, ballot, value)})
            for ballot in range(self.ballots)
        )

    def voted_for(self, acceptor: Acceptor, ballot: int, value: ProposedValue) -> bool:
        """The acceptor has cast this vote at some time."""
        return Vote(ballot, value) in self.votes[acceptor]

    def left_behind(self, acceptor: Acceptor, ballot: int) -> bool:
        """The acceptor's current promise is for a higher ballot."""
        return self.max_bal[acceptor] > ballot

    def listeners(self) -> Set[Learner]:
        """The learners."""
        return self.learners

    def learned(self, listener: Learner, value: ProposedValue) -> bool:
        """The learner has learned the value; without `tells_learners`, it could learn it."""
        if self.tells_learners:
            return value in self.decided[listener]
        return self.is_chosen(value)

    def given_up(self) -> bool:
        """The highest number is used, and its proposer has crashed since."""
        last = self.owner[self.ballots - 1]
        return last is not None and self.phase[last] is Phase.IDLE

    @refines(Voting)
    def voting(self) -> Voting:
        """The history of votes, and each acceptor's current promise."""
        return Voting(
            acceptors=self.acceptors,
            values=self.values,
            ballots=self.ballots,
            votes={a: self.votes[a] for a in self.acceptors},
            max_bal={a: self.max_bal[a] for a in self.acceptors},
        )
