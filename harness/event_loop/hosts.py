"""The hosts of a run. Each owns tasks, threads, sockets, and its share of the resources.

One life of a host is a `TaskGroup`, and `Hosts.crash` is the only way in which it ends.

Adapters declare their hosts, because a guess at what a crash takes with it can hide a bug.
"""

from __future__ import annotations

import asyncio
import gc
import inspect
from collections.abc import Callable, Iterator
from contextlib import suppress
from contextvars import Context
from itertools import pairwise
from typing import Any
from weakref import WeakKeyDictionary

from .frames import await_chain, caller
from .resources import Point, PointKind, Resource
from .scheduler import TASK_GROUP, HostDied, Scheduler, TaskGroup
from .set_order import NumberedFuture
from .threaded import pools, threads

__tracebackhide__ = True  # for pytest

CALLS = "calls"
"""The name under which the calls between hosts are announced."""
_acquire = asyncio.Lock.acquire


class Hosts:
    """Knows whose code runs, passes on the points of the `resources`, and crashes hosts."""

    def __init__(self, loop: Any) -> None:
        self._loop = loop
        self.resources: list[Resource] = []
        self.lives: dict[str, TaskGroup] = {}
        """The latest life of each host that an adapter has declared."""
        self.crashed: list[str] = []
        """The declared hosts that the adapter has crashed, in that order."""
        self.has_death = False
        """True once any host has crashed, for whatever reason."""
        self.owner: Callable[[str], TaskGroup | None] = lambda _: threads.current_group()
        """Tells a resource, by its name, which host uses it now. None is no host."""
        self.on_point: Callable[[TaskGroup, Point], None] = lambda *_: None
        """Is told of each point, and raises HostDied if the host crashes there."""
        self.frozen: set[str] = set()
        """The hosts whose crash has begun, and is not complete."""
        self.holders = WeakKeyDictionary[asyncio.Lock, object]()
        """The task that has last taken each lock."""
        self._callers: dict[object, list[TaskGroup | None]] = {}
        self._dead_transports: list[Any] = []

    def announce(self, host: TaskGroup, point: Point) -> None:
        """Let a host crash at a point. Raises HostDied if it does, or is dead already."""
        if host.dead:
            raise HostDied
        self.on_point(host, point)

    # -- declared hosts ----------------------------------------------------------------------------

    def life(self, name: str) -> TaskGroup:
        """The present life of a declared host. After a crash, a new one begins."""
        if name not in self.lives or self.lives[name].dead:
            self.lives[name] = TaskGroup(name, is_called=True)
            self._loop.files.is_on = True
        return self.lives[name]

    def enter(self, name: str) -> None:
        """Let the running task or thread work for a host. A spec's process stays its own host."""
        outer = threads.current_group()
        if outer is not None and outer.name != name:
            self._announce_call(f"before a call of {name}")
        elif outer is not None and outer.dead:
            raise HostDied
        if name in self.frozen and self.owner(CALLS) is not None:
            raise HostDied
        life = self.lives[name] if name in self.frozen else self.life(name)
        self._callers.setdefault(running_actor(), []).append(outer)
        self._move(life if outer is None or outer.is_called else outer)

    def leave(self, *, has_failed: bool) -> None:
        """Return to the host that has called `enter`."""
        actor = running_actor()
        inner = threads.current_group()
        if actor not in self._callers:
            return
        outer = self._callers[actor].pop()
        if not self._callers[actor]:
            del self._callers[actor]
        self._move(outer)
        if not has_failed and outer is not None and inner is not None and inner is not outer:
            self._announce_call(f"after a call of {inner.name}")

    def _announce_call(self, text: str) -> None:
        if (host := self.owner(CALLS)) is not None:
            self.announce(host, Point(PointKind.CALL, CALLS, f"{text} ({caller()})"))

    def _move(self, group: TaskGroup | None) -> None:
        TASK_GROUP.set(group)
        if (actor := running_actor()) is not None:
            actor.group = group

    def callers(self, actor: object) -> list[TaskGroup]:
        """The hosts that wait in a task or thread for their call of another host to return."""
        return [host for host in self._callers.get(actor, ()) if host is not None]

    def restart(self, name: str) -> None:
        """Crash a declared host for the adapter. If the caller is inside it, the caller goes on."""
        self.crashed.append(name)
        dead = self.life(name)
        self.crash(dead)
        if threads.current_group() is dead:
            self._move(self.life(name))
        callers = self._callers.get(running_actor(), [])
        callers[:] = [self.life(name) if host is dead else host for host in callers]

    # -- a crash -----------------------------------------------------------------------------------

    def crash(self, host: TaskGroup, *, jobs_run: bool = False) -> str:
        """Stop a host as `kill -9` does, and describe what it loses. No `finally` block runs.

        With `jobs_run`, the jobs that its tasks have just handed to threads win the race.
        """
        self.freeze(host, jobs_run=jobs_run)
        self.frozen.discard(host.name)
        for socket in self._sockets_of(host):
            socket.last_fd = socket.fileno()
            Context().run(socket.close)
        if host.is_called:
            self._abandon_tasks(host)
            self._free_thread_locks()
        return "".join(resource.release(host) for resource in self.resources)

    def freeze(self, host: TaskGroup, *, jobs_run: bool = False) -> None:
        """Begin a crash: the host's code stands still, but nobody can notice that yet."""
        loop = self._loop
        self.has_death = True
        host.dead = True
        host.held = False
        self.frozen.add(host.name)
        for socket in self._sockets_of(host):
            if (transport := loop._transports.get(socket.fileno())) is not None:
                self._dead_transports.append(transport)
            loop._remove_reader(socket.fileno())
            loop._remove_writer(socket.fileno())
        if host.before_wait is None:  # else it is unwound
            loop.parks = True
            for timer in loop._scheduled:
                if timer._context.get(TASK_GROUP) is host:
                    timer.cancel()
            self._stop_polling(host)
            self._stop_threads(host)
        if host.is_called:
            pools.kill_jobs(loop.threads, host, may_begin=jobs_run)
        else:
            pools.unwind_jobs(loop.threads, host)

    def lose_power(self, host: TaskGroup, way: int) -> int:
        """Let a dead host lose what it has not synced: see `Resource.lose_power`."""
        return max([resource.lose_power(host, way) for resource in self.resources])

    def end(self) -> None:
        """Keep asyncio from warning of the transports that a dead host had no chance to close."""
        for transport in self._dead_transports:
            transport._sock = None

    def _sockets_of(self, host: TaskGroup) -> list[Any]:
        return [socket for socket in self._loop.network.open.values() if socket.group is host]

    def _stop_polling(self, host: TaskGroup) -> None:
        """Forget the host's waits for a driver's descriptor, which would be ready for ever."""
        for loop in (self._loop, *self._loop.loops):
            for key in [] if loop.is_closed() else [*loop._selector.get_map().values()]:
                owners = (handle._context.get(TASK_GROUP) for handle in key.data if handle)
                if key.fd in self._loop.descriptors.open and host in owners:
                    loop._remove_reader(key.fd)
                    loop._remove_writer(key.fd)

    def _stop_threads(self, host: TaskGroup) -> None:
        """Stop the host's own threads, and in a threaded service those that run its jobs."""
        service = self._loop.threads.service
        for thread in self._loop.threads.alive.values():
            if thread.group is not host or not thread.name or thread is threads.local.thread:
                continue
            if not host.is_called and not thread.is_pooled:
                thread.group = TaskGroup(host.name, held=True)
            elif host.is_called and (service is not None or not thread.is_pooled):
                thread.is_held = True

    def _free_thread_locks(self) -> None:
        service = self._loop.threads.service
        for lock, holder in service.holders.items() if service else ():
            if holder is not None and holder.is_held:
                with suppress(RuntimeError):  # it is free already
                    lock.release()

    def _abandon_tasks(self, host: TaskGroup) -> None:
        """Let the host's tasks look cancelled to those who wait for them, and free their locks."""
        loop = self._loop
        running = threads.local.thread.task if threads.local.thread else running_actor()
        tasks = [x for x in loop.tasks if x.group is host and not x.done() and x is not running]
        detach(loop, tasks)
        for task in tasks:
            if type(task._fut_waiter) in (asyncio.Future, NumberedFuture):
                _abandon(loop, task._fut_waiter)
        for task in tasks:
            asyncio.Future.cancel(task)
            for semaphore in _semaphores_of(task.get_coro()):
                with suppress(ValueError):  # it has not got that one yet
                    semaphore.release()
        for lock, holder in list(self.holders.items()):
            if holder in tasks and lock.locked():
                lock.release()
        loop.killed += tasks
        if tasks:
            loop._asyncgens.clear()  # some are theirs, and must not be wound up


