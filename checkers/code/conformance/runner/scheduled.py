"""Runs cases on the code: many of them in workers, and one that fails under the search's table."""

from __future__ import annotations

import asyncio
import gc
import multiprocessing
import pickle
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from itertools import chain, takewhile
from typing import Any, Self, TypeVar, cast

from quorate.harness.adapter import (
    AnyAdapter,
    NondeterministicStep,
    StepRefused,
    ThreadedAdapter,
    ZerosAdapter,
    concurrency,
    is_threaded,
    loses_power,
)
from quorate.harness.event_loop.intercepting import (
    intercepting,
    number_newer_classes,
    wrap_all_locks_once,
)
from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.moments import StepMoments
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.schedule import CRASH, Schedule
from quorate.harness.event_loop.scheduler import (
    UNNAMED,
    AbortKind,
    AbortReason,
    DelayChooser,
    PendingEvent,
)
from quorate.harness.event_loop.sessions import (
    ADAPTER,
    LATE,
    SessionDriver,
    StepBlocked,
    not_controlled,
)
from quorate.harness.history import History, Observation
from quorate.harness.lockstep.crash_points import CrashPoints
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.sections import projected
from quorate.harness.outside import note_omission
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.roles.table import Guess, Role
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.omissions.lists import has_interrupt
from quorate.support.plurals import counted
from quorate.support.processes import ForkPool, announce_finding
from quorate.support.system import shared_memory
from quorate.traces.differences import FieldDiff
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.participants.events import SYSTEM
from quorate.traces.participants.nodes import guess_behind, node_of
from quorate.traces.trace import Outcome, Trace

from ...interleaving import Interleaving, interleave
from ...interleaving.result import SavedSchedule
from ...interleaving.running import run
from ...interleaving.search import run_silenced
from ...interleaving.strategies import SEEDS
from ...judge import Judge, Judgement
from ...judge.choices import ChoiceJudge
from ...judge.monitor import SessionMonitor
from ...judge.timers import TimeJudge
from ...stages import shrinking
from ..campaign_plan import IN_MEMORY, CampaignPlan
from ..overruns import shielded
from ..result import Divergence, DivergenceGroup, campaign_trace
from .cases import LabelFollower, OverlapCase, OverlappingStep
from .second_key import bring_second_key
from .trust import TrustedSteps
from .watching import CaseDriver, has_agreed, way_table
from .ways import OTHER_CHOICE, OTHER_WAYS, WayFollower, shortest_way

T = TypeVar("T")
R = TypeVar("R")

_RUN = 20.0  # real seconds for one run
_LAST_RUN = 3.0  # and for one that begins near the deadline, or after it
TURNS = 100_000  # of one run
_DONE = b"d"  # the mark of an item
_LAST = b"l"  # and of one after which no other is wanted
_LOCK_OR_LINE = (
    "protect the steps with a lock; if a host takes one step at a time,"
    " write `concurrent = False` in the adapter"
)


@dataclass(frozen=True)
class ClosestOrder:
    """The order of the steps that comes nearest to what the code did, and the differences.

    `half` is the history, if it ends in half a step that a retry completes. `shown` is the
    code's state, if it has one.
    """

    order: tuple[Label, ...] = ()
    differences: tuple[FieldDiff, ...] = ()
    half: History | None = None
    shown: Named | None = field(default=None, compare=False, repr=False)

    def showing(self, shown: Named | None) -> ClosestOrder:
        """The same with a copy of the code's state, unless that cannot leave this process."""
        try:
            return replace(self, shown=pickle.loads(pickle.dumps(shown and dict(shown))))
        except Exception:  # noqa: BLE001 - an adapter may show any object
            return self


@dataclass(frozen=True)
class TrialSubjects:
    """The code and the spec of all runs."""

    adapter: AnyAdapter
    instance: Instance
    judge: Judge
    paths: LabelFollower
    trusted: TrustedSteps

    @classmethod
    def of(cls, instance: Instance, adapter: AnyAdapter, **more: Any) -> Self:
        """The subjects for some code in an instance. A subclass may have `more` fields."""
        paths = LabelFollower(instance)
        trusted = TrustedSteps(instance, adapter, paths)
        return cls(adapter, instance, Judge.of(instance, adapter), paths, trusted, **more)

    @cached_property
    def time_judge(self) -> TimeJudge:
        """The judge of the fair steps that the code owes."""
        return TimeJudge(self.instance, self.adapter)

    @property
    def answering(self) -> set[str]:
        """The requests that have a result."""
        actions = self.instance.ir.actions
        return {x.name for x in actions if x.kind is Kind.REQUEST and self.judge.returns(x.name)}

    def sways(self, case: OverlapCase, step: Label, other: Label) -> bool:
        """True if, in the state of a case, one step changes the result of another."""
        return self.judge.sways(self.paths.history(case), step, other)

    def is_past_bound(self, state: State, label: Label) -> bool:
        """True if the spec lacks a step only because of `within` or a declared bound."""
        if self.paths.is_cut(state, label):
            return True
        declared = self.instance.roles.declared.get(Role.BOUNDS, ())
        false = self.trusted.guards.false(state, label) or ()
        return bool(false) and all(guard.constants.intersection(declared) for guard in false)


