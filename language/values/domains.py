"""All values of a type, in canonical order (`values.order_key`)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence, Sized
from itertools import product

from ..ir import types
from ..ir.capacity import exceeds
from .core import FrozenBag, FrozenMap, Value
from .tuples import field_value
from .universe import Universe

LISTED = 4096
"""Values of a field that are listed before those of the record begin."""


def values_of(kind: types.Type, universe: Universe) -> Iterator[Value]:
    """The values of a type, one by one, smallest first.

    Lazy where the type is large: a set type of n elements has 2**n values. Element types are
    enumerated up front.
    """
    match kind:
        case types.BoolType():
            return iter((False, True))
        case types.IntType(low, high):
            return iter(range(low, high + 1))
        case types.EnumType(name, members):
            return iter([universe.member(name, member) for member in members])
        case types.NodeType(sort):
            return iter(universe.nodes[sort.name])
        case types.OptionType(inner):
            return _options(inner, universe)
        case types.RecordType(name, fields):
            rows = _rows([field for _, field in fields], universe)
            return (universe.maker(name)(*values) for values in rows)
        case types.UnionType(variants):
            return (value for variant in variants for value in values_of(variant, universe))
        case types.SetType(element, capacity):
            return (frozenset(bag) for bag in _bags(element, 1, capacity, universe))
        case types.MapType(key, value):
            return _maps(key, value, universe)
        case types.SeqType(element, capacity):
            return _sequences(element, capacity, universe)
        case types.BagType(element, copies, capacity):
            return _bags(element, copies, capacity, universe)


def _rows(kinds: Sequence[types.Type], universe: Universe) -> Iterator[tuple[Value, ...]]:
    """`product`, without a list of the values of a large type."""
    if all(types.cardinality(kind) <= LISTED for kind in kinds):
        return product(*(values_of(kind, universe) for kind in kinds))
    firsts = values_of(kinds[0], universe)
    return ((first, *others) for first in firsts for others in _rows(kinds[1:], universe))


def is_value(value: object, kind: types.Type, universe: Universe) -> bool:
    """Test membership in a type without enumerating `values_of`."""
    match kind:
        case types.BoolType():
            return isinstance(value, bool)
        case types.IntType(low, high):
            return type(value) is int and low <= value <= high
        case types.EnumType("str", members):
            return isinstance(value, str) and value in members
        case types.EnumType(name, members):
            return any(value is universe.member(name, member) for member in members)
        case types.NodeType(sort):
            return value in universe.nodes[sort.name]
        case types.OptionType(inner):
            return value is None or is_value(value, inner, universe)
        case types.DictType():
            return _is_collection(value, kind, universe)
        case types.RecordType("tuple", fields) if isinstance(value, tuple) and len(value) != len(
            fields
        ):
            return False
        case types.RecordType(name, fields):
            return type(value) is universe.records[name] and all(
                is_value(field_value(value, field), inner, universe) for field, inner in fields
            )
        case types.UnionType(variants):
            return any(is_value(value, variant, universe) for variant in variants)
    return _is_collection(value, kind, universe)


def _is_collection(value: object, kind: types.Type, universe: Universe) -> bool:
    def all_are(items: Iterable[object], element: types.Type) -> bool:
        return all(is_value(item, element, universe) for item in items)

    match kind, value:
        case types.SetType(element, capacity), frozenset():
            return _at_most(value, capacity) and all_are(value, element)
        case types.DictType(key=key, value=inner, capacity=most), FrozenMap():
            return _at_most(value, most) and all_are(value, key) and all_are(value.values(), inner)
        case types.MapType(key, inner), FrozenMap():
            total = type(value) is FrozenMap and len(value) == types.cardinality(key)
            return total and all_are(value, key) and all_are(value.values(), inner)
        case types.SeqType(element, capacity), tuple():
            return _at_most(value, capacity) and all_are(value, element)
        case types.BagType(element, copies, capacity), FrozenBag():
            counts = Counter(value)
            within = _at_most(counts, capacity) and max(counts.values(), default=0) <= copies
            return within and all_are(counts, element)
    return False


def _at_most(items: Sized, capacity: int | None) -> bool:
    return not exceeds(len(items), capacity)


def _options(inner: types.Type, universe: Universe) -> Iterator[Value]:
    yield None
    yield from values_of(inner, universe)


def _maps(key: types.Type, value: types.Type, universe: Universe) -> Iterator[Value]:
    keys = list(values_of(key, universe))
    for values in _rows([value] * len(keys), universe):
        yield FrozenMap(zip(keys, values, strict=True))


def _sequences(element: types.Type, capacity: int, universe: Universe) -> Iterator[Value]:
    yield ()  # the first value is available even if the elements are too many to list
    elements = list(values_of(element, universe))
    for length in range(1, capacity + 1):
        yield from product(elements, repeat=length)


def _bags(
    element: types.Type, copies: int, capacity: int | None, universe: Universe
) -> Iterator[FrozenBag[Value]]:
    yield FrozenBag()
    elements = list(values_of(element, universe))
    limit = len(elements) if capacity is None else capacity
    yield from (FrozenBag(one) for one in _counts(elements, len(elements), copies, limit) if one)


def _counts(
    elements: list[Value], below: int, copies: int, limit: int
) -> Iterator[tuple[tuple[Value, int], ...]]:
    """Bags of at most `limit` of the first `below` elements, by their largest element first."""
    yield ()
    if limit == 0:
        return
    for position in range(below):
        for count in range(1, copies + 1):
            for smaller in _counts(elements, position, copies, limit - 1):
                yield (*smaller, (elements[position], count))
