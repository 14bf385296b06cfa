"""Prints a finished check: verdict, counterexamples, claims, figures, and what was not checked."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path

from rich.text import Text

from quorate.api.catalog.model import Model
from quorate.api.catalog.named_code import replay_command
from quorate.api.catalog.settings import CheckSettings, assignments, non_defaults
from quorate.api.running.check_verdict import after_steps, when
from quorate.api.running.pitfalls import PITFALLS
from quorate.api.running.results import CheckReport, left_out_by_refinements
from quorate.checkers.result import (
    CheckResult,
    PropertyVerdict,
    RandomSearchCoverage,
    SuggestedCommand,
    Violation,
    premises,
)
from quorate.checkers.specs.growth import explanation_lines
from quorate.language.base.diagnostics import render
from quorate.language.obstacles import obstacle_lines
from quorate.support.installation import ROOT
from quorate.support.memory import size
from quorate.support.omissions import Omission, OmissionKind, limits_among, sentences
from quorate.support.plurals import counted
from quorate.support.system import shell_word
from quorate.traces.claims.explanation import Explanation, explain_violation
from quorate.traces.display.fitting import Line
from quorate.traces.trace import OF_RUNS, TEMPORAL, Setting, Trace, setting_text

from ..terminal.detail import is_verbose
from ..terminal.progress import not_reduced
from ..terminal.screen import NotChecked, ScreenSection, heading, more, to_copy, window

_GOOD = {"holds", "reached"}
_OF_MODULES = OmissionKind.MODULE_WARNING, OmissionKind.STALE_TRANSLATION
_WARNINGS = {*PITFALLS, *_OF_MODULES, OmissionKind.ALTERED_INPUT}
"""The kinds of limit that are shown in full beside any verdict."""


def check_details(report: CheckReport) -> Iterator[ScreenSection]:
    """The lines below the verdict."""
    result = report.result
    failures = (*result.violations, *result.proof.counterexamples)
    first = next((failure for failure in failures if failure.trace is not None), None)
    why = None
    if not is_verbose():
        why = None if first is None else _explained(report, first)
        for failure in failures:
            is_explained = why is not None and failure is first
            place = "" if is_explained else _place(report, failure.property)
            yield from _claimed(report, failure, place, named=len(failures) > 1)
    for failure in failures:
        if (trap := failure.trap()) and trap.diagnostic:
            _, *excerpt = render(trap.diagnostic).splitlines()
            yield from (Text(line, no_wrap=True) for line in excerpt)
    yield title(report.model, report.settings, report.parameters)
    yield from _evidence(report, sparse=bool(failures) and not is_verbose())
    if is_verbose():
        yield from _everything(report)
    elif failures:
        unproved = sum(obligation.answer != "proved" for obligation in result.proof.obligations)
        if unproved > 1:
            yield from _obligations(result, every=False)
        yield from _first_failure(report, failures, first, why)
    else:
        yield from _brief_verdicts(report)
    yield from _cycle_of_views(result)
    if is_verbose() or not failures:
        yield NotChecked(_limits(report))


def _cycle_of_views(result: CheckResult) -> Iterator[ScreenSection]:
    """The first counterexample that only a view makes one."""
    for violation in result.claims.possible_violations:
        if violation.trace and violation.trace.loop is not None and violation.kind in OF_RUNS:
            from quorate.traces.display.diagram import sketch  # A pass shows no trace.

            yield heading(f"{violation.property}, on a cycle of views")
            yield partial(sketch, violation.trace, focus=violation.trace.variables)
            return


def counterexample_lines(report: CheckReport) -> Iterator[ScreenSection]:
    """Only the claim and the steps of a check's one violation."""
    (violation,) = report.result.violations
    assert violation.trace is not None
    yield from _claimed(report, violation, "", named=False)
    yield ""
    yield from _sketched(report, violation, violation.trace, _explained(report, violation))


