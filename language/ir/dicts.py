"""Dict types, and the operations on dicts before they are encoded.

To engines a dict is a record with one field: for few possible keys a total map of options, else a
set of pairs. The front end and the analyses use it like a map instead, with the operations below
and `Key` steps in paths. `dict_encoding.py` replaces those as the last step of translation.
"""

from __future__ import annotations

from typing import Any, TypeVar

from .capacity import is_open
from .nodes import UNTESTED, Apply, Expr, Op, SourceSpan
from .types import (
    BOOL,
    DictType,
    IntType,
    MapType,
    OptionType,
    SeqType,
    SetType,
    Type,
    cardinality,
    tuple_of,
)
from .unions import variant_for

N = TypeVar("N")

FEW = 64
"""Possible keys, at most, of a dict that has a slot for each."""

ORDERED = "OrderedDict"
"""The family whose encoding is the sequence of its items."""

# Names of a WITH that also moves its key.
FRONT = "front"
BACK = "back"

HELD = "held"
SLOT = "slot"
KNOWN = "known"
KEYS = "keys"
COPY = "copy"
ABSENT = "absent"


def has_slots(key: Type) -> bool:
    """True if a dict with these keys needs no capacity."""
    return not is_open(key) and cardinality(key) <= FEW


def dict_of(
    key: Type, value: Type, capacity: int | None = None, family: str = "dict", default: Any = None
) -> DictType:
    """The type of a dict, with its encoding."""
    held: Type
    if family == ORDERED:
        capacity = cardinality(key) if capacity is None else capacity
        name = "ordered_dict"
        held = SeqType(tuple_of((key, value)), capacity)
    elif not has_slots(key):
        capacity = cardinality(key) if capacity is None else capacity
        name = "sparse_dict"
        held = SetType(tuple_of((key, value)), capacity)
    elif isinstance(value, OptionType):
        name = "boxed_dict"
        held = MapType(key, OptionType(tuple_of((value,))))
    else:
        name = "dict"
        held = MapType(key, OptionType(value))
    return DictType(
        name, ((HELD, held),), key=key, value=value, capacity=capacity, family=family,
        default=default,
    )  # fmt: skip


def is_ordered(kind: object) -> bool:
    """True for the type of an OrderedDict."""
    return isinstance(kind, DictType) and kind.family == ORDERED


def blank(family: str = "dict", default: Any = None) -> DictType:
    """The type of `{}` before anything shows its keys and values."""
    return dict_of(BOOL, BOOL, 0, family, default)


def most_keys(kind: DictType | MapType) -> int:
    """The largest size of a dict."""
    capacity = kind.capacity if isinstance(kind, DictType) else None
    return cardinality(kind.key) if capacity is None else capacity


def type_of(whole: Expr) -> DictType:
    """The type of an expression that is a dict."""
    assert isinstance(whole.type, DictType)
    return whole.type


def empty(kind: DictType, span: SourceSpan | None = None) -> Expr:
    """`{}`. With constant keys and values in turn as operands, it is a literal."""
    return Apply(kind, Op.RECORD, span=span)


def item(whole: Expr, key: Expr, label: str, span: SourceSpan | None) -> Expr:
    """`whole[key]`. Here and below, the key need not be within the bounds of the key type."""
    return Apply(type_of(whole).value, Op.GET, (whole, key), label=label, span=span)


def known(whole: Expr, key: Expr) -> Expr:
    """The value of a key that is certainly there."""
    return Apply(type_of(whole).value, Op.GET, (whole, key), name=KNOWN, span=key.span)


def slot(whole: Expr, key: Expr) -> Expr:
    """An option that is None for an absent key. Only IS_NONE applies to it."""
    return Apply(OptionType(BOOL), Op.GET, (whole, key), name=SLOT, span=key.span)


def has(whole: Expr, key: Expr, span: SourceSpan | None = None) -> Expr:
    """`key in whole`."""
    return Apply(BOOL, Op.NOT, (Apply(BOOL, Op.IS_NONE, (slot(whole, key),)),), span=span)


def keys(whole: Expr) -> Expr:
    """The set of keys; for an OrderedDict, their sequence."""
    kind = type_of(whole)
    if is_ordered(kind):
        return Apply(SeqType(kind.key, most_keys(kind)), Op.FIELD, (whole,), KEYS, span=whole.span)
    found = SetType(kind.key, None if has_slots(kind.key) else kind.capacity, "set")
    return Apply(found, Op.FIELD, (whole,), name=KEYS, span=whole.span)


def size(whole: Expr, span: SourceSpan | None = None) -> Expr:
    """`len(whole)`."""
    return Apply(IntType(0, int(most_keys(type_of(whole)))), Op.SIZE, (whole,), span=span)


def copy(whole: Expr) -> Expr:
    """The same value, which under CPython is a new object."""
    return Apply(whole.type, Op.FIELD, (whole,), name=COPY, span=whole.span)


def stored(whole: Expr, key: Expr, value: Expr, span: SourceSpan | None = None) -> Expr:
    """The dict with one key set."""
    return Apply(whole.type, Op.WITH, (whole, key, value), span=span)


def absent(kind: Type) -> Expr:
    """A stand-in for a value. Storing it removes the key, if that is there."""
    return Apply(kind, Op.BAG, name=ABSENT)


def is_absent(value: Expr) -> bool:
    """True for `absent`."""
    return isinstance(value, Apply) and value.op is Op.BAG and value.name == ABSENT


def is_item(expr: object, family: str = "dict") -> bool:
    """True for `item` of a dict of a family. That of a plain dict traps for an absent key."""
    if not (isinstance(expr, Apply) and expr.op is Op.GET and not expr.name):
        return False
    kind = expr.args[0].type
    return isinstance(kind, DictType) and ("dict" if is_ordered(kind) else kind.family) == family


def is_needed(expr: object) -> bool:
    """True for a read that must happen even if its value is unused: it may trap, or insert."""
    if isinstance(expr, Apply) and expr.label.startswith(UNTESTED):
        return True
    if isinstance(expr, Apply) and expr.op is Op.COERCE:
        return variant_for(expr.args[0].type, expr.type) is not None
    return is_item(expr) or is_item(expr, "defaultdict")


def owner_of(source: Expr) -> Expr | None:
    """The dict of which an expression is the `keys`."""
    match source:
        case Apply(op=Op.FIELD, name="keys", args=(whole,)) if isinstance(whole.type, DictType):
            return whole
    return None


def remember(encoded: object, original: object) -> None:
    """Attach to an action or a predicate its form before encoding, which is easier to analyse.

    It is no field of the node, so any rewrite of the node drops it.
    """
    vars(encoded)["unencoded"] = original


def unencoded(node: N) -> N:
    """The form of a node that `remember` has kept, else the node itself."""
    found: N = getattr(node, "unencoded", node)
    return found
