"""Ends a call of a node that does not return."""

from __future__ import annotations

import threading
from contextlib import ExitStack
from types import FrameType

from quorate.support.errors import UsageError
from quorate.support.watchdog import ending_stuck_calls, inject

from ..user_errors import is_foreign, place

PATIENCE = 20.0
"""The real seconds that a node gets for one event."""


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
    inject(thread.ident, CallOverdue)


class Watchdog:
    """Raises CallOverdue in the thread that has made it, if `call` stays the same for too long."""

    def __init__(self) -> None:
        self.call: object = None
        self._scope = ExitStack()
        self._scope.enter_context(
            ending_stuck_calls(lambda: self.call, PATIENCE, CallOverdue, is_cpu=False)
        )

    def close(self) -> None:
        """End the watch."""
        self._scope.close()
