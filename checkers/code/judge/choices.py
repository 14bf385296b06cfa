"""Follows code through a spec whose steps have several outcomes. Any of them is right.

The spec may say `choose(self.waiting)`, and the code take the least. The state after the step then
shows which outcome that was. If the adapter hides it, all runs that fit are kept until a later
state or result tells them apart.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property, lru_cache
from operator import methodcaller
from typing import Any, NamedTuple, cast

from quorate.harness.adapter import AnyAdapter, background_actions
from quorate.harness.designs import state_like
from quorate.harness.lockstep.results import SpecResults
from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.traces.differences import FieldDiff, state_differences, visible_variables
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun

from .arguments import OpenArguments
from .steps import SpecSteps

_KEPT = 1 << 14  # states whose steps are kept in memory


class FittingRun(NamedTuple):
    """A run of the spec that explains all that the code has shown, with its `SpecResults` state.

    `wrong_result` has the differences in the result of its last step, unless results are binding.
    """

    run: SpecRun
    snapshots: Sequence[Any]
    wrong_result: tuple[FieldDiff, ...] = ()

    @property
    def last(self) -> State:
        """The state at its end."""
        return self.run.states[-1]


class Fit(NamedTuple):
    """A run, and the `differences` of the code from its end. It `has_moved` if it took the step."""

    history: FittingRun
    differences: tuple[FieldDiff, ...]
    has_moved: bool = True


class ChoiceJudge:
    """Holds the states and results of code against all outcomes of a step."""

    def __init__(self, instance: Instance, adapter: AnyAdapter) -> None:
        self.names = tuple(variable.name for variable in instance.ir.variables)
        self.background = tuple(
            x.name for x in instance.ir.actions if x.name in background_actions(adapter)
        )
        self.instance = instance
        self.arguments = OpenArguments.of(instance, adapter)
        self._evaluator = AutoCapacityEvaluator(instance, instance)
        self._results = SpecResults.of(instance.reference(), adapter)
        self.like = lru_cache(_KEPT)(self._like)
        self.steps = lru_cache(_KEPT)(self._steps)
        self.tick: Callable[[], object] = lambda: None
        """Is called for each step of a search, whose time is not the code's."""

    def records_result(self, action: str) -> bool:
        """True if a step has a result, and a wrong one does not end the run."""
        results = self._results
        return results is not None and not results.are_binding and action in results.returning

    @cached_property
    def starts(self) -> list[State]:
        """The initial states."""
        found = self._evaluator(lambda spec: spec.initial_states())
        return list(dict.fromkeys(state for state in found if not isinstance(state, Trap)))

    def begun(self, state: State) -> FittingRun:
        """The run that has taken no step."""
        snapshots = self._results.start(self.named(state)) if self._results else ()
        return FittingRun(SpecRun((state,)), snapshots)

    def named(self, state: State) -> Named:
        """A state as the adapter gets it."""
        return dict(zip(self.names, state, strict=True))

    def shows(self, state: State, shown: Named) -> bool:
        """True if the code's state agrees with one of the spec."""
        return not state_differences(self.named(state), shown)

    def fitting_starts(self, told: State, shown: Named) -> list[State]:
        """The initial states in which code can be. The one that it was `told` comes first."""
        is_whole = len(visible_variables(self.named(told), shown)) == len(self.names)
        if is_whole and self.shows(told, shown):
            return [told]
        return [x for x in dict.fromkeys((told, *self.starts)) if self.shows(x, shown)]

    def _steps(self, state: State, action: str) -> tuple[list[Transition], bool]:
        """The steps of an action, and True if a bound or a failure of the spec hides some."""
        steps, is_cut = self._evaluator(methodcaller("steps_of", action, state))
        sound = [step for step in steps if not isinstance(step.target, Trap)]
        return sound, is_cut or len(sound) < len(steps)

    def _like(self, state: State, label: Label) -> list[Transition]:
        """The steps with the action and the arguments of a label, whatever they choose."""
        if label.action in self.arguments.omitted:
            steps, _ = self.steps(state, label.action)
            return [step for step in steps if self.arguments.are_alike(step.label, label)]
        steps = self._evaluator(methodcaller("taken", state, label))
        return [step for step in steps if not isinstance(step.target, Trap)]

    def background_steps(self, state: State) -> list[Transition]:
        """The steps that the code may take by itself."""
        return [step for action in self.background for step in self.steps(state, action)[0]]

    def can_choose(self, state: State, label: Label) -> bool:
        """True if a step may have another outcome. Only the label of a class tells its choices."""
        is_module = self.instance.spec is None
        return bool(label.choices or (is_module and self.like(state, label)[1:]))

    def has_choice(self, run: SpecRun) -> bool:
        """True if the spec may have another start than a run's, or another outcome of a step."""
        is_open = bool(self.background) or len(self.starts) > 1
        return is_open or any(map(self.can_choose, run.states, run.labels))

    def is_other_outcome(self, before: State, label: Label, after: State, shown: Named) -> bool:
        """True if the code is not in the state `after` a step, but in one that it may choose."""
        if self.shows(after, shown):
            return False
        ends = (cast(State, step.target) for step in self.like(before, label))
        return any(self.shows(end, shown) for end in ends) or self.is_past_bound(
            before, label, shown
        )

    def is_past_bound(self, before: State, label: Label, shown: Named) -> bool:
        """True if the code shows an outcome that only a `within` keeps out of the instance."""
        if not self.steps(before, label.action)[1]:
            return False
        spec = self._unbounded
        start = state_like(spec.semantics, before)
        within = [step.target for step in self.like(before, label)]
        ends = [] if start is None else spec.ends(start, [label])
        return any(spec.shows(end, shown) for end in ends if end not in within)

    @cached_property
    def _unbounded(self) -> SpecSteps:
        return SpecSteps(observable(self.instance))

    def moved(
        self,
        history: FittingRun,
        steps: Iterable[Transition],
        shown: Named,
        result: object,
        *,
        has_own_result: bool = True,
    ) -> Iterator[Fit]:
        """Hold the code's state and result against some outcomes of a step."""
        self.tick()
        for step in steps:
            target = cast(State, step.target)
            after = self.named(target)
            differences = state_differences(after, shown)
            snapshots = history.snapshots
            wrong: tuple[FieldDiff, ...] = ()
            if self._results is not None and not differences:
                snapshots, wrong = self._results.step(snapshots, step.label, after, result)
                wrong = wrong if has_own_result else ()
                differences = wrong if self._results.are_binding else ()
            run = SpecRun((*history.run.states, target), (*history.run.labels, step.label))
            yield Fit(FittingRun(run, snapshots, wrong), differences)


def agreeing(fits: Iterable[Fit]) -> list[FittingRun]:
    """One run without differences for each state, in the order of the first such run.

    A result that may be an accident rules out no state, but one right explanation is enough.
    """
    runs: dict[State, FittingRun] = {}
    for history in (fit.history for fit in fits if not fit.differences):
        if history.last not in runs or runs[history.last].wrong_result:
            runs[history.last] = history
    return list(runs.values())
