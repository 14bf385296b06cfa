"""Drives code along runs of a spec, comparing states after every step."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial
from operator import methodcaller
from typing import NamedTuple, Protocol

from quorate.harness.adapter import Adapter
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.results import SpecResults
from quorate.harness.lockstep.session_run import (
    InlineExecutor,
    ReplayStopped,
    SessionRun,
    is_passive,
)
from quorate.harness.lockstep.setup import call_limit, with_strings
from quorate.harness.lockstep.torn_steps import ends_after_crash
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.support.limits import Deadline, LimitReached
from quorate.support.plurals import counted
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome

from ..result import Divergence
from ..runner.runs import SpecRun
from ..runner.timeouts import StopReason, W, WalkDriver, run_with_timeouts
from .sizes import Parameters

_TEARS = 20  # crashes between the effects of one action in one size: each copies the session
_ACCIDENTS = LookupError, TypeError, AttributeError, ArithmeticError, NameError
"""Exceptions by which code does not say that it is full."""


class RunFailure(NamedTuple):
    """A run up to the step on which the code disagrees.

    The code `declines` if it refuses the step, waits, or raises on purpose. With `has_begin` the
    session was given the initial state. It `hangs` if a call has not returned.
    """

    run: SpecRun
    divergence: Divergence
    declines: bool
    has_begin: bool
    hangs: bool = False

    @property
    def key(self) -> object:
        """The part that stays the same while the failure is shrunk."""
        label = self.divergence.label
        return label and label.action, self.divergence.outcome


@dataclass
class RunCounts:
    """The runs and steps that were driven, and the crashes between the effects of a step."""

    runs: int = 0
    steps: int = 0
    tears: int = 0
    actions: Counter[str] = field(default_factory=Counter)
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)

    def add(self, other: RunCounts) -> None:
        """Merge the counts of other runs."""
        self.runs += other.runs
        self.steps += other.steps
        self.tears += other.tears
        self.actions += other.actions
        self.compared.add(other.compared)


class _Driver(WalkDriver[W], Protocol[W]):
    @property
    def failure(self) -> object:
        """The first failure, or None."""


@dataclass(frozen=True)
class CodeUnderTest:
    """An adapter with its flaws, and the seconds that a call may take."""

    adapter: Adapter
    flaws: tuple[str, ...]
    patience: float
    deadline: Deadline

    def failure(
        self,
        instance: Instance,
        parameters: Parameters,
        runs: Iterable[SpecRun],
        done: RunCounts | None = None,
        tell: Callable[[int], None] = lambda steps: None,
    ) -> RunFailure | None:
        """Drive runs until one fails. Raises LimitReached and KeyboardInterrupt."""
        drive = _RunDriver(self, instance, parameters, done or RunCounts())
        return drive.stuck() if self.gets_stuck(drive, runs, instance, tell) else drive.failure

    def gets_stuck(
        self, drive: _Driver[W], runs: Iterable[W], instance: Instance, tell: Callable[[int], None]
    ) -> bool:
        """Drive runs, and return True if a call hangs. Raises as `failure` does."""
        self.deadline.check()
        limit = call_limit(self.patience, self.adapter, instance.processes)
        driven = partial(run_with_timeouts, call_limit=limit, idle_limit=self.patience)
        match driven(drive, runs, deadline=self.deadline, tell=tell):
            case StopReason.STUCK:
                return True
            case StopReason.INTERRUPTED:
                raise KeyboardInterrupt
            case StopReason.LATE if drive.failure is None:
                raise LimitReached
        return False


class _RunDriver:
    """Drives runs, each in a new session, until one fails."""

    def __init__(
        self, code: CodeUnderTest, instance: Instance, parameters: Parameters, done: RunCounts
    ) -> None:
        self.calls = InlineExecutor()
        self.done = done
        self.given_up = False
        self.failure: RunFailure | None = None
        self._code = code
        self._parameters = parameters
        self._names = tuple(variable.name for variable in instance.ir.variables)
        self._evaluator = AutoCapacityEvaluator(instance, instance)
        self._actions = instance.ir.actions
        self._torn: Counter[str] = Counter()
        self._passive = is_passive(instance.ir)
        results = SpecResults.of(instance.reference(), code.adapter)
        self._new = partial(
            SessionRun,
            adapter=code.adapter,
            variables=self._names,
            calls=self.calls,
            patience=code.patience,
            compared=done.compared,
            texts=with_strings(instance.ir),
            processes=instance.processes,
            results=results,
            semantics=instance.reference(),
        )
        self._session = self._new()
        self._run = SpecRun(())
        self._taken = 0

    def __call__(self, runs: Iterable[SpecRun]) -> None:
        for run in runs:
            self._session = self._new()
            self._run = run
            self._taken = 0
            try:
                self._drive(self._session, run)
            except ReplayStopped as stopped:
                self.failure = self._failed(stopped)
            if (problem := self._session.close()) and not self.failure and not self.given_up:
                outcome = Outcome.RAISED if self._session.has_raised else Outcome.ADAPTER_ERROR
                self.failure = self._failed(ReplayStopped(outcome, problem))
            self.done.runs += not self.given_up
            if self.failure or self.given_up:
                break

    def _drive(self, session: SessionRun, run: SpecRun) -> None:
        before = self._named(run.states[0])
        session.start(self._parameters, self._code.flaws, before)
        for at, label in enumerate(run.labels):
            if self.given_up:
                return
            self._taken = at + 1
            after = self._named(run.states[at + 1])
            self.done.steps += 1
            session.step(label, before, after)
            self.done.actions[label.action] += 1
            if self._torn[label.action] < _TEARS or at + 1 == len(run.labels):
                crashes = (step.label for step in self._steps(run.states[at], Kind.CRASH))
                tears = session.tear(crashes, partial(self._crashed, run.states[at], label))
                self._torn[label.action] += tears
                self.done.tears += tears
            before = after
        session.finish(before, 0, passive=self._passive)

    def _named(self, state: State) -> Named:
        return dict(zip(self._names, state, strict=True))

    def _steps(self, state: State, kind: Kind | None) -> Iterator[Transition]:
        """The spec's steps of a kind, or of any. They are computed only as they are read."""
        for name in (action.name for action in self._actions if kind in (None, action.kind)):
            self.calls.number += 1  # This time is not that of a call which hangs.
            yield from self._evaluator(methodcaller("steps_of", name, state))[0]

    def _crashed(self, state: State, struck: Label) -> Iterator[Named]:
        def steps(state: State, kind: Kind | None) -> Iterator[tuple[Label, State]]:
            found = self._steps(state, kind)
            return (
                (step.label, step.target) for step in found if not isinstance(step.target, Trap)
            )

        return map(self._named, ends_after_crash(state, steps, struck))

    def _failed(self, stopped: ReplayStopped) -> RunFailure:
        run = self._run.until(self._taken)
        state, label = (run.states[-2], run.labels[-1]) if run.labels else (run.states[0], None)
        divergence = Divergence(
            state,
            label,
            stopped.outcome,
            stopped.reason,
            stopped.differences,
            reason_parts=stopped.reason_parts,
        )
        declines = stopped.outcome in (Outcome.STEP_REFUSED, Outcome.INCONCLUSIVE)
        declines |= stopped.error is not None and not isinstance(stopped.error, _ACCIDENTS)
        return RunFailure(run, divergence, declines, self._session.has_begin)

    def stuck(self) -> RunFailure:
        """The failure of a drive whose current call does not return."""
        raised = self._session.background.raised()
        seconds = counted(self._code.patience, "second")
        reason = raised or f"{self.calls.doing} did not return within {seconds}"
        stopped = ReplayStopped(Outcome.RAISED if raised else Outcome.INCONCLUSIVE, reason)
        return self._failed(stopped)._replace(hangs=True)
