"""Drives the kernel of random runs, and turns what it meets into a result."""

from __future__ import annotations

import itertools
import sys
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import NO_START, SWARM, CheckResult, RandomSearchCoverage
from quorate.language.evaluation.traps import unsafe_store
from quorate.language.instance import Instance
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.ir.nodes import TrapKind
from quorate.language.values.labels import Trap
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.shrinking import shrink

from ...capacity import retries_with_capacity
from ...explorer.jit.codegen import FAST
from ...explorer.jit.native import BackgroundSpecBuild
from ...explorer.kernels.swarm import fields as f
from ..coverage import never_taken
from ..search import RandomSearch, RandomSearchLimits
from ..walk import RandomWalk, Step
from .limits import DEPTH, NOT_SHRUNK, SwarmLimits
from .native import NativeWalker

PATIENCE = 2.5
"""Seconds after which fast code is made for the spec, in another process."""
SHRINKING_STEPS = 300_000
_BATCH = 500  # steps between two looks at the limits; fewer at first, in case they are slow
_FIRST_ROUND = 100_000  # steps; each round is twice as long as the last
_SLOW_STEP = 1e-3  # seconds
_MOST_SPENT = 0.8  # of the time limit when an attempt begins: its runs alone make the result
_FAIR_STEPS = 200
_NATIVE_STEPS = 10  # that take as long as one step of `stateful`
_SMALL_CAPACITY = 16
"""A larger collection gets more capacity only after a round, since it may grow for ever."""
_WIDENINGS = 2
"""Times that the inferred types of a translation grow. Later runs stay within them."""


def swarm(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    budget: SwarmLimits,
    progress: Callable[[str], None] | None = None,
) -> CheckResult:
    """Take random runs until one fails or a limit is reached. The same seed gives the same runs.

    The time limit is for the runs, without compiling.
    Raises UsageError, SpecErrors, and InternalDisagreement if the reference rejects a run.
    """
    searched = 0.0
    attempts = itertools.count()

    # Plain collections need several compilations for more capacity, which would use up the time.
    @retries_with_capacity(SWARM)
    def attempt(instance: Instance, *, properties: Sequence[str] | None) -> CheckResult:
        nonlocal searched
        search = SwarmSearch(instance, properties, budget, progress)
        search.has_final_types = instance.is_translation and next(attempts) >= _WIDENINGS
        spent = min(searched, _MOST_SPENT * (budget.time_limit or searched))
        search.deadline = Deadline(budget.time_limit, spent)
        try:
            return search.run()
        finally:
            searched = search.deadline.elapsed

    return attempt(instance, properties=properties)


