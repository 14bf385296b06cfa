"""Routes clocks, randomness, sockets and threads to the scheduler, in the threads of a run only.

Functions are replaced wherever they are referred to, so `from time import monotonic` and
`clock=time.time` get the virtual clock as well.

A function stays real if the program has put it, before the run, into a set, a `ContextVar`, a
generator that has begun, or tuples that are nested more than four deep. The times of files and
SQLite's clock stay real too.
"""

from __future__ import annotations

import _thread
import asyncio
import ctypes
import gc
import inspect
import logging
import os
import queue
import random
import select
import selectors
import signal
import socket
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable, Collection, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from concurrent.futures._base import LOGGER
from contextlib import ExitStack, contextmanager, suppress
from datetime import UTC, datetime
from functools import cache, partial, wraps
from types import BuiltinFunctionType, FunctionType, ModuleType
from typing import Any

from quorate.language.base.sources import file_of_globals
from quorate.support import heap
from quorate.support.stalls import excused
from quorate.support.system import POLLIN, POLLOUT

from ..servers.postgres import pool
from ..user_errors import is_own
from . import escapes, hosts
from .drivers.patching import changing_drivers
from .escapes import escaping
from .files import file_functions
from .frames import calling_frames
from .program_loops import make_loop, run_loop
from .scheduler import NEVER, Scheduler, here, unscheduled
from .servers.sockets import is_remote_server, unresolved
from .set_order import hash_by_number, keep_hashes
from .sockets import FIRST_FD, SimulatedSocket, is_local
from .sqlite.commits import sqlite_methods
from .sqlite.databases import sqlite_functions
from .sqlite.locks import reporting_commits, reporting_syncs, sleeping_virtually
from .threaded import native, pools, switching, threads
from .threaded.affinity import affinity_functions
from .threaded.tracing import untraced
from .unretrieved import GATHERING_FUTURE, init_gathering

__tracebackhide__ = True  # for pytest
_MISSING = object()
_gmtime = time.gmtime
_localtime = time.localtime
_asctime = time.asctime
_ctime = time.ctime
_strftime = time.strftime
_gettime: Any = getattr(time, "clock_gettime", None)
_getaddrinfo = socket.getaddrinfo
_UUID_EPOCH = -12_219_292_800  # 15 October 1582
_seed = random.Random.seed
_as_completed = asyncio.as_completed
_lock = threading.Lock
_LOCKS = (_thread.LockType, _thread.RLock)
_TAKING = "acquire", "release", "_acquire_restore"
_SOCKET_CALLS = "send", "sendall", "sendto", "recv", "recv_into", "recvfrom", "accept"
_SOUGHT = (*_LOCKS, threads.SimulatedLock, BuiltinFunctionType)  # on the heap, by their type
_all_tasks = asyncio.all_tasks
_users = 0
_undo = ExitStack()


@contextmanager
def intercepting() -> Iterator[None]:
    """Intercept until the outermost of these contexts ends. Entering that takes some 50 ms."""
    global _users
    if not _users:
        with excused():  # The first search of a large heap takes seconds.
            _install()
    _users += 1
    try:
        yield
    finally:
        _users -= 1
        if not _users:
            _undo.close()


def search_before_forks() -> None:
    """Search a large heap in this process, or each fork that intercepts would do it again."""
    if not _users and heap.is_slow_to_search():
        with intercepting():
            wrap_all_locks_once()


def number_newer_classes() -> None:
    """Extend an interception that is under way to the classes that were made since it began.

    Call it before a fork, where looking at each class would copy its page.
    """
    if _users:
        hash_by_number(_set)


def _routed(real: Any, virtual: Callable[..., Any]) -> Any:
    """A function that passes the scheduler to `virtual` within a run, and is `real` elsewhere."""

    @wraps(real)
    def routed(*args: Any, **options: Any) -> Any:
        if (scheduler := here.scheduler) is None:
            return real(*args, **options)
        return virtual(scheduler, *args, **options)

    return routed


