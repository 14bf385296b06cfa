"""Checkpoints: the closed levels of a search in a folder, from which another one goes on.

`states` is a file of records that only grows. Each has a header of a CRC-32 of the rest of the
record, the kind, the part, the level and the size of the data. `checkpoint.json` says what was
searched and which part of `states` counts. It is replaced in one step once that part is on disk, so
a save that is cut off leaves the one before. After a recoding, the part begins behind the old one.

Version 1 has neither `start` nor widths, and other representatives of states under symmetry.
"""

from __future__ import annotations

import hashlib
import json
import logging
import os
import signal
import struct
import zlib
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, suppress
from dataclasses import asdict
from functools import cache
from itertools import count
from pathlib import Path
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.files import write_whole
from quorate.support.limits import Deadline
from quorate.support.system import read_at, sync, sync_folder, try_lock
from quorate.support.watchdog import handling_interrupts

from ..jit.functions import SpecEntryPoints
from . import interface
from .disk import blaming, write_at

FORMAT = "quorate checkpoint"
VERSION = 2
EVERY = 60.0
"""Seconds between two saves, at least."""

_SUMMARY = "checkpoint.json"
_STATES = "states"
_CHECKSUM = struct.Struct("<I")
_HEADER = struct.Struct("<HHQQ")
_LONGEST_SUMMARY = 1 << 26
_COMPILER = "language", "checkers/specs/explorer/states"  # All that decides the IR and its layout.


