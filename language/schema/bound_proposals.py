"""Proposes bounds for the ints and collections that have none, from states that were seen."""

from __future__ import annotations

import types
import typing
from collections.abc import Iterable, Iterator, Mapping
from functools import cache, partial
from typing import Annotated, Any

from ..base.origin import ENVIRONMENT
from ..declare.declarations import IntBounds, SizeBound
from ..declare.flaws import with_flaws
from ..declare.members import AnnotationError
from ..declare.processes import variables_of
from ..inference.hints import written
from ..ir.capacity import is_open
from ..ir.dicts import has_slots
from ..ir.types import cardinality
from ..values.core import State, Value
from ..values.tuples import field_hints
from .shape import SpecSchema, variable_attributes
from .tables import DENSE

Site = tuple[str | int, ...]
"""A variable or `Record.field`, then positions among the arguments of its annotation."""

_UNIONS = (typing.Union, types.UnionType)


class ObservedValueRanges:
    """The least and greatest number, or size, at each part of an annotation that has no bounds."""

    def __init__(self, shape: SpecSchema, states: Iterable[State]) -> None:
        self._resolver = shape.resolver
        generated = variables_of(with_flaws(shape.spec))  # The class body cannot annotate these.
        own = (one for one in variable_attributes(shape.spec) if one.name not in generated)
        self._written = {one.name: one.annotation for one in own}
        self._fields = cache(partial(field_hints, include_extras=True))
        self.ranges: dict[Site, tuple[int, int]] = {}
        for state in states:
            for variable, value in zip(shape.variables.values(), state, strict=True):
                if variable.name in self._written and is_open(variable.type):
                    self._visit(self._written[variable.name], value, (variable.name,))

    def annotations(self) -> dict[str, str]:
        """An annotation with bounds for each variable and record field that lacks some."""
        names = {site[0] for site in self.ranges}
        return {n: self._text(hint, (n,)) for n, hint in self._written.items() if n in names}

    def _note(self, site: Site, number: int) -> None:
        low, high = self.ranges.get(site, (number, number))
        self.ranges[site] = min(low, number), max(high, number)

    def _visit(self, hint: Any, value: Value, site: Site) -> None:
        base, bounds = _split(hint)
        origin = typing.get_origin(base)
        arguments = typing.get_args(base)
        if value is None:
            return
        if origin in _UNIONS:
            some = [(at, one) for at, one in enumerate(arguments) if one is not type(None)]
            for at, inner in some:
                if len(some) == 1 or _is_of(inner, value):
                    self._visit(inner, value, (*site, at))
        elif base is int and not bounds:
            self._note(site, value)
        elif origin is tuple and ... not in arguments:
            for at, (inner, item) in enumerate(zip(arguments, value, strict=True)):
                self._visit(inner, item, (*site, at))
        elif arguments and isinstance(value, tuple | frozenset | Mapping):
            if not bounds and self._needs_size(origin, arguments[0], value):
                self._note(site, len(value))
            for at, item in _contents(value, len(arguments)):
                self._visit(arguments[at], item, (*site, at))
        else:
            self._visit_record(type(value) if isinstance(base, typing.TypeVar) else base, value)

    def _needs_size(self, origin: Any, element: Any, value: Value) -> bool:
        if isinstance(value, tuple) or origin.__name__ == "Map":
            return isinstance(value, tuple)
        try:
            kind = self._resolver.resolve(element)
        except AnnotationError:  # a type variable of a mixin
            return False
        if isinstance(value, Mapping):
            return not has_slots(kind)
        return is_open(kind) or cardinality(kind) > DENSE

    def _visit_record(self, record: Any, value: Value) -> None:
        if getattr(record, "__name__", "") not in self._resolver.record_types:
            return
        if typing.get_origin(record):  # The uses of a generic record share its annotations.
            return
        if record.__module__.startswith(ENVIRONMENT):  # The author cannot annotate it.
            return
        for field, _ in self._resolver.record_types[record.__name__].fields:
            name = f"{record.__name__}.{field}"
            self._written[name] = self._fields(record).get(field)
            self._visit(self._written[name], getattr(value, field), (name,))

    def _text(self, hint: Any, site: Site) -> str:
        base, bounds = _split(hint)
        origin = typing.get_origin(base)
        inner = [self._text(one, (*site, at)) for at, one in enumerate(typing.get_args(base))]
        if origin in _UNIONS:
            return " | ".join(inner)
        text = f"{origin.__name__}[{', '.join(inner)}]" if origin else written(base)
        if site in self.ranges:
            low, high = self.ranges[site]
            bounds = [IntBounds(low, high) if base is int else SizeBound(high, 1)]
        return f"Annotated[{text}, {_bound(bounds[0])}]" if bounds else text


def _split(hint: Any) -> tuple[Any, list[IntBounds | SizeBound]]:
    if typing.get_origin(hint) is not Annotated:
        return hint, []
    base, *extras = typing.get_args(hint)
    return base, [one for one in extras if isinstance(one, IntBounds | SizeBound)]


def _is_of(member: Any, value: Value) -> bool:
    """True if a value belongs to a member of a union, as far as its class tells."""
    if typing.get_origin(member) is tuple:  # Tuples of several shapes keep no bounds.
        return False
    return getattr(_split(member)[0], "__name__", "") == type(value).__name__


def _contents(collection: Value, arguments: int) -> Iterator[tuple[int, Value]]:
    """Elements or keys, then values, with the position of their type in the annotation."""
    yield from ((0, item) for item in collection)
    if isinstance(collection, Mapping) and arguments == 2:
        yield from ((1, item) for item in collection.values())


def _bound(bound: IntBounds | SizeBound) -> str:
    if isinstance(bound, IntBounds):
        return f"between({bound.low!r}, {bound.high!r})"
    copies = "" if bound.copies == 1 else f", copies={bound.copies!r}"
    return f"at_most({bound.count!r}{copies})"
