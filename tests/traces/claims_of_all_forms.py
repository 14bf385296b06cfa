"""A spec whose state takes any shape, with claims in the forms that authors write."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import combinations

from quorate.language import Node, Nodes, Spec, action, invariant, require, step_property


@dataclass(frozen=True)
class Entry:
    term: int
    done: bool


def agree(spec: Cluster, a: Node, b: Node) -> bool:
    return spec.term[a] == spec.term[b]


class Cluster(Spec):
    nodes: Nodes
    up: dict[Node, bool]
    term: dict[Node, int]
    held: dict[Node, Entry]
    acks: set[Node]
    log: list[int]
    owner: Node | None

    def __init__(self) -> None:
        self.up = dict.fromkeys(self.nodes, False)
        self.term = dict.fromkeys(self.nodes, 0)
        self.held = {}
        self.acks = set()
        self.log = []
        self.owner = None

    @action
    def toggle(self, n: Node) -> None:
        self.up[n] = not self.up[n]

    @action
    def advance(self, n: Node) -> None:
        self.term[n] = (self.term[n] + 1) % 3

    @action
    def hold(self, n: Node) -> None:
        if n in self.held:
            del self.held[n]
        else:
            self.held[n] = Entry(self.term[n], self.up[n])

    @action
    def ack(self, n: Node) -> None:
        self.acks ^= {n}
        self.owner = n if n in self.acks else None

    @action
    def write(self, n: Node) -> None:
        require(len(self.log) < 3)
        self.log.append(self.term[n])

    def leads(self, n: Node) -> bool:
        return self.up[n] and self.term[n] > 0

    @invariant
    def pairs(self) -> bool:
        return all(
            a == b or not agree(self, a, b)
            for a in self.nodes
            if self.up[a]
            for b in self.nodes
            if self.up[b]
        )

    @invariant
    def counted(self) -> bool:
        return sum(1 for n in self.nodes if self.up[n]) <= 1

    @invariant
    def listed(self) -> bool:
        leaders = [n for n in self.nodes if self.leads(n)]
        return len(leaders) < 2

    @invariant
    def few_terms(self) -> bool:
        return len({self.term[n] for n in self.nodes if self.up[n]}) == 1

    @invariant
    def enough(self) -> bool:
        return sum(self.up[n] for n in self.nodes) >= 2

    @invariant
    def somebody(self) -> bool:
        return any(self.up[n] and n in self.acks for n in self.nodes)

    @invariant
    def ackers_are_up(self) -> bool:
        return all(self.up[n] for n in self.acks)

    @invariant
    def entries(self) -> bool:
        return not any(e.done and not self.up[n] for n, e in self.held.items())

    @invariant
    def owned(self) -> bool:
        return self.owner is None or self.owner in self.held

    @invariant
    def ascending(self) -> bool:
        return all(self.log[i] <= self.log[i + 1] for i in range(len(self.log) - 1))

    @invariant
    def searched(self) -> bool:
        if len(self.log) == 3:
            return False
        for n in self.nodes:
            if not self.up[n]:
                continue
            term = self.term[n]
            if term == 1:
                return False
        return True

    @invariant
    def excused(self) -> bool:
        if self.owner is None:
            return True
        for n in self.nodes:
            if self.term[n] == 2:
                return True
            if self.up[n]:
                return False
        return True

    @invariant
    def added(self) -> bool:
        total = 0
        for n in self.nodes:
            total += self.term[n] if self.up[n] else -1
        return total < 0

    @step_property
    def monotonic(self, after: Cluster) -> bool:
        return all(after.term[n] <= self.term[n] or after.up[n] for n in self.nodes)

    @step_property
    def kept(self, after: Cluster) -> bool:
        return all(n in self.acks for n in after.acks)


class PlainCluster(Cluster):
    """With claims that the compiler need not know."""

    @property
    def running(self) -> set[Node]:
        return {n for n, up in self.up.items() if up}

    @invariant
    def by_property(self) -> bool:
        return not self.running

    @invariant
    def asserted(self) -> None:
        for n in self.nodes:
            assert not self.leads(n)

    @invariant
    def remembered(self) -> bool:
        seen = set()
        return not any(self.term[n] in seen or seen.add(self.term[n]) for n in self.running)

    @invariant
    def closed(self) -> bool:
        todo = [min(self.nodes, key=repr)]
        for one in todo:
            todo += [n for n in self.nodes if n not in todo and self.term[n] == self.term[one] + 1]
        return len(todo) > 1

    @invariant
    def defaulted(self) -> bool:
        return all(self.held.get(n, Entry(0, True)).term == self.term[n] for n in self.nodes)

    @invariant
    def keyed(self) -> bool:
        return self.up[max(sorted(self.nodes, key=repr), key=lambda n: self.term[n])]

    @invariant
    def caught(self) -> bool:
        try:
            return self.held[self.owner].done
        except KeyError:
            return not self.log

    @invariant
    def combined(self) -> bool:
        return all(self.leads(a) <= self.leads(b) for a, b in combinations(self.nodes, 2))

    @invariant
    def chosen(self) -> bool:
        return (len(self.log) or len(self.acks)) != 1

    @invariant
    def carried(self) -> bool:
        last = 0
        for term in self.log:
            if term < last:
                return False
            last = term
        return True

    @invariant
    def signed(self) -> bool:
        return sum(term - 1 for term in self.term.values()) < 0

    @invariant
    def lazy(self) -> bool:
        return all(self.up[n] and self.held[n].done for n in self.nodes)
