"""Known mistakes in a lock service with sessions."""

from __future__ import annotations

from ...language import flaw, restart
from .chubby import Chubby, Phase
from .service import LockClient, Release, Write


class FlawedChubby(Chubby):
    """Chubby with mistakes about tokens, leases and fail-overs."""

    no_fencing: bool = flaw("K01: the file server does not look at the token")
    token_not_persisted: bool = flaw("K02: a new master counts generations from the beginning")
    grant_after_wait_without_lease_check: bool = flaw("K03: an expired waiter gets the lock")
    client_lease_not_shorter: bool = flaw("K04: a client leaves no margin for its clock's drift")
    no_lock_delay: bool = flaw("K05: the lock of a failed holder is free at once")
    unlock_by_name: bool = flaw("K06: a release frees the lock, whoever has it")
    leases_not_extended: bool = flaw("a new master takes the leases of the old one as run out")
    writes_in_jeopardy: bool = flaw("a client uses its lock during the grace period")

    def passes_fencing(self, message: Write) -> bool:
        """K01 accepts every write."""
        return self.no_fencing or super().passes_fencing(message)

    @restart
    def take_over(self) -> None:
        """A new master starts; K02 has lost the generation, `leases_not_extended` the leases."""
        super().take_over()
        if self.token_not_persisted:
            self.generation = 0
        if self.leases_not_extended:
            for client in self.clients:
                self.promised[client] = 0

    def stop_waiting(self, client: LockClient) -> None:
        """K03 leaves the session in the queue."""
        if not self.grant_after_wait_without_lease_check:
            super().stop_waiting(client)

    def trusted_ticks(self) -> int:
        """K04 trusts in the whole lease."""
        return self.lease if self.client_lease_not_shorter else super().trusted_ticks()

    def delay_ticks(self) -> int:
        """K05 has no lock-delay."""
        return 0 if self.no_lock_delay else super().delay_ticks()

    def may_release(self, message: Release) -> bool:
        """K06 accepts any release."""
        return self.unlock_by_name or super().may_release(message)

    def may_write(self, client: LockClient) -> bool:
        """`writes_in_jeopardy` does not look at the lease."""
        if self.writes_in_jeopardy:
            return self.phase[client] is Phase.HOLDING
        return super().may_write(client)
