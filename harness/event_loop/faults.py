"""Faults on the event loop: cancellations, resets, partitions, and hosts that die.

In a partition, streams stall and datagrams are lost. It cuts off an async host, or a listening
address if the run has no such host.
"""

from __future__ import annotations

import asyncio
import gc
from collections.abc import Callable, Coroutine
from contextvars import Context, copy_context
from dataclasses import replace
from functools import partial
from types import CoroutineType, FunctionType
from typing import Any

from quorate.support.annotations import signature_of

from .frames import await_stack, innermost_line, is_own
from .machines import Machines
from .plain_hosts import as_host, named
from .schedule import CANCEL, CRASH, DEATHS, KILL, PARTITION, RESET, ScheduleDecision
from .scheduler import TASK_GROUP, HostDied, TaskGroup
from .sockets import SimulatedNetwork
from .threaded.threads import current_group, local

Call = Callable[[], Coroutine[Any, Any, Any]]


class FaultTargets:
    """The possible targets of a run's faults. A host is a task of a named function, with all
    that it starts.

    An async function must be started as a task, as in `create_task(serve(folder))`, on a loop of
    the main thread. For a server with its own thread, name the plain function that calls
    `asyncio.run`. A method is named as `Store.run`.

    A host can die whenever it waits, before it changes or syncs a file, at each commit, and as it
    returns with unsynced changes. One that dies at an `await` runs no more code. Elsewhere it is
    unwound by HostDied, so its `finally` blocks run, but they cannot change the run's files.
    """

    def __init__(self, network: SimulatedNetwork, loop: Any) -> None:
        self._network = network
        self.loop = loop
        self._scheduler = network.scheduler
        self._asked = [
            fault.partition("=")[::2] for fault in self._scheduler.chooser.schedule.faults
        ]
        self._hosts: dict[str, tuple[TaskGroup, asyncio.Future[None]]] = {}  # those that are up
        self._up: dict[str, tuple[TaskGroup, asyncio.Future[None]]] = {}  # the last life of each
        self._first_life: asyncio.Task[Any] | None = None  # of the host that is being started
        self._interrupted: set[TaskGroup] = set()  # the lives that ended within their code
        self.downtimes: dict[TaskGroup, float] = {}
        """The hosts that have died, each with the seconds until it starts again."""
        self.machines = Machines(self._scheduler)
        self._immortal: set[str] = set()  # the hosts that only a partition names
        self._separable: set[str] = set()  # the hosts that a partition names
        self._cancelled: set[str] = set()
        self._starting = False
        self.operations = 0
        """The number of moments within turns at which a host could crash."""
        self.met: set[str] = set()
        """The named functions that were started as tasks."""
        loop.hosts.on_point = lambda _, point: self.reach(point.text)

    def _names(self, coroutine: Any, *kinds: str) -> bool:
        """True if one of these faults was asked for the function of a coroutine."""
        name = f".{getattr(coroutine, '__qualname__', '')}"
        found = {f for kind, f in self._asked if kind in kinds and f and name.endswith(f".{f}")}
        self.met |= found
        return bool(found)

    def hosted(self, coroutine: Any, name: str, loop: Any) -> Any:
        """The coroutine for a new task of a loop: that of a host is supervised."""
        if not self._asked or self._starting:
            return coroutine
        self._names(coroutine, CANCEL)
        if not self._names(coroutine, *DEATHS, PARTITION):
            return coroutine
        if self._names(coroutine, PARTITION):
            self._separable.add(name)
        if not self._names(coroutine, *DEATHS):
            self._immortal.add(name)
        self.machines.add(name, coroutine)
        call = _call_of(coroutine)
        coroutine.close()
        life = self._first_life = self._live(call, name, loop)  # it starts as it would without us
        return self._supervise(call, name, life)

    def _live(self, call: Call, name: str, loop: Any) -> Any:
        group = TaskGroup(name)
        context = copy_context()
        context.run(TASK_GROUP.set, group)
        self._starting = True
        life = loop.create_task(call(), context=context)
        self._starting = False
        life.label = name
        self.enter(group, loop)
        return life

    def hosted_call(self, function: Any) -> Any:
        """The function for a new thread or job: that of a host is supervised."""
        is_host = self._asked and named(function, self._scheduler.chooser.schedule.faults)
        return as_host(function) if is_host else function

    def enter(self, group: TaskGroup, loop: Any) -> None:
        """Note that a life of a host begins."""
        self.machines.begin(group, self._up[group.name][0] if group.name in self._up else None)
        self._up[group.name] = group, loop.create_future()

    async def _supervise(self, call: Call, name: str, life: Any) -> Any:
        """Wait for a host, and start it again with the same arguments whenever it has died."""
        if local.thread is not None:  # faults strike between the turns of the main thread's loop
            self._scheduler.escape(f"the host {name} runs on a loop outside the main thread")
        while True:
            group, died = self._up[name]
            self._hosts |= {} if group.dead else {name: self._up[name]}
            try:
                await asyncio.wait([life, died], return_when=asyncio.FIRST_COMPLETED)
                if life.done() and not life.cancelled() and not life._exception:
                    self.offer_last(group)
            except asyncio.CancelledError:
                if group.dead:
                    raise
                life.cancel()
            finally:
                self._hosts.pop(name, None)
            if not group.dead or (life.done() and group not in self._interrupted):
                self.machines.end(group)
                return await life
            await asyncio.sleep(self.downtimes[group])
            life = self._live(call, name, life.get_loop())

    def started(self, task: Any, context: Context | None) -> None:
        """Note the group of a new task."""
        task.group = TASK_GROUP.get() if context is None else context.get(TASK_GROUP)
        life = self._first_life
        self._first_life = None
        if life is not None:  # its supervisor may be cancelled before it begins
            task.add_done_callback(lambda _: life.cancel())

    def lives(self, task: Any) -> bool:
        """False for a task of a host that has died."""
        return task.group is None or not task.group.dead

    def targets(self, kind: str) -> dict[str, Any]:
        """The tasks, connections or hosts that a fault can strike now, by name."""
        sockets = self._network.open.values()
        if kind == CANCEL:
            return {task.label: task for task in self.loop.tasks if self._cancellable(task)}
        if kind == RESET:
            return {
                endpoint.name.removesuffix(" peer"): endpoint
                for endpoint in sockets
                if endpoint.peer is not None
            }
        if kind in DEATHS:
            return {name: host for name, host in self._hosts.items() if name not in self._immortal}
        if kind == PARTITION and self._names_all_partitions():
            return {name: host for name, host in self._hosts.items() if name in self._separable}
        if kind == PARTITION and not self._hosts:
            return {endpoint.home: endpoint for endpoint in sockets if endpoint.home}
        return self._hosts

    def _names_all_partitions(self) -> bool:
        functions = [function for kind, function in self._asked if kind == PARTITION]
        return bool(functions) and all(functions)

    def _cancellable(self, task: Any) -> bool:
        coroutine = task.get_coro()
        if task.done() or task.is_main or task.label in self._cancelled or not self.lives(task):
            return False
        if not getattr(coroutine, "cr_suspended", False):
            return False
        by_default = (CANCEL, "") in self._asked and is_own(coroutine.cr_code.co_filename)
        return by_default or self._names(coroutine, CANCEL)

    def strike(self, decision: ScheduleDecision) -> None:
        """Inject a fault, if its target is there."""
        name = decision.target
        scheduler = self._scheduler
        if (target := self.targets(decision.kind).get(name)) is None:
            return
        if decision.kind == CANCEL:
            text = f"{name} is cancelled ({innermost_line(await_stack(target.get_coro()))})"
            self._cancelled.add(name)
            target.cancel()
        elif decision.kind == RESET:
            text = f"the connection of {name} is reset"
            target.reset()
            target.peer.reset()
        elif decision.kind == PARTITION:
            text = f"{name} is cut off"
            scheduler.cuts[name] = scheduler.now + decision.seconds
        else:
            if not target[0].sleepers:
                self._crash(decision, "")
            return
        scheduler.take(decision, text)

    def reach(self, moment: str) -> None:
        """Let the host whose code runs crash here, if the schedule says so. Raises HostDied."""
        if (group := current_group()) is not None and (group.dead or self._offer(group, moment)):
            raise HostDied

    def _offer(self, group: TaskGroup, moment: str) -> bool:
        if group.dead or group.sleepers or group.name not in self._up:
            return False
        if group.name in self._immortal:
            return False
        self.operations += 1
        key = self._scheduler.numbered(f"{group.name} operation ")
        if (decision := self._scheduler.chooser.operation(key, group.name)) is not None:
            self._scheduler.digest = hash((self._scheduler.digest, key))
            self._interrupted.add(group)
            self._crash(replace(decision, target=group.name), f" {moment}")
        return decision is not None

    def offer_last(self, group: TaskGroup) -> None:
        """Let a host crash as it returns, if it has anything to lose."""
        self.machines.inherit(group)
        if any(change.host is group for change in self._scheduler.files.disk.unsynced):
            self._offer(group, "as it returns")

    def _crash(self, decision: ScheduleDecision, moment: str) -> None:
        group, died = self._up[decision.target]
        self._hosts.pop(group.name, None)
        if not self.machines.can_lose_power(group):
            decision = replace(decision, kind=KILL)
        lost = self.loop.hosts.crash(group)
        self.downtimes[group] = decision.seconds
        died.set_result(None)
        text = f"{group.name} dies{moment}{lost}, and is down"
        self._scheduler.take(decision, text)
        if decision.kind == CRASH:
            self.machines.inherit(group)
            self.loop.hosts.lose_power(group, 0)


def _call_of(coroutine: CoroutineType[Any, Any, Any]) -> Call:
    """The call that made a coroutine which has not begun."""
    assert coroutine.cr_frame is not None
    values = coroutine.cr_frame.f_locals
    held = gc.get_referents(coroutine)
    function = next(f for f in held if type(f) is FunctionType and f.__code__ is coroutine.cr_code)
    signature = signature_of(function, follow_wrapped=False)
    bound = signature.bind_partial()
    bound.arguments.update({name: values[name] for name in signature.parameters})
    return partial(function, *bound.args, **bound.kwargs)
