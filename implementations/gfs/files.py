"""Replicas as files with a checksum for each block (section 5.2).

A file `HANDLE.VERSION` has a header and then the blocks, each full one followed by its CRC-32. The
header has the length and the checksum of the last, partial block. An append is synced before the
header that commits it, so a crash in between cannot harm earlier records. The version is in the
name because it has to outlive any damage to the contents.
"""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path
from secrets import randbits
from struct import Struct
from typing import BinaryIO
from zlib import crc32

from quorate.runtime.contract import Persist, ProtocolCore, Send
from quorate.runtime.storage import StorageError
from quorate.runtime.storage.file import make_folder, sync_file, sync_folder

from .events import Damaged, Opened, SendData
from .messages import Clone, Collect, HasVersion, Mutation, Replica

_FIELDS = Struct(">QI")
_CRC = Struct(">I")
_HEADER = _FIELDS.size + _CRC.size
_NAME = re.compile(r"([0-9a-f]{32})\.([0-9]+)(\.damaged)?")


class ChecksumError(StorageError):
    """A replica's file is damaged or missing."""

    def __init__(self, handle: str) -> None:
        super().__init__(f"chunk {handle} is damaged")
        self.handle = handle


class ChunkFiles:
    """One chunkserver's folder. After any error but ChecksumError, start the server again."""

    block = 64 << 10

    def __init__(self, folder: Path) -> None:
        """Open or create the folder, and clear away what a crash has left."""
        make_folder(folder)
        sync_folder(folder)
        self._folder = folder
        self._draft = folder / "chunk.draft"
        self._core: ProtocolCore | None = None
        self._draft.unlink(missing_ok=True)
        self._paths: dict[str, Path] = {}
        names = filter(None, (_NAME.fullmatch(path.name) for path in folder.iterdir()))
        for name in sorted(names, key=lambda name: (name[1], int(name[2]))):
            self._adopt(name[1], folder / name[0])

    def replicas(self) -> list[Replica]:
        """The replicas by their names and headers, for a new `Chunkserver`."""
        found = []
        for handle in self._paths:
            try:
                found.append(Replica(handle, self._version(handle), self._length(handle), True))
            except ChecksumError:
                found.append(Replica(handle, self._version(handle)))
        return found

    def feed(self, core: ProtocolCore, event: object) -> list[object]:
        """Give a chunkserver an event, do the disk's part of its effects, and return the rest."""
        rest: list[object] = []
        if core is not self._core:
            self._core = core
            core.handle(Opened(randbits(63)))  # a counter could be lost with the files
        try:
            for effect in core.handle(event):
                match effect:
                    case Persist(record):
                        self.store(record)
                    case SendData(to, message, handle, offset, size):
                        data = self.read(handle, offset, size)
                        rest.append(Send(to, replace(message, data=data)))
                    case _:
                        rest.append(effect)
        except ChecksumError as error:
            # The later effects concern the same chunk, and might confirm the failed write.
            rest += self.feed(core, Damaged(error.handle))
        return rest

    def scrub(self) -> list[Damaged]:
        """Verify all blocks, as an idle server should. Returns the events for `feed`."""
        found = []
        for handle, path in self._paths.items():
            try:
                if path.suffix != ".damaged":
                    self.read(handle, 0, self._length(handle))
            except ChecksumError:
                found.append(Damaged(handle))
        return found

    def read(self, handle: str, offset: int, size: int) -> bytes:
        """Up to `size` bytes, from verified blocks. Raises ChecksumError."""
        with self._open(handle) as file:
            length, last = _header(file, handle)
            start = offset - offset % self.block
            blocks = []
            for at in range(start, min(offset + size, length), self.block):
                file.seek(self._position(at))
                data = file.read(min(self.block, length - at))
                stored = file.read(_CRC.size) if at + self.block <= length else _CRC.pack(last)
                if stored != _CRC.pack(crc32(data, _seed(handle, at))):
                    raise ChecksumError(handle)
                blocks.append(data)
        return b"".join(blocks)[offset - start :][:size]

    def store(self, record: Clone | HasVersion | Mutation | Damaged | Collect) -> None:
        """Make a chunkserver's record durable. Raises ChecksumError."""
        match record:
            case Clone(handle, version, data):
                path = self._path(handle, version)
                with self._draft.open("wb") as file:
                    self._extend(file, handle, 0, _seed(handle, 0), data)
                self._move(handle, self._draft, path)
            case HasVersion(handle, version):
                self._length(handle)  # verifies the header
                self._move(handle, self._paths[handle], self._path(handle, version))
            case Mutation(handle, offset, data):
                self._write(handle, offset, data)
            case Damaged(handle):
                self._paths[handle].touch()  # the version must stay even if the file is gone
                quarantined = self._path(handle, self._version(handle), ".damaged")
                self._move(handle, self._paths[handle], quarantined)
            case Collect(handle):
                self._remove(handle)

    def _write(self, handle: str, offset: int, data: bytes) -> None:
        with self._open(handle) as file:
            length, last = _header(file, handle)
            if offset >= length:
                self._extend(file, handle, length, last, bytes(offset - length) + data)
                return
            sync_file(file)  # a process that died may have written the same bytes without syncing
        if self.read(handle, offset, len(data)) != data:
            # Only the remains of a failed append are overwritten. That is rare, so copy the file.
            whole = bytearray(self.read(handle, 0, length))
            whole[offset : offset + len(data)] = data
            self.store(Clone(handle, self._version(handle), bytes(whole)))

    def _extend(self, file: BinaryIO, handle: str, length: int, crc: int, data: bytes) -> None:
        """Append, continuing the stored checksum: damage in the last block stays detectable."""
        file.seek(self._position(length))
        rest = memoryview(data)
        while piece := rest[: self.block - length % self.block]:
            file.write(piece)
            rest = rest[len(piece) :]
            length = length + len(piece)
            crc = crc32(piece, crc)
            if length % self.block == 0:
                file.write(_CRC.pack(crc))
                crc = _seed(handle, length)
        sync_file(file)
        file.seek(0)
        file.write(_sealed(_FIELDS.pack(length, crc), handle))
        sync_file(file)

    def _position(self, offset: int) -> int:
        return _HEADER + offset + offset // self.block * _CRC.size

    def _open(self, handle: str) -> BinaryIO:
        path = self._paths[handle]
        if path.suffix == ".damaged" or not path.exists():
            raise ChecksumError(handle)
        return path.open("r+b")

    def _length(self, handle: str) -> int:
        with self._open(handle) as file:
            return _header(file, handle)[0]

    def _version(self, handle: str) -> int:
        return int(self._paths[handle].name.split(".")[1])

    def _path(self, handle: str, version: int, suffix: str = "") -> Path:
        name = f"{handle}.{version}{suffix}"
        if not _NAME.fullmatch(name):
            raise StorageError(f"{name!r} is not a handle of 32 hex digits with a version")
        return self._folder / name

    def _move(self, handle: str, source: Path, path: Path) -> None:
        source.replace(path)
        sync_folder(self._folder)
        self._adopt(handle, path)

    def _adopt(self, handle: str, path: Path) -> None:
        if self._paths.get(handle, path) != path:
            self._remove(handle)
        self._paths[handle] = path

    def _remove(self, handle: str) -> None:
        self._paths.pop(handle).unlink(missing_ok=True)
        sync_folder(self._folder)


def _seed(handle: str, offset: int) -> int:
    """The start of a block's checksum, so that a valid block in the wrong place fails too."""
    return crc32(f"{handle}.{offset}".encode())


def _sealed(fields: bytes, handle: str) -> bytes:
    return fields + _CRC.pack(crc32(handle.encode() + fields))


def _header(file: BinaryIO, handle: str) -> tuple[int, int]:
    header = file.read(_HEADER)
    if header != _sealed(header[: _FIELDS.size], handle):
        raise ChecksumError(handle)
    length, last = _FIELDS.unpack_from(header)
    return length, last
