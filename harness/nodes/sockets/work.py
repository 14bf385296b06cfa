"""Lets the work of a node's threads take time, by holding a thread until an event DONE."""

from __future__ import annotations

import asyncio
import math
from itertools import count
from random import Random

from ...event_loop.scheduler import scheduled_by
from ...event_loop.threaded import threads
from ..events import EventKind, NodeEvent, Reaction

_HELD_SHARE = 0.6
"""The chance at each place. A job has two: before its effect, and before its end is reported."""


class SlowWork:
    """The threads of one life that are held."""

    def __init__(self) -> None:
        self._held: set[int] = set()
        self._numbers = count(1)
        self._chance: Random | None = None
        self._reaction = Reaction()

    @property
    def is_under_way(self) -> bool:
        """True if a thread is held."""
        return bool(self._held)

    def begin_event(self, event: NodeEvent, reaction: Reaction) -> None:
        """Release the thread whose work has ended. New work is added to the reaction."""
        self._reaction = reaction
        self._chance = Random(f"held {event.slow}") if event.slow else None
        if event.kind is EventKind.DONE:
            self._held.remove(event.work)

    def end(self) -> None:
        """Hold no more threads."""
        self._chance = None

    def take_time(self) -> None:
        """Maybe hold the running thread. One that runs a loop would stop all its tasks too."""
        thread = threads.local.thread
        if self._chance is None or thread is None or not thread.name or thread.errand is not None:
            return
        if asyncio._get_running_loop() is not None or thread.threads.is_importing:
            return
        if self._chance.random() < _HELD_SHARE:
            self._hold(thread)

    def _hold(self, thread: threads.ScheduledThread) -> None:
        number = next(self._numbers)
        self._held.add(number)
        self._reaction.work += (number,)
        thread.watch(lambda: number not in self._held, math.inf)
        # A sync runs without the scheduler, but `state` may be called in this thread meanwhile.
        with scheduled_by(thread.threads.scheduler):
            thread.stop()