def _abandon(loop: Any, future: Any) -> None:
    """Cancel a dead task's future, so that no lock or queue picks it. A late answer is dropped."""
    future.cancel()
    if isinstance(future, NumberedFuture):
        for answer in ("set_result", "set_exception"):
            setattr(future, answer, lambda _: None)
        for handle in (*loop._ready, *loop._scheduled):
            if getattr(handle._callback, "__self__", None) is future:
                handle.cancel()


def acquire(scheduler: Scheduler, lock: asyncio.Lock) -> Any:
    """`asyncio.Lock.acquire`. In a run with crashes, it notes who holds the lock."""

    async def noting() -> bool:
        await _acquire(lock)
        scheduler.loop.hosts.holders[lock] = asyncio.current_task()
        return True

    return noting() if scheduler.files.is_on else _acquire(lock)


def detach(loop: Any, tasks: list[Any]) -> None:
    """Let some tasks wait for ever: nothing wakes them any more."""
    for handle in loop._ready:
        if task_of(handle) in tasks:
            handle.cancel()
    for task in tasks:
        if (awaited := task._fut_waiter) is not None:
            for callback, _ in awaited._callbacks or ():
                if getattr(callback, "__self__", None) is task:
                    awaited.remove_done_callback(callback)


def task_of(handle: Any) -> Any:
    """The task that a callback of the loop resumes, or None."""
    owner = getattr(handle._callback, "__self__", None)
    return owner if isinstance(owner, asyncio.Task) else None


