"""The types of the IR: finite once the sizes of the sorts are known.

Types are compared by structure. A record, an enumeration and a sort are nominal: the name is part
of the structure, and within one spec a name has one definition (the verifier checks that).
Tuples and strings are the exceptions: all records named "tuple" convert part by part, and all
enumerations named "str" member by member. `spelled` is the Python type that the author wrote, if it
is not the language's own. Only the front end reads it.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import lru_cache, wraps
from math import comb, prod
from typing import TypeGuard, TypeVar

from ..base.kinds import NodeSort as NodeSort

INT_MIN = -(2**31)
INT_MAX = 2**31 - 1


@dataclass(frozen=True)
class BoolType:
    """True or False; False comes first in the canonical order."""


@dataclass(frozen=True)
class IntType:
    """An integer between `low` and `high`, both included."""

    low: int
    high: int


@dataclass(frozen=True)
class EnumType:
    """An enumeration; the canonical order is the order of definition."""

    name: str
    members: tuple[str, ...]


@dataclass(frozen=True)
class NodeType:
    """A node of a sort."""

    sort: NodeSort


@dataclass(frozen=True)
class OptionType:
    """None, or a value of `inner` (never itself an option). None comes first."""

    inner: Type


@dataclass(frozen=True)
class RecordType:
    """A named tuple of fields; ordered lexicographically by field."""

    name: str
    fields: tuple[tuple[str, Type], ...]
    spelled: str = dataclasses.field(default="", compare=False, repr=False)

    def field(self, name: str) -> Type | None:
        """The type of a field, None where the record has no such field."""
        return next((kind for field, kind in self.fields if field == name), None)


@dataclass(frozen=True)
class DictType(RecordType):
    """A partial map. Its one field is the encoding, so engines treat it as a record (`dicts.py`).

    `family` is "dict", "OrderedDict", "defaultdict" or "Counter", and empty in a hint. The last
    two give the plain value `default` for an absent key. Engines do not read these.
    """

    key: Type = BoolType()
    value: Type = BoolType()
    capacity: int | None = None
    family: str = "dict"
    default: object = dataclasses.field(default=None, hash=False)


@dataclass(frozen=True)
class UnionType:
    """One of at least two records, sorted by name: that order is the canonical one."""

    variants: tuple[RecordType, ...]

    def tag(self, name: str) -> int | None:
        """The position of the variant of that name, None where the union has no such variant."""
        return next((i for i, variant in enumerate(self.variants) if variant.name == name), None)


@dataclass(frozen=True)
class SetType:
    """A finite set. With `capacity`, at most that many elements (a bound like any other)."""

    element: Type
    capacity: int | None = None
    spelled: str = dataclasses.field(default="", compare=False, repr=False)


@dataclass(frozen=True)
class MapType:
    """A total map: every key of the finite type `key` has a value."""

    key: Type
    value: Type


@dataclass(frozen=True)
class SeqType:
    """A sequence of at most `capacity` elements."""

    element: Type
    capacity: int
    spelled: str = dataclasses.field(default="", compare=False, repr=False)
    slides: bool = dataclasses.field(default=False, compare=False, repr=False)  # it has `maxlen`


@dataclass(frozen=True)
class BagType:
    """A multiset: at most `copies` of an element and, with `capacity`, that many distinct ones."""

    element: Type
    copies: int
    capacity: int | None = None


Type = (
    BoolType
    | IntType
    | EnumType
    | NodeType
    | OptionType
    | RecordType
    | UnionType
    | SetType
    | MapType
    | SeqType
    | BagType
)
Collection = SetType | SeqType | BagType

BOOL = BoolType()
ANY_INT = IntType(INT_MIN, INT_MAX)
INT = IntType(-(2**63 - 1), 2**63 - 1)
"""A stored `int` without bounds. Without -2**63, negation is total and None fits the same word."""

STRUCTURAL = ("tuple", "str", "dict", "boxed_dict", "sparse_dict", "ordered_dict")
"""The names that stand for many records or enumerations."""

COUNTLESS = 2**4096
"""The largest `cardinality`."""


T = TypeVar("T", bound=Type)
R = TypeVar("R")


def per_object(function: Callable[[T], R]) -> Callable[[T], R]:
    """Cache a function by the identity of a type: equal types may differ, and hashing is dear."""
    known: dict[int, tuple[T, R]] = {}

    @wraps(function)
    def cached(kind: T) -> R:
        found = known.get(id(kind))
        if found is None:
            if len(known) > 4096:
                known.clear()
            found = known[id(kind)] = kind, function(kind)
        return found[1]

    return cached


def tuple_of(kinds: Iterable[Type]) -> RecordType:
    """The type of a tuple of fixed length."""
    return RecordType("tuple", tuple((f"_{at}", kind) for at, kind in enumerate(kinds)))


def is_tuple(kind: object) -> bool:
    """True for the type of a tuple of fixed length."""
    return isinstance(kind, RecordType) and kind.name == "tuple"


def paired(one: RecordType, other: RecordType) -> list[tuple[Type, Type]]:
    """The types of the items of two tuples of one length; empty for any other records."""
    if one.name == other.name == "tuple" and len(one.fields) == len(other.fields):
        return [(a, b) for (_, a), (_, b) in zip(one.fields, other.fields, strict=True)]
    return []


def has_live_items(kind: object) -> bool:
    """True for a tuple with an item that is declared as a list, deque or set."""
    items = kind.fields if isinstance(kind, RecordType) and kind.name == "tuple" else ()
    return any(getattr(item, "spelled", "") in ("list", "deque", "set") for _, item in items)


def is_mutable(kind: object) -> bool:
    """True for a record whose fields can be assigned, or a union with one."""
    if isinstance(kind, UnionType):
        return any(map(is_mutable, kind.variants))
    return isinstance(kind, RecordType) and kind.spelled in ("mutable", "TypedDict")


def strings(values: Iterable[str]) -> EnumType:
    """The type of some strings. Their canonical order is Python's."""
    return EnumType("str", tuple(sorted(set(values))))


