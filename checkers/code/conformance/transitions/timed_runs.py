"""Runs in which time passes: the code's timers fire, and the judge follows its state.

In each round, all timers fire that were pending at its start. If a heartbeat keeps a distant timer
out of reach, the clock leaps there. Right code may rely on its heartbeat, so whatever goes wrong
after a leap proves no mistake. A patient run puts off its leaps.

The code fails if a claim is false in a state that the spec lacks, if a task or a thread dies of a
programming error, or if it never takes a fair step that it owes. A state that the spec merely does
not explain is a doubt, and so is any other exception.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import count, islice

from quorate.harness.adapter import AnyAdapter, LayeredAdapter
from quorate.harness.coroutines.background import listed
from quorate.harness.event_loop.schedule import duration
from quorate.harness.event_loop.scheduler import NEVER
from quorate.harness.event_loop.sessions import LATE
from quorate.harness.history import History
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.setup import SessionSetup
from quorate.harness.lockstep.steps import AllowedStep, BreakOff, Firing, ProposedStep, TriedStep
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.harness.replay import ReplayResult
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.observable import observable
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind, sentences
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Outcome, Trace

from ...judge.background import AskedStep, BackgroundJudge
from ...judge.choices import ChoiceJudge
from ...judge.steps import SpecSteps
from ...judge.timers import LEAPS_FOR_PROGRESS, ROUNDS_FOR_PROGRESS, SEARCHED, TimeJudge
from ..runner.progress import too_slow

_ROUNDS = 12
_STEADY = 4  # firings of each round before the clock may leap
_MOST = 100  # further firings of a round, or of a step that is under way
PATIENT_FIRINGS = 10_000  # of a patient run before the clock may leap
_QUICK_ROUNDS_FOR_PROGRESS = 20
_LONG_ROUNDS = 5  # that bring the half hour of a program's pause to two days
_LONG_SECONDS = 0.1  # of real time, after which a quick run begins no more of them


@dataclass
class TimedRun:
    """Takes a trace, and lets time pass in the states of its `time_passes`.

    `stopped` is what went wrong in the state with the index `position`. It proves a mistake if it
    `is_failure`. `broken_in` is a state of the
    code with a false claim. `pending` and `timers` are as in `SessionRun`, when time began to pass.
    With a judge of `choices`, the run ends where the code takes another outcome than the trace.
    """

    runner: Runner
    judge: TimeJudge
    trace: Trace
    is_patient: bool = False
    choices: ChoiceJudge | None = None
    is_long: bool = False

    def __post_init__(self) -> None:
        """Nothing has run yet."""
        self.stopped: ReplayStopped | None = None
        self.is_failure = False
        self.lacks_progress = False
        self.broken_in: Named | None = None
        self.position = 0
        self.firings = 0
        self.pending: set[str] = set()
        self.timers: set[str] = set()
        self.fair_steps: set[tuple[str, str]] = set()
        self._has_leapt = False
        self._last = Firing()
        self._shown: Named = {}
        self._is_explained = True

    def take(self) -> None:
        """Take the run. The session need not expect what time has left, so `close` may fail."""
        self.runner.take(self.trace.named(0), self._steps())

    def _steps(self) -> Iterator[ProposedStep]:
        """Propose the steps. Time may take some of them, or lead the code off the trace."""
        trace = self.trace
        at = 0
        while True:
            if at in trace.meta.time_passes:
                self._pause(at)
                if self.stopped is not None:
                    break
                reached = (x for x in range(at, len(trace)) if self.judge.is_at(trace.named(x)))
                at = next(reached, len(trace))
                self.runner.session.trail = None  # It has not heard of those steps.
            if at >= len(trace.labels):
                break
            at += 1
            yield (tried := TriedStep(AllowedStep.of(trace, at, self.runner.setup.background)))
            if tried.failure is not None and self._is_choice(at, tried.failure):
                break
            if (failure := tried.failure) is not None:  # Time has changed what `project` hides.
                self.position = at
                reason = f"{step_text(trace.labels[at - 1])} fails afterwards: {failure.reason}"
                self.stopped = ReplayStopped(failure.outcome, reason, failure.differences)
                break
        yield BreakOff()

    def _is_choice(self, at: int, failure: ReplayStopped) -> bool:
        choices = self.choices
        if choices is None or failure.outcome is not Outcome.STATE_MISMATCH:
            return False
        label = self.trace.labels[at - 1]
        before, after = self.trace.states[at - 1 : at + 1]
        shown = self.runner.session.project()
        if choices.is_other_outcome(before, label, after, shown):
            return True
        asked = AskedStep(lambda history: choices.like(history.last, label), IGNORE)
        judge = BackgroundJudge(choices, None if label.action in choices.background else asked)
        return bool(choices.background) and judge.explains([choices.begun(before)], shown)

    def _pause(self, position: int) -> None:
        trace = self.trace
        self.position = position
        self._shown = {}
        self.pending.update(self.runner.session.pending)
        self.timers.update(self.runner.session.timers)
        try:
            if not self.judge.begin(_history(trace, position)):
                raise ReplayStopped(Outcome.INCONCLUSIVE, "the spec cannot follow the code")
            self._fire()
            for _ in range(_ROUNDS):
                self._round()
            self._await_progress()
            self._await_slow_timers()
            self.fair_steps |= self.judge.fair_steps
        except ReplayStopped as stopped:
            self.stopped = stopped
        except (UsageError, SpecErrors, CapacityLimitReached) as error:  # past the spec's bounds
            self.stopped = ReplayStopped(Outcome.INCONCLUSIVE, f"the spec cannot follow: {error}")

    @property
    def is_hasty(self) -> bool:
        """True if something went wrong that a patient run may prove or refute."""
        is_open = self.stopped is not None and not (self.is_failure or self._last.is_cut_short)
        return is_open and (self._has_leapt or self.lacks_progress)

    @property
    def _is_conclusive(self) -> bool:
        return self.judge.is_conclusive and not self._has_leapt

    @property
    def _has_timers(self) -> bool:
        """Years add up, and dates have an end."""
        return bool(self._last.deadlines) and self._last.now < 2 * NEVER

    def _round(self) -> None:
        """Let the timers fire that are pending now, unless they are cancelled."""
        due = set(self._last.deadlines)
        steady = max(_STEADY, PATIENT_FIRINGS - self.firings if self.is_patient else 0)
        began = self._last.now
        for fired in count():
            due.intersection_update(self._last.deadlines)
            if not (due and self._has_timers):
                return
            if fired > steady + _MOST:  # There are too many to take them one by one.
                due = {max(due)}
            reach = began + (self._last.now - began) * steady / _MOST
            if fired == _MOST and reach < min(due):  # At this rate, patience would be in vain.
                steady = fired
            self._fire(leap_to=min(due) if fired >= steady else 0)

    def _await_slow_timers(self) -> None:
        """A program does not tell of its distant timers, so only more time can show them."""
        deadline = Deadline(None if self.is_patient else _LONG_SECONDS)
        is_wanted = self._last.is_guessed and (self.is_long or self.is_patient)
        for _ in range(_LONG_ROUNDS if is_wanted else 0):
            if not deadline.is_over:
                self._round()

    def _await_progress(self) -> None:
        """Let time pass until each fair step that is enabled now was taken or disabled."""
        judge = self.judge
        judge.expect_progress()
        rounds = ROUNDS_FOR_PROGRESS if self.is_patient else _QUICK_ROUNDS_FOR_PROGRESS
        for number in range(rounds + LEAPS_FOR_PROGRESS):
            if not (judge.may_owe and self._has_timers):
                break
            if number >= rounds:  # The code may poll until a distant time has come.
                self._fire(leap_to=self._last.now + 2 ** (number - rounds))
            self._round()
        has_timers = bool(self._last.deadlines)
        is_waiting = self.runner.session.is_waiting
        if (owed := judge.owed(self._shown, has_timers=has_timers, is_waiting=is_waiting)) is None:
            return
        label, after = owed
        self.lacks_progress = True
        is_sure = self.is_patient or not (has_timers or self._has_leapt)
        self.is_failure = is_sure and not self._last.is_cut_short
        reason = f"it does not take {step_text(label)}, which is fair and stays enabled"
        if self._last.is_cut_short:
            reason += f", {too_slow(self._last)}"
        elif self._last.is_guessed:
            reason += f", in {duration(self._last.now)} of its clock"
        elif has_timers:
            reason += f", in {self.firings:,} firings of timers"
        else:
            reason += "; no timer is left"
        reason += f"; {self.stopped.reason}" if self.stopped else ""
        raise ReplayStopped(Outcome.STATE_MISMATCH, reason, state_differences(after, self._shown))

    def _fire(self, leap_to: float = 0) -> None:
        """Let a timer fire, and judge the state. A step may take `LATE` to end, as any other."""
        self._has_leapt |= leap_to > min(self._last.deadlines, default=leap_to)
        self._fire_and_follow(leap_to)
        limit = self._last.now + LATE
        for _ in range(_MOST):
            if self._is_explained or min(self._last.deadlines, default=limit) >= limit:
                break
            self._fire_and_follow(0)
        takes_many_steps = self._last.is_guessed or bool(self.runner.setup.background)
        may_be_far = takes_many_steps and self.judge.is_cut
        broken = self.judge.broken(
            self._shown, is_explained=self._is_explained, may_be_far=may_be_far
        )
        if self._is_explained and not broken:
            return
        differences = self.judge.differences(self._shown)
        if broken:
            self.broken_in = self._shown
            self.is_failure = self._is_conclusive
            reason = f"it breaks {', '.join(broken)}"
        elif may_be_far:
            reason = "the spec has too many runs to search them all for the code's state"
        else:
            reason = "no timeout or internal step of the spec leads to the code's state"
        raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, self._with_cause(reason), differences)

    def _fire_and_follow(self, leap_to: float) -> None:
        self.firings += 1
        if self.runner.given_up:
            raise ReplayStopped(Outcome.INCONCLUSIVE, "the run was given up")
        self._last = self.runner.session.pass_time(leap_to)
        for raised, is_codes in self._last.raised:
            stopped = ReplayStopped(Outcome.RAISED, self._with_leap(raised))
            if is_codes and self._is_conclusive:
                self.is_failure = True
                raise stopped
            self.stopped = self.stopped or stopped  # It may yet lead to a lack of progress.
        shown = self.runner.session.project()
        if shown != self._shown:
            self._shown = shown
            self._is_explained = self.judge.follow(shown)

    def _with_leap(self, reason: str) -> str:
        return f"{reason}, once the clock has leapt ahead" if self._has_leapt else reason

    def _with_cause(self, reason: str) -> str:
        pending = listed(self.pending)
        return self._with_leap(reason) + (f"; still pending then: {pending}" if pending else "")


def with_pauses(trace: Trace, positions: Sequence[int]) -> Trace:
    """A trace that ends with the last of the states in which time passes."""
    last = positions[-1]
    meta = replace(trace.meta, time_passes=tuple(positions))
    return replace(trace, states=trace.states[: last + 1], labels=trace.labels[:last], meta=meta)


def _take_each_action(runner: Runner, spec: SpecSteps, trace: Trace) -> None:
    """Take each action that is possible on a trace or near it, to see what it does with time."""
    own = [AllowedStep.of(trace, at) for at in range(1, len(trace))]
    ways: dict[State, list[AllowedStep]] = {}
    for length in range(len(trace)):
        for state in spec.starts(_history(trace, length)):
            ways.setdefault(state, own[:length])
    waiting = list(ways)
    tried = set[str]()
    for state in islice(waiting, SEARCHED):
        for step in spec.successors(state):
            if isinstance(step.target, Trap):
                continue
            last = AllowedStep(step.label, spec.named(state), spec.named(step.target))
            if step.label.action not in tried:
                tried.add(step.label.action)
                runner.take(trace.named(0), [*ways[state], last])
            if step.target not in ways:
                ways[step.target] = [*ways[state], last]
                waiting.append(step.target)


def _history(trace: Trace, length: int) -> History:
    path = tuple((trace.labels[at], trace.named(at + 1)) for at in range(length))
    return History(trace.named(0), path)


def taken_again(
    trace: Trace, instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...]
) -> tuple[TimedRun, TimeJudge]:
    """Let time pass in a saved trace. Return the finished run and its judge."""
    setup = SessionSetup.of(instance.ir, instance.reference(), trace.meta.processes, adapter)
    with Runner.threaded(setup, trace.meta.parameters, flaws) as runner:
        if isinstance(adapter, LayeredAdapter):
            _take_each_action(runner, SpecSteps(observable(instance)), trace)
        judge = TimeJudge(instance, adapter)
        run = TimedRun(
            runner, judge, trace, is_patient=True, choices=ChoiceJudge(instance, adapter)
        )
        run.take()
    return run, judge


def replayed(
    trace: Trace,
    instance: Instance,
    adapter: AnyAdapter,
    flaws: tuple[str, ...],
    at_once: ReplayResult,
) -> ReplayResult:
    """The result of a saved trace in which time passes. The code has followed it `at_once`."""
    run, judge = taken_again(trace, instance, adapter, flaws)
    settled = OmissionKind.PENDING_WORK, OmissionKind.NOTHING_REPLAYED
    omissions = tuple(x for x in at_once.omissions if x.kind not in settled)
    omissions += tuple(judge.omissions)
    result = replace(at_once, omissions=omissions, notes=sentences(omissions))
    if run.stopped is None:
        return result
    return replace(
        result,
        outcome=run.stopped.outcome,
        step=run.position,
        label=trace.labels[run.position - 1] if run.position else None,
        reason=f"as time passes, {run.stopped.reason}",
        differences=run.stopped.differences,
        stopped_in=run.broken_in,
        unfounded="",
    )
