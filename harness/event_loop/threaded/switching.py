"""The points at which a thread that could go on may give way to another.

They lie before and after each operation on a lock, condition, event, queue or future, before each
callback of a future, and before the program's lines that change something, or before all its lines.
Such a line has another point where a function of the program returns to it. `native` has further
points. A point without a decision leaves no mark on the run.
"""

from __future__ import annotations

import contextlib
import dis
import inspect
import queue
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from functools import cache, wraps
from itertools import takewhile
from pathlib import Path
from types import CodeType, FrameType
from typing import Any

from quorate.support.coverage_py.tracing import beside_coverage, is_of_coverage

from ...evidence.probes import as_written, written_instructions
from ...servers.protocols import is_database_library
from ...user_errors import is_foreign, is_own
from ..scheduler import here
from .threads import SimulatedLock, ThreadScheduler, local
from .tracing import LAYS_POINTS

PLAIN_LOCKS = SimulatedLock, vars(threading)["_PyRLock"]
_HEEDING = {"result", "exception", "cancel", "_get_snapshot"} & vars(Future).keys()
"""The ways to ask for the outcome of a job. From Python 3.15, asyncio takes a snapshot."""
_STORING_EXCEPTIONS = "/asyncio/futures.py", "/concurrent/futures/thread.py"
_invoke = vars(Future)["_invoke_callbacks"]
_LOCK = "acquire release __enter__ __exit__"
_QUEUE = "put get put_nowait get_nowait empty qsize"
_OPERATIONS: dict[type, str] = {
    SimulatedLock: f"{_LOCK} locked",
    vars(threading)["_PyRLock"]: _LOCK,
    threading.Semaphore: _LOCK,
    threading.BoundedSemaphore: "release",
    threading.Condition: "__enter__ __exit__ wait wait_for notify notify_all",
    threading.Event: "set clear wait is_set",
    threading.Barrier: "wait reset abort",
    threading.Thread: "start join is_alive",
    threading.Timer: "cancel",
    queue.Queue: f"{_QUEUE} full join task_done",
    vars(queue)["_PySimpleQueue"]: _QUEUE,
    ThreadPoolExecutor: "submit shutdown",
    Future: f"{' '.join(sorted(_HEEDING))} done running cancelled add_done_callback set_result"
    " set_exception set_running_or_notify_cancel",
}
_POOLS = Future, ThreadPoolExecutor
_QUEUES = queue.Queue, vars(queue)["_PySimpleQueue"]
_BACKENDS = {
    "sqlalchemy": "sqlalchemy.dialects.postgresql",
    "django": "django.db.backends.postgresql.base",
    "asgiref.local": "django.db.backends.postgresql.base",
}
"""For the packages of an ORM, the module that shows that it uses a server."""
_POSTGRES_DRIVERS = "psycopg", "psycopg2", "asyncpg", "pg8000"
_STORES = {
    f"{how}_{what}"
    for how in ("STORE", "DELETE")
    for what in ("ATTR", "SUBSCR", "SLICE", "GLOBAL", "DEREF")
}
_CHANGING = {
    "add",
    "append",
    "appendleft",
    "clear",
    "discard",
    "extend",
    "insert",
    "pop",
    "popitem",
    "popleft",
    "remove",
    "setdefault",
    "update",
    "move_to_end",
    "heappush",
    "heappop",
    "open",
    "close",
    "write",
    "flush",
    "dump",
    "truncate",
    "read_text",
    "read_bytes",
    "touch",
    "write_text",
    "write_bytes",
    "rename",
    "replace",
    "unlink",
    "mkdir",
    "makedirs",
    "rmdir",
}
"""The functions and methods by which a line changes a collection, or reaches a file."""
_PRIVATE = (
    "POP_",
    "STORE_FAST",
    "RETURN_",
    "JUMP_",
    "TO_BOOL",
    "NOT_TAKEN",
    "LOAD_CONST",
    "LOAD_COMMON_CONSTANT",
    "LOAD_SMALL_INT",
)
"""The beginnings of the instructions that no other thread can notice."""
_REWRITING = {
    id(vars(base)[name].__code__)
    for base in Path.__mro__  # in Python 3.13, a base class does the work
    for name in ("write_text", "write_bytes")
    if name in vars(base)
}
"""The code of the methods that empty a file before they fill it."""


