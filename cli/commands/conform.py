"""`quorate conform`: runs the campaign that compares an implementation with a model."""

from __future__ import annotations

import os
import sys
from contextlib import nullcontext
from functools import partial
from typing import Annotated, Any

import typer

from ...api.catalog.registry import find
from ...api.folders import require_trace_dir
from ...api.running.campaign_verdict import conformance_document, conformance_result
from ...api.running.conform import EDGES, ConformanceReport, ConformRequest, resolved, run
from ...api.running.saving import say_unsaved
from ...checkers.code.stages import stages_named
from ...harness.outside import stall_doubts
from ...support.omissions import INTERRUPTION, doubt_lines
from ...support.results import CommandResult
from ...support.stalls import WorkerStalled, watched_by_fork
from ..rendering.campaigns import conformance_details
from ..terminal.interrupts import is_quorate_command
from ..terminal.options import (
    AGAINST_HELP,
    CampaignSeedOption,
    FlawOption,
    InstanceOption,
    JsonOption,
    MaxStatesOption,
    ModelArgument,
    SetOption,
    StagesOption,
    TimeLimitOption,
    TraceDirOption,
    int_option,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.screen import publish
from ..terminal.status import guarded

_AGAINST_HELP = f"{AGAINST_HELP} Default: the only one."
_COVER_HELP = "edges: every transition. actions: every action once. paths: every pair of steps."
_SCHEDULES_HELP = "Runs with overlapping steps, on the scheduled loop. Default: 1,000."
_WORKERS_HELP = "Number of parallel workers. Default: the cores for scheduled code, else 1."


def _tell_stall(model: str, asked: ConformRequest, json: str | None, stall: WorkerStalled) -> None:
    """Say why the command ends without a result. This runs in a fork."""
    lines = [f"inconclusive: {stall}", *doubt_lines(stall_doubts(stall))]
    os.write(2, "".join(f"\n{line}" for line in lines).encode(errors="replace") + b"\n")
    JsonOutput(json).write(_without_result(model, asked, str(stall)), stall_doubts(stall))
    sys.stdout.flush()


def _on_interrupt(model: str, against: str | None, cover: str | None, **options: Any) -> None:
    interrupted(model, ConformRequest(against or "", cover), options["json"])


@guarded(interrupted=_on_interrupt, doing="running the code")
def command(
    model: ModelArgument,
    against: Annotated[str | None, text_option("NAME", _AGAINST_HELP)] = None,
    cover: Annotated[str | None, text_option("edges|actions|paths", _COVER_HELP)] = None,
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    beyond: Annotated[bool, typer.Option("--beyond", help="Also try forbidden steps.")] = False,
    schedules: Annotated[int | None, int_option(_SCHEDULES_HELP)] = None,
    stages: StagesOption = None,
    seed: CampaignSeedOption = None,
    workers: Annotated[int | None, int_option(_WORKERS_HELP, most=64)] = None,
    max_states: MaxStatesOption = None,
    time_limit: TimeLimitOption = None,
    trace_dir: TraceDirOption = None,
    json: JsonOption = None,
) -> CommandResult[ConformanceReport]:
    """Make an implementation take a model's steps, and compare the states after each."""
    named = find(model)
    asked = ConformRequest(
        against=against or named.only_implementation(),
        cover=cover,
        beyond=beyond,
        workers=workers,
        max_states=max_states,
        time_limit=time_limit,
        by_itself=not (instance or set_),
        schedules=schedules,
        seed=seed or 0,
        stages=None if stages is None else stages_named(stages),
    )
    found, settings, asked = resolved(named, asked, instance, set_ or (), flaw or ())
    output = JsonOutput(json)
    require_trace_dir(trace_dir)
    tell_stall = partial(_tell_stall, model, asked, json)
    with watched_by_fork(tell_stall) if is_quorate_command() else nullcontext():
        report, problem = run(found, settings, asked, trace_dir, quiet=output.on_stdout)
    result = conformance_result(report)
    document = conformance_document if json else ConformanceReport.document
    publish(result, output, conformance_details, document)
    say_unsaved(problem, trace_dir, "traces")
    return result


def interrupted(model: str, asked: ConformRequest, json: str | None) -> None:
    """Write the JSON object of a run that was interrupted before it drove anything."""
    JsonOutput(json).write(_without_result(model, asked, "interrupted"), [INTERRUPTION])


def _without_result(model: str, asked: ConformRequest, reason: str) -> dict[str, Any]:
    about: dict[str, Any] = {"model": model, "instance": None, "parameters": {}, "flaws": []}
    about |= {"against": asked.against, "control": None, "cover": asked.cover or EDGES}
    about |= {"verdict": "inconclusive", "reasons": [reason], "actions": {}, "groups": []}
    about |= {"not_driven": [], "never_shown": [], "excused": {}, "refused": {}, "compared": {}}
    about |= {"effects_not_looked_at": [], "crashes_within_steps": 0, "refused_halfway": {}}
    about |= {"not_checked": [], "steps_overlapped": False, "pending": [], "about_the_spec": []}
    about |= {"stages": [], "stage": None, "instances": [], "tried": "", "never_ran": []}
    about |= {"places": [], "claims": None, "crash_points": {}}
    counts = ("states", "edges", "edges_driven", "wanted", "covered", "steps", "sessions")
    about |= dict.fromkeys((*counts, "attempts", "bounded", "divergences", "cancellations"), 0)
    about |= dict.fromkeys(("graph_seconds", "seconds", "steps_per_second"), 0.0)
    return {**about, "least_steps": None, "overlaps": None, "larger": None, "command": None}
