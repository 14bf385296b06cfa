"""Compares the JSON of another tool with the value of a module.

TLC's JSON does not tell sets from sequences, nor model values from strings. So it cannot be
decoded, but it can be recognised among the values that the module has.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

from quorate.language.values.core import Node, Value
from quorate.language.values.tla import TlaFunction, TlaSequence, TlaSet, entries_of

from ..itf.values import Json
from .text import parsed


def stands_for(item: Json, value: Value) -> bool:
    """True if an item is a way to write a value."""
    match value, item:
        case bool(), _:
            return item is value
        case int(), {"#bigint": digits}:
            return bool(digits == str(value))
        case Node(), str(name) | {"#unserializable": name}:
            return name in (value.name, f"ModelValue_{value.name}")
        case TlaSet(), list(items) | {"#set": list(items)}:
            return _pair_up(items, list(value), stands_for)
        case TlaSequence(), list(items) | {"#tup": list(items)}:
            return len(items) == len(value) and all(map(stands_for, items, value))
        case TlaSequence() | TlaFunction(), {"#map": list(items)}:
            return _pair_up(items, list(map(TlaSequence, entries_of(value).items())), stands_for)
        case TlaSequence() | TlaFunction(), dict():
            return _pair_up(item.items(), entries_of(value).items(), _is_entry)
    return type(item) in (int, str) and item == value


def _is_entry(item: tuple[str, Json], entry: tuple[Value, Value]) -> bool:
    text, result = item
    key, value = entry
    return stands_for(text if isinstance(key, str) else parsed(text), key) and stands_for(
        result, value
    )


def _pair_up(
    items: Collection[Json], values: Collection[Value], fits: Callable[[Any, Any], bool]
) -> bool:
    """True if each item fits a value of its own, and no value is left."""
    if len(items) != len(values):
        return False
    left = list(values)
    for item in items:
        at = next((at for at, value in enumerate(left) if fits(item, value)), None)
        if at is None:
            return False
        del left[at]
    return True
