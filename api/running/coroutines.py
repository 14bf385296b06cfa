"""Gives the author's coroutines the last word in the check of a spec with processes."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import TypeVar

from ...checkers.errors import SpecProblem
from ...checkers.result import (
    PYTHON,
    CheckResult,
    CoroutineOpinion,
    PropertyVerdict,
    Violation,
    conclusion,
)
from ...checkers.specs.second_opinion.background import awaited
from ...language.base.failures import UNFOLLOWED_WORDS
from ...language.declare.processes import CURSOR, UNWINDING, expansion_of, variables_of
from ...language.instance import Instance
from ...language.outline import SpecOutline
from ...support.omissions import OmissionKind
from ...support.processes import BackgroundTask
from ...traces.trace import Setting, TraceMeta, stored
from ..catalog.registry import Model
from ..catalog.settings import CheckSettings
from .confirming import budget
from .engines import EXPLORE, PROVE, CheckLimits
from .instances import runnable, under_python
from .second_opinion import decided, in_place_of, unproved

_RECHECK = 60.0
"""Seconds for the check that tells if a failing step of another command is a real one."""

R = TypeVar("R")


def decided_with_coroutines(
    engine: str,
    model: Model,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    *,
    quiet: bool,
) -> tuple[Instance, CheckResult]:
    """Run an engine as `decided` does, and step the real coroutines beside it."""
    run = partial(decided, engine, model, instance, settings, limits, quiet=quiet)
    if not instance.processes or limits.against is not None:
        return run()
    seconds = budget(limits.confirm)
    compared = partial(_compared, model, settings.parameters, settings.flaws)
    with contextlib.ExitStack() as stack:
        search = BackgroundTask(partial(compared, seconds)) if seconds else None
        stack.callback(search.close if search else bool)
        instance, result = run()
        if result.interrupted:
            return instance, result
        if not (variant := unwound(model, instance, result, seconds)):
            result = _open_if_unfollowed(result)
            if not search:
                return instance, result
            shown = [one for one in result.violations if _is_run_of(one, instance)]
            tasks = [BackgroundTask(partial(compared, one)) for one in shown]
            return instance, _held_against(
                result, [awaited(one, seconds, CoroutineOpinion) for one in tasks or [search]]
            )
    model = _variant_like(model, variant)
    limits = in_place_of(engine, limits)
    other, own = decided_with_coroutines(PYTHON, model, variant, settings, limits, quiet=quiet)
    if result.second_opinion and result.second_opinion.store:  # It names the copy that would help.
        own = replace(own, second_opinion=result.second_opinion)
    return other, unproved(own) if engine == PROVE else own


def _open_if_unfollowed(result: CheckResult) -> CheckResult:
    """A change that a loop cannot follow is a limit of the translation, and no error."""
    limits = [one for one in result.violations if UNFOLLOWED_WORDS in one.message]
    if not limits:
        return result
    rest = tuple(one for one in result.violations if one not in limits)
    failed = {one.property for one in rest}
    known = {name: one for name, one in result.properties.items() if name in failed}
    properties = dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE) | known
    result = replace(result.stopped(limits[0].message), properties=properties, violations=rest)
    verdict, reason = conclusion(rest, result.reason)
    return replace(result, verdict=verdict, reason=reason)


def unwound(
    model: Model, instance: Instance, result: CheckResult, seconds: float = 1
) -> Instance | None:
    """The variant of an instance that goes on where a result has a step of a process fail.

    Its exception may lead into a `finally`, or its loop may need to keep the iterator.
    """
    about = stored(instance.parameters), instance.flaws
    ends = {UNFOLLOWED_WORDS in one.message for one in result.violations if one.kind != "sometimes"}
    if ends == {True} and not hasattr(instance.spec, CURSOR):
        return under_python(_unwinding(model, cursors=True), *about)
    if not expansion_of(model.flawed).has_finally or hasattr(instance.spec, UNWINDING):
        return None
    failures = (one for one in result.violations if _fails(one) and _is_run_of(one, instance))
    tasks = (BackgroundTask(partial(_compared, model, *about, one)) for one in failures)
    differs = any(awaited(one, seconds, CoroutineOpinion).difference for one in tasks)
    return under_python(_unwinding(model), *about) if differs else None


def as_checked(model: Model, settings: CheckSettings, seconds: float) -> tuple[Model, CheckResult]:
    """The model, or the variant that a check of some seconds goes on with, and that result."""
    bare, limits = replace(settings, properties=(), deadlock=False), CheckLimits(time_limit=seconds)
    instance = runnable(model, settings.parameters, settings.flaws)
    instance, result = decided_with_coroutines(EXPLORE, model, instance, bare, limits, quiet=True)
    return _variant_like(model, instance), result


def past_finally(model: Model, settings: CheckSettings, work: Callable[[Model], R]) -> R:
    """Do work that a failing step ends, and again with the variant if a check sees none fail."""
    try:
        return work(model)
    except SpecProblem:
        if not has_variant(model):
            raise
        variant, result = as_checked(model, settings, _RECHECK)
        if result.violations or variant is model:
            raise
    return work(variant)


def model_of_trace(model: Model, meta: TraceMeta) -> Model:
    """The model or, for a run that only a variant of it has, that variant."""
    more = {name for table in meta.processes for name in table.variables}
    if more and has_variant(model) and (more := more - variables_of(model.flawed)):
        variants = (_unwinding(model, cursors=one) for one in (False, True))
        return next((one for one in variants if more <= variables_of(one.flawed)), model)
    return model


def has_variant(model: Model) -> bool:
    """True if a process has a `finally`, or a loop that may meet a change it cannot follow."""
    expansion = expansion_of(model.flawed)
    return (expansion.has_finally or expansion.has_limits) and not hasattr(model.spec, UNWINDING)


def _variant_like(model: Model, instance: Instance) -> Model:
    is_variant = hasattr(instance.spec, UNWINDING)
    return _unwinding(model, cursors=hasattr(instance.spec, CURSOR)) if is_variant else model


def _unwinding(model: Model, *, cursors: bool = False) -> Model:
    from ...language.process.unwinding import unwinding

    return replace(model, spec=unwinding(model.spec, cursors=cursors))


def _is_run_of(violation: Violation, instance: Instance) -> bool:
    if violation.trace is None or violation.kind == "inductive":
        return False
    return violation.trace.meta.parameters == stored(instance.parameters)


def _fails(violation: Violation) -> bool:
    return violation.kind in ("assertion", "bounds")


def _compared(
    model: Model, parameters: Mapping[str, Setting], flaws: tuple[str, ...], what: float | Violation
) -> CoroutineOpinion:
    """Compare along a counterexample, or for some seconds."""
    from ...checkers.specs.second_opinion.coroutines import CoroutineCrossCheck

    outline = under_python(model, parameters, flaws).ir
    assert isinstance(outline, SpecOutline)
    check = CoroutineCrossCheck(outline.semantics.machine)
    if not isinstance(what, Violation):
        return check.searched(what)
    assert what.trace is not None
    return check.followed(what.trace, fails=_fails(what))


def _held_against(result: CheckResult, opinions: list[CoroutineOpinion]) -> CheckResult:
    opinion = next((one for one in opinions if one.difference or one.obstacle), opinions[0])
    result = replace(result, coroutines=opinion)
    if opinion.obstacle:
        return result.omitting(OmissionKind.UNCONFIRMED.of(opinion.summary))
    if not opinion.difference:
        return result
    open_ = dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE)
    return replace(result.stopped(opinion.summary), properties=open_, violations=())
