"""Makes a function of `quorate.api` a good guest in its caller's process.

A fork for each call would isolate imports, signals and output at once. But a result holds compiled
specs and values of the user's classes, and a test may look at its adapter afterwards. So calls take
turns in the caller's process, and only code that is given by name runs in a fork.
"""

from __future__ import annotations

import functools
import inspect
import logging
import sys
import threading
import traceback
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import ParamSpec, TypeVar

from quorate.harness.older_threads import doubting_older_threads
from quorate.language.base.caches import forget_globals
from quorate.language.base.stack import on_large_stack
from quorate.language.ir.capacity import OutOfCapacity
from quorate.support.errors import UsageError
from quorate.support.limits import Limit, LimitReached
from quorate.support.system import UNIX_ONLY, register_at_fork, require_unix

from .arguments import refusal
from .catalog.imports import fresh_imports
from .catalog.objects import holding_objects
from .observer import Observer, current_observer, is_observed, notify, observed_by
from .programs import ending_programs
from .progress import CallbackObserver

P = ParamSpec("P")
R = TypeVar("R")

_LOG = logging.getLogger("quorate")
_turn = threading.RLock()
"""Calls take turns, since the engines use the process's imports, solver and compiler."""


def api_function(function: Callable[P, R]) -> Callable[P, R]:
    """Decorate a function so that it runs as a `library_call`, with its keyword `progress`."""

    @functools.wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        if function.__name__ in UNIX_ONLY:
            require_unix(f"{function.__name__}()")
        _require_plain_types(function, kwargs)
        with library_call(kwargs.get("progress")):
            forget_globals()
            return on_large_stack(function, *args, **kwargs)

    return call


def _require_plain_types(function: Callable[..., object], options: Mapping[str, object]) -> None:
    """Raise UsageError for a wrong switch or name. The text "false" would turn a switch on."""
    for option, value in options.items():
        match function.__annotations__.get(option):
            case "bool" | "bool | None" if value not in (True, False, None):
                raise refusal(option, value, "True or False")
            case "str | None" if value is None:
                pass
            case "str" | "str | None" if not isinstance(value, str):
                raise refusal(option, value, "a string")


@contextmanager
def library_call(progress: object = None) -> Iterator[None]:
    """Run a block in its turn, without the caller's event loop, and let nothing in it exit."""
    for_command = is_observed()
    with (
        _turn,
        _reporting_to(progress),
        doubting_older_threads(current_observer().doubts.append),
        _outside_event_loop(),
        holding_objects(),
        ending_programs(),
        fresh_imports(for_command=for_command),
        errors_of_library(),
    ):
        yield


@contextmanager
def errors_of_library() -> Iterator[None]:
    """Turn what is no `Exception` into one of the errors that a function may raise."""
    try:
        yield
    except OutOfCapacity as error:
        raise LimitReached(str(error), Limit.CAPACITY) from error
    except SystemExit as error:
        frame = traceback.extract_tb(error.__traceback__)[-1]
        place = f"{frame.filename}:{frame.lineno}"
        raise UsageError(f"sys.exit({error.code!r}) was called at {place}") from error


@contextmanager
def _reporting_to(progress: object) -> Iterator[None]:
    """Choose the observer. Without a callback, that of a command or an outer call stays."""
    if progress is None and is_observed():
        yield
        return
    if progress is None:
        observer = Observer()
    elif callable(progress) and not inspect.iscoroutinefunction(progress):
        observer = CallbackObserver(progress)
    else:
        raise refusal("progress", progress, "a function of one argument that is not async")
    try:
        with observed_by(observer), _logging_as_notes():
            yield
    finally:
        if isinstance(observer, CallbackObserver) and observer.error is not None:
            raise observer.error from None


@contextmanager
def _logging_as_notes() -> Iterator[None]:
    """Turn what the engines log into notes, since Python would print their warnings."""

    def take(record: logging.LogRecord) -> bool:
        notify(record.getMessage())
        return False

    level = _LOG.level
    _LOG.setLevel(logging.INFO)
    _LOG.addFilter(take)
    try:
        yield
    finally:
        _LOG.removeFilter(take)
        _LOG.setLevel(level)


@contextmanager
def _outside_event_loop() -> Iterator[None]:
    """Hide a running event loop, so that others can run. It waits for this call in any case."""
    asyncio = sys.modules.get("asyncio")
    loop = asyncio and asyncio._get_running_loop()
    if asyncio is None or loop is None:
        yield
        return
    task = asyncio.current_task(loop)
    if task is not None:
        asyncio._leave_task(loop, task)
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        asyncio._set_running_loop(loop)
        if task is not None:
            asyncio._enter_task(loop, task)


def _forked() -> None:
    """Give a fork its own lock: it may not have the thread whose turn it is."""
    global _turn
    _turn = threading.RLock()


register_at_fork(after_in_child=_forked)
