"""Calls `quorate.api` for the pytest fixtures, and words their failures."""

from __future__ import annotations

import math
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar, Unpack

from quorate import api
from quorate.api import arguments
from quorate.api.arguments import AdapterLike
from quorate.api.calls import library_call
from quorate.api.catalog.configuration import CiConfiguration
from quorate.api.catalog.named_code import replay_command
from quorate.api.catalog.projects import code_time_of
from quorate.api.functions.conform import ConformKeywords
from quorate.api.judging.acceptance import with_acceptances
from quorate.api.judging.implementations import TypedJobResult
from quorate.api.judging.project import closed_by_other_parts
from quorate.api.judging.specs import SpecCheckJob, cases_of, judge
from quorate.api.running.campaign_verdict import (
    cause_in,
    decisive,
    differs,
    further_details,
)
from quorate.api.running.conform import ConformRequest
from quorate.api.running.engines import CheckLimits
from quorate.api.running.results import CheckReport
from quorate.checkers.code.conformance import Conformance
from quorate.checkers.result import CheckResult, Verdict, Violation
from quorate.checkers.specs.growth import explanation_lines
from quorate.language.spec import Spec
from quorate.reports.findings import findings
from quorate.reports.judged import JobResult
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.omissions import Omission, OmissionKind, doubt_lines, within
from quorate.support.outputs.streams import muted
from quorate.support.results import CommandResult, Status
from quorate.traces.claims.explanation import explain_violation
from quorate.traces.display.render import diagram_text
from quorate.traces.trace import Setting

if TYPE_CHECKING:
    from quorate.checkers.code.histories import HistoryResult
    from quorate.checkers.code.nodes.results import NodeResult
    from quorate.reports.summaries import NodeSummary


_INSTANT = 1e-9  # seconds

E = TypeVar("E")
Doubted = Callable[[Iterable[Omission]], None]
"""Receives the omissions of a check, to show its doubts beside the test's outcome."""


class UnexpectedResult(AssertionError):
    """A check or replay had an unexpected result."""


def _evidence(result: api.Result[E], doubted: Doubted) -> E:
    """Show the doubts and notes of a result, and return its evidence."""
    doubted(result.omissions)
    sys.stderr.writelines(f"{plain(note)}\n" for note in result.notes)
    return result.evidence


def _require_no_doubt(result: api.Result[Any]) -> None:
    """Raise UnexpectedResult if nothing has failed, but a doubt is not accepted."""
    if (gated := result.as_gate()).is_stopped_by_doubts:
        lines = f"{gated.outcome}: {gated.reason}", *doubt_lines(gated.omissions), gated.advice
        raise UnexpectedResult("\n".join(filter(None, lines)))


def _positive(limit: float | None) -> float | None:
    """A fixture takes 0 for a limit that is over at once, which a function would refuse."""
    return _INSTANT if limit == 0 else limit


def finite_limit(limit: float | None) -> float | None:
    """A fixture takes `math.inf` for no limit, where a function takes None."""
    return None if limit == math.inf else _positive(limit)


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
    deadlock: bool | None = None,
) -> CheckResult:
    """Explore an instance: everything holds, or `violates` is violated. Raises UnexpectedResult.

    The other arguments are the options of `quorate check`. Raises UsageError, SpecErrors.
    """
    answer = api.check(
        spec,
        parameters,
        instance=instance,
        flaws=flaws,
        properties=properties,
        workers=1,
        time_limit=finite_limit(time_limit),
        trace_dir=trace_dir,
        flaw_bounds=False,
        deadlock=deadlock,
    )
    report = _evidence(answer, doubted)
    result = report.result
    found = [violation.property for violation in result.violations]
    wanted = Verdict.HOLDS if violates is None else Verdict.VIOLATED
    if result.verdict is not wanted or (violates is not None and violates not in found):
        raise UnexpectedResult("\n".join(_told(report, violates)))
    _require_no_doubt(answer)
    return result


