"""Tells which tasks wait for which work, from the callbacks that asyncio keeps."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from functools import partial
from typing import Any

_CANCELLING = "gather.<locals>._done_callback", "_release_waiter"
"""The callbacks of `asyncio.gather`, and of `asyncio.wait_for` in Python 3.11."""


def waits_for(tasks: Collection[object], work: object) -> bool:
    """True if one of the tasks is this work or waits for it, if only through a `gather`.

    The work is a future, or the handle of a callback.
    """
    return any(waiter in tasks for waiter in _waiters(work, lambda _: True))


def would_cancel(task: object, work: object) -> bool:
    """True if a time limit around the task's present wait would cancel this work."""

    def passes_it_on(callback: object) -> bool:
        function = callback.func if isinstance(callback, partial) else callback
        wakes_task = asyncio.isfuture(getattr(callback, "__self__", None))
        is_of_inner_group = _parent_of(callback) not in (None, task)
        return (
            wakes_task or is_of_inner_group or getattr(function, "__qualname__", "") in _CANCELLING
        )

    return task in _waiters(work, passes_it_on)


def _waiters(work: object, is_followed: Callable[[object], bool]) -> Iterator[object]:
    """The work itself, and all futures that wait for it."""
    pending = [work]
    seen = {work}
    while pending:
        yield (one := pending.pop())
        waiters = {*filter(asyncio.isfuture, _woken_by(one, is_followed))} - seen
        seen |= waiters
        pending += waiters


def _woken_by(work: Any, is_followed: Callable[[object], bool]) -> Iterator[object]:
    if isinstance(work, asyncio.Handle):
        yield from _held_by(work._callback)  # type: ignore[attr-defined]
        yield from work._args or ()
    elif work is not None:
        for callback, _ in work._callbacks or ():
            if is_followed(callback):
                yield from _held_by(callback)


def _held_by(callback: Any) -> Iterator[object]:
    yield _parent_of(callback) or getattr(callback, "__self__", None)
    yield from callback.args if isinstance(callback, partial) else ()
    for cell in getattr(callback, "__closure__", None) or ():
        with suppress(ValueError):  # The cell is empty.
            yield cell.cell_contents


def _parent_of(callback: object) -> object:
    """For the callback of a `TaskGroup`, its task. That may be waiting for something else."""
    owner = getattr(callback, "__self__", None)
    return vars(owner)["_parent_task"] if isinstance(owner, asyncio.TaskGroup) else None
