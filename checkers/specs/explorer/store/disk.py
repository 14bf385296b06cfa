"""Files for the states that do not fit into memory. They have no name, so none is left behind."""

from __future__ import annotations

import os
import shutil
import tempfile
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from errno import ENOSPC
from pathlib import Path
from typing import BinaryIO

from quorate.support.memory import size
from quorate.support.system import read_at, write_all_at

from .interface import StateStoreError

_SPARED = 1 << 30  # bytes of a disk that are left to others, or a fiftieth of a small one


def spill_folder() -> Path:
    """The folder for large temporary files. /tmp is often held in memory, and /var/tmp is not."""
    for name in (os.environ.get("TMPDIR"), "/var/tmp"):
        if name and os.access(name, os.W_OK):
            return Path(name)
    return Path(tempfile.gettempdir())


def write_at(descriptor: int, data: bytes, offset: int, folder: Path | None = None) -> None:
    """Write all of some bytes, unless that leaves the disk nearly full. Raises OSError."""
    disk = shutil.disk_usage(folder or descriptor)
    spared = min(_SPARED, disk.total // 50)
    if disk.total and disk.free < len(data) + spared:
        raise OSError(ENOSPC, f"it is full but for the {size(spared)} that are left to others")
    write_all_at(descriptor, data, offset)


@contextmanager
def blaming(folder: Path) -> Iterator[None]:
    """Turn an OSError into a StateStoreError."""
    try:
        yield
    except OSError as error:
        raise StateStoreError(f"the disk of {folder} failed: {error.strerror or error}") from None


class SpillFile:
    """A temporary file that only grows. It is made when it is first needed."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._file: BinaryIO | None = None
        self._size = 0

    def append(self, data: bytes) -> int:
        """Write bytes, and return their offset. Raises StateStoreError."""
        with blaming(self.folder):
            if self._file is None:
                self._file = tempfile.TemporaryFile(dir=self.folder, buffering=0)  # noqa: SIM115
                weakref.finalize(self, self._file.close)
            write_at(self._file.fileno(), data, self._size, self.folder)
        self._size += len(data)
        return self._size - len(data)

    def read(self, offset: int, length: int) -> bytes:
        """Read bytes that were appended. Raises StateStoreError."""
        assert self._file is not None
        with blaming(self.folder):
            data = read_at(self._file.fileno(), length, offset)
        if len(data) != length:
            raise StateStoreError(f"a temporary file in {self.folder} has lost its end")
        return data