@dataclass
class CaseRunner(ABC):
    """An adapter with `Control.SCHEDULED`, and the instance that is its oracle."""

    instance: Instance
    adapter: AnyAdapter
    flaws: tuple[str, ...]
    cases: list[OverlapCase] = field(default_factory=list)
    plan: CampaignPlan = field(default=IN_MEMORY, kw_only=True)
    deadline: Deadline = field(default=NO_DEADLINE, kw_only=True)
    workers: int = field(default=1, kw_only=True)
    seed: int = field(default=0, kw_only=True)
    tell: Callable[[str], None] = field(default=lambda _: None, kw_only=True)

    def __post_init__(self) -> None:
        self._subjects = TrialSubjects.of(self.instance, self.adapter)
        self._paths = self._subjects.paths
        self._judge = self._subjects.judge
        self._trusted = self._subjects.trusted
        self._runner = Runner.of(self.instance, self.adapter, self.flaws, _RUN)
        self._choices = ChoiceJudge(self.instance, self.adapter)
        self._deadline = NO_DEADLINE
        self._agreed = way_table()
        self._monitor = SessionMonitor(self._judge, {})  # of the latest run
        self._way = WayFollower(self._choices, self._paths)
        self._is_replay = False
        self.is_late = False
        """True once the deadline has left some work undone."""
        self.was_interrupted = False
        """True if a search is to judge what it has found, and to shrink nothing."""
        self.possible_race: DivergenceGroup | None = None
        """The failure of a tentative case, with its doubt."""
        self._failed = shared_memory(1)  # a flag that workers share
        adapter = self.adapter
        self.concurrent = concurrency(adapter)
        self._threaded = is_threaded(adapter)
        self._keeps_power = not loses_power(adapter)

    @property
    def has_failed_run(self) -> bool:
        """True if some run has ended early, which may be a finding."""
        return bool(self._failed[0])

    @property
    def has_stopped(self) -> bool:
        """True after the deadline or an interrupt."""
        return self.is_late or self.was_interrupted

    @abstractmethod
    async def _test(self, case: OverlapCase, driver: CaseDriver) -> object:
        """Run a case in a session that has come to its state. End the run if it fails."""

    def _reason(self, case: OverlapCase, ending: AbortReason) -> str:
        """The words for the end of a failed run."""
        return ending.text

    async def overlap(self) -> None:
        """The program of the search: the seed of a run picks its case."""
        scheduler = _loop().scheduler
        case = self._case_of(schedule := scheduler.chooser.schedule)
        if schedule.seed % SEEDS < len(self.cases):  # each case first runs without delays
            scheduler.chooser = DelayChooser(schedule)
        await self._in_session(case, partial(self._test, case))

    def _case_of(self, schedule: Schedule) -> OverlapCase:
        return self.cases[schedule.seed % SEEDS % len(self.cases)]

    async def _in_session(
        self,
        case: OverlapCase,
        work: Callable[[CaseDriver], Awaitable[object]],
        *,
        looks: bool = False,
    ) -> None:
        """Start a session, take it to the state of a case, and work there."""
        initial = self._paths.named(case.states[0])
        self._monitor = SessionMonitor(self._judge, initial)
        driver = CaseDriver(loop := _loop(), self._monitor, self._agreed if looks else None)
        loop.hidden = asyncio.current_task()
        loop.scheduler.is_trivial = not case.fault  # until its steps are seen to overlap
        if case.fault == CRASH:
            driver.points = CrashPoints(driver, keeps_power=self._keeps_power)
            loop.files.tries_zeros = isinstance(self.adapter, ZerosAdapter) and self.adapter.zeros
        way = self._way.steps(case, lambda: projected(driver.session))  # It shifts no schedule.

        async def there() -> None:
            driver.is_on_way = False
            if self._way.has_left:
                if driver.background:
                    driver.monitor.see_end(projected(driver.session))
                if self._is_replay:
                    not_controlled(loop, OTHER_CHOICE)
                note_omission(OTHER_WAYS)
                return
            if case.second_key:
                await bring_second_key(case, driver, self._paths)
            await driver.concluded(work)

        await self._runner.take_on_loop(driver, initial, way, there, has_fault=bool(case.fault))

    def run_case(
        self, case: OverlapCase, work: Callable[[CaseDriver], Awaitable[T]], *, looks: bool = True
    ) -> tuple[T | None, AbortReason | None]:
        """Work in the state of a case without delays. Return the result, and how the run ended.

        If the looks on the way have taken virtual time, the work gets another run without them.
        """
        found: list[T] = []

        async def keep(driver: CaseDriver) -> None:
            if not driver.has_taken_time:
                found.append(await work(driver))

        program = partial(self._in_session, case, keep, looks=looks)
        limit = min(_RUN, max(self._deadline.remaining, _LAST_RUN))
        ending = run(
            program,
            DelayChooser(Schedule.fixed()),
            patience=TURNS,
            limit=limit,
            preemptive=self._threaded,
        ).ending
        self._monitor.give_up()
        gc.collect(0)
        if looks and not (found or ending or self._way.has_left):
            return self.run_case(case, work, looks=False)
        if ending is not None:
            self._failed[0] = True
            if ending.kind is not AbortKind.ESCAPED:
                announce_finding(self._worded(ending))
        _raise_if_ours(ending)
        return next(iter(found), None), ending

    def _is_cut_short(self, ending: AbortReason) -> bool:
        """True if a run may have ended only because the search has no time left."""
        return ending.kind is AbortKind.OUT_OF_TIME and self._deadline.is_over

    def _watch_way(self, case: OverlapCase) -> None:
        """Have the way to a case judged, which its runs under random delays cannot do."""
        way = self._paths.steps(case.states, case.labels)
        if not (self._choices.background or has_agreed(self._agreed, way)):
            self.run_case(case, CaseDriver.settle)

    def in_workers(
        self,
        work: Callable[[T], R],
        items: Sequence[T],
        is_last: Callable[[R], bool] = lambda _: False,
        *,
        status: Callable[[], str] | None = None,
        is_needed: bool = False,
    ) -> list[R]:
        """Work on items in other processes. The results end with the first that `is_last`.

        They also end at the deadline, unless the work `is_needed` to judge a failure. An interrupt
        waits for the items under way if a run has failed, so that their results are not lost.
        """
        if not items or (self.has_stopped and not is_needed):
            return []
        marks = shared_memory(len(items) + 1)  # one for each item
        stopped = shared_memory(1)
        deadline = NO_DEADLINE if is_needed else self.deadline
        workers = 1 if is_needed else self.workers

        def results(first: int) -> Iterator[R]:
            for at in range(first, len(items), workers):
                if stopped[0] or deadline.is_over or marks.find(_LAST, 0, at) >= 0:
                    return
                yield (result := work(items[at]))
                marks[at : at + 1] = _LAST if is_last(result) else _DONE

        def tell() -> None:
            done = marks[:].count(_DONE)
            self.tell(status() if status else f"{done:,} of {counted(len(items), 'case')}")

        def stop() -> None:
            if stopped[0] or is_needed or not self.has_failed_run:
                raise KeyboardInterrupt
            stopped[0] = True

        def share(first: int) -> list[R]:
            self._deadline = deadline
            with intercepting():
                if self._threaded:
                    wrap_all_locks_once()  # Usually the campaign has done it, for all its forks.
                gc.disable()  # `run_case` collects at fixed points
                gc.freeze()
                return list(results(first))

        number_newer_classes()
        latest = Deadline(max(deadline.remaining, 0) + 12 * _RUN)
        pool = ForkPool(workers, ordered=True, deadline=latest, on_wait=tell, on_interrupt=stop)
        tasks = range(min(workers, len(items)))
        tell()  # An overdue search ends here, before any session is open.
        with shielded():
            shares = [ended.result() for ended in pool.run(partial(run_silenced, share), tasks)]
        wanted = marks.find(_LAST) + 1 or len(items)
        places = (divmod(at, workers) for at in range(wanted))
        done = takewhile(lambda place: place[0] < len(shares[place[1]]), places)
        found = [shares[worker][at] for at, worker in done]
        self.was_interrupted |= bool(stopped[0])
        self.is_late |= len(found) < wanted and not stopped[0]
        return found

    def _apart(self, work: Callable[[OverlapCase], R], case: OverlapCase) -> R:
        """Work on one case in another process, whatever the time."""
        return self.in_workers(work, [case], is_needed=True)[0]

    def _shortened(self, case: OverlapCase, fails: Callable[[OverlapCase], bool]) -> OverlapCase:
        """Leave out steps on the way to a case, for as long as it fails."""
        if self.was_interrupted:
            return case
        steps = multiprocessing.RawValue("q", len(case.labels))

        def still_fails(moved: OverlapCase) -> bool:
            steps.value = len(moved.labels)
            return fails(moved)

        def status() -> str:
            return shrinking(steps.value + len(case.steps))

        work = partial(shortest_way, self._paths, still_fails)
        try:
            (labels,) = self.in_workers(work, [case], status=status, is_needed=True)
        except KeyboardInterrupt:
            self.was_interrupted = True
            return case
        return self._paths.after(case, labels) or case

    def _shown_again(self, case: OverlapCase) -> Interleaving:
        """Run a case that has failed without delays once more, for its table."""
        self.cases = [case]
        found = interleave(
            self.overlap,
            schedules=1,
            time_limit=_RUN,
            workers=1,
            fixed_clocks=True,
            preemptive=self._threaded,
        )
        if has_interrupt(found.omissions):
            raise KeyboardInterrupt
        return found

    def _guess_behind(self, case: OverlapCase) -> Guess | None:
        """The guess, if any, by which the steps of a case are of one node."""
        guesses = (guess_behind(step, self.instance.roles) for step in case.steps)
        return next(filter(None, guesses), None)

    def _note_possible_race(self, group: DivergenceGroup | None) -> None:
        """Keep the failure of a tentative case, if it has happened again."""
        if group is not None:
            doubt = OmissionKind.POSSIBLE_RACE.of("steps of one host overlap", group.first.reason)
            self.possible_race = replace(group, doubt=replace(doubt, own_remedy=_LOCK_OR_LINE))

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """Run the case that a trace has saved. Raises ValueError if that is damaged."""
        assert trace.meta.overlap is not None
        saved = SavedSchedule.of(trace.meta.overlap.schedule)
        self.prepare(trace)
        self._is_replay = True
        found = interleave(self.overlap, saved=saved, preemptive=self._threaded)
        return found, self._group(found)

    def prepare(self, trace: Trace) -> None:
        """Make `overlap` run the case that a trace has saved."""
        self.cases = [replace(OverlapCase.of(trace), roles=self.instance.roles)]

    def _worded(self, ending: AbortReason) -> str:
        """The text of an ending, without the names of the tasks that drive the code."""
        text = ending.text.replace(self.overlap.__qualname__, "the code")
        return text.replace(self._in_session.__qualname__, "the code")

    def _group(self, found: Interleaving) -> DivergenceGroup | None:
        if found.failure is None or found.ending is None or found.saved is None:
            return None
        case = self._case_of(found.failure.schedule)
        ending = found.ending
        _raise_if_ours(ending)
        ending = replace(ending, text=self._worded(ending))
        recovery = case.then if case.fault else ()
        nearest = ending.data or ClosestOrder((*chain(*case.own_lanes), *recovery))
        whole = self._paths.run_of(case, nearest.order)
        reason = self._reason(
            case, replace(ending, text="; ".join([ending.text, *ending.details[:3]]))
        )
        is_assumed = self._threaded and not isinstance(self.adapter, ThreadedAdapter)
        overlap = replace(case.saved(found.saved.document()), threaded=is_assumed)
        trace = campaign_trace(self.instance, whole, reason, overlap=overlap)
        outcome = Outcome.RAISED if ending.data is None else Outcome.STATE_MISMATCH
        if ending.raised_by == ADAPTER:
            outcome = Outcome.ADAPTER_ERROR
        taken = whole.labels[len(case.labels) :]
        label = taken[-1] if taken and not case.fault else case.lanes[0][0]
        first = Divergence(case.states[-1], label, outcome, reason, nearest.differences)
        return DivergenceGroup(first, 1, trace, found, nearest.shown)


