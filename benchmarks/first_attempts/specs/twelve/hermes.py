"""Hermes (ASPLOS 2020): one key, and no failures."""
from dataclasses import dataclass
from enum import Enum

from quorate.language import (
    Node, Nodes, action, deliver, each, flaw, invariant, parameter,
    request, require, within, witness,
)
from quorate.models.environment import UnorderedNetwork

Timestamp = tuple[int, int]


class Kind(Enum):
    INV = "inv"
    ACK = "ack"
    VAL = "val"


@dataclass(frozen=True, slots=True)
class Msg:
    kind: Kind
    src: Node
    dst: Node
    ts: Timestamp


class Hermes(UnorderedNetwork[Msg]):
    replicas: Nodes
    max_writes: int = parameter(2)
    any_val: bool = flaw("a VAL validates whatever timestamp the replica holds")

    ts: dict[Node, Timestamp] = each((0, 0))
    valid: dict[Node, bool] = each(True)
    pending: dict[Node, Timestamp | None] = each(None)
    acks: dict[Node, set[Node]] = each(set())
    writes: int = 0

    def peers(self, n: Node) -> list[Node]:
        return [p for p in self.replicas if p != n]

    def tell_peers(self, kind: Kind, n: Node) -> None:
        for p in self.peers(n):
            self.send(Msg(kind, n, p, self.ts[n]))

    @request
    def write(self, n: Node) -> None:
        require(self.valid[n] and self.pending[n] is None)
        within(self.writes < self.max_writes, "more writes")
        self.writes += 1
        version, _ = self.ts[n]
        self.ts[n] = self.pending[n] = (version + 1, sorted(self.replicas).index(n))
        self.valid[n] = False
        self.tell_peers(Kind.INV, n)

    @deliver
    def on_message(self, m: Msg) -> None:
        self.receive(m)
        match m:
            case Msg(Kind.INV, src, me, ts):
                if ts > self.ts[me]:
                    self.ts[me], self.valid[me] = ts, False
                self.send(Msg(Kind.ACK, me, src, ts))
            case Msg(kind=Kind.ACK, dst=me) if m.ts == self.pending[me]:
                self.acks[me] |= {m.src}
            case Msg(kind=Kind.VAL, dst=me) if self.any_val or m.ts == self.ts[me]:
                self.valid[me] = True

    @action
    def finish(self, n: Node) -> None:
        require(self.pending[n] is not None and self.acks[n].issuperset(self.peers(n)))
        if self.pending[n] == self.ts[n]:
            self.valid[n] = True
            self.tell_peers(Kind.VAL, n)
        self.pending[n] = None
        self.acks[n] = set()

    @invariant
    def consistent(self) -> bool:
        return len({self.ts[n] for n, ok in self.valid.items() if ok}) <= 1

    @witness
    def settled(self) -> bool:
        return self.writes == self.max_writes and all(self.valid.values())
