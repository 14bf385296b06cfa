"""The sites of enhanced three-phase commit (E3PC), without a network."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    between,
    durable,
    each,
    empty,
    is_quorum,
    parameter,
    record,
    refines,
    request,
    require,
    volatile,
)
from ..environment import CrashRestart
from .transaction import RmState, TransactionCommit

Number = Annotated[int, between(0, "max_regroupings + 2 * max_crashes + 1")]


class State(Enum):
    """The durable state of a site; the values are Skeen's letters."""

    INITIAL = "q"
    UNCERTAIN = "w"
    PRE_COMMITTED = "pc"
    PRE_ABORTED = "pa"
    COMMITTED = "c"
    ABORTED = "a"


class Vote(Enum):
    """A site's answer to a vote request."""

    YES = "yes"
    NO = "no"


class Decision(Enum):
    """The outcome of the transaction."""

    COMMIT = "commit"
    ABORT = "abort"


class Role(Enum):
    """The current task of an undecided site."""

    FOLLOWING = "following"  # it does what its leader says
    COUNTING = "counting"  # the coordinator: it collects votes
    NUMBERING = "numbering"  # an elected leader: it collects counters
    COLLECTING = "collecting"  # a leader whose election has a number: it collects reports
    ATTEMPTING = "attempting"  # a leader: it waits until a quorum has accepted its attempt


@record
class VoteRequest:
    """Coordinator to site: vote."""


@record
class VoteReply:
    """Site to coordinator: its vote."""

    vote: Vote


@record
class Inquiry:
    """Elected leader to site: a request for its counter."""


@record
class Counter:
    """Site to leader: the last election it took part in."""

    last_elected: Number


@record
class Numbered:
    """Leader to site: the number of this election, above the counters of all members."""

    number: Number


@record
class Report:
    """Site to leader: its state, and the last attempt it took part in."""

    state: State
    last_attempt: Number


@record
class Attempt:
    """Leader to site: move to `target`, in election `number`."""

    number: Number
    target: State


@record
class Accept:
    """Site to leader: I have moved."""

    number: Number


@record
class DecisionNotice:
    """COMMIT or ABORT from a site that has decided."""

    decision: Decision


Message = (
    VoteRequest
    | VoteReply
    | Inquiry
    | Counter
    | Numbered
    | Report
    | Attempt
    | Accept
    | DecisionNotice
)


