"""Runs the kernel of uniform random runs on several threads, in an order that no timing changes."""

from __future__ import annotations

import itertools
import sys
from array import array
from collections import deque
from collections.abc import Generator, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait

from quorate.language.base.diagnostics import Code, Diagnostic, SpecErrors
from quorate.language.ir.nodes import EFFECT
from quorate.language.machine import Alternative, MachineState
from quorate.language.translated import TranslatedInstance

from ..cpython.uniform_runs import Beginning, UniformRuns
from ..explorer.jit.codegen import FAST
from ..explorer.jit.effects import heard_by
from ..explorer.jit.native import NativeCompileError, NativeSpec, compile_quickly
from ..explorer.jit_tiers import next_build
from ..explorer.kernels.swarm import fields as f
from ..explorer.states.layout import LayoutError
from ..stateful.swarm.control import KernelControl, packed

_LANES = 64
_TURNS = 1000  # steps of a lane between two looks at it
_WAIT = 0.05  # seconds between two looks at the limits


class _Lane(KernelControl):
    """One sequence of runs, with its own random numbers."""

    def __init__(
        self, native: NativeSpec, runs: UniformRuns, count: int, starts: array[int]
    ) -> None:
        depth = runs.plan.depth or 0
        seed = runs.chance.getrandbits(62)
        super().__init__("simulate", native, runs=count, depth=depth, seed=seed)
        self._control[f.SEEKS_DEADLOCK] = runs.deadlock
        self._control[f.INITIAL], words = starts.buffer_info()
        self._control[f.INITIAL_COUNT] = words // native.words
        self._fill(f.ALTERNATIVES, packed(sorted(map(_number, runs.alternatives))))
        self._control[f.ALTERNATIVE_COUNT] = len(runs.alternatives)
        if any(alternative.case for alternative in runs.alternatives):
            variable = native.spec.variables[len(runs.machine.variables)]
            place = native.codec.layout.parts[variable.name]
            self._control[f.CASE_WORD] = place.word
            self._control[f.CASE_SHIFT] = place.shift
            self._control[f.CASE_MASK] = place.bits
        self._allocate(f.RUN, (1 + depth) * (1 + native.words))

    @property
    def has_runs(self) -> bool:
        return bool(self[f.MAX_RUNS] or self[f.STEPS_LEFT])

    def stop(self) -> None:
        self._control[f.IS_STOPPED] = True

    def add_counts(self, runs: UniformRuns, actions: Mapping[int, str]) -> None:
        """Move the counts of steps and of finished runs to those of the plain engine."""
        for part, steps in enumerate(self.taken()):
            runs.coverage[actions[part]] += steps
            runs.generated += steps
            self._memory[f.TAKEN][part] = 0
        runs.runs += self[f.RUNS]
        self._control[f.RUNS] = 0
        runs.longest = max(runs.longest, 1 + self[f.LONGEST])

    def give_up_run(self) -> list[tuple[int, Sequence[int]]]:
        """End the run under way. Return its states, each with the alternative before it."""
        self._control[f.STEPS_LEFT] = 0
        size = 1 + self._words
        memory = self._memory[f.RUN]
        entries = range(0, size * (1 + self[f.DEPTH]), size)
        return [(memory[at], memory[at + 1 : at + size]) for at in entries]


class Lanes:
    """The remaining runs of a plan, on one translation. Raises SpecErrors."""

    def __init__(
        self, runs: UniformRuns, compiled: TranslatedInstance, starts: Sequence[MachineState]
    ) -> None:
        self.may_lack_room = False
        """True if the last beginning ends at a trap that another translation might not have."""
        self._runs = runs
        self._compiled = compiled
        self._alternatives = {_number(it): it for it in runs.alternatives}
        self._actions = {it.part: it.action for it in runs.alternatives}
        subsets = [(action.name,) for action in compiled.ir.actions]
        try:
            self._native = compile_quickly(compiled.ir, universe=compiled.universe, subsets=subsets)
        except (LayoutError, NativeCompileError) as error:
            raise SpecErrors([Diagnostic(Code.SIZE, str(error), None)]) from None
        words = map(self._native.pack, compiled.encoded(starts))
        self._starts = array("Q", itertools.chain.from_iterable(words))
        left = sys.maxsize if runs.plan.count is None else runs.plan.count - runs.runs
        shares = ((left + number) // _LANES for number in range(_LANES))
        self._lanes = [_Lane(self._native, runs, share, self._starts) for share in shares]
        self._build = next_build(self._native) if self._native.level < FAST else None

    def beginnings(self, workers: int) -> Generator[Beginning]:
        """Take the runs, and yield those that the plain engine has to go on with.

        It also gets some others, ever more rarely, as a second opinion.
        """
        with heard_by(lambda *_: True), ThreadPoolExecutor(workers) as pool:
            try:
                yield from self._in_turn(pool)
            finally:
                for lane in self._lanes:
                    lane.stop()
                if self._build is not None:
                    self._build.give_up()

    def _in_turn(self, pool: ThreadPoolExecutor) -> Iterator[Beginning]:
        waiting = deque((lane, pool.submit(lane.walk, _TURNS)) for lane in self._lanes)
        turn = 0
        while waiting:
            turn += 1
            lane, walking = waiting.popleft()
            answer = self._awaited(walking)
            lane.add_counts(self._runs, self._actions)
            if answer in (f.HIT, f.STEP_TRAPS):
                first = self._alternatives[lane[f.ALTERNATIVE]]
                yield self._beginning(lane)._replace(first=first)
            elif turn.bit_count() == 1 and lane[f.STEPS_LEFT]:
                yield self._beginning(lane)
            if lane.has_runs:
                lane.use(self._best_code())
                lane.look_for_all_but(self._runs.witnesses)
                waiting.append((lane, pool.submit(lane.walk, _TURNS)))

    def _awaited(self, walking: Future[int]) -> int:
        """The kernel's answer. Raises LimitReached."""
        self._runs.heed_limits()
        while not wait([walking], _WAIT).done:
            self._runs.heed_limits()
        return walking.result()

    def _beginning(self, lane: _Lane) -> Beginning:
        trap = lane[f.TRAP]
        self.may_lack_room = bool(trap) and self._native.traps[trap - 1].subject != EFFECT
        run = lane.give_up_run()
        start, *states = (self._compiled.decoded(self._native.unpack(words)) for _, words in run)
        taken = (self._alternatives[number] for number, _ in run[1:])
        return Beginning(start, tuple(zip(taken, states, strict=True)))

    def _best_code(self) -> NativeSpec:
        if self._build is not None and self._build.done():
            self._native = self._build.finish()
            self._build = next_build(self._native) if self._native.level < FAST else None
        return self._native


def _number(alternative: Alternative) -> int:
    return alternative.part + alternative.case * f.CASES
