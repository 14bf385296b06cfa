"""Fast leader election: the leader oracle of Zab."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    OrderedNodes,
    Set,
    between,
    deliver,
    each,
    empty,
    is_quorum,
    parameter,
    record,
    request,
    require,
    strong_fairness,
    timeout,
    weak_fairness,
    within,
    witness,
)
from ..environment import BoundedNetwork

Epoch = Annotated[int, between(0, "max_epoch")]
Zxid = Annotated[int, between(0, "max_zxid")]
Round = Annotated[int, between(0, "max_round")]


@record
class Vote:
    """A candidate, with its current epoch and its last zxid."""

    epoch: Epoch
    zxid: Zxid
    leader: Node


@record
class Notification:
    """The vote of a server that looks for a leader."""

    sender: Node
    to: Node
    round: Round
    vote: Vote


@record
class Leading:
    """The answer of a server that is elected already."""

    sender: Node
    to: Node


class Election(BoundedNetwork[Notification | Leading]):
    """Servers pass on the best vote that they know, and decide once a quorum shares it.

    After ZooKeeper's FastLeaderElection. Two leaders may be elected, which Zab tolerates. Unlike in
    ZooKeeper, a latecomer follows a leader on its word alone. Left out: crashes, and histories that
    change between rounds.
    """

    servers: OrderedNodes
    max_epoch: int = parameter(1, at_least=0)
    max_zxid: int = parameter(1, at_least=0)
    max_round: int = parameter(1, at_least=1)

    own: Map[Node, Vote | None] = each(None)  # its vote for itself, once it has started
    round: Map[Node, Round] = each(0)  # the round of the election that the server is in
    vote: Map[Node, Vote | None] = each(None)  # None unless it is looking
    agreeing: Map[Node, Set[Node]] = each(empty())  # those with the same round and vote
    elected: Map[Node, Node | None] = each(None)  # the leader on which the server has settled

    @request
    def look(self, server: Node, epoch: Epoch, zxid: Zxid) -> None:
        """A server without a leader begins a round, and votes for itself."""
        own = Vote(epoch, zxid, server)
        require(self.vote[server] is None and self.own[server] in (None, own))
        within(self.round[server] < self.max_round, "more rounds")
        self.own[server], self.elected[server] = own, None
        self.round[server] += 1
        self.adopt(server, own)

    @deliver
    def receive_notification(self, message: Notification) -> None:
        """A server adopts a later round or a better vote, and counts an equal one."""
        self.receive(message)
        server = message.to
        own, vote = self.own[server], self.vote[server]
        if self.elected[server] == server:
            self.send(Leading(server, message.sender))
        if own is None or vote is None or message.round < self.round[server]:
            return
        if message.round > self.round[server]:
            self.round[server] = message.round
            self.adopt(server, message.vote if self.beats(message.vote, own) else own)
        elif self.beats(message.vote, vote):
            self.adopt(server, message.vote)
        if message.vote == self.vote[server]:
            self.agreeing[server].add(message.sender)

    @deliver
    def receive_leading(self, message: Leading) -> None:
        """A server that is still looking follows an elected leader."""
        self.receive(message)
        if self.vote[message.to] is not None:
            self.settle(message.to, message.sender)

    @timeout
    def decide(self, server: Node) -> None:
        """A server whose vote has a quorum stops waiting for a better one."""
        vote = self.vote[server]
        require(is_quorum(self.agreeing[server], self.servers))
        assert vote is not None
        self.settle(server, vote.leader)

    @timeout
    def repeat(self, server: Node) -> None:
        """A server without a quorum repeats its vote. This time-out outlasts all messages."""
        vote = self.vote[server]
        require(vote is not None and not self.network)
        require(not is_quorum(self.agreeing[server], self.servers))
        assert vote is not None
        self.notify(server, vote)

    messages_arrive = weak_fairness(deliver)
    servers_decide = weak_fairness(decide)
    servers_repeat = strong_fairness(repeat, per="server")

    def beats(self, vote: Vote, other: Vote) -> bool:
        """Compare votes by epoch, then by zxid, then by the candidate's id."""
        return (vote.epoch, vote.zxid, vote.leader) > (other.epoch, other.zxid, other.leader)

    def adopt(self, server: Node, vote: Vote) -> None:
        """Change the vote, and tell the others."""
        self.vote[server], self.agreeing[server] = vote, {server}
        self.notify(server, vote)

    def notify(self, server: Node, vote: Vote) -> None:
        """Send the vote to all other servers."""
        for peer in self.servers - {server}:
            self.send(Notification(server, peer, self.round[server], vote))

    def settle(self, server: Node, leader: Node) -> None:
        """Stop looking."""
        self.elected[server], self.vote[server] = leader, None
        self.agreeing[server].clear()

    def covers(self, leader: Node, server: Node) -> bool:
        """Both have started, and the history of `server` is not the later one."""
        one, other = self.own[leader], self.own[server]
        if one is None or other is None:
            return False
        return (one.epoch, one.zxid) >= (other.epoch, other.zxid)

    # The promises are in invariants/elections.py.

    @witness
    def lowest_id_is_elected(self) -> bool:
        """All servers choose the one that loses every tie."""
        return all(self.elected[server] == min(self.servers) for server in self.servers)
