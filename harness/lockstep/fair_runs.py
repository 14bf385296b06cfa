"""Tests if a lasso that an implementation has followed is a fair run of that implementation.

The spec's run is fair because some steps are disabled. Code that can take them, or has a timer that
the spec lacks, does not stay in the loop, although every state so far has agreed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cached_property, partial

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import Fairness, Kind
from quorate.language.ir.walk import state_written
from quorate.language.progress import FairnessObligation, obligations_met
from quorate.language.semantics import OutlineSemantics
from quorate.language.values.core import Node, State
from quorate.language.values.labels import Label, Trap
from quorate.traces.claims.lassos import LassoCycle, obligations_of
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome

from ..adapter import Control, RunningTimer
from ..assumptions import Assumptions
from .runner import Runner
from .steps import BY_ENVIRONMENT, UNAIMED, AllowedStep, ForbiddenStep
from .stops import ReplayStopped
from .torn_steps import steps_from


@dataclass(frozen=True)
class LassoExitTester:
    """One more time around a loop, trying the ways out that break no assumption."""

    loop: LassoCycle
    runner: Runner
    evaluator: IREvaluator | OutlineSemantics
    assumptions: Assumptions
    is_assumed: Callable[[Assumptions, State, Label], bool] | None
    """Tells if a trusted guard is false. Without it, only whole actions and kinds are trusted."""

    def require_fair(self) -> None:
        """Raise ReplayStopped if the code would leave the loop, or if that cannot be tested."""
        trace = self.loop.trace
        first = self.loop.places.start
        owed: dict[Fairness, dict[FairnessObligation, str]] = {}
        timers: list[str] = []
        for at in self.loop.places:
            for fairness in self.loop.fairness:
                due = self._due(fairness, at, None if fairness.strong else owed.get(fairness))
                if fairness.strong:
                    _require_none(due)
                owed[fairness] = due
            if at == first or timers:
                timers = [timer for timer in self._timers(at) if at == first or timer in timers]
            if not trace.stops:
                self._step(at)
        for due in owed.values():
            _require_none(due)
        if timers:
            reason = f"the implementation has under way what the spec lacks: {', '.join(timers)}"
            raise ReplayStopped(Outcome.INCONCLUSIVE, reason)

    def _step(self, at: int) -> None:
        try:
            self.runner.step(AllowedStep.of(self.loop.trace, at + 1))
        except ReplayStopped as stopped:  # without `fork`, the attempts may be the cause
            if stopped.outcome is Outcome.RAISED:
                raise
            reason = f"step {at + 1} fails the third time around: {stopped.reason}"
            raise ReplayStopped(Outcome.INCONCLUSIVE, reason) from None

    def _due(
        self, fairness: Fairness, at: int, so_far: dict[FairnessObligation, str] | None
    ) -> dict[FairnessObligation, str]:
        """The unmet obligations that the code enables in a state, each with its step in words.

        `so_far` limits them to those that were enabled in all earlier states of the loop.
        """
        met = self.loop.met(fairness)

        def is_open(obligation: FairnessObligation) -> bool:
            return obligation not in met and (so_far is None or obligation in so_far)

        enabled = obligations_of(fairness, self.loop.enabled[at])
        due = {label: (so_far or {}).get(label, "") for label in enabled if is_open(label)}
        for label in self._candidates(fairness, at):
            (obligation,) = obligations_met((fairness,), label)
            if is_open(obligation) and obligation not in due and self._moves(label, at):
                due[obligation] = f"{step_text(label)} in state {at}"
        return due

    def _candidates(self, fairness: Fairness, at: int) -> Iterator[Label]:
        """The steps of a fairness that the code decides on, enabled in the spec or not."""
        state = self.loop.trace.states[at]
        for action in self.loop.ir.actions:
            if action.name not in fairness.actions or action.kind in BY_ENVIRONMENT:
                continue
            if self.assumptions.covers(action.name, action.kind):
                continue
            names = [parameter.name for parameter in action.parameters]
            for values in self.evaluator.bindings(action.name, state):
                label = Label(action.name, action.kind, tuple(zip(names, values, strict=True)))
                taken = self.evaluator.taken(state, label)
                if allowed := [t.label for t in taken if not isinstance(t.target, Trap)]:
                    yield from allowed
                elif not self._breaks_assumption(state, label):
                    yield label

    def _breaks_assumption(self, state: State, label: Label) -> bool:
        """True if a trusted guard is false. The other guards of the step are up to the code."""
        return self.is_assumed is not None and self.is_assumed(self.assumptions, state, label)

    def _moves(self, label: Label, at: int) -> bool:
        """True if the code acts on a step that changes nothing in the spec."""
        runner = self.runner
        own = runner.session
        runner.session = own.fork() if own.forks else own
        text = step_text(label)
        moves = False
        try:
            here = self.loop.trace.named(at)
            is_other = partial(self._is_other, label.kind, at)
            same = runner.step(ForbiddenStep(label, here, is_other, Counter())) is not None
        except ReplayStopped as stopped:
            if stopped.outcome is Outcome.RAISED:
                raise
            if stopped.outcome is not Outcome.UNEXPECTED_EFFECT:
                reason = f"{text} cannot be tried in state {at}: {stopped.reason}"
                raise ReplayStopped(Outcome.INCONCLUSIVE, reason) from None
            same = False
            moves = True
        finally:
            if own.forks:
                runner.end()
                runner.session = own
        if not moves and label.action in self._invisible:
            reason = f"the adapter does not show what {text} would change"
            raise ReplayStopped(Outcome.INCONCLUSIVE, reason)
        if same or own.forks:
            return moves
        if moves and self.loop.trace.stops:
            raise _goes_on(f"{text} in state {at}")
        reason = f"trying {text} changed state {at}"
        if runner.setup.adapter.control is Control.SCHEDULED:
            reason += ", and code on the scheduled loop cannot go back to that state"
        else:
            reason += "; to go on, the session needs a method `fork`"
        raise ReplayStopped(Outcome.INCONCLUSIVE, reason)

    @cached_property
    def _invisible(self) -> set[str]:
        """The actions that write only variables which the adapter has never shown."""
        unshown = set(self.runner.compared.never_shown(self.loop.trace.variables))
        written = {action.name: state_written(action.body) for action in self.loop.ir.actions}
        return {name for name, variables in written.items() if variables and variables <= unshown}

    def _is_other(self, kind: Kind, at: int, shown: Named) -> bool:
        """True if the code has taken another step of the spec; see `UNAIMED`."""
        trace = self.loop.trace
        return kind in UNAIMED and any(
            not state_differences(dict(zip(trace.variables, target, strict=True)), shown)
            for label, target in steps_from(trace.states[at], self.evaluator)
            if label.kind is kind
        )

    def _timers(self, at: int) -> Iterator[str]:
        """The running timers whose expiry changes the state as no time-out of the spec does."""
        trace = self.loop.trace
        if self.assumptions.covers_kind(Kind.TIMEOUT):
            return
        cut = [
            label for label in self.evaluator.cut(trace.states[at]) if label.kind is Kind.TIMEOUT
        ]
        for timer in self.runner.session.running():
            idle = not state_differences(trace.named(at), timer.shown)
            known = idle or self._is_other(Kind.TIMEOUT, at, timer.shown)
            if not (
                known or self._is_round(at, timer) or any(_is_of(timer, label) for label in cut)
            ):
                yield f"the timer {timer.name} of {timer.site}"

    def _is_round(self, at: int, timer: RunningTimer) -> bool:
        """True if the expiry is one time-out action of the spec, taken once for each peer."""
        trace = self.loop.trace
        rounds: dict[str, list[Label]] = {}
        for label, _ in steps_from(trace.states[at], self.evaluator):
            if label.kind is Kind.TIMEOUT and _is_of(timer, label) and not label.choices:
                rounds.setdefault(label.action, []).append(label)
        for labels in rounds.values():
            state = trace.states[at]
            for label in labels:
                state = dict(steps_from(state, self.evaluator)).get(label, state)
            if not state_differences(dict(zip(trace.variables, state, strict=True)), timer.shown):
                return True
        return False


def _goes_on(step: str) -> ReplayStopped:
    """The run is none of the code's. That clears nothing: the step may not lead to the goal."""
    reason = f"the implementation, unlike the spec, goes on: {step}"
    return ReplayStopped(Outcome.INCONCLUSIVE, reason)


def _require_none(due: dict[FairnessObligation, str]) -> None:
    if due:
        raise _goes_on(next(iter(due.values())))


def _is_of(timer: RunningTimer, label: Label) -> bool:
    nodes = [value.name for _, value in label.parameters if isinstance(value, Node)]
    return not nodes or nodes[0] == timer.site
