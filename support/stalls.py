"""Gets away from calls that never return, in a worker process or in a thread of this one.

Native code may hear no signal and keep the interpreter's lock, so that no Python code of its
process runs again. A worker therefore tells its parent by when it will be done with a call. If it
is not, the parent has `faulthandler` write its stacks, which needs no lock, and kills it.
"""

from __future__ import annotations

import atexit
import faulthandler
import math
import os
import re
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from multiprocessing.connection import wait

from .limits import LimitReached
from .system import register_at_fork, shared_memory

Stack = tuple[tuple[str, int], ...]
"""The files and lines of a thread, innermost first."""

OVERTIME = 4.0
"""The seconds beyond the limit of a call or a run that a process gets to end it by itself."""
_ASK = getattr(signal, "SIGURG", 0)  # It is ignored where no handler is set.
_FRAME = re.compile(r'^  File "(.*)", line (\d+) in ', re.MULTILINE)
# The seconds to wait for the stacks.
_FIRST_BYTE = 2.0
_NEXT_BYTE = 0.2
_SECOND_LOOK = 1.0  # seconds that an overdue worker gets to renew its promise
_monotonic: Callable[[], float] = time.monotonic.__call__  # type: ignore[operator]
"""The scheduler replaces the references to the clock, but not this one within its method."""

_own_watch: StallWatch | None = None
_listeners: list[Callable[[WorkerStalled], None]] = []
_skips_shutdown = False
_excuses: list[float] = []  # the times at which those began that still last
_excused_seconds = 0.0
register_at_fork(after_in_child=_excuses.clear)


class WorkerStalled(LimitReached):
    """A worker was killed in a call that did not return. `stacks` are those of its threads."""

    stacks: tuple[Stack, ...] = ()


class StallWatch:
    """The time by which a worker has promised to go on, and the pipe for its stacks."""

    def __init__(self) -> None:
        """Make it before the fork."""
        self._due = memoryview(shared_memory(8)).cast("d")
        self._due[0] = math.inf
        self._is_excused = shared_memory(1)
        self._reading, self._writing = os.pipe()
        self._worker = 0

    def adopt(self) -> None:
        """Make this process the one that is watched."""
        global _own_watch
        _own_watch = self
        self._worker = os.getpid()
        faulthandler.register(_ASK, self._writing)

    def promise(self, seconds: float) -> None:
        """Set the time, unless this process is only a fork of the worker."""
        if self._worker == os.getpid():
            self._due[0] = real_time() + seconds

    def excuse(self, *, is_on: bool, seconds: float = 0.0) -> None:
        """Suspend the promise, or resume it with some more seconds."""
        if self._worker == os.getpid():
            self._due[0] += seconds
            self._is_excused[0] = is_on

    def stall(self, worker: int) -> WorkerStalled | None:
        """The error for a worker that is overdue. The caller has to kill it."""
        if (due := self._due[0]) > real_time() or self._is_excused[0]:
            return None
        time.sleep(_SECOND_LOOK)  # All may have been suspended together, as by Ctrl-Z.
        if self._due[0] != due:
            return None
        with suppress(ProcessLookupError):
            os.kill(worker, _ASK)
        written = b""
        while wait([self._reading], _NEXT_BYTE if written else _FIRST_BYTE):
            written += os.read(self._reading, 1 << 16)
        error = WorkerStalled("a call of the code did not return")
        threads = written.decode("unicode_escape", "replace").split("\n\n")
        error.stacks = tuple(map(_stack, threads))
        for listener in _listeners:
            listener(error)
        return error

    def close(self) -> None:
        """Close the parent's ends of the pipe."""
        os.close(self._reading)
        os.close(self._writing)


def _stack(text: str) -> Stack:
    return tuple((file, int(line)) for file, line in _FRAME.findall(text))


def real_time() -> float:
    """A clock in seconds that all processes share, and that the scheduler does not intercept."""
    return _monotonic()


@contextmanager
def excused() -> Iterator[None]:
    """Mark a wait of Quorate's own, as for a database. It does not count as the code's time."""
    global _excused_seconds
    _excuses.append(real_time())
    if _own_watch is not None:
        _own_watch.excuse(is_on=True)
    try:
        yield
    finally:
        began = _excuses.pop()
        if not _excuses:
            seconds = real_time() - began
            _excused_seconds += seconds
            if _own_watch is not None:
                _own_watch.excuse(is_on=False, seconds=seconds)


def is_excused() -> bool:
    """True while a thread of this process is within `excused`."""
    return bool(_excuses)


def charged_time() -> float:
    """Like `real_time`, but it stands still within `excused`."""
    return min([real_time(), *_excuses]) - _excused_seconds


def promise_progress(seconds: float) -> None:
    """Have this process killed unless it calls again in time. Without a watch, nothing happens."""
    if _own_watch is not None:
        _own_watch.promise(seconds)


@contextmanager
def ending_within(seconds: float) -> Iterator[None]:
    """Promise that a block ends in time. See `promise_progress`."""
    promise_progress(seconds)
    try:
        yield
    finally:
        promise_progress(math.inf)


@contextmanager
def hearing_of_stalls(listener: Callable[[WorkerStalled], None]) -> Iterator[None]:
    """Tell a function of each worker that stalls, in this process and in its forks."""
    _listeners.append(listener)
    try:
        yield
    finally:
        _listeners.remove(listener)


def abandon_thread() -> None:
    """Note that a thread is left behind in a call that may never return."""
    skip_shutdown()


def skip_shutdown() -> None:
    """Have `exit_despite_threads` end the process without taking its modules and objects apart."""
    global _skips_shutdown
    _skips_shutdown = True


def flush_streams() -> None:
    """Write what the standard streams hold."""
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError, OSError, ValueError):  # It may be closed.
            stream.flush()


def exit_despite_threads(status: int) -> None:
    """After `skip_shutdown`, let the process end with a status without waiting for any thread.

    At its exit Python joins all threads that are no daemons, and those of executors in any case.
    """
    owner = os.getpid()

    def leave() -> None:
        if os.getpid() == owner:  # A later fork would clean up what its parent still uses.
            atexit._run_exitfuncs()
            flush_streams()
            os._exit(status)

    if _skips_shutdown:  # The last function to be registered runs first, before any is joined.
        vars(threading)["_register_atexit"](leave)
