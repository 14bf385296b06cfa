"""Chubby's master: sessions, queues for locks, and lock-delays (Burrows 2006, 2.4, 2.8, 2.9)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    Clock,
    CoreInterface,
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

from .clock import advanced
from .database import CODEC, LockChange, LockDatabase, LockSession, LockState
from .messages import Acquire, Answer, KeepAlive, Lease, Open, Opened, Release, Renewed, Request
from .options import LockOptions


@dataclass(frozen=True)
class LockDelayTimer:
    """The timer of a lock-delay. That of a lease is its `LockSession`."""

    lock: str


class LockMaster(BaseCore[object]):
    """A master on a log of its own; `LockReplica` runs it on Raft's.

    Timers only prompt a look at the clock, so any duration is safe. A fraction of a lease is good.
    """

    interface = CoreInterface(
        messages=Request | Answer,
        timers=LockSession | LockDelayTimer,
        clock=True,
        journal=CODEC.journal,
    )

    def __init__(
        self, options: LockOptions, changes: Iterable[LockChange] = (), *, now: int = 0
    ) -> None:
        """Load the stored records. The driver then carries out `take_over()`."""
        switch_to_flawed(self, options.flaws)
        self.options = options
        self.now = now
        self.database = LockDatabase(changes, options.max_locks)
        self.deadlines: dict[LockSession | LockDelayTimer, int] = {}

    def take_over(self) -> list[object]:
        """Extend leases and delays to the most that an earlier master can have set (2.9)."""
        delayed = [lock for lock in self.database.locks.values() if lock.delayed]
        return [*map(self._extend, self.database.sessions), *map(self._delay, delayed)]

    def report(self) -> dict[str, Any]:
        """The numbers of sessions and of held locks."""
        return self.database.report()

    @classmethod
    def _open(
        cls, setup: NodeSetup, records: Sequence[LockChange]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.fill(LockOptions), records, now=setup.now), ()

    def _start(self) -> Sequence[object]:
        return self.take_over()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Clock(now):
                self.now = advanced(self.now, now)
                return []
            case Received(sender, Open(nonce, call)):
                new = LockSession(self.database.last_session + 1, sender)
                saved = self._save(LockChange(opened=(new,), last_session=new.number))
                return [saved, self._extend(new), Send(sender, Opened(nonce, call, new.number))]
            case Received(sender, KeepAlive(number, call)):
                return self._renew(LockSession(number, sender), call)
            case Received(sender, Acquire(number, name)):
                return self._enqueue(LockSession(number, sender), self.database.lock(name))
            case Received(sender, Release(number, name, token)):
                lock = self.database.lock(name)
                current = self._may_release(lock, LockSession(number, sender), token)
                return self._update([replace(lock, holder=None)]) if current else []
            case Received(sender, message):
                raise RemoteError(f"{sender} sent {message!r}, which is no request to a master")
            case TimedOut(timer) if timer in self.deadlines:
                return self._check(timer)
        raise LocalError(f"a master cannot handle {event!r}")

    def _renew(self, session: LockSession, call: int) -> list[object]:
        if session not in self.database.sessions:
            return []
        locks = self.database.locks_of(session)
        held = tuple((lock.name, lock.generation) for lock in locks if lock.holder == session)
        return [self._extend(session), Send(session.client, Renewed(session.number, call, held))]

    def _enqueue(self, session: LockSession, lock: LockState) -> list[object]:
        if session not in self.database.sessions or session in lock.users:
            return []
        return self._update([replace(lock, waiting=(*lock.waiting, session))])

    def _check(self, timer: LockSession | LockDelayTimer) -> list[object]:
        if self.now < self.deadlines[timer]:
            return [SetTimer(timer)]
        del self.deadlines[timer]
        if isinstance(timer, LockDelayTimer):
            return self._update([replace(self.database.lock(timer.lock), delayed=False)])
        locks = [self._without(one, timer) for one in self.database.locks_of(timer)]
        return self._update(locks, timer)

    def _without(self, lock: LockState, expired: LockSession) -> LockState:
        if lock.holder == expired:
            return replace(lock, holder=None, delayed=self._delay_ticks() > 0)
        return replace(lock, waiting=tuple(one for one in lock.waiting if one != expired))

    def _update(self, locks: list[LockState], *closed: LockSession) -> list[object]:
        """Store changed locks, after granting those that are free to the first in their queue."""
        effects: list[object] = []
        for at, lock in enumerate(locks):
            if lock.delayed and LockDelayTimer(lock.name) not in self.deadlines:
                effects.append(self._delay(lock))
            if lock.holder is None and not lock.delayed and lock.waiting:
                first = lock.waiting[0]
                token = lock.generation + 1
                locks[at] = LockState(lock.name, token, first, lock.waiting[1:])
                effects.append(Send(first.client, Lease(first.number, lock.name, token)))
        return [self._save(LockChange(tuple(locks), closed=closed)), *effects]

    def _save(self, change: LockChange) -> Persist[LockChange]:
        self.database.apply(change)
        return Persist(change)

    def _extend(self, session: LockSession) -> SetTimer[LockSession]:
        self.deadlines[session] = self.now + self.options.lease
        return SetTimer(session)

    def _delay(self, lock: LockState) -> SetTimer[LockDelayTimer]:
        self.deadlines[LockDelayTimer(lock.name)] = self.now + self._delay_ticks()
        return SetTimer(LockDelayTimer(lock.name))

    def _delay_ticks(self) -> int:
        return self.options.lock_delay

    def _may_release(self, lock: LockState, session: LockSession, token: int) -> bool:
        return lock.holder == session and lock.generation == token
