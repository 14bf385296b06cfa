"""The settings that all sites of a cluster share."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.runtime.contract import LocalError


@dataclass(frozen=True, kw_only=True)
class GfsOptions:
    """Names, sizes in bytes, and times in ticks of `Clock`; the defaults suit milliseconds."""

    master: str = "master"
    backup: str = "backup"
    replicas: int = 3
    min_replicas: int = 2
    """The fewest replicas with which the master grants a lease."""
    chunk_size: int = 64 << 20
    lease: int = 60_000
    drift: int = 1000
    """The most that a chunkserver's clock falls behind the master's during a lease."""
    dead_after: int = 10_000
    """The silence after which the master takes a chunkserver for dead."""
    extend_leases: bool = False
    """A primary keeps its lease while appends succeed and the chunk has all its replicas."""
    collect_stale: bool = False
    """Stale replicas are deleted, unless fewer than `min_replicas` current ones are known."""
    flaws: frozenset[str] = frozenset()

    def __post_init__(self) -> None:
        """Raise LocalError for settings that cannot work."""
        if not 0 <= self.drift < self.lease:
            raise LocalError(f"drift={self.drift}: allowed is 0 to below lease={self.lease}")
        if not 1 <= self.min_replicas <= self.replicas:
            raise LocalError(f"min_replicas={self.min_replicas}: allowed is 1 to {self.replicas}")
        if min(self.chunk_size, self.dead_after) < 1:
            raise LocalError("chunk_size and dead_after must be positive")
