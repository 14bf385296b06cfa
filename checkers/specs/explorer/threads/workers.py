"""Workers: their buffers, their control blocks, and running something on all of them at once."""

from __future__ import annotations

import ctypes
import struct
from array import array
from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING, NamedTuple, TypeVar

from quorate.support.system import yield_function

from .. import control as c
from ..jit.functions import SpecEntryPoints
from ..jit.kernel_code import Kernel, load_kernels
from .memory import AlignedBuffer

if TYPE_CHECKING:
    from concurrent.futures import Future, ThreadPoolExecutor

RAW_LIMIT = 1024  # successors of a state, until a spec shows more
FILTER_BITS = 15  # of a filter's words: what half of a core's own cache holds
MOST_LEVELS = 1 << 10  # that end in one call of the kernels

EXPAND = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_int64] * 5)

Words = tuple[int, ...]
S = TypeVar("S")
T = TypeVar("T")


class ViolationCandidate(NamedTuple):
    """The states and the trap site of a finding. The least one of a level is reported."""

    before: Words
    after: Words
    site: int


Candidates = dict[tuple[int, int], ViolationCandidate]
"""By the field of their table and their number in it."""


def least_candidates(every: Sequence[Candidates]) -> Candidates:
    """The least candidate for each finding. Those with a negative site come first."""
    least: Candidates = {}
    for key, one in (item for found in every for item in found.items()):
        least[key] = min(least.get(key, one), one, key=lambda one: (one.site >= 0, one))
    return least


def packed(states: Iterable[Words]) -> bytes:
    """The bytes of states."""
    return array("Q", (word for state in states for word in state)).tobytes()


def unpacked(states: bytes, words: int) -> list[Words]:
    """Packed states one by one."""
    return list(struct.iter_unpack(f"{words}Q", states))


