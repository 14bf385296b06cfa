"""One run with a fault at a moment of a step: what follows the fault, and how that is judged."""

from __future__ import annotations

import asyncio
import errno
import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property, partial

from .....harness.adapter import AnyAdapter, NondeterministicStep, StepRefused
from .....harness.event_loop.frames import innermost_line
from .....harness.event_loop.schedule import CANCEL, ScheduleDecision
from .....harness.event_loop.scheduler import AbortKind, AbortReason
from .....harness.event_loop.sessions import SessionDriver, StepBlocked
from .....harness.lockstep.coverage import hidden_parts
from .....harness.lockstep.session_run import BY_ENVIRONMENT
from .....harness.lockstep.torn_steps import may_replace
from .....harness.user_errors import error_line, raised_by_code
from .....language.instance import Instance
from .....language.ir.nodes import Kind
from .....language.values.core import State, Value
from .....language.values.labels import Label
from .....traces.differences import FieldDiff, state_differences
from .....traces.formatting import step_text
from .....traces.partial_states import IGNORE, Named
from .atomicity import AtomicityJudge
from .cases import LabelFollower, OverlapCase, OverlappingStep
from .judging import ObservedCall, SpecOracle
from .probing import StepProbe, projected
from .runner import ClosestOrder, LoneStep, fields_of, is_answer, lane_name, until

_MARGIN = 1e-4  # virtual seconds
_HALF_DONE = "and leaves the step half done"
_LOST = "and some or all of the step is lost"
Differences = tuple[FieldDiff, ...]


@dataclass(frozen=True)
class TrialSubjects:
    """The code and the spec of all trials."""

    adapter: AnyAdapter
    instance: Instance
    paths: LabelFollower

    @cached_property
    def oracle(self) -> SpecOracle:
        """The spec with the results of its steps."""
        return SpecOracle(self.instance)


