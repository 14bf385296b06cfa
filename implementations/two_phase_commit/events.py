"""The events that the cores handle."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias

from quorate.runtime import contract

from .messages import Message, Vote


@dataclass(frozen=True)
class Request:
    """The application asks the coordinator to commit a transaction of these participants."""

    transaction: str
    participants: tuple[str, ...]


class Received(contract.Received[Message]):
    """A message arrived. The cores accept the base class too."""

    @property
    def transaction(self) -> str:
        """The transaction the message belongs to."""
        return self.message.transaction


@dataclass(frozen=True)
class Decide:
    """The coordinator's driver takes up a `DecisionReady`, possibly several in one group."""

    transaction: str


@dataclass(frozen=True)
class TimedOut(contract.NamedKey, contract.TimedOut[str]):
    """The timer that `SetTimer` set ran out."""

    transaction: str


@dataclass(frozen=True)
class Proceed:
    """The sends before a `ProceedWhenSent` have been handed to the network."""

    transaction: str


@dataclass(frozen=True)
class Enlist:
    """The application does work for a transaction whose coordinator is `coordinator`."""

    transaction: str
    coordinator: str


@dataclass(frozen=True)
class CastVote:
    """The application's answer to `VoteRequested`: can it commit?"""

    transaction: str
    vote: Vote


@dataclass(frozen=True)
class Forget:
    """Every participant is known to have decided: the transaction may be forgotten.

    The coordinator's `Ended` is permission too, except under presumed commit.

    A participant forgets in two steps. `Forget(t)` makes the outcome durable and keeps it, to
    answer late messages; the log entries are still needed. After a crash, say it again.

    `Forget(t, copies=False)` drops the outcome and answers `Ended`: discard the log entries then.
    It is permitted once every participant has carried out the first step, the coordinator and any
    backup have ended, and no message sent so far can still arrive. Any earlier, a late vote request
    or inquiry looks like a new transaction, which can end in the other decision.
    """

    transaction: str
    copies: bool = True


@dataclass(frozen=True)
class TakeOver:
    """The coordinator is down: the backup asks these participants."""

    transaction: str
    participants: tuple[str, ...]


_Common: TypeAlias = contract.Received[Message] | contract.TimedOut[str]
CoordinatorEvent: TypeAlias = Request | _Common | Decide | Proceed
ParticipantEvent: TypeAlias = Enlist | _Common | CastVote | Proceed | Forget
BackupEvent: TypeAlias = TakeOver | _Common | Forget


def transaction_of(event: CoordinatorEvent | ParticipantEvent | BackupEvent) -> str:
    """The transaction that an event belongs to."""
    if isinstance(event, contract.Received):
        return event.message.transaction
    return event.timer if isinstance(event, contract.TimedOut) else event.transaction
