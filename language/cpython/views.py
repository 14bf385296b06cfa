"""Python's objects as the immutable values of traces. A view has no sharing and no dict order."""

from __future__ import annotations

import dataclasses
import keyword
import math
import types
from collections import OrderedDict, deque
from collections.abc import Iterable, Mapping, MappingView, ValuesView
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from fractions import Fraction
from functools import lru_cache, partial
from pathlib import PurePath
from typing import Any, cast
from uuid import UUID

from ..collections.collections import Bag, Map, Seq, Set
from ..collections.frozen import EmptyCollection, FrozenSeq, FrozenSet
from ..values.core import FrozenBag, FrozenMap, Node, PlusInfinity, Text, Value
from ..values.frozen_dicts import OrderedItems
from ..values.tuples import Row, assembled, field_names, has_fields, is_row
from .library import is_frozen
from .object_structure import attributes_of, is_written_in_python

_DEEPEST = 100
_OPAQUE = bytes, complex, Decimal, Fraction, UUID, PurePath, date, time, timedelta


class _ReferenceCycle(Exception):
    """An object is inside itself."""


class ObjectView:
    """The attributes of an object. It is equal to any record of that name with equal fields."""

    def __eq__(self, other: object) -> bool:
        same = type(other).__name__ == type(self).__name__
        return same and all(getattr(other, n, self) == value for n, value in vars(self).items())

    def __hash__(self) -> int:
        return hash(tuple(vars(self).values()))

    def __reduce__(self) -> tuple[Any, ...]:
        return object_view, (type(self).__name__, vars(self))


def object_view(name: str, fields: Mapping[str, Value]) -> Value:
    """The view of an object, given the name of its class."""
    return assembled(_view_class(name, tuple(fields)), fields.values())


@lru_cache(maxsize=1024)
def _view_class(name: str, fields: tuple[str, ...]) -> type:
    return dataclasses.make_dataclass(name, fields, bases=(ObjectView,), frozen=True, eq=False)


class ObjectViewFactory:
    """Makes views. Members and immutable records keep their class if `classes` has it by name."""

    def __init__(self, classes: Mapping[str, type]) -> None:
        self._classes = classes
        self._open: set[int] = set()
        self._depths: dict[int, int] | None = None

    def __call__(self, value: Any) -> Value:
        """The view of an object.

        Among objects that refer to each other, each is shown in full where it is nearest to the
        top. Elsewhere, as below a depth of 100, it is shown by its plain fields.
        """
        try:
            return self._view(value)
        except _ReferenceCycle:
            self._depths = _depths(value)
            return self._view(value)
        finally:
            self._depths = None

    def _view(self, value: Any) -> Value:
        if value is None or type(value) in (int, bool) or isinstance(value, Node):
            return value
        if isinstance(value, Enum):
            return value if self._is_known(type(value)) else Text(value)
        if isinstance(value, str):
            return Text(value)
        if isinstance(value, float) and not math.isnan(value):
            return PlusInfinity() if value == math.inf else float(value)
        if hasattr(type(value), "lose_volatile"):
            return Text(f"<{type(value).__name__}>")
        if self._depths is None and id(value) in self._open:
            raise _ReferenceCycle
        nearest = (self._depths or {}).get(id(value), _DEEPEST)
        further = is_written_in_python(value) and len(self._open) > nearest
        if further or id(value) in self._open or len(self._open) > _DEEPEST:
            return self._briefly(value)
        self._open.add(id(value))
        try:
            return self._of_many(value)
        finally:
            self._open.remove(id(value))

    def _briefly(self, value: Any) -> Value:
        own = attributes_of(value) if is_written_in_python(value) else {}
        plain = {n: self._view(one) for n, one in own.items() if _is_shown(n) and _is_plain(one)}
        name = type(value).__name__
        return object_view(name, plain) if plain else Text(f"<{name}>")

    def tables(self) -> tuple[dict[str, Any], dict[str, Any]]:
        """The enumerations and the records whose values keep their class, by name."""
        enums = {name: cls for name, cls in self._classes.items() if issubclass(cls, Enum)}
        kept = (item for item in self._classes.items() if _keeps_class(item[1]))
        return enums, {"tuple": Row, PlusInfinity.__name__: PlusInfinity, **dict(kept)}

    def _is_known(self, cls: type) -> bool:
        return self._classes.get(cls.__name__) is cls

    def _of_many(self, value: Any) -> Value:
        match value:
            case Bag() | FrozenBag():
                return FrozenBag({self._view(key): copies for key, copies in value._items.items()})
            case OrderedDict() | OrderedItems():
                items = {self._view(key): self._view(one) for key, one in value.items()}
                return OrderedItems.of(items)
            case dict() | FrozenMap() | Map() | types.MappingProxyType():
                return FrozenMap({self._view(key): self._view(one) for key, one in value.items()})
            case Set():
                return FrozenSet(map(self._view, value._items))
            case set() | frozenset():
                return FrozenSet(map(self._view, frozenset(value)))
            case Seq():
                return FrozenSeq(map(self._view, value._items))
            case list() | deque() | FrozenSeq() | range() | EmptyCollection():
                return FrozenSeq(map(self._view, value))
            case tuple() if type(value) is Row or not is_row(value):
                return Row(*map(self._view, value))
        return self._of_object(value)

    def _of_object(self, value: Any) -> Value:
        cls = type(value)
        if is_row(value) or is_frozen(cls):
            fields = {name: self._view(getattr(value, name, None)) for name in field_names(cls)}
            if self._is_known(cls) and _keeps_class(cls):
                return assembled(cls, fields.values())
            return object_view(cls.__name__, fields)
        if is_written_in_python(value):
            own = attributes_of(value)
            declared = field_names(cls) if has_fields(value) else ()
            names = filter(_is_shown, dict.fromkeys((*declared, *own)))
            return object_view(cls.__name__, {n: self._view(own.get(n)) for n in names})
        return opaque(value)


