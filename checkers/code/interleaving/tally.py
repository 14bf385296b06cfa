"""Adds up the outcomes of runs, in a worker and then over all batches."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field

from quorate.harness.event_loop.scheduler import AbortReason
from quorate.support.omissions import Omission

from .coverage import ThreadCoverage
from .running import ScheduledRun


@dataclass
class RunTally:
    """The outcome of some runs. The last of them is `failed`, if one is."""

    runs: int = 0
    trivial: int = 0
    broken: int = 0
    """The runs in which a fault broke a connection to a server. It ended those `disconnected`."""
    disconnected: int = 0
    digests: set[int] = field(default_factory=set)
    faults: Counter[str] = field(default_factory=Counter)
    omissions: Counter[Omission] = field(default_factory=Counter)
    """Each with its number of runs; 0 if it is about the whole search."""
    functions: set[str] = field(default_factory=set)
    libraries: set[str] = field(default_factory=set)
    escape: AbortReason | None = None
    """The first thing that the program has done, and that cannot be scheduled."""
    failed: ScheduledRun | None = None
    coverage: ThreadCoverage | None = None

    def add(self, other: RunTally) -> None:
        """Add the runs of another tally."""
        self.runs += other.runs
        self.trivial += other.trivial
        self.broken += other.broken
        self.disconnected += other.disconnected
        self.digests |= other.digests
        self.faults += other.faults
        self.omissions.update(other.omissions)  # it keeps those without a count
        self.functions |= other.functions
        self.libraries |= other.libraries
        self.escape = self.escape or other.escape