def host_of(handle: Any) -> TaskGroup | None:
    """The declared host that a callback or a timer belongs to, or None."""
    group: TaskGroup | None = handle._context.get(TASK_GROUP)
    return group if group is not None and group.is_called else None


def running_actor() -> Any:
    """The thread or the task that runs; None in a callback."""
    if threads.local.thread is not None:
        return threads.local.thread
    return None if asyncio._get_running_loop() is None else asyncio.current_task()


def _semaphores_of(coroutine: Any) -> Iterator[Any]:
    """The semaphores whose `async with` a coroutine is in, also through a generator's context.

    One that is acquired otherwise may be a signal, which nobody holds.
    """
    chain = [*await_chain(coroutine)]
    wanted = [frame.f_locals.get("self") for _, frame in chain]  # it waits for these
    for held, following in pairwise([*gc.get_referents(*(part for part, _ in chain)), None]):
        if (inspect.ismethod(held) or inspect.isfunction(held)) and held.__name__ == "__aexit__":
            owner = getattr(held, "__self__", following)  # Python 3.14 keeps the two apart.
            if isinstance(owner, asyncio.Semaphore) and not any(owner is other for other in wanted):
                yield owner
            elif inspect.isasyncgen(generator := getattr(owner, "gen", None)):
                yield from _semaphores_of(generator)
