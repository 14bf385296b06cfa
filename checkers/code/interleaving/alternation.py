"""Shares the runs between the two searches through the orders of the threads.

The reduced search needs far fewer runs, but shows nothing unless it ends. The search by numbers of
preemptions leaves no order out, so it can state a bound wherever it stops.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

from ....harness.event_loop.schedule import Schedule
from .coverage import ThreadCoverage
from .enumeration import (
    PREEMPTIONS,
    ChoiceRecorder,
    RandomSwitcher,
    ThreadChoice,
    ThreadEnumeration,
)
from .reduction.enumeration import ReducedEnumeration, recorded_run
from .running import ScheduledRun

HEAD_START = 200
"""The cost that the reduced search may have before the other begins."""
_SLOWDOWN = 4  # of a run by recording its steps
_BY_CHANCE = range(24, 324)  # the enumerated runs that one with random switches follows


@dataclass
class AlternatingSearch:
    """Both searches of a program. `apart` calls a function, in a new process if runs need that."""

    plain: Schedule
    preemptions: int | None
    run: Callable[..., ScheduledRun]
    apart: Callable[[Callable[[], Any]], Any]

    def __post_init__(self) -> None:
        bound = PREEMPTIONS if self.preemptions is None else self.preemptions
        self._bounded = ThreadEnumeration(self.plain, bound)
        self._reduced = ReducedEnumeration()

    @property
    def coverage(self) -> ThreadCoverage | None:
        """The orders that the runs so far stand for."""
        if not self._reduced.is_exhausted:
            return self._bounded.coverage
        return ThreadCoverage(
            preemptions=self._bounded.bound,
            is_exhausted=True,
            lines=self.plain.lines,
            sampled=tuple(sorted(self._reduced.sampled)),
        )

    @property
    def obstacle(self) -> str:
        """The reason why the search was not reduced, if that has left orders untried."""
        return "" if self._is_exhausted() else self._reduced.obstacle

    def runs(self, is_early: Callable[[], bool]) -> Iterator[ScheduledRun]:
        """Yield the runs of both. The reduced one has its head start only while it `is_early`."""
        reduced = self._reduced_runs()
        while self._reduced.cost < HEAD_START and is_early() and (found := next(reduced, None)):
            yield found
        allowed = float(self._reduced.cost)
        bounded = self.bounded_runs()
        while not self._is_exhausted() and (found := next(bounded, None)):
            yield found
            allowed += 1 / _SLOWDOWN
            if self._reduced.cost < allowed and (found := next(reduced, None)):
                yield found

    def bounded_runs(self) -> Iterator[ScheduledRun]:
        """Yield the runs of the search by numbers of preemptions, with some random ones."""
        runs = self._bounded.runs(lambda schedule: self.apart(partial(self._attempt, schedule)))
        for number, found in enumerate(runs):
            yield found
            if self.preemptions is None and found.ending is None and number in _BY_CHANCE:
                yield self.apart(partial(self.run, RandomSwitcher(self.plain, number)))

    def _attempt(self, schedule: Schedule) -> tuple[ScheduledRun, list[ThreadChoice]]:
        recorder = ChoiceRecorder(schedule)
        return self.run(recorder), recorder.choices

    def _reduced_runs(self) -> Iterator[ScheduledRun]:
        work = partial(recorded_run, self.run, self.plain)
        for found in self._reduced.runs(lambda search: self.apart(partial(work, search))):
            if found.ending is not None:  # The orders beyond its end are not known.
                self._reduced.is_exhausted = False
                yield found
                return
            yield found

    def _is_exhausted(self) -> bool:
        coverage = self.coverage
        return coverage is not None and coverage.is_exhausted
