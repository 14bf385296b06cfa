"""Lets steps overlap: one begins at each await of another, and then under random delays."""

from __future__ import annotations

import asyncio
import math
from collections import Counter
from collections.abc import Awaitable, Callable, Hashable, Iterable, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import chain, count, islice, repeat
from random import Random
from typing import Any, Literal, TypeVar

from .....harness.adapter import (
    NondeterministicStep,
    StepRefused,
    TrustingAdapter,
)
from .....harness.event_loop.moments import StepMoments
from .....harness.event_loop.scheduler import AbortKind, AbortReason
from .....harness.event_loop.sessions import LATE, SessionDriver, process_name
from .....harness.lockstep.session_run import is_passive
from .....harness.user_errors import raised_by_code
from .....language.declare.processes import move_of
from .....language.ir.nodes import Kind
from .....language.values.core import State
from .....language.values.labels import Label
from .....support.limits import NO_DEADLINE, Deadline
from .....support.omissions import Omission, OmissionKind
from .....traces.differences import state_differences
from .....traces.display.events import SYSTEM
from .....traces.formatting import show, step_text
from .....traces.partial_states import Named
from .....traces.trace import Trace
from ...interleaving import Interleaving, interleave
from ...interleaving.alarm import BLOCKS
from ..graph import SpecGraph
from ..larger.drawing import SpecRun
from ..result import DivergenceGroup, OverlapCoverage
from .atomicity import AtomicityJudge
from .cases import OverlapCase, OverlappingStep, client, orders
from .judging import REFUSED, ObservedCall, SpecOracle, told
from .probing import StepProber, awaits_of, is_gated
from .runner import CaseRunner, ClosestOrder, begun, fields_of, is_answer, lane_name, until
from .sampling import OverlapSampler
from .states import RunStates, SampledStates, sampled, spread, steered_actions

T = TypeVar("T")

_DELAY = 0.05
"""The seconds of all delays in a run. More would let the code's leases run out unasked."""
_RESTS = 40  # times that the state of free processes is read
_EARLY = 100  # positions in a history before its first call


@dataclass(frozen=True)
class _Skipped:
    """Stands for a case that cannot be judged, because the code does not refuse its `step`."""

    step: Label
    words: str
    kind: OmissionKind = OmissionKind.UNGUARDED_OVERLAP

    def __bool__(self) -> Literal[False]:
        return False


@dataclass
class _OverlapSearch:
    """A search under way: the pairs that were probed, and the cases that ran or were left out."""

    deadline: Deadline
    options: dict[str, Any]
    pairs: list[OverlapCase] = field(default_factory=list)
    ran: list[OverlapCase] = field(default_factory=list)
    left_out: list[tuple[OverlapCase, _Skipped]] = field(default_factory=list)
    early: dict[str, Omission | None] = field(default_factory=dict)
    is_late: bool = False

    def leave_out(
        self, cases: Iterable[OverlapCase], found: Iterable[OverlapCase | _Skipped]
    ) -> None:
        """Note the cases for which the workers have `found` that they cannot be judged."""
        pairs = zip(cases, found, strict=False)
        self.left_out += [(case, why) for case, why in pairs if isinstance(why, _Skipped)]


