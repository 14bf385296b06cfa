"""Quorum commit (E3PC) where messages of any earlier election may still arrive."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Node,
    Set,
    action,
    between,
    deliver,
    for_nodes,
    invariant,
    is_quorum,
    parameter,
    record,
    require,
    within,
    witness,
)
from ..environment import BoundedNetwork
from .three_phase_sites import (
    Accept,
    Attempt,
    Counter,
    DecisionNotice,
    Inquiry,
    Message,
    Number,
    Numbered,
    QuorumCommit,
    Report,
    State,
    Vote,
    VoteReply,
    VoteRequest,
)


@record
class Packet:
    """A message in flight. `election` is the one that a report answers; 0 for other messages."""

    sender: Node
    to: Node
    body: Message
    election: Number


class LateQuorumCommit(QuorumCommit, BoundedNetwork[Packet]):
    """The sites of `three-phase-commit-quorum` without view synchrony and without order.

    Any site that knows the transaction may be elected at any time, with any members, and messages
    survive elections and crashes. A partition needs no step: its messages wait. Every election is
    a regrouping, so `max_regroupings` bounds their number.
    """

    minimal_quorums: bool = parameter(False)
    """A bound: the members of an election are a quorum, and no more than that."""

    # The elections so far.
    regroupings: Annotated[int, between(0, "max_regroupings")] = 0

    @action
    def elect(self, leader: Node, others: Set[Node]) -> None:
        """The membership service names a leader and its members, while one of them is undecided."""
        require(self.up[leader] and leader not in others)
        require(self.state[leader] is not State.INITIAL)
        require(not all(self.decided(site) for site in others | {leader}))
        within(self.regroupings < self.max_regroupings, "more elections")
        within(
            not self.minimal_quorums or len(others) == len(self.sites) // 2,
            "elections of other sizes",
        )
        self.regroupings += 1
        self.lead(leader, others)

    @deliver
    def receive_vote_request(self, message: Packet, vote: Vote) -> None:
        """A site votes, unless it has heard of the transaction before."""
        self.receive(message)
        require(self.up[message.to] and message.body == VoteRequest())
        self.on_vote_request(message.sender, message.to, vote)

    @deliver
    def receive_message(self, message: Packet) -> None:
        """A site takes any other message. A report counts only in the election that it answers."""
        self.receive(message)
        require(self.up[message.to] and message.body != VoteRequest())
        sender = message.sender
        to = message.to
        match message.body:
            case VoteReply(vote):
                self.on_vote(sender, to, VoteReply(vote))
            case Inquiry():
                self.on_inquiry(sender, to)
            case Counter(number):
                self.on_counter(sender, to, Counter(number))
            case Numbered(number):
                self.on_number(sender, to, Numbered(number))
            case Report(state, number):
                if self.is_current(message):
                    self.on_report(sender, to, Report(state, number))
            case Attempt(number, state):
                self.on_attempt(sender, to, Attempt(number, state))
            case Accept(number):
                self.on_accept(sender, to, Accept(number))
            case DecisionNotice(decision):
                self.on_decision(to, DecisionNotice(decision))
            case _:
                pass

    def dispatch(self, sender: Node, to: Node, message: Message) -> None:
        """A site sends to another, up or not."""
        self.send(Packet(sender, to, message, 0))

    def send_report(self, site: Node, leader: Node, number: int) -> None:
        """A report names the election that it answers."""
        self.send(Packet(site, leader, self.report(site), number))

    def is_current(self, message: Packet) -> bool:
        """The report answers the latest election of its receiver."""
        return message.election == self.last_elected[message.to]

    # Lemmas

    @for_nodes(stricter=True)
    @invariant
    def attempts_follow_elections(self) -> bool:
        """A quorum has stored the number of an election before anything is attempted under it."""
        return all(is_quorum(self.joined(self.last_attempt[s]), self.sites) for s in self.sites)

    def joined(self, number: int) -> Set[Node]:
        """The sites that accept no attempt of an election before this one."""
        return Set(site for site in self.sites if self.last_elected[site] >= number)

    @witness
    def second_election_commits(self) -> bool:
        """A site commits after an attempt in a second election, or a later one."""
        return any(self.committed(site) and self.last_attempt[site] > 2 for site in self.sites)
