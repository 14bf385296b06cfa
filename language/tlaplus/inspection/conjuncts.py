"""Follows a false formula down to the part that makes it false."""

from __future__ import annotations

import contextlib

from ..core.terms import Binder, Binding, Builtin, Case, Literal, Term, Variable
from ..evaluation.errors import EvaluationError
from .scopes import PartEvaluator, Scope


class Descent:
    """`part` is the innermost false formula, and `scope` has the witnesses of the quantifiers.

    The values of the formulas in `reasons` decide the whole.
    """

    def __init__(self, parts: PartEvaluator, formula: Term, scope: Scope) -> None:
        self._parts = parts
        self._truth = False
        self.part = formula
        self.scope = scope
        self.reasons: list[tuple[Term, Scope]] = []
        with contextlib.suppress(EvaluationError):
            while found := self._deciding(formula, self.scope):
                formula, self.scope = found
                if not (self._truth or isinstance(formula, Literal | Variable)):
                    self.part = formula
        self.reasons.append((formula, self.scope))

    def _deciding(self, term: Term, scope: Scope) -> tuple[Term, Scope] | None:
        """The part of a term that gives it its truth value, if a single one does."""
        parts = self._parts
        truth = self._truth
        match term, truth:
            case Builtin("~", (inner,)), _:
                self._truth = not truth
                return inner, scope
            case (Builtin("/\\", operands), False) | (Builtin("\\/", operands), True):
                options = ((operand, scope) for operand in operands)
            case (Binding(Binder.FORALL, bounds, body), False) | (
                Binding(Binder.EXISTS, bounds, body),
                True,
            ):
                options = ((body, inner) for inner in parts.bindings(bounds, scope))
            case Builtin("=>", (premise, conclusion)), False:
                self.reasons.append((premise, scope))
                return conclusion, scope
            case Builtin("[]_", (action, _)), False:
                return action, scope
            case Case() as case, _:
                number, result = parts.arm(case, scope)
                self.reasons += [(condition, scope) for condition, _ in case.arms[: number + 1]]
                return None if result is None else (result, scope)
            case _:
                return parts.opened(term, scope)
        return next((option for option in options if parts.is_true(*option) is truth), None)
