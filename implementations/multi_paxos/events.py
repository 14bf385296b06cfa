"""The events that a replica handles."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import TypeAlias

from quorate.runtime.contract import Received, TimedOut

from .messages import Command, Message


class PaxosTimer(Enum):
    """The purpose of a replica's only timer. The driver chooses the duration.

    ELECTION: a sign of a leader, or, in a candidate, promises. At random, several times a
    HEARTBEAT and the time of a round trip, so that candidates seldom meet (section 2.4).
    HEARTBEAT: the leader's turn to show that it is there.
    """

    ELECTION = "election"
    HEARTBEAT = "heartbeat"


@dataclass(frozen=True)
class Submit:
    """A client wants this command executed."""

    command: Command


@dataclass(frozen=True)
class TakeOver:
    """Become the leader if a majority agrees: the operator wants it, or knows the old one is down.

    `round` is that of the ballot, above all that this replica has seen; None: the next one.
    """

    round: int | None = None


@dataclass(frozen=True)
class Checkpoint:
    """The application's state after it had executed `slot`: the log up to there may go."""

    slot: int
    state: str


Event: TypeAlias = Submit | Received[Message] | TimedOut[PaxosTimer] | TakeOver | Checkpoint
