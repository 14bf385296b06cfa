"""Drives walks in a thread while the caller enforces time limits."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from concurrent.futures import Future, wait
from contextlib import closing
from enum import Enum
from typing import Any, Protocol, TypeVar

from ....harness.lockstep.session_run import InlineExecutor
from ....language.base.stack import on_large_stack
from ....support.limits import NO_DEADLINE, Deadline

W = TypeVar("W", contravariant=True)

_EVERY = 0.1  # polling interval in seconds


class StopReason(Enum):
    """The reason work ended: completion, the deadline, an interrupt or a call that hangs."""

    DONE = "done"
    LATE = "late"
    INTERRUPTED = "interrupted"
    STUCK = "stuck"


class WalkDriver(Protocol[W]):
    """Drives walks with its `calls` until it is `given_up`, and counts them in `done.steps`."""

    calls: InlineExecutor
    given_up: bool
    done: Any

    def __call__(self, walks: Iterable[W], /) -> None:
        """Drive them."""


def run_with_timeouts(
    drive: WalkDriver[W],
    walks: Iterable[W],
    *,
    call_limit: float,
    deadline: Deadline = NO_DEADLINE,
    tell: Callable[[int], None] = lambda steps: None,
) -> StopReason:
    """Drive walks, and `tell` the number of steps regularly.

    A drive that is given up has `call_limit` seconds to finish its call.
    """
    calls, future = drive.calls, Future[None]()
    # A daemon: a call that never returns must not keep the process from ending.
    thread = threading.Thread(target=_done, args=(lambda: drive(walks), calls, future), daemon=True)
    thread.start()
    number, call = -1, Deadline(call_limit)
    ended = StopReason.DONE
    while True:
        try:
            if wait([future], _EVERY).done:
                thread.join()  # before anybody forks
                future.result()
                return ended
            tell(drive.done.steps)
        except KeyboardInterrupt:
            ended, drive.given_up = StopReason.INTERRUPTED, True
        if calls.number != number:
            number, call = calls.number, Deadline(call_limit)
        elif call.is_over:
            drive.given_up = True
            return StopReason.STUCK if ended is StopReason.DONE else ended
        if ended is StopReason.DONE and deadline.is_over:
            ended, drive.given_up = StopReason.LATE, True


def _done(work: Callable[[], None], calls: InlineExecutor, future: Future[None]) -> None:
    try:
        with closing(calls):
            on_large_stack(work)
        future.set_result(None)
    except BaseException as error:  # noqa: BLE001 - raised again in the waiting thread
        future.set_exception(error)
