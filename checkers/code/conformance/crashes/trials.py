"""One run with a fault at a moment of a step: what follows the fault, and the history of it all."""

from __future__ import annotations

import asyncio
import errno
import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Protocol

from quorate.harness.adapter import NondeterministicStep, StepRefused
from quorate.harness.event_loop.frames import innermost_line
from quorate.harness.event_loop.resources import Moment, Point, PointKind
from quorate.harness.event_loop.schedule import CANCEL, ScheduleDecision
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason, Deadlocked
from quorate.harness.event_loop.sessions import StepBlocked
from quorate.harness.history import Answer, Call, CallerVariables, Fault, History, Reboot
from quorate.harness.lockstep.crash_points import CrashPoints
from quorate.harness.lockstep.sections import projected
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.servers.protocols import is_database_library
from quorate.harness.system.keys import on_key
from quorate.harness.user_errors import error_line, outcome_of, raised_by_code
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.formatting import show, step_text
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Outcome

from ...judge import Judgement
from ..plan.states import steered_actions
from ..probes.power_loss import InferredHost
from ..probes.probes import StepProbe
from ..runner.cases import OverlapCase, OverlappingStep
from ..runner.contention import facts_of
from ..runner.progress import makes_progress
from ..runner.scheduled import (
    ClosestOrder,
    LoneStep,
    TrialSubjects,
    fields_of,
    is_answer,
    lane_name,
    observed,
    until,
)
from ..runner.watching import CaseDriver
from .declared import DeclaredHosts

_WALK = 6  # steps after a crash between two commits
_MARGIN = 1e-4  # virtual seconds
_GIVES_UP = 0.5  # virtual seconds, after which an error is taken for the end of a wait
_WAITING = StepRefused, Deadlocked  # A look at the state may need a lock that the first step holds.
_CONNECTION_ERRORS = "OperationalError", "InterfaceError", "ConnectionError", "PendingRollbackError"
_SHOW_DOWNTIME = "let `project` show the state of a node that is down, without waiting"
_MEND_DOWNTIME = "make the step atomic, if anybody can read that state while the node is down"
Differences = tuple[FieldDiff, ...]


class Victim(Protocol):
    """The hosts that a crash strikes. They can lose their unsynced changes in so many `ways`."""

    ways: int
    doubts: list[Omission]
    has_unheard_reply: bool
    """True if a client may have died with the hosts, after a server had sent to it."""

    def crash(self, lone: LoneStep) -> None:
        """Stop the hosts in the middle of a step."""

    async def settle(self, lone: LoneStep, seconds: float) -> None:
        """Let others finish what the hosts have asked of them, for at most some time."""

    def lose(self, way: int) -> str:
        """Lose changes once the jobs have ended, and describe what was buffered.

        With the way 0, the schedule decides. Raises NondeterministicStep.
        """


