"""Describes a conformance test for a person: where the code differs, and what was compared."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from rich.text import Text

from quorate.api.catalog.settings import assignments
from quorate.api.running.campaign_verdict import (
    cause_in,
    coverage_line,
    decisive,
    divergence_words,
    statement_table,
    summary,
    timeline_lines,
    value_lines,
)
from quorate.api.running.conform import ConformanceReport
from quorate.api.running.second_opinion import remarks_on
from quorate.checkers.code.conformance import Conformance, DivergenceGroup
from quorate.checkers.code.stages import CampaignStage
from quorate.reports.evidence.tried import aligned, campaign_rows
from quorate.support.plurals import counted
from quorate.traces.display.diagram import sketch, steps_heading
from quorate.traces.display.fitting import Line
from quorate.traces.display.render import trace_lines
from quorate.traces.formatting import step_text
from quorate.traces.trace import Trace

from ..terminal.detail import is_verbose
from ..terminal.screen import NotChecked, ScreenSection, heading, more, to_copy, window
from .checks import title
from .output import output_section


def conformance_details(report: ConformanceReport) -> Iterator[ScreenSection]:
    """The lines below the verdict."""
    result = report.result
    first = decisive(result)
    if first is not None:
        yield from (f"  {line}" for line in (*explanation(report, first), *result.remarks))
    if first is not None or is_verbose():
        yield from _titles(report)
    yield from remarks_on(report.instance, report.opinion)
    if first is None:
        yield from aligned(campaign_rows(result, brief=not is_verbose()))
    if is_verbose():
        yield from _everything(report)
    elif first is not None:
        yield from _one_divergence(report, first)


def _titles(report: ConformanceReport) -> Iterator[Text]:
    """The heading of the instance with the divergence, or else of each that was driven."""
    if report.result.groups:
        yield title(report.model, report.settings, report.parameters)
        return
    instances = report.result.transitions.instances
    driven = {instance.name: instance.parameters for instance in instances}
    for small in report.chosen:
        if small.explored.name in driven:
            yield title(report.model, small.settings, driven[small.explored.name])


def explanation(report: ConformanceReport, group: DivergenceGroup) -> Iterator[str]:
    """The values that differ, the claims that they break, and the lines of code to look at."""
    yield from value_lines(group, summary(report), brief=not is_verbose(), cause_follows=True)
    yield from cause_in(report, group)


def earlier_steps(trace: Trace) -> Iterator[str]:
    """The line on the steps that lead to a crash or an overlap, if there are any."""
    overlap = trace.meta.overlap
    if overlap and (before := trace.labels[: overlap.start]):
        yield f"earlier steps: {', '.join(map(step_text, before))}"


def _one_divergence(report: ConformanceReport, group: DivergenceGroup) -> Iterator[ScreenSection]:
    result = report.result
    trace = group.trace
    if group.race is not None:  # its table has the steps that overlap
        yield from earlier_steps(trace)
        yield from timeline_lines(group)
    elif trace.meta.keys is not None:
        yield from timeline_lines(group)
    elif trace.labels or trace.meta.forbidden:
        is_of_code = group.guard is not None  # The spec has no such run.
        words = (
            "the steps, and what each changes in the code" if is_of_code else steps_heading(trace)
        )
        yield Text(f"\n{words}", style="dim")
        yield partial(sketch, trace, fails=True)
    yield from statement_table(report, group, window().width)
    if printed := report.printed(group):
        yield ""
        yield from output_section(printed)
    yield ""
    yield NotChecked(report.omissions)
    if again := report.replayed(result.groups.index(group)):
        yield to_copy("replay:", again)
    others = len(result.groups) - 1
    yield from more(counted(others, "more divergence") if others else "every state")


def _everything(report: ConformanceReport) -> Iterator[ScreenSection]:
    result = report.result
    yield coverage_line(report)
    yield from _random_runs(result)
    yield from _schedules(result)
    yield from _figures(result)
    yield ""
    yield NotChecked(report.omissions)
    if CampaignStage.TRANSITIONS in result.stages:
        yield from _actions(result)
    if result.guards:
        yield heading("guards that a claim needs, or that are assumed")
        yield from (f"  {guard.name}: {guard.behaviour}" for guard in result.guards)
    if result.switched_off and not result.groups:
        yield heading("switched off")
        yield from (f"  {switch.setting} ({switch.effect})" for switch in result.switched_off)
    for number in range(len(result.groups)):
        yield from _group(report, number)
    yield ""
    yield to_copy("again:", report.command)


def _random_runs(result: Conformance) -> Iterator[str]:
    if (larger := result.larger) is not None and larger.runs:
        line = f"the random runs took {counted(larger.steps, 'step')}"
        if sizes := " ".join(assignments(larger.reached)):
            line += f", up to {sizes}"
        yield line


def _schedules(result: Conformance) -> Iterator[str]:
    overlaps = result.overlaps
    if overlaps is not None and overlaps.cases and overlaps.search.schedules:
        search = overlaps.search
        cases = counted(overlaps.cases, "combination")
        runs = f"{counted(search.schedules, 'schedule')} ({search.different:,} without repeats)"
        yield f"steps overlapped in {runs}, for {cases} of a starting state and steps"


def _figures(result: Conformance) -> Iterator[str]:
    transitions = result.transitions
    rate = transitions.steps / transitions.seconds if transitions.seconds > 0 else 0.0
    if CampaignStage.TRANSITIONS in result.stages:
        took = f"{counted(transitions.steps, 'step')} in {counted(transitions.sessions, 'session')}"
        yield f"the code took {took}, {transitions.seconds:.1f} s, {rate:,.0f} steps/s"
        if transitions.min_steps:
            yield f"full coverage takes at least {counted(transitions.min_steps, 'step')}"
    yield f"the adapter has `control = Control.{result.control.name}`"
    if CampaignStage.TRANSITIONS in result.stages or CampaignStage.LARGER in result.stages:
        compared = result.comparison.variables
        for times in sorted(set(compared.values()) - {0}, reverse=True):
            names = (name for name, number in compared.items() if number == times)
            yield f"variables compared with the spec, {_times(times)} in all: {', '.join(names)}"
    if result.faults.crashes:
        yield f"crashes tried inside steps: {result.faults.crashes:,}"
    if result.faults.crash_points:
        counts = (f"{kind} {number:,}" for kind, number in result.faults.crash_points.items())
        yield f"crashes by the kind of their point: {', '.join(counts)}"
    forbidden = result.forbidden
    if forbidden.attempts:
        told = f"{counted(forbidden.attempts, 'step')} tried that the spec does not allow"
        if forbidden.bounded:
            told += (
                f"; {forbidden.bounded:,} were taken that only the bounds of the instance forbid:"
            )
        yield told
        yield from (f"  {step}, {_times(number)}" for step, number in forbidden.excused.items())


def _actions(result: Conformance) -> Iterator[Line]:
    yield heading("transitions on which the code agreed")
    actions = result.transitions.actions
    width = max((len(name) for name in actions), default=0)
    digits = max((len(f"{driven:,}") for driven, _ in actions.values()), default=0)
    for name, (driven, there) in actions.items():
        told = f"of {there:,}" if there else "  the instance has none"
        yield f"  {name:<{width}}  {driven:>{digits},} {told}"


def _times(number: int) -> str:
    """Format a count as `once` or `N times`."""
    return "once" if number == 1 else f"{number:,} times"


def _group(report: ConformanceReport, number: int) -> Iterator[Line]:
    """A kind of divergence: the first with its full trace, the others with a list of steps."""
    group = report.result.groups[number]
    trace = group.trace
    told = f"\n{report.asked.against} {divergence_words(group, report.result)}"
    yield Text.assemble((told, "bold red"), f"; this happened {_times(group.count)}")
    yield from (f"  {line}" for line in value_lines(group, told))
    yield from timeline_lines(group, whole=True)
    if number == 0:
        yield from statement_table(report, group, window().width, whole=True)
        yield ""
        yield from trace_lines(replace(trace, meta=replace(trace.meta, note="")), window().width)
        yield from output_section(report.printed(group))
        yield ""
    elif trace.labels:
        yield f"  after: {', '.join(map(step_text, trace.labels))}"
    if (again := report.replayed(number)) is not None:
        yield Text(f"  trace:  {report.saved[number]}", no_wrap=True)
        yield to_copy("  replay:", again)