def _kill(real: Callable[[int, int], None], scheduler: Scheduler, pid: int, number: int) -> None:
    """Signal 0 is never sent: it asks whether a process exists, as lock files do of their owner."""
    if number != 0:
        scheduler.escape("it sends a signal")
    real(pid, number)


def _install() -> None:
    _undo.callback(heap.thaw_for_full_collections)
    # A run would take them for its own code, and that of Hypothesis reads the clock.
    _undo.callback(gc.callbacks.extend, [*gc.callbacks])
    gc.callbacks.clear()
    if heap.is_slow_to_search():
        with heap.set_aside(kept=_SOUGHT, held=_LOCKS) as frozen:
            keep_hashes(frozen)
    _undo.callback(random.setstate, random.getstate())  # each run seeds it
    real_socket = escaping("it uses a real socket")
    methods: list[tuple[Any, str, Callable[..., Any]]] = [
        (threading.Thread, "start", threads.start),
        (threading.Thread, "join", threads.join),
        (ThreadPoolExecutor, "submit", pools.submit),
        (LOGGER, "exception", partial(pools.log_callback, LOGGER.exception)),
        (random.Random, "seed", _seeded),
        (asyncio.Lock, "acquire", hosts.acquire),
        (GATHERING_FUTURE, "__init__", init_gathering),
        *escapes.process_methods(),
        (asyncio.BaseEventLoop, "__init__", escaping("it makes an event loop of another kind")),
        (asyncio.SelectorEventLoop, "__init__", make_loop),
        (selectors.DefaultSelector, "__init__", _make_selector),
        (
            asyncio.BaseEventLoop,
            "run_forever",
            partial(run_loop, asyncio.BaseEventLoop.run_forever),
        ),
        *((socket.socket, name, real_socket) for name in ("connect", *_SOCKET_CALLS)),
    ]
    for owner, name, virtual in methods:
        _set(owner, name, _routed(getattr(owner, name), virtual))
    for owner, name, operation in switching.operations():
        _set(owner, name, operation)
    _set(logging.Logger, "handle", native.log_with_point(logging.Logger.handle))
    # Seeded runs draw the same names, and newer Pythons give up after 20 that are taken.
    _set(tempfile, "TMP_MAX", max(tempfile.TMP_MAX, 1 << 18))
    _set(random, "seed", vars(random)["_inst"].seed)
    _set(socket.socket, "__new__", _new_socket)
    _set(threading, "Lock", threads.SimulatedLock)
    _set(threading, "_allocate_lock", threads.SimulatedLock)
    _set(threading, "_CRLock", None)
    releasing = file_functions() | sqlite_functions()
    functions: dict[Any, Callable[..., Any]] = {
        **_clocks(),
        **releasing,
        uuid.uuid1: _dated_uuid,
        os.urandom: lambda scheduler, size: scheduler.entropy.randbytes(size),
        **escapes.process_functions(),
        **affinity_functions(),
        os.kill: partial(_kill, os.kill),
        signal.raise_signal: escaping("it sends a signal"),
        _thread.start_new_thread: escaping("it starts a thread without `threading`"),
        socket.getaddrinfo: _resolved,
        socket.gethostbyname: lambda s, host: _resolved(s, host, 0, socket.AF_INET)[0][4][0],
        socket.gethostbyaddr: lambda s, host: ("localhost", [], [_resolved(s, host, 0)[0][4][0]]),
        socket.socketpair: lambda scheduler, *args: scheduler.network.pair(*args[:2]),
        select.select: _select,
        select.poll: _SimulatedPoll,
        asyncio.as_completed: _in_order,
        asyncio.all_tasks: _living_tasks,
    }
    new = {id(real): _stand_in(real, virtual) for real, virtual in functions.items()}
    new[id(queue.SimpleQueue)] = vars(queue)["_PySimpleQueue"]  # it blocks on our locks
    _replace(new, [*functions, queue.SimpleQueue])
    for real in releasing:  # Only now: `_replace` spares the real functions in unwrapped stand-ins.
        if isinstance(stand_in := new[id(real)], _InterceptedBuiltin):
            stand_in._virtual = native.with_points(stand_in._virtual, depth=2)
    _replace_locks()
    _keep_printing_real()
    _replace_now()
    _replace_native_methods()
    _undo.enter_context(sleeping_virtually())
    _undo.enter_context(reporting_commits())
    _undo.enter_context(reporting_syncs())
    _undo.enter_context(changing_drivers(_force))
    _undo.callback(pool.close_idle)
    hash_by_number(_set)
    _undo.callback(_forget_methods)
    _forget_methods()


