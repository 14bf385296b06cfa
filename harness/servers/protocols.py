"""The wire protocols, and the drivers that speak them over Python's sockets."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache

from .contract import Address, RunClock, Server
from .postgres.server import PostgresServer
from .redis.server import RedisServer

WireProtocol = Callable[[Address, RunClock], Server]

DRIVERS: dict[str, WireProtocol] = {
    "asyncpg": PostgresServer,
    "pg8000": PostgresServer,
    "redis": RedisServer,
}
"""By the name of a package."""

known_servers: dict[Address, WireProtocol] = {}
"""The servers that Quorate has set up. Any client may connect to them."""

DATABASE_LIBRARIES = (*DRIVERS, "psycopg", "psycopg2", "psycopg_pool", "sqlalchemy", "django.db")
"""The packages that stand between a program and its round trips."""


@cache
def is_database_library(module: str) -> bool:
    """True for the name of a module in one of them."""
    return any(f"{module}.".startswith(f"{package}.") for package in DATABASE_LIBRARIES)
