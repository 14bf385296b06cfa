"""BookKeeper ledger recovery: one entry, written to the whole ensemble."""
from dataclasses import dataclass
from typing import Literal, Union

from quorate.language import (
    Node, Nodes, action, deliver, flaw, invariant, parameter,
    request, require, timeout, witness,
)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Add:
    to: Node


@dataclass(frozen=True)
class Fence:
    to: Node


@dataclass(frozen=True)
class Read:
    to: Node
    fencing: bool = True


Message = Union[Add, Fence, Read]


class Ledger(UnorderedNetwork[Message]):
    bookies: Nodes
    ack_quorum: int = parameter(2)
    unfenced_reads: bool = flaw("recovery reads do not fence")

    status: Literal["open", "fencing", "reading", "closed"] = "open"
    written: bool = False
    stored: set[Node] = set()
    fenced: set[Node] = set()
    answers: dict[Node, bool] = {}
    last_entry: int = -1

    def to_all(self, kind, **fields):
        for b in self.bookies:
            self.send(kind(to=b, **fields))

    def coverage(self):
        return len(self.bookies) - self.ack_quorum + 1

    @request
    def append(self) -> None:
        require(not self.written)
        self.written = True
        self.to_all(Add)

    @timeout
    def recover(self) -> None:
        require(self.status == "open")
        self.status = "fencing"
        self.to_all(Fence)

    @deliver
    def handle(self, m: Message) -> None:
        self.receive(m)
        if isinstance(m, Add):
            if m.to not in self.fenced:
                self.stored.add(m.to)
            return
        if isinstance(m, Fence) or m.fencing:
            self.fenced.add(m.to)
        if isinstance(m, Read):
            self.answers[m.to] = m.to in self.stored

    @action
    def read_forward(self) -> None:
        require(self.status == "fencing" and len(self.fenced) >= self.coverage())
        self.status = "reading"
        self.to_all(Read, fencing=not self.unfenced_reads)

    @action
    def close(self) -> None:
        require(self.status == "reading")
        votes = list(self.answers.values())
        require(any(votes) or votes.count(False) >= self.coverage())
        self.last_entry = 0 if any(votes) else -1
        self.status = "closed"

    @invariant
    def no_truncation(self) -> bool:
        acked = len(self.stored) >= self.ack_quorum
        return not (acked and self.status == "closed" and self.last_entry < 0)

    @witness
    def recovered(self) -> bool:
        return self.last_entry == 0
