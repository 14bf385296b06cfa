"""The states of the last packed level that are still to be expanded."""

from __future__ import annotations

from .. import control as c
from ..crew.memory import Region, exactly
from ..crew.workers import Crew, Worker
from .sorting import Segment
from .stored import Stored
from .table import Table


class PackedFrontier:
    """Unpacks the segments of a level, a few at a time, and offers their keys to the workers."""

    def __init__(self, crew: Crew, stored: Stored) -> None:
        self.bytes = 0
        self.is_idle = True  # once levels are packed: no keys are on offer
        self._crew = crew
        self._stored = stored
        self._waiting: list[Segment] = []  # not on offer yet, the next one last
        self._offered: list[Region] = []  # the memory of the keys on offer
        self._retired: list[Region] = []  # or that of the arenas, right after packing

    def begin_level(self) -> None:
        """Go on with the last closed level of the runs."""
        self._waiting = self._stored.runs.levels[-1][::-1]
        if self._retired:
            self._retired, self.bytes = [], 0

    def keep_arenas(self, table: Table) -> None:
        """Take over the arenas of a table, with the keys on offer, until the level ends."""
        self.bytes = 8 * table.count()
        self._retired, self.is_idle = table.retire(), False

    def count(self) -> int:
        """The number of states that no worker has taken yet."""
        return self._crew.unclaimed() + sum(segment.count for segment in self._waiting)

    def is_expanded(self) -> bool:
        """True once all states of the level are expanded."""
        return self.is_idle and not self._waiting

    def offer_more(self) -> None:
        """Unpack a segment of the frontier for each worker, unless keys are still on offer."""
        if not (self.is_idle and self._waiting):
            return
        crew, sorter = self._crew, self._stored.sorter
        segments = [self._waiting.pop() for _ in range(min(len(crew.workers), len(self._waiting)))]
        size = 8 * (max(segment.count for segment in segments) + c.PADDING)
        if len(self._offered) < len(segments) or self._offered[0].size < size:
            room = max(size, 8 * (sorter.most + c.PADDING))
            self._offered = [exactly(room, large_pages=False) for _ in crew.workers]
        self.bytes = max(self.bytes, size * len(segments))

        def offer(worker: Worker) -> None:
            keys = sorter.unpack(segments[worker.number], self._offered[worker.number].address)
            crew.kernels["offer"](worker.address, *keys)

        crew.each(offer, len(segments))

    def release(self) -> None:
        """Free the memory of the keys that were on offer."""
        self._offered, self.bytes = [], 0

    def clear(self) -> None:
        """Forget the level, which is in the table again."""
        self._waiting = []
        self.release()
