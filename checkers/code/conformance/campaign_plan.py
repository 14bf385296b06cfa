"""The plan of a campaign: its parts, their amounts of work and weights, and how they search.

It follows from the options, and from the resources that the code has been seen to use.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum

from quorate.harness.event_loop.resources import PointKind, RunProfile

from ..stages import CRASHES, GUARD_STEPS, SCHEDULES, CampaignCounts, CampaignStage

_IN_LARGER = 4
"""One in so many crashes and schedules runs in larger instances: beyond a count that is given."""
_LOSING_STEPS = 60
"""The steps whose commits lose their answers, unless fewer crashes are asked for."""


class Work(Enum):
    """The kinds of work, each with the words by which a doubt names it."""

    TRANSITIONS = "transitions"
    CRASHES = "crashes inside steps"
    OVERLAPS = "overlapping steps"
    LOST_ANSWERS = "lost answers to commits"
    LARGER = "runs in larger instances"
    GUARDS = "guards"

    @property
    def stage(self) -> CampaignStage:
        """The stage that it belongs to."""
        return CampaignStage.CRASHES if self is Work.LOST_ANSWERS else CampaignStage[self.name]


_SMALL = {Work.CRASHES: 200, Work.OVERLAPS: 220, Work.GUARDS: 2000}


@dataclass(frozen=True)
class Part:
    """Some work, with its weight in the division of time. Its `amount` is for all its instances."""

    work: Work
    weight: float
    amount: int = 0
    is_in_larger: bool = False
    """True if it begins in the states that the runs in larger instances have reached."""

    @property
    def small_amount(self) -> int:
        """Its amount in the small pass, which has only the first of two larger instances."""
        most = _SMALL.get(self.work, self.amount)
        if self.is_in_larger:
            return min(self.amount // 2, most // _IN_LARGER)
        return min(self.amount, most)

    @property
    def is_final(self) -> bool:
        """True if it waits for the others. A forbidden step may hang, or keep a global lock."""
        return self.work is Work.GUARDS


TRANSITIONS = Part(Work.TRANSITIONS, weight=4)
"""The first part of every campaign. Its runs show which resources the code uses."""


@dataclass(frozen=True)
class CampaignPlan:
    """The choices of a campaign. The defaults are for code in memory, with all stages.

    1. `stages` are the selected ones, and `counts` the amounts that the user has given.
    2. `is_scheduled` is true if the code runs on the scheduled loop. If it `is_program` instead,
       its steps overlap only if it `is_concurrent`.
    3. `can_grow` is true if there are larger instances.
    4. With `fail_fast`, a search ends at its first sure failure.
    """

    resources: RunProfile = field(default_factory=RunProfile)
    stages: tuple[CampaignStage, ...] = tuple(CampaignStage)
    counts: CampaignCounts = field(default_factory=CampaignCounts)
    is_scheduled: bool = True
    can_grow: bool = True
    fail_fast: bool = False
    is_program: bool = False
    is_concurrent: bool = False

    def allows(self, work: Work) -> bool:
        """True if Quorate has the control over the code that some work within steps needs."""
        of_program = {Work.CRASHES: self.is_program, Work.OVERLAPS: self.is_concurrent}
        return self.is_scheduled or of_program.get(work, False)

    @property
    def is_rationed(self) -> bool:
        """True if runs cost so much that a stage gets few, and tries the most promising first."""
        return self.resources.cost > 1

    @property
    def has_round_trips(self) -> bool:
        """True if steps meet and crash at their requests, whichever objects make them."""
        return PointKind.ROUND_TRIP in self.resources.points

    @property
    def can_lose_answers(self) -> bool:
        """True if a commit can take effect without the code learning of it."""
        return PointKind.ANSWER in self.resources.points

    def later_parts(self) -> Iterator[Part]:
        """The parts after the transitions. Those in small instances have shorter findings."""
        chosen = {stage for stage in self.stages if not self.counts.skips(stage)}
        has_larger = self.can_grow and CampaignStage.LARGER in chosen
        searches = [
            pair
            for pair in self._searches(has_larger=has_larger)
            if self.allows(pair[0].work) and pair[0].work.stage in chosen
        ]
        yield from (in_small for in_small, _ in searches)
        if has_larger:
            yield Part(Work.LARGER, weight=3)
            yield from (in_larger for _, in_larger in searches)
        if CampaignStage.GUARDS in chosen:
            usual = GUARD_STEPS // 10 if self.is_rationed else GUARD_STEPS
            yield Part(Work.GUARDS, weight=2, amount=self.counts.guard_steps or usual)

    def _searches(self, *, has_larger: bool) -> Iterator[tuple[Part, Part]]:
        """Each search within steps: in the small instances, and in the larger ones."""

        def divided(work: Work, weight: int, given: int | None, usual: int) -> tuple[Part, Part]:
            in_larger = (given or usual) // _IN_LARGER
            in_small = given or (usual - in_larger if has_larger else usual)
            larger = Part(work, weight * 2 / _IN_LARGER, in_larger, is_in_larger=True)
            return Part(work, weight, in_small), larger

        counts = self.counts
        if self.is_program:  # Each line and each file call is a round trip.
            yield divided(Work.CRASHES, 3, counts.crashes, CRASHES // 3)
            yield divided(Work.OVERLAPS, 2, counts.schedules, SCHEDULES // 3)
        elif self.is_rationed:  # Transactions leave few ways to crash.
            yield divided(Work.CRASHES, 2, counts.crashes, CRASHES // 6)
            yield divided(Work.OVERLAPS, 3, counts.schedules, SCHEDULES // 2)
        else:
            yield divided(Work.CRASHES, 2, counts.crashes, CRASHES)
            yield divided(Work.OVERLAPS, 2, counts.schedules, SCHEDULES)
        # Without the transitions, the resources are not yet known.
        if self.can_lose_answers or CampaignStage.TRANSITIONS not in self.stages:
            steps = min(counts.crashes or _LOSING_STEPS, _LOSING_STEPS)
            yield divided(Work.LOST_ANSWERS, 1, steps, steps)


IN_MEMORY = CampaignPlan()
"""The plan of a search outside a campaign."""
