"""Moves the measurements of coverage.py from a fork to its parent, which saves them as its own.

A fork inherits the running collector, but is killed before it could save anything. The public
`Coverage.get_data` does not help: in a fork it erases the data file, and in the parent it warns of
modules that later tests will import. So this module, and no other, reaches for the collector.
With a version whose collector is different, the forks go uncounted, and the run is not disturbed.
"""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Measurements:
    """The lines or arcs of each file, in the collector's encoding, and the files' `plugins`."""

    has_arcs: bool
    files: dict[str, set[object]]
    plugins: dict[str, str]


def _running() -> Any:
    tool = getattr(sys.modules.get("coverage"), "Coverage", None)
    if not hasattr(tool, "switch_context"):  # A user's module may have this name.
        return None
    return getattr(tool, "current", lambda: None)()


def is_measuring() -> bool:
    """True if coverage.py is running in this process."""
    return _running() is not None


def take_measurements() -> Measurements | None:
    """Remove and return what has been measured so far; None if coverage.py is not running."""
    with suppress(Exception):
        collector = _running()._collector
        files = {}
        for file, entries in collector.data.copy().items():
            if entries:
                files[file] = set(entries)
                entries.difference_update(files[file])  # Tracers keep a reference to the set.
        return Measurements(collector.branch, files, dict(collector.file_tracers))
    return None


def add_measurements(measured: Measurements | None) -> None:
    """Count a fork's measurements as those of this process, in its current context."""
    with suppress(Exception):
        collector = _running()._collector
        if measured and measured.has_arcs == collector.branch:
            collector.file_tracers.update(measured.plugins)
            for file, entries in measured.files.items():
                collector.data.setdefault(file, set()).update(entries)


def inherit_data_file() -> None:
    """Let a fork that ends in place of its parent add to the data file, rather than erase it."""
    with suppress(Exception):
        _running()._collector.covdata._pid = os.getpid()
