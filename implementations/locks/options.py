"""The settings of a Chubby cell."""

from __future__ import annotations

from dataclasses import dataclass

MAX_LOCKS = 100_000


@dataclass(frozen=True, kw_only=True)
class LockOptions:
    """Times in the ticks of `Clock`; the defaults suit milliseconds.

    All replicas and clients of a cell must have the same. Raises ValueError for invalid values.
    """

    lease: int = 12_000
    """The time for which a master keeps a session after a KeepAlive."""
    drift: int = 1_000
    """The most that a client's clock falls behind a master's in one lease, rounding included."""
    lock_delay: int = 0
    """The rest of a failed holder's lock. Without sequencers: the longest life of a write."""
    max_locks: int = MAX_LOCKS
    """The most locks in use. Beyond twice as many names, a cell forgets the free ones."""
    flaws: frozenset[str] = frozenset()
    """For tests only: the names of mistakes in `flaws.py`."""

    def __post_init__(self) -> None:
        """Validate the values."""
        if not 0 <= self.drift < self.lease:
            raise ValueError(f"drift={self.drift}: allowed is 0 to below lease={self.lease}")
        if self.lock_delay < 0:
            raise ValueError(f"lock_delay={self.lock_delay}: allowed is 0 or more")
