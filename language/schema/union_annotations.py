"""The types of unions with plain values, and of tuples of several shapes. See NOTE(mixed)."""

from __future__ import annotations

import operator
from collections.abc import Iterable
from dataclasses import replace
from enum import Flag
from inspect import getattr_static
from itertools import combinations
from types import FunctionType
from typing import Any

from ..declare.members import AnnotationError
from ..declare.records import confusable
from ..declare.strings import named_strings
from ..ir.types import (
    BOOL,
    INT,
    STRUCTURAL,
    EnumType,
    IntType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    Type,
    UnionType,
    is_string,
    strings,
    tuple_of,
)
from ..ir.unions import BOOLS, INFINITY, INTS, NUMBERS, family, is_mixed
from ..values.core import PlusInfinity, Text
from . import payloads
from .payloads import ADVICE as ADVICE
from .tables import SpecFeature, TypeTables

_FLAT = "<flat>"
_OPERATORS = [name for name in vars(operator) if name.startswith("__")] + ["__bool__"]


def _registered(resolver: TypeTables, cls: type, kind: RecordType) -> RecordType:
    if resolver.records.setdefault(kind.name, cls) is not cls:
        raise AnnotationError(f"the name {cls.__name__} is taken", "rename your class")
    # The pass for dicts encodes the conversions.
    resolver.features.update((SpecFeature.DICTS, SpecFeature.MIXED))
    return kind


def variant(resolver: TypeTables, kind: Type) -> RecordType | None:
    """The variant for the values of a type; None if they cannot be in a union."""
    if isinstance(kind, IntType):
        return _registered(resolver, int, INTS)
    if kind == BOOL:
        return _registered(resolver, bool, BOOLS)
    if family(kind):
        payloads.admit(resolver, (family(kind),), kind)
        resolver.features.update((SpecFeature.DICTS, SpecFeature.MIXED))
        return payloads.variant(resolver, (family(kind),))
    if isinstance(kind, EnumType) and not is_string(kind):
        cls = resolver.enums[kind.name]
        if cls.__eq__ is not object.__eq__ or "real" in vars(cls):
            return None
        return _registered(resolver, cls, RecordType(f"{kind.name}_", (("real", kind),), "plain"))
    if is_string(kind):
        fields = (("real", resolver.resolve(str)),)
        return _registered(resolver, Text, RecordType(Text.__name__, fields, "plain"))
    if isinstance(kind, NodeType):
        resolver.capacities.mixed_sorts.add(kind.sort.name)
        return _node_variant(resolver, kind)
    return kind if isinstance(kind, RecordType) and kind.name not in STRUCTURAL else None


def _node_variant(resolver: TypeTables, kind: NodeType) -> RecordType:
    cls = next(cls for cls, sort in resolver.sorts.items() if sort == kind.sort)
    return _registered(resolver, cls, RecordType(cls.__name__, (("real", kind),), "plain"))


def united(resolver: TypeTables, kinds: Iterable[Type]) -> Type | None:
    """The union of some types; None if they are of one kind, or cannot mix."""
    kinds = list(kinds)
    families = {family(getattr(kind, "inner", kind)) or kind for kind in kinds}
    if len(families) < 2 and family(kinds[0]):
        return None
    found: dict[str, RecordType] = {}
    optional = False
    for kind in kinds:
        optional |= isinstance(kind, OptionType)
        inner = kind.inner if isinstance(kind, OptionType) else kind
        for one in inner.variants if isinstance(inner, UnionType) else (inner,):
            if (made := variant(resolver, one)) is None:
                return None
            found[made.name] = made
    if len(found) < 2 or any(confusable(*pair) for pair in combinations(found.values(), 2)):
        return None
    union = UnionType(tuple(found[name] for name in sorted(found)))
    return OptionType(union) if optional else union


