"""Infinity as the start of a minimum or a maximum.

Within one function a large int stands for it. That is exact as long as it is only compared, added
and selected, so the ints that it meets, and its value in any other use, are checked to be smaller.
A positive infinity that goes further becomes a value, as in a spec with a `float`.
"""

from __future__ import annotations

import ast
import math
from typing import NoReturn, cast

from quorate.language.base.diagnostics import Code
from quorate.language.evaluation.traps import INFINITE, OTHER_TYPE
from quorate.language.ir.nodes import Apply, Binder, Comprehension, Const, Expr, Fold, Op
from quorate.language.ir.types import BOOL, INT, IntType, Type, is_subtype
from quorate.language.ir.unions import INFINITY, INTS, NUMBERS
from quorate.language.schema import union_annotations
from quorate.language.syntax.scopes import parents_in
from quorate.language.syntax.templates import edited, located, written

from ...core import construct, symbols
from ...core.builder import Builder
from ...core.context import Retranslate
from ...core.typing_rules import describe
from ...dispatch import blocks, hooks
from ...dispatch.tables import EXPRESSIONS, FUNCTIONS, OPERATORS
from ...values import arguments, comprehensions
from ...variables import revisions

_LARGE = 2**31 - 1  # TLC has no larger int.
_FINITE = IntType(1 - _LARGE, _LARGE - 1)
_COMPARING = ast.Lt, ast.LtE, ast.Gt, ast.GtE, ast.Eq, ast.NotEq


class MaybeInfinite(ast.expr):
    """An infinity with its `sign`, or with the sign 0, a `value` that has to be finite."""

    _fields = ("value",)
    value: ast.expr
    sign: int
    each: bool  # The value is an iterable of ints.
    adds = False  # The value is a sum or difference, of which either side may be infinite.


@EXPRESSIONS.entry(MaybeInfinite)
def translated(body: Builder, node: MaybeInfinite, _: Type | None) -> Expr:
    """The int for an infinity, or the checked value."""
    span = body.span(node)
    if node.sign:
        return Const(INT, node.sign * _LARGE, span)
    if node.adds:
        return _added(body, cast(ast.BinOp, node.value))
    if node.each:
        element = edited(node, value=ast.Name("each", ast.Load()), each=False)
        items = written("[X for each in S]", node, X=located(element, node), S=node.value)
        return body.expression(items)
    value = body.expression(node.value)
    if not isinstance(value.type, IntType):
        message = f"only ints can meet infinity, and this is {describe(value.type)}"
        body.fail(Code.TYPE, message, node, "start with `None`, and test for it")
    if is_subtype(value.type, _FINITE):
        return value
    checked = Apply(_FINITE, Op.COERCE, (value,), label=INFINITE, span=span)
    return Apply(INT, Op.COERCE, (checked,), span=span)


def _added(body: Builder, node: ast.BinOp) -> Expr:
    block = blocks.PureBlock(body, node)
    calculated = construct.calculated
    kind = IntType(-_LARGE, _LARGE)
    a, b = (block.let(block.fitted(body.int_expression(x), kind)) for x in (node.left, node.right))
    b = calculated(Op.NEG, b) if isinstance(node.op, ast.Sub) else b
    up = calculated(Op.EQ, calculated(Op.MAX, a, b), _LARGE)
    down = calculated(Op.EQ, calculated(Op.MIN, a, b), -_LARGE)
    block.require(construct.negation(construct.junction(Op.AND, [up, down])), INFINITE)
    total = Apply(_FINITE, Op.COERCE, (calculated(Op.ADD, a, b),), label=INFINITE, span=block.span)
    lower = block.either(down, Const(INT, -_LARGE), total)
    return block.done(block.either(up, Const(INT, _LARGE), lower))


def admit(body: Builder) -> None:
    """Make infinity a value, and start the unit again. Returns if it is one."""
    if INFINITY.name not in body.shape.resolver.records:
        union_annotations.numbers(body.shape.resolver)
        body.unit[revisions.RewrittenFunctions].clear()
        raise Retranslate


