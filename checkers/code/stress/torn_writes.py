"""Tears the last write to a file, without touching anything that was acknowledged.

The node is silenced, so nobody learns what it writes from then on. It is killed once the file has
changed. If no other file of its has, and the change is an append, then taking back its end gives a
state in which a power cut could have left the node. Of other changes the order is unknown: a
header may have been written after the data behind it was synced.
"""

from __future__ import annotations

import time
from contextlib import suppress
from pathlib import Path
from random import Random

from quorate.support.limits import Deadline

SECTOR = 512
_MOST = 1 << 28
_PATIENCE = 0.3
_PIECE = 1 << 16

Stamp = tuple[int, int, int]
"""A file's inode, size and time of change."""


def stamps(folder: Path) -> dict[Path, Stamp]:
    """The files below a folder."""
    found = {}
    with suppress(OSError):  # the node may remove them meanwhile
        for path in folder.rglob("*"):
            with suppress(OSError):
                if path.is_file() and not path.is_symlink():
                    facts = path.stat()
                    found[path] = facts.st_ino, facts.st_size, facts.st_mtime_ns
    return found


class TornWrite:
    """The files of a node as they were when it was paused and silenced."""

    def __init__(self, folder: Path, pattern: str) -> None:
        time.sleep(0.02)  # Writes under way end, and the clock of the files moves on.
        self._folder = folder
        self._before = stamps(folder)
        files = [one for one in folder.glob(pattern) if one in self._before]
        self._file = max(files, key=lambda one: self._before[one][2], default=None)
        if self._file and self._before[self._file][1] > _MOST:
            self._file = None
        self._old = self._file.read_bytes() if self._file else b""
        if stamps(folder) != self._before:  # a write was slower than that
            self._file = None

    def wait(self) -> None:
        """Give the node a moment to write."""
        deadline = Deadline(_PATIENCE)
        while self._file and not deadline.is_over and stamps(self._folder) == self._before:
            time.sleep(0.001)

    def apply(self, random: Random) -> bool:
        """Tear the file of the dead node. False unless an append to it is the only change."""
        after = stamps(self._folder)
        file = self._file
        old = self._old
        changed = {path for path, _ in self._before.items() ^ after.items()}
        if file is None or changed != {file} or after.get(file, (0,))[0] != self._before[file][0]:
            return False
        new = file.read_bytes()
        if len(new) < len(old) or new == old:
            return False
        if new.startswith(old):
            cut = random.randrange(len(old) + (len(new) > len(old) + 1), len(new))
        elif sectors := _filled(old, new):
            cut = random.choice(sectors)
        else:
            return False
        with file.open("r+b") as stream:
            stream.seek(cut)
            stream.write(memoryview(old)[cut:])
            stream.truncate()
        return True


def _filled(old: bytes, new: bytes) -> list[int]:
    """The sectors of an append in room that was reserved with zeros; none for another change."""
    if not new.startswith(old.rstrip(b"\0")):
        return []
    pieces = _differing(old, new, range(0, len(old), _PIECE))
    sectors = _differing(old, new, range(pieces[0], pieces[-1] + _PIECE, SECTOR))
    has_gap = sectors[-1] - sectors[0] >= SECTOR * len(sectors)
    return [] if has_gap else sectors


def _differing(old: bytes, new: bytes, starts: range) -> list[int]:
    size = starts.step
    return [at for at in starts if not new.startswith(old[at : at + size], min(at, len(old)))]
