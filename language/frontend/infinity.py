"""Infinity as the start of a minimum or a maximum.

Within one function a large int stands for it. That is exact as long as it is only compared, added
and selected, so the ints that it meets, and its value in any other use, are checked to be smaller.
A positive infinity that goes further becomes a value, as in a spec with a `float` (see `mixed.py`).
"""

from __future__ import annotations

import ast
import math
from typing import NoReturn, cast

from ..base.diagnostics import Code
from ..evaluation.traps import INFINITE
from ..ir.nodes import Apply, Const, Expr, Op
from ..ir.types import INT, IntType, Type, is_subtype
from ..ir.unions import INFINITY
from ..schema import union_annotations
from . import construct, dict_reads, expressions, lowering, revisions, statements
from .context import Body, Restart
from .scopes import parents_in
from .syntax import edited, located
from .typing_rules import describe

_LARGE = 2**31 - 1  # TLC has no larger int.
_FINITE = IntType(1 - _LARGE, _LARGE - 1)
_COMPARING = ast.Lt, ast.LtE, ast.Gt, ast.GtE, ast.Eq, ast.NotEq


class Extended(ast.expr):
    """An infinity with its `sign`, or with the sign 0, a `value` that has to be finite."""

    _fields = ("value",)
    value: ast.expr
    sign: int
    each: bool  # The value is an iterable of ints.
    adds = False  # The value is a sum or difference, of which either side may be infinite.


def translated(body: Body, node: Extended, _: Type | None) -> Expr:
    """The int for an infinity, or the checked value."""
    span = body.span(node)
    if node.sign:
        return Const(INT, node.sign * _LARGE, span)
    if node.adds:
        return _added(body, cast(ast.BinOp, node.value))
    if node.each:
        element = edited(node, value=ast.Name("each", ast.Load()), each=False)
        items = dict_reads.written(
            "[X for each in S]", node, X=located(element, node), S=node.value
        )
        return expressions.expression(body, items)
    value = expressions.expression(body, node.value)
    if not isinstance(value.type, IntType):
        message = f"only ints can meet infinity, and this is {describe(value.type)}"
        body.fail(Code.TYPE, message, node, "start with `None`, and test for it")
    if is_subtype(value.type, _FINITE):
        return value
    checked = Apply(_FINITE, Op.COERCE, (value,), label=INFINITE, span=span)
    return Apply(INT, Op.COERCE, (checked,), span=span)


def _added(body: Body, node: ast.BinOp) -> Expr:
    block, calculated = lowering.Block(body, node), lowering.calculated
    kind = IntType(-_LARGE, _LARGE)
    a, b = (
        block.let(block.fitted(expressions.int_expression(body, one), kind))
        for one in (node.left, node.right)
    )
    b = calculated(Op.NEG, b) if isinstance(node.op, ast.Sub) else b
    up = calculated(Op.EQ, calculated(Op.MAX, a, b), _LARGE)
    down = calculated(Op.EQ, calculated(Op.MIN, a, b), -_LARGE)
    block.require(construct.negation(construct.junction(Op.AND, [up, down])), INFINITE)
    total = Apply(_FINITE, Op.COERCE, (calculated(Op.ADD, a, b),), label=INFINITE, span=block.span)
    lower = block.either(down, Const(INT, -_LARGE), total)
    return block.done(block.either(up, Const(INT, _LARGE), lower))


def sign_of(body: Body, node: ast.AST) -> int:
    """1 or -1 for an infinite constant, else 0."""
    match node:
        case ast.UnaryOp(ast.USub(), operand):
            return -sign_of(body, operand)
        case ast.Call(_, [ast.Constant(text)], []) if statements.is_call_of(body, node, float):
            return {"inf": 1, "-inf": -1}.get(str(text), 0)
        case ast.Name() | ast.Attribute():
            value = getattr(expressions.meaning(body, node), "value", None)
            return {math.inf: 1, -math.inf: -1}.get(value, 0) if type(value) is float else 0
    return 0


def admit(body: Body) -> None:
    """Make infinity a value, and start the unit again. Returns if it is one."""
    if INFINITY.name not in body.shape.resolver.records:
        union_annotations.numbers(body.shape.resolver)
        body.unit.revised.clear()
        raise Restart


def revise(body: Body, met: ast.expr) -> NoReturn:
    """Rewrite the function in which an infinity was met, or refuse it."""
    parents = parents_in(body.node)
    signs = {one: sign for one in parents if (sign := sign_of(body, one))}
    signs = {one: sign for one, sign in signs.items() if parents[one] not in signs}
    extended, count = set(signs), 0
    while count < (count := len(extended)):
        groups = [one for one in (_group(body, n) for n in parents) if extended & set(one[0])]
        extended |= {result for _, result in groups if result}
        names = {one.id for one in extended - signs.keys() if isinstance(one, ast.Name)}
        extended |= {one for one in parents if isinstance(one, ast.Name) and one.id in names}
    groups += [one for one in (_group(body, n) for n in parents) if one[1] in extended]
    operands = {one for group, _ in groups for one in group}
    stores = {one for one in extended if isinstance(getattr(one, "ctx", None), ast.Store)}
    if (
        any(isinstance(one, Extended | ast.FunctionDef | ast.Yield) for one in parents)
        or any(getattr(one, field, "") in names for one in parents for field in ("arg", "name"))
        or not (signs and signs.keys() <= operands and stores <= {one for _, one in groups})
        or body.node
        is not body.unit.revised.get(own := body.sources.function(body.function)[0], own)
    ):
        if -1 not in signs.values():
            admit(body)
        message = "negative infinity can only be compared, or start a minimum or maximum in a local"
        body.fail(
            Code.SUBSET,
            message,
            met,
            "use a small int or `None`",
        )
    changes: dict[ast.AST, ast.AST] = {}
    for one in extended:
        if isinstance(one, ast.BinOp):
            made = edited(Extended.__new__(Extended), value=edited(one), sign=0, adds=True)
            changes[one] = ast.copy_location(made, one)
    for one in (operands ^ (extended - stores)) | signs.keys():
        made = edited(
            Extended.__new__(Extended), value=edited(changes.get(one, one)), sign=signs.get(one, 0)
        )
        made.each = getattr(parents[one], "args", []) == [one] and one in operands
        changes[one] = ast.copy_location(made, one)
    revisions.restart(body, changes)


def _group(body: Body, node: ast.AST) -> tuple[list[ast.expr], ast.expr | None]:
    """The operands that an operation only compares or selects, and where the selected one goes."""
    match node:
        case ast.Assign([ast.Name() as target], value):
            return [value], target
        case ast.Name(ctx=ast.Store()) if isinstance(
            whole := parents_in(body.node)[node], ast.Tuple
        ):
            match parents_in(body.node)[whole]:
                case ast.Assign([_], ast.Tuple(values)) if len(values) == len(whole.elts):
                    if not any(isinstance(one, ast.Starred) for one in values):
                        return [values[whole.elts.index(node)]], node
        case ast.BinOp(left, ast.Add() | ast.Sub(), right):
            return [left, right], node
        case ast.Compare(left, ops, others) if all(isinstance(op, _COMPARING) for op in ops):
            return [left, *others], None
        case ast.Call() if any(statements.is_call_of(body, node, one) for one in (min, max)):
            match node.args, node.keywords:
                case [_, _, *_], []:
                    return node.args, node
                case [ast.GeneratorExp(item) | ast.ListComp(item)], [ast.keyword("default", last)]:
                    return [item, last], node
                case [items], [ast.keyword("default", last)]:
                    return [items, last], node
    return [], None
