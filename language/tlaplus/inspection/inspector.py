"""The `SourceInspector` of a module."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from pathlib import Path

from ...inspection import FalseFormula, ReadValue, Site
from ...values.labels import Label
from ...values.tla import entries_of, entry_name, for_reading
from ..core.specification import Atom, Specification
from ..core.terms import Builtin, Term
from ..core.values import State, Value
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from ..formulas.inputs import reads_files
from ..formulas.primitives import primitives_in
from ..library.index import FRESH
from ..public import PublicForm, exact_state, exact_value
from ..syntax.errors import deep_stack
from .aliases import alias_texts, is_usable
from .conjuncts import Descent
from .dead_ends import NearestStep
from .guards import ActionWalk, Obstacle
from .reads import places_read
from .scopes import PartEvaluator, Scope
from .texts import label_guard, quoted, text_at, text_of_term

_MOST_GUARDS = 8
_LONGEST_LOGGED = 200  # characters
_COMPARISONS = frozenset({"=", "#", "<", "<=", ">", ">=", r"\in", r"\notin", r"\subseteq"})


class ModuleInspector:
    """See `SourceInspector`."""

    def __init__(
        self, specification: Specification, evaluator: Evaluator, form: PublicForm
    ) -> None:
        self._specification = specification
        self._evaluator = evaluator
        self._form = form
        self._variables = [variable.name for variable in specification.module.variables]
        self._actions = {action.name: action for action in specification.actions}
        self._claims = {claim.name: claim for claim in specification.claims}
        self._parts = PartEvaluator(evaluator, specification.module.order)
        self._walk = lru_cache(maxsize=1)(self._walked)

    @deep_stack()
    def false_part(self, claim: str, states: Sequence[State]) -> FalseFormula | None:
        """See `SourceInspector`."""
        own = self._claims[claim]
        formula: Term | None = own.predicate
        scope = Scope(exact_state(states[-1]))
        if own.kind.of_steps and len(states) == 1:
            formula = own.initially
        elif own.kind.of_steps:
            scope = Scope(exact_state(states[-2]), scope.state)
        try:
            if formula is None or self._parts.is_true(formula, scope):
                return None
        except EvaluationError:
            return None
        return self._explained(formula, scope)

    def _explained(self, formula: Term, scope: Scope) -> FalseFormula:
        descent = Descent(self._parts, formula, scope)
        part = descent.part
        text = label_guard(part) or quoted(part.span)
        match part:
            case Builtin("~", (inner,)) if inner.span == part.span:  # The author did not write it.
                text = f"~({text})"
        bound = tuple(self._named_values(descent))
        return FalseFormula(text, part.span, bound, tuple(self._reads(descent.reasons)))

    def _named_values(self, descent: Descent) -> Iterator[tuple[str, Value]]:
        """Yield the bound names and the parameters that the deciding formulas mention."""
        scope = descent.scope
        texts = " ".join(
            text_at(term.span) for term, _ in [(descent.part, scope), *descent.reasons]
        )
        words = set(re.findall(r"\w+", texts))
        for name, argument in scope.spelled:
            if name.text not in words or name.arity:
                continue
            if argument is None:
                yield name.text, self._masked(scope.values[scope.names.index(name)])
            elif not self._parts.uses.of(argument).variables:  # Others are among the reads.
                with contextlib.suppress(EvaluationError):
                    yield name.text, self._masked(self._parts.value(argument, scope))

    def atom_text(self, atom: Atom) -> str:
        """An atom of a temporal formula, with the values of its bound names."""
        bound = zip(atom.names, atom.values, strict=True)
        values = ", ".join(f"{name.text} = {self._masked(value)!r}" for name, value in bound)
        written = atom.written
        text = f"`{text_of_term(written)}`"
        if isinstance(written, Builtin) and written.name in ("WF_", "SF_"):
            text += f" of {Path(written.span.file).name}:{written.span.line}"
        return f"{text} for {values}" if values else text

    def _masked(self, value: Value) -> Value:
        """A value that is no part of a state, and that the spec has not asked to print."""
        inputs = self._evaluator.inputs
        return self._shown(inputs.masked(inputs.hidden(value)))

    def _shown(self, value: Value) -> Value:
        return for_reading(self._form.value(self._evaluator.inputs.hidden(value)))

    def _reads(self, formulas: Sequence[tuple[Term, Scope]]) -> Iterator[ReadValue]:
        _, scope = formulas[0]
        for place in places_read(formulas, self._parts):
            state = scope.after if scope.after and place.is_later else scope.state
            variable = field = self._variables[place.variable]
            value = self._shown(state[place.variable])
            for key in map(self._shown, place.keys):
                field = entry_name(field, value, key)
                value = entries_of(value)[key]
            yield ReadValue(variable, field, value, place.is_later)

    @deep_stack()
    def _walked(self, action: str, state: State) -> ActionWalk:
        return ActionWalk(self._parts, self._actions[action].body, Scope(state))

    def candidates(self, action: str, state: State) -> list[Label]:
        """See `SourceInspector`."""
        rows = self._walk(action, exact_state(state)).candidates
        return [self._form.label(self._actions[action], row) for row in rows]

    @deep_stack()
    def false_guards(
        self, action: str, state: State, arguments: tuple[Value, ...] | None
    ) -> list[FalseFormula]:
        """See `SourceInspector`."""
        exact = exact_state(state)
        wanted = None if arguments is None else tuple(map(exact_value, arguments))
        if bound := self._false_constraint(action, exact, wanted):
            return [bound]
        obstacles = self._walk(action, exact).obstacles
        own = [obstacle for obstacle in obstacles if obstacle.arguments == wanted]
        if not own:
            own = [obstacle for obstacle in obstacles if _may_stop(obstacle, wanted or ())]
        return list(dict.fromkeys(map(self._of_obstacle, own[:_MOST_GUARDS])))

    def _of_obstacle(self, obstacle: Obstacle) -> FalseFormula:
        term, scope, _, is_empty = obstacle
        if not is_empty:
            return self._explained(term, scope)
        reads = tuple(self._reads([(term, scope)]))
        return FalseFormula(f"{quoted(term.span)} # {{}}", term.span, (), reads)

    def _false_constraint(
        self, action: str, state: State, wanted: tuple[Value, ...] | None
    ) -> FalseFormula | None:
        constraint = self._specification.action_constraint
        if constraint is None:
            return None
        with contextlib.suppress(EvaluationError):
            for arguments, after in self._evaluator.steps(self._actions[action].body)(state):
                scope = Scope(state, after)
                if arguments == wanted and not self._parts.is_true(constraint, scope):
                    return replace(self._explained(constraint, scope), beyond="ACTION_CONSTRAINT")
        return None

    @deep_stack()
    def printed(self, state: State, label: Label) -> str:
        """The values of the conjuncts of a step that are `Print` or `PrintT`, a line for each."""
        action = self._actions[label.action]
        names = {use.name for use, _ in primitives_in([action.body])}
        if FRESH in names or names.isdisjoint(("Print", "PrintT")):  # A walk would draw anew.
            return ""
        wanted = tuple(exact_value(value) for _, value in label.parameters)
        outputs = self._walk(action.name, exact_state(state)).printed
        return "\n".join(
            repr(self._shown(value)) for own, value in outputs if own in (wanted, None)
        )

    @deep_stack()
    def aliased(self, states: Sequence[State]) -> list[str]:
        """See `SourceInspector`."""
        if not is_usable(self._specification.module):
            return []
        with self._evaluator.registers.apart():
            return list(alias_texts(self._evaluator, list(map(exact_state, states))))

    @deep_stack()
    def next_in_log(self, state: State) -> FalseFormula | None:
        """See `SourceInspector`."""
        exact = exact_state(state)
        if not self._evaluator.inputs.has_files or self._may_move(exact):
            return None
        nearest = NearestStep(self._parts, exact)
        for action in self._actions.values():
            nearest.attempt(action.body)
        if nearest.obstacle is None:
            return None
        term, scope, _, _ = nearest.obstacle
        found = self._explained(term, scope)
        return replace(found, bound=(*found.bound, *self._logged(term, scope)))

    def _may_move(self, state: State) -> bool:
        try:
            steps = (self._evaluator.steps(action.body)(state) for action in self._actions.values())
            return any(after != state for own in steps for _, after in own)
        except EvaluationError:
            return True

    def _logged(self, term: Term, scope: Scope) -> Iterator[tuple[str, Value]]:
        """Yield the sides of a comparison that come from a file, with their values."""
        if not (isinstance(term, Builtin) and term.name in _COMPARISONS):
            return
        for side in filter(reads_files, term.arguments):
            with contextlib.suppress(EvaluationError):
                value = self._masked(self._parts.value(side, scope))
                if len(repr(value)) <= _LONGEST_LOGGED:
                    yield quoted(side.span), value

    @deep_stack()
    def variables_read(self, claim: str) -> frozenset[str]:
        """See `SourceInspector`."""
        if claim not in self._claims:
            return frozenset()
        uses = self._parts.uses.of(self._claims[claim].predicate)
        return frozenset(self._variables[index] for index in uses.variables)

    def coverage(self, states: Iterable[State]) -> tuple[set[Site], set[Site]]:
        """See `SourceInspector`."""
        sites: set[Site] = set()
        seen: set[Site] = set()
        for state in map(exact_state, states):
            for action in self._actions:
                walk = self._walked(action, state)
                sites |= walk.sites
                seen |= walk.seen
        return sites, seen


def _may_stop(obstacle: Obstacle, arguments: tuple[Value, ...]) -> bool:
    """True for an obstacle outside the label that is not about the arguments of other steps."""
    return obstacle.arguments is None and set(obstacle.scope.values) <= set(arguments)
