"""AODV on a line of routers 0 - 1 - 2, all of which look for router 0.

Bhargavan, Obradovic and Gunter (JACM 2002) found that a loop forms when an
expired route is deleted along with its sequence number.
"""

from dataclasses import dataclass
from typing import Dict, Iterator, Optional, Union

from quorate.language import deliver, flaw, invariant, parameter, request, require, timeout, within, witness
from quorate.models.environment import UnorderedNetwork

N = 3
DEST = 0
INFINITY = 255
LINKS = [(i, i + 1) for i in range(N - 1)]


def neighbours(n: int) -> Iterator[int]:
    for a, b in LINKS:
        if n in (a, b):
            yield b if n == a else a


@dataclass
class Route:
    seq: int = 0
    hops: int = INFINITY
    via: Optional[int] = None

    @property
    def valid(self) -> bool:
        return self.hops < INFINITY

    def invalidate(self, seq: int) -> None:
        self.seq, self.hops, self.via = seq, INFINITY, None


@dataclass(frozen=True)
class RREQ:
    to: int
    seq: int
    path: tuple[int, ...]  # stands in for the reverse routes


@dataclass(frozen=True)
class RREP:
    to: int
    sender: int
    seq: int
    hops: int
    path: tuple[int, ...]


@dataclass(frozen=True)
class RERR:
    to: int
    sender: int
    seq: int


class Aodv(UnorderedNetwork[Union[RREQ, RREP, RERR]]):
    max_requests: int = parameter(3)
    max_expiries: int = parameter(1)
    delete_expired: bool = flaw("an expired route is deleted, sequence number and all")

    table: Dict[int, Route] = {n: Route(hops=0) if n == DEST else Route() for n in range(N)}
    requests: int = 0
    expiries: int = 0

    def flood(self, n: int, seq: int, path: tuple[int, ...] = ()) -> None:
        for peer in neighbours(n):
            if peer not in path:
                self.send(RREQ(peer, seq, (*path, n)))

    def answer(self, n: int, path: tuple[int, ...]) -> None:
        *rest, previous = path
        self.send(RREP(previous, n, self.table[n].seq, self.table[n].hops, tuple(rest)))

    @request
    def discover(self, n: int) -> None:
        require(0 < n < N)
        require(not self.table[n].valid)
        within(self.requests < self.max_requests, "more discoveries")
        self.requests += 1
        self.flood(n, self.table[n].seq)

    @deliver
    def packet(self, p: Union[RREQ, RREP, RERR]) -> None:
        self.receive(p)
        route = self.table[p.to]
        if isinstance(p, RREQ):
            if p.to == DEST:
                route.seq = max(route.seq, p.seq)
            if route.valid and route.seq >= p.seq:
                self.answer(p.to, p.path)
            else:
                self.flood(p.to, max(p.seq, route.seq), p.path)
        elif isinstance(p, RREP):
            if (p.seq, -(p.hops + 1)) > (route.seq, -route.hops):
                self.table[p.to] = Route(p.seq, p.hops + 1, p.sender)
                if p.path:
                    self.answer(p.to, p.path)
        elif route.via == p.sender and p.seq > route.seq:
            route.invalidate(p.seq)

    @timeout
    def expire(self, n: int) -> None:
        require(n in range(1, N))
        route = self.table[n]
        require(route.valid)
        within(self.expiries < self.max_expiries, "more expiries")
        self.expiries += 1
        for peer in set(neighbours(n)) - {route.via}:
            self.send(RERR(peer, n, route.seq + 1))
        route.invalidate(0 if self.delete_expired else route.seq + 1)

    @invariant
    def loop_free(self) -> bool:
        for n in range(N):
            seen = set()
            while n is not None:
                if n in seen:
                    return False
                seen.add(n)
                n = self.table[n].via
        return True

    @witness
    def route_repaired(self) -> bool:
        return all(r.valid and r.seq > 0 for r in self.table.values())
