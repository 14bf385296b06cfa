"""The spec as the judge sees it: states by their variables, and steps that are computed once."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from functools import lru_cache
from typing import cast

from quorate.harness.history import History
from quorate.language.base.kinds import Kind, PropertyKind
from quorate.language.guards import UnguardedSemantics
from quorate.language.semantics import ObservableSemantics, StepOutcome
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap, Trapped
from quorate.traces.differences import state_differences
from quorate.traces.partial_states import Named

from .arguments import NONE_OPEN, OpenArguments

_KEPT = 1 << 16  # results of each kind
_NEARBY = 200  # states in which the results of an action are looked for


class SpecSteps:
    """Remembers the answers of a semantics, which must be unguarded if some steps are `forced`.

    The code takes the `background` actions by itself. With `past_bounds`, the semantics is
    unguarded too, and drops the guards that are mere bounds. The code chooses the open `arguments`.
    """

    def __init__(
        self,
        semantics: ObservableSemantics,
        forced: Collection[Kind] = (),
        background: Collection[str] = (),
        *,
        past_bounds: bool = False,
        arguments: OpenArguments = NONE_OPEN,
    ) -> None:
        self._arguments = arguments
        self.semantics = semantics
        self.background = [name for name in semantics.actions if name in background]
        self._forced = forced
        self._past_bounds = past_bounds
        self.background_steps = lru_cache(_KEPT)(self._background_steps)
        self.changed_in_background = lru_cache(_NEARBY)(self._changed_in_background)
        self._outcomes = lru_cache(_KEPT)(self._take)
        self._arrivals = lru_cache(_KEPT)(self._arrive)
        self.successors = lru_cache(_KEPT)(semantics.successors)
        self.results = lru_cache(_KEPT)(self._results)
        self.initial = tuple(x for x in semantics.initial_states() if not isinstance(x, Trap))

    def named(self, state: State) -> Named:
        """A state by its variables."""
        return dict(zip(self.semantics.variables, state, strict=True))

    def changes(self, before: State, after: State) -> frozenset[str]:
        """The variables in which two states differ."""
        every = zip(self.semantics.variables, before, after, strict=True)
        return frozenset(name for name, old, new in every if old != new)

    def outcomes(self, state: State, label: Label) -> Sequence[StepOutcome]:
        """The steps of a call, whatever they choose. Those with the label's choices come first."""
        outcomes = self._outcomes(state, Label(label.action, label.kind, label.parameters))
        return sorted(outcomes, key=lambda outcome: outcome.label.choices != label.choices)

    def _take(self, state: State, label: Label) -> Sequence[StepOutcome]:
        if label.action in self._arguments.omitted:
            labels = dict.fromkeys((label, *(step.label for step in self.successors(state))))
            alike = (other for other in labels if self._arguments.are_alike(other, label))
            return [step for other in alike for step in self.semantics.outcomes(state, other)]
        if (allowed := self.semantics.outcomes(state, label)) or label.kind not in self._forced:
            return allowed
        unguarded = cast(UnguardedSemantics, self.semantics)
        steps = unguarded.unguarded_steps(label.action, state, [label])
        same = (step for step in steps if step.label.parameters == label.parameters)
        return [StepOutcome(step.label, step.target, None) for step in same]

    def _background_steps(self, state: State) -> list[Transition]:
        if not self.background:
            return []
        steps = list(self.semantics.unbounded_steps(state, self.background))
        for action in self.background if self._past_bounds else ():
            found = cast(UnguardedSemantics, self.semantics).unguarded_steps(action, state, ())
            steps += (Transition(step.label, step.target) for step in found if step.dropped)
        return steps

    def after_background(self, start: State) -> list[State]:
        """A state, and the nearest of those to which background work can lead from it."""
        states = [start]
        for state in states:
            if len(states) < _NEARBY:
                targets = dict.fromkeys(step.target for step in self.background_steps(state))
                states += [x for x in targets if not isinstance(x, Trap) and x not in states]
        return states

    def _changed_in_background(self, start: State) -> frozenset[str]:
        return frozenset[str]().union(
            *(self.changes(start, x) for x in self.after_background(start))
        )

    def _results(self, starts: tuple[State, ...], label: Label) -> list[object]:
        """The results of a call in the states near some states, and near the initial ones."""
        states = [*starts, *self.initial[:_NEARBY]]
        for state in states:
            if len(states) < _NEARBY:
                targets = dict.fromkeys(step.target for step in self.successors(state))
                states += [x for x in targets if not isinstance(x, Trap) and x not in states]
        return [step.result for state in states for step in self.outcomes(state, label)]

    def ends(self, state: State, labels: Iterable[Label]) -> list[State]:
        """The states that some steps lead to."""
        states = [state]
        for label in labels:
            targets = (step.target for start in states for step in self.outcomes(start, label))
            states = list(dict.fromkeys(x for x in targets if not isinstance(x, Trap)))
        return states

    def starts(self, history: History) -> tuple[State, ...]:
        """The states at the end of a history's path. Its values may fit several."""
        states = self._arrivals(self.initial, None, tuple(history.initial.items()))
        for label, after in history.path:
            states = self._arrivals(states, label, tuple(after.items()))
        return states

    def _arrive(
        self, states: tuple[State, ...], label: Label | None, values: tuple[tuple[str, object], ...]
    ) -> tuple[State, ...]:
        labels = [] if label is None else [label]
        ends = dict.fromkeys(end for state in states for end in self.ends(state, labels))
        return tuple(end for end in ends if self.shows(end, dict(values)))

    def shows(self, state: State, observed: Named) -> bool:
        """True if a state agrees with all that was observed."""
        return not state_differences(self.named(state), observed)

    def is_safe(self, state: State) -> bool:
        """True if the invariants hold in a state."""
        safety = self.semantics.safety
        invariants = (name for name, kind in safety.items() if kind is PropertyKind.ALWAYS)
        try:
            return all(self.semantics.holds(name, state) for name in invariants)
        except Trapped:
            return False
