"""Dotted version vectors (Preguica et al., 2010), for one key.

With a plain vector of server ids, the second of two concurrent writes
through one server appears to dominate the first, which is lost.
"""

from typing import NamedTuple

from quorate.language import Node, Nodes, Spec, action, each, flaw, invariant, parameter, request, require, within, witness


class Replica(Node):
    pass


class Client(Node):
    pass


class Dot(NamedTuple):
    replica: Replica
    counter: int


Clock = dict[Replica, int]


def join(a: Clock, b: Clock) -> Clock:
    return {r: max(a.get(r, 0), b.get(r, 0)) for r in a.keys() | b.keys()}


def covers(clock: Clock, dot: Dot) -> bool:
    replica, counter = dot
    return counter <= clock.get(replica, 0)


class Riak(Spec):
    replicas: Nodes[Replica]
    clients: Nodes[Client]
    max_puts: int = parameter(3)
    plain_vectors: bool = flaw("the new dot is folded into the vector that decides what is obsolete")

    clock: dict[Replica, Clock] = each({})
    siblings: dict[Replica, dict[Dot, int]] = each({})
    context: dict[Client, Clock] = each({})

    # History. The value of the n-th put is n.
    puts: int = 0
    seen: dict[Client, frozenset[int]] = each(frozenset())
    replaced: set[int] = set()

    @request
    def get(self, c: Client, r: Replica) -> None:
        require(bool(self.siblings[r]))
        self.context[c] = self.clock[r].copy()
        self.seen[c] = frozenset(self.siblings[r].values())

    @request
    def put(self, c: Client, r: Replica) -> None:
        within(self.puts < self.max_puts, "more puts")
        dot = Dot(r, self.clock[r].get(r, 0) + 1)
        bumped = {**self.context[c], r: dot.counter}
        past = bumped if self.plain_vectors else self.context[c]
        kept = {d: v for d, v in self.siblings[r].items() if not covers(past, d)}
        self.siblings[r] = kept | {dot: self.puts}
        self.clock[r] = join(self.clock[r], bumped)
        self.puts += 1
        self.replaced |= self.seen[c]
        self.context[c], self.seen[c] = {}, frozenset()

    @action
    def anti_entropy(self, src: Replica, dst: Replica) -> None:
        require(src != dst)

        def survives(dot: Dot) -> bool:
            return all(dot in self.siblings[r] or not covers(self.clock[r], dot) for r in (src, dst))

        both = self.siblings[src] | self.siblings[dst]
        self.siblings[dst] = {d: both[d] for d in filter(survives, both)}
        self.clock[dst] = join(self.clock[src], self.clock[dst])

    @invariant
    def no_lost_update(self) -> bool:
        """A value disappears only when someone who read it overwrites it."""
        stored = set().union(*(s.values() for s in self.siblings.values()))
        return (stored | self.replaced).issuperset(range(self.puts))

    @invariant
    def clock_covers_siblings(self) -> bool:
        return all(covers(self.clock[r], d) for r in self.replicas for d in self.siblings[r])

    @witness
    def conflict_everywhere(self) -> bool:
        return all(len(s) > 1 for s in self.siblings.values())
