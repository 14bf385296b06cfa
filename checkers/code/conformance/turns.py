"""The loop that shares the time of a campaign among its parts, and tells how far it has come.

The parts take turns, in rounds. The first round is the small pass: each part does a little of its
work, within a share of its time. Further rounds follow until the work or the time has ended.

Each turn ends early enough to leave time for the parts that have had none. If that fails, those
parts share a short overtime.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count

from quorate.support.limits import Cancelled, Cause, Deadline, Limit, Reason, Stop
from quorate.support.processes import CannotFork, ForkPool, ProcessDied, can_fork

from ..stages import CampaignStage, progress_line
from .campaign_plan import TRANSITIONS, Part, Work
from .campaign_work import CampaignWork, Search, StartStates, Turn
from .kept_runs import KeptRuns
from .overruns import cancelled_at

FIRST_SHARE = 1 / 3
"""The fraction of its time after which a part pauses in its first turn."""
OVERTIME = 0.5
"""The seconds after the time limit in which parts may still take their first turn."""
GRACE_PERIOD = 0.25
"""The seconds after the end of a turn at which it is cancelled."""
_SHORTEST_TURN = 1.0  # seconds
_SEEDS = 1 << 31


@dataclass(eq=False)
class Task:
    """A part under way, with a search of one `kind` for each instance that it has begun."""

    part: Part
    kind: type[Search]
    work: CampaignWork
    searches: dict[StartStates, Search] = field(default_factory=dict)
    has_begun: bool = False
    is_broken_off: bool = False
    is_cancelled: bool = False
    """True if it was broken off for overrunning a turn."""
    is_extra: bool = False
    """True if it only uses time that is left over, with a further seed."""
    small: set[StartStates] = field(default_factory=set)
    """The instances whose searches have had only the amount of the small pass."""

    @property
    def is_done(self) -> bool:
        """True if it has nothing left. More runs in larger instances can give it new work."""
        return self.is_broken_off or (self.has_begun and not any(self._unfinished()))

    @property
    def is_needed(self) -> bool:
        """True if a deadline has cut off work without which the campaign has no verdict."""
        return any(search.is_needed for search in self.searches.values())

    @property
    def fraction(self) -> float:
        """The share of its work that is done, roughly."""
        if self.is_done:
            return 1.0
        shares = (1 if search.is_done else search.fraction for search in self.searches.values())
        return sum(shares) / max(len(self.kind.starts(self.work, self.part)), 1)

    def rules_out(self, stage: CampaignStage) -> bool:
        """True if it has a failure after which a stage need not run."""
        return any(search.rules_out(stage) for search in self.searches.values())

    def advance(self, turn: Turn) -> None:
        """Divide a turn, and the amount that is left, among the unfinished instances."""
        self.has_begun = True
        parts = len(list(self._unfinished()))
        for start in self._unfinished():
            self._allot(start, parts)
            # Even without time, the transitions have to note what the verdict lacks.
            may_run = self.part is TRANSITIONS or not turn.end.is_over
            if may_run and not self.searches[start].is_done:
                self.searches[start].advance(turn.divided(parts))
            if turn.may_pause and not self.searches[start].is_done:
                break
            parts = max(parts - 1, 1)

    def _allot(self, start: StartStates, parts: int) -> None:
        """Give an instance its share of what the others have left of the amount of this pass."""
        is_small = self.work.is_small
        if start in self.searches and (is_small or start not in self.small):
            return
        spent = (x.spent for at, x in self.searches.items() if is_small or at not in self.small)
        left = (self.part.small_amount if is_small else self.part.amount) - sum(spent)
        amount = max(left // parts, 1)
        if start in self.searches:
            self.searches[start].grow(amount)
        else:
            self.searches[start] = self.kind(self.work, start, amount, self.part.amount)
        self.small = self.small | {start} if is_small else self.small - {start}

    def _unfinished(self) -> Iterator[StartStates]:
        """Yield the instances with work left, up to the first that has a finding."""
        for start in self.kind.starts(self.work, self.part):
            search = self.searches.get(start)
            may_grow = start in self.small and not self.work.is_small
            if search is None or not search.is_done or (may_grow and not search.finding):
                yield start
            if start in self.searches and self.searches[start].finding:
                return


class Turns:
    """The `tasks` of a campaign in their order, and the stages that `ran`."""

    def __init__(self, work: CampaignWork, kind_of: Callable[[Work], type[Search]]) -> None:
        self.tasks: list[Task] = []
        self.ran: list[CampaignStage] = []
        self.further_seeds = 0
        self._work = work
        self._kind_of = kind_of
        self._say = work.options.progress
        self._check_overrun: Callable[[], None] | None = None
        self._follow_plan()
        self._current = self.tasks[0]
        self._usual = work.deadline.remaining / _weight(self.tasks)  # seconds for each weight

    @property
    def searches(self) -> list[Search]:
        """The searches that have begun. An earlier one has plainer failures."""
        return [search for task in self.tasks for search in task.searches.values()]

    @property
    def has_failure(self) -> bool:
        """True if some part has found a failure."""
        return any(task.rules_out(CampaignStage.GUARDS) for task in self.tasks)

    @property
    def is_complete(self) -> bool:
        """True if all work is done, without a failure."""
        return not (self._open() or self.has_failure)

    @property
    def can_go_on(self) -> bool:
        """True if work is left, with time for it. Without a limit, each search has its own."""
        has_time = _SHORTEST_TURN < self._work.deadline.remaining < math.inf
        return has_time and bool(self._open()) and not self.has_failure

    def begin(self) -> None:
        """Take the small pass, and give each part its share of the time, but for the final ones."""
        work = self._work
        self._round(share=FIRST_SHARE if work.deadline.seconds else 1.0)
        if not work.options.quick:
            self._scout_final()
            work.is_small = False
        self._round()

    def _scout_final(self) -> None:
        """Give the final parts their small pass in a fork, and at once here if they fail there."""
        work = self._work
        if not (work.plan.fail_fast and can_fork()):
            return  # A finding would not end the campaign.
        for task in (task for task in self._open() if task.part.is_final):
            turn = Turn(Deadline(self._time_for(task, self._open()).remaining * FIRST_SHARE))
            seconds = min(2 * turn.deadline.remaining + _SHORTEST_TURN, work.deadline.remaining / 2)
            pool = ForkPool(deadline=Deadline(seconds))
            if next(pool.run(partial(_fails, task), [turn])).value:
                self.take(task, Turn(self._time_for(task, [task])))

    def soak(self) -> None:
        """Repeat the random parts with further seeds, until the time has ended or one fails."""
        work = self._work
        first = work.options.seed
        parts = [task.part for task in self.tasks[1:] if not task.part.is_final]
        for number in count(1) if parts else ():
            if self.has_failure or work.deadline.remaining < _SHORTEST_TURN or work.reasons:
                return
            for task in self.tasks:  # The new instances would give them work again.
                task.is_broken_off |= task.is_extra or task.is_done
            work.options = replace(work.options, seed=hash((first, number)) % _SEEDS)
            work.small = [replace(start, sample=None) for start in work.small]
            work.larger = []
            work.family = work.family and replace(work.family, kept=KeptRuns())
            self.tasks += [Task(x, self._kind_of(x.work), work, is_extra=True) for x in parts]
            self.further_seeds = number
            effort = sum(search.effort for search in self.searches)
            self._round()
            self.use_spare_time()
            if effort == sum(search.effort for search in self.searches):
                return

    def take_final(self) -> None:
        """Give the final parts their turn."""
        for task in self._open():
            if task.part.is_final:
                self.take(task, Turn(self._time_for(task, [task])))

    def use_spare_time(self) -> None:
        """Go on in rounds, for as long as one of them gets any further."""
        before = -1
        while self.can_go_on and before != (now := sum(x.effort for x in self.searches)):
            before = now
            reserved = [task for task in self._open() if task.part.is_final and not task.has_begun]
            waiting = [task for task in self._open() if task not in reserved]
            while waiting and self.can_go_on:
                spare = self._work.deadline.remaining - self._usual * _weight(reserved)
                seconds = spare * waiting[0].part.weight / _weight(waiting)
                task = waiting.pop(0)
                if task.is_needed:
                    self.take(task, Turn(self._work.deadline))
                elif seconds > _SHORTEST_TURN:
                    self.take(task, Turn(Deadline(seconds)))

    def _round(self, share: float = 1.0) -> None:
        passed = {task for task in self.tasks if task.part.is_final}
        while task := next((task for task in self._open() if task not in passed), None):
            waiting = [x for x in self._open() if x not in passed or x.part.is_final]
            others = [x for x in self._open() if not (x is task or x.part.is_final)]
            passed.add(task)
            is_late = task.has_begun and not task.searches and self._work.deadline.is_over
            if not (task.is_needed or is_late):  # One that is needed will get all the spare time.
                self.take(task, Turn(self._time_for(task, waiting), share if others else 1.0))

    def _time_for(self, task: Task, waiting: Collection[Task]) -> Deadline:
        """A part gets half of its usual time even if others have overrun."""
        each = self._work.deadline.remaining / _weight(waiting)
        return Deadline(task.part.weight * max(each, self._usual / 2))

    def _end_for(self, task: Task) -> Deadline:
        """The latest end of a turn. Parts that have not begun keep half of their usual time."""
        remaining = self._work.deadline.remaining
        if remaining == math.inf:
            return Deadline()
        if task.is_needed:
            return Deadline(remaining + OVERTIME / 2)
        waiting = [x for x in self._open() if not (x.has_begun or x is task)]
        spare = remaining - self._usual / 2 * _weight(waiting)
        if task.has_begun and task.part is not TRANSITIONS:
            return Deadline(spare)
        share = task.part.weight / _weight([task, *waiting])
        with_overtime = min(remaining, 0) + OVERTIME
        return Deadline(max(spare, max(remaining, with_overtime) * share))

    def _open(self) -> list[Task]:
        """The tasks with work left.

        Those before a failure go on, so that the result does not depend on the pauses.
        """
        found = []
        for at, task in enumerate(self.tasks):
            others = self.tasks if self._work.plan.fail_fast else self.tasks[:at]
            stage = task.part.work.stage
            if not (task.is_done or any(x.rules_out(stage) for x in others if x is not task)):
                found.append(task)
        return found

    def take(self, task: Task, turn: Turn) -> None:
        """Give a task a turn."""
        work = self._work
        stage = task.part.work.stage
        end = self._end_for(task)
        may_run = task.part is TRANSITIONS or not end.is_over
        if may_run and stage in work.options.stages and stage not in self.ran:
            self.ran.append(stage)
        self._current = task
        self.tell()
        try:
            self._advance(task, Turn(end.within(turn.deadline.remaining), turn.share, end))
        except Cancelled:
            task.is_cancelled = True
            task.is_broken_off = True
        except ProcessDied as died:
            work.reasons.append(f"stage {stage.value}: the code's process ended with {died}")
            task.is_broken_off = True
        except CannotFork as refusal:
            work.reasons.append(Reason(f"stage {stage.value}: {refusal}", Cause.UNSUPPORTED))
            task.is_broken_off = True
        except Limit.TIME.reached():
            work.reasons.append(Stop(f"stage {stage.value}: the code ran past the time limit"))
            task.is_broken_off = True
        work.revise_plan()
        if stage is CampaignStage.TRANSITIONS:  # Its steps may be the first to use a server.
            self._follow_plan()

    def _advance(self, task: Task, turn: Turn) -> None:
        if not (task.kind.can_be_cancelled and 0 < turn.end.remaining < math.inf):
            task.advance(turn)
            return
        try:
            with cancelled_at(Deadline(turn.end.remaining + GRACE_PERIOD)) as self._check_overrun:
                task.advance(turn)
        finally:
            self._check_overrun = None

    def _follow_plan(self) -> None:
        known = {(task.part.work, task.part.is_in_larger): task for task in self.tasks}
        self.tasks = []
        for part in (TRANSITIONS, *self._work.plan.later_parts()):
            new = Task(part, self._kind_of(part.work), self._work)
            task = known.get((part.work, part.is_in_larger), new)
            task.part = part
            self.tasks.append(task)

    def tell(self, detail: str = "") -> None:
        """Report the stage, the share of the campaign that is done, and the time that is left."""
        if self._check_overrun:
            self._check_overrun()
        tasks = [task for task in self.tasks if task.part.work.stage in self._work.options.stages]
        if self._current in tasks:
            done = sum(task.part.weight * task.fraction for task in tasks) / _weight(tasks)
            stage = self._current.part.work.stage.value
            self._say(progress_line(stage, done, self._work.deadline, detail))


def _fails(task: Task, turn: Turn) -> bool:
    task.advance(turn)
    return task.rules_out(CampaignStage.GUARDS)


def _weight(tasks: Collection[Task]) -> float:
    return sum(task.part.weight for task in tasks)
