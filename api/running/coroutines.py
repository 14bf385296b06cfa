"""Gives the author's coroutines the last word in the check of a spec with processes."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import TypeVar

from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import (
    PYTHON,
    CheckResult,
)
from quorate.checkers.specs.second_opinion.budgets import budget
from quorate.checkers.specs.second_opinion.direct_calls import unproved
from quorate.checkers.specs.second_opinion.processes import BackgroundCoroutineCheck, variant_after
from quorate.language.declare.processes import CURSOR, UNWINDING, variables_of
from quorate.language.instance import Instance
from quorate.traces.trace import TraceMeta

from ..catalog.model import Model
from ..catalog.registry import with_class
from ..catalog.settings import CheckSettings
from .engines import EXPLORE, PROVE, CheckLimits, in_place_of
from .instances import runnable
from .second_opinion import decided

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
    with BackgroundCoroutineCheck(instance, seconds) as coroutines:
        instance, result = run()
        if result.is_cancelled:
            return instance, result
        variant = variant_after(instance, result, seconds)
        if variant is None:
            return instance, coroutines.held_against(result)
    model = _variant_like(model, variant)
    limits = in_place_of(engine, limits)
    other, own = decided_with_coroutines(PYTHON, model, variant, settings, limits, quiet=quiet)
    cross_check = result.compilation.second_opinion
    if cross_check and cross_check.store:  # It names the copy that would help.
        compilation = replace(own.compilation, second_opinion=cross_check)
        own = replace(own, compilation=compilation)
    if engine == PROVE:
        own = unproved(own)
    return other, own


def unwound(
    model: Model, instance: Instance, result: CheckResult, seconds: float = 1
) -> Instance | None:
    """The variant that goes on past a failing step of a process. See `variant_after`."""
    return variant_after(instance, result, seconds) if model.processes.tables else None


def as_checked(model: Model, settings: CheckSettings, seconds: float) -> tuple[Model, CheckResult]:
    """The model, or the variant that a check of some seconds goes on with, and that result."""
    bare = replace(settings, properties=(), deadlock=False)
    limits = CheckLimits(time_limit=seconds)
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
    recorded = {name for table in meta.processes for name in table.variables}
    if not (recorded and has_variant(model)):
        return model
    missing = recorded - variables_of(model.flawed)
    if not missing:
        return model
    for cursors in (False, True):
        variant = _unwinding(model, cursors=cursors)
        if missing <= variables_of(variant.flawed):
            return variant
    return model


def has_variant(model: Model) -> bool:
    """True if a process has a `finally`, or a loop that may meet a change it cannot follow."""
    expansion = model.processes
    return (expansion.has_finally or expansion.has_limits) and not hasattr(model.spec, UNWINDING)


def _variant_like(model: Model, instance: Instance) -> Model:
    if not hasattr(instance.spec, UNWINDING):
        return model
    return _unwinding(model, cursors=hasattr(instance.spec, CURSOR))


def _unwinding(model: Model, *, cursors: bool = False) -> Model:
    from quorate.language.process.unwinding import unwinding

    return with_class(model, unwinding(model.spec, cursors=cursors))
