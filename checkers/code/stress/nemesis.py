"""Injects the faults of a schedule at their times, and watches the nodes meanwhile."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline

from .clients import ClientPool
from .schedule import ScheduledFault
from .steering import ProcessSteering
from .triggers import FaultTriggers

_TICK = 0.02
_STEERING_TICK = 0.005
_RESTART = 1.0  # seconds after which a node that has ended by itself is started again
_MOST_SAMPLES = 600


@dataclass
class InjectedFault:
    """A fault as it happened, in the times of the history."""

    fault: ScheduledFault
    start: float
    end: float = math.inf
    torn: bool = False
    struck: bool = True
    """False if, when the run has ended, it has met no process, connection or message."""
    waited: float = 0.0
    """The seconds on the schedule's clock for which it has waited for its event."""

    def __str__(self) -> str:
        return str(replace(self.fault, torn=self.torn))


@dataclass
class _SteeredFault:
    injected: InjectedFault
    steering: ProcessSteering
    steps: Iterator[None]


class Nemesis:
    """The main thread of a run. The schedule's clock runs only in `strike`."""

    def __init__(self, clients: ClientPool, faults: Iterable[ScheduledFault]) -> None:
        self._clients = clients
        self._cluster = clients.cluster
        self._journal = clients.journal
        self._faults = iter(faults)
        self._next = next(self._faults, None)
        self._triggers = FaultTriggers(self._cluster)
        self._on: list[InjectedFault] = []
        self._suspended: list[ScheduledFault] = []
        self._guided = deque[ScheduledFault]()  # They wait for their turn.
        self._steered: _SteeredFault | None = None
        self._restart = math.inf
        self._sample = 0.0
        self._every = 0.5
        self.clock = 0.0
        self.injected: list[InjectedFault] = []
        self.exits: list[tuple[float, str, str]] = []
        """The time, the node and the last words, each time that one has ended by itself."""
        self.usage: list[tuple[float, list[tuple[int | None, int]]]] = []
        """Times, with the memory and disk of each node. They get sparser as a run gets longer."""

    def wait(self, done: Callable[[], object], until: Deadline, *, starting: bool = False) -> bool:
        """Watch the nodes until `done` or the deadline. Raises UsageError."""
        while True:
            self._watch(starting=starting)
            if done():
                return True
            if (left := until.remaining) <= 0:
                return False
            self._triggers.alarm.wait(min(_STEERING_TICK if self._steered else _TICK, left))

    def strike(self, clock: float, until: Deadline) -> None:
        """Follow the schedule up to a time of its own, or the deadline."""
        watch = Deadline(spent=self.clock)
        network = self._cluster.network
        while self._suspended:
            self._begin(self._suspended.pop(0))
        network.run(self._triggers.switch(on=True))
        self._follow(watch, clock, until)
        network.run(self._triggers.switch(on=False))
        self._begin_aimed()

    def _follow(self, watch: Deadline, clock: float, until: Deadline) -> None:
        while True:
            first = min(self._on, key=_due, default=None)
            end = _due(first) if first else math.inf
            begin = self._next.at if self._next else math.inf
            soonest = until.within(min(begin, end, clock) - watch.elapsed)
            has_event = self.wait(self._steer_and_listen, soonest)
            self.clock = min(watch.elapsed, clock)
            if has_event:
                self._begin_aimed()
            elif min(begin, end) > clock or until.is_over:
                return
            elif first and end <= begin:
                self._end(first)
            elif self._next:
                if self._next.origin:
                    self._cluster.network.run(self._triggers.arm(self._next))
                elif self._next.kind != "steered":
                    self._begin(self._next)
                elif self._cluster.target.waypoints.get(self._next.guide):
                    self._guided.append(self._next)
                self._next = next(self._faults, None)

    def _steer_and_listen(self) -> bool:
        """Go on along a trace. True if the event of an aimed fault has come."""
        if self._steered is None and self._guided:
            fault = self._guided.popleft()
            steering = ProcessSteering(self._clients, fault)
            self._steered = _SteeredFault(self._note_start(fault), steering, steering.follow())
        if self._steered:
            try:
                next(self._steered.steps)
            except StopIteration:
                self._end_steering()
        return self._triggers.alarm.is_set()

    def _end_steering(self) -> None:
        if self._steered:
            self._steered.steering.end()
            self._note_end(self._steered.injected)
            self._steered = None

    def _begin_aimed(self) -> None:
        self._triggers.alarm.clear()
        while self._triggers.due:
            fault = self._triggers.due.popleft()
            self._begin(fault)
            self.injected[-1].waited = self.clock - fault.at
            self._cluster.network.run(self._triggers.release(fault.origin))

    def heal(self) -> None:
        """End all faults. Those that last for ever come back with `strike`."""
        self._end_steering()
        self._suspended += [one.fault for one in self._on if one.fault.lasts == math.inf]
        for one in [*self._on]:
            self._end(one)

    def _begin(self, fault: ScheduledFault) -> None:
        injected = self._note_start(fault)
        self._on.append(injected)
        injected.torn = self._cluster.begin(fault)

    def _end(self, injected: InjectedFault) -> None:
        self._on.remove(injected)
        self._cluster.end(injected.fault)
        self._note_end(injected)

    def _note_start(self, fault: ScheduledFault) -> InjectedFault:
        self.injected.append(InjectedFault(fault, self._journal.now()))
        self._journal.write("nemesis", "info", fault.kind, value=_detail(fault))
        return self.injected[-1]

    def _note_end(self, injected: InjectedFault) -> None:
        injected.end = self._journal.now()
        fault = injected.fault
        if fault.lasts:
            self._journal.write("nemesis", "info", f"end-{fault.kind}", value=_detail(fault))

    def _watch(self, *, starting: bool) -> None:
        now = self._journal.now()
        for node, status in self._cluster.poll():
            name = node.place.name
            words = f"with status {status}{node.last_words()}"
            if starting:
                raise UsageError(self._cluster.problem or f"{name} ended at its start, {words}")
            self.exits.append((now, name, words))
            self._journal.write("nemesis", "info", "exit", value=name)
            self._restart = min(self._restart, now + _RESTART)
        if self._cluster.problem:
            raise UsageError(self._cluster.problem)
        if self._clients.failure:
            raise self._clients.failure
        if now >= self._restart:
            self._restart = math.inf
            self._cluster.restart()
        if now >= self._sample and not starting:
            if len(self.usage) == _MOST_SAMPLES:
                self.usage = self.usage[::2]
                self._every = 2 * self._every
            self.usage.append((now, [*map(self._cluster.usage, self._cluster.nodes.values())]))
            # Measuring a database's thousands of files must not hold the faults up.
            self._sample = now + max(self._every, 20 * (self._journal.now() - now))


def _due(one: InjectedFault) -> float:
    return one.fault.at + one.waited + one.fault.lasts


def _detail(fault: ScheduledFault) -> str:
    return str(replace(fault, torn=False)).partition(" ")[2]
