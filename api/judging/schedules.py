"""Judges a search through schedules, for the function `interleave` and for pytest's marker."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from quorate.checkers.code.interleaving import Interleaving, interleave
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.support.omissions import Omission, Variant

from ..observer import doing, progress_meter

RACE = "races"
SHORT_DELAYS = "tests that assume short delays"
UNDELAYED = "tests that fail without any delay"
UNSCHEDULED = "tests that could not be scheduled"
NOTHING = "tests in which nothing was found"
KINDS = RACE, SHORT_DELAYS, UNDELAYED, UNSCHEDULED, NOTHING
"""The kinds of tests by what a search has found in them, the gravest first."""


@dataclass(frozen=True)
class ScheduleJudgement:
    """The `kind` of what a search has `found`, which is one of `KINDS`, and the `reason` for it."""

    found: Interleaving
    kind: str
    reason: str
    omissions: tuple[Omission, ...]

    def after_plain_run(self, *, passed: bool, failed: bool) -> ScheduleJudgement | None:
        """Revise it by a run without the scheduler. None if the test was expected to fail."""
        if self.kind != UNDELAYED or failed:
            return self
        if not passed:
            return None
        return replace(self, kind=UNSCHEDULED, reason=f"only under the scheduler, {self.reason}")


def judge_schedules(
    program: Callable[[], object],
    *,
    schedule: Path | None = None,
    share: float | None = None,
    assumption_of: Callable[[Interleaving], str] = lambda _: "",
    **options: Any,
) -> ScheduleJudgement:
    """Search with the engine's `options`, or repeat a saved `schedule`. Raises UsageError.

    `assumption_of` gives the program's own assumption about time that a failing run has broken.
    """
    saved = None if schedule is None else SavedSchedule.read(schedule)
    with doing("trying schedules"), progress_meter() as meter:
        found = interleave(program, saved=saved, share=share, progress=meter.say, **options)
    kind, reason = _classified(found, assumption_of(found))
    omissions = found.omissions
    if kind == NOTHING and found.schedules == 1 and share is not None and saved is None:
        omissions += (Variant.UNDELAYED_TEST.of(),)
    return ScheduleJudgement(found, kind, reason, omissions)


def _classified(found: Interleaving, assumption: str) -> tuple[str, str]:
    """The kind of a result, and the reason."""
    if found.failure is None:
        if not found.is_doubtful:
            return NOTHING, found.reason
        return UNSCHEDULED, found.reason if found.obstacle else "; ".join(found.hindrances)
    if found.first is not None and found.first.ending and not found.failure.schedule.decisions:
        return UNDELAYED, found.reason
    if assumption:
        return SHORT_DELAYS, f"{found.reason}; {assumption}"
    return RACE, found.reason
