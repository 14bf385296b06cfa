"""Changes psycopg2. A connection that is older than the run passes its calls on to a new one."""

from __future__ import annotations

import asyncio
import select
import sys
import threading
import weakref
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from functools import partial
from types import GetSetDescriptorType, MemberDescriptorType, MethodDescriptorType
from typing import Any

from ..scheduler import here, unscheduled
from ..threaded import switching
from ..threaded.tracing import untraced
from .libpq import Origin, Parameters, older_origin, routed
from .runs import Changes, in_runs

__tracebackhide__ = True  # for pytest

_POLL_READ = 1
_SETTINGS = "autocommit", "isolation_level", "readonly", "deferrable", "cursor_factory"
_LOCKING = "commit", "rollback", "close", "reset"
_origins = weakref.WeakKeyDictionary[Any, Origin]()


class _WaitCallback:
    """psycopg2's global wait callback, as an attribute."""

    def __init__(self, extensions: Any) -> None:
        vars(self).update(extensions=extensions, function=extensions.get_wait_callback())

    def __setattr__(self, name: str, function: Any) -> None:
        vars(self)["extensions"].set_wait_callback(function)


def changes(psycopg2: Any) -> Changes:
    """See `Change`."""
    connection = psycopg2.extensions.connection
    cursor = psycopg2.extensions.cursor
    yield psycopg2, "_connect", partial(_connect, psycopg2._connect)
    yield _WaitCallback(psycopg2.extensions), "function", _wait
    special = {"cancel": _cancel, "poll": _poll, "lobject": _refuse_large_object}
    for name, member in vars(connection).items():
        if isinstance(member, MethodDescriptorType):
            yield in_runs(connection, name, special.get(name, _forward))
        elif isinstance(member, GetSetDescriptorType | MemberDescriptorType) and name.islower():
            yield connection, name, property(partial(_get, member), partial(_set, member))
    for name in ("execute", "executemany", "callproc"):
        yield in_runs(cursor, name, _execute)
    for name in ("copy_expert", "copy_from", "copy_to"):
        yield cursor, name, _copying(getattr(cursor, name))


def _options(connection: Any) -> Parameters:
    with unscheduled():
        options = {**connection.info.dsn_parameters, "password": connection.info.password}
    return {name: value for name, value in options.items() if value}


def _connect(real: Callable[..., Any], dsn: str, **options: Any) -> Any:
    psycopg2 = sys.modules["psycopg2"]
    given = psycopg2.extensions.parse_dsn(dsn)
    if (changed := routed(given, psycopg2.connect, _options)) is not given:
        dsn = psycopg2.extensions.make_dsn(**changed)
    connection = real(dsn, **options)
    if here.scheduler is not None:
        _note_origin(here.scheduler.loop, connection)
    return connection


def _note_origin(loop: Any, connection: Any) -> None:
    if connection not in _origins and (descriptor := loop.descriptors.find(_fileno(connection))):
        _origins[connection] = Origin(_options(connection), descriptor=descriptor)
        loop.drivers.at_end.callback(_leave_run, loop, weakref.ref(connection))


@unscheduled()
def _leave_run(loop: Any, reference: Callable[[], Any]) -> None:
    if (connection := reference()) in _origins:
        _origins[connection].leave_run()
        if not loop.threads.left_behind:  # One of them may hold its lock.
            connection.close()


@unscheduled()
def _fileno(connection: Any) -> int:
    return -1 if connection.closed else int(connection.fileno())


@untraced
def _wait(connection: Any) -> None:
    """The wait callback. It serves real connections too."""
    scheduler = here.scheduler
    is_relayed = False
    if scheduler is not None:
        _note_origin(scheduler.loop, connection)
        is_relayed = scheduler.loop.descriptors.find(_fileno(connection)) is not None
    here.scheduler = None
    try:
        while state := connection.poll():
            fd = connection.fileno()
            here.scheduler = scheduler if is_relayed else None
            poll = select.poll()
            poll.register(fd, select.POLLIN if state == _POLL_READ else select.POLLOUT)
            poll.poll()
            here.scheduler = None
    finally:
        here.scheduler = scheduler


def _copies(loop: Any) -> Any:
    return loop.drivers.of(_copies, weakref.WeakKeyDictionary)


def _current(loop: Any, original: Any) -> Any:
    """The connection that stands for one in this run."""
    connection = _copies(loop).get(original, original)
    if connection not in _origins and not (connection.closed or connection.async_):
        _origins[connection] = _older_origin(connection)
    origin = _origins.get(connection)
    if origin is None or not origin.is_to_be_copied(loop):
        return connection
    fresh = sys.modules["psycopg2"].connect(**origin.parameters, connection_factory=type(original))
    origin.set_up(_origins[fresh], partial(_commit, fresh))
    with loop.descriptors.find(_fileno(fresh)).without_points():
        for name in _SETTINGS:
            if getattr(fresh, name) != getattr(connection, name):
                setattr(fresh, name, getattr(connection, name))
    for name in ("string_types", "binary_types", "__dict__"):
        getattr(fresh, name, {}).update(getattr(connection, name, {}))
    _copies(loop)[original] = fresh
    return fresh


