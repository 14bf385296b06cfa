"""An actor's part of a search. It knows nothing of Ray, and nothing of the spec but its code."""

from __future__ import annotations

import ctypes
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import accumulate
from typing import Any, NamedTuple

from cramjam import zstd

from quorate.support.limits import Deadline

from .. import control as c
from ..jit.codegen import FAST, QUICK, linked, object_code
from ..jit.functions import SpecEntryPoints
from ..jit.kernel_code import kernels_of
from ..jit.native import NativeSpec
from ..jit_tiers import PATIENCE
from ..store.interface import ExpandCounters, ExpandStatus, SavedCounts, SavedStateBlock
from ..store.local import LocalStateStore
from ..store.table import KeyArray, scratch_for
from ..threads.memory import AlignedBuffer, address_of, memory_budget, reserve_region
from ..threads.workers import Candidates, SearchWorker

ROUND = 1.0
"""Seconds that an actor expands states before it reports."""

_PIECE = 1 << 21  # bytes of states that are divided at once
_QUANTUM = 1 << 12

Parcel = list[tuple[int, bytes]]
"""States for one part: pieces, each as the number of its states and their compressed words."""


@dataclass(frozen=True)
class PortableLlvmCode:
    """Compiled code for any machine: modules of LLVM IR, with the addresses in the driver."""

    functions: SpecEntryPoints
    modules: tuple[tuple[str, Mapping[str, int]], ...]

    @classmethod
    def of(cls, functions: SpecEntryPoints, specs: Sequence[NativeSpec]) -> PortableLlvmCode:
        """The program whose functions are those of some compiled specs."""
        return cls(functions, tuple((one.source.text.text, dict(one.addresses)) for one in specs))

    def compiled(self, level: int, keep: list[object]) -> SpecEntryPoints:
        """The functions in this process. They live as long as `keep`."""
        moved: dict[int, int] = {}
        for text, addresses in self.modules:
            code = linked(object_code(text, level), list(addresses), "spec")
            assert code is not None, "object code made just now cannot be loaded"
            keep.append(code)
            moved |= {address: code.addresses[name] for name, address in addresses.items()}
        return self.functions.moved(moved)


class ShardReport(NamedTuple):
    """An actor's figures after a round. `fresh` are its states of the open level."""

    is_done: bool
    fresh: int
    frontier: int
    counters: ExpandCounters
    peak: int
    on_disk: int
    sent: int