def _under_code_time(spec: type[Spec] | str, doubted: Doubted) -> tuple[float, Doubted]:
    """Return the limit of a test that gives none, and a `doubted` whose advice is about that.

    It has no limit but the project's `code_time`, also on an instance that it names.
    """
    with library_call():
        seconds = code_time_of(arguments.model_of(spec))
    advised = ConformRequest("", code_time=seconds).advised
    return seconds or math.inf, lambda omissions: doubted(advised(omissions))


def conformed(
    spec: type[Spec] | str,
    *,
    against: AdapterLike | None,
    parameters: Mapping[str, Setting],
    doubted: Doubted = lambda _: None,
    **options: Unpack[ConformKeywords],
) -> Conformance | NodeResult:
    """Run the campaign of an implementation, and require agreement with the spec.

    The other arguments are the options of `quorate conform`. Raises UnexpectedResult where it
    differs, or not all was driven; UsageError, SpecErrors.
    """
    if (time_limit := options.get("time_limit")) is None:
        time_limit, doubted = _under_code_time(spec, doubted)
    options |= {"workers": 1, "time_limit": _positive(time_limit)}
    with muted():
        result: api.Result[api.ConformanceReport | api.NodeReport] = api.conform(
            spec, parameters, against=against, **options
        )
    report = _evidence(result, doubted)
    _require_no_doubt(result)
    if not isinstance(report, api.ConformanceReport):
        if not result:
            lines = [f"{result.outcome}: {result.reason}", *_failed_nodes(report.summary)]
            raise UnexpectedResult("\n".join(lines))
        return report.result
    if not result:
        raise UnexpectedResult("\n".join(_parted(report)))
    return report.result


def _failed_nodes(test: NodeSummary) -> Iterator[str]:
    """The first failure of free nodes, and how to see it again."""
    yield from test.explanation()
    for first in test.failures[:1]:
        yield diagram_text(first.trace)
        if first.replay:
            yield f"replay: {first.replay}"


def _parted(report: api.ConformanceReport) -> Iterator[str]:
    """The shortest run to a difference, and how to see it again."""
    result = report.result
    yield f"{report.asked.against} is expected to do what {report.model.name} does"
    group = decisive(result)
    if group is not None:
        yield from differs(report)
        yield from cause_in(report, group)
        yield from further_details(report)
        yield diagram_text(group.trace)
        yield from (f"printed: {line}" for line in report.printed(group))
    yield from (f"not all was tried: {reason}" for reason in result.reasons)
    yield f"check again: {report.command}"
    if group is not None and (again := report.replayed(result.groups.index(group))):
        yield f"replay: {again}"


def _told(report: CheckReport, violates: str | None) -> Iterator[str]:
    result = report.result
    wanted = "to hold" if violates is None else f"to violate {violates}"
    reason = f" ({result.reason})" if result.reason else ""
    yield f"{report.model.name} is expected {wanted}: {result.verdict.value}{reason}"
    yield from explanation_lines(result)
    for violation in result.violations:
        yield from _violation(report, violation)
    yield f"check again: {report.command}"


def _violation(report: CheckReport, violation: Violation) -> Iterator[str]:
    yield violation.message
    for assumption in report.result.assumed.get(violation.property, ()):
        yield f"assumes: {assumption}"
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
    with library_call():
        settings = CiConfiguration((str(case.manifest.path),), workers=1, trace_dir=str(trace_dir))
        found = with_acceptances([judge(case, limits, trace_dir)], [case.manifest], settings)
        others = cases_of([case.manifest], slow=False)
        (judged,) = closed_by_other_parts(found, others, settings, cache=True, cluster=None)
    doubted(judged.omissions)
    lines: list[str] = []
    for finding in findings([TypedJobResult(**vars(judged))]):
        lines += [finding.title, finding.text]
        if (trace := finding.trace()) is not None:
            lines.append(diagram_text(trace))
        if finding.command:
            lines.append(f"check again: {finding.command}")
        if finding.path:
            lines.append(f"trace: {finding.path}")
    if lines:
        raise UnexpectedResult("\n".join(lines))
    return judged


