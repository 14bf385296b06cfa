"""Follows a timer that a step has fired, to learn whether the code has seen it run out.

In an overlap, another step can cancel the timer or end its wait before the code wakes.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextvars import ContextVar
from functools import partial, wraps
from itertools import chain
from typing import Any

from quorate.language.base.attributes import replaced

from ..event_loop.frames import await_stack

FIRINGS: ContextVar[list[Firing] | None] = ContextVar("firings", default=None)
"""Collects the firings of a step in an overlap."""


class Firing:
    """A timer that fires. `may_do_nothing` is the adapter's word on its step."""

    def __init__(self, *, may_do_nothing: bool) -> None:
        self.may_do_nothing = may_do_nothing
        self.is_ambiguous = False
        """True if the timer is new in this overlap, and the adapter may have meant another."""
        self._is_overtaken = False

    def is_overtaken(self) -> bool:
        """True if it was cancelled, or its wait has ended, before the code woke."""
        return self._is_overtaken

    def note_met(self, until: object) -> None:
        """Hear that the condition of some thread's wait has come."""


class ThreadFiring(Firing):
    """The time limit of a thread that waits `until` a condition holds.

    A `Condition` can still be notified after its time has run out, while it takes back its lock.
    """

    def __init__(
        self, until: Callable[[], object], *, is_condition: bool, may_do_nothing: bool
    ) -> None:
        super().__init__(may_do_nothing=may_do_nothing)
        self._until = until
        self._is_condition = is_condition

    def is_overtaken(self) -> bool:
        """See `Firing`."""
        return self._is_overtaken or (self._is_condition and bool(self._until()))

    def note_met(self, until: object) -> None:
        """See `Firing`."""
        self._is_overtaken |= until is self._until


class LoopFiring(Firing):
    """A timer of asyncio. If it ends a wait, the `task` stands in that wait.

    `cancels` is the number of requests to cancel that the task had when it set the timer.
    """

    def __init__(self, handle: Any, task: Any, cancels: int, *, may_do_nothing: bool) -> None:
        super().__init__(may_do_nothing=may_do_nothing)
        self._task = task
        self._wait = self._frames()[-1:]
        self._has_run = False
        self._is_running = False
        handle._callback = wraps(handle._callback)(partial(self._run, handle._callback))
        if task is not None:
            self._is_overtaken |= task.cancelling() > cancels
            task.cancel = partial(self._cancel, task.cancel)

    def is_overtaken(self) -> bool:
        """See `Firing`."""
        return self._is_overtaken or not self._has_run

    def _run(self, callback: Callable[..., object], *arguments: Any) -> None:
        if self._wait:
            self._task.get_loop().call_soon(self._look_at_futures, arguments)
        self._has_run = True
        with replaced(self, "_is_running", True):
            callback(*arguments)

    def _cancel(self, cancel: Callable[..., bool], *arguments: Any, **options: Any) -> bool:
        if not self._is_running:  # The timer of `asyncio.timeout` itself cancels its task.
            self._is_overtaken |= any(frame in self._wait for frame in self._frames())
        return cancel(*arguments, **options)

    def _frames(self) -> list[Any]:
        return [frame for frame, _ in await_stack(self._task.get_coro())] if self._task else []

    def _look_at_futures(self, alarms: tuple[Any, ...]) -> None:
        """Just before the task wakes, see if `asyncio.wait` or `wait_for` has a result."""
        waits = (frame for frame in self._wait if frame.f_globals is vars(asyncio.tasks))
        values = (value for frame in waits for value in frame.f_locals.values())
        members = chain.from_iterable(x if isinstance(x, set) else [x] for x in values)
        futures = (x for x in members if asyncio.isfuture(x) and x not in alarms)
        self._is_overtaken |= any(x.done() and not x.cancelled() for x in futures)
