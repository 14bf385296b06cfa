"""Gives CPython the last word in a check: it runs what is not compiled, and confirms the rest."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from ...checkers.errors import CheckpointOfOtherCode, InternalDisagreement
from ...checkers.result import PYTHON, CheckResult, PropertyVerdict, SecondOpinion, Verdict
from ...checkers.specs.second_opinion.aliasing import may_differ, proof_and_store, store_that_ran
from ...checkers.specs.second_opinion.background import BackgroundCrossCheck
from ...language.base.diagnostics import Code, SpecErrors
from ...language.instance import Instance
from ...language.outline import SLOWER
from ...support.errors import UsageError
from ...support.omissions import Omission, OmissionKind
from ...traces.trace import Trace, stored
from ..catalog.locations import located
from ..catalog.registry import Model
from ..catalog.settings import CheckSettings
from ..observer import (
    current_observer,
    doing,
    progress_meter,
)
from .confirming import budget
from .engines import EXPLORE, OF_STORES, PROVE, CheckLimits, answer
from .instances import runnable, under_python

_BEYOND = 5
"""Times the budget of a second opinion that CPython gets where compiled code has no room."""
_UNASKED = 60.0
"""Seconds of the plain engine in place of an engine that does not have to visit all states."""

_Run = Callable[[Instance], CheckResult]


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
    python = partial(under_python, model, settings.parameters, settings.flaws)
    if not instance.compiled:
        if engine == EXPLORE and (given := list(limits.given("cluster", *OF_STORES))):
            advice = f"Leave it out, or change what is {instance.refusal}"
            raise UsageError(f"{given[0]} needs a compiled spec. {advice}")
        return instance, answer(PYTHON, model, instance, settings, limits, quiet=quiet)
    if limits.against is not None:  # The verdict is about code.
        return instance, answer(engine, model, instance, settings, limits, quiet=quiet)
    result, store, is_watched, allowed = None, "", False, budget(limits.confirm)

    def run(one: Instance, within: CheckLimits = limits) -> CheckResult:
        within = replace(within, shortest_runs=allowed if allowed < math.inf else 0)
        return answer(engine, model, one, settings, within, quiet=quiet)

    with BackgroundCrossCheck(instance, python, settings.properties, allowed) as asking:
        try:
            result, store, is_watched = _searched(engine, instance, run, allowed)
        except SpecErrors as errors:  # Some limits show only in native code.
            if engine != EXPLORE or errors.diagnostics[0].code is not Code.SIZE:
                raise
            return decided(engine, model, python(refused=errors), settings, limits, quiet=quiet)
        except InternalDisagreement:
            if not (opinion := asking.opinion()).difference:
                raise
        else:
            if result.interrupted and not store:
                return instance, result
            if store and allowed and not quiet:
                progress_meter().tell(f"note: CPython decides, since {store}")
            if not quiet:
                current_observer().idle()
            with doing("asking CPython for a second opinion"):
                opinion = asking.opinion(None if store else result)
    # Copies make no difference in any state, or the user vouches for that.
    if store and (opinion.whole or not allowed) and engine != PROVE:
        in_memory = replace(limits, checkpoint=None, checkpoint_every=None, resume=None)
        result, store = run(instance, in_memory), ""
    if store:
        result, opinion = None, replace(opinion, store=store, obstacle="", unconfirmed=())
    elif is_watched and result is not None and (engine != PROVE or result.verdict is Verdict.HOLDS):
        opinion = replace(opinion, unconfirmed=())
    if result is not None and not opinion.difference:
        result = replace(result, second_opinion=opinion, shortest_runs=())
        seconds = _BEYOND * allowed
        if not (engine == EXPLORE and result.at_capacity and seconds):
            return instance, result
        limits = replace(limits, time_limit=min(seconds, limits.time_limit or seconds))
        other, own = decided(PYTHON, model, python(), settings, limits, quiet=quiet)
        if own.verdict is Verdict.INCONCLUSIVE:
            return instance, result
        return other, replace(own, not_compiled=f"not compiled: {result.stopped_by}; {SLOWER}")
    limits = in_place_of(engine, limits)
    other, own = decided(PYTHON, model, python(), settings, limits, quiet=quiet)
    if result is not None and result.verdict is own.verdict is Verdict.ERROR:
        return instance, replace(result, second_opinion=SecondOpinion(opinion.states, failed=True))
    return other, replace(unproved(own) if engine == PROVE else own, second_opinion=opinion)


def in_place_of(engine: str, limits: CheckLimits) -> CheckLimits:
    """The limits of the plain engine when it takes over from another."""
    seconds = limits.time_limit or (None if engine in (EXPLORE, PYTHON) else _UNASKED)
    return replace(limits, time_limit=seconds)


def unproved(own: CheckResult) -> CheckResult:
    """CPython's result for one size, in place of a proof for all."""
    if own.verdict is not Verdict.HOLDS:
        return own
    unproved = dict.fromkeys(own.properties, PropertyVerdict.INCONCLUSIVE)
    reason = "nothing is proved, which needs the spec compiled; it holds in this size"
    return replace(own, verdict=Verdict.INCONCLUSIVE, reason=reason, properties=unproved)


