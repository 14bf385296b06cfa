"""Lets SQLite wait for a lock in virtual time, and takes its locks from a host that has died.

SQLite sleeps through a function of its file system layer, `xSleep`, which is replaced here. So it
still decides by itself when to wait, for how long, and when waiting would be a deadlock.
"""

from __future__ import annotations

import ctypes
import gc
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cache, partial
from typing import Any

from . import threads
from .scheduler import HostDied, Scheduler, TaskGroup, here

_Sleep = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_int)
_FIRST_SLEEP, _LONG_WAIT = 1000, 1_000_000  # microseconds
_waited = threading.local()


class _FileSystem(ctypes.Structure):
    """The beginning of `sqlite3_vfs`."""

    _fields_ = (
        ("numbers", ctypes.c_int * 3),
        ("pointers", ctypes.c_void_p * 12),
        ("sleep", ctypes.c_void_p),
    )


def sqlite_module() -> Any:
    """The module in C behind `sqlite3`, or None."""
    with suppress(ImportError):  # Python can be built without it
        return __import__("_sqlite3")
    return None


@cache
def _file_system() -> tuple[Any, Any] | None:
    """SQLite's default layer and a new `xSleep`. None if this Python hides the library."""
    try:
        find = ctypes.CDLL(getattr(sqlite_module(), "__file__", None)).sqlite3_vfs_find
    except (OSError, AttributeError):
        return None
    find.restype = ctypes.POINTER(_FileSystem)
    system = find(None).contents
    real = _Sleep(system.sleep)

    def sleep(layer: int, microseconds: int) -> int:
        if (scheduler := here.scheduler) is None:
            return int(real(layer, microseconds))
        _waited.total = microseconds + getattr(_waited, "total", 0) * (microseconds > _FIRST_SLEEP)
        scheduler.has_waited_long |= _waited.total >= _LONG_WAIT
        host = threads.current_group() or TaskGroup("")
        host.sleepers += 1
        with suppress(BaseException):  # none can pass through C; the next wait raises it again
            threads.wait(scheduler, lambda: False, microseconds / 1e6)
        host.sleepers -= 1
        return microseconds

    return system, _Sleep(sleep)


@contextmanager
def sleeping_virtually() -> Iterator[None]:
    """Replace SQLite's way to sleep, for all connections of this process."""
    if (found := _file_system()) is None:
        yield
        return
    system, sleep = found
    real, system.sleep = system.sleep, ctypes.cast(sleep, ctypes.c_void_p).value
    try:
        yield
    finally:
        system.sleep = real


def sqlite_functions() -> dict[Any, Callable[..., Any]]:
    """The functions to intercept, each with one that takes the scheduler and then the arguments."""
    sqlite = sqlite_module()
    return {sqlite.connect: partial(_connect, sqlite.connect)} if sqlite else {}


def _connect(real: Any, scheduler: Scheduler, /, database: Any, *args: Any, **options: Any) -> Any:
    if scheduler.files.is_on and (host := threads.current_group()) is not None and host.dead:
        raise HostDied
    connection = real(database, *args, **options)
    if scheduler.files.commits is not None:
        scheduler.files.commits.opened.add(id(connection))
    if scheduler.files.is_on:
        is_file = not any(word in str(database) for word in (":memory:", "mode=memory"))
        scheduler.files.connections[id(connection)] = threads.current_group() if is_file else None
    return connection


def close_connections(scheduler: Scheduler, host: TaskGroup) -> None:
    """Close the databases that a host has opened, and so roll back its transactions."""
    close_by_id({key for key, one in scheduler.files.connections.items() if one is host})


def close_by_id(mine: set[int]) -> None:
    """Close some connections, whichever threads they belong to."""
    if not mine:
        return
    # They are looked for, since a reference would keep a dropped one open.
    sqlite, objects = sqlite_module(), gc.get_objects()
    cursors = [one for one in objects if issubclass(type(one), sqlite.Cursor)]
    for one in objects:
        if id(one) in mine and issubclass(type(one), sqlite.Connection):
            sqlite.Connection.__init__(one, ":memory:")  # else only its own thread may close it
            for cursor in cursors:
                if cursor.connection is one:
                    cursor.close()
            sqlite.Connection.close(one)