@dataclass
class FaultTrial(ABC):
    """A step with a fault at the moment of its case. If that never comes, the fault follows it.

    The session has come to the state of the case. A trial that fails ends the run.
    """

    subjects: TrialSubjects
    case: OverlapCase
    probe: StepProbe
    driver: SessionDriver

    def __post_init__(self) -> None:
        self._paths, self._start = self.subjects.paths, self.case.states[-1]
        self._step, *self._then = self._lane(self.case.steps[0], *self.case.then)
        label, before, _ = self._step
        self._judge = AtomicityJudge(self.subjects.instance, label, self.case.messages, before)
        self._struck = self.driver.loop.create_future()
        self._is_after = self._is_answered = self._has_lost = False
        self.is_void = False
        """True if the fault is none that a real system could have, so no failure counts."""
        self.excused: tuple[str, ...] = ()
        """The variables that must be left out for the run to pass, although the code sets them."""
        self._order, self._text = (*self.case.steps, *self.case.recovery), ""

    @cached_property
    def _lone(self) -> LoneStep:
        """The step. All tasks that begin after it has been made are taken to be its own."""
        return LoneStep(self.driver, self._step, self._at)

    @staticmethod
    def kind_of(case: OverlapCase) -> type[FaultTrial]:
        """The trial for a case."""
        if case.fault == CANCEL:
            return Cancellation
        if case.lanes[1:]:
            return CrashInOverlap
        return CrashInRestart if case.is_of_restart else CrashInStep

    async def run(self) -> None:
        """Take the step up to the fault, then what follows that, and judge the state."""
        scheduler = self.driver.loop.scheduler
        scheduler.fault_free = False
        await self._until_struck()
        await self._follow()
        scheduler.fault_free = True
        if (shown := await self._agreeing(self._differences, self._complaint())) is not None:
            await self._go_on(shown)

    @property
    def is_judged(self) -> bool:
        """True if the run has come to a state that could have been wrong."""
        return True

    @abstractmethod
    def _strike(self) -> None:
        """Let the fault happen, while no task runs."""

    @abstractmethod
    async def _follow(self) -> None:
        """Take what comes between the fault and the look at the state."""

    @abstractmethod
    def _differences(self, shown: Named) -> Differences:
        """The differences from the nearest state that the spec allows after the fault."""

    async def _go_on(self, shown: Named) -> None:  # noqa: B027 - most trials end here
        """Test more, from a state that the spec allows."""

    def _complaint(self) -> str:
        """The words for a state that the spec does not allow."""
        return _LOST if self._is_after or self._is_answered else _HALF_DONE

    def _half(self, shown: Named) -> State | None:
        """The code's state if it has a part of the step, and a retry in the spec completes that."""
        return None

    def _lane(self, *labels: Label) -> list[OverlappingStep]:
        return self._paths.lane(self._start, labels)

    def _ends(self, *labels: Label) -> list[Named]:
        return self._paths.ends(self._start, labels)

    async def _until_struck(self) -> None:
        if self.driver.files is not None:
            strike = partial(self._at, self.case.moment)
            self.driver.files.die_at(self.case.moment, strike, self._look)
        running = self.driver.spawn(self._lone.run(), "the step")
        await asyncio.wait([running, self._struck], return_when=asyncio.FIRST_COMPLETED)
        if not self._struck.done():
            running.result()
            self._is_after = True
            self._at(self.case.moment)
        running.cancel()
        if self.driver.files is not None and self.driver.files.has_survived:
            raise NondeterministicStep("the code catches BaseException, and goes on after a crash")

    def _look(self) -> Named:
        """The state in the middle of a turn. The lines of `project` stay out of the timeline."""
        scheduler = self.driver.loop.scheduler
        scheduler.fault_free = True
        shown = projected(self.driver.session)
        scheduler.fault_free = False
        return shown

    def _at(self, moment: int) -> None:
        if moment == self.case.moment:
            self._lone.moments.end()
            self._is_answered = self._lone.is_answered
            self._text = f"{self.case.fault_text} comes {self._when()}"
            self._strike()
            self._struck.set_result(None)

    def _when(self) -> str:
        stack = max(self._lone.moments.stacks(), key=len, default=[])
        places = list(dict.fromkeys(innermost_line(stack[: at + 1]) for at in range(len(stack))))
        calls = ", called from ".join(reversed(places[1:] or places))
        place = f" (at {calls})" if places else ""
        if self.driver.files is not None and self.driver.files.struck_at:
            place = f", {self.driver.files.struck_at}"
        when = "after the answer to" if self._is_answered else "in the middle of"
        return f"{'after' if self._is_after else when} {step_text(self._step.label)}{place}"

    def _note_fault(self) -> None:
        decision = ScheduleDecision(f"moment {self.case.moment}", self.case.fault)
        self.driver.loop.scheduler.take(decision, self._text)

    async def _take(self, steps: Sequence[OverlappingStep]) -> None:
        """Take the steps of a recovery. If the adapter cannot, the run says nothing.

        No code runs in a real crash, so none is to blame if the adapter's way to stop it raises.
        """
        await self.driver.loop.idle()
        if self.driver.files is not None and not self._has_lost:  # now that its jobs have ended
            taken, self._has_lost = self.driver.loop.scheduler.taken, True
            known = len(taken)
            self._text += self.driver.files.lose(self.probe.files, self.case.loss)
            self._text += "".join(f" ({text})" for _, text in taken[known:])
            if self.driver.files.has_kept_transaction:
                raise NondeterministicStep("an open transaction may be a peer's or a thread's")
        for step in steps:
            try:
                await self.driver.step(*step, expected=step.before)
            except Exception as error:
                is_stop = step.label.kind is Kind.CRASH and len(self.case.then) > 1
                if raised_by_code(error, self.subjects.adapter) and not (
                    is_stop or _is_held(error)
                ):
                    raise
                raise NondeterministicStep(f"{step.label.action}: {error_line(error)}") from None

    async def _survive_a_crash(self, shown: Named) -> None:
        """Crash and restart the node. What the step has left in durable variables must stay."""
        await self._take(self._then)
        recoveries = *self._then, *self._lane(*self.case.then)
        durable = self._step.changes.difference(*(one.changes for one in recoveries))
        kept = {name: shown[name] for name in sorted(durable) if name in shown}
        complaint = f"and then {step_text(self.case.then[0])} changes the state"
        await self._agreeing(partial(state_differences, kept), complaint)

    async def _agreeing(
        self, differences: Callable[[Named], Differences], complaint: str
    ) -> Named | None:
        """The state, once it has no differences. If they stay, end the run and return None."""
        try:
            await self.driver.shown()
        except Exception as error:  # noqa: BLE001 - whatever the adapter raises
            self._diverge(f"and then the adapter can show no state: {error_line(error)}")
            return None
        agrees, shown = await until(self.driver, lambda shown: not differences(shown))
        if agrees:
            return shown
        found = differences(shown)
        text = f"the value of `{fields_of(found, '` and `')}` is wrong"
        if complaint in (_HALF_DONE, _LOST):
            text = self._halves(shown, found) or text
        self._diverge(f"{complaint}: {text}", found, self._half(shown))
        return None

    def _halves(self, shown: Named, wrong: Differences) -> str:
        """The words for a change of the step that the code has made, and for one that it lacks."""
        own, recovery = self._step.changes - self.probe.given, self.case.recovery
        done, undone = (
            {name: one for end in self._ends(*way) for name, one in end.items() if name in own}
            for way in ((self._step.label, *recovery), recovery)
        )
        late = [_value_text(x, "still") for x in state_differences(done, undone) if x in wrong]
        early = [_value_text(x, "already") for x in state_differences(undone, shown) if x.right]
        return ", but ".join([*early[:1], late[0]]) if late else ""

    def _diverge(self, text: str, found: Differences = (), half: State | None = None) -> None:
        lasting = self._step.changes.difference(*(one.changes for one in self._then))
        lasting |= {*self.case.messages, *(re.split(r"[\[.]", one.field)[0] for one in found)}
        if late := self.driver.files and lasting & self.driver.files.unwinding_changed:
            raise NondeterministicStep(f"a `finally` or `except` block has changed `{min(late)}`")
        order = ClosestOrder(self._order, found, half)
        ending = AbortReason(AbortKind.RAISED, f"{self._text}, {text}", "not atomic", data=order)
        self.driver.loop.scheduler.end(ending)

    def _from_whole_or_nothing(self, shown: Named) -> Differences:
        """The differences from the step and the recovery, or without an answer from the latter."""
        judge, probe, recovery = self._judge, self.probe, self.case.recovery
        done, undone = self._ends(self._step.label, *recovery), self._ends(*recovery)
        if self._is_after:
            return min((state_differences(one, shown) for one in done), key=len)
        ends = [(one, {*probe.answers, *judge.unrecorded(one, undone[0], shown)}) for one in done]
        ends += [] if self._is_answered else [(one, {*probe.given}) for one in undone]

        def nearest(exact: Collection[str]) -> Differences:
            found = min((judge.differences(one, shown, free, exact) for one, free in ends), key=len)
            others = self._other_ends if found and not self._is_answered else ()
            fits = any(not judge.differences(one, shown, probe.given, exact) for one in others)
            return () if fits else found

        unsure = undone[0].keys() - probe.recorded - judge.networks()
        if not nearest(unsure):
            return ()
        if found := nearest(()):
            return found
        excused = {*unsure}
        for name in sorted(unsure):
            if not nearest((unsure - excused) | {name}):
                excused.remove(name)
        self.excused = tuple(sorted(excused))
        return ()

    @cached_property
    def _other_ends(self) -> list[Named]:
        """The spec may have a step of its own for a half, such as a job that runs in vain."""
        labels = (x for x in self._paths.labels(self._start) if x.kind not in BY_ENVIRONMENT)
        others = (one for one in labels if may_replace(one, self._step.label))
        return [end for one in others for end in self._ends(one, *self.case.recovery)]


