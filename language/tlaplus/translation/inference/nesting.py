"""Limits the depth of recursive values.

An action that puts a tree into a tree, or a request into its reply, would otherwise add a level to
a shape each time that it is translated.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from functools import cache, reduce
from operator import or_

from ...core.values import Value
from .lattice import join_all
from .shapes import (
    NOTHING,
    Mixed,
    Partials,
    Records,
    Sequences,
    Sets,
    Shape,
    Tables,
    partials_of,
    sequences_of,
    sets_of,
)

_NESTED_ITEMS = 4  # Tuples within tuples are common, whereas a field seldom has its own name in it.


class NestingLimit:
    """A field may occur within itself as often as in some shapes, and `extra` times more."""

    def __init__(self, seen: Iterable[Shape], extra: int) -> None:
        self._seen = _deepest(map(_depths, set(seen)))
        self._extra = extra
        self._cut_once = cache(self._cut)

    def _most(self, key: Value) -> int:
        return max(1 if type(key) is str else _NESTED_ITEMS, self._seen[key]) + self._extra

    def pruned(self, shape: Shape, path: tuple[Value, ...] = ()) -> Shape:
        """A shape without the values that are too deep. It lies within the fields of a path."""
        depths = _depths(shape)
        if all(depths[key] + path.count(key) <= self._most(key) for key in depths):
            return shape
        return self._cut_once(shape, path)

    def _cut(self, shape: Shape, path: tuple[Value, ...]) -> Shape:
        match shape:
            case Records(keys, values) if all(path.count(key) < self._most(key) for key in keys):
                pairs = zip(keys, values, strict=True)
                fields = tuple(self.pruned(value, (*path, key)) for key, value in pairs)
                return NOTHING if NOTHING in fields else Records(keys, fields)
            case Sets(element, size):
                return sets_of(self.pruned(element, path), size)
            case Sequences(value, size):
                return sequences_of(self.pruned(value, path), size)
            case Tables(key, value) if self.pruned(value, path) is not NOTHING:
                return Tables(key, self.pruned(value, path))
            case Partials(key, value, size):
                return partials_of(self.pruned(key, path), self.pruned(value, path), size)
            case Mixed(variants):
                return join_all(self.pruned(variant, path) for variant in variants)
        return NOTHING


@cache
def _depths(shape: Shape) -> Counter[Value]:
    """The most times that each field occurs on one path into a value."""
    match shape:
        case Records(keys, values):
            pairs = zip(keys, values, strict=True)
            return _deepest(_depths(value) + Counter([key]) for key, value in pairs)
        case Sets(value) | Sequences(value) | Tables(_, value):
            return _depths(value)
        case Partials(key, value):
            return _depths(key) | _depths(value)
        case Mixed(variants):
            return _deepest(map(_depths, variants))
    return Counter()


def _deepest(depths: Iterable[Counter[Value]]) -> Counter[Value]:
    return reduce(or_, depths, Counter())
