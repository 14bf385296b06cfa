"""Comprehensions and generators: binders, conditions, folds."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Iterator
from dataclasses import replace

from ..base.diagnostics import Code
from ..ir.nodes import Apply, Binder, Comprehension, Const, Do, Expr, Fold, Local, Op, Stmt
from ..ir.types import (
    ANY_INT,
    BOOL,
    BagType,
    BoolType,
    DictType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    SeqType,
    SetType,
    Type,
    cardinality,
    is_string,
)
from ..ir.unions import INFINITY, INTS, NUMBERS
from . import (
    aliases,
    construct,
    dict_reads,
    eager,
    enumerations,
    key_orders,
    lowering,
    mixed,
    nested,
    ordering,
    special,
    tables,
    targets,
    tuples,
    untested,
)
from .context import Body
from .expressions import coerce, condition, expression, expression_hinted
from .narrowing import learn
from .typing_rules import BLANK_SET, describe, is_blank, most_elements


def source_of(body: Body, node: ast.expr) -> Expr:
    """Translate the source of a loop: a collection, the keys of a map, or a range."""
    from . import flags, ordered_dicts, streams

    if streams.is_lazy(body, node):
        return streams.listed(body, node)
    expr = (
        tables.in_order(body, node)
        or ordered_dicts.view(body, node)
        or tuples.as_sequence(
            body, nested.collection(body, untested.iterable(body, node), node), node
        )
    )
    expr = special.call(body, expr, "__iter__", node) or expr
    if isinstance(expr.type, DictType):
        return key_orders.keys(body, expr, node)
    if isinstance(expr.type, MapType):
        return construct.domain(expr.type.key, body.span(node))
    if isinstance(expr.type, SetType | SeqType | BagType):
        return expr
    if is_string(expr.type) or flags.is_flag(body, expr):
        from .text_operations import applied

        return applied(body, node, list, expr)
    nested.require_opened(body, expr, node)
    body.fail(Code.TYPE, f"{describe(expr.type)} is not a collection to run over", node)


def as_set(body: Body, node: ast.expr) -> Expr:
    """The distinct elements of a collection, or the keys of a map: `Set(x)`, `{*x}`."""
    from . import streams

    if isinstance(node, ast.ListComp) or streams.is_lazy(body, node):
        return lowering.Block(body, node).gathered(*streams.stream(body, node))
    source = source_of(body, node)
    if isinstance(source.type, SetType):
        return source
    if is_blank(source.type) and not construct.may_trap(source):
        return Apply(BLANK_SET, Op.SET, span=source.span)
    local = Local(element_type(source), body.unit.fresh("element"))
    binder = Binder(local.name, local.type, source)
    return Comprehension(SetType(local.type), Fold.SET, (binder,), local, span=body.span(node))


def element_type(source: Expr) -> Type:
    """The type of the elements of a collection."""
    assert isinstance(source.type, SetType | SeqType | BagType)
    return source.type.element


@contextlib.contextmanager
def binders_of(body: Body, generators: list[ast.comprehension]) -> Iterator[tuple[Binder, ...]]:
    """Binders for the `for ... in ... if ...` parts; the names are bound within the context."""
    names, before = dict(body.names), dict(body.narrowed)
    defined = set(body.unit.defined)
    binders: list[Binder] = []
    try:
        for generator in generators:
            if generator.is_async:
                body.fail(Code.SUBSET, "async is outside the language", generator.target)
            binders += _binders(body, generator)
        yield tuple(binders)
    finally:
        body.names, body.narrowed = names, before
        body.unit.defined = defined


def _binders(body: Body, generator: ast.comprehension) -> list[Binder]:
    from . import streams

    if isinstance(generator.iter, ast.ListComp) or streams.is_lazy(body, generator.iter):
        (*outer, last), value = streams.evaluated(body, generator.iter)
        return [*outer, _filtered(body, generator, _unpacking(body, generator.target, value, last))]
    return [_filtered(body, generator, _binder(body, generator))]


def _binder(body: Body, generator: ast.comprehension) -> Binder:
    pair = _map_view(body, generator)
    source = pair[0] if pair else source_of(body, generator.iter)
    target = generator.target
    name = body.unit.fresh(target.id if isinstance(target, ast.Name) else "key")
    local = Local(element_type(source), name)
    binder = Binder(name, local.type, source)
    if pair:
        _bind_view(body, target, pair[1], local)
    else:
        binder = _unpacking(body, target, local, binder)
    aliases.note_element(body.unit, name, local.type, source)
    return binder


def _unpacking(body: Body, target: ast.expr, value: Expr, binder: Binder) -> Binder:
    """Bind a target. The binder gets the checks of lengths as a condition."""
    checks: list[Stmt] = []
    targets.bind(body, target, value, checks)
    return (
        lowering.where(binder, Do(BOOL, tuple(checks), construct.truth(True))) if checks else binder
    )


def _filtered(body: Body, generator: ast.comprehension, binder: Binder) -> Binder:
    for bound in ast.walk(generator.target):
        if isinstance(bound, ast.Name):
            body.narrowed = _without(body.narrowed, bound.id)
    tests = []
    for test in generator.ifs:
        tests.append(condition(body, test))
        body.narrowed = {**body.narrowed, **learn(body, test, True)}
    return lowering.where(binder, construct.junction(Op.AND, tests)) if tests else binder


def _without(narrowed: dict[str, Type], name: str) -> dict[str, Type]:
    """Forget what was shown of a name that is bound anew."""
    return {
        key: kind
        for key, kind in narrowed.items()
        if name not in {n.id for n in ast.walk(ast.parse(key)) if isinstance(n, ast.Name)}
    }


def _map_view(body: Body, generator: ast.comprehension) -> tuple[Expr, tuple[str, Expr]] | None:
    """`m.values()` and `m.items()`: the keys to run over, the method and the map."""
    match generator.iter:
        case ast.Call(
            func=ast.Attribute(value=inner, attr="keys" | "values" | "items" as method), args=[]
        ) if not tables.named(body, inner):
            base = expression(body, inner)
            if isinstance(base.type, MapType | DictType):
                return key_orders.keys(body, base, inner), (method, base)
    return None


def _bind_view(body: Body, target: ast.expr, view: tuple[str, Expr], key: Local) -> None:
    method, base = view
    value = dict_reads.value_at(base, key)
    match method, target:
        case "items", ast.Tuple(elts=[first, second]):
            targets.bind(body, first, key)
            targets.bind(body, second, value)
        case "items", _:
            targets.bind(body, target, tuples.make([key, value]))
        case _:
            targets.bind(body, target, key if method == "keys" else value)


def fold_bool(body: Body, fold: Fold, node: ast.GeneratorExp) -> Expr:
    """any(...) and all(...)."""
    with binders_of(body, node.generators) as binders:
        test = condition(body, node.elt)
    span = body.span(node)
    decided = isinstance(test, Const) and test.value is (fold is Fold.ALL)
    if decided and not any(map(_may_trap, binders)):
        return construct.truth(fold is Fold.ALL, span)
    ordering.note_search(body.unit, binders)
    return Comprehension(BOOL, fold, binders, test, span=span)


def _may_trap(binder: Binder) -> bool:
    condition = binder.condition
    return construct.may_trap(binder.source) or (
        condition is not None and construct.may_trap(condition)
    )


def fold_int(body: Body, fold: Fold, node: ast.GeneratorExp, default: ast.expr | None) -> Expr:
    """sum(...), min(...), max(...)."""
    with binders_of(body, node.generators) as binders:
        value = expression(body, node.elt)
        if fold is not Fold.SUM and isinstance(value.type, EnumType | NodeType):
            sign = "<=" if fold is Fold.MIN else ">="
            message = f"{fold.value}() of a collection is for ints, this is {describe(value.type)}"
            advice = f"it is the x of which `all(x {sign} y for y in ...)` is true"
            body.fail(Code.TYPE, message, node.elt, advice)
        value = untested.present(body, value, node.elt) if fold is Fold.SUM else value
        if fold is Fold.SUM and value.type == NUMBERS:
            return _sum_of_floats(body, binders, value, node)
        value = as_int(body, value, node.elt)
    return folded(body, fold, binders, value, node, default)


def _sum_of_floats(
    body: Body, binders: tuple[Binder, ...], value: Expr, node: ast.GeneratorExp
) -> Expr:
    block, (finite, number) = lowering.Block(body, node), mixed.opened(value, INTS)
    each = block.either(finite, number, construct.integer(0))
    total = block.let(folded(body, Fold.SUM, binders, each, node, None))
    test = Comprehension(BOOL, Fold.ALL, binders, finite, span=block.span)
    return block.done(block.either(test, total, Apply(INFINITY, Op.RECORD)))


def folded(
    body: Body,
    fold: Fold,
    binders: tuple[Binder, ...],
    value: Expr,
    node: ast.GeneratorExp,
    default: ast.expr | None,
) -> Expr:
    """The same for a generator of ints that has been translated."""
    assert isinstance(value.type, IntType)
    span = body.span(node)
    if fold is Fold.SUM:
        count = 1
        for binder in binders:
            count *= most_elements(binder.source.type)
        kind = IntType(min(0, value.type.low * count), max(0, value.type.high * count))
        return construct.checked(Comprehension(kind, fold, binders, value, span=span))
    if default is None:
        return Comprehension(value.type, fold, binders, value, span=span)
    other = as_int(body, expression(body, default), default)
    assert isinstance(other.type, IntType)
    kind = IntType(min(value.type.low, other.type.low), max(value.type.high, other.type.high))
    value, other = coerce(body, value, kind, node.elt), coerce(body, other, kind, default)
    return eager.after(body, [other], Comprehension(kind, fold, binders, value, other, span=span))


def as_int(body: Body, expr: Expr, node: ast.expr) -> Expr:
    """An int; a bool counts as 0 or 1, as in sum(test for ...)."""
    if isinstance(expr.type, BoolType):
        unit = IntType(0, 1)
        return construct.conditional(expr, Const(unit, 1), Const(unit, 0), body.span(node))
    expr = mixed.taken(expr)
    if not isinstance(expr.type, IntType):
        advice = enumerations.apart(body, ANY_INT, expr.type)
        body.fail(Code.TYPE, f"an int is needed, this is {describe(expr.type)}", node, advice)
    return expr


def set_comprehension(
    body: Body, node: ast.SetComp | ast.GeneratorExp, expected: Type | None
) -> Expr:
    """{f(x) for x in s if p(x)}."""
    hint = expected.element if isinstance(expected, SetType) else None
    with binders_of(body, node.generators) as binders:
        value = expression_hinted(body, node.elt, hint)
    ordering.require_fixed(body, value, node.elt)
    return Comprehension(SetType(value.type), Fold.SET, binders, value, span=body.span(node))


def _covers(source: Expr, kind: Type) -> bool:
    """True for a constant range or sequence that has every value of a type."""
    if not (isinstance(source, Apply) and all(isinstance(arg, Const) for arg in source.args)):
        return False
    if source.op is Op.RANGE and isinstance(kind, IntType):
        return source.args == (construct.integer(kind.low), construct.integer(kind.high + 1))
    listed = source.op is Op.SEQ and element_type(source) == kind
    return listed and len(set(source.args)) == cardinality(kind)


def dict_comprehension(body: Body, node: ast.DictComp, expected: Type | None) -> Expr:
    """{k: f(k) for k in nodes}: a map if it runs over all keys, else a dict."""
    from . import dict_making

    known = isinstance(expected, MapType | DictType) and not dict_reads.is_blank(expected)
    hint = getattr(expected, "value", None) if known else None
    with binders_of(body, node.generators) as binders:
        whole = len(binders) == 1 and binders[0].condition is None
        binder = binders[0]
        key = expression(body, node.key)
        if isinstance(expected, MapType) and _covers(binder.source, expected.key):
            binder = replace(binder, source=construct.domain(binder.type))
            binders = (binder, *binders[1:])
        domain = isinstance(binder.source, Apply) and binder.source.op is Op.DOMAIN
        total = whole and domain and key == Local(binder.type, binder.name)
        if not (total or isinstance(expected, MapType)):
            return dict_making.comprehended(body, binders, key, node, expected)
        if not total:
            advice = "write {k: ... for k in self.nodes}: a map has a value for every key"
            body.fail(Code.SUBSET, "this does not give every key a value", node, advice)
        value = expression_hinted(body, node.value, hint)
    kind = MapType(binder.type, value.type)
    return Comprehension(kind, Fold.MAP, binders, value, span=body.span(node))
