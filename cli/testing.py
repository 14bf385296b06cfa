"""The checks behind the pytest fixtures, and their failure messages."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ..api.catalog.layers import select_layer
from ..api.catalog.locations import located
from ..api.catalog.named_code import replay_command
from ..api.catalog.registry import find, from_class
from ..api.catalog.settings import assignments
from ..api.judging.implementations import TypedJobResult
from ..api.judging.specs import SpecCheckJob, judge
from ..api.running import conform, replay
from ..api.running.campaign_verdict import cause_in, decisive, differs, further_details
from ..api.running.check import run
from ..api.running.engines import CheckLimits
from ..api.running.instances import CORRECT
from ..api.running.results import CheckReport
from ..checkers.code.conformance import Conformance
from ..checkers.code.stages import stages_named
from ..checkers.result import CheckResult, Verdict, Violation
from ..checkers.specs.growth import growth_note
from ..harness.judgement import CodeGrade
from ..language.spec import Spec
from ..reports.findings import findings
from ..reports.judged import JobResult
from ..support.errors import UsageError
from ..support.omissions import Omission, OmissionKind, sentences, within
from ..support.results import Status
from ..traces.claims.explanation import explain_violation
from ..traces.display.render import diagram_text
from ..traces.trace import Setting

if TYPE_CHECKING:
    from ..checkers.code.histories import HistoryResult


Doubted = Callable[[Iterable[Omission]], None]
"""Receives the omissions of a check, to show its doubts beside the test's outcome."""


class UnexpectedResult(AssertionError):
    """A check or replay had an unexpected result."""


def checked(
    spec: type[Spec] | str,
    *,
    instance: str | None,
    parameters: Mapping[str, Setting],
    flaws: Sequence[str],
    properties: Sequence[str],
    violates: str | None,
    time_limit: float | None,
    trace_dir: Path,
    doubted: Doubted = lambda _: None,
) -> CheckResult:
    """Explore an instance: everything holds, or `violates` is violated. Raises UnexpectedResult.

    The other arguments are the options of `quorate check`. Raises UsageError, SpecErrors.
    """
    named = find(spec) if isinstance(spec, str) else from_class(spec)
    model, settings = select_layer(named, instance, assignments(parameters), flaws, properties)
    limits = CheckLimits(time_limit=time_limit)
    report = run(model, settings, limits=limits, trace_dir=trace_dir, quiet=True)
    result = report.result
    found = [violation.property for violation in result.violations]
    doubted(report.omissions)
    wanted = Verdict.HOLDS if violates is None else Verdict.VIOLATED
    if result.verdict is not wanted or (violates is not None and violates not in found):
        raise UnexpectedResult("\n".join(_told(report, violates)))
    if not result.properties:
        warnings.warn(f"{model.name}: {result.covered}", stacklevel=2)
    return result


def conformed(
    spec: type[Spec] | str,
    *,
    against: str | None,
    instance: str | None,
    parameters: Mapping[str, Setting],
    flaws: Sequence[str],
    time_limit: float | None,
    trace_dir: Path,
    doubted: Doubted = lambda _: None,
    stages: Iterable[str] | None = None,
    seed: int = 0,
) -> Conformance:
    """Run the campaign of an implementation, and require agreement with the spec.

    The other arguments are the options of `quorate conform`. Raises UnexpectedResult where it
    differs, or not all was driven; UsageError, SpecErrors.
    """
    named = find(spec) if isinstance(spec, str) else from_class(spec)
    against = against or named.only_implementation()
    selected = None if stages is None else stages_named(stages)
    if not (isinstance(seed, int) and 0 <= seed < 1 << 31):
        raise UsageError(f"seed is {seed!r}; allowed: 0 to {(1 << 31) - 1}")
    asked = conform.ConformRequest(against, time_limit=time_limit, seed=seed, stages=selected)
    model, settings, asked = conform.resolved(
        named, asked, instance, assignments(parameters), flaws
    )
    report, _ = conform.run(model, settings, asked, trace_dir, quiet=True)
    doubted(report.omissions)
    if report.result.agreement.status is not Status.HOLDS:
        raise UnexpectedResult("\n".join(_parted(report)))
    for line in sentences(OmissionKind.HIDDEN_STATE.each(report.result.never_shown)):
        warnings.warn(f"{against}: {line}", stacklevel=2)
    return report.result


