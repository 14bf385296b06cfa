"""The events that the cores handle."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from quorate.runtime import contract

from .messages import Message


@dataclass(frozen=True)
class Propose:
    """Try to get this value chosen, replacing any proposal in progress.

    `round` is the round of the ballot, above all that this proposer has used; None: the next one.
    """

    instance: str
    value: str
    round: int | None = None


@dataclass(frozen=True)
class Abandon:
    """Stop proposing. Requests already sent may still be accepted."""

    instance: str


@dataclass(frozen=True)
class Ask:
    """The application asks for the chosen value."""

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
