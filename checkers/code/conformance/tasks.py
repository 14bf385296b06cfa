"""Takes the parts of a campaign one after another, and tells how far it has come.

No part looks at a clock, unless the user has set a time limit. That only ends the campaign.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count

from quorate.support.limits import Cancelled, Cause, Deadline, Limit, Reason
from quorate.support.processes import CannotFork, ProcessDied

from ..stages import SOAK_SEEDS, CampaignStage, progress_line
from .campaign_plan import Part, Work
from .campaign_work import CampaignWork, Search
from .kept_runs import KeptRuns
from .overruns import cancelled_at

GRACE_PERIOD = 0.25
"""The seconds after the time limit at which a search is cancelled."""
_SEEDS = 1 << 31


@dataclass(eq=False)
class Task:
    """A part, with a search of one `kind` for each instance that it has begun."""

    part: Part
    kind: type[Search]
    is_extra: bool = False
    """True if it belongs to a soak."""
    searches: list[Search] = field(default_factory=list)
    has_begun: bool = False
    is_late: bool = False
    """True if the time limit has left some of its work undone."""

    def rules_out(self, stage: CampaignStage) -> bool:
        """True if it has a failure after which a stage need not run."""
        return any(search.rules_out(stage) for search in self.searches)

    def run(self, work: CampaignWork) -> None:
        """Search each instance, up to a finding. Each gets its share of what is left."""
        starts = self.kind.starts(work, self.part)
        for at, start in enumerate(starts):
            if work.deadline.is_over:
                self.is_late = True
                return
            left = self.part.amount - sum(search.spent for search in self.searches)
            search = self.kind(work, start, max(left // (len(starts) - at), 1), self.part)
            self.searches.append(search)
            search.run()
            self.is_late |= search.is_late
            if search.finding is not None:
                search.has_skipped = at + 1 < len(starts)
                return


class Tasks:
    """The tasks of a campaign so far, in their order, and the stages that `ran`."""

    def __init__(self, work: CampaignWork, kind_of: Callable[[Work], type[Search]]) -> None:
        self.all: list[Task] = []
        self.ran: list[CampaignStage] = []
        self.ruled_out: list[CampaignStage] = []
        self.further_seeds = 0
        self._work = work
        self._kind_of = kind_of
        self._say = work.options.progress
        self._check_overrun: Callable[[], None] | None = None

    @property
    def searches(self) -> list[Search]:
        """The searches that have begun. An earlier one has plainer failures."""
        return [search for task in self.all for search in task.searches]

    @property
    def has_failure(self) -> bool:
        """True if some part has found a failure."""
        return any(task.rules_out(CampaignStage.GUARDS) for task in self.all)

    @property
    def is_late(self) -> bool:
        """True if the time limit has cut off work. It cuts nothing off a soak."""
        return any(task.is_late and not task.is_extra for task in self.all)

    def seconds_needed(self) -> float:
        """A guess at the time for all tasks, from the share of them that is done."""
        own = [task for task in self.all if not task.is_extra]
        whole = sum(task.part.share for task in own)
        done = sum(task.part.share * _fraction(task) for task in own)
        return self._work.deadline.elapsed * whole / max(done, whole / 100)

    def take_first(self, transitions: Search) -> None:
        """Take the transitions. Even without time, they have to note what the verdict lacks."""
        task = Task(transitions.part, type(transitions), searches=[transitions], has_begun=True)
        self._take(task, transitions.run)
        task.is_late |= transitions.is_late

    def take_each(self, parts: Iterable[Part], *, is_extra: bool = False) -> None:
        """Take some parts, but for those that a failure makes needless."""
        for part in parts:
            stage = part.work.stage
            if not any(task.rules_out(stage) for task in self.all):
                task = Task(part, self._kind_of(part.work), is_extra)
                task.has_begun = not self._work.deadline.is_over
                self._take(task, partial(task.run, self._work))
            elif not is_extra:
                self._rule_out(stage)

    def soak(self) -> None:
        """Repeat the random parts with further seeds: until the time limit, or a few times."""
        work = self._work
        first = work.options.seed
        parts = [task.part for task in self.all[1:] if not task.part.is_final]
        for number in count(1) if work.deadline.seconds else range(1, SOAK_SEEDS + 1):
            if self.has_failure or work.deadline.is_over or work.reasons or not parts:
                return
            work.options = replace(work.options, seed=hash((first, number)) % _SEEDS)
            work.small = [replace(start, sample=None) for start in work.small]
            work.larger = []
            work.family = work.family and replace(work.family, kept=KeptRuns())
            self.further_seeds = number
            tested = sum(search.tested for search in self.searches)
            self.take_each(parts, is_extra=True)
            if tested == sum(search.tested for search in self.searches):
                return

    def _take(self, task: Task, run: Callable[[], None]) -> None:
        work = self._work
        stage = task.part.work.stage
        self.all.append(task)
        if task.has_begun and stage in work.options.stages and stage not in self.ran:
            self.ran.append(stage)
        self.tell()
        try:
            self._run(run, may_cancel=task.kind.can_be_cancelled)
        except Cancelled:
            task.is_late = True
        except Limit.TIME.reached():
            task.is_late = True
        except ProcessDied as died:
            work.reasons.append(f"stage {stage.value}: the code's process ended with {died}")
        except CannotFork as refusal:
            work.reasons.append(Reason(f"stage {stage.value}: {refusal}", Cause.UNSUPPORTED))
        if not task.is_extra and any(search.has_skipped for search in task.searches):
            self._rule_out(stage)
        work.revise_plan()

    def _rule_out(self, stage: CampaignStage) -> None:
        if stage not in self.ruled_out:
            self.ruled_out.append(stage)

    def _run(self, run: Callable[[], None], *, may_cancel: bool) -> None:
        remaining = self._work.deadline.remaining
        if not (may_cancel and 0 < remaining < math.inf):
            run()
            return
        try:
            with cancelled_at(Deadline(remaining + GRACE_PERIOD)) as self._check_overrun:
                run()
        finally:
            self._check_overrun = None

    def tell(self, detail: str = "") -> None:
        """Report the stage, and how much of its work is done."""
        if self._check_overrun:
            self._check_overrun()
        if self.all and (part := self.all[-1].part).work.stage in self._work.options.stages:
            self._say(progress_line(part.title, detail, self._work.deadline))


def _fraction(task: Task) -> float:
    if not task.is_late:
        return 1.0
    return sum(search.fraction for search in task.searches) / max(len(task.searches), 1)
