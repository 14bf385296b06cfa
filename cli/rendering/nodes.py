"""Describes a campaign or a replay on free nodes for a person."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from rich.text import Text

from ...reports.summaries import NodeFailureSummary, NodeSummary
from ...traces.display.diagram import sketch
from ..terminal.detail import is_verbose
from ..terminal.screen import ScreenSection, heading, more, to_copy


def node_details(test: NodeSummary) -> Iterator[ScreenSection]:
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
    yield from test.remarks
    if is_verbose():
        yield from _figures(test)
    yield from more("each failure in full" if test.failures else "the faults, and each trace")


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
    counts = [f"{count:,} {what}" for what, count in result.happened.most_common()]
    yield ", ".join([*counts, f"{test.seconds:.1f} s"])
    if result.coverage.reached:
        yield f"witnesses reached: {', '.join(result.coverage.reached)}"
    for trace in result.steered:
        if trace.is_reproduced:
            yield f"  {trace.name}: reproduced"
        elif trace.attempts:
            yield f"  {trace.name}: led {trace.led} of {trace.steps} steps"
    if test.inputs.command:
        yield to_copy("check again:", test.inputs.command)
