"""The durable state of a Chubby cell, and the records that change it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from quorate.runtime.contract import JsonCodec

from .options import MAX_LOCKS


@dataclass(frozen=True, order=True)
class LockSession:
    """A session and its client's address. Numbers are never used again."""

    number: int
    client: str


@dataclass(frozen=True)
class LockState:
    """One lock. 1. While `delayed` it has no holder. 2. No session occurs twice."""

    name: str
    generation: int = 0
    holder: LockSession | None = None
    waiting: tuple[LockSession, ...] = ()
    delayed: bool = False

    @property
    def users(self) -> tuple[LockSession, ...]:
        """The sessions that have the lock or wait for it."""
        return (self.holder, *self.waiting) if self.holder else self.waiting


@dataclass(frozen=True)
class LockChange:
    """All that one event changes, so that a crash leaves all of it or nothing."""

    locks: tuple[LockState, ...] = ()
    opened: tuple[LockSession, ...] = ()
    closed: tuple[LockSession, ...] = ()
    last_session: int = 0


@dataclass(frozen=True)
class LockSnapshot(LockChange):
    """The whole state of a database that has forgotten locks."""

    floor: int = 0


CODEC = JsonCodec({"change": LockChange, "snapshot": LockSnapshot})


class LockDatabase:
    """Sessions and locks. Beyond twice `keep` locks, the free ones are forgotten."""

    def __init__(self, changes: Iterable[LockChange] = (), keep: int = MAX_LOCKS) -> None:
        self.keep = keep
        self.floor = 0
        """`floor` is the highest generation of a forgotten lock. Unknown locks go on from there."""
        self.sessions: dict[LockSession, set[str]] = {}
        """For each session, the locks that it has or waits for."""
        self.locks: dict[str, LockState] = {}
        self.last_session = 0
        for change in changes:
            self.apply(change)

    def lock(self, name: str) -> LockState:
        """The state of a lock; one that was never used is free."""
        return self.locks.get(name) or LockState(name, self.floor)

    def locks_of(self, session: LockSession) -> list[LockState]:
        """The locks that an open session has or waits for, by name."""
        return [self.locks[name] for name in sorted(self.sessions[session])]

    def apply(self, change: LockChange) -> None:
        """Make a change."""
        self.last_session = max(self.last_session, change.last_session)
        for session in change.opened:
            self.sessions[session] = set()
        for session in change.closed:
            self.sessions.pop(session, None)
        for lock in change.locks:
            for session in self.sessions.keys() & self.lock(lock.name).users:
                self.sessions[session].discard(lock.name)
            for session in self.sessions.keys() & lock.users:
                self.sessions[session].add(lock.name)
            self.locks[lock.name] = lock
        if isinstance(change, LockSnapshot):
            self.floor = max(self.floor, change.floor)
        if len(self.locks) > 2 * self.keep:
            for lock in [x for x in self.locks.values() if not (x.users or x.delayed)]:
                self.floor = max(self.floor, self.locks.pop(lock.name).generation)

    def report(self) -> dict[str, int]:
        """The numbers of sessions and of held locks."""
        held = sum(lock.holder is not None for lock in self.locks.values())
        return {"sessions": len(self.sessions), "held": held}

    def snapshot(self) -> LockChange:
        """The change that turns an empty database into this one."""
        state = tuple(self.locks.values()), tuple(self.sessions), (), self.last_session
        return LockSnapshot(*state, self.floor) if self.floor else LockChange(*state)
