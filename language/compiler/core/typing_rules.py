"""Relations between types (conversion, least common type), and their names in messages."""

from __future__ import annotations

import ast
from collections import deque
from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from dataclasses import replace
from itertools import combinations
from types import BuiltinFunctionType, FunctionType

from ...base.origin import LANGUAGE_PACKAGE
from ...declare.plain_classes import admit_as_record
from ...declare.records import confusable
from ...ir.capacity import MOST, Capacity, capacity_of, is_wide, parts
from ...ir.dicts import dict_of, has_slots, most_keys
from ...ir.nodes import Const, Expr
from ...ir.types import (
    BOOL,
    INT_MAX,
    BagType,
    BoolType,
    DictType,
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
    is_tuple,
    paired,
    per_object,
    strings,
    tuple_of,
)
from ...ir.unions import INFINITY, NUMBERS, content, family, is_mixed, is_tagged, variant_for
from ...ir.walk import inner_types
from ...values.tuples import has_fields

_ZERO = IntType(0, 0)

# The types of `[]` and `set()`. See `empty_collections.py`.
BLANK_LIST = SeqType(_ZERO, 0, "list")
BLANK_SET = SetType(_ZERO, 0, "set")


COUNTER_OPERATORS = ast.Add, ast.Sub, ast.BitAnd, ast.BitOr


def is_blank(kind: Type | None) -> bool:
    """True for the type of an empty list or set of unknown elements."""
    return isinstance(kind, SeqType | SetType) and kind.capacity == 0 and kind.element == _ZERO


@per_object
def has_blank(kind: Type) -> bool:
    """True if a type is blank, or has a blank part."""
    if isinstance(kind, IntType | UnionType) or (type(kind) is RecordType and kind.name != "tuple"):
        return False
    if isinstance(kind, DictType):
        return kind.capacity == 0 or has_blank(kind.value)
    return is_blank(kind) or any(map(has_blank, inner_types(kind)))


def fits(source: Type, target: Type) -> bool:
    """True if COERCE can convert between the types. Integer ranges are checked at run time."""
    if source is target:
        return True
    match source, target:
        case IntType(), IntType():
            return True
        case _, OptionType(b):
            return fits(without_none(source), b)
        case MapType(k, a), DictType():
            return fits(dict_of(k, a), target)
        case DictType(), DictType():
            inside = fits(source.key, target.key) and fits(source.value, target.value)
            return _related(source, target) and (source.capacity == 0 or inside)
        case RecordType(), RecordType() if pairs := paired(source, target):
            return all(fits(*pair) for pair in pairs)
        case EnumType("str"), EnumType("str"):
            return True
        case RecordType("tuple", fields), SeqType(element) if is_tagged(target):
            return all(fits(item, element) for _, item in fields)
        case RecordType(), UnionType(variants) if not family(source):
            return source in variants
        case UnionType(a), UnionType(b):
            return all(one in b or (family(content(one)) and is_mixed(target)) for one in a)
        case (SetType(a), SetType(b)) | (SeqType(a), SeqType(b)) | (BagType(a), BagType(b)):
            return is_blank(source) or fits(a, b)
        case MapType(k, a), MapType(j, b):
            return k == j and fits(a, b)
    if family(target) and (box := variant_for(source, target)):
        return fits(content(box), target)
    return source == target or bool(variant_for(source, target) or variant_for(target, source))


def join(a: Type, b: Type) -> Type | None:
    """The least type that holds the values of both, None where there is none."""
    if a is b or a == b:
        return a
    match a, b:
        case IntType(l1, h1), IntType(l2, h2):
            return IntType(min(l1, l2), max(h1, h2))
        case (OptionType(), _) | (_, OptionType()):
            inner = join(without_none(a), without_none(b))
            return None if inner is None else OptionType(inner)
        case EnumType("str"), EnumType("str"):
            return strings((*a.members, *b.members))
        case (DictType(), _) | (_, DictType()):
            return _dicts(a, b)
        case RecordType(), RecordType() if pairs := paired(a, b):
            items = [item for pair in pairs if (item := join(*pair)) is not None]
            return tuple_of(items) if len(items) == len(pairs) else None
        case (RecordType("tuple", fields), SeqType() as whole) | (
            SeqType() as whole,
            RecordType("tuple", fields),
        ) if is_tagged(whole) and whole.spelled in ("tuple", ""):
            roomy = replace(whole, capacity=max(whole.capacity, len(fields)))
            held = all(join(item, whole.element) == whole.element for _, item in fields)
            return roomy if held else None
        case (RecordType("tuple"), _) | (_, RecordType("tuple")):
            return None
        case ((RecordType() | UnionType()), (RecordType() | UnionType())):
            return _union(a, b)
        case (SetType(), SetType()) | (SeqType(), SeqType()) if is_blank(a) or is_blank(b):
            return b if is_blank(a) else a
        case SetType(x, m), SetType(y, n):
            inner = join(x, y)
            capacity = None if m is None or n is None else max(m, n)
            if (m is None) != (n is None) and inner and any(map(is_wide, parts(inner))):
                most = max(most_elements(a), most_elements(b))  # the new elements set no limit
                capacity = most if most <= MOST else None
            return None if inner is None else SetType(inner, capacity)
        case SeqType(x, m), SeqType(y, n):
            inner = join(x, y)
            return None if inner is None else SeqType(inner, max(m, n))
        case MapType(k, x), MapType(j, y) if k == j:
            inner = join(x, y)
            return None if inner is None else MapType(k, inner)
    if INFINITY in (a, b) and IntType in (type(a), type(b)):
        return NUMBERS
    if family(a) or family(b):  # In a union it would be a copy.
        return None
    return a if variant_for(a, b) else b if variant_for(b, a) else None


