"""One lock with leases that are never renewed, and fencing tokens (Kleppmann 2016).

A client does not know when its lease ends: only the `FileServer` keeps writes in order.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CancelTimer,
    CoreInterface,
    JsonCodec,
    LocalError,
    NodeSetup,
    Persist,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
    switch_to_flawed,
)

from .application import Acquired, Lock, Put, Unlock
from .files import Write, Written

RECOVERY = "recovery"
"""The timer that lasts as long as a lease, and waits out those from before a crash."""


class GrantPolicy(Enum):
    """The clients that may get the lock."""

    ANYBODY = "anybody"
    ANY_WAITER = "any waiter"
    FIRST_WAITER = "first waiter"


@dataclass(frozen=True)
class Ask:
    """Message: the sender waits for the lock."""


@dataclass(frozen=True)
class Lease:
    """A grant: the event that orders it, the message that announces it, and its timer."""

    token: int
    to: str


@dataclass(frozen=True)
class Release:
    """Message: end the lease with this token. If it is lost, the lease expires."""

    token: int


@dataclass(frozen=True)
class LeaseRecord:
    """The record of the service's durable state."""

    newest: int = 0
    waiting: tuple[str, ...] = ()


CODEC = JsonCodec({"state": LeaseRecord})


class LeaseServer(BaseCore[object]):
    """The service. After each event its driver passes it `next_lease()`, or one of its choice.

    One that came from `open` grants the next lease by itself.
    """

    interface = CoreInterface(
        messages=Ask | Lease | Release,
        requests=Lease,
        timers=Lease | str,
        durations=dict.fromkeys((Lease, RECOVERY), (2000, 2000)),
        journal=CODEC.journal,
    )

    def __init__(
        self,
        records: Iterable[LeaseRecord] = (),
        policy: GrantPolicy = GrantPolicy.FIRST_WAITER,
        flaws: Iterable[str] = (),
    ) -> None:
        """Load the stored records. The driver then carries out `resume()`."""
        switch_to_flawed(self, flaws)
        *_, self.state = LeaseRecord(), *records
        self.policy = policy
        self.lease: Lease | None = None
        self.locked = self.state.newest > 0

    def resume(self) -> list[object]:
        """Wait for the end of a lease that may still run."""
        return [SetTimer(RECOVERY)] if self.locked else []

    def next_lease(self) -> Lease | None:
        """The lease for the client that has waited longest, if the lock is free."""
        if self.locked or not self.state.waiting:
            return None
        return Lease(self.state.newest + 1, self.state.waiting[0])

    def report(self) -> dict[str, Any]:
        """The holder, the newest token and the queue."""
        holder = self.lease and self.lease.to
        state = self.state
        return {"holder": holder, "token": state.newest, "waiting": [*state.waiting]}

    @classmethod
    def _open(
        cls, setup: NodeSetup, records: Sequence[LeaseRecord]
    ) -> tuple[Self, Sequence[object]]:
        policy = setup.get("policy", GrantPolicy, GrantPolicy.FIRST_WAITER)
        return cls(records, policy, setup.flaws), ()

    def _start(self) -> Sequence[object]:
        return self.resume() + self._grant_next()

    def _grant_next(self) -> list[object]:
        lease = self.next_lease() if self._from_setup else None
        return self._step(lease) if lease else []

    def _handle(self, event: object) -> list[object]:
        return self._step(event) + self._grant_next()

    def _step(self, event: object) -> list[object]:
        waiting = self.state.waiting
        match event:
            case Lease(token, to) if self._may_grant(event):
                self.lease = event
                self.locked = True
                self.state = LeaseRecord(token, tuple(one for one in waiting if one != to))
                return [Persist(self.state), SetTimer(event), Send(to, event)]
            case TimedOut(timer) if self._ends_lock(timer):
                self.lease = None
                self.locked = False
                return []
            case Received(sender, Ask()):
                if self.lease and self.lease.to == sender:
                    return [Send(sender, self.lease)]
                if sender in waiting:
                    return []
                self.state = replace(self.state, waiting=(*waiting, sender))
                return [Persist(self.state)]
            case Received(sender, Release(token)):
                if not self._ends_lock(Lease(token, sender)):
                    return []
                self.lease = None
                self.locked = False
                return [CancelTimer(Lease(token, sender))]
            case Received(sender, message):
                raise RemoteError(f"{sender} sent {message!r}, which is not for the service")
        raise LocalError(f"cannot handle {event!r} in {self.state}, locked={self.locked}")

    def _may_grant(self, lease: Lease) -> bool:
        waiting = self.state.waiting
        eligible = waiting[:1] if self.policy is GrantPolicy.FIRST_WAITER else waiting
        in_turn = self.policy is GrantPolicy.ANYBODY or lease.to in eligible
        return in_turn and not self.locked and lease.token > self.state.newest

    def _ends_lock(self, timer: object) -> bool:
        return self.locked and timer == (self.lease or RECOVERY)


class LeaseHolder(BaseCore[object]):
    """A client of one lock. Repeat `Lock` while no `Acquired` answers, or writes are refused."""

    interface = CoreInterface(
        messages=Ask | Lease | Release | Write | Written, requests=Lock | Put | Unlock
    )

    def __init__(self, service: str, lock: str) -> None:
        self.service = service
        self.lock = lock
        self.token = 0
        """The token of the lease that it believes it has, or 0."""
        self._writes = 0

    def report(self) -> dict[str, Any]:
        """The token that it believes it has."""
        return {"lock": self.lock, "token": self.token}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[object]]:
        return cls(setup.server, setup.get("lock", str, "lock")), ()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Lock(self.lock):
                return [Send(self.service, Ask())]
            case Put(self.lock, server, data) if self.token:
                self._writes += 1
                return [Send(server, Write(self.lock, self.token, self._writes, data))]
            case Unlock(self.lock) if self.token:
                token = self.token
                self.token = 0
                return [Send(self.service, Release(token))]
            case Received(_, Lease(token)):
                self.token = token
                return [Acquired(self.lock, token)]
            case Received(_, Written() as written):
                return [written]
            case Received(sender, message):
                raise RemoteError(f"{sender} sent {message!r}, which is no reply to a client")
        raise LocalError(f"cannot handle {event!r} with token {self.token} of {self.lock!r}")

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        if isinstance(request, Put):
            return self.token, self._writes
        return Acquired if isinstance(request, Lock) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        if isinstance(effect, Written):
            return (effect.token, effect.number), effect
        return (Acquired, effect) if isinstance(effect, Acquired) else None
