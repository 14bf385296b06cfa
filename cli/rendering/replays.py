"""Describes finished replays for a person."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from rich.text import Text

from quorate.api.catalog.settings import assignments, non_defaults
from quorate.api.running.campaign_verdict import difference_lines
from quorate.api.running.causes import cause_of, printed_along
from quorate.api.running.replay_verdict import FinishedReplay, ReplayedFile
from quorate.harness.flaw_findings import FlawEvidence
from quorate.harness.judgement import CodeGrade, has_mistake
from quorate.harness.repairs import is_repaired
from quorate.harness.replay import ALL_AGREE, IMPLEMENTATION, SPEC
from quorate.reports.evidence.tried import aligned, line_rows
from quorate.reports.evidence.words import lines_that_ran
from quorate.support.omissions import sentences
from quorate.support.plurals import counted
from quorate.support.results import Status
from quorate.traces.claims.explanation import explain_violation
from quorate.traces.display.contrasts import contrast
from quorate.traces.display.diagram import sketch, steps_heading
from quorate.traces.display.fitting import Line, clipped
from quorate.traces.display.printing import printed
from quorate.traces.display.statements import statement_lines
from quorate.traces.statements import StatementRow
from quorate.traces.trace import Outcome

from ..terminal.detail import is_quiet, is_verbose
from ..terminal.screen import NotChecked, ScreenSection, more, verdict, window
from .output import output_section


def outcome_of(one: FinishedReplay, *, alone: bool, first_wrong: bool) -> ReplayedFile:
    """Describe a replay: in full if it is the only one, or the first that is wrong."""
    details = _details(one, alone=alone, first_wrong=first_wrong)
    return replace(ReplayedFile.of(one), details=tuple(details))


def replay_details(outcomes: list[ReplayedFile]) -> Iterator[ScreenSection]:
    """The lines below the verdict: the replays, the wrong ones first."""
    for outcome in sorted(outcomes, key=lambda outcome: outcome.status is Status.HOLDS):
        yield from outcome.details
    if len(outcomes) > 1:
        records = [outcome.code_evidence for outcome in outcomes if outcome.code_evidence]
        if recorded := sum(evidence.lines > 0 for evidence in records):
            others = len(outcomes) - recorded
            proviso = f", not counting {others:,} of the traces" if others else ""
            yield lines_that_ran(records) + proviso
        if not is_verbose():  # Most traces have the same limits.
            summaries = (outcome.summary for outcome in outcomes if outcome.summary)
            yield NotChecked([limit for summary in summaries for limit in summary.omissions])
        yield from more("each in full")


def _details(
    replayed: FinishedReplay, *, alone: bool, first_wrong: bool
) -> Iterator[ScreenSection]:
    if is_quiet():  # the details would run the code again
        return
    path = Text(str(replayed.loaded.path), no_wrap=True)
    if alone:
        yield from _account(replayed)
        if is_verbose():
            yield path
        is_good = replayed.reading is not None and replayed.reading.mark is CodeGrade.GOOD
        if is_good and not is_verbose():
            yield from more("the steps of the trace")
        else:
            yield from _steps(replayed)
        yield from output_section(_printed(replayed))
        return
    status = replayed.reading.mark.status if replayed.reading else replayed.status
    head = verdict(replayed.word, status, replayed.reason)
    if is_verbose():
        yield ""
    yield path
    if is_verbose() or first_wrong:
        yield from (Text("  ") + line for line in (head, *_account(replayed)))
    else:
        yield Text("  ") + clipped(head, window().width - 2)
    if is_verbose():
        yield from _steps(replayed)


def _printed(replayed: FinishedReplay) -> tuple[str, ...]:
    """The output of code that is wrong in this run. Under `-v`, the replay has passed it on."""
    reading = replayed.reading
    loaded = replayed.loaded
    is_wrong = reading is not None and reading.mark is CodeGrade.BAD
    if is_verbose() or not (is_wrong and replayed.against) or replayed.result.lifted is not None:
        return ()
    return printed_along(
        loaded.model, replayed.against, loaded.instance, loaded.trace, loaded.trace.meta.flaws
    )


def _account(replayed: FinishedReplay) -> Iterator[Line]:
    """All that is said of a replay, but its verdict and its steps."""
    result = replayed.result
    details = list(_differences(replayed))
    if result.repair:
        details.append(result.repair)
    if result.why_not:
        details += result.why_not.lines()
    if result.lifted:
        details += result.lifted.lines(replayed.loaded.trace)
    yield from (f"  {line}" for line in details)
    width = window().width - 2
    for note in result.notes:
        if note not in sentences(result.omissions):
            yield f"  {note}" if is_verbose() else Text("  ") + clipped(note, 2 * width - 10)
    yield from (f"  {line}" for line in _statements(result.statements, result.reason))
    yield from _about_trace(replayed)
    if result.code_evidence and replayed.status is Status.HOLDS:
        yield from aligned(line_rows(result.code_evidence, brief=not is_verbose()))
    yield from _advice(replayed)


def _lacks_mistake(replayed: FinishedReplay) -> bool:
    reading = replayed.reading
    return reading is not None and reading.escapes


def _passes_if_fixed(replayed: FinishedReplay) -> bool:
    finding = replayed.result.finding
    is_assumed = finding is not None and finding.evidence is FlawEvidence.ASSUMED
    return is_assumed or _lacks_mistake(replayed)


def _differences(replayed: FinishedReplay) -> Iterator[str]:
    """The values in which the code, or the spec, has left the trace."""
    result = replayed.result
    reading = replayed.reading
    finding = result.finding
    if finding is not None and finding.later is not None:
        yield "compared with the correct design:"
        yield from contrast(finding.later.differences, "the correct design", "the code")
        if replayed.claims:
            yield from replayed.claims.lines()
        return
    if result.on != IMPLEMENTATION:
        yield from contrast(result.differences, "the trace", "the spec")
        return
    if result.outcome is Outcome.DIVERGED_ON_SPEC:  # The code has not run.
        return
    is_neither = finding is not None and finding.evidence is FlawEvidence.NEITHER
    if is_neither and result.differences:
        yield "compared with the flawed design:"
    is_of_flaw = is_neither or _lacks_mistake(replayed) or has_mistake(result) or result.unfounded
    spec = "the flawed design" if is_of_flaw else "the spec"
    is_told = reading is None or result.reason in (reading.detail, ALL_AGREE)
    yield from difference_lines(result, said=is_told, brief=not is_verbose(), spec=spec)
    yield from _cause(replayed)


def _cause(replayed: FinishedReplay) -> Iterator[str]:
    """The claims and the line at which the code leaves the trace, where that is a fault."""
    if replayed.claims is None or not replayed.against or replayed.result.lifted is not None:
        return
    yield from replayed.claims.lines()
    loaded = replayed.loaded
    flaws = loaded.trace.meta.flaws
    cause = cause_of(loaded.model, replayed.against, loaded.instance, loaded.trace, flaws)
    for line in cause.lines:
        yield from line.described()
    if not replayed.result.statements:
        yield from _statements(cause.statements)


def _statements(rows: tuple[StatementRow, ...], said: str = "") -> Iterator[str]:
    return statement_lines(rows, window().width - 4, whole=is_verbose(), said=said)


def _about_trace(replayed: FinishedReplay) -> Iterator[str]:
    loaded = replayed.loaded
    meta = loaded.trace.meta
    settings = assignments(non_defaults(loaded.model, meta.parameters))
    about = " ".join([meta.model, *settings, *(f"+{flaw}" for flaw in meta.flaws)])
    claim = f", and is about {meta.property}" if meta.property else ""
    yield f"the trace has {counted(len(loaded.trace.labels), 'step')} of {about}{claim}"
    finding = replayed.result.finding
    differs_later = finding is not None and finding.later is not None
    if replayed.reading and meta.property and not (_passes_if_fixed(replayed) or differs_later):
        yield replayed.ending


def _advice(replayed: FinishedReplay) -> Iterator[Line]:
    result = replayed.result
    if result.outcome is not result.expected and result.expected is not Outcome.REPRODUCED:
        yield f"the trace expects: {result.expected.words}"
    elif is_repaired(replayed.loaded.trace, result):
        yield "if you have repaired the spec, keep the trace: --fixed tests code for its mistake"
    elif (
        result.on == SPEC and result.outcome is Outcome.DIVERGED_ON_SPEC and not result.as_expected
    ):
        yield "if you have changed the spec since this trace was saved, delete the trace"
    elif replayed.status is Status.VIOLATED and _passes_if_fixed(replayed):
        yield "exit status 1, because replay expects the mistake; with --fixed, this outcome passes"
    names = " or ".join(replayed.loaded.model.adapters)
    if replayed.lacks_code:
        yield f"to see if the code still fails, add --against {names or 'NAME'}"
    elif replayed.against is None and names:
        advice = f"only the spec has run; to run the code too, add --against {names}"
        yield Text(advice, style="dim")


def _steps(replayed: FinishedReplay) -> Iterator[ScreenSection]:
    """The trace, with what the spec printed as far as it followed."""
    trace = replayed.loaded.trace
    instance = replayed.loaded.instance
    why = explain_violation(trace, instance)
    if not (trace.labels or trace.meta.trap or why):
        return
    if why:
        told = f"the violation of {trace.meta.property}, as the trace has recorded it"
    elif replayed.result.on == IMPLEMENTATION and not replayed.result.repair:
        # The spec agrees with the trace.
        told = steps_heading(trace)
    else:
        told = "the steps in the trace"
    last = replayed.result.step + 1
    output = {step: lines for step, lines in printed(trace, instance).items() if step <= last}
    yield Text(f"\n{told}", style="dim")
    yield partial(sketch, trace, printed=output, why=why)
