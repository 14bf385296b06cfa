"""Follows code with background work, whose run grows by any number of steps at a time."""

from __future__ import annotations

from collections.abc import Generator, Sequence
from copy import deepcopy
from functools import cached_property, partial

from quorate.harness.clock import current_moves
from quorate.harness.history import History, Observation
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.steps import (
    AllowedStep,
    ChosenStep,
    ProposedStep,
    SectionEnd,
    TriedStep,
)
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from ...judge import Judge
from ...judge.background import AskedStep, BackgroundJudge, Unexplained
from ...judge.choices import ChoiceJudge, FittingRun
from ...judge.timers import TimeJudge
from .following import CodeFollower
from .progress import never_taken, stays

_TOO_MANY_RUNS = (
    "the background actions have too many runs to search them all for the code's state; "
    "show more of their variables in `project`"
)


def follower_of(runner: Runner, judge: ChoiceJudge) -> CodeFollower:
    """The follower for a runner's adapter."""
    return (BackgroundFollower if judge.background else CodeFollower)(runner, judge)


class BackgroundFollower(CodeFollower):
    """To ask for a background action only lets the code run, so the run may also stay as it is."""

    def __init__(self, runner: Runner, judge: ChoiceJudge) -> None:
        super().__init__(runner, judge)
        self._passed: Sequence[State] = ()
        self._is_excused = False

    @property
    def is_sure(self) -> bool:
        """See `CodeFollower`. Every judge allows for background work that `project` hides."""
        return BackgroundJudge(self.judge).leads_to_all(self._fitting[0], self._fitting)

    def makes_own_choice(self, run: SpecRun) -> bool:
        """See `CodeFollower`."""
        return super().makes_own_choice(run) or self.run.states[-1] != run.states[-1]

    def has_passed(self, label: Label, before: State) -> bool:
        """See `CodeFollower`."""
        is_behind = before in self._passed and before != self.run.states[-1]
        return is_behind and label.action in self.judge.background

    def _first_state(self, told: State, shown: Named) -> Named:
        self._passed = ()
        begun = super()._first_state(told, shown)
        if not self.judge.shows(self.run.states[-1], shown):
            starts = dict.fromkeys((told, *self.judge.starts))
            self._keep(list(map(self.judge.begun, starts)))
        try:
            self._keep(BackgroundJudge(self.judge).fitting(self._fitting, [SectionEnd(shown)]))
        except Unexplained:
            return begun
        self._passed = self.run.states
        return self.judge.named(self.run.states[-1])

    def _proposed(
        self, told: Transition, *, is_torn: bool
    ) -> Generator[ProposedStep, None, ReplayStopped | None]:
        self._is_excused = False
        planned = self.run
        asked = self._last_step(is_torn=False)
        yield (tried := TriedStep(ChosenStep(asked, (), partial(self._explained, told))))
        is_idle = (
            told.label.action in self.judge.background and self.run.labels == planned.labels[:-1]
        )
        if tried.failure or not (is_idle and self.demands_progress):
            return tried.failure
        if failure := self._lack_of_progress():
            self.run = planned
        return failure

    def _lack_of_progress(self) -> ReplayStopped | None:
        """The failure of code that owes a fair step. It is excused if time changes the state."""
        session = self.runner.session
        if session.is_waiting or not (self.is_sure and self._timed.begin_in(self.run.states[-1])):
            return None
        shown = deepcopy(dict(session.project()))
        self._timed.expect_progress()
        if (owed := self._timed.owed(shown, has_timers=True, is_waiting=False)) is None:
            return None
        self._is_excused = not stays(session, shown, owed)
        reason = f"its background work {never_taken(owed)}"
        return ReplayStopped(Outcome.STATE_MISMATCH, reason, state_differences(owed[1], shown))

    @cached_property
    def _timed(self) -> TimeJudge:
        return TimeJudge(self.judge.instance, self.runner.setup.adapter)

    def _explained(
        self, told: Transition, shown: Named, result: object
    ) -> tuple[AllowedStep, tuple[FieldDiff, ...]]:
        """See `ChosenStep`. Raises ReplayStopped if it is background work that goes wrong."""
        judge = self.judge
        earlier = self._fitting
        known = len(earlier[0].run.labels)
        is_background = told.label.action in judge.background
        asked = None if is_background else AskedStep(partial(self._outcomes, told=told), result)
        ends = [*self.runner.session.sections, SectionEnd(shown)]
        wrong_result: tuple[FieldDiff, ...] = ()
        background = BackgroundJudge(judge, asked)
        try:
            fitting = background.fitting(earlier, ends)
        except Unexplained as unexplained:
            if unexplained.is_cut:
                raise ReplayStopped(Outcome.INCONCLUSIVE, _TOO_MANY_RUNS) from None
            if (moves := current_moves()) and background.explains(earlier, shown):
                moves.allow()
            wrong_result = unexplained.wrong_result
            if not wrong_result:
                self._is_excused = self._has_passed_bound(unexplained, told.label, result)
            if len(unexplained.nearest.run.labels) > known:
                self.run = unexplained.nearest.run
            if not (unexplained.is_due or wrong_result):
                raise self._failure(unexplained) from None
        else:
            if is_background and fitting[0].last == earlier[0].last:  # It may be a hidden step.
                fitting.sort(key=lambda history: history.last != told.target)
            self._keep(fitting)
            self._passed = self.run.states[known:]
        before, after = map(judge.named, (earlier[0].last, self.run.states[-1]))
        return AllowedStep(told.label, before, after), wrong_result

    def _failure(self, unexplained: Unexplained) -> ReplayStopped:
        shown, waiting = unexplained.section
        actions = " or ".join(self.judge.background)
        reason = f"its background work leads to a state that no steps of {actions} explain"
        reason += f", and then waits in {', '.join(waiting)}" if waiting else ""
        differences = state_differences(self.judge.named(unexplained.nearest.last), shown)
        return ReplayStopped(Outcome.STATE_MISMATCH, reason, differences)

    def _has_passed_bound(self, unexplained: Unexplained, label: Label, result: object) -> bool:
        """True if the spec has the code's state, but not within the bounds of the instance."""
        states, labels = unexplained.last.run
        initial, *later = map(self.judge.named, states)
        history = History(initial, tuple(zip(labels, later, strict=True)))
        if unexplained.is_due:
            if self.runner.session.is_steered(label):
                return False
            history.add_answered(label, result)
        return bool(self._unbounded.judge(history.then(Observation(unexplained.section.shown))))

    @cached_property
    def _unbounded(self) -> Judge:
        return Judge.of(self.judge.instance, self.runner.setup.adapter)

    def _excuses(self, history: FittingRun, label: Label, failure: ReplayStopped) -> bool:
        if label.action in self.judge.background or self._is_excused:
            return self._is_excused
        return super()._excuses(history, label, failure)
