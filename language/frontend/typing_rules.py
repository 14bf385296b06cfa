"""Relations between types (conversion, least common type), and their names in messages."""

from __future__ import annotations

from itertools import combinations

from ..ir.types import (
    ANY_INT,
    INT,
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    cardinality,
    paired,
    strings,
    tuple_of,
)
from ..records import confusable


def fits(source: Type, target: Type) -> bool:
    """True if COERCE can convert between the types. Integer ranges are checked at run time."""
    if source is target:
        return True
    match source, target:
        case IntType(), IntType():
            return True
        case OptionType(a), OptionType(b):
            return fits(a, b)
        case _, OptionType(b):
            return fits(source, b)
        case RecordType(), RecordType() if pairs := paired(source, target):
            return all(fits(*pair) for pair in pairs)
        case EnumType("str"), EnumType("str"):
            return True
        case RecordType(), UnionType(variants):
            return source in variants
        case UnionType(a), UnionType(b):
            return set(a) <= set(b)
        case (SetType(a), SetType(b)) | (SeqType(a), SeqType(b)) | (BagType(a), BagType(b)):
            return fits(a, b)
        case MapType(k, a), MapType(j, b):
            return k == j and fits(a, b)
    return source == target


def join(a: Type, b: Type) -> Type | None:
    """The least type that holds the values of both, None where there is none."""
    if a is b or a == b:
        return a
    match a, b:
        case IntType(l1, h1), IntType(l2, h2):
            return IntType(min(l1, l2), max(h1, h2))
        case OptionType(x), OptionType(y):
            return _option(join(x, y))
        case OptionType(x), _:
            return _option(join(x, b))
        case _, OptionType(y):
            return _option(join(a, y))
        case EnumType("str"), EnumType("str"):
            return strings((*a.members, *b.members))
        case RecordType(), RecordType() if pairs := paired(a, b):
            items = [item for pair in pairs if (item := join(*pair)) is not None]
            return tuple_of(items) if len(items) == len(pairs) else None
        case (RecordType("tuple"), _) | (_, RecordType("tuple")):
            return None
        case ((RecordType() | UnionType()), (RecordType() | UnionType())):
            return _union(a, b)
        case SetType(x, m), SetType(y, n):
            inner = join(x, y)
            capacity = None if m is None or n is None else max(m, n)
            return None if inner is None else SetType(inner, capacity)
        case SeqType(x, m), SeqType(y, n):
            inner = join(x, y)
            return None if inner is None else SeqType(inner, max(m, n))
        case MapType(k, x), MapType(j, y) if k == j:
            inner = join(x, y)
            return None if inner is None else MapType(k, inner)
    return None


def _option(inner: Type | None) -> Type | None:
    return None if inner is None else OptionType(inner)


def _union(a: Type, b: Type) -> Type | None:
    variants = {}
    for kind in (a, b):
        for variant in kind.variants if isinstance(kind, UnionType) else (kind,):
            assert isinstance(variant, RecordType)
            variants[variant.name] = variant
    if any(confusable(*pair) for pair in combinations(variants.values(), 2)):
        return None
    return UnionType(tuple(variants[name] for name in sorted(variants)))


def most_elements(kind: Type) -> int:
    """The most elements a collection can have (a bag: with multiplicity)."""
    match kind:
        case SetType(element, capacity):
            size = cardinality(element)
            return size if capacity is None else min(size, capacity)
        case SeqType(_, capacity):
            return capacity
        case BagType(element, copies, capacity):
            size = cardinality(element)
            return copies * (size if capacity is None else min(size, capacity))
    raise TypeError(f"not a collection: {kind}")


def describe(kind: Type) -> str:
    """A type as its author would write it."""
    match kind:
        case BoolType():
            return "bool"
        case IntType(low, high):
            return "int" if kind in (ANY_INT, INT) else f"int {low}..{high}"
        case EnumType(name, _):
            return name
        case NodeType(sort):
            return f"node of {sort.name}"
        case OptionType(inner):
            return f"{describe(inner)} | None"
        case RecordType("tuple", fields):
            return f"tuple[{', '.join(describe(item) for _, item in fields) or '()'}]"
        case RecordType(name, _):
            return name
        case UnionType(variants):
            return " | ".join(variant.name for variant in variants)
        case SetType(element, _):
            return f"Set[{describe(element)}]"
        case SeqType(element, _):
            return f"Seq[{describe(element)}]"
        case BagType(element, _, _):
            return f"Bag[{describe(element)}]"
        case MapType(key, value):
            return f"Map[{describe(key)}, {describe(value)}]"
