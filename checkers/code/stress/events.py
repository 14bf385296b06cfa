"""Validates the event logs of a run against a spec."""

from __future__ import annotations

import math
import shlex
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

from quorate.support.limits import Deadline
from quorate.support.memory import free_memory, size
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.results import Status, StrVerdictEnum

from ..histories.limits import USUAL_MEMORY
from .cluster import ProcessCluster
from .target import EventLogSettings

# The cost of validation
_BASE = 64 << 20  # bytes at its start
_BYTES = 25  # for each byte of the logs
_SECONDS = 1.2e-6  # for each byte of the logs


class EventLogOutcome(StrVerdictEnum):
    """The word for each exit status of `quorate validate` that is a verdict."""

    VALID = "valid", Status.HOLDS
    NOT_VALID = "not valid", Status.VIOLATED
    NOT_DECIDED = "not decided", Status.INCONCLUSIVE


@dataclass(frozen=True)
class EventLogVerdict:
    """The result of `quorate validate`."""

    verdict: EventLogOutcome
    detail: str
    command: str = ""
    doubts: tuple[Omission, ...] = ()
    line: int = 0
    """The line that the spec cannot follow."""
    logged_by: float = math.inf
    """A time of the run at which that line had been written."""


EventLogValidator = Callable[[Path, list[str], Deadline, int], EventLogVerdict]
"""Validates a file with the options of `quorate validate`, within limits of time and memory."""


def leave_undecided(
    path: Path, arguments: list[str], _until: Deadline, _memory: int
) -> EventLogVerdict:
    """Stand in for a validator. Models and log maps are found by name only in `quorate.api`."""
    detail = "the run has no validator, which `quorate.api.stress` would give it"
    return EventLogVerdict(EventLogOutcome.NOT_DECIDED, detail, validation_command(path, arguments))


def validation_command(path: Path, arguments: list[str]) -> str:
    """The command with which a user validates the logs again."""
    return shlex.join(["quorate", "validate", str(path), *arguments])


class RunEventLogs:
    """The event logs of a run, and as much of them as can be validated within a limit of memory."""

    def __init__(self, cluster: ProcessCluster, folder: Path, memory: int | None) -> None:
        self._cluster = cluster
        self._settings = cluster.target.events
        self._memory = memory or min(free_memory() // 2, USUAL_MEMORY)
        self._whole = folder / "events.ndjson"
        self._beginning = folder / "first-events.ndjson"
        self._fitting: dict[int, int] = {}
        self._is_too_long = False
        self._growth: list[tuple[float, dict[int, int]]] = []
        self._parts: list[tuple[int, int]] = []

    @property
    def seconds(self) -> float:
        """The time that a validation may need, as of the last `measure`."""
        return _SECONDS * sum(self._fitting.values())

    def measure(self, now: float = math.inf) -> None:
        """Note the sizes of the logs at a time of the run, if they fit the memory.

        Sizes count only if they are read twice alike. Then they are those of one moment, and no
        line within them depends on one beyond.
        """
        if self._settings and self._settings.validate:
            with suppress(OSError):  # A node may remove a file meanwhile.
                sizes = _sizes(self._cluster, self._settings)
                self._is_too_long = _BASE + _BYTES * sum(sizes.values()) > self._memory
                if not self._is_too_long and sizes == _sizes(self._cluster, self._settings):
                    self._fitting = sizes
                    self._growth.append((now, sizes))

    def collect(self) -> None:
        """Keep the logs of the dead nodes, whose folders are about to go."""
        if self._settings:
            self.measure()
            self._parts = collect(self._cluster, self._settings, self._whole)
            if self._is_too_long and self._fitting:
                self._parts = collect(self._cluster, self._settings, self._beginning, self._fitting)

    def validate(
        self, arguments: list[str], until: Deadline, validator: EventLogValidator = leave_undecided
    ) -> EventLogVerdict:
        """Validate the logs to their end, or else their beginning, with a doubt."""
        path = self._beginning if self._is_too_long and self._fitting else self._whole
        found = validator(path, arguments, until, self._memory)
        if found.line:
            found = replace(found, logged_by=self._logged_by(path, found.line))
        if path == self._whole:
            return found
        share = 100 * path.stat().st_size // self._whole.stat().st_size
        doubt = OmissionKind.LONG_LOG.of(f"{share}% of the event logs fit {size(self._memory)}")
        return replace(found, doubts=(doubt, *found.doubts))

    def _logged_by(self, path: Path, line: int) -> float:
        with path.open("rb") as lines:
            end = sum(map(len, islice(lines, line)))
        inode, start = next(part for part in reversed(self._parts) if part[1] < end)
        times = (now for now, sizes in self._growth if sizes.get(inode, 0) >= end - start)
        return next(times, math.inf)


def _files(cluster: ProcessCluster, events: EventLogSettings) -> list[Path]:
    files = []
    for node in (*cluster.served, *cluster.added):
        found = node.place.data.glob(events.files)
        files += sorted(found, key=lambda file: (len(str(file)), file))
    return files


def _sizes(cluster: ProcessCluster, events: EventLogSettings) -> dict[int, int]:
    return {stat.st_ino: stat.st_size for stat in map(Path.stat, _files(cluster, events))}


def collect(
    cluster: ProcessCluster,
    events: EventLogSettings,
    path: Path,
    sizes: Mapping[int, int] | None = None,
) -> list[tuple[int, int]]:
    """Join the logs of dead nodes in one file, without the lines that a crash has cut.

    `sizes` has the most bytes to take of each file, by its inode. Returns the inodes, each with
    the place at which its lines begin.
    """
    parts = []
    with path.open("wb") as joined:
        for file in filter(Path.is_file, _files(cluster, events)):
            parts.append((inode := file.stat().st_ino, joined.tell()))
            left = math.inf if sizes is None else sizes.get(inode, 0)
            with file.open("rb") as lines:
                for line in lines:
                    if (left := left - len(line)) < 0 or not line.endswith(b"\n"):
                        break
                    joined.write(line)
    return parts