def _parted(report: conform.ConformanceReport) -> Iterator[str]:
    """The shortest run to a difference, and how to see it again."""
    result = report.result
    yield f"{report.asked.against} is expected to do what {report.model.name} does"
    group = decisive(result)
    if group is not None:
        yield from differs(report)
        yield from cause_in(report, group)
        yield from further_details(report)
        yield diagram_text(group.trace)
    yield from (f"not all was tried: {reason}" for reason in result.reasons)
    yield f"check again: {report.command}"
    if group is not None and (again := report.replayed(result.groups.index(group))):
        yield f"replay: {again}"


def _told(report: CheckReport, violates: str | None) -> Iterator[str]:
    result = report.result
    wanted = "to hold" if violates is None else f"to violate {violates}"
    reason = f" ({result.reason})" if result.reason else ""
    yield f"{report.model.name} is expected {wanted}: {result.verdict.value}{reason}"
    if result.growing:
        yield growth_note(result.growing, result.growth_limits)
    for violation in result.violations:
        yield from _violation(report, violation)
    yield f"check again: {report.command}"


def _violation(report: CheckReport, violation: Violation) -> Iterator[str]:
    yield violation.message
    yield from (f"assumes: {one}" for one in report.result.assumed.get(violation.property, ()))
    if violation.trace is not None:
        if why := explain_violation(violation.trace, report.instance):
            yield from why.lines()
        yield diagram_text(violation.trace)
    if violation.property in report.saved:
        yield f"trace: {report.saved[violation.property]}"


def judged_as_expected(
    case: SpecCheckJob, limits: CheckLimits, trace_dir: Path, doubted: Doubted = lambda _: None
) -> JobResult:
    """Judge an instance of a manifest. Raises UnexpectedResult."""
    judged = judge(case, limits, trace_dir)
    doubted(judged.omissions)
    lines: list[str] = []
    for finding in findings([TypedJobResult(**vars(judged))]):
        trace = finding.trace()
        lines += [finding.title, finding.text]
        lines += [] if trace is None else [diagram_text(trace)]
        lines += [f"check again: {finding.command}"] if finding.command else []
        lines += [f"trace: {finding.path}"] if finding.path else []
    if lines:
        raise UnexpectedResult("\n".join(lines))
    return judged


def replayed(
    paths: Sequence[Path],
    *,
    against: str | None,
    fixed: bool = False,
    doubted: Doubted = lambda _: None,
) -> int:
    """Replay traces and return their number. Raises UnexpectedResult for an unexpected outcome.

    With `fixed`, the implementation must have none of the mistakes that they show.
    """
    if fixed and against is None:
        raise UsageError("`fixed` needs an implementation: name it with `against`")
    if fixed and against is not None:
        against = f"{against.removesuffix(CORRECT)}{CORRECT}"
    traces = list(replay.files_of(paths))
    wrong: list[str] = []
    for path in traces:
        loaded = replay.load(path, anywhere=True)
        result = replay.run(loaded, against)
        doubted(within(path.name, located(loaded.model, result.omissions)))
        told = replay.read(loaded, result, against)
        good = told is not None and told.mark is CodeGrade.GOOD if fixed else result.as_expected
        if not good:
            wrong += [str(path), *([told.text] if told else []), *result.lines()]
            wrong.append(diagram_text(loaded.trace))
            wrong.append(f"replay again: {replay_command(path, loaded.trace.meta.model, against)}")
    if wrong:
        raise UnexpectedResult("\n".join(wrong))
    return len(traces)


def linearized(
    history: Any,
    model: Any,
    folder: Path,
    options: Mapping[str, Any],
    doubted: Doubted = lambda _: None,
) -> HistoryResult:
    """Check a history. Raises UnexpectedResult unless it holds, and leaves a page in the folder."""
    from ..api.catalog.history_models import spec_model
    from ..checkers.code.histories import Recorder, check_history
    from ..checkers.code.histories.isolation.choice import TRANSACTIONS
    from ..checkers.code.histories.models import MODELS
    from ..reports.histories import drawing, render

    if isinstance(model, str) and model not in (*MODELS, *TRANSACTIONS):
        model = spec_model(model, None, None, None, ())
    found = check_history(history, model, **options)
    doubted(found.omissions)
    if found:
        return found
    page, saved = folder / "history.html", folder / "history.jsonl"
    page.write_text(render([drawing(found)], omissions=found.omissions), encoding="utf-8")
    if isinstance(history, Recorder):
        history.save(saved)
    kept = f"\nhistory: {saved}" if isinstance(history, Recorder) else ""
    raise UnexpectedResult(f"{found}\npage: {page}{kept}")
