"""The requests, answers, messages and records of the sharded store."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.runtime.contract import JsonCodec

from .ring import CIRCLE, Ring

NO_COPY = -1


@dataclass(frozen=True)
class Publish:
    """Request to the directory: make a ring the next view."""

    ring: Ring


@dataclass(frozen=True)
class Write:
    """Request: store a value, or delete the key if it is None. The answer repeats `request`."""

    request: str
    key: str
    value: str | None


@dataclass(frozen=True)
class Read:
    """Request: return a key's value."""

    request: str
    key: str


@dataclass(frozen=True)
class Done:
    """Effect: the request is complete, and left the key with this value."""

    request: str
    value: str | None


@dataclass(frozen=True)
class Redirect:
    """Effect: the request had no effect. Try `primary`, whose own view may still be behind."""

    request: str
    primary: str


@dataclass(frozen=True)
class Unknown:
    """Effect: the epoch ended during the request. A write may or may not take effect."""

    request: str


@dataclass(frozen=True)
class Poll:
    """Message to the directory: send the view of this version, if it exists."""

    version: int


@dataclass(frozen=True)
class View:
    """Message and record: a ring, cut into the `arcs` equal ranges in which data moves."""

    ring: Ring
    arcs: int

    def objection(self) -> str:
        """Return the reason why no store can use the view, if there is one."""
        if not (self.ring.arcs and all(self.ring.arcs)):
            return "the ring leaves keys without a holder"
        if self.arcs < 1 or self.arcs % len(self.ring.arcs):
            return f"the ring has {len(self.ring.arcs)} arcs, the store {self.arcs}"
        return ""

    def arc_of(self, key: str) -> int:
        """Return the range that a key lies in."""
        return Ring.position(key) * self.arcs // CIRCLE

    def holders(self, arc: int) -> tuple[str, ...]:
        """Return the nodes that store a range."""
        return self.ring.arcs[arc * len(self.ring.arcs) // self.arcs]

    def primary(self, arc: int) -> str:
        """Return the holder that serves a range. Places take turns, as first places are uneven."""
        holders = self.holders(arc)
        return holders[arc % len(holders)]


@dataclass(frozen=True)
class ShardMessage:
    """A message about an arc. Its epoch is the version since which it has had its holders."""

    arc: int
    epoch: int


@dataclass(frozen=True)
class Fetch(ShardMessage):
    """The new primary asks an earlier holder for its copy."""


@dataclass(frozen=True)
class Offer(ShardMessage):
    """The answer to `Fetch`: data from the epoch `held`, which may be `NO_COPY`."""

    held: int
    data: tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class Snapshot(ShardMessage):
    """Message and record: the whole arc after round `serial`. That of round 0 is the transfer."""

    serial: int
    data: tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class Update(ShardMessage):
    """Message and record: the changes of round `serial`."""

    serial: int
    data: tuple[tuple[str, str | None], ...]


@dataclass(frozen=True)
class Stored(ShardMessage):
    """A round is on the backup's disk."""

    serial: int


@dataclass(frozen=True)
class Leaving(ShardMessage):
    """A former holder asks whether its copy is still needed."""


@dataclass(frozen=True)
class Release(ShardMessage):
    """The answer to `Leaving`: all holders of the epoch have a copy."""


Round = Snapshot | Update
Record = View | Round
ArcMessage = Fetch | Offer | Round | Stored | Leaving | Release


def log_key(record: Record) -> str:
    """Return a record's key. A snapshot has its own, so that it can outlive those before it."""
    if isinstance(record, Snapshot):
        return f"{record.arc}.{record.epoch}.{record.serial}"
    return "views" if isinstance(record, View) else str(record.arc)


STORE_CODEC = JsonCodec[Record]({"view": View, "snapshot": Snapshot, "update": Update}, log_key)
