"""The known mistakes of the locks, under the names that their specs give them."""

from __future__ import annotations

from dataclasses import replace

from quorate.runtime.contract import FlawedVariant

from .client import LockClient
from .database import LockSession, LockState
from .distributed import Grant, HostRecord, LockHost
from .files import FileRecord, FileServer
from .master import LockMaster
from .service import LeaseServer


class FlawedMaster(LockMaster, FlawedVariant, of=LockMaster):
    """K02, K03, K05, K06, and a take-over that cuts leases short."""

    def take_over(self) -> list[object]:
        """Start without the generations, or without time left on the leases."""
        effects = super().take_over()
        locks = self.database.locks
        if self.has("token_not_persisted"):
            locks.update({name: replace(lock, generation=0) for name, lock in locks.items()})
        if self.has("leases_not_extended"):
            self.deadlines.update(dict.fromkeys(self.database.sessions, self.now))
        return effects

    def _without(self, lock: LockState, expired: LockSession) -> LockState:
        stays = self.has("grant_after_wait_without_lease_check") and expired in lock.waiting
        return lock if stays else super()._without(lock, expired)

    def _delay_ticks(self) -> int:
        return 0 if self.has("no_lock_delay") else super()._delay_ticks()

    def _may_release(self, lock: LockState, session: LockSession, token: int) -> bool:
        return self.has("unlock_by_name") or super()._may_release(lock, session, token)


class FlawedClient(LockClient, FlawedVariant, of=LockClient):
    """K04, and a client that ignores its jeopardy."""

    def may_use(self, lock: str) -> bool:
        """`writes_in_jeopardy` does not look at the lease."""
        return lock in self.held if self.has("writes_in_jeopardy") else super().may_use(lock)

    def _trusted_ticks(self) -> int:
        whole = self.has("client_lease_not_shorter")
        return self.options.lease if whole else super()._trusted_ticks()


class FlawedFileServer(FileServer, FlawedVariant, of=FileServer):
    """K01."""

    def _is_stale(self, new: FileRecord, old: FileRecord) -> bool:
        return not self.has("no_fencing") and super()._is_stale(new, old)


class FlawedService(LeaseServer, FlawedVariant, of=LeaseServer):
    """K02 and K06."""

    def resume(self) -> list[object]:
        """K02 starts without the newest token."""
        if self.has("token_not_persisted"):
            self.state = replace(self.state, newest=0)
        return super().resume()

    def _ends_lock(self, timer: object) -> bool:
        return self.has("unlock_by_name") or super()._ends_lock(timer)


class FlawedHost(LockHost, FlawedVariant, of=LockHost):
    """Mistakes in the hand-over."""

    def _after(self, grant: Grant) -> HostRecord:
        return replace(super()._after(grant), held=self.has("keeps_lock"))

    def _may_grant(self, epoch: int) -> bool:
        return super()._may_grant(epoch) or (self.has("reuses_epoch") and epoch == self.state.epoch)

    def _is_fresh(self, epoch: int) -> bool:
        return self.has("accepts_old_epoch") or super()._is_fresh(epoch)
