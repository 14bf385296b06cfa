"""The stages of a conformance campaign, and their amounts of work. Light enough for any command."""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import dataclass, fields
from enum import Enum

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.plurals import counted
from quorate.support.suggestions import brief, unknown

STEPS = 20_000
"""The default number of steps for the transitions, if the code keeps its state in memory."""
CRASHES = 200
"""The default number of crashes beyond those of the plan."""
SCHEDULES = 300
"""The default number of runs with overlapping steps, beyond those of the plan."""
GUARD_STEPS = 8_000
"""The default number of steps in which guards are tested."""
SOAK_SEEDS = 3
"""The further seeds of a soak that has no time limit."""


class CampaignStage(Enum):
    """A stage of a campaign.

    TRANSITIONS: every transition of small instances. LARGER: random runs in larger ones. CRASHES:
    crashes and cancellations inside steps. OVERLAPS: steps that overlap. GUARDS: steps that the
    spec forbids.
    """

    TRANSITIONS = "transitions"
    LARGER = "larger"
    CRASHES = "crashes"
    OVERLAPS = "overlaps"
    GUARDS = "guards"


def stages_named(names: str | Iterable[str]) -> tuple[CampaignStage, ...]:
    """Parse a list of stages, or a text with commas between them. Raises UsageError."""
    given = [one.strip() for one in (names.split(",") if isinstance(names, str) else names)]
    known = [one.value for one in CampaignStage]
    for name in given or [""]:
        if name not in known:
            raise unknown("stage", name, known)
    return tuple(one for one in CampaignStage if one.value in given)


def progress_line(stage: str, detail: str, deadline: Deadline) -> str:
    """The status of a campaign. It promises no end, since a campaign may run past its limit."""
    line = f"{stage}: {detail}" if detail else stage
    if deadline.seconds is None:
        return line
    seconds = deadline.remaining
    return line + (
        f"; {seconds:.0f} s to the time limit" if seconds > 0 else "; past the time limit"
    )


def shrinking(steps: int) -> str:
    """The detail of a campaign's status while it tries a shorter run to a failure."""
    return f"found a failure, and shrinking it: {counted(steps, 'step')}"


@dataclass(frozen=True)
class CampaignCounts:
    """The amounts of work. That of a stage is divided among the instances; 0 skips the stage.

    A default for crashes or schedules comes on top of the plan. A number that the user gives
    includes the plan, so a small one cuts it short.
    """

    states: int = 5_000
    """The most states of an instance that counts as small."""
    runs: int | None = None
    """None, here and below, stands for the default of the stage."""
    crashes: int | None = None
    schedules: int | None = None
    review_steps: int = 400_000
    """The steps of each search that `quorate review` makes with random runs."""
    guard_steps: int | None = None
    steps: int | None = None

    def skips(self, stage: CampaignStage) -> bool:
        """True if the count of a stage is 0."""
        counts = None, self.runs, self.crashes, self.schedules, self.guard_steps
        return dict(zip(CampaignStage, counts, strict=True))[stage] == 0

    @classmethod
    def configured(cls) -> CampaignCounts:
        """The defaults, changed by `QUORATE_COUNTS=NAME=N,NAME=N`. Raises UsageError."""
        known = [one.name for one in fields(cls)]
        found = {}
        for text in filter(None, os.environ.get("QUORATE_COUNTS", "").split(",")):
            name, _, number = text.strip().partition("=")
            if name not in known:
                raise unknown("count in QUORATE_COUNTS", name, known)
            if not (number.isdecimal() and len(number) < 10):
                raise UsageError(f"QUORATE_COUNTS: {brief(text)}: write a whole number")
            found[name] = int(number)
        return cls(**found)
