"""Finds the declared types whose values have no hash in plain Python."""

from __future__ import annotations

from ..ir.types import DictType, RecordType, SeqType, SetType, Type, is_mutable, is_tuple
from ..ir.unions import is_variant
from ..ir.walk import inner_types

ADVICE = "use a `tuple` for a list, a `frozenset` for a set, and frozen dataclasses"


def freezes(kind: Type) -> bool:
    """True for a class with `@record`, which freezes the values of its fields."""
    return isinstance(kind, RecordType) and not (kind.spelled or is_tuple(kind))


def unhashable_part(kind: Type) -> str:
    """The name of a class in a type that has no hash; empty if there is none."""
    if isinstance(kind, DictType):
        return "dict"
    if isinstance(kind, SeqType | SetType) and kind.spelled != "tuple":
        return kind.spelled if kind.spelled in ("list", "deque", "set") else ""
    if isinstance(kind, RecordType) and is_mutable(kind):
        return kind.name
    inner = () if freezes(kind) or is_variant(kind) else inner_types(kind)
    return next(filter(None, (unhashable_part(one) for one in inner)), "")
