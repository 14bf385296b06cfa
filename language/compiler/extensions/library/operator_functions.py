"""The functions of `operator`, also from a constant dict."""

from __future__ import annotations

import ast
import operator
from typing import Any

from quorate.language.ir.nodes import Expr, Op
from quorate.language.ir.types import Type
from quorate.language.syntax.templates import edited, written

from ...core import construct
from ...core.builder import Builder
from ...core.context import LoadTimeConstant
from ...dispatch import blocks, hooks
from ...dispatch.tables import FUNCTIONS
from ...values import arguments

_OPERATORS: dict[Any, str] = {
    operator.add: "A + B", operator.sub: "A - B", operator.mul: "A * B", operator.mod: "A % B",
    operator.floordiv: "A // B", operator.and_: "A & B", operator.or_: "A | B",
    operator.xor: "A ^ B", operator.lshift: "A << B", operator.rshift: "A >> B",
    operator.lt: "A < B", operator.le: "A <= B", operator.eq: "A == B", operator.ne: "A != B",
    operator.ge: "A >= B", operator.gt: "A > B", operator.getitem: "A[B]",
    operator.neg: "-A", operator.not_: "not A", operator.invert: "~A",
    operator.contains: "B in A", operator.truth: "not not A", operator.pow: "A ** B",
}  # fmt: skip


@hooks.operator_from_table.register
def from_table(body: Builder, node: ast.Call) -> Expr | None:
    """`OPS[sign](a, b)`, for a constant dict of operators; None for any other call."""
    if not isinstance(lookup := node.func, ast.Subscript):
        return None
    table = getattr(body.meaning(lookup.value), "value", None)
    known = *_OPERATORS, min, max
    if type(table) is not dict or not table or any(one not in known for one in table.values()):
        return None

    def named(value: object) -> ast.Name:
        name = body.new_name(lookup.value)
        body.names[name.id] = LoadTimeConstant(value)
        return name

    block = blocks.PureBlock(body, node)
    numbers = {key: at for at, key in enumerate(table)}
    at = block.let(body.expression(edited(lookup, value=named(numbers))))
    made, *others = (body.expression(edited(node, func=named(one))) for one in table.values())
    for number, other in enumerate(others, 1):
        made = block.either(construct.calculated(Op.EQ, at, number), other, made)
    return block.done(made)


@FUNCTIONS.entry(*_OPERATORS)
def _operator(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    form = _OPERATORS[body.called(node)]
    given = arguments.given(body, node, *(name for name in "AB" if name in form))
    return body.expression(written(form, node, **given))