def point() -> None:
    """Let other threads run first, if the schedule says so."""
    if here.scheduler is not None:
        local.threads.point()


def operations() -> Iterator[tuple[type, str, Any]]:
    """The methods that synchronize threads, each with a replacement that has points."""
    for owner, names in _OPERATIONS.items():
        for name in names.split():
            yield owner, name, _with_points(getattr(owner, name), owner)
    yield Future, "_invoke_callbacks", _invoke_callbacks


class _Callbacks(list[Any]):
    """The callbacks of a future. It has woken its waiters, who can overtake each of them."""

    def __iter__(self) -> Iterator[Any]:
        for callback in super().__iter__():
            is_waiter = getattr(callback, "__module__", "") == "asyncio.futures"
            if not is_waiter and local.threads.real_locks.allow_switch():
                local.threads.point(is_moment=False)
            yield callback


def _invoke_callbacks(future: Any) -> None:
    callbacks = future._done_callbacks
    if here.scheduler is not None and here.scheduler.chooser.schedule.rules > 1:
        future._done_callbacks = _Callbacks(callbacks)
    try:
        _invoke(future)
    finally:
        future._done_callbacks = callbacks


def _heeding(real: Any) -> Any:
    @wraps(real)
    def ask(job: Any, *args: Any, **options: Any) -> Any:
        try:
            return real(job, *args, **options)
        finally:
            # A wait that has timed out has retrieved nothing.
            is_heeded = job._exception is not None or real.__name__ == "cancel"
            if is_heeded and here.scheduler is not None:
                here.scheduler.loop.stored.note_heeded(job)

    return ask


def _with_points(real: Any, owner: type) -> Any:
    of_pool = owner in _POOLS
    is_heeding = of_pool and real.__name__ in _HEEDING
    is_failing = of_pool and real.__name__ == "set_exception"
    real = _heeding(real) if is_heeding else real

    @wraps(real)
    def operation(*args: Any, **options: Any) -> Any:
        if here.scheduler is None:
            return real(*args, **options)
        threads = local.threads
        file = sys._getframe(1).f_code.co_filename
        if is_heeding:
            threads.unheeded.pop(args[0], None)
        elif is_failing and file.endswith(_STORING_EXCEPTIONS):
            here.scheduler.loop.stored.note_failed(*args)
        # Within Python's library, an operation is a part of another. Jobs have events instead.
        is_pools = of_pool and threads.stepwise is not None and "/concurrent/futures/" in file
        if not (is_foreign(file) or file == contextlib.__file__ or is_pools):
            return real(*args, **options)
        if owner not in _QUEUES and is_servers_library(sys._getframe(1), threads):
            result = real(*args, **options)
            if _frees_connection(args[0], real.__name__, threads):
                threads.point()
            return result
        threads.point(is_moment=False)
        result = real(*args, **options)
        threads.point()
        return result

    return operation


def synchronizing_class(frame: FrameType) -> type | None:
    """The class whose method a frame stands in for, if it is one of the `operations`."""
    is_operation = frame.f_code.co_qualname == "_with_points.<locals>.operation"
    return frame.f_locals["owner"] if is_operation else None


def is_servers_library(frame: FrameType, threads: ThreadScheduler) -> bool:
    """True within a driver or an ORM on a real server, where the round trips are the points.

    An ORM counts before it connects, since it takes many locks only in a process's first run.
    Its backend alone does not tell: Alembic imports that for SQLite too.
    """
    module = frame.f_globals.get("__name__", "")
    if threads.libraries.is_named(frame):
        return False
    if threads.scheduler.loop.servers.is_used and is_database_library(module):
        return not is_own(frame.f_code.co_filename)
    return _backend_of(module) in sys.modules and any(map(sys.modules.get, _POSTGRES_DRIVERS))


@cache
def _backend_of(module: str) -> str | None:
    return _BACKENDS.get(module) or _BACKENDS.get(module.partition(".")[0])