def _replace_native_methods() -> None:
    """Replace the methods of SQLite, of pollers, of sockets, and the functions of `ctypes`."""
    for owner, name, method in sqlite_methods():
        _put(_dictionary(owner), name, native.with_points(method) if callable(method) else method)
    for owner, name, method in escapes.poller_methods():
        _put(_dictionary(owner), name, method)
    for name in _SOCKET_CALLS:
        _set(SimulatedSocket, name, native.with_points(getattr(SimulatedSocket, name)))
    real = ctypes.CDLL.__init__

    def wrap_c_functions() -> None:
        for kind in escapes.c_function_classes():
            if "__call__" not in vars(kind):
                _set(kind, "__call__", native.with_points(escapes.call_c_function))

    def load(*args: Any, **options: Any) -> None:
        real(*args, **options)
        wrap_c_functions()

    _set(ctypes.CDLL, "__init__", load)
    wrap_c_functions()


def _keep_printing_real() -> None:
    """Take a library's output streams out of the runs: a notebook's wait for a real thread."""
    for kind in {type(sys.stdout), type(sys.stderr)}:
        for name in ("write", "flush"):
            method = inspect.getattr_static(kind, name, None)
            if isinstance(method, FunctionType) and not is_own(method.__code__.co_filename):
                _set(kind, name, unscheduled()(method))


def _stand_in(real: Any, virtual: Callable[..., Any]) -> Any:
    wrap = _routed if isinstance(real, FunctionType) else _InterceptedBuiltin
    return wrap(real, virtual)


class _InterceptedBuiltin:
    """A routed built-in function. Like that, it does not become a method in a class."""

    def __init__(self, real: Any, virtual: Callable[..., Any]) -> None:
        self._real = real
        self._virtual = virtual
        self.__name__ = real.__name__

    def __call__(self, *args: Any, **options: Any) -> Any:
        if (scheduler := here.scheduler) is None:
            return self._real(*args, **options)
        return self._virtual(scheduler, *args, **options)

    def __eq__(self, other: object) -> bool:
        return other is self or other is self._real  # for `os.supports_dir_fd` and its like

    def __hash__(self) -> int:
        return hash(self._real)

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_real"), name)


def _set(owner: Any, name: str, value: Any) -> None:
    before = vars(owner).get(name, _MISSING)
    setattr(owner, name, value)
    if before is _MISSING:
        _undo.callback(delattr, owner, name)
    else:
        _undo.callback(setattr, owner, name, before)


def _force(owner: Any, name: str, value: Any) -> None:
    """`_set`, also in a class that is written in C."""
    if isinstance(owner, type) and not owner.__flags__ & heap.HEAP_TYPE:
        _undo.callback(_forget_methods, owner)
        _put(_dictionary(owner), name, value)
        _forget_methods(owner)
    else:
        _set(owner, name, value)


def _put(holder: dict[Any, Any], key: Any, value: Any) -> None:
    _undo.callback(holder.__setitem__, key, holder[key])
    holder[key] = value


