"""Chord ring maintenance, with a flaw from Zave's analysis."""
from quorate.language import (
    Spec, action, crash, flaw, invariant, parameter, require, within, witness,
)

N = 5
R = 2
BASE = [0, 2, 4]  # Zave's stable base of R + 1 members


def between(a: int, x: int, b: int) -> bool:
    return a < x < b if a < b else x > a or x < b


class Chord(Spec):
    max_failures: int = parameter(1)

    succ: dict[int, tuple[int, ...]] = {0: (2, 4), 2: (4, 0), 4: (0, 2)}
    pred: dict[int, int | None] = {n: BASE[i - 1] for i, n in enumerate(BASE)}
    dead: set[int] = set()
    blind_adopt: bool = flaw("stabilize adopts a successor without contacting it")

    def best(self, n):
        return next((s for s in self.succ[n] if s in self.succ), None)

    def list_via(self, s):
        return (s, *self.succ.get(s, ()))[:R]

    def reachable(self, n):
        seen = set()
        while (n := self.best(n)) is not None and n not in seen:
            seen.add(n)
        return seen

    def ring(self):
        return sorted(n for n in self.succ if n in self.reachable(n))

    @action
    def join(self, n: int):
        require(0 <= n < N)
        require(n not in self.succ and n not in self.dead)
        s = min(self.ring(), key=lambda m: (m - n) % N)
        self.succ[n] = self.list_via(s)
        self.pred[n] = None

    @action
    def stabilize(self, n: int):
        require(n in range(N))
        require(n in self.succ and self.best(n) is not None)
        s = self.best(n)
        p = self.pred[s]
        if p is not None and between(n, p, s) and (self.blind_adopt or p in self.succ):
            s = p
        self.succ[n] = self.list_via(s)

    @action
    def notify(self, n: int):
        require(0 <= n < N and n in self.succ)
        s = self.succ[n][0]
        require(s in self.succ)
        p = self.pred[s]
        if p not in self.succ or between(p, n, s):
            self.pred[s] = n

    @crash
    def fail(self, n: int):
        require(0 <= n < N and n in self.succ and n not in BASE)
        within(len(self.dead) < self.max_failures, "more failures")
        self.dead.add(n)
        del self.succ[n], self.pred[n]

    @invariant
    def one_ordered_ring(self):
        ring = self.ring()
        return bool(ring) and [self.best(n) for n in ring] == ring[1:] + ring[:1]

    @witness
    def ideal(self):
        return self.ring() == list(range(N))

    @invariant
    def connected_appendages(self):
        return all(self.reachable(n) & set(self.ring()) for n in self.succ)
