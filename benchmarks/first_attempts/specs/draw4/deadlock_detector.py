# Ho and Ramamoorthy's two-phase deadlock detection (1982).
#
# A controller polls all sites twice, and believes the wait-for edges that it
# saw both times. Jagannathan and Vasudevan showed that this finds phantom
# deadlocks: an edge can go and come back. Numbering the requests repairs it.
# Each site has one lock, with a FIFO queue whose head is the holder.

from collections import defaultdict
from dataclasses import dataclass

from quorate.language import Node, Nodes, deliver, each, flaw, invariant, parameter
from quorate.language import request, require, timeout, within, witness
from quorate.models.environment import UnorderedNetwork


class Site(Node): pass
class Proc(Node): pass


Edge = tuple[Proc, Proc, Site, int]  # waiter, holder, where, request number


@dataclass(frozen=True)
class Poll:
    site: Site


@dataclass(frozen=True)
class Status:
    site: Site
    edges: frozenset[Edge]


def has_cycle(edges):
    graph = defaultdict(set)
    for waiter, holder, _, _ in edges:
        graph[waiter].add(holder)

    def visit(p, path):
        return p in path or any(visit(nxt, path | {p}) for nxt in graph.get(p, ()))

    return any(visit(p, set()) for p in graph)


class Detector(UnorderedNetwork[Poll | Status]):
    sites: Nodes[Site]
    procs: Nodes[Proc]
    max_waits: int = parameter(2)
    anonymous_edges: bool = flaw("the two rounds are compared without request numbers")

    queue: dict[Site, list[Proc]] = each([])
    waits: dict[Proc, int] = each(0)
    pending: set[Site] = set()
    reports: list[set[Edge]] = []
    declared: bool = False

    def blocked(self, p):
        return any(p in queue[1:] for queue in self.queue.values())

    def edges_at(self, site):
        if not self.queue[site]:
            return frozenset()
        holder, *waiters = self.queue[site]
        return frozenset(
            (w, holder, site, 0 if self.anonymous_edges else self.waits[w]) for w in waiters
        )

    def poll_all(self):
        self.reports.append(set())
        for site in self.sites:
            self.pending.add(site)
            self.send(Poll(site))

    @request
    def lock(self, p: Proc, site: Site):
        require(not self.blocked(p) and p not in self.queue[site])
        if self.queue[site]:
            within(self.waits[p] < self.max_waits, "more waiting")
            self.waits[p] += 1
        self.queue[site] += [p]

    @request
    def unlock(self, p: Proc, site: Site):
        require(not self.blocked(p) and self.queue[site][:1] == [p])
        del self.queue[site][0]

    @timeout
    def detect(self):
        require(not self.reports and not self.declared)
        self.poll_all()

    @deliver
    def handle(self, m: Poll | Status):
        self.receive(m)
        if isinstance(m, Poll):
            self.send(Status(m.site, self.edges_at(m.site)))
            return
        self.reports[-1] |= m.edges
        self.pending.remove(m.site)
        if self.pending:
            return
        cyclic = has_cycle(set.intersection(*self.reports))
        if cyclic and len(self.reports) == 1:
            self.poll_all()
        else:
            self.declared = cyclic
            self.reports = []

    @invariant
    def no_phantom(self):
        """A declared deadlock is real."""
        return not self.declared or has_cycle([e for s in self.sites for e in self.edges_at(s)])

    @witness
    def detects(self):
        return self.declared
