"""ZooKeeper's synchronization phase, and ZOOKEEPER-4643.

Election and discovery are one step, which forms an ensemble of a bare majority.
"""

from dataclasses import dataclass
from enum import Enum, auto
from itertools import combinations

from quorate.language import (
    Node, Nodes, action, choose, deliver, each, flaw, invariant, parameter,
    request, require, timeout, volatile, within, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork

Zxid = tuple[int, int]


class Role(Enum):
    LOOKING = auto()
    SYNCING = auto()
    FOLLOWING = auto()
    ELECTED = auto()
    LEADING = auto()


@dataclass(frozen=True)
class NewLeader:
    src: Node
    dst: Node
    epoch: int
    history: tuple[Zxid, ...]


@dataclass(frozen=True)
class Proposal:
    src: Node
    dst: Node
    epoch: int
    zxid: Zxid


@dataclass(frozen=True)
class Ack:
    src: Node
    dst: Node
    epoch: int
    length: int


class ZkSync(UnorderedNetwork[NewLeader | Proposal | Ack], CrashRestart):
    servers: Nodes
    max_epoch: int = parameter(3)
    max_txns: int = parameter(1)
    epoch_first: bool = flaw("a follower writes currentEpoch before the leader's history")

    accepted_epoch: dict[Node, int] = each(0)
    current_epoch: dict[Node, int] = each(0)
    history: dict[Node, list[Zxid]] = each([])
    role: dict[Node, Role] = volatile(each(Role.LOOKING))
    syncing: dict[Node, NewLeader | None] = volatile(each(None))
    acked: dict[Node, dict[Node, int]] = volatile(each({}))
    committed: set[Zxid] = set()
    txns: int = 0

    @property
    def majority(self) -> int:
        return len(self.servers) // 2 + 1

    def credentials(self, s: Node) -> tuple[int, Zxid]:
        log = self.history[s]
        return self.current_epoch[s], log[-1] if log else (0, 0)

    @timeout
    def elect(self, leader: Node) -> None:
        require(self.up[leader])
        supporters = [
            s for s in self.servers
            if s != leader and self.up[s] and self.credentials(s) <= self.credentials(leader)
        ]
        require(len(supporters) + 1 >= self.majority)
        followers = choose(list(combinations(supporters, self.majority - 1)))
        ensemble = {leader, *followers}
        epoch = 1 + max(self.accepted_epoch[s] for s in ensemble)
        within(epoch <= self.max_epoch, "more epochs")
        for s in ensemble:
            self.accepted_epoch[s] = epoch
            self.role[s] = Role.ELECTED if s == leader else Role.SYNCING
            self.syncing[s] = None
            self.acked[s] = {}
        for s in followers:
            self.send(NewLeader(leader, s, epoch, tuple(self.history[leader])))

    @deliver
    def first_write(self, m: NewLeader) -> None:
        self.receive(m)
        require(self.role[m.dst] is Role.SYNCING and self.accepted_epoch[m.dst] == m.epoch)
        self.syncing[m.dst] = m
        if self.epoch_first:
            self.current_epoch[m.dst] = m.epoch
        else:
            self.history[m.dst] = list(m.history)

    @action
    def second_write(self, s: Node) -> None:
        m = self.syncing[s]
        require(m is not None)
        self.current_epoch[s], self.history[s] = m.epoch, list(m.history)
        self.syncing[s] = None
        self.role[s] = Role.FOLLOWING
        self.send(Ack(s, m.src, m.epoch, len(m.history)))

    @request
    def propose(self, s: Node) -> None:
        require(self.role[s] is Role.LEADING and self.committed.issuperset(self.history[s]))
        within(self.txns < self.max_txns, "more transactions")
        self.txns += 1
        zxid = (self.current_epoch[s], len(self.history[s]) + 1)
        self.history[s].append(zxid)
        for follower in self.acked[s]:
            self.send(Proposal(s, follower, zxid[0], zxid))

    @deliver
    def on_proposal(self, m: Proposal) -> None:
        self.receive(m)
        require(self.role[m.dst] is Role.FOLLOWING and self.accepted_epoch[m.dst] == m.epoch)
        self.history[m.dst].append(m.zxid)
        self.send(Ack(m.dst, m.src, m.epoch, len(self.history[m.dst])))

    @deliver
    def on_ack(self, m: Ack) -> None:
        self.receive(m)
        require(self.role[m.dst] in (Role.ELECTED, Role.LEADING))
        require(self.accepted_epoch[m.dst] == m.epoch)
        acked = self.acked[m.dst]
        acked[m.src] = max(acked.get(m.src, 0), m.length)
        if len(acked) + 1 >= self.majority:
            self.role[m.dst] = Role.LEADING
            self.current_epoch[m.dst] = m.epoch
            self.committed.update(self.history[m.dst][: min(acked.values())])

    @invariant
    def newest_leader_is_complete(self) -> bool:
        """The leader of the newest epoch has every committed transaction."""
        newest = max(self.accepted_epoch.values())
        return all(
            self.committed <= set(self.history[s])
            for s, role in self.role.items()
            if role is Role.LEADING and self.current_epoch[s] == newest
        )

    @witness
    def reaches_everyone(self) -> bool:
        return bool(self.committed) and all(self.history.values())
