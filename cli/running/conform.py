"""Runs one conformance test, and describes its result as JSON."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ...language.ir.bounds import bounds
from ...support.errors import UsageError
from ...support.suggestions import unknown
from ...traces.formatting import step_text
from ...traces.trace import Setting
from ..catalog.named_code import replay_command
from ..catalog.registry import Model
from ..catalog.settings import Settings, instance_options, numbers, stored
from ..terminal.outputs import DEFAULT_TRACE_DIR, stdout_is_ours
from ..terminal.progress import Progress
from ..terminal.status import Status
from .instances import build, implementation, under_python
from .opinions import trusted
from .results import sign
from .saving import file_name, save

if TYPE_CHECKING:
    from ...checkers.code.conformance import Conformance, Group
    from ...checkers.code.conformance.result import OverlapCoverage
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
    from ...checkers.code.conformance import Cover
    from ...checkers.code.conformance import conform as driven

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
    from ...checkers.code.conformance import Agreement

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


def _overlaps(overlaps: OverlapCoverage) -> dict[str, Any]:
    about = {"cases": overlaps.cases, "left_out": overlaps.left_out}
    return {**about, "same_node": overlaps.same_node, **overlaps.search.document()}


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
