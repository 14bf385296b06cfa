"""Reaches into SQLite: for its waits, its commits, its syncs, and the locks of a dead host.

SQLite sleeps through a function of its file system layer, `xSleep`, which is replaced here. So it
still decides by itself when to wait, for how long, and when waiting would be a deadlock.
"""

from __future__ import annotations

import ctypes
import os
import threading
from collections.abc import Collection, Iterable
from contextlib import ExitStack, suppress
from functools import cache
from typing import Any

from ..scheduler import TaskGroup, here, unscheduled
from ..threaded import threads

_Sleep = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_int)
_CommitHook = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p)
_Extension = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p, ctypes.c_void_p)
_OpenFolder = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_char_p, ctypes.c_void_p)
_SetCall = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_char_p, ctypes.c_void_p)
_GetCall = ctypes.CFUNCTYPE(ctypes.c_void_p, ctypes.c_void_p, ctypes.c_char_p)
_OPEN_FOLDER = b"openDirectory"  # SQLite opens a file's folder only to sync it.
_FIRST_SLEEP = 1000  # microseconds
_LONG_WAIT = 1_000_000  # microseconds
_waited = threading.local()


class _FileSystem(ctypes.Structure):
    """The beginning of `sqlite3_vfs`."""

    _fields_ = (
        ("numbers", ctypes.c_int * 3),
        ("pointers", ctypes.c_void_p * 12),
        ("sleep", ctypes.c_void_p),
        ("more_pointers", ctypes.c_void_p * 3),
        ("set_system_call", _SetCall),
        ("get_system_call", _GetCall),
    )


@cache
def sqlite_module() -> Any:
    """The module in C behind `sqlite3`, or None."""
    with suppress(ImportError):  # Python can be built without it
        return __import__("_sqlite3")
    return None


@cache
def _library() -> ctypes.CDLL | None:
    """SQLite's functions in C. None if this Python hides them."""
    with suppress(OSError):
        library = ctypes.CDLL(getattr(sqlite_module(), "__file__", None))
        return library if hasattr(library, "sqlite3_vfs_find") else None
    return None


@cache
def _file_system() -> tuple[Any, Any] | None:
    """SQLite's default layer and a new `xSleep`."""
    if (library := _library()) is None:
        return None
    find = library.sqlite3_vfs_find
    find.restype = ctypes.POINTER(_FileSystem)
    system = find(None).contents
    real = _Sleep(system.sleep)

    def sleep(layer: int, microseconds: int) -> int:
        if (scheduler := here.scheduler) is None:
            return int(real(layer, microseconds))
        so_far = getattr(_waited, "total", 0) if microseconds > _FIRST_SLEEP else 0
        _waited.total = so_far + microseconds
        scheduler.has_waited_long |= _waited.total >= _LONG_WAIT
        host = threads.current_group() or TaskGroup("")
        host.sleepers += 1
        with suppress(BaseException):  # none can pass through C; the next wait raises it again
            threads.wait(scheduler, lambda: False, microseconds / 1e6)
        host.sleepers -= 1
        return microseconds

    return system, _Sleep(sleep)


def sleeping_virtually() -> ExitStack:
    """Replace SQLite's way to sleep, for all connections of this process."""
    undo = ExitStack()
    if (found := _file_system()) is not None:
        system, sleep = found
        undo.callback(setattr, system, "sleep", system.sleep)
        system.sleep = ctypes.cast(sleep, ctypes.c_void_p).value
    return undo


@cache
def _commit_reports() -> tuple[Any, Any] | None:
    """The library, and an extension that has SQLite report each commit of a new connection."""
    if (library := _library()) is None:
        return None
    library.sqlite3_db_filename.argtypes = ctypes.c_void_p, ctypes.c_char_p
    library.sqlite3_db_filename.restype = ctypes.c_char_p
    library.sqlite3_commit_hook.argtypes = ctypes.c_void_p, _CommitHook, ctypes.c_void_p

    def committed(_: int) -> int:
        if here.scheduler is not None:
            here.scheduler.databases.committed()
        return 0

    hook = _CommitHook(committed)

    def opened(connection: int, *_: int) -> int:
        if here.scheduler is not None and here.scheduler.files.is_on:
            library.sqlite3_commit_hook(connection, hook, None)
            if path := library.sqlite3_db_filename(connection, b"main"):
                here.scheduler.databases.opened(os.fsdecode(path))
        return 0

    return library, _Extension(opened)


