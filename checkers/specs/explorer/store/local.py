"""The states of a search on one machine, within a budget of memory.

A search begins with all keys in the table, where the kernels go through level after level by
themselves. Once it is large and broad, or memory is short, its levels are packed into sorted runs.
From then on the table only collects the keys of the next level, which are flushed to the runs when
the level ends or the table is full. The oldest runs go to disk to keep the budget.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from .....support.limits import Deadline
from .. import control as c
from ..crew.memory import Region, exactly, most_workers, reservable
from ..crew.workers import MOST_LEVELS, Candidates, Crew, Words, Worker, least
from ..jit.functions import Functions
from . import table as tables
from .disk import usual_folder
from .sorting import Range, Segment
from .space import Counters, Outcome, Record, Saved, StoreError
from .stored import Stored
from .table import Keys, Table

LARGE = 90_000
"""The states from which on a search fits its tree to them, and packs its levels if it is broad."""

BROAD = 8
"""A search is broad while its last level has one in so many of all states.

Each level is compared with all packed ones, so a deep search is better off with the table.
"""

DEEP = 96
"""Levels after which a search that has become thin goes back to the table, if that has room."""

ALONE = 0.2
"""Seconds of a search before the other cores join in, unless the number of workers is given."""

_LEVEL = 4000  # keys that are unpacked in the time that a packed level takes at least
_AGAIN = 8  # times the states at which the shape of the tree is looked at again
_REMEMBERED = 1 << 19, 1 << 24  # bytes of a worker's cache of right steps in a large search
_LEAST = 1 << 10  # the least capacity of the table
_SHARED = 256  # states of a level that are worth sharing


class LocalSpace:
    """A `Space` in this process. With `workers` None it takes all cores once that pays."""

    parts = 1

    def __init__(
        self, functions: Functions, workers: int | None, budget: int, folder: Path | None = None
    ) -> None:
        self._budget = budget
        self._crew = crew = Crew(functions, workers or most_workers(budget))
        self._table = Table(crew, max(reservable(budget) // tables.COST, _LEAST))
        self._stored = Stored(crew, budget, folder or usual_folder())
        self._equip(crew.workers[0])
        self._alone = Deadline(ALONE)
        if workers:
            self._hire()
        self._table.resize(min(tables.FIRST, self._table.most // 4))
        self._large = min(LARGE, self._table.most // 4)
        self._reshape_at = self._large
        self._review_due = self._just_closed = False
        self._frontier: list[Segment] = []  # not on offer yet, the next one last
        self._offered: list[Region] = []  # the memory of the keys on offer
        self._retired: list[Region] = []  # or that of the arenas, right after packing
        self._offered_bytes = 0
        self._is_idle = True  # once levels are packed: no keys are on offer
        self._candidates = 0  # keys that the table has collected for the open level
        self._expanded = self._peak = 0

    @property
    def levels(self) -> list[int]:
        """See `Space`."""
        return self._stored.sizes

    def _equip(self, worker: Worker) -> None:
        self._stored.equip(worker)
        self._table.equip(worker)
        self._stored.enrol()

    def _hire(self) -> None:
        while len(self._crew.workers) < self._crew.most:
            self._crew.hire(self._equip)

    def look_for(self, masks: Mapping[int, int]) -> None:
        """See `Space`."""
        for field, mask in masks.items():
            self._crew[field] = mask

    def use(self, functions: Functions) -> None:
        """See `Space`."""
        self._crew.use(functions)

    # Searching

    def start(self, states: Sequence[Words], most: int | None) -> Outcome:
        """See `Space`."""
        crew, step = self._crew, self._crew[c.RAW_LIMIT]
        crew[c.OPEN] = 1
        for first in range(0, len(states), step):
            crew.workers[0].hold(states[first : first + step])
            while (outcome := self._work(1, 0, most)) is not Outcome.DONE:
                if outcome is Outcome.OUT_OF_STATES:
                    return outcome
        crew[c.OPEN] = int(self._stored.packed)
        return Outcome.MORE

    def advance(self, states: int, levels: int, most: int | None) -> Outcome:
        """See `Space`."""
        if self._just_closed:
            self._review()
        if self.levels[-1:] >= [_SHARED] and self._alone.is_over:
            self._hire()
        if not self._stored.packed:
            outcome = self._work(states, 1 if self._review_due else min(levels, MOST_LEVELS), most)
        elif self._expand(states, most) is Outcome.OUT_OF_STATES:
            outcome = Outcome.OUT_OF_STATES
        elif self._is_expanded():
            outcome = self._flush(self._table.fresh(), most) or self._end_level()
        else:
            outcome = Outcome.MORE
        self._just_closed = outcome is Outcome.LEVEL
        return outcome

    def _is_expanded(self) -> bool:
        return self._is_idle and not self._frontier

    def _expand(self, states: int, most: int | None) -> Outcome:
        """Expand some states of the last packed level."""
        if self._is_idle and self._frontier:
            self._offer()
        outcome = self._work(states, 0, most)
        self._is_idle = outcome is Outcome.DONE
        if self._is_expanded() and self._expanded != self._stored.total:
            raise RuntimeError(f"{self._expanded} of {self._stored.total} states were expanded")
        return outcome

    def _offer(self) -> None:
        """Unpack a segment of the frontier for each worker."""
        crew, sorter = self._crew, self._stored.sorter
        segments = [
            self._frontier.pop() for _ in range(min(len(crew.workers), len(self._frontier)))
        ]
        size = 8 * (max(segment.count for segment in segments) + c.PADDING)
        if len(self._offered) < len(segments) or self._offered[0].size < size:
            room = max(size, 8 * (sorter.most + c.PADDING))
            self._offered = [exactly(room, large_pages=False) for _ in crew.workers]
        self._offered_bytes = max(self._offered_bytes, size * len(segments))

        def offer(worker: Worker) -> None:
            keys = sorter.unpack(segments[worker.number], self._offered[worker.number].address)
            crew.kernels["offer"](worker.address, *keys)

        crew.each(offer, len(segments))

    def _work(self, states: int, levels: int, most: int | None) -> Outcome:
        """One call of the kernels, and what they ask for."""
        crew, table, packed = self._crew, self._table, self._stored.packed
        left = None if most is None else most - self.distinct()
        if packed and left is not None:
            # Only a flush tells how many of the table's keys are new.
            left = max(left + 1, _LEAST) - table.count()
        table.allot(left)
        crew[c.LEVEL_LIMIT] = levels
        try:
            status = crew.run("advance", states)
        finally:
            if not packed:
                self._stored.note_levels()
        self._expanded += sum(states - worker[c.LEFT] for worker in crew.workers)
        if status == c.NEED_ROOM:
            crew.make_room(4 * crew[c.RAW_LIMIT])
        elif status == c.TREE_FULL:
            return self._grow_tree(most)
        elif status == c.TABLE_FULL and left is not None and left <= 0:
            return self._shrink(most) if packed else Outcome.OUT_OF_STATES
        elif status == c.TABLE_FULL and table.is_full():
            return self._grow_table(most)
        return {c.DONE: Outcome.DONE, c.LEVEL: Outcome.LEVEL}.get(status, Outcome.MORE)

    def _review(self) -> None:
        """Between two levels: see whether the states are better kept in another way."""
        stored, due = self._stored, self._review_due or self._stored.packed
        low, high = _REMEMBERED
        size = min(max(low, stored.total // 4), high, self._budget // (16 * self._crew.most))
        for worker in self._crew.workers:
            worker.remember_steps(size)
        if stored.packed:
            self._table.empty(self._expected(self._candidates))
        self._review_due, self._just_closed, self._candidates = False, False, 0
        if due and stored.total >= self._reshape_at:
            self._reshape_at = _AGAIN * stored.total
            self._reshape()
        if due and not stored.packed and BROAD * stored.sizes[-1] >= stored.total:
            self._pack()
            self._table.empty(self._expected(stored.sizes[-1]))
        elif stored.packed and self._is_deep():
            self._unpack()

    def _is_deep(self) -> bool:
        """True if thin levels have cost about as much as unpacking all would, and they fit."""
        sizes, total = self._stored.sizes, self._stored.total
        if len(sizes) <= DEEP or 4 * BROAD * sizes[-1] > total:
            return False
        paid = BROAD * (total - sum(sizes[: DEEP // 2])) + _LEVEL * len(sizes)
        fits = self._table.holds(2 * total) and 3 * tables.COST * total < self._room()
        return fits and paid >= total

    def _unpack(self) -> None:
        last = self._stored.unpack()
        self._table.resize(max(_LEAST, 3 * self._stored.total // 2))
        self._crew.kernels["offer"](self._crew.workers[0].address, *last)
        self._frontier, self._offered, self._offered_bytes = [], [], 0

    def _reshape(self) -> None:
        stored = self._stored
        if stored.tree is None or stored.tree.bytes() > self._room():
            return
        if shape := stored.better_shape():
            self._table.release()
            stored.runs.spill(self._room() // 4)
            self._note_peak(stored.reshape(shape, self._room() // 4))
            self._table.resize(self._table.capacity)
            self._frontier = stored.runs.levels[-1][::-1] if stored.packed else []

    def _pack(self) -> list[Keys]:
        """Move the closed levels from the table to runs, and return the other keys.

        These and the keys on offer stay where they are until the level ends.
        """
        table = self._table
        self._note_peak()
        table.release()
        self._stored.pack(self._room() // 4)
        fresh, self._offered_bytes = table.fresh(), 8 * table.count()
        self._retired, self._is_idle = table.retire(), False
        self._crew[c.OPEN] = 1
        return fresh

    def _flush(self, sources: Sequence[Keys], most: int | None) -> Outcome | None:
        """Add the new ones of some keys to the open level. The table has to be emptied then."""
        self._candidates += sum(keys.size for keys in sources)
        outcome = self._keep(self._stored.sorter.sort(sources, self._table.scratch), most)
        if self._stored.runs.is_untidy():
            self._table.release()
            self._stored.runs.tidy(self._room() // 4)
        return outcome

    def _keep(self, ranges: Sequence[Range], most: int | None) -> Outcome | None:
        """Add the new ones of sorted keys to the open level, and check their states."""
        crew, sorter, runs = self._crew, self._stored.sorter, self._stored.runs
        crew.map(lambda worker, keys: sorter.subtract(worker, keys, runs.index), ranges)
        new = sum(keys.count for keys in ranges)
        left = new if most is None else most - self._stored.total - self._open()
        outcome = Outcome.OUT_OF_STATES if new > left else None
        for keys in ranges:
            keys.count = max(0, min(keys.count, left))
            left -= keys.count

        def keep(worker: Worker, keys: Range) -> list[Segment]:
            crew.kernels["check"](worker.address, keys.keys, keys.count)
            return sorter.pack(keys, runs.home)

        runs.add([segment for run in crew.map(keep, ranges) for segment in run])
        self._note_peak()
        return outcome

    def _end_level(self) -> Outcome:
        if self._stored.runs.open:
            return self._close_level()
        self._table.empty(_LEAST)
        return Outcome.DONE

    def _close_level(self) -> Outcome:
        """Nothing here can fail, so no level is saved before its findings are known."""
        stored = self._stored
        stored.close_level()
        for worker in self._crew.workers:
            worker.put(c.CLOSED_COVERAGE, worker.words_of(c.COVERAGE)[: worker[c.COUNTERS]])
        self._frontier = stored.runs.levels[-1][::-1]
        if self._retired:
            self._retired, self._offered_bytes = [], 0
        return Outcome.LEVEL

    def cut_short(self, most: int | None) -> None:
        """See `Space`."""
        if self._just_closed:
            return
        if self._stored.packed:
            with suppress(MemoryError, StoreError):  # these may be why it is cut short
                self._flush(self._table.fresh(), most)
            if self._stored.runs.open:
                self._stored.close_level()
        elif any(keys.size for keys in self._table.fresh()):
            self._crew[c.OPEN], self._crew[c.LEVEL_LIMIT] = 0, 1
            self._crew.run("advance", 0)
            self._stored.note_levels()

    # Memory

    def _room(self) -> int:
        """The bytes that table and runs may share."""
        tree = self._stored.tree
        taken = self._crew.bytes() + self._offered_bytes + (tree.grown_bytes() if tree else 0)
        return self._budget - taken

    def _short(self) -> MemoryError:
        tree = self._stored.tree
        is_why = tree is not None and 2 * tree.grown_bytes() > self._budget - self._crew.bytes()
        return MemoryError("the parts that states share cannot go to disk" if is_why else "")

    def _capacity(self, wanted: int) -> int:
        """The capacity nearest to a wish that the table can have. Runs go to disk for it."""
        room = self._room()
        if room + self._offered_bytes < tables.COST * _LEAST:
            raise self._short()
        capacity = max(_LEAST, min(wanted, self._table.most, room * 7 // 8 // tables.COST))
        self._stored.runs.spill(room - tables.COST * capacity)
        return capacity

    def _expected(self, keys: int) -> int:
        """The capacity for the next level, if the table collected so many keys for the last."""
        before, last = [1, 1, *self.levels[-2:]][-2:]
        return self._capacity(int(1.1 * keys * min(2, max(1, last) / max(1, before))))

    def _grow_table(self, most: int | None) -> Outcome:
        table, packed = self._table, self._stored.packed
        capacity = self._capacity(table.capacity * (3 if packed else 4) // 2)
        if capacity < table.capacity * 9 // 8 or table.lacks_addresses():
            return self._shrink(most)
        table.resize(capacity)
        self._review_due = table.count() >= self._large
        return Outcome.MORE

    def _grow_tree(self, most: int | None) -> Outcome:
        assert self._stored.tree is not None
        if self._room() + self._offered_bytes < self._budget // 16:
            raise self._short()
        self._stored.tree.grow()
        capacity = self._table.capacity
        return self._shrink(most) if self._capacity(capacity) < capacity * 7 // 8 else Outcome.MORE

    def _shrink(self, most: int | None) -> Outcome:
        """Empty the table in the middle of a level."""
        outcome = self._flush(self._table.fresh() if self._stored.packed else self._pack(), most)
        self._table.empty(self._capacity(self._table.capacity))
        return outcome or Outcome.MORE

    def _note_peak(self, more: int = 0) -> None:
        self._peak = max(self._peak, self.memory() + more)

    def memory(self) -> int:
        """See `Space`."""
        stored = self._stored
        own = self._crew.bytes() + self._table.bytes() + self._offered_bytes
        return own + stored.runs.bytes + (stored.tree.bytes() if stored.tree else 0)

    def peak(self) -> int:
        """See `Space`."""
        self._note_peak()
        return self._peak

    def on_disk(self) -> int:
        """See `Space`."""
        return self._stored.runs.spilled

    def exchanged(self) -> int:
        """See `Space`."""
        return 0

    def rest(self, wanted: int) -> None:
        """See `Space`."""
        self._note_peak()
        self._table.close()
        if self._stored.tree is not None:
            self._stored.tree.rest()
        if self.memory() + wanted > self._budget:
            if not self._stored.packed:
                self._stored.pack(0)
            self._stored.runs.spill(0)
            self._table.retire()
            self._offered, self._offered_bytes = [], 0

    def close(self) -> None:
        """See `Space`."""
        self._crew.close()

    # Figures

    def findings(self) -> Candidates:
        """See `Space`."""
        return least([worker.findings() for worker in self._crew.workers])

    def counters(self, *, closed: bool = False) -> Counters:
        """See `Space`."""
        crew = self._crew
        coverage = crew.total(c.CLOSED_COVERAGE if closed else c.COVERAGE)
        return Counters(coverage, sum(worker[c.CUT] for worker in crew.workers), crew[c.RAW_LIMIT])

    def _open(self) -> int:
        return sum(segment.count for segment in self._stored.runs.open)

    def distinct(self) -> int:
        """See `Space`."""
        return self._stored.total + self._open() if self._stored.packed else self._table.count()

    def frontier(self) -> int:
        """See `Space`."""
        return self._crew.unclaimed() + sum(segment.count for segment in self._frontier)

    def workers(self) -> int:
        """See `Space`."""
        return len(self._crew.workers)

    # Reading and saving

    def states(self, numbers: Sequence[int]) -> bytes:
        """See `Space`."""
        return self._stored.states(numbers)

    def every_state(self) -> Iterator[bytes]:
        """See `Space`."""
        return self._stored.every_state()

    def before(self, target: Words, level: int) -> Words | None:
        """See `Space`."""
        crew, stored = self._crew, self._stored
        pieces = list(stored.pieces(level, level))
        count = len(crew.workers) if self.levels[level - 1] >= _SHARED else 1

        def look(worker: Worker) -> bool:
            worker.put(c.TARGET, target)
            kernel, own = crew.kernels["predecessor"], stored.opened(pieces[worker.number :: count])
            return all(kernel(worker.address, *keys) != c.OVERFULL for keys in own)

        while not all(crew.each(look, count)):  # a limit has kept some states from being expanded
            crew.make_room(4 * crew[c.RAW_LIMIT])
        found = self.findings().get((c.FOUND_BEFORE, 0))
        return None if found is None else found.before

    def records(self, saved: list[Saved]) -> Iterator[Record]:
        """See `Space`."""
        return self._stored.records(0, saved)

    def restore(self, records: Iterable[Record], levels: int, counters: Counters) -> list[Saved]:
        """See `Space`."""
        self.take_in(records)
        return [self.resume(levels, counters)]

    def take_in(self, records: Iterable[Record]) -> None:
        """Restore the next records. Raises MemoryError, StoreError."""
        for record in records:
            self._stored.restore(record)
            if self._room() < -self._budget // 4:
                raise self._short()
            self._stored.runs.spill(self._room() // 2)
            self._stored.runs.tidy(self._room() // 2)

    def resume(self, levels: int, counters: Counters) -> Saved:
        """Get ready to expand the last of so many restored levels."""
        crew, stored = self._crew, self._stored
        stored.close_up_to(levels)
        crew.make_room(counters.successors)
        crew[c.OPEN], crew.workers[0][c.CUT] = 1, counters.cut
        for field in (c.COVERAGE, c.CLOSED_COVERAGE):
            crew.workers[0].put(field, counters.coverage)
        self._frontier = stored.runs.levels[-1][::-1] if levels else []
        self._table.empty(self._expected(stored.sizes[-1] if levels else 0))
        self._expanded = stored.total - self.frontier()
        self._just_closed, self._candidates = levels > 0, self.frontier()
        self._reshape_at = max(self._reshape_at, 2 * stored.total)
        return stored.saved()
