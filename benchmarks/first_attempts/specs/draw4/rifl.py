"""RIFL (Lee et al., SOSP 2015): exactly-once RPCs on an object that can move.

A retry must find the completion record, so records migrate with the object.
Masters are numbered, and the object starts on master 0.
"""

from collections import Counter
from dataclasses import dataclass

from quorate.language import Node, Nodes, action, deliver, each, flaw, invariant, parameter
from quorate.language import request, require, timeout, within, witness
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True, slots=True)
class RpcId:
    client: Node
    seq: int


@dataclass(frozen=True, slots=True)
class Increment:
    rpc: RpcId
    master: int


@dataclass(frozen=True, slots=True)
class Result:
    rpc: RpcId
    value: int


@dataclass(frozen=True, slots=True)
class Tablet:
    master: int
    value: int
    records: frozenset[Result]


class StaleRpc(Exception):
    """The client has acknowledged this RPC, or has lost its lease."""


class Rifl(UnorderedNetwork[Increment | Result | Tablet]):
    clients: Nodes
    masters: int = parameter(2)
    max_rpcs: int = parameter(3)
    records_stay: bool = flaw("completion records do not migrate with the object")

    owner: int | None = 0
    value: int = 0
    records: dict[Node, Result] = {}
    expired: set[Node] = set()
    seq: dict[Node, int] = each(0)
    outstanding: dict[Node, RpcId] = {}
    executed: list[RpcId] = []

    def check_duplicate(self, rpc: RpcId) -> Result | None:
        record = self.records.get(rpc.client)
        if rpc.client in self.expired or (record and record.rpc.seq > rpc.seq):
            raise StaleRpc
        return record if record and record.rpc == rpc else None

    @request
    def call(self, client: Node) -> None:
        require(client not in self.outstanding and self.owner is not None)
        within(sum(self.seq.values()) < self.max_rpcs, "more RPCs")
        self.seq[client] += 1
        rpc = self.outstanding[client] = RpcId(client, self.seq[client])
        self.send(Increment(rpc, self.owner))

    @timeout
    def retry(self, client: Node) -> None:
        require(client in self.outstanding and self.owner is not None)
        self.send(Increment(self.outstanding[client], self.owner))

    @deliver
    def on_increment(self, message: Increment) -> None:
        self.receive(message)
        if message.master != self.owner:
            return
        try:
            result = self.check_duplicate(message.rpc)
        except StaleRpc:
            return
        if result is None:
            self.value += 1
            self.executed.append(message.rpc)
            result = Result(message.rpc, self.value)
            self.records[message.rpc.client] = result
        self.send(result)

    @deliver
    def on_result(self, message: Result) -> None:
        self.receive(message)
        assert self.executed[message.value - 1] == message.rpc, f"wrong answer: {message}"
        if self.outstanding.get(message.rpc.client) == message.rpc:
            del self.outstanding[message.rpc.client]

    @timeout
    def lease_expires(self, client: Node) -> None:
        require(client not in self.expired)
        self.expired.add(client)
        self.records.pop(client, None)

    @action
    def migrate(self) -> None:
        require(self.owner is not None)
        within(self.owner + 1 < self.masters, "more migrations")
        records = frozenset() if self.records_stay else frozenset(self.records.values())
        self.send(Tablet(self.owner + 1, self.value, records))
        self.owner, self.value, self.records = None, 0, {}

    @deliver
    def on_tablet(self, message: Tablet) -> None:
        self.receive(message)
        self.owner, self.value = message.master, message.value
        self.records = {r.rpc.client: r for r in message.records if r.rpc.client not in self.expired}

    @invariant
    def at_most_once(self) -> bool:
        return all(n == 1 for n in Counter(self.executed).values())

    @witness
    def all_answered(self) -> bool:
        return self.owner == 1 and self.value == self.max_rpcs and not self.outstanding