class SearchWorker:
    """One worker: `worker[FIELD]` reads and sets its control block."""

    def __init__(self, functions: SpecEntryPoints, number: int) -> None:
        words = functions.words
        self.number = number
        self._block = AlignedBuffer(c.FIELDS)
        self.address = self._block.address
        self._words = words
        self._keep: dict[object, AlignedBuffer] = {}
        self[c.WORKER] = number
        self[c.WORDS] = words
        self[c.COUNTERS] = functions.counters
        self[c.PREDICATE_COUNT] = functions.predicate_count
        self[c.STEP_COUNT] = functions.step_count
        self[c.REFINEMENTS] = len(functions.refinements)
        self[c.FILTER_BITS] = max(1, FILTER_BITS - (c.filter_words(words) - 1).bit_length())
        self._buffer(c.FILTER, c.filter_words(words) << self[c.FILTER_BITS])
        self._buffer(c.LEVEL_ENDS, MOST_LEVELS)
        for field in (c.SCRATCH, c.TARGET, c.LAST_STATE):
            self._buffer(field, words)
        self[c.LAST_STALE] = 1
        self[c.READ_WORD], self[c.READ_MASK] = functions.step_reads
        self._buffer(c.CHANGES, 2 << c.CHANGE_BITS)
        self.remember_steps(1 << 16)
        for field in (c.COVERAGE, c.CLOSED_COVERAGE, c.SPARE_COVERAGE):
            self._buffer(field, functions.counters + functions.scratch)
        self._findings = {
            c.FOUND_PREDICATES: functions.predicate_count,
            c.FOUND_STEPS: functions.step_count,
            c.FOUND_REFINEMENTS: len(functions.refinements),
            c.FOUND_OTHER: c.OTHERS,
            c.FOUND_BEFORE: 1,
        }
        for table, count in self._findings.items():
            self._buffer(table, c.finding_words(words) * count)
        self._equip_refinements(functions)
        self.use(functions)

    def __getitem__(self, field: int) -> int:
        return int(self._block.words[field])

    def __setitem__(self, field: int, value: int) -> None:
        self._block.words[field] = value

    def words_of(self, field: int) -> ctypes.Array[ctypes.c_int64]:
        """The buffer that a field points to."""
        return self._keep[field].words

    def _buffer(self, field: int, words: int) -> None:
        """Point a field at a new buffer, which begins like the one before."""
        old = self._keep.get(field)
        new = AlignedBuffer(words)
        if old is not None:
            ctypes.memmove(new.address, old.address, 8 * len(old.words))
        self._keep[field] = new
        self[field] = new.address

    def _equip_refinements(self, functions: SpecEntryPoints) -> None:
        self._buffer(c.REFINEMENT_TABLE, c.REFINEMENT_FIELDS * len(functions.refinements))
        table = self.words_of(c.REFINEMENT_TABLE)
        for number, item in enumerate(functions.refinements):
            base = number * c.REFINEMENT_FIELDS
            for field, words in (
                (c.REFINEMENT_BEFORE, item.words),
                (c.REFINEMENT_AFTER, item.words),
                (c.REFINEMENT_RAW, item.words * RAW_LIMIT * 16),
                (c.REFINEMENT_COVERAGE, item.counters),
            ):
                buffer = self._keep[number, field] = AlignedBuffer(words)
                table[base + field] = buffer.address
            table[base + c.REFINEMENT_RAW_LIMIT] = RAW_LIMIT * 16
            table[base + c.REFINEMENT_WORDS] = item.words

    def use(self, functions: SpecEntryPoints) -> None:
        """Call these functions from now on."""
        self[c.EXPAND] = functions.expand
        self[c.UNBOUNDED] = functions.unbounded
        self[c.CONSTRAINT] = functions.constraint
        self[c.CANONICAL] = functions.canonical
        self[c.STEPS] = functions.steps
        self[c.PREDICATES] = functions.predicates
        table = self.words_of(c.REFINEMENT_TABLE)
        for number, item in enumerate(functions.refinements):
            table[number * c.REFINEMENT_FIELDS + c.REFINEMENT_ABSTRACT] = item.abstract
            table[number * c.REFINEMENT_FIELDS + c.REFINEMENT_EXPAND] = item.expand

    def remember_steps(self, size: int) -> None:
        """Let the cache of right steps grow to about so many bytes, if the spec can use one."""
        bits = (size // 64).bit_length() - 1
        if self[c.READ_MASK] and bits > self[c.RIGHT_BITS]:
            self[c.RIGHT_BITS] = bits
            self._buffer(c.RIGHT_STEPS, 8 << bits)

    def reserve_successors(self, successors: int) -> None:
        """Room for that many successors of one state."""
        self[c.RAW_LIMIT] = successors
        before = self[c.RAW_START]
        listed = self[c.FILL if self[c.ROWS] else c.HELD]
        self._buffer(c.RAW_START, (successors + c.ROW_BATCH) * self._words)
        self._buffer(c.HELD_LIST, successors + c.ROW_BATCH)
        moved = self[c.RAW_START] - before
        self[c.RAW] += moved
        self.put(c.HELD_LIST, [at + moved for at in self.words_of(c.HELD_LIST)[:listed]])
        self._buffer(c.HASHES, successors + c.BATCH + c.AHEAD)

    def hold(self, states: bytes) -> None:
        """Take packed states as if they were the successors of one."""
        ctypes.memmove(self[c.RAW], states, len(states))
        places = array("q", range(self[c.RAW], self[c.RAW] + len(states), 8 * self._words))
        ctypes.memmove(self[c.HELD_LIST], places.tobytes(), 8 * len(places))
        self[c.HELD] = len(places)

    def put(self, field: int, words: Sequence[int]) -> None:
        """Write packed states to the start of a buffer."""
        self.words_of(field)[: len(words)] = list(words)

    def ended_levels(self) -> list[int]:
        """Take the positions in the arena at which levels ended since the last call."""
        count = self[c.LEVEL_COUNT]
        self[c.LEVEL_COUNT] = 0
        return list(self.words_of(c.LEVEL_ENDS)[:count])

    def findings(self) -> Candidates:
        """Take what was found, which makes place for what is found from now on."""
        if any(self.words_of(c.REFINEMENT_TABLE)[c.REFINEMENT_FULL :: c.REFINEMENT_FIELDS]):
            raise RuntimeError("an abstract state has too many successors to compare with")
        found: Candidates = {}
        words = self._words
        size = c.finding_words(self._words)
        for table, count in self._findings.items():
            entries = self.words_of(table)
            for number in range(count):
                if entries[size * number]:
                    entries[size * number] = 0
                    entry = (ctypes.c_uint64 * size).from_address(self[table] + 8 * size * number)
                    before = tuple(entry[2 : 2 + words])
                    after = tuple(entry[2 + words :])
                    site = entries[size * number + 1]
                    found[table, number] = ViolationCandidate(before, after, site)
        return found

    def bytes(self) -> int:
        """The memory of its buffers."""
        return sum(buffer.size for buffer in self._keep.values())


class SearchThreadPool:
    """The workers of a search: one at first, up to `most`. The caller's thread is the first.

    `pool[FIELD]` reads the first worker's control block, and sets those of all, present and future.
    """

    def __init__(self, functions: SpecEntryPoints, most: int) -> None:
        self.functions = functions
        self.most = most
        self.kernels: dict[str, Kernel] = load_kernels(functions.words > 1)
        self.workers: list[SearchWorker] = []
        self._pool: ThreadPoolExecutor | None = None
        self._shared = AlignedBuffer(c.LINE * (1 + c.LINES * most))
        self._common = {c.SHARED: self._shared.address, c.YIELD: _sched_yield()}
        self.add_workers()

    def __getitem__(self, field: int) -> int:
        return self.workers[0][field]

    def __setitem__(self, field: int, value: int) -> None:
        self._common[field] = value
        for worker in self.workers:
            worker[field] = value

    def add_workers(self, equip: Callable[[SearchWorker], None] = lambda _: None) -> None:
        """Add a worker once it is equipped, between two calls of the kernels."""
        worker = SearchWorker(self.functions, len(self.workers))
        for field, value in self._common.items():
            worker[field] = value
        if self.workers:
            worker[c.ROUND] = self[c.ROUND]
            worker[c.OPEN] = self[c.OPEN]
            self._pool = self._pool or _threads(self.most - 1)
        worker.reserve_successors(self[c.RAW_LIMIT] if self.workers else RAW_LIMIT)
        self.kernels["begin"](worker.address)
        equip(worker)
        self.workers.append(worker)
        self[c.WORKERS] = len(self.workers)

    def use(self, functions: SpecEntryPoints) -> None:
        """Take over other functions that do the same, and faster kernels if there are any."""
        self.kernels = load_kernels(functions.words > 1)
        if functions is not self.functions:
            self.functions = functions
            for worker in self.workers:
                worker.use(functions)

    def each(
        self, work: Callable[[SearchWorker], T], count: int | None = None, *, meeting: bool = False
    ) -> list[T]:
        """Do some work on all workers at once, or on the first few. Returns the results.

        If work fails in which they are `meeting`, they never meet again.
        """
        first, *others = self.workers[:count]
        futures: list[Future[T]] = []
        try:
            if self._pool is not None:
                for worker in others:
                    futures.append(self._pool.submit(work, worker))  # noqa: PERF401 - it may fail
            return [work(first), *(future.result() for future in futures)]
        except BaseException:
            if meeting:
                self._stop()
            for future in futures:
                future.exception()
            raise

    def map(self, work: Callable[[SearchWorker, S], T], items: Sequence[S]) -> list[T]:
        """Do some work on each item, by the worker that is free first. Returns the results."""
        todo = iter(range(len(items)))
        done = dict[int, T]()

        def take(worker: SearchWorker) -> None:
            for number in todo:
                done[number] = work(worker, items[number])

        self.each(take, max(1, len(items)))
        return [done[number] for number in range(len(items))]

    def run(self, kernel: str, *arguments: int) -> int:
        """Run a kernel on all workers. Returns the greatest result."""
        function = self.kernels[kernel]
        return max(self.each(lambda worker: function(worker.address, *arguments), meeting=True))

    def reserve_successors(self, successors: int) -> None:
        """Give every worker room for that many successors of one state, at least."""
        if successors > self[c.RAW_LIMIT]:
            for worker in self.workers:
                worker.reserve_successors(successors)

    def unclaimed(self) -> int:
        """About how many of the keys on offer are not expanded yet."""
        size = 0
        for worker in self.workers:
            claims = self._shared.words[c.LINE * (1 + c.LINES * worker.number + c.CLAIMS) :]
            first, behind = divmod(claims[c.CLAIMS_CHUNKS], 1 << c.CHUNK_BITS)
            size += worker[c.LAST] - worker[c.CURSOR] + (behind - first) * claims[c.CLAIMS_SIZE]
        return size // 8

    def total(self, field: int) -> list[int]:
        """The sums of the counters that a field points to."""
        every = (worker.words_of(field)[: self.functions.counters] for worker in self.workers)
        return [sum(counts) for counts in zip(*every, strict=True)]

    def bytes(self) -> int:
        """The memory of all buffers."""
        return sum(worker.bytes() for worker in self.workers)

    def _stop(self) -> None:
        """Make waiting workers return."""
        self._shared.words[c.SHARED_STOP] = 1

    def end_threads(self) -> None:
        """End the threads until there is more work."""
        if self._pool is not None:
            self._pool.shutdown()
            self._pool = _threads(self.most - 1)

    def close(self) -> None:
        """Let the threads go."""
        self._stop()
        if self._pool is not None:
            self._pool.shutdown()


def _threads(count: int) -> ThreadPoolExecutor:
    from concurrent.futures import ThreadPoolExecutor  # only several workers pay for it

    return ThreadPoolExecutor(count)


def _sched_yield() -> int:
    return int(ctypes.cast(yield_function(), ctypes.c_void_p).value or 0)
