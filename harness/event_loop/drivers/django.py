"""Changes Django: each run has its own connections, and an adapter's plain methods may use them."""

from __future__ import annotations

import asyncio
import inspect
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from types import SimpleNamespace
from typing import Any

from ...user_errors import is_foreign
from ..hosts import running_actor
from ..scheduler import here
from ..threaded import threads
from .pools import PoolCopies
from .runs import Changes, has_crashed, in_runs, running_process

__tracebackhide__ = True  # for pytest

_ASYNC = inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR


def guard_changes(module: Any) -> Changes:
    """See `Change`."""

    def running_loop(loop: Any, real: Any) -> Any:
        if _is_in_plain_method(loop):
            raise RuntimeError("no running event loop")
        return real()

    yield in_runs(module, "get_running_loop", running_loop)


def asgiref_changes(module: Any) -> Changes:
    """See `Change`."""

    def call(loop: Any, real: Any, /, *args: Any, **options: Any) -> Any:
        bound = partial(real, *args, **options)
        return threads.call_plain(bound) if _is_in_plain_method(loop) else bound()

    def executor(_: Any) -> Any:
        """The one thread for synchronous code. Hosts that shared it could never race."""
        if here.scheduler is None or "django.db.backends.postgresql.base" not in sys.modules:
            return shared
        loop = here.scheduler.loop
        copies = loop.drivers.of(shared, PoolCopies, running_process(loop))
        return copies.current(loop, shared, lambda *_: ThreadPoolExecutor(1))

    shared = module.SyncToAsync.single_thread_executor
    yield module.SyncToAsync, "single_thread_executor", property(executor)
    yield in_runs(module.AsyncToSync, "__init__", call)
    yield in_runs(module.AsyncToSync, "__call__", call)


def _is_in_plain_method(loop: Any) -> bool:
    """True if the loop runs only because we call the program from a coroutine."""
    if asyncio._get_running_loop() is not loop:
        return False
    frame: Any = sys._getframe(1)
    while frame is not None and not frame.f_code.co_flags & _ASYNC:
        frame = frame.f_back
    return frame is None or not is_foreign(frame.f_code.co_filename)


def connection_changes(module: Any) -> Changes:
    """See `Change`."""

    def storage(handler: Any) -> Any:
        if (scheduler := here.scheduler) is None:
            return vars(handler)["_connections"]
        return scheduler.loop.drivers.of(handler, partial(_Storage, scheduler.loop, handler))

    def assign(handler: Any, local: Any) -> None:
        vars(handler)["_connections"] = local

    yield module.ConnectionHandler, "_connections", property(storage, assign)


class _Storage:
    """Stands for the thread-local object that has a connection for each alias."""

    _connections: _RunConnections

    def __init__(self, loop: Any, handler: Any) -> None:
        vars(self)["_connections"] = _RunConnections(loop, handler)

    def __getattr__(self, alias: str) -> Any:
        return getattr(self._connections.holder(alias), alias)

    def __setattr__(self, alias: str, wrapper: Any) -> None:
        wrapper._connection_pools = self._connections.pools
        setattr(self._connections.holder(alias), alias, wrapper)

    def __delattr__(self, alias: str) -> None:
        delattr(self._connections.holder(alias), alias)


class _RunConnections:
    """The connections to PostgreSQL of each thread and host. A step counts as a thread."""

    def __init__(self, loop: Any, handler: Any) -> None:
        self._loop = loop
        self._outer = vars(handler)["_connections"]
        self._aliases = {alias for alias in handler if "postg" in handler.settings[alias]["ENGINE"]}
        self._holders: dict[tuple[Any, ...], SimpleNamespace] = {}
        self.pools: dict[str, Any] = {}

    def holder(self, alias: str) -> Any:
        """The object whose attribute is the running code's connection."""
        if alias not in self._aliases:
            return self._outer
        key = running_actor(), running_process(self._loop)
        if key not in self._holders:
            self._refuse_outer_transaction(alias)
            self._holders[key] = self._take_over(*key) or SimpleNamespace()
        return self._holders[key]

    def _refuse_outer_transaction(self, alias: str) -> None:
        if getattr(getattr(self._outer, alias, None), "in_atomic_block", False):
            self._loop.scheduler.escape(
                "it runs within a transaction of Django, which other connections cannot see;"
                " use `django_db(transaction=True)` or `TransactionTestCase`"
            )

    def _take_over(self, actor: Any, process: object) -> SimpleNamespace | None:
        """Close the connections of ended threads. A step gets those of an earlier one instead."""
        for key in [*self._holders]:
            earlier, its_process = key
            if key not in self._holders or not self._has_ended(earlier):
                continue
            wrappers = vars(self._holders[key]).values()
            for wrapper in wrappers:
                wrapper._thread_ident = threading.get_ident()
            is_kept = _is_step(earlier) and not has_crashed(self._loop, its_process)
            if not (is_kept and all(map(self._is_usable, wrappers))):
                del self._holders[key]
                for wrapper in wrappers:
                    with suppress(Exception):
                        wrapper._close()
            elif _is_step(actor) and process is its_process:
                return self._holders.pop(key)
        return None

    def _has_ended(self, actor: Any) -> bool:
        if isinstance(actor, threads.ScheduledThread):
            return actor.real not in self._loop.threads.alive
        return actor is not None and actor.done()

    def _is_usable(self, wrapper: Any) -> bool:
        connection = wrapper.connection
        if (
            connection is None
            or connection.closed
            or wrapper.in_atomic_block
            or getattr(wrapper, "pool", None)
        ):
            return False
        descriptor = self._loop.descriptors.find(connection.fileno())
        return bool(descriptor and descriptor.connection.is_open and descriptor.connection.is_idle)


def _is_step(actor: Any) -> bool:
    return getattr(actor, "task", actor) is not None
