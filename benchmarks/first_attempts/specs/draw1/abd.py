"""The single-writer atomic register of Attiya, Bar-Noy and Dolev (JACM 1995).

There is one writer and one reader, each with one operation at a time.
"""

from dataclasses import dataclass
from itertools import pairwise
from operator import attrgetter

from quorate.language import Node, Nodes, deliver, each, flaw, invariant, parameter, request, require, within, witness
from quorate.models.environment import UnorderedNetwork

QUERY, REPLY, STORE, ACK = "query", "reply", "store", "ack"
WRITER, READER = "writer", "reader"
VALUES = "abcdef"


@dataclass(frozen=True, order=True)
class Stamped:
    ts: int = 0
    value: str = ""


@dataclass(frozen=True, slots=True)
class Msg:
    kind: str
    client: str
    server: Node
    body: Stamped | None = None

    def answer(self, kind, body=None):
        return Msg(kind, self.client, self.server, body)


class ABD(UnorderedNetwork[Msg]):
    servers: Nodes
    max_writes: int = parameter(1)
    max_reads: int = parameter(2)
    no_write_back: bool = flaw("a read returns without writing its value to a majority")

    cell: dict[Node, Stamped] = each(Stamped())
    busy: set[str] = set()
    answers: dict[str, dict[Node, Stamped]] = {WRITER: {}, READER: {}}
    written: int = 0  # the last write that has returned
    floor: int = 0  # `written`, when the current read began
    results: tuple[Stamped, ...] = ()

    def broadcast(self, kind, client, *, body=None):
        for server in self.servers:
            self.send(Msg(kind, client, server, body))

    def hang_up(self, client):
        """The calls of a finished round are cancelled, so rounds need no numbers."""
        self.answers[client] = {}
        self.network = {m for m in self.network if m.client != client}

    @request
    def write(self) -> None:
        require(WRITER not in self.busy)
        within(self.written < self.max_writes, "more writes")
        self.busy |= {WRITER}
        self.broadcast(STORE, WRITER, body=Stamped(self.written + 1, VALUES[self.written]))

    @request
    def read(self) -> None:
        require(READER not in self.busy)
        within(len(self.results) < self.max_reads, "more reads")
        self.busy |= {READER}
        self.floor = self.written
        self.broadcast(QUERY, READER)

    @deliver
    def at_server(self, m: Msg) -> None:
        require(m.kind in (QUERY, STORE))
        self.receive(m)
        if m.kind == QUERY:
            self.send(m.answer(REPLY, self.cell[m.server]))
        else:
            self.cell[m.server] = max(self.cell[m.server], m.body)
            self.send(m.answer(ACK, m.body))

    @deliver
    def at_client(self, m: Msg) -> None:
        require(m.kind in {REPLY, ACK})
        self.receive(m)
        got = self.answers[m.client]
        got[m.server] = m.body
        if len(got) <= len(self.servers) / 2:
            return
        newest = max(got.values(), key=attrgetter("ts"))
        self.hang_up(m.client)
        if m.kind == REPLY and not self.no_write_back:
            self.broadcast(STORE, READER, body=newest)
            return
        self.busy -= {m.client}
        if m.client == WRITER:
            self.written = newest.ts
        else:
            assert newest.ts >= self.floor, "a read missed a finished write"
            self.results += (newest,)

    @invariant
    def no_inversion(self) -> bool:
        """A later read never returns an older value."""
        return all(a <= b for a, b in pairwise(self.results))

    @witness
    def sees_the_change(self) -> bool:
        return [r.value for r in self.results[:2]] == ["", "a"]
