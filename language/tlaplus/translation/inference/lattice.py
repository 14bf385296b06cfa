"""Finds the shape of a value, joins shapes, and widens those of variables."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import cache, partial, reduce
from itertools import product
from typing import Any, NamedTuple

from ...core.values import Boolean, Value, pairs_of
from .shapes import (
    BOOLEANS,
    BY_NAME,
    MOST_ELEMENTS,
    NOTHING,
    Atoms,
    Extent,
    Integers,
    Kind,
    Mixed,
    Nodes,
    Partials,
    Records,
    Sequences,
    Sets,
    Shape,
    Tables,
    admits,
    bits,
    count,
    integers,
    is_sequence,
    kind_of,
    kinds_of,
    partials_of,
    sequences_of,
    sets_of,
    values_in,
    variants_of,
)

LARGEST = 2**31 - 1
"""The largest integer, as in TLC."""
_MOST_RECORDS = 48  # in a union; more of them are taken as one function with a changing domain
_LONGEST_TUPLE = 8  # whose items have shapes of their own
_ROOM = 48  # bits that a variable may spend on numbers that no hint shows
_UNSEEN_SIZE = 6  # the capacity of a collection that no hint shows

_cached_repr = cache(repr)


class ValueShapes:
    """Gives the least shape of a value, in a model with some symmetric sets."""

    def __init__(self, sorts: Sequence[Nodes]) -> None:
        self._known: dict[Value, Shape] = {node: sort for sort in sorts for node in sort.members}

    def of(self, value: Value) -> Shape:
        """The shape of a value."""
        shape = self._known.get(value)
        if shape is None:
            shape = self._known[value] = self._found(value)
        return shape

    def of_all(self, values: Iterable[Value]) -> Shape:
        """The shape of some values, whatever their order."""
        return join_all(sorted(set(map(self.of, values)), key=_cached_repr))

    def _found(self, value: Value) -> Shape:
        match value:
            case Boolean():
                return BOOLEANS
            case int():
                return integers(value, value)
            case frozenset():
                return sets_of(self.of_all(value), Extent.exactly(0, len(value)))
            case tuple() if len(value) <= _LONGEST_TUPLE:
                return Records(tuple(range(1, len(value) + 1)), tuple(map(self.of, value)))
            case dict() if all(
                type(key) is str and not isinstance(self.of(key), Nodes) for key in value
            ):
                keys = tuple(sorted(value))
                return Records(keys, tuple(self.of(value[key]) for key in keys))
            case tuple() | dict():
                key, result = map(self.of_all, zip(*pairs_of(value), strict=True))
                if count(key) == len(value):
                    return Tables(key, result)
                return partials_of(key, result, Extent.exactly(0, len(value)))
        return Atoms((value,))


class Signature(NamedTuple):
    """The arguments, the results and the size of the domain of some functions."""

    key: Shape
    value: Shape
    size: Extent


@cache
def signature_of(shape: Shape) -> Signature:
    """The signature of a shape of functions that is no union."""
    match shape:
        case Records(keys, values):
            key = ValueShapes(()).of_all(keys)
            return Signature(key, join_all(values), Extent.exactly(0, len(keys)))
        case Tables(key, value):
            return Signature(key, value, Extent.exactly(0, count(key)))
        case Sequences(value, size):
            sure = size.sure and (1, max(1, size.sure[1]))
            return Signature(Integers(size._replace(low=1, sure=sure)), value, size)
    assert isinstance(shape, Partials)
    return Signature(shape.key, shape.value, shape.size)


def join_all(shapes: Iterable[Shape]) -> Shape:
    """A shape that has the values of all."""
    return reduce(join, (NOTHING, *shapes))


@cache
def join(left: Shape, right: Shape) -> Shape:
    """A shape that has the values of both."""
    if left is right:
        return left
    families: dict[tuple[Any, ...], Shape] = {}
    for variant in (*variants_of(left), *variants_of(right)):
        family = family_of(variant)
        families[family] = _merged(families[family], variant) if family in families else variant
    variants = sorted(_disjoint(list(families.values())), key=family_of)
    return variants[0] if len(variants) == 1 else Mixed(tuple(variants))


@cache
def family_of(shape: Shape) -> tuple[Any, ...]:
    """A union has at most one variant of each family."""
    match shape:
        case Nodes(names) | Records(names):
            return kind_of(shape), tuple(map(BY_NAME.key, names))
    return (kind_of(shape),)


def _merged(left: Shape, right: Shape) -> Shape:
    match left, right:
        case _ if left is right:
            return left
        case Integers(ours), Integers(theirs):
            return Integers(ours.joined(theirs))
        case Atoms(members), Atoms(others):
            return Atoms(tuple(BY_NAME.sorted({*members, *others})))
        case Sets(element, size), Sets(other, other_size):
            return sets_of(join(element, other), size.joined(other_size))
        case Records(keys, values), Records(other_keys, other_values) if keys == other_keys:
            return Records(keys, tuple(map(join, values, other_values)))
    first = signature_of(left)
    second = signature_of(right)
    key = join(first.key, second.key)
    value = join(first.value, second.value)
    are_total = isinstance(left, Records | Tables) and isinstance(right, Records | Tables)
    if are_total and first.size.high == second.size.high == count(key):
        return Tables(key, value)
    if is_sequence(left) and is_sequence(right):
        return sequences_of(value, first.size.joined(second.size))
    return partials_of(key, value, first.size.joined(second.size))


def _disjoint(variants: list[Shape]) -> list[Shape]:
    """Merge the records that another variant may hold too, or that look like one collection."""
    records = [shape for shape in variants if isinstance(shape, Records)]
    uniform = [shape for shape in variants if isinstance(shape, Tables | Sequences | Partials)]
    merging = [record for shape in uniform for record in records if _absorbs(shape, record)]
    tuples = [record for record in records if is_sequence(record)]
    if len(records) > _MOST_RECORDS:
        merging = records
    elif len(tuples) > 1 and not merging:
        kinds = {kind for record in tuples for item in record.values for kind in kinds_of(item)}
        merging = tuples if len(kinds) == 1 else []
    if not merging:
        return variants
    parts: list[Shape] = [*uniform, *merging]
    return _disjoint([reduce(_merged, parts), *(shape for shape in variants if shape not in parts)])


def _absorbs(shape: Shape, record: Records) -> bool:
    if isinstance(shape, Sequences):
        return is_sequence(record)
    key = signature_of(shape).key
    if isinstance(shape, Tables) and count(key) != len(record.keys):
        return False
    return all(admits(key, name) for name in record.keys)


def may_overlap(left: Shape, right: Shape) -> bool:
    """False if two shapes, which are no unions, surely have no value in common."""
    if family_of(left) == family_of(right):
        return True
    if not kind_of(left) == kind_of(right) == Kind.FUNCTION:
        return False
    if isinstance(left, Records):
        return not isinstance(right, Records) and _absorbs(right, left)
    return isinstance(right, Records) and _absorbs(left, right)


@cache
def may_clash(left: Shape, right: Shape) -> bool:
    """False if every value of one shape can be compared with every value of the other."""
    if isinstance(left, Mixed) or isinstance(right, Mixed):
        return any(may_clash(*pair) for pair in product(variants_of(left), variants_of(right)))
    if Kind.MODEL_VALUE in (kind_of(left), kind_of(right)):
        letters = product(_type_letters(left), _type_letters(right))
        return any(first and second and first != second for first, second in letters)
    if kind_of(left) != kind_of(right):
        return True
    match left, right:
        case Sets(element), Sets(other):
            return may_clash(element, other)
        case Records(keys, values), Records(other_keys, others):
            if keys == other_keys:
                return any(map(may_clash, values, others))
            return len(keys) == len(other_keys) and is_sequence(left) != is_sequence(right)
    if kind_of(left) is not Kind.FUNCTION:
        return False
    ours = signature_of(left)
    theirs = signature_of(right)
    return may_clash(ours.key, theirs.key) or may_clash(ours.value, theirs.value)


def _type_letters(shape: Shape) -> set[str]:
    """The types of some model values. To them, any other kind of value is a further type."""
    if kind_of(shape) is Kind.MODEL_VALUE:
        return {value.type_letter for value in values_in(shape)}
    return {kind_of(shape).name}


_Change = Callable[[Extent], Extent]


def _with_extents(shape: Shape, of_number: _Change, of_size: _Change) -> Shape:
    @cache
    def inner(part: Shape) -> Shape:
        return _with_own_extents(part, inner, of_number, of_size)

    return inner(shape)


def _with_own_extents(
    shape: Shape, inner: Callable[[Shape], Shape], of_number: _Change, of_size: _Change
) -> Shape:
    match shape:
        case Integers(extent):
            return Integers(of_number(extent))
        case Sets(element, size):
            return sets_of(inner(element), of_size(size))
        case Records(keys, values):
            return Records(keys, tuple(map(inner, values)))
        case Tables(key, value):
            return Tables(key, inner(value))
        case Sequences(value, size):
            return sequences_of(inner(value), of_size(size))
        case Partials(key, value, size):
            return partials_of(inner(key), inner(value), of_size(size))
        case Mixed(variants):
            return join_all(map(inner, variants))
    return shape


@cache
def widened(shape: Shape, slack: int, is_roomy: bool = False, spare_bits: int = 0) -> Shape:
    """The shape for a variable: its sure bounds, and slack where values may exceed them.

    A range has a power of two of numbers, which may be just one more than are sure. If it
    `is_roomy`, it has at least half as many again and reaches further below zero, unless that
    makes the variable much larger. A number with slack gets `spare_bits` more.
    """
    doublings = slack + spare_bits

    def of_number(is_roomy: bool, extent: Extent) -> Extent:
        low, high = sure = extent.sure or extent[:2]
        if extent.has_slack or sure == extent[:2]:
            return extent._replace(low=low, high=high, sure=(low, high))
        # Slack is given once, perhaps before the action that counts the other way is translated.
        is_signed = is_roomy and low < -1
        if extent.low < low or is_signed:  # A number that is decremented usually ends at zero.
            least = 2 * low - 1 if is_roomy and low < 0 else min(low, 0)
            low = max(-LARGEST - 1, (least << doublings + 1) - (slack << spare_bits))
        if extent.high > high or slack or is_signed:
            spare = (sure[1] - sure[0] + 2) // 2 if is_roomy else 0
            high = min(LARGEST, low + (1 << (high - low + 1 + spare).bit_length() + doublings) - 1)
        return Extent(low, high, (low, high), has_slack=(low, high) != sure)

    def of_size(size: Extent) -> Extent:
        most = size.sure[1] if size.sure else min(size.high, _UNSEEN_SIZE)
        if size.has_slack or size.sure == size[:2]:
            return size._replace(high=most, sure=(0, most))
        most = (most + 1 + most // 3) << slack
        return Extent(0, most, (0, most), has_slack=True)

    tight = _with_extents(shape, partial(of_number, False), of_size)
    if not is_roomy:
        return tight
    roomy = _with_extents(shape, partial(of_number, True), of_size)
    return roomy if bits(roomy) <= bits(tight) + _ROOM else tight


@cache
def with_whole_sets(shape: Shape) -> Shape:
    """The shape in which a set has room for all its possible elements, unless they are too many."""
    whole = _with_own_extents(shape, with_whole_sets, lambda same: same, lambda same: same)
    if isinstance(whole, Sets) and count(whole.element) <= MOST_ELEMENTS:
        return sets_of(whole.element, Extent.exactly(0, count(whole.element)))
    return whole


@cache
def open_ends(shape: Shape) -> frozenset[str]:
    """The kinds of value in a shape that may grow, so that their bounds are guesses."""
    found: set[str] = set()

    def visit(part: Shape) -> Shape:
        found.update(open_ends(part))
        return part

    _with_own_extents(shape, visit, lambda same: same, lambda same: same)
    match shape:
        case Integers(extent) if extent.has_slack:
            found.add("numbers")
        case Sequences(_, size) if size.has_slack:
            found.add("sequences")
        case Sets(element, size) if size.high < count(element):
            found.add("sets")
        case Partials() if not shape.has_slots:
            found.add("functions")
    return frozenset(found)


def extrapolated(shape: Shape, factor: int, most_bits: int) -> Shape:
    """A shape in which all that exceeds the sure bounds does so `factor` times as far.

    Collections grow less if a value would have more than `most_bits`: each copy moves all of them.
    """

    def stretched(times: int, extent: Extent) -> Extent:
        low, high = extent.sure or (min(0, extent.high), max(0, extent.low))
        least = min(extent.low, low - times * (low - extent.low))
        most = max(extent.high, high + times * (extent.high - high))
        return extent._replace(low=max(least, -LARGEST - 1), high=min(most, LARGEST))

    for_sizes = factor
    while True:
        wider = _with_extents(shape, partial(stretched, factor), partial(stretched, for_sizes))
        if for_sizes <= 1 or bits(wider) <= most_bits:
            return wider
        for_sizes //= 2
