"""Preempts a thread that polls without sleeping, as an operating system would."""

from __future__ import annotations

import math
from collections import Counter

from ...event_loop.scheduler import Scheduler
from ...event_loop.threaded import threads
from ...event_loop.threaded.threads import ScheduledThread

_FIRST_SLICE = 30_000  # Ordinary work is not to be interrupted, since the state is read then.
_LATER_SLICE = 2_000
_WAIT_COST = 100  # Reading the clock or taking a lock costs 1.
_SHORTEST_PAUSE = 0.002  # seconds
_LONGEST_PAUSE = 0.05
_PAUSE_SHARE = 0.25  # of the time for which the node has been idle


class TimeSlices:
    """The budget of each thread in one event. One that has used it up pauses until the next."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._used = Counter[ScheduledThread]()
        self._pollers: set[ScheduledThread] = set()
        self._events = 0
        self._active_at = scheduler.now

    def begin_event(self) -> None:
        """Wake the threads that pause."""
        self._events += 1
        self._used.clear()

    def note_activity(self) -> None:
        """Note that the node receives, sends or writes, which is not polling."""
        self._active_at = self._scheduler.now
        self._used.clear()

    def charge(self, timeout: float | None) -> None:
        """See `Scheduler.on_poll`."""
        thread = threads.local.thread
        if thread is None or thread.errand is not None:
            return
        self._used[thread] += 1 if timeout is None else _WAIT_COST
        limit = _LATER_SLICE if thread in self._pollers else _FIRST_SLICE
        if self._used[thread] > limit and not thread.threads.is_importing:
            self._pause(thread, timeout if timeout and timeout > 0 else math.inf)

    def _pause(self, thread: ScheduledThread, at_most: float) -> None:
        now = self._scheduler.now
        event = self._events
        seconds = max((now - self._active_at) * _PAUSE_SHARE, _SHORTEST_PAUSE)
        self._pollers.add(thread)
        del self._used[thread]
        thread.watch(lambda: self._events != event, now + min(seconds, _LONGEST_PAUSE, at_most))
        thread.stop()
