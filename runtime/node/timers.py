"""The timers of a node's cores. Most are put off again and again, which costs the loop nothing."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Hashable
from dataclasses import dataclass
from time import monotonic
from typing import Generic, TypeVar

K = TypeVar("K", bound=Hashable)

_RESOLUTION = 0.001  # of the loop, which may ring that much early


@dataclass(slots=True)
class _PendingTimer:
    handle: asyncio.TimerHandle
    rings: float
    due: float


class TimerTable(Generic[K]):
    """Timers by key, which never expire early."""

    def __init__(self, expire: Callable[[K], None]) -> None:
        self._loop = asyncio.get_running_loop()
        self._expire = expire
        self._running: dict[K, _PendingTimer] = {}

    def set(self, key: K, seconds: float) -> None:
        """Start or restart a timer."""
        due = monotonic() + seconds
        if (running := self._running.get(key)) and running.rings <= due:
            running.due = due
        else:
            self.cancel(key)
            handle = self._loop.call_later(seconds, self._ring, key)
            self._running[key] = _PendingTimer(handle, due, due)

    def cancel(self, key: K) -> None:
        """Stop a timer, if it is running."""
        if running := self._running.pop(key, None):
            running.handle.cancel()

    def cancel_if(self, chosen: Callable[[K], bool]) -> None:
        """Stop the timers with some keys."""
        for key in list(filter(chosen, self._running)):
            self.cancel(key)

    def put_off(self, seconds: float) -> None:
        """Let all timers expire later."""
        for timer in self._running.values():
            timer.due += seconds

    def _ring(self, key: K) -> None:
        if (left := self._running.pop(key).due - monotonic()) > 0:
            self.set(key, max(left, _RESOLUTION))
        else:
            self._expire(key)
