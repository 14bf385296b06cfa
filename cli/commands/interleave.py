"""`quorate interleave`: runs a function under many schedules."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Annotated, Any

import typer

from quorate.api.arguments import LARGEST_SEED, MOST_WORKERS
from quorate.api.functions.interleave import MOST_PREEMPTIONS, InterleavingReport, interleave
from quorate.checkers.code.interleaving import Interleaving
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.checkers.code.interleaving.search import TIME_LIMIT
from quorate.support.omissions import INTERRUPTION, Omission
from quorate.support.results import CommandResult

from ..rendering.output import output_section
from ..terminal.detail import is_verbose
from ..terminal.hash_seed import with_hash_seed
from ..terminal.options import (
    JsonOption,
    TraceDirOption,
    int_option,
    path_option,
    seconds_option,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.own_process import continue_in_fork
from ..terminal.screen import NotChecked, ScreenSection, show, to_copy, window
from ..terminal.status import guarded

EPILOG = "Exit status: 0 nothing found, 1 failed, 2 wrong input, 3 nothing shown or not scheduled."

_NO_RACE = "nothing ran at the same time: let the function start several tasks or threads"
_PROGRAM = "A function without arguments, as path/to/file.py:name or package.module:name."
_FAULT = (
    "Also inject cancel[=FUNCTION], reset, partition[=FUNCTION], crash=FUNCTION (a loss of"
    " power), zeros (at a file's end, with crash), kill=FUNCTION, loss or"
    " lost-answer[=FUNCTION] (to a commit)."
)
_WITH = "Install this release of a library in a separate folder, and run on it."
_DELAY = "Maximum total delay of a run. The program's time-outs must then survive it."
_LINES = "Switch threads between any two lines of your own files."
_LIBRARY = "Also switch threads inside this package or module, as in your own files."
_PREEMPTIONS = "First try every order of the threads with up to N preemptions. Default: 2."


def _on_interrupt(program: str, json: str | None = None, **_: Any) -> None:
    _unanswered(program, json, "", [INTERRUPTION])


def _unanswered(program: str, json: str | None, _: str, doubts: Sequence[Omission]) -> None:
    """Write the JSON object of a search that was interrupted, or whose process has hung or died."""
    report = InterleavingReport(program, Interleaving(omissions=tuple(doubts)))
    JsonOutput(json).write(report.document(), doubts)


@guarded(interrupted=_on_interrupt, doing="trying schedules")
def command(
    program: Annotated[str, typer.Argument(metavar="FILE.py:FUNCTION", help=_PROGRAM)],
    fault: Annotated[list[str] | None, text_option("KIND", _FAULT, "--fault", "--faults")] = None,
    max_delay: Annotated[float | None, seconds_option(_DELAY)] = None,
    lines: Annotated[bool, typer.Option("--lines", help=_LINES)] = False,
    library: Annotated[list[str] | None, text_option("NAME", _LIBRARY, "--library")] = None,
    preemptions: Annotated[int | None, int_option(_PREEMPTIONS, 0, MOST_PREEMPTIONS)] = None,
    time_limit: Annotated[float, seconds_option("Stop after this time.")] = TIME_LIMIT,
    schedules: Annotated[int | None, int_option("Stop after N runs.")] = None,
    seed: Annotated[int, int_option("Seed of the search.", 0, LARGEST_SEED)] = 0,
    workers: Annotated[int | None, int_option("Default: all cores.", most=MOST_WORKERS)] = None,
    schedule: Annotated[Path | None, path_option("FILE", "Repeat a saved schedule.")] = None,
    with_: Annotated[list[str] | None, text_option("NAME==VERSION", _WITH, "--with")] = None,
    trace_dir: TraceDirOption = None,
    json: JsonOption = None,
) -> CommandResult[InterleavingReport]:
    """Deterministic simulation: run a function under many schedules, and shrink a failure."""
    output = JsonOutput(json)
    saved = None if schedule is None else SavedSchedule.read(schedule)
    with_hash_seed(saved.hash_seed if saved else os.environ.get("PYTHONHASHSEED", ""), str(seed))
    continue_in_fork(partial(_unanswered, program, json))
    result = interleave(
        program,
        faults=fault,
        max_delay=max_delay,
        lines=lines,
        libraries=library,
        preemptions=preemptions,
        time_limit=time_limit,
        schedules=schedules,
        seed=seed,
        workers=workers,
        schedule=schedule,
        releases=with_,
        trace_dir=trace_dir,
    )
    return show(result, output, lambda report: _details(report, with_ or []))


def _details(report: InterleavingReport, releases: list[str]) -> Iterator[ScreenSection]:
    words = [report.program, *(f"--with={release}" for release in releases)]
    yield " ".join(words)
    yield from report.found.lines(window().width, whole=is_verbose())
    yield from output_section(report.printed)
    if report.found.failure is None and report.found.different == 1 < report.found.schedules:
        yield _NO_RACE
    if report.found.failure is not None and not is_verbose():
        yield NotChecked(report.found.omissions)
    if report.saved is not None:
        again = ["quorate", "interleave", *words, "--schedule", str(report.saved)]
        yield to_copy("again:", shlex.join(again))
