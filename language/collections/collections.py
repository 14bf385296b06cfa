"""The collections of the language: `Set`, `Map`, `Seq`, `Bag` and node sets.

They behave as Python's own do, with three differences that make a step's meaning independent of
the machine: unordered ones are iterated in the canonical order, stores are by value, and a
collection in a state variable keeps to its declared bounds (`cpython/library.py`).

A loop runs over a snapshot, except over a `Seq` that is not stored in a variable as one. That loop
sees changes, as it would in a `list`, and the compiler leaves it to CPython if it goes on after
a change.
"""

from __future__ import annotations

import copy
from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Generic, overload

from ..base.kinds import NodeSort, TrapKind
from ..values.core import FrozenBag, FrozenMap, Node, Value, order_key
from .frozen import EmptyCollection, FrozenSeq, FrozenSet, MutableCollection, freeze, trap
from .methods import ListMethods, SetMethods

if TYPE_CHECKING:
    from typing_extensions import TypeVar

    N = TypeVar("N", bound=Node, default=Node)
else:
    from typing import TypeVar

    N = TypeVar("N", bound=Node)
T = TypeVar("T")
K = TypeVar("K")
V = TypeVar("V")


class Set(SetMethods, Generic[T]):
    """A finite set. Elements are values: to change one, remove it and add another."""

    __slots__ = ()
    _items: set[Any]
    _container = set

    def __init__(self, items: Iterable[T] = ()) -> None:
        self._items = {freeze(item) for item in items}

    def frozen(self) -> Value:
        return FrozenSet(self._items)

    def add(self, item: T) -> None:
        """Add an element; nothing happens where it is there already."""
        self._items.add(freeze(item))

    def discard(self, item: T) -> None:
        """Remove an element; nothing happens where it is absent."""
        self._items.discard(freeze(item))

    def remove(self, item: T) -> None:
        """Remove an element that is there; otherwise the step has no meaning (a trap)."""
        value = freeze(item)
        if value not in self._items:
            subject = self._subject or "set"
            trap(TrapKind.MISSING, subject, f"{subject} has no {item!r} to remove", KeyError)
        self._items.remove(value)

    def _new(self, items: Iterable[Any]) -> Set[Any]:
        return Set(items)

    def update(self, *others: Iterable[T]) -> None:
        """Add every element of other collections."""
        for item in sorted((freeze(x) for items in others for x in items), key=order_key):
            self.add(item)

    def clear(self) -> None:
        """Remove every element."""
        self._items.clear()

    def __contains__(self, item: object) -> bool:
        return freeze(item) in self._items

    def __iter__(self) -> Iterator[T]:
        return iter(sorted(self._items, key=order_key))

    def __len__(self) -> int:
        return len(self._items)

    def __or__(self, other: Iterable[T]) -> Set[T]:
        return Set([*self._items, *other])

    def __and__(self, other: Iterable[T]) -> Set[T]:
        return Set(self._items & Set(other)._items)

    def __sub__(self, other: Iterable[T]) -> Set[T]:
        return Set(self._items - Set(other)._items)

    __ror__ = __or__
    __rand__ = __and__

    def __rsub__(self, other: Iterable[T]) -> Set[T]:
        return Set(other) - self

    def __le__(self, other: Iterable[T]) -> bool:
        return self._items <= Set(other)._items

    def __lt__(self, other: Iterable[T]) -> bool:
        return self._items < Set(other)._items

    def __ge__(self, other: Iterable[T]) -> bool:
        return self._items >= Set(other)._items

    def __gt__(self, other: Iterable[T]) -> bool:
        return self._items > Set(other)._items

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Set | set | frozenset | EmptyCollection):
            return self._items == Set(other)._items
        return NotImplemented

    def __hash__(self) -> int:
        return hash(self.frozen())

    def __repr__(self) -> str:
        return "{" + ", ".join(repr(item) for item in self) + "}"


