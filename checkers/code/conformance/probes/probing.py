"""Infers the node of an adapter that declares no hosts, by running a step and watching its calls.

The node's objects are taken to be those that the session lets go of when the node crashes and
restarts, or else those that it calls then. A step that calls none of them may call a handler that
is made for its request, or the object that holds a replaced part: that is then the node.
"""

from __future__ import annotations

import asyncio
import gc
import inspect
import sys
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache
from itertools import filterfalse
from types import CodeType, FrameType
from typing import Any, NamedTuple, cast

from quorate.harness.adapter import StepRefused
from quorate.harness.event_loop.frames import is_database_frame
from quorate.harness.event_loop.hosts import running_actor
from quorate.harness.event_loop.resources import Moment, Point
from quorate.harness.event_loop.schedule import CRASH
from quorate.harness.event_loop.sessions import LATE, SessionDriver
from quorate.harness.event_loop.threaded import threads
from quorate.harness.event_loop.threaded.tracing import unprofiled
from quorate.harness.history import CallerVariables
from quorate.harness.lockstep.sections import projected
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.outside import note_omission
from quorate.harness.servers.protocols import is_database_library
from quorate.harness.user_errors import is_adapters_module, is_foreign, is_own
from quorate.language.base.sources import module_file
from quorate.language.ir.nodes import Kind
from quorate.support.omissions import Variant
from quorate.traces.differences import state_differences
from quorate.traces.formatting import show
from quorate.traces.participants.events import SYSTEM

