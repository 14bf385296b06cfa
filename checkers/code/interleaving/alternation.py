"""Shares the runs between the two searches through the orders of the threads.

The reduced search needs far fewer runs, but shows nothing unless it ends. The search by numbers of
preemptions leaves no order out, so it can state a bound wherever it stops.

State that outlives a run can hide a race from the next, so each run of the reduced search has a new
process while there is time. The runs of the other are much cheaper than a process, and share one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from quorate.harness.event_loop.schedule import Schedule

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

Runner = Callable[..., ScheduledRun]
Trial = Callable[[Runner], Any]
"""Makes one run with the function that it is given. It can be pickled."""

HEAD_START = 200
"""The cost that the reduced search may have before the other begins."""
_SLOWDOWN = 4  # of a run by recording its steps
_BY_CHANCE = range(24, 324)  # the enumerated runs that one with random switches follows


@dataclass
class AlternatingSearch:
    """Both searches of a program. `apart` makes a trial in a new process."""

    plain: Schedule
    preemptions: int | None
    apart: Callable[[Trial], Any]
    shared: Callable[[Trial], Any] | None
    """Makes all its trials in one process; None if the program does not allow that."""
    has_time: Callable[[], bool]

    def __post_init__(self) -> None:
        bound = PREEMPTIONS if self.preemptions is None else self.preemptions
        self._bounded = ThreadEnumeration(self.plain, bound)
        self._reduced = ReducedEnumeration()
        self._was_hurried = False

    @property
    def coverage(self) -> ThreadCoverage | None:
        """The orders that the runs so far stand for."""
        if not self._reduced.is_exhausted:
            covered = self._bounded.coverage
            return covered and replace(covered, shares_process=self.shared is not None)
        samples_share = self.shared is not None and bool(self._reduced.sampled)
        return ThreadCoverage(
            preemptions=self._bounded.bound,
            is_exhausted=True,
            lines=self.plain.lines,
            sampled=tuple(sorted(self._reduced.sampled)),
            shares_process=self._was_hurried or samples_share,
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
        make = self.shared or self.apart
        runs = self._bounded.runs(lambda schedule: make(partial(_attempt, schedule)))
        for number, found in enumerate(runs):
            yield found
            if self.preemptions is None and found.ending is None and number in _BY_CHANCE:
                yield make(partial(_random_run, self.plain, number))

    def _record(self, trial: Trial) -> Any:
        if self.shared is None or self.has_time():
            return self.apart(trial)
        self._was_hurried = True
        return self.shared(trial)

    def _reduced_runs(self) -> Iterator[ScheduledRun]:
        work = partial(recorded_run, plain=self.plain)
        for found in self._reduced.runs(lambda search: self._record(partial(work, search=search))):
            if found.ending is not None:  # The orders beyond its end are not known.
                self._reduced.is_exhausted = False
                yield found
                return
            yield found

    def _is_exhausted(self) -> bool:
        coverage = self.coverage
        return coverage is not None and coverage.is_exhausted


def _attempt(schedule: Schedule, run: Runner) -> tuple[ScheduledRun, list[ThreadChoice]]:
    recorder = ChoiceRecorder(schedule)
    return run(recorder), recorder.choices


def _random_run(plain: Schedule, number: int, run: Runner) -> ScheduledRun:
    return run(RandomSwitcher(plain, number))