def _commit(connection: Any, sql: str) -> None:
    with connection:
        _plain_cursor(connection).execute(sql)


def _plain_cursor(connection: Any) -> Any:
    return sys.modules["psycopg2"].extensions.cursor(connection)


def _older_origin(connection: Any) -> Origin:
    def query(sql: str) -> list[str]:
        was_idle = not connection.info.transaction_status
        with suppress(connection.Error), _plain_cursor(connection) as cursor:
            cursor.execute(sql)
            if was_idle:
                connection.rollback()
            return [row[0] for row in cursor]
        return [""]

    is_encrypted = connection.info.ssl_in_use
    return older_origin(_options(connection), _fileno(connection), query, is_encrypted=is_encrypted)


def _get(member: Any, connection: Any) -> Any:
    if here.scheduler is not None:
        connection = _copies(here.scheduler.loop).get(connection, connection)
    return member.__get__(connection)


def _set(member: Any, connection: Any, value: Any) -> None:
    if here.scheduler is not None:
        connection = _current(here.scheduler.loop, connection)
    member.__set__(connection, value)


def _forward(loop: Any, real: Any, original: Any, /, *args: Any, **options: Any) -> Any:
    origin = _origins.get(_copies(loop).get(original, original))
    if real.__name__ in ("rollback", "close") and origin is not None and not origin.serves(loop):
        return None if origin.can_be_copied else real(original)  # A finalizer may be asking.
    connection = _current(loop, original)
    if real.__name__ not in _LOCKING:
        return real(connection, *args, **options)
    with _locked(loop, connection):
        if real.__name__ == "close":
            _origins.pop(connection, None)
        return real(connection, *args, **options)


@contextmanager
def _locked(loop: Any, connection: Any) -> Iterator[None]:
    """Keep other threads from a connection's own lock, for which they would wait in real time."""
    locks: Any = loop.drivers.of(_locked, weakref.WeakKeyDictionary)
    if connection not in locks:
        locks[connection] = threading.RLock()
    with locks[connection]:
        yield
    switching.point()


def _execute(loop: Any, real: Any, cursor: Any, /, *args: Any, **options: Any) -> Any:
    if _current(loop, cursor.connection) is not cursor.connection:
        loop.scheduler.escape("it uses a cursor that is older than the run; make one for each use")
    with _locked(loop, cursor.connection):
        return real(cursor, *args, **options)


def _poll(loop: Any, real: Any, original: Any) -> Any:
    """A program may poll without ever waiting for the descriptor."""
    connection = _current(loop, original)
    state = real(connection)
    if (descriptor := loop.descriptors.find(_fileno(connection))) is not None:
        descriptor.flush(blocks=asyncio._get_running_loop() is None)
    return state


def _cancel(loop: Any, _: Any, original: Any) -> None:
    """Libpq would dial the relay again, and block."""
    loop.descriptors.cancel(original.fileno())


def _refuse_large_object(loop: Any, *_: Any, **__: Any) -> None:
    loop.scheduler.escape("it uses psycopg2's lobject, which blocks; use lo_get and lo_put in SQL")


def _copying(real: Callable[..., Any]) -> Callable[..., Any]:
    """COPY refuses a wait callback, and blocks. A real thread does it, while this one relays."""
    set_callback = sys.modules["psycopg2"].extensions.set_wait_callback

    def copy(_: Any, descriptor: Any, call: Callable[[], Any]) -> Any:
        set_callback(None)
        try:
            if descriptor is None:
                return call()
            with unscheduled():
                helper = ThreadPoolExecutor(1)
                job = helper.submit(call)
            try:
                while descriptor.await_bytes(job.done):
                    set_callback(_wait)
                    descriptor.relay_and_wait()
            except BaseException:
                descriptor.hang_up()
                raise
            finally:
                unscheduled()(helper.shutdown)()
            return job.result()
        finally:
            set_callback(_wait)

    def method(cursor: Any, /, *args: Any, **options: Any) -> Any:
        call = partial(real, cursor, *args, **options)
        if (scheduler := here.scheduler) is None:
            return copy(cursor, None, call)
        descriptor = scheduler.loop.descriptors.find(_fileno(cursor.connection))
        return _execute(scheduler.loop, copy, cursor, descriptor, call)

    return method
