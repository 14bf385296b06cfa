# Suzuki and Kasami, "A distributed mutual exclusion algorithm", TOCS 1985.
#
# Sites are numbered, and RN, LN and Q have the names they have in the paper.
# Requests can overtake each other, which is why RN is updated with max().

from collections import deque
from dataclasses import dataclass

from quorate.language import action, deliver, flaw, invariant, parameter, request, require, within, witness
from quorate.models.environment import UnorderedNetwork

N = 3
IDLE, WAITING, CRITICAL = range(3)


@dataclass(frozen=True)
class Request:
    dst: int
    j: int
    n: int


@dataclass(frozen=True)
class Privilege:
    dst: int
    Q: tuple[int, ...]
    LN: tuple[int, ...]


def others(i):
    return [(i + k) % N for k in range(1, N)]


class SuzukiKasami(UnorderedNetwork[Request | Privilege]):
    max_requests: int = parameter(4)
    outdated: bool = flaw("an idle holder hands the token over for a request that was already served")

    pc: list[int] = [IDLE] * N
    RN: list[list[int]] = [[0] * N for _ in range(N)]
    holder: int | None = 0
    # the holder's copy of the token
    LN: list[int] = [0] * N
    Q: deque[int] = deque()

    def pass_token(self, j):
        self.send(Privilege(j, tuple(self.Q), tuple(self.LN)))
        self.holder = None
        self.Q.clear()
        self.LN = [0] * N

    @request
    def want(self, i: int):
        require(0 <= i < N)
        require(self.pc[i] == IDLE)
        if self.holder == i:
            self.pc[i] = CRITICAL
            return
        within(sum(row[k] for k, row in enumerate(self.RN)) < self.max_requests, "more requests")
        self.pc[i] = WAITING
        self.RN[i][i] += 1
        for j in others(i):
            self.send(Request(j, i, self.RN[i][i]))

    @deliver
    def on_request(self, m: Request):
        self.receive(m)
        rn = self.RN[m.dst]
        rn[m.j] = max(rn[m.j], m.n)
        if self.holder == m.dst and self.pc[m.dst] == IDLE:
            if self.outdated or rn[m.j] == self.LN[m.j] + 1:
                self.pass_token(m.j)

    @deliver
    def on_privilege(self, m: Privilege):
        self.receive(m)
        assert self.holder is None, f"site {m.dst} got a second token"
        self.holder, self.Q, self.LN = m.dst, deque(m.Q), list(m.LN)
        if self.pc[m.dst] == WAITING:
            self.pc[m.dst] = CRITICAL

    @action
    def leave(self, i: int):
        require(0 <= i < N)
        require(self.pc[i] == CRITICAL)
        self.pc[i] = IDLE
        self.LN[i] = self.RN[i][i]
        self.Q.extend([j for j in others(i) if j not in self.Q and self.RN[i][j] == self.LN[j] + 1])
        if self.Q:
            self.pass_token(self.Q.popleft())

    @invariant
    def mutex(self):
        return self.pc.count(CRITICAL) <= 1

    @invariant
    def nobody_stranded(self):
        """While a site waits, something is still going on."""
        return WAITING not in self.pc or CRITICAL in self.pc or len(self.network) > 0

    @witness
    def everyone_served(self):
        return min(self.LN) >= 1
