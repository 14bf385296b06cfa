"""Values that are computed only as far as they are used, and the enumeration of sets.

A lazy value may be an argument or a result of an operator. It is never part of another value.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import chain, islice, product
from random import Random

from ...core.order import ValueOrder
from ...core.values import Function, ModelValue, Value, is_untyped
from .comparing import SCALARS, all_incomparable, check_elements, check_neighbours
from .failures import Failure, TooLarge, expected

MAX_BUILT = 1_000_000
"""The most elements of a set that is built as a value. This is TLC's default too."""
MAX_ENUMERATED = 20_000_000
"""The most elements that a bound variable ranges over."""
_MAX_TRIED = 10_000
_MAX_REMEMBERED = 50_000

Elements = Callable[[Value], Iterable[Value]]
"""A function that enumerates a set."""


class Lazy:
    """A set or a function."""

    def whole(self) -> Value:
        """The value in its ordinary representation."""
        raise NotImplementedError


class LazySet(Lazy):
    """A set that is known by its construction from `parts`."""

    description = "this set"

    def __init__(self, *parts: Value) -> None:
        self.parts = [checked_set(part) for part in parts]
        self.known_members: set[Value] = set()
        self.known_size: float | None = None
        self.listed: tuple[Value, ...] | None = None
        self._whole: frozenset[Value] | None = None

    def __repr__(self) -> str:
        return self.description

    def has(self, value: Value) -> bool:
        """True if a value is an element."""
        raise NotImplementedError

    def size(self) -> float:
        """The number of elements. It is infinite if they cannot be enumerated."""
        return math.inf

    def elements(self, of: Elements) -> Iterable[Value]:
        """The elements, in order if `of` is. There must be some, and finitely many."""
        raise NotImplementedError

    def drawn(self, chance: Random, of: Elements) -> Value:
        """An element, each with the same probability. There must be some, and finitely many."""
        return chance.choice(tuple(of(self)))

    def is_finite(self) -> bool:
        """`IsFiniteSet`."""
        return self.size() < math.inf or all(map(is_finite, self.parts))

    def exceeds(self, limit: int) -> bool:
        """True if there are more elements than a limit."""
        return size_of(self) > limit

    def effort(self) -> float:
        """The number of candidates that `elements` goes through."""
        return size_of(self)

    def whole(self) -> frozenset[Value]:
        """The set of all elements."""
        if self._whole is None:
            self._whole = self.collected()
        return self._whole

    def collected(self) -> frozenset[Value]:
        """Compute the result of `whole`."""
        return frozenset(self.elements(whole) if checked_size(self, MAX_BUILT) else ())

    def foreign(self, value: Value) -> bool:
        """The result of `has` for a value of another kind than the elements."""
        if is_untyped(value):
            return False
        raise Failure("cannot compare {} with the elements of {}", value, self)


def whole(value: Value) -> Value:
    """A value that is not lazy."""
    return value.whole() if isinstance(value, Lazy) else value


def drawn(values: Value, chance: Random, of: Elements) -> Value:
    """A random element of a finite set that is not empty."""
    if isinstance(values, LazySet):
        return values.drawn(chance, of)
    return chance.choice(tuple(of(values)))


def checked_set(value: Value) -> Value:
    """A value that must be a set."""
    if type(value) is frozenset or isinstance(value, LazySet):
        return value
    raise expected("a set", value)


def size_of(values: Value) -> float:
    """The number of elements of a set."""
    if type(values) is frozenset:
        return len(values)
    size: float | None = checked_set(values).known_size
    if size is None:
        size = values.known_size = values.size()
    return size


def checked_size(values: Value, limit: int) -> int:
    """The number of elements of a set, which must not exceed a limit."""
    is_large = isinstance(values, LazySet) and values.effort() < math.inf and values.exceeds(limit)
    size = limit + 1 if is_large else size_of(values)
    if size == math.inf:
        raise Failure("cannot enumerate {}, since that needs infinitely many values", values)
    if size > limit:
        name = values.description if isinstance(values, LazySet) else "this set"
        raise TooLarge(f"cannot enumerate {name}: it has more than {limit:,} elements")
    return int(size)


