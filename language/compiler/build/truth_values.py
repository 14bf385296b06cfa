"""Truth values, and `and` and `or`, which return one of their operands."""

from __future__ import annotations

import ast
from collections.abc import Callable

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...ir import dicts, types
from ...ir.nodes import Apply, Const, Do, Expr, Local, Op, Stmt, Var
from ...ir.unions import is_mixed
from ...syntax.scopes import is_none
from ..analysis.callees import helper_of
from ..analysis.narrowing import contradictory, learn, narrowed
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import describe, join, with_none, without_none
from ..dispatch import hooks
from ..dispatch.tables import EXPRESSIONS


def condition(body: Builder, node: ast.expr) -> Expr:
    """Translate an expression of which only the truth value is used."""
    match node:
        case ast.BoolOp():
            operands = _operands(body, node, lambda value, _: condition(body, value))
            return construct.junction(_operator(node), operands, body.span(node))
        case ast.Constant(value=None):
            return construct.truth(False, body.span(node))
        case ast.GeneratorExp():
            advice = f"write `all{ast.unparse(node)}`, or any(...)"
            body.fail(Code.TYPE, "a generator is always true", node, advice)
        case ast.Call() if target := helper_of(body, node.func):
            return truth_of(body, body.inline_value(target, node, tested=True), node)
    return truth_of(body, body.expression(node), node)


def truth_of(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """`bool(value)`."""
    if isinstance(value.type, types.BoolType):
        return value
    return _with_local(body, value, node, lambda held: _truth(body, held, node))


def _with_local(body: Builder, value: Expr, node: ast.expr, use: Callable[[Expr], Expr]) -> Expr:
    """Evaluate a value that may trap exactly once, however often `use` reads it."""
    if isinstance(value, Const | Local | Var) or not construct.may_trap(value):
        return use(value)
    first: list[Stmt] = []
    result = use(body.bind_local("operand", value, first, node))
    return Do(result.type, tuple(first), result, body.span(node))


def _truth(body: Builder, value: Expr, node: ast.expr) -> Expr:
    span = body.span(node)
    kind = value.type
    match kind:
        case types.BoolType():
            return value
        case types.IntType():
            pair = body.unify(value, construct.integer(0), node)
            return construct.negation(construct.comparison(Op.EQ, *pair, span), span)
        case types.SetType() | types.SeqType() | types.BagType():
            pair = body.unify(construct.integer(0), construct.size(value, span), node)
            return construct.comparison(Op.LT, *pair, span)
        case types.DictType():
            return _truth(body, dicts.size(value, span), node)
        case types.MapType():
            return construct.truth(types.cardinality(kind.key) > 0, span)
        case types.OptionType(inner):
            present = construct.negation(Apply(types.BOOL, Op.IS_NONE, (value,), span=span), span)
            inside = _truth(body, Apply(inner, Op.NARROW, (value,), span=span), node)
            return construct.junction(Op.AND, [present, inside], span)
        case types.EnumType():
            member = body.shape.universe.member
            false = [Const(kind, name) for name in kind.members if not member(kind.name, name)]
            tests = [construct.comparison(Op.EQ, value, one, span) for one in false]
            return construct.negation(construct.junction(Op.OR, tests, span), span)
        case types.NodeType():
            return construct.truth(True, span)
        case types.RecordType():
            if own := hooks.call_special(body, value, "__bool__", node):
                return body.coerce(own, types.BOOL, node)
            if own := hooks.special_length(body, value, node):
                return _truth(body, own, node)
            return construct.truth(_is_true(body, kind, node), span)
        case types.UnionType(variants) if is_mixed(kind):
            arms = (construct.opened(value, one) for one in variants)
            tests = [construct.junction(Op.AND, [on, _truth(body, arm, node)]) for on, arm in arms]
            return construct.junction(Op.OR, tests, span)
        case types.UnionType(variants):
            names = [one.name for one in variants if not _is_true(body, one, node)]
            tests = [Apply(types.BOOL, Op.IS, (value,), name=name, span=span) for name in names]
            return construct.negation(construct.junction(Op.OR, tests, span), span)


def _is_true(body: Builder, kind: types.RecordType, node: ast.expr) -> bool:
    """The truth value of all records of a type. Only a tuple without fields is false."""
    if kind.spelled == "TypedDict":
        return bool(kind.fields)
    found = body.shape.resolver.records.get(kind.name, tuple)
    for name in ("__bool__", "__len__"):
        if hasattr(getattr(found, name, None), "__code__"):
            message = f"the truth of {kind.name} is defined by its {name}, which is not translated"
            body.fail(Code.SUBSET, message, node, "test its fields")
    return bool(kind.fields) or not issubclass(found, tuple)


@EXPRESSIONS.entry(ast.BoolOp)
def bool_operator(body: Builder, node: ast.BoolOp, expected: types.Type | None) -> Expr:
    """`a and b` or `a or b` as a value."""

    def operand(value: ast.expr, earlier: list[Expr]) -> Expr:
        hint = earlier[-1].type if earlier else expected
        hint = hint and without_none(hint)
        if is_none(value):
            return construct.none(types.OptionType(hint or types.BOOL), body.span(value))
        return narrowed(body, value, body.translate(value, hint))

    operands = _operands(body, node, operand)
    if all(isinstance(one.type, types.BoolType) for one in operands):
        return construct.junction(_operator(node), operands, body.span(node))
    result = operands.pop()
    for first in reversed(operands):
        result = _either(body, first, result, node)
    return result


def _either(body: Builder, first: Expr, second: Expr, node: ast.BoolOp) -> Expr:
    span = body.span(node)
    is_or = isinstance(node.op, ast.Or)
    if body.unit.is_blank(first):
        return second if is_or else first

    def select(kept: Expr) -> Expr:
        test = _truth(body, kept, node)
        if isinstance(kept.type, types.OptionType):
            inner = Apply(kept.type.inner, Op.NARROW, (kept,), span=span)
            if is_or:
                kept = inner
            elif construct.is_true(_truth(body, inner, node)):
                kept = construct.none(with_none(second.type))
        if is_or:
            kept = hooks.mixed_part(body, kept, second.type)
        if join(kept.type, second.type) is None:
            message = f"this is either {describe(kept.type)} or {describe(second.type)}"
            body.fail(Code.TYPE, message, node, f"write `bool({ast.unparse(node)})`")
        then, orelse = (kept, second) if is_or else (second, kept)
        return construct.conditional(test, *body.unify(then, orelse, node), span)

    return _with_local(body, first, node, select)


def _operator(node: ast.BoolOp) -> Op:
    return Op.AND if isinstance(node.op, ast.And) else Op.OR


def _operands(
    body: Builder, node: ast.BoolOp, operand: Callable[[ast.expr, list[Expr]], Expr]
) -> list[Expr]:
    """Translate the operands, each with the narrowing that the earlier ones establish."""
    found: list[Expr] = []
    with replaced(body, "narrowed", dict(body.narrowed)):
        for value in node.values:
            found.append(operand(value, found))
            learnt = learn(body, value, isinstance(node.op, ast.And))
            if contradictory(learnt):
                break
            body.narrowed = {**body.narrowed, **learnt}
    return found
