"""Finishes an engine's result: signs and saves its traces, and lists what was not checked."""

from __future__ import annotations

import dataclasses
import math
import platform
import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from ...checkers.result import PYTHON, CheckResult, Verdict, Violation
from ...language.declare.temporal import left_out_of
from ...language.instance import Instance
from ...language.progress import assumptions
from ...support.version import VERSION
from ...traces.display.glossary import roles_of
from ...traces.trace import Setting, Trace
from ..catalog.registry import Model
from ..catalog.settings import Settings, assignments, instance_options, stored
from ..terminal.outputs import DEFAULT_TRACE_DIR
from ..terminal.status import Status
from .engines import EXPLORE, Limits
from .instances import build
from .saving import file_name, save


@dataclass(frozen=True)
class CheckReport:
    """A finished check, with what is needed to print it and to run it again."""

    model: Model
    settings: Settings
    limits: Limits
    parameters: Mapping[str, Setting]
    instance: Instance
    result: CheckResult
    engine: str
    saved: Mapping[str, Path]
    """Path of each property's counterexample."""
    command: str
    not_checked: tuple[str, ...]
    unsaved: str = ""
    """The reason if some counterexamples could not be saved."""


def finished(
    model: Model,
    settings: Settings,
    limits: Limits,
    instance: Instance,
    result: CheckResult,
    *,
    engine: str,
    command: str,
    trace_dir: Path | None,
) -> CheckReport:
    """Sign and save the traces of a result, and return its report."""
    parameters = stored(instance.parameters)

    def signed(violation: Violation) -> Violation:
        if violation.trace is None:
            return violation
        own = violation.trace.meta.parameters
        trace = sign(violation.trace, model, settings, own, command)
        if own != parameters:  # the prover may find a counterexample in another size
            meta = dataclasses.replace(trace.meta, instance="")
            trace = dataclasses.replace(trace, meta=meta)
        return dataclasses.replace(violation, trace=trace)

    result = dataclasses.replace(
        result,
        violations=tuple(map(signed, result.violations)),
        unproved=tuple(map(signed, result.unproved)),
        fair_runs={**result.fair_runs, **{v.property: True for v in _lassos(result)}},
        assumed={
            item.name: tuple(assumptions(instance.ir, item))
            for item in instance.ir.properties
            if item.kind.of_runs and item.name in result.properties
        },
    )
    traces = {v.property: v.trace for v in (*result.unproved, *result.violations) if v.trace}
    names = {
        name: file_name(model, settings, trace.meta.parameters, name, engine)
        for name, trace in traces.items()
    }

    def instance_of(trace: Trace) -> Instance:
        if trace.meta.parameters == parameters:
            return instance
        return build(model, trace.meta.parameters, settings.flaws)

    saved, unsaved = save(traces, names, instance_of, trace_dir or DEFAULT_TRACE_DIR)
    silent = not_checked_by(model, settings, parameters, result)
    return CheckReport(
        model,
        settings,
        limits,
        parameters,
        instance,
        result,
        engine,
        saved,
        command,
        silent,
        unsaved,
    )


def _lassos(result: CheckResult) -> list[Violation]:
    return [one for one in result.violations if one.trace is not None and one.trace.is_lasso]


def sign(
    trace: Trace,
    model: Model,
    settings: Settings,
    parameters: Mapping[str, Setting],
    command: str,
) -> Trace:
    """Record a trace's origin in its metadata: model, instance, command and versions."""
    versions = {
        **trace.meta.versions,
        "quorate": VERSION,
        "python": platform.python_version(),
    }
    meta = dataclasses.replace(
        trace.meta,
        model=model.name,
        instance=settings.entry.name if settings.entry else "",
        parameters=parameters,
        flaws=settings.flaws,
        command=command,
        versions=versions,
        roles=roles_of(model.spec),
    )
    return dataclasses.replace(trace, meta=meta)


