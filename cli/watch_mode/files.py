"""Records the user's files that a process reads, and tells when one of them has been saved.

Python's audit events name every file that is opened and every folder that is listed, so no command
has to say what it depends on. Changes are found by polling, which works on every file system and
with every editor's way to save.
"""

from __future__ import annotations

import contextlib
import os
import sys
import threading
from collections.abc import Callable, Iterator
from importlib.util import cache_from_source, source_from_cache
from pathlib import Path
from typing import Any, NamedTuple

from quorate.api.catalog.loading import project_root
from quorate.support.cache import cache_directory
from quorate.support.installation import ROOT, is_library

Stamp = list[int] | list[str] | None
"""Identifies a file's version, or lists a folder's names. None if there is no such thing."""

SOURCES = (".py", ".toml", ".tla", ".cfg", ".launch")
_LISTED = (*SOURCES, ".json")
_TOOLS = ("api", "checkers", "cli", "language", "reports", "support", "moved.txt")
_EVENTS = frozenset({"open", "os.rename", "os.listdir", "os.scandir", "subprocess.Popen"})


class WatchedAccess(NamedTuple):
    """A file or folder that was `written`, or else read when it had that stamp."""

    path: str
    stamp: Stamp
    written: bool


def file_stamp(path: str) -> Stamp:
    """The present stamp. That of a folder leaves out editors' temporary files."""
    try:
        if os.path.isdir(path):
            return sorted(n for n in os.listdir(path) if n.endswith(_LISTED) and n[0] != ".")
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return [status.st_mtime_ns, status.st_size, status.st_ino] if os.path.isfile(path) else None


def changed_files(stamps: dict[str, Stamp]) -> list[str]:
    """The paths that no longer have these stamps."""
    return [path for path, before in stamps.items() if file_stamp(path) != before]


def drop_bytecode(paths: list[str]) -> None:
    """Delete the sources' bytecode, which passes for current after two saves within a second."""
    for path in paths:
        if path.endswith(".py"):
            with contextlib.suppress(OSError):
                os.unlink(cache_from_source(path))


def record_accesses(report: Callable[[WatchedAccess], None], *ignored: str) -> None:
    """From now on, report each of the user's files at its first use, also in forked processes.

    Files of Python, of installed packages, of Quorate's tools and below `ignored` are left out.
    """
    sys.addaudithook(_FileAccessRecorder(report, ignored).hear)


class _FileAccessRecorder:
    def __init__(self, report: Callable[[WatchedAccess], None], ignored: tuple[str, ...]) -> None:
        tools = [ROOT / folder for folder in _TOOLS]
        others = [*ignored, *tools, cache_directory(), "/dev", "/proc", "/sys"]
        self._others = tuple(os.path.join(os.path.abspath(str(one)), "") for one in others)
        self._project = os.path.join(project_root(Path.cwd()), "")
        self._report = report
        self._seen: set[tuple[str, bool]] = set()
        self._thread = threading.local()

    def hear(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event not in _EVENTS or getattr(self._thread, "busy", False):
            return
        self._thread.busy = True  # A stamp lists a folder, which is an event too.
        try:
            with contextlib.suppress(OSError, ValueError):  # It would fail the user's call.
                for path, written in _named(event, arguments):
                    self._note(path, written=written)
        finally:
            self._thread.busy = False

    def _note(self, name: object, *, written: bool) -> None:
        if not isinstance(name, str | bytes | os.PathLike):  # a descriptor
            return
        path = os.path.abspath(os.fsdecode(name))
        if "__pycache__" in path or (sys.pycache_prefix and path.endswith(".pyc")):
            if written:
                return
            path = source_from_cache(path)
        is_ignored = is_library(path) or os.path.join(path, "").startswith(self._others)
        if is_ignored or (path, written) in self._seen:
            return
        self._seen.add((path, written))
        # The search for manifests also lists the folders above a project, which are busy places.
        if os.path.join(path, "").startswith(self._project) or not os.path.isdir(path):
            self._report(WatchedAccess(path, file_stamp(path), written))


def _named(event: str, arguments: tuple[Any, ...]) -> Iterator[tuple[object, bool]]:
    """The paths of an event, each with True if it is written."""
    if event == "open":
        yield arguments[0], bool(arguments[2] & (os.O_WRONLY | os.O_RDWR))
    elif event == "os.rename":
        yield arguments[1], True
    elif event == "subprocess.Popen":  # A script that an adapter starts.
        words = arguments[1] if isinstance(arguments[1], list) else ()
        folder = os.fsdecode(arguments[2] or os.curdir)
        scripts = (word for word in map(str, words) if word.endswith(SOURCES))
        yield from ((os.path.join(folder, script), False) for script in scripts)
    else:
        yield arguments[0] or os.curdir, False