@dataclass
class FaultTrial:
    """A step with a fault at the moment of its case. If that never comes, the fault follows it.

    The session has come to the state of the case. A trial that fails ends the run. One that
    `is_void` may have met no fault that a real system could have, so no failure counts.
    """

    subjects: TrialSubjects
    case: OverlapCase
    probe: StepProbe
    driver: CaseDriver
    is_void: bool = False
    doubts: list[Omission] = field(default_factory=list)

    def __post_init__(self) -> None:
        self._paths = self.subjects.paths
        self._start = self.case.states[-1]
        self._step, *self._then = self._lane(self.case.steps[0], *self.case.then)
        self._points: CrashPoints | None = self.driver.points
        self._history = self._paths.history(self.case)
        self._call = self._history.add(Call(self._step.label, self.probe.caller))
        self._began = self.driver.loop.scheduler.now
        self._struck = self.driver.loop.create_future()
        self._is_after = self._is_answered = self._has_lost = False
        self._order = *self.case.steps, *self.case.recovery
        self._text = ""
        self._point: Point | None = None
        self.victim: Victim = DeclaredHosts(self.driver, self.probe.hosts)
        if self.probe.inferred is not None:
            self.victim = InferredHost(self.driver, self.probe.inferred.files)

    @cached_property
    def _lone(self) -> LoneStep:
        """The step. All tasks that begin after it has been made are taken to be its own."""
        return LoneStep(self.driver, self._step, self._at)

    @staticmethod
    def kind_of(case: OverlapCase) -> type[FaultTrial]:
        """The trial for a case."""
        if case.fault == CANCEL:
            return Cancellation
        if case.is_forced:
            return ForcedCrash
        if case.second_key:
            return CrashBesideKey
        if case.lanes[1:]:
            return CrashInOverlap
        return CrashInRestart if case.is_of_restart else CrashInStep

    async def run(self) -> None:
        """Take the step up to the fault, then what follows that, and have the history judged."""
        scheduler = self.driver.loop.scheduler
        scheduler.fault_free = False
        await self._until_struck()
        await self._follow()
        scheduler.fault_free = True
        self.driver.monitor.unsure = lagging = self.probe.caller.before | self.probe.caller.after
        if not self.is_judged:
            await self._observe_excused()
        elif judgement := await self._observe():
            self._require_real_crash(set(), lagging)
            await self._go_on(judgement)

    @property
    def is_judged(self) -> bool:
        """True if a state that the spec does not explain is a failure."""
        return True

    @property
    def point_kind(self) -> PointKind | None:
        """The kind of the point at which the fault has come; None if the step was over."""
        if self._point is not None:
            return self._point.kind
        return PointKind.AWAIT if self.case.moment else None

    def _strike(self) -> None:
        """Let the fault happen, while no task runs."""
        self._note_fault()
        self.victim.crash(self._lone)

    async def _follow(self) -> None:
        """Take what comes between the fault and the look at the state."""
        await self._recover(self._then)

    async def _go_on(self, judgement: Judgement) -> None:
        """Test more, from a state that the spec allows."""

    def _complaint(self, shown: Named) -> str:
        """The words for a state that the spec does not allow; empty for a part of the step."""
        return ""

    def _lane(self, *labels: Label) -> list[OverlappingStep]:
        return self._paths.lane(self._start, labels)

    def _ends(self, *labels: Label) -> list[Named]:
        return self._paths.ends(self._start, labels)

    # -- the fault ---------------------------------------------------------------------------------

    async def _until_struck(self) -> None:
        if self._points is not None:
            self._points.die_at(self.case.moment, partial(self._at, self.case.moment), self._look)
        self._lone.moments.slows_jobs = self.case.has_slow_jobs
        running = self.driver.spawn(self._lone.run(), "the step")
        await asyncio.wait([running, self._struck], return_when=asyncio.FIRST_COMPLETED)
        if not self._struck.done():
            running.result()
            self._is_after = True
            self._at(self.case.moment)
        running.cancel()
        if self._points is not None and self._points.has_survived:
            raise NondeterministicStep("the code catches BaseException, and goes on after a crash")

    def _look(self) -> Named:
        """The state in the middle of a turn. The lines of `project` stay out of the timeline."""
        scheduler = self.driver.loop.scheduler
        was_fault_free = scheduler.fault_free
        scheduler.fault_free = True
        shown = projected(self.driver.session)
        scheduler.fault_free = was_fault_free
        return shown

    def _at(self, moment: Moment) -> None:
        if moment != self.case.moment:
            return
        self._lone.moments.end()
        if (stop := self._lone.moments.stop) is not None:
            self._point = stop.point
        elif self._points is not None:
            self._point = self._points.struck_at
        self._is_answered = self._lone.is_answered
        if self._is_answered or self._is_after:
            self._history.add(Answer(self._call))
        self._text = f"{self.case.fault_text} comes {self._when()}"
        self._strike()
        self._struck.set_result(None)

    def _when(self) -> str:
        stack = max(self._lone.moments.stacks(), key=len, default=[])
        places = list(dict.fromkeys(innermost_line(stack[: at + 1]) for at in range(len(stack))))
        calls = ", called from ".join(reversed(places[1:] or places))
        place = f" (at {calls})" if places else ""
        if self._point is not None:
            place = f", {self._point.text}"
        if self.case.has_slow_jobs:
            place += ", while a job of a thread pool is unfinished"
        when = "after the answer to" if self._is_answered else "in the middle of"
        return f"{'after' if self._is_after else when} {step_text(self._step.label)}{place}"

    def _note_fault(self, *others: int) -> None:
        """Record that the fault stops the step, unless that is over, and some other calls."""
        self._history.add(Fault(others if self._is_after else (self._call, *others)))
        decision = ScheduleDecision(f"moment {self.case.moment.number}", self.case.fault)
        self.driver.loop.scheduler.take(decision, self._text)

    # -- the recovery ------------------------------------------------------------------------------

    async def _recover(self, steps: Sequence[OverlappingStep]) -> None:
        """Take some steps of the recovery, and record them."""
        await self._take(steps)
        for step in steps:
            self._history.add_answered(step.label)

    async def _take(self, steps: Sequence[OverlappingStep]) -> None:
        """Take the steps of a recovery. If the adapter cannot, the run says nothing.

        No code runs in a real crash, so none is to blame if the adapter's way to stop it raises.
        """
        if self._points is not None and not self._has_lost:
            await self._settle()
        await self.driver.loop.idle()
        if self._points is not None and not self._has_lost:  # now that its jobs have ended
            self._lose(self._points)
        for step in steps:
            if step.label.kind is Kind.RESTART and self.driver.may_look:
                self._judge_downtime(step)
            try:
                await self.driver.step(*step, expected=step.before)
            except Exception as error:
                is_stop = step.label.kind is Kind.CRASH and len(self.case.then) > 1
                is_imitation = is_stop or self._is_held(error) or self._is_cut_off(error)
                if raised_by_code(error, self.subjects.adapter) and not is_imitation:
                    raise
                raise NondeterministicStep(f"{step.label.action}: {error_line(error)}") from None

    def _is_held(self, error: Exception) -> bool:
        """True for the error of a lock or a port that the system would have taken from the dead."""
        is_taken = isinstance(error, OSError) and error.errno in (errno.EADDRINUSE, errno.EAGAIN)
        return is_taken or any(x.is_lock_error(error) for x in self.driver.loop.hosts.resources)

    def _is_cut_off(self, error: Exception) -> bool:
        """True for the error of a connection that the adapter has kept although it has crashed."""
        kinds = (kind for kind in type(error).__mro__ if is_database_library(kind.__module__))
        trips = [entry.trip for entry in self.driver.loop.servers.log if entry.trip]
        is_servers = any(trip.request.has_failed for trip in trips[-2:])  # A rollback may follow.
        is_of_connection = any(kind.__name__ in _CONNECTION_ERRORS for kind in kinds)
        return self._points is not None and is_of_connection and not is_servers

    async def _settle(self) -> None:
        """Let the survivors go on for twice as long as the step took. Its answer may yet arrive."""
        was_waiting = self._lone.task is not None and not self._lone.task.done()
        await self.victim.settle(self._lone, 2 * (self.probe.ends - self._began) + _MARGIN)
        if was_waiting and self._lone.is_answered and not self._is_answered:
            self._is_answered = True
            self._history.add(Answer(self._call))
            self._text += ", when its answer is on its way"

    def _lose(self, points: CrashPoints) -> None:
        loop = self.driver.loop
        self._has_lost = True
        points.end()
        for resource in loop.hosts.resources:
            self.doubts += resource.doubts(power_loss=not points.keeps_power)
        known = len(loop.scheduler.taken)
        self._text += self.victim.lose(self.case.loss)
        self._text += "".join(f" ({text})" for _, text in loop.scheduler.taken[known:])
        self.doubts += self.victim.doubts

    async def _survive_a_crash(self) -> None:
        """Crash and restart the node. What the step has left in durable variables must stay."""
        await self._take(self._then)
        self._history.add(Reboot(self.case.then))
        await self._observe(f"and then {step_text(self.case.then[0])} changes the state")

    # -- the judgement -----------------------------------------------------------------------------

    async def _observe(self, complaint: str = "") -> Judgement | None:
        """Record the state once the spec explains it. If it never does, end the run."""
        try:
            await self.driver.shown()
        except Exception as error:  # noqa: BLE001 - whatever the adapter raises
            if self._is_held(error) or self._is_cut_off(error):
                raise NondeterministicStep(f"project: {error_line(error)}") from None
            self._diverge(f"and then the adapter can show no state: {error_line(error)}")
            return None
        judge = self.subjects.judge
        judgement, history = await observed(self.driver, judge, self._history, exact=False)
        shown = history.shown
        if judgement:
            self._history = history
            return judgement
        found = judgement.differences
        what = f"the value of `{fields_of(found, '` and `')}`" if found else "its answer"
        text = f"{what} is wrong"
        if complaint := complaint or self._complaint(shown):
            self._diverge(f"{complaint}: {text}", found, shown=shown)
        else:
            is_lost = self._is_after or self._is_answered
            how = "some or all of the step is lost" if is_lost else "leaves the step half done"
            self._diverge(f"and {how}: {self._halves(shown, found) or text}", found, history, shown)
        return None

    async def _makes_progress(self, judged: Judgement) -> bool:
        """Let the code run if it owes a fair step. False if the run cannot go on after that."""
        shown = self._history.shown

        async def let_run(label: Label) -> Named | None:
            self._text += ", then its background work runs"
            if not (judgement := await self._agrees_on(label)) or not judgement.is_exact:
                return None
            self._order = judgement.order
            return self._history.shown

        def fail(complaint: str, found: Differences) -> None:
            self._diverge(f"and {complaint}", found, shown=shown)

        if not self._paths.leads_to(self.case, self._order, shown):
            return True
        judge = self.subjects.time_judge
        return await makes_progress(self.driver, judge, judged, shown, let_run, fail)

    async def _agrees_on(self, label: Label, *, is_query: bool = False) -> Judgement | None:
        """Take one more step. Return the judgement, if the code has taken it as the spec does."""
        self._order = *self._order, label
        step = self._lane(*self._order)[-1]
        try:
            result = await self.driver.step(*step)
        except StepBlocked as blocked:
            self._diverge(f"and it is blocked: {blocked}")
        except Exception as error:  # The adapter may not expect the step after half of one.
            if self._is_cut_off(error):
                raise NondeterministicStep(f"{label.action}: {error_line(error)}") from None
            if outcome_of(error, self.subjects.adapter) is Outcome.RAISED:
                raise
            await self.driver.look(step)
        else:
            self._history.add_answered(label, result if is_query else IGNORE)
            complaint = f"returns {show(result)}" if is_query else "the state is not the spec's"
            return await self._observe(f"and {complaint}")
        return None

    def _judge_downtime(self, restart: OverlappingStep) -> None:
        """Judge the invariants before a restart. That may mend the state, so none is a doubt."""
        judge = self.subjects.judge
        crash = self.case.then[0]
        shown = self._look()
        sides = [restart.before, *self._ends(crash)] if shown else []
        found = [judge.broken([side], shown) for side in sides if judge.can_judge([side], shown)]
        if not found:
            self._name(crash, "no state could be judged before the restart", _SHOW_DOWNTIME)
        for claim in min(found, key=len, default=()):
            self._name(self._step.label, f"{claim} is false until the restart", _MEND_DOWNTIME)

    def _name(self, step: Label, detail: str, remedy: str) -> None:
        limit = OmissionKind.UNJUDGED_STATE.of(step.action, detail)
        self.doubts.append(replace(limit, own_remedy=remedy))

    async def _observe_excused(self) -> bool:
        """Have a state judged that cannot fail the code. Return False if it is surely wrong."""
        if not (is_sure := self._is_crash_real):
            self.driver.monitor.unsure = self._step.before.keys()
        try:
            await self.driver.shown()
        except Exception:  # noqa: BLE001 - the steps stay unseen
            return True
        judge = self.subjects.judge
        judgement, _ = await observed(self.driver, judge, self._history, exact=False, is_void=True)
        return bool(judgement) or not is_sure

    @property
    def _is_crash_real(self) -> bool:
        """False if dead code has changed the state, or the guess of the node may be wrong here."""
        if self._points is not None and self._points.unwinding_changed:
            return False
        in_callee = any(x.callees for x in self.probe.moments if x.at == self.case.moment)
        node = self.probe.inferred
        return node is None or not (node.is_holder or in_callee or self.is_void)

    def _excuse(self, judgement: Judgement) -> None:
        """Name the variables that may lag for the run to pass, although the code sets them."""
        names = (f"`{name}` in {self._step.label.action}" for name in judgement.excused)
        self.doubts += OmissionKind.EXCUSED_WRITE.each(names)

    def _halves(self, shown: Named, wrong: Differences) -> str:
        """The words for a change of the step that the code has made, and for one that it lacks."""
        own = self._step.changes - self.probe.caller.before
        recovery = self.case.recovery
        done, undone = (
            {name: x for end in self._ends(*way) for name, x in end.items() if name in own}
            for way in ((self._step.label, *recovery), recovery)
        )
        late = [_value_text(x, "still") for x in state_differences(done, undone) if x in wrong]
        early = [_value_text(x, "already") for x in state_differences(undone, shown) if x.right]
        return ", but ".join([*early[:1], late[0]]) if late else ""

    @property
    def _lasting(self) -> frozenset[str]:
        """The variables that the step changes, and the recovery does not."""
        return frozenset(self._step.changes.difference(*(step.changes for step in self._then)))

    def _require_real_crash(self, wrong: set[str], free: Collection[str] = ()) -> None:
        """Give no verdict that may rest on what the code did while it was unwound."""
        deciding = (self._lasting | wrong | set(self.case.messages)).difference(free)
        if late := self._points and deciding & self._points.unwinding_changed:
            culprit = "a `finally` block, or other code that a real crash would have stopped,"
            raise NondeterministicStep(f"{culprit} has changed `{min(late)}`")

    def _diverge(
        self,
        text: str,
        found: Differences = (),
        history: History | None = None,
        shown: Named | None = None,
    ) -> None:
        """End the run. The `history` may show half a step that does no harm."""
        self._require_real_crash({re.split(r"[\[.]", x.field)[0] for x in found})
        half = self.subjects.judge.half(history) if history and self.case.recovery else None
        order = ClosestOrder(self._order, found, half).showing(shown)
        ending = AbortReason(AbortKind.RAISED, f"{self._text}, {text}", "not atomic", data=order)
        self.driver.loop.scheduler.end(ending)


