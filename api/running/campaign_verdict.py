"""Puts the verdict of a campaign into words: where the code differs, and how."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import asdict

from quorate.checkers.code.conformance import Conformance, DivergenceGroup
from quorate.checkers.code.conformance.result import Divergence
from quorate.checkers.code.result_parts import CoverageGoal
from quorate.checkers.code.stages import CampaignStage
from quorate.harness.replay import ReplayResult
from quorate.reports.json_objects import Json
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status
from quorate.traces.display.contrasts import contrast
from quorate.traces.display.statements import statement_lines
from quorate.traces.formatting import step_text
from quorate.traces.statements import statements_json
from quorate.traces.trace import KeyedSteps, Outcome

from ..catalog.settings import assignments
from .causes import DivergenceCause
from .conform import ConformanceReport

_TABLE = "the table shows only the lines where a task waits or ends"

_COVERED = {"edges": "transitions", "actions": "actions", "paths": "pairs of transitions"}


def conformance_result(report: ConformanceReport) -> CommandResult[ConformanceReport]:
    """The result of `quorate conform`."""
    verdict = report.result.agreement
    return CommandResult(
        status=verdict.status,
        outcome=verdict.value,
        reason=summary(report),
        evidence=report,
        covered=coverage_line(report),
        omissions=report.omissions,
    )


def conformance_document(report: ConformanceReport) -> Json:
    """The JSON object of `quorate conform`, with the cause of the decisive divergence.

    `places` are the lines of code behind it, the most likely first, each with the fields of a
    `CodeLine`. `claims` says whether a claim is false in the code's own state there. `statements`
    are the requests to database servers in the steps that fail.
    """
    group = decisive(report.result)
    if group is None:
        return {**report.document(), "places": [], "claims": None, "statements": []}
    cause = report.cause(group)
    diverges = report.result.agreement.status is Status.VIOLATED
    claims = cause.claims.document() if diverges else None
    return {
        **report.document(),
        "places": [asdict(line) for line in cause.lines],
        "claims": claims,
        "statements": statements_json(report.statements(group)),
    }


def decisive(result: Conformance) -> DivergenceGroup | None:
    """The first divergence among those that the verdict rests on."""
    wanted = {Status.USAGE: 0, Status.VIOLATED: 1}.get(result.agreement.status, 2)

    def rank(group: DivergenceGroup) -> tuple[bool, bool]:
        kind = {Outcome.ADAPTER_ERROR: 0, Outcome.INCONCLUSIVE: 2}.get(group.first.outcome, 1)
        return kind != wanted, group.first.is_untried

    return min(result.groups, key=rank, default=None)


def summary(report: ConformanceReport) -> str:
    """Explain the verdict in one line."""
    result = report.result
    name = report.asked.against
    group = decisive(result)
    if group is None or result.agreement.status is Status.INCONCLUSIVE:
        reasons = list(result.reasons)
        if group is not None:
            reasons.append(f"{counted(len(result.divergences), 'step')} undecided")
        agreed = f"{name} agreed with the spec after every step"
        if report.asked.quick:
            agreed += " in a small pass"
        return "; ".join(reasons) or agreed
    if result.agreement.status is Status.USAGE:
        return group.first.reason
    line = f"{name} {divergence_words(group, result)}"
    if raised := " ".join(assignments(report.raised)):
        line += f", in a larger instance with {raised}"
    return line


def divergence_words(group: DivergenceGroup, result: Conformance) -> str:
    """The words for a divergence, after the name of the code."""
    first = group.first
    if group.race is not None:
        return f"{result.fault_inside_steps}: {first.reason}"
    if group.trace.meta.time_passes:
        if first.label is None:
            return "fails as time passes after the start"
        return (
            f"fails as time passes after step {len(group.trace.labels)}, {step_text(first.label)}"
        )
    if first.label is None:
        return "differs from the spec at the start"
    if (guard := group.guard) is not None:
        step = f"step {len(guard.attempt)}, {step_text(first.label)}"
        return f"lacks the guard {guard.names}, and takes {step}"
    step = f"step {len(group.trace.labels) + first.beyond}, {step_text(first.label)}"
    if (keys := group.trace.meta.keys) is not None:
        step = f"step {len(keys.steps)}, {step_text(first.label)} for key {keys.steps[-1][0]}"
    if first.outcome in (Outcome.ADAPTER_ERROR, Outcome.INCONCLUSIVE):
        if first.beyond:
            step += ", which the spec forbids"
        return f"could not be judged at {step}"
    if first.reason_parts and first.reason_parts.fate:
        forbidden = ", which the spec forbids" if first.beyond else ""
        return f"{first.reason_parts.fate.value} at {step}{forbidden}"
    if first.outcome is Outcome.RAISED:
        return f"raises an exception at {step}"
    if first.beyond:
        return f"takes a step that the spec forbids: {step}"
    if first.outcome is Outcome.STEP_REFUSED:
        return f"refuses a step that the spec allows: {step}"
    return f"differs from the spec at {step}"


def cause_in(report: ConformanceReport, group: DivergenceGroup) -> Iterator[str]:
    """Run the code up to a divergence again, and name the broken claims and the lines."""
    return cause_lines(report.cause(group))


def value_lines(
    group: DivergenceGroup, said: str, *, brief: bool = False, cause_follows: bool = False
) -> Iterator[str]:
    """The differences of a divergence, with its reason unless that has been `said`.

    If the step that lacks a guard breaks a claim at once, the reason says no more than the cause.
    """
    at_once = group.guard is not None and len(group.trace.labels) <= len(group.guard.attempt)
    is_said = group.first.reason in said or (cause_follows and at_once)
    return difference_lines(group.first, said=is_said, brief=brief)


def difference_lines(
    end: Divergence | ReplayResult, *, said: bool, brief: bool, spec: str = "the spec"
) -> Iterator[str]:
    """The fields in which the code differs, and a reason if it says more than they do."""
    parts = end.reason_parts if end.reason_parts and end.reason_parts.only_states else None
    if end.reason and not (said or parts):
        yield f"refused: {end.reason}" if end.outcome is Outcome.STEP_REFUSED else end.reason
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
        yield from value_lines(first, summary(report), cause_follows=True)


def further_details(report: ConformanceReport) -> Iterator[str]:
    """The rest, after the lines of code: a timeline, and a line for each other divergence."""
    first = decisive(report.result)
    if first is not None:
        yield from filter(None, timeline_lines(first))
        yield from filter(None, statement_table(report, first))
    others = [group for group in report.result.groups if group is not first]
    lines = [f"it also {divergence_words(group, report.result)}" for group in others]
    yield from dict.fromkeys(lines)


def keyed_steps(keys: KeyedSteps | None) -> Iterator[str]:
    """The steps of a run with several keys, if it is one."""
    if keys is not None and keys.steps:
        yield ""
        yield "the steps, and the key for which each was taken"
        for number, (key, label) in enumerate(keys.steps, 1):
            yield f"{number:3}  key {key}: {step_text(label)}"


def statement_table(
    report: ConformanceReport, group: DivergenceGroup, width: int = 96, *, whole: bool = False
) -> Iterator[str]:
    """The statements of a divergence under a heading, if it has any."""
    if rows := report.statements(group):
        yield ""
        yield f"the statements{' of the failing step' if group.race is None else ''}, in order"
        yield from statement_lines(rows, width, whole=whole, said=group.first.reason)


def timeline_lines(group: DivergenceGroup, *, whole: bool = False) -> Iterator[str]:
    """The delays and the table of a race or a crash, with a line that says how to read it."""
    yield from keyed_steps(group.trace.meta.keys)
    if group.race is not None and (failure := group.race.failure) is not None:
        legend = _TABLE
        if failure.told:
            legend += "; >> marks a delay or a fault"
        for line in group.race.timeline(said=group.first.reason, whole=whole):
            yield line
            if not line:
                yield legend


def coverage_line(report: ConformanceReport) -> str:
    """The part of the spec's graph on which the code agreed."""
    result = report.result
    transitions = result.transitions
    what = _COVERED[transitions.cover.value]
    states = counted(transitions.states, "state")
    if CampaignStage.TRANSITIONS not in result.stages:
        edges = counted(transitions.edges, "transition")
        return f"the spec has {edges} between {states}; {report.seconds:.1f} s"
    wanted = transitions.edges if transitions.cover is CoverageGoal.EDGES else transitions.wanted
    told = f"the code agreed on {transitions.covered:,} of the spec's {wanted:,} {what}"
    return f"{told}, between {states}; {report.seconds:.1f} s"