class Checkpoint:
    """A folder that one search saves to. `summary` is that of the last save, or empty."""

    def __init__(self, folder: Path, *, resume: bool, every: float | None = None) -> None:
        """Raises UsageError unless the folder has a checkpoint exactly if it is to be resumed."""
        self.folder = folder
        self.interrupted = self.has_begun = False
        self.failure = ""  # of the last save
        self._every = EVERY if every is None else every
        self._identity: Mapping[str, Any] = {}
        self._saved: list[interface.SavedCounts] = []
        self._start = self._length = 0
        self._tried = 0, Deadline(self._every)  # the levels of the last save; the pause after it
        self.summary = self._read() if resume else {}
        try:
            self._states = self._opened(resume)
        except OSError as error:
            raise UsageError(f"no checkpoint can be saved in {folder}: {error.strerror}") from None
        self.summary = self._read() if resume else {}  # now that no other search changes it
        self._kept = int(self.summary.get("length", 0))  # the bytes that the last save needs
        self.can_be_resumed = self.levels > 0  # also from what an earlier attempt saved

    def _opened(self, resume: bool) -> int:
        path = self.folder / _STATES
        if not resume:
            self.folder.mkdir(parents=True, exist_ok=True)
            if (self.folder / _SUMMARY).exists():
                advice = f"go on with --resume {self.folder}, or remove it"
                raise UsageError(f"{self.folder} holds a checkpoint already: {advice}")
            if path.exists() and path.stat().st_size:
                raise UsageError(f"{path} is in the way of a checkpoint: choose another folder")
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT | getattr(os, "O_BINARY", 0), 0o666)
        if not try_lock(descriptor):
            os.close(descriptor)
            raise UsageError(f"another search is using {self.folder}")
        return descriptor

    def close(self) -> None:
        """Leave the folder to others."""
        os.close(self._states)

    @property
    def levels(self) -> int:
        """The number of levels that are saved."""
        return int(self.summary.get("levels", 0))

    @property
    def has_other_representatives(self) -> bool:
        """True if states that were saved under symmetry have to be made canonical anew."""
        return self.summary.get("version") == 1

    @property
    def is_of_other_release(self) -> bool:
        """True if the last save was made with another compiler than this one."""
        return self.summary.get("compiler") != _compiler_digest()

    def _read(self) -> dict[str, Any]:
        path = self.folder / _SUMMARY
        try:
            with path.open("rb") as file:
                summary = json.loads(file.read(_LONGEST_SUMMARY))
        except OSError as error:
            raise UsageError(f"{self.folder} holds no checkpoint ({error.strerror})") from None
        except (ValueError, RecursionError):
            raise self._damaged(_SUMMARY) from None
        if not isinstance(summary, dict) or summary.get("format") != FORMAT:
            raise UsageError(f"{path} is not a checkpoint of Quorate")
        if (version := summary.get("version")) not in range(1, VERSION + 1):
            told = f"format version {version!r:.20}, and this release reads up to version {VERSION}"
            raise UsageError(f"{self.folder} holds a checkpoint of {told}")
        if summary.pop("checksum", None) != _checksum(summary):
            raise self._damaged(_SUMMARY)
        return {"start": 0} | summary | {"search": {"widths": {}} | summary["search"]}

    def _damaged(self, name: str) -> UsageError:
        return UsageError(f"{self.folder / name} is damaged: remove {self.folder} and begin anew")

    def begin(self, identity: Mapping[str, Any]) -> None:
        """Note what is searched. What an earlier attempt saved is given up at the next save."""
        if self.has_begun or self.summary.get("search") != identity:
            self.summary = {}
        self._start = self._length = self.summary.get("start", self._kept)
        self._identity = identity
        self._saved = []
        self.has_begun = True

    # Saving

    def is_due(self, levels: int) -> bool:
        """True if there are new levels, and the last save is long enough ago."""
        return levels > self._tried[0] and self._tried[1].is_over

    def save(self, space: interface.StateStore, notes: Mapping[str, Any]) -> None:
        """Add the closed levels. If that fails, the last save stays and a warning says so."""
        if self.levels and not self._saved:
            return  # it was not restored as a whole
        saved = list(self._saved or [interface.SavedCounts()] * space.parts)
        before = self.failure
        try:
            with blaming(self.folder):
                length = self._append(space.records(saved))
                counters = asdict(space.counters(closed=True))
                summary = {"format": FORMAT, "version": VERSION, "search": self._identity}
                summary |= {"parts": space.parts, "levels": len(space.levels)}
                summary |= {"start": self._start, "length": length, "compiler": _compiler_digest()}
                self._replace({**summary, "counters": counters, "notes": notes})
            self._saved = saved
            self._length = length
            self.failure = ""
        except (interface.StateStoreError, MemoryError) as error:
            self.failure = f"the checkpoint was not saved: {str(error) or 'out of memory'}"
            if self.failure != before:
                logging.getLogger("quorate").warning("warning: %s", self.failure)
        self._tried = len(space.levels), Deadline(self._every)

    def _append(self, records: Iterator[interface.SavedStateBlock]) -> int:
        length = self._length
        for part, kind, level, data in records:
            body = _HEADER.pack(kind, part, level, len(data)) + data
            write_at(self._states, _CHECKSUM.pack(zlib.crc32(body)) + body, length, self.folder)
            length += _CHECKSUM.size + len(body)
        sync(self._states)
        return length

    def _replace(self, summary: dict[str, Any]) -> None:
        summary = json.loads(json.dumps(summary))
        text = json.dumps({**summary, "checksum": _checksum(summary)})
        write_whole(self.folder / _SUMMARY, text, is_durable=True)
        self.summary = summary
        self._kept = summary["length"]
        self.can_be_resumed = self.levels > 0
        with suppress(OSError):  # it counts from now on, whatever follows
            sync_folder(self.folder)
            os.ftruncate(self._states, summary["length"])

    def deferring_interrupts(self) -> AbstractContextManager[None]:
        """Let the first Ctrl-C or SIGTERM only set `interrupted`, so that a save can follow."""
        return handling_interrupts(self._note_interrupt, even_fatal=True)

    def _note_interrupt(self, number: int, _: object) -> None:
        if self.interrupted and number == signal.SIGINT:
            raise KeyboardInterrupt
        self.interrupted = True

    # Restoring

    def restore(self, space: interface.StateStore, code: SpecEntryPoints) -> Mapping[str, Any]:
        """Put the saved levels into an empty space. Returns the notes. Raises UsageError."""
        summary = self.summary
        counts = list(summary["counters"]["coverage"])  # Earlier releases counted no branches.
        counts[code.first_branch : code.first_branch] = [0] * (code.counters - len(counts))
        counters = interface.ExpandCounters(**summary["counters"] | {"coverage": counts})
        self._saved = space.restore(self._records(summary["length"]), self.levels, counters)
        self._length = summary["length"]
        self._tried = (self.levels, Deadline(self._every))
        return dict(summary["notes"])

    def _records(self, length: int) -> Iterator[interface.SavedStateBlock]:
        at = self._start
        head = _CHECKSUM.size + _HEADER.size
        with blaming(self.folder):
            if os.fstat(self._states).st_size < length:
                raise self._damaged(_STATES)
            while at < length:
                header = read_at(self._states, head, at).ljust(head)
                kind, part, level, size = _HEADER.unpack_from(header, _CHECKSUM.size)
                if at + head + size > length:
                    raise self._damaged(_STATES)
                data = read_at(self._states, size, at + head)
                checksum = zlib.crc32(data, zlib.crc32(header[_CHECKSUM.size :]))
                if (checksum,) != _CHECKSUM.unpack_from(header):
                    raise self._damaged(_STATES)
                yield interface.SavedStateBlock(part, interface.SavedRecordKind(kind), level, data)
                at += head + size


def set_aside(folder: Path) -> Path:
    """Move a checkpoint into a new folder within its own, and return that. Raises UsageError."""
    candidates = (folder / f"earlier-{number}" for number in count(1))
    target = next(path for path in candidates if not path.exists())
    try:
        target.mkdir()
        for name in (_STATES, _SUMMARY):
            (folder / name).rename(target / name)
    except OSError as error:
        raise UsageError(f"no checkpoint can be saved in {folder}: {error.strerror}") from None
    return target


@cache
def _compiler_digest() -> str:
    package = Path(__file__).parents[4]
    digest = hashlib.sha256()
    for folder in _COMPILER:
        for file in sorted((package / folder).rglob("*.py")):
            digest.update(file.read_bytes())
    return digest.hexdigest()


def _checksum(summary: Mapping[str, Any]) -> int:
    return zlib.crc32(json.dumps(summary, sort_keys=True).encode())
