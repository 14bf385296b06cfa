"""State-based OR-set without tombstones (Bieniusa et al., 2012)."""
from itertools import combinations
from typing import NamedTuple

from quorate.language import (
    Node, Nodes, Spec, action, choose, each, flaw, invariant,
    parameter, request, require, within, witness,
)

ITEMS = ("book", "milk")


class Dot(NamedTuple):
    item: str
    origin: Node
    seq: int


def covered(dot, clock):
    return dot.seq <= clock.get(dot.origin, 0)


def join(a, b):
    return {k: max(a.get(k, 0), b.get(k, 0)) for k in a.keys() | b.keys()}


class ORSet(Spec):
    replicas: Nodes
    max_adds: int = parameter(2)
    union_merge: bool = flaw("carts merge by union, as in Dynamo")

    dots: dict[Node, set[Dot]] = each(set())
    clock: dict[Node, dict[Node, int]] = each({})
    removed: dict[Node, frozenset[Dot]] = each(frozenset())  # ghost

    def cart(self, r):
        return {d.item for d in self.dots[r]}

    @request
    def add(self, r: Node) -> None:
        total = sum(vv.get(n, 0) for n, vv in self.clock.items())
        within(total < self.max_adds, "more adds")
        vv = self.clock[r]
        vv[r] = vv.get(r, 0) + 1
        self.dots[r].add(Dot(choose(ITEMS), r, vv[r]))

    @request
    def remove(self, r: Node) -> None:
        require(len(self.dots[r]) > 0)
        item = choose(self.cart(r))
        seen = {d for d in self.dots[r] if d.item == item}
        self.dots[r] -= seen
        self.removed[r] |= seen

    @action
    def merge(self, src: Node, dst: Node) -> None:
        require(src != dst)
        mine, theirs = self.dots[dst], self.dots[src]
        if self.union_merge:
            self.dots[dst] = mine | theirs
        else:
            self.dots[dst] = (mine & theirs).union(
                {d for d in mine if not covered(d, self.clock[src])},
                {d for d in theirs if not covered(d, self.clock[dst])},
            )
        self.clock[dst] = join(self.clock[dst], self.clock[src])
        self.removed[dst] |= self.removed[src]

    @invariant
    def no_resurrection(self) -> bool:
        return all(self.dots[r].isdisjoint(self.removed[r]) for r in self.replicas)

    @invariant
    def convergence(self) -> bool:
        return all(
            self.cart(a) == self.cart(b)
            for a, b in combinations(self.replicas, 2)
            if (self.clock[a], self.removed[a]) == (self.clock[b], self.removed[b])
        )

    @witness
    def full_carts(self) -> bool:
        return all(self.cart(r) == set(ITEMS) for r in self.replicas)
