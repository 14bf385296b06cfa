"""Proposes runs of a spec to the runner, until one fails."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from typing import Generic, NamedTuple, TypeVar

from quorate.harness.adapter import Adapter
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.steps import AllowedStep
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.harness.lockstep.timeouts import StopReason
from quorate.language.instance import Instance
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.labels import Trap
from quorate.support.limits import NO_DEADLINE, Deadline, LimitReached
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from ..overruns import shielded
from ..result import Divergence, divergence_of
from ..runner.lockstep import judged_runner
from .sizes import Parameters

W = TypeVar("W")
F = TypeVar("F")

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


def symptom(divergence: Divergence) -> object:
    """The part of a failure that stays the same while it is shrunk."""
    return divergence.label and divergence.label.action, divergence.outcome


@dataclass
class RunCounts:
    """The runs and steps that were driven, and the crashes between the effects of a step.

    `paths` has the code's path in each step of each run. They are not merged.
    """

    runs: int = 0
    steps: int = 0
    tears: int = 0
    actions: Counter[str] = field(default_factory=Counter)
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)
    paths: list[list[int]] = field(default_factory=list)

    def add(self, other: RunCounts) -> None:
        """Merge the counts of other runs."""
        self.runs += other.runs
        self.steps += other.steps
        self.tears += other.tears
        self.actions += other.actions
        self.compared.add(other.compared)


class InterruptedAfter(KeyboardInterrupt):
    """An interrupt that came as a run was failing. Its argument is the failure."""


class RunProposer(ABC, Generic[W, F]):
    """Proposes runs of some kind to its runner, up to the first `failure`."""

    def __init__(self, runner: Runner, done: RunCounts) -> None:
        self.runner = runner
        self.done = done
        self.failure: F | None = None

    @abstractmethod
    def _propose(self, run: W) -> None:
        """Take a run, and note if it fails."""

    @abstractmethod
    def _failed(self, stopped: ReplayStopped, *, hangs: bool = False) -> F:
        """The failure of the run that is under way."""

    def take(
        self, runs: Iterable[W], deadline: Deadline, tell: Callable[[int], None] = lambda _: None
    ) -> F | None:
        """Drive runs until one fails or hangs. Raises LimitReached and KeyboardInterrupt."""
        runner = self.runner

        def propose_all() -> None:
            for run in runs:
                self._propose(run)
                if self.failure or runner.given_up:
                    break

        deadline.check()
        with shielded():
            ended = runner.watch(propose_all, deadline, tell)
        self.done.add(RunCounts(steps=runner.steps, tears=runner.tears, compared=runner.compared))
        if ended is StopReason.INTERRUPTED:
            raise KeyboardInterrupt if self.failure is None else InterruptedAfter(self.failure)
        if self.failure is None and ended is StopReason.LATE:
            raise LimitReached
        if ended is StopReason.STUCK:
            self.failure = self._failed(runner.stuck(), hangs=True)
        return self.failure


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
        return drive.take(runs, self.deadline, tell)

    def can_start(self, instance: Instance) -> bool:
        """True if a new session agrees with the first state of an instance."""
        starts = AutoCapacityEvaluator(instance, instance)(lambda own: own.initial_states())
        runs = [SpecRun((start,)) for start in islice(starts, 1) if not isinstance(start, Trap)]
        with strict_awaiting(self.adapter):
            return not _RunDriver(self.runner(instance), RunCounts()).take(runs, NO_DEADLINE)

    def runner(self, instance: Instance) -> Runner:
        """A new runner for the code."""
        return judged_runner(instance, self.adapter, self.flaws, self.patience)


class _RunDriver(RunProposer[SpecRun, RunFailure]):
    """Proposes runs of one key."""

    def __init__(self, runner: Runner, done: RunCounts) -> None:
        super().__init__(runner, done)
        self._torn: Counter[str] = Counter()
        self._run = SpecRun(())
        self._taken = 0

    def _propose(self, run: SpecRun) -> None:
        self._run = run
        self._taken = 0
        if stops := self.runner.take(self.runner.named(run.states[0]), self._steps(run)):
            self.failure = self._failed(stops[0].stopped)
        self.done.runs += not self.runner.given_up

    def _steps(self, run: SpecRun) -> Iterator[AllowedStep]:
        runner = self.runner
        self.done.paths.append(paths := list[int]())
        for at, label in enumerate(run.labels):
            self._taken = at + 1
            before, after = map(runner.named, run.states[at : at + 2])
            is_torn = self._torn[label.action] < _TEARS or self._taken == len(run.labels)
            tears = runner.tears
            yield AllowedStep(label, before, after, run.states[at] if is_torn else None)
            paths.append(runner.session.path)
            self.done.actions[label.action] += 1
            self._torn[label.action] += runner.tears - tears

    def _failed(self, stopped: ReplayStopped, *, hangs: bool = False) -> RunFailure:
        run = self._run.until(self._taken)
        state, label = (run.states[-2], run.labels[-1]) if run.labels else (run.states[0], None)
        divergence = divergence_of(stopped, state, label)
        declines = stopped.outcome in (Outcome.STEP_REFUSED, Outcome.INCONCLUSIVE)
        declines |= stopped.error is not None and not isinstance(stopped.error, _ACCIDENTS)
        return RunFailure(run, divergence, declines, self.runner.session.has_begin, hangs)
