"""Lets SQLite wait for a lock in virtual time.

SQLite sleeps through a function of its file system layer, `xSleep`, which is replaced here. So it
still decides by itself when to wait, for how long, and when waiting would be a deadlock.
"""

from __future__ import annotations

import ctypes
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from importlib.util import find_spec
from typing import Any

from . import threads
from .scheduler import here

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


@cache
def _file_system() -> tuple[Any, Any] | None:
    """SQLite's default layer and a new `xSleep`. None if this Python hides the library."""
    try:
        spec = find_spec("_sqlite3")
        find = ctypes.CDLL(spec.origin if spec and spec.has_location else None).sqlite3_vfs_find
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
        with suppress(BaseException):  # none can pass through C; the next wait raises it again
            threads.wait(scheduler, lambda: False, microseconds / 1e6)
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
