"""Finds the parts of a state that a formula reads, such as `log[r1].term`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import NamedTuple

from ..core.terms import Builtin, Call, Term, Variable, subterms, terms_within
from ..core.values import Function, Value, pairs_of
from ..evaluation.errors import EvaluationError
from .scopes import PartEvaluator, Scope, is_transparent

_MOST_CALLS = 100
"""Calls that are followed. Further ones count as reading their variables whole."""


class Place(NamedTuple):
    """The variable with an index, before or after a step, applied to some `keys` in turn."""

    variable: int
    is_later: bool
    keys: tuple[Value, ...] = ()


def places_read(formulas: Iterable[tuple[Term, Scope]], parts: PartEvaluator) -> list[Place]:
    """The places that some formulas read. None lies within another."""
    each = (_Reader(parts, scope).places(term, is_later=False) for term, scope in formulas)
    found = dict.fromkeys(place for places in each for place in places)

    def is_outermost(place: Place) -> bool:
        around = (place._replace(keys=place.keys[:depth]) for depth in range(len(place.keys)))
        return found.keys().isdisjoint(around)

    return sorted(filter(is_outermost, found), key=lambda place: place.variable)


class _Reader:
    def __init__(self, parts: PartEvaluator, scope: Scope) -> None:
        self._parts = parts
        self._scope = scope
        self._locals = {definition for let in scope.lets for definition in let.definitions}
        self._calls = 0

    def places(self, term: Term, is_later: bool, keys: tuple[Value, ...] = ()) -> Iterator[Place]:
        """Yield the places of a term that is applied to `keys`."""
        variables = self._parts.uses.of(term).variables
        match term:
            case _ if not variables:
                pass
            case Builtin("apply", (function, argument)):
                key = self._key(argument, is_later)
                yield from self.places(function, is_later, () if key is None else (key, *keys))
                yield from self.places(argument, is_later)
            case Builtin("'", (inner,)):
                yield from self.places(inner, True, keys)
            case Builtin("UNCHANGED", (inner,)):
                yield from self.places(inner, False)
                yield from self.places(inner, True)
            case Call() if is_transparent(term) and self._calls < _MOST_CALLS:
                self._calls += 1
                yield from self.places(self._parts.unfolded(term), is_later, keys)
            case Variable():
                yield from self._resolved(Place(term.index, is_later), keys)
            case Call() | Builtin("ENABLED"):
                for index in sorted(variables):
                    yield from self._resolved(Place(index, is_later))
                    if self._parts.is_action(term):
                        yield from self._resolved(Place(index, True))
            case _:
                for part in subterms(term):
                    yield from self.places(part, is_later)

    def _key(self, term: Term, is_later: bool) -> Value | None:
        """The value of an argument, if it has one in the scope."""
        scope = self._scope
        if self._parts.is_action(term) or not self._parts.uses.of(term).names <= set(scope.names):
            return None
        if is_later and scope.after is not None:
            scope = replace(scope, state=scope.after)
        try:
            return self._parts.value(term, scope) if self._is_defined(term) else None
        except EvaluationError:
            return None

    def _is_defined(self, term: Term) -> bool:
        called = (part.definition for part in terms_within(term) if isinstance(part, Call))
        return all(definition in self._locals for definition in called if definition.is_local)

    def _resolved(self, place: Place, keys: Iterable[Value] = ()) -> Iterator[Place]:
        """Follow keys as far as the value has them."""
        state = self._scope.after if place.is_later else self._scope.state
        if state is None:
            return
        value = state[place.variable]
        for key in keys:
            entries = dict(pairs_of(value)) if type(value) in (tuple, Function) else {}
            if key not in entries:
                break
            value = entries[key]
            place = place._replace(keys=(*place.keys, key))
        yield place
