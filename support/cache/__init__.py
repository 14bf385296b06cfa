"""The folder that keeps compiled code, widths and verdicts: each whole or not at all, and bounded.

`$QUORATE_CACHE`, or the user's cache folder; never beside the package, which may not be writable.
Any number of processes use it at once. A cache that cannot be read or written is no error: code is
then compiled again, which is said once.

Entries are pickles and machine code, so whoever can write one can run code as its reader. An entry
or a folder that another user can write is therefore not used.
"""

from __future__ import annotations

import contextlib
import errno
import hashlib
import os
import re
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from ..files import replacing
from ..system import cache_home, others_can_write

__all__ = [
    "LIMIT",
    "NOWHERE",
    "cache_directory",
    "own_folder",
    "read",
    "read_sealed",
    "say_if_closed",
    "write",
    "write_sealed",
]

LIMIT = 512 << 20
"""Bytes of all entries: beyond them, those that were not used for longest go."""

_ENTRY = re.compile(
    r"[0-9a-f]{40}\.(obj|json|verdict|ir)|kernels-(narrow|wide|graph|swarm)-[0-9a-f]{24}\.(o|bc)"
    r"|dataclasses-[0-9a-f]{8}\.code"
)
NOWHERE = Path(os.devnull) / "nowhere"
"""A folder for what must not be kept. It has no entries, and writing one does nothing."""
_NO_HOME = Path(os.devnull)  # under which nothing can be kept
_UNFINISHED = ".new-"
_said: set[Path] = set()  # folders
_SWEEPS = 64  # looks at a folder, on average, while as much as the limit is written
_STALE = 3600.0  # seconds after which an unfinished file has been left behind


def cache_directory() -> Path:
    """`$QUORATE_CACHE`, or the platform's place for caches."""
    given = os.environ.get("QUORATE_CACHE")
    if given:
        return Path(given)
    try:
        return cache_home() / "quorate"
    except RuntimeError:  # a user that the system does not know, as in many containers
        return _NO_HOME / "quorate"


def own_folder(*names: str) -> Path:
    """A folder within the cache, on the way to which no other user can write. Raises OSError."""
    folder = cache_directory()
    _make_private(folder)
    for name in names:
        folder /= name
        _make_private(folder)
    return folder


def _make_private(folder: Path) -> None:
    """Create a folder if it is missing. Raises OSError, also if another user can write in it."""
    folder.mkdir(0o700, parents=True, exist_ok=True)
    if others_can_write(folder.stat()):
        raise PermissionError(errno.EACCES, "other users can write there", str(folder))


def say_if_closed() -> None:
    """Say now that nothing can be kept, if so: each process forked later would say it again."""
    folder = cache_directory()
    try:
        _make_private(folder)
        with tempfile.TemporaryFile(dir=folder):
            pass
    except OSError as error:
        _say(folder, error)


def _say(folder: Path, error: OSError) -> None:
    """Say why nothing is kept in a folder, once."""
    if folder in _said:
        return
    _said.add(folder)
    import logging  # only needed here, and slow to import

    homeless = folder == _NO_HOME / "quorate"
    where = "there is no home folder" if homeless else f"{folder}: {error.strerror}"
    logging.getLogger("quorate").warning(
        "note: compiled code is not kept (%s), so each command compiles it again; "
        "QUORATE_CACHE can name another folder",
        where,
    )


def read(path: Path) -> bytes | None:
    """The content of an entry, which counts as used now; None where none can be trusted."""
    try:
        with path.open("rb") as file:
            if others_can_write(os.fstat(file.fileno())) or others_can_write(path.parent.stat()):
                return None
            content = file.read()
    except OSError:
        return None
    with contextlib.suppress(OSError):
        os.utime(path)
    return content


def write(path: Path, content: bytes, *, quietly: bool = False) -> None:
    """Keep an entry, and now and then remove old ones where there are too many."""
    if path.parent == NOWHERE:
        return
    try:
        _make_private(path.parent)
        with replacing(path, _UNFINISHED) as file:
            file.write(content)
    except OSError as error:
        if not quietly:
            _say(path.parent, error)
        return
    # A look takes time for every entry. Processes share no count of bytes, so names draw lots.
    lot = int.from_bytes(hashlib.sha256(path.name.encode()).digest()) % LIMIT
    if lot < len(content) * _SWEEPS:
        _shrink(path.parent)


def read_sealed(path: Path) -> bytes | None:
    """The content that `write_sealed` has kept; None where there is none, or it is damaged."""
    seal, _, content = (read(path) or b"").partition(b"\n")
    return content if seal == _seal(path, content) else None


def write_sealed(path: Path, content: bytes) -> None:
    """Keep an entry with a digest of its name and content."""
    write(path, _seal(path, content) + b"\n" + content)


def _seal(path: Path, content: bytes) -> bytes:
    return hashlib.sha256(path.name.encode() + content).hexdigest().encode()


def _shrink(folder: Path) -> None:
    """Remove what was not used for longest until the rest is within the limit.

    Evict entries. Files with other names are left alone: the folder may have other uses.
    """
    entries = sorted(_entries(folder))
    total = sum(size for _, size, _ in entries)
    for _, size, path in entries:
        if total <= LIMIT:
            break
        # Another process may have removed it, or not let us: counted as gone either way.
        with contextlib.suppress(OSError):
            os.unlink(path)
        total -= size


def _entries(folder: Path) -> Iterator[tuple[float, int, str]]:
    """The last use, size and path of each entry. Removes abandoned partial files."""
    try:
        files = list(os.scandir(folder))
    except OSError:
        return
    for file in files:
        with contextlib.suppress(OSError):
            if file.name.startswith(_UNFINISHED):
                if time.time() - file.stat().st_mtime > _STALE:
                    os.unlink(file.path)
            elif _ENTRY.fullmatch(file.name) and file.is_file():
                facts = file.stat()
                yield facts.st_mtime, facts.st_size, file.path