def reporting_commits() -> ExitStack:
    """Tell the run's databases of each commit, whatever has caused it."""
    undo = ExitStack()
    if (found := _commit_reports()) is not None:
        library, extension = found
        library.sqlite3_auto_extension(extension)
        undo.callback(library.sqlite3_cancel_auto_extension, extension)
    return undo


@cache
def _sync_reports() -> tuple[Any, Any] | None:
    """SQLite's default layer, and a system call for it that reports each sync of a folder."""
    if (found := _file_system()) is None:
        return None
    system, _ = found
    has_calls = system.numbers[0] >= 3 and system.get_system_call  # by the layer's version
    if not (has_calls and (address := system.get_system_call(ctypes.byref(system), _OPEN_FOLDER))):
        return None
    real = _OpenFolder(address)

    def open_folder(file: bytes, descriptor: int) -> int:
        scheduler = here.scheduler
        with unscheduled():
            if scheduler is not None and scheduler.files.is_on:
                scheduler.files.synced_folder(os.path.dirname(os.fsdecode(file)))
            return int(real(file, descriptor))

    return system, _OpenFolder(open_folder)


def reporting_syncs() -> ExitStack:
    """Tell the run's files of each folder that SQLite syncs."""
    undo = ExitStack()
    if (found := _sync_reports()) is not None:
        system, open_folder = found
        layer = ctypes.byref(system)
        real = system.get_system_call(layer, _OPEN_FOLDER)
        system.set_system_call(layer, _OPEN_FOLDER, open_folder)
        undo.callback(system.set_system_call, layer, _OPEN_FOLDER, real)
    return undo


def is_locked(error: BaseException | None) -> bool:
    """True if SQLite has refused a lock, whichever library has wrapped its error."""
    sqlite = sqlite_module()
    seen = set()
    while sqlite and error is not None and id(error) not in seen:
        code = getattr(error, "sqlite_errorcode", 0) & 0xFF  # without the extended part
        if code in (sqlite.SQLITE_BUSY, sqlite.SQLITE_LOCKED):
            return True
        seen.add(id(error))
        error = error.__cause__ or error.__context__
    return False


def abort(connection: Any, readers: Iterable[Any]) -> None:
    """Undo all that a connection has begun, and free its locks. It stays open.

    `readers` are its cursors and blobs, which hold a lock until they are finished.
    Raises ProgrammingError if the connection is closed, or belongs to another thread.
    """
    sqlite = sqlite_module()
    with unscheduled():
        if has_begun := not connection.in_transaction:
            sqlite.Cursor(connection).execute("BEGIN")  # else the end of a blob would commit
        for reader in readers:
            with suppress(sqlite.Error):  # It is closed, or it is being unwound.
                if isinstance(reader, sqlite.Blob):
                    reader.close()
                else:
                    sqlite.Cursor.execute(reader, "")
        if has_begun or getattr(connection, "autocommit", None) is True:  # `rollback` does nothing
            sqlite.Cursor(connection).execute("ROLLBACK")
        else:
            sqlite.Connection.rollback(connection)


def close(connection: Any, readers: Collection[Any]) -> None:
    """Close a connection without a commit, whichever thread it belongs to."""
    sqlite = sqlite_module()
    with suppress(sqlite.Error):
        abort(connection, readers)
    with unscheduled():
        sqlite.Connection.__init__(connection, ":memory:")  # else only its own thread may close it
    for reader in readers:
        with suppress(sqlite.Error):
            reader.close()
    sqlite.Connection.close(connection)