class CrashInStep(FaultTrial):
    """After the recovery, the step has happened wholly or not at all.

    That must also be true of what the adapter hides. So the step is taken again, as by a client
    that has had no answer, and the node crashes once more.
    """

    def _strike(self) -> None:
        self._note_fault()
        self._lone.moments.kill()

    async def _follow(self) -> None:
        await self._take(self._then)

    def _differences(self, shown: Named) -> Differences:
        return self._from_whole_or_nothing(shown)

    async def _go_on(self, shown: Named) -> None:
        label, ways = self._step.label, (self.case.then, self._order)
        possible = (one for one in ways if self._ends(*one, label) and not self._is_after)
        way = next((one for one in possible if not self._from_way(one, shown)), None)
        if way is None:
            return
        is_known = self._is_predictable(way, shown)
        self._order, self._text = (*way, label), f"{self._text}, the step is taken again"
        self._is_answered = True
        try:
            await self.driver.step(*self._lane(*self._order)[-1])
        except StepBlocked as blocked:
            self._diverge(f"and it is blocked: {blocked}")
        except Exception as error:  # The adapter may not expect the step twice.
            if raised_by_code(error, self.subjects.adapter) and not isinstance(error, StepRefused):
                raise
        else:
            differences = partial(self._from_way, self._order) if is_known else lambda _: ()
            now = await self._agreeing(differences, "and the state is not the spec's")
            if now is not None and way == self.case.then:  # The step has happened just once.
                await self._survive_a_crash(now)

    def _is_predictable(self, way: Sequence[Label], shown: Named) -> bool:
        """True unless a retry depends on a variable that the crash may have left ahead or behind.

        Such are the adapter's own counts, and what it hides: the next value to write, for instance.
        """
        hidden = {name for name in self._step.changes if _hides(shown, name)}
        unsure = hidden | self.probe.given | self.probe.answers
        if not unsure or not self.subjects.instance.compiled:
            return not unsure

        def retried(other: Named) -> list[list[Value]]:
            start = tuple(other[n] if n in unsure else x for n, x in self._ends(*way)[0].items())
            ends = self._paths.ends(start, [self._step.label])
            return [[value for name, value in one.items() if name not in unsure] for one in ends]

        return retried(self._step.before) == retried(self._step.after)

    def _from_way(self, way: Sequence[Label], shown: Named) -> Differences:
        """The differences from the end of some steps, but for the adapter's own counts."""
        free = self.probe.given | self.probe.answers
        ends = ({n: value for n, value in one.items() if n not in free} for one in self._ends(*way))
        return min((state_differences(one, shown) for one in ends), key=len)

    def _half(self, shown: Named) -> State | None:
        if self._is_after or self._is_answered or not self.subjects.instance.compiled:
            return None
        undone = self._ends(*self.case.then)[0]
        seen = {name: one for name, one in shown.items() if name not in self.probe.given}
        if (half := self._judge.half(undone, seen)) is None:
            return None
        ends, steps = self._paths.ends, self.case.steps
        retried = ends(state := tuple(half.values()), steps)
        return state if retried and retried == ends(tuple(undone.values()), steps) else None


