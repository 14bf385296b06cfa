"""Runs cases on the code, under many schedules."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Sequence
from copy import deepcopy
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count, takewhile
from typing import Any, cast

from .....harness.adapter import AnyAdapter, ConcurrentAdapter, NondeterministicStep, StepRefused
from .....harness.event_loop.loop import SimulatedLoop
from .....harness.event_loop.schedule import Schedule
from .....harness.event_loop.scheduler import AbortKind, AbortReason, DelayChooser, PendingEvent
from .....harness.event_loop.sessions import LATE, SessionDriver, process_name
from .....harness.lockstep.session_run import is_passive
from .....language.declare.processes import move_of
from .....language.instance import Instance
from .....language.values.labels import Label
from .....support.limits import Deadline
from .....support.omissions import OmissionKind
from .....support.processes import ProcessPool
from .....traces.differences import FieldDiff, state_differences
from .....traces.display.events import SYSTEM
from .....traces.formatting import show, step_text
from .....traces.partial_states import Named
from .....traces.trace import Outcome, StepOverlap, Trace, TraceMeta, stored
from ...interleaving import Interleaving, interleave
from ...interleaving.result import SavedSchedule
from ...interleaving.running import run
from ...interleaving.search import SEEDS, run_silenced
from ..graph import SpecGraph
from ..result import Divergence, DivergenceGroup, OverlapCoverage
from .cases import LabelFollower, OverlapCase, OverlappingStep, OverlapSampler, client, orders
from .judging import REFUSED, ObservedCall, SpecOracle, told

SCHEDULES, SECONDS = 1000, 120.0
_DELAY = 0.05
"""The seconds of all delays in a run. More would let the code's leases run out unasked."""
_RESTS = 40  # times that the state of free processes is read


@dataclass(frozen=True)
class _ClosestStepOrder:
    """The order of the steps that comes nearest to what the code did, and the differences."""

    order: tuple[Label, ...] = ()
    differences: tuple[FieldDiff, ...] = ()


