"""The effects of a replica, to be carried out in order."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from quorate.runtime.contract import Discard, Persist, Send, SetTimer

from .events import PaxosTimer
from .messages import Command, Message
from .records import Record


@dataclass(frozen=True)
class Execute:
    """Execute a command; slots come in order. The leader's application answers the client.

    Comes again after recovery, from the last `Restore`, or the initial state, on.
    """

    slot: int
    command: Command


@dataclass(frozen=True)
class Repeated:
    """A client resubmitted an executed command: repeat that answer, or a later one."""

    command: Command


@dataclass(frozen=True)
class Unavailable:
    """The replica cannot take the command now: the client should submit it again."""

    command: Command


@dataclass(frozen=True)
class Restore:
    """Replace the application's state by this one, that after `slot`."""

    slot: int
    state: str


Effect: TypeAlias = (
    Send[Message]
    | Persist[Record]
    | Discard
    | SetTimer[PaxosTimer]
    | Execute
    | Repeated
    | Unavailable
    | Restore
)
