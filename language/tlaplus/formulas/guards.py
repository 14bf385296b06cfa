"""Recognises the actions that need not be taken: constants disable them, or nobody wrote them."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from ..core import terms
from ..core.specification import Action, Specification
from ..core.terms import Binder, Builtin, Term
from ..core.uses import Uses, UseTable
from ..core.values import FALSE, TRUE, Value
from ..evaluation.evaluator import Evaluator
from ..syntax.errors import deep_stack
from .primitives import primitives_in

_ENDINGS = "Terminating", "Next"
"""The names of the step that PlusCal adds. Early translators write it into `Next`."""


def is_unclaimed_ending(action: Action, specification: Specification) -> bool:
    """True for the stuttering that PlusCal adds after the end, unless termination is claimed."""
    is_claimed = any(claim.name == "Termination" for claim in specification.module.properties)
    return not is_claimed and is_ending(action, specification)


def is_ending(action: Action, specification: Specification) -> bool:
    """True for the stuttering that PlusCal adds after the end."""
    module = specification.module
    if Path(action.span.file) not in module.algorithm_files:
        return False
    name = action.name.rpartition("!")[2]
    if name in module.definitions and name not in _ENDINGS:
        return False
    uses = [use for use, _ in primitives_in([action.body])]
    operands = (operand for use in uses for operand in use.arguments)
    awaits_end = any(isinstance(it, terms.Literal) and it.value == "Done" for it in operands)
    return awaits_end and all(use.name != "'" for use in uses)


@deep_stack()
def is_switched_off(action: Term, evaluator: Evaluator) -> bool:
    """True if each way through an action meets a constant that is FALSE, or an empty one."""
    uses = UseTable()

    def value_of(term: Term | None, scopes: tuple[terms.Let, ...]) -> Value:
        if term is None or uses.of(term) != Uses():
            return None
        for scope in reversed(scopes):
            term = terms.Let(scope.definitions, term, scope.span)
        return evaluator.constant_or_none(term, limit=1)

    @cache  # Definitions that call each other twice have exponentially many ways.
    def is_false(term: Term, scopes: tuple[terms.Let, ...]) -> bool:
        if value_of(term, scopes) is FALSE:
            return True
        match term:
            case Builtin("/\\"):
                return any(is_false(part, scopes) for part in term.arguments)
            case Builtin("\\/"):
                return all(is_false(part, scopes) for part in term.arguments)
            case terms.Binding(Binder.EXISTS):
                domains = (value_of(bound.domain, scopes) for bound in term.bounds)
                return frozenset() in domains or is_false(term.body, scopes)
            case terms.Case(((condition, result),), other) if other:
                truth = value_of(condition, scopes)
                arms = {TRUE: [result], FALSE: [other]}.get(truth, [result, other])
                return all(is_false(arm, scopes) for arm in arms)
            case terms.Let():
                return is_false(term.body, (*scopes, term))
            case terms.Labelled():
                return is_false(term.body, scopes)
            case terms.Call(definition) if not definition.is_recursive:
                return is_false(definition.body, scopes)
        return False

    return is_false(action, ())