def _related(a: DictType, b: DictType) -> bool:
    return not (a.family and b.family) or (a.family, a.default) == (b.family, b.default)


def _dicts(one: Type, other: Type) -> Type | None:
    a, b = (dict_of(k.key, k.value) if isinstance(k, MapType) else k for k in (one, other))
    if not (isinstance(a, DictType) and isinstance(b, DictType) and _related(a, b)):
        return None
    family = (a.family, a.default) if a.family else (b.family, b.default)
    a, b = (b, a) if a.capacity == 0 else (a, b)
    key = a.key if b.capacity == 0 else join(a.key, b.key)
    value = a.value if b.capacity == 0 and b.value == BOOL else join(a.value, b.value)
    if key is None or value is None:
        return None
    most = max(most_keys(a), most_keys(b))
    growable = capacity_of(b) or capacity_of(a)
    capacity = Capacity(most, growable.key) if growable else most
    return dict_of(key, value, None if has_slots(key) and most else capacity, *family)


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
            return min(size, INT_MAX if capacity is None else capacity)
        case SeqType(_, capacity):
            return capacity
        case BagType(element, copies, capacity):
            size = cardinality(element)
            return copies * (size if capacity is None else min(size, capacity))
    raise TypeError(f"not a collection: {kind}")


def describe(kind: Type) -> str:
    """A type as its author would write it."""
    match kind:
        case SetType() | SeqType() if is_blank(kind):
            return f"an empty {kind.spelled or ('set' if isinstance(kind, SetType) else 'list')}"
        case BoolType():
            return "bool"
        case IntType():
            return "int"
        case EnumType(name, _):
            return name
        case NodeType(sort):
            return f"node of {sort.name}"
        case DictType(key=key, value=value, family=family):
            inside = "" if kind.capacity == 0 else f"[{describe(key)}, {describe(value)}]"
            return (family or "dict") + inside
        case OptionType(inner):
            return f"{describe(inner)} | None"
        case RecordType("tuple", fields):
            return f"tuple[{', '.join(describe(item) for _, item in fields) or '()'}]"
        case RecordType(name, _):
            return "inf" if kind == INFINITY else name
        case UnionType(variants):
            return " | ".join(describe(content(variant)) for variant in variants)
        case SetType(element, _):
            return f"{kind.spelled or 'set'}[{describe(element)}]"
        case SeqType(element, _):
            more = ", ..." if kind.spelled == "tuple" else ""
            return f"{kind.spelled or 'list'}[{describe(element)}{more}]"
        case BagType(element, _, _):
            return f"Bag[{describe(element)}]"
        case MapType(IntType(low, high), value):
            return f"Map[int from {low} to {high}, {describe(value)}]"
        case MapType(key, value):
            return f"Map[{describe(key)}, {describe(value)}]"


LARGEST = 1024
"""Elements of a constant, at most."""


COLLECTIONS = (Mapping, AbstractSet, list, tuple, deque, range)


_NO_OBJECTS = (type, FunctionType, BuiltinFunctionType, int, str, *COLLECTIONS)


def is_table(value: object) -> bool:
    """True for a collection or a record."""
    return has_fields(value) or isinstance(value, COLLECTIONS)


def is_object(value: object) -> bool:
    """True for an instance of a dataclass or a plain class of the author's."""
    if isinstance(value, _NO_OBJECTS):
        return False
    return not type(value).__module__.startswith(LANGUAGE_PACKAGE) and admit_as_record(type(value))


def is_positional(kind: Type | None) -> bool:
    """True for a tuple of fixed length, named or not."""
    return isinstance(kind, RecordType) and (is_tuple(kind) or kind.spelled == "NamedTuple")


VIEWS = ("keys", "values", "items")


def is_blank_dict(kind: Type | None) -> bool:
    """True for the type of an empty dict whose keys and values are not known."""
    return isinstance(kind, DictType) and kind.capacity == 0 and kind.key == BOOL


def typed_dict(kind: Type | None) -> RecordType | None:
    """The TypedDict that a type is, or is an option of."""
    kind = kind.inner if isinstance(kind, OptionType) else kind
    return kind if isinstance(kind, RecordType) and kind.spelled == "TypedDict" else None


def is_counter(value: Expr | None) -> bool:
    """True for a Counter."""
    return value is not None and getattr(value.type, "family", "") == "Counter"


ADDRESS_TAG = Const(strings(["<address>"]), "<address>")


def without_none(kind: Type) -> Type:
    """The type inside an option. Any other type stays as it is."""
    return kind.inner if isinstance(kind, OptionType) else kind


def with_none(kind: Type) -> OptionType:
    """The option of a type. An option stays as it is."""
    return kind if isinstance(kind, OptionType) else OptionType(kind)


def is_address(kind: Type) -> bool:
    """True for an address, or an optional one."""
    kind = without_none(kind)
    return isinstance(kind, RecordType) and kind.fields[:1] == (("_0", ADDRESS_TAG.type),)


@per_object
def has_default(kind: Type) -> bool:
    """True if a type has a `defaultdict` in it."""
    return any(isinstance(one, DictType) and one.family == "defaultdict" for one in parts(kind))
