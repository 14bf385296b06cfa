"""Puts the verdict of a check into words."""

from __future__ import annotations

from dataclasses import replace

from quorate.checkers.result import Verdict
from quorate.support.plurals import counted
from quorate.support.results import CommandResult
from quorate.traces.trace import Trace

from ..catalog.expectations import for_violated_part, unmet_expectations
from ..catalog.manifest import InstanceEntry
from .results import CheckReport


def check_result(report: CheckReport) -> CommandResult[CheckReport]:
    """The result of `quorate check`: the verdict, with all that it must not be read without."""
    result = report.result
    word = result.verdict.value
    reason = result.reason
    if result.verdict is Verdict.HOLDS and not result.properties:
        word = result.covered
    elif result.verdict is Verdict.HOLDS:
        reason = result.covered
        if bounds_reached := sum(map(bool, result.bounds.cut_steps.values())):
            reason += f", within {counted(bounds_reached, 'bound')}"
    elif result.verdict is Verdict.VIOLATED:
        reason = ", ".join(dict.fromkeys(violation.property for violation in result.violations))
        if len(result.violations) == 1 and (trace := result.violations[0].trace):
            reason += f" {when(trace)}"
        if _expected(report):
            reason += ", as the manifest expects"
    for surprise in _surprises(report):
        reason += f"\nnot as the manifest says: {surprise}"
    return CommandResult(
        status=result.verdict.status,
        outcome=word,
        reason=reason,
        evidence=report,
        covered=result.covered,
        omissions=report.omissions,
    )


def when(trace: Trace) -> str:
    """The place at which a counterexample fails, to follow the name of its property."""
    if trace.stops:
        return f"by a run that stops {after_steps(len(trace.labels))}"
    if trace.is_lasso:
        return f"by a run that {trace.ending}"
    if trace.meta.trap is not None:
        return f"at step {len(trace)}"
    return after_steps(len(trace.labels))


def after_steps(steps: int) -> str:
    """The words for a place in a run."""
    return f"after {counted(steps, 'step')}" if steps else "at the start"


def _entry_of(report: CheckReport) -> InstanceEntry | None:
    entry = report.settings.entry
    violated = [violation.property for violation in report.result.violations]
    return entry and for_violated_part(entry, report.model, violated)


def _expected(report: CheckReport) -> bool:
    """Return True if the manifest expects this violation."""
    entry = _entry_of(report)
    if entry is None or not report.settings.unchanged or _surprises(report):
        return False
    return entry.violates in {violation.property for violation in report.result.violations}


def _surprises(report: CheckReport) -> list[str]:
    """List differences from the manifest, if the instance was checked unmodified."""
    settings = report.settings
    entry = _entry_of(report)
    if entry is None or not settings.unchanged or settings.symmetry is not entry.symmetry:
        return []
    if report.model.manifest is None:  # the instance is a base's, whose results need not hold
        return []
    if report.model.options and entry.view:  # Without its view, it has other states.
        return []
    if report.result.verdict is Verdict.INCONCLUSIVE:  # the limit is reported instead
        return []
    if entry.expected == "holds" and report.result.verdict is Verdict.VIOLATED:
        return []  # The verdict says it, and other counts or an undecided witness only follow.
    if (settings.partial_order, settings.reduce) != (entry.partial_order, entry.reduce):
        entry = replace(entry, distinct=None, generated=None, depth=None)
    return unmet_expectations(entry, report.result)
