"""Changes asyncpg, whose sockets are in memory anyway."""

from __future__ import annotations

import ssl
from typing import Any

from ...servers.postgres import tls
from .runs import Changes, in_runs

__tracebackhide__ = True  # for pytest


def changes(asyncpg: Any) -> Changes:
    """See `Change`."""
    yield in_runs(asyncpg.Connection, "_check_open", _using)
    yield in_runs(asyncpg.Pool, "acquire", _using)
    yield in_runs(asyncpg.connect_utils, "_connect_addr", _connect)


def _connect(loop: Any, real: Any, /, *, addr: Any, params: Any, **options: Any) -> Any:
    """Leave TLS to the relay."""
    if isinstance(addr, str) or not params.ssl or loop.network.has_bound(addr):
        return real(addr=addr, params=params, **options)
    host, port = addr
    modes = type(params.sslmode)
    is_optional = params.sslmode in (modes.allow, modes.prefer)
    context = ssl.create_default_context() if params.ssl is True else params.ssl
    demands = tls.TlsSettings("prefer" if is_optional else "require", host, context=context)
    tls.settings["127.0.0.1" if host == "localhost" else host, port] = demands
    return real(addr=addr, params=params._replace(ssl=None, sslmode=modes.disable), **options)


def _using(loop: Any, real: Any, bound: Any, /, *args: Any, **options: Any) -> Any:
    if getattr(bound._loop, "scheduler", None) is not loop.scheduler:
        loop.scheduler.escape(
            "it uses a pool or a connection of asyncpg that belongs to an earlier event loop;"
            " open it within the test, or when the adapter starts a run"
        )
    return real(bound, *args, **options)
