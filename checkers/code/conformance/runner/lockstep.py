"""Takes runs one step at a time, each in a new session, under the limits of time."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, wait
from contextlib import closing, suppress
from copy import deepcopy
from enum import Enum
from functools import cache, lru_cache, partial
from operator import methodcaller
from typing import NamedTuple

from quorate.harness.adapter import Adapter, Control
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.session_run import (
    LONG_WAIT,
    SHORT_WAIT,
    InlineExecutor,
    ReasonParts,
    ReplayStopped,
    SessionRun,
    is_passive,
    leave_behind,
)
from quorate.harness.lockstep.setup import SessionSetup
from quorate.harness.lockstep.torn_steps import ends_after_crash
from quorate.harness.outside import note_broken
from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.ir.nodes import Kind
from quorate.language.observable import observable
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.support.plurals import counted
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome, stored

from ...judge import Judge
from ...judge.keys import Undecidable
from .runs import AllowedStep, ForbiddenStep, KeyedStep, ProposedStep
from .timeouts import CallTimer, StopReason, work_for

REFUSALS = Outcome.STEP_REFUSED, Outcome.RAISED
"""The outcomes by which code may turn a forbidden step away."""
_EVERY = 0.1  # polling interval in seconds
_EVALUATED = 1 << 14  # pairs of a state and an action whose steps are kept


class RunPhase(Enum):
    """The parts of a run. PENDING is the work that goes on after its last step."""

    START = "start"
    STEP = "step"
    PENDING = "pending"
    CLOSE = "close"


class RunStop(NamedTuple):
    """A failure of a run, and the phase in which it happened."""

    phase: RunPhase
    stopped: ReplayStopped


class Runner:
    """Runs code in one instance. Once it is `given_up`, it takes no further step.

    `session` is the latest one. `sessions`, `steps` and `tears` count the sessions that have
    started, the steps that were begun, and the crashes between the effects of a step.
    """

    def __init__(
        self, instance: Instance, adapter: Adapter, flaws: tuple[str, ...], patience: float
    ) -> None:
        self.setup = SessionSetup.of(instance, adapter, patience)
        self.parameters = stored(instance.parameters)
        self.compared = ComparedVariableCounts()
        self.calls = InlineExecutor()
        self.session = self.setup.session(self.calls, self.compared)
        self.given_up = False
        self.sessions = 0
        self.steps = 0
        self.tears = 0
        self._flaws = flaws
        self._failure: ReplayStopped | None = None  # of the step whose claims are being judged
        self._judge = cache(lambda: Judge(observable(instance)))
        self._actions = instance.ir.actions
        self._is_passive = is_passive(instance.ir)
        self._spare = LONG_WAIT
        self._steps_of = lru_cache(_EVALUATED)(
            partial(_steps_of, AutoCapacityEvaluator(instance, instance))
        )

    def watch(
        self,
        work: Callable[[], None],
        deadline: Deadline = NO_DEADLINE,
        tell: Callable[[int], None] = lambda steps: None,
    ) -> StopReason:
        """Do work that uses this runner, and give it up at the deadline or if a call hangs.

        It will `tell` the number of steps regularly.
        A runner can be watched only once, since a call that hangs keeps its thread.
        """
        future = Future[None]()
        # A daemon: a call that never returns must not keep the process from ending.
        thread = threading.Thread(target=work_for, args=(future, work, self.calls), daemon=True)
        ended = StopReason.DONE
        with closing(CallTimer(self.calls, self.setup.call_limit, self.setup.patience)) as timer:
            thread.start()
            while True:
                try:
                    if wait([future], _EVERY).done:
                        thread.join()  # before anybody forks
                        future.result()
                        return ended
                    tell(self.steps)
                except KeyboardInterrupt:
                    ended = StopReason.INTERRUPTED
                    self.given_up = True
                if timer.is_over():
                    self.given_up = True
                    leave_behind(thread)
                    return ended if ended is StopReason.INTERRUPTED else StopReason.STUCK
                if ended is StopReason.DONE and deadline.is_over:
                    ended = StopReason.LATE
                    self.given_up = True

    def stuck(self) -> ReplayStopped:
        """The failure of the call that does not return, or of the step that has left it stuck."""
        if self._failure is not None:
            return self._failure
        if raised := self.session.background.raised():
            return ReplayStopped(Outcome.RAISED, raised)
        seconds = counted(self.setup.patience, "second")
        reason = f"{self.calls.doing} did not return within {seconds}"
        parts = ReasonParts(reason, self.session.still_running())
        return ReplayStopped(Outcome.INCONCLUSIVE, parts)

    def named(self, state: State) -> Named:
        """A state as the adapter gets it."""
        return dict(zip(self.setup.variables, state, strict=True))

    def start(self, initial: Named, seed: int = 0) -> SessionRun:
        """Start a session. Raises ReplayStopped.

        Copying an earlier one would hide state that sessions share by mistake.
        """
        self.session = session = self.setup.session(self.calls, self.compared)
        session.seed = seed
        try:
            session.start(self.parameters, self._flaws, initial)
        except ReplayStopped:
            session.close()
            raise
        self.sessions += 1
        return session

    def take(
        self,
        initial: Named,
        steps: Iterable[ProposedStep],
        *,
        seed: int = 0,
        waits: bool = False,
        fork_of: SessionRun | None = None,
    ) -> list[RunStop]:
        """Take a run in a new session, or in a copy of one. Return its failures.

        The next step is read only after the last has agreed, so a generator can follow the run.
        With `waits`, work that is pending after the last step gets real time.
        """
        try:
            session = self.start(initial, seed) if fork_of is None else fork_of.fork()
        except ReplayStopped as stopped:
            return [RunStop(RunPhase.START, stopped)]
        stops = []
        phase = RunPhase.STEP
        last: Named | None = initial
        try:
            for step in steps:
                if self.given_up:
                    break
                last = self._judged_step(session, step)
            else:
                phase = RunPhase.PENDING
                self._finish(session, last, waits=waits)
        except ReplayStopped as stopped:
            stops.append(RunStop(phase, stopped))
        finally:
            stops += self._close(session)
        return stops

    def ask(
        self, label: Label, before: Named, after: Named, *, forbidden: bool
    ) -> tuple[ReplayStopped | None, Named]:
        """Ask the latest session for a step. Return its failure, if any, and the state after it.

        Raises ReplayStopped if no state is shown, unless the step was broken off.
        """
        self.steps += 1
        failure = None
        try:
            self.session.take(label, before, after, forbidden=forbidden)
        except ReplayStopped as stopped:
            failure = stopped
        try:
            return failure, self.session.project()
        except (ReplayStopped, UsageError):
            if failure is None or (failure.outcome in REFUSALS and not failure.partly):
                raise
        return failure, {}

    def end(self) -> None:
        """Close the latest session, if it is open."""
        if self.session.has_session:
            self.session.close()

    def _judged_step(self, session: SessionRun, step: ProposedStep) -> Named | None:
        """Have the claims judged unless a step agrees, since a stage may excuse anything else."""
        try:
            last = self._step(session, step)
        except ReplayStopped as stopped:
            if stopped.differences or stopped.outcome is not Outcome.INCONCLUSIVE:  # It has ended.
                self._failure = stopped
                self._judge_claims(step)
                self._failure = None
            raise
        except (Undecidable, CapacityLimitReached):
            self._judge_claims(step)
            raise
        if last is None and isinstance(step, ForbiddenStep):
            self._judge_claims(step)
        return last

    def _step(self, session: SessionRun, step: ProposedStep) -> Named | None:
        """Take a step. Return the state in which the code then is, if the spec has just one."""
        self.session = session
        match step:
            case AllowedStep(label, before, after, torn_from):
                self.steps += 1
                session.step(label, before, after)
                if torn_from is not None:
                    self._tear(session, torn_from, label)
                return after
            case ForbiddenStep(label, before, is_allowed, refusals):
                is_ignored = session.attempt(label, before, is_allowed)
                refusals[label.action] += is_ignored
                return before if is_ignored else None
            case KeyedStep():
                self.steps += 1
                self._step_of_key(session, step)
                return None

    def _judge_claims(self, step: ProposedStep) -> None:
        with suppress(ReplayStopped, UsageError):
            if isinstance(step, KeyedStep):
                moves = list(zip(step.before, self._views(step), strict=True))
            else:
                moves = [(step.before, self.session.project())]
            for before, shown in moves:
                after = step.after if isinstance(step, AllowedStep) else before
                note_broken(self._judge().broken([before, after], shown), step.label.action)

    def _step_of_key(self, session: SessionRun, step: KeyedStep) -> None:
        session.select_key(step.key)
        session.take(step.label, step.before[step.key], step.after)
        if effects := session.effects():
            reason = f"beyond the spec's step it did: {', '.join(effects)}"
            raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, reason)
        result = session.result
        step.judge(list(self._views(step)), result)

    def _views(self, step: KeyedStep) -> Iterator[Named]:
        is_copied = self.setup.adapter.control is Control.SCHEDULED
        for key in range(len(step.before)):
            self.session.select_key(key)
            view = self.session.project()  # It may fill the same containers for the next key.
            yield view if is_copied else deepcopy(dict(view))

    def _tear(self, session: SessionRun, state: State, struck: Label) -> None:
        crashes = (label for label, _ in self._spec_steps(state, Kind.CRASH))
        ends = partial(ends_after_crash, state, self._spec_steps, struck)
        self.tears += session.tear(crashes, lambda: map(self.named, ends()))

    def _spec_steps(self, state: State, kind: Kind | None) -> Iterator[tuple[Label, State]]:
        """The spec's steps of a kind, or of any. They are computed only as they are read."""
        for action in self._actions:
            if kind in (None, action.kind):
                self.calls.number += 1  # This time is not that of a call which hangs.
                yield from self._steps_of(state, action.name)

    def _finish(self, session: SessionRun, last: Named | None, *, waits: bool) -> None:
        self.session = session
        began = time.monotonic()
        must_stay = self._is_passive and last is not None
        try:
            session.finish(last or {}, self._spare if waits else 0, passive=must_stay)
        finally:
            # A long wait counts as a second or more, so that endless work is not waited for again.
            spent = time.monotonic() - began
            self._spare = max(0, self._spare - (spent if spent < SHORT_WAIT else max(spent, 1)))

    def _close(self, session: SessionRun) -> list[RunStop]:
        had_raised = session.has_raised
        problem = session.close()
        if session.has_raised and not had_raised:
            return [RunStop(RunPhase.PENDING, ReplayStopped(Outcome.RAISED, problem))]
        if problem and not self.given_up:
            return [RunStop(RunPhase.CLOSE, ReplayStopped(Outcome.ADAPTER_ERROR, problem))]
        return []


def _steps_of(spec: AutoCapacityEvaluator, state: State, action: str) -> list[tuple[Label, State]]:
    steps, _ = spec(methodcaller("steps_of", action, state))
    return [(step.label, step.target) for step in steps if not isinstance(step.target, Trap)]
