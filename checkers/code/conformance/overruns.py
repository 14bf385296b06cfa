"""Cancels a search that overruns the time limit in work such as planning or compiling."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from os import getpid
from traceback import walk_stack
from types import FrameType
from typing import Any

from quorate.support import watchdog
from quorate.support.limits import NO_TIME, Cancelled, Deadline
from quorate.support.processes import noticing_findings
from quorate.support.system import shared_memory

_PROTECTED = "quorate.harness.", "importlib."
_SLOTS = 4096
_shields: list[Any] = []  # for each `cancelled_at`, a count for each process that is `shielded`


@contextmanager
def cancelled_at(deadline: Deadline) -> Iterator[Callable[[], None]]:
    """Raise Cancelled in a block at a deadline, unless a run in it has failed.

    The watchdog ticks only while this process computes, which leaves the alarm to the user's code.
    Work that waits for other processes has to call the function that the block gets.
    """
    owner = getpid()
    has_raised = False
    shields = shared_memory(_SLOTS)

    def check(frame: FrameType | None) -> None:
        nonlocal has_raised
        is_due = deadline.is_over and getpid() == owner and not (has_raised or has_finding())
        if is_due and not any(shields[:]) and _can_unwind(frame):
            has_raised = True
            raise Cancelled(NO_TIME)

    scope = watchdog.watched(check, clock=watchdog.Clock.CPU)
    with noticing_findings() as has_finding, scope if watchdog.is_main_thread() else nullcontext():
        _shields.append(shields)
        try:
            yield lambda: check(inspect.currentframe())
        except Exception as error:
            if _follows_cancellation(error):  # Hypothesis raises its own error as it unwinds.
                raise Cancelled(NO_TIME) from error
            raise
        finally:
            _shields.pop()


@contextmanager
def shielded() -> Iterator[None]:
    """Put off a cancellation while a block, here or in a fork, runs the code with a deadline.

    A worker that is killed does not close its session, and later ones would meet what it has left.
    """
    slot = getpid() % _SLOTS
    for shields in _shields:
        shields[slot] += 1
    try:
        yield
    finally:
        for shields in _shields:
            shields[slot] -= 1


def _follows_cancellation(error: BaseException) -> bool:
    earlier = error.__context__
    if earlier is None:
        return False
    return isinstance(earlier, Cancelled) or _follows_cancellation(earlier)


def _can_unwind(frame: FrameType | None) -> bool:
    """False while the harness has a session to close, or a module is half imported."""
    modules = (each.f_globals.get("__name__", "") for each, _ in walk_stack(frame))
    is_protected = any(module.startswith(_PROTECTED) for module in modules)
    return not (is_protected or watchdog.drops_exceptions(frame))
