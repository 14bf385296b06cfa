"""Known mistakes in the two locks."""

from __future__ import annotations

from ...language import Node, action, flaw, restart
from .distributed import DistributedLock, Epoch, Transfer
from .service import Lease, LockService, Write


class FlawedDistributedLock(DistributedLock):
    """A lock with mistakes in the hand-over."""

    accepts_old_epoch: bool = flaw("a node takes the lock from a transfer that is not newer")
    keeps_lock: bool = flaw("a node that has handed the lock on still holds it")
    reuses_epoch: bool = flaw("the lock is handed on in the epoch of its holder")

    def is_fresh(self, transfer: Transfer) -> bool:
        """`accepts_old_epoch` does not compare epochs."""
        return self.accepts_old_epoch or super().is_fresh(transfer)

    @action
    def grant(self, node: Node, to: Node, epoch: Epoch) -> None:
        """The holder hands the lock on; with `keeps_lock` it also keeps it."""
        super().grant(node, to, epoch)
        if self.keeps_lock:
            self.held[node] = True

    def may_grant(self, node: Node, epoch: int) -> bool:
        """`reuses_epoch` has `>=` for `>`."""
        return super().may_grant(node, epoch) or (self.reuses_epoch and epoch == self.epoch[node])


class FlawedLockService(LockService):
    """A lock service that ignores or forgets tokens."""

    no_fencing: bool = flaw("K01: the storage does not look at the token")
    token_not_persisted: bool = flaw("K02: a restarted service forgets which tokens it has given")
    unlock_by_name: bool = flaw("K06: a release frees the lock, whoever has it")

    def passes_fencing(self, message: Write) -> bool:
        """K01 accepts every write."""
        return self.no_fencing or super().passes_fencing(message)

    @restart
    def restart_service(self) -> None:
        """The service restarts; with K02 its tokens start from the beginning."""
        super().restart_service()
        if self.token_not_persisted:
            self.newest = 0

    def may_release(self, lease: Lease) -> bool:
        """K06 accepts the release of an expired lease."""
        return self.unlock_by_name or super().may_release(lease)
