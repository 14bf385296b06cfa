"""Reads the state of a session in the middle of a step."""

from __future__ import annotations

import inspect
from contextlib import closing, suppress
from typing import Any

from ..event_loop.scheduler import here


def projection_now(session: Any) -> Any:
    """The state of a session, or None if it would have to wait for that."""
    if here.scheduler is None or not here.scheduler.loop.servers.is_used:
        return _without_waiting(session)
    with suppress(BlockingIOError), here.scheduler.loop.servers.peeking():
        return _without_waiting(session)
    return None


def _without_waiting(session: Any) -> Any:
    if not inspect.iscoroutine(shown := session.project()):
        return shown
    with closing(shown):
        try:
            shown.send(None)
        except StopIteration as end:
            return end.value
    return None