@dataclass
class OverlapTester:
    """An adapter with `Control.SCHEDULED`, and the instance that is its oracle."""

    instance: Instance
    adapter: AnyAdapter
    flaws: tuple[str, ...]
    cases: list[OverlapCase] = field(default_factory=list)

    def __post_init__(self) -> None:
        self._oracle, self._paths = SpecOracle(self.instance), LabelFollower(self.instance)

    def searched(
        self, spec: SpecGraph, schedules: int, seconds: float, **options: Any
    ) -> tuple[OverlapCoverage, DivergenceGroup | None]:
        """Search a sample of the cases of a graph. The options are those of `interleave`."""
        deadline = Deadline(seconds)
        concurrent = isinstance(self.adapter, ConcurrentAdapter) and bool(self.adapter.concurrent)
        cases = OverlapSampler(spec, options["seed"], concurrent=concurrent)
        each = partial(self._each, workers=options["workers"], deadline=deadline)
        returns = any(self._oracle.returns(one.name) for one in self.instance.ir.actions)
        walks, chosen = list(cases.walks()) if returns else [], cases.chosen()[:schedules]
        answered = each(self._wrong_result, walks)
        wrong = sorted(filter(None, answered), key=lambda one: len(one.labels))[:1]
        fair = wrong or each(self._fair, chosen)
        self.cases = [one for one in fair if one is not None]
        found, most = Interleaving(), min(schedules, 200 * len(self.cases))
        if self.cases:
            left = max(deadline.remaining, 1)
            found = interleave(
                self.overlap, schedules=most, time_limit=left, max_delay=_DELAY, **options
            )
        is_unfinished = len(answered) < len(walks) or len(fair) < len(chosen)
        if is_unfinished or found.schedules < len(self.cases):
            late = OmissionKind.STOPPED.of("the time limit was reached")
            found = replace(found, omissions=(*found.omissions, late))
        ran = [one for one in self.cases[: found.schedules] if len(one.lanes) > 1]
        pairs = [one for one in ran if len(one.steps) == 2]
        never = {one.actions for one in pairs} - {one.actions for one in pairs if not one.is_blind}
        blind = sum(one.is_blind for one in ran), tuple(sorted(never))
        left_out = len(fair) - len(self.cases)
        return OverlapCoverage(found, len(ran), left_out, *blind, concurrent), self._group(found)

    def _each(
        self,
        work: Callable[[OverlapCase], OverlapCase | None],
        cases: list[OverlapCase],
        workers: int,
        deadline: Deadline,
    ) -> list[OverlapCase | None]:
        """Work on cases in other processes, for as many as there is time."""

        def share(first: int) -> list[OverlapCase | None]:
            early = takewhile(lambda _: not deadline.is_over, cases[first::workers])
            return list(map(work, early))

        at_last = Deadline(deadline.remaining + 2 * SECONDS)
        pool = ProcessPool(workers, ordered=True, deadline=at_last)
        tasks = range(workers if cases else 0)
        shares = [one.result() for one in pool.run(partial(run_silenced, share), tasks)]
        return [one[at] for at in range(len(cases)) for one in shares if at < len(one)]

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """Run the overlap that a trace has saved. Raises ValueError if that is damaged."""
        overlap = trace.meta.overlap
        assert overlap is not None
        states, labels = trace.states[: overlap.start + 1], trace.labels[: overlap.start]
        self.cases = [OverlapCase(states, labels, overlap.lanes, overlap.strict)]
        found = interleave(self.overlap, saved=SavedSchedule.of(overlap.schedule))
        return found, self._group(found)

    # -- in the processes of the search ------------------------------------------------------------

    def _wrong_result(self, walk: OverlapCase) -> OverlapCase | None:
        """The part of a walk up to the first step whose result is not the spec's."""
        labels, calls = (*walk.labels, *walk.steps), list[ObservedCall]()
        self._ran(walk, self._paths.lane(walk.states[-1], walk.steps), calls)
        if self._oracle.explains(calls, strict=True):
            return None
        explains = partial(self._oracle.explains, strict=True)
        wrong = (at for at in range(len(labels)) if not explains(calls[: 2 * at + 2]))
        at = next(wrong, len(labels) - 1)
        return OverlapCase(walk.states[: at + 1], labels[:at], ((labels[at],),))

    def _ran(
        self, case: OverlapCase, order: Sequence[OverlappingStep], calls: list[ObservedCall]
    ) -> bool:
        """Take steps one by one; False if the code fails on the way."""
        program = partial(self._one_by_one, case, order, calls)
        ran = run(program, DelayChooser(Schedule()), patience=math.inf, limit=SECONDS)
        return ran.ending is None

    def _fair(self, case: OverlapCase) -> OverlapCase | None:
        """The case as it can be judged; None if the code fails it even one step at a time.

        That happens if one step disables another, and the adapter relies on the spec's guard.
        """
        if self._is_of_processes(case):
            return case
        every = list(orders([self._paths.lane(case.states[-1], lane) for lane in case.lanes]))
        for order in every:
            if len(self._paths.taken(case.states[-1], (one.label for one in order))) == len(order):
                continue
            calls: list[ObservedCall] = []
            ran = self._ran(case, order, calls)
            if ran and self._oracle.explains(calls, strict=case.strict):
                continue
            if not (ran and self._oracle.explains(calls, strict=False)):
                return None
            case = replace(case, strict=False)
        path = [ObservedCall(None, 0, 0, self._paths.named(case.states[0]), is_of_spec=True)]
        for step in self._paths.steps(case.states, case.labels):
            path.append(ObservedCall(step.label, 0))
            path.append(ObservedCall(None, 0, 0, step.after, is_of_spec=True))
        labels = ([one.label for one in order] for order in every)
        return replace(case, is_blind=self._oracle.can_leave(path, labels))

    async def _one_by_one(
        self, case: OverlapCase, order: Sequence[OverlappingStep], calls: list[ObservedCall]
    ) -> None:
        driver, clock = await self._arrive(case, calls), count(2 * len(calls))
        for step in order:
            await _called(step, driver.step, clock, calls)
        calls.append(ObservedCall(None, next(clock), next(clock), await driver.shown()))
        await driver.close()

    async def _arrive(self, case: OverlapCase, calls: list[ObservedCall]) -> SessionDriver:
        """Start a session, and take it to the state of a case."""
        driver, clock = SessionDriver(cast(SimulatedLoop, asyncio.get_running_loop())), count()
        driver.loop.scheduler.fault_free = True
        await driver.start(self.adapter, stored(self.instance.parameters), self.flaws)
        await driver.begin(first := self._paths.named(case.states[0]))
        calls.append(ObservedCall(None, next(clock), next(clock), first, is_of_spec=True))
        for step in self._paths.steps(case.states, case.labels):
            await _called(step, driver.step, clock, calls)
            calls.append(ObservedCall(None, next(clock), next(clock), step.after, is_of_spec=True))
        return driver

    def _case_of(self, schedule: Schedule) -> OverlapCase:
        return self.cases[schedule.seed % SEEDS % len(self.cases)]

    def _is_of_processes(self, case: OverlapCase) -> bool:
        return move_of(self.instance.processes, case.lanes[0][0]) is not None

    async def overlap(self) -> None:
        """The program of the search: the seed of a run picks its case."""
        try:
            await self._overlap()
        except NondeterministicStep as error:
            _not_controlled(cast(SimulatedLoop, asyncio.get_running_loop()), error)

    async def _overlap(self) -> None:
        calls: list[ObservedCall] = []
        scheduler = cast(SimulatedLoop, asyncio.get_running_loop()).scheduler
        case = self._case_of(schedule := scheduler.chooser.schedule)
        if schedule.seed % SEEDS < len(self.cases):  # each case first runs without delays
            scheduler.chooser = DelayChooser(schedule)
        driver = await self._arrive(case, calls)
        scheduler.fault_free, driver.loop.hidden = False, asyncio.current_task()
        work = self._free_processes if self._is_of_processes(case) else self._lanes
        for task in await work(driver, case, calls):
            task.cancel()
        await driver.loop.idle()
        await driver.close()

    async def _lanes(
        self, driver: SessionDriver, case: OverlapCase, calls: list[ObservedCall]
    ) -> list[asyncio.Task[Any]]:
        clock, path = count(2 * len(calls)), len(calls)
        lanes = [self._paths.lane(case.states[-1], lane) for lane in case.lanes]

        async def apply(*step: Any) -> Any:
            result = await driver.call("apply", *step)
            if driver.has("quiet"):  # its work may go on after it has returned
                await driver.settle()
            return result

        async def lane(steps: list[OverlappingStep]) -> None:
            for step in steps:
                await _called(step, apply, clock, calls)

        names = [_name(case.lanes, at) for at in range(len(case.lanes))]
        tasks = [_begun(driver, n, partial(lane, one)) for n, one in zip(names, lanes, strict=True)]
        await driver.finished(tasks)
        driver.loop.scheduler.fault_free = True
        driver.loop.find_unretrieved()
        await driver.settle()
        last = next(clock)
        for at, one in enumerate(calls[path:]):
            if not one.ended:  # it is blocked, so the spec must forbid it in the end
                one.began, one.ended = last + 2 * at + 1, last + 2 * at + 2
        shown, end = await driver.shown(), last + 2 * len(calls)
        look = ObservedCall(None, end, end + 1, shown)
        if not self._oracle.explains([*calls, look], strict=case.strict):
            self._diverge(driver, case, lanes, calls[path:], shown)
        elif is_passive(self.instance.ir) and all(one.done() for one in tasks):
            pending = driver.pending()
            await asyncio.sleep(LATE)
            if found := state_differences(shown, await driver.shown()):
                steps = " and ".join(step_text(one) for lane in case.lanes for one in lane)
                text = f"{_fields(found)} changed after {steps} had ended{pending}"
                data = _ClosestStepOrder(case.steps, found)
                driver.loop.scheduler.end(AbortReason(AbortKind.RAISED, text, "late", data=data))
        return tasks

    def _diverge(
        self,
        driver: SessionDriver,
        case: OverlapCase,
        lanes: list[list[OverlappingStep]],
        calls: list[ObservedCall],
        shown: Named,
    ) -> None:
        found = []
        for order in orders(lanes):
            taken = self._paths.taken(case.states[-1], (one.label for one in order))
            last = self._paths.named(taken[-1][1] if taken else case.states[-1])
            labels = tuple(one for one, _ in taken)
            found.append(_ClosestStepOrder(labels, state_differences(last, shown)))
        nearest = min(found, key=lambda one: len(one.differences))
        answers = list(told(calls, self._oracle))
        steps = [step_text(label) + result for label, result in answers]
        fields = _fields(nearest.differences)
        what = "what the code answered" if any(text for _, text in answers) else "the state"
        what = f"the state ({fields})" if fields else what
        how = "overlap, and no order of them explains" if lanes[1:] else "ran; the spec differs in"
        text = f"{' and '.join(steps)} {how} {what}"
        ending = AbortReason(AbortKind.RAISED, text, f"unexplained {fields}", data=nearest)
        driver.loop.scheduler.end(ending)

    async def _free_processes(
        self, driver: SessionDriver, case: OverlapCase, calls: list[ObservedCall]
    ) -> list[asyncio.Task[Any]]:
        """Let processes run, and read the state whenever all of them sleep or wait."""
        loop, tasks, seen = driver.loop, list[asyncio.Task[Any]](), list[Named]()
        for (label,) in case.lanes:
            move = move_of(self.instance.processes, label)
            assert move is not None
            work = partial(driver.process, move.process.name, move.arguments)
            tasks.append(_begun(driver, process_name(move), work))
        await loop.idle()
        end = ""
        for rest in range(_RESTS + 1):
            if rest == _RESTS and case.strict:
                await driver.finished(tasks)
                await loop.idle()
            if not loop.scheduler.pending:
                loop.scheduler.fault_free = True
                seen.append(await driver.shown())
                loop.scheduler.fault_free = False
                if all(one.done() for one in tasks) or not loop.deadlines():
                    end = "ended" if all(one.done() for one in tasks) else "stuck"
                    break
            if not await driver.next_timer(math.inf):
                await loop.idle()
        loop.scheduler.fault_free = True
        demanded = end if case.strict else "idle" * (end == "stuck")
        follows = self._oracle.follows(calls, seen, demanded) if seen else True
        if not follows:
            state = ", ".join(f"{name}={show(value)}" for name, value in seen[-1].items())
            how = {"ended": "end with", "stuck": "wait for ever with", "": "come to"}[end]
            text = f"the processes {how} {state}, and no run of the spec does"
            text += driver.pending() if end == "stuck" else ""
            kind = AbortKind.RAISED if follows is False else AbortKind.OUT_OF_TIME
            text += "" if follows is False else ", as far as it was searched"
            nearest = _ClosestStepOrder(case.steps)
            loop.scheduler.end(AbortReason(kind, text, f"unexplained {end}", data=nearest))
        return tasks

    # -- the finding -------------------------------------------------------------------------------

    def _group(self, found: Interleaving) -> DivergenceGroup | None:
        if found.failure is None or found.ending is None or found.saved is None:
            return None
        case, ending = self._case_of(found.failure.schedule), found.ending
        nearest = ending.data or _ClosestStepOrder(case.steps)
        taken = self._paths.taken(case.states[-1], nearest.order)
        reason = "; ".join([ending.text, *ending.details[:3]])
        if ending.data is None and not self._is_of_processes(case):
            reason += f", while {' and '.join(map(step_text, case.steps))} overlap"
        meta = TraceMeta(
            model=self.instance.name,
            parameters=stored(self.instance.parameters),
            flaws=self.instance.flaws,
            engine="conform",
            processes=self.instance.processes,
            note=reason,
            overlap=StepOverlap(len(case.labels), case.lanes, case.strict, found.saved.document()),
        )
        states = (*case.states, *(state for _, state in taken))
        names = tuple(one.name for one in self.instance.ir.variables)
        trace = Trace(names, states, (*case.labels, *(label for label, _ in taken)), meta)
        outcome = Outcome.RAISED if ending.data is None else Outcome.STATE_MISMATCH
        label = taken[-1][0] if taken else case.lanes[0][0]
        first = Divergence(case.states[-1], label, outcome, reason, nearest.differences)
        return DivergenceGroup(first, 1, trace, found)


