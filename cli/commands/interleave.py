"""`quorate interleave`: runs a function under many schedules."""

from __future__ import annotations

import inspect
import os
import re
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated, Any

import typer

from ...api.catalog.loading import load_module, member, split
from ...api.catalog.packages import installed
from ...api.folders import DEFAULT_TRACE_DIR, require_trace_dir
from ...checkers.code.interleaving import Interleaving, interleave
from ...checkers.code.interleaving.result import SavedSchedule
from ...checkers.code.interleaving.running import Program
from ...checkers.code.interleaving.search import TIME_LIMIT
from ...support.annotations import signature_of
from ...support.errors import UsageError
from ...support.omissions import INTERRUPTION, OmissionKind
from ...support.plurals import counted
from ...support.results import CommandResult
from ...traces.display.fitting import Line
from ..terminal.hash_seed import with_hash_seed
from ..terminal.observer import say
from ..terminal.options import (
    JsonOption,
    TraceDirOption,
    int_option,
    path_option,
    seconds_option,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.progress import ProgressDisplay
from ..terminal.screen import publish, to_copy, window
from ..terminal.status import guarded

EPILOG = "Exit status: 1 a failure was found, 2 wrong input, 3 none was, or it cannot be scheduled."

_PROGRAM = "A function without arguments, as path/to/file.py:name or package.module:name."
_FAULT = (
    "Also inject cancel[=FUNCTION], reset, partition[=FUNCTION], crash=FUNCTION (unsynced writes"
    " are lost), kill=FUNCTION or loss."
)
_WITH = "Install this release of a library in a separate folder, and run on it."
_DELAY = "The most that a run is delayed in all. The program's time-outs must then survive it."
_LINES = "Let threads change between any two lines of your own files."
_PREEMPTIONS = "First try every order of the threads with up to N preemptions. Default: 2."


def _on_interrupt(program: str, json: str | None = None, **_: Any) -> None:
    found = Interleaving(omissions=(INTERRUPTION,))
    JsonOutput(json).write(_document(found, program, None), found.omissions)


@guarded(interrupted=_on_interrupt, doing="trying schedules")
def command(
    program: Annotated[str, typer.Argument(metavar="FILE.py:FUNCTION", help=_PROGRAM)],
    fault: Annotated[list[str] | None, text_option("KIND", _FAULT, "--fault", "--faults")] = None,
    max_delay: Annotated[float | None, seconds_option(_DELAY)] = None,
    lines: Annotated[bool, typer.Option("--lines", help=_LINES)] = False,
    preemptions: Annotated[int | None, int_option(_PREEMPTIONS, 0, 1000)] = None,
    time_limit: Annotated[float, seconds_option("Stop after this time.")] = TIME_LIMIT,
    schedules: Annotated[int | None, int_option("Stop after N runs.")] = None,
    seed: Annotated[int, int_option("Seed of the search.", 0, (1 << 31) - 1)] = 0,
    workers: Annotated[int | None, int_option("Default: all cores.", most=64)] = None,
    schedule: Annotated[Path | None, path_option("FILE", "Repeat a saved schedule.")] = None,
    with_: Annotated[list[str] | None, text_option("NAME==VERSION", _WITH, "--with")] = None,
    trace_dir: TraceDirOption = None,
    json: JsonOption = None,
) -> CommandResult[Interleaving]:
    """Run a function under many schedules, and shrink the first that fails."""
    output = JsonOutput(json)
    require_trace_dir(trace_dir)
    is_of_threads = lines or preemptions is not None
    if schedule is not None and (fault or max_delay or schedules or seed or is_of_threads):
        raise UsageError("--schedule repeats a run: it takes no option of the search")
    saved = None if schedule is None else SavedSchedule.read(schedule)
    with_hash_seed(saved.hash_seed if saved else os.environ.get("PYTHONHASHSEED", ""), str(seed))
    sys.path[:0] = map(_release, with_ or ())
    function = _program(program)
    with ProgressDisplay(quiet=output.on_stdout) as progress:
        found = interleave(
            function,
            time_limit=time_limit,
            schedules=schedules,
            seed=seed,
            faults=[kind for one in fault or () for kind in one.split(",")],
            max_delay=max_delay,
            workers=workers,
            saved=saved,
            lines=lines,
            preemptions=preemptions,
            progress=progress.say,
        )
    path = schedule or _save(found, program, trace_dir or DEFAULT_TRACE_DIR)
    words = [program, *(f"--with={one}" for one in with_ or ())]
    covered = counted(found.different, "different schedule")
    omissions = *found.omissions, OmissionKind.SAMPLE.of(f"all but {covered}")
    word = found.verdict
    return publish(
        CommandResult(word.status, word.value, found.reason, found, covered, omissions),
        output,
        lambda one: _details(one, words, path),
        lambda one: _document(one, program, path),
    )


def _document(found: Interleaving, program: str, path: Path | None) -> dict[str, Any]:
    saved = str(path) if path and found.failure else None
    return {"program": program, **found.document(), "saved": saved}


def _release(wanted: str) -> str:
    found = re.fullmatch(r"([A-Za-z0-9][\w.-]*(?:\[[\w,-]+\])?)==(.+)", wanted)
    if found is None:
        raise UsageError(f"--with takes NAME==VERSION, not {wanted!r}")
    return str(installed(found[1], found[2]))


def _program(target: str) -> Program:
    try:
        place, name = split(target)
    except UsageError:
        raise UsageError(f"{target!r} is not FILE.py:FUNCTION or MODULE:FUNCTION") from None
    function: Program = member(load_module(place), name, "function")
    inner = inspect.unwrap(function)
    is_generator = inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner)
    if not callable(function) or inspect.isclass(function) or is_generator:
        raise UsageError(f"{name} in {place} is not an `async def` or a `def` without `yield`")
    try:
        signature_of(function, follow_wrapped=False).bind()
    except TypeError as error:
        raise UsageError(f"{name} in {place} must run without arguments: {error}") from None
    return function


def _save(found: Interleaving, program: str, folder: Path) -> Path | None:
    if found.saved is None:
        return None
    place, name = split(program)
    path = folder / f"{Path(place).name.removesuffix('.py')}.{name}.schedule.json"
    if problem := found.save(path, program):
        say(f"error: {problem}")
        return None
    return path


def _details(found: Interleaving, words: list[str], path: Path | None) -> Iterator[Line]:
    yield " ".join(words)
    yield from found.lines(window().width)
    if found.failure is not None and path is not None:
        again = ["quorate", "interleave", *words, "--schedule", str(path)]
        yield to_copy("again:", shlex.join(again))