def is_finite(values: Value) -> bool:
    """`IsFiniteSet(values)`."""
    return type(values) is frozenset or bool(checked_set(values).is_finite())


def member(value: Value, values: Value) -> bool:
    r"""`value \in values`."""
    if type(values) is frozenset:
        if value in values:
            return True
        kind = type(value)
        if kind is ModelValue:
            if not value.type_letter:
                return False
        elif kind in SCALARS and kind is type(next(iter(values), value)):
            return False
        if all_incomparable((value,), values):
            raise Failure("cannot compare {} with the elements of {}", value, values)
        return False
    if not isinstance(values, LazySet):
        raise expected("a set", values)
    known = values.known_members
    if value in known:
        return True
    if not values.has(value):
        return False
    if len(known) > _MAX_REMEMBERED:
        known.clear()
    known.add(value)
    return True


def all_members(items: Iterable[Value], values: Value) -> bool:
    """True if all items are in a set. The outcome does not depend on their order."""
    failures = []
    for item in items:
        try:
            if not member(item, values):
                return False
        except Failure as failure:
            failures.append(failure)
    if failures:
        raise min(failures, key=lambda failure: failure.message(ValueOrder(())))
    return True


def includes(values: Value, part: frozenset[Value]) -> bool:
    """True if a set has all elements of another, which is not lazy."""
    if type(values) is not frozenset:
        return all_members(part - checked_set(values).known_members, values)
    if part <= values:
        return True
    check_elements(part, values)
    return False


class Enumerator:
    """Enumerates sets in the order of values, so that no result depends on hashes."""

    def __init__(self, order: ValueOrder) -> None:
        self.listed: dict[Value, tuple[Value, ...]] = {}
        self.check_sets = lru_cache(_MAX_REMEMBERED)(self._check_sets)
        self._order = order
        self._weight = 0

    def ordered(self, values: Value) -> Iterable[Value]:
        """The elements of a set, the least first."""
        if type(values) is not frozenset:
            return self._of_lazy(checked_set(values))
        listed = self.listed.get(values)
        if listed is None:
            self._weight += len(values)
            if self._weight > 10 * _MAX_REMEMBERED:
                self._weight = 0
                self.listed.clear()
            listed = tuple(self._order.sorted(values))
            check_neighbours(listed)
            self.listed[values] = listed
        return listed

    def _check_sets(self, value: Value) -> None:
        """Sort each set in a value. TLC does so with a state, and fails where it cannot."""
        if type(value) in SCALARS:
            return
        parts = chain(value, value.values()) if type(value) is Function else value
        for part in self.ordered(value) if type(value) is frozenset else parts:
            self.check_sets(part)

    def _of_lazy(self, values: LazySet) -> Iterable[Value]:
        if values.listed is None:
            effort = values.effort()
            if effort == math.inf:
                checked_size(values, MAX_ENUMERATED)
            elements = values.elements(self.ordered) if effort else ()
            if effort > MAX_ENUMERATED:
                return _beginning(elements, values.description)
            if effort > _MAX_REMEMBERED or type(elements) is range:
                return elements
            values.listed = tuple(elements)
        return values.listed


def rows(*columns: Iterable[Value]) -> Iterable[tuple[Value, ...]]:
    """The combinations of values for several bound variables."""
    listed = list(map(tuple, columns))
    if math.prod(map(len, listed)) > MAX_ENUMERATED:
        return _beginning(product(*listed), "the product of these sets")
    return product(*listed)


def _beginning(elements: Iterable[Value], description: str) -> Iterator[Value]:
    """The first elements of a set that is too large. They may already decide a search in it."""
    yield from islice(elements, _MAX_TRIED)
    raise TooLarge(f"cannot enumerate {description}: it has more than {MAX_ENUMERATED:,} elements")


def buildable(elements: Iterable[Value]) -> tuple[Value, ...]:
    """The elements of a set or a domain that is about to be built."""
    listed = tuple(islice(elements, MAX_BUILT + 1))
    if len(listed) > MAX_BUILT:
        raise TooLarge(f"cannot build a value of more than {MAX_BUILT:,} elements")
    return listed
