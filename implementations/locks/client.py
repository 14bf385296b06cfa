"""Chubby's client library: one session, with its local lease and its locks (Burrows 2006, 2.8)."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Sequence
from enum import Enum
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CancelTimer,
    Clock,
    CoreInterface,
    LocalError,
    NodeSetup,
    Received,
    Send,
    SetTimer,
    TimedOut,
    UnknownOutcomeError,
    switch_to_flawed,
)

from .application import Acquired, Connect, Lock, Put, Status, Unlock
from .clock import advanced
from .files import Write, Written
from .messages import Acquire, Answer, KeepAlive, Lease, Open, Opened, Release, Renewed, Request
from .options import LockOptions


class LockTimer(Enum):
    """A client's timers. Safety depends on none of their durations.

    KEEP_ALIVE and RETRY: longer than a call takes, well below a lease. GRACE: above a fail-over.
    """

    KEEP_ALIVE = "keep-alive"
    RETRY = "retry"
    GRACE = "grace"


class LockClient(BaseCore[object]):
    """One session. It stores nothing: after a crash or EXPIRED, connect a new client.

    A `Call` is answered with SAFE for `Connect`, `Acquired` for `Lock`, and `Written` for `Put`.
    """

    interface = CoreInterface(
        messages=Request | Answer | Write | Written,
        receives=Answer | Written,
        requests=Connect | Lock | Unlock | Put,
        timers=LockTimer,
        clock=True,
    )

    def __init__(self, cell: Iterable[str], options: LockOptions, *, now: int = 0) -> None:
        """`cell` names the replicas, or the single master."""
        switch_to_flawed(self, options.flaws)
        self.cell = tuple(cell)
        self.options = options
        self.now = now
        self.status = Status.OPENING
        self.session = 0
        self.trusted_until = now
        self.requested_until: int | None = None
        """The end of the lease that the open call asks for."""
        self.wanted: set[str] = set()
        self.held: set[str] = set()
        self.tokens: dict[str, int] = {}
        """The newest token that it has heard of, by lock."""
        self._nonce: int | None = None
        self._calls = self._writes = 0
        self._masters = self.cell

    def may_use(self, lock: str) -> bool:
        """True if no other client has the lock, as of the last `Clock`."""
        return lock in self.held and self.status is Status.SAFE

    def duration(self, timer: SetTimer[Any]) -> tuple[int, int]:
        """The times that `LockTimer` asks for, from `LockOptions.lease`."""
        lease = self.options.lease
        return (4 * lease if timer.timer is LockTimer.GRACE else max(lease // 8, 1),) * 2

    def report(self) -> dict[str, Any]:
        """The state of the session, and the tokens of its locks."""
        held = {lock: self.tokens[lock] for lock in sorted(self.held)}
        return {"status": self.status.value, "session": self.session, "held": held}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[object]]:
        return cls(setup.nodes, setup.fill(LockOptions), now=setup.now), ()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Clock(now):
                self.now = advanced(self.now, now)
                return self._review() if self.status is Status.SAFE else []
            case Received(sender, message):
                return self._receive(sender, message)
            case _ if self.status is Status.EXPIRED:
                pass
            case Connect(nonce) if self._nonce is None:
                self._nonce = nonce
                return self._call()
            case TimedOut(LockTimer.KEEP_ALIVE):
                return self._call()
            case TimedOut(LockTimer.RETRY) if self.wanted:
                return self._ask()
            case TimedOut(LockTimer.GRACE) if self.status is Status.JEOPARDY:
                self.status = Status.EXPIRED
                self.requested_until = None
                self.wanted = set()
                self.held = set()
                self.tokens = {}
                return [*map(CancelTimer, (LockTimer.KEEP_ALIVE, LockTimer.RETRY)), self.status]
            case Lock(lock) if self.session and lock not in self.wanted and lock not in self.held:
                self.wanted.add(lock)
                return self._ask()
            case Unlock(lock) if lock in self.held:
                self.held.remove(lock)
                return self._send(Release(self.session, lock, self.tokens[lock]))
            case Put(lock, server, data) if self.may_use(lock):
                self._writes += 1
                return [Send(server, Write(lock, self.tokens[lock], self._writes, data))]
            case Put(lock) if lock in self.held:
                raise LocalError(f"the session's lease on the lock {lock!r} has run out")
            case Unlock(lock) | Put(lock):
                raise LocalError(f"the session does not hold the lock {lock!r}")
        held = sorted(self.held)
        raise LocalError(f"cannot handle {event!r}: {self.status.value}, holding {held}")

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        match request:
            case Connect():
                return Status.SAFE
            case Lock():
                return request
            case Put(lock):
                return lock, self.tokens[lock], self._writes
        return None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        match effect:
            case Status.SAFE:
                return effect, effect
            case Acquired(lock):
                return Lock(lock), effect
            case Written(lock, token, number):
                return (lock, token, number), effect
        return None

    def _outcomes(self, keys: Collection[Hashable]) -> Iterable[tuple[Hashable, object]]:
        if self.status is Status.EXPIRED:
            yield from ((key, UnknownOutcomeError("the session has expired")) for key in keys)

    def _receive(self, sender: str, message: object) -> list[object]:
        match message:
            case Written():
                return [message]
            case _ if self.status is Status.EXPIRED:
                pass
            case Opened(self._nonce, self._calls, session) if not self.session:
                self.session = session
                return self._answered(sender)
            case Renewed(self.session, self._calls, held):
                return self._answered(sender) + [e for one in held for e in self._learn(*one)]
            case Lease(self.session, lock, token):
                return self._learn(lock, token)
        return []  # for an abandoned call, or an earlier session at this address

    def _call(self) -> list[object]:
        """Ask for a lease, counted from now since the answer may take any time."""
        if self._nonce is None:
            raise LocalError("no timer is running before Connect")
        if self.requested_until is not None:  # no answer: another replica may be the master
            self._masters = self.cell
        self._calls += 1
        self.requested_until = self.now + self._trusted_ticks()
        session = self.session
        call = KeepAlive(session, self._calls) if session else Open(self._nonce, self._calls)
        return [*self._send(call), SetTimer(LockTimer.KEEP_ALIVE)]

    def _answered(self, master: str) -> list[object]:
        self._masters = (master,)
        if self.requested_until is not None:
            self.trusted_until = self.requested_until
            self.requested_until = None
        return self._review()

    def _review(self) -> list[object]:
        """Enter or leave jeopardy, and tell the application."""
        before = self.status
        safe = self.now < self.trusted_until
        self.status = Status.SAFE if safe else Status.JEOPARDY
        if self.status is before:
            return []
        return [CancelTimer(LockTimer.GRACE) if safe else SetTimer(LockTimer.GRACE), self.status]

    def _ask(self) -> list[object]:
        requests = (Acquire(self.session, lock) for lock in sorted(self.wanted))
        return [*self._send(*requests), SetTimer(LockTimer.RETRY)]

    def _learn(self, lock: str, token: int) -> list[object]:
        """Take a new grant that is wanted, and return any other."""
        if lock in self.held:
            return []
        known = self.tokens.get(lock, 0)
        self.tokens[lock] = max(known, token)
        if lock not in self.wanted or token <= known:
            return self._send(Release(self.session, lock, token))
        self.wanted.remove(lock)
        self.held.add(lock)
        return [*(() if self.wanted else [CancelTimer(LockTimer.RETRY)]), Acquired(lock, token)]

    def _send(self, *requests: Request) -> list[object]:
        return [Send(master, request) for request in requests for master in self._masters]

    def _trusted_ticks(self) -> int:
        return self.options.lease - self.options.drift