class CrashInRestart(FaultTrial):
    """The next restart finds all that neither the crash nor the restart changes in the spec."""

    def _strike(self) -> None:
        self._note_fault()
        self._lone.moments.kill()

    async def _follow(self) -> None:
        with suppress(NondeterministicStep):  # to the adapter, it may still be down
            await self._take(self._then[:-1])
        await self._take([self._step])

    def _differences(self, shown: Named) -> Differences:
        way = self._paths.steps(self.case.states, self.case.labels)
        crashes = (one for one in way if one.label.action == self.case.then[0].action)
        changed = self._step.changes.union(*(one.changes for one in crashes))
        return self._judge.differences(self._step.after, shown, changed)

    def _complaint(self) -> str:
        return "and the next restart finds something lost"


class CrashInOverlap(FaultTrial):
    """The first step waits while a second runs. Nothing may rest on the first if it is then lost.

    The second step rests on the first if it sends, writes or answers what the spec has only after
    the first. It also does if it sends or answers, but leaves its own write to the first, as a
    duplicate may that finds the first one's change in memory.
    """

    _answer: ObservedCall | None = None

    async def run(self) -> None:
        """Nothing is tried if the adapter relies on a guard that only the first step makes true."""
        _, second = self._lane(*self.case.steps)
        if not self._ends(second.label):
            before = await self.driver.shown()
            try:
                await self.driver.step(*second, expected=second.before)
                is_ignored = not self.subjects.oracle.returns(second.label.action)
            except Exception as error:  # noqa: BLE001 - a step that is forbidden may raise anything
                is_ignored = isinstance(error, StepRefused)
            if not is_ignored or await self.driver.shown() != before:
                return
        await super().run()

    @property
    def is_judged(self) -> bool:
        """True if the second step has ended while the first was held."""
        return self._answer is not None and not self._is_after

    def _strike(self) -> None:
        self._lone.moments.hold()

    async def _follow(self) -> None:
        driver, (_, second, *then) = self.driver, self._lane(*self.case.steps, *self.case.then)
        await driver.loop.idle()
        call = driver.call("apply", second.label, dict(second.before), dict(second.after))
        task = driver.spawn(call, lane_name(self.case.lanes, 1))
        await driver.loop.idle(task)
        self.is_void = not task.done()  # an older task that works for it would survive the crash
        if task.done() and not task.cancelled() and task.exception() is None:
            self._answer = ObservedCall(second.label, 3, 4, task.result())
            self._text += f". Meanwhile {step_text(second.label)} has run"
        self._note_fault()
        self._lone.moments.kill()
        await self._take(then)

    def _differences(self, shown: Named) -> Differences:
        if not self.is_judged:
            return ()
        (first, second), then = self.case.steps, self.case.then
        both, undone = self._ends(first, second, *then), self._ends(*then)
        alone = [*self._ends(second, *then), *undone]
        free = {*self.probe.given, *self.probe.answers, *self.case.messages}
        # Only that counts which the first step writes, and a crash does not take away.
        lasting = {n for n, one in self._ends(first, *then)[0].items() if one != undone[0][n]}
        if not self._fits(undone, shown, lasting - free):
            return ()
        others = ({*shown} - self._step.changes) | {*self.case.messages}
        rests = any(
            self._fits(both, shown, {name}) and not self._fits(alone, shown, {name})
            for name in others - self.probe.given
        )
        if not (rests or self._is_answer_of_both() or self._leaves_write(shown, lasting - free)):
            return ()
        ends = *both, *self._ends(second, first, *then)
        return min((self._compared(one, shown, lasting - free) for one in ends), key=len)

    def _compared(self, end: Named, shown: Named, names: set[str]) -> Differences:
        return self._judge.differences({n: one for n, one in end.items() if n in names}, shown)

    def _fits(self, ends: Sequence[Named], shown: Named, names: set[str]) -> bool:
        return any(not self._compared(one, shown, names) for one in ends)

    def _leaves_write(self, shown: Named, names: set[str]) -> bool:
        """True if the second step has sent or answered, and its own change of `names` is lost."""
        second, then, messages = self.case.steps[1], self.case.then, {*self.case.messages}
        alone = self._ends(second, *then)
        if self._answer is None or not alone or self._fits(alone, shown, names):
            return False
        is_new = not self._fits(self._ends(*then), shown, messages)
        has_sent = is_new and self._fits(alone, shown, messages)
        return has_sent or is_answer(self.driver, second, self._answer.result)

    def _is_answer_of_both(self) -> bool:
        """True if the spec gives the second step's answer after the first, and not without it."""
        oracle, answer, (first, second) = self.subjects.oracle, self._answer, self.case.steps
        if answer is None or answer.result is IGNORE or not oracle.returns(second.action):
            return False
        way = self._paths.steps(self.case.states, self.case.labels)
        oracle.start_after(self._paths.named(self.case.states[0]), way)
        after_first = oracle.explains([ObservedCall(first, 1, 2, IGNORE), answer], strict=True)
        return after_first and not oracle.explains([answer], strict=True)

    def _complaint(self) -> str:
        return "and has relied on a change that the crash undoes"


