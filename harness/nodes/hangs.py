"""Ends a call of a node that does not return."""

from __future__ import annotations

import _thread
import ctypes
import signal
import threading
from types import FrameType

from quorate.support.errors import UsageError

from ..user_errors import is_foreign, place

PATIENCE = 20.0
"""The real seconds that a node gets for one event."""
_LOOKS = 10  # within that time; they are counted, since the process may be suspended
_WAKE = signal.SIGUSR2


class CallOverdue(KeyboardInterrupt):
    """Unwinds a call. Like Ctrl-C, it passes through `except Exception` and through asyncio."""


def overdue(node: str, lines: list[tuple[FrameType, int]]) -> UsageError:
    """The error for a node that stands at some lines, of which the last is the innermost."""
    files = [(frame.f_code.co_filename, line) for frame, line in lines]
    places = [place(file, line) for file, line in files if is_foreign(file)]
    where = f" ({places[-1]})" if places else ""
    return UsageError(
        f"{node} has not finished one event after {PATIENCE:g} s of real time: "
        f"it loops for ever, or waits for something outside the cluster{where}"
    )


def interrupt(thread: threading.Thread) -> None:
    """Raise CallOverdue in a thread, as soon as it runs Python code."""
    ident = ctypes.c_ulong(thread.ident or 0)
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ident, ctypes.py_object(CallOverdue))


class Watchdog:
    """Raises CallOverdue in the thread that has made it, if `call` stays the same for too long.

    The main thread gets a signal, which also ends a call that blocks.
    """

    def __init__(self) -> None:
        self.call: object = None
        self._watched = threading.current_thread()
        self._is_main = self._watched is threading.main_thread()
        self._handler = signal.signal(_WAKE, self._wake) if self._is_main else None
        self._closed = _thread.allocate_lock()
        self._closed.acquire()
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._thread.start()

    def _wake(self, *_: object) -> None:
        if self.call is not None:
            raise CallOverdue

    def _watch(self) -> None:
        last = None
        looks = 0
        while not self._closed.acquire(timeout=PATIENCE / _LOOKS):
            looks = looks + 1 if last is not None and self.call is last else 0
            last = self.call
            if looks >= _LOOKS and self._is_main:
                signal.pthread_kill(self._watched.ident or 0, _WAKE)
            elif looks >= _LOOKS:
                interrupt(self._watched)

    def close(self) -> None:
        """End the watch."""
        if not self._thread.is_alive():
            return
        self._closed.release()
        self._thread.join()
        if self._is_main:
            signal.signal(_WAKE, self._handler or signal.SIG_DFL)