class LoneStep:
    """A step that runs by itself, and tells of its moments."""

    def __init__(
        self, driver: SessionDriver, step: OverlappingStep, tell: Callable[[Moment], None]
    ) -> None:
        self._driver = driver
        self._step = step
        self.moments = StepMoments(driver.loop, tell)
        self.moments.stops_jobs = driver.points is None
        self.is_answered = False
        self.task: asyncio.Task[Any] | None = None

    @property
    def has_timer_fired(self) -> bool:
        """True if the last thing to happen was a timer, and no event."""
        return self._driver.loop.scheduler.last_was_timer

    @property
    def is_on_server(self) -> bool:
        """True if the run uses a real server."""
        return self._driver.loop.servers.is_used

    async def _apply(self) -> None:
        label, before, after = self._step
        self.moments.begin()
        result = await self._driver.call("apply", label, dict(before), dict(after))
        points = self._driver.points
        is_dead = points is not None and points.has_silenced  # It has caught the crash.
        self.is_answered = not is_dead and is_answer(self._driver, label, result)

    async def run(self) -> None:
        """Take the step, with the work that goes on after it has returned."""
        driver = self._driver
        label = self._step.label
        self.moments.others.add(asyncio.current_task())
        self.task = begun(driver, lane_name([(label,)], 0), self._apply)
        await driver.finished([self.task])
        await driver.loop.idle()
        await driver.complete(self._step.before, self._step.after)
        self.moments.end()


