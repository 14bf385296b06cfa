"""Chooses the form of the closed levels: in the table or packed, flat or in which tree."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import accumulate

from .. import control as c
from ..threads.workers import SearchThreadPool
from . import table as tables
from .budget import StoreMemoryBudget
from .frontier import PackedFrontier
from .levels import FinishedBfsLevels
from .table import KeyArray, VisitedTable

LARGE = 90_000
"""The states from which on a search fits its tree to them, and packs its levels if it is broad."""

BROAD = 8
"""A search is broad while its last level has one in so many of all states.

Each level is compared with all packed ones, so a deep search is better off with the table.
"""

DEEP = 96
"""Levels after which a search that has become thin goes back to the table, if that has room."""

_LEVEL = 4000  # keys that are unpacked in the time that a packed level takes at least
_UNSHARED = 80  # bytes that a tree may set aside for a word of a state
_AGAIN = 8  # times the states at which the shape of the tree is looked at again
_REMEMBERED = 1 << 19, 1 << 24  # bytes of a worker's cache of right steps in a large search


@dataclass
class BfsLevelCompactor:
    """Packs, unpacks and encodes anew the closed levels of a store, whenever that pays."""

    _pool: SearchThreadPool
    _table: VisitedTable
    _stored: FinishedBfsLevels
    _frontier: PackedFrontier
    _memory: StoreMemoryBudget
    is_due: bool = False  # the table has become large: the kernels are to stop after this level
    is_overdue: bool = False  # its levels would be packed by now if they had not been flat
    may_unpack: bool = True
    candidates: int = 0  # keys that the table has collected for the open level

    def __post_init__(self) -> None:
        self._large = self._reshape_at = min(LARGE, self._table.most // 4)

    def note_growth(self) -> None:
        """Note that the table has grown."""
        self.is_due = self._table.count() >= self._large

    def note_resumption(self) -> None:
        """Note that levels were restored, in a tree that fits them."""
        self.candidates = self._frontier.count()
        self._reshape_at = max(self._reshape_at, 2 * self._stored.total)

    def prepare_level(self) -> None:
        """Size the caches for the next level, and empty the table if levels are packed."""
        stored = self._stored
        low, high = _REMEMBERED
        size = min(max(low, stored.total // 4), high, self._memory.budget // (16 * self._pool.most))
        for worker in self._pool.workers:
            worker.remember_steps(size)
        if stored.packed:
            self._table.empty(self._memory.next_capacity(self.candidates))

    def review(self) -> None:
        """Between two levels: see whether the states are better kept in another way."""
        stored = self._stored
        due = self.is_due or self._stored.packed
        self.is_due = False
        self.candidates = 0
        if due and stored.total >= self._reshape_at:
            self._reshape_at = _AGAIN * stored.total
            self._reshape()
        is_broad = self.is_overdue or BROAD * stored.sizes[-1] >= stored.total
        if due and not stored.packed and is_broad:
            self.pack()
            self._table.empty(self._memory.next_capacity(stored.sizes[-1]))
        elif stored.packed and self.may_unpack and self._is_deep():
            self._unpack()

    def compress(self) -> None:
        """Move flat states to a tree. The table has to be resized or emptied then."""
        self._memory.note_peak()
        self._table.release()
        self._memory.note_peak(self._stored.compress())
        self._reshape_at = max(self._reshape_at, _AGAIN * self._stored.total)
        levels = zip(self._stored.sizes, accumulate(self._stored.sizes), strict=True)
        was_broad = any(BROAD * size >= total >= self._large for size, total in levels)
        self.is_due = self.is_overdue = was_broad and not self._is_deep()

    def _is_deep(self) -> bool:
        """True if thin levels have cost about as much as unpacking all would, and they fit."""
        sizes = self._stored.sizes
        total = self._stored.total
        if len(sizes) <= DEEP or 4 * BROAD * sizes[-1] > total:
            return False
        paid = BROAD * (total - sum(sizes[: DEEP // 2])) + _LEVEL * len(sizes)
        return paid >= total and self._fit(total, 3 * tables.COST)

    def _fit(self, states: int, size: int) -> bool:
        """True if the table has ample room for so many states, and the memory for a size each."""
        return self._table.holds(2 * states) and size * states < self._memory.available()

    def are_thin(self, sizes: Sequence[int]) -> bool:
        """True if levels are best kept in the table, and fit even if their states share nothing."""
        total = sum(sizes)
        size = 3 * tables.COST + _UNSHARED * self._pool.functions.words
        return total < _LEVEL * len(sizes) and self._fit(total, size)

    def _unpack(self) -> None:
        last = self._stored.unpack()
        self._table.resize(max(tables.LEAST, 3 * self._stored.total // 2))
        self._pool.kernels["offer"](self._pool.workers[0].address, *last)
        self._frontier.clear()

    def _reshape(self) -> None:
        stored = self._stored
        if stored.tree is None or stored.tree.bytes() > self._memory.available():
            return
        if shape := stored.better_shape():
            self._table.release()
            stored.runs.spill(self._memory.available() // 4)
            self._memory.note_peak(stored.reshape(shape, self._memory.available() // 4))
            self._table.resize(self._table.capacity)
            if stored.packed:
                self._frontier.begin_level()

    def pack(self) -> list[KeyArray]:
        """Move the closed levels from the table to runs, and return the other keys.

        These and the keys on offer stay where they are until the level ends.
        """
        table = self._table
        self.is_overdue = False
        self._memory.note_peak()
        table.release()
        self._stored.pack(self._memory.available() // 4)
        fresh = table.fresh()
        self._frontier.keep_arenas(table)
        self._pool[c.OPEN] = 1
        return fresh
