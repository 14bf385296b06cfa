"""Requests and their answers, in one form for all cores."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass
from enum import Enum
from typing import Any

from .errors import BusyError, LocalError, NotLeaderError, UnknownOutcomeError


@dataclass(frozen=True)
class Call:
    """Event: a request that gets one `Reply` or `Refusal` with this `id`, now or in a later step.

    No two open calls have the same id. A call does not survive a crash, and may wait for ever.
    """

    id: Hashable
    request: object


@dataclass(frozen=True)
class Cancel:
    """Event: nobody waits for a call any more. Its request may still take effect."""

    id: Hashable


@dataclass(frozen=True)
class Inspect:
    """A request that every core answers at once, with its `report()`."""


@dataclass(frozen=True)
class Reply:
    """Effect: a call has succeeded.

    `result` is the protocol's effect that completes the request, and comes right before the reply.
    It is a plain value or None for a request without such an effect.
    """

    id: Hashable
    result: Any = None


class RefusalReason(Enum):
    """The kinds of refusal. Only after UNKNOWN can the request have taken effect."""

    INVALID = "invalid"
    """The request is malformed, or impossible in the core's state."""
    NOT_LEADER = "not_leader"
    """Another node has to take it."""
    BUSY = "busy"
    """It may succeed later."""
    UNKNOWN = "unknown"
    """It was accepted, but this node will not learn the outcome."""


_REASONS = {
    NotLeaderError: RefusalReason.NOT_LEADER,
    BusyError: RefusalReason.BUSY,
    UnknownOutcomeError: RefusalReason.UNKNOWN,
}


@dataclass(frozen=True)
class Refusal:
    """Effect: a call has failed. With NOT_LEADER, `leader` is the node to try, if one is known."""

    id: Hashable
    reason: RefusalReason
    message: str
    leader: str | None = None

    @classmethod
    def of(cls, call: Hashable, error: LocalError) -> Refusal:
        """The refusal of the call with this id that an error stands for."""
        fitting = (_REASONS[one] for one in _REASONS if isinstance(error, one))
        reason = next(fitting, RefusalReason.INVALID)
        return cls(call, reason, str(error), getattr(error, "leader", None))
