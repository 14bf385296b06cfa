"""The evaluator of a module as a `Semantics`, for everything that follows traces."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from functools import cache, cached_property, lru_cache, partial
from typing import TYPE_CHECKING, NamedTuple

from ..base.diagnostics import Code
from ..base.kinds import Kind
from ..ltl.formulas import Formula
from ..values.core import State, Value
from ..values.labels import Label, Transition, Trap, Trapped
from .core.specification import Action, Atom, Fairness, Specification
from .core.terms import Name, Term
from .evaluation.errors import EvaluationError
from .evaluation.evaluator import Evaluator
from .library.index import FRESH
from .machine import ModuleMachine
from .public import PublicForm, exact_state, exact_value, trap_of

if TYPE_CHECKING:
    from .inspection.inspector import ModuleInspector
    from .pinning import StepFinder

_REMEMBERED_EXPANSIONS = 4096
_LARGEST_CONSTANT = 10_000


class _Step(NamedTuple):
    """A step in the evaluator's values. It `is_cut` if the action constraint forbids it."""

    arguments: tuple[Value, ...]
    target: State | Trap
    is_cut: bool = False


def _is_limit(end: State | Trap) -> bool:
    return isinstance(end, Trap) and end.diagnostic is not None and end.diagnostic.code is Code.SIZE


