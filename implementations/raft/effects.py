"""The effects that Raft adds to those of the contract."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from quorate.runtime.contract import CancelTimer, Persist, Refusal, Reply, Send, SetTimer

from .events import RaftTimer
from .messages import Command, Message, Snapshot
from .records import Record


@dataclass(frozen=True)
class Accepted:
    """The leader has a client's command in its log; it may still be lost until it is applied."""

    index: int
    term: int


@dataclass(frozen=True)
class Apply:
    """Execute a committed command; if this server leads, answer the client with the result."""

    index: int
    command: Command


@dataclass(frozen=True)
class AlreadyApplied:
    """A client retried a command that was executed: reply with the original result."""

    client: str
    sequence: int


@dataclass(frozen=True)
class Restore:
    """Replace the state machine's state by a snapshot's."""

    snapshot: Snapshot


@dataclass(frozen=True)
class ReadReady:
    """Serve the read now: all entries committed before it arrived have been applied."""

    number: int


@dataclass(frozen=True)
class ReadFailed:
    """The server has lost its leadership: the client should try another."""

    number: int


Effect: TypeAlias = (
    Send[Message]
    | Persist[Record]
    | SetTimer[RaftTimer]
    | CancelTimer[RaftTimer]
    | Accepted
    | Apply
    | AlreadyApplied
    | Restore
    | ReadReady
    | ReadFailed
    | Reply
    | Refusal
)
