"""Keeps the threads of a run on one core.

They take turns, so a second core gains nothing. The system would still wake each of them on an
idle core, which then has to fill its caches.
"""

from __future__ import annotations

import ctypes
import os
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from ..scheduler import Scheduler

_HAS_AFFINITY = hasattr(os, "sched_setaffinity")
_current_core = getattr(ctypes.PyDLL(None), "sched_getcpu", None) if _HAS_AFFINITY else None
_CAN_PIN = _current_core is not None


class SharedCore:
    """The core of a run. The loop's thread is free between its calls, and the others follow it.

    So the system can still move a run away from a core that another process needs.
    """

    def __init__(self) -> None:
        self.allowed: set[int] = set()
        """The cores that the loop's thread may use. It is empty until there is another thread."""
        self._core: int | None = None
        self._pinned: dict[int, int] = {}

    def share_with(self, thread: int) -> None:
        """Pin the calling thread where it is, and the one with a native id beside it."""
        if self._core is None:
            self._core = self._pin_caller()
        if self._core >= 0 and self._pinned.get(thread) != self._core:
            self._pinned[thread] = self._core
            _pin(thread, {self._core})

    def _pin_caller(self) -> int:
        """Return its core, or -1 if there is no choice."""
        if not _CAN_PIN:
            return -1
        assert _current_core is not None
        self.allowed = self.allowed or os.sched_getaffinity(0)
        core: int = _current_core() if len(self.allowed) > 1 else -1
        if core >= 0:
            _pin(0, {core})
        return core

    def release(self) -> None:
        """Let the calling thread use all its cores again."""
        if self._core is not None and self._core >= 0:
            _pin(0, self.allowed)
        self._core = None


def _pin(thread: int, cores: set[int]) -> None:
    with suppress(OSError):  # A sandbox may forbid it.
        os.sched_setaffinity(thread, cores)


def affinity_functions() -> dict[Any, Callable[..., Any]]:
    """The functions to intercept: the size of a program's pool must not depend on the pinning."""
    return {os.sched_getaffinity: partial(_allowed, os.sched_getaffinity)} if _CAN_PIN else {}


def _allowed(real: Callable[[int], set[int]], scheduler: Scheduler, pid: int) -> set[int]:
    allowed = scheduler.loop.threads.core.allowed
    return set(allowed) if allowed and pid in (0, os.getpid()) else real(pid)
