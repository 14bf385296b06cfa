"""A spec as formulas: its states, its initial states, its steps, its properties."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import cast

import z3

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Action, Expr, SpecIR
from quorate.language.ir.types import IntType
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.support.limits import Deadline

from . import bits, compare
from .bits import Bit
from .expressions import ExpressionEncoder, SmtScope
from .names import named
from .numbers import SmtInt
from .shapes import Symbolic
from .statements import SmtActionEffect, StatementEncoder
from .types import TypeEncoder


@dataclass(frozen=True, eq=False)
class SymbolicState:
    """A state of unknowns; `fits` says that they are values of the variables' types."""

    variables: Mapping[str, Symbolic]
    fits: Bit


@dataclass(frozen=True, eq=False)
class SmtTransition:
    """An action out of a state: for each value of its unknowns at most one way.

    `enabled` is that it has a next state (`target`), an ending in `endings` that it runs into a
    trap; both imply `fits`: that the unknowns (parameters, choices) are values of their types.
    """

    action: Action | None
    parameters: Mapping[str, Symbolic]
    body: SmtActionEffect
    enabled: Bit
    endings: tuple[tuple[Bit, Trap], ...]
    target: Mapping[str, Symbolic]
    fits: Bit

    @property
    def cut(self) -> Bit:
        """That it ends at a bound of the model."""
        ends = (bits.both(before, bits.negation(after)) for before, after in self.body.cuts)
        return bits.both(self.fits, bits.some(ends))


@dataclass(frozen=True, eq=False)
class SmtPredicate:
    """A predicate of a state or step: where it holds, and where it has no value."""

    holds: Bit
    traps: tuple[tuple[Bit, Trap], ...]


@dataclass
class SmtTransitionSystem:
    """The formulas of one instance."""

    ir: SpecIR
    types: TypeEncoder

    @classmethod
    def of(cls, instance: Instance, deadline: Deadline | None = None) -> SmtTransitionSystem:
        """The formulas of an instance; raises UsageError where its types are too large.

        With a `deadline`, LimitReached is raised where building them takes longer than it allows.
        """
        return cls(instance.ir, TypeEncoder(instance.universe, deadline))

    def snapshot(self, name: str) -> SymbolicState:
        """A state of unknowns whose names begin with `name`."""
        made = {v.name: self.types.fresh(v.type, named(name, v.name)) for v in self.ir.variables}
        fits = bits.every(fits for _, fits in made.values())
        return SymbolicState({name: value for name, (value, _) in made.items()}, fits)

    def known(self, state: State) -> SymbolicState:
        """A frozen state."""
        pairs = zip(self.ir.variables, state, strict=True)
        return SymbolicState({v.name: self.types.constant(x, v.type) for v, x in pairs}, True)

    def start(self, name: str = "start") -> SmtTransition:
        """The initial states, as a step from nowhere."""
        expressions = ExpressionEncoder(self.types)
        frame = SmtScope({}, None, {})
        variables = {v.name: expressions.value(v.initial, frame) for v in self.ir.variables}
        body = StatementEncoder(self.types, name).run(self.ir.start, SmtScope(variables, None, {}))
        has_values = bits.every(bits.negation(condition) for condition, _ in expressions.failures)
        made = self._step(None, {}, body, has_values)
        return replace(made, endings=(*expressions.failures, *made.endings))

    def step(self, action: Action, before: SymbolicState, name: str) -> SmtTransition:
        """An action out of a state; names of its unknowns begin with `name`."""
        made = {p.name: self.types.fresh(p.type, named(name, p.name)) for p in action.parameters}
        parameters = {name: value for name, (value, _) in made.items()}
        frame = SmtScope(dict(before.variables), None, dict(parameters))
        body = StatementEncoder(self.types, name).run(action.body, frame)
        return self._step(action, parameters, body, bits.every(fits for _, fits in made.values()))

    def _step(
        self,
        action: Action | None,
        values: Mapping[str, Symbolic],
        body: SmtActionEffect,
        fits: Bit,
    ) -> SmtTransition:
        fine = bits.every((fits, *body.fits))
        endings = tuple((bits.both(fine, e.condition), e.trap) for e in body.endings)
        enabled = bits.both(fine, body.enabled)
        return SmtTransition(action, values, body, enabled, endings, body.frame.variables, fine)

    def predicate(
        self, expr: Expr, before: SymbolicState, after: SymbolicState | None = None
    ) -> SmtPredicate:
        """A predicate of a state, or of a step."""
        expressions = ExpressionEncoder(self.types)
        later = None if after is None else dict(after.variables)
        holds = expressions.bit(expr, SmtScope(dict(before.variables), later, {}))
        return SmtPredicate(holds, tuple(expressions.failures))

    def is_state(self, target: Mapping[str, Symbolic], state: SymbolicState) -> Bit:
        """The formula that two states are equal."""
        return bits.every(
            compare.equal(target[v.name], state.variables[v.name]) for v in self.ir.variables
        )

    def chosen_numbers(
        self,
        step: SmtTransition,
        model: z3.ModelRef,
        renamed: Callable[[z3.BitVecRef], z3.BitVecRef] = lambda term: term,
    ) -> set[int]:
        """The numbers that a step chooses in a model, whose unknowns may be `renamed`."""
        found = set()
        for choice in step.body.choices:
            number = choice.element
            if not (isinstance(choice.type, IntType) and isinstance(number, SmtInt)):
                continue
            if not isinstance(number.term, int):
                number = replace(number, term=renamed(number.term))
            found.add(cast(int, self.types.read(number, choice.type, model)))
        return found

    def read_state(self, variables: Mapping[str, Symbolic], model: z3.ModelRef) -> State:
        """The frozen state that formulas have in a model."""
        return tuple(self.types.read(variables[v.name], v.type, model) for v in self.ir.variables)
