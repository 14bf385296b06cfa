"""Changes psycopg 3. A connection that is older than the run gets a new session for the run."""

from __future__ import annotations

import asyncio
import inspect
import sys
import threading
import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from ..scheduler import NEVER
from ..threaded.tracing import untraced_method
from .libpq import Origin, Parameters, older_origin, routed
from .runs import Changes, in_runs

__tracebackhide__ = True  # for pytest

_ORIGIN = "_quorate_origin"
_OF_SESSION = "pgconn", "_num_transactions", "_prepared", "_tpc", "_pipeline", "_notifies_backlog"
_TUPLES_OK = 2


def changes(psycopg: Any) -> Changes:
    """See `Change`."""
    waiting = psycopg.waiting
    of_sync = psycopg.Connection._get_connection_params.__func__
    of_async = psycopg.AsyncConnection._get_connection_params.__func__

    def parameters(*args: Any, **options: Any) -> Any:
        return routed(of_sync(*args, **options), psycopg.connect, _options)

    async def async_parameters(*args: Any, **options: Any) -> Any:
        return routed(await of_async(*args, **options), psycopg.connect, _options)

    yield psycopg.Connection, "_get_connection_params", classmethod(parameters)
    yield psycopg.AsyncConnection, "_get_connection_params", classmethod(async_parameters)
    yield in_runs(waiting, "wait", partial(_wait, waiting.wait_poll))
    yield in_runs(waiting, "wait_async", partial(_wait, waiting.wait_async))
    if hasattr(waiting, "wait_connect"):
        yield waiting, "wait_connect", waiting.wait_connect_gen
    yield untraced_method(psycopg.Cursor, "execute")
    yield in_runs(psycopg.BaseConnection, "__init__", _opened)
    yield in_runs(psycopg.BaseConnection, "fileno", _using)
    yield in_runs(psycopg.BaseConnection, "cancel", _cancel)
    yield in_runs(psycopg.cursor.BaseCursor, "_start_query", _start_query)
    for kind, cancel in (psycopg.Connection, _cancel), (psycopg.AsyncConnection, _cancel_async):
        for name in ("cursor", "transaction", "pipeline", "notifies"):
            yield in_runs(kind, name, _using)
        yield untraced_method(*in_runs(kind, "wait", _waiting))
        yield in_runs(kind, "close", _closing)
        if hasattr(kind, "cancel_safe"):
            yield in_runs(kind, "cancel_safe", cancel)
    if isinstance(inspect.getattr_static(psycopg.Connection, "_try_cancel", None), classmethod):
        owner, name, cancel = in_runs(psycopg.BaseConnection, "_try_cancel", _cancel)
        yield owner, name, staticmethod(cancel)  # Version 3.1 passes it the PGconn.


def _options(connection: Any) -> Parameters:
    given = connection.pgconn.info
    return {option.keyword.decode(): option.val.decode() for option in given if option.val}


def _wait(scheduled: Any, loop: Any, real: Any, steps: Any, fd: int, **options: Any) -> Any:
    if loop.descriptors.find(fd) is None:
        return real(steps, fd, **options)
    vars(sys.modules["psycopg.waiting"])["_last_yield"] = loop.scheduler.now
    has_deadline = len(options) == 1 and getattr(steps, "__name__", "") == "notifies"
    if options and not has_deadline:  # It would wake only to notice Ctrl-C.
        options["interval" if "interval" in options else "timeout"] = 2 * NEVER
    return scheduled(steps, fd, **options)


def _opened(loop: Any, real: Callable[..., None], connection: Any, pgconn: Any) -> None:
    real(connection, pgconn)
    if (descriptor := loop.descriptors.find(pgconn.socket)) is not None:
        origin = vars(connection)[_ORIGIN] = Origin(_options(connection), descriptor=descriptor)
        loop.drivers.at_end.callback(_leave_run, weakref.ref(pgconn), origin)


def _leave_run(reference: Callable[[], Any], origin: Origin) -> None:
    if (pgconn := reference()) is not None:
        pgconn.finish()
        origin.leave_run()


def _using(loop: Any, real: Any, connection: Any, /, *args: Any, **options: Any) -> Any:
    origin = vars(connection).get(_ORIGIN)
    if origin is None and not connection.closed:
        origin = vars(connection)[_ORIGIN] = _older_origin(connection)
    if origin is not None and not connection._closed and origin.is_to_be_copied(loop):
        _renew(loop, connection, origin)
    return real(connection, *args, **options)


def _waiting(loop: Any, real: Any, connection: Any, steps: Any, *args: Any, **options: Any) -> Any:
    if connection.closed and getattr(steps, "__name__", "") == "_rollback_gen":
        return real(connection, steps, *args, **options)  # A finalizer may be asking.
    return _using(loop, real, connection, steps, *args, **options)


def _closing(loop: Any, real: Any, connection: Any) -> Any:
    return real(connection) if connection.closed else _using(loop, real, connection)


def _start_query(_: Any, real: Any, cursor: Any, *args: Any) -> Any:
    if cursor._pgconn is not cursor._conn.pgconn:
        cursor._pgconn = cursor._conn.pgconn
        cursor._last_query = None  # Its transformer is then made anew.
    return real(cursor, *args)


def _older_origin(connection: Any) -> Origin:
    pgconn = connection.pgconn

    def query(sql: str) -> list[str]:
        result = pgconn.exec_(sql.encode())
        if result.status != _TUPLES_OK:
            return [""]
        return [result.get_value(row, 0).decode() for row in range(result.ntuples)]

    return older_origin(_options(connection), pgconn.socket, query, is_encrypted=pgconn.ssl_in_use)


def _renew(loop: Any, connection: Any, origin: Origin) -> None:
    """Give a connection the session of a new one until the run ends. Its own is left untouched."""
    psycopg = sys.modules["psycopg"]
    fresh = psycopg.connect(**origin.parameters, autocommit=True)
    fresh._pool = None  # It then does not warn of being left open.
    fresh.prepare_threshold = connection.prepare_threshold
    fresh.prepared_max = connection.prepared_max
    fresh.pgconn.notice_handler = connection.pgconn.notice_handler
    fresh.pgconn.notify_handler = connection.pgconn.notify_handler
    is_async = isinstance(connection, psycopg.AsyncConnection)
    session = {
        name: value for name, value in vars(fresh).items() if name in (*_OF_SESSION, _ORIGIN)
    }
    session["lock"] = asyncio.Lock() if is_async else threading.Lock()
    origin.set_up(session[_ORIGIN], partial(fresh.execute, prepare=False))
    loop.drivers.at_end.callback(setattr, connection, "__dict__", vars(connection))
    connection.__dict__ = vars(connection) | session


def _cancel(loop: Any, _: Any, connection: Any, *__: Any, **___: Any) -> None:
    """Libpq would dial the relay again, and block."""
    with suppress(sys.modules["psycopg"].OperationalError):  # It is closed.
        loop.descriptors.cancel(getattr(connection, "pgconn", connection).socket)


async def _cancel_async(*args: Any, **options: Any) -> None:
    _cancel(*args, **options)