def _frees_connection(lock: object, operation: str, threads: ThreadScheduler) -> bool:
    """Follow a library's lock. True if it is released, and was held during a round trip.

    Only there can another thread come between two statements on a shared connection.
    """
    logged = len(threads.scheduler.loop.servers.log)
    if operation in ("acquire", "__enter__"):
        threads.locked_at[id(lock)] = logged
    return operation in ("release", "__exit__") and threads.locked_at.get(id(lock), logged) < logged


def line_tracer(outer: Any, *, every: bool) -> Callable[[FrameType, str, Any], Any]:
    """A trace function with points at lines. It also serves an `outer` one that is Python's."""
    if is_of_coverage(outer):
        outer = beside_coverage(outer)
    outer = outer if inspect.ismethod(outer) else None
    threads = local.threads
    libraries = threads.libraries
    is_main = local.thread is None
    local.after_yield = ()

    def points(code: CodeType) -> frozenset[int | None]:
        service = threads.service
        if service is not None and code.co_qualname.startswith(service.atomic):
            return frozenset()
        return _lines(code, code.co_filename, every=every or service is not None)

    def entered(frame: FrameType, event: str, arg: Any) -> Any:
        inner = outer and outer(frame, event, arg)
        code = frame.f_code
        if not is_foreign(code.co_filename):
            return of_program(frame, inner) if id(code) in _REWRITING else inner
        if threads.alive and not threads.is_importing:
            libraries.note(frame, is_main=is_main)
        point_after_yield(frame)
        return of_program(frame, inner) if libraries.has_points(frame) else inner

    def of_program(frame: FrameType, inner: Any) -> Any:
        lines = points(frame.f_code)
        back = frame.f_back
        is_within = back and libraries.has_points(back) and back.f_lineno in points(back.f_code)
        if not (lines or is_within):
            return inner
        frame.f_trace_lines = True  # coverage.py turns them off in files that it omits.

        # It refers to itself, so a frame that it held would keep its cursors and their locks.
        def traced(frame: FrameType, event: str, arg: Any) -> Any:
            caller = frame.f_back if event == "return" and is_within else None
            if event == "line" and frame.f_lineno in lines:
                _ = inner and inner(frame, event, arg)  # it is told of both stretches
                point()
            elif caller and _goes_on(caller.f_code, caller.f_lasti):
                if threads.profiler and _is_yielding(frame):
                    local.after_yield = frame.f_code, caller.f_code
                else:
                    point()  # as in `self.count = self.read() + 1`
            _ = inner and inner(frame, event, arg)
            return traced

        return traced

    setattr(entered, LAYS_POINTS, True)
    return entered


def point_after_yield(frame: FrameType) -> None:
    """The point of a `yield`, once its generator goes on or its caller has the value.

    While Python reports a `yield`, the generator counts as suspended, but is still on the stack.
    Another thread that used it then would crash the interpreter.
    """
    if frame.f_code in local.after_yield:
        local.after_yield = ()
        point()


def _is_yielding(frame: FrameType) -> bool:
    code = frame.f_code
    instruction = dis.opname[code.co_code[frame.f_lasti]]
    return bool(code.co_flags & inspect.CO_GENERATOR) and instruction in ("YIELD_VALUE", "RESUME")


@cache
def _lines(code: CodeType, _file: str, *, every: bool) -> frozenset[int | None]:
    def changes(instruction: dis.Instruction) -> bool:
        is_call = instruction.opname in ("LOAD_ATTR", "LOAD_METHOD", "LOAD_GLOBAL")
        return instruction.opname in _STORES or (is_call and instruction.argval in _CHANGING)

    found = (
        instruction.positions
        for instruction in written_instructions(code)
        if every or changes(instruction)
    )
    return frozenset(position.lineno for position in found if position)


@cache
def _goes_on(code: CodeType, offset: int) -> bool:
    """True if a line does more after the instruction at an offset than keep or drop its result."""
    code, offset = as_written(code, offset)
    steps = [(x, x.positions and x.positions.lineno) for x in dis.get_instructions(code)]
    at = sum(instruction.offset <= offset for instruction, _ in steps)
    rest = takewhile(lambda step: step[1] == steps[at - 1][1], steps[at:])
    return not all(instruction.opname.startswith(_PRIVATE) for instruction, _ in rest)
