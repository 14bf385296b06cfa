"""The parts with which a runner works in a thread, while its caller enforces time limits."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import closing
from enum import Enum

from quorate.language.base.stack import on_large_stack
from quorate.support.limits import Deadline
from quorate.support.stalls import OVERTIME, is_excused, promise_progress

from .calls import InlineExecutor

_IDLE = 0.1  # processor seconds that a call may use while it waits


class StopReason(Enum):
    """The reason work ended: completion, the deadline, a pause, an interrupt or a hanging call."""

    DONE = "done"
    LATE = "late"
    INTERRUPTED = "interrupted"
    STUCK = "stuck"

    def raise_if_interrupted(self) -> None:
        """Raise KeyboardInterrupt after an interrupt, so that the campaign records a `Stop`."""
        if self is StopReason.INTERRUPTED:
            raise KeyboardInterrupt


class CallTimer:
    """Times the current call. It promises to be asked again, which native code can prevent.

    A call has `call_limit` seconds, or only `idle_limit` if it hardly uses the processor.
    """

    def __init__(self, calls: InlineExecutor, call_limit: float, idle_limit: float) -> None:
        self._calls = calls
        self._number = -1
        self._used = 0.0
        self._is_late = False
        self._call = Deadline(call_limit)
        self._idle = Deadline(idle_limit)
        self._promised = min(call_limit, idle_limit) + OVERTIME
        promise_progress(self._promised)

    def is_over(self) -> bool:
        """True if the call has had its time, and has not returned since that was noticed.

        The whole process may have stood still, as in a collection of garbage or after Ctrl-Z.
        """
        promise_progress(self._promised)
        is_new = self._calls.number != self._number or is_excused()
        if is_new:
            self._number = self._calls.number
            self._call = Deadline(self._call.seconds)
        used = time.process_time() - time.thread_time()
        if is_new or used - self._used > _IDLE:
            self._used = used
            self._idle = Deadline(self._idle.seconds)
        was_late = self._is_late
        self._is_late = self._call.is_over or self._idle.is_over
        return was_late and self._is_late

    def close(self) -> None:
        """Take the promise back."""
        promise_progress(math.inf)


def work_for(future: Future[None], work: Callable[[], None], calls: InlineExecutor) -> None:
    """Do work that makes calls, and hand its end to a future, unless that was cancelled."""
    if not future.set_running_or_notify_cancel():
        return
    try:
        with closing(calls):
            on_large_stack(work)
        future.set_result(None)
    except BaseException as error:  # noqa: BLE001 - raised again in the waiting thread
        future.set_exception(error)
