"""The plan of a campaign: its parts, and their amounts of work.

It follows from the options, and from the resources that the code has been seen to use.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from enum import Enum

from quorate.harness.event_loop.resources import PointKind, RunProfile

from ..stages import CRASHES, GUARD_STEPS, SCHEDULES, STEPS, CampaignCounts, CampaignStage

_IN_LARGER = 3
"""For so many crashes and schedules of an amount, one more runs in larger instances."""
_QUICK = 2
"""A quick campaign takes one in so many of them. So do the switches between threads."""
_FULL_SIZE = 60
"""Code with fewer statements gets a share of the amounts, but at least a quarter."""
_QUICK_GUARD_STEPS = 2000
_LOSING_STEPS = 60
"""The steps whose commits lose their answers, unless fewer crashes are asked for."""


class Work(Enum):
    """The kinds of work, each with the words by which a doubt names it."""

    TRANSITIONS = "transitions"
    CRASHES = "crashes inside steps"
    OVERLAPS = "overlapping steps"
    THREADS = "switches between threads"
    LOST_ANSWERS = "lost answers to commits"
    LARGER = "runs in larger instances"
    GUARDS = "guards"

    @property
    def stage(self) -> CampaignStage:
        """The stage that it belongs to."""
        whole = {Work.LOST_ANSWERS: Work.CRASHES, Work.THREADS: Work.OVERLAPS}.get(self, self)
        return CampaignStage[whole.name]


_SHARES = {Work.TRANSITIONS: 4, Work.LARGER: 4, Work.CRASHES: 2, Work.OVERLAPS: 3}


@dataclass(frozen=True)
class Part:
    """Some work. Its `amount` is for all its instances."""

    work: Work
    amount: int = 0
    is_in_larger: bool = False
    """True if it begins in the states that the runs in larger instances have reached."""
    is_whole: bool = False
    """True if each case of the plan runs, and the amount comes on top."""

    @property
    def title(self) -> str:
        """Its name in a line of progress."""
        title = self.work.stage.value
        if self.work in (Work.THREADS, Work.LOST_ANSWERS):
            title += f" with {self.work.value}"
        return f"{title} in larger instances" if self.is_in_larger else title

    @property
    def share(self) -> int:
        """Its usual share of a campaign's time, relative to other parts."""
        return 1 if self.is_in_larger else _SHARES.get(self.work, 1)

    @property
    def is_final(self) -> bool:
        """True if it waits for the others. A forbidden step may hang, or keep a global lock."""
        return self.work is Work.GUARDS


TRANSITIONS = Part(Work.TRANSITIONS)
"""The first part of every campaign. Its runs show the code's paths, and the resources it uses."""


@dataclass(frozen=True)
class CampaignPlan:
    """The choices of a campaign. The defaults are for code in memory, with all stages.

    1. `stages` are the selected ones, and `counts` the amounts that the user has given.
    2. `is_scheduled` is true if the code runs on the scheduled loop. If it `is_program` instead,
       its steps overlap only if it `is_concurrent`.
    3. `can_grow` is true if there are larger instances.
    4. With `fail_fast`, a search ends at its first sure failure.
    5. A campaign that `is_quick` has the plan, and a small part of the amounts.
    6. Code `may_have_threads` if its adapter lacks `threaded`.
    7. `statements` is the size of the code, if all its work is in sight.
    8. `code_chooses` is true if the code was seen to take another outcome than it was told.
    """

    resources: RunProfile = field(default_factory=RunProfile)
    stages: tuple[CampaignStage, ...] = tuple(CampaignStage)
    counts: CampaignCounts = field(default_factory=CampaignCounts)
    is_scheduled: bool = True
    can_grow: bool = True
    fail_fast: bool = False
    is_program: bool = False
    is_concurrent: bool = False
    is_quick: bool = False
    may_have_threads: bool = False
    statements: int | None = None
    code_chooses: bool = False

    def scaled(self, amount: int) -> int:
        """A default amount on top of the plan, for code of this size."""
        size = self.statements if self.statements and self.resources.cost == 1 else _FULL_SIZE
        return max(amount * min(size, _FULL_SIZE) // _FULL_SIZE, amount // 4)

    def allows(self, work: Work) -> bool:
        """True if Quorate has the control over the code that some work within steps needs."""
        of_program = {Work.CRASHES: self.is_program, Work.OVERLAPS: self.is_concurrent}
        return self.is_scheduled or of_program.get(work, False)

    @property
    def steps(self) -> int:
        """The amount for the transitions. A costly step counts for several."""
        return self.counts.steps or STEPS // self.resources.cost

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
            for pair in self._searches()
            if self.allows(pair[0].work) and pair[0].work.stage in chosen
        ]
        yield from (in_small for in_small, _ in searches)
        for part, _ in searches if self.may_have_threads and self.allows(Work.THREADS) else ():
            if part.work is Work.OVERLAPS:
                yield replace(part, work=Work.THREADS, amount=1 + part.amount // _QUICK)
        if has_larger:
            yield Part(Work.LARGER)
            yield from (in_larger for _, in_larger in searches)
        if CampaignStage.GUARDS in chosen:
            usual = max(self.scaled(GUARD_STEPS) // self.resources.cost, GUARD_STEPS // 10)
            amount = self.counts.guard_steps or usual
            yield Part(Work.GUARDS, min(amount, _QUICK_GUARD_STEPS) if self.is_quick else amount)

    def _searches(self) -> Iterator[tuple[Part, Part]]:
        """Each search within steps: in the small instances, and in the larger ones."""

        def divided(work: Work, given: int | None, usual: int) -> tuple[Part, Part]:
            amount = given or usual // (_QUICK if self.is_quick else 1)
            larger = Part(work, amount // _IN_LARGER, is_in_larger=True)
            return Part(work, amount, is_whole=not given), larger

        counts = self.counts
        dearness = 2 if self.resources.cost > 1 else 1
        yield divided(Work.CRASHES, counts.crashes, self.scaled(CRASHES) // dearness)
        yield divided(Work.OVERLAPS, counts.schedules, self.scaled(SCHEDULES) // dearness)
        # Without the transitions, the resources are not yet known.
        if self.can_lose_answers or CampaignStage.TRANSITIONS not in self.stages:
            steps = min(counts.crashes or _LOSING_STEPS, _LOSING_STEPS)
            yield divided(Work.LOST_ANSWERS, steps, steps)


IN_MEMORY = CampaignPlan()
"""The plan of a search outside a campaign."""
