"""The driver of a search on many machines.

A level takes rounds. In each, all parts expand states and send the distinct successors to their
owners. When a level is closed, the driver keeps its records in a temporary file. If an actor is
lost, all parts begin again from these, which costs the level under way.
"""

from __future__ import annotations

import logging
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import accumulate
from pathlib import Path
from typing import Any, TypeVar

from ..jit.functions import SpecEntryPoints
from ..store.disk import SpillFile, spill_folder
from ..store.interface import (
    ExpandCounters,
    ExpandStatus,
    SavedCounts,
    SavedRecordKind,
    SavedStateBlock,
    StateStoreError,
    cut_at_levels,
)
from ..threads.workers import RAW_LIMIT, Candidates, Words, least_candidates
from .actors import ActorLostError, ShardHosts
from .shard import PortableLlvmCode, ShardReport

ATTEMPTS = 4
"""Losses of actors on one level, after which the search gives up."""

_BATCH = 1 << 26  # bytes of records or states that travel at once

T = TypeVar("T")


class DistributedStateStore:
    """A `StateStore` whose states are divided among a team. Limits are tested between rounds."""

    def __init__(
        self,
        team: ShardHosts,
        program: PortableLlvmCode,
        workers: int | None,
        memory: int | None,
        folder: Path | None,
    ) -> None:
        """`workers` and `memory` are those of each part, if not all that its machine offers."""
        self.levels: list[int] = []
        self.parts = team.size
        self._team = team
        self._program = program
        self._given = workers, memory
        self._shares: list[list[int]] = []  # of the parts in each level
        self._disk = SpillFile(folder or spill_folder())
        # Records without their data, of which each has the offset and the size.
        self._log: list[tuple[SavedStateBlock, int, int]] = []
        self._initial: Sequence[Words] = ()
        self._masks: dict[int, int] = {}
        self._closed = ExpandCounters([0] * program.functions.counters, 0, RAW_LIMIT)
        self._reports: list[ShardReport] = []
        self._found: Candidates = {}
        self._is_ready = False
        self._losses = self._peak = self._sent = 0

    def _all(self, method: str, *arguments: Any, **options: Any) -> list[Any]:
        return self._team.call("call", [(method, *arguments)] * self.parts, **options)

    def _one(self, part: int, method: str, *arguments: Any) -> Any:
        given = [(method, *arguments) if one == part else None for one in range(self.parts)]
        return self._team.call("call", given)[0]

    def _surely(self, work: Callable[[], T]) -> T:
        """Do some work with the parts, from the last closed level again if one is lost."""
        while self._losses < ATTEMPTS:
            try:
                if not self._is_ready:
                    self._set_up()
                return work()
            except ActorLostError:
                self._losses += 1
                self._sent = self.exchanged()
                self._reports = []
                self._is_ready = False
                note = "note: a worker of the cluster was lost; going on from depth %d"
                logging.getLogger("quorate").warning(note, len(self.levels))
        depth = len(self.levels)
        raise StateStoreError(f"the cluster lost a worker {ATTEMPTS} times at depth {depth}")

    def _set_up(self) -> None:
        workers, memory = self._given
        each = [
            (self._program, number, self.parts, workers or seat.cores, memory or seat.memory)
            for number, seat in enumerate(self._team.seats())
        ]
        self._team.call("begin", each)
        self._all("look_for", self._masks)
        if not self.levels:
            self._one(0, "start", self._initial, None)  # The first round hands them on.
        else:
            self._send_records()
            rest = ExpandCounters([0] * len(self._closed.coverage), 0, self._closed.successors)
            counters = [self._closed] + [rest] * (self.parts - 1)
            self._team.call("call", [("go_on", len(self.levels), one) for one in counters])
        self._is_ready = True

    def _send_records(self) -> None:
        batches = [list[SavedStateBlock]() for _ in range(self.parts)]
        size = 0
        for number, record in enumerate(self._read(0), 1):
            batches[record.part].append(record)
            size += len(record.data)
            if size > _BATCH or number == len(self._log):
                self._team.call("call", [("take_in", batch) for batch in batches])
                batches = [[] for _ in range(self.parts)]
                size = 0

    def _read(self, start: int) -> Iterator[SavedStateBlock]:
        return (one._replace(data=self._disk.read(*place)) for one, *place in self._log[start:])

    def _write(self, records: Iterable[SavedStateBlock]) -> None:
        self._log += [
            (one._replace(data=b""), self._disk.append(one.data), len(one.data)) for one in records
        ]

    # Searching

    def look_for(self, masks: Mapping[int, int]) -> None:
        """See `StateStore`."""
        self._masks |= masks
        if self._is_ready:
            self._surely(lambda: self._all("look_for", self._masks))

    def use(self, functions: SpecEntryPoints) -> None:
        """See `StateStore`. The parts compile faster code themselves."""

    def start(self, states: Sequence[Words], most: int | None) -> ExpandStatus:
        """See `StateStore`."""
        self._initial = states
        return ExpandStatus.MORE

    def adopt(
        self, sizes: Sequence[int], states: Iterable[bytes], counters: ExpandCounters
    ) -> None:
        """See `StateStore`. The states go to disk first, since they may come from this team."""
        disk = SpillFile(self._disk.folder)
        levels = cut_at_levels(sizes, states, self._program.functions.words)
        for places in [[(disk.append(one), len(one)) for one in level] for level in levels]:
            self._surely(partial(self._adopt_level, disk, places))
        self._closed = counters
        self._found = {}
        self._sent = self.exchanged()
        self._reports = []
        self._is_ready = False

    def _adopt_level(self, disk: SpillFile, places: Sequence[tuple[int, int]]) -> None:
        for place in places:
            self._one(0, "add", disk.read(*place))
            self._reports = self._team.exchange(expand=False)
        self._end_level()

    def advance(self, states: int, levels: int, most: int | None) -> ExpandStatus:
        """See `StateStore`."""
        return self._surely(lambda: self._round(most))

    def _round(self, most: int | None) -> ExpandStatus:
        self._reports = self._team.exchange(expand=True)
        if most is not None and self.distinct() > most:
            return ExpandStatus.OUT_OF_STATES
        return self._end_level() if all(one.is_done for one in self._reports) else ExpandStatus.MORE

    def _end_level(self) -> ExpandStatus:
        shares = [one.fresh for one in self._reports]
        # If the level is not closed after all, it has the same findings when it is done again.
        self._found = least_candidates([self._found, *self._all("end_level", close=any(shares))])
        if any(shares):
            self._write(self._unsaved())
            self._closed = self.counters()
            self._losses = 0
            self._reports = [one._replace(fresh=0, frontier=one.fresh) for one in self._reports]
            self._shares.append(shares)
            self.levels.append(sum(shares))
        return ExpandStatus.LEVEL if any(shares) else ExpandStatus.DONE

    def _unsaved(self) -> Iterator[SavedStateBlock]:
        while any(batches := self._all("unsaved", _BATCH // self.parts + 1)):
            yield from (record for batch in batches for record in batch)

    def cut_short(self, most: int | None) -> None:
        """See `StateStore`."""
        try:
            if self._is_ready:
                self._reports = self._team.exchange(expand=False)
                self._end_level()
        except (ActorLostError, MemoryError, StateStoreError):  # these may be why it is cut short
            self._is_ready = False
            self._reports = []

    def findings(self) -> Candidates:
        """See `StateStore`."""
        found = self._found
        self._found = {}
        return found

    # Figures

    def counters(self, *, closed: bool = False) -> ExpandCounters:
        """See `StateStore`."""
        every = [one.counters for one in self._reports]
        if closed or not every:
            return self._closed
        coverage = [sum(counts) for counts in zip(*(one.coverage for one in every), strict=True)]
        cut = sum(one.cut for one in every)
        successors = max(one.successors for one in every)
        return ExpandCounters(coverage, cut, successors)

    def distinct(self) -> int:
        """See `StateStore`."""
        return sum(self.levels) + sum(one.fresh for one in self._reports)

    def frontier(self) -> int:
        """See `StateStore`."""
        return sum(one.frontier for one in self._reports)

    def workers(self) -> int:
        """See `StateStore`."""
        return 1

    def memory(self) -> int:
        """See `StateStore`."""
        return 0

    def peak(self) -> int:
        """See `StateStore`."""
        self._peak = max(self._peak, sum(one.peak for one in self._reports))
        return self._peak

    def on_disk(self) -> int:
        """See `StateStore`."""
        return sum(one.on_disk for one in self._reports)

    def exchanged(self) -> int:
        """See `StateStore`."""
        return self._sent + sum(one.sent for one in self._reports)

    def rest(self, wanted: int) -> None:
        """See `StateStore`. It holds nothing here."""

    def end_threads(self) -> None:
        """See `StateStore`. The workers are in other processes."""

    def close(self) -> None:
        """See `StateStore`. The team may serve another search, which frees the parts."""

    # Reading and saving

    def states(self, numbers: Sequence[int]) -> bytes:
        """See `StateStore`. Within a level, states are numbered part by part."""
        size = 8 * self._program.functions.words
        sizes = [share for shares in self._shares for share in shares]
        starts = list(accumulate(sizes, initial=0))
        own = [list(accumulate(sizes[part :: self.parts], initial=0)) for part in range(self.parts)]
        asked = [list[int]() for _ in own]
        order = []
        for number in numbers:
            level, part = divmod(at := bisect_right(starts, number) - 1, self.parts)
            order.append((part, size * len(asked[part])))
            asked[part].append(own[part][level] + number - starts[at])
        answers = self._surely(lambda: self._team.call("call", [("states", one) for one in asked]))
        return b"".join(answers[part][at : at + size] for part, at in order)

    def every_state(self) -> Iterator[bytes]:
        """See `StateStore`."""
        step = _BATCH // (64 * self._program.functions.words) + 1
        starts = [0] * self.parts
        for shares in self._shares:
            for part, share in enumerate(shares):
                end = starts[part] + share
                for start in range(starts[part], end, step):
                    numbers = range(start, min(start + step, end))
                    yield self._surely(partial(self._one, part, "states", numbers))
                starts[part] = end

    def before(self, target: Words, level: int) -> Words | None:
        """See `StateStore`."""
        found: list[Words | None] = self._surely(lambda: self._all("before", target, level))
        return min(filter(None, found), default=None)

    def records(self, saved: list[SavedCounts]) -> Iterator[SavedStateBlock]:
        """See `StateStore`. `nodes` counts the records of all parts."""
        yield from self._read(saved[0].nodes)
        saved[0] = SavedCounts(nodes=len(self._log))

    def restore(
        self, records: Iterable[SavedStateBlock], levels: int, counters: ExpandCounters
    ) -> list[SavedCounts]:
        """See `StateStore`."""
        shares = [[0] * self.parts for _ in range(levels)]
        for record in records:
            self._write([record])
            if record.kind is SavedRecordKind.SEGMENT:
                shares[record.level - 1][record.part] += int.from_bytes(record.data[:8], "little")
            elif record.kind is SavedRecordKind.SHAPE:
                for level in shares:
                    level[record.part] = 0
        self._shares = shares
        self._closed = counters
        self.levels += map(sum, shares)
        return [SavedCounts(nodes=len(self._log))] * self.parts
