"""Describes a conformance test for a person: where the code differs, and what was compared."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import asdict, replace
from functools import partial
from typing import TYPE_CHECKING

from rich.text import Text

from ...checkers.code.stages import CampaignStage
from ...reports.json_objects import Json
from ...support.omissions import OmissionKind, limits_among
from ...support.plurals import counted
from ...support.results import CommandResult, Status
from ...traces.display.changes import contrast
from ...traces.display.diagram import sketch, steps_heading
from ...traces.display.fitting import Line
from ...traces.display.render import trace_lines
from ...traces.formatting import step_text
from ...traces.trace import KeyedSteps, Outcome
from ..catalog.settings import assignments
from ..terminal.detail import is_verbose
from ..terminal.screen import ScreenSection, heading, more, to_copy, window
from .causes import DivergenceCause
from .conform import ConformanceReport
from .present import title
from .second_opinion import remarks_on

if TYPE_CHECKING:
    from ...checkers.code.conformance import Conformance, DivergenceGroup
    from ...checkers.code.conformance.result import Divergence
    from ...harness.replay import ReplayResult

_TABLE = "the table shows only the lines where a task waits or ends"
_COVERED = {"edges": "transitions", "actions": "actions", "paths": "pairs of transitions"}


def conformance_result(report: ConformanceReport) -> CommandResult[ConformanceReport]:
    """The result of `quorate conform`."""
    verdict, covered = report.result.agreement, _coverage(report)
    reason = summary(report)
    return CommandResult(verdict.status, verdict.value, reason, report, covered, report.omissions)


def conformance_document(report: ConformanceReport) -> Json:
    """The JSON object of `quorate conform`, with the cause of the decisive divergence."""
    group = decisive(report.result)
    if group is None:
        return {**report.document(), "places": [], "claims": None}
    cause = report.cause(group)
    diverges = report.result.agreement.status is Status.VIOLATED
    claims = cause.claims.document() if diverges else None
    return {**report.document(), "places": [asdict(line) for line in cause.lines], "claims": claims}


def conformance_details(report: ConformanceReport) -> Iterator[ScreenSection]:
    """The lines below the verdict."""
    from ...checkers.code.conformance.result import REMARKED

    result = report.result
    first = decisive(result)
    if first is not None:
        yield from (f"  {line}" for line in explanation(report, first))
    yield from _titles(report)
    yield from remarks_on(report.instance, report.opinion)
    if is_verbose():
        yield from _everything(report)
    elif first is not None:
        yield from _one_divergence(report, first)
    else:
        yield _coverage(report)
        larger = result.larger
        if larger and larger.node_sets and len(larger.reached) > len(larger.node_sets):
            yield from _random_runs(result)  # The verdict names the nodes, but not the bounds.
        yield from result.remarks
        said = {*REMARKED}
        if any(one.kind is OmissionKind.UNSCHEDULED for one in report.omissions):
            said.add(OmissionKind.NO_OVERLAP)
        limits = (one for one in limits_among(report.omissions) if one.kind not in said)
        yield f"not checked: {'; '.join(map(str, limits))}"
        yield from more("the figures of each action and variable")


def _titles(report: ConformanceReport) -> Iterator[Text]:
    """The heading of the instance with the divergence, or else of each that was driven."""
    if report.result.groups:
        yield title(report.model, report.settings, report.parameters)
        return
    driven = {one.name: one.parameters for one in report.result.instances}
    for one in (one for one in report.chosen if one.explored.name in driven):
        yield title(report.model, one.settings, driven[one.explored.name])


def decisive(result: Conformance) -> DivergenceGroup | None:
    """The first divergence among those that the verdict rests on."""
    wanted = {Status.USAGE: 0, Status.VIOLATED: 1}.get(result.agreement.status, 2)

    def rank(group: DivergenceGroup) -> tuple[bool, bool]:
        kind = {Outcome.ADAPTER_ERROR: 0, Outcome.INCONCLUSIVE: 2}.get(group.first.outcome, 1)
        return kind != wanted, group.first.is_untried

    return min(result.groups, key=rank, default=None)


def summary(report: ConformanceReport) -> str:
    """Explain the verdict in one line."""
    result, name = report.result, report.asked.against
    group = decisive(result)
    if group is None or result.agreement.status is Status.INCONCLUSIVE:
        undecided = [f"{counted(len(result.divergences), 'step')} undecided"] * bool(group)
        reasons = "; ".join([*result.reasons, *undecided])
        return reasons or f"{name} agreed with the spec after every step: {result.tried}"
    if result.agreement.status is Status.USAGE:
        return group.first.reason
    raised = " ".join(assignments(report.raised))
    return f"{name} {_does(group, result)}" + f", in a larger instance with {raised}" * bool(raised)


def _does(group: DivergenceGroup, result: Conformance) -> str:
    """The words for a divergence, after the name of the code."""
    first = group.first
    if group.race is not None:
        return f"{result.fault_inside_steps}: {first.reason}"
    if first.label is None:
        return "differs from the spec at the start"
    step = f"step {len(group.trace.labels) + first.beyond}, {step_text(first.label)}"
    if (keys := group.trace.meta.keys) is not None:
        step = f"step {len(keys.steps)}, {step_text(first.label)} for key {keys.steps[-1][0]}"
    if first.outcome in (Outcome.ADAPTER_ERROR, Outcome.INCONCLUSIVE):
        return f"could not be judged at {step}{', which the spec forbids' * first.beyond}"
    if first.outcome is Outcome.RAISED:
        return f"raises an exception at {step}"
    if first.beyond:
        return f"takes a step that the spec forbids: {step}"
    if first.outcome is Outcome.STEP_REFUSED:
        return f"refuses a step that the spec allows: {step}"
    return f"differs from the spec at {step}"


def explanation(report: ConformanceReport, group: DivergenceGroup) -> Iterator[str]:
    """The values that differ, the claims that they break, and the lines of code to look at."""
    yield from _values(group, summary(report), brief=not is_verbose())
    yield from cause_in(report, group)


def cause_in(report: ConformanceReport, group: DivergenceGroup) -> Iterator[str]:
    """Run the code up to a divergence again, and name the broken claims and the lines."""
    return cause_lines(report.cause(group))


def _values(group: DivergenceGroup, said: str, *, brief: bool = False) -> Iterator[str]:
    """The differences of a divergence, with its reason unless that has been `said`."""
    return difference_lines(group.first, said=group.first.reason in said, brief=brief)


def difference_lines(
    end: Divergence | ReplayResult, *, said: bool, brief: bool, spec: str = "the spec"
) -> Iterator[str]:
    """The fields in which the code differs, and a reason if it says more than they do."""
    parts = end.reason_parts if end.reason_parts and end.reason_parts.only_states else None
    if end.reason and not (said or parts):
        yield end.reason
    yield from contrast(end.differences, spec, "the code")
    if parts and parts.running and not said:
        yield "some work was still running, which -v names" if brief else parts.running


def cause_lines(cause: DivergenceCause) -> Iterator[str]:
    """The verdict on the claims in the code's state, and the lines of code."""
    yield from cause.claims.lines()
    for line in cause.lines:
        yield from line.described()


