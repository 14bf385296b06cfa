"""Runs one conformance test, and describes its result as text and as JSON."""

from __future__ import annotations

import re
import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ...language.base.failures import UsageError
from ...language.base.plurals import counted
from ...language.ir.bounds import bounds
from ...traces.formatting import step_text
from ...traces.replaying.coverage import pending_lines, unshown_lines
from ...traces.trace import Outcome, Setting
from ..catalog.named_code import replay_command
from ..catalog.registry import Model
from ..catalog.settings import Settings, instance_options, numbers, stored
from ..terminal.outputs import DEFAULT_TRACE_DIR, stdout_is_ours
from ..terminal.progress import Progress
from ..terminal.status import Status
from ..terminal.suggest import unknown
from .instances import build, implementation, under_python
from .opinions import trusted
from .results import sign
from .saving import file_name, save

if TYPE_CHECKING:
    from rich.console import Console

    from ...checkers.conformance import Conformance, Group
    from ...checkers.conformance.result import Overlaps
    from ...language.instance import Instance

ENGINE = "conform"
EDGES = "edges"
"""The default of `--cover`."""
SECONDS, STATES = 45.0, 100_000
"""Default limits if no instance is named, so that the command ends within a minute."""
STEP_LIMIT = 10.0
"""Timeout in seconds for an adapter call, and for a session to become quiet."""
NO_OVERLAP = "steps never overlapped: each ended before the next began, so no race was tried"


@dataclass(frozen=True)
class Asked:
    """The options of a conformance run."""

    against: str
    cover: str = EDGES
    beyond: bool = False
    workers: int = 1
    max_states: int | None = None
    time_limit: float | None = None
    by_itself: bool = False
    """True if the instance was chosen automatically; default limits then apply."""
    schedules: int | None = None
    seed: int = 0

    @property
    def limits(self) -> tuple[int | None, float | None]:
        """The effective limits in states and seconds."""
        given = self.max_states, self.time_limit
        return (STATES, SECONDS) if self.by_itself and given == (None, None) else given


@dataclass(frozen=True)
class ConformanceReport:
    """A finished conformance run. `saved` has the path of each group's trace, or None."""

    model: Model
    settings: Settings
    asked: Asked
    parameters: Mapping[str, Setting]
    result: Conformance
    saved: tuple[Path | None, ...]
    command: str
    instance: Instance | None = None
    standing: Sequence[str] = ()
    """Lines on the spec's side: that it runs under CPython, or is not confirmed by it."""

    def replayed(self, number: int) -> str | None:
        """The command that shows a group's divergence again."""
        path = self.saved[number]
        if path is None:
            return None
        return replay_command(path, self.model.name, self.asked.against)


def run(
    model: Model, settings: Settings, asked: Asked, trace_dir: Path | None, *, quiet: bool
) -> tuple[ConformanceReport, str]:
    """Drive an implementation. Return the report, and the reason if traces were not saved."""
    from ...checkers.conformance import Cover
    from ...checkers.conformance import conform as driven

    kinds = [one.value for one in Cover]
    if asked.cover not in kinds:
        raise unknown("kind of cover", asked.cover, kinds)
    instance, standing = trusted(model, settings)
    adapter, flaws = implementation(model, asked.against, settings.flaws)
    max_states, time_limit = asked.limits
    with Progress(quiet=quiet) as progress, stdout_is_ours():
        result = driven(
            instance,
            adapter,
            cover=Cover(asked.cover),
            flaws=flaws,
            beyond=asked.beyond,
            roomy=_roomy(model, settings, instance) if asked.beyond else None,
            workers=asked.workers,
            max_states=max_states,
            time_limit=time_limit,
            step_limit=STEP_LIMIT,
            progress=progress.say,
            schedules=asked.schedules,
            seed=asked.seed,
        )
    parameters = stored(instance.parameters)
    command = _command(model, settings, asked, parameters)
    groups = tuple(
        replace(one, trace=sign(one.trace, model, settings, parameters, command))
        for one in result.groups
    )
    names = {
        str(number): file_name(model, settings, parameters, _named(group), ENGINE)
        for number, group in enumerate(groups)
    }
    traces = {str(number): group.trace for number, group in enumerate(groups)}
    saved, problem = save(traces, names, lambda _: instance, trace_dir or DEFAULT_TRACE_DIR)
    places = tuple(saved.get(str(number)) for number in range(len(groups)))
    result = replace(result, groups=groups)
    about = model, settings, asked, parameters
    return ConformanceReport(*about, result, places, command, instance, standing), problem


