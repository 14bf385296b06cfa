"""Lets the plain engine begin, and adds compiled code if the search turns out long."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from functools import partial

from quorate.checkers.result import SWARM, CheckResult, SecondOpinion
from quorate.checkers.specs.translated.printing import MergedLines, Write
from quorate.language.base.diagnostics import Code, CompilerObstacle, Diagnostic, SpecErrors
from quorate.language.instance import Instance
from quorate.language.machine import MachineState
from quorate.language.outline import SpecOutline
from quorate.language.translated import TranslatableInstance, TranslatedInstance
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.files import from_here
from quorate.support.limits import Deadline
from quorate.support.system import usable_cores

from ...catalog.model import Model
from ...catalog.settings import CheckSettings
from ...observer import ProgressMeter, doing, progress_meter
from ..engines import EXPLORE, OF_STORES, SOLVERS, CheckLimits, in_place_of, plain_answer
from .race import LongSearch, Outcome, Race, Watch

_BUSY_CORES = 2  # with the plain engine and the translation


def always_compiles() -> bool:
    """True if the environment asks for compiled code even in a small search."""
    given = os.environ.get("QUORATE_COMPILE") or "auto"
    if given not in ("auto", "always"):
        raise UsageError(f"QUORATE_COMPILE is {given!r}; allowed: auto, always")
    return given == "always"


@dataclass
class OutlineCheck:
    """The check of an instance that `is_translatable`.

    Only the engine `explore` uses a module's `SYMMETRY` and `VIEW`. The solvers are refused if the
    module cannot be compiled, whereas `swarm` then runs in the evaluator. `swarm` judges only the
    forms of liveness that need no automaton, and only in a compiled module without fairness.
    """

    engine: str
    model: Model
    instance: Instance
    settings: CheckSettings
    limits: CheckLimits
    quiet: bool

    def __post_init__(self) -> None:
        assert isinstance(self.instance, TranslatableInstance)
        self._translator = self.instance.translator(
            self.settings.properties,
            remembers=self.engine not in (SWARM, *SOLVERS),
            view=self.engine == EXPLORE,
            fairness=self.engine != SWARM,
            automata=self.engine == EXPLORE,
            symmetry=self.engine == EXPLORE and bool(self.settings.symmetry),
        )
        assert isinstance(self.instance.ir, SpecOutline)
        self._printer = self.instance.ir.semantics.machine.hooks.printer
        self._lines = MergedLines(self._printer.write)
        self._opinion: SecondOpinion | None = None
        self._obstacle: CompilerObstacle | None = None
        self._needs_code = list(self.limits.given("cluster", *OF_STORES))
        if self.engine != EXPLORE:
            self._needs_code = [] if self.engine == SWARM else [f"--engine {self.engine}"]

    def result(self) -> CheckResult:
        """Run the engine, or the plain one in its place. Raises UsageError, SpecErrors."""
        is_wanted = always_compiles() or self._needs_code or self.settings.partial_order
        deadline = Deadline(self.limits.time_limit)
        states = ()
        if self.engine == EXPLORE and not is_wanted:
            with progress_meter(quiet=self.quiet) as meter:
                on_loss = partial(self._note_loss, meter)
                race = Race(
                    self._translator, self._compiled, self._lines, on_loss, self.limits, meter
                )
                try:
                    return self._explained(race.result(partial(self._plain, meter)))
                except LongSearch as long:
                    (states,) = long.args
        outcome = self._compiled(states)
        if isinstance(outcome, CheckResult):
            return outcome
        self.limits = self.limits.within(deadline)
        with progress_meter(quiet=self.quiet) as meter:
            self._note_loss(meter, outcome)
            return self._explained(self._plain(meter))

    def _compiled(
        self,
        states: Collection[MachineState] | None,
        on_translated: Callable[[], None] = lambda: None,
        on_searched: Callable[[Outcome], None] = lambda _: None,
        on_line: Write | None = None,
    ) -> Outcome:
        """Translate for some states, and run the engine."""
        from .fork import failure_text

        try:
            with self._printer.redirected(None):
                with doing("translating the spec"):
                    compiled = self._translator.remembered() or self._translated(states)
                on_translated()
                from .search import CompiledSearch  # A small search needs none of its imports.

                return CompiledSearch(
                    engine=self.engine,
                    model=self.model,
                    original=self.instance,
                    compiled=compiled,
                    settings=self.settings,
                    limits=self.limits,
                    quiet=self.quiet,
                    on_searched=on_searched,
                    on_line=on_line or self._lines.of_search(),
                ).outcome()
        except SpecErrors as errors:
            return _obstacle_of(errors.diagnostics[0])
        except (UsageError, OSError):
            raise
        except Exception as failure:
            if always_compiles() and not isinstance(failure, MemoryError):
                raise
            return _obstacle_of(Diagnostic(Code.SUBSET, failure_text(failure), None))

    def _translated(self, states: Collection[MachineState] | None) -> TranslatedInstance:
        if self.engine in SOLVERS:
            return self._translator.for_solvers()
        if states and usable_cores() > _BUSY_CORES:
            from quorate.checkers.specs.explorer.jit.kernel_code import (
                build_ahead,  # It loads LLVM.
            )

            build_ahead()
        return self._translator.translated(states)

    def _note_loss(self, meter: ProgressMeter, outcome: Outcome) -> None:
        """Keep the reason why the plain engine decides. Raises UsageError if it cannot."""
        if isinstance(outcome, SecondOpinion):
            self._opinion = outcome
        if not isinstance(outcome, CompilerObstacle):
            return
        self._obstacle = outcome
        if self._needs_code:
            advice = f"Leave it out, or change what is not compiled: {outcome}"
            raise UsageError(f"{self._needs_code[0]} needs a compiled spec. {advice}")
        meter.tell(f"note: {self._not_compiled()}")

    def _not_compiled(self) -> str:
        slower = f"{self.instance.interpreter} runs the spec, many times slower"
        return f"not compiled: {self._obstacle}; {slower}"

    def _plain(self, meter: ProgressMeter, watch: Watch | None = None) -> CheckResult:
        limits = in_place_of(self.engine, self.limits)
        with self._printer.redirected(self._lines.of_search()):
            return plain_answer(self.model, self.instance, self.settings, limits, meter, watch)

    def _explained(self, result: CheckResult) -> CheckResult:
        """A result of the plain engine with the reason why it has decided."""
        if result.engine == EXPLORE:
            return result
        details = replace(result.compilation, second_opinion=self._opinion)
        if self._obstacle is not None:
            details = replace(details, refusal=self._not_compiled(), obstacles=(self._obstacle,))
        return replace(result, compilation=details)


def _obstacle_of(error: Diagnostic) -> CompilerObstacle:
    place = plain(from_here(f"{error.span.file}:{error.span.line}")) if error.span else ""
    message = plain(" ".join(error.message.split()))
    return CompilerObstacle(place, error.code.value, message, error.advice)
