"""The memory of states that are stored whole (`kernels/flat.py`), and how much they may take."""

from __future__ import annotations

import ctypes
import random

from .. import control as c
from ..threads.memory import AlignedBuffer, reserve_region
from ..threads.workers import SearchThreadPool, SearchWorker
from .table import KeyArray, rows_for

WIDEST = 8
"""The words of a state that begins flat, at most."""

SHARE = 16
"""Flat states take one in so many bytes of a budget, at most."""

MOST = 1 << 30
"""Bytes of flat states in any budget. Larger searches then have the peak of their packed levels."""

_BESIDE = 14  # bytes for each row: its key, and four thirds of an entry


def flat_capacity(words: int, budget: int) -> int:
    """The number of states that may be flat."""
    return min(budget // SHARE, MOST) // (8 * words + _BESIDE) if 1 < words <= WIDEST else 0


class FlatStates:
    """The rows of up to `most` states."""

    def __init__(self, pool: SearchThreadPool, most: int) -> None:
        """Raises MemoryError."""
        self.most = most
        self._pool = pool
        self._size = 8 * pool.functions.words
        self._rows = reserve_region(self._size * rows_for(most, pool) + 8 * c.LINE)
        self._blocks = AlignedBuffer(1)
        pool[c.ROWS] = self._rows.address
        pool[c.ROW_BLOCKS] = self._blocks.address

    def decode(self, worker: SearchWorker, keys: KeyArray, states: int) -> None:
        """Write the states of keys."""
        self._pool.kernels["copy_rows"](self._rows.address, self._size // 8, *keys, states)

    def sample(self, most: int) -> bytes:
        """Some of the rows, of which a few may be empty."""
        count = self.bytes() // self._size
        rows = sorted(random.Random(0).sample(range(count), min(count, most)))
        first = self._rows.address
        size = self._size
        return b"".join(ctypes.string_at(first + size * row, size) for row in rows)

    def retire(self) -> None:
        """Leave the states of the workers' batches to the tree, as if they were held."""
        self._pool[c.ROWS] = 0
        for worker in self._pool.workers:
            worker[c.HELD_FROM] = worker[c.PENDING]
            worker[c.HELD] = worker[c.FILL]
            worker[c.PENDING] = 0
            worker[c.FILL] = 0
            worker[c.RAW] = worker[c.RAW_START]

    def bytes(self) -> int:
        """The memory in use."""
        return self._size * c.ROW_BLOCK * int(self._blocks.words[0])
