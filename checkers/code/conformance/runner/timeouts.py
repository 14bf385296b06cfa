"""Drives walks in a thread while the caller enforces time limits."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import closing
from enum import Enum
from typing import Protocol

from quorate.harness.lockstep.session_run import InlineExecutor, leave_behind
from quorate.language.base.stack import on_large_stack
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.support.stalls import OVERTIME, is_excused, promise_progress

_EVERY = 0.1  # polling interval in seconds
_IDLE = 0.1  # processor seconds that a call may use while it waits


class StopReason(Enum):
    """The reason work ended: completion, the deadline, a pause, an interrupt or a hanging call."""

    DONE = "done"
    LATE = "late"
    PAUSED = "paused"
    INTERRUPTED = "interrupted"
    STUCK = "stuck"


class WalkDriver(Protocol):
    """Takes `steps` with its `calls` until it is `given_up`."""

    calls: InlineExecutor
    given_up: bool
    steps: int


def run_with_timeouts(
    drive: WalkDriver,
    work: Callable[[], None],
    *,
    call_limit: float,
    idle_limit: float = math.inf,
    deadline: Deadline = NO_DEADLINE,
    tell: Callable[[int], None] = lambda steps: None,
) -> StopReason:
    """Do work with a driver, and `tell` the number of steps regularly.

    A drive that is given up has `call_limit` seconds to finish its call. A call that hardly uses
    the processor has only `idle_limit`.
    """
    calls = drive.calls
    future = Future[None]()
    # A daemon: a call that never returns must not keep the process from ending.
    thread = threading.Thread(target=_done, args=(work, calls, future), daemon=True)
    ended = StopReason.DONE
    with closing(_CallTimer(calls, call_limit, idle_limit)) as timer:
        thread.start()
        while True:
            try:
                if wait([future], _EVERY).done:
                    thread.join()  # before anybody forks
                    future.result()
                    return ended
                tell(drive.steps)
            except KeyboardInterrupt:
                ended = StopReason.INTERRUPTED
                drive.given_up = True
            if timer.is_over():
                drive.given_up = True
                leave_behind(thread)
                return ended if ended is StopReason.INTERRUPTED else StopReason.STUCK
            if ended is StopReason.DONE and deadline.is_over:
                ended = StopReason.LATE
                drive.given_up = True


class _CallTimer:
    """Times the current call. It promises to be asked again, which native code can prevent."""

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


def _done(work: Callable[[], None], calls: InlineExecutor, future: Future[None]) -> None:
    try:
        with closing(calls):
            on_large_stack(work)
        future.set_result(None)
    except BaseException as error:  # noqa: BLE001 - raised again in the waiting thread
        future.set_exception(error)