class Cancellation(FaultTrial):
    """The request happens wholly or not at all, holds no lock, and outlasts a crash."""

    def _strike(self) -> None:
        self._note_fault()
        if self._lone.task is not None:
            self._lone.task.cancel()

    async def _follow(self) -> None:
        if self._lone.task is not None:
            await self.driver.finished([self._lone.task])
            await self.driver.settle()
        await self.driver.loop.idle()
        while await self.driver.next_timer(self.probe.ends + _MARGIN):
            pass  # Work that is shielded from the cancellation takes its usual time.

    def _differences(self, shown: Named) -> Differences:
        return self._from_whole_or_nothing(shown)

    async def _go_on(self, shown: Named) -> None:
        if self._then and self._then[0].label.kind is Kind.CRASH:
            await self._survive_a_crash(shown)
        elif self._then:
            await self._take_another(self._then[0])

    async def _take_another(self, step: OverlappingStep) -> None:
        try:
            await self.driver.step(*step, expected=step.before)
        except StepBlocked as blocked:
            self._diverge(f"and then {step_text(step.label)} is blocked: {blocked}")
        except StepRefused:
            pass


def _value_text(found: FieldDiff, adverb: str) -> str:
    """The code's side of a difference, as in "`count` is still 0"."""
    if not found.elements:
        return f"`{found.field}` is {adverb} {next(iter(found.right), 'absent')}"
    verb, elements = ("has", found.right) if found.right else ("lacks", found.left)
    return f"`{found.field}` {adverb} {verb} {elements[-1]}"


def _hides(shown: Named, name: str) -> bool:
    return shown.get(name, IGNORE) is IGNORE or any(hidden_parts(shown[name], name))


def _is_held(error: Exception) -> bool:
    """True for the error of a lock or a port that the system would have taken from the dead."""
    is_taken = isinstance(error, OSError) and error.errno in (errno.EADDRINUSE, errno.EAGAIN)
    return is_taken or "database is locked" in str(error)
