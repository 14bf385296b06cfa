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
    At,
    Becomes,
    Call,
    Function,
    IfThenElse,
    Infix,
    Junction,
    Lambda,
    Let,
    Name,
    Prefix,
    Quantified,
    Term,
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
        case Junction("/\\", items):
            return Junction("/\\", tuple(map(undivided, items)))
        case IfThenElse(condition, then, orelse):
            return IfThenElse(condition, undivided(then), undivided(orelse))
        case Let(definitions, body):
            return Let(_conditions(definitions), undivided(body))
        case Quantified(quantifier, bound, body):
            return Quantified(quantifier, bound, undivided(body))
    return step


def _changes(term: Term) -> bool:
    return isinstance(term, Becomes) or (isinstance(term, Prefix) and term.operator == "UNCHANGED")


def _condition(term: Term) -> Term:
    match term:
        case Junction("/\\", items):
            return conjunction(*map(_condition, items))
        case Junction("\\/", (*first, last)):
            return Infix("=>", conjunction(*map(negation, first)), _condition(last))
        case IfThenElse(when, then, orelse) if not is_truth(term):  # it may be None
            return IfThenElse(when, _condition(then), _condition(orelse))
        case Let(definitions, body) if not is_truth(term):
            return Let(_conditions(definitions), _condition(body))
        case Function(bound, body) if _is_truth(body) or isinstance(body, Function):
            return Function(bound, _condition(body))
    return Infix("=", term, TRUE) if _divides(term) else term


def _conditions(definitions: tuple[Definition, ...]) -> tuple[Definition, ...]:
    return tuple((name, _condition(value)) for name, value in definitions)


def _divides(term: Term) -> bool:
    match term:
        case Quantified("\\E") | Junction("\\/"):
            return True
        case Quantified("\\A", _, body):
            return _divides(body)
        case Junction("/\\", items):
            return any(map(_divides, items))
        case IfThenElse(_, then, orelse):
            return _divides(then) or _divides(orelse)
        case Infix("=>", _, right):
            return _divides(right)
        case Let(definitions, body):
            return _divides(body) or any(_divides(value) for _, value in definitions)
        case Call(_, (Lambda(_, body), *_)):  # TLC looks into the operator that a fold applies
            return _is_truth(body) and _divides(body)
        case At():  # and into functions
            value = _applied(term)
            return value is not None and _is_truth(value) and _divides(value)
    return False


def _applied(term: Term) -> Term | None:
    """The values of an explicitly written function, at any key."""
    match term:
        case At(function):
            found = _applied(function)
            return found.body if isinstance(found, Function) else None
    return term


def _is_truth(term: Term) -> bool:
    """True if a value is Boolean. That of a loop or a function need not be."""
    match term:
        case Let(definitions, Name(name)):
            return any(one == name and is_truth(value) for one, value in definitions)
    return is_truth(term)
