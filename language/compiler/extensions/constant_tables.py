"""Gives a type to a constant collection or record, and makes an expression of it."""

from __future__ import annotations

import ast
import dataclasses
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet
from functools import reduce
from typing import Any

from ...base.diagnostics import Code
from ...declare.dict_families import family_of
from ...ir import dicts
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import (
    BOOL,
    DictType,
    IntType,
    MapType,
    OptionType,
    SeqType,
    SetType,
    Type,
    cardinality,
    strings,
    tuple_of,
)
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import (
    BLANK_SET,
    COLLECTIONS,
    LARGEST,
    describe,
    is_table,
    join,
    without_none,
)
from ..dispatch import hooks
from ..values import constants


@hooks.constant_table.register
def table(body: Builder, value: Any, node: ast.expr, expected: Type | None = None) -> Expr:
    """A constant as an expression."""
    constants.note_objects(body, value, node)
    if isinstance(value, range) and value.step == 1 and len(value) > dicts.FEW:
        ends = construct.integer(value.start), construct.integer(value.stop)
        return Apply(SetType(IntType(value[0], value[-1])), Op.RANGE, ends, span=body.span(node))
    if isinstance(value, Mapping) and isinstance(expected, MapType):
        kind = MapType(expected.key, _common(body, list(value.values()), node, expected.value))
        return body.plain_value(value, kind, node)
    return body.plain_value(value, _common(body, [value], node, expected), node)


@hooks.type_of_constants.register
def type_of(body: Builder, values: Sequence[Any], node: ast.expr) -> Type:
    """The least type of some constants."""
    if all(isinstance(value, str) for value in values):
        return strings(values)
    return _common(body, values, node, SeqType(strings([""]), 0) if [] in values else None)


def _common(
    body: Builder, values: Sequence[Any], node: ast.expr, hint: Type | None, *, items: bool = False
) -> Type:
    """The least type of some values. The hint is the type of none at all."""
    if not values:
        return hint or IntType(0, 0)
    hint = hint and without_none(hint)
    present = [value for value in values if value is not None]
    if len(present) < len(values):
        return OptionType(_common(body, present, node, hint or BOOL, items=items))
    first = type(values[0])
    alike = all(type(value) is first for value in values)
    alike = alike or all(isinstance(value, AbstractSet) for value in values)
    if alike and issubclass(first, COLLECTIONS) and not hasattr(first, "_fields"):
        return _collection(body, values, node, hint)

    def joined(one: Type, other: Type) -> Type:
        found = None if isinstance(one, SeqType) else join(one, other)
        found = found or hooks.mixed_type(body, [one, other], node, items=items)
        if found is None:
            message = f"this constant mixes {describe(one)} and {describe(other)}"
            body.fail(Code.TYPE, message, node, "write a constant for each, or a NamedTuple")
        return found

    return reduce(joined, (_single(body, value, node) for value in values))


def _single(body: Builder, value: Any, node: ast.expr) -> Type:
    if not is_table(value):
        return body.constant(value, node).type
    if isinstance(value, COLLECTIONS) and not hasattr(value, "_fields"):
        return _collection(body, [value], node, None)
    with body.resolving(node):
        return body.shape.resolver.resolve(type(value))


def _collection(body: Builder, values: Sequence[Any], node: ast.expr, hint: Type | None) -> Type:
    first = values[0]
    most = max(map(len, values))
    if most > LARGEST:
        message = f"a constant with {most:,} elements"
        body.fail(Code.SIZE, message, node, f"at most {LARGEST:,}: compute it in a helper")
    if isinstance(first, defaultdict):
        advice = "write a dict, and read it with `.get(key, default)`"
        body.fail(Code.EFFECT, "reading a defaultdict changes it: it is no constant", node, advice)
    if isinstance(first, tuple) and min(map(len, values)) == most and not isinstance(hint, SeqType):
        by_position = zip(*values, strict=True)
        return tuple_of(_common(body, column, node, None, items=True) for column in by_position)
    if type(first) is dict and not isinstance(hint, DictType) and _are_records(values):
        columns = {key: _common(body, [one[key] for one in values], node, None) for key in first}
        if record := hooks.inferred_typed_dict(body, columns):
            return record
    items = [item for value in values for item in value]
    expected = getattr(hint, "element", None)
    element = _common(body, items, node, expected, items=isinstance(first, tuple))
    if isinstance(first, Mapping):
        if not most:
            return dicts.blank(*family_of(first))
        inner = [item for value in values for item in value.values()]
        inner += [0] * isinstance(first, Counter)  # the count of an absent key
        held = _common(body, inner, node, hint.value if isinstance(hint, DictType) else None)
        capacity = None if dicts.has_slots(element) else most
        return dicts.dict_of(element, held, capacity, *family_of(first))
    if isinstance(first, AbstractSet):
        spelled = "frozenset" if isinstance(first, frozenset) else "set"
        if not most and not isinstance(hint, SetType):
            return dataclasses.replace(BLANK_SET, spelled=spelled)
        return SetType(element, None if cardinality(element) <= dicts.FEW else most, spelled)
    return SeqType(element, most, "tuple" if isinstance(first, range) else type(first).__name__)


def _are_records(values: Sequence[Any]) -> bool:
    """True for dicts with the same keys, and values of several classes."""
    classes = {type(item) for one in values for item in one.values() if item is not None}
    return len(classes) > 1 and all(one.keys() == values[0].keys() for one in values)
