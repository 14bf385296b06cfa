"""The virtual clock, and the events that complete outside the event loop."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Hashable, Mapping
from contextlib import AbstractContextManager
from contextvars import ContextVar
from dataclasses import dataclass, field
from enum import Enum
from functools import cached_property, partial
from operator import attrgetter
from random import Random, SystemRandom
from typing import Any, NoReturn

from quorate.language.base.attributes import replaced

from .frames import caller, module_being_imported
from .schedule import LOSS, Schedule, ScheduleDecision

TICK = 1e-6
"""The time that a reading of the clock takes, so that no two readings are equal."""
SLACK = 100.5 * TICK
"""The time that the loop takes to wake. What completes meanwhile falls into the same turn."""
NEVER = 1e9
"""A timer that is this many seconds away does not fire."""
UNNAMED = "it"
"""The name of a program that runs in no task."""
UNSCHEDULABLE = "unschedulable"
"""The signature of a run in which the program does something that cannot be scheduled."""
_DUE = attrgetter("due")


class AbortKind(Enum):
    """The ways in which a run ends before its program does."""

    RAISED = "raised"
    STUCK = "stuck"  # nothing can wake it
    ENDLESS = "endless"  # it keeps running
    ESCAPED = "escaped"
    OUT_OF_TIME = "out_of_time"


@dataclass(frozen=True)
class AbortReason:
    """The reason why a run was ended. Two with the same `signature` show the same mistake."""

    kind: AbortKind
    text: str
    signature: str = ""
    details: tuple[str, ...] = ()
    timed_out: bool = False
    """True if a time-out of the program caused the exception."""
    data: Any = None
    """Further facts, of a program that has judged itself."""
    exception: str = ""
    """The class of the exception, if one was raised; `message` is its first line."""
    message: str = ""
    raised_by: str = ""
    """The name of the task or thread that raised the exception."""
    has_program_line: bool = True
    """False if the traceback has only lines of Quorate and of Python's own library."""
    is_disconnect: bool = False
    """True if the exception only says that a connection is broken."""


class RunAborted(BaseException):
    """Unwinds a run that has an `AbortReason`. It is raised again if the program swallows it."""


class HostDied(RunAborted):
    """Unwinds the code of a host that has crashed in the middle of it. The run goes on."""


class Deadlocked(BaseException):
    """Everything waits, and no timer or event is pending."""


@dataclass(eq=False)
class TaskGroup:
    """The tasks of a host or of a spec's process.

    1. The callbacks of a `dead` one never run. What it has sent still arrives.
    2. The tasks and the events of a `held` one wait until it is let go.
    """

    name: str
    dead: bool = False
    held: bool = False
    parked: list[Any] = field(default_factory=list)
    """The callbacks that it has missed."""
    passes: int = 0
    """The number of its callbacks that run though it is held."""
    before_wait: Callable[[str], None] | None = None
    """Is set for a plain host, whose threads are unwound when it dies. Raises HostDied."""
    sleepers: int = 0
    """The number of its threads that wait within SQLite, where they cannot be stopped."""
    is_called: bool = False
    """True if a session calls its code directly, and so shares futures and locks with it."""


TASK_GROUP: ContextVar[TaskGroup | None] = ContextVar("task group", default=None)


@dataclass(eq=False, slots=True)
class PendingEvent:
    """Something that completes outside the loop: data arrives, or a thread goes on.

    Events of one `lane` keep their order. `actor` is the task or connection that priorities go
    by, and `ends` are the two sides of a transfer.
    """

    key: str
    actor: str
    text: str
    action: Callable[[], object]
    lane: Hashable = None
    group: TaskGroup | None = None
    ends: tuple[str, ...] = ()
    is_datagram: bool = False
    due: float = 0.0
    turns: int = 0


