"""Takes long simulations in compiled code, and hands the plain engine each run that it cannot pass.

Such a run ends at a violation, an error, an effect, or a value that does not fit the guessed types.
The plain engine repeats it and goes on from there, so compiled code never decides or skips a step.
Counts, and never the clock, say when to translate, so a seed gives the same runs on any machine.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Generator, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.machine import MachineState, MachineStep
from quorate.language.translated import Translator
from quorate.language.values.labels import Trap
from quorate.support.limits import limited_overall

from ..cpython.uniform_runs import Beginning, UniformRuns

if TYPE_CHECKING:
    from .lanes import Lanes

FIRST_STATES = 10_000
"""The states that the plain engine generates first. Each later translation waits for more."""
_PATIENCE = 2  # times as many as before
_WORTHWHILE = 10  # times the runs so far, which a plan has to have
_SPEEDUP = 50  # A smaller share of the states costs the plain engine little of the time.
_LEAST_TIME = 3  # times that of a translation
_FEW_RUNS = 100  # that print or fail, and say nothing of their share yet
_MOST_TRANSLATIONS = 8
_DEEPEST = 100_000  # steps of a run, all of whose states are kept


@dataclass(eq=False)
class CompiledSimulation:
    """Supplies the `beginnings` of some runs. `on_loss` hears why they are not compiled."""

    runs: UniformRuns
    translator: Translator
    workers: int
    on_loss: Callable[[str], None]
    _seen: list[MachineState] = field(default_factory=list, init=False)
    """The states that the plain engine has generated since the last translation."""

    def beginnings(self, starts: Sequence[MachineState]) -> Generator[Beginning]:
        """The runs for the plain engine. All others are only added to its counts."""
        runs = self.runs
        drawn = runs.drawn_beginnings(starts)
        runs.on_judged = self._note
        yield from itertools.takewhile(lambda _: len(self._seen) < FIRST_STATES, drawn)
        if self._pays():
            self._seen += starts
            if obstacle := (yield from self._compiled(starts)):
                self.on_loss(obstacle)
        runs.on_judged = lambda _: None
        yield from drawn

    def _note(self, steps: Sequence[MachineStep]) -> None:
        self._seen += (target for _, target in steps if not isinstance(target, Trap))

    def _pays(self) -> bool:
        runs = self.runs
        count = runs.plan.count
        if count is not None and count < _WORTHWHILE * max(1, runs.runs):
            return False
        seconds = runs.limits.seconds
        return seconds is None or seconds > _LEAST_TIME * self.translator.expected_seconds()

    def _compiled(self, starts: Sequence[MachineState]) -> Generator[Beginning, None, str]:
        """Return what keeps compiled code from taking all runs, if anything does."""
        runs = self.runs
        if any(claim.kind.of_runs for claim in runs.claims):
            return "each run is judged for progress"
        if runs.plan.depth is None or runs.plan.depth > _DEEPEST:
            return f"a run may have more than {_DEEPEST:,} steps"
        unavoidable = 0
        for translations in range(1, _MOST_TRANSLATIONS + 1):
            try:
                lanes = self._lanes(starts)
            except SpecErrors as errors:
                return errors.diagnostics[0].message
            patience = FIRST_STATES * self.translator.expected_seconds() * _PATIENCE**translations
            before = runs.generated
            with closing(lanes.beginnings(self.workers)) as handed:
                for beginning in handed:
                    count = len(self._seen)
                    yield beginning
                    if not lanes.may_lack_room:
                        del self._seen[count:]
                        unavoidable += 1
                    if unavoidable > max(_FEW_RUNS, runs.runs / 2):
                        return "most runs print or fail"
                    if runs.has_strayed:
                        return "the translation differs from the evaluator"
                    if len(self._seen) > max(patience, (runs.generated - before) / _SPEEDUP):
                        break
                else:
                    return ""
        return "values keep outgrowing the inferred types"

    def _lanes(self, starts: Sequence[MachineState]) -> Lanes:
        from .lanes import Lanes  # It loads LLVM.

        runs = self.runs
        with limited_overall(runs.limits.seconds, runs.deadline.elapsed):
            compiled = self.translator.for_runs(self._seen)
            self._seen.clear()
            return Lanes(runs, compiled, starts)