async def _called(
    step: OverlappingStep, apply: Callable[..., Any], clock: count[int], calls: list[ObservedCall]
) -> None:
    """Take a step. Its call is added to `calls` as it begins."""
    calls.append(call := ObservedCall(step.label, next(clock)))
    try:
        call.result = deepcopy(await apply(step.label, dict(step.before), dict(step.after)))
    except StepRefused:
        call.result = REFUSED
    call.ended = next(clock)


def _begun(driver: SessionDriver, name: str, work: Callable[[], Any]) -> asyncio.Task[Any]:
    """Start a task whose beginning is an event, which can be late."""
    go = asyncio.Event()
    driver.loop.scheduler.issue(PendingEvent(f"{name} begins", name, f"{name} begins", go.set))

    async def when_due() -> None:
        await go.wait()
        try:
            await work()
        except NondeterministicStep as error:
            _not_controlled(driver.loop, error)
        except Exception as error:  # noqa: BLE001 - whatever the code raises
            driver.loop.raised(name, error, handled=True)

    return driver.spawn(when_due(), name)


def _not_controlled(loop: SimulatedLoop, error: NondeterministicStep) -> None:
    loop.scheduler.end(AbortReason(AbortKind.ESCAPED, f"not under the adapter's control: {error}"))


def _fields(found: Sequence[FieldDiff]) -> str:
    return ", ".join(dict.fromkeys(one.field for one in found))


def _name(lanes: Sequence[Sequence[Label]], number: int) -> str:
    """The name of a lane's task: its nodes, with its number where others have them too."""
    names = ["+".join(dict.fromkeys(x for x in map(client, one) if x != SYSTEM)) for one in lanes]
    if names[number] and names.count(names[number]) == 1:
        return names[number]
    return f"{names[number] or lanes[number][0].action}#{number + 1}"
