"""A log in one SQLite file that survives `kill -9` and loss of power."""

from __future__ import annotations

import contextlib
import sqlite3
from collections.abc import Iterator
from pathlib import Path
from typing import Self

from .log import StorageError

_APPLICATION_ID = 0x51756F72  # "Quor": tells our files from other SQLite files
_VERSION = 1
_REOPEN = "the log is broken until it is closed and opened again"


class SqliteLog:
    """A `StorageLog` in a SQLite file, for one process at a time.

    An entry that is not forced waits in an open transaction, so a crash loses it. Forcing commits:
    with `synchronous=FULL` the write-ahead log is synced to the device before `commit` returns.

    If SQLite fails, the method raises StorageError, and so do later calls until the log is closed
    and reopened. The file then has all forced entries. It has all unforced ones if closing could
    write them, and otherwise none. An entry whose own `append` failed may or may not be there.
    """

    def __init__(self, path: str | Path) -> None:
        self._path = Path(path)
        self._closed = False
        self._broken = ""  # by this error
        # The open transaction, for SQLite takes all of it back when one statement of it fails.
        self._pending: list[tuple[str, tuple[object, ...]]] = []
        with contextlib.suppress(OSError):  # The file exists, or SQLite will name the obstacle.
            self._path.touch(0o600, exist_ok=False)  # SQLite would let all users read it.
        try:
            self._connection = sqlite3.connect(self._path, isolation_level=None, timeout=0)
        except sqlite3.Error as error:
            raise StorageError(f"{self._path}: {error}") from error
        try:
            self._open()
        except (sqlite3.Error, OSError, MemoryError) as error:
            self._connection.close()
            raise StorageError(f"{self._path}: {error or 'out of memory'}") from error
        except StorageError:
            self._connection.close()
            raise

    def append(self, key: str, entry: bytes, *, forced: bool) -> None:
        """Add an entry; see `StorageLog.append`."""
        values = (key, bytes(memoryview(entry)))  # text would be stored, and not be read again
        with self._working():
            self._begin()
            added = self._connection.execute("INSERT INTO log (key, entry) VALUES (?, ?)", values)
            again = "INSERT OR IGNORE INTO log (position, key, entry) VALUES (?, ?, ?)"
            if forced:
                self._commit()
            else:
                self._pending.append((again, (added.lastrowid, *values)))

    def force(self) -> None:
        """Commit the open transaction; returns once it is on the device."""
        with self._working():
            self._commit()

    def entries(self) -> tuple[tuple[str, bytes], ...]:
        """All entries, oldest first, those not yet durable included."""
        with self._working():
            rows = self._connection.execute("SELECT key, entry FROM log ORDER BY position")
            return tuple((str(key), bytes(entry)) for key, entry in rows)

    def discard(self, key: str) -> None:
        """Drop all entries of a key."""
        drop = "DELETE FROM log WHERE key = ?", (key,)
        with self._working():
            self._begin()
            self._connection.execute(*drop)
            self._pending.append(drop)

    def close(self) -> None:
        """Force pending operations and release the file. A second call does nothing.

        Closing a broken log tries to save pending operations, and does not raise again.
        """
        if self._closed:
            return
        told = bool(self._broken)
        try:
            with contextlib.suppress(StorageError):
                self.force()
            if self._broken:
                self._write_again()
        except (sqlite3.Error, MemoryError) as error:
            if not told:
                raise StorageError(f"{self._path}: {error}; what was not forced is lost") from error
        finally:
            self._connection.close()
            self._closed = True

    def __enter__(self) -> Self:
        """Use as a context manager: closed at the end."""
        return self

    def __exit__(self, *_: object) -> None:
        """Close the log, forcing pending operations even after an exception."""
        self.close()

    def _open(self) -> None:
        run = self._connection.execute
        # SQLite pads a truncated last page with zeros, unless the write-ahead log has the page.
        behind = self._path.with_name(f"{self._path.name}-wal")
        alone = 0 if behind.exists() and behind.stat().st_size else self._path.stat().st_size
        # Two processes appending to one log would each recover the other's transactions.
        run("PRAGMA locking_mode=EXCLUSIVE")
        found = run("PRAGMA application_id").fetchone()[0]
        empty = run("SELECT count(*) FROM sqlite_master").fetchone()[0] == 0
        if not empty and found != _APPLICATION_ID:
            raise StorageError(f"{self._path}: this SQLite file is not a log of ours")
        if alone % run("PRAGMA page_size").fetchone()[0]:
            raise StorageError(f"{self._path}: the end of the file is missing")
        mode = run("PRAGMA journal_mode=WAL").fetchone()[0]
        if mode != "wal":
            raise StorageError(f"{self._path}: no write-ahead log here (journal mode {mode})")
        run("PRAGMA synchronous=FULL")
        run("PRAGMA fullfsync=ON")  # macOS: flush the device's own cache too
        run("BEGIN IMMEDIATE")
        version = run("PRAGMA user_version").fetchone()[0]
        if not empty and version != _VERSION:
            run("ROLLBACK")
            raise StorageError(
                f"{self._path}: log version {version}, this code reads version {_VERSION}"
            )
        if empty:  # else nothing is written: a log can be read where the disk is full
            run(
                "CREATE TABLE log (position INTEGER PRIMARY KEY AUTOINCREMENT,"
                " key TEXT NOT NULL, entry BLOB NOT NULL)"
            )
            run("CREATE INDEX log_key ON log (key)")
            run(f"PRAGMA application_id={_APPLICATION_ID}")
            run(f"PRAGMA user_version={_VERSION}")
        run("COMMIT")

    def _begin(self) -> None:
        if not self._connection.in_transaction:
            self._connection.execute("BEGIN IMMEDIATE")

    def _commit(self) -> None:
        if self._connection.in_transaction:
            self._connection.execute("COMMIT")
        self._pending = []

    def _write_again(self) -> None:
        """Commit the operations that were pending when the log broke. Idempotent."""
        if self._connection.in_transaction:
            self._connection.execute("ROLLBACK")
        self._begin()
        for statement, values in self._pending:
            self._connection.execute(statement, values)
        self._commit()

    @contextlib.contextmanager
    def _working(self) -> Iterator[None]:
        """Turn SQLite's errors into StorageError, and refuse to use a broken log."""
        if self._broken:
            raise StorageError(f"{self._path}: an earlier error ({self._broken}): {_REOPEN}")
        try:
            yield
        except sqlite3.ProgrammingError as error:  # closed, or another thread's: nothing was tried
            raise StorageError(f"{self._path}: {error}") from error
        except (sqlite3.Error, MemoryError) as error:
            self._broken = str(error) or "out of memory"
            raise StorageError(f"{self._path}: {self._broken}; {_REOPEN}") from error
