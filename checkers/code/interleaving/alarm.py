"""Ends a run that takes too much real time, or that spins or blocks outside the scheduler."""

from __future__ import annotations

import math
import sys
import time
from contextlib import AbstractContextManager
from itertools import takewhile
from types import CodeType, FrameType

from quorate.harness import outside
from quorate.harness.event_loop.frames import Line, innermost_line, thread_stack
from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import duration
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason, RunAborted
from quorate.harness.user_errors import is_foreign
from quorate.support import watchdog
from quorate.support.stalls import charged_time, is_excused

from .timeline import TimelineRecorder

SPINS = "spins"
"""The signature of a run that spins."""
BLOCKS = "blocks"
"""The signature of a run that is given up in a call that waits in real time."""
BLOCKING = 2.0
"""The seconds for which a call may wait while another thread is preempted."""
_BRIEFLY = 0.5  # seconds of standstill that show that a call waits
_NOTICEABLY = 0.9  # and after which it may end in a time-out
_IDLE = 0.02  # share of the processor that a call which waits may use
_HOUR = 3600.0
_UNCHANGED = 1.0
_CHANGING = 10.0
"""The processor seconds after which code spins for ever, by what its variables do meanwhile."""


class _Standstill:
    """Measures for how long a run has stood at one place without using the processor."""

    def __init__(self) -> None:
        self._place: object = None
        self._used = 0.0
        self._rings = 0

    def seconds(self, place: object, used: float) -> float:
        """Take note of a ring. Rings are counted, since a busy machine may hold a process up."""
        self._rings += 1
        if place != self._place or used - self._used > _IDLE * watchdog.TICK * (self._rings + 1):
            self._place = place
            self._used = used
            self._rings = 0
        return self._rings * watchdog.TICK


class Alarm:
    """Looks at a long run at short intervals, and names the line at which it stands.

    A run is suspected to spin after `spin` seconds of processor time without a turn or a decision.
    With a table, it is to be reported, and gets more. The frames that stay are what spins.

    A call that waits in real time may take all the `seconds`. It gets only `blocking` seconds if a
    preempted thread may hold what it waits for, and even less at a line that has blocked before.
    """

    def __init__(
        self,
        loop: SimulatedLoop,
        seconds: float,
        spin: float,
        table: TimelineRecorder | None,
        blocking: float = BLOCKING,
    ) -> None:
        self._loop = loop
        self._spin = spin
        self._table = table
        self._end = charged_time() + seconds
        self._blocking = blocking
        self._standstill = _Standstill()
        self._own_time = 0.0
        """The processor time of the rings themselves."""
        self.waited_at = ""
        """A line that has waited for long in real time, while other threads could not run."""
        self._progress: object = None
        self._places: list[tuple[tuple[int, CodeType], int]] = []
        self._values: object = None
        self._since = self._changed = 0.0
        self._rings = self._late = 0
        self.hurried: float | None = None
        """The processor time at which the clock was put forward, to see if that ends the spin."""

    def set(self) -> AbstractContextManager[None]:
        """Watch the run."""
        return watchdog.watched(self._ring)

    def _ring(self, frame: FrameType | None) -> None:
        if is_excused():
            return
        began = time.process_time()
        try:
            self._look(frame, began - self._own_time)
        finally:
            self._own_time += time.process_time() - began

    def _look(self, frame: FrameType | None, used: float) -> None:
        loop = self._loop
        if (thread := loop.threads.running) is not None:
            frame = sys._current_frames().get(thread.real.ident or 0)
        stack = [(outer, line or 0) for outer, line in thread_stack(frame)]
        # Frames are known by their `id`, since a reference would keep their objects alive.
        places = [((id(outer), outer.f_code), line) for outer, line in stack]
        if (progress := (loop.turns, len(loop.scheduler.taken))) != self._progress:
            self._progress = progress
            self._places = places
            self._since = used
            self._rings = 0
            self._values = None
        self._rings += 1
        pairs = zip(self._places, places, strict=False)
        same = takewhile(lambda two: two[0][0] == two[1][0], list(pairs))
        self._places = [min(old, new) for old, new in same]
        if not any(is_foreign(code.co_filename) for (_, code), _ in self._places):
            self._places = places  # an earlier ring has met the loop itself, or another thread
        staying = [(new[0], old[1]) for new, old in zip(stack, self._places, strict=False)]
        line = innermost_line(stack)
        if still := self._standstill.seconds((progress, thread, line), used):
            self._heed_waiting(line, still)
        elif self._spins(staying, used):
            self._end_spinning(staying)
        elif charged_time() > self._end:
            self._late += 1
            is_suspect = (
                self._table is None and self._spin < math.inf and used - self._since > watchdog.TICK
            )
            if is_suspect and loop.scheduler.ending is None:
                self._end_spinning(staying)  # the machine is too busy for it to use its `spin`
            elif self._late > 2:  # by then it has shown if the loop still turns
                self._end_late(stack)

    def _heed_waiting(self, line: str, seconds: float) -> None:
        """End the run if a call has waited for too long."""
        scheduler = self._loop.scheduler
        threads = self._loop.threads
        if seconds >= _NOTICEABLY and (threads.running or threads.preempted):
            self.waited_at = line
        if seconds < _BRIEFLY:
            return
        is_over = scheduler.ending is not None or charged_time() > self._end
        is_held_up = threads.preempted and seconds >= self._blocking
        if not (is_over or is_held_up or outside.has_blocked(line)):
            return
        if scheduler.ending is None:
            outside.note(outside.Contact.BLOCKED, line)
        text = f"it blocks or computes outside the scheduler ({line})"
        scheduler.end(AbortReason(AbortKind.OUT_OF_TIME, text, BLOCKS, tuple(self._loop.waiting())))
        raise RunAborted

    def _spins(self, stack: list[Line], used: float) -> bool:
        if (
            min(used - self._since, self._rings * watchdog.TICK) < self._spin
        ):  # native code hears no ring
            return False
        if self._table is None:
            return True
        frames = [frame for frame, _ in stack if is_foreign(frame.f_code.co_filename)]
        variables = [value for frame in frames[-2:] for value in frame.f_locals.values()]
        values = [value for value in variables if type(value) in (int, float)]
        if values != self._values:
            self._values = values
            self._changed = used
        if self.hurried is not None:
            return used - self.hurried > _UNCHANGED / 2
        if used - self._changed > _UNCHANGED or used - self._since > self._spin + _CHANGING:
            self._loop.scheduler.now += _HOUR  # it may wait for the clock, or for a thread's sleep
            self.hurried = used
            self._table.open = False
        return False

    def _end_spinning(self, stack: list[Line]) -> None:
        text = f"it spins for ever, and never lets the loop go on ({innermost_line(stack)})"
        self._loop.scheduler.end(AbortReason(AbortKind.ENDLESS, text, SPINS))
        self._progress = None
        if (thread := self._loop.threads.running) is None:
            raise RunAborted
        watchdog.inject(thread.real.ident, RunAborted)

    def _end_late(self, stack: list[Line]) -> None:
        loop = self._loop
        if self._rings > 1:
            text = f"it blocks or computes outside the scheduler ({innermost_line(stack)})"
        else:
            loop.find_unretrieved()
            passed = duration(loop.scheduler.now - loop.scheduler.began)
            text = f"it was still running after {passed} of virtual time"
        loop.scheduler.end(AbortReason(AbortKind.OUT_OF_TIME, text, details=tuple(loop.waiting())))
        raise RunAborted
