"""Holds back the timers of declared hosts, so that a step can fire one of them alone.

All hosts share one clock. A held timer is only late, as the timer of a busy process can be.
"""

from __future__ import annotations

import asyncio
import heapq
import inspect
import sys
import threading
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from functools import partial
from types import CodeType
from typing import Any

from ..clock import current_moves
from ..event_loop.frames import calling_frames, program_frames
from ..event_loop.moments import is_sleep
from ..event_loop.scheduler import NEVER, TaskGroup
from ..event_loop.threaded.threads import ScheduledThread, current_group, local
from ..user_errors import is_own
from .firings import FIRINGS, Firing, LoopFiring, ThreadFiring
from .waits import waits_for

_HELD = 4 * NEVER
_POLLING = 10  # short timers from the same functions, after which they count as a polling loop
_limits: ContextVar[tuple[HostTimer, ...]] = ContextVar("time limits", default=())


@dataclass(eq=False)
class HostTimer:
    """A timer of a host. `functions` are those that have set it, and the one that it calls."""

    handle: Any
    due: float
    host: TaskGroup
    functions: frozenset[CodeType]
    is_long: bool
    began: float
    is_limit: bool = False
    """True if a library has set it around a wait, as `asyncio.wait_for` does."""
    is_fired: bool = False
    is_fresh: bool = False
    """True while the work that has set it is under way, so that it may yet guard a call."""
    firing: Callable[..., Firing] = Firing
    """Makes the object that follows it once it fires."""
    waiter: object = None
    """The task whose wait it ends, even if that task waits in a thread."""
    purpose: str = ""
    """The program's function that it calls, or else the one that has set it."""
    thread: ScheduledThread | None = None
    """The thread whose wait it ends."""

    @property
    def name(self) -> str:
        """The same for all timers that the same functions set."""
        return ", ".join(sorted(code.co_qualname for code in self.functions))

    @property
    def is_running(self) -> bool:
        """True until it fires, is cancelled, or dies with its host."""
        has_ended = self.is_fired or self.handle.cancelled() or self.host.dead
        return self.handle._scheduled and not has_ended

    def is_within(self, limits: Collection[HostTimer]) -> bool:
        """True if it was set under all of these time limits."""
        return {*limits} <= {*self.handle._context.get(_limits, ())}


