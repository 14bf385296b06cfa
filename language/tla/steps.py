"""Rewrites actions so that TLC counts each step once.

TLC takes a disjunction, or an existential quantifier, in a step as several steps, also where it is
a condition that holds in several ways, and also below a universal quantifier, which it takes as a
conjunction, and in what it finds behind an operator or a function. On the left of `=>` and in `=`
it is a condition.
"""

from __future__ import annotations

from .scope import Definition
from .terms import (
    TRUE,
    IfThenElse,
    InfixOp,
    PrefixOp,
    Quantifier,
    Term,
    TlaApply,
    TlaAssignment,
    TlaCall,
    TlaFunction,
    TlaJunction,
    TlaLambda,
    TlaLet,
    TlaName,
    conjunction,
    is_truth,
    negation,
    subterms,
)


def undivided(step: Term) -> Term:
    """A step in which conditions are conditions."""
    if not any(_changes(part) for part in subterms(step)):
        return _condition(step)
    match step:
        case TlaJunction("/\\", items):
            return TlaJunction("/\\", tuple(map(undivided, items)))
        case IfThenElse(condition, then, orelse):
            return IfThenElse(condition, undivided(then), undivided(orelse))
        case TlaLet(definitions, body):
            return TlaLet(_conditions(definitions), undivided(body))
        case Quantifier(quantifier, bound, body):
            return Quantifier(quantifier, bound, undivided(body))
    return step


def _changes(term: Term) -> bool:
    unchanged = isinstance(term, PrefixOp) and term.operator == "UNCHANGED"
    return unchanged or isinstance(term, TlaAssignment)


def _condition(term: Term) -> Term:
    match term:
        case TlaJunction("/\\", items):
            return conjunction(*map(_condition, items))
        case TlaJunction("\\/", (*first, last)):
            return InfixOp("=>", conjunction(*map(negation, first)), _condition(last))
        case IfThenElse(when, then, orelse) if not is_truth(term):  # it may be None
            return IfThenElse(when, _condition(then), _condition(orelse))
        case TlaLet(definitions, body) if not is_truth(term):
            return TlaLet(_conditions(definitions), _condition(body))
        case TlaFunction(bound, body) if _is_truth(body) or isinstance(body, TlaFunction):
            return TlaFunction(bound, _condition(body))
    return InfixOp("=", term, TRUE) if _divides(term) else term


def _conditions(definitions: tuple[Definition, ...]) -> tuple[Definition, ...]:
    return tuple((name, _condition(value)) for name, value in definitions)


def _divides(term: Term) -> bool:
    match term:
        case Quantifier("\\E") | TlaJunction("\\/"):
            return True
        case Quantifier("\\A", _, body):
            return _divides(body)
        case TlaJunction("/\\", items):
            return any(map(_divides, items))
        case IfThenElse(_, then, orelse):
            return _divides(then) or _divides(orelse)
        case InfixOp("=>", _, right):
            return _divides(right)
        case TlaLet(definitions, body):
            return _divides(body) or any(_divides(value) for _, value in definitions)
        # TLC looks into the operator that a fold applies,
        case TlaCall(_, (TlaLambda(_, body), *_)):
            return _is_truth(body) and _divides(body)
        case TlaApply():  # and into functions
            value = _applied(term)
            return value is not None and _is_truth(value) and _divides(value)
    return False


def _applied(term: Term) -> Term | None:
    """The values of an explicitly written function, at any key."""
    match term:
        case TlaApply(function):
            found = _applied(function)
            return found.body if isinstance(found, TlaFunction) else None
    return term


def _is_truth(term: Term) -> bool:
    """True if a value is Boolean. That of a loop or a function need not be."""
    match term:
        case TlaLet(definitions, TlaName(name)):
            return any(one == name and is_truth(value) for one, value in definitions)
    return is_truth(term)
