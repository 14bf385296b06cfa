"""`quorate conform`: drives an implementation through the state graph of a model."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated, Any

import typer

from ...support.results import CommandResult
from ..catalog.layers import layer_implementation, select_layer
from ..catalog.manifest import ImplementationEntry
from ..catalog.registry import Model, find
from ..running.conform import ConformanceReport, ConformRequest, run
from ..running.divergences import conformance_details, conformance_result
from ..running.instances import CORRECT
from ..running.saving import say_unsaved
from ..terminal.options import (
    AGAINST_HELP,
    FlawOption,
    InstanceOption,
    JsonOption,
    MaxStatesOption,
    ModelArgument,
    SetOption,
    TimeLimitOption,
    TraceDirOption,
    WorkersOption,
    int_option,
    text_option,
)
from ..terminal.outputs import JsonOutput, require_trace_dir
from ..terminal.screen import publish
from ..terminal.status import guarded

_AGAINST_HELP = f"{AGAINST_HELP} Default: the only one."
_COVER_HELP = "edges: every transition. actions: every action once. paths: every pair of steps."
_SCHEDULES_HELP = "Runs with overlapping steps, on the scheduled loop. Default: 1,000."


def _on_interrupt(model: str, against: str | None, cover: str, **options: Any) -> None:
    interrupted(model, ConformRequest(against or "", cover), options["json"])


@guarded(interrupted=_on_interrupt, doing="running the code")
def command(
    model: ModelArgument,
    against: Annotated[str | None, text_option("NAME", _AGAINST_HELP)] = None,
    cover: Annotated[str, text_option("edges|actions|paths", _COVER_HELP)] = "edges",
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    beyond: Annotated[bool, typer.Option("--beyond", help="Also try forbidden steps.")] = False,
    schedules: Annotated[int | None, int_option(_SCHEDULES_HELP)] = None,
    seed: Annotated[int, int_option("Seed of those schedules.", 0, (1 << 31) - 1)] = 0,
    workers: WorkersOption = 1,
    max_states: MaxStatesOption = None,
    time_limit: TimeLimitOption = None,
    trace_dir: TraceDirOption = None,
    json: JsonOption = None,
) -> CommandResult[ConformanceReport]:
    """Make an implementation take a model's steps, and compare the states after each."""
    named = find(model)
    against = against or named.only_implementation()
    by_itself = not (instance or set_)
    if by_itself and set(flaw or ()) <= set(named.flaws):  # a layer's flaw needs its option on
        instance = small_instance(named, against)
    found, settings = select_layer(named, instance, set_, flaw)
    against = layer_implementation(against, named, found)
    asked = ConformRequest(
        against, cover, beyond, workers, max_states, time_limit, by_itself, schedules, seed
    )
    output = JsonOutput(json)
    require_trace_dir(trace_dir)
    report, problem = run(found, settings, asked, trace_dir, quiet=output.on_stdout)
    result = conformance_result(report)
    publish(result, output, conformance_details, ConformanceReport.document)
    say_unsaved(problem, trace_dir, "traces")
    return result


def small_instance(model: Model, against: str) -> str | None:
    """Choose a small default instance; None if the model has no instances."""
    if model.manifest is None or not model.instances:
        return None
    name = against.removesuffix(CORRECT).partition("@")[0]
    known = {code.name: code for code in model.manifest.implementations}
    code = known.get(name) or ImplementationEntry(name, against)
    # The parameters that it is driven with in CI belong to an instance that may be large.
    return model.manifest.driven_on(replace(code, parameters={})).name


def interrupted(model: str, asked: ConformRequest, json: str | None) -> None:
    """Write the JSON object of a run that was interrupted before it drove anything."""
    about: dict[str, Any] = {"model": model, "instance": None, "parameters": {}, "flaws": []}
    about |= {"against": asked.against, "control": None, "cover": asked.cover}
    about |= {"verdict": "inconclusive", "reasons": ["interrupted"], "actions": {}, "groups": []}
    about |= {"not_driven": [], "never_shown": [], "excused": {}, "refused": {}, "compared": {}}
    about |= {"effects_not_looked_at": [], "crashes_within_steps": 0, "refused_halfway": {}}
    about |= {"not_checked": [], "steps_overlapped": False, "pending": [], "about_the_spec": []}
    counts = ("states", "edges", "edges_driven", "wanted", "covered", "steps", "sessions")
    about |= dict.fromkeys((*counts, "attempts", "bounded", "divergences"), 0)
    about |= dict.fromkeys(("graph_seconds", "seconds", "steps_per_second"), 0.0)
    JsonOutput(json).write({**about, "least_steps": None, "overlaps": None, "command": None})
