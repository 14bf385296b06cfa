"""A probe runs a step by itself, to find its moments and the variables of its caller."""

from __future__ import annotations

import sys
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from copy import copy
from dataclasses import dataclass, field
from itertools import pairwise
from types import FrameType
from typing import NamedTuple

from quorate.harness.event_loop.frames import innermost_line, is_database_frame, program_lines
from quorate.harness.event_loop.moments import COMMITTED, REQUESTS
from quorate.harness.event_loop.resources import Moment, Point, PointKind
from quorate.harness.event_loop.servers.connections import SERVERS
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.event_loop.threaded import threads
from quorate.harness.event_loop.threaded.tracing import restore_profile, unprofiled
from quorate.harness.history import CallerVariables
from quorate.harness.lockstep.sections import projected
from quorate.harness.user_errors import is_own
from quorate.traces.partial_states import Named

from ..runner.cases import Footprint, OverlapCase
from ..runner.scheduled import LoneStep
from .power_loss import OwnedFiles

VISITS = 4
"""The first and the last moments at one await, as of a loop, that are tried."""
MOST_AWAITS = 60
CONTAINERS = dict, list, tuple, set, frozenset, deque


class StepMoment(NamedTuple):
    """A moment of a step, with the lines at which its tasks wait.

    It `is_repeat` if only a timer has fired since the last. `callees` are the classes of the other
    objects that an inferred node is waiting in. For `is_shown`, see `OverlapCase`. A moment
    `is_at_commit` if it lies right before or after a commit to a real server.
    """

    at: Moment
    awaits: tuple[str, ...] = ()
    is_answered: bool = False
    is_repeat: bool = False
    callees: frozenset[str] = frozenset()
    is_shown: bool = True
    is_at_commit: bool = False
    is_gap: bool = True
    """False if the step has no work left, or has not yet begun any."""
    since: Footprint = None
    """The footprint of the step since the moment before."""

    @property
    def is_at_server(self) -> bool:
        """True if it lies at a round trip."""
        return self.at.resource in (REQUESTS, COMMITTED, SERVERS)


@dataclass(frozen=True)
class InferredNode:
    """The guess for an adapter without hosts: the `classes` of the node's objects, and its files.

    It `is_holder` if it was chosen only for holding an object that the recovery replaces. It
    `skips_points` if some points of the step seem to be another's. `unsplit` has the functions that
    write twice without a crash between: see `writes`.
    """

    classes: frozenset[str] = frozenset()
    files: OwnedFiles = field(default_factory=OwnedFiles)
    unsplit: tuple[str, ...] = ()
    is_holder: bool = False
    skips_points: bool = False


@dataclass(frozen=True)
class StepProbe:
    """The moments at which a fault can strike a step, which is over at the virtual time `ends`.

    A crash strikes the declared `hosts`, or else the `inferred` node, and only if the step
    `is_theirs`. It `has_unowned_work` if it waits or writes in code that belongs to no host.
    For `has_unsplit_wait`, see `UnsplitWaits`.
    """

    moments: tuple[StepMoment, ...] = ()
    caller: CallerVariables = field(default_factory=CallerVariables)
    ends: float = 0.0
    hosts: frozenset[str] = frozenset()
    inferred: InferredNode | None = None
    is_theirs: bool = True
    has_unowned_work: bool = False
    has_too_many_points: bool = False
    has_unsplit_wait: bool = False
    can_overtake_job: bool = False


def can_overtake_job(case: OverlapCase, lone: LoneStep) -> bool:
    """True if the step itself, or a second one, can act while a job of a pool is unfinished."""
    return lone.moments.has_jobs if case.lanes[1:] else lone.moments.has_work_beside_jobs


def await_moment(lone: LoneStep, at: Moment, last: StepMoment | None) -> StepMoment:
    """Describe the moment at which a step stands, given the `last` one that was kept."""
    stacks = lone.moments.stacks()
    if lone.is_on_server:
        stacks = [program_lines(stack) or stack[-1:] for stack in stacks]
    awaits = tuple(innermost_line(x[: depth + 1]) for x in stacks for depth in range(len(x)))
    if (stop := lone.moments.stop) is not None:
        is_commit = stop.point.kind is PointKind.COMMIT
        return StepMoment(at, (*awaits, stop.point.text), lone.is_answered, is_at_commit=is_commit)
    is_same = last is not None and (last.at, last.awaits) == (Moment(number=at.number - 1), awaits)
    is_repeat = is_same and lone.has_timer_fired and not lone.moments.has_run
    return StepMoment(at, awaits, lone.is_answered, is_repeat)


