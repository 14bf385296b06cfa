"""The states of a finished search as a graph: its memory, and its kernels within the limits.

No edges are stored. The states are unpacked into one array, with an index to their numbers.
Kernels run in threads, while the caller's thread watches the limits and takes interrupts.
"""

from __future__ import annotations

import ctypes
from bisect import bisect_right
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from functools import reduce
from itertools import accumulate, pairwise
from operator import or_

from quorate.language.ir.types import cardinality

from .. import control as c
from ..bfs.search import BreadthFirstSearch, HitKind, SearchHit
from ..calls import call_with_trap
from ..jit.codegen import FAST, QUICK
from ..jit.kernel_code import Kernel, kernels_of
from ..kernels.graph import fields as f
from ..kernels.product import fields as p
from ..lowering.claims import FairActionRole, key_words
from ..threads.memory import affordable, reserve_region
from ..threads.workers import Words

LARGE = 500_000
"""The number of states from which optimised kernels are worth compiling."""

LEAST_RING = 1 << 15
"""Words of edges that are kept at least. A larger graph gets one or two bytes a state."""

_MOST_BYTES = 40  # of the analysis for each state, beside its words
_MOST_CUTS = 1 << 20  # steps of one state that end at a bound
_MOST_OBLIGATIONS = 1 << 24
_CHECK_EVERY = 0.02  # seconds between two looks at the limits


class UndefinedConditionError(Exception):
    """A condition of a claim has no value in a state."""

    def __init__(self, hit: SearchHit) -> None:
        super().__init__()
        self.hit = hit


def words_at(address: int, count: int) -> ctypes.Array[ctypes.c_int64]:
    """A view of memory."""
    return (ctypes.c_int64 * count).from_address(address)


def path_in(items: int, position: int) -> list[int]:
    """The lower halves of the items on the way to one, in the queue of a breadth-first search."""
    path = []
    while position != c.NONE:
        (item,) = words_at(items + 8 * position, 1)
        path.append(item & f.HALF)
        position = (item >> 32 & f.HALF) - 1
    return path[::-1]