class DelayChooser:
    """Takes the decisions of a run: here, those that its schedule lists."""

    def __init__(self, schedule: Schedule) -> None:
        self.schedule = schedule
        self._listed = {decision.at: decision for decision in schedule.decisions}

    def event(self, event: PendingEvent, /) -> ScheduleDecision | None:
        """The delay or loss of an event."""
        return self._listed.get(event.key)

    def turn(self, key: str, timer: bool, /) -> ScheduleDecision | None:
        """The stall or fault before a turn of the loop. With `timer`, one is about to fire."""
        return self._listed.get(key)

    def point(self, key: str, is_main: bool, /) -> ScheduleDecision | None:
        """The delay of a thread that could go on."""
        return self._listed.get(key)

    def switch(
        self, key: str, others: tuple[str, ...], preempts: bool, /
    ) -> ScheduleDecision | None:
        """The switch to one of the other threads, in a schedule that is `stepwise`."""
        return self._listed.get(key)

    def operation(self, key: str, host: str, /) -> ScheduleDecision | None:
        """The crash of a host between two turns, as before an operation on a file."""
        return self._listed.get(key)

    def server_fault(self, key: str, kind: str, origin: int, /) -> ScheduleDecision | None:
        """The reset before a request to a server, or the loss of the answer to a commit."""
        return self._listed.get(key)

    def losses(self, changes: Mapping[str, int], /) -> list[ScheduleDecision]:
        """The losses in a crash, among the unsynced changes. Each has its number of bytes."""
        return [self._listed[key] for key in changes if key in self._listed]


class _CurrentScheduler(threading.local):
    scheduler: Scheduler | None = None


here = _CurrentScheduler()
"""`here.scheduler` is set in the threads of a run. Elsewhere, all intercepted calls are real."""


def scheduled_by(scheduler: Scheduler | None) -> AbstractContextManager[None]:
    """Let the intercepted calls of this thread go to a scheduler."""
    return replaced(here, "scheduler", scheduler)


unscheduled = partial(replaced, here, "scheduler", None)
"""Lets the intercepted calls of this thread be real."""


