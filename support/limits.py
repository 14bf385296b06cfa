"""The deadline that bounds work in real time, and the exception for any limit that is reached."""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from enum import Enum
from time import process_time
from types import FrameType

from .plurals import counted
from .watchdog import (
    drops_exceptions,
    interrupt_handling,
    is_main_thread,
    raise_if_interrupted,
    watched,
)

_TICK = 0.2  # seconds of CPU time; a shorter call is left to end by itself
# Seconds after an overall limit: searches end, then waits for other processes, and then all else.
_SEARCHES_END = 0.4
_WAITS_END = 0.9
_ALL_ENDS = 1.2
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
        left = self.remaining
        if self.is_over:
            raise LimitReached
        return None if left == math.inf else left

    def within(self, seconds: float) -> Deadline:
        """The earlier of this deadline and the one in so many seconds."""
        return Deadline(min(self.remaining, seconds))

    def within_work(self, seconds: float) -> Deadline:
        """A deadline that also comes once this process has had so many seconds of a processor."""
        return _WorkDeadline(seconds, self)


class _WorkDeadline(Deadline):
    """How far work gets before this deadline does not depend on what else the machine does."""

    def __init__(self, seconds: float, outer: Deadline) -> None:
        super().__init__(seconds)
        self._outer = outer
        self._last = time.process_time() + seconds

    @property
    def remaining(self) -> float:
        return min(self._outer.remaining, self._last - time.process_time())

    @property
    def is_over(self) -> bool:
        return self._outer.is_over or time.process_time() >= self._last

    def within(self, seconds: float) -> Deadline:
        return self.within_work(seconds)


NO_DEADLINE = Deadline()


class OverallLimit:
    """The time limit of a whole check, of which its searches get what is left.

    Work that looks at no deadline, such as parsing or compiling, is interrupted as if by Ctrl-C.
    That happens only once, and not while a search that has seen the limit makes its result.
    """

    def __init__(self, seconds: float, spent: float) -> None:
        self.reason = f"the limit of {counted(seconds, 'second')} was reached"
        self.deadline = Deadline(seconds, spent)
        self.has_interrupted = False
        self.is_heeded = False
        self.is_lifted = False
        self.may_interrupt = True
        self._due = Deadline(seconds + _ALL_ENDS, spent)
        self._handling = interrupt_handling()

    def postpone(self) -> None:
        """Leave a moment for work that has just begun."""
        if self._due.remaining < _SEARCHES_END:
            self._due = Deadline(_SEARCHES_END)

    def _check(self, frame: FrameType | None) -> None:
        if interrupt_handling() != self._handling:  # The work defers interrupts.
            self.postpone()
        is_due = self.may_interrupt and self._due.is_over
        if is_due and not (self.is_heeded or self.is_lifted or drops_exceptions(frame)):
            self.may_interrupt = False
            self.has_interrupted = True
            raise KeyboardInterrupt


_overall: ContextVar[OverallLimit | None] = ContextVar("overall", default=None)


def overall_limit() -> OverallLimit | None:
    """The limit that applies to the current work, if any."""
    limit = _overall.get()
    return None if limit is None or limit.is_lifted else limit


@contextmanager
def limited_overall(seconds: float | None, spent: float = 0.0) -> Iterator[None]:
    """Give a block an `OverallLimit`. Raises LimitReached if its interrupt is not handled."""
    if seconds is None:
        yield
        return
    limit = OverallLimit(seconds, spent)
    token = _overall.set(limit)
    try:
        with watched(limit._check, limit._due.remaining) if is_main_thread() else nullcontext():
            yield
    except KeyboardInterrupt:
        if limit.has_interrupted:
            raise LimitReached(limit.reason) from None
        raise
    finally:
        limit.is_lifted = True
        _overall.reset(token)


def lift_overall_limit() -> None:
    """Let the rest of the work keep its own time."""
    if limit := overall_limit():
        limit.is_lifted = True


def leave_limit_to_searches() -> None:
    """Keep the overall limit from interrupting the rest of the work. It still ends searches."""
    if limit := overall_limit():
        limit.may_interrupt = False


@contextmanager
def cut_off_at_limit() -> Iterator[None]:
    """Let the overall limit end a block with LimitReached, and leave the result around it alone."""
    limit = overall_limit()
    if limit is None:
        yield
        return
    has_interrupted = limit.has_interrupted
    try:
        limit.is_heeded = False
        yield
    except KeyboardInterrupt:
        if limit.has_interrupted and not has_interrupted:
            raise LimitReached(limit.reason) from None
        raise
    finally:
        limit.is_heeded = limit.deadline.is_over


def seconds_to_wrap_up() -> float:
    """The longest wait for another process that the overall limit allows."""
    limit = overall_limit()
    return max(0, limit.deadline.remaining + _WAITS_END) if limit else math.inf


class _SearchDeadline(Deadline):
    def __init__(self, seconds: float, spent: float, overall: OverallLimit) -> None:
        super().__init__(seconds, spent)
        self._end = min(self._end, overall.deadline._end + _SEARCHES_END)
        self._overall = overall
        if overall.is_heeded:
            overall.is_heeded = False
            overall.postpone()

    @property
    def is_over(self) -> bool:
        if time.monotonic() < self._end:
            return False
        self._overall.is_heeded = self._overall.deadline.is_over
        return True


def search_deadline(seconds: float | None, spent: float = 0.0) -> Deadline:
    """The deadline of a search that ends with a result, within the overall limit."""
    limit = overall_limit()
    if seconds is None or limit is None:
        return Deadline(seconds, spent)
    return _SearchDeadline(seconds, spent, limit)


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


def interrupting_after(
    seconds: float | None, on_tick: Callable[[], None] | None = None
) -> AbstractContextManager[None]:
    """After some seconds, raise LimitReached in any long call that allows it.

    `on_tick` is called now and then within such calls, and may raise too.
    It has no effect outside the main thread.
    """
    deadline = Deadline(seconds)
    next_look = process_time() + _TICK
    last_call = None

    def check(frame: FrameType | None) -> None:
        nonlocal next_look, last_call
        if process_time() < next_look or drops_exceptions(frame):
            return
        next_look = math.inf  # Further ticks may come while `on_tick` waits.
        try:
            call = _outermost_call(frame)
            if call is not None and call is last_call:
                raise LimitReached(f"the limit of {counted(seconds or 0, 'second')} was reached")
            last_call = call if deadline.is_over else None
            if call is not None and on_tick is not None:
                on_tick()
        finally:
            next_look = process_time() + _TICK

    is_wanted = seconds is not None or on_tick is not None
    can_interrupt = _interruptible_files and is_main_thread()
    return watched(check) if is_wanted and can_interrupt else nullcontext()