class HeldTimers:
    """The `TimerHolder` of one run.

    A timer above `max_latency` is held once no call is left in `callers`, which may wait for it.
    """

    def __init__(self, loop: Any, max_latency: float) -> None:
        self._loop = loop
        self._max_latency = max_latency
        self.callers: set[object] = set()
        """The tasks that are in a method of the adapter."""
        self._is_overlap = False
        self._is_released = False
        self._rounds = Counter[frozenset[CodeType]]()
        self._free: list[HostTimer] = []
        self._held: dict[int, HostTimer] = {}
        self._firings: list[Firing] = []
        self._moved: dict[str, float] = {}  # the seconds by which each timer has moved the clock

    def add(self, handle: Any) -> None:
        """See `TimerHolder`."""
        if (host := current_group()) is None:
            return
        now = self._loop.scheduler.now
        delay = handle.when() - now
        if delay >= NEVER:
            return
        functions = [frame.f_code for frame in program_frames(sys._getframe())]
        callees = _callees(handle._callback)
        if local.thread is not None:  # A `threading.Timer` waits in no function of the program.
            callees += _callees(getattr(local.thread.real, "function", None))
        own = [code for code in (*callees, *functions) if is_own(code.co_filename)]
        functions += callees
        is_long = delay > self._max_latency
        timer = HostTimer(handle, handle.when(), host, frozenset(functions), is_long, now)
        timer.purpose = own[0].co_qualname if own else host.name
        self._free.append(timer)
        if not is_long:
            self._rounds[timer.functions] += 1
            return
        timer.is_limit = _is_time_limit(handle)
        if local.thread is not None:
            timer.waiter = local.thread.task
            timer.thread = local.thread
        elif timer.is_limit or is_sleep(handle):
            timer.waiter = asyncio.current_task(self._loop)
        timer.is_fresh = not self.callers or (timer.is_limit and self._is_overlap)
        timer.firing = self._firing_of(timer)
        if timer.is_limit:
            _limits.set((*enclosing_limits(), timer))
        self.hold()

    def may_fire(self, timer: HostTimer) -> bool:
        """False for a timer that belongs to work under way, which will not leave it behind."""
        if not self.holds(timer.handle) and waits_for(self.callers, timer.waiter):
            return False
        if timer.is_fresh and timer.is_limit and self._is_overlap:
            return not self._has_work_within(timer)
        return not timer.is_fresh

    def _has_work_within(self, limit: HostTimer) -> bool:
        """True if the work that a time limit bounds is ready, or only delayed by a short timer."""
        short = (timer.handle for timer in self._free if timer.is_running and not timer.is_long)
        return any(
            limit in handle._context.get(_limits, ()) or waits_for([limit.waiter], handle)
            for handle in (*self._loop._ready, *short)
        )

    def _firing_of(self, timer: HostTimer) -> Callable[..., Firing]:
        if local.thread is not None and local.thread.until is not None:
            codes = (frame.f_code for frame in calling_frames(sys._getframe()))
            is_condition = threading.Condition.wait.__code__ in codes
            return partial(ThreadFiring, local.thread.until, is_condition=is_condition)
        ends_wait = timer.is_limit or is_sleep(timer.handle)
        task = asyncio.current_task(self._loop) if ends_wait else None
        return partial(LoopFiring, timer.handle, task, task.cancelling() if task else 0)

    def note_met(self, until: object) -> None:
        """See `TimerHolder`."""
        for firing in self._firings:
            firing.note_met(until)

    @contextmanager
    def calling(self, *, is_calling: bool = True) -> Iterator[None]:
        """Count the running task among the `callers` within a block, or leave it out."""
        task = asyncio.current_task()
        was_calling = task in self.callers
        self._is_overlap = FIRINGS.get() is not None
        self._set_calling(task, is_calling)
        try:
            yield
        finally:
            self._set_calling(task, was_calling)

    def _set_calling(self, task: object, is_calling: bool) -> None:
        if is_calling:
            self.callers.add(task)
        else:
            self.callers.discard(task)
        self.hold()

    def hold(self) -> None:
        """Hold the long timers that are running, unless a call is under way."""
        if self.callers or self._is_released or not self._free:
            return
        running = [timer for timer in self._free if timer.is_running]
        self._free = [timer for timer in running if not timer.is_long]
        for timer in running:
            if timer.is_long:
                timer.handle._when = timer.due + _HELD
                self._held[id(timer.handle)] = timer
        heapq.heapify(self._loop._scheduled)

    @property
    def has_short_ones(self) -> bool:
        """True if a host waits for a timer that is a delay within a step, and does not poll."""
        short = (timer for timer in self._free if timer.is_running and not timer.is_long)
        return any(self._rounds[timer.functions] <= _POLLING for timer in short)

    def note_rest(self) -> None:
        """Hear that no work is ready. In an overlap, some may still be on its way to a call."""
        is_delayed = self._is_overlap and self.has_short_ones
        for timer in (*self._held.values(), *self._free):
            timer.is_fresh &= timer.is_limit and is_delayed

    def holds(self, handle: object) -> bool:
        """See `TimerHolder`."""
        return id(handle) in self._held

    def running(self) -> list[HostTimer]:
        """The held timers, and the long ones that will be, with the earliest first."""
        self._held = {key: timer for key, timer in self._held.items() if timer.is_running}
        coming = (timer for timer in self._free if timer.is_long and timer.is_running)
        return sorted([*self._held.values(), *coming], key=lambda timer: timer.due)

    def fire(
        self, timer: HostTimer, *, may_do_nothing: bool = False, is_named: bool = True
    ) -> None:
        """Let a timer fire. Unless it is still, the clock moves there: see `harness.clock`."""
        skipped = max(timer.due - self._loop.scheduler.now, 0)
        moves = current_moves()
        if moves is not None and timer.purpose in moves.still:
            timer.due -= skipped
            if timer.thread is not None:
                timer.thread.woken_early += skipped
        else:
            self._move_clock(skipped)
            self._moved[timer.purpose] = self._moved.get(timer.purpose, 0) + skipped
            if moves is not None:
                moves.note(self._moved)
        timer.is_fired = True
        if (firings := FIRINGS.get()) is not None:
            firing = timer.firing(may_do_nothing=may_do_nothing)
            firing.is_ambiguous = timer.is_fresh or not (is_named or self.holds(timer.handle))
            firings.append(firing)
            self._firings.append(firing)
        self._let_go(timer)
        heapq.heapify(self._loop._scheduled)

    def _move_clock(self, seconds: float) -> None:
        """Work that is under way keeps its pace."""
        self._loop.scheduler.now += seconds
        unseen = self._loop.sleep.timers if self._loop.sleep else ()
        for handle in (*self._loop._scheduled, *unseen):
            handle._when += seconds

    def release(self) -> None:
        """See `TimerHolder`."""
        self._is_released = True
        every = (*self._held.values(), *self._free)
        self._free = [timer for timer in every if timer.is_running]
        for timer in self._free:
            self._let_go(timer)
        heapq.heapify(self._loop._scheduled)

    def resume(self) -> None:
        """Begin a step, in which timers are held even if they have been released."""
        self._rounds.clear()
        self._is_released = False
        self.hold()

    def limits_of(self, host: TaskGroup | None) -> list[HostTimer]:
        """The running time limits of a host."""
        return [timer for timer in self.running() if timer.is_limit and timer.host is host]

    def names(self) -> set[str]:
        """See `TimerHolder`."""
        return {timer.name for timer in self.running()}

    def _let_go(self, timer: HostTimer) -> None:
        self._held.pop(id(timer.handle), None)
        timer.handle._when = timer.due


def enclosing_limits() -> list[HostTimer]:
    """The time limits of this task, and of the one that started it."""
    return [timer for timer in _limits.get() if timer.is_running]


def _is_time_limit(handle: Any) -> bool:
    """False for a sleep, for the wait of a thread, and for a function of the program."""
    files = [code.co_filename for code in _callees(handle._callback)]
    return bool(files) and not (is_sleep(handle) or any(map(is_own, files)))


def _callees(callback: object) -> list[CodeType]:
    while isinstance(callback, partial):
        callback = callback.func
    code = getattr(inspect.unwrap(callback) if callable(callback) else None, "__code__", None)
    return [] if code is None else [code]
