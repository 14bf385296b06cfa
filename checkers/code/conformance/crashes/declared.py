"""Probes and crashes the hosts that an adapter has declared."""

from __future__ import annotations

import inspect
import sys
from collections import defaultdict
from collections.abc import Collection, Sequence
from contextlib import ExitStack, nullcontext
from types import FrameType
from typing import Any, NamedTuple

from quorate.harness.adapter import NondeterministicStep
from quorate.harness.event_loop.frames import program_frames, program_lines
from quorate.harness.event_loop.hosts import running_actor
from quorate.harness.event_loop.resources import Moment, Point
from quorate.harness.event_loop.schedule import CRASH
from quorate.harness.event_loop.scheduler import TaskGroup
from quorate.harness.event_loop.threaded.threads import ScheduledThread, current_group
from quorate.harness.history import CallerVariables
from quorate.harness.lockstep.crash_points import CrashPoints
from quorate.harness.user_errors import is_adapters_frame, is_foreign
from quorate.support.omissions import Omission

from ..probes.probes import (
    MOST_AWAITS,
    VISITS,
    StateChanges,
    StepMoment,
    StepProbe,
    UnsplitWaits,
    await_moment,
    can_overtake_job,
    is_programs_call,
    point_moment,
    profiling,
)
from ..probes.sections import Sections
from ..runner.cases import OverlapCase, OverlappingStep
from ..runner.scheduled import LoneStep
from ..runner.watching import CaseDriver

_NO_HOST = ""
_MOST_LINES = 300  # moments of a step in threads, where each line has one


class DeclaredHosts:
    """A `Victim` of the hosts with some names."""

    def __init__(self, driver: CaseDriver, names: Collection[str]) -> None:
        self._driver = driver
        self._loop = driver.loop
        self._points: CrashPoints = driver.points
        self._waiting = ExitStack()
        self._is_complete = True
        self._jobs_run = False
        self._names = sorted(names)
        self._dead: list[TaskGroup] = []
        self._lost = ""
        self.ways = 0
        self.has_unheard_reply = False
        self.doubts: list[Omission] = []

    def crash(self, lone: LoneStep) -> None:
        """See `Victim`. A caller outside the hosts first gets what they have already sent."""
        hosts = self._loop.hosts
        self._dead = [hosts.lives[name] for name in self._names if name in hosts.lives]
        self._jobs_run = lone.moments.is_within_turn
        for host in self._dead:
            hosts.freeze(host, jobs_run=self._jobs_run)
        if self._dead and self._may_hear_more(lone):
            self._waiting.enter_context(self._points.without_aftermath())
            self._is_complete = False
        else:
            self._complete(lone)

    def _may_hear_more(self, lone: LoneStep) -> bool:
        """True if the step's task waits outside the hosts. A thread's crash may have woken it."""
        call: Any = lone.task
        unwound = self._points.unwound
        if call is None or call.done() or lone.moments.is_holding or self._loop.threads.service:
            return False
        is_outside = not any(x in self._dead for x in (call.group, *self._loop.hosts.callers(call)))
        return is_outside and unwound is not call and not isinstance(unwound, ScheduledThread)

    def _complete(self, lone: LoneStep) -> None:
        hosts = self._loop.hosts
        self._waiting.close()
        self._is_complete = True
        for host in self._dead[:1]:
            lone.moments.give_held_to(host)
            threads = (x for x in self._loop.threads.alive.values() if x.task is lone.task)
            for actor in list[Any]((lone.task, *threads)) if lone.task else ():
                if not any(caller in self._dead for caller in hosts.callers(actor)):
                    actor.group = host  # Otherwise it dies once the other host has answered.
        for host in self._dead:
            self._lost += hosts.crash(host, jobs_run=self._jobs_run)

    async def settle(self, lone: LoneStep, seconds: float) -> None:
        """See `Victim`."""
        if not self._is_complete:
            await self._loop.idle()
            self._complete(lone)
        await self._loop.idle()
        limit = self._loop.scheduler.now + seconds
        while lone.moments.have_hosts_timers() and await self._driver.next_timer(limit):
            pass

    def lose(self, way: int) -> str:
        """See `Victim`."""
        if not self._points.keeps_power:
            self.ways = max((self._loop.hosts.lose_power(x, way) for x in self._dead), default=0)
        resources = self._loop.hosts.resources
        if any(resource.is_held_by(host) for resource in resources for host in self._dead):
            raise NondeterministicStep("an open transaction may be a peer's or a thread's")
        return self._lost