def is_answer(driver: SessionDriver, label: Label, result: object) -> bool:
    """True if the return of `apply` tells a client that its request is done.

    A session with `quiet` may only have handed the request over, unless it returns a result.
    """
    has_result = result is not None and result is not IGNORE
    return label.kind is Kind.REQUEST and (has_result or not driver.has("quiet"))


async def until(driver: SessionDriver, agrees: Callable[[Named], bool]) -> tuple[bool, Named]:
    """Let timers fire until the state is right. Return if it is, and else the first state."""
    first = shown = await driver.shown()
    limit = driver.loop.scheduler.now + LATE
    while not agrees(shown):
        if not await driver.next_timer(limit):
            return False, first
        shown = await driver.shown()
    return True, shown


async def observed(
    driver: CaseDriver, judge: Judge, history: History, *, exact: bool, is_void: bool = False
) -> tuple[Judgement, History]:
    """Observe the state, once timers have had the time to make it right, and have it judged.

    With `exact`, timers also fire while messages are missing. A run that `is_void` cannot fail,
    so its claims are judged instead. Raises NondeterministicStep.
    """
    tried: list[tuple[Judgement, History]] = []

    def agrees(shown: Named) -> bool:
        longer = history.then(Observation(shown))
        tried.append((judgement := judge.judge(longer), longer))
        if judgement.is_undecided:
            raise NondeterministicStep("the spec does not have the run to this step under CPython")
        return judgement.is_exact if exact else judgement.is_explained

    is_right, _ = await until(driver, agrees)
    judgement, history = tried[-1 if is_right else 0]
    if is_void and not judgement:
        driver.monitor.see_unexplained(history.shown)
    driver.monitor.accept_judged(judgement, history)
    return judgement, history


