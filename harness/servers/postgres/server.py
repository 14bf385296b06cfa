"""One run's use of a PostgreSQL server."""

from __future__ import annotations

from contextlib import ExitStack
from dataclasses import replace

from ..contract import Address, RunClock
from ..leases import Database, leased
from . import pool
from .backend import Backend, Login
from .clock.control import SessionClocks
from .session import PostgresSession


class PostgresServer:
    """See `Server`."""

    name = "PostgreSQL"

    def __init__(self, address: Address, clock: RunClock) -> None:
        self.address = address
        self.clock = clock
        self.clocks = SessionClocks(clock)
        self.sessions: dict[int, PostgresSession] = {}
        """By the process of their backend."""
        self.transactions = 0
        """The number that have ended."""
        self._databases: dict[str, Database] = {}
        self._leases = ExitStack()

    def session(self) -> PostgresSession:
        """See `Server`."""
        return PostgresSession(self)

    def backend(self, login: Login) -> Backend:
        """A backend in the database that this run has for the one of a login."""
        if login.database not in self._databases:
            lease = leased(Database(self.address, login.database))
            self._databases[login.database] = self._leases.enter_context(lease)
        given = self._databases[login.database]
        return pool.take(replace(login, address=given.address, database=given.name))

    def end(self) -> None:
        """See `Server`."""
        self._leases.close()
