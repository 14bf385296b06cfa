"""Goes through every order of the threads, those with fewer preemptions first.

This is iterative context bounding (Musuvathi and Qadeer, 2007). Each run repeats the decisions of
an earlier one, and adds one at a later choice.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from itertools import count
from random import Random
from typing import NamedTuple

from quorate.harness.event_loop.schedule import SWITCH, Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser

from .coverage import ThreadCoverage
from .running import ScheduledRun

PREEMPTIONS = 2


class ThreadChoice(NamedTuple):
    """A point with other threads that can run. `way` is a hash of all choices up to it."""

    key: str
    others: tuple[str, ...]
    is_preemption: bool
    way: int


class ChoiceRecorder(DelayChooser):
    """Follows a schedule, and keeps the choices that it has met."""

    def __init__(self, schedule: Schedule) -> None:
        super().__init__(schedule)
        self.choices: list[ThreadChoice] = []

    def switch(self, key: str, others: tuple[str, ...], preempts: bool) -> ScheduleDecision | None:
        """See `DelayChooser`."""
        way = hash((self.choices[-1].way if self.choices else 0, key, others, preempts))
        self.choices.append(ThreadChoice(key, others, preempts, way))
        return super().switch(key, others, preempts)


class RandomSwitcher(DelayChooser):
    """Switches threads by chance, to meet races that need more preemptions than were tried."""

    def __init__(self, schedule: Schedule, number: int) -> None:
        super().__init__(replace(schedule, stepwise=True))
        self._chance = Random(f"switches {schedule.seed} {number}")
        self._of_preemption = self._chance.choice((0.1, 0.25, 0.5))

    def switch(self, key: str, others: tuple[str, ...], preempts: bool) -> ScheduleDecision | None:
        """See `DelayChooser`."""
        odds = self._of_preemption if preempts else len(others) / (len(others) + 1)
        if self._chance.random() >= odds:
            return None
        return ScheduleDecision(key, SWITCH, target=self._chance.choice(others))


Attempt = Callable[[Schedule], tuple[ScheduledRun, list[ThreadChoice]]]


@dataclass
class ThreadEnumeration:
    """The runs with up to `bound` preemptions. `coverage` is true of those that were taken."""

    plain: Schedule
    bound: int
    coverage: ThreadCoverage | None = None
    _sampled: set[str] = field(default_factory=set)

    def runs(self, attempt: Attempt) -> Iterator[ScheduledRun]:
        """Yield each run. They end early at one that ends badly, or does not repeat its way."""
        numbers = count()
        is_cut = False
        # Each with its preemptions, and the place and the way of its last decision.
        todo = [(0, next(numbers), tuple[ScheduleDecision, ...](), -1, 0)]
        while todo:
            used, _, decisions, last, way = heapq.heappop(todo)
            found, choices = attempt(replace(self.plain, decisions=decisions, stepwise=True))
            yield found
            if found.ending or (decisions and [x.way for x in choices[last : last + 1]] != [way]):
                self.coverage = self.coverage if found.ending else None
                return
            self._sampled |= found.sampled
            for at, one in enumerate(choices[last + 1 :], last + 1):
                cost = used + one.is_preemption
                is_cut |= cost > self.bound
                for other in one.others if cost <= self.bound else ():
                    more = (*decisions, ScheduleDecision(one.key, SWITCH, target=other))
                    heapq.heappush(todo, (cost, next(numbers), more, at, one.way))
            if not todo or todo[0][0] > used:
                sampled = tuple(sorted(self._sampled))
                is_all = not (todo or is_cut)
                self.coverage = ThreadCoverage(used, is_all, self.plain.lines, sampled)
