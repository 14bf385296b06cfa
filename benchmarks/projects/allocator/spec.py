from dataclasses import dataclass

from quorate.language import (Node, Nodes, crash, deliver, each, invariant, parameter, request, require,
                              restart, within, witness)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Message:
    kind: str
    node: Node
    seq: int
    low: int
    high: int


class Allocator(UnorderedNetwork[Message]):
    """A master hands out ranges of a pool, and its members issue ids from them."""

    nodes: Nodes
    size: int = parameter(2, at_least=1)
    pool: int = parameter(4, at_least=1)
    max_crashes: int = parameter(1, at_least=0)
    members: set[Node] = set()
    top: int = 0
    granted_seq: dict[Node, int] = each(0)
    granted_low: dict[Node, int] = each(0)
    granted_high: dict[Node, int] = each(0)
    seq: dict[Node, int] = each(0)
    cursor: dict[Node, int] = each(0)
    high: dict[Node, int] = each(0)
    issued: set[int] = set()
    repeated: bool = False
    up: dict[Node, bool] = each(True)
    master_up: bool = True
    crashes: int = 0

    @request
    def admit(self, node: Node) -> None:
        require(self.master_up and node not in self.members)
        self.members.add(node)

    @request
    def evict(self, node: Node) -> None:
        require(self.master_up and node in self.members)
        self.members.remove(node)

    @request
    def next_id(self, node: Node) -> None:
        require(self.up[node])
        if self.cursor[node] >= self.high[node]:
            self.send(Message("ask", node, self.seq[node] + 1, 0, 0))
        else:
            self.repeated = self.repeated or self.cursor[node] in self.issued
            self.issued.add(self.cursor[node])
            self.cursor[node] += 1

    @deliver
    def on_ask(self, message: Message) -> None:
        require(message in self.network and self.master_up and message.kind == "ask")
        self.receive(message)
        n = message.node
        if n in self.members:
            if self.granted_seq[n] < message.seq and self.top < self.pool:
                self.granted_seq[n] = message.seq
                self.granted_low[n] = self.top
                self.top = min(self.top + (2 * self.size if message.seq > 4 else self.size), self.pool)
                self.granted_high[n] = self.top
            if self.granted_seq[n] == message.seq:
                self.send(Message("range", n, message.seq, self.granted_low[n], self.granted_high[n]))

    @deliver
    def on_range(self, message: Message) -> None:
        require(message in self.network and message.kind == "range" and self.up[message.node])
        self.receive(message)
        n = message.node
        if message.seq > self.seq[n]:
            self.seq[n] = message.seq
            self.cursor[n] = message.low
            self.high[n] = message.high

    @crash
    def crash_node(self, node: Node) -> None:
        require(self.up[node])
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.up[node] = False

    @restart
    def restart_node(self, node: Node) -> None:
        require(not self.up[node])
        self.up[node] = True

    @crash
    def crash_master(self) -> None:
        require(self.master_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.master_up = False

    @restart
    def restart_master(self) -> None:
        require(not self.master_up)
        self.master_up = True

    @invariant
    def ids_are_unique(self) -> bool:
        return not self.repeated

    @invariant
    def ids_were_handed_out(self) -> bool:
        return self.top <= self.pool and all(i < self.top for i in self.issued)

    @witness
    def pool_is_used_up(self) -> bool:
        return len(self.issued) == self.pool
