"""One run in which steps overlap, or processes run freely, and the history of it."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, cast

from quorate.harness.adapter import NondeterministicStep, StepRefused
from quorate.harness.event_loop.moments import StepMoments
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason
from quorate.harness.event_loop.sessions import ADAPTER, LATE, process_name
from quorate.harness.event_loop.threaded.threads import ScheduledThread, actor
from quorate.harness.history import (
    Answer,
    Call,
    Contention,
    FreeRun,
    History,
    Observation,
    ProcessesEnd,
    Refusal,
)
from quorate.harness.lockstep.sections import projected
from quorate.harness.lockstep.steps import BY_ENVIRONMENT, is_passive
from quorate.harness.outside import note_limit, note_omission
from quorate.harness.system.firings import FIRINGS, Firing
from quorate.harness.system.keys import on_key
from quorate.harness.user_errors import outcome_of
from quorate.language.declare.processes import move_of
from quorate.language.ir.nodes import Kind
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.omissions import OmissionKind
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.formatting import show, step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome

from ...judge import Judgement
from ..runner.cases import HELD, IN_TURN, PAUSED, OverlapCase, OverlappingStep, orders
from ..runner.contention import facts_of, remedy
from ..runner.progress import makes_progress
from ..runner.scheduled import (
    ClosestOrder,
    TrialSubjects,
    begun,
    fields_of,
    is_answer,
    lane_name,
    observed,
    until,
)
from ..runner.watching import CaseDriver

DELAY = 0.05
"""The seconds of all delays in a run. More would let the code's leases run out unasked."""
_TURNS = 100  # round trips that steps make in turn
_RESTS = 40  # times that the state of free processes is read
_IN_VAIN = (
    "the work of a timer is missing; if the code may rightly find nothing to do when it wakes,"
    " give `fire` the option `may_do_nothing=True`"
)
_AMBIGUOUS = (
    "`fire` took a timer that was set during the overlap (if that is the wrong one,"
    " give it a method that sets only the right timer)"
)


