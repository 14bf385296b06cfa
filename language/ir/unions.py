"""Unions with plain values among their variants: `int | str`, `Node | Ack`, `float`.

NOTE(mixed): to engines these are unions of records. The class of a plain variant is that of its
values, and its only field is `real`, which is the value itself (0 or 1 for a bool). So values need
no wrapper, except collections (`boxes.py`). Tuples of several shapes are sequences of such
a union.
"""

from __future__ import annotations

from typing import TypeGuard

from .types import (
    BOOL,
    INT,
    DictType,
    EnumType,
    IntType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_string,
    is_tuple,
)

INTS = RecordType("int", (("real", INT),), "plain")
BOOLS = RecordType("bool", (("real", IntType(0, 1)),), "plain")
INFINITY = RecordType("PlusInfinity", (), "dataclass")
NUMBERS = UnionType((INFINITY, INTS))
"""The type of a `float`."""


SETS, SEQUENCES, DICTS = "frozenset", "tuple", "dict"


def family(kind: Type) -> str:
    """The kind of a collection, of which a union has one variant at most; empty for other types."""
    if isinstance(kind, DictType):
        return DICTS if kind.family in ("dict", "") else ""
    if isinstance(kind, SeqType) or is_tuple(kind):
        return SEQUENCES
    return SETS if isinstance(kind, SetType) else ""


def is_variant(kind: object) -> bool:
    """True for a record that stands for ints, strings, bools, nodes, members or collections."""
    return type(kind) is RecordType and kind.spelled == "plain"


def is_mixed(kind: object) -> TypeGuard[UnionType]:
    """True for a union with a plain variant."""
    return type(kind) is UnionType and any(map(is_variant, kind.variants))


def is_tagged(kind: object) -> TypeGuard[SeqType]:
    """True for a sequence whose items are of several types."""
    return type(kind) is SeqType and is_mixed(getattr(kind.element, "inner", kind.element))


def holds_member(kind: Type) -> bool:
    """True for the variant of an enumeration. Its members have no attribute for the field."""
    return isinstance(kind, RecordType) and is_variant(kind) and type(content(kind)) is EnumType


def content(variant: RecordType) -> Type:
    """The type that a variant has for the author."""
    if not is_variant(variant):
        return variant
    return BOOL if variant == BOOLS else variant.fields[0][1]


def variant_for(union: object, kind: Type) -> RecordType | None:
    """The variant of a mixed union that holds the values of a type, if there is one."""
    for one in union.variants if is_mixed(union) else ():
        inner = content(one)
        if (
            inner == kind
            or family(inner) == family(kind) != ""
            or type(inner) is type(kind) is IntType
            or (is_string(inner) and is_string(kind))
        ):
            return one
    return None
