"""Lets each commit of a step succeed, and breaks its connection before the answer.

The host lives on. If the spec does not explain the state, the code may merely have stopped halfway,
which is for a crash to judge. So it is blamed only for a value that it has neither when it is
stopped at that commit, nor when it gets the answer.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from dataclasses import dataclass, field, replace

from quorate.harness.adapter import NondeterministicStep
from quorate.harness.event_loop.hosts import running_actor
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.schedule import LOST_ANSWER, ScheduleDecision
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason, HostDied
from quorate.harness.event_loop.servers.connections import SERVERS, RoundTrip, ServerConnection
from quorate.harness.event_loop.servers.faults import watch_for_repeat
from quorate.harness.event_loop.servers.senders import Sender
from quorate.harness.history import Answer, Call, CallerVariables, Fault, History, Observation
from quorate.harness.lockstep.crash_points import MOST
from quorate.harness.user_errors import error_line, is_adapters_frame
from quorate.language.ir.nodes import Kind
from quorate.language.values.core import Node
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.differences import state_differences
from quorate.traces.formatting import show, step_text
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Trace

from ...interleaving import Interleaving
from ...judge.halfway import is_halfway
from ..graph import SpecGraph
from ..plan.cases import CasePlanner
from ..plan.states import SampledStates, sampled
from ..result import DivergenceGroup
from ..runner.cases import OverlapCase
from ..runner.scheduled import CaseRunner, ClosestOrder, TrialSubjects, fields_of, observed
from ..runner.watching import CaseDriver

_POLLS = 400  # requests after the loss, beyond which the code waits for a lock that it has itself


@dataclass
class LostAnswers:
    """The number of lost answers that were judged, the cases that have `failed`, and the rest."""

    count: int = 0
    failed: list[OverlapCase] = field(default_factory=list)
    omissions: list[Omission] = field(default_factory=list)


@dataclass
class _Trial:
    """A step that loses the answer to the commit at its case's moment, if that has one.

    If it `stops`, the code is unwound there, and gets no error to which it could react.
    """

    subjects: TrialSubjects
    case: OverlapCase
    stops: bool = False
    lasts: float = 0.0
    """The virtual seconds that must pass before the state is read."""

    commits: int = 0
    spared: list[str] = field(default_factory=list)
    later: list[RoundTrip] = field(default_factory=list)
    """The code's requests after the loss."""
    loss: str = ""
    """The fault in words, once it has struck."""
    seconds: float = 0.0
    result: object = IGNORE
    shown: Named | None = None
    is_explained: bool = False
    is_acknowledged: bool = False
    is_taken_twice: bool = False
    misleads: bool = False

    def __post_init__(self) -> None:
        (self.step,) = self.subjects.paths.lane(self.case.states[-1], self.case.steps)
        self._of_code: set[ServerConnection] = set()
        """The connections whose transaction has a statement that is not the adapter's."""
        self._is_armed = False

    async def run(self, driver: CaseDriver) -> None:
        """Take the step, and have the state judged. Raises NondeterministicStep."""
        loop = self._loop = driver.loop
        driver.monitor.is_real = bool(self.case.moment) and not self.stops  # or only to compare
        began = loop.scheduler.now
        loop.servers.on_request.append(self._before_request)
        loop.servers.loses_answer = self._loses_answer
        await self._take_step(driver)
        self.seconds = loop.scheduler.now - began
        if self.lasts > self.seconds:
            await asyncio.sleep(self.lasts - self.seconds)
        try:
            await self._observe(driver)
        except NondeterministicStep:
            raise
        except Exception as error:  # noqa: BLE001 - it may use the connection that is broken
            raise NondeterministicStep(f"project: {error_line(error)}") from None

    async def _take_step(self, driver: CaseDriver) -> None:
        self._is_armed = True
        self._loop.scheduler.fault_free = False
        try:
            self.result = await driver.step(*self.step)
        except (Exception, HostDied, asyncio.CancelledError):
            if not self.loss:
                raise
            with suppress(Exception, HostDied):  # A worker that has died leaves its work for ever.
                await driver.settle()
        finally:
            self._is_armed = False
            self._loop.scheduler.fault_free = True

    def _before_request(self, connection: ServerConnection, trip: RoundTrip) -> None:
        if not connection.session.is_in_transaction:
            self._of_code.discard(connection)
        sender = Sender.running()
        if not self._is_armed or not trip.request.is_point or sender.actor is self._loop.hidden:
            return
        if not any(map(is_adapters_frame, sender.own_frames[:1])):
            self._of_code.add(connection)
        if self.loss:
            self.later.append(trip)
            if self.stops or len(self.later) > _POLLS:
                self._unwind(connection)

    def _loses_answer(self, connection: ServerConnection, trip: RoundTrip) -> bool:
        if not self._is_armed or trip.is_observers or connection.user is self._loop.hidden:
            return False
        if connection not in self._of_code:
            self.spared.append(trip.place)
            return False
        self.commits += 1
        if self.commits != self.case.moment.number:
            return False
        step = step_text(self.step.label)
        self.loss = f"{step} commits ({trip.place}), and {connection.server.name}'s answer is lost"
        self._loop.scheduler.take(
            ScheduleDecision(f"moment {self.commits}", LOST_ANSWER), self.loss
        )
        self._loop.on_error = lambda _: None  # Any task may die of it.
        if not self.stops:
            watch_for_repeat(self._loop.servers, connection, trip)
        elif connection.user is running_actor():
            self._unwind(connection)
        elif isinstance(task := Sender.of(connection.user).actor, asyncio.Task):
            task.cancel()
        return True

    def _unwind(self, connection: ServerConnection) -> None:
        connection.sever()
        if (task := getattr(running_actor(), "task", None)) is not None:
            self._loop.call_soon(task.cancel)  # It would wait for its thread, while keys expire.
        raise HostDied

    async def _observe(self, driver: CaseDriver) -> None:
        if self.stops or not self.loss:
            self.shown = await driver.shown()
            driver.monitor.see_step(self.step.before, self.step.after, self.shown)
            return
        judge = self.subjects.judge
        judgement, history = await observed(driver, judge, self._history(), exact=False)
        self.shown = history.shown
        self.is_explained = bool(judgement)
        self.misleads = not self.is_acknowledged and self._is_untrue(history)
        label = self.step.label
        if label.kind is not Kind.REQUEST and all(type(x) is Node for _, x in label.parameters):
            twice = self._history()  # A worker that tries again may rightly take the next job.
            twice.add_answered(label)
            self.is_taken_twice = bool(judge.judge(twice.then(Observation(self.shown))))

    def _is_untrue(self, history: History) -> bool:
        """True if the result is one of the spec's, but not the one for what has happened."""
        judge = self.subjects.judge
        label = self.step.label
        if not judge.knows_result(history, label, self.result):
            return False
        answered = self.subjects.paths.history(self.case)
        answered.add_answered(label, self.result)
        return not judge.judge(answered)

    def _history(self) -> History:
        """The step as an interrupted call. Only the spec's own result tells that it is done."""
        judge = self.subjects.judge
        label = self.step.label
        history = self.subjects.paths.history(self.case)
        call = history.add(Call(label, CallerVariables()))
        answered = history.then(Answer(call, self.result))
        has_result = judge.returns(label.action) and self.result is not IGNORE and self.result
        self.is_acknowledged = bool(has_result and judge.judge(answered))
        return (answered if self.is_acknowledged else history).then(Fault((call,)))

    def failure(self) -> AbortReason:
        """The end of a run whose state is wrong."""
        assert self.shown is not None
        commits = [trip for trip in self.later if trip.request.commits]
        if any(trip.is_repeat for trip in self.later):
            reaction = "the driver repeats the request by itself"
        elif commits:
            reaction = f"the code commits again ({commits[0].place})"
        elif self.is_acknowledged:
            reaction = f"the code answers {show(self.result)}"
        else:
            reaction = "the code handles the error"
        found = state_differences(self.step.after, self.shown)
        text = f"{self.loss}; {reaction}, and the value of `{fields_of(found, '` and `')}` is wrong"
        order = ClosestOrder(self.case.steps, found).showing(self.shown)
        return AbortReason(AbortKind.RAISED, text, LOST_ANSWER, data=order)


