"""Types as text, in IR files and in messages."""

from __future__ import annotations

import re
from typing import assert_never
from urllib.parse import quote

from . import types
from .sexpr import Node, SexprAtom, form, quoted, write


def default_text(default: object) -> str:
    """A `repr` that is the same in every process."""
    if isinstance(default, set | frozenset):
        return f"set({', '.join(sorted(map(default_text, default)))})"
    return re.sub(r" at 0x\w+", "", repr(default))


def shown(kind: types.Type) -> str:
    """A type as it stands in IR text: `(set (node rms))`."""
    return write(type_node(kind))


def type_node(kind: types.Type) -> Node:
    """The S-expression of a type."""
    match kind:
        case types.BoolType():
            return SexprAtom("bool")
        case types.IntType(low, high):
            return form("int", str(low), str(high))
        case types.DictType(key=key, value=value, capacity=capacity):
            plain = form("dict", type_node(key), type_node(value), *_optional(capacity))
            words = map(string_word, (kind.family, default_text(kind.default)))
            return plain if kind.family == "dict" else form("family", *words, plain)
        case types.RecordType("tuple", fields):
            return form("tuple", *(type_node(inner) for _, inner in fields))
        case types.EnumType("str", members):
            return form("str", *map(string_word, members))
        case types.RecordType("bool"):  # NOTE(mixed)
            return form("variant", "bool")
        case types.EnumType(name) | types.RecordType(name):
            return SexprAtom(quoted(name))
        case types.NodeType(sort):
            return form("node", quoted(sort.name))
        case types.OptionType(inner):
            return form("option", type_node(inner))
        case types.UnionType(variants):
            return form("union", *(quoted(variant.name) for variant in variants))
        case types.SetType(element, capacity):
            return form("set", type_node(element), *_optional(capacity))
        case types.MapType(key, value):
            return form("map", type_node(key), type_node(value))
        case types.SeqType(element, limit):
            return form("seq", type_node(element), str(limit))
        case types.BagType(element, copies, capacity):
            return form("bag", type_node(element), str(copies), *_optional(capacity))
    assert_never(kind)


def string_word(text: str) -> str:
    """A string in quotes, with percent escapes."""
    return f'"{quote(text, safe=" ")}"'


def _optional(number: int | None) -> list[str]:
    return [] if number is None else [str(number)]