class Scheduler:
    """One run's clock and pending events. Only one thread uses it at a time."""

    faults: Any
    """The `FaultTargets`."""
    files: Any
    """The `FileWatcher`."""
    databases: Any
    """The `SqliteDatabases`."""
    has_waited_long = False
    """True once SQLite has waited a second for a lock. A failure may then be its time-out."""
    network: Any
    """The sockets, which are built on the scheduler."""
    loop: Any
    """The run's first loop."""
    is_recorded = False
    """True if the run is made to be shown."""
    is_trivial = False
    """True if the program has found that its schedule could not matter."""
    outcome: Any = None
    """Anything that the program wants to tell whoever started the run."""
    on_poll: Callable[[float | None], None] | None = None
    """Is told of each call that a busy loop may repeat, and may pause the thread.

    It gets the time-out of a wait, or None for a reading of the clock or the taking of a lock.
    """

    def __init__(self, chooser: DelayChooser) -> None:
        self.chooser = chooser
        self.now = self.began = float(chooser.schedule.monotonic)
        self.wall = chooser.schedule.wall or math.ceil(time.time())
        self.seed = chooser.schedule.seed
        if chooser.schedule.fresh_values:
            self.seed = SystemRandom().getrandbits(62)
        self.rules = chooser.schedule.rules
        self.ending: AbortReason | None = None
        self.taken: list[tuple[ScheduleDecision, str]] = []
        """The decisions so far, each with a description."""
        self.pending: list[PendingEvent] = []
        self.events = self.digest = 0
        """The number of events, and a hash of their order and turns."""
        self.last = "start"
        self.since = 0
        """The key of the last event or timer, and the turns since."""
        self.last_was_timer = False
        self.cuts: dict[str, float] = {}
        """The hosts that are cut off, and until when."""
        self.watches: dict[Callable[[], float], None] = {}
        """Called in every pass, for the threads that wait. Each gives its deadline."""
        self.note: Callable[[ScheduleDecision, str], None] = lambda decision, text: None
        """Is told of each decision at once."""
        self.fault_free = False
        """While it is set, there are no decisions, and events are not counted."""
        self.wake_at = math.inf
        """The time at which the next event completes, as of the last pass."""
        self.is_timed = False
        """True once the program has read a clock, or a thread has waited with a deadline."""
        self.expiries: list[tuple[float, bytes]] = []
        """See `RunClock`."""
        self._fresh: list[PendingEvent] = []
        self._counts: dict[str, int] = {}

    @cached_property
    def entropy(self) -> Random:
        """The source of `os.urandom`, and of the seeds that the program does not give."""
        return Random(f"{self.seed} {self.chooser.schedule.wall}")

    @property
    def is_busy(self) -> bool:
        """True if an event is under way, or a thread sleeps."""
        return bool(self._fresh or self.pending) or self.wake_at < math.inf

    def time(self, *, by_program: bool = True) -> float:
        """Read the monotonic clock."""
        if by_program and self.on_poll is not None:
            self.on_poll(None)
        self.is_timed |= by_program
        self.now += TICK
        return self.now

    def numbered(self, name: str) -> str:
        """The name with the number of times that it was asked for."""
        count = self._counts[name] = self._counts.get(name, 0) + 1
        return f"{name}{count}"

    def issue(self, event: PendingEvent) -> None:
        """Begin an event. It completes in the next pass at the earliest."""
        self._fresh.append(event)

    def take(self, decision: ScheduleDecision, text: str) -> None:
        """Record a decision."""
        self.taken.append((decision, text))
        self.note(decision, text)

    def happened(self, key: str, *, is_timer: bool = False) -> None:
        """Record that an event has completed, or a timer fires."""
        self.digest = hash((self.digest, key, self.since))
        self.last = key
        self.last_was_timer = is_timer
        self.since = 0

    def complete(self) -> None:
        """Make one pass: complete the events that are due. Raises RunAborted."""
        if self._fresh or self.pending or self.watches:
            due = self._due()
            for event in sorted(due, key=_DUE) if due[1:] else due:
                self.happened(event.key)
                event.action()
            if due:
                self.wake_at = self.now  # they may have begun others, or woken a thread
        else:
            self.wake_at = math.inf
        if self.ending is not None:
            raise RunAborted

    def _due(self) -> list[PendingEvent]:
        wake_at = min([watch() for watch in tuple(self.watches)]) if self.watches else math.inf
        fresh = self._fresh
        self._fresh = []
        now = self.now
        self.pending += filter(self._decide, fresh)
        due = list[PendingEvent]()
        left = list[PendingEvent]()
        ahead: dict[Hashable, float] = {}  # by lane, when the last event completed
        for event in self.pending:
            if self.cuts:
                event.due = max(event.due, 0, *(self.cuts.get(end, 0) for end in event.ends))
            before = ahead[lane] if (lane := event.lane or event) in ahead else 0
            if before == math.inf or (event.group is not None and event.group.held):
                ahead[lane] = math.inf
                left.append(event)
            elif event.due > now or event.turns:
                ahead[lane] = math.inf
                event.turns -= event.due <= now
                wake_at = min(wake_at, event.due)
                left.append(event)
            else:
                ahead[lane] = event.due = max(event.due, before)
                due.append(event)
        self.pending = left
        self.wake_at = wake_at
        return due

    def _decide(self, event: PendingEvent) -> bool:
        """Give a new event its time; False if it is lost."""
        event.due = self.now
        if self.fault_free:
            return True
        self.events += 1
        if (decision := self.chooser.event(event)) is not None:
            self.take(decision, event.text)
            event.due += decision.seconds
            event.turns = decision.turns
            return decision.kind != LOSS
        return not (event.is_datagram and any(self.cuts.get(e, 0) > self.now for e in event.ends))

    def advance(self, deadline: float) -> None:
        """Let time pass after a pass, until the next event or the deadline. Raises Deadlocked."""
        until = min(self.wake_at, deadline)
        if until > self.now + NEVER:
            raise Deadlocked
        if until > self.now:
            self.now = until + SLACK

    def end(self, ending: AbortReason) -> None:
        """Have the run end at the next pass. The first reason stays."""
        self.ending = self.ending or ending

    def escape(self, what: str) -> NoReturn:
        """End the run because the program does something that cannot be scheduled."""
        text = f"{what} ({caller()})"
        if module := module_being_imported():
            text += f" while it imports {module}; import that module before the run"
        self.end(AbortReason(AbortKind.ESCAPED, text, UNSCHEDULABLE))
        raise RunAborted
