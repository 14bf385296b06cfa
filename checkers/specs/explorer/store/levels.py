"""The closed levels of a search on one machine: where they lie, and how they are read and saved."""

from __future__ import annotations

import ctypes
import json
import random
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate, pairwise
from pathlib import Path

from .. import control as c
from ..threads.memory import AlignedBuffer, MemoryRegion, reservable, reserve_region
from ..threads.workers import SearchThreadPool, SearchWorker, Words
from .flat import FlatStates
from .interface import ExpandStatus, SavedCounts, SavedRecordKind, SavedStateBlock, StateStoreError
from .runs import SortedKeyRuns
from .sorting import KeySorter, SortedKeyRange, SortedKeySegment
from .table import KeyArray
from .tree import StateCompressionTree
from .tree_shape import Shape, balanced, fitted, nodes_for

SAMPLE = 1 << 13
"""The states that the shape of a tree is fitted to."""

_SAMPLED = 1 << 19  # words of a sample at most
_GAIN = 1.5  # that pays for encoding all states once more
_PIECE = 1 << 18  # bytes of states that are decoded at once
_PAIRS = 1 << 20  # in a record
_SEGMENT = 1 << 18  # keys at most


class FinishedBfsLevels:
    """Levels lie in the workers' arenas at first, and in `runs` once they are `packed`.

    The keys of states of several words lead to `flat` states, or into the `tree`.
    """

    def __init__(self, pool: SearchThreadPool, budget: int, folder: Path, flat: int) -> None:
        """`flat` is the number of states that may be flat, if any."""
        self.sizes: list[int] = []
        self.total = 0
        self.packed = False
        self.sorter = KeySorter(pool, min(_SEGMENT, max(c.BLOCK, budget // (512 * pool.most))))
        self.runs = SortedKeyRuns(pool, self.sorter, folder)
        self._pool = pool
        self._words = pool.functions.words
        self._hidden_words = pool.functions.hidden_words
        self._reserve = reservable(budget)
        self._ends: list[list[int]] = []  # of the levels in each arena, behind a 0
        self._trees = 1
        self.tree: StateCompressionTree | None = None
        self.flat = FlatStates(pool, flat) if flat else None
        if self._words > 1 and not flat:
            shape = balanced(self._words, self._hidden_words)
            self.tree = StateCompressionTree(pool, shape, self._reserve)

    def equip(self, worker: SearchWorker) -> None:
        """Give the next worker what it needs for the tree."""
        if self.tree is not None and worker.number:
            self.tree.equip(worker)

    def enrol(self) -> None:
        """Note that the next worker has no keys in any level."""
        self._ends.append([0] * (1 + len(self.sizes) * (not self.packed)))

    def note_levels(self) -> None:
        """Note the levels that the kernels have closed in the arenas."""
        for ends, worker in zip(self._ends, self._pool.workers, strict=True):
            ends += worker.ended_levels()
        totals = list(map(sum, zip(*(one[len(self.sizes) :] for one in self._ends), strict=True)))
        self.sizes += [end - start for start, end in pairwise(totals)]
        self.total = totals[-1]

    def open_count(self) -> int:
        """The number of states in the open level of the runs."""
        return sum(segment.count for segment in self.runs.open)

    def add_new(self, ranges: Sequence[SortedKeyRange], most: int | None) -> ExpandStatus | None:
        """Add the new ones of sorted keys to the open level, and check their states."""
        pool = self._pool
        sorter = self.sorter
        runs = self.runs
        pool.map(lambda worker, keys: sorter.subtract(worker, keys, runs.index), ranges)
        new = sum(keys.count for keys in ranges)
        left = new if most is None else most - self.total - self.open_count()
        outcome = ExpandStatus.OUT_OF_STATES if new > left else None
        for keys in ranges:
            keys.count = max(0, min(keys.count, left))
            left -= keys.count

        def keep(worker: SearchWorker, keys: SortedKeyRange) -> list[SortedKeySegment]:
            pool.kernels["check"](worker.address, keys.keys, keys.count)
            return sorter.pack(keys, runs.home)

        runs.add([segment for run in pool.map(keep, ranges) for segment in run])
        return outcome

    def close_level(self) -> None:
        """Close the open level of the runs."""
        self.sizes.append(sum(segment.count for segment in self.runs.open))
        self.total += self.sizes[-1]
        self.runs.close_level()

    def pack(self, most: int) -> None:
        """Copy the levels from the arenas into runs, of which `most` bytes stay in memory."""
        for level in range(1, len(self.sizes) + 1):
            self.runs.add(self._segments(level))
            self.runs.close_level()
            self.runs.spill(most)
            self.runs.tidy(most)
        self.packed = True

    def unpack(self) -> KeyArray:
        """Move the levels back from the runs to the first arena, and return the last of them."""
        first = self._pool.workers[0]
        at = first[c.ARENA]
        for segment in (segment for level in self.runs.levels for segment in level):
            at += 8 * self.sorter.unpack(segment, at).size
        first[c.COUNT] = first[c.LEVEL_END] = self.total
        self._renew_runs()
        self.packed = False
        return self.divide(self.sizes)

    def divide(self, sizes: Sequence[int]) -> KeyArray:
        """Take the keys of the first arena for all levels, and return the last of them."""
        self.sizes = list(sizes)
        self._ends = [[0] * (1 + len(sizes)) for _ in self._ends]
        self._ends[0] = list(accumulate(sizes, initial=0))
        return self._in_arenas(len(sizes), len(sizes))[0]

    def _renew_runs(self) -> None:
        spilled = self.runs.spilled
        self.runs = SortedKeyRuns(self._pool, self.sorter, self.runs.home.folder)
        self.runs.spilled = spilled

    def _in_arenas(self, first: int, last: int) -> list[KeyArray]:
        return [
            KeyArray(worker[c.ARENA] + 8 * ends[first - 1], ends[last] - ends[first - 1])
            for worker, ends in zip(self._pool.workers, self._ends, strict=True)
        ]

    def _segments(self, level: int) -> list[SortedKeySegment]:
        if self.packed:
            return self.runs.levels[level - 1]
        return self.sorter.packed(self._in_arenas(level, level), self.runs.home)

    # Reading

    def pieces(
        self, first: int = 1, last: int | None = None
    ) -> Iterator[KeyArray | SortedKeySegment]:
        """The keys of some levels, in the order of their numbers."""
        last = len(self.sizes) if last is None else last
        if self.packed:
            return (segment for level in self.runs.levels[first - 1 : last] for segment in level)
        if len(self._ends) == 1:
            return iter(self._in_arenas(first, last))
        return (keys for level in range(first, last + 1) for keys in self._in_arenas(level, level))

    def opened(self, pieces: Iterable[KeyArray | SortedKeySegment]) -> Iterator[KeyArray]:
        """Pieces as arrays. Each is valid until the next one is asked for."""
        scratch: MemoryRegion | None = None
        for piece in pieces:
            if isinstance(piece, KeyArray):
                yield piece
                continue
            if scratch is None or scratch.size < 8 * (piece.count + c.PADDING):
                scratch = reserve_region(8 * (piece.count + c.PADDING), large_pages=False)
            yield self.sorter.unpack(piece, scratch.address)

    def rows(self, keys: KeyArray, worker: SearchWorker | None = None) -> bytes:
        """The packed states of keys."""
        parts = self.flat or self.tree
        if parts is None:
            return ctypes.string_at(keys.address, 8 * keys.size)
        states = AlignedBuffer(self._words * keys.size)
        parts.decode(worker or self._pool.workers[0], keys, states.address)
        return bytes(states.words)

    def _cut(self, keys: KeyArray) -> Iterator[KeyArray]:
        step = max(1, _PIECE // (8 * self._words))
        for start in range(0, keys.size, step):
            yield KeyArray(keys.address + 8 * start, min(step, keys.size - start))

    def every_state(self) -> Iterator[bytes]:
        """See `StateStore`."""
        return (self.rows(part) for keys in self.opened(self.pieces()) for part in self._cut(keys))

    def states(self, numbers: Sequence[int]) -> bytes:
        """See `StateStore`."""
        wanted = AlignedBuffer(len(numbers))
        done = 0
        start = 0
        for piece in self.pieces():
            end = start + (piece.size if isinstance(piece, KeyArray) else piece.count)
            here = numbers[done : bisect_left(numbers, end, done)]
            for keys in self.opened([piece] if here else []):
                view = (ctypes.c_int64 * keys.size).from_address(keys.address)
                wanted.words[done : done + len(here)] = [view[number - start] for number in here]
            done = done + len(here)
            start = end
        return self.rows(KeyArray(wanted.address, len(numbers)))

    def look_for_predecessor(self, target: Words, level: int, count: int) -> None:
        """Let `count` workers search a level for a step to `target`, which becomes a finding."""
        pool = self._pool
        pieces = list(self.pieces(level, level))

        def scan(worker: SearchWorker) -> bool:
            worker.put(c.TARGET, target)
            kernel = pool.kernels["predecessor"]
            own = self.opened(pieces[worker.number :: count])
            return all(kernel(worker.address, *keys) != c.OVERFULL for keys in own)

        while not all(pool.each(scan, count)):  # a limit has kept some states from being expanded
            pool.reserve_successors(4 * pool[c.RAW_LIMIT])

    # Another tree

    def compress(self) -> int:
        """Move all flat states to a tree. Returns the bytes that were held beside it.

        Raises MemoryError, and then they stay flat.
        """
        flat = self.flat
        assert flat is not None
        try:
            self._begin(fitted(flat.sample(SAMPLE), self._words))
            held = self._recode_arenas(flat)
        except BaseException:
            self.tree = None
            raise
        self._retire_flat()
        return held

    def _retire_flat(self) -> None:
        if self.flat is not None:
            self.flat.retire()
        self.flat = None

    def better_shape(self) -> Shape | None:
        """A shape that would make the tree much smaller, if there seems to be one."""
        is_first = self._trees == 1
        total = self.total
        if self.tree is None or not (is_first or self.tree.nodes > total // 16):
            return None
        count = min(total, SAMPLE, max(256, _SAMPLED // self._words))
        sample = self.states(sorted(random.Random(0).sample(range(total), count)))
        shape = fitted(sample, self._words, self._hidden_words)
        gain = nodes_for(self.tree.shape, sample, total) / max(1, nodes_for(shape, sample, total))
        return shape if gain > (1 if is_first else _GAIN) else None

    def reshape(self, shape: Shape, most: int) -> int:
        """Give all states their keys in a tree of another shape, right after a level was closed.

        `most` bytes of new runs stay in memory. Nothing changes if memory or disk run out.
        Returns the bytes that were held beside the new tree and runs.
        """
        tree = self.tree
        runs = self.runs
        assert tree is not None
        tree.rest()
        try:
            self._begin(shape)
            if self.packed:
                self._recode_runs(tree, runs, most)
                return tree.bytes() + runs.bytes
            return self._recode_arenas(tree)
        except (MemoryError, StateStoreError):
            self.tree = tree
            self.runs = runs
            tree.resume()
            return 0

    def _recode_runs(self, tree: StateCompressionTree, runs: SortedKeyRuns, most: int) -> None:
        for segments in runs.levels:
            for keys in self.opened(segments):
                self._recode(tree, keys)
                self.runs.add(self.sorter.packed([keys], self.runs.home))
                self.runs.spill(most)
            self.runs.close_level()
            self.runs.tidy(most)

    def _recode_arenas(self, old: StateCompressionTree | FlatStates) -> int:
        arenas = [KeyArray(worker[c.ARENA], worker[c.COUNT]) for worker in self._pool.workers]
        copies = [reserve_region(8 * keys.size) for keys in arenas]
        for keys, copy in zip(arenas, copies, strict=True):
            ctypes.memmove(copy.address, keys.address, 8 * keys.size)
            self._recode(old, KeyArray(copy.address, keys.size))
        for keys, copy in zip(arenas, copies, strict=True):
            ctypes.memmove(keys.address, copy.address, 8 * keys.size)
        return old.bytes() + 8 * sum(keys.size for keys in arenas)

    def _begin(self, shape: Shape) -> None:
        self._renew_runs()
        self.tree = StateCompressionTree(self._pool, shape, self._reserve)
        self._trees += 1

    def _recode(self, old: StateCompressionTree | FlatStates, keys: KeyArray) -> None:
        assert self.tree is not None
        worker = self._pool.workers[0]
        states = AlignedBuffer(max(_PIECE // 8, self._words))
        for part in self._cut(keys):
            old.decode(worker, part, states.address)
            done = 0
            while True:
                rest = KeyArray(part.address + 8 * done, part.size - done)
                done += self.tree.encode(worker, states.address + 8 * self._words * done, rest)
                if done == part.size:
                    break
                self.tree.grow()

    # Checkpoints

    def records(self, part: int, saved: list[SavedCounts]) -> Iterator[SavedStateBlock]:
        """See `StateStore`. These states are the part with that number."""
        known = saved[part]
        tree = self.tree
        if tree is not None:
            if known.tree != self._trees:
                known = SavedCounts()
                shape = json.dumps(tree.shape).encode()
                yield SavedStateBlock(part, SavedRecordKind.SHAPE, 0, shape)
            for start in range(max(known.nodes, 1), tree.nodes, _PAIRS):
                pairs = tree.pairs(start, min(start + _PAIRS, tree.nodes))
                yield SavedStateBlock(part, SavedRecordKind.PAIRS, 0, pairs)
        for level in range(known.levels + 1, len(self.sizes) + 1):
            for segment in self._segments(level):
                yield SavedStateBlock(part, SavedRecordKind.SEGMENT, level, segment.read())
        saved[part] = self.saved()

    def saved(self) -> SavedCounts:
        """All that there is to save."""
        return SavedCounts(self._trees, self.tree.nodes if self.tree else 0, len(self.sizes))

    def restore(self, record: SavedStateBlock) -> None:
        """Take in the next record. The last level stays open."""
        self.packed = True
        if record.kind is SavedRecordKind.SHAPE:
            self._retire_flat()
            self._begin(tuple((high, low) for high, low in json.loads(record.data)))
            self.sizes.clear()
            self.total = 0
        elif record.kind is SavedRecordKind.PAIRS:
            assert self.tree is not None
            self.tree.extend(record.data)
        else:
            self.close_up_to(record.level - 1)
            segment = self.sorter.restored(record.data, self.runs.home)
            self.runs.extend(segment)
            if self._hidden_words:
                self._note_views(segment)

    def _note_views(self, segment: SortedKeySegment) -> None:
        """Encode restored states again, so that they stand for their views: NOTE(views)."""
        assert self.tree is not None
        for keys in self.opened([segment]):
            self._recode(self.tree, keys)

    def close_up_to(self, level: int) -> None:
        """Close the levels of the runs up to one."""
        self.packed = True
        while len(self.sizes) < level:
            self.close_level()
