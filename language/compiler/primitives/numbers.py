"""Functions of ints and bools."""

from __future__ import annotations

import ast

from ...base.diagnostics import Code
from ...ir.nodes import Expr, Op
from ...ir.types import IntType, Type, is_string
from ..core import construct
from ..core.builder import Builder
from ..dispatch import hooks
from ..dispatch.tables import FUNCTIONS
from ..functions.signatures import primitive, without_keywords
from ..values import arguments, enumerations, none_checks
from ..values.arithmetic import IntExprBuilder


@without_keywords(bool)
def _bool(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    """`bool(x)`."""
    if len(node.args) > 1:
        body.fail(Code.CALL, "bool() takes one value", node)
    return body.condition(node.args[0]) if node.args else construct.truth(False)


@FUNCTIONS.entry(int)
def _int(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    if whole := hooks.truncated(body, node):
        return whole
    arguments.refuse_keywords(body, node)
    if not node.args:
        return construct.integer(0, body.span(node))
    (given,) = arguments.exactly(body, node, 1)
    value = none_checks.operand(body, given)
    if is_string(value.type):
        return hooks.apply_to_scalars(body, node, int, value)
    return body.require_int(enumerations.as_number(body, value), given)


@primitive(abs, IntType)
def _abs(body: Builder, node: ast.Call, number: Expr) -> Expr:
    steps = IntExprBuilder(body, node)
    number = steps.held(number)
    larger = steps.apply(Op.MAX, number, steps.apply(Op.NEG, number))
    return steps.done(steps.apply(Op.MAX, larger, 0))  # tells the type that it is not negative


@primitive(pow, IntType, IntType)
def _pow(body: Builder, node: ast.Call, base: Expr, exponent: Expr) -> Expr:
    return body.binary(ast.Pow(), base, exponent, node)


@primitive(divmod, IntType, IntType)
def _divmod(body: Builder, node: ast.Call, *numbers: Expr) -> Expr:
    steps = IntExprBuilder(body, node)
    operands = [steps.held(one) for one in numbers]
    both = [steps.apply(op, *operands) for op in (Op.FLOORDIV, Op.MOD)]
    return steps.done(construct.tuple_display(both, steps.span))
