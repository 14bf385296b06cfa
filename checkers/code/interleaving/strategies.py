"""Draws the delays and faults of a run from its seed.

Most races need few departures from the plain order, but exact ones: an answer in the very turn in
which a time-out fires. So a delay is more often aimed at another event than drawn from a range.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from random import Random
from typing import NamedTuple

from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import (
    CRASH,
    DEATHS,
    FORGET,
    LATE,
    LOSS,
    LOST_ANSWER,
    PARTITION,
    STALL,
    ZEROS,
    Schedule,
    ScheduleDecision,
)
from quorate.harness.event_loop.scheduler import SLACK, DelayChooser, PendingEvent
from quorate.harness.event_loop.servers.faults import ServerUse

SEEDS = 1 << 32
"""The seeds of runs that each seed of a search has."""
MAIN_DELAY = 0.02
"""The longest time for which the main thread is preempted."""
_BREAKS = 3  # of connections to servers in a run, by each kind of fault
_RANDOM_KILLS = 40
_CRASHES = 4  # in a run, after which none comes within a turn


class BaselineRunSize(NamedTuple):
    """The size of the plain run, by which chances are scaled, and the times of its timers."""

    events: int
    timers: int
    turns: int
    durations: tuple[float, ...]
    points: int = 0
    operations: int = 0
    servers: ServerUse = ServerUse()


class RandomDelayChooser(DelayChooser):
    """Delays each event, timer and turn with a chance. All delays together stay within `budget`."""

    loop: SimulatedLoop
    keeps_power = False
    """True if crashes lose nothing that a kill would keep."""

    def __init__(self, schedule: Schedule, shape: BaselineRunSize, budget: float) -> None:
        super().__init__(schedule)
        self.chance = chance = Random(f"delays {schedule.seed}")
        self.shape = shape
        self.left = budget
        scales = [0.005, 0.05, 0.2, 1, 1, *(4 * one for one in shape.durations[:8]), budget]
        self.scale = min(chance.choice(scales), budget)
        """The longest single delay in this run."""
        few = chance.choice((1, 2, 3, 5, 8)) / max(1, shape.events)
        self.of_event = chance.choice((few, few, few, 0.3, 0.7))
        self.of_timer = chance.choice((0, 0, 1, 2, 4)) / (shape.timers + 1)
        self.of_turn = chance.choice((0, 0, 0, 1, 3)) / (shape.turns + 1)
        self.kinds = [fault.partition("=")[0] for fault in schedule.faults if fault != ZEROS]
        self.of_fault = chance.choice((0, 1, 1, 1, 2, 4)) / (shape.turns + 1) * bool(self.kinds)
        self.of_loss = chance.choice((0, few / 2, 0.1)) * (LOSS in self.kinds)
        self.free = 6 * (shape.events + shape.timers) + 10
        """The decisions that are left. A run must be left alone at last, so that it can end."""
        self._overtaken: dict[str, int] = {}
        self.of_point = 0.0
        self._preemptions = 3 * shape.points
        if shape.points:
            self._at_points = Random(f"points {schedule.seed}")
            few = self._at_points.choice((1, 2, 3, 5)) / (shape.points + 1)
            self.of_point = self._at_points.choice((0, 0, few, few, few, 0.3))
            if self.of_point and self._at_points.random() < 0.5:  # delays keep threads apart
                self.of_event = 0

    def point(self, key: str, is_main: bool) -> ScheduleDecision | None:
        """See `DelayChooser`. The main thread, which others are timed by, is held up briefly."""
        if not (self.of_point and self._preemptions) or self._at_points.random() >= self.of_point:
            return None
        self._preemptions = self._preemptions - 1
        self.free = self.free + 1
        if (how := self._at_points.random()) < 0.3:
            return self._within(key, LATE, 0, self._at_points.randint(1, 3))
        brief = self._at_points.choice((0.001, 0.001, 0.002, MAIN_DELAY))
        return self._within(key, LATE, brief if how < 0.8 or is_main else self._time())

    def event(self, event: PendingEvent) -> ScheduleDecision | None:
        """See `DelayChooser`."""
        if event.is_datagram and self.chance.random() < self.of_loss:
            return self._within(event.key, LOSS, 0, target=event.actor)
        return self._late(event)

    def _late(self, event: PendingEvent) -> ScheduleDecision | None:
        chance = self.chance
        if chance.random() >= self.of_event:
            return None
        how = chance.random()
        turns = chance.choice((0, 0, 0, 1, 1, 2, 3, chance.randint(4, 9)))
        if how < 0.2:
            return self._within(event.key, LATE, 0, turns or 1)
        if how < 0.35 and (seconds := self._aimed()) > 3 * SLACK:
            # It comes first, and the other one follows while its callbacks still run.
            self._overtaken[event.key] = turns or 1
            return self._within(event.key, LATE, seconds - 2 * SLACK)
        seconds = self._time()
        return self._within(event.key, LATE, seconds, turns if how < 0.7 else 0)

    def turn(self, key: str, timer: bool) -> ScheduleDecision | None:
        """See `DelayChooser`."""
        drawn = self.chance.random()
        scheduler = self.loop.scheduler
        if self._overtaken and self._overtaken.get(scheduler.last) == scheduler.since:
            return self._within(key, STALL, 2 * SLACK)
        if drawn < self.of_fault:
            return self._fault(key)
        if 1 - drawn < (self.of_timer if timer else self.of_turn):
            return self._within(key, STALL, self._time())
        return None

    def _fault(self, key: str) -> ScheduleDecision | None:
        kind = self.chance.choice(self.kinds)
        if kind in (LOSS, LOST_ANSWER) or not (targets := [*self.loop.faults.targets(kind)]):
            return None
        seconds = self._time() if kind in (PARTITION, *DEATHS) else 0
        return self._within(key, kind, seconds, target=self.chance.choice(targets))

    @cached_property
    def _of_operation(self) -> float:
        return self.chance.choice((0, 1, 1, 1, 2, 3)) / (self.shape.operations + 1)

    def operation(self, key: str, host: str) -> ScheduleDecision | None:
        """See `DelayChooser`. A recovery is short, so it gets a larger chance."""
        crashes = sum(one.kind in DEATHS for one, _ in self.loop.scheduler.taken)
        chance = max(self._of_operation, 0.1 * (crashes == 1 and self.schedule.seed % 4 == 0))
        kinds = [one for one in self.kinds if one in DEATHS]
        if not kinds or crashes >= _CRASHES or self.chance.random() >= chance:
            return None
        kind = self.chance.choice(kinds)
        seconds = self.chance.choice((0, self._time()))
        return self._within(key, kind, seconds, target=host)

    @cached_property
    def _server_faults(self) -> int:
        return self.chance.choice((0, 1, 1, 1, 2))

    def server_fault(self, key: str, kind: str, origin: int) -> ScheduleDecision | None:
        """See `DelayChooser`. The program's set-up and its final checks are spared."""
        use = self.shape.servers
        tested = use.tested(kind)
        struck = sum(decision.kind == kind for decision, _ in self.loop.scheduler.taken)
        if origin < tested or struck >= _BREAKS:
            return None
        chance = self._server_faults / (use.chances[kind, tested] + 1)
        return ScheduleDecision(key, kind) if self.chance.random() < chance else None

    def losses(self, changes: Mapping[str, int]) -> list[ScheduleDecision]:
        """See `DelayChooser`. It loses nothing, all, or some; a write may be torn."""
        if self.keeps_power:
            return []
        chance = self.chance
        found = []
        kind = ZEROS if ZEROS in self.schedule.faults and chance.random() < 0.5 else FORGET
        share = chance.choice((0, 1, 0.5, 1 / len(changes), 1 / len(changes)))
        for key, size in changes.items():
            if chance.random() < share:
                kept = chance.choice((0, chance.choice((1, size - 1, chance.randint(0, size)))))
                found.append(ScheduleDecision(key, kind, kept=kept if 0 < kept < size else 0))
        return found

    def _aimed(self) -> float:
        """The time until a timer fires or another event completes; 0 if none does soon."""
        scheduler = self.loop.scheduler
        times = (*self.loop.deadlines(), *(one.due for one in scheduler.pending))
        near = sorted(left for one in times if 0 < (left := one - scheduler.now) <= self.scale)
        return self.chance.choice(near[: self.chance.choice((1, 3, len(near)))]) if near else 0

    def _time(self) -> float:
        how = self.chance.random()
        known = [t for t in self.shape.durations if t <= self.scale]
        if how < 0.4 and (seconds := self._aimed()):
            return seconds + self.chance.choice((-1, 1)) * SLACK / 4
        if how < 0.6 and known:
            return self.chance.choice(known) * self.chance.choice((0.5, 1, 1, 1, 1.1, 2))
        return self.scale * self.chance.randint(1, 10) / 10

    def _within(
        self, at: str, kind: str, seconds: float, turns: int = 0, target: str = ""
    ) -> ScheduleDecision | None:
        seconds = round(max(0.0, seconds), 6)
        if seconds > self.left or not self.free or not (seconds or turns or target):
            return None
        self.left = self.left - seconds
        self.free = self.free - 1
        return ScheduleDecision(at, kind, seconds, turns, target)