@dataclass
class OverlapTester(CaseRunner):
    """Looks for races between the steps of an instance."""

    def __post_init__(self) -> None:
        from ...histories.native import load  # LLVM takes a tenth of a second to load

        super().__post_init__()
        self._oracle = SpecOracle(self.instance)
        load()  # once, and not in each fork that asks the oracle

    def searched(
        self, spec: SpecGraph | SampledStates, schedules: int, seconds: float, **options: Any
    ) -> tuple[OverlapCoverage, DivergenceGroup | None]:
        """Search a sample of the cases in some states. The options are those of `interleave`."""
        states = sampled(spec, options["seed"])
        sampler = OverlapSampler(states, options["seed"], concurrent=self._concurrent)
        search = _OverlapSearch(Deadline(seconds), options)
        failed = self._at_awaits(search, sampler, schedules * 3 // 4, seconds)
        failed = [one for one in failed if not self._is_too_early(search, one)]
        aimed = len(search.ran)
        if failed:
            case = min(failed, key=lambda one: len(one.labels))
            if not states.has_shortest_ways:
                case = self._shortened(case, lambda one: self._judged(one) == (one, True))
            found = self._shown_again(case)
            if found.failure is None:
                text = f"{self.cases[0].actions} failed when they overlapped, but not a second time"
                found = replace(found, omissions=(OmissionKind.UNREPEATED_FAILURE.of(text),))
        else:
            found = self._at_random(search, sampler, schedules - aimed)
        search.is_late |= search.deadline.is_over
        late = [OmissionKind.STOPPED.of("the time limit was reached")] * search.is_late
        found = replace(found, schedules=found.schedules + aimed, different=found.different + aimed)
        found = replace(found, omissions=(*found.omissions, *late), seconds=search.deadline.elapsed)
        coverage = self._coverage(found, search.ran, search.left_out)
        doubts = *coverage.doubts, *filter(None, search.early.values())
        return replace(coverage, doubts=doubts), self._group(found)

    def states_along(
        self, runs: Sequence[SpecRun], seed: int, workers: int, deadline: Deadline
    ) -> RunStates:
        """Take the code along runs, and sample their states by the awaits of the next step."""
        return RunStates(
            self.instance, runs, self._each(self._awaits, runs, workers, deadline), seed
        )

    def _is_too_early(self, search: _OverlapSearch, case: OverlapCase) -> bool:
        """True if a case fails in a restart of a node that never refuses or delays a step.

        Its server may listen only after the recovery, and so the failure is noted as a doubt.
        """
        if not case.is_of_restart or not case.moment:
            return False
        restart, step = (one.action for one in case.steps)
        if restart not in search.early:
            pairs = (one for one in search.pairs if one.steps[0].action == restart)
            others = {one.steps[1].action: replace(one, moment=case.moment) for one in pairs}
            gates = self._each(self._has_gate, [case, *others.values()], 1, NO_DEADLINE)
            doubt = OmissionKind.EARLY_STEP.of(f"{step} during {restart}")
            search.early[restart] = None if any(gates) else doubt
        return search.early[restart] is not None

    def _all(
        self,
        search: _OverlapSearch,
        work: Callable[[OverlapCase], T],
        cases: list[OverlapCase],
        deadline: Deadline | None = None,
    ) -> list[T]:
        found = self._each(work, cases, search.options["workers"], deadline or search.deadline)
        search.is_late |= len(found) < len(cases)
        return found

    def _at_awaits(
        self, search: _OverlapSearch, sampler: OverlapSampler, most: int, seconds: float
    ) -> list[OverlapCase]:
        """Begin steps at the awaits of others, first those not yet seen together. Return failures.

        A first round of probes shows which kinds of step never wait, and the second skips those.
        Probes judge nothing, so they get only half of the `seconds`, which begin after the pairing.
        """
        atomic, meetings = set[int](), list[tuple[Hashable, OverlapCase]]()
        pairs = sampler.pairs(atomic)
        pairs = chain(list(islice(pairs, 1)), pairs)  # The first one takes the time of all.
        search.deadline, probing = Deadline(seconds), Deadline(seconds / 2)
        for number in (1 + most // 4, most // 2):
            search.pairs += (cases := list(islice(pairs, number)))
            found = self._all(search, self._meetings, cases, probing)
            for case, some in zip(cases, found, strict=False):
                meetings += [(awaits, one.at(case)) for awaits, one in some]
            probes = Counter(one.kinds[0] for one in cases if not self._take_turns(one))
            atomic |= {kind for kind, times in probes.items() if times > 2}
            atomic -= {case.kinds[0] for _, case in meetings}
        aimed = spread(meetings, Random(search.options["seed"]))[:most]
        results = zip(aimed, self._all(search, self._judged, aimed), strict=False)
        judged = [(case and case.at(one), has_failed) for one, (case, has_failed) in results]
        search.ran += [case for case, _ in judged if case]
        search.leave_out(aimed, (case for case, _ in judged))
        return [case for case, has_failed in judged if case and has_failed]

    def _at_random(
        self, search: _OverlapSearch, sampler: OverlapSampler, most: int
    ) -> Interleaving:
        """Run processes, pairs and longer cases under random delays."""
        share = 1 + most // 10
        plain = [*islice(filter(self._begin_together, search.pairs), share)]
        again = [one for one in search.ran if not one.is_blind][:share]
        chosen = [*sampler.of_processes(), *plain, *sampler.longer(share), *again][:most]
        fair = self._all(search, self._fair, chosen)
        search.leave_out(chosen, fair)
        self.cases = [case.at(one) for one, case in zip(chosen, fair, strict=False) if case]
        for case in self.cases:  # once, and not in each process of the search
            self._with_sight(case)
        found = self._with_delays(search, most)
        search.ran += [one for one in self.cases[: found.schedules] if len(one.lanes) > 1]
        search.is_late |= bool(found) and found.schedules < len(self.cases)
        return found

    def _with_delays(self, search: _OverlapSearch, most: int) -> Interleaving:
        """Run the cases under random delays. One that fails without overlap too is no race."""
        while self.cases:
            runs, left = min(most, 200 * len(self.cases)), max(search.deadline.remaining, 1)
            found = interleave(
                self.overlap,
                schedules=runs,
                time_limit=left,
                max_delay=_DELAY,
                fixed_clocks=True,
                preemptive=self._threaded,
                **search.options,
            )
            case = found.failure and self._case_of(found.failure.schedule)
            if not case:
                return found
            if not self._is_too_early(search, case):
                if why := self._each(partial(self._fair, every=True), [case], 1, NO_DEADLINE)[0]:
                    return found
                search.leave_out((x for x in self.cases if x.actions == case.actions), repeat(why))
            self.cases = [one for one in self.cases if one.actions != case.actions]
        return Interleaving()

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """A step that the adapter now keeps from a node that is starting is no failure."""
        found, group = super().repeated(trace)
        (case,) = self.cases
        if group is None or case.strict or not case.is_of_restart:
            return found, group
        (meetings,) = self._each(self._meetings, [case], 1, NO_DEADLINE)
        if any(one.is_shown for _, one in meetings if one.moment == case.moment):
            return found, group
        return Interleaving(schedules=1, different=1), None

    def _coverage(
        self,
        found: Interleaving,
        ran: Sequence[OverlapCase],
        left_out: Sequence[tuple[OverlapCase, _Skipped]],
    ) -> OverlapCoverage:
        cases = {(one.states[-1], one.lanes): one for one in ran}.values()
        pairs = [one for one in cases if len(one.steps) == 2 and self._begin_together(one)]
        never = {one.actions for one in pairs} - {one.actions for one in cases if not one.is_blind}
        blind = sum(one.is_blind for one in cases), tuple(sorted(never))
        trusted = {*(self.adapter.trusted if isinstance(self.adapter, TrustingAdapter) else ())}
        # Nobody can deliver a message before it is sent, and nobody takes a trusted step unasked.
        unguarded = {
            (one.states[-1], one.lanes): why.kind.of(why.words)
            for one, why in left_out
            if not any({step.kind, step.action} & trusted for step in (one.steps[-1], why.step))
            if self._begin_together(one) or one.steps[-1].kind is not Kind.DELIVER
            if why.step.kind is not Kind.DELIVER or self._paths.taken(one.states[-1], [why.step])
        }
        doubts = sorted({*unguarded.values()}, key=str)
        names = tuple(sorted({one.actions for one in cases if one.is_blind}))
        counts = len(cases), len(unguarded), *blind
        return OverlapCoverage(found, *counts, self._concurrent, tuple(doubts), names)

    def _skipped(
        self, case: OverlapCase, labels: Sequence[Label], calls: Sequence[ObservedCall]
    ) -> _Skipped:
        """Blame the last step that the spec forbids, up to the first that it cannot explain."""
        looks = [at for at, one in enumerate(calls) if one.label is None]
        until = sum(self._oracle.explains(calls[: at + 1], strict=False) for at in looks)
        state = case.states[-1]
        found = _Skipped(case.steps[-1], case.actions, OmissionKind.SEQUENTIAL_FAILURE)
        for at, label in enumerate(labels[: until + 1]):
            if taken := self._paths.taken(state, [label]):
                state = taken[0][1]
            else:
                when, other = ("after", labels[at - 1]) if at else ("before", labels[1])
                found = _Skipped(label, f"`{label.action}` {when} `{other.action}`")
        return found

    def _begin_together(self, case: OverlapCase) -> bool:
        """True if the first step of each lane is possible at the start, and may run beside all."""
        firsts = [lane[0] for lane in case.lanes]
        is_open = all(self._paths.taken(case.states[-1], [one]) for one in firsts)
        return is_open and not case.is_of_restart and not self._take_turns(case)

    def _take_turns(self, case: OverlapCase) -> bool:
        nodes = [client(one) for lane in case.lanes[1:] for one in lane]
        node = client(case.steps[0])
        return not self._concurrent and node != SYSTEM and node in nodes

    def _reason(self, case: OverlapCase, ending: AbortReason) -> str:
        text = ending.text
        if ending.data is None and not self._is_of_processes(case):
            text += f", while {' and '.join(map(step_text, case.steps))} overlap"
        if case.is_of_restart:
            text += "; the adapter passed that step to a node that was still starting"
        return text

    def _is_of_processes(self, case: OverlapCase) -> bool:
        return move_of(self.instance.processes, case.lanes[0][0]) is not None

    # -- in the workers ----------------------------------------------------------------------------

    def _start(self, case: OverlapCase) -> None:
        steps = self._paths.steps(case.states, case.labels)
        self._oracle.start_after(self._paths.named(case.states[0]), steps)

    def _awaits(self, run: SpecRun) -> list[frozenset[Hashable]]:
        """The awaits of each step of a run, up to the first step of a process."""
        found, steered = list[frozenset[Hashable]](), steered_actions(self.instance)

        async def probe(driver: SessionDriver) -> None:
            for step in self._paths.steps(*run):
                if step.label.action in steered:
                    return
                found.append(await awaits_of(driver, step))

        self._ran(OverlapCase(run.states[:1], (), ()), probe)
        return found

    def _meetings(self, case: OverlapCase) -> list[tuple[Hashable, OverlapCase]]:
        """A case for each moment of the first step, with the awaits that meet in it."""
        (first,), (second, *_) = self._paths.lanes(replace(case, moment=1))
        way = self._paths.steps(case.states, case.labels) if case.is_of_restart else ()
        crashes = (one.changes for one in way if one.label.kind is Kind.CRASH)
        restored = first.changes & set().union(*crashes)

        async def probe(driver: SessionDriver) -> list[tuple[Hashable, OverlapCase]]:
            moments = (await StepProber(driver, first, restored).for_overlap()).moments
            moments = tuple(x for x in moments if x.is_answered or not self._take_turns(case))
            awaits: Hashable = None
            if moments and second.before == first.after:
                awaits = tuple(
                    x.awaits for x in (await StepProber(driver, second).for_overlap()).moments
                )
            return [
                (
                    (case.kinds, one.awaits, one.is_repeat, awaits),
                    replace(case, moment=one.number, is_shown=one.is_shown or not restored),
                )
                for one in moments
                if one.awaits or one.is_answered
            ]

        return self._ran(case, probe)[0] or []

    def _has_gate(self, case: OverlapCase) -> bool:
        """True if the code or the adapter keeps steps from a node that is down or starting."""
        (restart,), (step,) = self._paths.lanes(case)
        probes = (partial(is_gated, restart, step, at) for at in {0, 1, case.moment})
        return any(self._ran(case, probe)[0] for probe in probes)

    def _judged(self, case: OverlapCase) -> tuple[OverlapCase | _Skipped, bool]:
        """Run a case without delays. Return it as it can be judged, and True if it fails."""
        ending = self._ran(case, partial(self._test, case))[1]
        if ending is None or ending.signature == BLOCKS:  # The campaign names a line that blocks.
            return self._with_sight(case), False
        fair = self._fair(case, every=True)
        if not fair or fair.strict == case.strict:
            return fair, True
        return fair, self._ran(fair, partial(self._test, fair))[1] is not None

    def _fair(self, case: OverlapCase, *, every: bool = False) -> OverlapCase | _Skipped:
        """The case as it can be judged, unless the code fails it even one step at a time.

        That happens if the adapter relies on a guard of the spec, so the orders with a forbidden
        step are tried. It also happens if it relies on the state that it is told: see `every`.
        """
        if self._is_of_processes(case) or len(case.lanes) < 2:
            return case
        for order in orders(self._paths.lanes(case)):
            taken = self._paths.taken(case.states[-1], (one.label for one in order))
            if every or len(taken) < len(order):
                calls = list[ObservedCall]()
                done, ending = self._ran(case, partial(self._one_by_one, case, order, calls))
                self._start(case)
                if done is None or ending or not self._oracle.explains(calls, strict=False):
                    return self._skipped(case, [one.label for one in order], calls)
                case = replace(
                    case, strict=self._oracle.explains(calls, strict=case.strict) and case.strict
                )
        # An adapter that shows a node as down, and refuses nothing, relies on the guard as well.
        if case.strict or case.is_shown:
            return self._with_sight(case)
        restart, step = case.steps[0], case.steps[-1]
        return _Skipped(step, f"`{step.action}` before `{restart.action}`")

    def _with_sight(self, case: OverlapCase) -> OverlapCase:
        self._start(case)
        every = ([one.label for one in order] for order in orders(self._paths.lanes(case)))
        return replace(case, is_blind=self._oracle.can_leave(every))

    async def _one_by_one(
        self,
        case: OverlapCase,
        order: Sequence[OverlappingStep],
        calls: list[ObservedCall],
        driver: SessionDriver,
    ) -> list[ObservedCall]:
        clock, state = count(), case.states[-1]
        for step in order:
            (true,) = self._paths.lane(state, [step.label])
            expected = step.before if true.before == true.after else true.after
            await self._call(
                step.label, partial(driver.step, *step, expected=expected), clock, calls
            )
            state = next((after for _, after in self._paths.taken(state, [step.label])), state)
            calls.append(ObservedCall(None, next(clock), next(clock), await driver.shown()))
        return calls

    async def _call(
        self,
        label: Label,
        take: Callable[[], Awaitable[Any]],
        clock: Iterator[int],
        calls: list[ObservedCall],
    ) -> ObservedCall:
        """Take a step. Its call is added to `calls` as it begins."""
        calls.append(call := ObservedCall(label, next(clock)))
        try:
            call.result = deepcopy(await take())
        except StepRefused:
            pass
        except Exception as error:
            if isinstance(error, NondeterministicStep) or raised_by_code(error, self.adapter):
                raise
            call.error = error
        call.ended = next(clock)
        return call

    async def _test(self, case: OverlapCase, driver: SessionDriver) -> None:
        self._start(case)
        driver.loop.scheduler.fault_free = False
        work = self._free_processes if self._is_of_processes(case) else self._lanes
        for task in await work(case, driver):
            task.cancel()

    async def _lanes(self, case: OverlapCase, driver: SessionDriver) -> list[asyncio.Task[Any]]:
        clock, calls, unanswered = count(_EARLY), list[ObservedCall](), list[ObservedCall]()
        starts: list[Callable[[], None]] = []

        def start_others(moment: int) -> None:
            while starts and moment >= case.moment:
                moments.preempt()
                moments.end()
                starts.pop(0)()

        async def lane(steps: list[OverlappingStep]) -> None:
            if starts:
                moments.begin()
            for label, before, after in steps:
                take = partial(driver.call, "apply", label, dict(before), dict(after))
                call = await self._call(label, take, clock, calls)
                if call.result is not REFUSED and not is_answer(driver, label, call.result):
                    unanswered.append(call)  # its work may go on after it has returned
                    if label is not steps[-1].label and driver.has("quiet"):
                        await driver.settle()
                        unanswered.remove(call)
                        call.ended = next(clock)

        moments, tasks = StepMoments(driver.loop, start_others), list[asyncio.Task[Any]]()
        for at, steps in enumerate(self._paths.lanes(case)):
            later = [starts.append] if at and case.moment else []
            tasks.append(begun(driver, lane_name(case.lanes, at), partial(lane, steps), *later))
        if starts:
            moments.others.update(tasks[1:])
            await driver.finished(tasks[:1])
            await driver.settle() if starts else None
            await until(driver, lambda _: not starts)
            start_others(case.moment)
        await driver.finished(tasks)
        driver.loop.scheduler.fault_free = True
        driver.loop.find_unretrieved()
        await driver.settle()
        _close(calls, unanswered, clock)
        await self._judge(case, driver, calls, clock, is_done=all(one.done() for one in tasks))
        return tasks

    async def _judge(
        self,
        case: OverlapCase,
        driver: SessionDriver,
        calls: list[ObservedCall],
        clock: Iterator[int],
        *,
        is_done: bool,
    ) -> None:
        """End the run unless the spec explains the calls, the state and what follows them."""
        history = [*calls]

        def explains(shown: Named) -> bool:
            look = ObservedCall(None, next(clock), next(clock), shown)
            return self._oracle.explains([*history, look], strict=case.strict)

        agrees, shown = await until(driver, explains)
        if not agrees:
            if not self._is_dropped(case, driver, calls[-1], shown):
                self._diverge(case, driver, calls, shown)
            return
        if is_done and is_passive(self.instance.ir):
            pending = driver.pending()
            await asyncio.sleep(LATE)
            if found := state_differences(shown, await driver.shown()):
                steps = " and ".join(map(step_text, case.steps))
                text = f"{fields_of(found)} changed after {steps} had ended{pending}"
                data = ClosestOrder(case.steps, found)
                driver.loop.scheduler.end(AbortReason(AbortKind.RAISED, text, "late", data=data))
        if is_done and case.then:
            history.append(ObservedCall(None, next(clock), next(clock), shown))
            fitting = self._nearest(case, shown, ())[1]
            for step in self._paths.lane(fitting, case.then):
                await self._call(step.label, partial(driver.step, *step), clock, history)
            agrees, shown = await until(driver, explains)
            if not agrees:
                self._diverge(case, driver, calls, shown, history[len(calls) + 1 :])

    def _is_dropped(
        self, case: OverlapCase, driver: SessionDriver, call: ObservedCall, shown: Named
    ) -> bool:
        """True if a node that was still starting has dropped a step, and has not answered it."""
        is_silent = call.result is None and not is_answer(driver, case.steps[-1], None)
        if not case.is_of_restart or not (is_silent or call.result is REFUSED):
            return False
        before = self._paths.named(case.states[-1])
        judge = AtomicityJudge(self.instance, case.steps[-1], case.messages, before)
        started = self._paths.ends(case.states[-1], case.steps[:1])
        return any(not judge.differences(one, shown) for one in started)

    def _nearest(
        self, case: OverlapCase, shown: Named, then: Sequence[Label]
    ) -> tuple[ClosestOrder, State]:
        """The order of the steps whose last state is most like the code's, and that state."""
        found = []
        for order in orders(self._paths.lanes(case)):
            taken = self._paths.taken(case.states[-1], (*(one.label for one in order), *then))
            last = taken[-1][1] if taken else case.states[-1]
            differences = state_differences(self._paths.named(last), shown)
            found.append((ClosestOrder(tuple(one for one, _ in taken), differences), last))
        return min(found, key=lambda one: len(one[0].differences))

    def _diverge(
        self,
        case: OverlapCase,
        driver: SessionDriver,
        calls: list[ObservedCall],
        shown: Named,
        then: Sequence[ObservedCall] = (),
    ) -> None:
        for one in (*calls, *then):
            if one.label is not None and one.error is not None:
                lanes = (at for at, lane in enumerate(case.lanes) if one.label in lane)
                name = next(map(partial(lane_name, case.lanes), lanes), one.label.action)
                return driver.loop.raised(name, one.error, handled=True)
        nearest, _ = self._nearest(case, shown, case.then if then else ())
        answers, later = list(told(calls, self._oracle)), list(told(then, self._oracle))
        steps = " and ".join(step_text(label) + result for label, result in answers)
        fields = fields_of(nearest.differences)
        is_told = any(text for _, text in (*answers, *later))
        what = "answers" if is_told else "state"
        what = f"value of `{fields_of(nearest.differences, '` and `')}`" if fields else what
        what += f" after {', '.join(step_text(a) + b for a, b in later)}" if later else ""
        reason = f"{steps} ran, and the spec does not give the code's {what}"
        if case.lanes[1:]:
            reason = f"{steps} overlap, and no order of these steps gives the code's {what}"
        ending = AbortReason(AbortKind.RAISED, reason, f"unexplained {fields}", data=nearest)
        return driver.loop.scheduler.end(ending)

    async def _free_processes(
        self, case: OverlapCase, driver: SessionDriver
    ) -> list[asyncio.Task[Any]]:
        """Let processes run, and read the state whenever all of them sleep or wait."""
        loop, tasks, seen = driver.loop, list[asyncio.Task[Any]](), list[Named]()
        for (label,) in case.lanes:
            move = move_of(self.instance.processes, label)
            assert move is not None
            work = partial(driver.process, move.process.name, move.arguments)
            tasks.append(begun(driver, process_name(move), work))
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
        follows = self._oracle.follows(seen, demanded) if seen else True
        if not follows:
            state = ", ".join(f"{name}={show(value)}" for name, value in seen[-1].items())
            how = {"ended": "end with", "stuck": "wait for ever with", "": "come to"}[end]
            text = f"the processes {how} {state}, and no run of the spec does"
            text += driver.pending() if end == "stuck" else ""
            kind = AbortKind.RAISED if follows is False else AbortKind.OUT_OF_TIME
            text += "" if follows is False else ", as far as it was searched"
            nearest = ClosestOrder(case.steps)
            loop.scheduler.end(AbortReason(kind, text, f"unexplained {end}", data=nearest))
        return tasks


def _close(calls: list[ObservedCall], unanswered: list[ObservedCall], clock: Iterator[int]) -> None:
    """Give each call the stretch of the history in which it may have taken effect."""
    blocked = [one for one in calls if not one.ended]
    for one in (*unanswered, *blocked):
        one.ended = next(clock)
    # A refusal may stem from the half of another step, such as a message that it has taken.
    refused = [one for one in calls if one.result is REFUSED and one not in blocked]
    beside = [
        a
        for a in refused
        if any(a is not b and a.began < b.ended and b.began < a.ended for b in calls)
    ]
    for at, one in enumerate(beside):
        one.began, one.ended = at, next(clock)
    for one in blocked:  # the spec must forbid it in the end
        one.began, one.ended = next(clock), next(clock)
