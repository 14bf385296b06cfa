"""An acyclic graph that knows its transitive closure. A set of nodes is the bits of an integer."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Generic, TypeVar

Label = TypeVar("Label")


def members(nodes: int) -> Iterator[int]:
    """The nodes of a set, from the highest."""
    while nodes:
        node = nodes.bit_length() - 1
        yield node
        nodes ^= 1 << node


class Reachability(Generic[Label]):
    """Labelled edges, with the ancestors and descendants of each node. No node is its own."""

    def __init__(self, size: int) -> None:
        self.edges: list[tuple[int, int, Label]] = []
        self.ancestors = [0] * size
        self.descendants = [0] * size
        self.changed: set[int] = set()
        """The nodes that have gained ancestors. The caller takes them out."""
        self.steps = 0
        self._outgoing: list[dict[int, int]] = [{} for _ in range(size)]
        """The index of the edge to each successor."""

    def reaches(self, source: int, target: int) -> bool:
        """True if a path leads from one node to another."""
        return bool(self.ancestors[target] >> source & 1)

    def rank(self, node: int) -> int:
        """An estimate of a node's place in time, which grows along every edge."""
        return self.ancestors[node].bit_count() - self.descendants[node].bit_count()

    def record(self, source: int, target: int, label: Label) -> None:
        """Add an edge, and leave the closure to a later call of `close`."""
        if target not in self._outgoing[source]:
            self._outgoing[source][target] = len(self.edges)
            self.edges.append((source, target, label))

    def add(self, source: int, target: int, label: Label) -> None:
        """Add an edge that closes no cycle, unless a path implies it."""
        if self.reaches(source, target):
            return
        self.record(source, target, label)
        earlier = self.ancestors[source] | 1 << source
        later = self.descendants[target] | 1 << target
        sources = earlier & ~self.ancestors[target]
        targets = later & ~self.descendants[source]
        for node in members(sources):
            self.descendants[node] |= later
        for node in members(targets):
            self.ancestors[node] |= earlier
            self.changed.add(node)
        self.steps += sources.bit_count() + targets.bit_count()

    def truncate(self, size: int) -> None:
        """Keep only the first edges."""
        for source, target, _ in self.edges[size:]:
            del self._outgoing[source][target]
        del self.edges[size:]
        self.close()

    def close(self) -> list[Label]:
        """Compute the closure afresh. Return a cycle if that is impossible."""
        size = len(self._outgoing)
        self.steps += size + len(self.edges)
        self.ancestors = [0] * size
        self.descendants = [0] * size
        waiting = [0] * size
        for _, target, _ in self.edges:
            waiting[target] += 1
        order = [node for node in range(size) if not waiting[node]]
        for node in order:
            earlier = self.ancestors[node] | 1 << node
            for target in self._outgoing[node]:
                self.ancestors[target] |= earlier
                waiting[target] -= 1
                if not waiting[target]:
                    order.append(target)
        if len(order) < size:
            return self._cycle(waiting)
        for node in reversed(order):
            for target in self._outgoing[node]:
                self.descendants[node] |= self.descendants[target] | 1 << target
        return []

    def _cycle(self, waiting: list[int]) -> list[Label]:
        """A cycle among the nodes that a topological sort has left waiting."""
        predecessor = {target: source for source, target, _ in self.edges if waiting[source]}
        node = next(iter(predecessor))
        while node in predecessor:
            node = predecessor.pop(node)
        return self._path(node, node, len(self.edges), within=-1)

    def path(self, source: int, target: int, size: int) -> list[Label]:
        """A shortest path within the first `size` edges; empty if there is none."""
        return self._path(source, target, size, within=self.ancestors[target] | 1 << target)

    def _path(self, source: int, target: int, size: int, *, within: int) -> list[Label]:
        arrivals: dict[int, int] = {}
        queue = [source]
        for node in queue:
            self.steps += len(self._outgoing[node])
            for successor, index in self._outgoing[node].items():
                if index < size and successor not in arrivals and within >> successor & 1:
                    arrivals[successor] = index
                    queue.append(successor)
            if target in arrivals:
                break
        else:
            return []
        labels: list[Label] = []
        while target != source or not labels:
            target, _, label = self.edges[arrivals[target]]
            labels.append(label)
        return labels[::-1]
