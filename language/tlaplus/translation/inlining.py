"""Environments, in which definitions and arguments are terms that wait to be translated."""

from __future__ import annotations

from dataclasses import dataclass

from ...base.graphs import depth_first
from ..core import terms
from ..core.terms import Definition, Name, Term
from ..core.uses import Level, UseTable
from .building.symbolic import Symbolic
from .inference.lattice import signature_of
from .inference.shapes import Integers, Kind, Sets, Shape, kind_of, variants_of

Environment = dict[Name | Definition, "Symbolic | Thunk"]


@dataclass(eq=False)
class Thunk:
    """A term with the meanings of its free names."""

    term: Term
    environment: Environment


def with_definitions(term: terms.Let, environment: Environment) -> Environment:
    """The environment of the body of a `LET`."""
    inner = dict(environment)
    inner |= {definition: Thunk(definition.body, inner) for definition in term.definitions}
    return inner


def expanded(term: Term, environment: Environment) -> Thunk | None:
    """The term that a call, a parameter or a `LET` stands for. None for any other term."""
    match term:
        case terms.Let():
            return Thunk(term.body, with_definitions(term, environment))
        case terms.Labelled():
            return Thunk(term.body, environment)
        case terms.Call(definition):
            local = environment.get(definition)
            meaning = local if isinstance(local, Thunk) else Thunk(definition.body, {})
            parameters = definition.parameters
        case terms.Reference(name) if isinstance(given := environment[name], Thunk):
            if not isinstance(given.term, terms.Lambda):
                return given
            meaning = Thunk(given.term.body, given.environment)
            parameters = given.term.parameters
        case _:
            return None
    if not parameters:
        return meaning
    inner = dict(meaning.environment)
    for parameter, argument in zip(parameters, term.arguments, strict=True):
        if isinstance(argument, terms.Reference) and not argument.arguments:
            inner[parameter] = environment[argument.name]
        else:
            inner[parameter] = Thunk(argument, environment)
    return Thunk(meaning.term, inner)


def resolved(term: Term, environment: Environment) -> Thunk:
    """A term without the names and calls that lead to it. Recursive operators stay."""
    thunk = Thunk(term, environment)
    while not is_recursion(thunk.term) and (inner := expanded(thunk.term, thunk.environment)):
        thunk = inner
    return thunk


def components(term: Term, environment: Environment, operator: str = "tuple") -> list[Thunk]:
    """The items of nested tuples or the operands of another operator, or else the term itself."""
    whole = resolved(term, environment)
    if isinstance(whole.term, terms.Builtin) and whole.term.name == operator:
        items = whole.term.arguments
        return [part for item in items for part in components(item, whole.environment, operator)]
    return [whole]


def is_recursion(term: Term) -> bool:
    """True for a call of a recursive operator."""
    return isinstance(term, terms.Call) and term.definition.is_recursive and bool(term.arguments)


def level_of(uses: UseTable, thunk: Thunk) -> Level:
    """The level of a term, with that of the arguments that it names."""

    def arguments(user: Thunk) -> list[Thunk]:
        meanings = map(user.environment.get, uses.of(user.term).names)
        return [meaning for meaning in meanings if isinstance(meaning, Thunk)]

    return max(uses.of(one.term).level for one in depth_first([thunk], arguments))


def tested_names(uses: UseTable, body: Term) -> frozenset[Name]:
    """The names in the conditions that choose among the results of a definition."""
    match body:
        case terms.Let():
            return tested_names(uses, body.body)
        case terms.Case(arms, other):
            results = [result for _, result in arms] + ([other] if other else [])
            own = (uses.of(condition).names for condition, _ in arms)
            return frozenset().union(*own, *(tested_names(uses, result) for result in results))
    return frozenset()


def measure(shape: Shape) -> int:
    """The number of steps in which a recursion can be expected to use up an argument."""
    steps = [0]
    for variant in variants_of(shape):
        if isinstance(variant, Integers):
            steps.append(max(variant.extent.high, 0) - min(variant.extent.low, 0))
        elif isinstance(variant, Sets):
            steps.append(variant.size.high)
        elif kind_of(variant) is Kind.FUNCTION:
            steps.append(signature_of(variant).size.high)
    return max(steps)
