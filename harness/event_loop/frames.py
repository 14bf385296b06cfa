"""Finds the program's own lines among those of libraries."""

from __future__ import annotations

import gc
import inspect
import sys
from collections.abc import Iterable, Iterator
from itertools import pairwise, takewhile
from types import AsyncGeneratorType, CoroutineType, FrameType, GeneratorType
from typing import Any

from ..servers.protocols import is_database_library
from ..user_errors import is_foreign, place, place_in_package
from ..user_errors import is_own as is_own
from ..user_errors import is_tools_frame as is_tools_frame
from ..user_errors import module_of as module_of

Line = tuple[FrameType, int]
IN_PYTHON = "in Python's library"
_PARTS: dict[type, tuple[str, str]] = {
    CoroutineType: ("cr_frame", "cr_await"),
    GeneratorType: ("gi_frame", "gi_yieldfrom"),
    AsyncGeneratorType: ("ag_frame", "ag_await"),
}


def await_chain(coroutine: Any) -> Iterator[tuple[Any, FrameType]]:
    """A suspended coroutine and all that it awaits, each with its frame, outermost first."""
    while coroutine is not None:
        if type(coroutine).__name__ in ("async_generator_asend", "async_generator_athrow"):
            coroutine = next(filter(inspect.isasyncgen, gc.get_referents(coroutine)), None)
        frame, awaited = _PARTS.get(type(coroutine), _PARTS[CoroutineType])
        if (found := getattr(coroutine, frame, None)) is None:
            return
        yield coroutine, found
        coroutine = getattr(coroutine, awaited)


def await_stack(coroutine: Any) -> list[Line]:
    """The lines at which a suspended coroutine waits, outermost first."""
    return [(frame, frame.f_lineno) for _, frame in await_chain(coroutine)]


def thread_stack(frame: FrameType | None) -> list[Line]:
    """The lines of a thread, outermost first."""
    return [(found, found.f_lineno) for found in calling_frames(frame)][::-1]


def program_frames(frame: FrameType | None) -> Iterator[FrameType]:
    """The program's own frames in a thread, innermost first. Their lines are slow to compute."""
    return (found for found in calling_frames(frame) if is_own(found.f_code.co_filename))


def responsible_line(actor: object) -> tuple[str, int]:
    """The program's file and line that run; in a library's task, those that have started it."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None:
        code = frame.f_code
        if is_own(code.co_filename):
            return code.co_filename, frame.f_lineno
        if code.co_name == "_run_once":
            break
        frame = frame.f_back or _beyond_greenlet(frame)
    return getattr(actor, "started_at", ("", 0))


def calling_frames(frame: FrameType | None) -> Iterator[FrameType]:
    """A frame and its callers, also those beyond a greenlet, in which SQLAlchemy awaits."""
    while frame is not None:
        yield frame
        frame = frame.f_back or _beyond_greenlet(frame)


def _beyond_greenlet(first: FrameType) -> FrameType | None:
    """The frame that has switched to the running greenlet, if that begins with this one."""
    current = getattr(sys.modules.get("greenlet"), "getcurrent", None)
    if current is None or (parent := current().parent) is None:
        return None
    own = sys._getframe(1)
    while own.f_back is not None:
        own = own.f_back
    return parent.gr_frame if own is first else None


def program_lines(lines: Iterable[Line]) -> list[Line]:
    """The lines of the program itself."""
    return [line for line in lines if is_own(line[0].f_code.co_filename)]


def innermost_line(lines: list[Line]) -> str:
    """The innermost line of the program, or else of a library."""
    found = program_lines(lines) or [
        line for line in lines if is_foreign(line[0].f_code.co_filename)
    ]
    return place(found[-1][0].f_code.co_filename, found[-1][1]) if found else IN_PYTHON


def library_lines(lines: list[Line]) -> list[Line]:
    """The lines of the libraries that the program's innermost line has called, outermost first."""
    inner = takewhile(_is_beyond_program, reversed(lines))
    foreign = (line for line in inner if is_foreign(line[0].f_code.co_filename))
    return [line for line in foreign if not is_tools_frame(line[0])][::-1]


def _is_beyond_program(line: Line) -> bool:
    code = line[0].f_code
    return not is_own(code.co_filename) and code.co_name != "_run_once"


def line_and_library(lines: list[Line]) -> str:
    """The innermost line of the program, and that of the library which it has called."""
    if not (inner := library_lines(lines)):
        line = innermost_line(lines)
        is_callback = any(frame.f_code.co_name == "_invoke_callbacks" for frame, _ in lines)
        return "at a callback of a future" if line == IN_PYTHON and is_callback else line
    frame, number = inner[-1]
    library = place_in_package(frame.f_code.co_filename, number)
    return f"{innermost_line(lines)}, in {library}" if program_lines(lines) else library


def frames_of_run(frame: FrameType | None) -> Iterator[FrameType]:
    """A frame and its callers, up to the loop that has called them."""
    return takewhile(lambda outer: outer.f_code.co_name != "_run_once", calling_frames(frame))


def is_within_run(frame: FrameType) -> bool:
    """True if a run's loop has called a frame."""
    callers = calling_frames(frame)
    return any(outer.f_code.co_name == "_run_once" for outer in callers)


def caller(*, with_library: bool = False) -> str:
    """The program's line that led to this call."""
    # With this frame among them, a cycle would keep the program's variables, and their locks.
    lines = [(frame, frame.f_lineno) for frame in frames_of_run(sys._getframe(1))][::-1]
    return line_and_library(lines) if with_library else innermost_line(lines)


def module_being_imported() -> str:
    """The outermost module whose import within the run led to this call; else empty."""
    frames = [*frames_of_run(sys._getframe(1))]
    imported = (
        module_of(frame)
        for outer, frame in pairwise(reversed(frames))
        if frame.f_code.co_name == "<module>" and "importlib" in module_of(outer)
    )
    return next(imported, "")


def is_database_frame(frame: FrameType) -> bool:
    """True for a frame of a database's driver, or of a library on top of one."""
    return is_database_library(module_of(frame))


def is_pool_worker(lines: list[Line]) -> bool:
    """True for a worker of psycopg's or of anyio's pool that runs no other code."""
    foreign = [frame for frame, _ in lines if is_foreign(frame.f_code.co_filename)]
    if [frame.f_code.co_qualname for frame in foreign] == ["WorkerThread.run"]:
        return not program_lines(lines)
    return {frame.f_globals.get("__package__") for frame in foreign} == {"psycopg_pool"}


def function_name(qualified: str) -> str:
    """A function's name without the functions that it is defined in."""
    return qualified.rpartition("<locals>.")[2]
