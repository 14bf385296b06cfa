"""Jupiter (Nichols et al., UIST 1995): operational transformation through a server.

The flaw is the "dOPT puzzle": an incoming edit is transformed against the saved
edits, but these are not transformed in return.
"""

from dataclasses import dataclass, field, replace
from string import ascii_lowercase

from quorate.language import Node, Nodes, Spec, deliver, each, flaw, invariant, parameter, request, require, within, witness


@dataclass(frozen=True)
class Insert:
    pos: int
    char: str

    def apply(self, text: str) -> str:
        return text[: self.pos] + self.char + text[self.pos :]


@dataclass(frozen=True)
class Delete:
    pos: int

    def apply(self, text: str) -> str:
        return text[: self.pos] + text[self.pos + 1 :]


@dataclass(frozen=True)
class Noop:
    def apply(self, text: str) -> str:
        return text


Op = Insert | Delete | Noop


def transform(op: Op, against: Op) -> Op:
    match op, against:
        case Insert(p, c), Insert(q, d) if (p, c) > (q, d):
            return Insert(p + 1, c)
        case Delete(p), Insert(q, _) if p >= q:
            return Delete(p + 1)
        case Delete(p), Delete(q) if p == q:
            return Noop()
        case (Insert(pos=p) | Delete(pos=p)), Delete(q) if p > q:
            return replace(op, pos=p - 1)
        case _:
            return op


@dataclass
class Endpoint:
    """One end of a connection, and what it has put on the wire."""

    sent: int = 0
    received: int = 0
    unacked: list[tuple[int, Op]] = field(default_factory=list)
    wire: list[tuple[Op, int]] = field(default_factory=list)

    def push(self, op: Op) -> None:
        self.wire.append((op, self.received))
        self.unacked.append((self.sent, op))
        self.sent += 1

    def pull(self, peer: "Endpoint", one_way: bool) -> Op:
        op, seen = peer.wire.pop(0)
        self.unacked = [(n, saved) for n, saved in self.unacked if n >= seen]
        for i, (n, saved) in enumerate(self.unacked):
            op, saved = transform(op, saved), transform(saved, op)
            if not one_way:
                self.unacked[i] = (n, saved)
        self.received += 1
        return op


class Jupiter(Spec):
    clients: Nodes
    max_edits: int = parameter(3)
    dopt: bool = flaw("saved edits are not transformed against incoming ones")

    master: str = "x"
    text: dict[Node, str] = each("x")
    client_end: dict[Node, Endpoint] = each(Endpoint())
    server_end: dict[Node, Endpoint] = each(Endpoint())

    @property
    def edits(self) -> int:
        return sum(end.sent for end in self.client_end.values())

    def quiet(self) -> bool:
        return not any(end.wire for end in [*self.client_end.values(), *self.server_end.values()])

    def edit(self, c: Node, op: Op) -> None:
        within(self.edits < self.max_edits, "more edits")
        self.text[c] = op.apply(self.text[c])
        self.client_end[c].push(op)

    @request
    def type_char(self, c: Node, pos: int) -> None:
        require(0 <= pos <= len(self.text[c]))
        self.edit(c, Insert(pos, ascii_lowercase[self.edits]))

    @request
    def erase(self, c: Node, pos: int) -> None:
        require(0 <= pos < len(self.text[c]))
        self.edit(c, Delete(pos))

    @deliver
    def server_receives(self, c: Node) -> None:
        require(self.client_end[c].wire != [])
        op = self.server_end[c].pull(self.client_end[c], self.dopt)
        self.master = op.apply(self.master)
        for other, end in self.server_end.items():
            if other != c:
                end.push(op)

    @deliver
    def client_receives(self, c: Node) -> None:
        require(self.server_end[c].wire != [])
        op = self.client_end[c].pull(self.server_end[c], self.dopt)
        self.text[c] = op.apply(self.text[c])

    @invariant
    def converges(self) -> bool:
        """With nothing in flight, everyone has the same text."""
        return not self.quiet() or len({self.master, *self.text.values()}) == 1

    @witness
    def everyone_edited(self) -> bool:
        return self.quiet() and min(end.sent for end in self.client_end.values()) > 0
