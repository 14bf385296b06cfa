"""Gives the same key to all values that a group of permutations maps to each other."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping, Sequence
from functools import lru_cache

from .core.values import Function, ModelValue, Value

_CONTAINERS = frozenset({frozenset, tuple, Function})
_REMEMBERED = 1 << 14


class _Images(dict[Value, int]):
    """The number of each value's image under one permutation. The image itself is never built."""

    def __init__(
        self, permutation: Mapping[ModelValue, ModelValue], numbers: dict[Hashable, int]
    ) -> None:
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


def moved_sets(group: Iterable[Mapping[ModelValue, ModelValue]]) -> frozenset[frozenset[Value]]:
    """The sets within which a group permutes values."""
    images: dict[Value, set[Value]] = {}
    for value, image in {pair for renaming in group for pair in renaming.items()}:
        images.setdefault(value, {value}).add(image)
    return frozenset(frozenset(members) for members in images.values() if len(members) > 1)


class Orbits:
    """The orbits of a group, which is given without its identity."""

    def __init__(self, group: Sequence[Mapping[ModelValue, ModelValue]]) -> None:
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
