"""Tells which tasks wait for which work, from the callbacks that asyncio keeps."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterator
from contextlib import suppress
from functools import partial
from typing import Any


def waits_for(tasks: Collection[object], work: object) -> bool:
    """True if one of the tasks is this work or waits for it, if only through a `gather`.

    The work is a future, or the handle of a callback.
    """
    pending = [work]
    seen = {work}
    while pending:
        if (one := pending.pop()) in tasks:
            return True
        waiters = {*filter(asyncio.isfuture, _woken_by(one))} - seen
        seen |= waiters
        pending += waiters
    return False


def _woken_by(work: Any) -> Iterator[object]:
    if isinstance(work, asyncio.Handle):
        yield from _held_by(work._callback)  # type: ignore[attr-defined]
        yield from work._args or ()
    elif work is not None:
        for callback, _ in work._callbacks or ():
            yield from _held_by(callback)


def _held_by(callback: Any) -> Iterator[object]:
    owner = getattr(callback, "__self__", None)
    yield vars(owner)["_parent_task"] if isinstance(owner, asyncio.TaskGroup) else owner
    yield from callback.args if isinstance(callback, partial) else ()
    for cell in getattr(callback, "__closure__", None) or ():
        with suppress(ValueError):  # The cell is empty.
            yield cell.cell_contents
