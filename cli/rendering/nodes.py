"""Describes a campaign or a replay on free nodes for a person."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from rich.text import Text

from quorate.api.running.replay_verdict import ReplayedFile
from quorate.reports.evidence.tried import aligned, line_rows
from quorate.reports.summaries import NodeFailureSummary, NodeSummary, NodeVerdict
from quorate.support.results import Status
from quorate.traces.display.diagram import sketch
from quorate.traces.display.fitting import clipped

from ..terminal.detail import is_verbose
from ..terminal.screen import ScreenSection, heading, more, to_copy, verdict, window


def node_details(test: NodeSummary, *, is_replay: bool = False) -> Iterator[ScreenSection]:
    """The lines below the verdict. Only the first failure is drawn, except under `-v`."""
    for number, failure in enumerate(test.failures):
        if number and not is_verbose():
            yield f"also: {failure.headline}"
            continue
        if number:
            yield heading(failure.headline)
        yield from _failure(failure)
    if test.tried not in test.reason:
        yield f"tried: {test.tried}"
    if not test.failures:
        yield from aligned(line_rows(test.result.evidence, brief=not is_verbose()))
    if is_verbose():
        yield test.claims_judged(brief=False)
        yield from _figures(test)
    elif test.verdict is not NodeVerdict.PASSED or is_replay:  # A pass counts the claims itself.
        yield test.claims_judged(brief=True)
    if test.failures:
        yield from more("each failure in full")


def described_on_nodes(outcomes: Sequence[ReplayedFile]) -> Iterator[ReplayedFile]:
    """The replays on free nodes with their lines. Of several, the first that fails is drawn."""
    first = next((found for found in outcomes if found.nodes and found.nodes.failures), None)
    for outcome in outcomes:
        if outcome.nodes is not None:
            lines = _replay(outcome, outcome.nodes, alone=not outcomes[1:], drawn=outcome is first)
            yield replace(outcome, details=tuple(lines))


def _replay(
    outcome: ReplayedFile, test: NodeSummary, *, alone: bool, drawn: bool
) -> Iterator[ScreenSection]:
    if not alone:
        status = outcome.reading.mark.status if outcome.reading else outcome.status
        head = verdict(outcome.word, status, outcome.reason)
        yield Text(str(outcome.path) if is_verbose() else outcome.path.name, no_wrap=True)
        yield Text("  ") + (head if is_verbose() else clipped(head, window().width - 2))
    if alone and outcome.status is Status.VIOLATED and not test.failures:
        yield "exit status 1, because replay expects the failure; with --fixed, this outcome passes"
    if alone or is_verbose():
        yield from node_details(test, is_replay=True)
    elif drawn:
        yield from _failure(test.failures[0])


def _failure(failure: NodeFailureSummary) -> Iterator[ScreenSection]:
    yield from (f"  {line}" for line in failure.details)
    trace = failure.trace
    if trace.labels or failure.why:
        yield ""
        yield partial(sketch, trace, fails=True, why=failure.why)
        yield ""
    if failure.replay:
        yield to_copy("replay:", failure.replay)


def _figures(test: NodeSummary) -> Iterator[str | Text]:
    result = test.result
    yield ", ".join([*test.happened, f"{test.seconds:.1f} s"])
    if result.coverage.reached:
        yield f"witnesses reached: {', '.join(result.coverage.reached)}"
    if reached := [f"{name} ({runs})" for name, runs in result.scenarios.items() if runs]:
        yield f"scenarios reached: {', '.join(reached)}"
    for trace in result.steered:
        if trace.is_reproduced:
            yield f"  {trace.name}: reproduced"
        elif trace.attempts:
            yield f"  {trace.name}: led {trace.led} of {trace.steps} steps"
    if test.inputs.command:
        yield to_copy("check again:", test.inputs.command)
