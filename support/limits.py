"""Deadlines in real time, the limit of a whole check, and the value that says why work ended.

A `Reason` or a `Stop` is a string with attributes. It keeps them in a pickle, but loses them when
it is formatted or joined, so use `reworded`. Ask `kind_of` for its kind, and never compare its
words.

An engine that has a partial result catches `CANCELLATIONS`, and records `Stop.of(error)`. A caller
that needs the whole answer goes on unwinding with `result.ended()`. Shrinking is bounded by a count
of runs, and not by a deadline.
"""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from enum import Enum
from time import process_time
from types import FrameType
from typing import Self

from . import watchdog
from .plurals import counted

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
    RUNS = "runs"
    DEPTH = "depth"
    INTERRUPT = "interrupt"  # Ctrl-C or SIGTERM
    CAPACITY = "capacity"  # of a collection in compiled code
    METHOD = "method"  # the question is beyond what the engine can decide
    NO_START = "no_start"  # the spec has no initial state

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


_UNITS = {Limit.TIME: "second", Limit.STATES: "state", Limit.STEPS: "step", Limit.RUNS: "run"}


class Cause(Enum):
    """The reasons why a result leaves something out, in the order in which they are shown."""

    GUESSED = "guessed"
    NEVER_REACHED = "never_reached"
    OUT_OF_TIME = "out_of_time"
    UNSUPPORTED = "unsupported"
    CHOSEN = "chosen"

    def __str__(self) -> str:
        return self.value.replace("_", " ")


class Reason(str):
    """The reason why work is incomplete. Its text is for users: decisions read its attributes."""

    cause: Cause

    def __new__(cls, text: str, cause: Cause = Cause.NEVER_REACHED) -> Self:
        reason = super().__new__(cls, text)
        reason.cause = cause
        return reason


class Stop(Reason):
    """The reason why work ended early."""

    kind: Limit
    limit: float | None = None
    """The seconds, states, steps, runs or depth that were allowed, if that is known."""
    cancels = False
    """True if the work was unwound from outside, at any point. No further work is to begin."""

    def __new__(cls, text: str, kind: Limit = Limit.TIME) -> Self:
        cause = Cause.NEVER_REACHED if kind is Limit.NO_START else Cause.OUT_OF_TIME
        stop = super().__new__(cls, text, cause)
        stop.kind = kind
        stop.cancels = kind is Limit.INTERRUPT
        return stop

    @classmethod
    def at(cls, kind: Limit, limit: float | None = None, *, shown: str = "") -> Self:
        """The stop at a limit, in the usual words. `shown` is an amount in the caller's unit."""
        if limit is None:
            name = f"{kind.value} limit of {shown}" if shown else f"{kind.value} limit"
            return cls(f"the {name} was reached", kind)
        amount = counted(limit, _UNITS[kind]) if kind in _UNITS else f"{kind.value} {limit}"
        stop = cls(f"the limit of {amount} was reached", kind)
        stop.limit = limit
        return stop

    @staticmethod
    def of(error: BaseException) -> Stop:
        """The stop for one of the `STOPS`."""
        if error.args and isinstance(error.args[0], Stop):
            return error.args[0]
        if isinstance(error, LimitReached):
            return Stop(str(error), error.limit)
        return NO_MEMORY if isinstance(error, MemoryError) else INTERRUPTED

    @staticmethod
    def among(reasons: Iterable[str]) -> tuple[Stop, ...]:
        """Those of some reasons that are stops."""
        return tuple(reason for reason in reasons if isinstance(reason, Stop))


INTERRUPTED = Stop("interrupted", Limit.INTERRUPT)
NO_MEMORY = Stop.at(Limit.MEMORY)
NO_TIME = Stop.at(Limit.TIME)


def cause_of(reason: str) -> Cause:
    """The cause of a `Reason`. Any other text names something that stood in the way."""
    return reason.cause if isinstance(reason, Reason) else Cause.NEVER_REACHED


def is_lasting(reason: str) -> bool:
    """True for a reason that neither another attempt nor a smaller task would remove."""
    return cause_of(reason) is Cause.UNSUPPORTED


def kind_of(reason: str) -> Limit | None:
    """The kind of a `Stop`. Any other text has none."""
    return reason.kind if isinstance(reason, Stop) else None


def reworded(reason: str, text: str) -> str:
    """Give a reason another text. Unlike a formatted string, the result keeps its attributes."""
    if isinstance(reason, Reason):
        text = type(reason)(text)
        vars(text).update(vars(reason))
    return text


