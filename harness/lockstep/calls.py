"""Makes the calls of a session, in this thread or in one with a time limit."""

from __future__ import annotations

import queue
import threading
from collections.abc import Callable
from concurrent.futures import Future, wait
from typing import Any, Protocol, TypeVar, cast

from quorate.language.values.labels import Label
from quorate.support.plurals import counted
from quorate.support.stalls import OVERTIME, abandon_thread, charged_time, ending_within
from quorate.traces.formatting import step_text
from quorate.traces.trace import Outcome

from .. import outside
from ..coroutines import AsyncCaller
from .stops import ReplayStopped

T = TypeVar("T")
_Calls = queue.SimpleQueue[tuple[Callable[[], Any], Future[Any]] | None]

Call = str | Label
"""A call of a session, for messages: a name, or the step that is applied."""
_GRACE = 0.5
"""Seconds that a coroutine has to end once it is cancelled."""


class CallExecutor(Protocol):
    """An executor for the methods of a session. Its `waiter` has the loop of their coroutines."""

    waiter: AsyncCaller

    def __call__(self, what: Call, function: Callable[[], T]) -> T:
        """Return the function's result. Raises ReplayStopped if it fails or hangs."""

    def close(self) -> None:
        """No more calls come."""

    @property
    def stuck(self) -> bool:
        """True if the last call has not returned, which blocks further calls."""


class InlineExecutor:
    """Makes calls in the current thread. This is fast, but the caller must enforce time limits.

    `number` counts the calls.
    """

    stuck = False

    def __init__(self) -> None:
        self.number = 0
        self._what: Call = ""
        self.waiter = AsyncCaller()

    @property
    def doing(self) -> str:
        """The latest call, in words."""
        return call_text(self._what)

    def __call__(self, what: Call, function: Callable[[], T]) -> T:
        """Call it."""
        self.number += 1
        self._what = what
        try:
            return cast(T, self.waiter.result(function))
        except BaseException as error:  # noqa: BLE001 - whatever an adapter raises
            raise _stopped(what, error) from None

    def excuse(self) -> None:
        """Note that the time since the latest call is not that of a call which hangs."""
        self.number += 1

    def close(self) -> None:
        """Cancel the tasks that coroutines left running."""
        self.waiter.close()


class ThreadExecutor:
    """Calls in a thread of their own, each with a time limit."""

    def __init__(self, time_limit: float) -> None:
        self.stuck = False
        self._limit = time_limit
        self._calls: _Calls = queue.SimpleQueue()
        self.waiter = AsyncCaller()
        # A daemon: an adapter that never returns must not keep the process from ending.
        self._thread = threading.Thread(target=_serve, args=(self._calls, self.waiter), daemon=True)
        self._thread.start()

    def __call__(self, what: Call, function: Callable[[], T]) -> T:
        """Have it called, and wait."""
        future: Future[T] = Future()
        self._calls.put((function, future))
        self.stuck = True
        with ending_within(self._limit + OVERTIME):
            end = charged_time() + self._limit
            while not future.done() and (left := end - charged_time()) > 0:
                wait([future], left)
        if not future.done():
            future.cancel()
            self.stuck = not self._answers()
            reason = f"{call_text(what)} did not return within {counted(self._limit, 'second')}"
            if self.stuck and (line := leave_behind(self._thread)):
                reason += f" ({line})"
            raise ReplayStopped(Outcome.INCONCLUSIVE, reason)
        self.stuck = False
        if (error := future.exception()) is not None:
            raise _stopped(what, error)
        return future.result()

    def _answers(self) -> bool:
        """Return True if calls work again. A coroutine can be cancelled; a function cannot."""
        future: Future[None] = Future()
        self._calls.put((lambda: None, future))
        return bool(wait([future], _GRACE).done)

    def close(self) -> None:
        """End the thread, and wait for that, so that no fork inherits a lock that it holds."""
        self._calls.put(None)
        if not self.stuck:
            self._thread.join(_GRACE)


def call_text(what: Call, method: str = "apply ") -> str:
    """A call, in words."""
    return what if isinstance(what, str) else method + step_text(what)


def leave_behind(thread: threading.Thread) -> str:
    """Give up a thread whose call does not return. Return the program's line there, if any."""
    from ..event_loop.threaded.threads import standing_line

    abandon_thread()
    if line := standing_line(thread):
        outside.note(outside.Contact.BLOCKED, line)
    return line


def _serve(calls: _Calls, waiter: AsyncCaller) -> None:
    with waiter:
        while (call := calls.get()) is not None:
            waiter.serve(*call)


def _stopped(what: Call, error: BaseException) -> ReplayStopped:
    """Wrap an exception for the session, which knows whose it is."""
    stopped = ReplayStopped(Outcome.ADAPTER_ERROR, f"{call_text(what, '')} raised")
    stopped.error = error
    return stopped
