"""Proposes runs of a spec to the runner, until one fails."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple, Protocol, TypeVar

from quorate.harness.adapter import Adapter
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.session_run import (
    ReplayStopped,
)
from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.limits import Deadline, LimitReached
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from ..result import Divergence
from ..runner.lockstep import Runner
from ..runner.runs import AllowedStep
from ..runner.timeouts import StopReason
from .sizes import Parameters

W = TypeVar("W", contravariant=True)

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


class _Driver(Protocol[W]):
    runner: Runner
    done: RunCounts

    @property
    def failure(self) -> object:
        """The first failure, or None."""

    def __call__(self, runs: Iterable[W], /) -> None:
        """Propose the runs."""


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
        drive = _RunDriver(self.runner(instance), done or RunCounts())
        drive.runner.parameters = dict(parameters)
        return drive.stuck() if self.gets_stuck(drive, runs, tell) else drive.failure

    def runner(self, instance: Instance) -> Runner:
        """A new runner for the code."""
        return Runner(instance, self.adapter, self.flaws, self.patience)

    def gets_stuck(self, drive: _Driver[W], runs: Iterable[W], tell: Callable[[int], None]) -> bool:
        """Drive runs, and return True if a call hangs. Raises as `failure` does."""
        self.deadline.check()
        runner = drive.runner
        ended = runner.watch(partial(drive, runs), self.deadline, tell)
        drive.done.add(RunCounts(steps=runner.steps, tears=runner.tears, compared=runner.compared))
        if ended is StopReason.INTERRUPTED:
            raise KeyboardInterrupt
        if drive.failure is None and ended is StopReason.LATE:
            raise LimitReached
        return ended is StopReason.STUCK


class _RunDriver:
    """Proposes runs until one fails."""

    def __init__(self, runner: Runner, done: RunCounts) -> None:
        self.runner = runner
        self.done = done
        self.failure: RunFailure | None = None
        self._torn: Counter[str] = Counter()
        self._run = SpecRun(())
        self._taken = 0

    def __call__(self, runs: Iterable[SpecRun]) -> None:
        runner = self.runner
        for run in runs:
            self._run = run
            self._taken = 0
            if stops := runner.take(runner.named(run.states[0]), self._steps(run)):
                self.failure = self._failed(stops[0].stopped)
            self.done.runs += not runner.given_up
            if self.failure or runner.given_up:
                break

    def _steps(self, run: SpecRun) -> Iterator[AllowedStep]:
        runner = self.runner
        for at, label in enumerate(run.labels):
            self._taken = at + 1
            before, after = map(runner.named, run.states[at : at + 2])
            is_torn = self._torn[label.action] < _TEARS or self._taken == len(run.labels)
            tears = runner.tears
            yield AllowedStep(label, before, after, run.states[at] if is_torn else None)
            self.done.actions[label.action] += 1
            self._torn[label.action] += runner.tears - tears

    def _failed(self, stopped: ReplayStopped) -> RunFailure:
        run = self._run.until(self._taken)
        state, label = (run.states[-2], run.labels[-1]) if run.labels else (run.states[0], None)
        divergence = divergence_of(stopped, state, label)
        declines = stopped.outcome in (Outcome.STEP_REFUSED, Outcome.INCONCLUSIVE)
        declines |= stopped.error is not None and not isinstance(stopped.error, _ACCIDENTS)
        return RunFailure(run, divergence, declines, self.runner.session.has_begin)

    def stuck(self) -> RunFailure:
        """The failure of a drive whose current call does not return."""
        return self._failed(self.runner.stuck())._replace(hangs=True)


def divergence_of(stopped: ReplayStopped, state: State, label: Label | None) -> Divergence:
    """The divergence of a run that was stopped in a step out of a state, or at its start."""
    return Divergence(
        state=state,
        label=label,
        outcome=stopped.outcome,
        reason=stopped.reason,
        differences=stopped.differences,
        reason_parts=stopped.reason_parts,
    )
