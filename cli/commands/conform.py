"""`quorate conform`: runs the campaign that compares an implementation with a model."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Annotated, Any

import typer

from quorate.api.arguments import MOST_WORKERS
from quorate.api.catalog.registry import find
from quorate.api.functions.conform import conform
from quorate.api.observer import running_user_code
from quorate.api.results import Result
from quorate.api.running.conform import EDGES, STATES, ConformanceReport, ConformRequest
from quorate.checkers.code.stages import SCHEDULES
from quorate.support.omissions import INTERRUPTION, Omission

from ..rendering.campaigns import conformance_details
from ..rendering.nodes import node_details
from ..terminal.options import (
    AGAINST_HELP,
    STAGES_HELP,
    CampaignSeedOption,
    CfgOption,
    FailFastOption,
    FlawOption,
    JsonOption,
    ModelArgument,
    QuickOption,
    SetOption,
    SoakOption,
    TraceDirOption,
    int_option,
    seconds_option,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.own_process import continue_in_fork, muting_code
from ..terminal.screen import ScreenSection, show
from ..terminal.status import guarded

if TYPE_CHECKING:
    from quorate.api.running.nodes.verdict import NodeReport

_AGAINST_HELP = f"{AGAINST_HELP} Default: the only one."
_COVER_HELP = (
    "edges: every transition. actions: every action once. paths: every pair of steps. "
    "Default: every transition, or a sample if there are too many."
)
_SCHEDULES_HELP = (
    "Runs with overlapping steps. Default: each pair of steps that can meet, "
    f"and up to {SCHEDULES} more runs."
)
_WORKERS_HELP = (
    "Number of parallel workers. Default: the cores, up to 8, for a `System`, an adapter with "
    "`Control.SCHEDULED` or free nodes, and otherwise 1."
)
_INSTANCE_HELP = "Test only in this instance. Default without --set: all small ones that hold."
_STAGES_HELP = f"{STAGES_HELP} With --instance, --set or --cover, all but larger."
_BEYOND_HELP = "Ask for each step in every state that forbids it, also if no claim would break."
_STATES_HELP = (
    "Stop as inconclusive if the spec has more than N states. "
    f"Default without --instance, --set and --time-limit: {STATES:,}."
)
_TIME_HELP = (
    "Stop after this time; work that is left makes the result inconclusive. "
    "Default without --instance, --set and --max-states: the project's `code_time`, if it has one."
)
_EMPTY_KEYS: tuple[tuple[object, str], ...] = (
    (None, "instance control stage claims least_steps overlaps larger command evidence"),
    ({}, "parameters actions excused refused compared refused_halfway crash_points progress"),
    ([], "flaws groups not_driven never_shown effects_not_looked_at not_checked pending"),
    ([], "about_the_spec stages instances never_ran places statements guards tested_files"),
    ([], "switched_off"),
    (0, "states edges edges_driven wanted covered steps sessions attempts bounded divergences"),
    (0, "cancellations lost_answers crashes_within_steps"),
    (0.0, "graph_seconds seconds steps_per_second"),
    (False, "steps_overlapped"),
    ("", "tried"),
)


def _unanswered(
    model: str, asked: ConformRequest, json: str | None, reason: str, doubts: Sequence[Omission]
) -> None:
    """Write the JSON object of a campaign whose process has hung or died."""
    if json is not None:
        with running_user_code():
            asked = replace(asked, against=asked.against or find(model).only_implementation())
        JsonOutput(json).write(_without_result(model, asked, reason), doubts)


def _on_interrupt(model: str, against: str | None, cover: str | None, **options: Any) -> None:
    """Write the JSON object of a run that was interrupted before it drove anything."""
    document = _without_result(model, ConformRequest(against or "", cover), "interrupted")
    JsonOutput(options["json"]).write(document, [INTERRUPTION])


@guarded(interrupted=_on_interrupt, doing="running the code")
def command(
    model: ModelArgument,
    against: Annotated[str | None, text_option("NAME", _AGAINST_HELP)] = None,
    cover: Annotated[str | None, text_option("edges|actions|paths", _COVER_HELP)] = None,
    instance: Annotated[str | None, text_option("NAME", _INSTANCE_HELP)] = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    beyond: Annotated[bool, typer.Option("--beyond", help=_BEYOND_HELP)] = False,
    schedules: Annotated[int | None, int_option(_SCHEDULES_HELP)] = None,
    runs: Annotated[int | None, int_option("Number of runs of free nodes.")] = None,
    stages: Annotated[str | None, text_option("A,B", _STAGES_HELP)] = None,
    seed: CampaignSeedOption = None,
    workers: Annotated[int | None, int_option(_WORKERS_HELP, most=MOST_WORKERS)] = None,
    max_states: Annotated[int | None, int_option(_STATES_HELP)] = None,
    time_limit: Annotated[float | None, seconds_option(_TIME_HELP)] = None,
    trace_dir: TraceDirOption = None,
    json: JsonOption = None,
    cfg: CfgOption = None,
    fail_fast: FailFastOption = False,
    quick: QuickOption = False,
    soak: SoakOption = False,
) -> Result[ConformanceReport]:
    """Model-based testing: make code take a model's steps, and compare the states after each."""
    output = JsonOutput(json)
    continue_in_fork(partial(_unanswered, model, ConformRequest(against or "", cover), json))
    with muting_code():
        result = conform(
            model,
            set_,
            flaws=flaw,
            against=against,
            instance=instance,
            cfg=cfg,
            cover=cover,
            beyond=beyond,
            schedules=schedules,
            runs=runs,
            stages=stages,
            seed=seed,
            workers=workers,
            max_states=max_states,
            time_limit=time_limit,
            fail_fast=fail_fast,
            quick=quick,
            soak=soak,
            trace_dir=trace_dir,
        )
    return show(result, output, _details)


def _details(report: ConformanceReport | NodeReport) -> Iterator[ScreenSection]:
    if isinstance(report, ConformanceReport):
        return conformance_details(report)
    return node_details(report.summary)


def _without_result(model: str, asked: ConformRequest, reason: str) -> dict[str, Any]:
    """The JSON object of a campaign that has no result: all its keys, with empty values."""
    empty = {key: value for value, keys in _EMPTY_KEYS for key in keys.split()}
    return {
        "model": model,
        "against": asked.against,
        "cover": asked.cover or EDGES,
        "verdict": "inconclusive",
        "reasons": [reason],
        **empty,
    }
