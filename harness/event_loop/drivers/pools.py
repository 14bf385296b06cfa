"""Gives each run a new copy of a pool that outlives it, and another one after a crash.

The pool itself is left untouched. So no run finds the leaked slots, broken connections or stopped
workers of another, and a fork never uses the sockets that it has inherited.
"""

from __future__ import annotations

import asyncio
import copy
import inspect
import queue
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ..hosts import running_actor
from ..scheduler import unscheduled
from ..threaded.threads import current_group
from ..threaded.tracing import untraced_method
from .runs import Changes, has_crashed, in_runs

__tracebackhide__ = True  # for pytest

_IS_COPY = "_quorate_is_copy"
Copier = Callable[[Any, Any], Any]
"""Takes the loop and a pool, and makes an empty pool with the same settings."""


@dataclass
class PoolCopies:
    """The pools that have stood for one pool in a run."""

    pools: list[Any] = field(default_factory=list)
    _users: set[Any] = field(default_factory=set)

    def current(self, loop: Any, original: Any, make: Copier) -> Any:
        """The last one, or a new one if a crash has struck one of its users."""
        if not self.pools or any(has_crashed(loop, user) for user in self._users):
            self._users.clear()
            self.pools.append(make(loop, self.pools[-1] if self.pools else original))
        self._users |= {current_group(), running_actor()}
        return self.pools[-1]


def as_copy(pool: Any) -> Any:
    """Mark a pool as one that stands for itself."""
    vars(pool)[_IS_COPY] = True
    return pool


def is_copy(pool: Any) -> bool:
    """True for a pool that stands for itself."""
    return _IS_COPY in vars(pool)


def _copied(
    kind: type,
    methods: str,
    make: Copier,
    *,
    taking_back: str,
    has_lent: Callable[[Any, Any], bool],
    is_fake: Callable[[Any], bool] = lambda _: False,
) -> Changes:
    """Have a class pass on calls to the current copy. A connection returns to its own pool."""

    def made(loop: Any, real: Any, pool: Any, /, *args: Any, **options: Any) -> None:
        loop.drivers.of(pool, PoolCopies).current(loop, pool, lambda *_: pool)
        real(pool, *args, **options)

    def forward(loop: Any, real: Any, pool: Any, /, *args: Any, **options: Any) -> Any:
        if not (is_copy(pool) or is_fake(pool)):
            pool = loop.drivers.of(pool, PoolCopies).current(loop, pool, make)
        return real(pool, *args, **options)

    def take_back(loop: Any, real: Any, pool: Any, /, *args: Any, **options: Any) -> Any:
        connection = next(iter((*args, *options.values())), None)
        copies = loop.drivers.of(pool, PoolCopies).pools
        return real(next((x for x in copies if has_lent(x, connection)), pool), *args, **options)

    yield in_runs(kind, "__init__", made)
    yield in_runs(kind, taking_back, take_back)
    for name in methods.split():
        if isinstance(member := getattr(kind, name, None), property):
            yield kind, name, property(in_runs(member, "fget", forward)[2])
        elif member is not None:
            yield in_runs(kind, name, forward)


def psycopg_changes(module: Any) -> Changes:
    """See `Change`."""
    for name in ("", "Async", "Null", "AsyncNull"):
        kind = getattr(module, f"{name}ConnectionPool")
        yield from _copied(
            kind,
            "open wait getconn close closed check drain resize get_stats pop_stats",
            partial(_psycopg_copy, kind),
            taking_back="putconn",
            has_lent=lambda pool, connection: getattr(connection, "_pool", None) is pool,
        )
        yield in_runs(kind, "run_task", _unless_shrinking)
    for scheduler in (module.pool.Scheduler, module.pool_async.AsyncScheduler):
        yield scheduler, "EMPTY_QUEUE_TIMEOUT", None
    if module.pool.Queue is not queue.Queue:
        yield module.pool.Queue, "get", queue.Queue.get  # Its own wakes to notice Ctrl-C.


def _unless_shrinking(_: Any, real: Any, pool: Any, task: Any) -> None:
    """A pool that looks for idle connections again and again would never let a run rest."""
    if type(getattr(task, "task", None)).__name__ != "ShrinkPool":
        real(pool, task)


def _psycopg_copy(kind: Any, loop: Any, pool: Any) -> Any:
    names = ["conninfo", *inspect.unwrap(kind.__init__).__kwdefaults__]
    given = {name.lstrip("_"): value for name, value in vars(pool).items()}
    fresh = as_copy(copy.copy(pool))
    kind.__init__(fresh, **{name: given[name] for name in names if name in given}, open=False)
    loop.drivers.at_end.callback(setattr, fresh, "_closed", True)
    if not pool._closed:
        fresh._open()
    return fresh


def psycopg2_changes(module: Any) -> Changes:
    """See `Change`."""
    for kind in (module.SimpleConnectionPool, module.ThreadedConnectionPool):
        yield from _copied(
            kind,
            "getconn closeall",
            partial(_psycopg2_copy, kind),
            taking_back="putconn",
            has_lent=lambda pool, connection: id(connection) in pool._rused,
        )


def _psycopg2_copy(kind: Any, _: Any, pool: Any) -> Any:
    fresh = as_copy(copy.copy(pool))
    kind.__init__(fresh, pool.minconn, pool.maxconn, *pool._args, **pool._kwargs)
    return fresh


def redis_changes(module: Any) -> Changes:
    """See `Change`."""
    for kind in (module.ConnectionPool, module.BlockingConnectionPool):
        changes = _copied(
            kind,
            "get_connection disconnect",
            _redis_copy,
            taking_back="release",
            has_lent=_has_redis_lent,
            is_fake=_is_fakeredis,
        )
        yield from (untraced_method(*change) for change in changes)
    for name in ("send_command", "read_response"):
        if not inspect.iscoroutinefunction(getattr(module.Connection, name)):
            yield untraced_method(module.Connection, name)


def _is_fakeredis(pool: Any) -> bool:
    """Such a pool has no sockets, and the greetings of a copy would shift saved schedules."""
    classes = getattr(vars(pool).get("connection_class"), "__mro__", ())
    return any(kind.__module__.startswith("fakeredis") for kind in classes)


def _redis_copy(_: Any, pool: Any) -> Any:
    fresh = as_copy(copy.copy(pool))
    for name, value in vars(pool).items():
        if isinstance(value, asyncio.Lock | asyncio.Condition):
            setattr(fresh, name, type(value)())
        elif name.endswith("_lock"):
            setattr(fresh, name, threading.RLock())
    with unscheduled():  # In a fork it takes other locks, and draws a name.
        fresh.reset()
    return fresh


def _has_redis_lent(pool: Any, connection: Any) -> bool:
    own = vars(pool)
    return connection in own.get("_in_use_connections", ()) or connection in own.get(
        "_connections", ()
    )
