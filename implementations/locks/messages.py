"""The messages between Chubby's clients and its master."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Open:
    """Begin a session. A copy of this message begins another, which expires unused."""

    nonce: int
    call: int


@dataclass(frozen=True)
class Opened:
    """The reply to `Open`."""

    nonce: int
    call: int
    session: int


@dataclass(frozen=True)
class KeepAlive:
    """Extend a session's lease."""

    session: int
    call: int


@dataclass(frozen=True)
class Renewed:
    """The reply to `KeepAlive`. Its (lock, token) pairs make up for lost grants and releases."""

    session: int
    call: int
    held: tuple[tuple[str, int], ...]


@dataclass(frozen=True)
class Acquire:
    """Add a session to a lock's queue."""

    session: int
    lock: str


@dataclass(frozen=True)
class Lease:
    """The session has the lock, with this token."""

    session: int
    lock: str
    token: int


@dataclass(frozen=True)
class Release:
    """End the grant with this token."""

    session: int
    lock: str
    token: int


Request = Open | KeepAlive | Acquire | Release
Answer = Opened | Renewed | Lease
