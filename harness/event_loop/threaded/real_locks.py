"""Knows when a thread may hold a lock of native code, for which another would wait in real time."""

from __future__ import annotations

import sys
from types import FrameType
from typing import Any

from ..frames import caller, calling_frames

_LOCKING = {"sqlite3", "_sqlite3", "io", "_io", "builtins"}
"""The modules whose calls hold the lock of a connection or a buffer while they call Python code."""


class RealLocks:
    """The real locks of a run. `skipped_at` is the first line that has lost a point to one."""

    def __init__(self) -> None:
        self.skipped_at = ""
        self.semaphores: set[Any] = set()
        """The native parts of the locks of `multiprocessing` that were used."""
        self._calls: set[tuple[int, int]] = set()

    def enter_call(self, frame: FrameType, module: str) -> None:
        """Note that a frame calls a native function which releases the interpreter's lock."""
        if module in _LOCKING:
            self._calls.add(_position(frame))

    def leave_call(self, frame: FrameType) -> None:
        """Note that the call has ended."""
        self._calls.discard(_position(frame))

    def allow_switch(self) -> bool:
        """True unless this thread may hold one. Then its line is noted."""
        positions = map(_position, calling_frames(sys._getframe(1)))
        is_called_back = self._calls and not self._calls.isdisjoint(positions)
        if is_called_back or any(semaphore._is_mine() for semaphore in self.semaphores):
            self.skipped_at = self.skipped_at or caller()
            return False
        return True


def _position(frame: FrameType) -> tuple[int, int]:
    return id(frame), frame.f_lasti  # A reference would keep the frame's objects alive.