class QuorumCommit(CrashRestart):
    """The state of the sites, and their answers to elections and messages.

    A spec that extends this adds a network (`dispatch`, and steps that call the `on_` methods) and
    a membership service (steps that call `lead`). Sections are those of Keidar and Dolev (1998).
    """

    sites: Nodes
    max_regroupings: int = parameter(2, at_least=0, at_most=6)

    # Stable storage: the state, Last_Elected and Last_Attempt.
    state: Map[Node, State] = durable(each(State.INITIAL))
    last_elected: Map[Node, Number] = durable(each(1))
    last_attempt: Map[Node, Number] = durable(each(0))

    # An undecided site's role and leader. A leader also has the sites whose answer is missing, its
    # members and their highest counter (while numbering), their reports, the target of its
    # attempt, and the sites that have accepted it.
    role: Map[Node, Role] = volatile(each(Role.FOLLOWING))
    leader: Map[Node, Node | None] = volatile(each(None))
    awaited: Map[Node, Set[Node]] = volatile(each(empty()))
    members: Map[Node, Set[Node]] = volatile(each(empty()))
    highest: Map[Node, Number] = volatile(each(0))
    reports: Map[Node, Map[Node, Report | None]] = volatile(each(each(None)))
    target: Map[Node, State | None] = volatile(each(None))
    accepted: Map[Node, Set[Node]] = volatile(each(empty()))

    # History: votes.
    vote: Map[Node, Vote | None] = each(None)

    # Voting

    @request
    def begin(self, site: Node) -> None:
        """A site becomes the coordinator: it votes yes, and asks all others to vote."""
        require(self.up[site])
        require(all(self.state[s] is State.INITIAL for s in self.sites))
        self.state[site] = State.UNCERTAIN
        self.vote[site] = Vote.YES
        others = Set(s for s in self.sites if s != site)
        self.role[site] = Role.COUNTING
        self.awaited[site] = others
        for other in others:
            self.dispatch(site, other, VoteRequest())
        if len(others) == 0:
            self.attempt(site, State.PRE_COMMITTED, others)

    def on_vote_request(self, sender: Node, to: Node, vote: Vote) -> None:
        """A site votes; no is a decision."""
        require(vote is Vote.NO or self.state[to] is State.INITIAL)
        if self.state[to] is State.INITIAL:
            self.vote[to] = vote
            if vote is Vote.YES:
                self.state[to] = State.UNCERTAIN
                self.leader[to] = sender
            else:
                self.settle(to, Decision.ABORT)
            self.dispatch(to, sender, VoteReply(vote))

    def on_vote(self, sender: Node, to: Node, message: VoteReply) -> None:
        """The last yes makes the coordinator pre-commit; a no aborts."""
        if self.role[to] is Role.COUNTING:
            if message.vote is Vote.NO:
                self.announce(to, Decision.ABORT)
            else:
                self.awaited[to].discard(sender)
                if not self.awaited[to]:
                    others = Set(s for s in self.sites if s != to)
                    self.attempt(to, State.PRE_COMMITTED, others)

    # Recovery: section 5 of the paper

    def lead(self, leader: Node, others: Set[Node]) -> None:
        """An elected leader sends its decision to the members, or asks for their counters."""
        if self.decided(leader):
            for other in others:
                self.dispatch(leader, other, DecisionNotice(self.decision(leader)))
        else:
            self.stand_down(leader)
            self.role[leader] = Role.NUMBERING
            self.awaited[leader] = others
            self.members[leader] = others
            self.highest[leader] = self.last_elected[leader]
            for other in others:
                self.dispatch(leader, other, Inquiry())
            if len(others) == 0:
                self.number(leader)

    def on_inquiry(self, sender: Node, to: Node) -> None:
        """A site follows the new leader; one that has not voted aborts first."""
        if self.state[to] is State.INITIAL:
            self.settle(to, Decision.ABORT)
        if not self.decided(to):
            self.stand_down(to)
            self.leader[to] = sender
        self.dispatch(to, sender, Counter(self.last_elected[to]))

    def on_counter(self, sender: Node, to: Node, message: Counter) -> None:
        """With the last counter the leader numbers its election."""
        if self.role[to] is Role.NUMBERING and sender in self.awaited[to]:
            self.highest[to] = max(self.highest[to], message.last_elected)
            self.awaited[to].discard(sender)
            if not self.awaited[to]:
                self.number(to)

    def on_number(self, sender: Node, to: Node, message: Numbered) -> None:
        """A site that follows the sender takes the number, and reports."""
        if self.decided(to):
            self.send_report(to, sender, message.number)
        elif self.follows(to, sender) and self.last_elected[to] < message.number:
            self.last_elected[to] = message.number
            self.send_report(to, sender, message.number)

    def on_report(self, sender: Node, to: Node, message: Report) -> None:
        """With the last report the leader applies the rule."""
        if self.role[to] is Role.COLLECTING and sender in self.awaited[to]:
            self.reports[to][sender] = message
            self.awaited[to].discard(sender)
            if not self.awaited[to]:
                self.conclude(to)

    def on_attempt(self, sender: Node, to: Node, message: Attempt) -> None:
        """A site that follows the sender in this election moves to the target, and accepts."""
        if self.follows(to, sender) and self.last_elected[to] == message.number:
            self.state[to] = message.target
            self.last_attempt[to] = message.number
            self.dispatch(to, sender, Accept(message.number))

    def on_accept(self, sender: Node, to: Node, message: Accept) -> None:
        """The leader counts an acceptance, and decides once it has a quorum."""
        if self.role[to] is Role.ATTEMPTING and message.number == self.last_elected[to]:
            self.accepted[to].add(sender)
            self.weigh(to)

    def on_decision(self, to: Node, message: DecisionNotice) -> None:
        """A site receives the decision. A notice that contradicts its state is refused."""
        if message.decision is Decision.COMMIT:
            require(self.state[to] not in {State.INITIAL, State.ABORTED})
        else:
            require(self.state[to] is not State.COMMITTED)
        self.settle(to, message.decision)

    # The rules

    def number(self, leader: Node) -> None:
        """All members know the number of an election before anything is attempted under it."""
        others = Set(self.members[leader])
        self.last_elected[leader] = self.highest[leader] + 1
        self.stand_down(leader)
        self.role[leader] = Role.COLLECTING
        self.awaited[leader] = others
        for other in others:
            self.dispatch(leader, other, Numbered(self.last_elected[leader]))
        if len(others) == 0:
            self.conclude(leader)

    def conclude(self, leader: Node) -> None:
        """The leader decides, moves the members, or blocks."""
        self.reports[leader][leader] = self.report(leader)
        members = Set(s for s in self.sites if self.reports[leader][s] is not None)
        if any(self.reported(leader, s) is State.ABORTED for s in members):
            self.announce(leader, Decision.ABORT)
        elif any(self.reported(leader, s) is State.COMMITTED for s in members):
            self.announce(leader, Decision.COMMIT)
        else:
            goal = self.goal(leader, members)
            if goal is None:
                self.block(leader)
            else:
                self.move_members(leader, goal, members)

    def goal(self, leader: Node, members: Set[Node]) -> State | None:
        """The target of the next attempt; None if the members are not a quorum."""
        if not is_quorum(members, self.sites):
            return None
        return self.enhanced_rule(leader, members)

    def enhanced_rule(self, leader: Node, members: Set[Node]) -> State | None:
        """Pre-commit if all sites of the latest attempt are pre-committed; else pre-abort."""
        latest = max(self.attempted(leader, s) for s in members)
        committable = all(
            self.reported(leader, s) is State.PRE_COMMITTED
            for s in members
            if self.attempted(leader, s) == latest
        )
        return State.PRE_COMMITTED if committable else State.PRE_ABORTED

    def block(self, leader: Node) -> None:
        """The leader follows itself until the next election."""
        self.stand_down(leader)
        self.leader[leader] = leader

    def move_members(self, leader: Node, goal: State, members: Set[Node]) -> None:
        """The leader drops the reports and starts an attempt among the members."""
        self.stand_down(leader)
        self.attempt(leader, goal, Set(s for s in members if s != leader))

    def reported(self, leader: Node, site: Node) -> State | None:
        """The state that a site has reported to the leader."""
        report = self.reports[leader][site]
        return None if report is None else report.state

    def attempted(self, leader: Node, site: Node) -> int:
        """The last attempt that a site has reported."""
        report = self.reports[leader][site]
        return 0 if report is None else report.last_attempt

    # Rules and helpers

    def undecided(self, site: Node) -> bool:
        """The site has voted yes and has no decision yet."""
        return self.state[site] is not State.INITIAL and not self.decided(site)

    def follows(self, site: Node, leader: Node) -> bool:
        """The site is an undecided follower of this leader."""
        following = self.undecided(site) and self.role[site] is Role.FOLLOWING
        return following and self.leader[site] == leader

    def decided(self, site: Node) -> bool:
        """The site has committed or aborted."""
        return self.state[site] in {State.COMMITTED, State.ABORTED}

    def decision(self, site: Node) -> Decision:
        """The decision of a site that has decided."""
        return Decision.COMMIT if self.state[site] is State.COMMITTED else Decision.ABORT

    def dispatch(self, sender: Node, to: Node, message: Message) -> None:
        """A site sends to another: defined by the spec that has the network."""

    def send_report(self, site: Node, leader: Node, number: int) -> None:
        """A site reports in an election. Ordered channels need not carry its number."""
        self.dispatch(site, leader, self.report(site))

    def report(self, site: Node) -> Report:
        """The site's state and last attempt."""
        return Report(self.state[site], self.last_attempt[site])

    def attempt(self, leader: Node, goal: State, others: Set[Node]) -> None:
        """The leader moves to the goal and asks the others to follow."""
        self.role[leader] = Role.ATTEMPTING
        self.target[leader] = goal
        self.accept_own_attempt(leader, goal)
        for other in others:
            self.dispatch(leader, other, Attempt(self.last_elected[leader], goal))
        self.weigh(leader)

    def accept_own_attempt(self, leader: Node, goal: State) -> None:
        """The leader moves to the goal and counts itself towards the quorum."""
        self.state[leader] = goal
        self.last_attempt[leader] = self.last_elected[leader]
        self.accepted[leader].add(leader)

    def weigh(self, leader: Node) -> None:
        """Once a quorum has moved, the leader decides."""
        if is_quorum(self.accepted[leader], self.sites):
            commit = self.target[leader] is State.PRE_COMMITTED
            self.announce(leader, Decision.COMMIT if commit else Decision.ABORT)

    def announce(self, site: Node, decision: Decision) -> None:
        """A leader decides and tells all other sites."""
        self.settle(site, decision)
        for other in self.sites:
            if other != site:
                self.dispatch(site, other, DecisionNotice(decision))

    def settle(self, site: Node, decision: Decision) -> None:
        """A site decides."""
        self.state[site] = State.COMMITTED if decision is Decision.COMMIT else State.ABORTED
        self.stand_down(site)

    def stand_down(self, site: Node) -> None:
        """The site drops its role and the volatile state that belongs to it."""
        self.role[site] = Role.FOLLOWING
        self.leader[site] = None
        self.awaited[site] = empty()
        self.members[site] = empty()
        self.highest[site] = 0
        self.reports[site] = each(None)
        self.target[site] = None
        self.accepted[site] = empty()

    # The refinement mapping, and predicates for the invariants

    @refines(TransactionCommit)
    def transaction_commit(self) -> TransactionCommit:
        """A resource manager is a site; it is prepared once its vote is yes."""
        return TransactionCommit(
            rms=self.sites, rm_state={site: self.rm_state(site) for site in self.sites}
        )

    def rm_state(self, site: Node) -> RmState:
        """The participant's state in terms of transaction commit."""
        match self.state[site]:
            case State.INITIAL:
                return RmState.WORKING
            case State.COMMITTED:
                return RmState.COMMITTED
            case State.ABORTED:
                return RmState.ABORTED
            case _:
                return RmState.PREPARED

    def voters(self) -> Set[Node]:
        """All sites."""
        return self.sites

    def voted_yes(self, participant: Node) -> bool:
        """The participant has voted yes."""
        return self.vote[participant] is Vote.YES

    def committed(self, participant: Node) -> bool:
        """The participant has decided to commit."""
        return self.state[participant] is State.COMMITTED

    def aborted(self, participant: Node) -> bool:
        """The participant has decided to abort."""
        return self.state[participant] is State.ABORTED

    def coordinator_committed(self) -> bool:
        """The coordinator is one of the sites."""
        return False

    def coordinator_aborted(self) -> bool:
        """The coordinator is one of the sites."""
        return False