def is_string(kind: object) -> bool:
    """True for a type of strings."""
    return isinstance(kind, EnumType) and kind.name == "str"


@lru_cache(maxsize=4096)
def cardinality(kind: Type) -> int:
    """The number of values of a type, or COUNTLESS if there are more."""
    return min(COUNTLESS, _count(kind))


def _power(base: int, exponent: int) -> int:
    """A power, or a smaller one that is still far beyond COUNTLESS."""
    enough = 2 + COUNTLESS.bit_length() // max(1, base.bit_length() - 1)
    return int(base ** min(exponent, enough))


def _count(kind: Type) -> int:
    match kind:
        case BoolType():
            return 2
        case IntType(low, high):
            return high - low + 1
        case EnumType(_, members):
            return len(members)
        case NodeType(sort):
            return sort.size
        case OptionType(inner):
            return 1 + cardinality(inner)
        case RecordType(_, fields):
            return prod(cardinality(field) for _, field in fields)
        case UnionType(variants):
            return sum(cardinality(variant) for variant in variants)
        case SetType(element, capacity):
            return _bags(cardinality(element), 1, capacity)
        case MapType(key, value):
            return _power(cardinality(value), cardinality(key))
        case SeqType(element, capacity):
            return _sequences(cardinality(element), capacity)
        case BagType(element, copies, capacity):
            return _bags(cardinality(element), copies, capacity)


def _sequences(elements: int, capacity: int) -> int:
    if elements == 1:
        return capacity + 1
    return (_power(elements, capacity + 1) - 1) // (elements - 1)


def _bags(elements: int, copies: int, capacity: int | None) -> int:
    if capacity is None or capacity >= elements:
        return _power(copies + 1, elements)
    total = 0
    for size in range(capacity + 1):
        total += comb(elements, size) * copies**size
        if total >= COUNTLESS:
            break
    return total


def is_subtype(source: Type, target: Type) -> bool:
    """True if every value of `source` is a value of `target`, so that COERCE cannot trap."""
    match source, target:
        case IntType(), IntType():
            return target.low <= source.low and source.high <= target.high
        case OptionType(inner), OptionType(other):
            return is_subtype(inner, other)
        case _, OptionType(inner):
            return is_subtype(source, inner)
        case RecordType(), RecordType() if pairs := paired(source, target):
            return all(is_subtype(*pair) for pair in pairs)
        case EnumType("str"), EnumType("str"):
            return set(source.members) <= set(target.members)
        case DictType(), DictType():
            roomy = source.key == target.key and _roomy(source.capacity, target.capacity)
            return source.capacity == 0 or (roomy and is_subtype(source.value, target.value))
        case MapType(), MapType() | DictType(capacity=None):
            return source.key == target.key and is_subtype(source.value, target.value)
        case RecordType(), UnionType():
            return source in target.variants
        case UnionType(), UnionType():
            return set(source.variants) <= set(target.variants)
        case SetType(), SetType():
            roomy = _roomy(source.capacity, target.capacity)
            return roomy and is_subtype(source.element, target.element)
        case SeqType(), SeqType():
            return is_subtype(source.element, target.element) and source.capacity <= target.capacity
        case BagType(), BagType():
            roomy = source.copies <= target.copies and _roomy(source.capacity, target.capacity)
            return roomy and is_subtype(source.element, target.element)
    return source == target


def _roomy(source: int | None, target: int | None) -> bool:
    return target is None or (source is not None and source <= target)


def class_name(kind: Type) -> str:
    """The name of a record type without its level."""
    name = kind.name if isinstance(kind, RecordType) else ""
    stem, _, level = name.rpartition("__")
    return stem if stem and level.isdigit() else name


def is_node_map(kind: Type) -> TypeGuard[MapType]:
    """True for a map whose keys are nodes."""
    return isinstance(kind, MapType) and isinstance(kind.key, NodeType)
