"""Values of records that can change: dataclasses that are not frozen, and TypedDicts.

A running spec holds instances of the author's dataclass, or `Entries`. A state holds instances of a
frozen twin of the class, which can be hashed, and which are equal to those.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Mapping
from typing import Any, is_typeddict

from ..base.patches import patch_class
from ..ir.types import RecordType
from ..values.core import FrozenMap, Value
from ..values.tuples import assembled, field_names
from .conversion import Destination, Live, adopt, check, freeze


def twin(cls: Any) -> Any:
    """The class of the frozen values of a class."""
    if "__quorate_twin__" not in vars(cls):
        patch_class(cls, "__quorate_twin__", _twin(cls))
    return cls.__quorate_twin__


def original(cls: Any) -> Any:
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
    if not (cls.__dataclass_params__.eq and all(one.compare for one in dataclasses.fields(cls))):
        own["__eq__"] = lambda self, other: (
            values(self) == values(other) if other.__class__ is cls else NotImplemented
        )
    return type(cls.__name__, (_Unannounced, cls), shared | own)


class _Unannounced:
    """Keeps a twin from the author's `__init_subclass__`, which may register classes by name."""

    __slots__ = ()

    def __init_subclass__(cls) -> None:
        pass


def _restored(cls: type, values: tuple[Value, ...]) -> Value:
    return twin(cls)(*values)


class FrozenEntries(FrozenMap[str, Any]):
    """A TypedDict in a state: a mapping to users, and a record to engines."""

    __slots__ = ()
    _fields: tuple[str, ...]

    def __init__(self, /, *given: Value, **fields: Value) -> None:
        values = given or [fields[name] for name in self._fields]
        super().__init__(zip(map(freeze, self._fields), values, strict=True))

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


class Entries(Live, Mapping[str, Any]):
    """A TypedDict in a running spec. It stores by value and keeps to its bounds."""

    __slots__ = ("_items", "_place")

    def __init__(self, place: Destination, items: Mapping[str, Any]) -> None:
        self._place = place
        self._items = {name: adopt(item, field_place(place, name)) for name, item in items.items()}

    def frozen(self) -> Value:
        return check(self, self._place)

    def __getitem__(self, name: str) -> Any:
        return self._items[name]

    def __setitem__(self, name: str, value: Any) -> None:
        self._items[name] = adopt(value, field_place(self._place, name))

    def update(self, given: Any = (), /, **more: Any) -> None:
        """Store some entries."""
        for name, value in dict(given, **more).items():
            self[name] = value

    def copy(self) -> dict[str, Any]:
        """The entries in a dict of Python's own."""
        return dict(self._items)

    def __or__(self, other: Mapping[str, Any]) -> dict[str, Any]:
        return {**self._items, **other}

    def __iter__(self) -> Any:
        return iter(self._items)

    def __len__(self) -> int:
        return len(self._items)

    def __repr__(self) -> str:
        return repr(self._items)


def field_place(place: Destination, name: str) -> Destination:
    """The place of a field of a record."""
    assert isinstance(place.type, RecordType)
    return place.of(dict(place.type.fields)[name], f"{place.type.name}.{name}")


def checked_entries(value: Any, place: Destination) -> Value:
    """`adopt.check` for a TypedDict."""
    assert isinstance(place.type, RecordType)
    cls = place.universe.records[place.type.name]
    if not isinstance(value, Mapping) or set(value) != set(field_names(cls)):
        raise TypeError(f"{place.subject}: {value!r} is not a {place.type.name}")
    return cls(*(check(value[name], field_place(place, name)) for name in field_names(cls)))


def thawed(value: Value, place: Destination) -> Any:
    """A live copy of a checked value."""
    if isinstance(value, FrozenEntries):
        return Entries(place, value)
    variants: Any = getattr(place.type, "variants", (place.type,))
    place = place.of(next(one for one in variants if one.name == type(value).__name__))
    fields = (adopt(getattr(value, name), field_place(place, name)) for name in field_names(value))
    return assembled(original(type(value)), fields)
