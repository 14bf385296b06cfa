"""Gives a run the sole use of a database, from its first connection to its end."""

from __future__ import annotations

import fcntl
import hashlib
import os
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

from .contract import Address


@dataclass(frozen=True)
class Database:
    """A database of a server. For Redis, `name` is its number."""

    address: Address
    name: str


providers: dict[Database, Callable[[], AbstractContextManager[Database]]] = {}
"""For each database that Quorate has set up, a way to borrow a copy in its initial state."""

_held: set[Database] = set()
os.register_at_fork(after_in_child=_held.clear)


def leased(asked: Database) -> AbstractContextManager[Database]:
    """The database that a run gets for the one which the program names."""
    return providers[asked]() if asked in providers else _in_turn(asked)


@contextmanager
def _in_turn(database: Database) -> Iterator[Database]:
    """Keep other processes from a database that the program resets by itself."""
    if database in _held:
        yield database
        return
    digest = hashlib.sha256(repr(database).encode()).hexdigest()[:16]
    with Path(tempfile.gettempdir(), f"quorate-{os.getuid()}-{digest}.lock").open("a") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        _held.add(database)
        try:
            yield database
        finally:
            _held.discard(database)
