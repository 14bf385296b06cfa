"""Breadth-first search: level after level, until done, a finding, or a limit."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, nullcontext
from dataclasses import dataclass, field, replace
from enum import Enum
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from quorate.checkers.result import SymmetryObstacle
from quorate.support.errors import UsageError
from quorate.support.limits import (
    CANCELLATIONS,
    INTERRUPTED,
    NO_DEADLINE,
    Deadline,
    Limit,
    Stop,
    search_deadline,
)
from quorate.support.system import peak_memory

from .. import control as c
from ..calls import call_with_trap, canonical_form
from ..jit.functions import SpecEntryPoints
from ..store.flat import flat_capacity
from ..store.interface import (
    ExpandCounters,
    ExpandStatus,
    StateStore,
    StateStoreError,
    cut_at_levels,
)
from ..store.local import LocalStateStore
from ..threads.memory import memory_budget
from ..threads.workers import MOST_LEVELS, ViolationCandidate, Words, packed, unpacked
from .paths import path_to

if TYPE_CHECKING:
    from ..store.checkpoint import Checkpoint

_SLICE = 0.05  # seconds that kernels run before Python looks around
_QUANTUM = 1 << 2  # states that a worker expands in the first call, which no interrupt can end
_LONGEST = 1 << 20  # and in any call
_EVERY = 0.2  # seconds between reports of progress
_DEEP = 10_000  # levels from which on their sizes take too long to list in every report
_PROBED = 256  # restored states whose canonical form is looked at
_ENDLESS = Stop(
    "values still grow at the default limit of states; "
    "--max-states raises it, or `max_states` for `quorate ci`",
    Limit.STATES,
)


class SearchEnd(Enum):
    """The reason that a search ended."""

    COMPLETE = "complete"
    FOUND = "found"
    MAX_STATES = "max_states"
    MAX_DEPTH = "max_depth"
    TIME_LIMIT = "time_limit"
    MEMORY = "memory"
    INTERRUPTED = "interrupted"  # see `BreadthFirstSearch.cancellation`
    STORE = "store"  # see `BreadthFirstSearch.failure`
    ENDLESS = "endless"
    RECODE = "recode"  # another search is to go on, with other code

    def stop(self, limits: SearchLimits) -> Stop | None:
        """The value that a result gets, if the search ended at a limit."""
        return {
            SearchEnd.MAX_STATES: Stop.at(Limit.STATES, limits.max_states),
            SearchEnd.MAX_DEPTH: Stop.at(Limit.DEPTH, limits.max_depth),
            SearchEnd.TIME_LIMIT: Stop.at(Limit.TIME, limits.seconds),
            SearchEnd.MEMORY: Stop.at(Limit.MEMORY),
            SearchEnd.ENDLESS: _ENDLESS,
        }.get(self)


@dataclass(frozen=True)
class SearchProgress:
    """Figures of a running search. `frontier` counts the states still to expand on this level.
    `symmetry_obstacles` are the result's. `stage` says what is done once all states are found.
    `growing` names what has no bounds and keeps growing, and `growth_limits` would stop it.
    `levels` are the sizes of the finished levels. `engine_bytes` is the peak of the engine's data.
    Up to `flat_states` are stored whole, and all are compressed from there on.
    """

    distinct: int
    generated: int
    depth: int
    frontier: int
    rate: float
    memory_bytes: int
    seconds: float
    symmetry_obstacles: tuple[SymmetryObstacle, ...] = ()
    stage: str = ""
    growing: tuple[str, ...] = ()
    growth_limits: Mapping[str, str] = field(default_factory=dict)
    levels: tuple[int, ...] = ()
    engine_bytes: int = 0
    flat_states: int = 0

    @property
    def unreduced(self) -> tuple[str, ...]:
        """The `symmetry_obstacles` in words."""
        return tuple(map(str, self.symmetry_obstacles))


@dataclass(frozen=True)
class SearchGoals:
    """The targets of a search, as masks over the compiled predicates and step properties.

    `steps` has the `step_witnesses` too: compiled code gives the opposite of these.
    """

    always: int = 0
    sometimes: int = 0
    steps: int = 0
    step_witnesses: int = 0
    refinements: tuple[int, ...] = ()
    deadlock: bool = False


@dataclass(frozen=True)
class SearchLimits:
    """Limits of a search; None is unlimited. `memory_bytes` covers the engine's own data."""

    max_states: int | None = None
    max_depth: int | None = None
    seconds: float | None = None
    memory_bytes: int | None = None


