"""Values of states: the user's own enumeration members and records, and frozen collections.

Every engine speaks these values: the plain engine shows objects as them, the IR evaluator
computes with them, the explorer packs them, traces print and store them. They are immutable and
hashable, and `order_key` orders them canonically, the same way in every engine.

| type | value |
| --- | --- |
| bool, int | as is |
| enumeration | a member of the user's `Enum` |
| node | `Node` |
| string | `Text` |
| option | None, or the inner value |
| record, union | an instance of the user's frozen dataclass |
| tuple of fixed length | `tuples.Row` |
| set | frozenset |
| sequence | tuple |
| map | `FrozenMap` |
| dict | `frozen_dicts.FrozenDict` |
| bag | `FrozenBag` (element -> copies, at least 1) |
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import ItemsView, Iterable, Iterator, Mapping
from enum import Enum, Flag
from typing import Any, Self, TypeVar

from ..base.kinds import NodeSort
from .tuples import Row, field_names, has_fields, is_row

Value = Any
State = tuple[Value, ...]
"""A state: the values of the variables, in the order of `SpecIR.variables`."""

K = TypeVar("K")
V = TypeVar("V", covariant=True)


class Node:
    """A node of a sort. Equal by sort and index; ordered by index.

    Subclass it to name a second kind of node: `class Acceptor(Node): ...`.
    """

    __slots__ = ("_hash", "index", "sort")

    def __init__(self, sort: NodeSort | Node, index: int = 0) -> None:
        if isinstance(sort, Node):  # NOTE(mixed)
            index = sort.index
            sort = sort.sort
        self.sort: NodeSort = sort
        self.index: int = index
        self._hash = hash((sort.name, index))

    @property
    def name(self) -> str:
        """The name shown: the parameter's in the singular, numbered from 1 (`rms` -> `rm1`)."""
        group, index = self._place()
        return f"{singular(group)}{index + 1}"

    @property
    def set_name(self) -> str:
        """The parameter or the constant that has the node."""
        return self._place()[0]

    def _place(self) -> tuple[str, int]:
        index = self.index
        for group, size in self.sort.groups:
            if index < size:
                return group, index
            index -= size
        return self.sort.name, index

    @property
    def real(self) -> Node:
        """The node itself; see NOTE(mixed)."""
        return self

    def sort_key(self) -> tuple[Any, ...]:
        """The `order_key` of the node."""
        return 1, type(self).__name__, self.index

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Node):
            return NotImplemented
        return self.index == other.index and self.sort.name == other.sort.name

    def __hash__(self) -> int:
        return self._hash

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.sort, self.index)  # the hash is another in each process

    def __lt__(self, other: Node) -> bool:
        return self._ordered(other).index < other.index

    def __le__(self, other: Node) -> bool:
        return self._ordered(other).index <= other.index

    def __gt__(self, other: Node) -> bool:
        return self._ordered(other).index > other.index

    def __ge__(self, other: Node) -> bool:
        return self._ordered(other).index >= other.index

    def _ordered(self, other: Node) -> Node:
        if self.sort.name != other.sort.name:
            raise TypeError(f"nodes of {self.sort.name!r} and {other.sort.name!r} have no order")
        return self

    def __repr__(self) -> str:
        return self.name


@functools.lru_cache(maxsize=1024)  # every diagram, and every replayed step, asks for names
def singular(name: str) -> str:
    """The singular of a name: `rms` -> `rm`, `processes` -> `process`."""
    if name.endswith(("sses", "shes", "ches", "xes")):
        return name[:-2]
    return name[:-1] if len(name) > 1 and name.endswith("s") else name


class Text(str):
    """A string of a spec. Engines treat it as a member of the enumeration "str"."""

    __slots__ = ()

    @property
    def name(self) -> str:
        """The member's name: the string itself."""
        return str(self)

    @property
    def real(self) -> Text:
        """The string itself; see NOTE(mixed)."""
        return self


@dataclasses.dataclass(frozen=True, eq=False, repr=False)
class PlusInfinity(float):
    """`math.inf` in a state. To engines it is a record without fields."""

    def __new__(cls) -> Self:
        """The only value."""
        return super().__new__(cls, "inf")

    def __reduce__(self) -> tuple[Any, ...]:
        return PlusInfinity, ()


