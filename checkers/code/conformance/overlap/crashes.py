"""Crashes a node at each await of its steps, or cancels a request there."""

from __future__ import annotations

import asyncio
import errno
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import NamedTuple

from .....harness.adapter import CancellableAdapter, NondeterministicStep, StepRefused
from .....harness.event_loop.frames import innermost_line
from .....harness.event_loop.schedule import CANCEL, CRASH, ScheduleDecision
from .....harness.event_loop.scheduler import AbortKind, AbortReason
from .....harness.event_loop.sessions import SessionDriver, StepBlocked
from .....harness.lockstep.session_run import BY_ENVIRONMENT
from .....harness.user_errors import error_line, raised_by_code
from .....language.ir.nodes import Kind
from .....language.values.core import State
from .....support.limits import NO_DEADLINE, Deadline
from .....support.omissions import Omission, OmissionKind
from .....traces.differences import FieldDiff, state_differences
from .....traces.formatting import step_text
from .....traces.partial_states import Named
from .....traces.trace import Trace
from ...interleaving import Interleaving
from ..graph import SpecGraph
from ..result import CrashCoverage, DivergenceGroup
from .atomicity import AtomicityJudge, HarmSearch
from .cases import OverlapCase, OverlappingStep
from .probing import StepProbe, StepProber
from .runner import CaseRunner, ClosestOrder, LoneStep, fields_of, until
from .sampling import OverlapSampler

CRASHES = 1200
"""The default number of crashes, roughly: a step is chosen for each three."""
_MARGIN = 1e-4  # virtual seconds


class _FaultRun(NamedTuple):
    """A fault at one moment, with the `callees` of that. `ending` is None if all is well."""

    moment: int
    callees: frozenset[str]
    ending: AbortKind | None
    text: str
    half: State | None


