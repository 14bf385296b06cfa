"""Formulas as clauses: every quantifier outside, every `and` taken apart.

Z3 looks for instances of one quantifier at a time. One inside another, or with an `and` inside, is
nothing to it until what is around has an instance: questions that take it a minute as they come are
answered in a hundredth of a second as clauses.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

import z3

from ..terms import joined, operands_of, operator_of

MOST = 64
"""The most clauses that one `or` is distributed into. The rest stays nested."""


@dataclass(frozen=True)
class _UniversalClause:
    """For all values of the variables, one of the literals holds."""

    variables: tuple[z3.ExprRef, ...]
    literals: tuple[z3.BoolRef, ...]

    def formula(self) -> z3.BoolRef:
        """The clause for Z3."""
        alone = len(self.literals) == 1
        body = self.literals[0] if alone else joined(self.literals, conjunction=False)
        return z3.ForAll(list(self.variables), body) if self.variables else body


def clauses(formulas: Iterable[z3.BoolRef]) -> tuple[z3.BoolRef, ...]:
    """Formulas in negation normal form as clauses that say the same."""
    names = itertools.count()
    return tuple(clause.formula() for formula in formulas for clause in _clauses(formula, names))


def _clauses(formula: z3.BoolRef, names: Iterator[int]) -> list[_UniversalClause]:
    operator = operator_of(formula)
    if operator == z3.Z3_OP_TRUE:
        return []
    if operator == z3.Z3_OP_AND:
        return [clause for part in operands_of(formula) for clause in _clauses(part, names)]
    if operator == z3.Z3_OP_OR:
        return _either(operands_of(formula), names)
    if z3.is_quantifier(formula) and formula.is_forall():
        variables, inside = opened(formula, names)
        inner = _clauses(inside, names)
        return [_UniversalClause((*variables, *c.variables), c.literals) for c in inner]
    return [_UniversalClause((), (formula,))]


def opened(
    formula: z3.QuantifierRef, names: Iterator[int], stage: str = "clause"
) -> tuple[tuple[z3.ExprRef, ...], z3.BoolRef]:
    """The body of a quantifier, with variables that no other has: side by side, two are never one.

    NOTE(names): the part before a `!` is the name in the spec, which cannot contain one. The rest
    names the stage that made the constant, so that no stage captures another's free constants.
    """
    stems = [formula.var_name(place).partition("!")[0] for place in range(formula.num_vars())]
    variables = tuple(
        z3.Const(f"{stem}!{stage}{next(names)}", formula.var_sort(place))
        for place, stem in enumerate(stems)
    )
    return variables, z3.substitute_vars(formula.body(), *reversed(variables))


def _either(parts: list[z3.BoolRef], names: Iterator[int]) -> list[_UniversalClause]:
    """An `or`: one clause for each way to take one of every part's clauses."""
    choices: list[list[_UniversalClause]] = []
    for part in parts:
        inside = _clauses(part, names)
        if math.prod(map(len, choices)) * len(inside) > MOST:
            inside = [_UniversalClause((), (part,))]
        choices.append(inside)
    return [
        _UniversalClause(
            tuple(variable for clause in chosen for variable in clause.variables),
            tuple(literal for clause in chosen for literal in clause.literals),
        )
        for chosen in itertools.product(*choices)
    ]
