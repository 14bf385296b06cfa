"""Named locks among the processes of one user. The system frees those of a process that dies.

Each is two bytes of one empty file. A process must hold the first while it waits for the second,
so the one whose turn has just ended cannot take the next as well.
"""

from __future__ import annotations

import errno
import functools
import hashlib
import itertools
import os
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager

from quorate.support.limits import Deadline
from quorate.support.stalls import excused
from quorate.support.system import register_at_fork, try_lock, unlock

from .contract import Unschedulable

PATIENCE = 90.0
"""The real seconds for which a process waits for its turn."""
_SHORTEST_PAUSE = 0.0003
_LONGEST_PAUSE = 0.02

_held = Counter[str]()
_of_ancestors = Counter[str]()


@contextmanager
def turn(name: str, patience: float | None = PATIENCE) -> Iterator[None]:
    """Hold a lock, which this process may hold already. Raises Unschedulable after a long wait.

    A process that forks in its turn passes it on: the forks take turns among themselves.
    """
    gate = _position(f"{name} {_of_ancestors[name]}")
    if not _held[name]:
        deadline = Deadline(patience)
        with excused():
            try:
                _await(gate, deadline)
                _await(gate + 1, deadline)
            finally:
                unlock(_file(), gate)
    with _holding(name, gate + 1):
        yield


@contextmanager
def free_number(name: str, preferred: int) -> Iterator[int]:
    """Hold one of an endless row of locks, without waiting, and give its number."""
    for number in itertools.chain([preferred], itertools.count()):
        numbered = f"{name} #{number}"
        position = _position(numbered)
        if not _held[numbered] and try_lock(_file(), position):
            with _holding(numbered, position):
                yield number
            return


@contextmanager
def _holding(name: str, position: int) -> Iterator[None]:
    holder = os.getpid()
    _held[name] += 1
    try:
        yield
    finally:
        if holder == os.getpid():
            _held[name] -= 1
            if not _held[name]:
                unlock(_file(), position)


def _await(position: int, deadline: Deadline) -> None:
    while not try_lock(_file(), position):
        if deadline.is_over:
            raise Unschedulable(
                f"it has waited {deadline.seconds:g} seconds for a database that another process "
                "of Quorate uses"
            )
        time.sleep(min(_SHORTEST_PAUSE + deadline.elapsed / 20, _LONGEST_PAUSE))


def _position(name: str) -> int:
    return 2 * int.from_bytes(hashlib.sha256(name.encode()).digest()[:7])


def shared_path(ending: str) -> str:
    """The path of a file for all commands of this user, which may differ in TMPDIR."""
    folder = "/tmp" if os.access("/tmp", os.W_OK) else tempfile.gettempdir()
    return f"{folder}/quorate-{os.getuid()}.{ending}"


def shared_file(ending: str, flags: int = 0) -> int:
    """Open or create that file. Raises OSError, also if it is another user's."""
    path = shared_path(ending)
    file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | flags, 0o600)
    if os.fstat(file).st_uid != os.getuid():
        os.close(file)
        raise PermissionError(errno.EACCES, "it belongs to another user", path)
    return file


@functools.cache
def _file() -> int:
    """It stays open, since to close it would free all locks."""
    try:
        return shared_file("lock")
    except OSError as error:
        raise Unschedulable(f"it needs the lock file {error.filename}: {error.strerror}") from None


def _after_fork() -> None:
    _of_ancestors.update(name for name, times in _held.items() if times)
    _held.clear()


register_at_fork(after_in_child=_after_fork)
