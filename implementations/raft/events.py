"""The events that Raft adds to those of the contract."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import TypeAlias

from quorate.runtime.contract import Clock, Received, TimedOut

from .messages import Message


class RaftTimer(Enum):
    """A server's timers. The driver chooses their durations.

    ELECTION: random, at least `RaftOptions.election_timeout` (5.2). HEARTBEAT: much shorter.
    QUORUM (6.2) and TRANSFER (3.10): one election timeout.
    """

    ELECTION = "election"
    HEARTBEAT = "heartbeat"
    QUORUM = "quorum"
    TRANSFER = "transfer"


@dataclass(frozen=True)
class ClientRequest:
    """A client wants a command executed (5.3).

    With `RaftOptions.deduplicate`, a command of a client is executed once for each sequence number;
    the client counts upwards and sends a new command only after the answer to the one before.
    """

    data: bytes
    client: str | None = None
    sequence: int = 0


@dataclass(frozen=True)
class ReadRequest:
    """A client wants to read; `ReadReady` or `ReadFailed` with its number answers (6.4)."""

    number: int


@dataclass(frozen=True)
class Replicate:
    """Send a follower the entries that it lacks. `RaftOptions.eager` does this automatically."""

    to: str


@dataclass(frozen=True)
class Heartbeat:
    """Send a server AppendEntries without entries, now."""

    to: str


@dataclass(frozen=True)
class ApplyCommitted:
    """With `RaftOptions.lazy_apply`: apply the next committed entry."""


@dataclass(frozen=True)
class Compact:
    """The application has saved its state after the entry at `index` as `data` (7)."""

    index: int
    data: bytes


@dataclass(frozen=True)
class CatchUp:
    """Replicate to a server that is no member yet, until it has all entries so far (4.2.1)."""

    name: str


@dataclass(frozen=True)
class AddServer:
    """Add one voting server (4.1)."""

    name: str


@dataclass(frozen=True)
class RemoveServer:
    """Remove one voting server (4.1)."""

    name: str


@dataclass(frozen=True)
class Reconfigure:
    """Replace the voters, by joint consensus (4.3)."""

    voters: tuple[str, ...]


@dataclass(frozen=True)
class TransferLeadership:
    """Hand leadership to a server, without waiting for time-outs (3.10)."""

    to: str


LeaderRequest: TypeAlias = (
    ClientRequest
    | ReadRequest
    | Replicate
    | Heartbeat
    | CatchUp
    | AddServer
    | RemoveServer
    | Reconfigure
    | TransferLeadership
)
Request: TypeAlias = LeaderRequest | ApplyCommitted | Compact
Event: TypeAlias = TimedOut[RaftTimer] | Clock | Received[Message] | Request
