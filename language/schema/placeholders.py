"""Values for variables that `@start` has not set yet. No step ever reads one."""

from __future__ import annotations

from typing import Any

from ..collections.frozen import EmptyCollection, UniformMap
from ..ir import types
from ..values.core import Node
from ..values.enums import members_of
from ..values.tuples import assembled
from .annotations import TypeResolver


def placeholder(kind: types.Type, resolver: TypeResolver) -> Any:
    """Some initial value of a type."""
    match kind:
        case types.BoolType():
            return False
        case types.IntType(low, high):
            return min(max(0, low), high)
        case types.EnumType(name, (first, *_)):
            return first if name == "str" else members_of(resolver.enums[name])[first]
        case types.NodeType(sort):
            return Node(sort, 0)
        case types.OptionType():
            return None
        case types.DictType():
            return EmptyCollection()
        case types.RecordType(name, fields):
            return assembled(resolver.records[name], [placeholder(k, resolver) for _, k in fields])
        case types.UnionType(variants):
            return placeholder(variants[0], resolver)
        case types.MapType(_, value):
            return UniformMap(placeholder(value, resolver))
    return EmptyCollection()
