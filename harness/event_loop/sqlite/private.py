"""Tells which calls of SQLite in a step no other step can notice."""

from __future__ import annotations

import gc
import re
from typing import Any
from weakref import WeakSet

from .commits import is_in_transaction, takes_write_lock
from .locks import sqlite_module

_SECOND_DATABASE = re.compile(r"\b(?:ATTACH|TEMP|TEMPORARY)\b", re.IGNORECASE)
"""With one, a write may lock only a part of what its transaction goes on to read."""


class PrivateConnections:
    """The connections that a step has opened, by their `id`, since a reference would keep a lock.

    While one of them holds the write lock, only the end of its transaction shows anything.
    """

    def __init__(self) -> None:
        self.used: set[int] = set()
        """All connections and cursors whose methods were called, private or not."""
        self._opened: set[int] = set()
        self._writing: set[int] = set()
        self._cursors = WeakSet[Any]()

    def open(self, connection: Any, database: object) -> bool:
        """Hear of a new connection. False if others can read what it has not committed."""
        self._writing.discard(id(connection))
        self._opened.discard(id(connection))
        if is_private := "cache=shared" not in str(database):
            self._opened.add(id(connection))
        return is_private

    def begin(self, subject: Any) -> bool:
        """Hear that a method of a connection or a cursor is called. True if it `is_writing`."""
        connection = _connection_of(subject)
        self.used |= {id(subject), id(connection)}
        if not is_in_transaction(connection):  # A statement that has failed may have ended it.
            self._writing.discard(id(connection))
        return self.is_writing(connection)

    def end(self, subject: Any, method: str, arguments: tuple[Any, ...], result: Any) -> bool:
        """Hear that the method has returned. True if the connection `is_writing`."""
        connection = _connection_of(subject)
        sql = arguments[0] if method.startswith("execute") else ""
        if isinstance(result, sqlite_module().Cursor):
            self._cursors.add(result)
        if _SECOND_DATABASE.search(sql):
            self._opened.discard(id(connection))
        is_statement = method in ("execute", "executemany")
        if not is_statement or id(connection) not in self._opened:
            self._writing.discard(id(connection))  # It may have committed, and begun anew.
        elif takes_write_lock(sql) and (method == "execute" or result.rowcount > 0):
            self._writing.add(id(connection))
        return self.is_writing(connection)

    def is_writing(self, subject: Any) -> bool:
        """True if a connection, or that of a cursor, is private and holds the write lock."""
        connection = _connection_of(subject)
        return id(connection) in self._writing and is_in_transaction(connection)

    def hides(self, method: Any) -> bool:
        """True if a native method of a row, a cursor or a connection is about to be private."""
        if isinstance(method.__self__, sqlite_module().Row):
            return True
        connection = _connection_of(method.__self__)
        self.used |= {id(method.__self__), id(connection)}
        if id(connection) not in self._opened:
            return False
        if method.__self__ is connection and method.__name__ == "close":
            return not is_in_transaction(connection)
        return self.is_writing(connection) or method.__name__ in ("cursor", "__enter__")

    def has_open_query(self) -> bool:
        """True if a cursor has rows left, outside a private transaction with the write lock.

        Others can notice its progress, and that takes no call: a `for` fetches rows, and the last
        row or the loss of the last reference frees the read lock.
        """
        return any(_has_rows_left(x) and not self.is_writing(x) for x in self._cursors)


def _connection_of(subject: Any) -> Any:
    return subject.connection if isinstance(subject, sqlite_module().Cursor) else subject


def _has_rows_left(cursor: Any) -> bool:
    """A cursor lets go of its statement when it fetches the last row."""
    kinds = map(type, gc.get_referents(cursor))
    return any((kind.__module__, kind.__name__) == ("sqlite3", "Statement") for kind in kinds)
