"""Gives the same key to all values that a group of permutations maps to each other."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from itertools import groupby

from .core.symmetry import Renaming, Symmetry
from .core.values import Function, Value

_CONTAINERS = frozenset({frozenset, tuple, Function})
_REMEMBERED = 1 << 14
_MOST_TRIED = 120  # permutations: for a larger group, it is quicker to sort the values
_MOST_TABLES = 1 << 12


def key_under(symmetry: Symmetry) -> Callable[[Value], Hashable]:
    """A function whose results are equal exactly for the values of one orbit."""
    if symmetry.listed or symmetry.size <= _MOST_TRIED:
        return Orbits(symmetry.renamings()).key
    return SortedOrbits(symmetry).key


class _Images(dict[Value, int]):
    """The number of each value's image under one permutation. The image itself is never built."""

    def __init__(self, permutation: Renaming, numbers: dict[Hashable, int]) -> None:
        self._permutation = permutation
        self._numbers = numbers

    def __missing__(self, value: Value) -> int:
        kind = type(value)
        of = self.__getitem__
        image: Hashable
        if kind is Function:
            image = frozenset(zip(map(of, value), map(of, value.values()), strict=True))
        elif kind in _CONTAINERS:
            image = kind(map(of, value))
        else:
            image = self._permutation.get(value, value)
        number = self[value] = self._numbers.setdefault(image, len(self._numbers))
        return number


class Orbits:
    """The orbits of a group, which is given without its identity."""

    def __init__(self, group: Iterable[Renaming]) -> None:
        numbers: dict[Hashable, int] = {}
        self._images = [_Images(permutation, numbers) for permutation in ({}, *group)]
        self._all = frozenset(range(len(self._images)))
        self._best = lru_cache(_REMEMBERED)(self._with_least_image)

    def is_fixed(self, value: Value) -> bool:
        """True if each permutation maps a value to itself."""
        return len({images[value] for images in self._images}) == 1

    def key(self, value: Value) -> Hashable:
        """The least image of a value, as numbers.

        The small parts of a tuple go first, so that few permutations are left for the large ones.
        """
        if type(value) is not tuple:
            return min(images[value] for images in self._images)
        sizes = [len(part) if type(part) in _CONTAINERS else 0 for part in value]
        left = self._all
        for at in sorted(range(len(value)), key=sizes.__getitem__):
            left = self._best(left, value[at])
            if len(left) == 1:
                break
        return tuple(map(self._images[min(left)].__getitem__, value))

    def _with_least_image(self, permutations: frozenset[int], value: Value) -> frozenset[int]:
        numbers = {at: self._images[at][value] for at in permutations}
        least = min(numbers.values())
        best = frozenset(at for at, number in numbers.items() if number == least)
        return permutations if best == permutations else best


@dataclass(frozen=True, order=True)
class _Mark:
    """Stands for a member of a numbered set. One with a `depth` stands for no other."""

    set: int
    depth: int


class SortedOrbits:
    """The orbits of a group that permutes whole sets. Only a few permutations are tried.

    The *signature* of a member is the value as it looks if that member is marked, and the others of
    its set are not told apart. It does not depend on names, so sorting the members by it gives all
    renamings of a value the same order. If two with one signature cannot be swapped, each in turn
    gets a mark of its own, and the signatures are taken again. The key is the least result.
    """

    def __init__(self, symmetry: Symmetry) -> None:
        self._members = symmetry.members
        self._unmarked = tuple(at for at, members in enumerate(symmetry.sets) for _ in members)
        self._numbers: dict[Hashable, int] = {}
        self._images = lru_cache(_MOST_TABLES)(self._table)

    def _table(self, images: tuple[Value, ...]) -> _Images:
        return _Images(dict(zip(self._members, images, strict=True)), self._numbers)

    def _number(self, value: Value, images: Iterable[Value]) -> int:
        return self._images(tuple(images))[value]

    def key(self, value: Value) -> Hashable:
        """The number of the least image of a value, among those that are tried."""
        marks = [_Mark(at, 0) for at in self._unmarked]
        return min(self._number(value, images) for images in self._renamings(value, marks, 1))

    def _renamings(self, value: Value, marks: list[_Mark], depth: int) -> Iterator[list[Value]]:
        """The images of the members, for each order that is tried."""

        def marking(at: int) -> list[_Mark]:
            return [*marks[:at], _Mark(marks[at].set, depth), *marks[at + 1 :]]

        places = range(len(marks))
        signatures = [(marks[at], self._number(value, marking(at))) for at in places]
        order = sorted(places, key=signatures.__getitem__)
        for _, tied in groupby(order, signatures.__getitem__):
            distinct: list[int] = []
            for at in tied:
                if not any(self._may_swap(value, at, other) for other in distinct):
                    distinct.append(at)
            if len(distinct) > 1:
                for at in distinct:
                    yield from self._renamings(value, marking(at), depth + 1)
                return
        yield [self._members[order.index(at)] for at in places]

    def _may_swap(self, value: Value, first: int, second: int) -> bool:
        swapped = list(self._members)
        swapped[first], swapped[second] = swapped[second], swapped[first]
        return self._number(value, swapped) == self._number(value, self._members)
