r"""Finds the types that invariants state, as `TypeOK` does with `v \in S` and `v \subseteq S`.

A stated shape has every value of TLA+ that the invariant allows for its variable, or more.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from ...base.kinds import PropertyKind
from ..core import terms
from ..core.specification import Claim
from ..core.values import Value
from .constants import Constants
from .inference.lattice import ValueShapes, join_all
from .inference.shapes import (
    MOST_ELEMENTS,
    NOTHING,
    Extent,
    Records,
    Shape,
    Tables,
    count,
    integers,
    partials_of,
    sets_of,
)
from .inlining import Thunk, components, resolved


class _Unknown(Exception):
    """No shape is known to have all members of a set."""


def stated_shapes(
    claims: Iterable[Claim], constants: Constants, values: ValueShapes
) -> dict[int, Shape]:
    """The shapes by the index of their variable. The first statement about a variable counts."""
    reader = _SetReader(constants, values)
    found: dict[int, Shape] = {}
    invariants = (claim for claim in claims if claim.kind is PropertyKind.ALWAYS)
    for invariant in invariants:
        for conjunct in components(invariant.predicate, {}, "/\\"):
            with suppress(_Unknown):
                index, shape = reader.statement(conjunct)
                found.setdefault(index, shape)
    return found


class _SetReader:
    """Its methods raise _Unknown."""

    def __init__(self, constants: Constants, values: ValueShapes) -> None:
        self._constants = constants
        self._values = values

    def statement(self, conjunct: Thunk) -> tuple[int, Shape]:
        """The variable that a conjunct confines, and its shape."""
        match conjunct.term:
            case terms.Builtin("=" | r"\in" | r"\subseteq" as name, (left, right)):
                variable = resolved(left, conjunct.environment).term
            case _:
                raise _Unknown
        if not isinstance(variable, terms.Variable):
            raise _Unknown
        given = Thunk(right, conjunct.environment)
        if name == "=":
            return variable.index, self._values.of(self._constant(given))
        return variable.index, self._members(given) if name == r"\in" else self._subsets(given)

    def _constant(self, given: Thunk) -> Value:
        value = self._constants.of(resolved(given.term, given.environment).term)
        if value is None:
            raise _Unknown
        return value

    def _set(self, given: Thunk) -> frozenset[Value]:
        value = self._constant(given)
        if not isinstance(value, frozenset):
            raise _Unknown
        return value

    def _members(self, given: Thunk) -> Shape:
        whole = resolved(given.term, given.environment)

        def part(term: terms.Term) -> Thunk:
            return Thunk(term, whole.environment)

        match whole.term:
            case terms.Builtin("..", (first, last)):
                return self._interval(part(first), part(last))
            case terms.Builtin("SUBSET", (members,)):
                return self._subsets(part(members))
            case terms.Builtin("->", (domain, results)):
                return self._functions(self._set(part(domain)), self._members(part(results)))
            case terms.Builtin(r"\X", factors):
                return _records({at: self._members(part(it)) for at, it in enumerate(factors, 1)})
            case terms.Record(fields, True):
                return _records({name: self._members(part(it)) for name, it in fields})
            case terms.Builtin(r"\cup", sides):
                return join_all(self._members(part(side)) for side in sides)
            case _ if self._constants.of(whole.term) is not None:
                return self._values.of_all(self._set(whole))
            case terms.Builtin("\\" | r"\cap", (left, _)):
                return self._members(part(left))
            case terms.Binding(terms.Binder.FILTER, (terms.Bound(_, domain),)) if domain:
                return self._members(part(domain))
        raise _Unknown

    def _interval(self, first: Thunk, last: Thunk) -> Shape:
        low = self._constant(first)
        high = self._constant(last)
        if type(low) is not int or type(high) is not int:
            raise _Unknown
        return integers(low, high) if low <= high else NOTHING

    def _subsets(self, members: Thunk) -> Shape:
        element = self._members(members)
        most = count(element)
        if most > MOST_ELEMENTS:
            most = len(self._set(members))
        return sets_of(element, Extent.exactly(0, most))

    def _functions(self, domain: frozenset[Value], result: Shape) -> Shape:
        if all(type(key) is str for key in domain):
            return _records(dict.fromkeys(domain, result))
        key = self._values.of_all(domain)
        if count(key) == len(domain) and result is not NOTHING:
            return Tables(key, result)
        return partials_of(key, result, Extent.exactly(0, len(domain)))


def _records(fields: dict[Value, Shape]) -> Shape:
    if NOTHING in fields.values():
        return NOTHING
    keys = tuple(sorted(fields))
    return Records(keys, tuple(fields[key] for key in keys))
