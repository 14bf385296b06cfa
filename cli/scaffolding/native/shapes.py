"""Infers the types of a spec's arguments and constants from the JSON of their values."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, replace
from enum import Enum, auto
from functools import reduce
from typing import Any


class ShapeKind(Enum):
    """The kinds of type. UNSEEN is that of no value at all, and MIXED of several kinds."""

    UNSEEN = auto()
    BOOLEAN = auto()
    INTEGER = auto()
    TEXT = auto()
    LIST = auto()
    MAP = auto()
    RECORD = auto()
    MIXED = auto()


_SCALARS = {bool: ShapeKind.BOOLEAN, int: ShapeKind.INTEGER, str: ShapeKind.TEXT}


@dataclass(frozen=True)
class Shape:
    """A type. The `parts` are a record's fields, or else the one element of a collection."""

    kind: ShapeKind = ShapeKind.UNSEEN
    parts: tuple[tuple[str, Shape], ...] = ()
    is_optional: bool = False

    @property
    def element(self) -> Shape:
        """The type of a collection's elements."""
        return self.parts[0][1]


def shape_of(items: Iterable[Any], domains: Container[frozenset[Any]]) -> Shape:
    """The type of some values, given as JSON with marked collections.

    A record whose fields are one of the `domains` is a map, since a larger instance has more.
    """
    return reduce(_merged, (_shape(item, domains) for item in items), Shape())


def _shape(item: Any, domains: Container[frozenset[Any]]) -> Shape:
    match item:
        case None:
            return Shape(is_optional=True)
        case {"#set": elements} | {"#tup": elements} | [*elements]:
            return Shape(ShapeKind.LIST, (("", shape_of(elements, domains)),))
        case {"#map": pairs} if all(isinstance(key, int | str) for key, _ in pairs):
            return Shape(ShapeKind.MAP, (("", shape_of((x for _, x in pairs), domains)),))
        case Mapping() if frozenset(item) in domains:
            return Shape(ShapeKind.MAP, (("", shape_of(item.values(), domains)),))
        case Mapping() if "#map" not in item:
            fields = ((name, _shape(part, domains)) for name, part in item.items())
            return Shape(ShapeKind.RECORD, tuple(fields))
    return Shape(_SCALARS.get(type(item), ShapeKind.MIXED))


def _merged(first: Shape, second: Shape) -> Shape:
    """The type of the values of two types. A field that only one of them has is optional."""
    is_optional = first.is_optional or second.is_optional
    if ShapeKind.UNSEEN in (first.kind, second.kind):
        seen = second if first.kind is ShapeKind.UNSEEN else first
        return replace(seen, is_optional=is_optional)
    if first.kind is not second.kind:
        return Shape(ShapeKind.MIXED)
    ours = dict(first.parts)
    theirs = dict(second.parts)
    absent = Shape(is_optional=True)
    parts = ((x, _merged(ours.get(x, absent), theirs.get(x, absent))) for x in ours | theirs)
    return Shape(first.kind, tuple(parts), is_optional)


@dataclass(frozen=True)
class TypedAction:
    """An action with the types of its parameters. It `takes_step` if those leave a choice open."""

    name: str
    parameters: Mapping[str, Shape]
    takes_step: bool
    has_result: bool


@dataclass(frozen=True)
class SpecTypes:
    """All that generated code knows of a spec. Each variable has the JSON of its first value."""

    constants: Shape
    actions: tuple[TypedAction, ...]
    variables: Mapping[str, str]

    @property
    def with_states(self) -> list[str]:
        """The actions that are told the spec's states."""
        return [action.name for action in self.actions if action.takes_step]