class Nodes(Set[N]):
    """A set of nodes that an instance is given by its size; the nodes are interchangeable.

    `Nodes` alone is a set of `Node`; `Nodes[Acceptor]` of a subclass, where a spec has several.
    """

    __slots__ = ("sort",)
    sort: NodeSort

    @classmethod
    def of(
        cls, sort: NodeSort, node_class: type[Node] = Node, group: range | None = None
    ) -> Nodes[Any]:
        """All nodes of a sort, or those of one group."""
        new: Nodes[Any] = cls()
        new.sort = sort
        new._items = {node_class(sort, index) for index in group or range(sort.size)}
        return new

    def add(self, item: N) -> None:
        raise TypeError(f"the nodes {self.sort.name!r} are fixed")

    remove = discard = update = add  # type: ignore[assignment]

    def clear(self) -> None:
        raise TypeError(f"the nodes {self.sort.name!r} are fixed")


class OrderedNodes(Nodes[N]):
    """Nodes with an order (`<`), as on a ring or with ranked identifiers. They are not permuted."""

    __slots__ = ()


class Map(MutableCollection, Generic[K, V]):
    """A total map: every key of the key type has a value."""

    __slots__ = ("_items",)
    _items: dict[Any, Any]
    _container = dict

    def frozen(self) -> Value:
        return FrozenMap({key: freeze(value) for key, value in self._items.items()})

    def __getitem__(self, key: K) -> V:
        return self._items[self._checked(key)]  # type: ignore[no-any-return]

    def __setitem__(self, key: K, value: V) -> None:
        self._items[self._checked(key)] = value

    def _checked(self, key: K) -> Value:
        return freeze(key)

    def __iter__(self) -> Iterator[K]:
        return iter(list(self._items))

    def __contains__(self, key: object) -> bool:
        return freeze(key) in self._items

    def get(self, key: K, default: Any = None) -> Any:
        """The value of a key, or the default for a value that is not of the key type."""
        return self._items.get(freeze(key), default)

    def setdefault(self, key: K, default: Any = None) -> V:
        """The value of a key, which is always there."""
        return self[key]

    def update(self, other: Any = (), /, **named: V) -> None:
        """Store the items of a dict, or some pairs."""
        items: dict[Any, V] = dict(other, **named)
        for key, value in items.items():
            self[key] = value

    def copy(self) -> dict[K, V]:
        """A shallow copy that is Python's own."""
        return dict(self._items)

    def __or__(self, other: Mapping[K, V]) -> dict[K, V]:
        return {**self._items, **other}

    def __ior__(self, other: Mapping[K, V]) -> Any:
        self.update(other)
        return self

    def __ror__(self, other: Mapping[K, V]) -> dict[K, V]:
        return {**other, **self._items}

    def __deepcopy__(self, memo: object) -> dict[K, V]:
        return {key: copy.deepcopy(value) for key, value in self._items.items()}

    def __copy__(self) -> dict[K, V]:
        return dict(self._items)

    def keys(self) -> Set[K]:
        """All keys."""
        return Set(self._items)

    def values(self) -> list[V]:
        """The values, in the order of the keys."""
        return list(self._items.values())

    def items(self) -> list[tuple[K, V]]:
        """The keys with their values, in the order of the keys."""
        return list(self._items.items())

    def __len__(self) -> int:
        return len(self._items)

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Map | Mapping):
            theirs = other.frozen() if isinstance(other, Map) else FrozenMap(other)
            return bool(self.frozen() == theirs)
        return NotImplemented

    def __hash__(self) -> int:
        return hash(self.frozen())

    def __repr__(self) -> str:
        return repr(self._items)


