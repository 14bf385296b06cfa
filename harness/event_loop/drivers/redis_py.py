"""Notes what redis-py writes to a named database outside scheduled runs, where no relay sees it.

Unlike the other changes to drivers, this one lasts.
"""

from __future__ import annotations

import functools
import importlib
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from ...servers.leases import Database, provider_of
from ...servers.redis import resp
from ...servers.setup.redis import NamedRedis
from ..scheduler import here


@functools.cache
def note_unscheduled_writes() -> None:
    """Change redis-py, if it is installed."""
    for name in ("redis.connection", "redis.asyncio.connection"):
        with suppress(ImportError, AttributeError):
            connection = importlib.import_module(name).AbstractConnection
            connection.send_packed_command = _noting(connection.send_packed_command)


def _noting(send: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(send)
    def note_and_send(connection: Any, command: Any, *more: Any, **options: Any) -> Any:
        if here.scheduler is None and isinstance(provider := _provider(connection), NamedRedis):
            parts = [command] if isinstance(command, bytes | str) else command
            data = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
            for frame in resp.elements(b"*\r\n" + data):
                provider.note(resp.decode(frame))
        return send(connection, command, *more, **options)

    return note_and_send


def _provider(connection: Any) -> object:
    address = getattr(connection, "path", None) or (connection.host, connection.port)
    return provider_of(Database(address, str(connection.db)))