@dataclass
class LostAnswerTester(CaseRunner):
    """Loses the answers to the commits of steps."""

    def searched(
        self, spec: SpecGraph | SampledStates, most: int
    ) -> tuple[LostAnswers, DivergenceGroup | None]:
        """Try each commit in `most` steps out of some states, each kind of step in turn."""
        states = sampled(spec, self.seed)
        cases = CasePlanner(states, self.seed, self._trusted).lone_steps(most, LOST_ANSWER)

        def is_last(found: LostAnswers) -> bool:
            return self.plan.fail_fast and bool(found.failed)

        results = self.in_workers(self._struck, cases, is_last)
        total = LostAnswers()
        for case, found in zip(cases, results, strict=False):
            total.count += found.count
            total.omissions += found.omissions
            total.failed += (failed.at(case) for failed in found.failed)
        total.omissions = [*{(x.variant, x.subject): x for x in total.omissions}.values()]
        if self.instance.processes:
            total.omissions.append(OmissionKind.OUT_OF_SCOPE.of("lost answers within processes"))
        if not total.failed:
            return total, None
        case = min(total.failed, key=lambda failed: len(failed.labels))
        if not states.is_shortest(case.labels):
            case = self._shortened(case, lambda moved: moved in self._struck(moved).failed)
        if (group := self._group(self._shown_again(case))) is None:
            text = f"a lost answer within {step_text(case.steps[0])} failed, but not a second time"
            total.omissions.append(OmissionKind.UNREPEATED_FAILURE.of(text))
        return total, group

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """Try all commits of the saved step, since a change of the code may have moved them."""
        case = OverlapCase.of(trace)
        struck = self._apart(self._struck, case)
        if struck.failed:
            found = self._shown_again(struck.failed[0].at(case))
            return found, self._group(found)
        for omission in struck.omissions:
            if omission.kind is OmissionKind.UNJUDGED_LOST_ANSWER:
                return Interleaving(obstacle=AbortReason(AbortKind.ESCAPED, str(omission))), None
        return Interleaving(schedules=1, different=1, omissions=(*struck.omissions,)), None

    # -- in the workers ----------------------------------------------------------------------------

    async def _test(self, case: OverlapCase, driver: CaseDriver) -> None:
        trial = _Trial(self._subjects, case)
        await trial.run(driver)
        if trial.loss and not trial.is_explained:
            driver.loop.scheduler.end(trial.failure())

    def _state_after(self, trial: _Trial) -> Named:
        """Run a trial. Raises NondeterministicStep if it comes to no state."""
        _, ending = self.run_case(trial.case, trial.run)
        if trial.shown is None:
            raise NondeterministicStep(self._worded(ending) if ending else "it has no state")
        return trial.shown

    def _struck(self, case: OverlapCase) -> LostAnswers:
        """Lose the answer to each commit in turn, until one fails or the step has no more."""
        found = LostAnswers()
        action = case.steps[0].action
        for number in range(1, MOST + 1):
            trial = _Trial(self._subjects, replace(case, moment=Moment(SERVERS, number)))
            try:
                self._state_after(trial)
                if trial.loss:
                    self._judge_trial(trial, found)
                    found.count += 1
            except NondeterministicStep as error:
                found.omissions.append(OmissionKind.UNJUDGED_LOST_ANSWER.of(action, str(error)))
            if found.failed or not trial.loss:
                found.omissions += OmissionKind.ADAPTERS_COMMIT.each(trial.spared)
                return found
        found.omissions.append(OmissionKind.TOO_MANY_POINTS.of(action))
        return found

    def _judge_trial(self, trial: _Trial, found: LostAnswers) -> None:
        action = trial.step.label.action
        if trial.misleads:
            told = f"{action} → {show(trial.result)} after a lost answer"
            found.omissions.append(OmissionKind.UNTRUE_ANSWER.of(told))
        if trial.is_explained:
            return
        if trial.is_taken_twice:
            found.omissions.append(OmissionKind.REPEATED_STEP.of(action))
        elif self._is_excused(trial):
            found.omissions.append(OmissionKind.ABANDONED_STEP.of(action))
        else:
            found.failed.append(trial.case)

    def _is_excused(self, trial: _Trial) -> bool:
        """True if the state follows from stopping early, or from the time that a retry takes."""
        assert trial.shown is not None
        case = trial.case
        plain = _Trial(self._subjects, replace(case, moment=Moment()), lasts=trial.seconds)
        done = self._state_after(plain)
        stopped = done
        if not trial.is_acknowledged:
            stopped = self._state_when_stopped(trial, plain)
        wrong = (
            name
            for name, value in trial.shown.items()
            if state_differences({name: trial.step.after.get(name, value)}, trial.shown)
            if not is_halfway(value, stopped.get(name), done.get(name), trial.result)
        )
        return all(name in case.messages and self._is_unchanged(trial, name) for name in wrong)

    def _state_when_stopped(self, trial: _Trial, plain: _Trial) -> Named:
        """The state at the commit. `project` may need a connection that only a retry renews."""
        try:
            return self._state_after(_Trial(self._subjects, trial.case, stops=True))
        except NondeterministicStep:
            if plain.commits > 1 or trial.commits == 1:
                raise
            return trial.step.before

    def _is_unchanged(self, trial: _Trial, name: str) -> bool:
        """True if a variable is as before the step, as when a message has been put back."""
        return not state_differences({name: trial.step.before[name]}, trial.shown or {})