def _evidence(report: CheckReport, *, sparse: bool) -> Iterator[Line]:
    """The second opinion, the figures and the warnings. With `sparse`, the warnings alone."""
    result = report.result
    opinion = result.compilation.second_opinion
    if result.compilation.refusal:
        yield Text(result.compilation.refusal, style="yellow")
    doubted = (omission.subject for omission in report.omissions if omission.is_doubt)
    if opinion is not None and opinion.summary not in doubted:
        is_confirmed = opinion.states and not (
            opinion.difference or opinion.obstacle or opinion.store
        )
        if not (sparse and is_confirmed):
            yield Text(opinion.summary, style="" if is_confirmed else "yellow")
        if opinion.difference and opinion.store:
            yield Text(opinion.store, style="yellow")
    yield from _obstacles(result)
    if not sparse:
        if (real := result.compilation.coroutines) and real.states and not real.difference:
            yield Text(real.summary)
        yield figures(result, brief=not is_verbose())
        yield from _savings(result)
    yield from _warnings(report)


def _obstacles(result: CheckResult) -> Iterator[Line]:
    """The places to rewrite. The line above has named one, and for a store its copy too."""
    obstacles = result.compilation.obstacles
    if len(obstacles) > 1:
        yield from map(Text, obstacle_lines(obstacles))
    elif obstacles and obstacles[0].advice and result.compilation.refusal:
        yield Text(f"  instead: {obstacles[0].advice}")


def _warnings(report: CheckReport) -> Iterator[Line]:
    """The warnings about a search, and the advice on how to go on."""
    result = report.result
    warnings = left_out_by_refinements(report.model, result)
    for omission in report.omissions:
        if omission.kind in _OF_MODULES and not omission.is_doubt:
            warnings.append(f"warning: {omission}; {omission.remedy}")
        elif omission.kind in (*PITFALLS, OmissionKind.ALTERED_INPUT):
            warnings.append(str(omission))
    warnings += map(not_reduced, result.search.symmetry_obstacles)
    if result.search.partial_order_obstacle:
        warnings.append(f"partial order reduction not used: {result.search.partial_order_obstacle}")
    for warning in warnings:
        yield Text(warning, style="yellow")
    for line in explanation_lines(result):  # Commands and constraints are there to be copied.
        yield Text(line, style="yellow", no_wrap=line.startswith(("would help:", "    ")))
    for advice in result.would_help:
        if isinstance(advice, SuggestedCommand):
            yield to_copy("would help:", advice)
        else:
            yield f"would help: {advice}"
    if result.search.checkpoint:
        yield f"to go on, run this check with --resume {shell_word(result.search.checkpoint)}"


def _savings(result: CheckResult) -> Iterator[str]:
    if reduction := result.search.reduction:
        phrases = ", ".join(reduction.phrases())
        yield f"reduced to a search {phrases}" if phrases else "--reduce has found nothing to merge"
        if result.cut_short or is_verbose() or not phrases:
            yield from reduction.obstacles
    if result.resources.disk_bytes:
        yield f"{size(result.resources.disk_bytes)} of states went to disk"
    if result.resources.exchanged_bytes:
        yield f"{size(result.resources.exchanged_bytes)} of states went from one actor to another"
    if result.search.skipped_steps is not None and not result.search.partial_order_obstacle:
        steps = counted(sum(result.search.coverage.values()), "step")
        saving = f"skipped {result.search.skipped_steps:,} of {steps} out of the visited states"
        yield f"partial order reduction {saving}"


def title(model: Model, settings: CheckSettings, parameters: Mapping[str, Setting]) -> Text:
    """The heading of a result: model, non-default parameters, flaws and instance."""
    text = Text(model.name, style="bold")
    for name, value in non_defaults(model, parameters).items():
        text.append(f" {name}={setting_text(value)}", style="not bold")
    for flaw in settings.flaws:
        text.append(f" +{flaw}", style="red")
    if settings.entry is not None:
        text.append(f"  (instance {settings.entry.name})", style="dim")
    elif settings.bounds is not None:
        text.append(f"  (parameters from instance {settings.bounds})", style="dim")
    return text