def status_of(result: CheckResult) -> Status:
    """The exit status of a verdict. A value outside its bound is a fault of the spec."""
    match result.verdict:
        case Verdict.HOLDS:
            return Status.HOLDS
        case Verdict.VIOLATED:
            return Status.VIOLATED
        case Verdict.INCONCLUSIVE:
            return Status.INCONCLUSIVE
        case Verdict.ERROR:
            return Status.USAGE


def command_line(
    model: Model,
    settings: Settings,
    parameters: Mapping[str, Setting],
    limits: Limits,
    engine: str = EXPLORE,
) -> str:
    """The command that repeats this check."""
    entry, given = settings.entry, settings.given
    words = ["quorate", "check", model.name, *instance_options(settings, parameters)]
    for name in given.properties or settings.lent_properties:
        words += ["--property", name]
    if engine != EXPLORE:
        words += ["--engine", engine]
    elif settings.symmetry is not None and not (entry and settings.symmetry is entry.symmetry):
        words.append("--symmetry" if settings.symmetry else "--no-symmetry")
    if given.partial_order is not None:
        words.append("--partial-order" if given.partial_order else "--no-partial-order")
    for option in (
        "max_states",
        "max_depth",
        "time_limit",
        "k",
        "runs",
        "seed",
        "seeds",
        "against",
    ):
        limit = getattr(limits, option)
        if limit is not None:
            words += ["--" + option.replace("_", "-"), str(limit)]
    if limits.confirm is not None:
        words += [
            "--confirm",
            {math.inf: "all", 0: "none"}.get(limits.confirm, str(limits.confirm)),
        ]
    return shlex.join(words)


def standing(result: CheckResult) -> list[str]:
    """The lines below a verdict that say who has given it, and how far CPython agrees."""
    opinion = result.second_opinion
    return [*filter(None, [result.not_compiled]), *(opinion.lines() if opinion else ())]


def left_out_by_refinements(model: Model, result: CheckResult) -> list[str]:
    """For each refinement that was checked, what it does not cover of its abstract spec."""
    kinds = {name: one.kind for name, one in model.properties.items()}
    checked = (name for name in result.properties if kinds.get(name) == "refinement")
    return [told for name in checked if (told := left_out_of(model.spec, name))]


def not_checked_by(
    model: Model, settings: Settings, parameters: Mapping[str, Setting], result: CheckResult
) -> tuple[str, ...]:
    """List everything the check does not cover, according to the engine and the settings."""
    notes = [*result.not_checked, *left_out_by_refinements(model, result)]
    if result.not_compiled:
        notes.append(f"compiled code, as the spec is {result.not_compiled}")
    if result.second_opinion and (names := result.second_opinion.unconfirmed):
        notes.append(f"objects that Python may share or keep in another class: {', '.join(names)}")
    bound = {n: value for n, value in parameters.items() if n not in result.any_value}
    if bound:
        given = ", ".join(assignments(bound))
        notes.append(f"other parameters than {given}")
    drawn = result.events is not None or result.reach is not None  # these add their own note
    if result.verdict is Verdict.INCONCLUSIVE and not (result.obligations or drawn):
        if not result.is_open_for(result.assumed):
            notes.append(f"states not reached yet: {result.reason}")
    elif result.engine in (EXPLORE, PYTHON) and _lassos(result):
        pass  # lassos are looked for after a complete search
    elif not result.any_value and any(violation.trace for violation in result.violations):
        notes.append(f"states beyond depth {result.depth}: the search stops at the first violation")
    if idle := result.never_taken():
        never = "enabled in no visited state" if result.skipped_steps else "never taken"
        notes.append(f"actions {never}: {', '.join(idle)}")
    if model.flaws and not settings.flaws:
        notes.append(f"the flaws: {', '.join(model.flaws)}")
    if model.unclaimed:
        notes.append(f"properties of base specs only: {', '.join(model.unclaimed)}")
    return tuple(notes)