def _replace(new: dict[int, Any], old: Collection[Any], spared: Collection[object] = ()) -> bool:
    """Replace objects in all variables, attributes, containers, closures and arguments.

    Return True if any of these held one.
    """
    ours = {id(globals()), id(vars(threads)), *map(id, spared)}
    for replacement in new.values():
        ours.update(map(id, (replacement, vars(replacement), *vars(replacement).values())))
        ours.update(map(id, getattr(replacement, "__closure__", None) or ()))
        if type(virtual := vars(replacement).get("_virtual")) is partial:
            ours.add(id(virtual.args))
    ours.add(id(old))
    holders = heap.holders_of(old, ours)
    was_held = False
    for holder in holders.values():
        replaced = []
        for value, put in [*heap.places_in(holder)]:
            if (now := heap.with_replacements(value, new, holders)) is not value:
                put(now)
                replaced.append((now, partial(put, value)))
        if replaced:
            _undo.callback(_restore, holder, replaced)
            was_held = True
    return was_held


def _restore(holder: Any, replaced: Sequence[tuple[Any, Callable[[], object]]]) -> None:
    held = {id(value) for value, _ in heap.places_in(holder)}  # The program may have changed them.
    for now, put_back in replaced:
        if id(now) in held:
            with suppress(IndexError):
                put_back()


def _forget_methods(base: type = object) -> None:
    """Have the interpreter notice what was changed in the dictionaries of classes."""
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(base))


def _replace_locks() -> None:
    """Wrap the locks that the program made on import, in its modules and their objects."""
    wrapped: dict[int, Any] = {}
    modules = [vars(module) for module in [*sys.modules.values()] if type(module) is ModuleType]
    for space in modules:
        if space.get("Lock") is _lock:  # `from threading import Lock`
            _put(space, "Lock", threads.SimulatedLock)
    spaces = [space for space in modules if is_own(file_of_globals(space))]
    names = {space.get("__name__") for space in spaces}
    inner = (value for space in spaces for value in space.values())
    inner = (
        value
        for value in inner
        if (value if type(value) is type else type(value)).__module__ in names
    )
    for space in (*spaces, *(_dictionary(value) for value in [*inner])):
        for key, value in [*space.items()]:
            if type(value) in _LOCKS:
                wrapped.setdefault(id(value), threads.SimulatedLock(value))
                _put(space, key, wrapped[id(value)])


@cache
def wrap_all_locks_once() -> None:
    """`wrap_all_locks`, once for each outermost interception."""
    _undo.callback(wrap_all_locks_once.cache_clear)
    with excused():
        wrap_all_locks()


def wrap_all_locks() -> None:
    """Wrap every older lock, wherever it is kept: a thread may be stopped while it holds one.

    The process must be `intercepting`.
    """
    locks, wrappers, methods = (
        [*heap.of_types(gc.get_objects(), kinds)]
        for kinds in (_LOCKS, [threads.SimulatedLock], [BuiltinFunctionType])
    )
    new: dict[int, Any] = {id(lock): threads.SimulatedLock(lock) for lock in locks}
    new |= {id(wrapper._real): wrapper for wrapper in wrappers}
    # A condition keeps the methods of its lock.
    methods = [
        method for method in methods if id(method.__self__) in new and method.__name__ in _TAKING
    ]
    new |= {id(method): getattr(new[id(method.__self__)], method.__name__) for method in methods}
    new[id(_lock)] = threads.SimulatedLock  # as a `default_factory`
    spared = [vars(_thread), locks, methods, *wrappers, *map(vars, wrappers)]
    if _replace(new, [*locks, *methods, _lock], spared):
        _forget_methods()


def _dictionary(owner: Any) -> dict[str, Any]:
    """The attributes of an object or a class, for writing."""
    found = getattr(owner, "__dict__", {})
    return found if type(found) is dict else gc.get_referents(found)[0]


def _wall(scheduler: Scheduler) -> float:
    return scheduler.wall + (scheduler.time() - scheduler.began)


def _monotonic(scheduler: Scheduler) -> float:
    """A queue or a condition waits again unless the clock says that its time-out has come."""
    thread = threads.local.thread
    if thread is not None and thread.woken_early:
        modules = (frame.f_globals.get("__name__", "") for frame in calling_frames(sys._getframe()))
        if next((x for x in modules if not x.startswith("quorate.")), "") in ("queue", "threading"):
            return scheduler.time() + thread.woken_early
    return scheduler.time()


