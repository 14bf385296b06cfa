"""Runs work in a thread while the caller enforces time limits."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import closing
from enum import Enum

from ....harness.lockstep.session_run import InlineExecutor
from ....language.base.stack import on_large_stack
from ....support.limits import NO_DEADLINE, Deadline

_EVERY = 0.1  # polling interval in seconds


class StopReason(Enum):
    """The reason work ended: completion, the deadline, an interrupt or a call that hangs."""

    DONE = "done"
    LATE = "late"
    INTERRUPTED = "interrupted"
    STUCK = "stuck"


def run_with_timeouts(
    work: Callable[[], None],
    calls: InlineExecutor,
    *,
    call_limit: float,
    deadline: Deadline = NO_DEADLINE,
    tick: Callable[[], None],
    give_up: Callable[[], None],
) -> StopReason:
    """Run work that makes adapter calls, and call `tick` regularly.

    `give_up` asks the work to stop early; it then has `call_limit` seconds to finish its call.
    """
    future: Future[None] = Future()
    # A daemon: a call that never returns must not keep the process from ending.
    threading.Thread(target=_done, args=(work, calls, future), daemon=True).start()
    number, call = -1, Deadline(call_limit)
    ended = StopReason.DONE
    while True:
        try:
            if wait([future], _EVERY).done:
                future.result()
                return ended
            tick()
        except KeyboardInterrupt:
            ended = StopReason.INTERRUPTED
            give_up()
        if calls.number != number:
            number, call = calls.number, Deadline(call_limit)
        elif call.is_over:
            give_up()
            return StopReason.STUCK if ended is StopReason.DONE else ended
        if ended is StopReason.DONE and deadline.is_over:
            ended = StopReason.LATE
            give_up()


def _done(work: Callable[[], None], calls: InlineExecutor, future: Future[None]) -> None:
    try:
        with closing(calls):
            on_large_stack(work)
        future.set_result(None)
    except BaseException as error:  # noqa: BLE001 - raised again in the waiting thread
        future.set_exception(error)
