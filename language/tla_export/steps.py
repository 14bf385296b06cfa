"""Rewrites actions so that TLC counts each step once.

TLC takes a disjunction, or an existential quantifier, in a step as several steps, also where it is
a condition that holds in several ways, and also below a universal quantifier, which it takes as a
conjunction, and in what it finds behind an operator or a function. On the left of `=>` and in `=`
it is a condition.
"""

from __future__ import annotations

from . import terms
from .scope import Definition


def undivided(step: terms.Term) -> terms.Term:
    """A step in which conditions are conditions."""
    if not any(_changes(part) for part in terms.subterms(step)):
        return _condition(step)
    match step:
        case terms.TlaJunction("/\\", items):
            return terms.TlaJunction("/\\", tuple(map(undivided, items)))
        case terms.IfThenElse(condition, then, orelse):
            return terms.IfThenElse(condition, undivided(then), undivided(orelse))
        case terms.TlaLet(definitions, body):
            return terms.TlaLet(_conditions(definitions), undivided(body))
        case terms.Quantifier(quantifier, bound, body):
            return terms.Quantifier(quantifier, bound, undivided(body))
    return step


def _changes(term: terms.Term) -> bool:
    unchanged = isinstance(term, terms.PrefixOp) and term.operator == "UNCHANGED"
    return unchanged or isinstance(term, terms.TlaAssignment)


def _condition(term: terms.Term) -> terms.Term:
    match term:
        case terms.TlaJunction("/\\", items):
            return terms.conjunction(*map(_condition, items))
        case terms.TlaJunction("\\/", (*first, last)):
            return terms.InfixOp(
                "=>", terms.conjunction(*map(terms.negation, first)), _condition(last)
            )
        case terms.IfThenElse(when, then, orelse) if not terms.is_truth(term):  # it may be None
            return terms.IfThenElse(when, _condition(then), _condition(orelse))
        case terms.TlaLet(definitions, body) if not terms.is_truth(term):
            return terms.TlaLet(_conditions(definitions), _condition(body))
        case terms.TlaFunction(bound, body) if _is_truth(body) or isinstance(
            body, terms.TlaFunction
        ):
            return terms.TlaFunction(bound, _condition(body))
    return terms.InfixOp("=", term, terms.TRUE) if _divides(term) else term


def _conditions(definitions: tuple[Definition, ...]) -> tuple[Definition, ...]:
    return tuple((name, _condition(value)) for name, value in definitions)


def _divides(term: terms.Term) -> bool:
    match term:
        case terms.Quantifier("\\E") | terms.TlaJunction("\\/"):
            return True
        case terms.Quantifier("\\A", _, body):
            return _divides(body)
        case terms.TlaJunction("/\\", items):
            return any(map(_divides, items))
        case terms.IfThenElse(_, then, orelse):
            return _divides(then) or _divides(orelse)
        case terms.InfixOp("=>", _, right):
            return _divides(right)
        case terms.TlaLet(definitions, body):
            return _divides(body) or any(_divides(value) for _, value in definitions)
        # TLC looks into the operator that a fold applies,
        case terms.TlaCall(_, (terms.TlaLambda(_, body), *_)):
            return _is_truth(body) and _divides(body)
        case terms.TlaApply():  # and into functions
            value = _applied(term)
            return value is not None and _is_truth(value) and _divides(value)
    return False


def _applied(term: terms.Term) -> terms.Term | None:
    """The values of an explicitly written function, at any key."""
    match term:
        case terms.TlaApply(function):
            found = _applied(function)
            return found.body if isinstance(found, terms.TlaFunction) else None
    return term


def _is_truth(term: terms.Term) -> bool:
    """True if a value is Boolean. That of a loop or a function need not be."""
    match term:
        case terms.TlaLet(definitions, terms.TlaName(name)):
            return any(one == name and terms.is_truth(value) for one, value in definitions)
    return terms.is_truth(term)
