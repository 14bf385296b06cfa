"""Tells the keys that the code under test has written to a named database from those of others.

Redis does not say who has written a key. So each command is noted on its way: by the relay in a
scheduled run, and otherwise in redis-py. A key that no such command has written is never deleted.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from typing import Any

from ..leases import Database
from ..turns import shared_file, shared_path
from .resp import ReplyError

_DIGEST = 16  # bytes
_WRITING = {b"RW", b"OW"}  # flags of a key in a command


class WrittenKeys:
    """Their digests are in a file, since the workers of several commands share the database."""

    def __init__(self, call: Callable[..., Any], number: str) -> None:
        """Raises OSError and ReplyError."""
        server = call("INFO", "server").split(b"run_id:")[1].split()[0].decode()
        self._name = f"redis-{server}-{number}.keys"
        self._known: set[bytes] = set()
        self._read = 0

    def note(self, words: Sequence[bytes], call: Callable[..., Any]) -> None:
        """Keep the keys that a command may write, which `call` asks of the server."""
        with suppress(ReplyError):  # It has no keys, or is wrong.
            found = call("COMMAND", "GETKEYSANDFLAGS", *words)
            written = {_digest(key) for key, flags in found if _WRITING.intersection(flags)}
            if new := written - self._known:
                with open(shared_file(self._name, os.O_APPEND), "wb") as file:
                    file.write(b"".join(new))
                self._known |= new

    def delete(self, call: Callable[..., Any]) -> list[bytes]:
        """Delete them in the database of `call`, and return the keys that are left."""
        with open(shared_file(self._name), "rb") as file:
            file.seek(self._read)
            while len(digest := file.read(_DIGEST)) == _DIGEST:
                self._known.add(digest)
                self._read += _DIGEST
        others = []
        for keys in _pages(call):
            others += [key for key in keys if _digest(key) not in self._known]
            if own := [key for key in keys if _digest(key) in self._known]:
                call("DEL", *own)
        return others

    def forget(self) -> None:
        """Drop the file, while no command uses the database."""
        with suppress(FileNotFoundError):
            os.unlink(shared_path(self._name))


written_keys: dict[Database, WrittenKeys] = {}
"""Those of each named database, under all its addresses."""


def _digest(key: bytes) -> bytes:
    return hashlib.blake2b(key, digest_size=_DIGEST).digest()


def _pages(call: Callable[..., Any]) -> Iterator[list[bytes]]:
    cursor = None
    while cursor != b"0":
        cursor, keys = call("SCAN", cursor or 0, "COUNT", 1000)
        yield keys
