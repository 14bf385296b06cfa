"""Tells a step that waits for ever from one that sleeps, once or many times.

Virtual time costs nothing, so a wait is bounded by the turns of the loop that it takes.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from typing import Any, Protocol

from .frames import await_chain

PATIENCE = 600.0
"""Virtual seconds before which no step counts as blocked."""
_TURNS = 2_000
"""The turns of the loop that a step gets after that. A sleep takes two."""
_TURNS_WHILE_COUNTING = 50_000
"""Those of a step whose local integers keep changing, as in a loop over attempts."""


class _Loop(Protocol):
    turns: int

    def deadlines(self) -> list[float]:
        """The times at which timers fire."""


class Patience:
    """The virtual time `until` which some tasks are waited for."""

    def __init__(self, loop: _Loop, tasks: Collection[Any], began: float) -> None:
        self.until = began + PATIENCE
        self._loop = loop
        self._tasks = tasks
        self._first_turn: int | None = None
        self._counters: list[int] = []

    def extend(self) -> bool:
        """Move `until` past the timers that are running. False if the tasks count as blocked."""
        last = max(self._loop.deadlines(), default=None)
        if last is None:
            return False
        if self._first_turn is None:
            self._first_turn = self._loop.turns
        counters = _counters(self._tasks)
        allowed = _TURNS if counters == self._counters else _TURNS_WHILE_COUNTING
        if self._loop.turns - self._first_turn > allowed:
            return False
        self._counters = counters
        self.until = last + 1
        return True


def _counters(tasks: Collection[Any]) -> list[int]:
    """The integers among the local variables of some waiting tasks."""
    coroutines = (task.get_coro() for task in tasks if isinstance(task, asyncio.Task))
    frames = (frame for coroutine in coroutines for _, frame in await_chain(coroutine))
    return [value for frame in frames for value in frame.f_locals.values() if type(value) is int]