class HitKind(Enum):
    """Kinds of findings."""

    PREDICATE = "predicate"  # number: the predicate that failed, in `after`
    STEP = "step"
    REFINEMENT = "refinement"
    INITIAL_REFINEMENT = "initial_refinement"
    DEADLOCK = "deadlock"
    TRAP = "trap"  # number: the trap site; in a step out of `before`
    STATE_TRAP = "state_trap"  # in evaluating a property in `after`
    STEP_TRAP = "step_trap"  # in evaluating a property of the step from `before` to `after`
    INITIAL_TRAP = "initial_trap"


TRAPS = frozenset({HitKind.TRAP, HitKind.STATE_TRAP, HitKind.STEP_TRAP, HitKind.INITIAL_TRAP})


@dataclass(frozen=True)
class SearchHit:
    """A state or step that meets a goal. `level` is that of its last state, counted from 1.

    `before` is a stored state; `after` need not be one. For what concerns one state both are it.
    """

    kind: HitKind
    number: int
    level: int
    before: Words
    after: Words

    def path(self, space: StateStore) -> list[Words]:
        """A shortest run of representatives to `before`."""
        is_step = self.kind in (HitKind.STEP, HitKind.REFINEMENT, HitKind.STEP_TRAP)
        return path_to(space, self.before, self.level - is_step)


@dataclass
class SearchStatistics:
    """The statistics of a search."""

    distinct: int = 0
    generated: int = 0
    depth: int = 0
    cut: int = 0
    skipped: int | None = None  # steps, by partial order reduction
    seconds: float = 0.0
    engine_bytes: int = 0
    coverage: list[int] = field(default_factory=list)
    left_out: list[int] = field(default_factory=list)  # steps beyond each bound of the model
    levels: list[int] = field(default_factory=list)


class ClosedLevels(NamedTuple):
    """The first levels of a search, in which nothing was found, with the counts up to them."""

    depth: int
    counters: ExpandCounters
    uncounted: dict[int, int]