def _clocks() -> dict[Any, Callable[..., Any]]:
    return {
        time.time: _wall,
        time.time_ns: lambda scheduler: round(_wall(scheduler) * 1e6) * 1000,
        **dict.fromkeys((time.monotonic, time.perf_counter), _monotonic),
        **dict.fromkeys((time.monotonic_ns, time.perf_counter_ns), lambda s: int(s.time() * 1e9)),
        time.gmtime: lambda s, when=None: _gmtime(_wall(s) if when is None else when),
        time.localtime: lambda s, when=None: _localtime(_wall(s) if when is None else when),
        time.ctime: lambda s, when=None: _ctime(_wall(s) if when is None else when),
        time.asctime: lambda s, *when: _asctime(*(when or [_localtime(_wall(s))])),
        time.strftime: lambda s, form, *when: _strftime(form, *(when or [_localtime(_wall(s))])),
        time.clock_gettime: _by_number,
        time.clock_gettime_ns: lambda scheduler, clock: int(_by_number(scheduler, clock) * 1e9),
        time.sleep: _sleep,
    }


def _by_number(scheduler: Scheduler, clock: int) -> float:
    if clock < 0 or clock in (time.CLOCK_PROCESS_CPUTIME_ID, time.CLOCK_THREAD_CPUTIME_ID):
        return float(_gettime(clock))
    return _wall(scheduler) if clock == time.CLOCK_REALTIME else scheduler.time()


def _sleep(scheduler: Scheduler, seconds: float) -> None:
    if seconds < 0:
        raise ValueError("sleep length must be non-negative")
    if threads.local.thread is not None and not seconds:
        threads.local.thread.pause("goes on")
    elif not seconds:
        switching.point()
    threads.wait(scheduler, lambda: False, seconds)


def _replace_now() -> None:
    """`datetime.now` reads the clock in C, and its class cannot be assigned to."""

    def now(scheduler: Scheduler, cls: Any, tz: Any = None) -> Any:
        return cls.fromtimestamp(_wall(scheduler), tz)

    def utcnow(scheduler: Scheduler, cls: Any) -> Any:
        return now(scheduler, cls, UTC).replace(tzinfo=None)

    held = [
        referrer for referrer in gc.get_referrers(datetime) if type(referrer) is BuiltinFunctionType
    ]
    held = [method for method in held if method.__name__ in ("now", "utcnow")]
    methods = _dictionary(datetime)
    for name, virtual in (("now", now), ("utcnow", utcnow)):
        _put(methods, name, classmethod(_routed(methods[name], virtual)))
    new = {id(method): partial(methods[method.__name__].__func__, datetime) for method in held}
    _replace(new, held)


def _seeded(scheduler: Scheduler, chance: random.Random, a: Any = None, version: int = 2) -> None:
    _seed(chance, scheduler.entropy.getrandbits(64) if a is None else a, version)


def _dated_uuid(
    scheduler: Scheduler, node: int | None = None, clock_seq: int | None = None
) -> uuid.UUID:
    """`uuid1` reads the real clock in native code, and remembers the dates of earlier runs."""
    elapsed = scheduler.time(by_program=False) - scheduler.began
    ticks = (scheduler.wall - _UUID_EPOCH) * 10**7 + round(elapsed * 1e7)
    date = ticks & 0xFFFFFFFF, ticks >> 32 & 0xFFFF, ticks >> 48
    sequence = divmod((clock_seq or 0) & 0x3FFF, 256)
    node = scheduler.seed % 2**48 if node is None else node
    return uuid.UUID(fields=(*date, *sequence, node), version=1)


def _in_order(_: Scheduler, fs: Any, **options: Any) -> Any:
    """`as_completed` starts coroutines in the order of their addresses, which no run repeats."""
    return _as_completed(
        [asyncio.ensure_future(awaitable) for awaitable in dict.fromkeys(fs)], **options
    )


