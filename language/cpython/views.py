"""Python's objects as the immutable values of traces. A view has no sharing and no dict order."""

from __future__ import annotations

import dataclasses
import math
import types
from collections import OrderedDict, deque
from collections.abc import Mapping
from enum import Enum
from functools import lru_cache
from typing import Any

from ..runtime.collections import Bag, Map, Seq, Set
from ..runtime.conversion import Empty
from ..runtime.frozen import FrozenSeq, FrozenSet
from ..values.core import FrozenBag, FrozenMap, Node, PlusInfinity, Text, Value
from ..values.frozen_dicts import OrderedItems
from ..values.tuples import Row, assembled, field_names, is_row
from .declared import is_frozen
from .snapshots import attributes_of, is_written_in_python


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


class Viewer:
    """Makes views. Members and immutable records keep their class if `classes` has it by name."""

    def __init__(self, classes: Mapping[str, type]) -> None:
        self._classes = classes
        self._open: set[int] = set()

    def __call__(self, value: Any) -> Value:
        """The view of an object. Inside itself, an object is shown by its class."""
        if value is None or type(value) in (int, bool) or isinstance(value, Node):
            return value
        if isinstance(value, Enum):
            return value if self._is_known(type(value)) else Text(value)
        if isinstance(value, str):
            return Text(value)
        if isinstance(value, float) and not math.isnan(value):
            return PlusInfinity() if value == math.inf else float(value)
        if id(value) in self._open or hasattr(type(value), "lose_volatile"):
            return Text(f"<{type(value).__name__}>")
        self._open.add(id(value))
        try:
            return self._of_many(value)
        finally:
            self._open.remove(id(value))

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
                return FrozenBag({self(key): copies for key, copies in value._items.items()})
            case OrderedDict() | OrderedItems():
                return OrderedItems.of({self(key): self(one) for key, one in value.items()})
            case dict() | FrozenMap() | Map() | types.MappingProxyType():
                return FrozenMap({self(key): self(one) for key, one in value.items()})
            case Set():
                return FrozenSet(map(self, value._items))
            case set() | frozenset():
                return FrozenSet(map(self, frozenset(value)))
            case Seq():
                return FrozenSeq(map(self, value._items))
            case list() | deque() | FrozenSeq() | range() | Empty():
                return FrozenSeq(map(self, value))
            case tuple() if type(value) is Row or not is_row(value):
                return Row(*map(self, value))
        return self._of_object(value)

    def _of_object(self, value: Any) -> Value:
        cls = type(value)
        if is_row(value) or is_frozen(cls):
            fields = {name: self(getattr(value, name, None)) for name in field_names(cls)}
            if self._is_known(cls) and _keeps_class(cls):
                return assembled(cls, fields.values())
            return object_view(cls.__name__, fields)
        if is_written_in_python(value):
            own = attributes_of(value)
            declared = field_names(cls) if dataclasses.is_dataclass(cls) else ()
            names = [
                name for name in (*declared, *own) if name.isidentifier() and name[-2:] != "__"
            ]
            return object_view(cls.__name__, {n: self(own.get(n)) for n in names})
        name = getattr(value, "__qualname__", None) or repr(value)
        return Text(f"<{cls.__name__}>" if " at 0x" in name else name)


def _keeps_class(cls: Any) -> bool:
    """True for a NamedTuple, and for a frozen dataclass that compares all its fields."""
    if is_frozen(cls):
        return all(one.compare for one in dataclasses.fields(cls))
    return issubclass(cls, tuple) and hasattr(cls, "_fields")
