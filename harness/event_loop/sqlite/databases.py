"""SQLite as a resource: its commits are points, and a dead host has no transaction and no lock."""

from __future__ import annotations

import gc
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from quorate.support.omissions import Omission, OmissionKind, Variant

from ..resources import Point, PointKind, Resource, RunProfile
from ..scheduler import HostDied, Scheduler, TaskGroup, here, unscheduled
from ..threaded.threads import current_group, local
from .commits import CommitWatcher, is_in_transaction
from .locks import abort, close, is_locked, sqlite_module
from .private import PrivateConnections

SQLITE = "sqlite"
_FACTORY = 4  # the position of that argument of `connect`, after the database
_SUFFIXES = "", "-journal", "-wal", "-shm"
_SYNCHRONOUS = "OFF", "NORMAL"  # the levels below FULL
_OTHER_BINDINGS = "apsw", "pysqlite3", "sqlcipher3", "sqlean"  # Each may bring its own SQLite.


class SqliteDatabases(Resource):
    """The connections of one run. SQLite syncs each commit, or else `doubts` says so.

    It refers to cursors and to hosts' connections only weakly, since dropping one frees its lock.
    """

    name = SQLITE
    profile = RunProfile(points=frozenset({PointKind.COMMIT}))

    def __init__(self, loop: Any) -> None:
        self._loop = loop
        self._owners = WeakKeyDictionary[Any, TaskGroup]()
        self._borrowed: dict[Any, TaskGroup] = {}
        """The connections that no host has opened, with the host whose transaction is open."""
        self._readers = WeakSet[Any]()
        self.watchers: dict[TaskGroup, CommitWatcher] = {}
        """The transactions of each host in the step that is watched, or was watched last."""
        self._has_no_steps = loop.files.is_on and loop.scheduler.chooser.schedule.rules > 1
        """True if faults name the hosts. No step ends then, so a point follows each commit too."""
        self._is_watching = self._has_no_steps
        self._announced: set[object] = set()
        """The threads whose next commit has had its point."""
        self._has_blobs = False
        self.stale_use = ""
        """A line at which living code has used a connection that a crash had closed."""
        self._committed: set[tuple[TaskGroup, object]] = set()
        """The hosts and threads with a commit that no point has followed yet."""
        self._unseen: dict[str, None] = {}
        self._unsynced: dict[str, None] = {}
        self._private: PrivateConnections | None = None

    @property
    def private(self) -> PrivateConnections | None:
        """Those of the step that is followed. A look at the state is no part of that."""
        return None if self._loop.threads.is_peeking else self._private

    def follow_step(self) -> None:
        """See `Resource`."""
        self._private = PrivateConnections()

    def classes(self) -> tuple[type, ...]:
        """See `Resource`."""
        sqlite = sqlite_module()
        return (sqlite.Connection, sqlite.Cursor, sqlite.Row) if sqlite else ()

    def hears(self, function: Any) -> bool:
        """See `Resource`."""
        if self.private is None or not isinstance(function.__self__, self.classes()):
            return False
        self.unnoticed += self.private.hides(function)
        return True

    def used(self) -> set[int]:
        """See `Resource`."""
        return self._private.used if self._private else set()

    def can_act_unheard(self) -> bool:
        """See `Resource`."""
        return self.private is not None and self.private.has_open_query()

    def is_midway(self) -> bool:
        """See `Resource`."""
        return any(map(is_in_transaction, self._owners))

    def watch(self, *, is_on: bool) -> None:
        """See `Resource`."""
        self._is_watching = is_on
        self._announced.clear()
        if is_on:
            self.watchers = {}

    def watcher(self) -> CommitWatcher | None:
        """The watcher for the statements of the code that runs, if they are followed."""
        if not self._is_watching or (host := self._loop.hosts.owner(SQLITE)) is None:
            return None
        if host not in self.watchers:
            self.profile.note()
            self.watchers[host] = CommitWatcher(partial(self._before_statement, host))
        return self.watchers[host]

    def _before_statement(self, host: TaskGroup, connection: Any, commits: bool) -> None:
        if host.dead:
            raise HostDied
        if self._has_no_steps:
            self._after_commit(host, connection)
        if not commits:
            return
        text = f"before a commit to SQLite ({self._loop.files.line()})"
        point = Point(PointKind.COMMIT, SQLITE, text)
        self._loop.hosts.announce(host, point)
        self._announced.add(local.thread)
        if not self._has_no_steps:
            self._note_setting(connection)
        else:  # A connection that is older than the run reports nothing, and nor does a backup.
            self._committed.add((host, local.thread))

    def _after_commit(self, host: TaskGroup, connection: Any) -> None:
        if (host, local.thread) in self._committed:
            self._committed.remove((host, local.thread))
            self._note_setting(connection)
            text = f"after a commit to SQLite ({self._loop.files.line()})"
            self._loop.hosts.announce(host, Point(PointKind.COMMIT, SQLITE, text))

    def failed(self) -> None:
        """Note that a method has raised. Raises HostDied if a crash has closed its connection."""
        if self._has_no_steps and (host := current_group()) is not None:
            self._committed.discard((host, local.thread))
            if host.dead:
                raise HostDied

    def _note_setting(self, connection: Any) -> None:
        if setting := _unsafe_setting(connection):
            self._unsynced.setdefault(setting)

    def opened(self, path: str) -> None:
        """Note the file of a connection whose commits are all reported to `committed`."""
        name = os.path.basename(path)
        if sys.modules.keys().isdisjoint(_OTHER_BINDINGS):
            self._loop.files.disk.delegated.update(name + suffix for suffix in _SUFFIXES)

    def committed(self) -> None:
        """Note a commit that SQLite itself reports. No point may have come before it."""
        if not self._is_watching or (host := self._loop.hosts.owner(SQLITE)) is None:
            return
        gets_a_point = self._has_no_steps and not self._has_blobs  # at the end of its statement
        if local.thread not in self._announced and not gets_a_point:
            self._unseen[f"a commit to SQLite ({self._loop.files.line()})"] = None
        self._announced.discard(local.thread)
        if self._has_no_steps:
            self._committed.add((host, local.thread))

    def connect(self, real: Any, database: Any, *args: Any, **options: Any) -> Any:
        """`sqlite3.connect`. A database in memory outlasts its host, since it stands for a file."""
        if (host := self._loop.hosts.owner(SQLITE)) is None:
            return real(database, *args, **options)
        if host.dead:
            raise HostDied
        if len(args) <= _FACTORY and options.get("factory") in (None, sqlite_module().Connection):
            options["factory"] = _weakly_referable()
        if not any(word in str(database) for word in (":memory:", "mode=memory", "mode=ro")):
            self._loop.files.guard(os.fsdecode(database).removeprefix("file:"), None)
        connection = real(database, *args, **options)
        if (watcher := self.watcher()) is not None:
            watcher.opened.add(id(connection))
        if not any(word in str(database) for word in (":memory:", "mode=memory")):
            with suppress(TypeError):  # The program's own factory has made it.
                self._owners[connection] = host
        return connection

    def note(self, subject: Any, result: object) -> None:
        """Note what a method of a connection or a cursor has left unfinished. Raises HostDied."""
        sqlite = sqlite_module()
        is_blob = isinstance(result, sqlite.Blob)
        if is_blob or isinstance(result, sqlite.Cursor):
            self._readers.add(result)
            self._has_blobs |= is_blob
        connection = subject.connection if isinstance(subject, sqlite.Cursor) else subject
        if not is_in_transaction(connection):
            self._borrowed.pop(connection, None)
        elif (host := current_group()) and host.is_called and connection not in self._owners:
            self._borrowed.setdefault(connection, host)
        if self._has_no_steps and (host := current_group()) is not None:
            self._after_commit(host, connection)

    def _readers_of(self, connection: Any) -> list[Any]:
        return [x for x in self._readers if any(y is connection for y in gc.get_referents(x))]

    def abort(self, host: TaskGroup) -> None:
        """End the transactions and queries that a host has left unfinished in the watched step."""
        if (watcher := self.watchers.get(host)) is None:
            return
        parts = (part for reader in self._readers for part in gc.get_referents(reader))
        connections = (x for x in parts if isinstance(x, sqlite_module().Connection))
        used = (x for x in connections if id(x) in watcher.used and not is_in_transaction(x))
        for connection in dict.fromkeys((*watcher.unfinished(), *used)):
            try:
                abort(connection, self._readers_of(connection))
                watcher.forget(connection)
            except sqlite_module().ProgrammingError:  # It is another thread's.
                if id(connection) in watcher.opened:
                    close(connection, self._readers_of(connection))

    def release(self, host: TaskGroup) -> str:
        """Roll back the host's transactions, and close the databases that it has opened."""
        self.abort(host)
        for connection in [x for x, user in self._borrowed.items() if user is host]:
            with suppress(sqlite_module().ProgrammingError):  # It is closed, or another thread's.
                abort(connection, self._readers_of(connection))
            del self._borrowed[connection]
        for connection in [x for x, owner in self._owners.items() if owner is host]:
            close(connection, self._readers_of(connection))
            del self._owners[connection]
            if self._has_no_steps and type(connection) is _weakly_referable():
                connection.__class__ = _closed_by_a_crash()
        return ""

    def is_held_by(self, host: TaskGroup) -> bool:
        """True if a transaction is still open that a host has worked in."""
        return host in self.watchers and bool(self.watchers[host].unfinished())

    def is_lock_error(self, error: Exception) -> bool:
        """See `Resource`."""
        return is_locked(error)

    def doubts(self, *, power_loss: bool) -> list[Omission]:
        """See `Resource`."""
        found = Variant.UNSEEN_WRITE.each(self._unseen)
        if power_loss:
            found += OmissionKind.UNSYNCED_COMMIT.each(self._unsynced)
        return found


