"""CURP (Park and Ousterhout, NSDI 2019), with one backup and one witness.

The master answers before it replicates. The client also records its write
at a witness, which keeps no order, so all that it holds must commute.
"""

import itertools
from dataclasses import dataclass

from quorate.language import Node, Nodes, action, choose, crash, deliver, each, flaw, invariant, request, require, restart, witness
from quorate.models.environment import UnorderedNetwork


class Client(Node): ...
class Key(Node): ...


@dataclass(frozen=True)
class Op:
    client: Client
    key: Key

    def commutes(self, other: "Op") -> bool:
        return self.key != other.key


@dataclass(frozen=True)
class Update:
    op: Op


@dataclass(frozen=True)
class Record:
    op: Op


@dataclass(frozen=True, kw_only=True)
class Executed:
    op: Op
    synced: bool


@dataclass(frozen=True)
class Accepted:
    op: Op


Msg = Update | Record | Executed | Accepted


class Curp(UnorderedNetwork[Msg]):
    clients: Nodes[Client]
    keys: Nodes[Key]
    eager_reads: bool = flaw("the master serves a read of an unsynced write without syncing first")

    log: tuple[Op, ...] = ()
    backup: tuple[Op, ...] = ()
    recorded: set[Op] = set()
    master: str = "old"
    issued: dict[Client, Op | None] = each(None)
    heard: dict[Client, set[str]] = each(set())
    observed: set[Op] = set()

    @property
    def unsynced(self) -> tuple[Op, ...]:
        return self.log[len(self.backup):]

    def completed(self):
        for client, sources in self.heard.items():
            if "backup" in sources or sources >= {"master", "witness"}:
                yield self.issued[client]

    def send_all(self, *messages: Msg) -> None:
        for message in messages:
            self.send(message)

    @request
    def write(self, client: Client, key: Key) -> None:
        require(self.master == "old" and self.issued[client] is None)
        op = Op(client, key)
        self.issued[client] = op
        self.send_all(Update(op), Record(op))

    @deliver
    def execute(self, message: Update) -> None:
        require(self.master == "old")
        self.receive(message)
        conflict = not all(map(message.op.commutes, self.unsynced))
        self.log += (message.op,)
        if conflict:
            self.backup = self.log
        self.send(Executed(op=message.op, synced=conflict))

    @deliver
    def record(self, message: Record) -> None:
        self.receive(message)
        frozen = self.master == "new"
        if not frozen and all(op.commutes(message.op) for op in self.recorded):
            self.recorded.add(message.op)
            self.send(Accepted(message.op))

    @deliver
    def hear(self, message: Executed | Accepted) -> None:
        self.receive(message)
        match message:
            case Executed(synced=True):
                source = "backup"
            case Executed():
                source = "master"
            case _:
                source = "witness"
        self.heard[message.op.client].add(source)

    @request
    def read(self, key: Key) -> None:
        require(self.master == "old")
        latest = next((op for op in reversed(self.log) if op.key == key), None)
        require(latest is not None)
        if latest in self.unsynced and not self.eager_reads:
            self.backup = self.log
        self.observed.add(latest)

    @action
    def sync(self) -> None:
        require(self.master == "old")
        self.backup = self.log
        self.recorded.difference_update(self.backup)

    @crash
    def master_dies(self) -> None:
        require(self.master == "old")
        self.master, self.log = "down", ()

    @restart
    def take_over(self) -> None:
        require(self.master == "down")
        replay = choose(list(itertools.permutations(self.recorded - set(self.backup))))
        self.log = self.backup = (*self.backup, *replay)
        self.master = "new"

    @invariant
    def durable(self) -> bool:
        """What was completed or read survives the failover."""
        return self.master == "down" or {*self.completed(), *self.observed} <= set(self.log)

    @invariant
    def records_commute(self) -> bool:
        return all(a.commutes(b) for a, b in itertools.combinations(self.recorded, 2))

    @witness
    def one_round_trip(self) -> bool:
        return any(op in self.unsynced for op in self.completed())
