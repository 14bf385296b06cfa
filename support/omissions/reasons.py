"""Reasons that know their cause, so that nobody has to read their words."""

from __future__ import annotations

from dataclasses import replace
from typing import Self

from .kinds import OmissionKind
from .omission import Omission
from .table import Cause


class Reason(str):
    """The words for why some work is incomplete. By default, a limit has ended it."""

    cause: Cause

    def __new__(cls, text: str, cause: Cause = Cause.OUT_OF_TIME) -> Self:
        reason = super().__new__(cls, text)
        reason.cause = cause
        return reason


def cause_of(reason: str) -> Cause:
    """The cause of a `Reason`. Any other text names something that stood in the way."""
    return reason.cause if isinstance(reason, Reason) else Cause.NEVER_REACHED


def stopped(reason: str) -> Omission:
    """The omission for the reason of an inconclusive result, which need not be a limit."""
    if cause_of(reason) is Cause.OUT_OF_TIME:
        return OmissionKind.STOPPED.of(str(reason))
    hindrance = OmissionKind.STOPPED.of(str(reason), cause=cause_of(reason))
    return replace(hindrance, own_remedy="change that, and run it again")
