"""Zab: discovery, synchronization and broadcast."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    action,
    assume,
    at_most,
    crash,
    deliver,
    durable,
    each,
    empty,
    is_quorum,
    parameter,
    request,
    require,
    timeout,
    volatile,
    weak_fairness,
    within,
)
from ..environment import Connections, CrashRestart
from . import messages as m


class Phase(Enum):
    """The place of a server in an iteration of the protocol."""

    ELECTION = "election"  # it has no leader
    DISCOVERY = "discovery"
    PROMISED = "promised"  # in discovery, with the new epoch accepted
    SYNCHRONIZATION = "synchronization"
    BROADCAST = "broadcast"


class Zab(Connections[m.Message], CrashRestart):
    """A leader gets a new epoch and the latest history from a quorum, installs both, and proposes.

    Junqueira, Reed, Serafini, 'Zab: High-performance broadcast for primary-backup systems' (2011),
    section IV. Steps have its numbers: f for a follower, l for a leader, which also follows itself.
    The leader oracle may name any server. Left out: snapshots, observers and reconfiguration.
    """

    servers: Nodes
    max_joins: int = parameter(2, at_least=1)  # each epoch needs a follower that joins
    max_transactions: int = parameter(1, at_least=1)
    capacity: int = parameter(3, at_least=1)  # 2 * max_transactions + 1 is enough for all runs

    accepted_epoch: Map[Node, m.Epoch] = durable(each(0))  # f.p: the last NEWEPOCH acknowledged
    current_epoch: Map[Node, m.Epoch] = durable(each(0))  # f.a: the last NEWLEADER acknowledged
    history: Map[Node, m.History] = durable(each(empty()))  # h_f: the accepted transactions
    delivered: Map[Node, m.History] = durable(each(empty()))  # the application has these
    phase: Map[Node, Phase] = volatile(each(Phase.ELECTION))
    leader: Map[Node, Node | None] = volatile(each(None))  # the leader that the server has chosen
    writes: Map[Node, m.Writes] = volatile(each(empty()))  # waiting for the disk, oldest first
    memory: Map[Node, m.History] = volatile(each(empty()))  # the history with these writes

    # A leader's view of its followers
    heard: Map[Node, dict[Node, m.Epoch]] = volatile(each({}))  # CEPOCH, not yet answered
    waiting: Map[Node, dict[Node, m.Zxid]] = volatile(each({}))  # ACK-E, not yet answered
    promised: Map[Node, Set[Node]] = volatile(each(empty()))  # the senders of a fresh ACK-E
    best: Map[Node, m.AckEpoch | None] = volatile(each(None))  # the one with the latest history
    followers: Map[Node, Set[Node]] = volatile(each(empty()))  # Q: those sent NEWLEADER
    acked: Map[Node, dict[Node, m.Zxid]] = volatile(each({}))  # their last ACK-LD or ACK

    # The past, for bounds and properties
    joins: m.Epoch = 0
    broadcasts: m.History = empty()
    primaries: Annotated[Set[m.Primary], at_most("max_joins")] = empty()
    rejected: bool = False  # a server has met a message that it could not place

    # Phase 1: discovery

    @request
    def join(self, server: Node, leader: Node) -> None:
        """A server connects to the leader that the oracle names, and sends CEPOCH (f.1.1)."""
        require(server != leader and self.up[server] and self.up[leader])
        require(self.leader[server] is None and self.leader[leader] in (None, leader))
        within(self.joins < self.max_joins, "more followers that join")
        self.joins += 1
        if self.leader[leader] is None:
            self.leader[leader], self.phase[leader] = leader, Phase.DISCOVERY
            self.heard[leader][leader] = self.accepted_epoch[leader]
        self.leader[server], self.phase[server] = leader, Phase.DISCOVERY
        self.open(server, leader)
        self.send(server, leader, m.CEpoch(self.accepted_epoch[server]))

    @deliver
    def receive_cepoch(self, to: Node, sender: Node, message: m.CEpoch) -> None:
        """A leader proposes an epoch later than any that a quorum has accepted (l.1.1, l.3.3)."""
        self.receive(sender, to, message)
        self.heard[to][sender] = message.accepted_epoch
        if self.phase[to] == Phase.DISCOVERY and is_quorum(set(self.heard[to]), self.servers):
            self.best[to] = self.promise(to, max(self.heard[to].values()) + 1)
            self.promised[to].add(to)
        if self.phase[to] != Phase.DISCOVERY:
            self.send_all(to, set(self.heard[to]), m.NewEpoch(self.accepted_epoch[to]))
            self.heard[to].clear()

    @deliver
    def receive_new_epoch(self, to: Node, sender: Node, message: m.NewEpoch) -> None:
        """A follower promises the epoch and reports its history, unless it is too old (f.1.2)."""
        self.receive(sender, to, message)
        if message.epoch < self.accepted_epoch[to]:
            self.hang_up(to, sender)
        else:
            self.send(to, sender, self.promise(to, message.epoch))

    @deliver
    def receive_ack_epoch(self, to: Node, sender: Node, message: m.AckEpoch) -> None:
        """A leader selects the latest history of a quorum as its initial history (l.1.2).

        Two leaders may propose the same epoch, so only fresh promises count.
        """
        self.receive(sender, to, message)
        self.waiting[to][sender] = message.zxid
        best = self.best[to]
        if best is not None and message.fresh:
            self.promised[to].add(sender)
            if self.is_later(message, best):
                self.prefer(to, message)
            if is_quorum(self.promised[to], self.servers):
                self.select(to)
        if to in self.acked[to]:
            self.propose_leader(to)

    # Phase 2: synchronization

    @deliver
    def receive_new_leader(self, to: Node, sender: Node, message: m.NewLeader) -> None:
        """A follower begins to save the leader's history, then its epoch (f.2.1).

        The paper saves both atomically. Two writes are safe in this order only.
        """
        self.receive(sender, to, message)
        self.phase[to] = Phase.SYNCHRONIZATION
        self.change_history(to, message.change)
        self.writes[to].append(m.CurrentEpoch(message.epoch))

    @action
    def save_history(self, server: Node) -> None:
        """A server saves the history of its leader (f.2.1)."""
        write = self.next_write(server)
        require(isinstance(write, m.Change))
        assert isinstance(write, m.Change)
        self.history[server] = m.changed(self.history[server], write)

    @action
    def save_epoch(self, server: Node) -> None:
        """A server saves its current epoch, and acknowledges NEWLEADER (f.2.1)."""
        write = self.next_write(server)
        require(isinstance(write, m.CurrentEpoch))
        assert isinstance(write, m.CurrentEpoch)
        self.current_epoch[server] = write.epoch
        if self.leader[server] == server:
            self.acked[server][server] = m.last_zxid(self.history[server])
            self.propose_leader(server)
        else:
            self.acknowledge_leader(server)

    @deliver
    def receive_ack_leader(self, to: Node, sender: Node, message: m.AckLeader) -> None:
        """A leader that a quorum acknowledges commits its initial history (l.2.2, l.3.4)."""
        self.receive(sender, to, message)
        if self.phase[to] == Phase.BROADCAST:
            self.send(to, sender, m.CommitLeader(m.last_zxid(self.delivered[to])))
            self.count(to, sender, message.zxid)
            return
        self.acked[to][sender] = message.zxid
        if is_quorum(set(self.acked[to]), self.servers):
            epoch, initial = self.current_epoch[to], self.memory[to]
            self.phase[to] = Phase.BROADCAST
            self.deliver_up_to(to, m.last_zxid(initial))
            self.primaries.add(m.Primary(to, epoch, initial, self.delivered[to]))
            self.send_all(to, set(self.acked[to]), m.CommitLeader(m.last_zxid(initial)))

    @deliver
    def receive_commit_leader(self, to: Node, sender: Node, message: m.CommitLeader) -> None:
        """A follower delivers the committed part of the leader's history (f.2.2)."""
        self.receive(sender, to, message)
        self.phase[to] = Phase.BROADCAST
        self.deliver_up_to(to, message.zxid)

    # Phase 3: broadcast

    @request
    def broadcast(self, server: Node) -> None:
        """The primary proposes a transaction with the next zxid of its epoch (l.3.1)."""
        require(self.leader[server] == server and self.phase[server] == Phase.BROADCAST)
        within(len(self.broadcasts) < self.max_transactions, "more transactions")
        last = max(m.last_zxid(self.memory[server]), m.Zxid(self.current_epoch[server], 0))
        transaction = m.Transaction(m.Zxid(last.epoch, last.counter + 1), len(self.broadcasts) + 1)
        self.broadcasts.append(transaction)
        self.accept(server, transaction)
        self.send_all(server, self.audience(server), m.Propose(transaction))

    @deliver
    def receive_propose(self, to: Node, sender: Node, message: m.Propose) -> None:
        """A follower begins to save a proposal (f.3.2)."""
        self.receive(sender, to, message)
        self.accept(to, message.transaction)

    @action
    def save_proposal(self, server: Node) -> None:
        """A server appends a proposal to its history, and acknowledges it (f.3.2)."""
        write = self.next_write(server)
        require(isinstance(write, m.Transaction))
        assert isinstance(write, m.Transaction)
        self.history[server].append(write)
        if self.leader[server] == server:
            self.count(server, server, write.zxid)
        else:
            self.send_all(server, self.peers[server], m.Ack(write.zxid))

    @deliver
    def receive_ack(self, to: Node, sender: Node, message: m.Ack) -> None:
        """A leader commits the proposals that a quorum has acknowledged (l.3.2)."""
        self.receive(sender, to, message)
        if sender in self.acked[to]:
            self.count(to, sender, message.zxid)
        else:
            self.reject(to, sender)

    @deliver
    def receive_commit(self, to: Node, sender: Node, message: m.Commit) -> None:
        """A follower delivers a transaction (f.3.3). In phase 2 it leaves that to COMMIT-LD."""
        self.receive(sender, to, message)
        if not self.knows(to, message.zxid):
            self.reject(to, sender)
        elif self.phase[to] == Phase.BROADCAST:
            self.deliver_up_to(to, message.zxid)

    # Failures. A follower's time-out is `break_connection`.

    @timeout
    def step_down(self, server: Node) -> None:
        """A leader gives up, and its followers return to the election."""
        require(self.leader[server] == server)
        self.disconnect(server)
        self.look(server)

    @crash
    def crash_node(self, node: Node) -> None:
        """A server crashes, and its connections close."""
        super().crash_node(node)
        self.disconnect(node)

    messages_arrive = weak_fairness(deliver)
    disks_write = weak_fairness(save_history, save_epoch, save_proposal)

    @assume
    def has_followers(self) -> bool:
        """An epoch begins when a follower joins, so there are at least two servers."""
        return len(self.servers) > 1

    # Rules

    def promise(self, server: Node, epoch: int) -> m.AckEpoch:
        """Accept an epoch, and return ACK-E."""
        fresh = epoch > self.accepted_epoch[server]
        self.accepted_epoch[server], self.phase[server] = epoch, Phase.PROMISED
        zxid = m.last_zxid(self.memory[server])
        return m.AckEpoch(fresh, self.current_epoch[server], zxid, self.report(server))

    def report(self, server: Node) -> m.History:
        """The transactions that ACK-E carries."""
        return self.memory[server]

    def is_later(self, one: m.AckEpoch, other: m.AckEpoch) -> bool:
        """Compare histories by current epoch, then by last zxid."""
        return (one.current_epoch, one.zxid) > (other.current_epoch, other.zxid)

    def prefer(self, leader: Node, promise: m.AckEpoch) -> None:
        """Note a history that is later than all so far."""
        self.best[leader] = promise

    def select(self, leader: Node) -> None:
        """End discovery: the leader begins to save the initial history and the epoch."""
        best = self.best[leader]
        assert best is not None
        if best.zxid != m.last_zxid(self.memory[leader]):
            self.change_history(leader, m.Change(m.Zxid(0, 0), best.history))
        self.writes[leader].append(m.CurrentEpoch(self.accepted_epoch[leader]))
        self.phase[leader] = Phase.SYNCHRONIZATION
        self.best[leader] = None
        self.promised[leader].clear()

    def propose_leader(self, leader: Node) -> None:
        """Send NEWLEADER to the followers that wait for it (l.2.1, l.3.3)."""
        offers: dict[Node, m.Message] = {
            follower: m.NewLeader(self.current_epoch[leader], self.difference(leader, zxid))
            for follower, zxid in self.waiting[leader].items()
        }
        self.send_each(leader, offers)
        self.followers[leader] |= set(offers)
        self.waiting[leader].clear()

    def difference(self, leader: Node, zxid: m.Zxid) -> m.Change:
        """The change for a follower whose history ends in `zxid`: replace all of it."""
        return m.Change(m.Zxid(0, 0), self.memory[leader])

    def change_history(self, server: Node, change: m.Change) -> None:
        """Change the history in memory, and queue the write."""
        self.memory[server] = m.changed(self.memory[server], change)
        self.writes[server].append(change)

    def acknowledge_leader(self, server: Node) -> None:
        """Send ACK-LD."""
        self.send_all(server, self.peers[server], m.AckLeader(m.last_zxid(self.history[server])))

    def audience(self, leader: Node) -> Set[Node]:
        """The receivers of PROPOSE and COMMIT: all that were sent NEWLEADER, answered or not."""
        return self.followers[leader]

    def accept(self, server: Node, transaction: m.Transaction) -> None:
        """Append a proposal in memory, and queue the write."""
        self.memory[server].append(transaction)
        self.writes[server].append(transaction)

    def next_write(self, server: Node) -> m.Write:
        """Take the oldest write that waits for the disk."""
        require(self.writes[server])
        return self.writes[server].pop(0)

    def count(self, leader: Node, server: Node, zxid: m.Zxid) -> None:
        """Note an acknowledgement, and commit every proposal that now has a quorum."""
        self.acked[leader][server] = zxid
        for one in self.memory[leader]:
            if one not in self.delivered[leader]:
                saved = {peer for peer, last in self.acked[leader].items() if last >= one.zxid}
                if is_quorum(saved, self.servers):
                    self.delivered[leader].append(one)
                    self.send_all(leader, self.audience(leader), m.Commit(one.zxid))

    def knows(self, server: Node, zxid: m.Zxid) -> bool:
        """The server has received the transaction."""
        return any(one.zxid == zxid for one in self.memory[server])

    def deliver_up_to(self, server: Node, zxid: m.Zxid) -> None:
        """Deliver the history up to a zxid, each transaction once."""
        for one in self.memory[server]:
            if one.zxid <= zxid and one not in self.delivered[server]:
                self.delivered[server].append(one)

    def reject(self, server: Node, sender: Node) -> None:
        """Close the connection on a message that breaks the protocol."""
        self.rejected = True
        self.hang_up(server, sender)

    def hang_up(self, server: Node, peer: Node) -> None:
        """Close one connection."""
        self.close(server, peer)
        self.broken(server, peer)

    def disconnect(self, server: Node) -> None:
        """Close all connections of a server."""
        for peer in self.peers[server]:
            self.part(peer, server)
        self.close_all(server)

    def broken(self, node: Node, peer: Node) -> None:
        """Both ends notice a closed connection."""
        self.part(node, peer)
        self.part(peer, node)

    def part(self, server: Node, peer: Node) -> None:
        """A follower loses its leader, or a leader forgets a follower."""
        if self.leader[server] == peer:
            self.look(server)
        self.heard[server].pop(peer, None)
        self.waiting[server].pop(peer, None)
        self.followers[server].discard(peer)
        self.acked[server].pop(peer, None)

    def look(self, server: Node) -> None:
        """Return to the election: drop the waiting writes, and read the history from the disk."""
        self.lose_volatile(server)
        self.memory[server] = self.history[server]

    def recover(self, node: Node) -> None:
        """Read the history from the disk."""
        self.memory[node] = self.history[node]