def begun(
    driver: SessionDriver,
    name: str,
    work: Callable[[], Any],
    later: Callable[[Callable[[], None]], object] = lambda start: start(),
) -> asyncio.Task[Any]:
    """Start a task whose beginning is an event, which can be late. `later` issues that event."""
    go = asyncio.Event()
    event = PendingEvent(f"{name} begins", name, f"{name} begins", go.set)
    later(partial(driver.loop.scheduler.issue, event))

    async def when_due() -> None:
        await go.wait()
        try:
            await work()
        except Exception as error:  # noqa: BLE001 - whatever the code raises
            if not driver.end_unless_codes(error):
                driver.loop.raised(name, error, handled=True)

    return driver.spawn(when_due(), name)


def fields_of(found: Sequence[FieldDiff], between: str = ", ") -> str:
    """The fields that differ, in words."""
    return between.join(dict.fromkeys(difference.field for difference in found))


def lane_name(lanes: Sequence[Sequence[Label]], number: int) -> str:
    """The name of a lane's task: its nodes, with its number where others have them too."""
    names = [
        "+".join(dict.fromkeys(x for x in map(node_of, lane) if x != SYSTEM)) for lane in lanes
    ]
    if names[number] and names.count(names[number]) == 1:
        return names[number]
    return f"{names[number] or lanes[number][0].action}#{number + 1}"


def _raise_if_ours(ending: AbortReason | None) -> None:
    """Raise RuntimeError for an exception in the test itself: the code is not to blame."""
    if ending is None or ending.exception in (StepRefused.__name__, StepBlocked.__name__):
        return
    is_driver = ending.raised_by == UNNAMED or ending.raised_by.startswith(CaseRunner.__name__)
    if is_driver and not ending.has_program_line:
        raise RuntimeError(ending.text)


def _loop() -> SimulatedLoop:
    return cast(SimulatedLoop, asyncio.get_running_loop())
