"""Tuples of fixed length as values, and one way to take any kind of record apart."""

from __future__ import annotations

import dataclasses
import sys
from collections.abc import Callable, Iterable, Mapping
from enum import Enum
from functools import lru_cache
from types import SimpleNamespace
from typing import Any, cast, get_type_hints, is_typeddict

from quorate.support.annotations import annotations_of, hint_in, type_parameters, without_aliases


class Row(tuple[Any, ...]):
    """A tuple of fixed length. Engines build and read it as a record with fields `_0`, `_1`."""

    __slots__ = ()

    def __new__(cls, *items: Any, **fields: Any) -> Row:  # noqa: PYI034 - it has no subclasses
        return super().__new__(cls, items or (fields[f"_{at}"] for at in range(len(fields))))

    def __getattr__(self, name: str) -> Any:
        if name[1:].isdigit() and int(name[1:]) < len(self):
            return self[int(name[1:])]
        raise AttributeError(name)

    def __reduce__(self) -> tuple[Any, ...]:
        return Row, tuple(self)

    @property
    def _fields(self) -> tuple[str, ...]:
        return tuple(f"_{at}" for at in range(len(self)))


def is_row(value: object) -> bool:
    """True for a tuple that is a record, not a sequence: a `Row` or a NamedTuple."""
    return isinstance(value, tuple) and hasattr(type(value), "_fields")


PLAIN_CLASSES: dict[type, type] = {}
"""The classes with a plain `__init__` that are records, each with a dataclass of its fields."""


def as_dataclass(cls: type) -> Any:
    """The dataclass that describes a plain class. Any other class describes itself."""
    return PLAIN_CLASSES.get(cls, cls)


def has_fields(value: object) -> bool:
    """True for an instance of a dataclass, or of a plain class that is a record."""
    return dataclasses.is_dataclass(as_dataclass(type(value)))


def field_hints(cls: type, *, include_extras: bool = False) -> dict[str, Any]:
    """`typing.get_type_hints` of a record class, without aliases."""
    module = getattr(sys.modules.get(cls.__module__), "__dict__", {})
    scope = {**vars(cls), **module, **type_parameters(cls)} if cls in PLAIN_CLASSES else None
    try:
        hints = get_type_hints(as_dataclass(cls), scope, include_extras=True)
    except (NameError, TypeError):  # A method hides a type, as `def set` does `set[int]`.
        hints = {
            name: hint_in(one, module, type_parameters(cls))
            for base in reversed(as_dataclass(cls).__mro__)
            for name, one in annotations_of(base).items()
        }
    written = SimpleNamespace(__annotations__={n: without_aliases(one) for n, one in hints.items()})
    return get_type_hints(written, {}, include_extras=include_extras)


def field_value(record: Any, name: str) -> Any:
    """A field of a record. As a variant, a member is its own only field: see NOTE(mixed)."""
    return record if isinstance(record, Enum) else getattr(record, name)


def is_record_class(cls: object) -> bool:
    """True for a dataclass, a NamedTuple, a TypedDict, or a plain class that has been admitted."""
    return isinstance(cls, type) and (
        dataclasses.is_dataclass(as_dataclass(cls))
        or is_typeddict(cls)
        or (issubclass(cls, tuple) and hasattr(cls, "_fields"))
    )


def field_names(record: Any) -> tuple[str, ...]:
    """The names of the fields of a record, or of its class."""
    if isinstance(record, Row):
        return record._fields
    cls: Any = record if isinstance(record, type) else type(record)
    return _declared(as_dataclass(cls))


@lru_cache(maxsize=1024)
def _declared(cls: Any) -> tuple[str, ...]:
    if dataclasses.is_dataclass(cls):
        return tuple(field.name for field in dataclasses.fields(cls))
    if is_typeddict(cls):  # As a mapping, it is ordered by its sorted keys.
        return tuple(sorted(annotations_of(cls)))
    return tuple(cls._fields)


def assembled(cls: Any, values: Iterable[Any]) -> Any:
    """A record of these values, made without calling its constructor."""
    if issubclass(cls, tuple):
        return tuple.__new__(cls, values)
    own = issubclass(cls, int | float | str | Mapping)  # NOTE(mixed), or a TypedDict
    if own or not dataclasses.is_dataclass(as_dataclass(cls)):
        return cls(*values)
    made = object.__new__(cast(Any, cls))
    for name, value in zip(field_names(cls), values, strict=True):
        object.__setattr__(made, name, value)
    return made


@lru_cache(maxsize=1024)
def maker(cls: Any) -> Callable[..., Any]:
    """The function that makes a record of the values of its fields, as they are."""
    own = hasattr(cls, "__post_init__") and not hasattr(cls, "__quorate_record__")
    if dataclasses.is_dataclass(cls) and (
        own or any(one.kw_only for one in dataclasses.fields(cls))
    ):
        return lambda *values: assembled(cls, values)
    return cast(Callable[..., Any], cls)


def rebuilt(cls: type, value: Any, change: Callable[[Any], Any]) -> Any:
    """An instance of a class, with a function applied to each field of a dataclass."""
    return assembled(cls, (change(getattr(value, name)) for name in field_names(value)))