def point_moment(at: Moment, point: Point) -> StepMoment:
    """Describe the moment at which a resource announces a point."""
    return StepMoment(at, is_at_commit=at.resource == SERVERS and point.kind is PointKind.COMMIT)


def with_commits(moments: Sequence[StepMoment]) -> list[StepMoment]:
    """Also mark the requests that have turned out to commit."""
    trips = [moment for moment in moments if moment.is_at_server]
    committing = {request.at for request, following in pairwise(trips) if following.is_at_commit}
    return [x._replace(is_at_commit=True) if x.at in committing else x for x in moments]


class StateChanges:
    """Finds the variables that change between two looks, within a turn of the loop.

    If `project` has to wait, the session's own attributes stand in for the state. They also do
    during a transaction on a server. Its changes are later added to the set of the first such look.
    """

    def __init__(self, driver: SessionDriver) -> None:
        self._driver = driver
        self._session = driver.session
        self._shown = projected(self._session)
        self.can_project = bool(self._shown)
        self._has_stand_ins = not self.can_project or driver.loop.servers.is_used
        self._first = self._own = self._attributes()
        self._unseen: set[str] | None = None

    def _attributes(self) -> Named:
        """Their names begin with a dot, unlike those of variables."""
        own = getattr(self._driver.glue, "__dict__", {}).items() if self._has_stand_ins else ()
        return {f".{name}": copy(x) if isinstance(x, CONTAINERS) else x for name, x in own}

    def since_last(self) -> set[str]:
        """The names that have changed. `variables` translates them."""
        shown = projected(self._session) if self.can_project else {}
        variables = _changed(self._shown, shown)
        self._shown = shown or self._shown
        if not self._has_stand_ins:
            return variables
        last = self._own
        self._own = self._attributes()
        if shown and self._unseen is None:
            return variables
        attributes = _changed(last, self._own)
        if self._unseen is None:
            self._unseen = attributes
        elif shown:
            self._unseen |= variables
            self._unseen = None
        return attributes

    async def variables(self, names: set[str]) -> frozenset[str]:
        """The variables behind some names: those that change with the attributes."""
        plain = frozenset(name for name in names if not name.startswith("."))
        if self.can_project and plain == names:
            return plain
        own = getattr(self._driver.glue, "__dict__", {})
        now = dict(own)
        shown = other = await self._driver.shown()
        own.update({name[1:]: self._first[name] for name in names & self._first.keys()})
        with suppress(Exception):
            other = await self._driver.shown()
        own.update(now)
        return plain | _changed(other, shown)


def _changed(before: Named, after: Named) -> set[str]:
    return {name for name, value in after.items() if value != before.get(name)}


class UnsplitWaits:
    """Notices if a step changes the state, waits, and changes it again, with no moment between."""

    def __init__(self, driver: SessionDriver, lone: LoneStep) -> None:
        self._changes = StateChanges(driver)
        self._changed_after: int | None = None
        self.are_found = False
        if not lone.is_on_server:  # There, each write has its moments, and looks are costly.
            lone.moments.after_work = self._look

    def _look(self, moment: int) -> None:
        with unprofiled():
            changed = self._changes.since_last()
        if changed:
            self.are_found |= self._changed_after == moment
            self._changed_after = moment


def is_programs_call(frame: FrameType) -> bool:
    """True for a frame of the program, or one that it has called, but not to reach a database.

    Only there can the state of code on a real server be read safely, and at a bearable cost.
    """
    if is_own(frame.f_code.co_filename):
        return True
    caller = frame.f_back
    return caller is not None and is_own(caller.f_code.co_filename) and not is_database_frame(frame)


@contextmanager
def profiling(
    driver: SessionDriver, profile: Callable[[FrameType, str, object], None]
) -> Iterator[None]:
    """Set the profile function of the loop's thread, and of a threaded service."""
    outer = sys.getprofile()
    service = driver.loop.threads.service or threads.ThreadedService(driver.loop)
    scheduled = driver.loop.threads

    def of_loop(frame: FrameType, event: str, value: object) -> None:
        if scheduled.running is None:  # Otherwise a signal's handler may run beside that thread.
            profile(frame, event, value)

    service.profile = profile
    sys.setprofile(of_loop)
    try:
        yield
    finally:
        service.profile = None
        restore_profile(outer)
