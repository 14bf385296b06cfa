"""A log in one append-only file, with checksums: one write and one sync for each `force`.

    header  magic and version, then two seals: (frames written so far, size of the file, CRC)
    frame   length, CRC, then the operations of one `force`

A seal is written after each sync, so it never claims more than is durable. A bad frame or an end of
file before the sealed size is damage. After it, it is a torn write that nobody was told of.
"""

from __future__ import annotations

import os
import struct
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from random import Random
from typing import BinaryIO, Self
from zlib import crc32

from quorate.support.system import lock_open_file, sync, write_all_at
from quorate.support.system import sync_folder as sync_folder

from .log import StorageError

_MAGIC = b"Quorate log 1\n"
_SEAL = struct.Struct("<QQ")
_CRC = struct.Struct("<I")
_SEAL_SIZE = _SEAL.size + _CRC.size
_START = len(_MAGIC) + 2 * _SEAL_SIZE
_FRAME = struct.Struct("<QI")
_OPERATION = struct.Struct("<Iq")  # lengths of key and entry; -1 for a discarded key
_SLACK = 1 << 20  # bytes of discarded entries that are not worth a rewrite

_Operation = tuple[str, bytes | None]


class FileLog:
    """A `StorageLog` for one process at a time. Raises StorageError, also for a damaged file.

    Operations wait in memory until they are forced, all together or not at all. The file is
    rewritten when most of it is discarded. After a failed write the log must be opened again.
    """

    def __init__(self, path: str | Path) -> None:
        self._path = Path(path)
        self._pending: list[_Operation] = []
        self._live: Counter[str] = Counter()
        self._live_bytes = 0
        self._broken = ""
        self._file = self._lock = -1
        self.writes = 0
        """The number of forces that wrote something, since the log was created."""
        self.size = _START
        """The bytes in the file."""
        try:
            with self._working():
                self._open()
        except StorageError:
            self.abandon()
            raise

    def append(self, key: str, entry: bytes, *, forced: bool) -> None:
        """Add an entry; see `StorageLog.append`."""
        key.encode()  # a key that cannot be stored must not fail the others' force
        self._add(key, entry if type(entry) is bytes else bytes(memoryview(entry)))
        if forced:
            self.force()

    def discard(self, key: str) -> None:
        """Drop all entries of a key."""
        self._add(key, None)

    def force(self) -> None:
        """Write the waiting operations as one frame; returns once it is on the device."""
        with self._working():
            if not self._pending:
                return
            self._count(self._pending)
            if self.size > 2 * self._live_bytes + _SLACK:
                self._rewrite(self.entries(), self.writes + 1)
            else:
                frame = _frame(self._pending, self.size)
                write_all_at(self._file, frame, self.size)
                self.size += len(frame)
                self.writes += 1
                self._seal()
            self._pending = []

    @property
    def unforced(self) -> int:
        """The number of operations that a crash would lose."""
        return len(self._pending)

    def entries(self) -> tuple[tuple[str, bytes], ...]:
        """All entries, oldest first, those not yet durable included."""
        with self._working():
            operations = [*self._read(self._path.read_bytes(), self.size)[0], *self._pending]
        dropped = {key: at for at, (key, entry) in enumerate(operations) if entry is None}
        return tuple(
            (key, entry)
            for at, (key, entry) in enumerate(operations)
            if entry is not None and at > dropped.get(key, -1)
        )

    def close(self) -> None:
        """Force waiting operations and release the file. A second call does nothing."""
        try:
            if not self._broken:
                self.force()
        finally:
            self.abandon()

    def abandon(self) -> None:
        """Release the file without forcing, as a crash does."""
        for handle in (self._file, self._lock):
            if handle >= 0:
                os.close(handle)
        self._file = self._lock = -1
        self._broken = "the log is closed"

    def __enter__(self) -> Self:
        """Use as a context manager: closed at the end."""
        return self

    def __exit__(self, *_: object) -> None:
        """Close the log."""
        self.close()

    def _add(self, key: str, entry: bytes | None) -> None:
        if self._broken:
            raise StorageError(f"{self._path}: {self._broken}")
        self._pending.append((key, entry))

    def _open(self) -> None:
        # A rewrite replaces the log's file, so the lock is on another.
        self._lock = os.open(f"{self._path}.lock", os.O_RDWR | os.O_CREAT, 0o600)
        try:
            lock_open_file(self._lock)
        except BlockingIOError:
            raise StorageError(f"{self._path}: another process is using this log") from None
        if not self._path.exists():
            self._rewrite((), 0)
            return
        data = self._path.read_bytes()
        self.writes, sealed = self._sealed(data)
        operations, ends = self._read(data, sealed)
        self._count(operations)
        self.writes += sum(end > sealed for end in ends)
        self.size = ends[-1]
        self._file = os.open(self._path, os.O_RDWR)
        os.ftruncate(self._file, self.size)
        self._seal()  # A whole frame of a killed process may not be on the device yet.
        sync_folder(self._path.parent)  # Neither may the name of a file that it has rewritten.

    def _sealed(self, data: bytes) -> tuple[int, int]:
        """The newer of the intact seals. They are written in turn, so a crash spoils only one."""
        if not data.startswith(_MAGIC):
            raise StorageError(f"{self._path}: damaged, or not a log of version 1")
        seals = [data[at : at + _SEAL_SIZE] for at in (len(_MAGIC), len(_MAGIC) + _SEAL_SIZE)]
        whole = [one for one in seals if len(one) == _SEAL_SIZE]
        intact = [found for one in whole if _seal(*(found := _SEAL.unpack_from(one))) == one]
        if not intact:
            raise StorageError(f"{self._path}: the header is damaged")
        return max(intact)

    def _read(self, data: bytes, sealed: int) -> tuple[list[_Operation], list[int]]:
        """The operations of the intact frames, and where header and frames end."""
        operations: list[_Operation] = []
        ends = [_START]
        while (start := ends[-1] + _FRAME.size) <= len(data):
            length, crc = _FRAME.unpack_from(data, ends[-1])
            body = data[start : start + length]
            if len(body) != length or _checksum(body, ends[-1]) != crc:
                break
            operations += _operations(body)
            ends.append(start + length)
        if min(ends[-1], len(data)) < sealed:
            raise StorageError(
                f"{self._path}: damaged at byte {ends[-1]} of {sealed} that were acknowledged"
            )
        return operations, ends

    def _count(self, operations: Iterable[_Operation]) -> None:
        for key, entry in operations:
            if entry is None:
                self._live_bytes -= self._live.pop(key, 0)
            else:
                size = _FRAME.size + _OPERATION.size + len(key) + len(entry)
                self._live[key] += size
                self._live_bytes += size

    def _seal(self) -> None:
        sync(self._file, data_only=True)
        place = len(_MAGIC) + self.writes % 2 * _SEAL_SIZE
        write_all_at(self._file, _seal(self.writes, self.size), place)

    def _rewrite(self, entries: Iterable[_Operation], writes: int) -> None:
        frame = _frame(entries, _START)
        fresh = f"{self._path}.new"
        old = self._file
        self._file = os.open(fresh, os.O_RDWR | os.O_CREAT | os.O_TRUNC, 0o600)
        if old >= 0:
            os.close(old)
        self.writes = writes
        self.size = _START + len(frame)
        write_all_at(self._file, _MAGIC + 2 * _seal(self.writes, self.size) + frame, 0)
        sync(self._file, data_only=True)
        os.replace(fresh, self._path)
        sync_folder(self._path.parent)

    @contextmanager
    def _working(self) -> Iterator[None]:
        if self._broken:
            raise StorageError(f"{self._path}: {self._broken}")
        try:
            yield
        except OSError as error:
            # After a failed sync the system may have dropped the data, and a retry would succeed.
            self._broken = f"{error.strerror}: the log must be opened again"
            raise StorageError(f"{self._path}: {error.strerror}") from error
        except StorageError:
            self._broken = "the log is damaged"
            raise


