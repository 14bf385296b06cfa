"""The two functions with which an adapter, a test or a program asks for a database."""

from __future__ import annotations

import atexit
import os
import secrets
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlsplit

from .. import leases, protocols
from ..leases import Database
from ..links import dial
from ..postgres import pool
from ..postgres.backend import Backend, Login
from ..postgres.clock.schema import control_schema
from .throwaway import postgres_server, redis_server

_kept = ExitStack()
atexit.register(_kept.close)
_SAVE = """SELECT format('DELETE FROM %s; INSERT INTO %1$s OVERRIDING SYSTEM VALUE SELECT * FROM
unnest(%L::%1$s[])', oid::regclass, (xpath('//a/text()', query_to_xml(format(
'SELECT array_agg(t)::text AS a FROM %s t', oid::regclass), false, true, '')))[1]) FROM pg_class
WHERE relkind = 'r' AND oid > 16383 UNION ALL SELECT format('SELECT setval(%L, %s, %L)',
sequencename, coalesce(last_value, start_value), last_value IS NOT NULL) FROM pg_sequences"""


def postgres_url(
    *, schema: str | Path | Callable[[str], object] | None = None, server: str | None = None
) -> str:
    """The URL of a PostgreSQL database that each run finds as the schema has left it."""
    parts = urlsplit(server or _kept.enter_context(postgres_server()))
    address = parts.hostname or "", parts.port or 5432
    admin = Login(address, parts.username or "", parts.path[1:], parts.password)
    name = f"quorate_{secrets.token_hex(6)}"
    url = parts._replace(path=name).geturl()
    with closing(Backend(admin)) as backend:
        backend.query(f"CREATE DATABASE {name}")
    with closing(Backend(replace(admin, database=name))) as backend:
        if callable(schema):
            schema(url)
        elif schema:
            backend.query(Path(schema).read_text())
        control_schema(backend, name)
        reset = ";".join(row[0] for row in backend.query(_SAVE))
    with closing(Backend(admin)) as backend:
        backend.query(f"CREATE DATABASE {name}_t TEMPLATE {name}")
    made = set()

    @contextmanager
    def lend() -> Iterator[Database]:
        if (own := f"{name}_{os.getpid()}") not in made:
            with closing(Backend(admin)) as backend:
                backend.query(f"CREATE DATABASE {own} TEMPLATE {name}_t")
            made.add(own)
        with pool.borrowed(replace(admin, database=own)) as backend:
            backend.query(f"SET LOCAL session_replication_role = replica; {reset}")
        yield Database(address, own)

    leases.providers[Database(address, name)] = lend
    protocols.known_servers[address] = protocols.DRIVERS["asyncpg"]
    return url


def redis_url(*, server: str | None = None) -> str:
    """The URL of a Redis database that each run finds empty."""
    url = _kept.enter_context(redis_server())
    parts = urlsplit(url)
    database = Database(("127.0.0.1", parts.port or 0), "0")

    @contextmanager
    def lend() -> Iterator[Database]:
        with leases._in_turn(database):
            with dial(database.address) as link, link.makefile("rb") as answers:
                link.sendall(f"AUTH {parts.password}\r\nFLUSHALL\r\nQUIT\r\n".encode())
                answers.read()
            yield database

    leases.providers[database] = lend
    if "redis" in protocols.DRIVERS:
        protocols.known_servers[database.address] = protocols.DRIVERS["redis"]
    return url