def replayed(
    paths: Sequence[Path],
    *,
    against: AdapterLike | None,
    fixed: bool = False,
    doubted: Doubted = lambda _: None,
    trace_dir: Path | None = None,
) -> int:
    """Replay traces and return their number. Raises UnexpectedResult for an unexpected outcome.

    With `fixed`, the implementation must have none of the mistakes that they show.
    """
    if fixed and against is None:
        raise UsageError("`fixed` needs an implementation: name it with `against`")
    if not paths:
        doubt = OmissionKind.NOTHING_REPLAYED.of("no trace was given")
        empty = api.Result.of(CommandResult(Status.HOLDS, "passed", "", 0, omissions=(doubt,)))
        doubted(empty.omissions)
        _require_no_doubt(empty)
        return 0
    wrong: list[str] = []

    def describe(replay: api.FinishedReplay | api.NodeReplay) -> None:
        if isinstance(replay, api.FinishedReplay) and replay.status is not Status.HOLDS:
            wrong.extend(_wrong_replay(replay))

    result = api.replay(
        paths, against=against, fixed=fixed, trusted=True, trace_dir=trace_dir, on_replay=describe
    )
    for outcome in result.evidence:
        if outcome.nodes is not None and outcome.status is not Status.HOLDS:
            wrong += [str(outcome.path), f"{outcome.word}: {outcome.reason}"]
            wrong += _failed_nodes(outcome.nodes)
        if outcome.summary is not None:
            doubted(within(outcome.path.name, outcome.summary.omissions))
        elif outcome.status is Status.USAGE:
            raise UsageError(outcome.reason)
        else:  # Only an interrupt keeps a usable trace from running.
            raise KeyboardInterrupt
    _require_no_doubt(result)
    if not result:
        raise UnexpectedResult("\n".join(wrong))
    return len(result.evidence)


def _wrong_replay(replay: api.FinishedReplay) -> Iterator[str]:
    loaded = replay.loaded
    yield str(loaded.path)
    if replay.reading:
        yield replay.reading.text
    yield from replay.result.lines()
    yield diagram_text(loaded.trace)
    yield f"replay again: {replay_command(loaded.path, loaded.trace.meta.model, replay.against)}"


def linearized(
    history: Any,
    model: Any,
    folder: Path,
    options: Mapping[str, Any],
    doubted: Doubted = lambda _: None,
) -> HistoryResult:
    """Check a history. Raises UnexpectedResult unless it holds, and leaves a page in the folder."""
    from quorate.checkers.code.histories import Recorder
    from quorate.checkers.code.histories.check import model_of
    from quorate.reports.histories import drawing, render

    if isinstance(model, type) and options.keys().isdisjoint(
        {"instance", "parameters", "flaws", "unlogged"}
    ):
        model = model_of(model)  # It has its own defaults here, whatever a manifest says.
    options = {**options, "time_limit": finite_limit(options.get("time_limit"))}
    if isinstance(memory := options.get("max_memory"), float):  # such as 2e9
        options["max_memory"] = int(memory) if math.isfinite(memory) else sys.maxsize
    result = api.histories(history, model, one_run=True, **options)
    (judged,) = result.evidence
    if (found := judged.found) is None:
        raise UsageError(judged.error)
    doubted(result.omissions)
    _require_no_doubt(result)
    if result:
        return found
    page = folder / "history.html"
    saved = folder / "history.jsonl"
    page.write_text(render([drawing(found)], omissions=result.omissions), encoding="utf-8")
    if isinstance(history, Recorder):
        history.save(saved)
    kept = f"\nhistory: {saved}" if isinstance(history, Recorder) else ""
    raise UnexpectedResult(f"{found}\npage: {page}{kept}")