def tear(path: str | Path, random: Random) -> None:
    """Leave behind a closed log what a power cut during one more write could: a part of a frame."""
    with open(path, "r+b") as file:
        frame = _frame([("torn", random.randbytes(random.randrange(1, 2000)))], file.seek(0, 2))
        kept = random.randrange(1, len(frame))
        file.write(frame[:kept] + random.choice([b"", bytes(one ^ 255 for one in frame[kept:])]))


def make_folder(folder: Path) -> None:
    """Create a folder and its missing parents, and make all their names durable."""
    if not folder.parent.is_dir():
        make_folder(folder.parent)
    folder.mkdir(exist_ok=True)
    sync_folder(folder.resolve().parent)


def sync_file(file: BinaryIO) -> None:
    """Make all that was written to an open file durable."""
    file.flush()
    sync(file.fileno())


def _frame(operations: Iterable[_Operation], place: int) -> bytes:
    parts = []
    for key, entry in operations:
        name = key.encode()
        parts += [_OPERATION.pack(len(name), -1 if entry is None else len(entry)), name]
        parts.append(entry or b"")
    body = b"".join(parts)
    return _FRAME.pack(len(body), _checksum(body, place)) + body


def _operations(body: bytes) -> Iterator[_Operation]:
    end = 0
    while end < len(body):
        named, length = _OPERATION.unpack_from(body, end)
        start = end + _OPERATION.size + named
        end = start + max(length, 0)
        yield body[start - named : start].decode(), None if length < 0 else body[start:end]


def _checksum(body: bytes, place: int) -> int:
    """A CRC that also covers the frame's place, so that a misdirected write is found."""
    return crc32(body, crc32(_SEAL.pack(place, len(body))))


def _seal(writes: int, size: int) -> bytes:
    numbers = _SEAL.pack(writes, size)
    return numbers + _CRC.pack(crc32(numbers))
