"""Runs the plain engine on an instance, and confirms its lassos as those of any engine."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from quorate.language.instance import Instance
from quorate.language.machine import SearchFigures
from quorate.language.outline import SpecOutline
from quorate.traces.claims import lassos
from quorate.traces.trace import OF_RUNS, TraceMeta, stored

from ...errors import InternalDisagreement
from ...result import PYTHON, CheckResult, Violation
from ..cpython.check import check
from ..cpython.search import CPythonStateSearch, PythonSearchLimits


def search_under_cpython(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    limits: PythonSearchLimits = PythonSearchLimits(),  # noqa: B008 - a tuple
    deadlock: bool = False,
    symmetry: bool = False,
    progress: Callable[[str], None] = lambda _: None,
    announce: Callable[[str], None] = lambda _: None,
    count: Callable[[SearchFigures], None] = lambda _: None,
    search: CPythonStateSearch | None = None,
    watch: Callable[[CPythonStateSearch], None] | None = None,
    ends_early: bool = False,
) -> CheckResult:
    """The plain engine alone. See `under_python`."""
    outline = instance.ir
    assert isinstance(outline, SpecOutline)
    parameters = stored(instance.parameters)
    meta = TraceMeta(instance.name, parameters=parameters, flaws=instance.flaws, engine=PYTHON)
    meta = replace(meta, processes=instance.processes)
    machine = outline.semantics.machine
    with outline.semantics.guard():
        result = check(
            machine,
            meta,
            properties,
            limits,
            deadlock=deadlock,
            symmetry=symmetry,
            progress=progress,
            announce=announce,
            count=count,
            search=search,
            watch=watch,
            ends_early=ends_early,
        )
    violations = tuple(_explained(one, instance) for one in result.violations)
    compilation = replace(result.compilation, refusal=instance.not_compiled)
    return replace(result, violations=violations, compilation=compilation)


def _explained(violation: Violation, instance: Instance) -> Violation:
    trace = violation.trace
    if trace is None or trace.meta.property_kind not in OF_RUNS:
        return violation
    found = lassos.judge_lasso(trace, instance.reference(), instance.ir, instance.universe)
    if not found.answer:
        raise InternalDisagreement(f"{PYTHON} says that {trace.claim}, but {found.reason}")
    note = found.note
    trace = replace(trace, meta=replace(trace.meta, note=note))
    return replace(violation, trace=trace, message=f"{trace.claim}: {found.reason}")