def figures(result: CheckResult, *, brief: bool = False) -> str:
    """The figures of a search as one line; `brief` leaves out rates, memory and other costs."""
    if result.random_runs.reach is not None:
        return _drawn(result, result.random_runs.reach, brief=brief)
    if result.random_runs.events is not None:
        line = f"{counted(result.random_runs.events, 'event')}, {_time(result)}"
        return line if brief else f"{line} {_costs(result, result.random_runs.events)}"
    if result.distinct_states is None or result.generated_states is None:
        return _queried(result, brief=brief)
    states = counted(result.distinct_states, "distinct state")
    line = f"{states}, {result.generated_states:,} generated, depth {result.depth}, {_time(result)}"
    return line if brief else f"{line} {_costs(result, result.distinct_states)}"


def _costs(result: CheckResult, count: int) -> str:
    """The rate at which a search has counted, and its memory."""
    rate = count / result.seconds if result.seconds > 0 else 0
    return f"({rate:,.0f}/s), {size(result.peak_memory_bytes)}"


def _time(result: CheckResult) -> str:
    """The time that the user has waited. Rates are those of the search alone."""
    return f"{result.total_seconds or result.seconds:.2f} s"


def _drawn(result: CheckResult, reach: RandomSearchCoverage, *, brief: bool) -> str:
    """The figures of an engine that takes random runs."""
    taken = reach.branches - len(reach.missed)
    line = (
        f"{counted(reach.runs, 'run')}, {counted(reach.steps, 'step')}, "
        f"{counted(reach.states, 'abstract state')}, "
        f"{taken} of {counted(reach.branches, 'branch', 'branches')}, "
        f"{_time(result)}"
    )
    return line if brief else f"{line} {_costs(result, reach.steps)}"


def _queried(result: CheckResult, *, brief: bool) -> str:
    """The figures of an engine that asks a solver."""
    told = [f"{counted(len(result.proof.queries), 'query', 'queries')}", f"{_time(result)}"]
    if result.depth:
        told.insert(0, f"depth {result.depth}")
    if brief:
        return ", ".join(told)
    if result.proof.queries:
        asked = sum(query.seconds for query in result.proof.queries)
        slowest = max(result.proof.queries, key=lambda query: query.seconds)
        told[-1] += f" ({asked:.2f} s in the solver"
        told[-1] += f"; the slowest {slowest.seconds:.2f} s: {slowest.purpose}, {slowest.answer})"
    return ", ".join([*told, size(result.peak_memory_bytes)])


def _claimed(
    report: CheckReport, violation: Violation, place: str, *, named: bool
) -> Iterator[Line]:
    """The author's words for a violated claim, its `place`, and the reason if that says more."""
    name = violation.property
    info = report.model.properties.get(name)
    if info is not None and info.text:
        text = f"{info.text} ({place})" if place else info.text
        yield f"  {name}: {text}" if named else f"  {text}"
    elif place and f"({place})" not in violation.message:
        yield f"  {name} is stated at {place}"
    is_plain = violation.trace is not None and violation.kind in ("always", "step", *OF_RUNS)
    if not is_plain and violation.message not in report.result.reason:
        yield Text(f"  {violation.message}", style="red")


def _place(report: CheckReport, claim: str) -> str:
    """The file and line of a claim, if it has any. A built-in file is named from the package."""
    if claim not in report.model.properties:
        return ""
    place = report.model.place_of(claim)
    path = Path(place.file)
    file = Path("quorate", path.relative_to(ROOT)) if path.is_relative_to(ROOT) else place.file
    return f"{file}:{place.line}"


def _explained(report: CheckReport, violation: Violation) -> Explanation | None:
    """The reason that a claim is false at the end of its counterexample, with the claim's line."""
    why = None if violation.trace is None else explain_violation(violation.trace, report.instance)
    return why and replace(why, place=_place(report, violation.property))


