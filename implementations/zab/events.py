"""The events, effects and timers that Zab adds to the contract."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from quorate.runtime import contract

from .messages import Snapshot, Transaction


class ZabTimer(Enum):
    """The timers of a server."""

    DISK = "disk"
    """A write waits. Let it expire as soon as the disk is free."""
    ELECTION = "election"
    """The wait for a better vote: a few round trips."""
    TICK = "tick"
    """The interval of heartbeats and retransmissions: more than a round trip."""


DURATIONS = {ZabTimer.DISK: (0, 0), ZabTimer.ELECTION: (20, 40), ZabTimer.TICK: (25, 25)}


@dataclass(frozen=True)
class Broadcast:
    """Event: the application asks the primary to broadcast a value."""

    value: str


class BusyError(contract.BusyError):
    """The primary has `ZabOptions.max_outstanding` open proposals. Repeat the `Broadcast` later."""


@dataclass(frozen=True)
class Compact:
    """Event: replace the history up to a delivered transaction by the application's state.

    It is dropped if the server loses its leader before it has saved both transaction and snapshot.
    """

    snapshot: Snapshot


@dataclass(frozen=True)
class Restore:
    """Effect: replace the application's state. Deliveries continue after the snapshot's zxid."""

    snapshot: Snapshot


@dataclass(frozen=True)
class Deliver:
    """Effect: apply a transaction. Store its zxid with the application's state, for recovery."""

    transaction: Transaction


@dataclass(frozen=True)
class Ready:
    """Effect: this server is the primary of an epoch, and has delivered all of earlier epochs."""

    epoch: int


@dataclass(frozen=True)
class Elected:
    """Effect of an election, and event of a replica: the leader to try."""

    leader: str


@dataclass(frozen=True)
class StepDown:
    """Event: the leader is to give up."""


@dataclass(frozen=True)
class Connect:
    """Effect: open a connection."""

    peer: str


@dataclass(frozen=True)
class Close:
    """Effect: close a connection. No `Disconnected` follows at this end."""

    peer: str


@dataclass(frozen=True)
class Connected:
    """Event: a peer has opened a connection to this leader."""

    peer: str


@dataclass(frozen=True)
class Disconnected:
    """Event: a connection has closed."""

    peer: str


Effects = list[object]