class PriorityDelayChooser(RandomDelayChooser):
    """PCT (Burckhardt et al., 2010), with time for priority: a lower one waits longer each time.

    Tasks and connections get random priorities. At up to three random events, that of the event
    drops below all others.
    """

    def __init__(self, schedule: Schedule, shape: BaselineRunSize, budget: float) -> None:
        super().__init__(schedule, shape, budget)
        events = range(1, shape.events + 2)
        changes = self.chance.randint(0, 3)
        self._changes = sorted(self.chance.sample(events, min(changes, len(events))))
        self._waits: dict[str, float] = {}
        self.scale = min(self.scale, budget / math.sqrt(shape.events + 1))

    def _late(self, event: PendingEvent) -> ScheduleDecision | None:
        number = self.loop.scheduler.events
        if number in self._changes:
            self._waits[event.actor] = self.scale * 2 ** self._changes.index(number) / 2
        elif event.actor not in self._waits:
            self._waits[event.actor] = self.scale * self.chance.choice((0, 0, 1, 3, 9, 27)) / 81
        return self._within(event.key, LATE, self._waits[event.actor])


def strategy(schedule: Schedule, shape: BaselineRunSize, budget: float) -> RandomDelayChooser:
    """The chooser for a seed: one in three goes by priorities."""
    by_priority = Random(schedule.seed).random() < 1 / 3 and shape.events > 1
    return (PriorityDelayChooser if by_priority else RandomDelayChooser)(schedule, shape, budget)


class _SingleKill(DelayChooser):
    """Lets a host die once, after so many operations of the run, and lose nothing."""

    def __init__(self, schedule: Schedule, operations: int) -> None:
        super().__init__(schedule)
        self._left = operations + 1

    def operation(self, key: str, host: str) -> ScheduleDecision | None:
        self._left -= 1
        return None if self._left else ScheduleDecision(key, CRASH, target=host)


def kills(plain: Schedule, shape: BaselineRunSize, budget: float) -> Iterator[DelayChooser]:
    """Choosers whose crashes keep the power: one for each operation, and then random ones."""
    for operations in range(shape.operations):
        yield _SingleKill(plain, operations)
    for number in range(_RANDOM_KILLS):
        chooser = strategy(replace(plain, seed=plain.seed + number), shape, budget)
        chooser.keeps_power = True
        yield chooser
