"""The effects of the cores, to be carried out in order."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import TypeAlias

from quorate.runtime import contract

from .messages import Message
from .records import Record


class TimerKind(Enum):
    """The purpose of a timer. The driver chooses the duration, and raises it after a time-out.

    Proposers that back off for different times get out of each other's way (section 2.4).
    """

    PROMISES = "promises"
    CHOICE = "choice"  # by a majority, once the accept requests have left
    BACK_OFF = "back off"
    ANSWERS = "answers"


@dataclass(frozen=True)
class SetTimer(contract.NamedKey, contract.SetTimer[str]):
    """Set the instance's timer, in place of one that is running."""

    instance: str
    wait: TimerKind


@dataclass(frozen=True)
class CancelTimer(contract.NamedKey, contract.CancelTimer[str]):
    """Stop the instance's timer: `TimedOut` must not come any more."""

    instance: str


@dataclass(frozen=True)
class Learned:
    """Report the chosen value. May be repeated after a crash or a new request.

    With another value only if a process of the system is flawed: agreement is broken.
    """

    instance: str
    value: str


Effect: TypeAlias = (
    contract.Send[Message] | contract.Persist[Record] | SetTimer | CancelTimer | Learned
)
