"""Gives CPython the last word in a check: it runs what is not compiled, and confirms the rest."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple

from quorate.checkers.errors import CheckpointOfOtherCode, InternalDisagreement
from quorate.checkers.result import PYTHON, SWARM, CheckResult, SecondOpinion, Verdict
from quorate.checkers.specs.confirmed_instances import (
    confirmed_or_uncompiled,
    opinion_on,
    search_for_store,
)
from quorate.checkers.specs.second_opinion.aliasing import (
    may_differ,
    proof_and_store,
    result_and_store,
)
from quorate.checkers.specs.second_opinion.background import BackgroundCrossCheck
from quorate.checkers.specs.second_opinion.budgets import SHORT_SEARCH, budget
from quorate.checkers.specs.second_opinion.direct_calls import unproved
from quorate.language.base.diagnostics import Code, SpecErrors
from quorate.language.evaluation.traps import PAIR_ORDER
from quorate.language.instance import Instance
from quorate.language.obstacles import obstacles_of
from quorate.language.outline import SLOWER
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.traces.trace import Trace, stored

from ..catalog.locations import located
from ..catalog.model import Model
from ..catalog.settings import CheckSettings
from ..observer import (
    current_observer,
    doing,
    progress_meter,
)
from .engines import EXPLORE, OF_STORES, PROVE, CheckLimits, answer, in_place_of
from .instances import runnable, under_python


def decided(
    engine: str,
    model: Model,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    *,
    quiet: bool,
) -> tuple[Instance, CheckResult]:
    """Run an engine. Return the result, and the instance that its traces belong to.

    Raises UsageError, SpecErrors.
    """
    if instance.is_translatable and engine != PYTHON and limits.against is None:
        from .translated.choice import OutlineCheck

        return instance, OutlineCheck(engine, model, instance, settings, limits, quiet).result()
    if not instance.compiled:
        if engine == EXPLORE and (given := list(limits.given("cluster", *OF_STORES))):
            advice = f"Leave it out, or change what is {instance.refusal}"
            raise UsageError(f"{given[0]} needs a compiled spec. {advice}")
        obstacles = obstacles_of(instance)
        result = answer(PYTHON, model, instance, settings, limits, quiet=quiet, obstacles=obstacles)
        return instance, result
    if limits.against is not None:  # The verdict is about code.
        return instance, answer(engine, model, instance, settings, limits, quiet=quiet)
    check = _CompiledCheck(
        engine=engine,
        model=model,
        instance=instance,
        settings=settings,
        limits=limits,
        quiet=quiet,
        seconds=budget(limits.confirm),
    )
    return check.decided()


def _doubtful_order(result: CheckResult) -> Trap | None:
    """The trap at which compiled code has given up, if only CPython can try all orders there."""
    traps = (violation.trap() for violation in result.violations)
    return next((trap for trap in traps if trap and trap.subject == PAIR_ORDER), None)


class _Search(NamedTuple):
    """An engine's result, an unsafe store that runs, and whether the whole search was watched."""

    result: CheckResult
    store: str = ""
    is_watched: bool = False


