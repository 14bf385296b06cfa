"""Converts a value to the type of its place, and two values to a common type."""

from __future__ import annotations

import ast
from dataclasses import replace

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Comprehension, Const, Expr, Fold, Op
from ...ir.types import (
    ANY_INT,
    BoolType,
    DictType,
    IntType,
    MapType,
    OptionType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_string,
    is_subtype,
    is_tuple,
)
from ...ir.unions import NUMBERS, family, variant_for
from ...schema.tables import SpecFeature
from ..analysis import aliases, class_flow
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.typing_rules import describe, fits, has_blank, is_positional, join, with_none
from ..dispatch import hooks
from ..values import enumerations, none_checks, texts, tuples, unions
from ..variables.empty_collections import converted


def coerce(body: Builder, expr: Expr, target: Type, node: ast.expr, label: str = "") -> Expr:
    """The expression as a value of `target`; ints that may not fit are checked at run time."""
    if expr.type is target:
        return expr
    if body.unit.routes and not aliases.routes_in(body.unit, target):
        expr = hooks.objects_at(body, expr, node)
    if SpecFeature.CHAINS in body.shape.resolver.features:
        expr = hooks.at_level(body, expr, target, node)
    if SpecFeature.MIXED in body.shape.resolver.features:
        expr = hooks.prepare_mixed(body, expr, target, node)
    if label and not is_positional(expr.type):
        expr = none_checks.stored(body, expr, target, node, label)
    if isinstance(expr.type, SeqType):
        expr = tuples.of_sequence(body, expr, target, label)
    if is_positional(expr.type) and expr.type != target:
        expr = tuples.converted(body, expr, target, node, label)
        expr = none_checks.stored(body, expr, target, node, label) if label else expr
    expr = unions.wrapped(body, expr, target, node)
    if label and getattr(expr.type, "spelled", "") == "TypedDict":
        expr = hooks.copied_entries(body, expr, target, node)
    if isinstance(expr, Const) and is_string(expr.type):
        expr = texts.retyped(body, expr, target, node)
    if expr.type == target:
        return expr
    span = body.span(node)
    is_none = isinstance(expr, Const) and expr.value is None
    if isinstance(target, OptionType) and (
        body.unit.is_blank(expr) or (is_none and not fits(expr.type, target))
    ):
        return construct.none(target, span)
    if isinstance(expr, Const) and isinstance(target, IntType) and isinstance(expr.type, IntType):
        assert isinstance(expr.value, int)
        if target.low <= expr.value <= target.high:
            return Const(target, expr.value, span)
        if body.unit.dead or not _is_literal(node):
            return Apply(target, Op.COERCE, (expr,), label=label, span=span)
        message = f"{expr.value} is outside {target.low} .. {target.high}"
        body.fail(Code.TYPE, message, node, "correct the number, or widen `between(...)`")
    optional = isinstance(expr.type, OptionType) and not isinstance(target, OptionType)
    if optional and isinstance(expr.type, OptionType) and fits(expr.type.inner, target):
        advice = f"test it first: `if {ast.unparse(node)} is not None:`"
        body.fail(Code.NONE, "this may be None here", node, advice)
    if is_none and not fits(expr.type, target):
        advice = "add `| None` to the annotation"
        body.fail(Code.TYPE, f"None is no {describe(target)}", node, advice)
    if not fits(expr.type, target):
        message = f"{describe(target)} is needed, this is {symbols.described(expr)}"
        if isinstance(expr.type, UnionType) and fits(target, with_none(expr.type)):
            names = " | ".join(one.name for one in expr.type.variants if fits(one, target))
            advice = f"write `assert isinstance({ast.unparse(node)}, {names})` first"
            body.fail(Code.TYPE, message, node, advice)
        advice = _on_defaults(target, expr.type) or enumerations.apart(body, target, expr.type)
        body.fail(Code.TYPE, message, node, advice)
    if has_blank(expr.type) and not has_blank(target):
        expr = converted(body, expr, target, node)
        if expr.type == target:
            return expr
    return Apply(target, Op.COERCE, (expr,), label=label, span=span)


def stored_as(body: Builder, expr: Expr, kind: Type, node: ast.expr, label: str) -> Expr:
    """The value of a node in a type that it is checked against, part by part where it has some."""
    if expr.type is kind or expr.type == kind or is_subtype(expr.type, kind):
        return coerce(body, expr, kind, node, label)

    def part(inner: Expr, kind: Type, node: ast.expr) -> Expr:
        while isinstance(inner, Apply) and inner.op is Op.COERCE:
            if not is_subtype(inner.args[0].type, inner.type):
                break
            inner = inner.args[0]
        inner = none_checks.stored(body, inner, kind, node, label) if label else inner
        return stored_as(body, inner, kind, node, "")

    match node, expr, kind:
        case ast.IfExp(), Apply(op=Op.IF, args=(test, then, orelse)), _:
            then = part(then, kind, node.body)
            orelse = part(orelse, kind, node.orelse)
            return construct.conditional(test, then, orelse, expr.span)
        case (
            (ast.Set(elts=nodes) | ast.List(elts=nodes)),
            Apply(op=Op.SET | Op.SEQ as op, args=items),
            (SetType(element) | SeqType(element)),
        ) if len(nodes) == len(items):
            parts = tuple(part(i, element, n) for i, n in zip(items, nodes, strict=True))
            whole = SetType(element) if op is Op.SET else SeqType(element, len(parts))
            expr = class_flow.keep_class(body.unit, expr, Apply(whole, op, parts, span=expr.span))
        case (
            (
                ast.SetComp(elt=value)
                | ast.GeneratorExp(elt=value)
                | ast.DictComp(value=ast.expr() as value)
            ),
            Comprehension(fold=Fold.SET | Fold.MAP),
            (SetType(element) | MapType(value=element)),
        ):
            inner = part(expr.body, element, value)
            made = replace(kind, capacity=None) if isinstance(kind, SetType) else kind
            expr = class_flow.keep_class(body.unit, expr, replace(expr, type=made, body=inner))
    return coerce(body, expr, kind, node, label)


