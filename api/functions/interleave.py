"""The function behind `quorate interleave`."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from quorate.checkers.code.interleaving import Interleaving
from quorate.checkers.code.interleaving.result import InterleavingVerdict
from quorate.checkers.code.interleaving.search import TIME_LIMIT
from quorate.support.annotations import signature_of
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.support.results import CommandResult

from .. import arguments
from ..apart.calls import apart_if, is_name
from ..arguments import PathLike
from ..calls import api_function
from ..catalog.loading import load_code, member, split
from ..catalog.notebooks import require_source
from ..catalog.objects import held, module_of
from ..catalog.releases.packages import importing_releases
from ..figures import Figure
from ..folders import DEFAULT_TRACE_DIR, require_trace_dir
from ..judging.schedules import judge_schedules
from ..observer import notify
from ..progress import ProgressCallback
from ..results import Result
from ..tested_code import note_module

MOST_PREEMPTIONS = 1000


@dataclass(frozen=True)
class InterleavingReport:
    """The search of a `program`, and the file in which its failing schedule is `saved`."""

    program: str
    found: Interleaving
    saved: Path | None = None
    printed: tuple[str, ...] = ()
    """The program's output in a failing run that a search has found."""

    def document(self) -> dict[str, Any]:
        """The search as JSON data."""
        saved = str(self.saved) if self.saved else None
        return {"program": self.program, **self.found.document(), "saved": saved}


class InterleavedProgram(Result[InterleavingReport]):
    """The result of `interleave`."""

    def _document(self) -> dict[str, Any]:
        return self.evidence.document() | {"verdict": self.outcome}

    def _figures(self) -> Iterator[Figure]:
        if lines := list(self.evidence.found.lines(sys.maxsize)):
            yield Figure(split(self.evidence.program)[1], lines)


@api_function
@apart_if(lambda given: is_name(given["program"]))
def interleave(
    program: Callable[[], object] | str,
    *,
    faults: Iterable[str] | None = None,
    max_delay: float | None = None,
    lines: bool = False,
    libraries: Iterable[str] | None = None,
    preemptions: int | None = None,
    time_limit: float = TIME_LIMIT,
    schedules: int | None = None,
    seed: int = 0,
    workers: int | None = None,
    schedule: PathLike | None = None,
    releases: Iterable[str] | None = None,
    trace_dir: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[InterleavingReport]:
    """Run a function without arguments under many schedules, as `quorate interleave` does.

    Threads also change inside the `libraries`, which are named as for `import`.
    `releases` are the `NAME==VERSION` of `--with`. A library that is imported already stays as it
    is, and the result has a doubt.
    The result is true if several schedules ran, or the saved one, and none failed. It is no proof.
    A saved `schedule` that passes has a doubt if it was found under another PYTHONHASHSEED.
    """
    arguments.require_whole(0, MOST_PREEMPTIONS, preemptions=preemptions)
    arguments.require_whole(0, arguments.LARGEST_SEED, seed=seed)
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_whole(schedules=schedules)
    arguments.require_seconds(time_limit=time_limit, max_delay=max_delay)
    faults = [kind for text in arguments.names_of("faults", faults) for kind in text.split(",")]
    schedule = arguments.optional_path("schedule", schedule)
    folder = arguments.optional_path("trace_dir", trace_dir)
    require_trace_dir(folder)
    libraries = arguments.names_of("libraries", libraries)
    is_of_threads = lines or libraries or preemptions is not None
    if schedule is not None and (faults or max_delay or schedules or seed or is_of_threads):
        raise UsageError("--schedule repeats a run: it takes no option of the search")
    if not (isinstance(program, str) or callable(program)):
        raise arguments.refusal("program", program, "a function, or its FILE.py:FUNCTION")
    require_source(program)
    name = arguments.code_name(program)
    with importing_releases(arguments.names_of("releases", releases)) as unused:
        function = _function_named(name)
        judged = judge_schedules(
            function,
            schedule=schedule,
            time_limit=time_limit or TIME_LIMIT,
            schedules=schedules,
            seed=seed,
            faults=faults,
            max_delay=max_delay,
            workers=workers,
            lines=lines,
            libraries=libraries,
            preemptions=preemptions,
        )
        found = judged.found
        printed = _printed(function, found) if schedule is None else ()
    saved = None
    if found.failure is not None:
        saved = schedule or _save(found, name, folder or DEFAULT_TRACE_DIR)
    covered = counted(found.different, "different schedule")
    ending = _verdict(found, is_search=schedule is None)
    verdict = CommandResult(
        status=ending.status,
        outcome=ending.value,
        reason=found.reason,
        evidence=InterleavingReport(name, found, saved, printed),
        covered=covered,
        omissions=(*unused, *judged.omissions, OmissionKind.SAMPLE.of(f"all but {covered}")),
    )
    return InterleavedProgram.of(verdict)


def _printed(function: Callable[[], object], found: Interleaving) -> tuple[str, ...]:
    """Repeat a failing run for its output."""
    if found.failure is None or found.was_interrupted:
        return ()
    from quorate.checkers.code.interleaving.search import interleave as repeat
    from quorate.checkers.code.places.printed import printed_by

    with suppress(KeyboardInterrupt):  # The verdict is known.
        return printed_by(partial(repeat, function, saved=found.saved))
    return ()


def _verdict(found: Interleaving, *, is_search: bool) -> InterleavingVerdict:
    """To find nothing is a pass only after the whole work, and if that could have shown a race."""
    if found.verdict is not InterleavingVerdict.NOTHING_FOUND:
        return found.verdict
    if found.was_interrupted:
        return InterleavingVerdict.INTERRUPTED
    if is_search and found.different < 2:
        return InterleavingVerdict.SHOWED_NOTHING
    return found.verdict


def _function_named(program: str) -> Callable[[], object]:
    try:
        place, name = split(program)
    except UsageError:
        raise UsageError(f"{program!r} is not FILE.py:FUNCTION or MODULE:FUNCTION") from None
    function = held(program)
    module = load_code(place) if function is None else module_of(function)
    if function is None:
        function = member(module, name, "function")
    if not callable(function) or inspect.isclass(function) or _is_generator(function):
        raise UsageError(f"{name} in {place} is not an `async def` or a `def` without `yield`")
    try:
        signature_of(function, follow_wrapped=False).bind()
    except TypeError as error:
        raise UsageError(f"{name} in {place} must run without arguments: {error}") from None
    note_module(module)
    return function


def _is_generator(function: Callable[..., object]) -> bool:
    inner = inspect.unwrap(function)
    return inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner)


def _save(found: Interleaving, program: str, folder: Path) -> Path | None:
    place, name = split(program)
    stem = Path(place).name.removesuffix(".py").strip("<>")
    path = folder / f"{stem}.{name}.schedule.json"
    if problem := found.save(path, program):
        notify(f"error: {problem}")
        return None
    return path