def _first_failure(
    report: CheckReport,
    failures: tuple[Violation, ...],
    first: Violation | None,
    why: Explanation | None,
) -> Iterator[ScreenSection]:
    """The `first` counterexample with its explanation, and the commands that replay all."""
    if first is not None and (trace := first.trace) is not None:
        if len(failures) > 1:
            yield heading(f"{first.property}, {when(trace)}")
        else:
            yield ""
        yield from _sketched(report, first, trace, why)
    yield ""
    for violation in failures:
        yield from _replay(report, violation, "replay:")
    yield from more("the figures" if first is None else "every change of state")


def _sketched(
    report: CheckReport, violation: Violation, trace: Trace, why: Explanation | None
) -> Iterator[ScreenSection]:
    """A counterexample in brief, with its note and its assumptions."""
    from quorate.traces.claims.verification import variables_read  # A pass shows no trace.
    from quorate.traces.display.diagram import sketch

    if trace.meta.parameters != report.parameters:  # the prover tries other sizes
        yield f"with {', '.join(assignments(trace.meta.parameters))}"
    focus: Collection[str] = variables_read(violation.property, report.instance.ir)
    if why or violation.kind == "inductive":  # the first state of that is shown in full
        focus = ()
    elif not focus and (violation.kind == "deadlock" or not trace.labels):
        focus = trace.variables
    yield partial(sketch, trace, focus=focus, printed=_printed(report, trace), why=why)
    # The message of a claim about runs is not shown, and so cannot stand for the note.
    if trace.meta.note not in violation.message or violation.kind == TEMPORAL:
        yield trace.meta.note
    for assumption in report.result.assumed.get(violation.property, ()):
        yield f"assumes: {assumption}"


def _brief_verdicts(report: CheckReport) -> Iterator[ScreenSection]:
    """The claims by verdict, and their assumptions."""
    rows = _verdict_rows(report)
    width = max(map(len, rows), default=0)
    for name, text in rows.items():
        if name in _GOOD:
            style = "green"
        elif name in ("assumes", "evidence"):
            style = "bold"
        else:
            style = "yellow"
        for number, line in enumerate(text.split("\n")):
            label = name if number == 0 else ""
            yield Text.assemble("  ", (label.ljust(width), style), "  ", line)
    yield from _obligations(report.result, every=False)


def _verdict_rows(report: CheckReport) -> dict[str, str]:
    """The text of each row of the brief verdicts, by its label. Empty rows are left out."""
    result = report.result
    rows = {}
    for verdict in PropertyVerdict:
        names = [name for name, found in result.properties.items() if found is verdict]
        rows[verdict.value] = ", ".join(names)
    assumed = dict.fromkeys(text for texts in result.assumed.values() for text in texts)
    rows["assumes"] = "; ".join(assumed)
    doubts = sentences(omission for omission in report.omissions if omission.is_doubt)
    rows["evidence"] = "\n".join(line for line in result.assumptions if line not in doubts)
    return {name: text for name, text in rows.items() if text}


def _limits(report: CheckReport) -> list[Omission]:
    """The limits that are not among the warnings."""
    return [limit for limit in limits_among(report.omissions) if limit.kind not in _WARNINGS]


def _everything(report: CheckReport) -> Iterator[ScreenSection]:
    result = report.result
    yield from _properties(report)
    yield from _coverage(result)
    yield from _bounds(result)
    yield from _obligations(result, every=True)
    if rest := [line for line in result.assumptions if line not in sentences(report.omissions)]:
        yield heading("assumptions and evidence")
        yield from (f"  {line}" for line in rest)
    for violation in (*result.proof.counterexamples, *result.violations):
        yield from _counterexample(report, violation)
    if _limits(report):
        yield ""


