"""Makes each commit to SQLite a moment at which the code can crash, also where it does not wait."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import wraps
from typing import Any

from .scheduler import here
from .sqlite_locks import close_by_id, sqlite_module

_FLAGS = re.IGNORECASE | re.DOTALL
_COMMENTS = r"(?:\s|--[^\n]*+|/\*.*?\*/)*+"
_WRITES = r"(?:INSERT|UPDATE|DELETE|REPLACE)\b"
_WRITE = re.compile(_COMMENTS + _WRITES, _FLAGS)
_VERSION = r"PRAGMA\s+(?:\w+\.)?user_version(?=\s*[=(])"
_SCHEMA = rf"(?:ALTER|DROP|{_VERSION}|CREATE(?!(?:\s+\w+){{1,2}}\s+IF\s+NOT\b))\b"
_ANY_WRITE = re.compile(rf"{_COMMENTS}(?:(?:WITH\b.*\)\s*)?{_WRITES}|{_SCHEMA})", _FLAGS)
_BEGIN = re.compile(rf"{_COMMENTS}(?:BEGIN|SAVEPOINT)\b", _FLAGS)
_COMMIT = re.compile(rf"{_COMMENTS}(?:COMMIT|END|RELEASE)\b", _FLAGS)
_END = re.compile(rf"{_COMMENTS}(?:COMMIT|END|ROLLBACK(?!.*\bTO\b))\b", _FLAGS)
_LEGACY = -1  # `Connection.autocommit`, from Python 3.12


class CommitWatcher:
    """Calls `tell` before each statement, with True if that commits, and knows what is unfinished.

    The methods that are named like SQLite's take the real one, the object and the arguments.
    """

    def __init__(self, tell: Callable[[bool], None]) -> None:
        self._tell = tell
        self._begun: dict[Any, None] = {}
        self.has_written = False
        self.opened: set[int] = set()
        """The `id` of each connection that the code has opened meanwhile."""

    def unfinished(self) -> list[Any]:
        """The connections with a transaction that the code has worked in, and has not ended."""
        found = []
        for one in self._begun:
            with suppress(sqlite_module().ProgrammingError):  # closed
                found += [one] * one.in_transaction
        return found

    def roll_back(self) -> None:
        """End the unfinished transactions, as the death of their process does."""
        for one in self.unfinished():
            try:
                sqlite_module().Connection.rollback(one)
                if getattr(one, "autocommit", _LEGACY) is True:  # then `rollback` does nothing
                    one.autocommit = _LEGACY
                    sqlite_module().Connection.rollback(one)
                    one.autocommit = True
            except sqlite_module().ProgrammingError:  # another thread's
                close_by_id({id(one)} & self.opened)

    def _reach(self, connection: Any, *, commits: bool, writes: bool = False) -> None:
        """Tell of a statement. If it `writes`, a transaction that outlasts it is unfinished."""
        if commits:
            self._begun[connection] = None
        self._tell(commits)
        self.has_written |= commits or writes
        if commits:
            self._begun.pop(connection, None)
        if writes:
            self._begun[connection] = None

    def commit(self, real: Any, connection: Any, *failure: Any) -> Any:
        """`commit` and `__exit__`."""
        if not any(failure[:1]):
            is_ignored = getattr(connection, "autocommit", _LEGACY) is True
            commits = connection.in_transaction
            self._reach(connection, commits=commits, writes=commits and is_ignored)
        return real(connection, *failure)

    def execute(self, real: Any, cursor: Any, sql: str, *args: Any) -> Any:
        """`execute`."""
        self._before(cursor.connection, sql)
        return real(cursor, sql, *args)

    def _before(self, connection: Any, sql: str) -> None:
        is_legacy = getattr(connection, "autocommit", _LEGACY) == _LEGACY
        begins_itself = is_legacy and connection.isolation_level is not None and _WRITE.match(sql)
        writes = bool(_ANY_WRITE.match(sql))
        if connection.in_transaction or begins_itself or _BEGIN.match(sql):
            commits = bool(_COMMIT.match(sql))
            may_go_on = commits and not _END.match(sql)  # the savepoint may be an inner one
            writes = writes or may_go_on or bool(_BEGIN.match(sql))
            self._reach(connection, commits=commits, writes=writes)
        else:
            self._reach(connection, commits=writes)

    def executemany(self, real: Any, cursor: Any, sql: str, rows: Iterable[Any]) -> Any:
        """`executemany`. Outside a transaction, each row is a commit."""

        def watched() -> Iterator[Any]:
            for row in rows:
                self._before(cursor.connection, sql)
                yield row

        return real(cursor, sql, watched())

    def executescript(self, real: Any, cursor: Any, script: str) -> Any:
        """`executescript`, one transaction at a time."""
        for part in ("", *_transactions(script)):  # even an empty script commits what is open
            writes = any(map(_ANY_WRITE.match, _statements(part)))
            commits = writes or cursor.connection.in_transaction
            self._reach(cursor.connection, commits=commits, writes=commits)  # it may lack its end
            real(cursor, part)
        return cursor


def _statements(script: str) -> Iterator[str]:
    begun = ""
    for piece in re.split(r"(?<=;)", script):
        if sqlite_module().complete_statement(begun := begun + piece):
            yield begun
            begun = ""
    yield from [begun] * bool(begun.strip())


def _transactions(script: str) -> Iterator[str]:
    begun = ""
    for statement in _statements(script):
        begun += statement
        if _END.match(statement) or not _BEGIN.match(begun):
            yield begun
            begun = ""
    yield from [begun] * bool(begun)


def sqlite_methods() -> Iterator[tuple[type, str, Callable[..., Any]]]:
    """The methods to replace, each with its class and its name."""
    if (sqlite := sqlite_module()) is None:
        return
    connection, cursor = sqlite.Connection, sqlite.Cursor
    for name in ("commit", "__exit__"):
        yield connection, name, _routed(vars(connection)[name], CommitWatcher.commit)
    for name in ("execute", "executemany", "executescript"):
        yield cursor, name, _routed(vars(cursor)[name], getattr(CommitWatcher, name))
        yield connection, name, _routed(vars(connection)[name], _on_new_cursor)


def _on_new_cursor(_: CommitWatcher, real: Any, connection: Any, *args: Any) -> Any:
    return getattr(sqlite_module().Connection.cursor(connection), real.__name__)(*args)


def _routed(real: Any, method: Callable[..., Any]) -> Callable[..., Any]:
    @wraps(real)
    def routed(*args: Any) -> Any:
        watcher = here.scheduler and here.scheduler.files.commits
        return method(watcher, real, *args) if watcher else real(*args)

    return routed
