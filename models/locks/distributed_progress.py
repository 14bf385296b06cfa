"""The distributed lock under fairness."""

from __future__ import annotations

from ...language import weak_fairness
from .distributed import DistributedLock


class DistributedLockProgress(DistributedLock):
    """The lock on a network that delivers each transfer in the end. Holders may keep the lock."""

    transfers_arrive = weak_fairness("accept")

    # The promises are in invariants/progress.py.