class BreadthFirstSearch:
    """One search. `run` it once; its `space` then holds the stored states, level by level."""

    def __init__(
        self,
        functions: SpecEntryPoints,
        goals: SearchGoals,
        limits: SearchLimits | None = None,
        *,
        workers: int | None = 1,
        progress: Callable[[SearchProgress], None] | None = None,
        faster: Callable[[], SpecEntryPoints | None] = lambda: None,
        spent: float = 0.0,
        space: StateStore | None = None,
        checkpoint: Checkpoint | None = None,
        hopeless: Callable[[int], SearchEnd | None] = lambda _: None,
    ) -> None:
        """`faster` is asked now and then for faster functions that do the same, and `hopeless`
        for a reason to end with so many states. `spent` are the seconds of a search that this one
        begins anew. With `workers` None, a large search takes all cores.
        """
        self.functions = functions
        self.goals = goals
        self.limits = limits or SearchLimits()
        self.budget = memory_budget(workers or 1, self.limits.memory_bytes)
        folder = checkpoint.folder if checkpoint else None
        self.space: StateStore = space or LocalStateStore(functions, workers, self.budget, folder)
        self.figures = SearchStatistics()
        self.failure = ""
        self.cancellation = INTERRUPTED
        self.findings: list[SearchHit] = []
        self.witnesses: dict[tuple[HitKind, int], SearchHit] = {}  # by kind and number
        # By counter of `expand`: so many first states are known not to count in it.
        self.uncounted: dict[int, int] = {}
        self.closed: ClosedLevels | None = None
        self._questions: list[tuple[int, Callable[[], bool]]] = []
        self._before: tuple[BreadthFirstSearch, Callable[[bytes], bytes]] | None = None
        self._progress = progress
        self._faster = faster
        self._checkpoint = checkpoint
        self._hopeless = hopeless
        self.deadline = self._next_report = NO_DEADLINE  # until the search runs
        self._spent = spent
        self._earlier = 0.0  # seconds before the checkpoint that this search resumes
        self._initial = 0
        self._quantum = _QUANTUM

    def ask_at(self, states: int, is_to_end: Callable[[], bool]) -> None:
        """Ask, when there are exactly so many states, if the search is to end with RECODE."""
        if states < (self.limits.max_states or states + 1):
            self._questions.append((states, is_to_end))
            self._questions.sort(key=lambda question: question[0])

    def go_on_from(self, other: BreadthFirstSearch, recode: Callable[[bytes], bytes]) -> None:
        """Let `run` begin with the `closed` levels of a search in another layout, and close it."""
        self._before = other, recode

    def run(self) -> SearchEnd:
        """Search, and say why it ended. Raises UsageError for a checkpoint that does not fit."""
        self.deadline = search_deadline(self.limits.seconds, self._spent)
        self._next_report = Deadline(_EVERY)
        goals = self.goals
        masks = {c.ALWAYS_MASK: goals.always, c.STEP_MASK: goals.steps, c.DEADLOCK: goals.deadlock}
        self.space.look_for(masks)
        self._look_for_witnesses()
        try:
            reason = self._search()
        except CANCELLATIONS as error:
            reason = SearchEnd.INTERRUPTED
            self.cancellation = Stop.of(error)
        if self._before is not None:  # the adoption was cut off
            self.figures = self._before[0].figures
            return reason
        self._count()
        closed = self.space.levels
        rest = self.figures.distinct - sum(closed)
        self.figures.levels = [*closed, rest] if rest else list(closed)
        return reason

    def close(self) -> None:
        """End the workers."""
        self.space.close()

    def charge(self, memory_bytes: int) -> None:
        """Note memory taken after the search. Raises MemoryError past the limit."""
        total = self.space.memory() + memory_bytes
        if total > self.budget:
            raise MemoryError
        self.figures.engine_bytes = max(self.figures.engine_bytes, total)

    def renew(self) -> None:
        """Take over faster functions, if there are any by now. No kernel runs meanwhile."""
        self.functions = self._faster() or self.functions
        self.space.use(self.functions)

    def _search(self) -> SearchEnd:
        checkpoint = self._checkpoint
        with checkpoint.deferring_interrupts() if checkpoint else nullcontext():
            try:
                if self._before is not None:
                    reason = self._adopt(*self._before)
                else:
                    reason = self._resume() if checkpoint and checkpoint.levels else self._start()
                while reason is None:
                    reason = self._check_limits() or self._advance()
            except MemoryError as error:
                reason = SearchEnd.MEMORY
                self.failure = str(error)
            except StateStoreError as error:
                reason = SearchEnd.STORE
                self.failure = str(error)
            if reason not in (SearchEnd.FOUND, SearchEnd.RECODE):
                self._save()
        if reason is SearchEnd.COMPLETE and checkpoint and checkpoint.interrupted:
            return SearchEnd.INTERRUPTED
        if reason in (
            SearchEnd.COMPLETE,
            SearchEnd.FOUND,
            SearchEnd.MAX_DEPTH,
            SearchEnd.INTERRUPTED,
            SearchEnd.RECODE,
        ):
            return reason
        return self._collect_cut_level(reason)

    def _advance(self) -> SearchEnd | None:
        """Let the kernels work for a moment. Why the search is at its end, if it is."""
        turn = Deadline(_SLICE)
        questions = self._questions
        while questions and self.space.distinct() > questions[0][0]:
            del questions[0]
        most = questions[0][0] if questions else self.limits.max_states
        try:
            outcome = self.space.advance(self._quantum, self._levels_left(), most)
        finally:
            self.figures.depth = len(self.space.levels)
        if self.figures.depth < _DEEP:
            expanded = sum(self.space.levels[:-1])
            counts = self.space.counters().coverage
            self.uncounted |= {number: expanded for number, one in enumerate(counts) if not one}
        if outcome in (ExpandStatus.DONE, ExpandStatus.LEVEL):
            # Where no state was found, no level has begun: steps lead to states that were known.
            self._gather_findings(self.figures.depth + int(outcome is ExpandStatus.DONE))
            if self.findings:
                return SearchEnd.FOUND
        self._note_closed()
        if outcome is ExpandStatus.OUT_OF_STATES and questions:
            _, is_to_end = questions.pop(0)
            return SearchEnd.RECODE if is_to_end() else None
        if outcome is ExpandStatus.DONE:
            return SearchEnd.COMPLETE
        if outcome is ExpandStatus.LEVEL and self.figures.depth == self.limits.max_depth:
            return SearchEnd.MAX_DEPTH
        if turn.is_over:
            self._quantum = max(1, self._quantum // 2)
        elif outcome is ExpandStatus.MORE:
            self._quantum = min(2 * self._quantum, _LONGEST)
        return SearchEnd.MAX_STATES if outcome is ExpandStatus.OUT_OF_STATES else None

    def _note_closed(self) -> None:
        if self.figures.depth > (self.closed.depth if self.closed else 0) and not self.findings:
            counters = self.space.counters(closed=True)
            self.closed = ClosedLevels(self.figures.depth, counters, dict(self.uncounted))

    def _collect_cut_level(self, reason: SearchEnd) -> SearchEnd:
        """Collect the findings of a level that a limit cut short."""
        level = len(self.space.levels) + 1
        self.space.cut_short(self.limits.max_states)
        self._gather_findings(level)
        self.figures.depth = len(self.space.levels)
        return SearchEnd.FOUND if self.findings else reason

    def _levels_left(self) -> int:
        """The number of levels that the kernels may run before a limit or a finding is due."""
        if self.findings:
            return 1
        limit = self.limits.max_depth
        return MOST_LEVELS if limit is None else limit - self.figures.depth

    def _start(self) -> SearchEnd | None:
        """Put in the initial states."""
        states, trap = initial_states(self.functions.initial, self.functions.words)
        self._initial = len(states)
        self._save()
        if trap:
            zero = (0,) * self.functions.words
            self.findings.append(SearchHit(HitKind.INITIAL_TRAP, trap, 1, zero, zero))
        if self.space.start(states, self.limits.max_states) is ExpandStatus.OUT_OF_STATES:
            return SearchEnd.MAX_STATES
        self._initial_refinements(states)
        return None

    def _save(self) -> None:
        """Bring the checkpoint up to the last closed level, unless these are half adopted."""
        if self._checkpoint is None or self.findings or self._before is not None:
            return
        hits = self.witnesses.values()
        notes = {
            "initial": self._initial,
            "seconds": self._earlier + self.deadline.elapsed,
            "witnesses": [(h.kind.value, h.number, h.level, h.before, h.after) for h in hits],
        }
        self._checkpoint.save(self.space, notes)

    def _resume(self) -> SearchEnd | None:
        """Put in the levels of the checkpoint."""
        assert self._checkpoint is not None
        notes = self._checkpoint.restore(self.space, self.functions)
        self._initial = notes["initial"]
        self._earlier = notes["seconds"]
        for kind, number, level, before, after in notes["witnesses"]:
            hit = SearchHit(HitKind(kind), number, level, tuple(before), tuple(after))
            self.witnesses[hit.kind, number] = hit
        if self.functions.canonical and self._checkpoint.has_other_representatives:
            self._go_on()
            return SearchEnd.RECODE
        self._require_canonical(self._checkpoint.folder)
        return self._go_on()

    def _adopt(
        self, other: BreadthFirstSearch, recode: Callable[[bytes], bytes]
    ) -> SearchEnd | None:
        """Put in the closed levels of another search."""
        assert other.closed is not None
        depth, counters, self.uncounted = other.closed
        self._initial = other._initial
        self._earlier = other._earlier
        with closing(other):
            other.space.rest(other.budget // 2)
            sizes = other.space.levels[:depth]
            states = cut_at_levels([sum(sizes)], other.space.every_state(), other.functions.words)
            self.space.adopt(sizes, map(recode, next(states)), counters)
            both = other.space.memory() + self.space.peak()
            self.figures.engine_bytes = max(other.figures.engine_bytes, both)

        def moved(state: Words) -> Words:
            (words,) = unpacked(recode(packed([state])), self.functions.words)
            return canonical_form(self.functions.canonical, words)

        for key, hit in other.witnesses.items():
            if hit.level <= depth:
                self.witnesses[key] = replace(hit, before=moved(hit.before), after=moved(hit.after))
        self._before = None
        self._save()
        return self._go_on()

    def _go_on(self) -> SearchEnd | None:
        """Get ready for the level after those that were put in."""
        self._look_for_witnesses()
        self.figures.depth = len(self.space.levels)
        self._note_closed()
        if self._levels_left() <= 0:
            return SearchEnd.MAX_DEPTH
        most = self.limits.max_states
        return SearchEnd.MAX_STATES if most is not None and self.space.distinct() > most else None

    def _require_canonical(self, folder: Path) -> None:
        """Raise UsageError if restored states are not the representatives that this code picks."""
        total = self.space.distinct()
        stored = self.space.states(range(0, total, 1 + total // _PROBED))
        states = unpacked(stored, self.functions.words)
        if any(canonical_form(self.functions.canonical, one) != one for one in states):
            raise UsageError(
                f"{folder} holds a checkpoint that reduces symmetric states differently"
            )

    def _initial_refinements(self, states: Sequence[Words]) -> None:
        for number, item in enumerate(self.functions.refinements):
            allowed = set(initial_states(item.initial, item.words)[0])
            for state in sorted(states):
                image = (ctypes.c_uint64 * item.words)()
                _, trap = call_with_trap(item.abstract, state, image)
                if trap:
                    self.findings.append(SearchHit(HitKind.STATE_TRAP, trap, 1, state, state))
                    break
                if tuple(image) not in allowed:
                    kind = HitKind.INITIAL_REFINEMENT
                    self.findings.append(SearchHit(kind, number, 1, state, state))
                    break

    def _check_limits(self) -> SearchEnd | None:
        """Between two calls of the kernels: faster code, progress, the checkpoint and limits."""
        self.renew()
        try:
            self.report()
        except KeyboardInterrupt:
            return SearchEnd.INTERRUPTED
        if self._checkpoint is not None:
            if self._checkpoint.interrupted:
                return SearchEnd.INTERRUPTED
            if self._checkpoint.is_due(len(self.space.levels)):
                self._save()
        if self.deadline.is_over:
            return SearchEnd.TIME_LIMIT
        return self._hopeless(self.space.distinct())

    def report(self, stage: str = "") -> None:
        """Report progress or the current phase, at a limited rate."""
        if self._progress is None or not self._next_report.is_over:
            return
        self._next_report = Deadline(_EVERY)
        if not stage:
            self._count()
        figures = self.figures
        now = SearchProgress(
            figures.distinct,
            figures.generated,
            figures.depth,
            frontier=self.space.frontier(),
            rate=figures.distinct / max(figures.seconds, 1e-9),
            memory_bytes=peak_memory(),
            seconds=self._earlier + self.deadline.elapsed,
            stage=stage,
            levels=tuple(self.space.levels) if figures.depth < _DEEP else (),
            engine_bytes=figures.engine_bytes,
            flat_states=flat_capacity(self.functions.words, self.budget),
        )
        self._progress(now)

    def _gather_findings(self, level: int) -> None:
        """Gather what was found on a level: in its states, and in the steps that lead there.

        Also where all witnesses are found, or a predicate only has to stay in reach: one that has
        no value in some state is a fault of the spec, whatever it is for.
        """
        found = self.space.findings()
        known = len(self.witnesses)
        wanted = {HitKind.PREDICATE: self.goals.sometimes, HitKind.STEP: self.goals.step_witnesses}
        for (table, number), candidate in sorted(found.items()):
            hit = _hit(table, number, candidate, level)
            if wanted.get(hit.kind, 0) >> number & 1:
                self.witnesses.setdefault((hit.kind, number), hit)
            elif hit.kind is not HitKind.REFINEMENT or number in self.goals.refinements:
                self.findings.append(hit)
        if len(self.witnesses) > known:
            self._look_for_witnesses()

    def _look_for_witnesses(self) -> None:
        """Look for the witnesses that are not found yet."""
        states = sum(1 << number for kind, number in self.witnesses if kind is HitKind.PREDICATE)
        steps = sum(1 << number for kind, number in self.witnesses if kind is HitKind.STEP)
        masks = {c.SOMETIMES_MASK: self.goals.sometimes & ~states}
        self.space.look_for(masks | {c.STEPS_WANTED: self.goals.steps & ~steps})

    def _count(self) -> None:
        figures = self.figures
        counters = self.space.counters()
        figures.distinct = self.space.distinct()
        figures.cut = counters.cut
        figures.coverage = list(counters.coverage[: self.functions.actions])
        figures.left_out = list(counters.coverage[self.functions.actions :])
        figures.generated = self._initial + sum(figures.coverage)
        figures.engine_bytes = max(figures.engine_bytes, self.space.peak())
        figures.seconds = self._earlier + self.deadline.elapsed


_KINDS = {
    c.FOUND_PREDICATES: HitKind.PREDICATE,
    c.FOUND_STEPS: HitKind.STEP,
    c.FOUND_REFINEMENTS: HitKind.REFINEMENT,
}
_OTHERS = {
    c.FOUND_DEADLOCK: (HitKind.DEADLOCK, -1),
    c.FOUND_TRAP: (HitKind.TRAP, -1),
    c.FOUND_STATE_TRAP: (HitKind.STATE_TRAP, 0),
    c.FOUND_STEP_TRAP: (HitKind.STEP_TRAP, 0),
}
"""Their kinds, and their levels relative to the one that was being found."""


def _hit(table: int, number: int, found: ViolationCandidate, level: int) -> SearchHit:
    if table in _KINDS:
        return SearchHit(_KINDS[table], number, level, found.before, found.after)
    kind, offset = _OTHERS[number]
    return SearchHit(kind, found.site, level + offset, found.before, found.after)


def initial_states(function: int, words: int) -> tuple[list[Words], int]:
    """The initial states that a compiled spec gives, repeats included, and its trap site or 0."""
    limit = 256
    while True:
        out = (ctypes.c_uint64 * (limit * words))()
        count, trap = call_with_trap(function, out, limit)
        if count >= 0:
            return unpacked(ctypes.string_at(out, 8 * count * words), words), trap
        limit *= 4