def _roomy(model: Model, settings: Settings, instance: Instance) -> Instance | None:
    """Build the instance with the largest bounds that are valid together.

    A bound is a parameter that a `within` reads, or that is called `max_...`. Other numbers, such
    as the size of a quorum, belong to the protocol.
    """
    make = build if instance.compiled else under_python
    named = set(re.findall(r"(\w+)=-?\d", " ".join(bounds(instance.ir))))
    far = {n: high for n, (_, high) in numbers(model).items() if n in named or n.startswith("max_")}
    with suppress(UsageError):
        return make(model, {**settings.parameters, **far}, settings.flaws)
    found, chosen = None, dict(settings.parameters)
    for name, high in far.items():
        with suppress(UsageError):
            found = make(model, {**chosen, name: high}, settings.flaws)
            chosen[name] = high
    return found


def _named(group: Group) -> str:
    """The part of a file name that identifies a group of divergences."""
    first = group.first
    what = (
        "overlap" if group.race is not None else "beyond" if first.beyond else first.outcome.value
    )
    action = first.label.action if first.label else "start"
    return re.sub(r"_", "-", ".".join([action, what, *first.fields]))


def _command(
    model: Model, settings: Settings, asked: Asked, parameters: Mapping[str, Setting]
) -> str:
    """The command that repeats this run."""
    words = ["quorate", "conform", model.name, *instance_options(settings, parameters)]
    words += ["--against", asked.against]
    words += ["--cover", asked.cover] if asked.cover != EDGES else []
    words += ["--beyond"] if asked.beyond else []
    words += ["--max-states", str(asked.max_states)] if asked.max_states else []
    words += ["--time-limit", f"{asked.time_limit:g}"] if asked.time_limit else []
    words += ["--schedules", str(asked.schedules)] if asked.schedules else []
    words += ["--seed", str(asked.seed)] if asked.seed else []
    return shlex.join(words)


def status_of(result: Conformance) -> Status:
    """The exit status of an answer."""
    from ...checkers.conformance import Agreement

    match result.agreement:
        case Agreement.CONFORMS:
            return Status.HOLDS
        case Agreement.DIVERGED:
            return Status.VIOLATED
        case Agreement.INCONCLUSIVE:
            return Status.INCONCLUSIVE
        case Agreement.ERROR:
            return Status.USAGE


# -- as data --------------------------------------------------------------------------------------


def document(report: ConformanceReport) -> dict[str, Any]:
    """The JSON object of a report."""
    result, entry, overlaps = report.result, report.settings.entry, report.result.overlaps
    return {
        "model": report.model.name,
        "instance": entry.name if entry else None,
        "parameters": dict(report.parameters),
        "flaws": list(report.settings.flaws),
        "against": report.asked.against,
        "control": result.control.value,
        "cover": result.cover.value,
        "verdict": result.agreement.value,
        "reasons": list(result.reasons),
        "not_driven": list(result.not_driven),
        "not_checked": list(result.not_checked),
        "states": result.states,
        "edges": result.edges,
        "edges_driven": result.driven,
        "wanted": result.wanted,
        "covered": result.covered,
        "actions": {name: {"driven": d, "edges": e} for name, (d, e) in result.actions.items()},
        "steps": result.steps,
        "least_steps": result.least,
        "sessions": result.sessions,
        "attempts": result.attempts,
        "bounded": result.bounded,
        "excused": dict(result.excused),
        "refused": dict(result.refused),
        "refused_halfway": dict(result.halfway),
        "compared": dict(result.compared),
        "never_shown": list(result.never_shown),
        "steps_overlapped": bool(overlaps and overlaps.cases),
        "overlaps": overlaps and _overlaps(overlaps),
        "about_the_spec": list(report.standing),
        "pending": list(result.pending),
        "effects_not_looked_at": list(result.overlooked),
        "crashes_within_steps": result.tears,
        "graph_seconds": result.graph_seconds,
        "seconds": result.seconds,
        "steps_per_second": _rate(result),
        "divergences": len(result.divergences),
        "groups": [_described(report, number) for number in range(len(result.groups))],
        "command": report.command,
    }


