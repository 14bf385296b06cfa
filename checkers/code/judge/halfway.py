"""Tells the values that a step may have on its way from one state of the code to another."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from typing import Any

_COLLECTIONS = set, frozenset, list, tuple, deque


def is_halfway(value: Any, first: Any, last: Any, answer: object) -> bool:
    """True if each part of a value is as in the `first` or the `last` state, or between them.

    A part may also be the step's `answer` in words, which an adapter keeps as its client would.
    """
    every = value, first, last
    if value in (first, last) or (isinstance(value, str) and value == answer):
        return True
    if all(type(number) is int for number in every):
        return bool(min(first, last) < value < max(first, last))
    tables = [parts for parts in map(_parts, every) if parts is not None]
    if len(tables) == len(every):
        now, old, new = tables
        keys = {*now, *old, *new}
        return all(is_halfway(now.get(key), old.get(key), new.get(key), answer) for key in keys)
    if all(isinstance(items, _COLLECTIONS) for items in every):
        lists = [list(items) for items in every]
        counts = ([items.count(item) for items in lists] for item in (*value, *first))
        return all(min(ends) <= count <= max(ends) for count, *ends in counts)
    return False


def _parts(value: Any) -> Mapping[Any, Any] | None:
    if is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in fields(value)}
    if isinstance(value, tuple) and hasattr(value, "_fields"):
        return dict(enumerate(value))
    return value if isinstance(value, Mapping) else None
