"""Prints a finished check: verdict, counterexamples, properties, figures and limits."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from functools import partial

from rich.text import Text

from ...api.catalog.named_code import replay_command
from ...api.catalog.registry import Model
from ...api.catalog.settings import CheckSettings, assignments, non_defaults
from ...api.running.check_verdict import after_steps, when
from ...api.running.results import CheckReport, left_out_by_refinements
from ...checkers.result import (
    CheckResult,
    PropertyVerdict,
    RandomSearchCoverage,
    Violation,
    premises,
)
from ...checkers.specs.growth import growth_note
from ...support.memory import size
from ...support.omissions import limits_among, sentences
from ...support.plurals import counted
from ...traces.claims.explanation import explain_violation
from ...traces.claims.verification import variables_read
from ...traces.display.diagram import sketch
from ...traces.display.fitting import Line
from ...traces.display.printing import printed
from ...traces.display.render import trace_lines
from ...traces.trace import OF_RUNS, Setting, Trace
from ..terminal.detail import is_verbose
from ..terminal.progress import not_reduced
from ..terminal.screen import ScreenSection, heading, more, to_copy, window

_GOOD = {"holds", "reached"}


def check_details(report: CheckReport) -> Iterator[ScreenSection]:
    """The lines below the verdict."""
    result = report.result
    failures = *result.violations, *result.unproved
    for one in () if is_verbose() else failures:
        yield from _claimed(report, one, named=len(failures) > 1)
    yield title(report.model, report.settings, report.parameters)
    yield from _evidence(report, sparse=bool(failures) and not is_verbose())
    if is_verbose():
        yield from _everything(report)
    elif failures:
        several = sum(one.answer != "proved" for one in result.obligations) > 1
        yield from _obligations(result, every=False) if several else ()
        yield from _first_failure(report, failures)
    else:
        yield from _brief_verdicts(report)


def _evidence(report: CheckReport, *, sparse: bool) -> Iterator[Line]:
    """The second opinion, the figures and the warnings. With `sparse`, the warnings alone."""
    result, opinion = report.result, report.result.second_opinion
    if result.not_compiled:
        yield Text(result.not_compiled, style="yellow")
    doubted = (one.subject for one in report.omissions if one.is_doubt)
    if opinion is not None and opinion.summary not in doubted:
        is_confirmed = opinion.states and not (
            opinion.difference or opinion.obstacle or opinion.store
        )
        if not (sparse and is_confirmed):
            yield Text(opinion.summary, style="" if is_confirmed else "yellow")
        if opinion.difference and opinion.store:
            yield Text(opinion.store, style="yellow")
    if not sparse:
        if (real := result.coroutines) and real.states and not real.difference:
            yield Text(real.summary)
        yield figures(result, brief=not is_verbose())
        yield from _savings(result)
    warnings = left_out_by_refinements(report.model, result)
    warnings += map(not_reduced, result.symmetry_obstacles)
    if result.unskipped:
        warnings.append(f"partial order reduction not used: {result.unskipped}")
    if result.growing:
        warnings.append(growth_note(result.growing, result.growth_limits))
    yield from (Text(one, style="yellow") for one in warnings)
    for one in result.would_help:
        is_command = one.startswith("quorate ")
        yield to_copy("would help:", one) if is_command else f"would help: {one}"
    if result.resumable:
        yield f"to go on, run this check with --resume {shlex.quote(result.resumable)}"


def _savings(result: CheckResult) -> Iterator[str]:
    if result.disk_bytes:
        yield f"{size(result.disk_bytes)} of states went to disk"
    if result.exchanged_bytes:
        yield f"{size(result.exchanged_bytes)} of states went from one actor to another"
    if result.skipped_steps is not None and not result.unskipped:
        steps = counted(sum(result.coverage.values()), "step")
        saving = f"skipped {result.skipped_steps:,} of {steps} out of the visited states"
        yield f"partial order reduction {saving}"


def title(model: Model, settings: CheckSettings, parameters: Mapping[str, Setting]) -> Text:
    """The heading of a result: model, non-default parameters, flaws and instance."""
    text = Text(model.name, style="bold")
    for name, value in non_defaults(model, parameters).items():
        text.append(f" {name}={str(value).lower()}", style="not bold")
    for flaw in settings.flaws:
        text.append(f" +{flaw}", style="red")
    if settings.entry is not None:
        text.append(f"  (instance {settings.entry.name})", style="dim")
    elif settings.bounds is not None:
        text.append(f"  (parameters from instance {settings.bounds})", style="dim")
    return text


def figures(result: CheckResult, *, brief: bool = False) -> str:
    """The figures of a search as one line; `brief` leaves out the costs of runs and queries."""
    if result.reach is not None:
        return _drawn(result, result.reach, brief=brief)
    if result.events is not None:
        rate = result.events / result.seconds if result.seconds > 0 else 0
        told = f"{counted(result.events, 'event')}, {result.seconds:.2f} s ({rate:,.0f}/s)"
        return f"{told}, {size(result.peak_memory_bytes)}"
    if result.distinct_states is None or result.generated_states is None:
        return _queried(result, brief=brief)
    rate = result.distinct_states / result.seconds if result.seconds > 0 else 0
    return (
        f"{counted(result.distinct_states, 'distinct state')}, "
        f"{result.generated_states:,} generated, depth {result.depth}, "
        f"{result.seconds:.2f} s ({rate:,.0f}/s), {size(result.peak_memory_bytes)}"
    )


def _drawn(result: CheckResult, reach: RandomSearchCoverage, *, brief: bool) -> str:
    """The figures of an engine that takes random runs."""
    rate = reach.steps / result.seconds if result.seconds > 0 else 0
    taken = reach.branches - len(reach.missed)
    return (
        f"{counted(reach.runs, 'run')}, {counted(reach.steps, 'step')}, "
        f"{counted(reach.states, 'abstract state')}, "
        f"{taken} of {counted(reach.branches, 'branch', 'branches')}, "
        f"{result.seconds:.2f} s"
    ) + f" ({rate:,.0f}/s), {size(result.peak_memory_bytes)}" * (not brief)


def _queried(result: CheckResult, *, brief: bool) -> str:
    """The figures of an engine that asks a solver."""
    told = [f"{counted(len(result.queries), 'query', 'queries')}", f"{result.seconds:.2f} s"]
    if result.depth:
        told.insert(0, f"depth {result.depth}")
    if result.queries and not brief:
        asked = sum(query.seconds for query in result.queries)
        slowest = max(result.queries, key=lambda query: query.seconds)
        told[-1] += f" ({asked:.2f} s in the solver"
        told[-1] += f"; the slowest {slowest.seconds:.2f} s: {slowest.purpose}, {slowest.answer})"
    return ", ".join([*told, size(result.peak_memory_bytes)])


def _claimed(report: CheckReport, violation: Violation, *, named: bool) -> Iterator[Line]:
    """The author's words for a violated property, and the reason if its name is not enough."""
    info = report.model.properties.get(violation.property)
    if info is not None and info.text:
        yield f"  {violation.property}: {info.text}" if named else f"  {info.text}"
    is_plain = violation.trace is not None and violation.kind in ("always", "step", *OF_RUNS)
    if not is_plain and violation.message not in report.result.reason:
        yield Text(f"  {violation.message}", style="red")


