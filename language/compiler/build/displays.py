"""Displays and comprehensions of lists, sets and tuples."""

from __future__ import annotations

import ast
from dataclasses import replace

from ...base.diagnostics import Code
from ...ir import types
from ...ir.nodes import Apply, Comprehension, Const, Expr, Fold, Local, Op
from ...ir.signatures import element_type
from ...syntax import scopes
from ..analysis import aliases, ordering
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import BLANK_LIST, is_blank, is_blank_dict, without_none
from ..dispatch.tables import EXPRESSIONS
from ..functions import escaping_iterators
from ..values import comprehensions, dict_making, tuples, unions
from ..values.comprehensions import as_set


@EXPRESSIONS.entry(ast.Set)
def set_display(body: Builder, node: ast.Set, expected: types.Type | None) -> Expr:
    """{a, b}, {*s, a}."""
    hint = (
        expected.element if isinstance(expected, types.SetType) and not is_blank(expected) else None
    )
    plain = [item for item in node.elts if not isinstance(item, ast.Starred)]
    parts = [as_set(body, s.value) for s in node.elts if isinstance(s, ast.Starred)]
    if plain or not parts:
        items = [body.expression_hinted(item, hint) for item in plain]
        element = body.common_type(items, node)
        args = tuple(body.coerce(item, element, node) for item in items)
        parts.append(Apply(types.SetType(element), Op.SET, args, span=body.span(node)))
    result, *rest = unions.with_typed_none(parts)
    for part in rest:
        result = body.binary(ast.BitOr(), result, part, node)
    return ordering.marked(body.unit, aliases.marked(body, result, node, frozenset()), loose=True)


@EXPRESSIONS.entry(ast.List)
def list_display(body: Builder, node: ast.List, expected: types.Type | None) -> Expr:
    """[a, b], [*q, a]: a sequence."""
    hint = (
        expected.element if isinstance(expected, types.SeqType) and not is_blank(expected) else None
    )
    span = body.span(node)
    if not node.elts:
        if not isinstance(expected, types.SeqType):
            return Apply(BLANK_LIST, Op.SEQ, span=span)
        return Apply(types.SeqType(expected.element, 0), Op.SEQ, span=span)
    parts: list[Expr] = []
    run: list[Expr] = []
    for item in [*node.elts, None]:
        if (item is None or isinstance(item, ast.Starred)) and run:
            element = body.common_type(run, node)
            args = tuple(body.coerce(value, element, node) for value in run)
            parts.append(Apply(types.SeqType(element, len(args)), Op.SEQ, args, span=span))
            run = []
        if isinstance(item, ast.Starred):
            parts.append(body.listed(item.value))
        elif item is not None:
            run.append(body.expression_hinted(item, hint))
    result, *rest = unions.with_typed_none(parts)
    for part in rest:
        result = body.binary(ast.Add(), result, part, node)
    starred = any(isinstance(item, ast.Starred) for item in node.elts)
    return aliases.copy_of(body, tuples.as_list(result), node) if starred else result


@EXPRESSIONS.entry(ast.Tuple)
def tuple_expression(body: Builder, node: ast.Tuple, expected: types.Type | None) -> Expr:
    """`(a, b)`. Empty, starred, or where `tuple[T, ...]` is expected, it is a sequence."""
    expected = expected and without_none(expected)
    grows = not node.elts and not types.is_tuple(expected)
    starred = any(isinstance(one, ast.Starred) for one in node.elts)
    if grows or starred or isinstance(expected, types.SeqType):
        listed = ast.copy_location(ast.List(node.elts, ast.Load()), node)
        made = list_display(body, listed, expected)
        assert isinstance(made.type, types.SeqType)
        return replace(made, type=replace(made.type, spelled="tuple"))
    hints: list[types.Type | None] = [None] * len(node.elts)
    if isinstance(expected, types.RecordType) and len(expected.fields) == len(hints):
        hints = [kind for _, kind in expected.fields]
    for at, hint in enumerate(hints):
        if hint and scopes.is_none(node.elts[at]) and not isinstance(hint, types.OptionType):
            hints[at] = types.OptionType(hint)
    items = [body.expression_hinted(*pair) for pair in zip(node.elts, hints, strict=True)]
    return construct.tuple_display(items, body.span(node))


@EXPRESSIONS.entry(ast.ListComp)
def list_comprehension(body: Builder, node: ast.ListComp, expected: types.Type | None) -> Expr:
    """[f(x) for x in s if p(x)]."""
    return aliases.copy_of(body, body.listed(node, expected), node)


def _covers(source: Expr, kind: types.Type) -> bool:
    """True for a constant range or sequence that has every value of a type."""
    if not (isinstance(source, Apply) and all(isinstance(arg, Const) for arg in source.args)):
        return False
    if source.op is Op.RANGE and isinstance(kind, types.IntType):
        return source.args == (construct.integer(kind.low), construct.integer(kind.high + 1))
    listed = source.op is Op.SEQ and element_type(source.type) == kind
    return listed and len(set(source.args)) == types.cardinality(kind)


@EXPRESSIONS.entry(ast.DictComp)
def dict_comprehension(body: Builder, node: ast.DictComp, expected: types.Type | None) -> Expr:
    """{k: f(k) for k in nodes}: a map if it runs over all keys, else a dict."""
    known = isinstance(expected, types.MapType | types.DictType) and not is_blank_dict(expected)
    hint = getattr(expected, "value", None) if known else None
    with body.binders_of(node.generators) as binders:
        whole = len(binders) == 1 and binders[0].condition is None
        binder = binders[0]
        key = body.expression(node.key)
        if isinstance(expected, types.MapType) and _covers(binder.source, expected.key):
            binder = replace(binder, source=construct.domain(binder.type))
            binders = (binder, *binders[1:])
        domain = isinstance(binder.source, Apply) and binder.source.op is Op.DOMAIN
        total = whole and domain and key == Local(binder.type, binder.name)
        if not (total or isinstance(expected, types.MapType)):
            return dict_making.comprehended(body, binders, key, node, expected)
        if not total:
            advice = "write {k: ... for k in self.nodes}: a map has a value for every key"
            body.fail(Code.SUBSET, "this does not give every key a value", node, advice)
        assert node.value is not None  # `{**x for ...}` has been spelled out
        value = body.expression_hinted(node.value, hint)
    kind = types.MapType(binder.type, value.type)
    return Comprehension(kind, Fold.MAP, binders, value, span=body.span(node))


EXPRESSIONS.add(ast.Dict, dict_making.display)
EXPRESSIONS.add(ast.SetComp, comprehensions.set_comprehension)
EXPRESSIONS.add(ast.GeneratorExp, escaping_iterators.as_value)
