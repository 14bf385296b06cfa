"""Python's operators and functions on ints and bools, in terms of the IR's + - * // %."""

from __future__ import annotations

import ast

from ...ir.nodes import Apply, Bind, Const, Expr, Local, Op, Var
from ...ir.types import INT, BoolType, IntType, is_subtype
from ..core import construct
from ..core.builder import Builder
from ..dispatch.blocks import PureBlock


class IntExprBuilder(PureBlock):
    """Builds an int expression whose operands are evaluated once, in order."""

    def held(self, value: Expr) -> Expr:
        """Evaluate now; the result may be used any number of times."""
        if isinstance(value, Const | Local | Var):
            return value
        name = self.body.unit.fresh("operand")
        self.out.append(Bind(name, value.type, value, self.span))
        return Local(value.type, name)

    def apply(self, op: Op, *operands: Expr | int) -> Expr:
        """An arithmetic operator or a comparison."""
        args = [construct.integer(one) if isinstance(one, int) else one for one in operands]
        if op in (Op.MUL, Op.FLOORDIV) and args[1] == construct.integer(1):
            return args[0]
        if op in (Op.ADD, Op.MUL) and args[0] == construct.integer(int(op is Op.MUL)):
            return args[1]
        if op in (Op.EQ, Op.LT):
            return construct.comparison(op, args[0], args[1], self.span)
        return construct.arithmetic(op, args, self.span)

    def bounded(self, value: Expr, low: int, high: int, label: str = "") -> Expr:
        """A value with tighter bounds than interval arithmetic finds."""
        kind = IntType(max(low, INT.low), min(high, INT.high))
        if is_subtype(value.type, kind):
            return value
        return Apply(kind, Op.COERCE, (value,), label=label, span=self.span)


def is_number(value: Expr) -> bool:
    """True for an int or a bool."""
    return isinstance(value.type, IntType | BoolType)


def compared(body: Builder, left: Expr, right: Expr, node: ast.expr) -> tuple[Expr, Expr]:
    """The operands of a comparison; of two numbers, a bool becomes 0 or 1."""
    if is_number(left) and is_number(right):
        return body.require_int(left, node), body.require_int(right, node)
    return left, right
