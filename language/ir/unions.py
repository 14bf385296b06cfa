"""Unions with plain values among their variants: `int | str`, `Node | Ack`, `float`.

NOTE(mixed): to engines these are unions of records. The class of a plain variant is that of its
values, and its only field is `real`, which is the value itself (0 or 1 for a bool). So values need
no wrapper, except collections (`boxes.py`). Tuples of several shapes are sequences of such
a union.
"""

from __future__ import annotations

from typing import TypeGuard

from . import types

INTS = types.RecordType("int", (("real", types.INT),), "plain")
BOOLS = types.RecordType("bool", (("real", types.IntType(0, 1)),), "plain")
INFINITY = types.RecordType("PlusInfinity", (), "dataclass")
NUMBERS = types.UnionType((INFINITY, INTS))
"""The type of a `float`."""


SETS = "frozenset"
SEQUENCES = "tuple"
DICTS = "dict"


def family(kind: types.Type) -> str:
    """The kind of a collection, of which a union has one variant at most; empty for other types."""
    if isinstance(kind, types.DictType):
        return DICTS if kind.family in ("dict", "") else ""
    if isinstance(kind, types.SeqType) or types.is_tuple(kind):
        return SEQUENCES
    return SETS if isinstance(kind, types.SetType) else ""


def is_variant(kind: object) -> bool:
    """True for a record that stands for ints, strings, bools, nodes, members or collections."""
    return type(kind) is types.RecordType and kind.spelled == "plain"


def is_mixed(kind: object) -> TypeGuard[types.UnionType]:
    """True for a union with a plain variant."""
    return type(kind) is types.UnionType and any(map(is_variant, kind.variants))


def is_tagged(kind: object) -> TypeGuard[types.SeqType]:
    """True for a sequence whose items are of several types."""
    return type(kind) is types.SeqType and is_mixed(getattr(kind.element, "inner", kind.element))


def holds_member(kind: types.Type) -> bool:
    """True for the variant of an enumeration. Its members have no attribute for the field."""
    return (
        isinstance(kind, types.RecordType)
        and is_variant(kind)
        and type(content(kind)) is types.EnumType
    )


def content(variant: types.RecordType) -> types.Type:
    """The type that a variant has for the author."""
    if not is_variant(variant):
        return variant
    return types.BOOL if variant == BOOLS else variant.fields[0][1]


def variant_for(union: object, kind: types.Type) -> types.RecordType | None:
    """The variant of a mixed union that holds the values of a type, if there is one."""
    for one in union.variants if is_mixed(union) else ():
        inner = content(one)
        if (
            inner == kind
            or family(inner) == family(kind) != ""
            or type(inner) is type(kind) is types.IntType
            or (types.is_string(inner) and types.is_string(kind))
        ):
            return one
    return None
