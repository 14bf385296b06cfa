"""Lets the plain engine begin, and switches to compiled code if the search turns out long."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace

from quorate.checkers.result import PYTHON, SWARM, CheckResult, SecondOpinion
from quorate.checkers.specs.cpython.search import CPythonStateSearch
from quorate.checkers.specs.translated.cache import NoTranslations, TranslationFiles
from quorate.checkers.specs.translated.pilot import Pilot
from quorate.language.base.diagnostics import Code, CompilerObstacle, Diagnostic, SpecErrors
from quorate.language.instance import Instance
from quorate.language.machine import MachineState
from quorate.language.translated import TranslatableInstance, TranslatedInstance
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.files import from_here
from quorate.support.limits import Deadline

from ...catalog.model import Model
from ...catalog.settings import CheckSettings
from ...observer import doing, progress_meter
from ..engines import EXPLORE, OF_STORES, CheckLimits, answer, in_place_of


def always_compiles() -> bool:
    """True if the environment asks for compiled code even in a small search."""
    given = os.environ.get("QUORATE_COMPILE") or "auto"
    if given not in ("auto", "always"):
        raise UsageError(f"QUORATE_COMPILE is {given!r}; allowed: auto, always")
    return given == "always"


class _PilotEnds(Exception):
    """The search goes on in compiled code."""


@dataclass
class OutlineCheck:
    """The check of an instance that `is_translatable`."""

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
            NoTranslations() if self.engine == SWARM else TranslationFiles(),
            view=self.engine == EXPLORE,
            fairness=self.engine != SWARM,
            symmetry=self.engine == EXPLORE and bool(self.settings.symmetry),
        )
        self._compiled: TranslatedInstance | None = None
        self._obstacle: CompilerObstacle | None = None
        self._needs_code = list(self.limits.given("cluster", *OF_STORES))
        if self.engine != EXPLORE:
            self._needs_code = [] if self.engine == SWARM else [f"--engine {self.engine}"]

    def result(self) -> CheckResult:
        """Run the engine, or the plain one in its place. Raises UsageError, SpecErrors."""
        is_wanted = always_compiles() or self._needs_code or self.settings.partial_order
        self._compiled = self._translator.remembered()
        if self._compiled is None and (is_wanted or self.engine != EXPLORE):
            self._translate(())
        elif self._compiled is None:
            with suppress(_PilotEnds):
                return self._piloted()
        deadline = Deadline(self.limits.time_limit)
        outcome = self._compiled_result(self._compiled) if self._compiled else None
        if isinstance(outcome, CheckResult):
            return outcome
        self.limits = self.limits.within(deadline)
        return replace(self._plain(), second_opinion=outcome)

    def _piloted(self) -> CheckResult:
        pilot = Pilot(self._translator.expected_seconds, self._end_pilot)
        result = self._plain(pilot)
        pilot.finish()
        return result

    def _compiled_result(self, compiled: TranslatedInstance) -> CheckResult | SecondOpinion | None:
        from .search import CompiledSearch  # A small search needs none of its imports.

        search = CompiledSearch(
            engine=self.engine,
            model=self.model,
            original=self.instance,
            compiled=compiled,
            settings=self.settings,
            limits=self.limits,
            quiet=self.quiet,
        )
        with self._noting_refusals():
            return search.outcome()
        return None

    def _translate(self, states: Collection[MachineState]) -> None:
        with self._noting_refusals(), doing("translating the spec"):
            self._compiled = self._translator.translated(states)

    def _end_pilot(self, states: Collection[MachineState]) -> None:
        from quorate.checkers.specs.explorer.jit.kernel_code import build_ahead  # It loads LLVM.

        build_ahead()
        self._translate(states)
        if self._compiled is not None:
            raise _PilotEnds

    @contextmanager
    def _noting_refusals(self) -> Iterator[None]:
        """End a block that cannot compile the spec. Raises UsageError if that is needed."""
        try:
            yield
            return
        except SpecErrors as errors:
            error = errors.diagnostics[0]
        except (UsageError, OSError, MemoryError):
            raise
        except Exception as failure:
            if always_compiles():
                raise
            error = Diagnostic(Code.SUBSET, f"the compiler has failed: {failure!r:.200}", None)
        place = plain(from_here(f"{error.span.file}:{error.span.line}")) if error.span else ""
        message = plain(" ".join(error.message.split()))
        self._obstacle = CompilerObstacle(place, error.code.value, message, error.advice)
        if self._needs_code:
            advice = f"Leave it out, or change what is not compiled: {self._obstacle}"
            raise UsageError(f"{self._needs_code[0]} needs a compiled spec. {advice}")
        progress_meter(quiet=self.quiet).tell(f"note: {self._not_compiled()}")

    def _not_compiled(self) -> str:
        slower = f"{self.instance.interpreter} runs the spec, many times slower"
        return f"not compiled: {self._obstacle}; {slower}"

    def _plain(self, watch: Callable[[CPythonStateSearch], None] | None = None) -> CheckResult:
        limits = in_place_of(self.engine, self.limits)
        result = answer(
            PYTHON, self.model, self.instance, self.settings, limits, quiet=self.quiet, watch=watch
        )
        if self._obstacle is None:
            return result
        return replace(
            result, not_compiled=self._not_compiled(), compiler_obstacles=(self._obstacle,)
        )
