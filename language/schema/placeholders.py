"""Values for variables that `@start` has not set yet. No step ever reads one."""

from __future__ import annotations

from typing import Any

from ..ir.types import (
    BoolType,
    DictType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    Type,
    UnionType,
)
from ..runtime.frozen import EmptyCollection, UniformMap
from ..values.core import Node
from ..values.enums import members_of
from ..values.tuples import assembled
from .annotations import TypeResolver


def placeholder(kind: Type, resolver: TypeResolver) -> Any:
    """Some initial value of a type."""
    match kind:
        case BoolType():
            return False
        case IntType(low, high):
            return min(max(0, low), high)
        case EnumType(name, (first, *_)):
            return first if name == "str" else members_of(resolver.enums[name])[first]
        case NodeType(sort):
            return Node(sort, 0)
        case OptionType():
            return None
        case DictType():
            return EmptyCollection()
        case RecordType(name, fields):
            return assembled(resolver.records[name], [placeholder(k, resolver) for _, k in fields])
        case UnionType(variants):
            return placeholder(variants[0], resolver)
        case MapType(_, value):
            return UniformMap(placeholder(value, resolver))
    return EmptyCollection()