class CrashBesideKey(FaultTrial):
    """A second key, which the step is not about, loses only what the spec's crash takes away."""

    async def _follow(self) -> None:
        for step in self._lane(*self.case.then):
            self.driver.session.lose_messages(1, step.before, step.after)
        await self._recover(self._then)

    async def _observe(self, complaint: str = "") -> Judgement | None:
        ends = self._ends(*self.case.then)

        def differences(shown: Named) -> tuple[FieldDiff, ...]:
            return min((state_differences(end, shown) for end in ends), key=len)

        self.driver.monitor.is_real = False
        with on_key(1):
            agrees, shown = await until(self.driver, lambda shown: not differences(shown))
        if not agrees:
            self._order = self.case.recovery
            found = differences(shown)
            self._diverge(f"and damages `{fields_of(found, '` and `')}` of another key", found)
        return None


class CrashInStep(FaultTrial):
    """After the recovery, the step has happened wholly or not at all.

    That must also be true of what the adapter hides. So the queries are asked, the step is taken
    again, as by a client that has had no answer, and the node crashes once more.
    """

    async def _go_on(self, judgement: Judgement) -> None:
        self._excuse(judgement)
        label = self._step.label
        is_undone = len(judgement.order) == len(self._then)
        if is_undone and self.victim.has_unheard_reply and self._lasting:
            self.doubts.append(Variant.UNHEARD_REPLY.of(label.action))
        if not judgement.is_exact:
            return
        self._order = judgement.order
        if not await self._answers_queries() or self._is_after:
            return
        if self.driver.background and not await self._makes_progress(judgement):
            return
        if not is_undone and self._is_between_commits:
            await self._walk_on()
        elif self._can_follow(label) and self._may_retry():
            self._text += ", the step is taken again"
            if await self._agrees_on(label) and is_undone:
                await self._survive_a_crash()

    async def _answers_queries(self) -> bool:
        """False if a query has ended the run. One with a right result is left out of its story."""
        before = self._history, self._order, self._text
        state = self._paths.run_of(self.case, self._order).states[-1]
        for label in self._paths.queries_in(state, self.case.queries):
            self._history = self._history.then()
            self._text += f", then {step_text(label)} is asked"
            await self._agrees_on(label, is_query=True)
            if self.driver.loop.scheduler.ending is not None:
                return False
            self._history, self._order, self._text = before
        return True

    def _can_follow(self, label: Label) -> bool:
        """True if the spec allows a step after those so far, with the outcomes that they had."""
        if label.action in self.driver.background:  # The code may always be let run.
            return True
        steps = *self._order, label
        return len(self._paths.taken(self._start, steps)) == len(steps)

    def _may_retry(self) -> bool:
        """False if the step may have happened unseen, and is trusted not to come again then."""
        done = self._step.label, *self.case.then
        if self.subjects.trusted.admit(self._start, (done,), [self._step.label]):
            return True
        shown = self._history.shown
        stored = {name: x for name, x in shown.items() if name not in self.case.messages}
        return all(state_differences(end, stored) for end in self._ends(*done))

    @property
    def _is_between_commits(self) -> bool:
        """True if the crash has followed a commit to a server, and has prevented another."""
        struck = self.case.moment
        commits = [moment.at for moment in self.probe.moments if moment.is_at_commit]
        return struck in commits[:-1]

    async def _walk_on(self) -> None:
        """The step only looks done. Others may show what it lacks, such as a key's expiry."""
        instance = self.subjects.instance
        actions = {x.name for x in instance.ir.actions if x.kind not in BY_ENVIRONMENT}
        _, state = self._paths.taken(self._start, self._order)[-1]
        for label in self._paths.walk(state, actions - steered_actions(instance), _WALK):
            self._text += f", then {step_text(label)}"
            judgement = await self._agrees_on(label)
            if not judgement or judgement.order != self._order:
                break


