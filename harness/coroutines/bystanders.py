"""Tells the caller's own work from a session's, when code is tested beside the main thread.

After `asyncio.to_thread(conform, ...)`, the caller's loop goes on to make tasks that may raise.
"""

from __future__ import annotations

import sys
import threading
import traceback
import weakref
from collections.abc import Callable
from contextvars import ContextVar
from functools import cached_property
from typing import Any

from quorate.language.base.attributes import assigned

from ..older_threads import note_if_older
from ..user_errors import modules_behind

_is_handed_over = ContextVar("is_handed_over", default=False)


class Bystanders:
    """The main thread, unless it runs the test, and the `threads` that it starts meanwhile."""

    def __init__(self, adapter: object) -> None:
        self._adapter = adapter
        self.threads = weakref.WeakSet({threading.main_thread()} - {threading.current_thread()})

    def are_calling(self, arguments: tuple[Any, ...]) -> bool:
        """True in their threads, but for work that a session has sent or that runs its code.

        A thread that is older than the test counts as theirs when it raises, with a doubt.
        """
        is_known = bool(self.threads) and threading.current_thread() in self.threads
        if not (is_known or _ends_older_thread(arguments)):
            return False
        if _is_handed_over.get():
            return False
        error = None
        match arguments:
            case [report] if type(report) is threading.ExceptHookArgs:
                error = report.exc_value
            case [_, {"exception": BaseException() as raised} as report]:
                error = raised
                # A loop reports an error outside the context of its callback.
                if "handle" in report and report["handle"]._context.get(_is_handed_over):
                    return False
        frames = list(traceback.walk_stack(sys._getframe()))
        if error is not None:
            frames += traceback.walk_tb(error.__traceback__)
        return self._modules.isdisjoint(frame.f_globals.get("__name__") for frame, _ in frames)

    @cached_property
    def _modules(self) -> set[str]:
        return modules_behind(self._adapter) - {"__main__"}


def _ends_older_thread(arguments: tuple[Any, ...]) -> bool:
    """True for the report of an exception that ends a thread which is older than the test."""
    report = arguments[0] if arguments else None
    if type(report) is not threading.ExceptHookArgs or report.exc_type is SystemExit:
        return False
    return report.exc_value is not None and note_if_older(report.exc_value)


def hand_over(schedule: Callable[[], Any]) -> Any:
    """Schedule a callback on another thread's loop. It and its tasks inherit this context."""
    with assigned(_is_handed_over, True):
        return schedule()
