"""Chord's ring maintenance by messages, which are late, lost and reordered.

Zave's steps appear atomic. Here a node goes on answering while it waits, so an answer can be out
of date when it arrives. Her invariant still holds if the assumptions on failures count an answer
under way as one more list. A node numbers its queries, and ignores answers to earlier ones: the
spec drops those messages, and needs no numbers.
"""

from __future__ import annotations

from ...language import (
    Map,
    Seq,
    Set,
    crash,
    deliver,
    drop,
    each,
    empty,
    parameter,
    record,
    request,
    require,
    strong_fairness,
    timeout,
    weak_fairness,
    witness,
)
from ..environment import BoundedNetwork
from ..environment.rings import is_between
from .chord import Chord, Id, Successors


@record
class Query:
    """A request for the receiver's pointers."""

    sender: Id
    to: Id


@record
class Answer:
    """The sender's pointers."""

    sender: Id
    to: Id
    successors: Successors
    predecessor: Id


@record
class Notify:
    """The receiver is the sender's first successor."""

    sender: Id
    to: Id


class ChordSystem(Chord, BoundedNetwork[Query | Answer | Notify]):
    """Nodes query and notify on timers. They wait while `max_messages` are in flight."""

    impatient: bool = parameter(False)  # A live predecessor may be taken for dead.

    contact: Map[Id, Id | None] = each(None)  # The node that a newcomer queries.
    doubting: Set[Id] = empty()  # Members that take their predecessor for dead.

    @request
    def join(self, node: Id, via: Id) -> None:
        """A newcomer starts to look for its place, at any member."""
        require(not self.runs(node) and via in self.members)
        self.contact[node] = via

    @timeout
    def stabilize(self, node: Id) -> None:
        """A node queries its contact, candidate or first successor, perhaps once more."""
        require(self.runs(node) and len(self.network) < self.max_messages)
        self.send(Query(node, self.to_query(node)))

    @deliver
    def receive_query(self, message: Query) -> None:
        """A member answers with its pointers."""
        self.receive(message)
        node = message.to
        if node in self.members:
            self.send(Answer(node, message.sender, self.successors[node], self.predecessor[node]))

    @deliver
    def receive_answer(self, message: Answer) -> None:
        """A member adopts the list. A newcomer joins behind the sender, or tries the next node."""
        self.receive(message)
        node = message.to
        self.end_query(node)
        if node in self.members:
            self.adopt(node, message.successors[:-1], message.predecessor)
        elif self.is_taken(message):
            self.members.add(node)
            self.successors[node] = message.successors
            self.predecessor[node] = message.sender
            self.contact[node] = None
        elif message.successors[0] != node:  # Otherwise the sender still lists an earlier life.
            self.contact[node] = message.successors[0]

    @timeout
    def give_up(self, node: Id) -> None:
        """A query times out. As in the paper, that happens only if it went to no member."""
        require(self.runs(node) and self.to_query(node) not in self.members)
        self.end_query(node)
        if node in self.members:
            self.pass_over(node)
        self.contact[node] = None

    @timeout
    def rectify(self, node: Id) -> None:
        """A member notifies its first successor."""
        require(node in self.members and len(self.network) < self.max_messages)
        self.send(Notify(node, self.successors[node][0]))

    @deliver
    def receive_notify(self, message: Notify) -> None:
        """A member prefers the sender to a farther or silent predecessor."""
        self.receive(message)
        node = message.to
        closer = is_between(self.predecessor[node], message.sender, node)
        if node in self.members and (closer or node in self.doubting):
            self.predecessor[node] = message.sender
            self.doubting.discard(node)

    @timeout
    def doubt(self, node: Id) -> None:
        """A member misses the notifications of its dead predecessor."""
        require(node in self.members and node not in self.doubting)
        require(self.predecessor[node] not in self.members)
        self.doubting.add(node)

    @drop
    def doubt_wrongly(self, node: Id) -> None:
        """A member misses those of a live one. This counts as a fault."""
        require(self.impatient and node in self.members and node not in self.doubting)
        require(self.predecessor[node] in self.members)
        self.doubting.add(node)

    @crash
    def fail(self, node: Id) -> None:
        """A member fails. Its answers and notifications may still arrive."""
        self.end_query(node)
        self.doubting.discard(node)
        super().fail(node)

    def runs(self, node: int) -> bool:
        """The node is a member or a newcomer."""
        return node in self.members or self.is_joining(node)

    def to_query(self, node: int) -> int:
        """A newcomer queries its contact."""
        contact = self.contact[node]
        return super().to_query(node) if contact is None else contact

    def end_query(self, node: int) -> None:
        """Drop the node's queries and the answers to them."""
        self.network = {
            m
            for m in self.network
            if not (isinstance(m, Query) and m.sender == node)
            and not (isinstance(m, Answer) and m.to == node)
        }

    def is_taken(self, answer: Answer) -> bool:
        """The answer will give its receiver a list."""
        fits = is_between(answer.sender, answer.to, answer.successors[0])
        return answer.to in self.members or fits

    def offered(self, answer: Answer) -> Seq[int]:
        """The list that the receiver will make of the answer."""
        if answer.to in self.members:
            return [answer.sender, *answer.successors[:-1]]
        return answer.successors

    def few_are_dead(self) -> bool:
        """Lists under way count too."""
        return super().few_are_dead() and all(
            self.dead(self.offered(m)) < self.length
            for m in self.network
            if isinstance(m, Answer) and self.is_taken(m)
        )

    def is_principal(self, member: int) -> bool:
        """Lists under way count too."""
        return super().is_principal(member) and not any(
            self.row_skips(m.to, self.offered(m), member)
            for m in self.network
            if isinstance(m, Answer) and self.is_taken(m)
        )

    members_repair = strong_fairness(stabilize, rectify, each=True)  # They compete for the network.
    silence_is_noticed = weak_fairness(give_up, doubt, each=True)
    messages_arrive = weak_fairness(deliver, each=True)

    def is_joining(self, node: Id) -> bool:
        """The node looks for its place."""
        return self.contact[node] is not None

    # The promises are in invariants/sharding.py.

    @witness
    def stale_answer(self) -> bool:
        """A list is under way that its sender no longer has."""
        return any(
            isinstance(m, Answer) and m.successors != self.successors[m.sender]
            for m in self.network
        )