class ModuleSemantics:
    """See `OutlineSemantics`. Unless it is `bounded`, the action constraint does not count.

    A step that the action constraint forbids is no successor. It can still be `taken`, since claims
    are checked on it, and so a counterexample may end with it.
    """

    is_untyped = True

    def __init__(
        self,
        specification: Specification,
        evaluator: Evaluator,
        kinds: Mapping[str, Kind] | None = None,
        *,
        bounded: bool = True,
    ) -> None:
        self.specification = specification
        self.evaluator = evaluator
        self.form = PublicForm(specification, evaluator, kinds)
        self.guard: Callable[[], AbstractContextManager[None]] = nullcontext
        self._action_constraint = specification.action_constraint if bounded else None
        self._actions = {action.name: action for action in specification.actions}
        self._claims = {claim.name: claim for claim in specification.claims}
        self._fairness = {fairness.name: fairness for fairness in specification.fairness}
        self._enabled = {fairness.name: fairness.enabled() for fairness in specification.fairness}
        self._predicate = cache(evaluator.predicate)
        self._stepper = cache(evaluator.steps)
        self._drawn = lru_cache(_REMEMBERED_EXPANSIONS)(self._expanded)
        self._steps = partial(self._drawn, ())
        self._initial: list[State | Trap] | None = None

    @cached_property
    def machine(self) -> ModuleMachine:
        """See `OutlineSemantics`."""
        return ModuleMachine(self.specification, self.evaluator, self.form)

    @cached_property
    def inspector(self) -> ModuleInspector:
        """See `OutlineSemantics`."""
        from .inspection.inspector import ModuleInspector  # A check that holds does not need it.

        return ModuleInspector(self.specification, self.evaluator, self.form)

    @cached_property
    def step_finder(self) -> StepFinder:
        """The test of a whole step, and of an initial state."""
        from .pinning import StepFinder  # A search does not need it.

        return StepFinder(self.specification, self.evaluator, self.form)

    def constants(self) -> dict[str, Value]:
        """The values of the constants, but for operators and large sets."""
        exact = self.evaluator.constants(self.specification.module.constants, _LARGEST_CONSTANT)
        return {name: self.form.value(value) for name, value in exact.items()}

    def is_initial(self, state: State) -> bool | None:
        """See `WideSemantics`."""
        with self.evaluator.registers.showing({FRESH: None}):
            if self.specification.init and self.step_finder.is_initial(exact_state(state)):
                return True
        starts = self.initial_states()
        return state in starts or (None if any(map(_is_limit, starts)) else False)

    def was_stuck(self, state: State) -> bool:
        """See `WideSemantics`."""
        return not any(self._drawn(None, x, exact_state(state)) for x in self._actions.values())

    def has_unlisted_step(self, state: State, label: Label, after: State) -> bool | None:
        """See `WideSemantics`."""
        action = self._actions.get(label.action)
        before = exact_state(state)
        if action is None or not any(_is_limit(it.target) for it in self._steps(action, before)):
            return False
        arguments = [exact_value(value) for _, value in label.parameters]
        found = self.step_finder.between(before, exact_state(after), action.name, arguments)
        return True if found else None

    def unbounded(self) -> ModuleSemantics:
        """See `OutlineSemantics`."""
        return ModuleSemantics(self.specification, self.evaluator, self.form.kinds, bounded=False)

    def initial_states(self) -> list[State | Trap]:
        """See `Semantics`."""
        if self._initial is None:
            starts = self.machine.initial_states()
            self._initial = [x if isinstance(x, Trap) else self.form.state(x) for x in starts]
        return list(self._initial)

    def _expanded(self, choices: Value, action: Action, state: State) -> list[_Step]:
        try:
            with self.evaluator.registers.showing({FRESH: choices}):
                found = self._stepper(action.body)(state)
        except EvaluationError as error:
            return [_Step(error.arguments or (), trap_of(error))]
        return [self._constrained(state, arguments, after) for arguments, after in found]

    def _constrained(self, state: State, arguments: tuple[Value, ...], after: State) -> _Step:
        if self._action_constraint is None:
            return _Step(arguments, after)
        try:
            is_allowed = self._predicate(self._action_constraint)(state, after)
        except EvaluationError as error:
            return _Step(arguments, trap_of(error))
        return _Step(arguments, after, is_cut=not is_allowed)

    def _transitions(
        self, action: Action, steps: Iterable[_Step], choices: Value = ()
    ) -> list[Transition]:
        form = self.form
        return [
            Transition(
                form.label(action, step.arguments, choices),
                step.target if isinstance(step.target, Trap) else form.state(step.target),
            )
            for step in steps
        ]

    def successors(self, state: State) -> list[Transition]:
        """See `Semantics`."""
        return [step for name in self._actions for step in self.steps_of(name, state)[0]]

    def steps_of(self, action_name: str, state: State) -> tuple[list[Transition], bool]:
        """See `OutlineSemantics`."""
        action = self._actions[action_name]
        steps = self._steps(action, exact_state(state))
        kept = [step for step in steps if not step.is_cut]
        return self._transitions(action, kept), len(kept) < len(steps)

    def taken(self, state: State, label: Label) -> list[Transition]:
        """See `Semantics`."""
        action = self._actions.get(label.action)
        if action is None:
            return []
        arguments = tuple(exact_value(value) for _, value in label.parameters)
        steps = self._drawn(label.choices, action, exact_state(state))
        if self.specification.evaluator_need:  # Earlier traces have the draws of the plain salts.
            steps = list(dict.fromkeys(steps + self._drawn(None, action, exact_state(state))))
        same = (step for step in steps if step.arguments == arguments)
        return self._transitions(action, same, label.choices)

    def bindings(self, action_name: str, state: State) -> list[tuple[Value, ...]]:
        """See `OutlineSemantics`."""
        action = self._actions[action_name]
        found = dict.fromkeys(step.arguments for step in self._steps(action, exact_state(state)))
        return [self.form.values(row) for row in found if len(row) == len(action.parameters)]

    def cut(self, state: State) -> list[Label]:
        """See `Semantics`."""
        if self._action_constraint is None:
            return []
        labels = (
            self.form.label(action, step.arguments)
            for action in self._actions.values()
            for step in self._steps(action, exact_state(state))
            if step.is_cut
        )
        return list(dict.fromkeys(labels))

    def cut_choices(self, state: State) -> list[Label]:
        """See `OutlineSemantics`."""
        return self.cut(state)

    def is_true(
        self,
        term: Term | None,
        state: State,
        after: State | None = None,
        names: tuple[Name, ...] = (),
        arguments: Iterable[Value] = (),
    ) -> bool:
        """The truth of a formula on public values; True without one. Raises `Trapped`."""
        if term is None:
            return True
        later = None if after is None else exact_state(after)
        try:
            predicate = self._predicate(term, names)
            return predicate(exact_state(state), later, *map(exact_value, arguments))
        except EvaluationError as error:
            raise Trapped(trap_of(error)) from None

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        """See `Semantics`. Without `after`, a claim about steps judges an initial state."""
        claim = self._claims[property_name]
        if claim.kind.of_steps and after is None:
            return self.is_true(claim.initially, state)
        return self.is_true(claim.predicate, state, after, claim.cases.names, arguments)

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        """See `Semantics`."""
        claim = self._claims[property_name]
        return self.is_true(claim.when, state, None, claim.cases.names, arguments)

    def settled(self, property_name: str, state: State) -> bool:
        """See `Semantics`."""
        return True

    def allowed(self, state: State) -> bool:
        """See `Semantics`."""
        return self.is_true(self.specification.constraint, state)

    def abstract(self, refinement_name: str, state: State) -> State:
        """Raise KeyError: the refinements of a module are claims about steps."""
        raise KeyError(refinement_name)

    def has_formula(self, fairness_name: str) -> bool:
        """See `FairnessSemantics`."""
        return fairness_name in self._fairness

    def fairness_enabled(self, fairness_name: str, state: State) -> list[tuple[Value, ...]]:
        """See `FairnessSemantics`."""
        fairness = self._fairness[fairness_name]
        return self._true_cases(fairness, self._enabled[fairness_name], state, None)

    def fairness_taken(
        self, fairness_name: str, state: State, after: State
    ) -> list[tuple[Value, ...]]:
        """See `FairnessSemantics`."""
        fairness = self._fairness[fairness_name]
        return self._true_cases(fairness, fairness.step, state, after)

    def _true_cases(
        self, fairness: Fairness, term: Term, state: State, after: State | None
    ) -> list[tuple[Value, ...]]:
        names = fairness.cases.names
        cases = map(self.form.values, fairness.cases.values)
        return [case for case in cases if self.is_true(term, state, after, names, case)]

    def formula_of(self, property_name: str, arguments: tuple[Value, ...]) -> Formula:
        """See `TemporalSemantics`."""
        claim = self._claims[property_name]
        return claim.formulas[claim.cases.values.index(tuple(map(exact_value, arguments)))]

    def assumed_formulas(self) -> Mapping[str, Formula]:
        """See `TemporalSemantics`."""
        return {conjunct.name: conjunct.formula for conjunct in self.specification.assumed}

    def atom_holds(self, atom: Atom, state: State, after: State | None) -> bool:
        """See `TemporalSemantics`."""
        return self.is_true(atom.term, state, after, atom.names, self.form.values(atom.values))

    def atom_text(self, atom: Atom) -> str:
        """See `TemporalSemantics`."""
        return self.inspector.atom_text(atom)

    def printed(self, state: State, label: Label | None) -> str:
        """See `OutlineSemantics`."""
        return "" if label is None else self.inspector.printed(state, label)

    def restored(
        self, states: Sequence[State], labels: Sequence[Label], loop: int | None
    ) -> list[State]:
        """See `OutlineSemantics`."""
        return [self.form.state(exact_state(state)) for state in states]
