"""The Python classes and the nodes behind the names in an IR."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Mapping
from enum import Enum
from functools import lru_cache
from typing import Any

from ..ir.nodes import SpecIR
from ..ir.types import EnumType, RecordType
from ..ir.walk import types_of
from .core import Node, Text, Value
from .enums import members_of
from .frozen_dicts import CLASSES
from .tuples import Row, maker


@dataclasses.dataclass(frozen=True)
class Universe:
    """The Python classes behind the names in an IR, and the nodes of its sorts."""

    enums: Mapping[str, type[Enum]]
    records: Mapping[str, type]
    nodes: Mapping[str, tuple[Node, ...]]
    # The keys of the variables that keep their declared order, noted by the front end.
    key_orders: dict[str, list[Value]] = dataclasses.field(default_factory=dict, compare=False)
    of_python: bool = False  # of a spec that runs under CPython
    of_tla: bool = False  # of a module, whose values are those of tla.py
    # A module's constants that are sets of strings, and all names and strings in its text.
    string_sets: tuple[frozenset[str], ...] = dataclasses.field(default=(), compare=False)
    words: tuple[str, ...] = dataclasses.field(default=(), compare=False, repr=False)
    # Those of them that its manifest declares to mean "no value", if it has that key.
    no_value: tuple[str, ...] | None = dataclasses.field(default=None, compare=False, repr=False)

    def maker(self, record: str) -> Callable[..., Value]:
        """The function that makes a record of the values of its fields."""
        return maker(self.records[record])

    def member(self, enumeration: str, name: str) -> Value:
        """A member of an enumeration, or a string."""
        return Text(name) if enumeration == "str" else members_of(self.enums[enumeration])[name]

    @classmethod
    def of(cls, spec: SpecIR) -> Universe:
        """Classes made up for an IR that came from text."""
        enums: dict[str, type[Enum]] = {}
        records: dict[str, type] = {"tuple": Row, **CLASSES}
        for kind in types_of(spec):
            if isinstance(kind, EnumType) and kind.name != "str":
                enums.setdefault(kind.name, _enum(kind))
            elif isinstance(kind, RecordType) and kind.name not in records:
                names = tuple(name for name, _ in kind.fields)
                records[kind.name] = _record(kind.name, names)
        nodes = {s.name: tuple(Node(s, i) for i in range(s.size)) for s in spec.sorts}
        return cls(enums, records, nodes)


@lru_cache(maxsize=1024)
def _record(name: str, fields: tuple[str, ...]) -> type:
    """A class for a record. Making one compiles six methods, and a check needs it repeatedly."""
    return dataclasses.make_dataclass(name, fields, frozen=True)


def _enum(kind: EnumType) -> type[Enum]:
    make: Any = Enum  # The functional form, which type checkers read for literal names only.
    made: type[Enum] = make(kind.name, list(kind.members))
    return made
