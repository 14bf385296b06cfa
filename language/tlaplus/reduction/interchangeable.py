"""Finds the model values and strings that a module treats alike.

TLA+ tells two such values apart in three ways: by a constant, by the order of a set, and by the
letters of a string. Constants are evaluated and compared here. The other two depend on the state,
so their operators get a guard that fails in a search if it matters.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import TypeGuard

from ..core import terms
from ..core.terms import Binder, Binding, Builtin, Call, Literal, Term, behind_names, reached
from ..core.values import TRUE, ModelValue, Value
from ..formulas.primitives import figure_of
from ..formulas.rewriting import Copier, applied
from ..library.index import NOT_A_STRING, OF_STRINGS, SYMMETRIC, UNORDERED
from ..symmetry import Orbits

ValueOf = Callable[[Term], Value | None]
"""Gives the value of a small constant, and None for any other term."""

_SUMS = "BagCardinality", "BagUnion", "SumSet", "ProductSet", "SumFunction", "SumFunctionOnSet"
"""The folds of the library whose order does not matter."""


def _may_tell_apart(term: Term) -> TypeGuard[Builtin]:
    return isinstance(term, Builtin) and term.name not in SYMMETRIC and figure_of(term) is None


def _deciding(roots: Iterable[Term], skips: Callable[[Term], bool]) -> Iterator[Term]:
    """See `reached`. The messages of `Assert` and `Print` are left out."""
    messages: set[Term] = set()
    for term in reached(roots, skips=lambda term: term in messages or skips(term)):
        match term:
            case Builtin("Assert", (_, message)) | Builtin("Print" | "PrintT", (message, *_)):
                messages.add(message)
        yield term


def constants_in(roots: Iterable[Term], value_of: ValueOf) -> set[Value] | None:
    """The largest constants in some terms, or None if one of their operators is not symmetric."""
    found: set[Value] = set()

    def is_constant(term: Term) -> bool:
        found.add(value := value_of(term))
        return value is not None

    for term in _deciding(roots, is_constant):
        if _may_tell_apart(term):
            return None
        if isinstance(term, terms.Record):
            found.update(name for name, _ in term.fields)
    return found - {None}


def obstacles_in(roots: Collection[Term], value_of: ValueOf) -> Iterator[str]:
    """The operators that are not symmetric, and each constant `CHOOSE` that singles out a name."""
    for term in _deciding(roots, lambda term: value_of(term) is not None):
        if _may_tell_apart(term):
            yield f"{term.name} ({_place_of(term)}) rules out symmetry"
    for term in reached(roots):
        is_choice = isinstance(term, Binding) and term.binder is Binder.CHOOSE
        if is_choice and type(chosen := value_of(term)) in (str, ModelValue):
            yield f"CHOOSE ({_place_of(term)}) keeps {chosen} out of every symmetry"


def _place_of(term: Term) -> str:
    return f"{Path(term.span.file).name}:{term.span.line}"


def interchangeable(candidates: Iterable[Value], constants: set[Value]) -> Iterator[list[Value]]:
    """The classes of some scalars within which any swap leaves each constant as it is."""

    def are_alike(first: Value, second: Value) -> bool:
        swap = Orbits([{first: second, second: first}])
        letters = {getattr(scalar, "type_letter", None) for scalar in (first, second)}
        return len(letters) == 1 and all(map(swap.is_fixed, constants))

    left = [it for it in candidates if type(it) in (str, ModelValue) and it not in constants]
    while left:
        members = [left[0], *(other for other in left[1:] if are_alike(left[0], other))]
        left = [other for other in left if other not in members]
        if len(members) > 1:
            yield members


def _may_hold_members(domain: Term | None) -> bool:
    meaning = domain and behind_names(domain)
    return meaning is not None and not (isinstance(meaning, Builtin) and meaning.name == "..")


class Guarding(Copier):
    """Copies terms and their definitions, with guards for the symmetry of some `members`."""

    def __init__(self, members: Collection[Value], value_of: ValueOf) -> None:
        super().__init__({})
        self._members = frozenset(members)
        self._has_strings = any(type(member) is str for member in members)
        self._value_of = value_of
        self.has_guards = False

    def term(self, term: Term) -> Term:
        """See `Copier`."""
        if self._value_of(term) is not None:
            return term
        if isinstance(term, Call) and term.definition not in self._definitions:
            copy = self._definitions[term.definition] = replace(term.definition)
            if not (copy.library and copy.name in _SUMS):
                copy.body = self.term(copy.body)
        match term := super().term(term):
            case Binding(Binder.CHOOSE, (bound,)) if _may_hold_members(bound.domain):
                candidates = self._unordered(replace(term, binder=Binder.FILTER))
                anyone = terms.Bound((terms.Name("chosen"),), candidates)
                return replace(term, bounds=(anyone,), body=Literal(TRUE, term.span))
            case Builtin("SetToSeq", (values,)):
                return replace(term, arguments=(self._unordered(values),))
            case Builtin(name, (items, *rest)) if name in OF_STRINGS and self._has_strings:
                self.has_guards = True
                return replace(term, arguments=(applied(NOT_A_STRING, items), *rest))
        return term

    def _unordered(self, values: Term) -> Term:
        self.has_guards = True
        return applied(UNORDERED, Literal(self._members, values.span), values)
