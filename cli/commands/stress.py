"""`quorate stress`: runs real processes under faults, and judges what their clients saw."""

from __future__ import annotations

import shlex
import time
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Annotated, Any

import typer

from quorate.api.functions.stress import TIME_LIMIT, StressReport, stress, timeline_page
from quorate.api.functions.stress_logs import EXPLANATION
from quorate.checkers.code.stress import summary
from quorate.checkers.code.stress.run import StressRunResult
from quorate.checkers.code.stress.search import StressSearchResult
from quorate.checkers.code.stress.workloads import WORKLOADS
from quorate.support.errors import UsageError
from quorate.support.omissions import INTERRUPTION, Omission
from quorate.support.outputs import forms
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status
from quorate.traces.display.fitting import Line

from ..terminal import interrupts, options
from ..terminal.detail import is_verbose
from ..terminal.outputs import JsonOutput, OutputTarget
from ..terminal.screen import NotChecked, ScreenSection, more, show, to_copy, window
from ..terminal.status import guarded

EPILOG = "Exit status: 0 no violation found, 1 violated, 2 wrong input, 3 nothing shown."

_TARGET = "A built-in name, such as raft, etcd or zookeeper, or a TOML file."
_WORKLOAD = f"{', '.join(WORKLOADS)}, or file.py:Class. Default: the target's, or lin-kv."
_ISOLATION = "Judge transactions at this level. Default: the target's, or strict-serializable."
_FAULTS = "Only these faults, such as crash=0.1,partition; or none. Default: the target's."
_ONLY = "Repeat only the seed's faults with these numbers, such as 3,7,2@Vote; or none."
_SET = "Set nodes, clients, rate, timeout, lasts, patience, or a parameter of the target."
_MOST_FAULTS = 12


def _on_interrupt(json: str | None = None, **_: Any) -> None:
    JsonOutput(json).write({"verdict": "showed nothing", "interrupted": True}, [INTERRUPTION])


@guarded(interrupted=_on_interrupt, doing="starting the nodes")
def command(
    target: Annotated[str | None, typer.Argument(metavar="[TARGET]", help=_TARGET)] = None,
    maelstrom: Annotated[
        str | None, options.text_option("COMMAND", "A node that speaks Maelstrom's protocol.")
    ] = None,
    workload: Annotated[str | None, options.text_option("NAME", _WORKLOAD)] = None,
    isolation: Annotated[str | None, options.text_option("LEVEL", _ISOLATION)] = None,
    fault: Annotated[
        list[str] | None, options.text_option("LIST", _FAULTS, "--faults", "--fault")
    ] = None,
    seed: Annotated[int, options.int_option("Random seed of the faults.", 0)] = 0,
    only: Annotated[str | None, options.text_option("NUMBERS", _ONLY)] = None,
    set_: Annotated[list[str] | None, options.text_option("NAME=VALUE", _SET, "--set")] = None,
    flaw: options.FlawOption = None,
    time_limit: Annotated[
        float | None,
        options.seconds_option("End within this time, shrinking included. Default: 60."),
    ] = None,
    max_memory: options.MaxMemoryOption = None,
    trace_dir: Annotated[
        Path | None, options.path_option("DIR", "Folder for the history, the logs and the report.")
    ] = None,
    html: Annotated[str | None, options.output_option("Write the report here instead.")] = None,
    json: options.JsonOption = None,
) -> CommandResult[StressReport]:
    """Run a system as real processes under faults, and judge what its clients saw."""
    data = JsonOutput(json)
    page = OutputTarget(html, "--html", forms.PAGE)
    if html is not None and html == json:
        raise UsageError("--html and --json need different targets")
    result = stress(
        target,
        set_,
        maelstrom=maelstrom,
        workload=workload,
        isolation=isolation,
        faults=fault or None,
        seed=seed,
        only=only,
        flaws=flaw,
        time_limit=_time_left(time_limit or TIME_LIMIT),
        max_memory=max_memory,
        trace_dir=trace_dir,
        html="-" if page.on_stdout else html,
    )
    interrupts.answered()
    if not page.on_stdout:
        details = partial(_details, result.omissions)
        return show(result, data, details, whole=True)  # whole, as no two runs are alike
    page.write_text(timeline_page(result))
    data.write_result(result)
    return result


def _time_left(limit: float) -> float:
    """The limit counts from the start of the command."""
    spent = time.perf_counter() - interrupts.began() if interrupts.is_quorate_command() else 0.0
    return max(limit - spent, 0.001)


def _details(omissions: Sequence[Omission], report: StressReport) -> Iterator[ScreenSection]:
    first = report.found.first
    least = report.found.shrunk or first
    yield report.title
    rows = list(summary.facts(first, report.target))
    if not is_verbose():
        rows = [(label, text) for label, text in rows if label not in report.target.nodes]
    width = max(len(label) for label, _ in rows)
    yield from (f"  {label:<{width}}  {text}" for label, text in rows)
    yield NotChecked(omissions)
    if first.violated:
        yield from _faults(report.found)
        yield from _violation(least)
    yield ""
    yield from _files_and_commands(report, least)
    if first.usage:
        yield from more("the memory and disk of each node")


def _files_and_commands(report: StressReport, run: StressRunResult) -> Iterator[Line]:
    commands = {}
    if run.has_claim and run.judgement is not None:
        level = report.target.level
        claim = f"--isolation {level}" if level else f"--model {run.judgement.model}"
        commands["history"] = f"quorate histories {shlex.quote(str(run.history))} {claim}"
    if (logs := run.validated) and logs.verdict.status is not Status.HOLDS and logs.command:
        commands["validate"] = logs.command
    commands.update(report.commands)
    rows = {"history": str(run.history), **commands, "report": str(report.html)}
    width = max(map(len, rows)) + 2
    for label, text in rows.items():
        padded = f"{label}:".ljust(width)
        yield to_copy(padded, text) if label in commands else f"{padded} {text}"


def _faults(found: StressSearchResult) -> Iterator[str]:
    size = len(found.faults)
    runs = counted(found.runs, "run")
    if not size:
        yield "\nit fails without any fault"
    elif found.minimal:
        yield f"\nit fails with {counted(size, 'fault')}; in {runs}, it never did with fewer"
    else:
        yield f"\nit fails with {counted(size, 'fault')}; fewer may be enough"
    for fault in found.faults[-_MOST_FAULTS:]:
        lasts = (
            f", for {fault.lasts:.1f} s" if fault.nodes and fault.lasts and not fault.guide else ""
        )
        mark = "@" if fault.origin else " "
        yield f"  {fault.number:>3}{mark} {fault}{lasts}"


def _violation(outcome: StressRunResult) -> Iterator[str]:
    yield ""
    yield from (f"  {text}" for text in outcome.complaints)
    if outcome.judgement is not None and outcome.judgement.conflict:
        yield from outcome.judgement.lines(window().width)
    if not outcome.is_wrong:
        yield (outcome.folder / EXPLANATION).read_text(encoding="utf-8", errors="replace")[:4000]