from ..runner.cases import OverlapCase, OverlappingStep
from ..runner.scheduled import LoneStep
from ..runner.watching import CaseDriver
from .power_loss import FileUse, OwnedFiles
from .probes import (
    CONTAINERS,
    MOST_AWAITS,
    VISITS,
    InferredNode,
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
from .sections import Sections
from .writes import Invocation, WriteMoment, of_the_node

_DEPTH = 4  # objects between a session and its nodes


class _Node(NamedTuple):
    """The `id` of the node's objects, of those that stay `alive`, and all that the session held."""

    objects: set[int]
    alive: set[int]
    known: dict[int, tuple[int, object]]
    is_holder: bool = False


@dataclass
class StepProber:
    """Probes a step in a session that has come to the state before it.

    If it is a restart, `restored` are the variables that both it and the crash change.
    """

    driver: CaseDriver
    step: OverlappingStep
    restored: Collection[str] = ()
    _moments: list[StepMoment] = field(default_factory=list)
    _waiting: list[list[list[object]]] = field(default_factory=list)
    _servers: list[list[list[object]]] = field(default_factory=list)
    _holdings: list[dict[int, tuple[int, object]]] = field(default_factory=list)
    _writes: list[WriteMoment] = field(default_factory=list)
    _trips: list[tuple[StepMoment, list[object]]] = field(default_factory=list)
    """The round trips of code that blocks the loop, each with the objects that make it."""
    _frames: list[FrameType] = field(default_factory=list)
    _latest: int = 0
    _keeps_last: bool = False
    _has_skipped: bool = False
    _sections: Sections | None = None

    def __post_init__(self) -> None:
        self._lone = LoneStep(self.driver, self.step, self._note)

    @unprofiled()
    def _note(self, at: Moment) -> None:
        self._latest += 1
        if self._sections is not None:
            self._sections.note(at)
        moments = self._lone.moments
        moment = await_moment(self._lone, at, self._moments[-1] if self._moments else None)
        is_over = moment.is_answered and not moments.has_work(LATE, besides=[self._lone.task])
        moment = moment._replace(is_gap=bool(moment.awaits) or (moment.is_answered and not is_over))
        if self._makes_room(moment):
            self._moments.append(moment)
            stacks = moments.stacks()
            session = self.driver.session
            self._waiting.append([_owners((f for f, _ in stack), session) for stack in stacks])
            tasks = zip(moments.working(), self._waiting[-1], strict=True)
            self._servers.append(
                [stack for task, stack in tasks if stack and moments.is_serving(task)]
            )
            if self.step.label.kind in BY_ENVIRONMENT:
                self._holdings.append(_held_by(session))
                shown = projected(session)
                is_shown = any(
                    name in shown and not state_differences({name: self.step.after[name]}, shown)
                    for name in self.restored
                )
                self._moments[-1] = self._moments[-1]._replace(is_shown=is_shown)

    def _note_write(self, at: Moment, point: Point) -> None:
        loop = self.driver.loop
        session = self.driver.session
        frames = [frame for frame, _ in loop.files.awaiting()] + _callers(sys._getframe())
        frames = [frame for frame in frames if is_foreign(frame.f_code.co_filename)]
        if (moment := point_moment(at, point)).is_at_server:
            self._trips.append((moment, _owners(frames, session)))
            return
        self._frames += frames
        calls = [(Invocation.of(frame), x) for frame in frames for x in _owners([frame], session)]
        others = (Invocation.of(x) for x in frames if x.f_locals.get("self") is not session)
        turn = 0 if loop.threads.service else self._latest
        self._writes.append(WriteMoment(at, calls, next(others, None), turn))

    def _writers(self) -> set[int]:
        """Those of the session's objects whose calls have led to writes."""
        called = {id(owner) for write in self._writes for _, owner in write.calls}
        if not called:
            return called
        return {*_held_by(self.driver.session, lambda candidate: id(candidate) in called)}

    def _before_writes(
        self, mine: set[int], parts: set[int], classes: Collection[type] = ()
    ) -> tuple[list[StepMoment], tuple[str, ...]]:
        """The moments before the node's writes, and the calls with none between two of theirs."""

        def callees(write: WriteMoment) -> set[type]:
            return set(map(type, _below([owner for _, owner in write.calls], mine)))

        own = (write for write in self._writes if callees(write).isdisjoint(classes))
        found, unsplit = of_the_node(own, mine, lambda candidate: id(candidate) in parts)
        moments = (StepMoment(x.at, callees=_names(callees(x))) for x in found)
        return sorted(moments), unsplit

    def _makes_room(self, new: StepMoment) -> bool:
        """True if a moment is kept. Faults strike the last rounds of a loop, and the first."""
        visits = [at for at, moment in enumerate(self._moments) if moment.awaits == new.awaits]
        if self._keeps_last and len(visits) == 2 * VISITS:
            at = visits[VISITS]
            del self._moments[at], self._waiting[at], self._servers[at], self._holdings[at : at + 1]
        alike = sum(moment.is_at_server == new.is_at_server for moment in self._moments)
        self._has_skipped |= alike >= MOST_AWAITS and new.is_at_server == self._lone.is_on_server
        return alike < MOST_AWAITS and (self._keeps_last or len(visits) < VISITS)

    async def for_overlap(self) -> list[StepMoment]:
        """The moments at which another step can begin: not while it would reach a dead node."""
        if self.step.label.kind not in BY_ENVIRONMENT:
            sections = self._sections = Sections(self.driver, self._lone.moments)
            with sections.with_reads(self.driver):
                await self._lone.run()
            if self._lone.moments.has_blocked_loop:
                note_omission(Variant.BLOCKING_REQUEST.of(self.step.label.action))
            return sections.marked(self._moments)
        before = _held_by(self.driver.session)
        await self._lone.run()
        gone = _let_go(before, _held_by(self.driver.session))
        moments = zip(self._moments, self._holdings, strict=True)
        fresh = [moment for moment, held in moments if gone <= _let_go(before, held)]
        return fresh if gone or self.step.label.kind is Kind.RESTART else []

    async def for_fault(self, case: OverlapCase, then: list[OverlappingStep]) -> StepProbe:
        """The moments at which the fault can strike."""
        driver = self.driver
        own = _CallWatcher(driver)
        self._keeps_last = True
        waits = UnsplitWaits(driver, self._lone)
        self._lone.moments.slows_jobs = case.has_slow_jobs
        with own.watching(lambda: self._lone.task), FileUse(driver, self._note_write) as step_use:
            await self._lone.run()
        self._frames.clear()  # Their variables may hold locks, as a cursor does.
        ends = driver.loop.scheduler.now
        await driver.follow(self.step)
        writers = self._writers()
        too_many = self._has_skipped or (driver.points is not None and driver.points.has_too_many)
        if case.is_of_restart:
            within, files = step_use.of_node(step_use)
            commits, unsplit = self._before_writes(set(own.ran), own.made)
            moments = [*self._moments, *map(StepMoment, within), *commits]
            moments += (moment for moment, owners in self._trips if owners)
            inferred = InferredNode(files=files, unsplit=unsplit)
            return StepProbe(tuple(moments), inferred=inferred, has_too_many_points=too_many)
        recovery_use = FileUse(driver)
        node = _Node(set(own.ran), set(), {})
        if case.fault == CRASH:
            with recovery_use:
                node = await self._node(case, then, own)
            if not node.objects:
                return self._without_node(case, own, node, step_use)
        mine = node.objects
        classes = {type(own.ran[key]) for key in mine} - {CodeType}
        if self._lone.is_on_server:  # A framework's objects are neither nodes nor peers.
            classes = set(filter(_is_own_class, classes))
        moments, has_called_peer = self._own_awaits(node, classes)
        has_peers = any(type(x) in classes and key not in mine for key, x in own.ran.items())
        others_ran = own.ran.keys() - mine
        survivors = bool(_held_by(driver.session, lambda x: id(x) in others_ran))
        within, files = step_use.of_node(recovery_use, has_peers=has_peers, has_survivors=survivors)
        parts = (writers | own.made) - self._writers()
        commits, unsplit = self._before_writes(mine, parts, classes)
        if not case.lanes[1:]:
            moments += *map(StepMoment, within), *commits, *self._own_trips(node, classes)
        skips_points = has_called_peer or len(within) < step_use.operations
        before, after = await own.outside(mine)
        return StepProbe(
            moments=tuple(moments),
            caller=CallerVariables(before, after, await own.recorded(mine)),
            ends=ends,
            inferred=InferredNode(_names(classes), files, unsplit, node.is_holder, skips_points),
            has_too_many_points=too_many,
            has_unsplit_wait=waits.are_found,
            can_overtake_job=can_overtake_job(case, self._lone),
        )

    async def _node(
        self, case: OverlapCase, then: list[OverlappingStep], own: _CallWatcher
    ) -> _Node:
        """Take the recovery, and guess from it which of the objects that have run are the node."""
        session = self.driver.session
        recovery = _CallWatcher(self.driver)
        before = _held_by(session)
        parts = {key: _parts_of(own.ran[key]) for key in own.ran.keys() & before.keys()}
        with recovery.watching(lambda: None):
            for step in then:
                await self.driver.step(*step)
        gone = _let_go(before, _held_by(session))
        mine = set(own.ran)
        mine &= gone or (recovery.called or mine if _is_named(case) else set())
        if not mine and case.is_of_crashing_node:  # a handler that is made for each request
            mine = own.called - before.keys()
        holders = set()
        if not mine and _is_named(case):  # The node itself, and not the session, renews a part.
            inner = {key for key in gone if before[key][0] > 0}
            holders = {key for key, held in parts.items() if held & inner}
        alive = before.keys() - gone - holders if gone else set()
        if senders := self._senders():
            is_survivors = not alive.isdisjoint(own.called & senders)
            if not (mine or holders or is_survivors) and _is_named(case):
                mine = set(own.ran)  # Such code needs no objects that a restart replaces.
            # An object that merely leads to the server is no service of its own.
            kept = before.keys() - gone - holders - senders
            alive = {key for key in kept if _is_own_class(type(before[key][1]))}
            mine = mine - alive or mine
        return _Node(mine or holders, alive, before, is_holder=bool(holders))

    def _senders(self) -> set[int]:
        """The objects whose calls have led to round trips, but for those of the adapter."""
        stacks = [owners for _, owners in self._trips]
        for moment, waiting in zip(self._moments, self._waiting, strict=True):
            stacks += waiting if moment.is_at_server else ()
        return {id(x) for stack in stacks for x in stack if not _is_adapters(type(x).__module__)}

    def _without_node(
        self, case: OverlapCase, own: _CallWatcher, node: _Node, use: FileUse
    ) -> StepProbe:
        """The probe of a step that calls no object of the node. The session may do the work."""
        has_points = (
            any(x.awaits for x in self._moments) or self._writes or self._trips or use.operations
        )
        is_sessions = not own.ran.keys() & node.known.keys()
        unsplit = self._before_writes(set(), own.made)[1]
        return StepProbe(
            inferred=InferredNode(files=OwnedFiles(leaves_open=use.leaves_open), unsplit=unsplit),
            is_theirs=_is_named(case) and is_sessions,
            has_unowned_work=_is_named(case) and bool(has_points),
        )

    def _own_awaits(self, node: _Node, classes: set[type]) -> tuple[list[StepMoment], bool]:
        """The moments at which only the node waits, and True if it has waited in a peer."""
        mine = node.objects
        moments = []
        has_called_peer = False
        every = zip(self._moments, self._waiting, self._servers, strict=True)
        for moment, stacks, servers in every:
            called = [x for stack in stacks for x in _below(stack, mine)]
            callees = set(map(type, called))
            # A peer lives on, and so does a service with a task of its own: neither may be killed.
            others = (stack[0] for stack in servers if mine.isdisjoint(map(id, stack)))
            is_others = any(id(x) in node.alive or type(x) in classes for x in others)
            if self.driver.loop.threads.service:  # A call of a survivor is one operation.
                is_others |= any(id(x) in node.alive for x in called)
            if self._lone.is_on_server and moment.awaits:
                is_others |= not any(stacks)  # The adapter uses the server itself.
            has_called_peer |= bool(callees & classes)
            if not callees & classes and not is_others:
                moments.append(moment._replace(callees=_names(callees)))
        return moments, has_called_peer

    def _own_trips(self, node: _Node, classes: set[type]) -> Iterator[StepMoment]:
        """The round trips that the node makes without waiting, and not a peer or a survivor."""
        for moment, owners in self._trips:
            called = list(_below(owners, node.objects))
            callees = set(map(type, called))
            if owners and not callees & classes and node.alive.isdisjoint(map(id, called)):
                yield moment._replace(callees=_names(callees))


async def awaits_of(driver: SessionDriver, step: OverlappingStep) -> frozenset[Hashable]:
    """Take a step, and return the places at which it has waited."""
    found: set[Hashable] = set()

    def note(_: Moment) -> None:
        if lone.is_on_server:
            found.add(lone.moments.stop and lone.moments.stop.point.text)
            return
        found.update(tuple((f.f_code.co_name, at) for f, at in x) for x in lone.moments.stacks())

    await (lone := LoneStep(driver, step, note)).run()
    return frozenset(found)


async def is_gated(
    restart: OverlappingStep, step: OverlappingStep, moment: Moment, driver: CaseDriver
) -> bool:
    """True if a step is refused or delayed at a moment of a restart, or without one before it.

    That shows that somebody decides when the node serves. So does a restart that has returned.
    """
    reached = asyncio.Event()
    driver.monitor.is_real = False

    def hold(at: Moment) -> None:
        if at == moment:
            lone.moments.end()
            lone.moments.hold()
            reached.set()

    lone = LoneStep(driver, restart, hold)
    if moment:
        running = driver.spawn(lone.run(), "the restart")
        running.add_done_callback(lambda _: reached.set())
        await reached.wait()
        if running.done() or (lone.task is not None and lone.task.done()):
            return not running.done()
        running.cancel()
    try:
        await driver.step(*step, expected=step.before)
    except StepRefused:
        return True
    except Exception:  # noqa: BLE001 - whatever a node raises that is not there yet
        return False
    finally:
        if moment:
            lone.moments.kill()
    return False


def _is_named(case: OverlapCase) -> bool:
    """True if the labels say that the step is one of the node that crashes."""
    step = case.lanes[0][0]
    node = case.node(case.then[0])
    return node in (SYSTEM, case.node(step), *(show(value) for _, value in step.parameters))


def _below(stack: list[object], mine: set[int]) -> Iterator[object]:
    first = next((at for at, owner in enumerate(stack) if id(owner) in mine), len(stack))
    return (owner for owner in stack[first:] if id(owner) not in mine)


def _names(classes: Iterable[type]) -> frozenset[str]:
    return frozenset(f"{cls.__module__}.{cls.__qualname__}" for cls in classes)


class _Position(NamedTuple):
    """The objects that `apply` is `within` while it runs, outermost first.

    It `is_session` if the session's own code runs, but for a coroutine that the code awaits: that
    may be a disk.
    """

    within: tuple[int, ...] | None = None
    is_session: bool = False


class _CallWatcher:
    """A profile function. It notes the objects whose methods run, and what changes meanwhile."""

    def __init__(self, driver: SessionDriver) -> None:
        self._driver = driver
        self._session = driver.session
        self.ran: dict[int, object] = {}
        self.called: set[int] = set()
        """The objects with coroutines that the session calls itself."""
        self.made: set[int] = set()
        self._stretches: list[tuple[_Position, set[str]]] = []
        self._position = _Position()
        self._changes = StateChanges(driver)

    @contextmanager
    def watching(self, task: Callable[[], object]) -> Iterator[None]:
        """Watch all tasks. The state is read whenever `task` enters or leaves an object."""
        servers = self._driver.loop.servers
        held = _held_by(self._session) if servers.is_used else {}

        def profile(frame: FrameType, event: str, _: object) -> None:
            if servers.is_used and not (event in ("call", "return") and is_programs_call(frame)):
                return
            if event == "call" and frame.f_code.co_name == "__init__":
                self.made.add(id(frame.f_locals.get("self")))
            if event in ("call", "return") and is_foreign(frame.f_code.co_filename):
                frames = _callers(frame if event == "call" else frame.f_back)
                owners = _owners(frames, self._session)
                self.ran.update((id(owner), owner) for owner in owners)
                self.called.update(id(owner) for owner in owners[:1] if _can_be_node(owner))
                thread = threads.local.thread
                running = running_actor() if thread is None else thread.task or thread
                is_applying = bool(frames) and running is task()
                within = tuple(dict.fromkeys(map(id, owners))) if is_applying else None
                if servers.is_used and within:  # Each look costs round trips.
                    within = tuple(key for key in within if key == within[0] or key in held)
                is_session = any(
                    frame.f_locals.get("self") is self._session
                    and not (owners and frame.f_code.co_flags & inspect.CO_COROUTINE)
                    for frame in frames[-1:]
                )
                self._enter(_Position(within, is_session))

        self._changes.since_last()
        with profiling(self._driver, profile):
            yield
        self._enter(_Position(() if self._stretches else None))

    def _enter(self, position: _Position) -> None:
        if position != self._position:
            self._stretches.append((self._position, self._changes.since_last()))
            self._position = position

    async def outside(self, mine: set[int]) -> tuple[frozenset[str], frozenset[str]]:
        """The variables that changed only before these objects were called, and only after."""
        before = set[str]()
        inside = set[str]()
        after = set[str]()
        has_entered = False
        calls = [
            at
            for at, (stretch, _) in enumerate(self._stretches)
            if mine & {*(stretch.within or ())}
        ]
        first_call = next(iter(calls), 0)
        for at, ((within, _), changed) in enumerate(self._stretches):
            if at < first_call and not changed:  # such as the turn of a thread that polls
                continue
            is_inside = bool(at) if within is None else at in calls
            has_entered |= is_inside
            if is_inside:
                inside.update(changed)
            elif has_entered:
                after.update(changed)
            else:
                before.update(changed)
        if not (inside if self._changes.can_project else has_entered):
            if not calls:  # the session does the work itself
                return frozenset(), frozenset()
            # Either others do the node's work, or there is none, as for a repeated request.
            inside = set().union(
                *(names for stretch, names in self._stretches if not stretch.is_session)
            )
        variables = self._changes.variables
        return await variables(before - inside), await variables(after - inside)

    async def recorded(self, mine: set[int]) -> frozenset[str]:
        """The variables that only the session changes, or a client: an object outside the node."""
        theirs = set[str]()
        others = set[str]()
        for (within, is_session), changed in self._stretches:
            is_object = bool(within) and not isinstance(self.ran[(within or ())[0]], CodeType)
            is_client = is_object and mine.isdisjoint(within or ())
            (theirs if is_session or is_client else others).update(changed)
        return await self._changes.variables(theirs - others)


def _callers(frame: FrameType | None) -> list[FrameType]:
    """The program's frames in the callback of the loop that runs, outermost first."""
    found = []
    while frame is not None and frame.f_code.co_name != "_run_once":
        found += [frame] if is_foreign(frame.f_code.co_filename) else []
        frame = frame.f_back
    return found[::-1]


def _owners(frames: Iterable[FrameType], session: object) -> list[object]:
    """The objects of methods, and the code of other coroutines. The session is left out.

    Code on a real server needs no objects, so its plain functions count too. Its drivers do not.
    """
    found = []
    is_on_server = threads.local.threads.scheduler.loop.servers.is_used
    for frame in filterfalse(is_database_frame, frames) if is_on_server else frames:
        code = frame.f_code
        first = frame.f_locals.get(code.co_varnames[0]) if code.co_argcount else None
        is_coroutine = code.co_flags & inspect.CO_COROUTINE
        if code.co_varnames[:1] == ("self",) or (is_coroutine and _is_programs(type(first))):
            found.append(first)
        elif (
            is_coroutine and not code.co_qualname.startswith(f"{type(session).__qualname__}.")
        ) or (
            is_on_server
            and is_own(code.co_filename)
            and not _is_adapters(frame.f_globals.get("__name__"))
        ):
            found.append(code)
    return [names for names in found if names is not session]


@cache
def _is_adapters(module: str) -> bool:
    return module in sys.modules and is_adapters_module(vars(sys.modules[module]))


def _is_own_class(kind: type) -> bool:
    return is_own(module_file(kind.__module__))


def _is_programs(kind: type) -> bool:
    return is_foreign(module_file(kind.__module__))


def _can_be_node(candidate: object) -> bool:
    """True for an object with coroutines. With threads or a server, public methods do."""
    scheduled = threads.local.threads
    plain = scheduled.service is not None or scheduled.scheduler.loop.servers.is_used
    return _has_methods(cast(Any, type(candidate)), plain=plain)


@cache
def _has_methods(kind: Any, *, plain: bool) -> bool:
    members = (member for base in kind.__mro__ for member in vars(base).items())
    return _is_programs(kind) and any(
        inspect.iscoroutinefunction(member)
        or (plain and inspect.isfunction(member) and name[0] != "_")
        for name, member in members
    )


def _held_by(
    session: object, is_wanted: Callable[[object], bool] = _can_be_node
) -> dict[int, tuple[int, object]]:
    """Some of the objects that a session refers to, each with its distance."""
    found: dict[int, tuple[int, object]] = {}
    level = [session]
    seen = {id(session)}
    for depth in range(_DEPTH):
        parts = gc.get_referents(*level)
        level = []
        while parts:
            if id(part := parts.pop()) not in seen:
                seen.add(id(part))
                if isinstance(part, CONTAINERS):
                    parts += gc.get_referents(part)
                elif _is_programs(type(part)) and not isinstance(part, type):
                    level += [] if is_database_library(type(part).__module__) else [part]
        found |= {id(candidate): (depth, candidate) for candidate in level if is_wanted(candidate)}
    return found


def _parts_of(owner: object) -> set[int]:
    return {key for key, (depth, _) in _held_by(owner).items() if not depth}


def _let_go(before: dict[int, tuple[int, Any]], after: dict[int, tuple[int, Any]]) -> set[int]:
    """The objects that are gone, or to which only others still refer."""
    return {key for key, (far, _) in before.items() if key not in after or after[key][0] > far}
