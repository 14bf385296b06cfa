"""The adapters for `lock-service` and `lock-service-progress`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.locks import service as spec
from quorate.models.locks.service_progress import LockServiceProgress
from quorate.runtime.contract import Received
from quorate.runtime.storage import StorageLog

from ... import locks
from .. import files
from .. import service as core

SERVICE = "service"
FILES = "files"
LOCK = "lock"


def _believed(site: sessions.NodeUnderTest) -> int:
    """The token that a client's application was last given, until it unlocks."""
    grants = site.past(locks.Acquired)
    return grants[-1].token if grants and site.core.token else 0


class LockServiceSession(sessions.CoreSession[sessions.GrowingNetwork]):
    """A service, its clients and a file server."""

    offset = 0
    """The code's token that the spec calls 0."""

    vocabulary = sessions.Vocabulary(
        spec=spec.LockService,
        network=sessions.GrowingNetwork,
        others=(SERVICE, FILES),
        wire={
            core.Release: lambda sender, _, one: spec.Release(one.token, sender),
            files.Write: lambda sender, _, one: spec.Write(one.token, sender),
        },
        actions={
            "grant": lambda self, given: self.grant(given["client"].name, given["token"]),
            "expire": lambda self, given: self.expire(given["lease"]),
            "receive_lease": lambda self, given: self.arrive("", given["lease"]),
            "write": locks.Put(LOCK, FILES, "data"),
            "release": locks.Unlock(LOCK),
            "restart_service": lambda self, _: self.restart_service(),
        },
    )

    def policy(self) -> core.GrantPolicy:
        """The spec has no requests."""
        return core.GrantPolicy.ANYBODY

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[Any, ...]]:
        """A core from its log."""
        if name == SERVICE:
            service = core.LeaseServer(core.CODEC.load(log), self.policy(), self.flaws)
            return service, tuple(service.resume())
        if name == FILES:
            return files.FileServer(files.CODEC.load(log), flaws=self.flaws), ()
        return core.LeaseHolder(SERVICE, LOCK), ()

    def persist(self, site: sessions.NodeUnderTest, effects: tuple[Any, ...]) -> tuple[Any, ...]:
        """Each kind of site has its own records."""
        return (files.CODEC if site.name == FILES else core.CODEC).persist(effects, site.log)

    def grant(self, client: str, token: int) -> None:
        """Order a lease."""
        self.feed(SERVICE, core.Lease(token + self.offset, client))

    def expire(self, lease: spec.Lease) -> None:
        """End the timer of a lease."""
        self.run_out(SERVICE, core.Lease(lease.token + self.offset, lease.to.name))

    def restart_service(self) -> None:
        """Crash, restart, and wait out the old leases."""
        self.crash(SERVICE)
        self.restart(SERVICE)
        if self.sites[SERVICE].timers:
            self.run_out(SERVICE, core.RECOVERY)

    def image(self, sender: str, to: str, message: Any) -> Any:
        """Translate a message, including its token."""
        if isinstance(message, core.Ask | files.Written) or message.token <= self.offset:
            return None
        return super().image(sender, to, replace(message, token=message.token - self.offset))

    def state(self) -> Mapping[str, Any]:
        """All variables. A lease is active while its timer runs, a write accepted by its reply."""
        service = self.sites[SERVICE]
        store = self.sites[FILES]
        leases = [one for one in service.timers if isinstance(one, core.Lease)]
        replies = zip(store.past(Received), store.sent(files.Written), strict=True)
        accepted = (write for write, reply in replies if reply.accepted)
        stored = files.FileServer(store.surviving(files.CODEC.load))
        return {
            "leases": {self.image(SERVICE, one.to, one) for one in leases},
            "locked": service.core.locked,
            "newest": service.core.state.newest - self.offset,
            "believed": self.each(lambda site: max(_believed(site) - self.offset, 0)),
            "accepted": {self.image(one.sender, FILES, one.message) for one in accepted} - {None},
            "last": max(stored.token(LOCK) - self.offset, 0),
            "messages": self.network.contents(),
        }


class LockProgressSession(LockServiceSession):
    """Clients that wait. The spec renumbers its tokens; those of the code keep rising."""

    vocabulary = replace(
        LockServiceSession.vocabulary,
        spec=LockServiceProgress,
        actions={
            **LockServiceSession.vocabulary.actions,
            "ask": lambda self, given: self.ask(given["client"].name),
            "renumber": lambda self, _: self.renumber(),
        },
    )

    def policy(self) -> core.GrantPolicy:
        """Only clients that wait get the lock."""
        queue = self.parameters["queue"]
        return core.GrantPolicy.FIRST_WAITER if queue else core.GrantPolicy.ANY_WAITER

    def ask(self, client: str) -> None:
        """A client asks, and the service hears it."""
        self.feed(client, locks.Lock(LOCK))
        self.pass_on(client, SERVICE, core.Ask)

    def grant(self, client: str, token: int) -> None:
        """Order a lease with the token that the service proposes."""
        proposed = self.sites[SERVICE].core.next_lease()
        if proposed is None or proposed.token != token + self.offset:
            raise StepRefused(f"the service's next lease is {proposed}")
        super().grant(client, token)

    def renumber(self) -> None:
        """Change the translation of tokens. No core gets an event."""
        self.offset += 1
        self.network.lose_where(lambda one: one.message.token <= self.offset)
        self.network.translate(self.image)

    def state(self) -> Mapping[str, Any]:
        """All variables of the spec."""
        return {**super().state(), "waiting": self.sites[SERVICE].core.state.waiting}


adapter = sessions.InProcess(LockServiceSession)
progress = sessions.InProcess(LockProgressSession, assumed=("renumber",), plays=("renumber",))
