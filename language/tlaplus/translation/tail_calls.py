"""Joins the tail calls of a recursive operator, since each would copy all the levels below it.

`IF c THEN F(a) ELSE F(b)` becomes `F(IF c THEN a ELSE b)`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import lru_cache

from ..core.terms import Call, Case, Definition, Let, Literal, Reference, Term
from ..core.values import FALSE, TRUE


@lru_cache(maxsize=256)
def with_one_tail_call(definition: Definition) -> Term:
    """A body with the same value as that of a definition."""
    body = definition.body
    yes = Literal(TRUE, body.span)
    no = Literal(FALSE, body.span)
    unreachable = Case(((no, no),), None, body.span)
    calls: list[Call] = []

    def mapped(term: Term, of_call: Callable[[Call], Term], of_other: Term | None) -> Term:
        match term:
            case Let():
                return replace(term, body=mapped(term.body, of_call, of_other))
            case Case(arms, other):
                arms = tuple((test, mapped(result, of_call, of_other)) for test, result in arms)
                return Case(arms, other and mapped(other, of_call, of_other), term.span)
            case Call() if term.definition is definition:
                calls.append(term)
                return of_call(term)
        return of_other or term

    def argument(index: int) -> Term:
        given = [call.arguments[index] for call in calls]
        if all(isinstance(it, Reference) and it.name is parameters[index] for it in given):
            return given[0]
        return mapped(body, lambda call: call.arguments[index], unreachable)

    parameters = definition.parameters
    is_call = mapped(body, lambda _: yes, no)
    if len(calls) < 2 or any(parameter.arity for parameter in parameters):
        return body
    joined = replace(calls[0], arguments=tuple(map(argument, range(len(parameters)))))
    return Case(((is_call, joined),), mapped(body, lambda _: unreachable, None), body.span)