def _first_failure(report: CheckReport, failures: tuple[Violation, ...]) -> Iterator[ScreenSection]:
    """The first counterexample, and the commands that replay all."""
    result = report.result
    first = next((one for one in failures if one.trace is not None), None)
    if first is not None and (trace := first.trace) is not None:
        yield heading(f"{first.property}, {when(trace)}") if len(failures) > 1 else ""
        if trace.meta.parameters != report.parameters:  # the prover tries other sizes
            yield f"with {', '.join(assignments(trace.meta.parameters))}"
        read = variables_read(first.property, report.instance.ir)
        focus = read or (trace.variables if first.kind == "deadlock" or not trace.labels else ())
        why = explain_violation(trace, report.instance)
        if why or first.kind == "inductive":  # the first state of that is shown in full
            focus = ()
        yield partial(sketch, trace, focus=focus, printed=_printed(report, trace), why=why)
        yield from [trace.meta.note] * (trace.meta.note not in first.message)
        yield from (f"assumes: {one}" for one in result.assumed.get(first.property, ()))
    yield ""
    for violation in failures:
        yield from _replay(report, violation, "replay:")
    changes = "every change of state, " * (first is not None)
    yield from more(f"{changes}the figures, and what was not checked")


def _brief_verdicts(report: CheckReport) -> Iterator[ScreenSection]:
    """The properties by verdict, with assumptions and limits."""
    result = report.result
    rows = {
        one.value: ", ".join(name for name, found in result.properties.items() if found is one)
        for one in PropertyVerdict
    }
    assumed = dict.fromkeys(text for texts in result.assumed.values() for text in texts)
    rows["assumes"] = "; ".join(assumed)
    doubts = sentences(one for one in report.omissions if one.is_doubt)
    rows["evidence"] = "\n".join(one for one in result.assumptions if one not in doubts)
    limits = dict.fromkeys(one.brief for one in limits_among(report.omissions))
    rows["not checked"] = "; ".join(limits)
    rows = {name: text for name, text in rows.items() if text}
    width = max(map(len, rows), default=0)
    yield ""
    for name, text in rows.items():
        other = "bold" if name in ("assumes", "evidence") else "yellow"
        style = "green" if name in _GOOD else other
        for number, line in enumerate(text.split("\n")):
            yield Text.assemble((("" if number else name).ljust(width), style), "  ", line)
    yield from _obligations(result, every=False)
    yield from more("each property, the steps taken, and these limits in full")


