"""The states of the last packed level that are still to be expanded."""

from __future__ import annotations

from .. import control as c
from ..threads.memory import MemoryRegion, reserve_region
from ..threads.workers import SearchThreadPool, SearchWorker
from .levels import FinishedBfsLevels
from .sorting import SortedKeySegment
from .table import VisitedTable


class PackedFrontier:
    """Unpacks the segments of a level, a few at a time, and offers their keys to the workers."""

    def __init__(self, pool: SearchThreadPool, stored: FinishedBfsLevels) -> None:
        self.bytes = 0
        self.is_idle = True  # once levels are packed: no keys are on offer
        self._pool = pool
        self._stored = stored
        self._waiting: list[SortedKeySegment] = []  # not on offer yet, the next one last
        self._offered: list[MemoryRegion] = []  # the memory of the keys on offer
        self._retired: list[MemoryRegion] = []  # or that of the arenas, right after packing

    def begin_level(self) -> None:
        """Go on with the last closed level of the runs."""
        self._waiting = self._stored.runs.levels[-1][::-1]
        if self._retired:
            self._retired = []
            self.bytes = 0

    def keep_arenas(self, table: VisitedTable) -> None:
        """Take over the arenas of a table, with the keys on offer, until the level ends."""
        self.bytes = 8 * table.count()
        self._retired = table.retire()
        self.is_idle = False

    def count(self) -> int:
        """The number of states that no worker has taken yet."""
        return self._pool.unclaimed() + sum(segment.count for segment in self._waiting)

    def is_expanded(self) -> bool:
        """True once all states of the level are expanded."""
        return self.is_idle and not self._waiting

    def offer_more(self) -> None:
        """Unpack a segment of the frontier for each worker, unless keys are still on offer."""
        if not (self.is_idle and self._waiting):
            return
        pool = self._pool
        sorter = self._stored.sorter
        segments = [self._waiting.pop() for _ in range(min(len(pool.workers), len(self._waiting)))]
        size = 8 * (max(segment.count for segment in segments) + c.PADDING)
        if len(self._offered) < len(segments) or self._offered[0].size < size:
            scratch = max(size, 8 * (sorter.most + c.PADDING))
            self._offered = [reserve_region(scratch, large_pages=False) for _ in pool.workers]
        self.bytes = max(self.bytes, size * len(segments))

        def offer(worker: SearchWorker) -> None:
            keys = sorter.unpack(segments[worker.number], self._offered[worker.number].address)
            pool.kernels["offer"](worker.address, *keys)

        pool.each(offer, len(segments))

    def release(self) -> None:
        """Free the memory of the keys that were on offer."""
        self._offered = []
        self.bytes = 0

    def clear(self) -> None:
        """Forget the level, which is in the table again."""
        self._waiting = []
        self.release()
