"""Dicts in states: mappings to users, and records with the one field `held` to engines.

There is a class for each encoding of `ir/dicts.py`. As with any record, the constructor takes the
field. `of` takes the items.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Self

from .core import FrozenMap, Value, order_key
from .tuples import Row


class _SparseOptionMap(FrozenMap[Any, Any]):
    """A total map of options that lists only the keys with a value."""

    __slots__ = ()

    def __getitem__(self, key: Any) -> Any:
        return self._items.get(key)


class FrozenDict(FrozenMap[Any, Any]):
    """A dict with few possible keys, encoded as a map in which None is an absent key."""

    __slots__ = ("_held",)
    _held: Value

    def __init__(self, held: Value) -> None:
        self._fill(self._decoded(held))

    @classmethod
    def of(cls, items: Mapping[Any, Any]) -> Self:
        """The dict with some items, which are frozen already."""
        new = object.__new__(cls)
        new._fill(items.items())
        return new

    def _fill(self, items: Iterable[tuple[Any, Any]]) -> None:
        super().__init__(sorted(items, key=lambda item: order_key(item[0])))
        self._held = None

    @property
    def held(self) -> Value:
        """The encoding."""
        if self._held is None:
            self._held = self._encoded()
        return self._held

    def _decoded(self, held: Value) -> Iterable[tuple[Any, Any]]:
        return ((key, value) for key, value in held.items() if value is not None)

    def _encoded(self) -> Value:
        return _SparseOptionMap(self._items)

    def rank(self) -> tuple[Any, ...]:
        """The `order_key` of the encoding: a dict that lacks an early key comes first."""
        return (1, *((_ReverseSortKey(order_key(k)), order_key(v)) for k, v in self._items.items()))

    def with_item(self, key: Any, value: Any) -> Self:
        """A copy with one key set."""
        return self.of({**self._items, key: value})

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self).of, (self._items,)


class BoxedDict(FrozenDict):
    """A dict whose values may be None. Each is encoded in a tuple of its own."""

    __slots__ = ()

    def _decoded(self, held: Value) -> Iterable[tuple[Any, Any]]:
        return ((key, box[0]) for key, box in held.items() if box is not None)

    def _encoded(self) -> Value:
        return _SparseOptionMap((key, Row(value)) for key, value in self._items.items())


class SparseDict(FrozenDict):
    """A dict with many possible keys, encoded as the set of its items."""

    __slots__ = ()

    def _decoded(self, held: Value) -> Iterable[tuple[Any, Any]]:
        return list(held)

    def _encoded(self) -> Value:
        return frozenset(Row(key, value) for key, value in self._items.items())

    def rank(self) -> tuple[Any, ...]:
        """The `order_key` of the encoding."""
        return order_key(self.held)


class OrderedItems(SparseDict):
    """An OrderedDict, encoded as the sequence of its items."""

    __slots__ = ()

    def _fill(self, items: Iterable[tuple[Any, Any]]) -> None:
        FrozenMap.__init__(self, items)
        self._held = None

    def _encoded(self) -> Value:
        return tuple(Row(key, value) for key, value in self._items.items())

    def copy(self) -> dict[Any, Any]:
        """The items in an OrderedDict of Python's own."""
        return OrderedDict(self._items)

    def __reversed__(self) -> Iterator[Any]:
        yield from reversed(self._items)

    def __eq__(self, other: object) -> bool:
        return self.copy() == (other.copy() if isinstance(other, FrozenMap) else other)

    def __hash__(self) -> int:
        return super().__hash__()


class _ReverseSortKey(tuple[Any, ...]):
    """A sort key for the opposite order."""

    __slots__ = ()
    __lt__ = tuple.__gt__
    __gt__ = tuple.__lt__
    __le__ = tuple.__ge__
    __ge__ = tuple.__le__


CLASSES: dict[str, type[FrozenDict]] = {
    "dict": FrozenDict,
    "boxed_dict": BoxedDict,
    "ordered_dict": OrderedItems,
    "sparse_dict": SparseDict,
}
"""The class for each `DictType.name`."""
