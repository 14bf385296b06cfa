"""Lends runs copies of a PostgreSQL database that another tool has made for the tests."""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace

from .. import leases
from ..postgres.clock.schema import own_schemas
from .cluster import FAILURES
from .postgres import PostgresProvider
from .properties import DatabaseProperties
from .schemas import close_pools

__tracebackhide__ = True  # for pytest


@contextmanager
def lending_copies(server: str, database: str) -> Iterator[None]:
    """Let each run within a block find a database as it is now. Raises UsageError.

    The database itself is only read. Only Django and SQLAlchemy may be connected to it.
    """
    with closing(_CopyProvider(server, database)) as provider:
        provider.copy_original()
        leases.providers.append(provider)
        try:
            yield
        finally:
            leases.providers.remove(provider)


class _CopyProvider(PostgresProvider):
    """Its first database is a copy of the original, and not the work of a schema."""

    def __init__(self, server: str, database: str) -> None:
        super().__init__(server, secrets.token_hex(16), None)
        self._served = database

    def copy_original(self) -> None:
        """Make the template."""
        close_pools(self._served)
        quoted = '"' + self._served.replace('"', '""') + '"'
        with self._blaming_server():
            with closing(self._cluster.connect()) as admin:
                properties = DatabaseProperties.of(admin, self._served)
            self._cluster.create(self._name, quoted, properties)
            facts = self._freeze()
        self._adopt(replace(facts, properties=properties))

    def is_written(self) -> bool:
        """See `Provider`. Nothing but runs takes place while it lends."""
        return False

    def close(self) -> None:
        """Drop the copies. Any that are left go when the process ends."""
        own_schemas.pop(self._served, None)
        with suppress(*FAILURES), closing(self._cluster.connect()) as admin:
            ours = f"SELECT datname FROM pg_database WHERE starts_with(datname, '{self._name}')"
            for (name,) in admin.query(ours):
                self._cluster.drop(admin, name)