class ForcedCrash(FaultTrial):
    """The spec allows the crash only before the step, so half a step is no more than a doubt.

    Its judge lets the crash follow the whole step too, since atomic code can leave that.
    """

    is_judged = False

    async def _follow(self) -> None:
        await self._recover(self._lane(*self.case.then))

    async def _observe_excused(self) -> bool:
        if not (is_right := await super()._observe_excused()):
            why = f"{self.case.then[0].action} leaves it half done, and the spec has none after it"
            doubt = OmissionKind.UNJUDGED_FAULT.of(self._step.label.action, why)
            remedy = "make the step atomic, or let the spec allow the crash after it"
            self.doubts.append(replace(doubt, own_remedy=remedy))
        return is_right


class CrashInRestart(FaultTrial):
    """The next restart finds all that neither the crash nor the restart changes in the spec."""

    _of_second_crash: Collection[str] = ()
    """The variables that the adapter's second crash has changed, such as its count of them."""

    async def _follow(self) -> None:
        struck = self._look() if self.driver.may_look and self._then[1:] else {}
        with suppress(NondeterministicStep):  # to the adapter, it may still be down
            await self._take(self._then[:-1])
        if struck:
            self._of_second_crash = [x for x, now in self._look().items() if now != struck.get(x)]
        await self._recover([self._step])

    def _note_fault(self, *_: int) -> None:
        """The spec allows no second restart, so the first never counts as complete."""
        self._is_after = False
        super()._note_fault()

    async def _go_on(self, judgement: Judgement) -> None:
        """Name the variables whose values are neither those of one restart, nor those of two."""
        label = self._step.label
        shown = self._history.shown
        twice = self._ends(label, *self.case.then)
        for name in judgement.excused:
            if not twice and name not in self._of_second_crash:
                detail = f"`{name}` was not compared, as the spec has no second crash"
                self._name(label, detail, "let the spec allow a crash after the restart")
            elif twice and all(state_differences({name: end[name]}, shown) for end in twice):
                doubt = OmissionKind.EXCUSED_WRITE.of(f"`{name}` in {label.action}")
                remedy = "let the restart complete what an interrupted one has begun"
                self.doubts.append(replace(doubt, own_remedy=remedy))

    def _complaint(self, shown: Named) -> str:
        return "and the next restart finds something lost"