def _everything(report: CheckReport) -> Iterator[Line]:
    result = report.result
    yield from _properties(report)
    yield from _coverage(result)
    yield from _bounds(result)
    yield from _obligations(result, every=True)
    if rest := [one for one in result.assumptions if one not in sentences(report.omissions)]:
        yield heading("assumptions and evidence")
        yield from (f"  {one}" for one in rest)
    for violation in (*result.unproved, *result.violations):
        yield from _counterexample(report, violation)
    if limits := limits_among(report.omissions):
        yield heading("not checked")
        yield from (f"  {one}" for one in limits)


def _properties(report: CheckReport) -> Iterator[Text]:
    found = report.result.properties
    places = {name: after_steps(length - 1) for name, length in report.result.witnesses.items()}
    places |= {v.property: when(v.trace) for v in report.result.violations if v.trace}
    width = max((len(name) for name in found), default=0)
    if found:
        yield heading("properties")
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
            for text in premises(report.result.assumed[name], report.result.fair_runs.get(name)):
                yield Text(f"    {text}")


def _obligations(result: CheckResult, *, every: bool) -> Iterator[Text]:
    """List the conjuncts of a proof, or the unproved ones, with the actions that break each."""
    listed = [one for one in result.obligations if every or one.answer != "proved"]
    if not listed:
        return
    yield heading("conjuncts")
    conjuncts = dict.fromkeys((one.property, one.conjunct, one.place) for one in listed)
    width = max(len(name) for name, _, _ in conjuncts)
    for key in conjuncts:
        of_it = [o for o in result.obligations if (o.property, o.conjunct, o.place) == key]
        open_ = [(o.action or "the start", o.answer) for o in of_it if o.answer != "proved"]
        name, text, place = key
        line = Text(f"  {name:<{width}}  ")
        if not open_:
            line.append("proved", style="green")
        for action, answer in open_:
            told = f"broken by {action}" if answer == "failed" else f"not decided for {action}"
            line.append(f"{', ' if action != open_[0][0] else ''}{told}", style="red")
        line.append(f"  {text}  ({place})", style="dim")
        yield line


def _bounds(result: CheckResult) -> Iterator[Text]:
    if not result.proposed_bounds:
        return
    yield heading("bounds seen").append(" (declare them to catch a value outside)", "not bold")
    for name, annotation in result.proposed_bounds.items():
        record, _, field = name.rpartition(".")
        yield Text(f"  {field}: {annotation}{f'  # in {record}' if record else ''}")
    imports = "`Annotated` comes from typing, the other names from quorate.language"
    yield Text(f"  They fit these parameters. {imports}.", style="dim")


def _coverage(result: CheckResult) -> Iterator[Text]:
    if not result.coverage:
        return
    yield heading("steps enabled in the visited states" if result.skipped_steps else "steps taken")
    width = max(len(name) for name in result.coverage)
    digits = max(len(f"{times:,}") for times in result.coverage.values())
    for name, times in result.coverage.items():
        yield Text(f"  {name:<{width}}  {times:>{digits},}")


def _counterexample(report: CheckReport, violation: Violation) -> Iterator[Line]:
    trace = violation.trace
    if trace is None:
        yield Text(f"\n{violation.property}: {violation.message}", style="bold red")
        return
    yield ""
    why = explain_violation(trace, report.instance)
    yield from trace_lines(trace, window().width, printed=_printed(report, trace), why=why)
    if not trace.claim:
        yield Text(f"\n{violation.message}", style="bold red")
    yield ""
    yield to_copy("check again:", report.command)
    if violation.property in report.saved:
        yield Text(f"trace:       {report.saved[violation.property]}", no_wrap=True)
    yield from _replay(report, violation, "replay:     ")


def _printed(report: CheckReport, trace: Trace) -> dict[int, list[str]]:
    # States of an implementation may be none of the spec's.
    return printed(trace, report.instance) if report.limits.against is None else {}


def _replay(report: CheckReport, violation: Violation, label: str) -> Iterator[Text]:
    if (path := report.saved.get(violation.property)) is not None:
        name = report.limits.against or next(iter(report.model.adapters), None)
        yield to_copy(label, replay_command(path, report.model.name, name))