def differs(report: ConformanceReport) -> Iterator[str]:
    """Describe the decisive divergence from the spec, with its values."""
    if (first := decisive(report.result)) is not None:
        yield summary(report)
        yield from _values(first, summary(report))


def further_details(report: ConformanceReport) -> Iterator[str]:
    """The rest, after the lines of code: a timeline, and a line for each other divergence."""
    first = decisive(report.result)
    if first is not None:
        yield from filter(None, _timeline(first))
    others = (one for one in report.result.groups if one is not first)
    yield from dict.fromkeys(f"it also {_does(one, report.result)}" for one in others)


def keyed_steps(keys: KeyedSteps | None) -> Iterator[str]:
    """The steps of a run with several keys, if it is one."""
    if keys is not None and keys.steps:
        yield from ("", "the steps, and the key for which each was taken")
        for number, (key, label) in enumerate(keys.steps, 1):
            yield f"{number:3}  key {key}: {step_text(label)}"


def _timeline(group: DivergenceGroup) -> Iterator[str]:
    """The delays and the table of a race or a crash, with a line that says how to read it."""
    yield from keyed_steps(group.trace.meta.keys)
    if group.race is not None and (failure := group.race.failure) is not None:
        legend = _TABLE + "; >> marks a delay or a fault" * bool(failure.told)
        for line in group.race.timeline(said=group.first.reason):
            yield from [line] if line else ["", legend]


def _one_divergence(report: ConformanceReport, group: DivergenceGroup) -> Iterator[ScreenSection]:
    result = report.result
    trace = group.trace
    if group.race is not None:  # its table has the steps that overlap
        before = trace.labels[: trace.meta.overlap.start if trace.meta.overlap else 0]
        yield from [f"earlier steps: {', '.join(map(step_text, before))}"] * bool(before)
        yield from _timeline(group)
    elif trace.meta.keys is not None:
        yield from _timeline(group)
    elif trace.labels or trace.meta.forbidden:
        yield Text(f"\n{steps_heading(trace)}", style="dim")
        yield partial(sketch, trace, fails=True)
    yield ""
    if again := report.replayed(result.groups.index(group)):
        yield to_copy("replay:", again)
    others = f"{counted(len(result.groups) - 1, 'more divergence')}, " * (len(result.groups) > 1)
    yield from more(f"{others}every state, and the figures")