class FrozenMap(Mapping[K, V]):
    """An immutable, hashable mapping; equal to any mapping with the same items."""

    __slots__ = ("_hash", "_items")

    def __init__(self, items: Mapping[K, V] | Iterable[tuple[K, V]] = ()) -> None:
        self._items = dict(items)
        self._hash: int | None = None

    def __getitem__(self, key: K) -> V:
        return self._items[key]

    def with_item(self, key: K, value: Any) -> FrozenMap[K, V]:
        """A copy with one key set."""
        return type(self)({**self._items, key: value})

    def rank(self) -> tuple[Any, ...]:
        """The `order_key` of the map."""
        keys = sorted(self, key=order_key)
        return (1, *((order_key(key), order_key(self[key])) for key in keys))

    def copy(self) -> dict[K, V]:
        """The items in a dict of Python's own."""
        return dict(self._items)

    def __or__(self, other: Mapping[K, Any]) -> dict[K, V]:
        return {**self._items, **other}

    def __ror__(self, other: Mapping[K, Any]) -> dict[K, V]:
        return {**other, **self._items}

    def items(self) -> ItemsView[K, V]:
        """The dict's own view, which is much faster than that of `Mapping`."""
        return self._items.items()

    def __iter__(self) -> Iterator[K]:
        return iter(self._items)

    def __len__(self) -> int:
        return len(self._items)

    def __eq__(self, other: object) -> bool:
        if type(other) is dict:  # `isinstance` of an abstract class is slow
            return self._items == other
        if isinstance(other, FrozenMap):
            return self._items == other._items
        return isinstance(other, Mapping) and self._items == dict(other)

    def __hash__(self) -> int:
        if self._hash is None:
            self._hash = hash(frozenset(self._items.items()))
        return self._hash

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self._items,)  # as for nodes

    def __repr__(self) -> str:
        return repr(self._items)


class FrozenBag(FrozenMap[K, int]):
    """An immutable multiset: each element with its number of copies, at least 1."""

    __slots__ = ()


def variant_name(value: Value) -> str:
    """The name of the variant that a value of a union is of."""
    return type(value).__name__ + "_" * isinstance(value, Enum)


@functools.lru_cache(maxsize=1024)
def _is_only_record(cls: type) -> bool:
    """True for a dataclass that is no other kind of value as well."""
    others = Node, Enum, int, str, float, frozenset, tuple, FrozenMap
    return dataclasses.is_dataclass(cls) and not issubclass(cls, others)


def order_key(value: Value) -> tuple[Any, ...]:
    """The canonical order of values of one type, as a sort key.

    - False before True, None before any value, enumeration members and nodes by position;
    - records by field, the first field most significant; variants of a union by name;
    - maps by their values, the first key most significant;
    - sequences by length, then by element, the first most significant;
    - sets as bit masks: the smallest element is the least significant bit, masks compare as
      integers ({}, {a}, {b}, {a, b}, {c}, ...). A set with a capacity has the same order;
    - bags likewise, as numbers whose digits are the copies, the smallest element's the lowest.

    So a packed dense set or bag is its own sort key, and counting up enumerates all subsets.
    """
    if type(value) is int:
        return (1, "int", value)
    cls: Any = type(value)
    if _is_only_record(cls):  # Records are common, and the patterns below are slow.
        return (1, cls.__name__, *[order_key(getattr(value, one)) for one in field_names(cls)])
    match value:
        case Node():
            return value.sort_key()
        case None:
            return (0,)
        case Flag():
            return (1, variant_name(value), value.value)
        case Enum():  # before int: an IntEnum is ordered by position too
            return (1, variant_name(value), type(value)._member_names_.index(value._name_))
        case bool() | int():
            return (1, "bool" if type(value) is bool else "int", int(value))
        case str():
            return (1, "Text", value)
        case float():
            return (1, PlusInfinity.__name__, value)
        case frozenset():
            # Comparing masks is comparing the largest elements first.
            return (1, "frozenset_", *sorted(map(order_key, value), reverse=True))
        case tuple():
            is_named = is_row(value) and not isinstance(value, Row)
            named = type(value).__name__ if is_named else "tuple_"
            return (1, named, len(value), *(order_key(element) for element in value))
        case FrozenBag():
            digits = ((order_key(element), copies) for element, copies in value.items())
            return (1, *sorted(digits, reverse=True))
        case FrozenMap():
            return (1, "dict_", value.rank())
    if has_fields(value):
        fields = (getattr(value, name) for name in field_names(value))
        return (1, type(value).__name__, *map(order_key, fields))
    if hasattr(value, "as_plain"):  # a large collection of the validator
        return order_key(value.as_plain())
    raise TypeError(f"not a value of a spec: {value!r}")
