"""Threads that take turns by choice, not by delays: the order that a complete search goes through.

A thread goes on for as long as it can, and then the oldest that can. A decision names another. Time
passes only while all of them wait.
"""

from __future__ import annotations

import gc
import math
from collections.abc import Callable, Iterable
from typing import NoReturn

from ..frames import caller
from ..scheduler import NEVER, SLACK, AbortKind, AbortReason, Deadlocked, RunAborted, Scheduler

_MOST_CHOICES = 2000


class Contender:
    """A thread that can go on once `until` holds, if there is one, or at its `deadline`."""

    label = "the main thread"
    until: Callable[[], object] | None = None
    deadline = math.inf

    def resume(self) -> None:
        """Let it run until it stops again."""


class StepwiseOrder:
    """Decides which thread runs. `main` is the loop's, which resumes the `others`."""

    def __init__(self, scheduler: Scheduler, others: Iterable[Contender]) -> None:
        self._scheduler = scheduler
        self._others = others
        self.main = Contender()
        self.watches: dict[Callable[[], float], None] = {}
        """Called before each choice. Each may wake some, and gives its deadline."""
        self.on_choice: Callable[[Contender, list[Contender]], None] = lambda usual, ready: None
        """Is told of each choice before the chooser is, also if only one thread is ready."""
        self._chosen: Contender | None = None
        self._choices = 0

    def is_preempted(self, current: Contender) -> bool:
        """Choose at a point of a thread that could go on. If True, it has to stop."""
        current.until = None
        chosen = self._choose(current, self._ready())
        self._chosen = None if chosen is current else chosen
        return chosen is not current

    def run_others(self, until: Callable[[], object] | None, deadline: float = math.inf) -> None:
        """Return when it is the main thread's turn. Raises Deadlocked, RunAborted."""
        scheduler = self._scheduler
        current = self.main
        current.until = until
        current.deadline = deadline
        while scheduler.ending is None:
            if scheduler.is_busy:
                self.give_up()
            current = self._chosen or self._choose(current, self._awaited())
            self._chosen = None
            if current is self.main:
                return
            current.resume()
        raise RunAborted

    def give_up(self) -> NoReturn:
        """End a run that is too long, or has timers or sockets, which only delays can reorder."""
        self._scheduler.end(AbortReason(AbortKind.OUT_OF_TIME, "it is not a small program"))
        raise RunAborted

    def _ready(self) -> list[Contender]:
        for watch in self.watches:  # A connection that was closed may have freed a lock.
            watch()
        now = self._scheduler.now
        every = (self.main, *self._others)
        return [
            contender
            for contender in every
            if contender.until is None or contender.deadline <= now or contender.until()
        ]

    def _awaited(self) -> list[Contender]:
        while not (ready := self._ready()):
            deadline = min(contender.deadline for contender in (self.main, *self._others))
            deadline = min([deadline, *(watch() for watch in self.watches)])
            if deadline < self._scheduler.now + NEVER:
                self._scheduler.now = deadline + SLACK
            elif not gc.collect(1):  # a finalizer may yet release something
                raise Deadlocked
        return ready

    def _choose(self, current: Contender, ready: list[Contender]) -> Contender:
        scheduler = self._scheduler
        goes_on = current in ready
        self._choices += 1
        if self._choices > _MOST_CHOICES:
            self.give_up()
        key = scheduler.numbered(f"{current.label} point ")
        usual = current if goes_on else ready[0]
        self.on_choice(usual, ready)
        others = {contender.label: contender for contender in ready if contender is not usual}
        decision = scheduler.chooser.switch(key, tuple(others), goes_on) if others else None
        if decision is None or decision.target not in others:
            return usual
        text = f"{decision.target} runs before {usual.label}"
        if goes_on:
            line = caller(with_library=True)
            text = f"{usual.label} is preempted ({line}), and {decision.target} runs"
        scheduler.take(decision, text)
        scheduler.happened(f"{key} {decision.target}")
        return others[decision.target]
