"""Proposes runs of a spec to the runner, until one fails."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice, pairwise
from typing import Generic, NamedTuple, TypeVar

from quorate.harness.adapter import Adapter
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.result_record import ResultRecord
from quorate.harness.lockstep.runner import Runner, RunStop
from quorate.harness.lockstep.steps import AllowedStep, ProposedStep
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.harness.lockstep.timeouts import StopReason
from quorate.language.instance import Instance
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.support.limits import NO_DEADLINE, Deadline, LimitReached
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from ...judge.choices import ChoiceJudge
from ..overruns import shielded
from ..result import Divergence, divergence_of
from ..runner.background import follower_of
from ..runner.following import CodeFollower, new_results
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

    `paths` has the code's path in each step of each run. Where the code has made choices,
    `followed` has the run that it surely took, by the number of the drawn one. They are not merged.
    Such code has changed the state with the `changing` actions.
    """

    runs: int = 0
    steps: int = 0
    tears: int = 0
    actions: Counter[str] = field(default_factory=Counter)
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)
    paths: list[list[int | None]] = field(default_factory=list)
    followed: dict[int, SpecRun] = field(default_factory=dict)
    has_chosen: bool = False
    changing: set[str] = field(default_factory=set)

    def add(self, other: RunCounts) -> None:
        """Merge the counts of other runs."""
        self.runs += other.runs
        self.steps += other.steps
        self.tears += other.tears
        self.has_chosen |= other.has_chosen
        self.changing |= other.changing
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
        drive = _RunDriver(self.runner(instance), done or RunCounts(), instance)
        drive.runner.parameters = dict(parameters)
        return drive.take(runs, self.deadline, tell)

    def can_start(self, instance: Instance) -> bool:
        """True if a new session agrees with the first state of an instance."""
        starts = AutoCapacityEvaluator(instance, instance)(lambda own: own.initial_states())
        runs = [SpecRun((start,)) for start in islice(starts, 1) if not isinstance(start, Trap)]
        with strict_awaiting(self.adapter):
            drive = _RunDriver(self.runner(instance), RunCounts(), instance)
            return not drive.take(runs, NO_DEADLINE)

    def own_start(self, instance: Instance, start: State) -> State:
        """The initial state in which the code begins if it is told to begin in one."""
        drive = _RunDriver(self.runner(instance), RunCounts(), instance)
        drive.take([SpecRun((start,))], self.deadline)
        return drive.run.states[0]

    def runner(self, instance: Instance) -> Runner:
        """A new runner for the code."""
        return judged_runner(instance, self.adapter, self.flaws, self.patience)


class _RunDriver(RunProposer[SpecRun, RunFailure]):
    """Proposes runs of one key. Once the code has left one by its own choice, it is followed."""

    def __init__(self, runner: Runner, done: RunCounts, instance: Instance) -> None:
        super().__init__(runner, done)
        self._instance = instance
        self._torn: Counter[str] = Counter()
        self._planned = SpecRun(())
        self._taken = 0
        done.has_chosen |= bool(runner.setup.background)

    @cached_property
    def _follower(self) -> CodeFollower:
        judge = ChoiceJudge(self._instance, self.runner.setup.adapter)
        follower = follower_of(self.runner, judge)
        follower.demands_progress = True
        return follower

    @property
    def run(self) -> SpecRun:
        """The latest run, up to the step that is under way."""
        return self._follower.run if self.done.has_chosen else self._planned.until(self._taken)

    def _propose(self, run: SpecRun) -> None:
        done = self.done
        stops = []
        number = len(done.paths)
        if not done.has_chosen:
            stops = self._as_planned(run)
        if done.has_chosen:
            del done.paths[number:]
            stops = self._follower.take(run.states[0], self._followed(run))
        if stops:
            self.failure = self._failed(stops[0].stopped)
        done.runs += not self.runner.given_up

    def _as_planned(self, run: SpecRun) -> list[RunStop]:
        """Take a run as it was drawn, and find out if a failure or a wrong result is a choice."""
        runner = self.runner
        self._planned = run
        self._taken = 0
        results = runner.compared.results.odd()
        stops = runner.take(runner.named(run.states[0]), self._steps(run))
        suspects = [x for x in new_results(runner, results) if self._follower.may_explain(x)]
        is_suspect = bool(stops) and self._follower.may_explain(self.run, stops[0].stopped)
        suspects += [self.run] if is_suspect else []
        if any(self._follower.makes_own_choice(suspect) for suspect in suspects):
            self.done.has_chosen = True
            runner.compared.results = ResultRecord()
        return [] if is_suspect and runner.given_up else stops

    def _followed(self, run: SpecRun) -> Iterator[ProposedStep]:
        """Propose the calls of a run. An impossible one gives way to another of its action."""
        follower = self._follower
        done = self.done
        number = len(done.paths)
        done.paths.append(paths := list[int | None]())
        done.followed[number] = follower.run
        is_sure = follower.is_sure
        paths += [None] * len(follower.run.labels)
        for at, label in enumerate(run.labels):
            if follower.has_passed(label, run.states[at]):
                continue
            if (step := follower.like(label, run.states[at + 1])) is None:
                steps, _ = follower.judge.steps(follower.run.states[-1], label.action)
                step = steps[at % len(steps)] if steps else None
            if step is None:
                continue
            tears = self.runner.tears
            known = len(follower.run.labels)
            if not (yield from follower.taken(step, is_torn=self._is_torn(run, at))):
                return
            taken = follower.run.labels[known:]
            states = pairwise(follower.run.states[known:])
            for own, (before, after) in zip(taken, states, strict=True):
                self._count(own.action, tears)
                if before != after:
                    done.changing.add(own.action)
            if is_sure := is_sure and follower.is_sure:
                paths += [self.runner.session.path, *[None] * len(taken)][: len(taken)]
                done.followed[number] = follower.run

    def _is_torn(self, run: SpecRun, at: int) -> bool:
        return self._torn[run.labels[at].action] < _TEARS or at + 1 == len(run.labels)

    def _count(self, action: str, earlier_tears: int) -> None:
        self.done.actions[action] += 1
        self._torn[action] += self.runner.tears - earlier_tears

    def _steps(self, run: SpecRun) -> Iterator[AllowedStep]:
        runner = self.runner
        self.done.paths.append(paths := list[int | None]())
        for at, label in enumerate(run.labels):
            self._taken = at + 1
            before, after = map(runner.named, run.states[at : at + 2])
            is_torn = self._is_torn(run, at)
            tears = runner.tears
            yield AllowedStep(label, before, after, run.states[at] if is_torn else None)
            paths.append(runner.session.path)
            self._count(label.action, tears)

    def _failed(self, stopped: ReplayStopped, *, hangs: bool = False) -> RunFailure:
        run = self.run
        state, label = (run.states[-2], run.labels[-1]) if run.labels else (run.states[0], None)
        divergence = divergence_of(stopped, state, label)
        declines = stopped.outcome in (Outcome.STEP_REFUSED, Outcome.INCONCLUSIVE)
        declines |= stopped.error is not None and not isinstance(stopped.error, _ACCIDENTS)
        return RunFailure(run, divergence, declines, self.runner.session.has_begin, hangs)
