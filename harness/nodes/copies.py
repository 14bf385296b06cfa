"""Copies what a node sends, stores or reports, so that its later changes do not reach it."""

from __future__ import annotations

from collections.abc import MappingView
from copy import deepcopy
from dataclasses import fields
from enum import Enum
from functools import lru_cache
from typing import Any

from quorate.language.values.core import Node
from quorate.support.errors import UsageError
from quorate.traces.partial_states import IGNORE

_ATOMS = frozenset({int, bool, str, float, bytes, type(None), Node, type(IGNORE)})


def copied(value: Any) -> Any:
    """A quick `deepcopy`, which shares keys and what cannot change. Raises UsageError."""
    try:
        try:
            return _copied(value)
        except RecursionError:  # It refers to itself.
            return deepcopy(value)
    except TypeError as error:
        raise UsageError(f"a node hands over a value that cannot be copied: {error}") from None


def _copied(value: Any) -> Any:
    kind = type(value)
    if kind in _ATOMS or kind is frozenset:
        return value
    if kind is dict:
        copy = value.copy()
        for key, item in value.items():
            if type(item) not in _ATOMS:
                copy[key] = _copied(item)
        return copy
    if kind is list:
        return [item if type(item) in _ATOMS else _copied(item) for item in value]
    if kind is set:
        return value.copy()
    if _is_constant(value):
        return value
    if kind is tuple or isinstance(value, MappingView):
        return tuple(map(_copied, value))
    return deepcopy(value)


def _is_constant(value: Any) -> bool:
    if isinstance(value, tuple | frozenset):
        parts: Any = value
    elif (names := _frozen_fields(value.__class__)) is not None:
        parts = [getattr(value, name) for name in names]
    else:
        return type(value) in _ATOMS or isinstance(value, Enum)
    return _ATOMS.issuperset(map(type, parts)) or all(map(_is_constant, parts))


@lru_cache(256)
def _frozen_fields(kind: Any) -> tuple[str, ...] | None:
    """The fields of a frozen dataclass; None for another class."""
    parameters = vars(kind).get("__dataclass_params__")
    if parameters is None or not parameters.frozen:
        return None
    return tuple(field.name for field in fields(kind))
