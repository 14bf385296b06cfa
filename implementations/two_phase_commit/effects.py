"""The effects of the cores, to be carried out in order."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import TypeAlias

from quorate.runtime import contract

from .events import Decide, Proceed
from .messages import Decision, Message
from .records import Record


class TimerKind(Enum):
    """The purpose of a timer. The driver chooses the duration."""

    VOTE_REQUEST = "vote request"
    VOTES = "votes"
    DECISION = "decision"
    ACKNOWLEDGEMENTS = "acknowledgements"
    REPORTS = "reports"


@dataclass(frozen=True)
class SetTimer(contract.NamedKey, contract.SetTimer[str]):
    """Set the transaction's timer, in place of one that is running."""

    transaction: str
    wait: TimerKind


@dataclass(frozen=True)
class CancelTimer(contract.NamedKey, contract.CancelTimer[str]):
    """Stop the transaction's timer: `TimedOut` must not come any more."""

    transaction: str


@dataclass(frozen=True)
class VoteRequested:
    """Ask the application whether it can commit; it answers with `CastVote`."""

    transaction: str


@dataclass(frozen=True)
class DecisionReady(contract.FollowUpEffect):
    """The coordinator can decide; it does with `Decide`."""

    transaction: str

    @property
    def event(self) -> Decide:
        """See `contract.FollowUpEffect`."""
        return Decide(self.transaction)


@dataclass(frozen=True)
class ProceedWhenSent(contract.FollowUpEffect):
    """Answer with `Proceed` once the sends before this are with the network."""

    transaction: str

    @property
    def event(self) -> Proceed:
        """See `contract.FollowUpEffect`."""
        return Proceed(self.transaction)


@dataclass(frozen=True)
class Decided:
    """Tell the application the outcome. Comes again after recovery: idempotent redo or undo."""

    transaction: str
    decision: Decision


@dataclass(frozen=True)
class Ended:
    """The process owes nobody anything for the transaction: its log entries may be discarded."""

    transaction: str


Effect: TypeAlias = (
    contract.Send[Message]
    | contract.Persist[Record]
    | SetTimer
    | CancelTimer
    | VoteRequested
    | DecisionReady
    | ProceedWhenSent
    | Decided
    | Ended
)
