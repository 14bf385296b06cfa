"""Keeps code from being blamed for time that a fired timer has let pass, and the spec has not."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import TypeVar

from quorate.harness.clock import PassedTime, time_behind, watching_clock
from quorate.support.omissions import Omission, OmissionKind

from .result import Conformance, DivergenceGroup

C = TypeVar("C")

_ADVICE = (
    "{}. If that has used up a deadline which the spec does not let pass, give the code a shorter "
    "period or a longer deadline"
)


def with_fair_clock(
    campaign: Callable[[], C],
    result_of: Callable[[C], Conformance],
    fails: Callable[[C, DivergenceGroup], object],
) -> tuple[C, Conformance]:
    """Run a campaign, and again with still timers for as long as it fails only by their time.

    If other steps then fail, or are no longer taken, the spec does let time pass there, and the
    failure before stands. `fails` repeats a finding.
    """
    still = frozenset[str]()
    excused: list[PassedTime] = []
    with watching_clock(still) as moves:
        found = campaign()
    while moves.has_moved and (passed := _time_behind(found, result_of(found), fails, still)):
        if passed.is_needed:
            return found, _with_advice(_with_limits(result_of(found), excused), passed)
        with watching_clock(still | passed.timers) as moves:
            again = campaign()
        with watching_clock(still):
            needs_time = any(not fails(again, group) for group in result_of(again).groups[:1])
        if needs_time or _takes_fewer(result_of(again), result_of(found)):
            return found, _with_advice(_with_limits(result_of(found), excused), passed)
        found = again
        still |= passed.timers
        excused.append(passed)
    return found, _with_limits(result_of(found), excused)


def _takes_fewer(still: Conformance, moving: Conformance) -> bool:
    """True if the code takes some of the spec's transitions only while the clock moves."""
    taken = still.transitions
    if still.groups or taken.covered < taken.wanted:
        return False
    if taken.is_own_sample:  # Two of those differ anyway.
        moved = moving.transitions.actions.items()
        return any(driven and not taken.actions[name][0] for name, (driven, _) in moved)
    return taken.driven < moving.transitions.driven


def _time_behind(
    found: C,
    result: Conformance,
    fails: Callable[[C, DivergenceGroup], object],
    still: frozenset[str],
) -> PassedTime | None:
    groups = result.groups[:1] or result.doubted
    return next(filter(None, (time_behind(partial(fails, found, x), still) for x in groups)), None)


def still_clock(passed: PassedTime) -> Omission:
    """The limit of runs that were taken again with still timers."""
    return OmissionKind.STILL_CLOCK.of(str(passed))


def advice_on(passed: PassedTime) -> str:
    """The words for a failure that stands."""
    return _ADVICE.format(passed)


def _with_limits(result: Conformance, excused: list[PassedTime]) -> Conformance:
    return replace(result, left_out=(*result.left_out, *map(still_clock, excused)))


def _with_advice(result: Conformance, passed: PassedTime) -> Conformance:
    def advised(group: DivergenceGroup) -> DivergenceGroup:
        reason = f"{group.first.reason}; {advice_on(passed)}"
        return replace(group, first=replace(group.first, reason=reason, reason_parts=None))

    return replace(result, groups=(*map(advised, result.groups[:1]), *result.groups[1:]))
