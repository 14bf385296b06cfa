"""Takes runs in which the code chooses the first state and the outcomes of steps.

A stage first takes the runs that it has planned, since most adapters steer, or have nothing to
choose. Only when such a run fails does it ask whether the code `makes_own_choice` there.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Iterator
from functools import partial
from itertools import islice
from typing import cast

from quorate.harness.assumptions import Assumptions
from quorate.harness.lockstep.collisions import COLLISION
from quorate.harness.lockstep.result_record import ReturningRun, WrongResult
from quorate.harness.lockstep.runner import Runner, RunPhase, RunStop
from quorate.harness.lockstep.steps import (
    AllowedStep,
    BreakOff,
    ChosenStep,
    ProposedStep,
    TriedStep,
)
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition
from quorate.traces.differences import FieldDiff
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from ...judge.choices import ChoiceJudge, FittingRun, agreeing

_AMBIGUOUS = 256  # runs that may fit a session, beyond which it is ended
_STARTS = 1000  # initial states that are offered to code which declines one


class CodeFollower:
    """Follows one session at a time. `run` is a run of the spec that fits it.

    After a failure, `run` ends with the step that comes nearest to the code's. The code
    `has_chosen` once it has done something that is allowed, but is not what it was told. If the
    follower `demands_progress`, background work that is let run must take its fair steps.
    """

    def __init__(self, runner: Runner, judge: ChoiceJudge) -> None:
        self.runner = runner
        self.judge = judge
        self.run = SpecRun(())
        self.has_chosen = False
        self.demands_progress = False
        self._fitting: list[FittingRun] = []
        self._assumptions = Assumptions.of(runner.setup.adapter)
        self._declined: dict[State, list[RunStop]] = {}

    @property
    def is_sure(self) -> bool:
        """True if no other state of the spec fits the session."""
        return len(self._fitting) == 1

    def may_explain(self, run: SpecRun, stopped: ReplayStopped | None = None) -> bool:
        """True if the failure of a planned run, or its wrong result, could be a choice.

        Processes are always steered.
        """
        if stopped is not None and (stopped.reason_parts.fate or _is_undecided(stopped)):
            return False
        return not self.runner.setup.processes and self.judge.has_choice(run)

    def makes_own_choice(self, run: SpecRun) -> bool:
        """Take a planned run again, without adding to the counts. True if the code leaves it."""
        with self.runner.uncounted():
            self.take(run.states[0], self.along(run))
        return self.has_chosen

    def has_passed(self, label: Label, before: State) -> bool:
        """True for a planned step that the code has taken by itself already."""
        return False

    def take(
        self,
        start: State,
        steps: Iterable[ProposedStep],
        *,
        seed: int = 0,
        waits: bool = False,
        before_close: Callable[[RunStop | None], None] = lambda _: None,
    ) -> list[RunStop]:
        """Take some `steps` from a state or, if the code declines that, from one that it accepts.

        Return the failures. Code that declines every state fails in the first.
        """
        self.has_chosen = False
        self.judge.tick = self.runner.calls.excuse
        for told in (start, *islice(self.judge.starts, _STARTS)):
            if told in self._declined:
                continue
            self.run = SpecRun((told,))
            chosen = partial(self._first_state, told)
            stops = self.runner.take(
                self.judge.named(told),
                steps,
                seed=seed,
                waits=waits,
                chosen=chosen,
                before_close=before_close,
            )
            if not _is_declined(stops):
                self.has_chosen |= told != start
                return stops
            self._declined[told] = stops
        self.run = SpecRun((start,))
        return self._declined[start]

    def _first_state(self, told: State, shown: Named) -> Named:
        starts = self.judge.fitting_starts(told, shown) or [told]
        self.has_chosen |= starts[0] != told
        self._keep(list(map(self.judge.begun, starts[: _AMBIGUOUS + 1])))
        return self.judge.named(starts[0])

    def _keep(self, fitting: list[FittingRun]) -> None:
        self._fitting = fitting
        self.run = fitting[0].run

    def along(self, run: SpecRun) -> Iterator[ProposedStep]:
        """Propose those of a run's calls that are possible where the code goes."""
        for before, label, after in zip(run.states, run.labels, run.states[1:], strict=False):
            if self.has_passed(label, before):
                continue
            if (step := self.like(label, after)) and not (yield from self.taken(step)):
                return

    def like(self, label: Label, after: State) -> Transition | None:
        """The step out of the present state that is most like a planned one, if its call is one."""
        steps = self.judge.like(self.run.states[-1], label)
        return max(steps, key=lambda x: (x.target == after, x.label == label), default=None)

    def taken(
        self, told: Transition, *, is_torn: bool = False
    ) -> Generator[ProposedStep, None, bool]:
        """Propose a step. Return False if the run ends there, although the code has not failed.

        If it `is_torn`, crashes between its effects are tried too.
        """
        earlier = self._fitting
        if len(earlier) > _AMBIGUOUS:
            yield BreakOff()
            return False
        before = self.run
        self.run = SpecRun((*before.states, cast(State, told.target)), (*before.labels, told.label))
        if (failure := (yield from self._proposed(told, is_torn=is_torn))) is None:
            return True
        if not any(self._excuses(x, told.label, failure) for x in earlier):
            raise failure
        self.has_chosen = True
        self.run = before
        yield BreakOff()
        return False

    def _proposed(
        self, told: Transition, *, is_torn: bool
    ) -> Generator[ProposedStep, None, ReplayStopped | None]:
        """Propose the last step of `run`, and return its failure."""
        named = self.judge.named
        outcomes = [(x, self._outcomes(x, told)) for x in self._fitting]
        ends = [named(cast(State, step.target)) for _, steps in outcomes for step in steps]
        chosen = partial(self._chosen, outcomes, is_torn=is_torn)
        yield (tried := TriedStep(ChosenStep(self._last_step(is_torn=False), ends, chosen)))
        if tried.failure is None:
            self._note_result()
        return tried.failure

    def _outcomes(self, history: FittingRun, told: Transition) -> list[Transition]:
        """The outcomes that the code may take, and first the one that it is told."""
        steps = self.judge.like(history.last, told.label)
        if self.runner.session.is_steered(told.label):
            steps = [step for step in steps if step.label == told.label]
        return sorted(steps, key=lambda step: step != told)

    def _last_step(self, *, is_torn: bool) -> AllowedStep:
        before, after = self.run.states[-2:]
        named = self.judge.named
        torn_from = before if is_torn else None
        return AllowedStep(self.run.labels[-1], named(before), named(after), torn_from)

    def _chosen(
        self,
        outcomes: list[tuple[FittingRun, list[Transition]]],
        shown: Named,
        result: object,
        *,
        is_torn: bool,
    ) -> tuple[AllowedStep, tuple[FieldDiff, ...]]:
        """See `ChosenStep`."""
        fits = [fit for x, steps in outcomes for fit in self.judge.moved(x, steps, shown, result)]
        if fitting := agreeing(fits):
            told = fits[0]
            has_better_result = told.history.wrong_result and not all(
                x.wrong_result for x in fitting
            )
            self.has_chosen |= bool(told.differences or has_better_result)
            self._keep(fitting)
            return self._last_step(is_torn=is_torn), ()
        nearest = min(fits, key=lambda fit: (not fit.history.wrong_result, len(fit.differences)))
        self.run = nearest.history.run
        return self._last_step(is_torn=False), nearest.history.wrong_result

    def _excuses(self, history: FittingRun, label: Label, failure: ReplayStopped) -> bool:
        """True if the code may be in a state that forbids the step, or has gone past a bound."""
        judge = self.judge
        is_forbidden = not judge.like(history.last, label)
        is_trusted = self._assumptions.covers(label.action, label.kind)
        if is_forbidden and (failure.is_refusal or is_trusted):
            return True
        if failure.outcome is not Outcome.STATE_MISMATCH:
            return False
        shown = self.runner.session.project()
        is_ignored = is_forbidden and judge.shows(history.last, shown)
        is_free = not self.runner.session.is_steered(label)
        return is_ignored or (is_free and judge.is_past_bound(history.last, label, shown))

    def _note_result(self) -> None:
        runner = self.runner
        action = self.run.labels[-1].action
        if self.judge.records_result(action):
            nearest = min(self._fitting, key=lambda history: len(history.wrong_result))
            run = partial(ReturningRun, runner.parameters, *nearest.run)
            length = len(nearest.run.labels)
            result = runner.session.result
            runner.compared.results.note(action, result, nearest.wrong_result, length, run)


def new_results(runner: Runner, known: list[WrongResult]) -> Iterator[SpecRun]:
    """The runs to wrong results that have not ended their runs, but for the `known` ones."""
    for wrong in runner.compared.results.odd():
        if not any(wrong is other for other in known):
            yield SpecRun(wrong.run.states, wrong.run.labels)


def _is_undecided(stopped: ReplayStopped) -> bool:
    return stopped.outcome is Outcome.INCONCLUSIVE and stopped.reason != COLLISION


def _is_declined(stops: list[RunStop]) -> bool:
    return any(
        x.phase is RunPhase.START and x.stopped.outcome is Outcome.STEP_REFUSED for x in stops
    )
