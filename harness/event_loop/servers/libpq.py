"""Has the drivers on libpq dial the relay, and wait in Python, where the scheduler sees it."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ...servers.contract import Address
from ..scheduler import NEVER, Scheduler, here, unscheduled

__tracebackhide__ = True  # for pytest

_IN_THE_CLEAR = {"sslmode": "disable", "gssencmode": "disable"}


@dataclass(frozen=True)
class _Destination:
    """Where libpq's parameters, environment and files lead."""

    address: Address
    port: int
    password: str = field(repr=False)


_destinations: dict[object, _Destination] = {}


def _relayed(
    scheduler: Scheduler, parameters: dict[str, Any], connect: Callable[..., Any]
) -> dict[str, Any]:
    """Parameters that lead to the relay. The first time, the driver connects by itself."""
    key = str(parameters), *map(os.environ.get, ("PGHOST", "PGPORT", "PGUSER", "PGPASSWORD"))
    if key not in _destinations:
        profile = sys.getprofile()
        sys.setprofile(None)
        try:
            with unscheduled():
                real = connect(**parameters)
                _destinations[key] = _destination(real.info)
                real.close()
        finally:
            sys.setprofile(profile)
    found = _destinations[key]
    folder = scheduler.loop.descriptors.folder_for(found.address, found.port)
    route = {"host": folder, "hostaddr": "", "port": found.port, "password": found.password}
    return parameters | route | _IN_THE_CLEAR


def _destination(info: Any) -> _Destination:
    address: Address = ("127.0.0.1" if info.host == "localhost" else info.host, info.port)
    if info.host.startswith("/"):
        address = f"{info.host}/.s.PGSQL.{info.port}"
    return _Destination(address, info.port, info.password or "")


def psycopg_attributes(psycopg: Any) -> Iterator[tuple[Any, str, Any]]:
    """The attributes of psycopg 3 to replace, each with its owner and its replacement."""
    waiting = psycopg.waiting
    of_sync = psycopg.Connection._get_connection_params.__func__
    of_async = psycopg.AsyncConnection._get_connection_params.__func__

    def redirected(given: dict[str, Any]) -> dict[str, Any]:
        return given if here.scheduler is None else _relayed(here.scheduler, given, psycopg.connect)

    def parameters(*args: Any, **options: Any) -> Any:
        return redirected(of_sync(*args, **options))

    async def async_parameters(*args: Any, **options: Any) -> Any:
        return redirected(await of_async(*args, **options))

    def wait(real: Any, scheduled: Any, steps: Any, fd: int, **options: Any) -> Any:
        if here.scheduler is None or here.scheduler.loop.descriptors.find(fd) is None:
            return real(steps, fd, **options)
        waiting._last_yield = here.scheduler.now
        if "timeout" in options and "interval" in options:  # It would wake only to notice Ctrl-C.
            options["interval"] = 2 * NEVER
        return scheduled(steps, fd, **options)

    yield psycopg.Connection, "_get_connection_params", classmethod(parameters)
    yield psycopg.AsyncConnection, "_get_connection_params", classmethod(async_parameters)
    yield waiting, "wait", partial(wait, waiting.wait, waiting.wait_poll)
    yield waiting, "wait_async", partial(wait, waiting.wait_async, waiting.wait_async)
    if hasattr(waiting, "wait_connect"):
        yield waiting, "wait_connect", waiting.wait_connect_gen
