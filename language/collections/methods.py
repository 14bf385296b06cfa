"""The methods that Python's sets, lists and deques have, for the live `Set` and `Seq`."""

from __future__ import annotations

import copy
import operator
from collections.abc import Iterable, Iterator
from typing import Any, cast

from .frozen import MutableCollection, freeze


class _CollectionMethods(MutableCollection):
    __slots__ = ("_items",)
    _items: Any
    _changes_in_place = True
    """False if `+=` and its relatives make a new object, as they do for a state variable."""

    def _new(self, items: Iterable[Any]) -> Any:
        raise NotImplementedError

    def copy(self) -> Any:
        """A shallow copy, which has no bounds."""
        made = self._new(())
        made._items = self._items.copy()
        return made

    __copy__ = copy

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        made = self._new(())
        made._items = copy.deepcopy(self._items, memo)
        return made


class SetMethods(_CollectionMethods):
    """Named operations and operators in place."""

    __slots__ = ()

    def _of(self, others: Iterable[Iterable[Any]]) -> list[set[Any]]:
        return [set(map(freeze, other)) for other in others]

    def _become(self, items: Iterable[Any]) -> None:
        self._items = set(items)

    def _augmented(self, result: Any) -> Any:
        if not self._changes_in_place:
            return result
        self._become(result)
        return self

    def pop(self) -> Any:
        """Take the first element in the canonical order."""
        for first in cast(Iterable[Any], self):
            self._items.remove(first)
            return first
        raise KeyError("pop from an empty set")

    def union(self, *others: Iterable[Any]) -> Any:
        """The elements of any of the collections."""
        return self._new(self._items.union(*self._of(others)))

    def intersection(self, *others: Iterable[Any]) -> Any:
        """The elements that all the collections have."""
        return self._new(self._items.intersection(*self._of(others)))

    def difference(self, *others: Iterable[Any]) -> Any:
        """The elements that none of the others has."""
        return self._new(self._items.difference(*self._of(others)))

    def symmetric_difference(self, other: Iterable[Any]) -> Any:
        """The elements that exactly one of the two has."""
        return self._new(self._items.symmetric_difference(*self._of([other])))

    def __xor__(self, other: Iterable[Any]) -> Any:
        return self.symmetric_difference(other)

    __rxor__ = __xor__

    def intersection_update(self, *others: Iterable[Any]) -> None:
        """Keep the elements that all the collections have."""
        self._become(self.intersection(*others))

    def difference_update(self, *others: Iterable[Any]) -> None:
        """Remove the elements of the collections."""
        self._become(self.difference(*others))

    def symmetric_difference_update(self, other: Iterable[Any]) -> None:
        """Keep the elements that exactly one of the two has."""
        self._become(self.symmetric_difference(other))

    def issubset(self, other: Iterable[Any]) -> bool:
        """True if the other has every element."""
        return not self.difference(other)

    def issuperset(self, other: Iterable[Any]) -> bool:
        """True if the other has no further element."""
        return bool(self._items.issuperset(*self._of([other])))

    def isdisjoint(self, other: Iterable[Any]) -> bool:
        """True if the two have no element in common."""
        return not self.intersection(other)

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(cast(Iterable[Any], self))[::-1])

    def __ior__(self, other: Iterable[Any]) -> Any:
        return self._augmented(self.union(other))

    def __iand__(self, other: Iterable[Any]) -> Any:
        return self._augmented(self.intersection(other))

    def __isub__(self, other: Iterable[Any]) -> Any:
        return self._augmented(self.difference(other))

    def __ixor__(self, other: Iterable[Any]) -> Any:
        return self._augmented(self.symmetric_difference(other))


class ListMethods(_CollectionMethods):
    """The changes, searches and comparisons of `list` and `deque`."""

    __slots__ = ()

    maxlen = None
    """As of a deque that drops no elements."""

    def _splice(self, cut: slice, items: Iterable[Any]) -> None:
        self._items[cut] = list(items)

    def extend(self, items: Iterable[Any]) -> None:
        """Add elements at the end."""
        self._splice(slice(len(self._items), None), items)

    def extendleft(self, items: Iterable[Any]) -> None:
        """Add elements at the front, one after the other."""
        self._splice(slice(0), list(items)[::-1])

    def insert(self, index: int, item: Any) -> None:
        """Add an element before an index."""
        index = operator.index(index)  # A slice would take None.
        self._splice(slice(index, index), [item])

    def appendleft(self, item: Any) -> None:
        """Add an element at the front."""
        self.insert(0, item)

    def pop(self, index: int = -1) -> Any:
        """Take the element at an index."""
        raise NotImplementedError

    def popleft(self) -> Any:
        """Take the first element."""
        return self.pop(0)

    def remove(self, item: Any) -> None:
        """Remove the first element that is equal to the item."""
        del self._items[self.index(item)]

    def reverse(self) -> None:
        """Reverse the order."""
        self._items.reverse()

    def rotate(self, steps: int = 1) -> None:
        """Move elements from the end to the front."""
        at = -steps % max(1, len(self._items))
        self._items[:] = self._items[at:] + self._items[:at]

    def sort(self, *, key: Any = None, reverse: bool = False) -> None:
        """Sort, keeping the order of equal elements."""
        self._items[:] = sorted(self._items, key=key, reverse=reverse)

    def index(self, item: Any, *ends: int) -> int:
        """The position of the first element that is equal to the item."""
        return int(self._items.index(item, *ends))

    def count(self, item: Any) -> int:
        """The number of elements that are equal to the item."""
        return int(self._items.count(item))

    def __delitem__(self, index: int | slice) -> None:
        del self._items[index]

    def __reversed__(self) -> Iterator[Any]:
        return cast(Iterator[Any], reversed(self._items))

    def __mul__(self, times: int) -> Any:
        return self._new(self._items * times)

    __rmul__ = __mul__

    def __iadd__(self, other: Iterable[Any]) -> Any:
        if not self._changes_in_place:
            return self._new([*self._items, *other])
        self.extend(other)
        return self

    def __imul__(self, times: int) -> Any:
        if not self._changes_in_place:
            return self * times
        self._splice(slice(None), self._items * times)
        return self

    def __lt__(self, other: Iterable[Any]) -> bool:
        return list(self._items) < list(other)

    def __le__(self, other: Iterable[Any]) -> bool:
        return list(self._items) <= list(other)

    def __gt__(self, other: Iterable[Any]) -> bool:
        return list(self._items) > list(other)

    def __ge__(self, other: Iterable[Any]) -> bool:
        return list(self._items) >= list(other)
