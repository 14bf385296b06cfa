"""The commands that take back what a run has changed in a server, even if the run is killed."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from quorate.support.keeper import family, kept
from quorate.support.stalls import excused

from ..contract import Address
from . import resp
from .resp import RedisClient, ReplyError, Word

_ANSWERING = 10.0  # seconds


@dataclass(frozen=True)
class UndoLog:
    """A file of commands. After a kill, the next run on the server or else the keeper runs them."""

    address: Address
    credentials: tuple[bytes, ...]

    @property
    def _file(self) -> Path:
        return family().folder / f"undo {hashlib.sha256(repr(self.address).encode()).hexdigest()}"

    def add(self, *words: Word) -> None:
        """Append a command, which has to be harmless if it comes late or twice."""
        if not self._file.exists():
            with excused():
                kept(_run_at_exit, self, self._file)
        with self._file.open("ab") as file:
            file.write(resp.encode(*words))

    def run(self, file: Path | None = None) -> None:
        """Run the commands, and forget them."""
        file = file or self._file
        with suppress(OSError, ReplyError):  # The file or the server may be gone.
            commands = resp.elements(b"*\r\n" + file.read_bytes())
            with RedisClient.logged_in(self.address, self.credentials) as client:
                client.link.settimeout(_ANSWERING)
                client.link.sendall(b"".join(commands))
                for _ in commands:
                    client.receive()
            file.unlink()


@contextmanager
def _run_at_exit(log: UndoLog, file: Path) -> Iterator[None]:
    try:
        yield
    finally:
        log.run(file)
