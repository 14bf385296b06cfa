"""Shrinks a failing schedule: first to fewer decisions, then each to a shorter, rounder delay."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import permutations

from quorate.harness.event_loop.schedule import (
    FORGET,
    LATE,
    STALL,
    ZEROS,
    Schedule,
    ScheduleDecision,
)
from quorate.support.shrinking import shrink

_ROUND = [digit * 10.0**power for power in range(-3, 4) for digit in (1, 2, 5)]
_MERGED = 8  # delays of which all pairs are tried


def shrunk(schedule: Schedule, fails: Callable[[Schedule], Schedule | None]) -> Schedule:
    """A schedule of which no decision can be left out.

    `fails` gives the decisions that took effect if a schedule still fails in the same way.
    """

    def tried(decisions: tuple[ScheduleDecision, ...]) -> tuple[ScheduleDecision, ...] | None:
        found = fails(replace(schedule, decisions=decisions))
        return None if found is None else found.decisions

    decisions = shrink(schedule.decisions, tried)
    while (found := next(filter(None, map(tried, _smaller(decisions))), None)) is not None:
        decisions = shrink(found, tried)
    return replace(schedule, decisions=decisions)


def _smaller(decisions: tuple[ScheduleDecision, ...]) -> Iterator[tuple[ScheduleDecision, ...]]:
    """One delay in place of two, which often only add up; then each delay made simpler."""
    delays = [one for one in decisions if one.kind in (LATE, STALL)]
    for kept, dropped in permutations(delays if len(delays) <= _MERGED else (), 2):
        seconds = round(kept.seconds + dropped.seconds, 6)
        turns = kept.turns + dropped.turns
        longer = next((one for one in _ROUND if one > 1.5 * seconds), seconds)
        for merged in (replace(kept, seconds=time, turns=turns) for time in (seconds, longer)):
            yield tuple(merged if one is kept else one for one in decisions if one is not dropped)
    for old in decisions:
        for new in _simpler(old):
            yield tuple(new if one is old else one for one in decisions)


def _simpler(one: ScheduleDecision) -> Iterator[ScheduleDecision]:
    shorter = [seconds for seconds in _ROUND if seconds < one.seconds]
    if one.seconds and (one.turns or one.kind not in (LATE, STALL)):
        yield replace(one, seconds=0.0)
    if one.kind == ZEROS:
        yield replace(one, kind=FORGET)
    for kept in range(min(one.kept, 2)):
        yield replace(one, kept=kept)
    for seconds in shorter:
        yield replace(one, seconds=seconds, turns=0)
    for turns in range(not one.seconds, min(one.turns, 20)):
        yield replace(one, turns=turns)