class _Actor(NamedTuple):
    """A task or a thread in a `host`, which has come there through calls by the `callers`."""

    host: str
    callers: frozenset[str] = frozenset()
    is_step: bool = False

    def works_for(self, hosts: frozenset[str]) -> bool:
        return self.host in hosts or not self.callers.isdisjoint(hosts)


class _Await(NamedTuple):
    """A moment with the tasks and threads that are at work, and the hosts that have run so far."""

    moment: StepMoment
    actors: tuple[_Actor, ...]
    have_run: frozenset[str]
    sender: str | None
    """The host that makes the round trip, if the moment lies at one."""

    def can_crash(self, hosts: frozenset[str]) -> bool:
        """True if the hosts are at work, or have run and the step is in no other host."""
        if self.sender is not None:
            return self.sender in hosts
        if any(actor.host in hosts for actor in self.actors):
            return True
        others = (actor for actor in self.actors if actor.host != _NO_HOST)
        if any(actor.is_step or actor.works_for(hosts) for actor in others):
            return False  # The beginning and the end of a call of another host are points.
        return not self.have_run.isdisjoint(hosts)

    def is_alone(self, hosts: frozenset[str]) -> bool:
        """True if no other host is at work."""
        return all(actor.host in (_NO_HOST, *hosts) for actor in self.actors)


class _Stretch(NamedTuple):
    """The names that an actor has changed, in the session's own code or in other code."""

    actor: _Actor
    is_session: bool
    changed: set[str]


