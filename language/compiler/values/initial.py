"""Plain Python values (initial values, defaults) as IR expressions."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import Any

from ...base.diagnostics import Code
from ...collections.frozen import EmptyCollection, UniformMap
from ...declare.records import has_identity
from ...declare.strings import syntax_of
from ...ir import dicts
from ...ir.capacity import exceeds
from ...ir.nodes import Apply, Const, Expr, Op
from ...ir.types import (
    BagType,
    DictType,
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
)
from ...ir.unions import INFINITY, is_mixed
from ...schema.recursive_records import is_instance, require_capacity
from ...values.core import Node
from ...values.tuples import is_record_class
from ..analysis import class_flow
from ..core import construct
from ..core.builder import Builder
from .dict_making import plain


def plain_value(body: Builder, value: Any, kind: Type, node: ast.expr) -> Expr:
    """A value of type `kind` as an expression; Skip, with the error noted, if it does not fit."""
    span = body.span(node)
    match kind:
        case OptionType(inner):
            if value is None:
                return construct.none(kind, span)
            require_capacity(inner)
            return Apply(kind, Op.COERCE, (plain_value(body, value, inner, node),), span=span)
        case NodeType() if isinstance(value, Node):
            return Const(kind, 0, span)  # A placeholder: no declaration can name a node.
        case UnionType() if isinstance(value, Node):
            return body.coerce(Const(NodeType(value.sort), 0, span), kind, node)
        case SetType(NodeType(sort) as element) if (
            isinstance(value, set)
            and any(isinstance(one, Node) for one in value)
            and len(value) == sort.size
        ):
            return body.coerce(construct.domain(element, span), kind, node)
        case DictType():
            return plain(body, value, kind, node)
        case MapType():
            return _map(body, value, kind, node)
        case SetType(element, _) | SeqType(element, _) | BagType(element, _, _):
            return _collection(body, value, kind, element, node)
        case UnionType() if is_mixed(kind):
            pass
        case UnionType() | RecordType(INFINITY.name) if isinstance(value, int | float | str):
            pass
        case RecordType() | UnionType():
            return body.coerce(_record(body, value, kind, node), kind, node)
    return body.coerce(body.constant(value, node), kind, node)


def _map(body: Builder, value: Any, kind: MapType, node: ast.expr) -> Expr:
    span = body.span(node)
    if isinstance(value, UniformMap):
        return Apply(kind, Op.EACH, (plain_value(body, value.value, kind.value, node),), span=span)
    if not isinstance(value, Mapping) or not value:
        body.fail(Code.DECLARATION, "a map starts as each(...)", node, "write each(value)")
    if len(value) != cardinality(kind.key):
        body.fail(Code.DECLARATION, "a map needs a value for every key", node, "write each(value)")
    items = [
        (plain_value(body, key, kind.key, node), plain_value(body, item, kind.value, node))
        for key, item in value.items()
    ]
    result: Expr = Apply(kind, Op.EACH, (items[0][1],), span=span)
    for key, item in items:
        result = Apply(kind, Op.WITH, (result, key, item), span=span)
    return result


def _collection(
    body: Builder, value: Any, kind: SetType | SeqType | BagType, element: Type, node: ast.expr
) -> Expr:
    items = () if isinstance(value, EmptyCollection) else value
    if isinstance(items, str) or not hasattr(items, "__iter__"):
        body.fail(Code.DECLARATION, f"{value!r} is not a collection", node, "write `[]` or `set()`")
    most = kind.capacity if getattr(kind, "slides", False) else None
    if (given := getattr(items, "maxlen", None)) != most:
        advice = f"write `deque()`, and after an append `if len(q) > {given or most}: q.popleft()`"
        message = "`maxlen` is only for a variable that is itself a deque, or a field's default"
        body.fail(Code.DECLARATION, message, node, advice)
    if isinstance(items, Iterator):
        body.fail(Code.DECLARATION, "an iterator can be read only once", node, "write `list(...)`")
    if isinstance(items, set | frozenset):
        if isinstance(kind, SeqType) and items:
            body.fail(Code.ORDER, "a set has no order", node, "write `[...]`, or `sorted(...)`")
        items = sorted(items, key=repr)  # Hashes of strings differ from run to run.
    args = tuple(plain_value(body, item, element, node) for item in items)
    exceeds(len(args), kind.capacity, "a constant")  # asks for more provisional capacity
    op = {SetType: Op.SET, SeqType: Op.SEQ, BagType: Op.BAG}[type(kind)]
    span = body.span(node)
    if isinstance(kind, SeqType):
        exact = SeqType(element, len(args))
        made = body.coerce(Apply(exact, op, args, span=span), kind, node)
        return class_flow.note_class(body.unit, made, kind.spelled) if kind.spelled else made
    return Apply(kind, op, args, span=span)


def _require_only_fields(body: Builder, value: Any, kind: RecordType, node: ast.expr) -> None:
    """Refuse an object that was given a further attribute, if the program may read that."""
    cls = type(value)
    for name in getattr(value, "__dict__", ()):
        if kind.field(name) or isinstance(getattr(cls, name, None), cached_property):
            continue
        if has_identity(cls) or any(_may_read(one, name) for one in syntax_of(body.shape.spec)):
            message = f"this {kind.name} has an attribute {name}, which is no field"
            body.fail(Code.TYPE, message, node, f"make {name} a field of {kind.name}")


def _may_read(node: ast.AST, attribute: str) -> bool:
    match node:
        case ast.Attribute(_, name, ast.Load()) | ast.Constant(str(name)):
            return name == attribute
    return False


def _record(body: Builder, value: Any, kind: RecordType | UnionType, node: ast.expr) -> Expr:
    variants = kind.variants if isinstance(kind, UnionType) else (kind,)
    for variant in variants:
        names = [name for name, _ in variant.fields]
        if variant.spelled == "TypedDict" and isinstance(value, Mapping) and {*value} == {*names}:
            items: Iterable[Any] = (value[name] for name in names)
        elif is_tuple(variant) and isinstance(value, tuple) and len(value) == len(names):
            items = value
        elif is_record_class(type(value)) and is_instance(value, variant):
            _require_only_fields(body, value, variant, node)
            items = (getattr(value, name) for name in names)
        else:
            continue
        pairs = zip(items, variant.fields, strict=True)
        args = tuple(plain_value(body, item, field, node) for item, (_, field) in pairs)
        return Apply(variant, Op.RECORD, args, span=body.span(node))
    body.fail(Code.DECLARATION, f"{value!r} is not a value of the declared type", node)


def empty_like(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    """An empty collection of the expected type."""
    span = body.span(node)
    match expected:
        case SetType():
            return Apply(expected, Op.SET, span=span)
        case SeqType(element, _):
            return Apply(SeqType(element, 0), Op.SEQ, span=span)
        case DictType():
            return dicts.empty(expected, span)
        case BagType():
            return Apply(expected, Op.BAG, span=span)
    advice = "store it in a variable, or compare len(...) with 0"
    body.fail(Code.TYPE, "empty of what?", node, advice)