class StateShard(LocalStateStore):
    """Flushes send the table's states to their owners, and `absorb` adds those that arrive."""

    _begins_flat = False

    def __init__(
        self, program: PortableLlvmCode, number: int, parts: int, workers: int, memory: int
    ) -> None:
        self._program = program
        self._code = list[object]()
        # The other half is for states on their way.
        allowed = memory_budget(workers, memory) // 2
        super().__init__(program.compiled(QUICK, self._code), workers, allowed)
        self._reorganizer.may_unpack = False  # only runs can take the states that arrive
        self._number = number
        self._parts = parts
        self._parcels: list[Parcel] = [[] for _ in range(parts)]
        self._saved = [SavedCounts()] * parts
        self._unsaved: Iterator[SavedStateBlock] = iter(())
        self._is_fast = self._is_done = False
        self._worked = 0.0
        self._sent = 0
        self.resume(0, self.counters())

    def send(self, *, expand: bool) -> list[Parcel]:
        """Expand for a round, or until the table is flushed. Returns a parcel for each part."""
        deadline = Deadline(ROUND)
        self._review()
        self._speed_up()
        while expand and not (self._is_done or any(self._parcels) or deadline.is_over):
            self._expand(_QUANTUM, None)
            self._is_done = self._frontier.is_expanded()
        if (self._is_done or not expand) and self._table.count():
            self._shrink(None)
        self._worked += deadline.elapsed
        parcels = self._parcels
        self._parcels = [[] for _ in range(self._parts)]
        away = (parcel for part, parcel in enumerate(parcels) if part != self._number)
        self._sent += sum(len(data) for parcel in away for _, data in parcel)
        return parcels

    def _speed_up(self) -> None:
        if not self._is_fast and self._worked > PATIENCE / 2:
            self._is_fast = True
            kernels_of("wide" if self._stored.tree else "narrow", FAST)
            self.use(self._program.compiled(FAST, self._code))

    def _flush(self, sources: Sequence[KeyArray], most: int | None) -> ExpandStatus | None:
        """Sorted states have much in common, which makes them small and quick to encode."""
        self._reorganizer.candidates += sum(keys.size for keys in sources)
        ranges = self._stored.sorter.sort(sources, self._table.scratch)
        divided = self._pool.map(self._divide, [KeyArray(one.keys, one.count) for one in ranges])
        for parcels in divided:
            for whole, more in zip(self._parcels, parcels, strict=True):
                whole += more
        return None

    def _divide(self, worker: SearchWorker, keys: KeyArray) -> list[Parcel]:
        route = self._stored.sorter.kernels["route"]
        words = self._pool.functions.words
        parcels: list[Parcel] = [[] for _ in range(self._parts)]
        visible = words - self._pool.functions.hidden_words
        step = _PIECE // (8 * words) + 1
        for first in range(0, keys.size, step):
            count = min(step, keys.size - first)
            states = self._stored.rows(KeyArray(keys.address + 8 * first, count), worker)
            places = AlignedBuffer(self._parts)
            divided = ctypes.create_string_buffer(len(states))
            arguments = address_of(states), count, words, visible, self._parts, places.address
            route(*arguments, 0)
            starts = list(accumulate(places.words, initial=0))
            places.words[:] = starts[:-1]
            route(*arguments, ctypes.addressof(divided))
            for parcel, start, end in zip(parcels, starts, starts[1:], strict=False):
                if end > start:
                    piece = memoryview(divided)[8 * words * start : 8 * words * end]
                    parcel.append((end - start, bytes(zstd.compress(piece, 1))))
        return parcels

    def absorb(self, *parcels: Parcel) -> ShardReport:
        """Add the new ones of the states that the parts have sent to the open level."""
        pieces = [piece for parcel in parcels for piece in parcel][::-1]
        while pieces:
            batch = Parcel()
            count = 0
            while pieces and (not batch or count + pieces[-1][0] <= self._table.most):
                batch.append(pieces.pop())
                count += batch[-1][0]
            self._add(batch, count)
        self._memory.capacity(self._table.capacity)
        self._stored.runs.tidy(self._memory.available() // 4)
        figures = self.counters(), self.peak(), self.on_disk(), self._sent
        return ShardReport(self._is_done, self._stored.open_count(), self.frontier(), *figures)

    def _add(self, pieces: Parcel, count: int) -> None:
        keys = reserve_region(8 * count)
        scratch = reserve_region(scratch_for(count, self._pool))
        starts = accumulate((size for size, _ in pieces), initial=0)
        todo = [
            (KeyArray(keys.address + 8 * at, n), data)
            for (n, data), at in zip(pieces, starts, strict=False)
        ]
        while todo := [piece for rest in self._encode(todo) for piece in rest]:
            self._grow_tree(None)
        sources = [KeyArray(keys.address, count)]
        self._stored.add_new(self._stored.sorter.sort(sources, lambda _: scratch.address), None)
        self._memory.note_peak(keys.size + scratch.size)

    def _encode(self, pieces: list[tuple[KeyArray, bytes]]) -> list[list[tuple[KeyArray, bytes]]]:
        """Write the keys of pieces. Returns, by worker, those that the tree had no room for."""
        tree = self._stored.tree
        workers = len(self._pool.workers)

        def encode(worker: SearchWorker) -> list[tuple[KeyArray, bytes]]:
            own = pieces[worker.number :: workers]
            for done, (keys, data) in enumerate(own):
                states = bytes(zstd.decompress(data)) + bytes(8 * c.LINE)
                if tree is None:
                    ctypes.memmove(keys.address, states, 8 * keys.size)
                elif tree.encode(worker, address_of(states), keys) < keys.size:
                    return own[done:]
            return []

        return self._pool.each(encode)

    def end_level(self, *, close: bool) -> Candidates:
        """Take the findings, and close the level if any part has states in it."""
        if close:
            self._close_level()
            self._is_done = False
            self._just_closed = True
            self._unsaved = self._stored.records(self._number, self._saved)
        return self.findings()

    def unsaved(self, size: int) -> list[SavedStateBlock]:
        """The next records that save the closed level, of about a size; none after the last."""
        records = []
        while size > 0 and (record := next(self._unsaved, None)):
            records.append(record)
            size -= len(record.data)
        return records

    def go_on(self, levels: int, counters: ExpandCounters) -> None:
        """Get ready to expand the last of so many restored levels."""
        self._saved[self._number] = self.resume(levels, counters)


class ShardHost:
    """The object in an actor's process. It serves one search after another."""

    _part: StateShard | None = None

    def begin(self, *arguments: Any) -> None:
        """Begin a part of a search."""
        self.end()
        self._part = StateShard(*arguments)

    def end(self) -> None:
        """Free the part."""
        if self._part is not None:
            self._part.close()
        self._part = None

    def call(self, method: str, *arguments: Any, **options: Any) -> Any:
        """Call a method of the part."""
        return getattr(self._part, method)(*arguments, **options)
