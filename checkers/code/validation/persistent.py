"""Large collections of a state that share what they have in common with the state before.

A step changes one element of a log or of a network; copying the rest would make each event cost
what all before it have brought. So a collection of more than `MANY` elements is one of these
classes, and a smaller one is the value that every engine speaks (`language.values.core`). Which of
the two it is follows from its size alone, so equal values are equal and hash alike.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum
from operator import itemgetter
from typing import Any, overload

from rpds import HashTrieMap

from quorate.language.values.boxes import BoxedCollection
from quorate.language.values.core import FrozenBag, FrozenMap, Node, Value
from quorate.language.values.frozen_dicts import FrozenDict
from quorate.language.values.mutable_records import FrozenEntries
from quorate.language.values.tuples import assembled, field_names, is_row

MANY = 64
"""More elements than this are shared."""

_GONE = object()
"""Stands for the value of a key that was taken out."""

_MASK = (1 << 61) - 1
_FACTOR = 1_000_003


class _ListLookupIndex:
    """An index of a list that only grows, so that `in` need not walk it."""

    def __init__(self) -> None:
        self._first: dict[Value, int] = {}
        self._count = 0

    def first(self, items: list[Value], item: Value) -> int | None:
        """The first position of an item."""
        while self._count < len(items):
            self._first.setdefault(items[self._count], self._count)
            self._count += 1
        return self._first.get(item)


class LongSeq(Sequence[Value]):
    """A part of a list that only grows at its end: appending and cutting copy nothing.

    Appending at the end of the list extends it for all sharers. Appending elsewhere reuses the list
    if the same element is there, and copies it otherwise.
    """

    __slots__ = ("_items", "_marks", "_places", "_start", "_stop")

    def __init__(
        self, items: list[Value], start: int, stop: int, marks: list[int], places: _ListLookupIndex
    ) -> None:
        self._items = items
        self._start = start
        self._stop = stop
        self._marks = marks  # of each prefix of the list, as far as anybody has asked
        self._places = places

    @classmethod
    def of(cls, items: Iterable[Value]) -> LongSeq:
        """A sequence of its own."""
        own = list(items)
        return cls(own, 0, len(own), [0], _ListLookupIndex())

    def __len__(self) -> int:
        return self._stop - self._start

    def __iter__(self) -> Iterator[Value]:
        return iter(self._items[self._start : self._stop])

    def __contains__(self, item: object) -> bool:
        first = self._places.first(self._items, item)
        if first is None or first >= self._stop:
            return False
        return first >= self._start or item in self._items[self._start : self._stop]

    @overload
    def __getitem__(self, index: int) -> Value: ...
    @overload
    def __getitem__(self, index: slice) -> Sequence[Value]: ...
    def __getitem__(self, index: int | slice) -> Any:
        if isinstance(index, slice):
            start, stop, _ = index.indices(len(self))
            first = self._start + start
            last = self._start + max(start, stop)
            if last - first <= MANY:
                return tuple(self._items[first:last])
            return LongSeq(self._items, first, last, self._marks, self._places)
        place = index + (self._start if index >= 0 else self._stop)
        if not self._start <= place < self._stop:
            raise IndexError(index)
        return self._items[place]

    @property
    def lineage(self) -> Hashable:
        """Something that is equal for two sequences only if one begins with the other."""
        return self._places, self._start

    def appended(self, item: Value) -> LongSeq:
        """The sequence with one more element."""
        items = self._items
        stop = self._stop
        if stop == len(items):
            items.append(item)
        elif items[stop] != item:
            return LongSeq.of([*self, item])
        return LongSeq(items, self._start, stop + 1, self._marks, self._places)

    def as_plain(self) -> Value:
        """The tuple, for `order_key`."""
        return _flat(self)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, LongSeq):
            return isinstance(other, tuple) and tuple(self) == other
        if len(self) != len(other):
            return False
        if self._items is other._items and self._start == other._start:
            return True
        return hash(self) == hash(other) and list(self) == list(other)

    def __hash__(self) -> int:
        if self._start:
            return _fold(self)
        while len(self._marks) <= self._stop:
            item = self._items[len(self._marks) - 1]
            self._marks.append((self._marks[-1] * _FACTOR + hash(item)) & _MASK)
        return self._marks[self._stop]

    def __repr__(self) -> str:
        return repr(tuple(self))


def _fold(items: Iterable[Value]) -> int:
    mark = 0
    for item in items:
        mark = (mark * _FACTOR + hash(item)) & _MASK
    return mark


class _HashTrie:
    """Keys with values, and the sum of their hashes, which a change adjusts.

    States that are possible at once mostly differ elsewhere, and an event changes all of them
    alike. So the last change is remembered, and leads to the same object again: that two are equal
    is then seen without comparing what is in them.

    Each key is kept in a tuple: rpds calls a key's `__eq__` itself, and panics at the
    `NotImplemented` of two records that differ in class and hash alike.
    """

    __slots__ = ("_changed", "_items", "_mark")

    def __init__(self, items: HashTrieMap[tuple[Value], Value], mark: int) -> None:
        self._items = items
        self._mark = mark
        self._changed: tuple[Value, Value, Any] | None = None

    @classmethod
    def of(cls, items: Mapping[Value, Value]) -> Any:
        """One of its own."""
        trie = HashTrieMap({(key,): value for key, value in items.items()})
        return cls(trie, sum(map(_mark, items.items())) & _MASK)

    def with_item(self, key: Value, value: Value) -> Any:
        """A copy with one key set."""
        if self._changed is not None and self._changed[:2] == (key, value):
            return self._changed[2]
        mark = self._mark + _mark((key, value))
        if (key,) in self._items:
            before = self._items[(key,)]
            if before == value:
                return self
            mark -= _mark((key, before))
        made = type(self)(self._items.insert((key,), value), mark & _MASK)
        self._changed = key, value, made
        return made

    def without(self, key: Value) -> Any:
        """A copy without a key, which must be present."""
        if self._changed is not None and self._changed[:2] == (key, _GONE):
            return self._changed[2]
        mark = self._mark - _mark((key, self._items[(key,)]))
        made = type(self)(self._items.remove((key,)), mark & _MASK)
        self._changed = key, _GONE, made
        return made

    def as_plain(self) -> Value:
        """The set, map or bag, for `order_key`."""
        return _flat(self)

    def __len__(self) -> int:
        return len(self._items)

    def __iter__(self) -> Iterator[Value]:
        return map(itemgetter(0), self._items)

    def __contains__(self, key: object) -> bool:
        return (key,) in self._items

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, _HashTrie):
            return NotImplemented
        if self._items is other._items:
            return True
        alike = type(self) is type(other) and self._mark == other._mark
        return alike and bool(self._items == other._items)

    def __hash__(self) -> int:
        return self._mark


def _mark(item: tuple[Value, Value]) -> int:
    return hash(item) * _FACTOR & _MASK


class LargeSet(_HashTrie, AbstractSet[Value]):
    """A set of more than `MANY` elements."""

    __slots__ = ()

    @classmethod
    def _from_iterable(cls, it: Iterable[Value]) -> Any:
        return shared(frozenset(it))

    def __repr__(self) -> str:
        return repr(frozenset(self))


class LargeMap(_HashTrie, Mapping[Value, Value]):
    """A map with more than `MANY` keys."""

    __slots__ = ()

    def __getitem__(self, key: Value) -> Value:
        return self._items[(key,)]

    def __repr__(self) -> str:
        return repr(dict(self))


class LargeBag(LargeMap):
    """A bag with more than `MANY` distinct elements."""

    __slots__ = ()


def shared(value: Value) -> Value:
    """A plain value as states hold it here."""
    return _converted(value, shared, settled)


def plain(value: Value) -> Value:
    """The value that the other engines speak."""
    return _converted(value, plain, _flat)


def settled(value: Value) -> Value:
    """A collection in the form that its size asks for; its elements have theirs."""
    match value:
        case LargeSet() | LongSeq() | LargeMap():
            return value if len(value) > MANY else _flat(value)
        case frozenset() if len(value) > MANY:
            return LargeSet.of(dict.fromkeys(value, True))
        case tuple() if len(value) > MANY:
            return LongSeq.of(value)
        case FrozenMap() if len(value) > MANY and not isinstance(value, FrozenDict):
            return (LargeBag if isinstance(value, FrozenBag) else LargeMap).of(value)
    return value


def without(collection: Value, gone: Iterable[Value]) -> Value:
    """A set or a bag without some elements that are there."""
    if isinstance(collection, _HashTrie):
        for element in gone:
            collection = collection.without(element)
        return settled(collection)
    if isinstance(collection, FrozenBag):
        return FrozenBag({key: copies for key, copies in collection.items() if key not in gone})
    return collection.difference(gone)


def _flat(value: Value) -> Value:
    match value:
        case LargeSet():
            return frozenset(value)
        case LongSeq():
            return tuple(value)
        case LargeBag():
            return FrozenBag(value)
        case LargeMap():
            return FrozenMap(value)
    return value


_SINGLE = int, str, Node, Enum, type(None), float, BoxedCollection


def _converted(
    value: Value, inner: Callable[[Value], Value], outer: Callable[[Value], Value]
) -> Value:
    """A value with `inner` done to its parts, then `outer` to itself."""
    if isinstance(value, _SINGLE):  # most are, and the abstract classes below are slow to test
        return value
    match value:
        case frozenset() | LargeSet():
            return outer(frozenset(map(inner, value)))
        case FrozenEntries():
            return type(value)(*map(inner, value.values()))
        case tuple() if is_row(value):
            return assembled(type(value), map(inner, value))
        case tuple() | LongSeq():
            return outer(tuple(map(inner, value)))
        case FrozenBag() | LargeBag():
            return outer(FrozenBag((inner(key), copies) for key, copies in value.items()))
        case FrozenDict():
            return value.of({key: inner(item) for key, item in value.items()})
        case FrozenMap() | LargeMap():
            return outer(FrozenMap((key, inner(item)) for key, item in value.items()))
    if not dataclasses.is_dataclass(value):
        return value
    fields = {name: inner(getattr(value, name)) for name in field_names(value)}
    return record(type(value), fields)


def record(kind: Any, fields: dict[str, Value]) -> Value:
    """A record of values that are frozen and within their bounds: nothing is checked again."""
    if hasattr(kind, "__slots__") or kind.__new__ is not object.__new__:
        if issubclass(kind, BoxedCollection):
            return kind(plain(fields["real"]))
        return assembled(kind, fields.values())
    made = object.__new__(kind)
    made.__dict__.update(fields)
    return made
