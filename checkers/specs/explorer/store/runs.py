"""Levels as sorted, packed runs of keys, in memory or on disk.

New keys are compared with all runs at once, after they are sorted too: delayed duplicate detection
(Stern and Dill, 'Using Magnetic Disk instead of Main Memory in the Murphi Verifier', CAV 1998).
"""

from __future__ import annotations

import ctypes
from bisect import bisect_left
from collections import OrderedDict, defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path

from .. import control as c
from ..threads.memory import reserve_region
from ..threads.workers import SearchThreadPool
from .disk import SpillFile
from .sorting import KeySorter, SortedKeyRange, SortedKeySegment
from .table import KeyArray, scratch_for

Run = list[SortedKeySegment]
"""Segments with ascending keys."""

MOST_RUNS = 400
"""Runs that keys are compared with one by one. From then on, runs of a size are merged."""

FAN_IN = 4


class SortedKeyRuns:
    """The segments of each closed level and of the `open` one, and the `index` to compare with.

    The runs of the index are those of the levels, or merged copies of them: traces need levels.
    """

    def __init__(self, pool: SearchThreadPool, sorter: KeySorter, folder: Path) -> None:
        self.levels: list[list[SortedKeySegment]] = []
        self.open: list[SortedKeySegment] = []
        self.index: list[Run] = []
        self.home = SpillFile(folder)
        self.bytes = 0
        self.spilled = 0
        self._pool = pool
        self._sorter = sorter
        self._resident = OrderedDict[SortedKeySegment, None]()  # the oldest first
        self._merging = False

    def add(self, run: Run) -> None:
        """Add a run to the open level."""
        if run:
            self.open += run
            self.index.append(run)
            self._hold(run)

    def extend(self, segment: SortedKeySegment) -> None:
        """Add a segment to the open level: to its last run, if it fits behind that."""
        if self.open and self.index[-1][-1] is self.open[-1] and self.open[-1].last < segment.first:
            self.open.append(segment)
            self.index[-1].append(segment)
            self._hold([segment])
        else:
            self.add([segment])

    def close_level(self) -> None:
        """Close the open level."""
        self.levels.append(self.open)
        self.open = []

    def _hold(self, segments: Iterable[SortedKeySegment]) -> None:
        for segment in segments:
            self._resident[segment] = None
            self.bytes += segment.size

    def spill(self, most: int) -> None:
        """Move the oldest segments to disk, until so many bytes stay. Raises StateStoreError."""
        while self._resident and self.bytes > most:
            segment = next(iter(self._resident))
            segment.offset = segment.home.append(segment.read())
            self.spilled += segment.size
            self._drop(segment)

    def _drop(self, segment: SortedKeySegment) -> None:
        if segment in self._resident:
            del self._resident[segment]
            self.bytes -= segment.size
            segment.data = None

    def is_untidy(self) -> bool:
        """True if there are runs to merge."""
        return bool(self._alike())

    def tidy(self, most: int) -> None:
        """Merge runs while many have about the same size, keeping so many bytes in memory."""
        while runs := self._alike():
            merged: Run = []
            for segments in self._merged(runs):
                merged += segments
                self._hold(segments)
                self.spill(most)
            self.index = [run for run in self.index if all(run is not one for one in runs)]
            self.index.append(merged)
            for segment in (one for run in runs for one in run if one.home is not self.home):
                self._drop(segment)

    def _alike(self) -> list[Run]:
        self._merging = self._merging or len(self.index) > MOST_RUNS
        tiers = defaultdict(list)
        for run in self.index if self._merging else ():
            tiers[sum(one.count for one in run).bit_length() // 2].append(run)
        return next((runs[:FAN_IN] for _, runs in sorted(tiers.items()) if len(runs) >= FAN_IN), [])

    def _merged(self, runs: list[Run]) -> Iterator[list[SortedKeySegment]]:
        """Unpack segments in the order of their first keys, and pack what none can come before."""
        sorter = self._sorter
        home = SpillFile(self.home.folder)  # whose file goes with the run
        todo = sorted((one for run in runs for one in run), key=lambda one: -one.first)
        piece = max(one.count for one in todo)
        most = min(sum(one.count for one in todo), (2 * len(runs) + 1) * piece)
        held = reserve_region(8 * (most + c.PADDING))
        scratch = reserve_region(scratch_for(most, self._pool))
        count = 0
        while todo:
            while todo and count + todo[-1].count <= most:
                count += sorter.unpack(todo.pop(), held.address + 8 * count).size
            ranges = sorter.sort([KeyArray(held.address, count)], lambda _: scratch.address)
            count = 0
            for keys in ranges:
                ready = bisect_left(keys.view(), todo[-1].first) if todo else keys.count
                yield sorter.pack(SortedKeyRange(keys.keys, ready, 0), home)
                rest = keys.count - ready
                ctypes.memmove(held.address + 8 * count, keys.keys + 8 * ready, 8 * rest)
                count += rest