def _living_tasks(_: Scheduler, loop: Any = None) -> set[Any]:
    """`all_tasks` without those of dead hosts, for which `asyncio.run` would wait at its end."""
    return {
        task for task in _all_tasks(loop) if not getattr(getattr(task, "group", None), "dead", 0)
    }


def _new_socket(cls: Any, family: int = -1, type: int = -1, *args: Any, **options: Any) -> Any:  # noqa: A002
    if (scheduler := here.scheduler) is None or cls is SimulatedSocket:
        return super(socket.socket, cls).__new__(cls)
    if cls.__module__ == "ssl":
        scheduler.escape("it uses a real socket for TLS; connect without TLS in the test")
    if cls is not socket.socket:
        scheduler.escape(f"it uses a real socket, as {cls.__name__} extends `socket.socket`")
    if options.get("fileno", (*args, None, None)[1]) is not None:
        scheduler.escape("it uses a real socket")
    family = socket.AF_INET if family == -1 else family
    kind = socket.SOCK_STREAM if type == -1 else type
    return scheduler.network.endpoint(family, kind).socket()


def _resolved(scheduler: Scheduler, host: Any, port: Any, *args: Any, **options: Any) -> Any:
    """`getaddrinfo`, which never asks a name server."""
    given = dict(zip(("family", "type", "proto", "flags"), args, strict=False)) | options
    host = os.fsdecode(host) if host else None
    if host is not None and is_remote_server((host, port)):
        return unresolved(host, port)
    if host is not None and not is_local(host):
        scheduler.escape(f"it needs a real socket, for {host}")
    if host == "localhost":
        host = "::1" if given.get("family") == socket.AF_INET6 else "127.0.0.1"
    given["flags"] = (given.get("flags", 0) | socket.AI_NUMERICHOST) & ~socket.AI_ADDRCONFIG
    return _getaddrinfo(host, port, **given)


def _make_selector(_: Scheduler, selector: Any) -> None:
    """`DefaultSelector.__init__`. The system's epoll or kqueue knows no socket in memory."""
    selector.__class__ = selectors.SelectSelector
    selector.__init__()


class _SimulatedPoll:
    """`select.poll`, by which libraries ask if an idle connection was closed."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self.wanted: dict[int, int] = {}

    def register(self, fd: Any, eventmask: int = POLLIN | POLLOUT) -> None:
        number = _number(fd)
        if number < FIRST_FD and not self._scheduler.loop.descriptors.find(number):
            self._scheduler.escape("it waits for a real socket, pipe or file")
        self.wanted[number] = eventmask

    modify = register

    def unregister(self, fd: Any) -> None:
        del self.wanted[_number(fd)]

    def poll(self, timeout: float | None = None) -> list[tuple[int, int]]:
        seconds = timeout / 1000 if timeout is not None and 0 <= timeout < NEVER * 1000 else None
        for fd in self.wanted:
            if (relayed := self._scheduler.loop.descriptors.open.get(fd)) is not None:
                relayed.flush(blocks=seconds != 0)
        threads.wait(self._scheduler, self._ready, seconds)
        return self._ready()

    def _ready(self) -> list[tuple[int, int]]:
        ready = []
        for fd, mask in self.wanted.items():
            known = self._scheduler.network.pollable(fd)
            if flags := select.POLLNVAL if known is None else known.readiness() & mask:
                ready.append((fd, flags))
        return ready


def _number(fd: Any) -> int:
    return int(fd.fileno() if hasattr(fd, "fileno") else fd)


@untraced
def _select(scheduler: Scheduler, read: Any, write: Any, _: Any, timeout: Any = None) -> Any:
    poll = _SimulatedPoll(scheduler)
    lists = ((read, POLLIN), (write, POLLOUT))
    for files, flag in lists:
        for file in files:
            poll.register(file, poll.wanted.get(_number(file), 0) | flag)
    ready = dict(poll.poll(timeout and timeout * 1000))
    return (
        *([file for file in files if ready.get(_number(file), 0) & f] for files, f in lists),
        [],
    )
