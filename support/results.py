"""The result of a command, and the status that its doubts give it by their `OmissionClass`."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from enum import Enum, IntEnum
from typing import Generic, Self, TypeVar

from .omissions import Omission, OmissionClass, OmissionKind, Variant

Evidence = TypeVar("Evidence", covariant=True)

TIME_KINDS = frozenset({OmissionKind.UNFINISHED_WORK, OmissionKind.CUT_RUNS})
"""The doubts that come of a time limit. They explain what more runs might have reached."""
_UNREACHED_KINDS = frozenset(
    {
        OmissionKind.UNCRASHED_HOST,
        Variant.UNPLACED_CRASH,
        Variant.UNOWNED_STEP,
        Variant.UNINTERRUPTED,
        OmissionKind.UNREACHED_WITNESS,
        OmissionKind.CONSTANT_VARIABLE,
    }
)
_SUMMARIES = {
    OmissionClass.BUG: "the code has a bug",
    OmissionClass.FAILURE: "something went wrong that may be a bug",
    OmissionClass.UNDONE: "not all was checked that was asked for",
    OmissionClass.HIDDEN: "the setup may hide a bug",
}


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


def needs_more_runs(omission: Omission) -> bool:
    """True for a doubt that the next run of a sample may close."""
    return not _UNREACHED_KINDS.isdisjoint((omission.kind, omission.variant))


def stopping_doubts(omissions: Sequence[Omission], *, is_gate: bool) -> tuple[Omission, ...]:
    """The doubts that keep one result from passing."""
    is_late = any(one.kind in TIME_KINDS for one in omissions)
    # The time of `interleave` is its amount of work, so its end cuts off nothing.
    asked = (one for one in omissions if one.kind is not OmissionKind.CUT_RUNS)
    unexcused = (one for one in asked if not (is_late and needs_more_runs(one)))
    doubts = (one for one in unexcused if one.is_doubt and not one.accepted)
    return tuple(doubt for doubt in doubts if is_gate or doubt.class_ is not OmissionClass.HIDDEN)


def status_with(doubts: Sequence[Omission]) -> Status:
    """The status of a result in which nothing has failed, given its stopping doubts."""
    if any(doubt.class_ is OmissionClass.BUG for doubt in doubts):
        return Status.VIOLATED
    return Status.INCONCLUSIVE if doubts else Status.HOLDS


def stopping_reason(doubts: Sequence[Omission]) -> str:
    """Say why some doubts stop a result: by the gravest class, and the kinds in it."""
    gravest = min((doubt.class_ for doubt in doubts), key=list(OmissionClass).index)
    kinds = dict.fromkeys(doubt.kind.name.lower() for doubt in doubts if doubt.class_ is gravest)
    return f"{_SUMMARIES[gravest]} ({', '.join(kinds)})"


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
