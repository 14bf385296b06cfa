"""The two functions with which an adapter, a test or a program asks for a database."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Callable, Hashable
from pathlib import Path

from quorate.support.errors import UsageError
from quorate.support.stalls import excused

from .event_loop.drivers.redis_py import note_unscheduled_writes
from .event_loop.scheduler import here, unscheduled
from .servers import leases
from .servers.setup import postgres, redis
from .servers.setup.schemas import schema_of

__tracebackhide__ = True  # for pytest

_urls: dict[Hashable, str] = {}
_servers: dict[str, str | None] = {}
"""For each URL that was given out, the server that was named."""


def postgres_url(
    *,
    schema: str | os.PathLike[str] | Callable[[str], object] | None = None,
    server: str | None = None,
    env: str | None = None,
    driver: str | None = None,
    name: str = "",
) -> str:
    """The URL of a PostgreSQL database that each run finds as the schema has left it.

    `schema` is an SQL file, a folder of them, or a function of the URL. The database is on a
    throwaway server, unless `server` or QUORATE_POSTGRES has the URL of another. The environment
    variable `env` gets the URL before the schema runs. With `driver`, the URL begins with
    `postgresql+DRIVER`, for SQLAlchemy. Equal arguments give the same database, and another
    `name` gives another. Raises UsageError.
    """
    _require_words(env=env, driver=driver)
    server = _chosen(server, "QUORATE_POSTGRES")
    caller = Path(sys._getframe(1).f_code.co_filename)
    with unscheduled():
        made = schema_of(schema, caller.parent)
    key = made.key, server, env, driver, name
    if key not in _urls:
        _require_top_level("postgres_url")
        with excused():
            provider = postgres.PostgresProvider(server, repr(key), driver)
            provider.set_up(made, _given_out(provider.url, server, env))
        _register(key, provider, provider.url)
    return _given_out(_urls[key], server, env)


def redis_url(*, server: str | None = None, env: str | None = None) -> str:
    """The URL of a Redis database that each run finds empty.

    It is on a throwaway server, unless `server` or QUORATE_REDIS has the URL of an empty database.
    The environment variable `env` gets the URL too. Raises UsageError.
    """
    _require_words(env=env)
    server = _chosen(server, "QUORATE_REDIS")
    if server not in _urls:
        _require_top_level("redis_url")
        with excused():
            provider = redis.ThrowawayRedis() if server is None else redis.NamedRedis(server)
            if server is not None:
                note_unscheduled_writes()
        _register(server, provider, provider.url)
    return _given_out(_urls[server], server, env)


def _require_words(**options: object) -> None:
    for option, value in options.items():
        if value is not None and not (isinstance(value, str) and re.fullmatch(r"\w+", value)):
            raise UsageError(f"{option} has to be a name of letters, digits and underscores")


def _chosen(server: object, variable: str) -> str | None:
    """The named server. At a second import, it may come from a variable that has our own URL."""
    if not isinstance(server, str | None):
        raise UsageError(f"server has to be a URL as a string, not {type(server).__name__}")
    named = os.environ.get(variable) or server
    return _servers.get(named, named) if named else None


def _require_top_level(function: str) -> None:
    advice = "call it at the top of the module, or in a fixture with scope='session'"
    if here.scheduler is not None:
        here.scheduler.escape(f"it calls {function} within a run; {advice}")
    if not leases.may_set_up():
        raise UsageError(f"{function} is called within a run; {advice}")


def _register(key: Hashable, provider: leases.Provider, url: str) -> None:
    leases.providers.append(provider)
    leases.reset_in_place.append(provider)
    _urls[key] = url


def _given_out(url: str, server: str | None, env: str | None) -> str:
    _servers[url] = server
    if env is not None:
        os.environ[env] = url
    return url