class LivenessGraph:
    """`graph[FIELD]` reads the first worker's block, and sets those of all.

    Methods that run kernels raise LimitReached, MemoryError and KeyboardInterrupt. After one of
    these the graph can only be closed.
    """

    def __init__(self, search: BreadthFirstSearch, roles: list[FairActionRole]) -> None:
        self.search = search
        self.stage = ""
        self.is_in_product = False
        self._starts = list(accumulate(search.space.levels, initial=0))
        self.states = self._starts[-1]
        workers = range(search.space.workers())
        self._firsts = [self.states * number // len(workers) for number in (*workers, len(workers))]
        if self.states > f.MOST_STATES:
            raise MemoryError
        self._kernels: dict[str, Kernel] = {}
        self.load("graph")
        self.further_bytes: Callable[[], int] = lambda: 0
        self._blocks = [(ctypes.c_int64 * f.FIELDS)() for _ in workers]
        self._kept: dict[object, object] = {}
        self._batch = 0
        self.actions: Sequence[int] = ()  # that `reach` takes, by number
        self.atoms: tuple[int, int | None] = 0, None  # the functions for states and for steps
        self._pool = ThreadPoolExecutor(len(workers))
        search.space.rest(self.states * (8 * search.functions.words + _MOST_BYTES))
        self._describe(roles)
        self[f.KEY_WORDS] = key_words(roles)
        assumed = len({one.fairness for one in roles})
        each = 8 * (f.ENTRY_KEY + self[f.KEY_WORDS]) * assumed * len(workers)
        self.entries = (self[f.RAW_LIMIT] + affordable(_MOST_CUTS, each)) * assumed
        for number in workers:
            self._equip(number)
        self.reserve(f.MARKS, 8 * self.states, whole=True)

    def __getitem__(self, field: int) -> int:
        return int(self._blocks[0][field])

    def __setitem__(self, field: int, value: int) -> None:
        for block in self._blocks:
            block[field] = value

    def close(self) -> None:
        """End the kernels and their threads, then free the memory."""
        self[f.STOP] = f.ASKED_TO
        self._pool.shutdown()
        self._kept.clear()

    # Memory

    def _describe(self, roles: list[FairActionRole]) -> None:
        words = self[f.WORDS] = self.search.functions.words
        self[f.SHOWN_WORDS] = words - self.search.functions.hidden_words
        self[f.STATES] = self.states
        self[f.INITIAL_END] = self._starts[min(1, self.states)]
        # Each obligation of a fair step may write the successors of a state again.
        keys = [role.key for role in roles if not role.is_transition]
        copies = 1 + sum(cardinality(key[0].type) if key else 1 for key in keys)
        self[f.RAW_LIMIT] = copies * self.search.space.counters().successors
        self.search.charge(8 * words * self.states)
        self.reserve(f.ROWS, 8 * words * self.states, whole=True)
        at = self[f.ROWS]
        for states in self.search.space.every_state():
            ctypes.memmove(at, states, len(states))
            at += len(states)
        self.put(f.ACTIONS, [0] * (self.search.functions.actions + 1))
        self.reserve(f.TARGETS, 8 * (self[f.RAW_LIMIT] + f.AHEAD))

    def _equip(self, number: int) -> None:
        block = self._blocks[number]
        counters = self.search.functions.counters
        log = self.entries * (f.ENTRY_KEY + self[f.KEY_WORDS])
        forms = 8 * self[f.WORDS] * (self[f.RAW_LIMIT] + f.AHEAD)
        block[f.RAW] = self.region((f.RAW, number), forms)
        block[f.FORMS] = self.region((f.FORMS, number), forms)
        block[f.COVERAGE] = self.region((f.LOG, number), 8 * (counters + f.LOG_ENTRIES + log))
        block[f.LOG] = block[f.COVERAGE] + 8 * counters
        words_at(block[f.LOG], f.LOG_ENTRIES)[f.LOG_LIMIT] = log

    def region(self, key: object, size: int, *, whole: bool = False) -> int:
        """The address of zeroed bytes, which take the place of those with the same key."""
        self._kept.pop(key, None)
        region = self._kept[key] = reserve_region(size, large_pages=whole)
        return region.address

    def reserve(self, field: int, size: int, *, whole: bool = False) -> None:
        """Point a field at zeroed bytes. `whole`: all of them will be used."""
        self[field] = self.region(field, size, whole=whole)

    def put(self, field: int, words: Sequence[int]) -> None:
        """Point a field at a table."""
        table = self._kept[field] = (ctypes.c_int64 * len(words))(*words)
        self[field] = ctypes.addressof(table)

    def forget_edges(self) -> None:
        """Begin without edges and obligations, which depend on the table of roles."""
        size = self[f.RING_WORDS] = max(LEAST_RING, 1 << (self.states // 8).bit_length())
        self.reserve(f.RING, 8 * (size + f.LIST_EDGES + self.entries))
        self[f.RING_HEAD] = self[f.RESOLVED] = 2 * size  # so 0 in the directory is out of date
        self.reserve(f.DIRECTORY, size)
        self.reserve(f.CHAINS, size)
        each = 8 * (f.OBLIGATION_KEY + self[f.KEY_WORDS])
        self[f.OBLIGATION_COUNT] = 0
        self[f.OBLIGATION_LIMIT] = affordable(_MOST_OBLIGATIONS, each)
        self.reserve(f.OBLIGATIONS, each * self[f.OBLIGATION_LIMIT])

    def begin(self, *, ranked: bool = True) -> None:
        """Prepare a traversal. The work space of the last one is returned to the system."""
        self.reserve(f.RANKS, 4 * self.states, whole=True)
        self.reserve(f.STACK, 8 * self.states)
        self.reserve(f.FRAMES, 16 * self.states + 8)
        self.reserve(f.ROOTS, 4 * self.states)
        for field in (f.HEIGHT, f.DEPTH, f.ROOT_COUNT, f.MOST_HEIGHT, f.MOST_DEPTH, f.MOST_ROOTS):
            self[field] = 0
        self[f.VISITS] = 0
        if not ranked:
            self[f.RANKS] = 0
        if not self[f.INDEX]:
            self[f.SLOTS] = self.states * 7 // 4 + 1
            self[f.TAGS] = f.HALF & -1 << self.states.bit_length()
            self.reserve(f.INDEX, 4 * self[f.SLOTS], whole=True)
            self.run("index", 0, self.states)

    def _bytes(self) -> int:
        each = 8 * self[f.WORDS] + (12 if self[f.RANKS] else 8)
        tables = each * self.states + 4 * self[f.SLOTS]
        stacks = 4 * (self[f.MOST_HEIGHT] + self[f.MOST_ROOTS]) + 8 * self[f.MOST_DEPTH]
        obligations = 8 * (f.OBLIGATION_KEY + self[f.KEY_WORDS]) * self[f.OBLIGATION_COUNT]
        return tables + stacks + obligations + 10 * self[f.RING_WORDS] + self.further_bytes()

    # Kernels

    def load(self, family: str) -> None:
        """Make the kernels of a family callable."""
        self._kernels |= kernels_of(family, FAST if self.states >= LARGE else QUICK)

    def run(self, kernel: str, a: int = 0, b: int = 0) -> int:
        """Run a kernel that may take long."""
        return self._run_all(kernel, [(a, b)])[0]

    def run_shared(self, kernel: str) -> list[int]:
        """Run a kernel on every worker, each with a range of states."""
        return self._run_all(kernel, list(pairwise(self._firsts)))

    def call(self, kernel: str, a: int, b: int) -> int:
        """Run a short kernel in this thread."""
        result = self._kernels[kernel](ctypes.addressof(self._blocks[0]), a, b)
        self._require_capacity()
        return result

    def _run_all(self, kernel: str, arguments: Sequence[tuple[int, int]]) -> list[int]:
        self.check_limits()
        futures = [
            self._pool.submit(self._kernels[kernel], ctypes.addressof(block), *given)
            for block, given in zip(self._blocks, arguments, strict=False)
        ]
        while wait(futures, _CHECK_EVERY).not_done:
            self.check_limits()
        self._require_capacity()
        self.search.charge(self._bytes())
        return [future.result() for future in futures]

    def _require_capacity(self) -> None:
        if any(block[f.STOP] for block in self._blocks):
            raise MemoryError

    def check_limits(self) -> None:
        """Check the limits, and hand faster code to the kernels: both versions stay callable."""
        search = self.search
        search.deadline.check()
        search.charge(self._bytes())
        if self.is_in_product:
            search.report(
                f"{self.stage}: {self[p.NODE_COUNT]:,} nodes in the product with its automaton"
            )
        else:
            search.report(f"{self.stage}: {self[f.VISITS]:,} states of {self.states:,} visited")
        search.renew()
        functions = search.functions
        self[f.EXPAND] = functions.expand
        self[f.CANONICAL] = functions.canonical
        self[f.CONSTRAINT] = functions.constraint if search.figures.cut else 0
        self[f.CONDITIONS] = functions.conditions.get(self._batch, 0)
        of_states, of_steps = self.atoms
        self[p.PREDICATES] = functions.atoms.get(of_states, 0)
        self[p.ACTIONS] = 0 if of_steps is None else functions.atoms[of_steps]
        self[p.RENAMING] = functions.renaming
        chosen = [*(functions.expand_only[number] for number in self.actions), 0]
        words_at(self[f.ACTIONS], len(chosen))[:] = [*chosen]

    def survey(self, batch: int, *, ascending: bool) -> bool:
        """Mark all states for a batch. True if `ascending` has decided it (see the kernel).

        Raises UndefinedConditionError.
        """
        found = (f.FOUND_STAY, f.FOUND_LOOP, f.FOUND_CUT, f.FOUND_ASKED)
        self._batch = batch
        self[f.ASCENDING] = int(ascending)
        for field in found:
            self[field] = 0
        if any(self.run_shared("survey")):
            trapped = self.earliest(f.TRAPPED)
            assert trapped is not None
            level, state = trapped
            _, site = call_with_trap(self[f.CONDITIONS], state)
            raise UndefinedConditionError(SearchHit(HitKind.STATE_TRAP, site, level, state, state))
        for block in self._blocks:
            for field in found:
                self._blocks[0][field] |= block[field]
        return all(block[f.ASCENDING] for block in self._blocks)

    def beyond(self, expand: int, known: int) -> int:
        """The cases of the surveyed batch that begin to wait after a step of `expand`.

        Successors that satisfy the predicate `known` are passed over; 0 stands for none.
        """
        self[f.BEYOND] = expand
        self[f.KNOWN] = known
        return reduce(or_, self.run_shared("beyond"))

    # Obligations

    def obligation(self, number: int) -> ctypes.Array[ctypes.c_int64]:
        """The words of an obligation."""
        size = f.OBLIGATION_KEY + self[f.KEY_WORDS]
        return words_at(self[f.OBLIGATIONS] + 8 * size * number, size)

    def add_obligation(self, role: int) -> None:
        """Give the next number to an obligation that no state has, of the role at an address."""
        self[f.OBLIGATION_COUNT] += 1
        if self[f.OBLIGATION_COUNT] >= self[f.OBLIGATION_LIMIT]:
            raise MemoryError
        self.obligation(self[f.OBLIGATION_COUNT])[f.OBLIGATION_ROLE] = role

    def is_strong(self, obligation: int) -> bool:
        """True for an obligation of strong fairness."""
        role = words_at(self.obligation(obligation)[f.OBLIGATION_ROLE], f.ROLE_WORDS)
        return bool(role[f.ROLE_STRONG])

    # States

    def state(self, number: int) -> Words:
        """The state of a number."""
        words = self[f.WORDS]
        return tuple((ctypes.c_uint64 * words).from_address(self[f.ROWS] + 8 * words * number))

    def level_of(self, number: int) -> int:
        """The level of a state, counted from 1."""
        return bisect_right(self._starts, number)

    def marks(self, number: int) -> int:
        """The marks of a state."""
        return int(words_at(self[f.MARKS] + 8 * number, 1)[0])

    def earliest(self, marks: int) -> tuple[int, Words] | None:
        """The first level that has a state with all these marks, and the least such state."""
        first = self.call("first", self.states << 32, marks)
        if first == c.NONE:
            return None
        level = self.level_of(first)
        return level, self.state(self.call("least", self._starts[level] << 32 | first, marks))
