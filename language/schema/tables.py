"""The part of a resolver that the readers of unions, dicts and recursive records work with."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping
from enum import Enum, IntEnum, auto
from typing import Any

from ..declare.members import AnnotationError
from ..ir.capacity import Capacity, CapacityTable, has_built_strings, is_open, is_wide, parts
from ..ir.types import (
    EnumType,
    IntType,
    NodeSort,
    NodeType,
    RecordType,
    SeqType,
    SetType,
    Type,
    cardinality,
    is_string,
)
from ..values.core import Node
from ..values.frozen_dicts import CLASSES
from ..values.tuples import Row
from . import hashability


class SpecFeature(IntEnum):  # Every expression tests for some, and a plain Enum is slow to hash.
    """Something in a spec that the compiler has to look out for in all its units."""

    DICTS = auto()  # operations that the pass for dicts encodes
    MIXED = auto()  # a union of plain values and collections
    ANY = auto()  # the union that stands for `Any`
    CHAINS = auto()  # a record that contains itself
    MAXLEN = auto()  # a deque with `maxlen`
    SPECIAL = auto()  # a record with special methods, or an `==` of its own


class TypeTables(ABC):
    """The classes, features and provisional capacities that the annotations of an instance use."""

    def __init__(self, sorts: Mapping[type[Node], NodeSort], capacities: CapacityTable) -> None:
        self.capacities = capacities
        self.spec: type = object  # the class whose program names the values of `str`
        self.sorts = dict(sorts)
        self.enums: dict[str, type[Enum]] = {}
        self.records: dict[str, type] = {"tuple": Row, **CLASSES}
        self.features: set[SpecFeature] = set()
        self.bounded_fields: set[str] = set()  # the fields of records that have a `maxlen`
        self.payloads: set[tuple[str, ...]] = set()  # see `payloads.py`
        self.tagged: list[frozenset[Type]] = []  # the unions of tuples that became sequences

    @abstractmethod
    def resolve(self, annotation: Any, *, unbounded: bool = False) -> Type:
        """The IR type of an annotation; AnnotationError where it is none."""

    @abstractmethod
    def mixed(self, kinds: list[Type]) -> Type | None:
        """A type for values of all these types; None if they cannot mix."""

    def capacity(self, collection: str, element: Type) -> Capacity:
        """The provisional capacity of every "list", "set" or "dict" of an element type."""
        return self.capacities.of(f"{collection} of {' '.join(map(_outline, parts(element)))}")

    def list_of(self, element: Type) -> SeqType:
        """The type of a list without a bound."""
        return SeqType(element, self.capacity("list", element))

    def set_of(self, element: Type) -> SetType:
        """The type of a set without a bound."""
        limited = (p for p in parts(element) if isinstance(p, SetType) and p.capacity is not None)
        if is_open(element) or any(limited) or cardinality(element) > DENSE:
            return SetType(element, self.capacity("set", element))
        return SetType(element)

    def require_hash(self, kind: Type, role: str) -> None:
        """Refuse a type whose values plain Python cannot hash."""
        if name := hashability.unhashable_part(kind):
            message = f"a {name} has no hash, so it cannot be in {role}"
            raise AnnotationError(message, hashability.ADVICE)


DENSE = 512
"""Possible elements, at most, of a `set` that has room for all of them from the start."""


def _outline(kind: Type) -> str:
    """A word for a type that is the same with any room."""
    if is_wide(kind):
        return "int"
    if is_string(kind) and has_built_strings(kind):
        return "str"
    if isinstance(kind, RecordType):
        return f"({','.join(name for name, _ in kind.fields)})"
    return repr(kind) if isinstance(kind, IntType | EnumType | NodeType) else type(kind).__name__