def _properties(report: CheckReport) -> Iterator[Text]:
    found = report.result.properties
    witnesses = report.result.claims.witnesses
    places = {name: after_steps(length - 1) for name, length in witnesses.items()}
    for violation in report.result.violations:
        if violation.trace:
            places[violation.property] = when(violation.trace)
    width = max((len(name) for name in found), default=0)
    if found:
        yield heading("claims")
    for name, answer in found.items():
        info = report.model.properties.get(name)
        line = Text(f"  {name:<{width}}  ")
        line.append(answer.value, style="green" if answer.value in _GOOD else "red")
        if name in places:
            line.append(f" {places[name]}")
        if info is not None and info.text:
            line.append(f"  {info.text}", style="dim")
        yield line
        if name in report.result.assumed:
            fair_run = report.result.claims.fair_runs.get(name)
            for text in premises(report.result.assumed[name], fair_run):
                yield Text(f"    {text}")


def _obligations(result: CheckResult, *, every: bool) -> Iterator[Text]:
    """List the conjuncts of a proof, or the unproved ones, with the actions that break each."""
    unproved: dict[tuple[str, str, str], list[tuple[str, str]]] = {}
    for obligation in result.proof.obligations:
        conjunct = (obligation.property, obligation.conjunct, obligation.place)
        if obligation.answer != "proved":
            action = obligation.action or "the start"
            unproved.setdefault(conjunct, []).append((action, obligation.answer))
        elif every:
            unproved.setdefault(conjunct, [])
    if not unproved:
        return
    yield heading("conjuncts")
    width = max(len(name) for name, _, _ in unproved)
    for (name, text, place), answers in unproved.items():
        line = Text(f"  {name:<{width}}  ")
        if not answers:
            line.append("proved", style="green")
        for action, answer in answers:
            told = f"broken by {action}" if answer == "failed" else f"not decided for {action}"
            separator = "" if action == answers[0][0] else ", "
            line.append(separator + told, style="red")
        line.append(f"  ({place})" if text == name else f"  {text}  ({place})", style="dim")
        yield line


def _bounds(result: CheckResult) -> Iterator[Text]:
    if not result.bounds.proposed:
        return
    yield heading("bounds seen").append(" (declare them to catch a value outside)", "not bold")
    for name, annotation in result.bounds.proposed.items():
        record, _, field = name.rpartition(".")
        comment = f"  # in {record}" if record else ""
        yield Text(f"  {field}: {annotation}{comment}")
    imports = "`Annotated` comes from typing, the other names from quorate.language"
    yield Text(f"  They fit these parameters. {imports}.", style="dim")


def _coverage(result: CheckResult) -> Iterator[Text]:
    coverage = result.search.coverage
    if not coverage:
        return
    yield heading(
        "steps enabled in the visited states" if result.search.skipped_steps else "steps taken"
    )
    width = max(len(name) for name in coverage)
    digits = max(len(f"{times:,}") for times in coverage.values())
    for name, times in coverage.items():
        yield Text(f"  {name:<{width}}  {times:>{digits},}")


def _counterexample(report: CheckReport, violation: Violation) -> Iterator[Line]:
    from quorate.traces.display.render import trace_lines

    trace = violation.trace
    if trace is None:
        yield Text(f"\n{violation.property}: {violation.message}", style="bold red")
        return
    yield ""
    why = _explained(report, violation)
    yield from trace_lines(trace, window().width, printed=_printed(report, trace), why=why)
    if why is None and (place := _place(report, violation.property)):
        yield f"{violation.property} is stated at {place}"
    if not trace.claim:
        yield Text(f"\n{violation.message}", style="bold red")
    yield ""
    yield to_copy("check again:", report.command)
    if violation.property in report.saved:
        yield Text(f"trace:       {report.saved[violation.property]}", no_wrap=True)
    yield from _replay(report, violation, "replay:     ")


def _printed(report: CheckReport, trace: Trace) -> dict[int, list[str]]:
    from quorate.traces.display.printing import printed

    # States of an implementation may be none of the spec's.
    return printed(trace, report.instance) if report.limits.against is None else {}


def _replay(report: CheckReport, violation: Violation, label: str) -> Iterator[Text]:
    if (path := report.saved.get(violation.property)) is not None:
        name = report.limits.against or next(iter(report.model.adapters), None)
        yield to_copy(label, replay_command(path, report.model.name, name))
