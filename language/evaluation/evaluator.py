"""The IR evaluator. Implements `language.semantics.Semantics` for a `SpecIR`.

Statements run in continuation style: `run(body, frame, then)` runs the body and hands the frame to
`then`, once for each way through the choices. A branch ends without a word where a `Require` is
False, and with its trap where an expression has no value.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from itertools import islice, product
from typing import NamedTuple, assert_never

from ..ir.analysis.guard_values import candidates_of
from ..ir.analysis.guarded_parameters import drawn_after_locals, drawn_from
from ..ir.capacity import MOST_STEPPED, RANGE, Capacity, OutOfCapacity, exceeds, is_open
from ..ir.nodes import (
    Action,
    Apply,
    Assign,
    Atom,
    AtomCase,
    Bind,
    Choose,
    Expr,
    For,
    If,
    Key,
    Mutate,
    Op,
    Parameter,
    Require,
    SpecIR,
    Stmt,
    TrapKind,
)
from ..ir.types import IntType, RecordType
from ..ir.walk import has_choice
from ..ltl.formulas import Formula, with_atoms
from ..values.core import FrozenMap, State, Value, order_key
from ..values.domains import is_value, values_of
from ..values.labels import Label, Transition, Trap, Trapped
from ..values.universe import Universe
from .expressions import EvaluationFrame, ExpressionEvaluator
from .traps import place_name, trap_at
from .updates import ChangeRefusedError, apply_change


@dataclass(frozen=True)
class ExecutionPathOutcome:
    """One path through a body: its choices, and the resulting variables or a trap."""

    choices: tuple[Value, ...]
    end: dict[str, Value] | Trap


@dataclass(slots=True)
class _ChoiceBranch:
    """A run of a body that has made these choices so far."""

    frame: EvaluationFrame
    choices: tuple[Value, ...]


class ClaimAtom(NamedTuple):
    """An atom in the formulas of a named claim, for one binding."""

    claim: str
    atom: AtomCase


_Then = Callable[[_ChoiceBranch], Iterator[ExecutionPathOutcome]]


class IREvaluator:
    """The transition system of a spec; the meaning of each method is said in `Semantics`.

    `left_out` counts the steps that ended at a bound of the model, by what lies beyond it.
    `tried` counts the bindings of parameters with which an action has run.
    """

    def __init__(self, spec: SpecIR, universe: Universe | None = None) -> None:
        self.spec = spec
        self.universe = universe or Universe.of(spec)
        self._names = tuple(variable.name for variable in spec.variables)
        self._properties = {item.name: item for item in (*spec.assumed, *spec.properties)}
        self._refinements = {item.name: item for item in spec.refinements}
        self._fair_steps = {item.name: item.step for item in spec.fairness if item.step}
        self._expressions = ExpressionEvaluator(self.universe)
        self._value = self._expressions.value
        self.left_out: Counter[str] = Counter()
        self.tried = 0
        self._cut_after: list[tuple[Value, ...]] | None = None  # the choices before each bound
        self._sources: dict[tuple[str, int], Expr | None] = {}
        self._every_binding = cache(self._listed_bindings)
        self._choosing: dict[int, bool] = {}  # by the identity of statements, which the spec keeps

    def initial_states(self) -> list[State | Trap]:
        """The states after `start`, for each of its choices; a trap where one cannot be made."""
        return list(self.each_initial_state())

    def each_initial_state(self) -> Iterator[State | Trap]:
        """The `initial_states`, one by one."""
        variables: dict[str, Value] = {}
        try:
            for variable in self.spec.variables:
                frame = EvaluationFrame({}, None, {})
                variables[variable.name] = self._value(variable.initial, frame)
        except Trapped as trapped:
            return iter([trapped.trap])
        return map(self._target, self._outcomes(self.spec.start, variables, {}))

    def successors(self, state: State) -> list[Transition]:
        """Every enabled transition, in canonical order."""
        variables = self._variables(state)
        return [step for one in self.spec.actions for step in self._transitions(one, variables)]

    def steps_of(self, action_name: str, state: State) -> tuple[list[Transition], bool]:
        """The transitions of one action, and True if some step of it ends at a bound."""
        action = next(action for action in self.spec.actions if action.name == action_name)
        before = self.left_out.total()
        found = list(self._transitions(action, self._variables(state)))
        return found, self.left_out.total() > before

    def bindings(self, action_name: str, state: State) -> list[tuple[Value, ...]]:
        """The values of an action's parameters for which it may be enabled, in canonical order."""
        action = next(action for action in self.spec.actions if action.name == action_name)
        found = self._bindings(action, 0, {}, self._variables(state))
        return [tuple(binding.values()) for binding in found]

    def taken(self, state: State, label: Label) -> list[Transition]:
        """The successors with the label's action and parameters."""
        action = next((one for one in self.spec.actions if one.name == label.action), None)
        binding = dict(label.parameters)
        if action is None or [one.name for one in action.parameters] != list(binding):
            return []
        if not all(is_value(binding[p.name], p.type, self.universe) for p in action.parameters):
            return []
        return list(self._bound(action, binding, self._variables(state)))

    def cut(self, state: State) -> list[Label]:
        """The steps that end at a bound of the model."""
        every = self.cut_choices(state)
        return list(dict.fromkeys(Label(one.action, one.kind, one.parameters) for one in every))

    def cut_choices(self, state: State) -> list[Label]:
        """The same, once for each way through their choices that ends there."""
        variables = self._variables(state)
        found = []
        for action in self.spec.actions:
            for binding in self._bindings(action, 0, {}, variables):
                self._cut_after = made = list[tuple[Value, ...]]()
                list(self._outcomes(action.body, variables, binding))
                self._cut_after = None
                found += [Label(action.name, action.kind, (*binding.items(),), one) for one in made]
        return found

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        """The predicate of a property; raises `Trapped`."""
        item = self._properties[property_name]
        frame = self._frame(state, after, _named(item.parameters, arguments))
        return bool(self._value(item.predicate, frame))

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        """The `when` of a property; raises `Trapped`."""
        item = self._properties[property_name]
        return self._is_true(item.when, state, _named(item.parameters, arguments))

    def settled(self, property_name: str, state: State) -> bool:
        """The `once` of a claim of progress; raises `Trapped`."""
        return self._is_true(self._properties[property_name].once, state, {})

    def allowed(self, state: State) -> bool:
        """The state constraint; True without one; raises `Trapped`."""
        return self._is_true(self.spec.constraint, state, {})

    def _is_true(self, test: Expr | None, state: State, names: dict[str, Value]) -> bool:
        return test is None or bool(self._value(test, self._frame(state, None, names)))

    def _frame(self, state: State, after: State | None, names: dict[str, Value]) -> EvaluationFrame:
        later = None if after is None else self._variables(after)
        return EvaluationFrame(self._variables(state), later, names)

    def abstract(self, refinement_name: str, state: State) -> State:
        """The abstract state that a refinement maps a state to; raises `Trapped`."""
        frame = self._frame(state, None, {})
        mapping = self._refinements[refinement_name].mapping
        return tuple(self._value(expr, frame) for expr in mapping)

    def has_formula(self, fairness_name: str) -> bool:
        """See `FairnessSemantics`."""
        return fairness_name in self._fair_steps

    def fairness_enabled(self, fairness_name: str, state: State) -> list[tuple[Value, ...]]:
        """See `FairnessSemantics`."""
        return list(self.fair_targets(fairness_name, state))

    def fairness_taken(
        self, fairness_name: str, state: State, after: State
    ) -> list[tuple[Value, ...]]:
        """See `FairnessSemantics`."""
        targets = self.fair_targets(fairness_name, state)
        return [case for case in targets if after in targets[case]]

    def fair_targets(self, name: str, state: State) -> dict[tuple[Value, ...], list[State]]:
        """The other states to which the step of a fairness leads, by its arguments."""
        step = self._fair_steps[name]
        found: dict[tuple[Value, ...], list[State]] = {}
        for case in self._every_binding(step.parameters):
            binding = _named(step.parameters, case)
            for transition in self._bound(step, binding, self._variables(state)):
                if isinstance(transition.target, Trap):
                    raise Trapped(transition.target)
                if transition.target != state:
                    found.setdefault(case, []).append(transition.target)
        return found

    def formula_of(self, property_name: str, arguments: tuple[Value, ...]) -> Formula:
        """See `TemporalSemantics`."""
        item = self._properties[property_name]
        formula = item.formulas[self._every_binding(item.parameters).index(arguments)]
        return with_atoms(formula, lambda atom: ClaimAtom(property_name, atom))

    def assumed_formulas(self) -> dict[str, Formula]:
        """See `TemporalSemantics`."""
        return {item.name: self.formula_of(item.name, ()) for item in self.spec.assumed}

    def atom(self, atom: ClaimAtom) -> Atom:
        """The node of an atom in a formula."""
        return self._properties[atom.claim].atoms[atom.atom.number]

    def atom_holds(self, atom: ClaimAtom, state: State, after: State | None) -> bool:
        """See `TemporalSemantics`."""
        own = self.atom(atom)
        frame = self._frame(state, after, self._binding_of(atom))
        value = bool(self._value(own.predicate, frame))
        if own.steps is None:
            return value
        given = [(name, self._value(argument, frame)) for name, argument in own.steps.arguments]
        labels = self._labels_of(own.steps.actions, state, after)
        return value == any(all(pair in label.parameters for pair in given) for label in labels)

    def _labels_of(self, actions: Iterable[str], state: State, after: State | None) -> list[Label]:
        """The steps of some actions to a state or, without one, to any other and to a bound."""
        labels = []
        for name in actions:
            steps, is_cut = self.steps_of(name, state)
            if after is not None:
                labels += [step.label for step in steps if step.target == after]
                continue
            labels += [step.label for step in steps if step.target != state]
            labels += [label for label in self.cut(state) if label.action == name] if is_cut else []
        return labels

    def atom_text(self, atom: ClaimAtom) -> str:
        """See `TemporalSemantics`."""
        text = self.atom(atom).text
        values = ", ".join(f"{name} = {value!r}" for name, value in self._binding_of(atom).items())
        return f"`{text}` for {values}" if values else f"`{text}`"

    def _binding_of(self, atom: ClaimAtom) -> dict[str, Value]:
        parameters = self.atom(atom).parameters
        return _named(parameters, self._every_binding(parameters)[atom.atom.case])

    def _listed_bindings(self, parameters: tuple[Parameter, ...]) -> list[tuple[Value, ...]]:
        return list(product(*(values_of(one.type, self.universe) for one in parameters)))

    def _variables(self, state: State) -> dict[str, Value]:
        return dict(zip(self._names, state, strict=True))

    def _target(self, outcome: ExecutionPathOutcome) -> State | Trap:
        if isinstance(outcome.end, Trap):
            return outcome.end
        return tuple(outcome.end[name] for name in self._names)

    def _transitions(self, action: Action, variables: dict[str, Value]) -> Iterator[Transition]:
        for binding in self._bindings(action, 0, {}, variables):
            yield from self._bound(action, binding, variables)

    def _bound(
        self, action: Action, binding: dict[str, Value], variables: dict[str, Value]
    ) -> Iterator[Transition]:
        """The steps of an action with these values of its parameters."""
        self.tried += 1
        for outcome in self._outcomes(action.body, variables, binding):
            label = Label(action.name, action.kind, tuple(binding.items()), outcome.choices)
            yield Transition(label, self._target(outcome))

    def _bindings(
        self, action: Action, depth: int, bound: dict[str, Value], variables: dict[str, Value]
    ) -> Iterator[dict[str, Value]]:
        """All bindings of the parameters from `depth` on, the first outermost."""
        if depth == len(action.parameters):
            yield bound
            return
        parameter = action.parameters[depth]
        for value in self.candidates(action, depth, EvaluationFrame(variables, None, bound)):
            inner = {**bound, parameter.name: value}
            yield from self._bindings(action, depth + 1, inner, variables)

    def source(self, action: Action, depth: int) -> Expr | None:
        """The collection that a guard draws a parameter from, if any."""
        place = action.name, depth
        if place not in self._sources:
            self._sources[place] = drawn_from(action, depth) or drawn_after_locals(action, depth)
        return self._sources[place]

    def candidates(self, action: Action, depth: int, frame: EvaluationFrame) -> Iterator[Value]:
        """The values of a parameter for which the action may be enabled.

        All values of its type, in principle. Where a guard asks for an element of a set, or for one
        value, only those: a type of messages may be too large to enumerate.
        """
        parameter = action.parameters[depth]
        source = self.source(action, depth)
        if source is None:
            return self._expressions.domain(parameter.type)
        try:
            if isinstance(source, Apply) and source.op is Op.RANGE:
                first, last = (self._value(end, frame) for end in source.args)
                exceeds(last - first, Capacity(MOST_STEPPED, RANGE), f"{RANGE} of {parameter.name}")
            elements = self._value(source, frame)
        except Trapped:
            supplied = candidates_of(action, depth) if is_open(parameter.type) else None
            with suppress(Trapped):
                if supplied and supplied.probe:
                    return iter([self._value(supplied.probe, frame)])
            # The guard itself ends the run, or one before it: one binding is enough to say so.
            return islice(values_of(parameter.type, self.universe), 1)
        found = set(elements)
        if isinstance(parameter.type, RecordType):
            # Of a union's values, those of the one variant that the parameter stands for.
            record = self.universe.records[parameter.type.name]
            found = {element for element in found if isinstance(element, record)}
        elif isinstance(parameter.type, IntType):
            found = {number for number in found if is_value(number, parameter.type, self.universe)}
        return iter(sorted(found, key=order_key))

    def _outcomes(
        self, body: tuple[Stmt, ...], variables: dict[str, Value], names: dict[str, Value]
    ) -> Iterator[ExecutionPathOutcome]:
        start = _ChoiceBranch(EvaluationFrame(dict(variables), None, dict(names)), ())
        try:  # most runs end at a guard before any choice, and need no generators
            for position, stmt in enumerate(body):
                if self._chooses(stmt):
                    return self._guarded(body[position:], start, _ended)
                if not self._done(stmt, start):
                    return iter(())
        except Trapped as trapped:
            return iter([ExecutionPathOutcome((), trapped.trap)])
        return _ended(start)

    def _guarded(
        self, body: tuple[Stmt, ...], branch: _ChoiceBranch, then: _Then
    ) -> Iterator[ExecutionPathOutcome]:
        """`_run`, with a trap in this branch turned into its outcome."""
        try:
            yield from self._run(body, branch, then)
        except Trapped as trapped:
            yield ExecutionPathOutcome(branch.choices, trapped.trap)

    def _run(
        self, body: tuple[Stmt, ...], branch: _ChoiceBranch, then: _Then
    ) -> Iterator[ExecutionPathOutcome]:
        """Run the statements, then `then`: once for each way through the choices."""
        for position, stmt in enumerate(body):
            if self._chooses(stmt):
                yield from self._choice(stmt, body[position + 1 :], branch, then)
                return
            if not self._done(stmt, branch):
                return
        yield from then(branch)

    def _meet(self, stmt: Stmt, branch: _ChoiceBranch) -> None:
        """Called before each statement runs, for subclasses that watch."""

    def _choice(
        self, stmt: Stmt, rest: tuple[Stmt, ...], branch: _ChoiceBranch, then: _Then
    ) -> Iterator[ExecutionPathOutcome]:
        """Run a statement with a choice in it, then the rest, for each way through."""
        self._meet(stmt, branch)
        frame = branch.frame
        match stmt:
            case If(condition, arm, orelse):
                chosen = arm if self._value(condition, frame) else orelse
                yield from self._run(chosen, branch, lambda b: self._run(rest, b, then))
            case For(binder):
                elements = tuple(self._expressions.elements(binder.source, frame))
                yield from self._rounds(stmt, elements, branch, lambda b: self._run(rest, b, then))
            case Choose(binder):
                for element in self._expressions.bound(binder, frame):
                    names = {**frame.locals, binder.name: element}
                    inner = EvaluationFrame(dict(frame.variables), frame.after, names)
                    made = _ChoiceBranch(inner, (*branch.choices, element))
                    yield from self._guarded(rest, made, then)

    def _chooses(self, stmt: Stmt) -> bool:
        """True if a statement contains a choice, and so can end in several ways."""
        if id(stmt) not in self._choosing:
            self._choosing[id(stmt)] = has_choice((stmt,))
        return self._choosing[id(stmt)]

    def _done(self, stmt: Stmt, branch: _ChoiceBranch) -> bool:
        """Run a statement without a choice; False where the action is not enabled."""
        self._meet(stmt, branch)
        frame = branch.frame
        match stmt:
            case Require():
                if self._value(stmt.condition, frame):
                    return True
                if stmt.beyond:
                    self.left_out[stmt.beyond] += 1
                    if self._cut_after is not None:
                        self._cut_after.append(branch.choices)
                return False
            case Bind():
                frame.locals[stmt.name] = self._value(stmt.value, frame)
            case If():
                for inner in stmt.then if self._value(stmt.condition, frame) else stmt.orelse:
                    if not self._done(inner, branch):
                        return False
            case For(binder, body):
                for element in tuple(self._expressions.elements(binder.source, frame)):
                    frame.locals[binder.name] = element
                    admitted = binder.condition is None or self._value(binder.condition, frame)
                    if admitted and not all(self._done(inner, branch) for inner in body):
                        return False
                frame.locals.pop(binder.name, None)
            case Assign() | Mutate():
                self._store(stmt, frame)
            case Choose():
                raise AssertionError("a choice ends in several ways")
            case _:
                assert_never(stmt)
        return True

    def _rounds(
        self, loop: For, elements: tuple[Value, ...], branch: _ChoiceBranch, then: _Then
    ) -> Iterator[ExecutionPathOutcome]:
        """The body of a loop for each of the elements left, then `then`."""
        names = branch.frame.locals
        if not elements:
            names.pop(loop.binder.name, None)
            yield from then(branch)
            return
        names[loop.binder.name] = elements[0]
        condition = loop.binder.condition
        runs = condition is None or self._value(condition, branch.frame)
        body = loop.body if runs else ()
        yield from self._run(body, branch, lambda b: self._rounds(loop, elements[1:], b, then))

    def _store(self, stmt: Assign | Mutate, frame: EvaluationFrame) -> None:
        """Change a place: the assigned value first, then the place, then arguments, as Python."""
        place = stmt.place
        new = self._value(stmt.value, frame) if isinstance(stmt, Assign) else None
        holders: list[tuple[Value, Value]] = []
        current = frame.variables[place.var]
        for step in place.steps:
            where = self._value(step.key if isinstance(step, Key) else step.index, frame)
            holders.append((current, where))
            try:
                current = current[where]
            except IndexError:
                raise Trapped(trap_at(TrapKind.INDEX, stmt)) from None
        if isinstance(stmt, Mutate):
            args = [self._value(arg, frame) for arg in stmt.args]
            try:
                new = apply_change(stmt.change, place.type, current, args)
            except OutOfCapacity as short:
                raise OutOfCapacity(short.capacity, short.needed, place_name(place)) from None
            except ChangeRefusedError as refused:
                raise Trapped(trap_at(refused.kind, stmt)) from None
        for holder, where in reversed(holders):
            new = _replaced(holder, where, new)
        frame.variables[place.var] = new


def _named(parameters: Iterable[Parameter], arguments: tuple[Value, ...]) -> dict[str, Value]:
    return {one.name: value for one, value in zip(parameters, arguments, strict=True)}


def _ended(branch: _ChoiceBranch) -> Iterator[ExecutionPathOutcome]:
    yield ExecutionPathOutcome(branch.choices, branch.frame.variables)


def _replaced(holder: Value, where: Value, new: Value) -> Value:
    """A map or sequence with one value changed; `where` is there."""
    if isinstance(holder, FrozenMap):
        return holder.with_item(where, new)
    items = list(holder)
    items[where] = new
    return tuple(items)
