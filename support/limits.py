"""The deadline that bounds work in real time, and the exception for any limit that is reached."""

from __future__ import annotations

import math
import signal
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum
from types import FrameType

from .interrupts import raise_if_interrupted
from .plurals import counted

_TICK = 0.5  # seconds of CPU time; a shorter call is left to end by itself
_interruptible_files: set[str] = set()


class Limit(Enum):
    """The kinds of limits. A handler that is meant for one kind must let the others pass."""

    TIME = "time"
    MEMORY = "memory"
    STATES = "states"
    STEPS = "steps"
    CAPACITY = "capacity"  # of a collection in compiled code
    METHOD = "method"  # the question is beyond what the engine can decide

    def reached(self) -> tuple[type[LimitReached], ...]:
        """Select this kind in an `except` clause: `except Limit.TIME.reached():`."""
        error = sys.exception()
        return (LimitReached,) if isinstance(error, LimitReached) and error.limit is self else ()

    @contextmanager
    def suppressed(self) -> Iterator[None]:
        """Leave a block quietly when this kind of limit is reached."""
        try:
            yield
        except self.reached():
            return


class LimitReached(Exception):
    """Work has stopped at a limit, without an answer. The message is the reason for the user."""

    so_far: object = None
    """An engine's inconclusive result, if it has one."""

    def __init__(
        self, reason: str = "the time limit was reached", limit: Limit = Limit.TIME, done: int = 0
    ) -> None:
        """`done` counts the events or states that were dealt with."""
        super().__init__(reason)
        self.limit = limit
        self.done = done


class Deadline:
    """A limit of `seconds`, of which some may be `spent` already. None is no limit."""

    def __init__(self, seconds: float | None = None, spent: float = 0.0) -> None:
        self.seconds = seconds
        self._began = time.monotonic() - spent
        self._end = self._began + (math.inf if seconds is None else seconds)

    @property
    def elapsed(self) -> float:
        """The seconds that have passed."""
        return time.monotonic() - self._began

    @property
    def remaining(self) -> float:
        """The seconds that are left: negative after the deadline, and infinite without a limit."""
        return self._end - time.monotonic()

    @property
    def is_over(self) -> bool:
        """True if no time is left."""
        return time.monotonic() >= self._end

    def check(self) -> float | None:
        """Return the time limit from now. Raises LimitReached, or an interrupt that was held."""
        raise_if_interrupted()
        if (left := self._end - time.monotonic()) <= 0:
            raise LimitReached
        return None if left == math.inf else left

    def within(self, seconds: float) -> Deadline:
        """The earlier of this deadline and the one in so many seconds."""
        return Deadline(min(self.remaining, seconds))


NO_DEADLINE = Deadline()


def allow_interruption(file: str) -> None:
    """Declare that an exception may end a call of any function of a source file at any point."""
    _interruptible_files.add(file)


def _outermost_call(frame: FrameType | None) -> FrameType | None:
    found = None
    while frame is not None:
        if frame.f_code.co_filename in _interruptible_files:
            found = frame
        frame = frame.f_back
    return found


@contextmanager
def interrupting_after(seconds: float | None) -> Iterator[None]:
    """After some seconds, raise LimitReached in any long call that allows it.

    It has no effect outside the main thread, or if the profiling timer is in use already.
    """
    can_interrupt = _interruptible_files and threading.current_thread() is threading.main_thread()
    if seconds is None or not can_interrupt or any(signal.getitimer(signal.ITIMER_PROF)):
        yield
        return
    deadline = Deadline(seconds)
    last_call = None

    def tick(_: int, frame: FrameType | None) -> None:
        nonlocal last_call
        call = _outermost_call(frame) if deadline.is_over else None
        if call is not None and call is last_call:
            raise LimitReached(f"the limit of {counted(seconds, 'second')} was reached")
        last_call = call

    handler = signal.signal(signal.SIGPROF, tick)
    signal.setitimer(signal.ITIMER_PROF, _TICK, _TICK)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.signal(signal.SIGPROF, handler or signal.SIG_IGN)
