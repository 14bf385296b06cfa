"""Deletes in Cassandra: one cell, quorum writes, SSTables, repair and compaction.

A replica that misses a delete brings the data back if the others purge the
tombstone first. CASSANDRA-6434 added only_purge_repaired_tombstones for this.
"""

import itertools
from collections import namedtuple
from operator import attrgetter

from quorate.language import Node, Nodes, Spec, action, choose, each, flaw, invariant
from quorate.language import parameter, request, require, timeout, within, witness

Cell = namedtuple("Cell", ["ts", "deleted"])


def reconcile(cells):
    """Last write wins."""
    return max(cells, key=attrgetter("ts"), default=None)


def visible(cell):
    """What a client sees: the timestamp doubles as the value."""
    return cell.ts if cell and not cell.deleted else None


class Tombstones(Spec):
    """Each SSTable holds one version of the cell."""

    replicas: Nodes
    max_writes: int = parameter(3)
    purge_unrepaired: bool = flaw("tombstones go after gc_grace_seconds, repaired or not")

    sstables: dict[Node, set[Cell]] = each(set())
    history: list[Cell] = []
    gc_before: int = 0
    repaired_at: int = 0

    def quorums(self):
        size = len(self.replicas) // 2 + 1
        return [frozenset(c) for c in itertools.combinations(self.replicas, size)]

    def read(self, nodes):
        return reconcile(itertools.chain.from_iterable(self.sstables[n] for n in nodes))

    def spread(self, nodes):
        if (winner := self.read(nodes)) is not None:
            for n in nodes:
                self.sstables[n] |= {winner}

    def purgeable(self, cell):
        limit = self.gc_before
        if not self.purge_unrepaired:
            limit = min(limit, self.repaired_at)
        return cell.deleted and cell.ts <= limit

    @request
    def mutate(self, delete: bool) -> None:
        """An insert or a delete reaches a bare quorum."""
        within(len(self.history) < self.max_writes, "more writes")
        cell = Cell(ts=len(self.history) + 1, deleted=delete)
        self.history.append(cell)
        for n in choose(self.quorums()):
            self.sstables[n].add(cell)

    @request
    def read_repair(self) -> None:
        """A quorum read writes the winner back."""
        self.spread(choose(self.quorums()))

    @action
    def full_repair(self) -> None:
        """The operator runs nodetool repair."""
        self.spread(self.replicas)
        self.repaired_at = len(self.history)

    @timeout
    def grace_passes(self) -> None:
        require(self.gc_before < len(self.history))
        self.gc_before += 1

    @action
    def compact(self, n: Node) -> None:
        """A major compaction keeps the newest version, unless that can be purged."""
        require(self.sstables[n])
        newest = sorted(self.sstables[n], reverse=True)[0]
        self.sstables[n] = set() if self.purgeable(newest) else {newest}

    @invariant
    def no_zombies(self) -> bool:
        """Every quorum returns the outcome of the last mutation."""
        expected = visible(self.history[-1]) if self.history else None
        return {visible(self.read(quorum)) for quorum in self.quorums()} == {expected}

    @witness
    def space_reclaimed(self) -> bool:
        inserted = any(not deleted for _, deleted in self.history)
        return inserted and sum(map(len, self.sstables.values())) == 0
