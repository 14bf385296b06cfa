"""The result of a command, from which every form of its output is rendered."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field
from enum import Enum, IntEnum
from typing import Generic, Self, TypeVar

from .omissions import Omission

Evidence = TypeVar("Evidence", covariant=True)


class Status(IntEnum):
    """The meaning of an outcome, whatever its word is, and the exit status of the command."""

    HOLDS = 0  # as expected
    VIOLATED = 1  # or, of a replay, diverged
    USAGE = 2  # a wrong command, a bad spec, a value outside its declared bounds
    INCONCLUSIVE = 3  # a limit was reached, or the run was interrupted
    INTERNAL = 4  # our bug


def gravest(statuses: Collection[Status]) -> Status:
    """The worst of several statuses; HOLDS if there are none."""
    order = (Status.INTERNAL, Status.USAGE, Status.VIOLATED, Status.INCONCLUSIVE)
    return next((status for status in order if status in statuses), Status.HOLDS)


class VerdictEnum(Enum):
    """The base of an engine's verdicts. A member's value is its word, and `status` its meaning."""

    _value_: str
    status: Status

    def __new__(cls, word: str, status: Status = Status.HOLDS) -> Self:
        member = object.__new__(cls)
        member._value_ = word
        member.status = status
        return member


class StrVerdictEnum(str, VerdictEnum):
    """Verdicts that are equal to their words."""

    def __new__(cls, word: str, status: Status = Status.HOLDS) -> Self:
        member = str.__new__(cls, word)
        member._value_ = word
        member.status = status
        return member

    def __str__(self) -> str:
        return self._value_


@dataclass(frozen=True)
class TestedCode:
    """The `files` of some code under test, as they are shown, and the `doubts` about them."""

    files: tuple[str, ...] = ()
    doubts: tuple[Omission, ...] = ()


@dataclass(frozen=True)
class CommandResult(Generic[Evidence]):
    """The result of any command.

    1. `outcome` is the command's word for its `status`, and `reason` continues that sentence.
    2. `evidence` is what the engines found: counterexamples, figures and their inputs.
    3. `covered` says what the outcome is about, and `omissions` what it is not about.
    """

    status: Status
    outcome: str
    reason: str
    evidence: Evidence
    covered: str = ""
    omissions: tuple[Omission, ...] = ()
    advice: str = field(default="", kw_only=True)
    """The entries that would accept the doubts which keep it from passing."""

    @property
    def doubts(self) -> tuple[Omission, ...]:
        """The omissions that could turn the outcome."""
        return tuple(one for one in self.omissions if one.is_doubt)
