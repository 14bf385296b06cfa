"""A loop that sleeps, and the calls by other threads that fail to wake it.

asyncio's loop works out for how long it may sleep, and then waits for its sockets. Only
`call_soon_threadsafe` ends that wait. Any other callback, timer or `stop` lies unnoticed until the
loop wakes for another reason.
"""

from __future__ import annotations

import asyncio
import heapq
import sys
import threading
from typing import Any

from ...user_errors import is_foreign, is_quorates
from ..frames import IN_PYTHON, caller, calling_frames
from ..scheduler import here
from .stepwise import Contender
from .threads import local


class LoopSleep:
    """One sleep of a loop. It keeps what the loop has missed, out of the loop's sight."""

    def __init__(self, loop: Any) -> None:
        self._loop = loop
        self.callbacks: list[asyncio.Handle] = []
        self.timers: list[asyncio.TimerHandle] = []
        self.is_stopped = False
        self.first_miss = ""
        """Describes the first call that it has missed."""

    def misses_call(self) -> bool:
        """True if the loop does not notice the call of its method that is asking."""
        loop = self._loop
        if (
            loop._ready
            or here.scheduler is None
            or loop._thread_id in (None, threading.get_ident())
        ):
            return False
        if not _is_programs_call(sys._getframe(2)):
            return False
        if not self.first_miss:
            who = (local.thread or Contender).label
            line = caller(with_library=True)
            where = "" if line == IN_PYTHON else f" ({line})"
            self.first_miss = (
                f"{who} has called a sleeping loop without call_soon_threadsafe{where}"
            )
        return True

    def hide_timer(self, timer: asyncio.TimerHandle) -> None:
        """Take back a timer that was just set."""
        timers = self._loop._scheduled
        timers[:] = [other for other in timers if other is not timer]
        heapq.heapify(timers)
        self.timers.append(timer)

    def end(self, *, goes_first: bool = True) -> None:
        """Give the loop what it has missed. That `goes_first`, before whatever has woken it."""
        loop = self._loop
        loop.sleep = None
        if goes_first:
            loop._ready.extendleft(reversed(self.callbacks))
        else:
            loop._ready.extend(self.callbacks)
        for timer in self.timers:
            heapq.heappush(loop._scheduled, timer)
        if self.is_stopped:
            loop._stopping = True


def _is_programs_call(innermost: Any) -> bool:
    """False for Quorate's own calls, and for those in a thread that it has started for a step."""
    if local.thread is not None and local.thread.task is not None:
        return False
    for frame in calling_frames(innermost):
        code = frame.f_code
        if is_foreign(code.co_filename):
            break
        only_forwards = frame.f_globals.get("__package__") == __package__
        if is_quorates(code.co_filename) and not (only_forwards or code.co_name == "create_task"):
            return False
    return True
