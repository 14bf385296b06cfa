"""Values of code in the variables of a spec. Code knows none of the declared bounds."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ..collections.collections import Bag, Set
from ..cpython.declared_types import (
    DeclaredCollection,
    DeclaredInt,
    DeclaredMap,
    DeclaredRecord,
    DeclaredType,
    DeclaredUnion,
    StoreMode,
)
from ..values.core import Value


def thawed(value: Value, declared: DeclaredType, like: object) -> Any:
    """The object for a value in a variable that now holds `like`. Raises TypeError, `Trapped`."""
    if not _has_form(value, declared):
        raise TypeError("the value is not of the variable's type")
    made = _unbounded(declared).stored(value, "the variable", StoreMode.COPIED)
    plain: Any = type(like)
    return plain(made) if plain in (list, set, dict) and made is not None else made


def _unbounded(declared: DeclaredType) -> DeclaredType:
    """A type without bounds on its ints and sizes. Records and the keys of a `Map` keep theirs."""
    match declared:
        case DeclaredInt():
            return DeclaredInt()
        case DeclaredUnion(variants):
            return DeclaredUnion([_unbounded(variant) for variant in variants])
        case DeclaredCollection(cls, element):
            return DeclaredCollection(cls, _unbounded(element), copies=sys.maxsize)
        case DeclaredMap(key=key, value=value):
            key = key if declared.is_library else _unbounded(key)
            return replace(declared, key=key, value=_unbounded(value), most=None)
    return declared


def _has_form(value: Value, declared: DeclaredType) -> bool:
    """True for a frozen value of a type, in all its parts and whatever its bounds.

    A claim is false of a list in place of a set, or of another class's member, for that alone.
    """
    match declared:
        case DeclaredInt():
            return isinstance(value, int)
        case DeclaredUnion(variants):
            return any(_has_form(value, variant) for variant in variants)
        case DeclaredCollection(cls, element):
            is_alike = isinstance(value, _frozen_class(cls))
            return is_alike and all(_has_form(item, element) for item in value)
        case DeclaredMap(key=key, value=inner):
            return isinstance(value, Mapping) and all(
                _has_form(name, key) and _has_form(item, inner) for name, item in value.items()
            )
        case DeclaredRecord():
            items = declared.items(value)
            return items is not None and all(
                _has_form(item, declared.inner(name)) for name, item in items.items()
            )
    return declared.has(value)


def _frozen_class(cls: Any) -> type:
    if cls is Bag:
        return Mapping
    return frozenset if cls in (Set, set, frozenset) else tuple
