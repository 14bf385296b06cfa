"""Events: what a driver tells a core."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from .. import contract
from .messages import Message


@dataclass(frozen=True)
class Propose:
    """The application wants this value chosen; what the proposer was proposing is dropped.

    `round` is the round of the ballot, above all that this proposer has used; None: the next one.
    """

    instance: str
    value: str
    round: int | None = None


@dataclass(frozen=True)
class Abandon:
    """The application wants nothing chosen any more. What was sent may still be accepted."""

    instance: str


@dataclass(frozen=True)
class Ask:
    """The application wants to know what is chosen."""

    instance: str


class Received(contract.Received[Message]):
    """A message arrived. The cores accept the base class too."""

    @property
    def instance(self) -> str:
        """The instance the message belongs to."""
        return self.message.instance


@dataclass(frozen=True)
class TimedOut(contract.NamedKey, contract.TimedOut[str]):
    """The timer that `SetTimer` set ran out."""

    instance: str


_Common: TypeAlias = contract.Received[Message] | contract.TimedOut[str]
ProposerEvent: TypeAlias = Propose | Abandon | _Common
AcceptorEvent: TypeAlias = contract.Received[Message]
LearnerEvent: TypeAlias = Ask | _Common


def instance_of(event: ProposerEvent | LearnerEvent) -> str:
    """The instance that an event belongs to."""
    if isinstance(event, contract.Received):
        return event.message.instance
    return event.timer if isinstance(event, contract.TimedOut) else event.instance
