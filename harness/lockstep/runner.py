"""The runner, which takes every run on an adapter: of a campaign, a replay or a search for lines.

Its callers propose steps. It starts the session, takes them, waits for pending work, and closes.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Future, wait
from contextlib import closing, contextmanager, suppress
from copy import deepcopy
from enum import Enum
from functools import lru_cache, partial
from operator import methodcaller
from typing import TYPE_CHECKING, NamedTuple

from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.ir.nodes import Kind
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.support.plurals import counted
from quorate.support.processes import announce_finding
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome, Setting, stored

from ..adapter import AnyAdapter, Control
from ..coroutines import strict_awaiting
from .calls import CallExecutor, InlineExecutor, ThreadExecutor, leave_behind
from .coverage import ComparedVariableCounts
from .session_run import LONG_WAIT, SHORT_WAIT, SessionRun
from .setup import SessionSetup
from .steps import (
    AllowedStep,
    BreakOff,
    ChosenStep,
    ForbiddenStep,
    KeyedStep,
    ProposedStep,
    Step,
    TriedStep,
    UncomparedStep,
)
from .stops import ReasonParts, ReplayStopped
from .timeouts import CallTimer, StopReason, work_for
from .torn_steps import ends_after_crash, steps_from

if TYPE_CHECKING:  # It takes long to import, and many adapters do not need it.
    from ..event_loop.sessions import SessionDriver

ClaimJudge = Callable[[Label, Sequence[Named], Named], None]
"""Gets a step, the spec's states before and after it, and a state of the code that may differ."""
_SpecSteps = Callable[[State, Kind | None], Iterable[tuple[Label, State]]]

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

    `session` is the latest one, and `shown` its last state that agreed. `sessions`, `steps` and
    `tears` count the sessions that have started, the steps that were begun, and the crashes between
    the effects of a step. `close_problem` is the error in closing the last run's session.
    """

    def __init__(
        self,
        setup: SessionSetup,
        parameters: Mapping[str, Setting],
        flaws: tuple[str, ...],
        executor: CallExecutor | None = None,
    ) -> None:
        self.setup = setup
        self.parameters = parameters
        self.compared = ComparedVariableCounts()
        self.calls = InlineExecutor()
        self._executor = executor or self.calls
        self.session = SessionRun(setup, self._executor, self.compared)
        self.judge: ClaimJudge | None = None
        self.shown: Named = {}
        self.close_problem = ""
        self.given_up = False
        self.sessions = 0
        self.steps = 0
        self.tears = 0
        self._flaws = flaws
        self._failure: ReplayStopped | None = None  # of the step whose claims are being judged
        self._spare = LONG_WAIT
        self._spec_steps: _SpecSteps = partial(_all_steps, setup)

    @classmethod
    def of(
        cls, instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...], patience: float
    ) -> Runner:
        """A runner for many runs. Its calls have time limits only under `watch`."""
        setup = SessionSetup.of(
            instance.ir, instance.reference(), instance.processes, adapter, patience
        )
        runner = cls(setup, stored(instance.parameters), flaws)
        runner._spec_steps = _steps_by_action(instance, runner.calls)
        return runner

    @classmethod
    @contextmanager
    def threaded(
        cls, setup: SessionSetup, parameters: Mapping[str, Setting], flaws: tuple[str, ...]
    ) -> Iterator[Runner]:
        """A runner for a single run. It hands each call to a thread, with a time limit."""
        calls = ThreadExecutor(setup.call_limit)
        with strict_awaiting(setup.adapter), closing(calls):
            yield cls(setup, parameters, flaws, calls)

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
        with closing(CallTimer(self.calls, self.setup.call_limit, self.setup.idle_limit)) as timer:
            while True:
                try:
                    if ended is StopReason.DONE:  # Only an interrupt leads here again.
                        thread.start()
                    while not wait([future], _EVERY).done:
                        if timer.is_over():
                            self.given_up = True
                            leave_behind(thread)
                            return ended if ended is StopReason.INTERRUPTED else StopReason.STUCK
                        if ended is StopReason.DONE and deadline.is_over:
                            ended = StopReason.LATE
                            self.given_up = True
                        tell(self.steps)
                    thread.join()  # before anybody forks
                    break
                except KeyboardInterrupt:
                    ended = StopReason.INTERRUPTED
                    self.given_up = True
                    if future.cancel():  # The thread may never have started.
                        return ended
        future.result()
        return ended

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

    def look(self) -> Named:
        """A copy of the latest session's state. Raises ReplayStopped."""
        return deepcopy(dict(self.session.project()))

    @contextmanager
    def uncounted(self) -> Iterator[None]:
        """A block whose runs do not add to the counts."""
        counts = self.sessions, self.steps, self.tears
        yield
        self.sessions, self.steps, self.tears = counts

    # -- whole runs --------------------------------------------------------------------------------

    def take(
        self,
        initial: Named,
        steps: Iterable[ProposedStep],
        *,
        seed: int = 0,
        waits: bool = False,
        may_differ: bool = False,
        chosen: Callable[[Named], Named] | None = None,
        fork_of: SessionRun | None = None,
        before_close: Callable[[RunStop | None], None] = lambda _: None,
    ) -> list[RunStop]:
        """Take a run in a new session, or in a copy of one. Return its failures.

        The next step is read only after the last has agreed, so a generator can follow the run.
        With `waits`, work that is pending after the last step gets real time. With `may_differ`,
        the first state need not be `initial`. For `chosen`, see `SessionRun.start`. `before_close`
        gets the failure so far, if any.
        """
        try:
            session = self._new_session(seed) if fork_of is None else fork_of.fork()
        except ReplayStopped as stopped:
            return [RunStop(RunPhase.START, stopped)]
        stop = None
        phase = RunPhase.START
        try:
            try:
                if fork_of is None:
                    self._begin(initial, chosen, may_differ=may_differ)
                phase = RunPhase.STEP
                last: Named | None = initial if fork_of else session.initial
                for step in steps:
                    if self.given_up or isinstance(step, BreakOff):
                        break
                    self.session = session
                    last = self.step(step)
                else:
                    phase = RunPhase.PENDING
                    self._finish(session, last, waits=waits)
            except ReplayStopped as stopped:
                stop = RunStop(phase, stopped)
                announce_finding(stopped.reason)
            before_close(stop)
        finally:
            at_close = self._close(session)
        return list(filter(None, [stop] if phase is RunPhase.START else [stop, at_close]))

    async def take_on_loop(
        self,
        driver: SessionDriver,
        initial: Named,
        way: Iterable[tuple[Label, Named, Named]],
        work: Callable[[], Awaitable[object]],
        *,
        has_fault: bool,
    ) -> None:
        """Take a run as one program on the scheduled loop, so that a schedule can repeat it.

        After the steps of the `way`, the `work` may overlap steps or interrupt them. A failure ends
        the loop's run. `take` has the same kind of driver behind each call of a scheduled session.
        """
        loop = driver.loop
        loop.scheduler.fault_free = True
        try:
            await driver.start(self.setup.adapter, self.parameters, self._flaws, self.setup.spec)
            await driver.begin(initial)
            await driver.connect()
            for step in way:
                await driver.step(*step)
                if step[0].kind is Kind.CRASH:  # It has lost nothing.
                    loop.files.disk.settle(lambda _: True)
                await driver.follow(step)
            await work()
        except Exception as error:
            if not driver.end_unless_codes(error):
                raise
        loop.scheduler.fault_free = True
        await loop.idle()
        try:
            await driver.close()
        except Exception as error:
            # The session need not expect what a fault has left.
            if not (has_fault or driver.end_unless_codes(error)):
                raise

    # -- the parts of a run, for a caller that keeps a session -------------------------------------

    def start(self, initial: Named) -> SessionRun:
        """Start a session. Raises ReplayStopped."""
        session = self._new_session(seed=0)
        try:
            self._begin(initial, None, may_differ=False)
        except ReplayStopped:
            session.close()
            raise
        return session

    def step(self, step: Step | TriedStep) -> Named | None:
        """Take a step in the latest session. Raises ReplayStopped.

        Return the state in which the code then has to be, if the spec has just one.
        """
        if not isinstance(step, TriedStep):
            return self._judged_step(step)
        try:
            return self._judged_step(step.step)
        except ReplayStopped as stopped:
            step.failure = stopped
            return None

    def ask(
        self, label: Label, before: Named, after: Named, *, forbidden: bool
    ) -> tuple[ReplayStopped | None, Named]:
        """Ask the latest session for a step. Return its failure, if any, and the state after it.

        Raises ReplayStopped if no state is shown, unless the step was broken off.
        """
        self.step(tried := TriedStep(UncomparedStep(label, before, after, forbidden)))
        failure = tried.failure
        try:
            return failure, self.session.project()
        except (ReplayStopped, UsageError):
            if failure is None or failure.is_refusal:
                raise
        return failure, {}

    def end(self) -> None:
        """Close the latest session, if it is open."""
        if self.session.has_session:
            self.session.close()

    def _new_session(self, seed: int) -> SessionRun:
        """Copying an earlier session would hide state that sessions share by mistake."""
        self.session = SessionRun(self.setup, self._executor, self.compared)
        self.session.seed = seed
        return self.session

    def _begin(
        self, initial: Named, chosen: Callable[[Named], Named] | None, *, may_differ: bool
    ) -> None:
        try:
            self.shown = self.session.start(self.parameters, self._flaws, initial, chosen)
        except ReplayStopped as stopped:
            if not may_differ or stopped.outcome is not Outcome.STATE_MISMATCH:
                raise
        self.sessions += 1

    def _judged_step(self, step: Step) -> Named | None:
        """Have the claims judged unless a step agrees, since a stage may excuse anything else."""
        try:
            last = self._step(self.session, step)
        except ReplayStopped as stopped:
            if stopped.differences or stopped.outcome is not Outcome.INCONCLUSIVE:  # It has ended.
                self._failure = stopped
                self._judge_claims(step)
                self._failure = None
            raise
        except CapacityLimitReached:
            self._judge_claims(step)
            raise
        if last is None and isinstance(step, ForbiddenStep):
            self._judge_claims(step)
        return last

    def _step(self, session: SessionRun, step: Step) -> Named | None:
        match step:
            case AllowedStep(label, before, after, torn_from, is_passed):
                self.steps += 1
                self.shown = session.step(label, before, after, is_passed=is_passed)
                if torn_from is not None:
                    self._tear(session, torn_from, label)
                return after
            case ChosenStep():
                self.steps += 1
                taken, self.shown = session.chosen_step(step)
                if taken.torn_from is not None:
                    self._tear(session, taken.torn_from, taken.label)
                return taken.after
            case ForbiddenStep(label, before, is_allowed, refusals):
                is_ignored = session.attempt(label, before, is_allowed)
                refusals[label.action] += is_ignored
                return before if is_ignored else None
            case UncomparedStep(label, before, after, is_forbidden):
                self.steps += 1
                session.take(label, before, after, forbidden=is_forbidden)
                return after
            case KeyedStep():
                self.steps += 1
                self._step_of_key(session, step)
                return None

    def _judge_claims(self, step: Step) -> None:
        if self.judge is None or isinstance(step, UncomparedStep):
            return
        step = step.asked if isinstance(step, ChosenStep) else step
        with suppress(ReplayStopped, UsageError):
            if isinstance(step, KeyedStep):
                moves = list(zip(step.before, self._views(step), strict=True))
            else:
                moves = [(step.before, self.session.project())]
            for before, shown in moves:
                after = step.after if isinstance(step, AllowedStep) else before
                self.judge(step.label, [before, after], shown)

    def _step_of_key(self, session: SessionRun, step: KeyedStep) -> None:
        session.select_key(step.key)
        for key, after in step.struck.items():
            session.lose_messages(key, step.before[key], after)
        session.take(step.label, step.before[step.key], step.after)
        if effects := session.effects():
            reason = f"beyond the spec's step it did: {', '.join(effects)}"
            raise ReplayStopped(Outcome.UNEXPECTED_EFFECT, reason)
        result = session.result
        views = list(self._views(step))
        try:
            step.judge(views, result)
        except Exception:  # The states are not explained, and the stage may drop the run.
            self._judge_claims(step)
            raise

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

    def _finish(self, session: SessionRun, last: Named | None, *, waits: bool) -> None:
        self.session = session
        began = time.monotonic()
        must_stay = self.setup.is_passive and last is not None
        try:
            session.finish(last or {}, self._spare if waits else 0, passive=must_stay)
        finally:
            # A long wait counts as a second or more, so that endless work is not waited for again.
            spent = time.monotonic() - began
            self._spare = max(0, self._spare - (spent if spent < SHORT_WAIT else max(spent, 1)))

    def _close(self, session: SessionRun) -> RunStop | None:
        had_raised = session.has_raised
        problem = self.close_problem = session.close()
        if problem:
            announce_finding(problem)
        if session.has_raised and not had_raised:
            return RunStop(RunPhase.PENDING, ReplayStopped(Outcome.RAISED, problem))
        if problem and not self.given_up:
            return RunStop(RunPhase.CLOSE, ReplayStopped(Outcome.ADAPTER_ERROR, problem))
        return None


def _all_steps(setup: SessionSetup, state: State, _: Kind | None) -> Iterator[tuple[Label, State]]:
    if setup.semantics is not None:
        yield from steps_from(state, setup.semantics)


def _steps_by_action(instance: Instance, calls: InlineExecutor) -> _SpecSteps:
    """Give the spec's steps of a kind, or of any. They are computed only as they are read."""
    spec = AutoCapacityEvaluator(instance, instance)
    actions = instance.ir.actions

    @lru_cache(_EVALUATED)
    def steps_of(state: State, action: str) -> list[tuple[Label, State]]:
        steps, _ = spec(methodcaller("steps_of", action, state))
        return [(step.label, step.target) for step in steps if not isinstance(step.target, Trap)]

    def steps(state: State, kind: Kind | None) -> Iterator[tuple[Label, State]]:
        for action in actions:
            if kind in (None, action.kind):
                calls.excuse()
                yield from steps_of(state, action.name)

    return steps
