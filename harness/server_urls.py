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

    Call it at the top of a module, before importing the code that reads the URL, or in a pytest
    fixture whose scope is the module or the session. Raises UsageError.

    - `schema` is an SQL file, a folder of them, or a function of the URL.
    - `server` is the URL of your own server, and the variable `QUORATE_POSTGRES` overrides it.
      Quorate changes nothing in the database of that URL. It creates databases whose names begin
      with `quorate_`, and drops them in the end. Without a `server` it starts a throwaway one,
      which uses UTC and sorts text by code point.
    - `env` names an environment variable, which gets the URL before the schema runs.
    - `driver` is for SQLAlchemy: with `"asyncpg"`, the URL begins with `postgresql+asyncpg://`.
    - `name` tells databases apart, since calls with equal arguments give the same one.

    A path is looked for beside the calling module, and then in the current folder. A file may be
    the plain output of `pg_dump`, without `--create`, and with `--clean` only beside `--if-exists`.
    A folder stands for the `.sql` files in it and below it, sorted by their whole paths, with
    Flyway's `R__*` last. Numbers sort by value, so `V2__b.sql` runs before `V10__c.sql`, but
    `data/V2__b.sql` runs before `tables/V1__a.sql`. Rollbacks such as `*.down.sql`, or what follows
    `-- +goose Down`, are left out.

    A function may be async, has to commit its work, and may run more than once, each time on a new
    database. For Django, it calls `django.setup()` and `call_command("migrate")`. For Alembic, it
    calls `alembic.command.upgrade(Config("alembic.ini"), "head")`. In both cases, let the settings
    read the URL from the variable `env`.

    No run sees rows that were written to the URL outside a run. So put the first rows into the
    schema, the adapter's start, or a fixture whose scope is the function. Tests that Quorate does
    not run share one database, which is not reset. Neither are roles, or anything else that belongs
    to the whole server. A run that changes a definition or a large table needs a whole new copy of
    the database, which is far slower than the usual reset.

    `now()` and its like follow the virtual clock, while `random()` and `gen_random_uuid()` follow
    the run's seed. That includes the schema's defaults, functions, triggers and views.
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

    Call it where you would call `postgres_url`. Raises UsageError.

    - `server` is the URL of an empty database on your own server, and the variable `QUORATE_REDIS`
      overrides it. That must be a single server of version 7 or later, without TLS, Cluster or
      Sentinel. In an ACL, the user needs `~* &* +@all -@admin`, and for blocking commands also
      `+client|list +client|unblock +client|kill`. Without a `server`, Quorate starts a throwaway
      one.
    - `env` names an environment variable that gets the URL too.

    On your own server, Quorate deletes only the keys that it has seen your code write, and any
    other key stops the runs. Outside scheduled runs it sees only redis-py in its own processes, and
    only the keys that a script declares. So use a throwaway server for an unscheduled adapter that
    writes in another way.

    Keys expire by the virtual clock, so `time.sleep(31)` lets a lease of 30 seconds lapse. redis-py
    can repeat a request by itself after a broken connection, which doubles an `INCR`, as it does in
    production. Make the request idempotent, or give the client `retry=Retry(NoBackoff(), 0)`.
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