def _overlaps(overlaps: Overlaps) -> dict[str, Any]:
    return {"cases": overlaps.cases, "left_out": overlaps.left_out, **overlaps.search.document()}


def _described(report: ConformanceReport, number: int) -> dict[str, Any]:
    group, path = report.result.groups[number], report.saved[number]
    first = group.first
    return {
        "action": first.label.action if first.label else None,
        "outcome": first.outcome.value,
        "beyond": first.beyond,
        "fields": list(first.fields),
        "count": group.count,
        "step": step_text(first.label) if first.label else None,
        "reason": first.reason,
        "diff": list(first.diff),
        "length": len(group.trace),
        "trace": None if path is None else str(path),
        "replay": report.replayed(number),
    }


def _rate(result: Conformance) -> float:
    return result.steps / result.seconds if result.seconds > 0 else 0.0


# -- for a person ---------------------------------------------------------------------------------

_COLOURS = {"conforms": "green", "diverged": "red", "inconclusive": "yellow", "error": "magenta"}
_COVERED = {
    "edges": "edges driven",
    "actions": "actions driven",
    "paths": "pairs of consecutive steps driven",
}


def present(report: ConformanceReport) -> None:
    """Print a finished conformance test."""
    from rich.text import Text

    from ...traces.display.render import console_for
    from .present import title

    console, result = console_for(sys.stdout), report.result
    console.print(title(report.model, report.settings, report.parameters))
    told = result.agreement.value
    line = Text(told, style=f"bold {_COLOURS[told]}")
    line.append(f": {_summary(report)}", style="default not bold")
    console.print(line)
    coverage, *figures = _figures(result)
    limits = *_overlapped(result.overlaps), *pending_lines(result.pending)
    first = (*limits, coverage) if told == "conforms" else (coverage, *limits)
    for text in (*report.standing, *first, *figures, *_unseen(report), "", *_actions(result)):
        console.print(Text(text))
    for number in range(len(result.groups)):
        _show(report, number, console)
    if report.asked.by_itself:
        console.print(Text(f"\n{_left_out(report)}"))
    console.print(Text(f"\nagain: {report.command}"))


def _overlapped(overlaps: Overlaps | None) -> Iterator[str]:
    """Say how far races were looked for."""
    if overlaps is None or not overlaps.cases:
        yield NO_OVERLAP
    else:
        search, cases = overlaps.search, counted(overlaps.cases, "combination")
        runs = f"{counted(search.schedules, 'run')} ({search.different:,} different)"
        yield f"steps overlapped in {runs} of {cases}; that is a sample of the schedules"
    if overlaps is not None and overlaps.left_out:
        cases = counted(overlaps.left_out, "combination")
        yield f"not overlapped: {cases} in which a step disables another that the code then takes"


def _left_out(report: ConformanceReport) -> str:
    """Name the options that would extend a default run."""
    entry = report.settings.entry
    others = [one.name for one in report.model.instances if not one.flaws and one is not entry]
    told = f"{', '.join(others[:4])}{', ...' if others[4:] else ''}" if others else ""
    larger = f"other instances (--instance {told})" if others else "other parameters (--set)"
    beyond = "" if report.asked.beyond else "; steps that the spec does not allow (--beyond)"
    return f"left out: {larger}{beyond}"


def _summary(report: ConformanceReport) -> str:
    """Explain the verdict in one line."""
    result, name = report.result, report.asked.against
    steps = counted(len(result.divergences), "step")
    match result.agreement.value:
        case "conforms":
            return f"{name} agreed with the spec after every step"
        case "diverged":
            return difference(report)
        case "error":
            return f"the adapter failed, on {steps} in all"
    return "; ".join([*result.reasons, *([f"{steps} undecided"] if result.groups else [])])


def difference(report: ConformanceReport) -> str:
    """Count the steps on which the code diverged, and those on which the adapter failed."""
    found = report.result.divergences
    untried = sum(one.is_untried for one in found)
    told = (
        f"{report.asked.against} differs from the spec on {counted(len(found) - untried, 'step')}"
    )
    if any(one.outcome is Outcome.RAISED for one in found):
        told += "; a task or thread raised"
    return told + (f"; {counted(untried, 'forbidden step')} could not be tried" if untried else "")