class SwarmSearch(RandomSearch):
    """Draws its runs in native code. Python judges a run again before it counts as a finding."""

    engine = SWARM
    has_final_types = False

    def __init__(
        self,
        instance: Instance,
        properties: Sequence[str] | None,
        limits: SwarmLimits,
        progress: Callable[[str], None] | None = None,
    ) -> None:
        fair_steps = max(_FAIR_STEPS, _FAIR_STEPS * limits.depth // DEPTH)
        budget = RandomSearchLimits(None, fair_steps, limits.time_limit, limits.seed)
        super().__init__(instance, properties, (), budget, None, progress)
        self._limits = limits
        self._cells = 0
        self._left_out: list[Omission] = []
        self._short: OutOfCapacity | None = None
        self._build: BackgroundSpecBuild | None = None
        self._wants_fast_code = limits.steps is None and self.stepper.native.level < FAST

    def _search(self) -> str:
        if not self._starts():
            return NO_START
        for state in self.stepper.initial:
            walk = self.walker.begin(state)
            self._note(walk)
            if walk.finding is not None:
                self.violations.append(self.findings.confirmed(walk, walk.finding))
                return ""
        runs = self._limits.runs or sys.maxsize
        native = NativeWalker(self.stepper, self.chance, runs=runs, depth=self._limits.depth)
        native.look_for_all_but(witness.name for witness in self.witnesses)
        try:
            return self._rounds(native)
        finally:
            self._count(native)
            if self._build is not None:
                self._build.give_up()

    def _rounds(self, native: NativeWalker) -> str:
        round_end = 0
        while not (self.violations or self._all_shown()):
            finished = native[f.RUNS] - bool(native[f.STEPS_LEFT])
            if reason := self._limits.reached(finished, native[f.STEPS], self.deadline):
                return reason
            if native[f.STEPS] + finished >= round_end:
                self._end_round(native)
                native.begin_round()
                round_end = _FIRST_ROUND + 2 * (native[f.STEPS] + finished)
            answer = self._walk(native)
            if answer == f.ROUND_IS_FULL:
                round_end = 0
            elif answer in (f.HIT, f.STEP_TRAPS):
                self._examine(native, answer)
            else:
                self._test_progress(native)
            self._speed_up(native)
            if self.progress is not None:
                self.progress(f"{counted(native[f.STEPS], 'step')}, {self.deadline.elapsed:.0f} s")
        return ""

    def _walk(self, native: NativeWalker) -> int:
        """Take a batch of steps. Slow ones are taken one by one, to heed the clock and Ctrl-C."""
        turns = min(_BATCH, 1 + native[f.STEPS] + native[f.RUNS])
        if self.deadline.elapsed < _SLOW_STEP * native[f.STEPS]:
            return native.walk(turns)
        for _ in range(turns):
            if (answer := native.walk(1)) != f.GOES_ON or self.deadline.is_over:
                return answer
        return f.GOES_ON

    def _end_round(self, native: NativeWalker) -> None:
        """Raises OutOfCapacity if the round has had to leave out steps."""
        self._count(native)
        if self._short is not None:
            self._short.so_far = self._result(str(self._short))
            raise self._short

    def _count(self, native: NativeWalker) -> None:
        self.coverage.runs = native[f.RUNS]
        self.coverage.steps = native[f.STEPS]
        self.coverage.latest = native[f.LATEST]
        self.coverage.taken = Counter(dict(enumerate(native.taken())))
        self.longest = native[f.LONGEST] + 1
        self._cells = max(self._cells, native[f.CELL_COUNT])
        self.stepper.arrive(native.notes_seen())

    def _speed_up(self, native: NativeWalker) -> None:
        if self._wants_fast_code and self.deadline.elapsed > PATIENCE:
            self._wants_fast_code = False
            self._build = BackgroundSpecBuild.start(self.stepper.native)
        elif self._build is not None and self._build.done():
            native.use(self._build.finish())
            self._build = None

    def _test_progress(self, native: NativeWalker) -> None:
        drawn = native[f.STEPS] // _NATIVE_STEPS
        if not self.fair.is_due(drawn):
            return
        walk = native.last_run(self.walker)
        if walk.finding is None and (found := self.fair.go_on(walk, drawn, self.deadline)):
            trap = found.trap()
            if trap is None or not self._goes_past(trap):
                self.violations.append(found)

    # Findings

    def _examine(self, native: NativeWalker, answer: int) -> None:
        """Note the witness, the violation or the trap at which the kernel has stopped."""
        walk = native.last_run(self.walker)
        action = native[f.ACTION] if answer == f.STEP_TRAPS else None
        if action is not None:
            self.walker.moves(walk, action)
        if walk.finding is None and walk.witnesses.keys() <= self.witnesses.keys():
            raise InternalDisagreement(f"{SWARM} stops at a run that shows nothing new")
        self._note(walk)
        native.look_for_all_but(witness.name for witness in self.witnesses)
        if native[f.TRAP] and self._goes_around(
            walk, self.stepper.native.traps[native[f.TRAP] - 1]
        ):
            native.tolerate_trap()
        elif walk.finding is not None:
            self.findings.require_capacity(walk, walk.finding)
            shorter = self._shrunk(walk, action)
            self.violations.append(self.findings.confirmed(shorter, walk.finding))

    def _goes_around(self, walk: RandomWalk, trap: Trap) -> bool:
        """True if the search is to go on in spite of a trap. Raises OutOfCapacity."""
        if walk.finding is None or trap.kind is TrapKind.ASSERT or unsafe_store(trap):
            return False
        try:
            self.findings.require_capacity(walk, walk.finding)
        except OutOfCapacity as short:
            is_small = short.capacity < _SMALL_CAPACITY and not self.has_final_types
            if is_small or trap.kind is not TrapKind.BOUND:
                raise
            if not self.has_final_types:
                self._short = self._short or short
            self._left_out.append(OmissionKind.STOPPED.of(f"runs in which {short}"))
            return True
        return self._goes_past(trap)

    def _goes_past(self, trap: Trap) -> bool:
        if unsafe_store(trap) or not self._limits.goes_past(trap):
            return False
        self._left_out.append(OmissionKind.PAST_ERROR.of(trap.message))
        return True

    def _shrunk(self, walk: RandomWalk, trapping: int | None) -> RandomWalk:
        """Delete steps while the run has the same finding, or an action traps at its end."""
        left = SHRINKING_STEPS

        def tried(steps: tuple[Step, ...]) -> tuple[Step, ...] | None:
            nonlocal walk, left
            left -= len(steps)
            if left < 0:
                return None
            shorter = self.walker.follow(walk.states[0], steps)
            if trapping is not None:
                self.walker.moves(shorter, trapping)
            if (shorter.finding, shorter.trap) != (walk.finding, walk.trap):
                return None
            walk = shorter
            return tuple(walk.steps)

        shrink(tuple(walk.steps), tried)
        if left < 0:
            self._left_out.append(NOT_SHRUNK)
        return walk

    # The result

    def _reach(self) -> RandomSearchCoverage:
        """Each round finds new cells, and runs from dead ends are empty: neither is a warning."""
        reach = super()._reach()
        warnings = tuple(never_taken(reach.missed, reach.branches))
        return replace(reach, states=self._cells, warnings=warnings)

    def _omissions(self) -> Iterator[Omission]:
        yield from dict.fromkeys(self._left_out)
        if self.longest > self._limits.depth and not self.violations:
            yield OmissionKind.SAMPLE.of(f"runs of more than {counted(self._limits.depth, 'step')}")
        yield from super()._omissions()
