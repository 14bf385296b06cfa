"""Comprehensions and generators: binders, conditions, folds."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Iterator

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...ir import types
from ...ir.nodes import Apply, Binder, Comprehension, Const, Do, Expr, Fold, Local, Op, Stmt
from ...ir.signatures import element_type
from ...ir.unions import NUMBERS
from ...syntax import scopes
from ..analysis import aliases, narrowing, ordering
from ..analysis.narrowing import learn
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.typing_rules import BLANK_SET, VIEWS, describe, is_blank
from ..dispatch import blocks, hooks
from . import (
    constants,
    dict_reads,
    eager_operands,
    key_orders,
    none_checks,
    streams,
    targets,
    tuples,
)


def source_of(body: Builder, node: ast.expr) -> Expr:
    """Translate the source of a loop: a collection, the keys of a map, or a range."""
    if body.is_lazy(node):
        return body.listed(node)
    expr = constants.in_order(body, node) or key_orders.view(body, node)
    if expr is None:
        whole = hooks.mixed_collection(body, none_checks.iterable(body, node), node)
        expr = tuples.as_sequence(body, whole, node)
    expr = hooks.call_special(body, expr, "__iter__", node) or expr
    if isinstance(expr.type, types.DictType):
        return key_orders.keys(body, expr, node)
    if isinstance(expr.type, types.MapType):
        return construct.domain(expr.type.key, body.span(node))
    if isinstance(expr.type, types.SetType | types.SeqType | types.BagType):
        return expr
    if types.is_string(expr.type) or symbols.is_flag(body, expr):
        return hooks.apply_to_scalars(body, node, list, expr)
    hooks.refuse_mixed(body, expr, node)
    body.fail(Code.TYPE, f"{describe(expr.type)} is not a collection to run over", node)


def as_set(body: Builder, node: ast.expr) -> Expr:
    """The distinct elements of a collection, or the keys of a map: `Set(x)`, `{*x}`."""
    if isinstance(node, ast.ListComp) or body.is_lazy(node):
        return blocks.PureBlock(body, node).gathered(*body.stream(node))
    source = source_of(body, node)
    if isinstance(source.type, types.SetType):
        return source
    if is_blank(source.type) and not construct.may_trap(source):
        return Apply(BLANK_SET, Op.SET, span=source.span)
    local = Local(element_type(source.type), body.unit.fresh("element"))
    binder = Binder(local.name, local.type, source)
    return Comprehension(
        types.SetType(local.type), Fold.SET, (binder,), local, span=body.span(node)
    )


@contextlib.contextmanager
def binders_of(body: Builder, generators: list[ast.comprehension]) -> Iterator[tuple[Binder, ...]]:
    """Binders for the `for ... in ... if ...` parts; the names are bound within the context."""
    binders: list[Binder] = []
    with (
        replaced(body, "names", dict(body.names)),
        replaced(body, "narrowed", dict(body.narrowed)),
        replaced(body.unit, "defined", set(body.unit.defined)),
    ):
        for generator in generators:
            if generator.is_async:
                body.fail(Code.SUBSET, "async is outside the language", generator.target)
            binders += _binders(body, generator)
        yield tuple(binders)


def _binders(body: Builder, generator: ast.comprehension) -> list[Binder]:
    if isinstance(generator.iter, ast.ListComp) or body.is_lazy(generator.iter):
        (*outer, last), value = streams.evaluated(body, generator.iter)
        return [*outer, _filtered(body, generator, _unpacking(body, generator.target, value, last))]
    return [_filtered(body, generator, _binder(body, generator))]


def _binder(body: Builder, generator: ast.comprehension) -> Binder:
    pair = _map_view(body, generator)
    source = pair[0] if pair else source_of(body, generator.iter)
    target = generator.target
    name = body.unit.fresh(target.id if isinstance(target, ast.Name) else "key")
    local = Local(element_type(source.type), name)
    binder = Binder(name, local.type, source)
    if pair:
        binder = _bind_view(body, target, pair[1], binder)
    else:
        binder = _unpacking(body, target, local, binder)
    aliases.note_element(body.unit, name, local.type, source)
    return binder


def _unpacking(body: Builder, target: ast.expr, value: Expr, binder: Binder) -> Binder:
    """Bind a target. The binder gets the checks of lengths as a condition."""
    checks: list[Stmt] = []
    targets.bind(body, target, value, checks)
    if not checks:
        return binder
    return construct.where(binder, Do(types.BOOL, tuple(checks), construct.truth(True)))


def _filtered(body: Builder, generator: ast.comprehension, binder: Binder) -> Binder:
    for name in scopes.names_in(generator.target) if body.narrowed else ():
        narrowing.forget(body, name)
    tests = []
    for test in generator.ifs:
        tests.append(body.condition(test))
        body.narrowed = {**body.narrowed, **learn(body, test, True)}
    return construct.where(binder, construct.junction(Op.AND, tests)) if tests else binder


def _map_view(body: Builder, generator: ast.comprehension) -> tuple[Expr, tuple[str, Expr]] | None:
    """`m.values()` and `m.items()`: the keys to run over, the method and the map."""
    match generator.iter:
        case ast.Call(ast.Attribute(inner, method), []) if method in VIEWS:
            base = (
                None if symbols.constant_named(body, inner) else none_checks.iterable(body, inner)
            )
            if base and isinstance(base.type, types.MapType | types.DictType):
                return key_orders.keys(body, base, inner), (method, base)
    return None


def _bind_view(body: Builder, target: ast.expr, view: tuple[str, Expr], binder: Binder) -> Binder:
    method, base = view
    key = Local(binder.type, binder.name)
    value = dict_reads.value_at(base, key)
    match method, target:
        case "items", ast.Tuple(elts=[first, second]):
            return _unpacking(body, second, value, _unpacking(body, first, key, binder))
        case "items", _:
            return _unpacking(body, target, construct.tuple_display([key, value]), binder)
    return _unpacking(body, target, key if method == "keys" else value, binder)


def fold_bool(body: Builder, fold: Fold, node: ast.GeneratorExp) -> Expr:
    """any(...) and all(...)."""
    with binders_of(body, node.generators) as binders:
        test = body.condition(node.elt)
    span = body.span(node)
    decided = isinstance(test, Const) and test.value is (fold is Fold.ALL)
    if decided and not any(map(_may_trap, binders)):
        return construct.truth(fold is Fold.ALL, span)
    ordering.note_search(body.unit, binders)
    return Comprehension(types.BOOL, fold, binders, test, span=span)


def _may_trap(binder: Binder) -> bool:
    return any(construct.may_trap(one) for one in (binder.source, binder.condition) if one)


def fold_int(body: Builder, fold: Fold, node: ast.GeneratorExp, default: ast.expr | None) -> Expr:
    """sum(...), min(...), max(...)."""
    with binders_of(body, node.generators) as binders:
        value = body.expression(node.elt)
        if fold is not Fold.SUM and isinstance(value.type, types.EnumType | types.NodeType):
            sign = "<=" if fold is Fold.MIN else ">="
            message = f"{fold.value}() of a collection is for ints, this is {describe(value.type)}"
            advice = f"write it as the x for which `all(x {sign} y for y in ...)` is true"
            body.fail(Code.TYPE, message, node.elt, advice)
        value = none_checks.present(body, value, node.elt) if fold is Fold.SUM else value
        if fold is Fold.SUM and value.type == NUMBERS:
            return hooks.sum_of_floats(body, binders, value, node)
        value = body.require_int(value, node.elt)
    return folded(body, fold, binders, value, node, default)


def folded(
    body: Builder,
    fold: Fold,
    binders: tuple[Binder, ...],
    value: Expr,
    node: ast.GeneratorExp,
    default: ast.expr | None,
) -> Expr:
    """The same for a generator of ints that has been translated."""
    assert isinstance(value.type, types.IntType)
    span = body.span(node)
    if fold is Fold.SUM:
        count = construct.rounds_of(binders)
        kind = types.IntType(min(0, value.type.low * count), max(0, value.type.high * count))
        return construct.checked(Comprehension(kind, fold, binders, value, span=span))
    if default is None:
        return Comprehension(value.type, fold, binders, value, span=span)
    other = body.require_int(body.expression(default), default)
    assert isinstance(other.type, types.IntType)
    kind = types.IntType(min(value.type.low, other.type.low), max(value.type.high, other.type.high))
    value = body.coerce(value, kind, node.elt)
    other = body.coerce(other, kind, default)
    made = Comprehension(kind, fold, binders, value, other, span=span)
    return eager_operands.after(body, [other], made)


def set_comprehension(
    body: Builder, node: ast.SetComp | ast.GeneratorExp, expected: types.Type | None
) -> Expr:
    """{f(x) for x in s if p(x)}."""
    hint = expected.element if isinstance(expected, types.SetType) else None
    with binders_of(body, node.generators) as binders:
        value = body.expression_hinted(node.elt, hint)
    ordering.require_fixed(body, value, node.elt)
    return Comprehension(types.SetType(value.type), Fold.SET, binders, value, span=body.span(node))