def _unseen(report: ConformanceReport) -> Iterator[str]:
    """List the gaps in the comparison."""
    result = report.result
    yield from unshown_lines(result.never_shown)
    if result.overlooked:
        yield f"effects that were not compared: {', '.join(result.overlooked)}"
    idle = [name for name, (driven, _) in result.actions.items() if not driven]
    if idle:
        yield f"never taken: {', '.join(idle)}"
    if not report.asked.beyond:
        yield "not tried: whether it refuses what the spec does not allow (--beyond)"
    elif missing := [name for name, times in result.refused.items() if not times]:
        yield f"never refused: {', '.join(missing)}"
    if result.halfway:
        steps = ", ".join(f"{name} ({_times(times)})" for name, times in result.halfway.items())
        yield f"not judged (refused after partly changing the state): {steps}"


def _figures(result: Conformance) -> Iterator[str]:
    graph = counted(result.states, "state")
    if result.cover.value != EDGES:
        graph += f" and {counted(result.edges, 'edge')}"
    yield (
        f"{result.covered:,} of {result.wanted:,} {_COVERED[result.cover.value]}; "
        f"{graph}, explored in {result.graph_seconds:.1f} s"
    )
    least = "" if result.least is None else f" (at least {result.least:,} are needed)"
    sessions = "1 session" if result.sessions == 1 else f"{result.sessions:,} sessions"
    yield (
        f"{counted(result.steps, 'step')}{least} in {sessions}, {result.seconds:.1f} s, "
        f"{_rate(result):,.0f} steps/s, control: {result.control.value.replace('_', ' ')}"
    )
    for times in sorted(set(result.compared.values()) - {0}, reverse=True):
        names = (name for name, number in result.compared.items() if number == times)
        yield f"compared {_times(times)}: {', '.join(names)}"
    if result.tears:
        yield f"crashes tried between two effects of a step: {result.tears:,}"
    if result.attempts:
        told = f"{counted(result.attempts, 'step')} tried that the spec does not allow"
        if result.bounded:
            told += f"; {result.bounded:,} were taken that only the bounds of the instance forbid:"
        yield told
        yield from (f"  {step}, {_times(number)}" for step, number in result.excused.items())
    yield from (f"not checked: {note}" for note in result.not_checked)
    if result.not_driven:
        yield f"not driven: {'; '.join(result.not_driven)}"
    if result.agreement.value in ("diverged", "error"):
        yield from (f"not all was driven: {reason}" for reason in result.reasons)


def _actions(result: Conformance) -> Iterator[str]:
    """The edges of each action."""
    yield "edges driven"
    width = max((len(name) for name in result.actions), default=0)
    digits = max((len(f"{driven:,}") for driven, _ in result.actions.values()), default=0)
    for name, (driven, there) in result.actions.items():
        told = f"of {there:,}" if there else "  the instance has none"
        yield f"  {name:<{width}}  {driven:>{digits},} {told}"


def _times(number: int) -> str:
    """Format a count as `once` or `N times`."""
    return "once" if number == 1 else f"{number:,} times"


def _show(report: ConformanceReport, number: int, console: Console) -> None:
    """Print a group of divergences: the first with its full trace, the others as a list of
    steps.
    """
    from rich.text import Text

    from ...traces.display.render import render

    group = report.result.groups[number]
    first, trace = group.first, group.trace
    what = "a step that the spec does not allow" if first.beyond else first.outcome.value
    what = what if group.race is None else "a race"
    if first.is_untried:
        what = f"{first.outcome.value} on {what}"
    place = step_text(first.label) if first.label else "the start"
    console.print(Text(f"\n{what.replace('_', ' ')} at {place}", style="bold red"), end="")
    console.print(Text(f", {_times(group.count)} in this way"))
    for line in (first.reason, *first.diff):
        console.print(Text(f"  {line}"))
    if group.race is not None:
        course = group.race.course(console.width if console.is_terminal else 120)
        console.print(Text("\n".join(("", *course))))
    if number == 0:
        console.print()
        render(replace(trace, meta=replace(trace.meta, note="")), console)
        console.print()
    elif trace.labels:
        console.print(Text(f"  after: {', '.join(map(step_text, trace.labels))}"))
    if report.saved[number] is not None:
        console.print(Text(f"  trace:  {report.saved[number]}"))
    if (again := report.replayed(number)) is not None:
        console.print(Text(f"  replay: {again}"))