class Seq(ListMethods, Generic[T]):
    """A list that is copied when it is stored. Declare its length with `at_most` if you like."""

    __slots__ = ()
    _items: list[Any]
    _container = list

    def __init__(self, items: Iterable[T] = ()) -> None:
        self._items = [freeze(item) for item in items]

    def frozen(self) -> Value:
        return FrozenSeq(freeze(item) for item in self._items)

    def append(self, item: T) -> None:
        """Add an element at the end."""
        self._items.append(item)

    def pop(self, index: int = -1) -> T:
        """Take the element at an index, by default the last."""
        if not self._items:
            subject = self._subject or "sequence"
            message = f"{subject} is empty: there is nothing to pop"
            trap(TrapKind.MISSING, subject, message, IndexError)
        return self._items.pop(self._position(index))  # type: ignore[no-any-return]

    def clear(self) -> None:
        """Remove every element."""
        self._items.clear()

    def _position(self, index: int) -> int:
        if not -len(self._items) <= index < len(self._items):
            subject = self._subject or "sequence"
            message = f"{subject} has {len(self._items)} elements: there is no index {index}"
            trap(TrapKind.INDEX, subject, message, IndexError)
        return index

    @overload
    def __getitem__(self, index: int) -> T: ...
    @overload
    def __getitem__(self, index: slice) -> Seq[T]: ...
    def __getitem__(self, index: int | slice) -> T | Seq[T]:
        if isinstance(index, slice):
            return self._new(self._items[index])
        return self._items[self._position(index)]  # type: ignore[no-any-return]

    def _new(self, items: Iterable[Any]) -> Seq[Any]:
        """A sequence that shares the elements."""
        made: Seq[Any] = Seq()
        made._items = list(items)
        return made

    def __setitem__(self, index: int | slice, item: Any) -> None:
        if isinstance(index, slice):
            self._splice(index, item)
        else:
            self._items[self._position(index)] = item

    def __contains__(self, item: object) -> bool:
        return freeze(item) in self.frozen()

    def __iter__(self) -> Iterator[T]:
        return iter(self._items)

    def __len__(self) -> int:
        return len(self._items)

    def __add__(self, other: Iterable[T]) -> Seq[T]:
        return self._new([*self._items, *other])

    def __radd__(self, other: Iterable[T]) -> Seq[T]:
        made: Seq[T] = Seq()
        made._items = [*other, *self._items]
        return made.frozen() if isinstance(other, tuple) else made

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Seq | list | tuple | deque | EmptyCollection):
            return bool(self.frozen() == tuple(freeze(item) for item in other))
        return NotImplemented

    def __hash__(self) -> int:
        return hash(self.frozen())

    def __repr__(self) -> str:
        return repr(self._items)


FrozenSeq.mutable = Seq
Sequence.register(Seq)  # so that `case [first, *rest]` matches


class Bag(MutableCollection, Generic[T]):
    """A multiset. A loop sees each element once, whereas `len` and `count` count its copies."""

    __slots__ = ("_items",)
    _items: dict[Any, int]
    _container = dict

    def __init__(self) -> None:
        self._items = {}

    def frozen(self) -> Value:
        return FrozenBag({key: self._items[key] for key in sorted(self._items, key=order_key)})

    def add(self, item: T) -> None:
        """Add one copy."""
        value = self._element(item)
        self._items[value] = self._items.get(value, 0) + 1

    def _element(self, item: T) -> Value:
        return freeze(item)

    def discard(self, item: T) -> None:
        """Remove one copy; nothing happens where there is none."""
        value = self._element(item)
        copies = self._items.pop(value, 0)
        if copies > 1:
            self._items[value] = copies - 1

    def remove(self, item: T) -> None:
        """Remove one copy of an element that is there; otherwise a trap."""
        if self._element(item) not in self._items:
            subject = self._subject or "bag"
            trap(TrapKind.MISSING, subject, f"{subject} has no {item!r} to remove")
        self.discard(item)

    def clear(self) -> None:
        """Remove everything."""
        self._items.clear()

    def count(self, item: T) -> int:
        """The number of copies of an element."""
        return self._items.get(self._element(item), 0)

    def __contains__(self, item: object) -> bool:
        return freeze(item) in self._items

    def __iter__(self) -> Iterator[T]:
        return iter(sorted(self._items, key=order_key))

    def __len__(self) -> int:
        return sum(self._items.values())

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Bag):
            return self._items == other._items
        if isinstance(other, EmptyCollection):
            return not self._items
        return NotImplemented

    def __hash__(self) -> int:
        return hash(self.frozen())

    def __repr__(self) -> str:
        return "bag" + repr({key: self._items[key] for key in sorted(self._items, key=order_key)})