def _unsafe_setting(connection: Any) -> str:
    """The setting by which a power loss can undo or damage a connection's commits, if any."""
    cursor = sqlite_module().Cursor(connection)

    def pragma(name: str, column: int = 0) -> Any:
        with unscheduled():
            value = cursor.execute(f"PRAGMA {name}").fetchall()[0][column]
        return value.decode() if isinstance(value, bytes) else value

    with suppress(sqlite_module().Error, IndexError):  # as under an authorizer
        if not pragma("database_list", 2):  # It has no file.
            return ""
        if (level := pragma("synchronous")) < len(_SYNCHRONOUS):
            return f"`synchronous = {_SYNCHRONOUS[level]}`"
        if (mode := pragma("journal_mode")) in ("off", "memory"):
            return f"`journal_mode = {mode.upper()}`"
    return ""


def sqlite_functions() -> dict[Any, Callable[..., Any]]:
    """The functions to intercept, each with one that takes the scheduler and then the arguments."""
    sqlite = sqlite_module()
    return {sqlite.connect: partial(_connect, sqlite.connect)} if sqlite else {}


def _connect(real: Any, scheduler: Scheduler, /, *args: Any, **options: Any) -> Any:
    databases = scheduler.databases
    connect = partial(databases.connect, real) if scheduler.files.is_on else real
    connection = connect(*args, **options)
    if databases.private is not None:
        databases.unnoticed += databases.private.open(connection, (args, options))
    return connection


@cache
def _weakly_referable() -> type:
    """A class of connections that differs from SQLite's own only in that."""
    base = sqlite_module().Connection
    return type(base.__name__, (base,), {"__slots__": ("__weakref__",), "__module__": "sqlite3"})


@cache
def _closed_by_a_crash() -> type:
    """A class for a dead host's connections. An argument or a global may still refer to one."""
    base = _weakly_referable()

    def noting(name: str) -> Callable[..., Any]:
        def method(*args: Any, **options: Any) -> Any:
            if (scheduler := here.scheduler) is not None:
                if (host := current_group()) is not None and host.dead:
                    raise HostDied
                scheduler.databases.stale_use = scheduler.files.line()
            return getattr(base, name)(*args, **options)

        return method

    names = "__enter__", "cursor", "execute", "executemany", "executescript"
    return type(base.__name__, (base,), {"__slots__": (), **{name: noting(name) for name in names}})
