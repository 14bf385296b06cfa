"""Values of records that can change: dataclasses that are not frozen, and TypedDicts.

A running spec holds instances of the author's dataclass, or dicts. A state holds instances of a
frozen twin of the class, which can be hashed, and which are equal to those.
"""

from __future__ import annotations

import dataclasses
import functools
from typing import Any, is_typeddict

from .core import FrozenMap, Text, Value
from .tuples import as_dataclass, field_names

TWINS: dict[type, type] = {}
"""The twins of the classes that the compiler has met."""


def frozen_twin(cls: Any) -> Any:
    """The class of the frozen values of a class."""
    if cls not in TWINS:
        TWINS[cls] = _twin(cls)
    return TWINS[cls]


def original_class(cls: Any) -> Any:
    """The author's class behind a twin. Any other class is its own."""
    return getattr(cls, "__quorate_original__", cls)


def _twin(cls: Any) -> type:
    names = field_names(cls)

    def values(self: Any) -> tuple[Value, ...]:
        return tuple(getattr(self, name) for name in names)

    def fill(self: Any, /, *given: Value, **fields: Value) -> None:
        for name, value in (*zip(names, given, strict=False), *fields.items()):
            object.__setattr__(self, name, value)

    def refuse(self: Any, name: str, value: Any) -> None:
        raise dataclasses.FrozenInstanceError(f"cannot assign to field {name!r}")

    shared = {
        "__module__": cls.__module__,
        "__qualname__": cls.__qualname__,
        "__quorate_original__": cls,
        "__slots__": (),
        "__reduce_ex__": lambda self, _: (_restored, (cls, values(self))),
    }
    if is_typeddict(cls):
        return type(cls.__name__, (FrozenEntries,), {**shared, "_fields": names})
    own: dict[str, Any] = {
        "__init__": fill,
        "__setattr__": refuse,
        "__hash__": lambda self: hash(values(self)),
        "__class__": property(lambda self: cls),  # A dataclass compares only to its own class.
    }
    described = as_dataclass(cls)
    if described is not cls:  # To the engines, the value of a plain class is a dataclass too.
        names_of_dataclass = "__dataclass_fields__", "__dataclass_params__"
        own |= {name: getattr(described, name) for name in names_of_dataclass}
    compared = all(one.compare for one in dataclasses.fields(described))
    if not (described.__dataclass_params__.eq and compared):
        own["__eq__"] = lambda self, other: (
            values(self) == values(other) if other.__class__ is cls else NotImplemented
        )
    return type(cls.__name__, (_NoSubclassHook, cls), shared | own)


class _NoSubclassHook:
    """Keeps a twin from the author's `__init_subclass__`, which may register classes by name."""

    __slots__ = ()

    def __init_subclass__(cls) -> None:
        pass


def _restored(cls: type, values: tuple[Value, ...]) -> Value:
    return frozen_twin(cls)(*values)


class FrozenEntries(FrozenMap[str, Any]):
    """A TypedDict in a state: a mapping to users, and a record to engines."""

    __slots__ = ()
    _fields: tuple[str, ...]

    def __init__(self, /, *given: Value, **fields: Value) -> None:
        values = given or [fields[name] for name in self._fields]
        super().__init__(zip(map(Text, self._fields), values, strict=True))

    def __getattr__(self, name: str) -> Value:
        if name not in self._fields:
            raise AttributeError(name)
        return self[name]


@functools.cache
def unnamed_entries(name: str, keys: tuple[str, ...]) -> type:
    """The class of the frozen values of a dict that is used as a record, without a TypedDict."""
    own = {"__reduce_ex__": lambda self, _: (_unnamed, (name, keys, *self.values()))}
    return type(name, (FrozenEntries,), {**own, "__slots__": (), "_fields": keys})


def _unnamed(name: str, keys: tuple[str, ...], *values: Value) -> Value:
    return unnamed_entries(name, keys)(*values)
