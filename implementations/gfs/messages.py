"""The messages. The network may lose, repeat, delay and reorder all of them."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Entry:
    """A chunk in the operation log. Replicas below `version` are stale; none is above `issued`."""

    path: str
    index: int
    issued: int = 0
    version: int = 0


@dataclass(frozen=True)
class Logged:
    """The backup has an entry on its disk."""

    entry: Entry


@dataclass(frozen=True)
class NewVersion:
    """Raise a replica of at least version `base`, and copy it to `targets`. Base 0 creates it."""

    handle: str
    version: int
    base: int
    leads: bool
    targets: tuple[str, ...] = ()
    incarnation: int = 0
    """The receiver's, as the master knew it when the round began."""
    incarnations: tuple[tuple[str, int], ...] = ()
    """Likewise those of the targets."""


@dataclass(frozen=True)
class Clone:
    """A whole replica. As a record, it replaces the one on disk."""

    handle: str
    version: int
    data: bytes = b""
    incarnation: int = 0
    """The receiver's, from `NewVersion`."""


@dataclass(frozen=True)
class HasVersion:
    """A replica has this version. As a record, it raises the one on disk."""

    handle: str
    version: int


@dataclass(frozen=True)
class Grant:
    """The lease of a version."""

    handle: str
    version: int
    secondaries: tuple[str, ...]


@dataclass(frozen=True)
class Extend:
    """A primary asks for more time. It numbers the requests of a lease from 1."""

    handle: str
    version: int
    number: int


@dataclass(frozen=True)
class Extended:
    """The master has granted that request."""

    handle: str
    version: int
    number: int


@dataclass(frozen=True)
class Collect:
    """Replicas below this version are stale for good. As a record, it deletes the one on disk."""

    handle: str
    version: int


@dataclass(frozen=True)
class Mutation:
    """Bytes at the offset that a primary chose. As a record, a gap before them is zeroed."""

    handle: str
    offset: int
    data: bytes


@dataclass(frozen=True)
class Write:
    """The primary forwards a mutation."""

    version: int
    mutation: Mutation


@dataclass(frozen=True)
class Written:
    """A mutation is on a secondary's disk."""

    handle: str
    version: int
    offset: int


@dataclass(frozen=True)
class Replica:
    """A chunk on a chunkserver's disk. A damaged one keeps its version."""

    handle: str
    version: int = 0
    length: int = 0
    intact: bool = False


@dataclass(frozen=True)
class Heartbeat:
    """A chunkserver is alive, and has these replicas."""

    replicas: tuple[Replica, ...]
    incarnation: int = 0


@dataclass(frozen=True)
class Locate:
    """Ask for a chunk; if `appending`, for the lease of the last one, which is `index` or later."""

    request: str
    path: str
    index: int
    appending: bool = False


@dataclass(frozen=True)
class Located:
    """A chunk's primary, or its current replicas. Version 0: there is no such chunk."""

    request: str
    index: int
    handle: str
    version: int
    servers: tuple[str, ...]


@dataclass(frozen=True)
class Push:
    """Ask a primary to append a record."""

    request: str
    handle: str
    data: bytes


@dataclass(frozen=True)
class Pushed:
    """The record is on all replicas at `offset`; None if the chunk has no room for it."""

    request: str
    handle: str
    offset: int | None


@dataclass(frozen=True)
class Fetch:
    """Ask for bytes of a replica of at least this version."""

    request: str
    handle: str
    version: int
    offset: int
    size: int


@dataclass(frozen=True)
class Fetched:
    """The bytes, fewer if the replica ends before."""

    request: str
    data: bytes = b""


ToMaster = Locate | Logged | HasVersion | Heartbeat | Extend
ToChunkserver = NewVersion | Clone | Collect | Grant | Extended | Push | Write | Written | Fetch
ToClient = Located | Pushed | Fetched
Message = ToMaster | ToChunkserver | ToClient | Entry
