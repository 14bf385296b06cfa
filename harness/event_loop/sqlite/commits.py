"""Follows the transactions of SQLite: each commit is a point."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import wraps
from typing import Any

from ..scheduler import here
from .locks import sqlite_module

_FLAGS = re.IGNORECASE | re.DOTALL
_COMMENTS = r"(?:[\s;]|--[^\n]*+|/\*.*?\*/)*+"
_WRITES = r"(?:INSERT|UPDATE|DELETE|REPLACE)\b"
_WRITE = re.compile(_COMMENTS + _WRITES, _FLAGS)
_VERSION = r"PRAGMA\s+(?:\w+\.)?user_version(?=\s*[=(])"
_SCHEMA = rf"(?:ALTER|DROP|{_VERSION}|CREATE(?!(?:\s+\w+){{1,2}}\s+IF\s+NOT\b))\b"
_ANY_WRITE = re.compile(rf"{_COMMENTS}(?:(?:WITH\b.*\)\s*)?{_WRITES}|{_SCHEMA})", _FLAGS)
_COMMIT = re.compile(rf"{_COMMENTS}(?:COMMIT|END|RELEASE)\b", _FLAGS)
_ROLLBACK = rf"ROLLBACK(?:{_COMMENTS}(?:TRANSACTION{_COMMENTS})?TO)?"
_NAME = r"""["'`\[][^"'`\]]*|[\w$]*"""  # with its opening quote
_CONTROL = re.compile(
    rf"{_COMMENTS}(BEGIN|SAVEPOINT|COMMIT|END|RELEASE|{_ROLLBACK})\b"
    rf"{_COMMENTS}(?:SAVEPOINT\b{_COMMENTS})?({_NAME})",
    _FLAGS,
)
_LOCKS_AT_ONCE = re.compile(rf"{_COMMENTS}BEGIN\s+(?:IMMEDIATE|EXCLUSIVE)\b", _FLAGS)
_LEGACY = -1  # `Connection.autocommit`, from Python 3.12

_Transaction = tuple[str, ...]
"""The start of a transaction, and then its savepoints and writes. Empty if there is none."""
# No savepoint has such a name.
_BEGIN = " begin"
_CHANGE = " change"


class CommitWatcher:
    """Knows what one host has left unfinished.

    It calls `tell` before each statement, with the connection, and True if the statement commits.
    The methods that are named like SQLite's take the real one, the object and the arguments.
    """

    def __init__(self, tell: Callable[[Any, bool], None]) -> None:
        self._tell = tell
        self._transactions: dict[Any, _Transaction] = {}
        self.has_written = False
        self.used: set[int] = set()
        self.opened: set[int] = set()
        """The `id` of each connection that the code has used meanwhile, and has opened."""

    def unfinished(self) -> list[Any]:
        """The connections with a transaction that the code has worked in, and has not ended."""
        return [connection for connection in self._transactions if is_in_transaction(connection)]

    def has_uncommitted_writes(self) -> bool:
        """True if one of those transactions is not empty."""
        return any(_CHANGE in self._transactions[connection] for connection in self.unfinished())

    def forget(self, connection: Any) -> None:
        """Note that a transaction was rolled back from outside."""
        self._transactions.pop(connection, None)

    def _open(self, connection: Any) -> _Transaction:
        if not connection.in_transaction:
            return ()
        return self._transactions.get(connection) or (_BEGIN,)

    def _reach(self, connection: Any, sql: str, before: _Transaction) -> _Transaction:
        """Tell of a statement, and return the transaction after it."""
        after = _after(before, sql)
        commits = not after and bool((_COMMIT if before else _ANY_WRITE).match(sql))
        if commits and before:
            self._transactions[connection] = before
        self.used.add(id(connection))
        self._tell(connection, commits)
        if after and after != before:
            self._transactions[connection] = after
        self.has_written |= commits or (after != before and (not before or _CHANGE in after))
        return after

    @contextmanager
    def _following(self, connection: Any) -> Iterator[None]:
        """Correct what was foreseen of a call: if it fails, only the rows that it changed count.

        A connection whose transaction ends is forgotten, since a reference would keep it open.
        """
        before = self._open(connection) or (_BEGIN,)
        rows = connection.total_changes
        try:
            yield
        except sqlite_module().Error:
            if connection in self._transactions and is_in_transaction(connection):
                has_changed = connection.total_changes > rows
                self._transactions[connection] = (*before, _CHANGE) if has_changed else before
            raise
        finally:
            if not is_in_transaction(connection):
                self._transactions.pop(connection, None)

    def commit(self, real: Any, connection: Any, *failure: Any) -> Any:
        """`commit` and `__exit__`."""
        try:
            if not any(failure[:1]):
                self._reach(connection, "COMMIT", self._open(connection))
        except sqlite_module().Error as error:  # A write was made to fail.
            if failure:
                self.end(real, connection, type(error), error, None)
            raise
        return self.end(real, connection, *failure)

    def end(self, real: Any, connection: Any, *failure: Any) -> Any:
        """Commit or roll back. With `autocommit=False`, an empty transaction follows."""
        is_ignored = _autocommit(connection) is True
        has_ended = bool(failure)  # `__exit__` rolls back if it cannot commit
        try:
            result = real(connection, *failure)
            has_ended = True
        finally:
            if has_ended and not is_ignored:
                self._transactions.pop(connection, None)
        return result

    def set_mode(self, real: Any, connection: Any, mode: Any) -> None:
        """Set `isolation_level` to None or `autocommit` to True, which commits, or to another."""
        if mode is None or mode is True:
            self._reach(connection, "COMMIT", self._open(connection))
        with self._following(connection):
            real(connection, mode)

    def blobopen(self, real: Any, connection: Any, *args: Any, **options: Any) -> Any:
        """`blobopen`. The commit that closing a blob may cause is no point."""
        self.used.add(id(connection))
        self._tell(connection, False)
        return real(connection, *args, **options)

    def backup(self, real: Any, connection: Any, target: Any, **options: Any) -> Any:
        """`backup`, which is one commit to its target."""
        if isinstance(target, sqlite_module().Connection):
            self._tell(target, True)
        return real(connection, target, **options)

    def execute(self, real: Any, cursor: Any, sql: str, *args: Any) -> Any:
        """`execute`."""
        with self._following(cursor.connection):
            self._before(cursor.connection, sql)
            return real(cursor, sql, *args)

    def _before(self, connection: Any, sql: str) -> None:
        is_implicit = _autocommit(connection) == _LEGACY and connection.isolation_level is not None
        begun = (_BEGIN,) if is_implicit and _WRITE.match(sql) else ()
        self._reach(connection, sql, self._open(connection) or begun)

    def executemany(self, real: Any, cursor: Any, sql: str, rows: Iterable[Any]) -> Any:
        """`executemany`. Outside a transaction, each row is a commit."""

        def watched(rows: Iterator[Any]) -> Iterator[Any]:
            for row in rows:
                self._before(cursor.connection, sql)
                yield row

        with self._following(cursor.connection):
            return real(cursor, sql, watched(iter(rows)))

    def executescript(self, real: Any, cursor: Any, script: str) -> Any:
        """`executescript`, one transaction at a time."""
        connection = cursor.connection
        statements = [*_statements(script)]
        part = ""
        if _autocommit(connection) == _LEGACY:  # even an empty script commits what is open
            self.commit(lambda _: real(cursor, ""), connection)
        with self._following(connection):
            transaction = self._open(connection)
            for statement in statements:
                part += statement
                if not (transaction := self._reach(connection, statement, transaction)):
                    real(cursor, part)
                    part = ""
            return real(cursor, part)


def takes_write_lock(sql: str) -> bool:
    """True for a statement after which its transaction is known to hold the write lock."""
    return bool(_LOCKS_AT_ONCE.match(sql) or _WRITE.match(sql))


def _autocommit(connection: Any) -> int:
    return getattr(connection, "autocommit", _LEGACY)


def is_in_transaction(connection: Any) -> bool:
    """True for an open connection with an open transaction."""
    try:
        return bool(connection.in_transaction)
    except sqlite_module().ProgrammingError:  # closed
        return False


def _after(transaction: _Transaction, sql: str) -> _Transaction:
    """The transaction after a statement. An unknown savepoint is taken to be the outermost."""
    if not (found := _CONTROL.match(sql)):
        is_change = transaction[-1:] not in ((), (_CHANGE,)) and _ANY_WRITE.match(sql)
        return (*transaction, _CHANGE) if is_change else transaction
    verb = found[1].upper()
    name = found[2].lower().lstrip("\"'`[ ")
    at = max((at for at, mark in enumerate(transaction) if mark == name), default=0)
    if verb in ("BEGIN", "SAVEPOINT"):
        return *transaction, _BEGIN if verb == "BEGIN" else name
    if verb == "RELEASE" and at:
        outer = transaction[:at]
        return (*outer, _CHANGE) if _CHANGE in transaction[at:] else outer
    return transaction[: at + 1] if verb.endswith("TO") else ()


def _statements(script: str) -> Iterator[str]:
    begun = ""
    for piece in re.split(r"(?<=;)", script):
        if sqlite_module().complete_statement(begun := begun + piece):
            yield begun
            begun = ""
    if begun.strip():
        yield begun


def sqlite_methods() -> Iterator[tuple[type, str, object]]:
    """The methods and attributes to replace, each with its class and its name."""
    if (sqlite := sqlite_module()) is None:
        return
    connection = sqlite.Connection
    cursor = sqlite.Cursor
    for name in ("commit", "__exit__"):
        yield connection, name, _routed(vars(connection)[name], CommitWatcher.commit)
    yield connection, "rollback", _routed(vars(connection)["rollback"], CommitWatcher.end)
    for name in sorted(vars(connection).keys() & {"isolation_level", "autocommit"}):
        real = vars(connection)[name]
        setter = _routed(real.__set__, CommitWatcher.set_mode)
        yield connection, name, property(real.__get__, setter, real.__delete__)
    for name in ("blobopen", "backup"):
        yield connection, name, _routed(vars(connection)[name], getattr(CommitWatcher, name))
    for name in ("execute", "executemany", "executescript"):
        yield cursor, name, _routed(vars(cursor)[name], getattr(CommitWatcher, name))
        yield connection, name, _routed(vars(connection)[name], _on_new_cursor)


def _on_new_cursor(_: CommitWatcher, real: Any, connection: Any, *args: Any) -> Any:
    return getattr(sqlite_module().Connection.cursor(connection), real.__name__)(*args)


def _routed(real: Any, method: Callable[..., Any]) -> Callable[..., Any]:
    @wraps(real)
    def routed(*args: Any, **options: Any) -> Any:
        if (scheduler := here.scheduler) is None:
            return real(*args, **options)
        databases = scheduler.databases
        private = databases.private
        was_writing = private is not None and private.begin(args[0])
        if scheduler.files.is_on and (watcher := databases.watcher()) is not None:
            try:
                result = method(watcher, real, *args, **options)
            except sqlite_module().Error:
                databases.failed()
                raise
        else:
            result = real(*args, **options)
        if scheduler.files.is_on:
            databases.note(args[0], result)
        if private is not None:
            is_writing = private.end(args[0], real.__name__, args[1:], result)
            databases.unnoticed += was_writing and is_writing
        return result

    return routed
