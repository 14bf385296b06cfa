"""Tells which calls of SQLite in a step no other step can notice."""

from __future__ import annotations

import re
from typing import Any

from ..sqlite_commits import is_in_transaction, is_write
from ..sqlite_locks import sqlite_module

_LOCKS_AT_ONCE = re.compile(r"\s*BEGIN\s+(?:IMMEDIATE|EXCLUSIVE)\b", re.IGNORECASE)


class PrivateConnections:
    """The connections that a step has opened, by their `id`, since a reference would keep a lock.

    While one of them holds the write lock, only the end of its transaction shows anything.
    """

    def __init__(self) -> None:
        self._opened: set[int] = set()
        self._writing: set[int] = set()

    def open(self, connection: Any, database: object) -> bool:
        """Hear of a new connection. False if others can read what it has not committed."""
        self._writing.discard(id(connection))
        if is_private := "cache=shared" not in str(database):
            self._opened.add(id(connection))
        return is_private

    def note(self, subject: Any, sql: str) -> None:
        """Hear that a method of a connection or a cursor has returned."""
        connection = _connection_of(subject)
        if not is_in_transaction(connection):
            self._writing.discard(id(connection))
        elif id(connection) in self._opened and (_LOCKS_AT_ONCE.match(sql) or is_write(sql)):
            self._writing.add(id(connection))

    def is_writing(self, subject: Any) -> bool:
        """True if a connection, or that of a cursor, is private and holds the write lock."""
        connection = _connection_of(subject)
        return id(connection) in self._writing and is_in_transaction(connection)

    def hides(self, method: Any) -> bool:
        """True if a native method of a row, a cursor or a connection is about to be private."""
        if isinstance(method.__self__, sqlite_module().Row):
            return True
        connection = _connection_of(method.__self__)
        if id(connection) not in self._opened:
            return False
        if method.__self__ is connection and method.__name__ == "close":
            return not is_in_transaction(connection)
        return self.is_writing(connection) or method.__name__ in ("cursor", "__enter__")


def _connection_of(subject: Any) -> Any:
    return subject.connection if isinstance(subject, sqlite_module().Cursor) else subject