class CrashInOverlap(FaultTrial):
    """Pauses one step, runs a second, and then crashes the host.

    If the crash loses the first step, nothing that the second has sent, written or answered may
    depend on it. The second may wait for the first until it gives up, as for a database's lock.
    """

    _second: int | None = None

    async def run(self) -> None:
        """A second step without a result may be ignored where the spec forbids it."""
        first, second = self.case.steps
        outside = self.probe.caller.before | self.probe.caller.after
        shared = CallerVariables(outside, outside)  # The caller may count both steps in them.
        is_strict = self.subjects.judge.returns(second.action)
        self._history = replace(self._history, strict=is_strict, events=[])
        self._call = self._history.add(Call(first, shared))
        await super().run()

    @property
    def is_judged(self) -> bool:
        """True if the second step has ended while the first was held."""
        return self._second is not None and not self._is_after

    def _strike(self) -> None:
        self._lone.moments.hold()

    async def _follow(self) -> None:
        driver = self.driver
        _, second, *then = self._lane(*self.case.steps, *self.case.then)
        await driver.loop.idle()
        call = driver.call("apply", second.label, dict(second.before), dict(second.after))
        logged = len(driver.loop.servers.log)
        began = driver.loop.scheduler.now
        task = driver.spawn(call, name := lane_name(self.case.lanes, 1))
        await driver.loop.idle(task)
        self.is_void = not task.done()  # an older task that works for it would survive the crash
        error = task.exception() if task.done() and not task.cancelled() else StepRefused()
        if error is None:
            self._second = self._history.add(Call(second.label))
            is_final = is_answer(driver, second.label, task.result())
            self._history.add(Answer(self._second, task.result(), is_final))
            log = driver.loop.servers.log[logged:]
            self._history.events += facts_of(self._second, log, name, self.case.lanes)
            self._text += f". Meanwhile {step_text(second.label)} has run"
        elif not isinstance(error, _WAITING) and driver.loop.scheduler.now < began + _GIVES_UP:
            why = f"meanwhile {step_text(second.label)} raised {error_line(error)}"
            self.doubts.append(OmissionKind.UNJUDGED_FAULT.of(self._step.label.action, why))
        calls = [] if self._second is None else [self._second]
        if self.is_void:
            calls.append(self._history.add(Call(second.label)))
        self._note_fault(*calls)
        self.victim.crash(self._lone)
        await self._recover(then)

    async def _go_on(self, judgement: Judgement) -> None:
        """Name a lost write that is excused only because no step reads its variable."""
        caller = self.probe.caller
        outside = {*caller.before, *caller.after, *caller.recorded, *self.case.messages}
        for name in sorted(self._lasting.intersection(judgement.excused) - outside):
            doubt = OmissionKind.EXCUSED_WRITE.of(f"`{name}` in {self._step.label.action}")
            remedy = f"let {self.case.steps[1].action} wait for that write before it answers"
            self.doubts.append(replace(doubt, own_remedy=remedy))
        if self.driver.background and judgement.is_exact:
            self._order = judgement.order
            await self._makes_progress(judgement)

    def _complaint(self, shown: Named) -> str:
        done = self._ends(self._step.label, *self.case.then)[0]
        undone = self._ends(*self.case.then)[0]
        lasting = {name: old for name, old in undone.items() if old != done[name]}
        outside = {*self.probe.caller.before, *self.probe.caller.after, *self.case.messages}
        if state_differences({x: old for x, old in lasting.items() if x not in outside}, shown):
            return "and no order of the two steps gives the state after the crash"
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

    async def _go_on(self, judgement: Judgement) -> None:
        self._excuse(judgement)
        if self._then and self._then[0].label.kind is Kind.CRASH:
            await self._survive_a_crash()
        elif self._then:
            await self._take_another(self._then[0])

    async def _take_another(self, step: OverlappingStep) -> None:
        try:
            await self.driver.step(*step, expected=step.before)
        except StepBlocked as blocked:
            self._diverge(f"and then {step_text(step.label)} is blocked: {blocked}")
            return
        except StepRefused:
            pass
        await self.driver.look(step)


def _value_text(found: FieldDiff, adverb: str) -> str:
    """The code's side of a difference, as in "`count` is still 0"."""
    if not found.elements:
        return f"`{found.field}` is {adverb} {next(iter(found.right), 'absent')}"
    verb, elements = ("has", found.right) if found.right else ("lacks", found.left)
    return f"`{found.field}` {adverb} {verb} {elements[-1]}"
