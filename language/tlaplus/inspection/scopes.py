"""Evaluates a term from the middle of a formula, with the names that are bound around it."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache

from ..core.order import ValueOrder
from ..core.terms import Bound, Call, Case, Let, Name, Term
from ..core.uses import UseTable
from ..core.values import TRUE, State, Value
from ..evaluation.evaluator import Evaluator
from ..formulas.rewriting import enclosed, unfolded


@dataclass(frozen=True)
class Scope:
    """A state or a step, with the local definitions and the bound names around a term.

    `spelled` has the names that the text there can use, a parameter with its argument.
    """

    state: State
    after: State | None = None
    lets: tuple[Let, ...] = ()
    names: tuple[Name, ...] = ()
    values: tuple[Value, ...] = ()
    spelled: tuple[tuple[Name, Term | None], ...] = ()


class PartEvaluator:
    """Evaluates terms in scopes. Its methods raise EvaluationError."""

    def __init__(self, evaluator: Evaluator, order: ValueOrder) -> None:
        self._evaluator = evaluator
        self._order = order
        self._function = cache(self._compiled)
        self.unfolded = cache(unfolded)
        self.uses = UseTable()
        self.is_action = self.uses.is_action

    def _compiled(
        self, term: Term, lets: tuple[Let, ...], names: tuple[Name, ...]
    ) -> Callable[..., Value]:
        return self._evaluator.function(enclosed(term, lets), names)

    def value(self, term: Term, scope: Scope) -> Value:
        """The value of a term."""
        function = self._function(term, scope.lets, scope.names)
        return function(scope.state, scope.after, *scope.values)

    def is_true(self, term: Term, scope: Scope) -> bool:
        """The truth of a formula."""
        return self.value(term, scope) is TRUE

    def elements(self, values: Value) -> list[Value]:
        """The elements of a set, in order. Any other value has none."""
        return self._order.sorted(values) if type(values) is frozenset else []

    def opened(self, term: Term, scope: Scope) -> tuple[Term, Scope] | None:
        """The body of a `LET` or of an author's operator, with its scope."""
        if isinstance(term, Let):
            return term.body, replace(scope, lets=(*scope.lets, term))
        if isinstance(term, Call) and is_transparent(term):
            around = scope.spelled if term.definition.is_local else ()
            own = zip(term.definition.parameters, term.arguments, strict=True)
            return self.unfolded(term), replace(scope, spelled=(*around, *own))
        return None

    def arm(self, case: Case, scope: Scope) -> tuple[int, Term | None]:
        """The number of false conditions before the arm that is taken, and its result."""
        for number, (condition, result) in enumerate(case.arms):
            if self.is_true(condition, scope):
                return number, result
        return len(case.arms), case.other

    def bindings(self, bounds: Sequence[Bound], scope: Scope) -> Iterator[Scope]:
        """Yield a scope for each value of some bound names."""
        if not bounds:
            yield scope
            return
        first, *others = bounds
        domain = None if first.domain is None else self.value(first.domain, scope)
        for element in self.elements(domain):
            values = element if first.is_tuple else (element,)
            if type(values) is tuple and len(values) == len(first.names):
                inner = replace(
                    scope,
                    names=scope.names + first.names,
                    values=scope.values + values,
                    spelled=(*scope.spelled, *((name, None) for name in first.names)),
                )
                yield from self.bindings(others, inner)


def is_transparent(call: Call) -> bool:
    """True if the author has written the operator, and it can be replaced by its body."""
    return not (call.definition.library or call.definition.is_recursive)