class LimitReached(Exception):
    """Work has stopped at a limit, without an answer. The message is the reason for the user."""

    so_far: object = None
    """An engine's inconclusive result, if it has one."""

    def __init__(self, reason: str = NO_TIME, limit: Limit | None = None, done: int = 0) -> None:
        """A `Stop` knows its `limit`. `done` counts the events or states that were dealt with."""
        super().__init__(reason)
        self.limit = limit or kind_of(reason) or Limit.TIME
        self.done = done


class Cancelled(BaseException):
    """Unwinds work at the overall limit, also through `except Exception`. It carries a `Stop`."""


CANCELLATIONS = KeyboardInterrupt, Cancelled
STOPS = LimitReached, MemoryError, *CANCELLATIONS


def raise_if_cancelled(reason: str) -> None:
    """Go on unwinding, if that is how a search has ended. Only its own caller wants its result."""
    if kind_of(reason) is Limit.INTERRUPT:
        raise KeyboardInterrupt
    if isinstance(reason, Stop) and reason.cancels and overall_limit():
        raise Cancelled(reason)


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

    @property
    def stop(self) -> Stop:
        """The reason to give once it is over."""
        return Stop.at(Limit.TIME, self.seconds)

    def check(self) -> float | None:
        """Return the time limit from now. Raises LimitReached, or an interrupt that was held."""
        watchdog.raise_if_interrupted()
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

    Work that looks at no deadline, such as parsing or compiling, is ended by `Cancelled`.
    That happens only once, and not while a search that has seen the limit makes its result.
    """

    def __init__(self, seconds: float, spent: float) -> None:
        self.deadline = Deadline(seconds, spent)
        self.reason = self.deadline.stop
        self.reason.cancels = True
        self.has_interrupted = False
        self.is_heeded = False
        self.is_lifted = False
        self.may_interrupt = True
        self._due = Deadline(seconds + _ALL_ENDS, spent)
        self._handling = watchdog.interrupt_handling()

    def postpone(self) -> None:
        """Leave a moment for work that has just begun."""
        if self._due.remaining < _SEARCHES_END:
            self._due = Deadline(_SEARCHES_END)

    def _check(self, frame: FrameType | None) -> None:
        if watchdog.interrupt_handling() != self._handling:  # The work defers interrupts.
            self.postpone()
        is_due = self.may_interrupt and self._due.is_over
        if is_due and not (self.is_heeded or self.is_lifted or watchdog.drops_exceptions(frame)):
            self.may_interrupt = False
            self.has_interrupted = True
            raise Cancelled(self.reason)


_overall: ContextVar[OverallLimit | None] = ContextVar("overall", default=None)


def overall_limit() -> OverallLimit | None:
    """The limit that applies to the current work, if any."""
    limit = _overall.get()
    return None if limit is None or limit.is_lifted else limit


@contextmanager
def limited_overall(seconds: float | None, spent: float = 0.0) -> Iterator[None]:
    """Give a block an `OverallLimit`. Raises LimitReached if its `Cancelled` is not handled."""
    if seconds is None:
        yield
        return
    limit = OverallLimit(seconds, spent)
    token = _overall.set(limit)
    scope = watchdog.watched(limit._check, limit._due.remaining)
    try:
        with scope if watchdog.is_main_thread() else nullcontext():
            yield
    except Cancelled:
        if limit.deadline.is_over:
            raise LimitReached(limit.deadline.stop) from None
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
    try:
        limit.is_heeded = False
        yield
    except Cancelled:
        raise LimitReached(limit.deadline.stop) from None
    finally:
        limit.is_heeded = limit.deadline.is_over


def repeat_if_dropped(what: sys.UnraisableHookArgs) -> None:
    """A `sys.unraisablehook` for cancellations in finalizers, such as those of Z3's terms."""
    if issubclass(what.exc_type, KeyboardInterrupt):
        watchdog.interrupt_again()
    elif what.exc_type is Cancelled and (limit := overall_limit()):
        limit.may_interrupt = True
    else:
        sys.__unraisablehook__(what)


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
        if process_time() < next_look or watchdog.drops_exceptions(frame):
            return
        next_look = math.inf  # Further ticks may come while `on_tick` waits.
        try:
            call = _outermost_call(frame)
            if call is not None and call is last_call:
                raise LimitReached(deadline.stop)
            last_call = call if deadline.is_over else None
            if call is not None and on_tick is not None:
                on_tick()
        finally:
            next_look = process_time() + _TICK

    is_wanted = seconds is not None or on_tick is not None
    can_interrupt = _interruptible_files and watchdog.is_main_thread()
    scope = watchdog.watched(check, clock=watchdog.Clock.CPU)
    return scope if is_wanted and can_interrupt else nullcontext()