def underlying(resolver: TypeTables, kind: Type) -> Type | None:
    """The ints or strings that bools, or the members of an IntEnum or a StrEnum, are equal to."""
    cls: Any = resolver.enums.get(kind.name) if isinstance(kind, EnumType) else None
    if kind == BOOL:
        return INT
    if cls is None or issubclass(cls, Flag) or any(one != one.value for one in cls):
        return None
    operators = (getattr_static(next(iter(cls)), name, None) for name in _OPERATORS)
    if any(isinstance(one, FunctionType) for one in operators):
        return None
    return INT if issubclass(cls, int) else resolver.resolve(str) if issubclass(cls, str) else None


def note_flattened(resolver: TypeTables, kind: Type) -> None:
    """Note that a union keeps the values of a type as the `underlying` ones."""
    payloads.learn(resolver, (_FLAT, payloads.word(resolver, kind)))


def flattened(resolver: TypeTables) -> set[str]:
    """The names of the types that some union keeps as the `underlying` ones."""
    return payloads.known(resolver, (_FLAT,))


def of_items(resolver: TypeTables, kinds: list[Type]) -> Type | None:
    """A mixed type for the items of tuples; None if they cannot mix."""
    texts = [resolver.resolve(str)] if named_strings(resolver.spec) else []
    plain = [underlying(resolver, kind) or kind for kind in kinds]
    plain = [OptionType(INT) if kind == OptionType(BOOL) else kind for kind in plain]
    for items in (kinds, [*plain, INT], [*plain, INT, *texts]):
        if (found := united(resolver, items)) and is_mixed(getattr(found, "inner", found)):
            return found
    return None


def widen(resolver: TypeTables, union: UnionType, kind: Type) -> None:
    """If a union is that of `Any`, give it a variant for a type."""
    if (
        SpecFeature.ANY in resolver.features
        and OptionType(union) == untyped(resolver)
        and united(resolver, [union, kind])
    ):
        payloads.learn(resolver, (payloads.ANY, payloads.word(resolver, kind)))


def numbers(resolver: TypeTables) -> Type:
    """The type of a `float`: an int, or `math.inf`."""
    _registered(resolver, int, INTS)
    _registered(resolver, PlusInfinity, INFINITY)
    return NUMBERS


def untyped(resolver: TypeTables) -> Type:
    """The type of `Any`, and of an item of a bare `tuple` or of a `namedtuple`."""
    nodes = [_node_variant(resolver, NodeType(sort)) for sort in resolver.sorts.values()]
    kinds: list[Type] = [OptionType(INT), *nodes]
    texts = [resolver.resolve(str)] if named_strings(resolver.spec) else []
    resolver.features.add(SpecFeature.ANY)
    further = sorted(payloads.known(resolver, (payloads.ANY,)))
    kinds += [payloads.member(resolver, (one,)) for one in further]
    return united(resolver, kinds + texts) or kinds[0]


def any_length(resolver: TypeTables, item: Type) -> SeqType:
    """The type of `tuple[item, ...]`."""
    return replace(resolver.list_of(item), spelled="tuple")


def tagged(resolver: TypeTables, shapes: list[Any]) -> Type:
    """The type of a union of tuples. It is exact if they differ in one string only."""
    rows = [[kind for _, kind in one.fields] for one in shapes]
    columns = list(zip(*rows, strict=False))
    differing = [column for column in columns if len(set(column)) > 1]
    if len(set(shapes)) == 1:
        return tuple_of(rows[0])
    if len(set(map(len, rows))) == len(differing) == 1 and all(map(is_string, differing[0])):
        tags = strings(text for kind in differing[0] for text in kind.members)
        return tuple_of(tags if column is differing[0] else column[0] for column in columns)
    items = [kind for row in rows for kind in row]
    item = of_items(resolver, items)
    if item is None and len(set(items)) > 1:
        raise AnnotationError("the items of these tuples cannot be in one union", ADVICE)
    resolver.tagged.append(frozenset(shapes))
    return any_length(resolver, item or items[0])