@dataclass(frozen=True)
class _CompiledCheck:
    """The check of a compiled instance. `seconds` is the budget of the second opinion."""

    engine: str
    model: Model
    instance: Instance
    settings: CheckSettings
    limits: CheckLimits
    quiet: bool
    seconds: float

    def decided(self) -> tuple[Instance, CheckResult]:
        """Search with the comparison beside it, and choose whose result counts."""
        properties = self.settings.properties
        with BackgroundCrossCheck(self.instance, self._python, properties, self.seconds) as asking:
            try:
                search = self._search()
            except SpecErrors as errors:  # Some limits show only in native code.
                if (
                    self.engine not in (EXPLORE, SWARM)
                    or errors.diagnostics[0].code is not Code.SIZE
                ):
                    raise
                return self._plain_search(self.engine, self.limits, refused=errors)
            except InternalDisagreement:
                opinion = asking.opinion()
                if not opinion.difference:
                    raise
                return self._overruled(None, opinion)
            if search.result.is_cancelled and not search.store:
                return self.instance, search.result
            opinion = self._await_opinion(asking, search)
        return self._weigh(search, opinion)

    def _python(self, refused: SpecErrors | None = None) -> Instance:
        settings = self.settings
        return under_python(self.model, settings.parameters, settings.flaws, refused=refused)

    def _run(self, instance: Instance, limits: CheckLimits | None = None) -> CheckResult:
        shortest_runs = self.seconds if self.seconds < math.inf else 0
        limits = replace(limits or self.limits, shortest_runs=shortest_runs)
        return answer(self.engine, self.model, instance, self.settings, limits, quiet=self.quiet)

    def _plain_search(
        self, engine: str, limits: CheckLimits, refused: SpecErrors | None = None
    ) -> tuple[Instance, CheckResult]:
        instance = self._python(refused)
        return decided(engine, self.model, instance, self.settings, limits, quiet=self.quiet)

    def _search(self) -> _Search:
        """Run the engine. It watches for unsafe stores unless the user wants no second opinion."""
        try:
            if not self.seconds:
                return _Search(self._run(self.instance))
            watch = proof_and_store if self.engine == PROVE else result_and_store
            result, store = watch(self.instance, self._run)
            return _Search(result, store, is_watched=True)
        except CheckpointOfOtherCode:
            if not may_differ(self.instance):
                raise
        return self._resume_as_saved()

    def _resume_as_saved(self) -> _Search:
        """Resume a search that may differ from this one only in whether it watches for stores."""
        if not self.seconds:
            result, store = result_and_store(self.instance, self._run)
            return _Search(result, store)
        result = self._run(self.instance)
        if result.is_cancelled:
            return _Search(result)
        _, store = search_for_store(self.instance, self.seconds)
        return _Search(result, store)

    def _await_opinion(self, asking: BackgroundCrossCheck, search: _Search) -> SecondOpinion:
        if not self.quiet:
            if search.store and self.seconds:
                progress_meter().tell(f"note: CPython decides, since {search.store}")
            current_observer().idle()
        with doing("cross-checking with CPython"):
            return asking.opinion(None if search.store else search.result)

    def _weigh(self, search: _Search, opinion: SecondOpinion) -> tuple[Instance, CheckResult]:
        """Keep the engine's result, unless an unsafe store matters or CPython differs."""
        result = search.result
        if search.store:
            # Copies make no difference in any state, or the user vouches for that.
            is_harmless = opinion.whole or not self.seconds
            if self.engine == PROVE or not is_harmless:
                opinion = replace(opinion, store=search.store, obstacle="", unconfirmed=())
                return self._overruled(None, opinion)
            in_memory = replace(self.limits, checkpoint=None, checkpoint_every=None, resume=None)
            result = self._run(self.instance, in_memory)
        if search.is_watched and (self.engine != PROVE or result.verdict is Verdict.HOLDS):
            opinion = replace(opinion, unconfirmed=())
        if opinion.difference:
            return self._overruled(result, opinion)
        compilation = replace(result.compilation, second_opinion=opinion)
        result = replace(
            result, compilation=compilation, search=replace(result.search, shortest_runs=())
        )
        if self.engine in (EXPLORE, SWARM) and (trap := _doubtful_order(result)):
            instance, own = self._plain_search(self.engine, self.limits)
            refusal = f"not compiled: {trap.message}; {SLOWER}"
            compilation = replace(own.compilation, refusal=refusal)
            return instance, replace(own, compilation=compilation)
        if self.engine in (EXPLORE, SWARM) and result.compilation.at_capacity and self.seconds:
            return self._beyond_capacity(result)
        return self.instance, result

    def _beyond_capacity(self, result: CheckResult) -> tuple[Instance, CheckResult]:
        """Give CPython a short search where compiled code has run out of capacity."""
        seconds = min(SHORT_SEARCH * self.seconds, self.limits.time_limit or math.inf)
        instance, own = self._plain_search(PYTHON, replace(self.limits, time_limit=seconds))
        if own.verdict is Verdict.INCONCLUSIVE:
            return self.instance, result
        limit = f"not compiled: {result.stopped_by}; {SLOWER}"
        compilation = replace(own.compilation, refusal=limit)
        return instance, replace(own, compilation=compilation)

    def _overruled(
        self, result: CheckResult | None, opinion: SecondOpinion
    ) -> tuple[Instance, CheckResult]:
        """Let CPython decide. If both meet an error, the engine's report of it stays."""
        instance = self._python()
        limits = in_place_of(self.engine, self.limits)
        stores = obstacles_of(self.instance) if opinion.store else ()
        own = answer(
            PYTHON, self.model, instance, self.settings, limits, quiet=self.quiet, obstacles=stores
        )
        if result is not None and result.verdict is own.verdict is Verdict.ERROR:
            agreement = SecondOpinion(opinion.states, failed=True)
            compilation = replace(result.compilation, second_opinion=agreement)
            return self.instance, replace(result, compilation=compilation)
        if self.engine == PROVE:
            own = unproved(own)
        return instance, replace(own, compilation=replace(own.compilation, second_opinion=opinion))


def require_same(
    model: Model, instance: Instance, is_unaffected: Callable[[], bool] = lambda: False
) -> tuple[Omission, ...]:
    """Raise UsageError if CPython differs from a compiled instance; return the doubts that stay.

    An unsafe store that is seen to run is a doubt, unless CPython has compared all states, or the
    one run that the command is about `is_unaffected`.
    """
    if not may_differ(instance):
        return ()
    opinion = opinion_on(instance)
    if opinion.difference:
        needs = "this command needs the spec compiled, and compiled code differs from CPython"
        raise UsageError(f"{needs}: {opinion.difference}")
    if opinion.store:
        return () if is_unaffected() else (Variant.UNSAFE_STORE.of(opinion.store),)
    return located(model, opinion.doubts())


def doubts_along(model: Model, instance: Instance, trace: Trace) -> list[Omission]:
    """The doubts that CPython has a run. States alone do not tell which objects are shared."""
    shared = may_differ(instance) if instance.compiled else []
    if not (shared and budget()):
        return Variant.SHARED_OBJECT.each(shared)
    python = partial(under_python, model, stored(instance.parameters), instance.flaws)
    opinion = BackgroundCrossCheck(instance, python, (), 0).along([trace])
    why = opinion.difference or opinion.obstacle
    return [OmissionKind.UNCONFIRMED.of("not confirmed by CPython", why)] if why else []


def confirmed_instance(model: Model, settings: CheckSettings) -> tuple[Instance, SecondOpinion]:
    """An instance to compare code with: compiled, unless it cannot be or CPython differs."""
    return confirmed(model, settings, runnable(model, settings.parameters, settings.flaws))


def confirmed(
    model: Model, settings: CheckSettings, instance: Instance
) -> tuple[Instance, SecondOpinion]:
    """The same for an instance that is built already."""
    del model, settings  # The instance has its arguments.
    return confirmed_or_uncompiled(instance)


def remarks_on(instance: Instance, opinion: SecondOpinion) -> list[str]:
    """The lines that say why an instance from `confirmed_instance` is not compiled."""
    if opinion.difference or opinion.store:
        return [opinion.summary]
    return [] if instance.compiled or not instance.not_compiled else [instance.not_compiled]