@dataclass
class LaneRun:
    """The steps of a case, in a session that has come to its state. A failure ends the run."""

    subjects: TrialSubjects
    case: OverlapCase
    driver: CaseDriver

    def __post_init__(self) -> None:
        self._paths = self.subjects.paths
        self._judge = self.subjects.judge
        self.history = replace(self._paths.history(self.case), strict=self.case.strict)
        self._errors: dict[int, Exception] = {}
        self._firings: dict[int, list[Firing]] = {}
        """The timers that each call has fired."""
        self._time_out: asyncio.Future[None] | None = None
        """If the first step pauses, the end of the step that lets the time pass."""
        self._let_go: Callable[[], None] = lambda: None
        """Lets the first step go on, if it is held at an await."""
        self._is_void = False
        """True if a pause has led to something of which the spec does not speak."""
        self.is_interrupted = False
        """True if a step has begun while another was at work."""
        self.before_others: Callable[[list[ScheduledThread]], None] = lambda _: None
        """Is told of the first step's threads that stand at a point as the others begin."""

    async def one_by_one(self, order: Sequence[OverlappingStep]) -> bool:
        """Take the steps in an order, without overlap, and observe the state after each."""
        state = self.case.states[-1]
        monitor = self.driver.monitor
        for step in order:
            (true,) = self._paths.lane(state, [step.label])
            expected = step.before if true.before == true.after else true.after
            if taken := self._paths.taken(state, [step.label]):
                _, state = taken[0]
            elif step.label.kind in (Kind.DELIVER, *BY_ENVIRONMENT):
                monitor.is_real = False  # an unsent message, or a forbidden fault
            try:
                await self._take(step.label, partial(self.driver.step, *step, expected=expected))
            except Exception:
                await self.driver.look(true)
                raise
            self.history.add(Observation(shown := await self.driver.shown()))
            monitor.see_step(true.before, true.after, shown)
        return True

    async def _take(self, label: Label, take: Callable[[], Awaitable[Any]]) -> None:
        """Take a step that is over when it returns."""
        if (answer := await self._call(Call(label), take)) is not None:
            self.history.add(answer)

    async def _call(self, call: Call, take: Callable[[], Awaitable[Any]]) -> Answer | None:
        """Record a call, and return its answer. An exception of the adapter counts as a refusal."""
        number = self.history.add(call)
        try:
            return Answer(number, deepcopy(await take()))
        except StepRefused:
            pass
        except Exception as error:
            if outcome_of(error, self.subjects.adapter) is not Outcome.ADAPTER_ERROR:
                raise
            self._errors[number] = error
        self.history.add(Refusal(number))
        return None

    # -- overlapping steps -------------------------------------------------------------------------

    async def overlap(self) -> list[asyncio.Task[Any]]:
        """Run the lanes at the same time, have the history judged, and return their tasks."""
        case = self.case
        driver = self.driver
        starts: list[Callable[[], None]] = []

        def start_others(moment: Moment) -> None:
            while starts and moment == case.meeting:
                stopped = [*moments.stopped]
                moments.preempt()
                moments.end()
                self.before_others(stopped)
                may_hold = case.moment.resource == HELD and not moments.is_within_turn
                is_held = may_hold and moments.suspend()
                if is_held:
                    self._let_go = moments.let_go
                starts.pop(0)()
                if is_held or moments.stop is not None:
                    driver.spawn(self._gate(moments, tasks[1:]), "the gate")

        async def lane(number: int, steps: list[OverlappingStep]) -> None:
            if starts:
                moments.begin()
            elif self.history.events and not driver.applying:
                self.is_interrupted |= moments.has_work(LATE, besides=tasks)
            if number + 1 == case.second_key:
                with on_key(1), suppress(StepRefused):
                    await self._apply(steps[0])
                return
            for step in steps:
                may_be_dropped = case.is_of_restart and number > 0
                await self._in_lane(step, may_be_dropped=may_be_dropped, is_last=step is steps[-1])
                if self._time_out is not None and not self._time_out.done():
                    self._time_out.set_result(None)
            if number and driver.background and not driver.applying:
                self._note_state()

        moments = StepMoments(driver.loop, start_others)
        tasks: list[asyncio.Task[Any]] = []
        for at, steps in enumerate(self._paths.lanes(case)):
            later = [starts.append] if at and case.moment else []
            tasks.append(begun(driver, lane_name(case.lanes, at), partial(lane, at, steps), *later))
        if starts:
            moments.others.update(tasks[1:])
            await driver.finished(tasks[:1])
            if starts:
                await driver.settle()
            await until(driver, lambda _: not starts)
            start_others(case.meeting)
        await self._finish(tasks)
        return tasks

    def _note_state(self) -> None:
        """Record the state between the last answer and the background work that is still to come.

        Otherwise such work could count as having come first. The state may be half of a step.
        """
        if shown := projected(self.driver.session):
            observed = self.history.then(Observation(shown))
            if self._judge.judge(observed).is_exact:
                self.history = observed

    async def _finish(self, tasks: list[asyncio.Task[Any]]) -> None:
        """Wait for the lanes, and conclude unless the run says nothing."""
        driver = self.driver
        await driver.finished(tasks)
        self.is_interrupted |= driver.have_steps_overlapped
        driver.loop.scheduler.is_trivial = not self.is_interrupted
        driver.loop.scheduler.fault_free = True
        await driver.rest()
        driver.loop.find_unretrieved()
        self._name_ambiguity()
        await driver.settle()
        self._excuse_firings()
        if self._is_void or (self._time_out is not None and self._errors):
            self.is_interrupted = False
            driver.loop.scheduler.is_trivial = True
            if not all(task.done() for task in tasks):  # A proper look might wait for them.
                driver.monitor.see_unexplained(projected(driver.session))
        else:
            await self._conclude(is_done=all(task.done() for task in tasks))

    def _excuse_firings(self) -> None:
        """Let timers come to nothing. Where that rests on the adapter's word, name the step."""
        for number, firings in self._firings.items():
            if any(firing.is_overtaken() for firing in firings):
                self.history = self._droppable([number])
            elif any(firing.may_do_nothing for firing in firings):
                self.history = self._droppable([number])
                call = cast(Call, self.history.events[number])
                note_limit(OmissionKind.UNJUDGED_STATE, [call.label.action])

    @property
    def _is_ambiguous(self) -> bool:
        return any(one.is_ambiguous for own in self._firings.values() for one in own)

    def _name_ambiguity(self) -> None:
        """Say so if the run's failure may come from the adapter's choice of a timer."""
        scheduler = self.driver.loop.scheduler
        ending = scheduler.ending
        if self._is_ambiguous and ending is not None and _AMBIGUOUS not in ending.details:
            scheduler.ending = replace(ending, details=(*ending.details, _AMBIGUOUS))

    def _droppable(self, numbers: Iterable[int]) -> History:
        """The history in which some calls may come to nothing."""
        events = [*self.history.events]
        for number in numbers:
            call = cast(Call, events[number])
            events[number] = replace(call, may_be_dropped=True)
        return replace(self.history, events=events)

    def _gate(
        self, moments: StepMoments, others: list[asyncio.Task[Any]]
    ) -> Coroutine[Any, Any, None]:
        """The work that decides when the first step goes on from its round trip or its await."""
        if self.case.moment.resource == IN_TURN:
            return moments.alternate(_TURNS)
        if self.case.moment.resource == PAUSED:
            self._time_out = self.driver.loop.create_future()
            return self._pause(moments, others, moments.stop_timers())
        return self._overtake(moments, others)

    async def _overtake(self, moments: StepMoments, others: list[asyncio.Task[Any]]) -> None:
        """Keep the first step where it is until the others end or block."""
        loop = self.driver.loop
        limit = loop.scheduler.now + DELAY
        await loop.idle()
        while not all(task.done() for task in others) and await self.driver.next_timer(limit):
            pass
        moments.let_go()

    async def _pause(
        self, moments: StepMoments, others: list[asyncio.Task[Any]], run_timers: Callable[[], None]
    ) -> None:
        """Keep the first step while a time-out passes and a further step takes over.

        No lock keeps a step atomic against the clock. So the run counts only if the others have
        committed something and ended.
        """
        loop = self.driver.loop
        logged = len(loop.servers.log)
        await loop.idle(self._time_out)
        await self._overtake(moments, others)
        run_timers()
        has_commit = any(x.trip and x.trip.request.commits for x in loop.servers.log[logged:])
        self._is_void |= not (has_commit and all(task.done() for task in others))

    async def _in_lane(self, step: OverlappingStep, *, may_be_dropped: bool, is_last: bool) -> None:
        driver = self.driver
        take = partial(self._apply, step)
        log = driver.loop.servers.log
        logged = len(log)
        number = len(self.history.events)
        FIRINGS.set(self._firings.setdefault(number, []))
        try:
            answer = await self._call(Call(step.label, may_be_dropped=may_be_dropped), take)
        except Exception as error:
            if self._time_out is not None and not isinstance(error, NondeterministicStep):
                self._is_void = True  # A server, a pool or a lock may rightly give up by now.
                return
            self._advise(error, remedy(log[logged:]))
            raise
        if (trips := log[logged:]) and number not in self._errors:
            is_in_vain = any(entry.trip and entry.trip.request.is_in_vain for entry in trips)
            declines = is_in_vain and self._declines(step.label, answer)
            lanes = self.case.lanes
            self.history.events += facts_of(number, trips, actor(), lanes, declines=declines)
        if answer is None:
            return
        if is_answer(driver, step.label, answer.result):
            self.history.add(answer)
            return
        self.history.add(replace(answer, is_final=False))
        # A time-out that could count as later than the takeover would explain any lost lease.
        if not is_last and (driver.has("quiet") or self._time_out is not None):
            await driver.settle()
            self.history.add(answer)

    async def _apply(self, step: OverlappingStep) -> Any:
        """Call `apply`. A step of the system itself is offered again if it has come too early.

        A worker that is still finishing its last step cannot take the next, and no client hears of
        that. So only a refusal at rest counts, unless a session without hosts turns a step away
        during another call.
        """
        driver = self.driver
        take = partial(driver.call, "apply", step.label, dict(step.before), dict(step.after))
        try:
            return await take()
        except StepRefused as refusal:
            is_turned_away = driver.applying and driver.loop.held_timers is None
            if refusal.partly or step.label.kind is Kind.REQUEST or is_turned_away:
                raise
        self._let_go()
        await driver.rest()
        await driver.settle()
        return await take()

    def _declines(self, label: Label, answer: Answer | None) -> bool:
        """True if a call is refused, or answers with a word that the spec lacks, such as "busy"."""
        if answer is None:
            return True
        is_word = isinstance(answer.result, str) and self._judge.returns(label.action)
        return is_word and not self._judge.knows_result(self.history, label, answer.result)

    def _name_excuses(self) -> None:
        """Name the steps that have given way, if the history is right only for that reason."""
        events = self.history.events
        excused = {event.call for event in events if isinstance(event, Contention)}
        if not excused or self._judge.judge(replace(self.history, may_give_way=False)):
            return
        results = {event.call: event.result for event in events if isinstance(event, Answer)}
        for number, (label, told) in self._answers().items():
            if number in excused:
                result = results.get(number)
                misleads = result and self._judge.knows_result(self.history, label, result)
                kind = OmissionKind.UNTRUE_ANSWER if misleads else OmissionKind.GIVEN_WAY
                note_omission(kind.of(f"{label.action}{told} under contention"))

    def _advise(self, error: Exception, advice: str) -> None:
        """End the run for an exception, with some advice in place of its further lines."""
        loop = self.driver.loop
        if (advice or self._is_ambiguous) and not isinstance(error, NondeterministicStep):
            loop.raised(actor(), error, handled=True)
            if advice and (ending := loop.scheduler.ending) is not None:
                loop.scheduler.ending = replace(ending, details=(advice,))
            self._name_ambiguity()

    async def _conclude(self, *, is_done: bool) -> None:
        """Observe the state, then look for late changes, then take the steps that follow."""
        driver = self.driver
        case = self.case
        judgement, shown = await self._observe()
        if not judgement:
            self._diverge(judgement, shown, ())
        else:
            self._name_excuses()
        if driver.loop.servers.is_used and driver.loop.scheduler.is_timed:
            note_omission(OmissionKind.LONG_PAUSE.of(f"{DELAY * 1000:.0f} ms"))
        if not (judgement.is_exact and is_done):
            return
        if is_passive(self.subjects.instance.ir):
            pending = driver.pending()
            await asyncio.sleep(LATE)
            if found := state_differences(shown, await driver.shown()):
                steps = " and ".join(map(step_text, case.steps))
                text = f"{fields_of(found)} changed after {steps} had ended{pending}"
                data = ClosestOrder(case.steps, found)
                driver.loop.scheduler.end(AbortReason(AbortKind.RAISED, text, "late", data=data))
        if driver.background:
            if not (moved := await self._after_progress(judgement, shown)):
                return
            judgement, shown = moved
        nearest, state = self._nearest(judgement, shown, ())
        network = {name: x for name, x in self._paths.named(state).items() if name in case.messages}
        # Past a bound, the code has messages that a further step would not be told of.
        if not state_differences(network, shown):
            # If a step has given way, the state may be one that allows no query.
            is_foreseen = not nearest.differences and len(nearest.order) >= len(case.steps)
            await self._go_on(state, case.queries if is_foreseen else ())

    async def _after_progress(
        self, judgement: Judgement, shown: Named
    ) -> tuple[Judgement, Named] | None:
        """Demand fair steps before another step can wake the loop. None if the run is over."""
        case = self.case
        order = judgement.order
        latest = judgement, shown

        async def let_run(label: Label) -> Named | None:
            nonlocal latest
            step = self._paths.lane(case.states[-1], (*order, label))[-1]
            await self._take(label, partial(self.driver.step, *step))
            found, after = latest = await self._observe()
            if not found:
                self._diverge(found, after, [label])
            return after if found.is_exact else None

        def fail(complaint: str, found: tuple[FieldDiff, ...]) -> None:
            steps = " and ".join(map(step_text, case.steps))
            text = f"{steps} overlap, and then the code's background work {complaint}"
            data = ClosestOrder(order, found).showing(shown)
            self.driver.loop.scheduler.end(AbortReason(AbortKind.RAISED, text, "idle", data=data))

        if not self._paths.leads_to(case, order, shown):
            return latest
        judge = self.subjects.time_judge
        goes_on = await makes_progress(self.driver, judge, judgement, shown, let_run, fail)
        return latest if goes_on else None

    async def _go_on(self, state: State, queries: Sequence[Label]) -> None:
        """Ask the queries, and take the steps that follow. Right answers stay out of the story."""
        before = self.history
        for labels in filter(None, (self._paths.queries_in(state, queries), self.case.then)):
            self.history = before.then()
            for step in self._paths.lane(state, labels):
                await self._take(step.label, partial(self.driver.step, *step))
            judgement, shown = await self._observe()
            if not judgement:
                self._diverge(judgement, shown, labels)
                return

    async def _observe(self) -> tuple[Judgement, Named]:
        judgement, self.history = await observed(self.driver, self._judge, self.history, exact=True)
        return judgement, self.history.shown

    # -- the words for a failure -------------------------------------------------------------------

    def _nearest(
        self, judgement: Judgement, shown: Named, then: Sequence[Label]
    ) -> tuple[ClosestOrder, State]:
        """The order of the steps whose last state is most like the code's, and that state."""
        start = self.case.states[-1]
        found = []
        ways = [(*order, *then) for order in orders(self.case.own_lanes)]
        for way in [judgement.order, *ways] if self.driver.background else ways:
            taken = self._paths.taken(start, way)
            last = taken[-1][1] if taken else start
            differences = state_differences(self._paths.named(last), shown)
            found.append((ClosestOrder(tuple(label for label, _ in taken), differences), last))
        return min(found, key=lambda pair: len(pair[0].differences))

    def _answers(self) -> dict[int, tuple[Label, str]]:
        """Each call's step with its result, if that says anything."""
        told = {}
        for at, event in enumerate(self.history.events):
            if isinstance(event, Call):
                told[at] = event.label, " (refused or blocked)"
            elif isinstance(event, Answer):
                label, _ = told[event.call]
                has_result = self._judge.returns(label.action)
                told[event.call] = label, f" → {show(event.result)}" if has_result else ""
        return told

    def _raiser(self, label: Label) -> str:
        """The name under which an exception of the session in a step ends the run."""
        if not self.driver.is_itself_the_code:
            return ADAPTER
        lanes = self.case.lanes
        names = (lane_name(lanes, at) for at, lane in enumerate(lanes) if label in lane)
        return next(names, label.action)

    def _diverge(self, judgement: Judgement, shown: Named, then: Sequence[Label]) -> None:
        case = self.case
        loop = self.driver.loop
        told = self._answers()
        if self._errors:
            first = min(self._errors)
            loop.raised(self._raiser(told[first][0]), self._errors[first], handled=True)
            self._name_ambiguity()
            return
        nearest = self._nearest(judgement, shown, then)[0].showing(shown)
        texts = [step_text(label) + result for label, result in told.values()]
        overlapping = len(texts) - len(then)
        steps = " and ".join(texts[:overlapping])
        what = "answers" if any(result for _, result in told.values()) else "state"
        if nearest.differences:
            what = f"value of `{fields_of(nearest.differences, '` and `')}`"
        if then:
            what += f" after {', '.join(texts[overlapping:])}"
        reason = f"{steps} ran, and the spec does not give the code's {what}"
        if case.second_key:
            other = step_text(case.steps[case.second_key - 1])
            reason = (
                f"{steps} overlaps with {other} of another key, and its own key gets a wrong {what}"
            )
        elif case.lanes[1:]:
            reason = f"{steps} overlap, and no order of these steps gives the code's {what}"
        signature = f"unexplained {fields_of(nearest.differences)}"
        details: tuple[str, ...] = ()
        fired = [at for at, own in self._firings.items() if own]
        if fired and not self._is_ambiguous and self._judge.judge(self._droppable(fired)):
            details = (_IN_VAIN,)
        loop.scheduler.end(AbortReason(AbortKind.RAISED, reason, signature, details, data=nearest))
        self._name_ambiguity()

    # -- processes ---------------------------------------------------------------------------------

    async def run_processes(self) -> list[asyncio.Task[Any]]:
        """Let processes run, and read the state whenever all of them sleep or wait."""
        case = self.case
        driver = self.driver
        loop = driver.loop
        processes = self.subjects.instance.processes
        tasks = []
        for (label,) in case.lanes:
            move = move_of(processes, label)
            assert move is not None
            work = partial(driver.process, move.process.name, move.arguments)
            tasks.append(begun(driver, process_name(move), work))
        self.is_interrupted = True
        loop.scheduler.is_trivial = False
        seen, end = await self._watch(tasks)
        loop.scheduler.fault_free = True
        demanded = end
        if not case.strict:
            demanded = ProcessesEnd.IDLE if end is ProcessesEnd.STUCK else ProcessesEnd.RUNNING
        actions = frozenset(name for table in processes for name in table.actions)
        self.history.add(FreeRun(actions, tuple(seen), demanded))
        if seen and not (judgement := self._judge.judge(self.history)):
            state = ", ".join(f"{name}={show(value)}" for name, value in seen[-1].items())
            text = f"the processes {_ENDS[end]} {state}, and no run of the spec does"
            if end is ProcessesEnd.STUCK:
                text += driver.pending()
            kind = AbortKind.RAISED
            if judgement.is_undecided:
                kind = AbortKind.OUT_OF_TIME
                text += ", as far as it was searched"
            signature = f"unexplained {end.value}"
            loop.scheduler.end(AbortReason(kind, text, signature, data=ClosestOrder(case.steps)))
        return tasks

    async def _watch(self, tasks: Sequence[asyncio.Task[Any]]) -> tuple[list[Named], ProcessesEnd]:
        driver = self.driver
        loop = self.driver.loop
        seen = []
        await loop.idle()
        for rest in range(_RESTS + 1):
            if rest == _RESTS and self.case.strict:
                await driver.finished(tasks)
                await loop.idle()
            if not loop.scheduler.pending:
                loop.scheduler.fault_free = True
                seen.append(await driver.shown())
                loop.scheduler.fault_free = False
                if all(task.done() for task in tasks):
                    return seen, ProcessesEnd.ENDED
                if not loop.deadlines():
                    return seen, ProcessesEnd.STUCK
            if not await driver.next_timer(math.inf):
                await loop.idle()
        return seen, ProcessesEnd.RUNNING


_ENDS = {
    ProcessesEnd.ENDED: "end with",
    ProcessesEnd.STUCK: "wait for ever with",
    ProcessesEnd.RUNNING: "come to",
}
