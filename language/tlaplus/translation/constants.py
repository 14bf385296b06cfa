"""Has the evaluator compute what does not depend on the state."""

from __future__ import annotations

import math
from collections.abc import Hashable, Sequence
from dataclasses import replace
from itertools import product

from ..core import terms
from ..core.terms import Term
from ..core.uses import Level, UseTable
from ..core.values import Value, function_of
from ..evaluation.evaluator import Evaluator
from ..library.index import PRINTS
from .building.context import Context
from .building.symbolic import Known, Symbolic
from .inference.shapes import MOST_ELEMENTS, Atoms, Booleans, Integers, Shape, count, values_in
from .operations.functions import applied
from .strictness import Strictness

MOST_ROWS = 256  # of a table of results
MOST_CHOICE_ROWS = 32
"""The limit for a table that replaces a `CHOOSE`. Each call has its own copy of the table, so a
longer one could make an action too large that compiles with the loop.
"""
SPACES = "SUBSET", "->", r"\X", "Seq", "Nat", "Int", "STRING"
"""The operators whose result is better tested than listed."""


class Constants:
    """The values of constant terms. None stands for an error, and for a set that is too large."""

    def __init__(self, evaluator: Evaluator) -> None:
        self.uses = UseTable()
        self.strictness = Strictness()
        self.variables = evaluator.module.variables
        self._evaluator = evaluator
        self._effects = evaluator.module.effects
        self._spaces: dict[Term, bool] = {}
        self._values: dict[Hashable, Value | None] = {}

    def of(self, term: Term) -> Value | None:
        """The value of a term, if it is constant."""
        if term not in self._values:
            uses = self.uses.of(term)
            is_constant = uses.level is Level.CONSTANT and not (uses.names or self.prints(term))
            self._values[term] = self._evaluated(term) if is_constant else None
        return self._values[term]

    def has_effect(self, term: Term) -> bool:
        """True if no shortcut may skip a term."""
        return not self.uses.of(term).effects.isdisjoint(self._effects)

    def prints(self, term: Term) -> bool:
        """True if a term may print a line that somebody reads."""
        return not self.uses.of(term).effects.isdisjoint(self._effects & PRINTS)

    def _evaluated(self, term: Term) -> Value | None:
        match term:
            case terms.Literal():
                return term.value
            case terms.Call(definition, ()) if not definition.is_recursive:
                return self.of(definition.body)
        return self._evaluator.constant_or_none(term, limit=MOST_ELEMENTS)

    def result(self, term: terms.Builtin | terms.Call, values: tuple[Value, ...]) -> Value | None:
        """The result of a constant operator for other arguments."""
        key = term.name if isinstance(term, terms.Builtin) else term.definition, values
        if key not in self._values:
            arguments = tuple(terms.Literal(value, term.span) for value in values)
            self._values[key] = self._evaluated(replace(term, arguments=arguments))
        return self._values[key]

    def looked_up(
        self, code: Context, term: terms.Builtin | terms.Call, arguments: Sequence[Symbolic]
    ) -> Symbolic | None:
        """The result of a constant operator from a table, if its arguments have few values."""
        varying = {at: value for at, value in enumerate(arguments) if not isinstance(value, Known)}
        if math.prod(count(value.shape) for value in varying.values()) > MOST_ROWS:
            return None
        columns = (
            (value.value,) if isinstance(value, Known) else values_in(value.shape)
            for value in arguments
        )
        rows = (
            (tuple(row[at] for at in varying), self.result(term, row)) for row in product(*columns)
        )
        table = function_of((key, result) for key, result in rows if result is not None)
        return applied(code, code.known(table), code.record(dict(enumerate(varying.values(), 1))))

    def choices_of(self, definition: terms.Definition) -> Value | None:
        """The constant set from which an operator chooses, if its body is a simple `CHOOSE`."""
        match definition.body:
            case terms.Binding(terms.Binder.CHOOSE, (bound,), test) if bound.domain is not None:
                if self._is_simple(test) and not self.uses.of(test).effects:
                    return self.of(bound.domain)
        return None

    def _is_simple(self, term: Term) -> bool:
        """True if a term only applies primitives to names and constants.

        A table has rows that no run needs. A loop or a recursion might take very long for those,
        and an `EXCEPT` might give a warning.
        """
        if isinstance(term, terms.Builtin | terms.Reference):
            return all(map(self._is_simple, term.arguments))
        return self.of(term) is not None

    def is_space(self, term: Term) -> bool:
        """True if a term is plainly a set of records, of functions or the like."""
        if term not in self._spaces:
            self._spaces[term] = self._is_space(term)
        return self._spaces[term]

    def _is_space(self, term: Term) -> bool:
        match term:
            case terms.Call(definition) if not definition.is_recursive:
                return self.is_space(definition.body)
            case terms.Let() | terms.Binding(terms.Binder.IMAGE):
                return self.is_space(term.body)
            case terms.Case():
                return any(map(self.is_space, terms.subterms(term)))
            case terms.Record():
                return term.is_set
            case terms.Builtin(r"\cup" | "\\" | "UNION" | "set", arguments):
                return any(map(self.is_space, arguments))
            case terms.Builtin(name):
                return name in SPACES
        return False


def suits_table(arguments: Sequence[Shape], result: Shape) -> bool:
    """True if a `CHOOSE` is better looked up. A table must not name interchangeable nodes."""
    if not all(isinstance(shape, Integers | Atoms | Booleans) for shape in (*arguments, result)):
        return False
    return math.prod(map(count, arguments)) <= MOST_CHOICE_ROWS
