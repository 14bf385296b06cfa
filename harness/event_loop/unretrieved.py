"""Finds the exceptions that still lie in futures at the end of a run.

A program that keeps a future may ask for its outcome at any time, so this is no failure.
"""

from __future__ import annotations

import asyncio
import traceback
import weakref
from collections.abc import Iterator
from functools import partial
from typing import Any

from .frames import innermost_line
from .scheduler import Scheduler, TaskGroup
from .threaded.threads import current_group

GATHERING_FUTURE = vars(asyncio.tasks)["_GatheringFuture"]
_init_gathering = GATHERING_FUTURE.__init__


class ForwardedExceptions:
    """The futures to which asyncio hands on exceptions, and so retrieves them only in name.

    `gather`, `shield`, `run_in_executor` and `run_coroutine_threadsafe` all do that.
    No future is hashed here, since that would change the order of the program's sets.
    """

    def __init__(self) -> None:
        self._watched: dict[int, tuple[weakref.ref[Any], TaskGroup | None]] = {}
        self._kept: dict[int, Any] = {}

    def watch(self, future: Any) -> None:
        """Watch a future for as long as it lives. One of asyncio then reports by itself."""
        forget = partial(self._watched.pop, id(future))
        self._watched[id(future)] = weakref.ref(future, forget), current_group()

    def keep(self, future: Any) -> None:
        """Watch a failed future of `concurrent.futures`, which would be freed without a word."""
        if _is_unasked(future):
            self._kept[id(future)] = future
            self.watch(future)

    def note_asked(self, future: Any) -> None:
        """Note, as asyncio does for its own, that such a future was asked for its outcome."""
        future._log_traceback = False
        self._kept.pop(id(future), None)

    def unasked(self) -> Iterator[tuple[Any, TaskGroup | None]]:
        """The futures whose exception nobody has asked for, with their groups."""
        for reference, group in self._watched.copy().values():
            if (future := reference()) is not None and _is_unasked(future):
                yield future, group


def init_gathering(scheduler: Scheduler, future: Any, *args: Any, **options: Any) -> None:
    """Make the future of `gather`, and watch it."""
    _init_gathering(future, *args, **options)
    scheduler.loop.forwarded.watch(future)


def kind_and_place(error: BaseException) -> str:
    """Name an exception without its message, which may differ from run to run."""
    return f"{type(error).__name__} ({innermost_line([*traceback.walk_tb(error.__traceback__)])})"


def _is_unasked(future: Any) -> bool:
    return getattr(future, "_log_traceback", True)
