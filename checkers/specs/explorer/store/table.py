"""The memory of the table of keys and of the workers' arenas (`kernels/visited.py`)."""

from __future__ import annotations

import ctypes
from typing import NamedTuple

from .. import control as c
from ..threads.memory import MemoryRegion, affordable
from ..threads.workers import SearchThreadPool, SearchWorker

COST = 24
"""Bytes for each key of a capacity: a word in an arena, and two for the table or for sorting."""

LEAST = 1 << 10
"""The least capacity."""

FIRST = 3 << 12
"""The capacity that a search begins with."""

RANGES = 4
"""Ranges of sorted keys for each of several workers, because ranges differ in their work."""

_KEYS = 6  # in a bucket of eight, on average, when the table is full
_FEW = 64  # keys left to a limit that one worker alone may add
_ALONE = 1 << 20  # bytes that are not worth clearing together


class KeyArray(NamedTuple):
    """An array of keys in memory."""

    address: int
    size: int


def scratch_for(keys: int, pool: SearchThreadPool) -> int:
    """The bytes that sorting so many keys takes, at most."""
    return 16 * (keys + (8 + c.PADDING) * RANGES * pool.most)


def rows_for(keys: int, pool: SearchThreadPool) -> int:
    """The rows that so many flat states take, at most."""
    return c.ROW_BLOCK * (keys // (c.ROW_BLOCK - 1) + pool.most + 1)


class VisitedTable:
    """The keys that are held in memory as they are, at most `capacity` of them."""

    def __init__(self, pool: SearchThreadPool, most: int) -> None:
        """`most` is the greatest capacity that it will be asked for."""
        self._pool = pool
        self._region = MemoryRegion(scratch_for(most, pool), large_pages=True)
        self._arenas: list[MemoryRegion] = []
        self.most = min(most, (self._region.size - scratch_for(0, pool)) // 16)
        self.capacity = 0
        self._used = 0  # bytes of the region
        self._dirty = 0  # bytes of it that have ever been used
        self._kept = 0  # keys that the arenas had before, whose pages they still hold
        self._turn = 0  # whose turn it is to add the last keys before a limit
        pool[c.TABLE] = self._region.address

    def equip(self, worker: SearchWorker) -> None:
        """Give a worker an empty arena."""
        arena = MemoryRegion(8 * affordable(self.most, 8 * self._pool.most), large_pages=True)
        self._arenas[worker.number : worker.number + 1] = [arena]
        worker[c.ARENA] = arena.address
        worker[c.COUNT] = 0
        worker[c.LEVEL_END] = 0

    def retire(self) -> list[MemoryRegion]:
        """Give all workers new arenas, and return the old ones."""
        old = list(self._arenas)
        self._kept = 0
        for worker in self._pool.workers:
            self.equip(worker)
        return old

    def count(self) -> int:
        """The number of keys."""
        return sum(worker[c.COUNT] for worker in self._pool.workers)

    def fresh(self) -> list[KeyArray]:
        """The keys of each worker that are in no closed level."""
        spans = ((one[c.ARENA], one[c.LEVEL_END], one[c.COUNT]) for one in self._pool.workers)
        return [KeyArray(arena + 8 * start, end - start) for arena, start, end in spans]

    def is_full(self) -> bool:
        """True if too little room is left to be divided among the workers."""
        workers = len(self._pool.workers)
        enough = max(workers, self.capacity >> 5) if workers > 1 else 0
        return self.capacity - self.count() <= enough or self.lacks_addresses()

    def lacks_addresses(self) -> bool:
        """True if an arena is full, which `ulimit` can bring about early."""
        pairs = zip(self._pool.workers, self._arenas, strict=True)
        return any(8 * worker[c.COUNT] >= arena.size for worker, arena in pairs)

    def holds(self, keys: int) -> bool:
        """True if so many keys fit into the table and into the first arena."""
        return keys <= self.most and 8 * (keys + c.PADDING) <= self._arenas[0].size

    def allot(self, most: int | None) -> None:
        """Let each worker add its part of the keys that there is room for, up to `most` in all."""
        workers = self._pool.workers
        left = self.capacity - self.count()
        left = max(0, left if most is None else min(left, most))
        self._turn = (self._turn + 1) % len(workers)
        for worker, arena in zip(workers, self._arenas, strict=True):
            part = left // len(workers)
            if left < _FEW:
                part = left if worker.number == self._turn else 0
            worker[c.LIMIT] = min(arena.size // 8, worker[c.COUNT] + part)

    def resize(self, capacity: int) -> None:
        """Make a table of another capacity for the keys of the arenas."""
        self.capacity = capacity
        is_flat = bool(self._pool[c.ROWS])  # then entries are half as large
        buckets = self._pool[c.BUCKETS] = capacity // (2 * _KEYS if is_flat else _KEYS) + 1
        self._pool[c.ROW_TAGS] = (1 << 32) - (1 << rows_for(capacity, self._pool).bit_length())
        self._clear(min(64 * buckets, self._dirty))
        self._use(64 * buckets, shrink=True)
        if self.count():
            self._pool.run("enter_rows" if is_flat else "enter_again")

    def empty(self, capacity: int) -> None:
        """Forget all keys."""
        self._kept = min(max(self._kept, self.count()), capacity)
        for worker, arena in zip(self._pool.workers, self._arenas, strict=True):
            worker[c.COUNT] = 0
            arena.forget(8 * capacity // len(self._arenas))
        self.resize(capacity)

    def scratch(self, size: int) -> int:
        """The address of the table's memory, for another use until it is resized or emptied."""
        self._use(size, shrink=False)
        return self._region.address

    def release(self) -> None:
        """Free the table until it is resized or emptied. The arenas stay."""
        self._use(0, shrink=True)

    def _use(self, size: int, *, shrink: bool) -> None:
        if shrink and size < self._used * 3 // 4:
            self._region.forget(size)
            self._used = size
        self._used = max(self._used, size)
        self._dirty = max(self._dirty, size)

    def _clear(self, size: int) -> None:
        count = 1 if size < _ALONE else len(self._pool.workers)

        def clear(worker: SearchWorker) -> None:
            start, end = (size * (worker.number + k) // count for k in (0, 1))
            ctypes.memset(self._region.address + start, 0, end - start)

        self._pool.each(clear, count)

    def close(self) -> None:
        """Free the table for good, with its addresses."""
        self._used = 0
        self._region.release()

    def bytes(self) -> int:
        """The memory in use."""
        return self._used + 8 * max(self._kept, self.count())
