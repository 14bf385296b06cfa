"""Prints a finished check: verdict, figures, properties, coverage and counterexamples."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import IO

from rich.console import Console
from rich.text import Text

from ...checkers.growth import keeps_growing
from ...checkers.memory import size
from ...checkers.result import CheckResult, Reach, Verdict, Violation, premises
from ...language.base.escaping import plain
from ...language.base.plurals import counted
from ...traces.display.printing import printed
from ...traces.display.render import console_for, render
from ...traces.trace import Setting
from ..catalog.expectations import surprises
from ..catalog.named_code import replay_command
from ..catalog.registry import Model
from ..catalog.settings import Settings, chosen
from ..terminal.progress import not_reduced
from .results import CheckReport, left_out_by_refinements, standing

_STYLE = {
    Verdict.HOLDS: "bold green",
    Verdict.VIOLATED: "bold red",
    Verdict.INCONCLUSIVE: "bold yellow",
    Verdict.ERROR: "bold magenta",
}
_BOUNDS_PAY = 100_000  # states
_GOOD = {"holds", "reached"}


def present(report: CheckReport, file: IO[str]) -> None:
    """Print the report. Colours only on a terminal."""
    console = console_for(file)
    result = report.result
    console.print(title(report.model, report.settings, report.parameters))
    console.print(_verdict(report))
    for note in standing(result):
        console.print(Text(plain(note), style="" if note.startswith("confirmed") else "yellow"))
    for note in left_out_by_refinements(report.model, result):
        console.print(Text(note, style="yellow"))
    console.print(Text(figures(result)))
    for note in _stores(result):
        console.print(Text(note))
    for note in result.unreduced:
        console.print(Text(not_reduced(note), style="yellow"))
    if result.unskipped:
        console.print(Text(f"partial order reduction not used: {result.unskipped}", style="yellow"))
    elif result.skipped_steps is not None:
        steps = counted(sum(result.coverage.values()), "step")
        saving = f"skipped {result.skipped_steps:,} of {steps} out of the visited states"
        console.print(Text(f"partial order reduction {saving}"))
    if result.growing:
        console.print(Text(keeps_growing(result.growing, result.growth_limits), style="yellow"))
    for lines in (_properties(report), _coverage(result), _bounds(result)):
        for line in lines:
            console.print(line)
    for line in _obligations(result):
        console.print(line)
    if result.assumptions:
        console.print(Text("\nassumptions and evidence", style="bold"))
        for assumption in result.assumptions:
            console.print(Text(f"  {assumption}"))
    for violation in (*result.unproved, *result.violations):
        _counterexample(report, violation, console)
    if report.not_checked:
        console.print(Text("\nnot checked", style="bold"))
        for note in report.not_checked:
            console.print(Text(f"  {note}"))


def _stores(result: CheckResult) -> Iterator[str]:
    if result.disk_bytes:
        yield f"{size(result.disk_bytes)} of states went to disk"
    if result.exchanged_bytes:
        yield f"{size(result.exchanged_bytes)} of states went from one actor to another"
    if result.resumable:
        yield f"to go on, run this check with --resume {shlex.quote(result.resumable)}"


def title(model: Model, settings: Settings, parameters: Mapping[str, Setting]) -> Text:
    """The heading of a result: model, non-default parameters, flaws and instance."""
    text = Text(model.name, style="bold")
    for name, value in chosen(model, parameters).items():
        text.append(f" {name}={str(value).lower()}", style="not bold")
    for flaw in settings.flaws:
        text.append(f" +{flaw}", style="red")
    if settings.entry is not None:
        text.append(f"  (instance {settings.entry.name})", style="dim")
    elif settings.bounds is not None:
        text.append(f"  (bounds of {settings.bounds})", style="dim")
    return text


def _verdict(report: CheckReport) -> Text:
    result = report.result
    text = Text(result.verdict.value, style=_STYLE[result.verdict])
    match result.verdict:
        case Verdict.HOLDS if not result.properties:
            text = Text(result.covered, style=_STYLE[Verdict.INCONCLUSIVE])
        case Verdict.HOLDS:
            text.append(f": {result.covered}", style="default not bold")
        case Verdict.ERROR:
            text.append(f": {result.reason}", style="not bold")
        case Verdict.VIOLATED:
            broken = ", ".join(dict.fromkeys(v.property for v in result.violations))
            text.append(f": {broken}", style="not bold")
            if _expected(report):
                text.append(", as the manifest expects", style="default not bold")
        case Verdict.INCONCLUSIVE:
            text.append(f": {result.reason}", style="default not bold")
    for surprise in _surprises(report):
        text.append(f"\nnot as the manifest says: {surprise}", style="bold yellow")
    return text


def _expected(report: CheckReport) -> bool:
    """Return True if the manifest expects this violation."""
    entry = report.settings.entry
    if entry is None or not report.settings.unchanged or _surprises(report):
        return False
    return entry.violates in {v.property for v in report.result.violations}


def _surprises(report: CheckReport) -> list[str]:
    """List differences from the manifest, if the instance was checked unmodified."""
    settings, entry = report.settings, report.settings.entry
    if entry is None or not settings.unchanged or settings.symmetry is not entry.symmetry:
        return []
    if report.model.manifest is None:  # the instance is a base's, whose results need not hold
        return []
    if report.result.verdict is Verdict.INCONCLUSIVE:  # the limit is reported instead
        return []
    if settings.partial_order is not entry.partial_order:
        entry = replace(entry, distinct=None, generated=None, depth=None)
    return surprises(entry, report.result)


def figures(result: CheckResult) -> str:
    """The figures of a search as one line."""
    if result.reach is not None:
        return _drawn(result, result.reach)
    if result.events is not None:
        rate = result.events / result.seconds if result.seconds > 0 else 0
        told = f"{counted(result.events, 'event')}, {result.seconds:.2f} s ({rate:,.0f}/s)"
        return f"{told}, {size(result.peak_memory_bytes)}"
    if result.distinct_states is None or result.generated_states is None:
        return _queried(result)
    rate = result.distinct_states / result.seconds if result.seconds > 0 else 0
    return (
        f"{counted(result.distinct_states, 'distinct state')}, "
        f"{result.generated_states:,} generated, depth {result.depth}, "
        f"{result.seconds:.2f} s ({rate:,.0f}/s), {size(result.peak_memory_bytes)}"
    )


def _drawn(result: CheckResult, reach: Reach) -> str:
    """The figures of an engine that takes random runs."""
    rate = reach.steps / result.seconds if result.seconds > 0 else 0
    taken = reach.branches - len(reach.missed)
    return (
        f"{counted(reach.runs, 'run')}, {counted(reach.steps, 'step')}, "
        f"{counted(reach.states, 'abstract state')}, "
        f"{taken} of {counted(reach.branches, 'branch', 'branches')}, "
        f"{result.seconds:.2f} s ({rate:,.0f}/s), "
        f"{size(result.peak_memory_bytes)}"
    )


def _queried(result: CheckResult) -> str:
    """The figures of an engine that asks a solver."""
    told = [f"{counted(len(result.queries), 'query', 'queries')}", f"{result.seconds:.2f} s"]
    if result.depth:
        told.insert(0, f"depth {result.depth}")
    if result.queries:
        asked = sum(query.seconds for query in result.queries)
        slowest = max(result.queries, key=lambda query: query.seconds)
        told[-1] += f" ({asked:.2f} s in the solver"
        told[-1] += f"; the slowest {slowest.seconds:.2f} s: {slowest.purpose}, {slowest.answer})"
    return ", ".join([*told, size(result.peak_memory_bytes)])


def _properties(report: CheckReport) -> Iterator[Text]:
    found = report.result.properties
    lengths = dict(report.result.witnesses)
    lengths |= {v.property: len(v.trace) for v in report.result.violations if v.trace}
    width = max((len(name) for name in found), default=0)
    if found:
        yield Text("\nproperties", style="bold")
    for name, verdict in found.items():
        info = report.model.properties.get(name)
        line = Text(f"  {name:<{width}}  ")
        line.append(verdict.value, style="green" if verdict.value in _GOOD else "red")
        if name in lengths:
            line.append(f" in {counted(lengths[name], 'state')}")
        if info is not None and info.text:
            line.append(f"  {info.text}", style="dim")
        yield line
        if name in report.result.assumed:
            for text in premises(report.result.assumed[name], report.result.fair_runs.get(name)):
                yield Text(f"    {text}")


def _obligations(result: CheckResult) -> Iterator[Text]:
    """List the conjuncts of a proof, with the actions that fail to preserve each."""
    if not result.obligations:
        return
    yield Text("\nconjuncts", style="bold")
    conjuncts = dict.fromkeys((one.property, one.conjunct, one.place) for one in result.obligations)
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
    large = (result.distinct_states or 0) >= _BOUNDS_PAY
    use = "declare them to save time and memory" if large else "they pay in larger searches"
    yield Text("\nbounds seen", style="bold").append(f" ({use})", style="not bold")
    for name, annotation in result.proposed_bounds.items():
        record, _, field = name.rpartition(".")
        yield Text(f"  {field}: {annotation}{f'  # in {record}' if record else ''}")
    imports = "`Annotated` comes from typing, the other names from quorate.language"
    yield Text(f"  They fit these parameters. {imports}.", style="dim")


def _coverage(result: CheckResult) -> Iterator[Text]:
    if not result.coverage:
        return
    heading = "steps enabled in the visited states" if result.skipped_steps else "steps taken"
    yield Text(f"\n{heading}", style="bold")
    width = max(len(name) for name in result.coverage)
    digits = max(len(f"{times:,}") for times in result.coverage.values())
    for name, times in result.coverage.items():
        yield Text(f"  {name:<{width}}  {times:>{digits},}")
    idle = result.never_taken()
    if idle and not result.skipped_steps:
        actions = idle[0] if len(idle) == 1 else f"{len(idle)} actions"
        yield Text(f"  warning: {actions} never taken", style="yellow")
    for warning in result.reach.warnings if result.reach is not None else ():
        yield Text(f"  warning: {warning}", style="yellow")


def _counterexample(report: CheckReport, violation: Violation, console: Console) -> None:
    console.print()
    if violation.trace is None:
        console.print(Text(f"{violation.property}: {violation.message}", style="bold red"))
        return
    # States of an implementation may be none of the spec's.
    own = report.limits.against is None
    render(
        violation.trace, console, printed=printed(violation.trace, report.instance) if own else None
    )
    if not violation.trace.claim:
        console.print(Text(f"\n{violation.message}", style="bold red"))
    for line in _next(report, violation):
        console.print(Text(line))


def _next(report: CheckReport, violation: Violation) -> Iterable[str]:
    """Yield the path of a counterexample and the commands that reproduce it."""
    path = report.saved.get(violation.property)
    yield f"\ncheck again: {report.command}"
    if path is None:
        return
    yield f"trace:       {path}"
    known = report.model.adapters
    name = report.limits.against or next(iter(known), None)
    yield f"replay:      {replay_command(path, report.model.name, name)}"
