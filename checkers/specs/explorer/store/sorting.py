"""Sorts keys on all workers, and packs them into segments (`kernels/runs/`)."""

from __future__ import annotations

import ctypes
import functools
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from itertools import accumulate

from .. import control as c
from ..jit.codegen import FAST
from ..jit.kernel_code import Kernel, kernels_of
from ..threads.memory import AlignedBuffer, address_of, reserve_region
from ..threads.workers import SearchThreadPool, SearchWorker
from .disk import SpillFile
from .table import RANGES, KeyArray, scratch_for

_ALONE = 1 << 13  # keys that are not worth dividing
_SAMPLED = 32  # keys for each range from which the bounds are chosen


@dataclass(eq=False, slots=True)
class SortedKeySegment:
    """Ascending keys from `first` to `last`: packed `data`, or `size` bytes of their `home`."""

    first: int
    last: int
    count: int
    size: int
    data: bytes | None
    home: SpillFile
    offset: int = -1

    def read(self) -> bytes:
        """The packed keys. Raises StateStoreError."""
        return self.data or self.home.read(self.offset, self.size)


@dataclass
class SortedKeyRange:
    """A share of sorted keys. `marks` is the address of room for as many words."""

    keys: int
    count: int
    marks: int

    def view(self) -> ctypes.Array[ctypes.c_uint64]:
        """The keys."""
        return (ctypes.c_uint64 * self.count).from_address(self.keys)


class KeySorter:
    """Makes and reads segments of at most `most` keys."""

    def __init__(self, pool: SearchThreadPool, most: int) -> None:
        self.most = most
        self._pool = pool
        words = (64 // c.DIGIT + 2) << c.DIGIT
        self._buffers = defaultdict[int, AlignedBuffer](lambda: AlignedBuffer(words))

    @functools.cached_property
    def kernels(self) -> dict[str, Kernel]:
        """The kernels, which small searches do without."""
        return kernels_of("runs", FAST)

    def sort(
        self, sources: Sequence[KeyArray], scratch: Callable[[int], int]
    ) -> list[SortedKeyRange]:
        """Sort keys, without repeats, into ascending ranges that workers can take one by one.

        There is at most one source for each worker. `scratch` gives the address of so many bytes.
        """
        pool = self._pool
        spread = self.kernels["spread"]
        bounds = _bounds(sources, len(pool.workers))
        places = [AlignedBuffer(len(bounds)) for _ in sources]

        def copy(target: int) -> None:
            def work(number: int) -> None:
                at = places[number].address
                spread(*sources[number], ctypes.addressof(bounds), len(bounds), at, target)

            if len(bounds) > 1:
                pool.each(lambda worker: work(worker.number), len(sources))
                return
            for source, at in zip(sources, places, strict=True):
                if target:
                    ctypes.memmove(target + 8 * at.words[0], source.address, 8 * source.size)
                at.words[0] += source.size

        copy(0)
        counts = [sum(column) for column in zip(*(one.words for one in places), strict=True)]
        sizes = [count + -count % 8 + c.PADDING for count in counts]
        starts = list(accumulate(sizes, initial=0))
        for part, start in enumerate(starts[:-1]):
            for one in places:
                one.words[part], start = start, start + one.words[part]
        first = scratch(16 * starts[-1])
        copy(first)

        def sort(worker: SearchWorker, part: int) -> SortedKeyRange:
            keys = first + 8 * starts[part]
            count = counts[part]
            spare = keys + 8 * starts[-1]
            done = self.kernels["sort"](keys, count, spare, self._buffers[worker.number].address)
            marks = keys + spare - done
            return SortedKeyRange(done, self.kernels["prepare"](done, count, marks), marks)

        return pool.map(sort, range(len(bounds)))

    def subtract(
        self, worker: SearchWorker, keys: SortedKeyRange, runs: Iterable[Sequence[SortedKeySegment]]
    ) -> None:
        """Remove the keys that are in some runs. Raises StateStoreError."""
        mark = self.kernels["mark"]
        view = keys.view()
        buffer = self._buffers[worker.number].address
        for run in runs if keys.count else ():
            for segment in run[bisect_left(run, view[0], key=lambda one: one.last) :]:
                if segment.first > view[-1]:
                    break
                if segment.data or view[bisect_left(view, segment.first)] <= segment.last:
                    data = segment.read()
                    mark(keys.keys, keys.count, keys.marks, address_of(data), buffer)
        keys.count = self.kernels["sweep"](keys.keys, keys.count, keys.marks)

    def pack(self, keys: SortedKeyRange, home: SpillFile) -> list[SortedKeySegment]:
        """The segments of a range, of about equal sizes."""
        if not keys.count:
            return []
        pieces = -(-keys.count // self.most)
        view = keys.view()
        segments = []
        out = reserve_region(9 * (keys.count // pieces + c.PADDING), large_pages=False)
        for piece in range(pieces):
            start, end = (keys.count * (piece + k) // pieces for k in (0, 1))
            size = self.kernels["pack"](keys.keys + 8 * start, end - start, out.address)
            data = ctypes.string_at(out.address, size)
            first = view[start]
            last = view[end - 1]
            segments.append(SortedKeySegment(first, last, end - start, size, data, home))
        return segments

    def packed(self, sources: Sequence[KeyArray], home: SpillFile) -> list[SortedKeySegment]:
        """The run of some keys, sorted in memory of its own."""
        scratch = reserve_region(scratch_for(sum(one.size for one in sources), self._pool))
        ranges = self.sort(sources, lambda _: scratch.address)
        made = self._pool.map(lambda _, keys: self.pack(keys, home), ranges)
        return [segment for segments in made for segment in segments]

    def unpack(self, segment: SortedKeySegment, address: int) -> KeyArray:
        """Write the keys of a segment to room for them and PADDING more. Raises StateStoreError."""
        data = segment.read()
        return KeyArray(address, self.kernels["unpack"](address_of(data), address))

    def restored(self, data: bytes, home: SpillFile) -> SortedKeySegment:
        """The segment of packed keys."""
        count = int.from_bytes(data[:8], "little")
        keys = (ctypes.c_uint64 * (count + c.PADDING))()
        self.kernels["unpack"](address_of(data), ctypes.addressof(keys))
        return SortedKeySegment(keys[0], keys[count - 1], count, len(data), data, home)


def _bounds(sources: Sequence[KeyArray], workers: int) -> ctypes.Array[ctypes.c_uint64]:
    """The least key of each range."""
    total = sum(source.size for source in sources)
    parts = min(RANGES * workers, total // _ALONE)
    if workers == 1 or parts < 2:
        return (ctypes.c_uint64 * 1)()
    step = max(1, total // (_SAMPLED * parts))
    views = ((ctypes.c_uint64 * one.size).from_address(one.address) for one in sources)
    sample = sorted(key for view in views for key in view[::step])
    bounds = (sample[len(sample) * part // parts] for part in range(1, parts))
    return (ctypes.c_uint64 * parts)(0, *bounds)