def _everything(report: ConformanceReport) -> Iterator[Line]:
    result = report.result
    yield _coverage(report)
    yield from _random_runs(result)
    yield from _schedules(result)
    yield from _figures(result)
    yield from (f"not checked: {one}" for one in limits_among(report.omissions))
    yield from _actions(result) if CampaignStage.TRANSITIONS in result.stages else ()
    for number in range(len(result.groups)):
        yield from _group(report, number)
    yield ""
    yield to_copy("again:", report.command)


def _coverage(report: ConformanceReport) -> str:
    result = report.result
    what, states = _COVERED[result.cover.value], counted(result.states, "state")
    if CampaignStage.TRANSITIONS not in result.stages:
        edges = counted(result.edges, "transition")
        return f"the spec has {edges} between {states}; {report.seconds:.1f} s"
    told = f"the code agreed on {result.covered:,} of the spec's {result.wanted:,} {what}"
    return f"{told}, between {states}; {report.seconds:.1f} s"


def _random_runs(result: Conformance) -> Iterator[str]:
    if (larger := result.larger) is not None and larger.runs:
        sizes = " ".join(assignments(larger.reached))
        steps = counted(larger.steps, "step")
        yield f"the random runs took {steps}" + f", up to {sizes}" * bool(sizes)


def _schedules(result: Conformance) -> Iterator[str]:
    overlaps = result.overlaps
    if overlaps is not None and overlaps.cases and overlaps.search.schedules:
        search, cases = overlaps.search, counted(overlaps.cases, "combination")
        runs = f"{counted(search.schedules, 'schedule')} ({search.different:,} without repeats)"
        yield f"steps overlapped in {runs}, for {cases} of a starting state and steps"


def _figures(result: Conformance) -> Iterator[str]:
    rate = result.steps / result.seconds if result.seconds > 0 else 0.0
    if CampaignStage.TRANSITIONS in result.stages:
        took = f"{counted(result.steps, 'step')} in {counted(result.sessions, 'session')}"
        yield f"the code took {took}, {result.seconds:.1f} s, {rate:,.0f} steps/s"
        if result.least:
            yield f"full coverage takes at least {counted(result.least, 'step')}"
    yield f"the adapter has `control = Control.{result.control.name}`"
    is_counted = {CampaignStage.TRANSITIONS, CampaignStage.LARGER}.intersection(result.stages)
    for times in sorted(set(result.compared.values()) - {0}, reverse=True) if is_counted else ():
        names = (name for name, number in result.compared.items() if number == times)
        yield f"variables compared with the spec, {_times(times)} in all: {', '.join(names)}"
    if result.tears:
        yield f"crashes tried inside steps: {result.tears:,}"
    if result.crash_points:
        counts = (f"{kind} {number:,}" for kind, number in result.crash_points.items())
        yield f"crashes by the kind of their point: {', '.join(counts)}"
    if result.attempts:
        told = f"{counted(result.attempts, 'step')} tried that the spec does not allow"
        if result.bounded:
            told += f"; {result.bounded:,} were taken that only the bounds of the instance forbid:"
        yield told
        yield from (f"  {step}, {_times(number)}" for step, number in result.excused.items())


def _actions(result: Conformance) -> Iterator[Line]:
    yield heading("transitions on which the code agreed")
    width = max((len(name) for name in result.actions), default=0)
    digits = max((len(f"{driven:,}") for driven, _ in result.actions.values()), default=0)
    for name, (driven, there) in result.actions.items():
        told = f"of {there:,}" if there else "  the instance has none"
        yield f"  {name:<{width}}  {driven:>{digits},} {told}"


def _times(number: int) -> str:
    """Format a count as `once` or `N times`."""
    return "once" if number == 1 else f"{number:,} times"


def _group(report: ConformanceReport, number: int) -> Iterator[Line]:
    """A kind of divergence: the first with its full trace, the others with a list of steps."""
    group = report.result.groups[number]
    trace = group.trace
    told = f"\n{report.asked.against} {_does(group, report.result)}"
    yield Text.assemble((told, "bold red"), f"; this happened {_times(group.count)}")
    yield from (f"  {line}" for line in _values(group, told))
    yield from _timeline(group)
    if number == 0:
        yield ""
        yield from trace_lines(replace(trace, meta=replace(trace.meta, note="")), window().width)
        yield ""
    elif trace.labels:
        yield f"  after: {', '.join(map(step_text, trace.labels))}"
    if (again := report.replayed(number)) is not None:
        yield Text(f"  trace:  {report.saved[number]}", no_wrap=True)
        yield to_copy("  replay:", again)
