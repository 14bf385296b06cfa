"""The four rules by which doubts keep a result from passing. `OmissionClass` states them."""

from __future__ import annotations

from collections.abc import Sequence

from .omissions import BaseKind, Omission, OmissionClass, OmissionKind, Variant
from .results import Status

TIME_KINDS = frozenset({OmissionKind.UNFINISHED_WORK, OmissionKind.CUT_RUNS})
"""The doubts that depend on the machine's speed, and so never stop a pass."""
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
"""The doubts that the next run of a sample may close."""
_SUMMARIES = {
    OmissionClass.BUG: "the code has a bug",
    OmissionClass.FAILURE: "something went wrong that may be a bug",
    OmissionClass.UNDONE: "not all was checked that was asked for",
    OmissionClass.HIDDEN: "the setup may hide a bug",
}


def stopping_doubts(omissions: Sequence[Omission], *, is_gate: bool) -> tuple[Omission, ...]:
    """The doubts that keep one result from passing."""
    excused: frozenset[BaseKind] = TIME_KINDS
    if any(omission.kind in TIME_KINDS for omission in omissions):
        excused |= _UNREACHED_KINDS
    unexcused = (one for one in omissions if excused.isdisjoint((one.kind, one.variant)))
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