def opaque(value: object) -> Text:
    """The view of an object that has neither elements nor attributes, such as a `Decimal`."""
    name = getattr(value, "__qualname__", None) or repr(value)
    return Text(f"<{type(value).__name__}>" if " at 0x" in name else name)


def as_viewed(value: Any) -> Any:
    """An immutable value of other code, with what is opaque in it as views show that."""
    if type(value) is tuple:
        return tuple(map(as_viewed, value))
    return opaque(value) if isinstance(value, _OPAQUE) else value


def _is_shown(name: str) -> bool:
    return name.isidentifier() and not keyword.iskeyword(name) and name[-2:] != "__"


def _is_plain(value: object) -> bool:
    return value is None or isinstance(value, int | float | str | Enum | Node)


def _depths(top: object) -> dict[int, int]:
    """The least depth of each object below one, by `id`."""
    found = {id(top): 0}
    todo = [top]
    for one in todo:
        parts: Iterable[object] = ()
        if isinstance(one, Mapping | Map):
            parts = [part for pair in one.items() for part in pair]
        elif isinstance(one, list | tuple | set | frozenset | deque):
            parts = one
        elif is_written_in_python(one) and not hasattr(type(one), "lose_volatile"):
            parts = [part for name, part in attributes_of(one).items() if _is_shown(name)]
        for part in parts:
            if id(part) not in found:
                found[id(part)] = found[id(one)] + 1
                todo.append(part)
    return found


def _keeps_class(cls: Any) -> bool:
    """True for a NamedTuple, and for a frozen dataclass that compares all its fields."""
    if is_frozen(cls):
        return all(one.compare for one in dataclasses.fields(cls))
    return issubclass(cls, tuple) and hasattr(cls, "_fields")


def plain_result(value: Any, depth: int = 8) -> Any:
    """A result with text for bytes, and lists or sets for the views of dicts.

    Otherwise these would be the text of their `repr`.
    """
    if isinstance(value, bytes):
        return value.decode(errors="surrogateescape")
    if isinstance(value, MappingView):
        value = (list if isinstance(value, ValuesView) else frozenset)(cast("Iterable[Any]", value))
    inner = partial(plain_result, depth=depth - 1)
    if depth and type(value) is dict:
        return {inner(key): inner(one) for key, one in value.items()}
    if depth and type(value) in (list, tuple, set, frozenset):
        return type(value)(map(inner, value))
    return value