@hooks.revise_infinity.register
def revise(body: Builder, met: ast.expr) -> NoReturn:
    """Rewrite the function in which an infinity was met, or refuse it."""
    parents = parents_in(body.node)
    signs = {one: sign for one in parents if (sign := symbols.infinity_sign(body, one))}
    signs = {one: sign for one, sign in signs.items() if parents[one] not in signs}
    extended = set(signs)
    count = 0
    while count < (count := len(extended)):
        groups = [one for one in (_group(body, n) for n in parents) if extended & set(one[0])]
        extended |= {result for _, result in groups if result}
        names = {one.id for one in extended - signs.keys() if isinstance(one, ast.Name)}
        extended |= {one for one in parents if isinstance(one, ast.Name) and one.id in names}
    groups += [one for one in (_group(body, n) for n in parents) if one[1] in extended]
    operands = {one for group, _ in groups for one in group}
    stores = {one for one in extended if isinstance(getattr(one, "ctx", None), ast.Store)}
    if (
        any(isinstance(one, MaybeInfinite | ast.FunctionDef | ast.Yield) for one in parents)
        or any(getattr(one, field, "") in names for one in parents for field in ("arg", "name"))
        or not (signs and signs.keys() <= operands and stores <= {one for _, one in groups})
        or body.node is not revisions.latest(body.unit, body.sources.function(body.function)[0])
    ):
        if -1 not in signs.values():
            admit(body)
        message = "negative infinity can only be compared, or start a minimum or maximum in a local"
        body.fail(Code.SUBSET, message, met, "use a small int or `None`")
    changes: dict[ast.AST, ast.AST] = {}
    blank = MaybeInfinite.__new__(MaybeInfinite)
    for one in extended:
        if isinstance(one, ast.BinOp):
            made = edited(blank, value=edited(one), sign=0, adds=True)
            changes[one] = ast.copy_location(made, one)
    for one in (operands ^ (extended - stores)) | signs.keys():
        made = edited(blank, value=edited(changes.get(one, one)), sign=signs.get(one, 0))
        made.each = getattr(parents[one], "args", []) == [one] and one in operands
        changes[one] = ast.copy_location(made, one)
    revisions.restart(body, changes)


def _group(body: Builder, node: ast.AST) -> tuple[list[ast.expr], ast.expr | None]:
    """The operands that an operation only compares or selects, and where the selected one goes."""
    parents = parents_in(body.node)
    match node:
        case ast.Assign([ast.Name() as target], value):
            return [value], target
        case ast.Name(ctx=ast.Store()) if isinstance(whole := parents[node], ast.Tuple):
            match parents[whole]:
                case ast.Assign([_], ast.Tuple(values)) if len(values) == len(whole.elts):
                    if not any(isinstance(one, ast.Starred) for one in values):
                        return [values[whole.elts.index(node)]], node
        case ast.BinOp(left, ast.Add() | ast.Sub(), right):
            return [left, right], node
        case ast.Compare(left, ops, others) if all(isinstance(op, _COMPARING) for op in ops):
            return [left, *others], None
        case ast.Call() if any(body.is_call_of(node, one) for one in (min, max)):
            match node.args, node.keywords:
                case [_, _, *_], []:
                    return node.args, node
                case [ast.GeneratorExp(item) | ast.ListComp(item)], [ast.keyword("default", last)]:
                    return [item, last], node
                case [items], [ast.keyword("default", last)]:
                    return [items, last], node
    return [], None


@OPERATORS.entry((float, ast.Add), (float, ast.Sub), (float, ast.Mult))
def added(body: Builder, sign: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`+`, `-` or `*` with a `float`. A result that is `-inf` or `nan` is a trap."""
    block = blocks.PureBlock(body, node)
    pair = [block.let(block.fitted(one, NUMBERS)) for one in (left, right)]
    (first, a), (second, b) = (construct.opened(one, INTS) for one in pair)
    if isinstance(sign, ast.Sub):
        block.require(second, OTHER_TYPE)
    finite = construct.junction(Op.AND, [first, second])
    if isinstance(sign, ast.Mult):
        for known, factor in ((first, a), (second, b)):
            fine = [finite, construct.negation(known), construct.calculated(Op.LT, 0, factor)]
            block.require(construct.junction(Op.OR, fine), OTHER_TYPE)
    number = body.binary(sign, a, b, node)
    return block.done(block.either(finite, number, Apply(INFINITY, Op.RECORD)))


@hooks.sum_of_floats.register
def summed(body: Builder, binders: tuple[Binder, ...], value: Expr, node: ast.GeneratorExp) -> Expr:
    """`sum` of values that may be infinite."""
    block = blocks.PureBlock(body, node)
    finite, number = construct.opened(value, INTS)
    each = block.either(finite, number, construct.integer(0))
    total = block.let(comprehensions.folded(body, Fold.SUM, binders, each, node, None))
    test = Comprehension(BOOL, Fold.ALL, binders, finite, span=block.span)
    return block.done(block.either(test, total, Apply(INFINITY, Op.RECORD)))


@FUNCTIONS.entry(float)
def _float(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
    return body.constant(math.inf, node) if symbols.infinity_sign(body, node) > 0 else None


@FUNCTIONS.entry(math.isinf, math.isfinite)
def _tested(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    admit(body)
    form = f"X {'>=' if body.called(node) is math.isinf else '<'} float('inf')"
    return body.expression(written(form, node, X=arguments.exactly(body, node, 1)[0]))