def settled(body: Builder, expr: Expr, hint: Type, node: ast.expr) -> Expr:
    """The value in the type that the author names, with room for all that it can be.

    Python checks what an annotation says of a local, a parameter or a result no more than a hint.
    """
    if expr.type is hint and not isinstance(hint, SetType):
        return expr
    if body.unit.routes and aliases.routes_in(body.unit, expr.type):
        return expr
    if is_positional(expr.type) and not fits(expr.type, hint):
        made = tuples.converted(body, expr, hint, node, "", checked=False)
        expr = made if is_tuple(expr.type) else class_flow.note_class(body.unit, made, "NamedTuple")
    if family(hint) and variant_for(getattr(expr.type, "inner", expr.type), hint):
        expr = hooks.prepare_mixed(body, expr, hint, node)
    if not fits(expr.type, hint):
        return expr if none_checks.exceeds_hint(expr, hint) else coerce(body, expr, hint, node)
    if hint == NUMBERS and isinstance(expr.type, IntType):
        return expr
    if hint == ANY_INT and body.unit.flow is not None:
        return expr
    kind = expr.type
    if isinstance(expr, Apply) and expr.op is Op.SET and isinstance(kind, SetType):
        kind = replace(kind, capacity=len(expr.args))
    return coerce(body, expr, join(hint, kind) or hint, node)


def _is_literal(node: ast.expr) -> bool:
    """True if an int is written in the source, rather than computed from parameters."""
    inner = node.operand if isinstance(node, ast.UnaryOp) else node
    return isinstance(inner, ast.Constant)


def unify(body: Builder, left: Expr, right: Expr, node: ast.expr) -> tuple[Expr, Expr]:
    """Both as values of the least common type."""
    if left.type is right.type and not body.unit.blank:
        return left, right
    given = left, right
    left, right = tuples.alike(body, left, right, node)
    left = unions.wrapped(body, left, right.type, node)
    right = unions.wrapped(body, right, left.type, node)
    common = join(left.type, right.type)
    for one, other in ((left, right.type), (right, left.type)):
        if body.unit.is_blank(one):
            common = with_none(other)
    if common is None:
        if advice := symbols.untyped_field(body, *given):
            message = "a field without a type cannot be compared with this"
            body.fail(Code.TYPE, message, node, advice)
        message = f"{symbols.described(left)} and {symbols.described(right)} have no common type"
        body.fail(Code.TYPE, message, node, enumerations.apart(body, left.type, right.type))
    return coerce(body, left, common, node), coerce(body, right, common, node)


def require_int(body: Builder, expr: Expr, node: ast.expr) -> Expr:
    """The expression, if it is an int; a bool counts as 0 or 1."""
    if isinstance(expr.type, BoolType):
        unit = IntType(0, 1)
        return construct.conditional(expr, Const(unit, 1), Const(unit, 0), body.span(node))
    expr = construct.plain_part(expr)
    if not isinstance(expr.type, IntType):
        advice = enumerations.apart(body, ANY_INT, expr.type)
        body.fail(Code.TYPE, f"an int is needed, this is {describe(expr.type)}", node, advice)
    return expr


def _on_defaults(target: Type, given: Type) -> str:
    """Advice where a defaultdict meets a plain dict. Converting it would lose its default."""
    match getattr(target, "inner", target), given:
        case DictType(family="dict"), DictType(family="defaultdict"):
            return (
                "a place holds one class of dict: write `defaultdict[...]` in its annotation, "
                "and `defaultdict(...)` for each value that it gets, the initial one too"
            )
        case DictType(value=wanted) | MapType(value=wanted), DictType() | MapType():
            return _on_defaults(wanted, given.value)
    return ""


def common_type(body: Builder, items: list[Expr], node: ast.expr) -> Type:
    """The least type that holds all the items."""
    present = [one for one in items if not (isinstance(one, Const) and one.value is None)]
    absent = (one for one in items if one not in present)
    if present and any(join(present[0].type, one.type) is None for one in absent):
        return with_none(common_type(body, present, node))  # A bare None has no type of its own.
    common = items[0].type
    for item in items[1:]:
        joined = join(common, item.type) or hooks.mixed_type(body, [common, item.type], node)
        if joined is None:
            message = f"{describe(common)} and {describe(item.type)} have no common type"
            body.fail(Code.TYPE, message, node)
        common = joined
    return common
