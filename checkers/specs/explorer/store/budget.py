"""Divides the memory of a search among its table, its tree and its runs."""

from __future__ import annotations

from dataclasses import dataclass

from ..threads.workers import SearchThreadPool
from . import table as tables
from .frontier import PackedFrontier
from .levels import FinishedBfsLevels
from .table import VisitedTable


@dataclass
class StoreMemoryBudget:
    """Counts the bytes of a store, and gives the table what is left of the `budget`."""

    budget: int
    _pool: SearchThreadPool
    _table: VisitedTable
    _stored: FinishedBfsLevels
    _frontier: PackedFrontier
    peak: int = 0

    def available(self) -> int:
        """The bytes that table and runs may share."""
        tree = self._stored.tree
        taken = self._pool.bytes() + self._frontier.bytes + (tree.grown_bytes() if tree else 0)
        return self.budget - taken

    def shortage(self) -> MemoryError:
        """The error for a budget that is too small."""
        tree = self._stored.tree
        is_why = tree is not None and 2 * tree.grown_bytes() > self.budget - self._pool.bytes()
        return MemoryError("the parts that states share cannot go to disk" if is_why else "")

    def capacity(self, wanted: int) -> int:
        """The capacity nearest to a wish that the table can have. Runs go to disk for it."""
        free = self.available()
        if free + self._frontier.bytes < tables.COST * tables.LEAST:
            raise self.shortage()
        capacity = max(tables.LEAST, min(wanted, self._table.most, free * 7 // 8 // tables.COST))
        self._stored.runs.spill(free - tables.COST * capacity)
        return capacity

    def next_capacity(self, keys: int) -> int:
        """The capacity for the next level, if the table collected so many keys for the last."""
        before, last = [1, 1, *self._stored.sizes[-2:]][-2:]
        return self.capacity(int(1.1 * keys * min(2, max(1, last) / max(1, before))))

    def note_peak(self, more: int = 0) -> None:
        """Raise the peak to the memory in use, with `more` bytes that are held elsewhere."""
        self.peak = max(self.peak, self.used() + more)

    def used(self) -> int:
        """The bytes in use."""
        stored = self._stored
        own = self._pool.bytes() + self._table.bytes() + self._frontier.bytes
        parts = stored.flat or stored.tree
        return own + stored.runs.bytes + (parts.bytes() if parts else 0)
