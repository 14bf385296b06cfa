"""`Set`, `Seq`, `Map` and `Bag` in a state variable: they store copies and keep to their bounds."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from enum import IntEnum, auto
from functools import lru_cache
from typing import Any, NamedTuple, Protocol

from ..collections.collections import Bag, Map, Seq, Set
from ..collections.frozen import (
    EmptyCollection,
    FrozenSeq,
    FrozenSet,
    MutableCollection,
    UniformMap,
    freeze,
    out_of_bound,
)
from ..values.core import FrozenMap, order_key

LIBRARY = MutableCollection, FrozenSet, FrozenSeq, FrozenMap, EmptyCollection, UniformMap
"""The classes of the language's own collections, which are values."""


class CollectionType(Protocol):
    """The declaration of a collection, as the collection needs it."""

    most: int | None

    def admitted(self, item: Any, subject: str) -> Any:
        """A copy of an element, or of the value of a map."""

    def require_size(self, size: int, subject: str, copies: int = 1) -> None:
        """Raise `Trapped` for too many elements, or copies of one."""


class NamedCollectionType(NamedTuple):
    """The declaration of a collection, and its name in messages."""

    contents: CollectionType
    subject: str


class SetQuestion(IntEnum):
    """A use of a `Set` that does not concern a single element."""

    DECLARATION = auto()
    SIZE = auto()
    WHOLE = auto()


def is_frozen(cls: type) -> bool:
    """True for a dataclass whose objects neither change nor have an identity."""
    options = getattr(cls, "__dataclass_params__", None)
    return options is not None and options.frozen and options.eq


def in_order(items: Iterable[Any]) -> list[Any]:
    """Values in the canonical order; by their text if they have none."""
    items = list(items)
    try:
        return sorted(items, key=order_key)
    except TypeError:
        return sorted(items, key=repr)


@lru_cache(maxsize=4096)
def _listed(items: frozenset[Any], identities: frozenset[int]) -> list[Any]:
    """Equal sets may have other objects, such as True for 1, so their identities count too."""
    return in_order(items)


def held(cls: type, home: NamedCollectionType | None, items: Any) -> Any:
    """A collection of the library around a set, list or dict, which it takes over."""
    made: Any = object.__new__(cls)
    made._items = items
    if home is not None:
        made.home = home
    return made


class SetVariableValue(Set[Any]):
    """A variable's `Set`."""

    __slots__ = ("home",)
    home: NamedCollectionType
    _changes_in_place = False

    def add(self, item: Any) -> None:
        """Add an element."""
        contents, subject = self.home
        item = contents.admitted(item, subject)
        self._items_for(item).add(item)
        if contents.most is not None:
            contents.require_size(len(self), subject)

    def discard(self, item: Any) -> None:
        """Remove an element; nothing happens where it is absent."""
        item = freeze(item)
        self._items_for(item).discard(item)

    def remove(self, item: Any) -> None:
        """Remove an element that is there."""
        self.discard(item) if freeze(item) in self else super().remove(item)

    def __contains__(self, item: object) -> bool:
        try:
            return item in self._items_for(item)
        except TypeError:  # a list, say
            return freeze(item) in self._items

    def __len__(self) -> int:
        return len(self._items_for(SetQuestion.SIZE))

    def __iter__(self) -> Iterator[Any]:
        return iter(_listed(frozenset(self._items), frozenset(map(id, self._items))))

    def _items_for(self, asked: object) -> set[Any]:
        """The elements, for an operation that concerns one of them, or their number."""
        return self._items


class WatchedSet(SetVariableValue):
    """A variable's `Set` that tells `note` of each use: by element, by size, or else as a whole."""

    __slots__ = ("elements", "note", "place")

    def __init__(
        self, plain: SetVariableValue, place: int, note: Callable[[int, object], None]
    ) -> None:
        self.home = plain.home
        self.elements = plain._items
        self.place = place
        self.note = note
        note(place, SetQuestion.DECLARATION)

    @property
    def _items(self) -> set[Any]:
        return self._items_for(SetQuestion.WHOLE)

    @_items.setter
    def _items(self, items: set[Any]) -> None:
        self.note(self.place, SetQuestion.WHOLE)
        self.elements = items

    def _items_for(self, asked: object) -> set[Any]:
        self.note(self.place, asked)
        return self.elements

    def __reduce__(self) -> tuple[Any, ...]:
        return held, (SetVariableValue, self.home, self._items)


class SeqFromVariable(Seq[Any]):
    """A `Seq` that comes from a variable's. Joined with a list, it takes the elements as values."""

    __slots__ = ()

    def _new(self, items: Iterable[Any]) -> Seq[Any]:
        return held(SeqFromVariable, None, list(map(_as_value, items)))  # type: ignore[no-any-return]

    def __radd__(self, other: Iterable[Any]) -> Seq[Any]:
        made = self._new([*other, *self._items])
        return made.frozen() if isinstance(other, tuple) else made


def _as_value(item: Any) -> Any:
    return Seq(item) if type(item) is list else Set(item) if type(item) is set else item


class SeqVariableValue(SeqFromVariable):
    """A variable's `Seq`."""

    __slots__ = ("home",)
    home: NamedCollectionType
    _changes_in_place = False

    def append(self, item: Any) -> None:
        """Add an element at the end."""
        self.extend([item])

    def _splice(self, cut: slice, items: Iterable[Any]) -> None:
        contents, subject = self.home
        self._items[cut] = [contents.admitted(item, subject) for item in items]
        contents.require_size(len(self._items), subject)

    def __setitem__(self, index: int | slice, item: Any) -> None:
        contents, subject = self.home
        stored = item if type(index) is slice else contents.admitted(item, subject)
        super().__setitem__(index, stored)

    def _new(self, items: Iterable[Any]) -> Seq[Any]:
        return super()._new(self._copies(items))

    def _copies(self, items: Iterable[Any]) -> Iterator[Any]:
        contents, subject = self.home
        own = set(map(id, self._items))
        return (contents.admitted(one, subject) if id(one) in own else one for one in items)

    def __iter__(self) -> Iterator[Any]:
        return iter(list(self._copies(self._items)))


class MapVariableValue(Map[Any, Any]):
    """A variable's `Map`. Its keys never change."""

    __slots__ = ("home",)
    home: NamedCollectionType

    def __getitem__(self, key: Any) -> Any:
        try:
            return self._items[key]
        except (KeyError, TypeError):
            return self._items[self._checked(key)]

    def __setitem__(self, key: Any, value: Any) -> None:
        contents, subject = self.home
        self._items[self._checked(key)] = contents.admitted(value, subject)

    def _checked(self, key: Any) -> Any:
        if (frozen := freeze(key)) not in self._items:
            out_of_bound(f"a key of {self.home.subject}", key, "one of its type")
        return frozen


class BagVariableValue(Bag[Any]):
    """A variable's `Bag`."""

    __slots__ = ("home",)
    home: NamedCollectionType

    def add(self, item: Any) -> None:
        """Add one copy."""
        value = self._element(item)
        copies = self._items[value] = self._items.get(value, 0) + 1
        self.home.contents.require_size(len(self._items), self.home.subject, copies)

    def remove(self, item: Any) -> None:
        """Remove one copy of an element that is there."""
        if self._element(item) not in self._items:
            raise KeyError(item)
        self.discard(item)

    def _element(self, item: Any) -> Any:
        return self.home.contents.admitted(item, self.home.subject)