class HostProber:
    """Probes a step in a session that has come to the state before it."""

    def __init__(self, driver: CaseDriver, step: OverlappingStep) -> None:
        self._driver = driver
        self._hosts = driver.loop.hosts
        self._servers = driver.loop.servers
        self._step = step
        self._lone = LoneStep(driver, step, self._at_await)
        self._changes = StateChanges(driver)
        self._sections = Sections(driver, self._lone.moments)
        self._awaits: list[_Await] = []
        self._points: list[tuple[StepMoment, str]] = []
        self._stretches: list[_Stretch] = []
        self._have_run: set[str] = set()
        self._has_unowned_work = False
        self._is_session = False
        self._position: tuple[object, ...] = ()
        self._current = _Stretch(_Actor(_NO_HOST), is_session=False, changed=set())

    async def for_fault(self, case: OverlapCase, then: Sequence[OverlappingStep]) -> StepProbe:
        """The moments at which the fault can strike."""
        driver = self._driver
        points: CrashPoints | None = driver.points
        watching = points.watching(self._at_point) if points else nullcontext()
        unsplit = UnsplitWaits(driver, self._lone)
        self._lone.moments.slows_jobs = case.has_slow_jobs
        with watching, profiling(driver, self._profile):
            await self._lone.run()
        self._end_stretch()
        ends = driver.loop.scheduler.now
        await driver.follow(self._step)
        too_many = points is not None and points.has_too_many
        hosts = frozenset(self._have_run - {_NO_HOST})
        if case.is_of_restart:
            hosts = hosts.intersection(self._hosts.crashed)
        caller = None if case.fault == CRASH else await self._caller(hosts)
        is_theirs = bool(hosts) or case.fault != CRASH
        if case.fault == CRASH and not case.is_of_restart:
            earlier = len(self._hosts.crashed)
            for step in then:
                await driver.step(*step)
            is_theirs = not hosts.isdisjoint(self._hosts.crashed[earlier:])
            hosts = frozenset(self._hosts.crashed[earlier:])
        awaits, others = self._moments(case, hosts)
        awaits = self._sections.marked(awaits)
        plain = [moment for moment in awaits if not moment.is_at_server]
        trips = [moment for moment in awaits if moment.is_at_server]
        most = _MOST_LINES if driver.loop.threads.service and not trips else MOST_AWAITS
        return StepProbe(
            moments=(*plain[:most], *trips[:MOST_AWAITS], *others),
            caller=caller or await self._caller(hosts),
            ends=ends,
            hosts=hosts,
            is_theirs=is_theirs,
            has_unowned_work=self._has_unowned_work,
            has_too_many_points=too_many or len(trips or plain) > most,
            has_unsplit_wait=unsplit.are_found,
            can_overtake_job=can_overtake_job(case, self._lone),
        )

    def _moments(
        self, case: OverlapCase, hosts: frozenset[str]
    ) -> tuple[list[StepMoment], list[StepMoment]]:
        """The moments at awaits, and those of resources."""
        if case.fault != CRASH:
            return _thinned([seen.moment for seen in self._awaits]), []
        awaits = [seen for seen in self._awaits if seen.can_crash(hosts)]
        if case.lanes[1:]:
            return _thinned([seen.moment for seen in awaits if seen.is_alone(hosts)]), []
        points = sorted(moment for moment, host in self._points if host in hosts)
        return _thinned([seen.moment for seen in awaits]), points

    async def _caller(self, hosts: frozenset[str]) -> CallerVariables:
        before: set[str] = set()
        inside: set[str] = set()
        after: set[str] = set()
        stored: set[str] = set()
        has_entered = False
        for actor, is_session, changed in self._stretches:
            has_entered |= actor.works_for(hosts)
            if not has_entered:
                before |= changed
            elif actor.is_step and not actor.works_for(hosts):
                after |= changed
            else:
                inside |= changed
                stored |= set() if is_session else changed
        variables = self._changes.variables
        return CallerVariables(
            before=await variables(before - inside),
            after=await variables(after - inside),
            recorded=await variables((before | inside | after) - stored),
        )

    # -- while the step runs -----------------------------------------------------------------------

    def _actor(self, running: Any, host: TaskGroup | None) -> _Actor:
        task = getattr(running, "task", running)  # A thread may call the session for a task.
        callers = frozenset(caller.name for caller in self._hosts.callers(running))
        is_step = task is not None and task is self._lone.task
        return _Actor(host.name if host else _NO_HOST, callers, is_step)

    def _at_await(self, at: Moment) -> None:
        last = self._awaits[-1].moment if self._awaits else None
        moments = self._lone.moments
        working = moments.working()
        actors = tuple(self._actor(running, running.group) for running in working)
        moment = await_moment(self._lone, at, last)
        self._sections.note(at)
        sender = moments.stop and self._actor(moments.stop.user, moments.stop.host).host
        self._awaits.append(_Await(moment, actors, frozenset(self._have_run), sender))
        for actor, stack in zip(actors, moments.stacks(), strict=True):
            frames = (frame for frame, _ in program_lines(stack))
            if actor.host == _NO_HOST and not all(map(is_adapters_frame, frames)):
                self._has_unowned_work = True

    def _at_point(self, moment: Moment, host: TaskGroup, point: Point) -> None:
        if host.is_called:
            self._points.append((point_moment(moment, point), host.name))
        elif not all(map(is_adapters_frame, program_frames(sys._getframe()))):
            self._has_unowned_work = True

    def _profile(self, frame: FrameType, event: str, function: object) -> None:
        """End a stretch whenever another actor, another host or the session's code begins."""
        self._sections.profile(frame, event, function)
        if event not in ("call", "return"):
            return
        if self._servers.is_used and not is_programs_call(frame):
            return
        if is_foreign(frame.f_code.co_filename):
            self._is_session = self._is_sessions(frame if event == "call" else frame.f_back)
        running = running_actor()
        host = current_group()
        position = running, host, self._is_session
        if position != self._position:
            self._end_stretch()
            self._position = position
            self._current = _Stretch(self._actor(running, host), self._is_session, set())
            self._have_run.add(self._current.actor.host)

    def _is_sessions(self, frame: FrameType | None) -> bool:
        """True for a plain function of the session. A coroutine of it may be a disk."""
        while frame is not None and not is_foreign(frame.f_code.co_filename):
            frame = frame.f_back
        if frame is None or frame.f_code.co_flags & inspect.CO_COROUTINE:
            return False
        return frame.f_locals.get("self") is self._driver.glue

    def _end_stretch(self) -> None:
        self._stretches.append(self._current._replace(changed=self._changes.since_last()))


def _thinned(moments: Sequence[StepMoment]) -> list[StepMoment]:
    """The moments without the middle rounds of long loops."""
    visits = defaultdict[tuple[str, ...], list[StepMoment]](list)
    for moment in moments:
        visits[moment.awaits].append(moment)
    kept = {moment for some in visits.values() for moment in (*some[:VISITS], *some[-VISITS:])}
    return [moment for moment in moments if moment in kept]
