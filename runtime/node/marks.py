"""Marks, by which peers notice an older copy of a node's folder. The spec is `restored-node`.

A node sends the mark of its last durable write ahead of its messages. A peer keeps the latest, and
names it in each greeting. Every run has a random id, so a restored node cannot reach a mark that it
has lost by writing anew. A crash loses no durable write, and so causes no alarm.
"""

from __future__ import annotations

import os
import secrets
import struct
from collections.abc import Sequence
from hashlib import blake2b
from pathlib import Path
from zlib import crc32

from quorate.support.system import sync, sync_folder, write_all_at

from ..contract.identity import WriteMark
from ..storage import FileLog

_RUN = "\x1frun"
_FORGOTTEN = "\x1fforgotten"
_MARK = struct.Struct("<QQ")
_SLOT = struct.Struct("<16s16sI28x")  # key, mark and CRC; no slot lies in two sectors


def encode_mark(mark: WriteMark) -> bytes:
    """The form of a mark in a frame and on the disk."""
    return _MARK.pack(*mark)


def decode_mark(data: bytes) -> WriteMark:
    """The inverse of `encode_mark`. Raises ValueError."""
    if len(data) != _MARK.size:
        raise ValueError("not a mark")
    return WriteMark(*_MARK.unpack(data))


def stored_bar(entries: Sequence[tuple[str, bytes]]) -> str:
    """The evidence that a log lacks what its node has acknowledged, if a peer has given any."""
    return next((entry.decode() for key, entry in entries if key == _FORGOTTEN), "")


def last_writes(log: FileLog, entries: Sequence[tuple[str, bytes]]) -> dict[int, int]:
    """The number of the last write of each run, in the order of the runs."""
    found = {}
    run = 0
    for start in (decode_mark(entry) for key, entry in entries if key == _RUN):
        found[run] = start.writes
        run = start.run
    return found | {run: log.writes}


class FolderHistory:
    """The runs that have written to a log. The writes of earlier releases belong to run 0."""

    def __init__(self, log: FileLog, entries: Sequence[tuple[str, bytes]]) -> None:
        """Begin a run. Its entry becomes durable with its first write."""
        self._log = log
        self._last_writes = last_writes(log, entries)
        self.mark = WriteMark(next(reversed(self._last_writes)), log.writes)
        """The last durable write."""
        self.bar = stored_bar(entries)
        """The reason why the node must not take part with this folder, if there is one."""
        self._run = secrets.randbits(63)
        log.append(_RUN, encode_mark(WriteMark(self._run, log.writes)), forced=False)

    def note_write(self) -> None:
        """Advance the mark, after a force has succeeded."""
        self._last_writes[self._run] = self._log.writes
        self.mark = WriteMark(self._run, self._log.writes)

    def has(self, mark: WriteMark) -> bool:
        """True if the log has this write."""
        return mark.writes <= self._last_writes.get(mark.run, 0)

    def set_bar(self, reason: str) -> None:
        """Change `bar`, durably with the next force."""
        self.bar = reason
        self._log.discard(_FORGOTTEN)
        if reason:
            self._log.append(_FORGOTTEN, reason.encode(), forced=False)


class PeerMarks:
    """The latest mark of each peer's folder, in a file of slots. Raises OSError.

    A slot is written at once, so it survives a kill. It is synced later, since a sync for each
    acknowledgement would be added to every commit. A damaged slot counts as empty.
    """

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file: int | None = None
        self._is_synced = True
        self._places: dict[bytes, int] = {}
        self._marks: dict[bytes, WriteMark] = {}
        if not path.exists():
            path.touch(0o600)
        data = path.read_bytes()
        self._end = len(data) - len(data) % _SLOT.size
        for place in range(0, self._end, _SLOT.size):
            key, mark, checksum = _SLOT.unpack_from(data, place)
            if checksum == crc32(key + mark):
                self._places[key] = place
                self._marks[key] = decode_mark(mark)

    def get(self, peer: str, folder: str) -> WriteMark | None:
        """The last mark that a peer has sent from this folder."""
        return self._marks.get(_key(peer, folder))

    def put(self, peer: str, folder: str, mark: WriteMark) -> None:
        """Replace that mark."""
        if self._file is None:
            self._file = os.open(self._path, os.O_WRONLY)
            sync_folder(self._path.parent)
        key = _key(peer, folder)
        if key not in self._places:
            self._places[key] = self._end
            self._end += _SLOT.size
        data = encode_mark(mark)
        write_all_at(self._file, _SLOT.pack(key, data, crc32(key + data)), self._places[key])
        self._is_synced = False
        earlier = self._marks.get(key)
        self._marks[key] = mark
        if earlier is not None and earlier.run != mark.run:
            self.sync()  # After `lost_data` at the peer, the earlier mark would bar it again.

    def sync(self) -> None:
        """Make the marks survive a loss of power."""
        if self._file is not None and not self._is_synced:
            sync(self._file, data_only=True)
            self._is_synced = True

    def close(self) -> None:
        """Sync and release the file."""
        self.sync()
        if self._file is not None:
            os.close(self._file)
            self._file = None


def marked_folder(folder: str, generation: int) -> str:
    """The name under which the marks of a folder are kept. Each generation has its own."""
    return f"{folder} {generation}" if generation else folder


def _key(peer: str, folder: str) -> bytes:
    return blake2b(f"{peer} {folder}".encode(), digest_size=16).digest()
