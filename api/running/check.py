"""Runs one check: builds the instance, starts the engine and finishes its result."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import replace
from functools import partial
from pathlib import Path

from quorate.checkers.errors import CheckpointOfOtherRelease
from quorate.checkers.result import PYTHON, SWARM, CheckResult
from quorate.checkers.specs.excluded_runs import within_specification, without_excluded_runs
from quorate.checkers.specs.unchecked import with_hidden_witnesses, with_whole_configuration
from quorate.language.base.diagnostics import Code, UnusableSpec
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import Cancelled, Deadline, Stop, lift_overall_limit, overall_limit
from quorate.support.system import peak_memory

from ..catalog.expectations import unmet_counts
from ..catalog.manifest import DEADLOCK, InstanceEntry
from ..catalog.model import Model
from ..catalog.settings import CheckSettings, stored
from ..folders import DEFAULT_TRACE_DIR
from ..observer import notify
from .advice import SpeedupAdvisor
from .coroutines import decided_with_coroutines
from .engines import EXPLORE, CheckLimits
from .follow_ups.symmetry import Decide, with_declared_symmetry
from .instances import build, runnable, under_python
from .results import CheckReport, command_line, finished


def run(
    model: Model,
    settings: CheckSettings,
    *,
    engine: str = EXPLORE,
    limits: CheckLimits,
    trace_dir: Path | None,
    quiet: bool,
    instance: Instance | None = None,
    explains: bool = False,
) -> CheckReport:
    """Build the instance, run the engine and finish the result. Raises UsageError, SpecErrors.

    Pass `instance` if it has already been built from these settings. A check that `explains`
    says why its search has not ended.
    """
    engine = _engine_for(model, engine, limits)
    explains = explains and engine in (EXPLORE, PYTHON)
    limits = replace(limits, at_random=engine == SWARM)
    make = runnable if engine in (model.engines or (EXPLORE, SWARM)) else build
    if engine == PYTHON:
        make = under_python
    overall = overall_limit()
    try:
        instance = instance or make(model, settings.parameters, settings.flaws)
        deadline = Deadline(limits.time_limit)
        advisor = SpeedupAdvisor(
            model, instance, settings, overall.deadline if overall else deadline
        )
        with advisor.attending() if explains else nullcontext():
            instance, result = _decided(engine, model, instance, settings, limits, quiet=quiet)
            lift_overall_limit()
            if explains and result.cut_short and not result.violations:
                result = advisor.explained(result)
    except Cancelled as cancelled:
        if instance is None and (make is under_python or not model.language.compiles_ahead):
            raise
        instance = instance or under_python(model, settings.parameters, settings.flaws)
        deadline = Deadline(0)
        result = _unanswered(engine, model, settings, Stop.of(cancelled))
    _require_start(model, result)
    if engine not in (EXPLORE, PYTHON) and (instance.is_translatable or model.checks_deadlock):
        is_left = settings.deadlock and DEADLOCK not in result.properties
        result = with_whole_configuration(result, deadlock=is_left)
    if instance.is_translatable:
        seconds = limits.within(deadline).time_limit
        result = within_specification(result, instance, seconds)
        result = without_excluded_runs(result, instance, seconds)
        result = with_hidden_witnesses(result)
    if result.bounds.growth:
        from .follow_ups.bounds import with_safe_bounds  # Most checks need neither of these.

        result = with_safe_bounds(result, model, instance, trace_dir or DEFAULT_TRACE_DIR)
    if (entry := settings.entry) and _may_have_other_counts(entry, settings, result):
        from .follow_ups.counts import recounted

        result = recounted(result, entry, instance, settings, limits, deadline)
    command = command_line(model, settings, stored(instance.parameters), limits, engine)
    return finished(
        model,
        settings,
        limits,
        instance,
        result,
        engine=engine,
        command=command,
        trace_dir=trace_dir,
    )


def _decided(
    engine: str,
    model: Model,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    *,
    quiet: bool,
) -> tuple[Instance, CheckResult]:
    decide: Decide = partial(decided_with_coroutines, engine, model, quiet=quiet)
    if settings.reduce and engine == EXPLORE:
        from .follow_ups.reducing import ReducedCheck  # Most checks do without it.

        return ReducedCheck(decide, instance, settings, limits).decided()
    if engine in (EXPLORE, PYTHON):
        decide = partial(with_declared_symmetry, decide)
    try:
        return decide(instance, settings, limits)
    except CheckpointOfOtherRelease as refusal:
        return decide(instance, settings, _from_the_start(limits, refusal))


def _from_the_start(limits: CheckLimits, reason: CheckpointOfOtherRelease) -> CheckLimits:
    """Limits for a new search in the folder of a checkpoint, which is kept for its own release.

    Its levels cannot be trusted: other code may come from an edit as well as from the compiler.
    """
    from quorate.checkers.specs.explorer.store.checkpoint import set_aside

    assert limits.resume is not None
    kept = set_aside(limits.resume)
    notify(f"note: {reason}, so the search begins again; that checkpoint is now in {kept}")
    return replace(limits, checkpoint=limits.resume, resume=None)


def _unanswered(engine: str, model: Model, settings: CheckSettings, stop: Stop) -> CheckResult:
    """The result of a check that was cancelled outside its search."""
    names = model.properties if settings.properties is None else settings.properties
    return replace(CheckResult.unanswered(engine, stop, names), peak_memory_bytes=peak_memory())


def _engine_for(model: Model, engine: str, limits: CheckLimits) -> str:
    """The engine that does the work of another on a model. Raises UsageError if none does."""
    if model.engines is None or engine in model.engines:
        return engine
    if engine not in ("simulate", "stateful"):
        raise UsageError(
            f"--engine {engine} needs a spec in Python, but {model.name} is a TLA+ module\n"
            "  help: --engine induction proves an inductive invariant for the constants of the"
            " configuration, and `quorate infer` finds one; a proof for any size needs TLAPS"
        )
    if limits.against is not None or limits.operator:
        problem = f"--engine {engine} drives code only along a spec in Python"
        raise UsageError(f"{problem}: `quorate conform` takes random runs along {model.name}")
    notify(f"note: the random runs of a module are those of --engine {SWARM}")
    return SWARM


def _may_have_other_counts(
    entry: InstanceEntry, settings: CheckSettings, result: CheckResult
) -> bool:
    """True if an instance with a reduction was searched as it is, and a count differs."""
    reductions = settings.symmetry, settings.partial_order
    if settings.reduce or not settings.unchanged:
        return False
    if reductions != (entry.symmetry, entry.partial_order):
        return False
    is_expected = result.engine == EXPLORE and result.verdict.value == entry.expected
    return any(reductions) and is_expected and bool(unmet_counts(entry, result))


def _require_start(model: Model, result: CheckResult) -> None:
    """Raise UsageError if the spec has no initial state: every property would hold vacuously."""
    if result.has_no_start():
        owner = next(iter(model.classes), None)
        why = f"the conditions of {model.language.start} are never true"
        raise UnusableSpec(f"{model.name} has no initial state: {why}", Code.NO_START, owner)