@dataclass
class CrashTester(CaseRunner):
    """Strikes steps with crashes and, if the adapter is `cancellable`, with cancellations."""

    _probe: StepProbe = field(default_factory=StepProbe)

    def searched(
        self,
        spec: SpecGraph,
        most: int,
        seconds: float,
        *,
        seed: int = 0,
        workers: int = 1,
        progress: Callable[[str], None] = lambda _: None,
    ) -> tuple[CrashCoverage, DivergenceGroup | None]:
        """Try about `most` faults of each kind, in a sample of the steps of a graph."""
        sampler, steps = OverlapSampler(spec, seed), -(-most // 3)
        cancels = isinstance(self.adapter, CancellableAdapter) and self.adapter.cancellable
        cases = [*sampler.crashes(steps), *(sampler.cancellations(steps) if cancels else ())]
        progress(f"{len(cases):,} steps")
        found = self._each(self._struck, cases, workers, Deadline(seconds))
        runs = list(_of_the_node(cases, found))
        harmless = self._harmless(runs)
        failed = [
            case
            for case, run in runs
            if run.ending not in (None, *_UNJUDGED)
            if run.half is None or case.steps[0].action not in harmless
        ]
        judged = Counter(case.fault for case, run in runs if run.ending not in _UNJUDGED)
        omissions = [*_omissions(cases[: len(found)], runs)]
        omissions += OmissionKind.HALF_STEP.each(harmless)
        if len(found) < len(cases):
            late = f"faults within {len(cases) - len(found):,} more steps, for lack of time"
            omissions.append(OmissionKind.STOPPED.of(late))
        group = None
        if failed:
            case = min(failed, key=lambda one: (len(one.labels), not one.moment))
            self._probe = self._each(self._probed, [case], 1, NO_DEADLINE)[0] or StepProbe()
            group = self._group(self._shown_again(case))
            text = f"a {case.fault} within {step_text(case.steps[0])} failed, but not a second time"
            omissions += [] if group else [OmissionKind.UNREPEATED_FAILURE.of(text)]
        return CrashCoverage(judged[CRASH], judged[CANCEL], tuple(omissions)), group

    def _harmless(self, runs: Sequence[tuple[OverlapCase, _FaultRun]]) -> list[str]:
        """The actions whose half steps, which a retry completes, lead to no violation."""
        halves: dict[str, list[State]] = {}
        for case, run in runs:
            if run.half is not None:
                halves.setdefault(case.steps[0].action, []).append(run.half)
        search = HarmSearch(self.instance) if halves else None
        return [name for name, some in halves.items() if search and not search.finds_harm(some)]

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """A harmless half step is no failure here either."""
        found, group = super().repeated(trace)
        half = found.ending.data.half if found.ending and found.ending.data else None
        if half is None or HarmSearch(self.instance).finds_harm([half]):
            return found, group
        doubt = OmissionKind.HALF_STEP.of(self.cases[0].steps[0].action)
        return Interleaving(schedules=1, different=1, omissions=(doubt,)), None

    def prepare(self, trace: Trace) -> None:
        """Also learn whose the variables are and where faults may strike, in the present code."""
        super().prepare(trace)
        self._probe = self._each(self._probed, self.cases, 1, NO_DEADLINE)[0] or StepProbe()
        (case,) = self.cases
        later = (one.number for one in self._probe.moments if one.number >= case.moment > 0)
        self.cases = [replace(case, moment=next(later, 0))]

    def _reason(self, case: OverlapCase, ending: AbortReason) -> str:
        fault = step_text(case.then[0]) if case.fault == CRASH else "a cancellation"
        within = f", after {fault} within {step_text(case.steps[0])}"
        return ending.text + within * (ending.data is None)

    # -- in the workers ----------------------------------------------------------------------------

    def _probed(self, case: OverlapCase) -> StepProbe | None:
        step, *then = self._paths.lane(case.states[-1], (*case.steps, *case.then))
        return self._ran(case, lambda driver: StepProber(driver, step).for_fault(case, then))[0]

    def _struck(self, case: OverlapCase) -> tuple[frozenset[str], list[_FaultRun]]:
        """The classes of the node's objects, and a run for each moment of a case."""
        if (probe := self._probed(case)) is None:
            return frozenset(), []
        self._probe, runs = probe, []
        moments = [(one.number, one.callees) for one in probe.moments if not one.is_repeat]
        moments += [(0, frozenset())] if case.fault == CRASH and not case.is_of_restart else []
        for number, callees in moments:
            _, ending = self._ran(case, partial(self._test, replace(case, moment=number)))
            kind, text = (ending.kind, ending.text) if ending else (None, "")
            half = ending.data.half if ending and ending.data else None
            runs.append(_FaultRun(number, callees, kind, text, half))
        return probe.classes, runs

    async def _test(self, case: OverlapCase, driver: SessionDriver) -> None:
        scheduler = driver.loop.scheduler
        step, *then = self._paths.lane(case.states[-1], (*case.steps, *case.then))
        scheduler.fault_free = False
        strike = _Strike(driver, step, case)
        await strike.run()
        while case.fault == CANCEL and await driver.next_timer(self._probe.ends + _MARGIN):
            pass  # Work that is shielded from the cancellation takes its usual time.
        if case.is_of_restart:
            for crash in then[:-1]:
                with suppress(NondeterministicStep):  # to the adapter, it may still be down
                    await self._next(driver, crash)
            then = [step]
        for one in then if case.fault == CRASH else ():
            await self._next(driver, one)
        scheduler.fault_free = True
        judge = partial(self._differences, case, strike)
        try:
            await driver.shown()
        except Exception as error:  # noqa: BLE001 - whatever the adapter raises
            text = f"{strike.text}, and then the adapter can show no state: {error_line(error)}"
            return _diverge(driver, case, text, ())
        agrees, shown = await until(driver, lambda shown: not judge(shown))
        if not agrees:
            found, half = judge(shown), None if strike.is_over else self._half(case, shown)
            return _diverge(driver, case, strike.unexplained(fields_of(found)), found, half)
        if case.fault == CANCEL and then and then[0].label.kind is Kind.CRASH:
            for one in then:
                await self._next(driver, one)
            kept = {name: shown[name] for name in self._durable(case) if name in shown}
            agrees, shown = await until(driver, lambda shown: not state_differences(kept, shown))
            if not agrees:
                found = state_differences(kept, shown)
                text = (
                    f"{strike.text}, and then {step_text(case.then[0])} changes {fields_of(found)}"
                )
                _diverge(driver, case, text, found)
        elif case.fault == CANCEL and then:
            try:
                await driver.step(*then[0], expected=then[0].before)
            except StepBlocked as blocked:
                text = f"{strike.text}, and then {step_text(then[0].label)} is blocked: {blocked}"
                _diverge(driver, case, text, ())
            except StepRefused:
                pass
        return None

    def _durable(self, case: OverlapCase) -> list[str]:
        """The variables that a step changes, and the recovery neither after it nor without it."""
        step, *then = self._paths.lane(case.states[-1], (*case.steps, *case.then))
        recoveries = *then, *self._paths.lane(case.states[-1], case.then)
        return sorted(step.changes.difference(*(one.changes for one in recoveries)))

    def _half(self, case: OverlapCase, shown: Named) -> State | None:
        """The code's state if it has a part of the step, and a retry in the spec completes that."""
        if case.fault != CRASH or case.is_of_restart or not self.instance.compiled:
            return None
        ends, start = self._paths.ends, case.states[-1]
        undone = ends(start, case.then)[0]
        judge = AtomicityJudge(self.instance, case.steps[0], case.messages)
        seen = {name: one for name, one in shown.items() if name not in self._probe.given}
        if (half := judge.half(undone, seen)) is None:
            return None
        retried = ends(state := tuple(half.values()), case.steps)
        return state if retried and retried == ends(tuple(undone.values()), case.steps) else None

    async def _next(self, driver: SessionDriver, step: OverlappingStep) -> None:
        """Take a step of the recovery. If the adapter cannot, the run says nothing."""
        try:
            await driver.step(*step, expected=step.before)
        except Exception as error:
            if raised_by_code(error, self.adapter) and not _is_held(error):
                raise
            raise NondeterministicStep(f"{step.label.action}: {error_line(error)}") from None

    def _differences(
        self, case: OverlapCase, strike: _Strike, shown: Named
    ) -> tuple[FieldDiff, ...]:
        """The differences from the nearest state that the spec allows after the fault."""
        judge = AtomicityJudge(self.instance, case.steps[0], case.messages)
        if case.is_of_restart:  # What a crash or a restart changes may have changed twice.
            (restart,) = self._paths.lane(case.states[-1], case.steps)
            way = self._paths.steps(case.states, case.labels)
            steps = restart, *(one for one in way if one.label.action == case.then[0].action)
            changed = {name for one in steps for name in one.changes}
            return judge.differences(restart.after, shown, changed)
        recovery, probe = case.then if case.fault == CRASH else (), self._probe
        done = self._paths.ends(case.states[-1], (*case.steps, *recovery))
        undone = self._paths.ends(case.states[-1], recovery)
        if strike.is_after:
            return min((state_differences(one, shown) for one in done), key=len)
        found = []
        for one in done:
            free = {*probe.answers, *judge.unrecorded(one, undone[0], shown)}
            found.append(judge.differences(one, shown, free))
        if not strike.is_answered:
            found += [judge.differences(one, shown, probe.given) for one in undone]
        if all(found) and not strike.is_answered:
            # The spec may have a step of its own for that half, such as a job that runs in vain.
            start = case.states[-1]
            labels = (one for one in self._paths.labels(start) if one.kind not in BY_ENVIRONMENT)
            ends = (end for one in labels for end in self._paths.ends(start, (one, *recovery)))
            if any(not judge.differences(one, shown, probe.given) for one in ends):
                return ()
        return min(found, key=len)


class _Strike:
    """A step with a fault at the moment of its case. If that never comes, a crash follows it."""

    def __init__(self, driver: SessionDriver, step: OverlappingStep, case: OverlapCase) -> None:
        self._driver, self._case = driver, case
        self._lone = LoneStep(driver, step, self._at)
        self._struck = driver.loop.create_future()
        self.is_after = self.is_answered = False
        self.text = ""

    @property
    def is_over(self) -> bool:
        """True if the step had ended or answered when the fault came."""
        return self.is_after or self.is_answered

    async def run(self) -> None:
        """Take the step up to the fault. What is cancelled runs to its end."""
        running = self._driver.spawn(self._lone.run(), "the step")
        await asyncio.wait([running, self._struck], return_when=asyncio.FIRST_COMPLETED)
        if not self._struck.done():
            running.result()
            self.is_after = True
            self._at(self._case.moment)
        running.cancel()
        if self._case.fault == CANCEL and self._lone.task is not None:
            await self._driver.finished([self._lone.task])
            await self._driver.settle()
        await self._driver.loop.idle()

    def _at(self, moment: int) -> None:
        case, lone = self._case, self._lone
        if moment != case.moment:
            return
        lone.moments.end()
        stack, step = max(lone.moments.stacks(), key=len, default=[]), step_text(case.steps[0])
        self.is_answered, lines = lone.is_answered, [stack[: at + 1] for at in range(len(stack))]
        places = list(dict.fromkeys(map(innermost_line, lines)))
        place = f" ({' > '.join(places[1:] or places)})" if places else ""
        when = "after" if self.is_after else "after the answer to" if lone.is_answered else "within"
        fault = step_text(case.then[0]) if case.fault == CRASH else "a cancellation"
        self.text = f"{fault} comes {when} {step}{place}"
        self._driver.loop.scheduler.take(
            ScheduleDecision(f"moment {moment}", case.fault), self.text
        )
        if case.fault == CRASH:
            lone.moments.kill()
        elif lone.task is not None:
            lone.task.cancel()
        self._struck.set_result(None)

    def unexplained(self, fields: str) -> str:
        """The words for a state that the spec does not have."""
        if self._case.is_of_restart:
            return f"{self.text}, and the next restart finds something lost ({fields})"
        if self.is_over:
            return f"{self.text}, and the step is lost in part or whole ({fields})"
        return f"{self.text}, and leaves neither the whole step nor none of it ({fields})"


def _is_held(error: Exception) -> bool:
    """True for the error of a lock or a port that the system would have taken from the dead."""
    is_taken = isinstance(error, OSError) and error.errno in (errno.EADDRINUSE, errno.EAGAIN)
    return is_taken or "database is locked" in str(error)


def _diverge(
    driver: SessionDriver,
    case: OverlapCase,
    text: str,
    found: tuple[FieldDiff, ...],
    half: State | None = None,
) -> None:
    order = ClosestOrder((*case.steps, *(case.then if case.fault == CRASH else ())), found, half)
    driver.loop.scheduler.end(AbortReason(AbortKind.RAISED, text, "not atomic", data=order))


_UNJUDGED = AbortKind.ESCAPED, AbortKind.OUT_OF_TIME, AbortKind.STUCK, AbortKind.ENDLESS


def _of_the_node(
    cases: Sequence[OverlapCase], found: Sequence[tuple[frozenset[str], list[_FaultRun]]]
) -> Iterator[tuple[OverlapCase, _FaultRun]]:
    """The runs, without those in which the node waited in the code of another that can crash."""
    crashes = [(case, *one) for case, one in zip(cases, found, strict=False)]
    classes: dict[str, set[str]] = {}
    for case, own, _ in crashes:
        if case.fault == CRASH:
            classes.setdefault(case.then[0].action, set()).update(own)
    every = set().union(*classes.values())
    for case, _, runs in crashes:
        others = every - classes[case.then[0].action] if case.fault == CRASH else set()
        yield from ((replace(case, moment=x.moment), x) for x in runs if not x.callees & others)


def _omissions(
    cases: Sequence[OverlapCase], runs: Sequence[tuple[OverlapCase, _FaultRun]]
) -> Iterator[Omission]:
    unjudged = {case.steps[0].action: run.text for case, run in runs if run.ending in _UNJUDGED}
    yield from (OmissionKind.UNJUDGED_FAULT.of(*one) for one in unjudged.items())
    hit = {case.steps[0].action for case, _ in runs if case.fault == CRASH}
    own = (
        one.steps[0].action for one in cases if one.is_of_crashing_node and not one.is_of_restart
    )
    for action in dict.fromkeys(one for one in own if hit and one not in hit):
        yield OmissionKind.UNJUDGED_FAULT.of(
            action, "none of its code was recognised as the node's"
        )
    struck = {case.then[0].action for case, _ in runs if case.fault == CRASH}
    tried = dict.fromkeys(one.then[0].action for one in cases if one.fault == CRASH)
    yield from OmissionKind.UNPLACED_CRASH.each(one for one in tried if one not in struck)