def _watching(instance: Instance, run: _Run) -> tuple[CheckResult, str]:
    """An engine's result, and the unsafe store that has ended its search, if one has."""
    if not may_differ(instance):
        return run(instance), ""
    watched = instance.watched()
    result = run(watched)
    instance.take_capacities(watched.capacities)
    return result, store_that_ran(watched, result)


def _short_search(instance: Instance, seconds: float) -> tuple[CheckResult, str]:
    """A search for an unsafe store that runs, for `_BEYOND` times some seconds."""
    from ...checkers.specs.explorer import explore

    search = partial(explore, properties=(), workers=1, time_limit=_BEYOND * seconds)
    return _watching(instance, search)


def _searched(
    engine: str, instance: Instance, run: _Run, seconds: float
) -> tuple[CheckResult, str, bool]:
    """An engine's result, an unsafe store that runs, and whether the whole search was watched."""
    try:
        if not seconds:
            return run(instance), "", False
        return *(proof_and_store if engine == PROVE else _watching)(instance, run), True
    except CheckpointOfOtherCode:  # The saved search may differ from this one only in its traps.
        if not may_differ(instance):
            raise
    if not seconds:
        return *_watching(instance, run), False
    result = run(instance)
    return result, "" if result.interrupted else _short_search(instance, seconds)[1], False


def _compared(instance: Instance, python: Callable[[], Instance]) -> SecondOpinion:
    """The second opinion outside a check. A short search tells if an unsafe store runs."""
    with BackgroundCrossCheck(instance, python, (), budget()) as asking:
        opinion = asking.opinion()
        if not (opinion.unconfirmed and budget()):
            return opinion
        try:
            result, store = _short_search(instance, budget())
        except SpecErrors:  # Steps that a log names may have too many arguments to search.
            return opinion
        if result.ended().verdict is Verdict.HOLDS:
            abstract = tuple(one for one in opinion.unconfirmed if "." in one)
            return replace(opinion, unconfirmed=abstract)
        runs = [one.trace for one in result.violations if one.trace and store]
        difference = asking.beyond(runs[0]).difference if runs else ""
        return replace(opinion, store=store, difference=difference)


def require_same(
    model: Model, instance: Instance, is_unaffected: Callable[[], bool] = lambda: False
) -> tuple[Omission, ...]:
    """Raise UsageError if CPython differs from a compiled instance; return the doubts that stay.

    An unsafe store that is seen to run is a doubt, unless CPython has compared all states, or the
    one run that the command is about `is_unaffected`.
    """
    if not may_differ(instance):
        return ()
    python = partial(under_python, model, stored(instance.parameters), instance.flaws)
    opinion = _compared(instance, python)
    if opinion.difference:
        needs = "this command needs the spec compiled, and compiled code differs from CPython"
        raise UsageError(f"{needs}: {opinion.difference}")
    if opinion.store:
        return () if is_unaffected() else (OmissionKind.UNSAFE_STORE.of(opinion.store),)
    return located(model, opinion.doubts())


def doubts_along(model: Model, instance: Instance, trace: Trace) -> list[Omission]:
    """The doubts that CPython has a run. States alone do not tell which objects are shared."""
    shared = may_differ(instance) if instance.compiled else []
    if not (shared and budget()):
        return OmissionKind.SHARED_OBJECT.each(shared)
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
    if not instance.compiled:
        return instance, SecondOpinion()
    python = partial(under_python, model, settings.parameters, settings.flaws)
    opinion = _compared(instance, python)
    if opinion.difference or opinion.store:
        return python(), replace(opinion, obstacle="", unconfirmed=())
    return instance, opinion


def remarks_on(instance: Instance, opinion: SecondOpinion) -> list[str]:
    """The lines that say why an instance from `confirmed_instance` is not compiled."""
    if opinion.difference or opinion.store:
        return [opinion.summary]
    return [] if instance.compiled else [instance.not_compiled]
