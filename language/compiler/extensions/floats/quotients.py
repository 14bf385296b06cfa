"""Exact uses of `/` on ints: rounded, or compared with an int."""

from __future__ import annotations

import ast
import math
from typing import Any

from quorate.language.evaluation.traps import NO_NUMBER
from quorate.language.ir.nodes import Expr, Op
from quorate.language.ir.types import IntType, is_subtype

from ...core import construct, symbols
from ...core.builder import Builder
from ...dispatch import hooks

_EXACT = IntType(-(2**52), 2**52)
"""Ints that a float holds exactly, with a bit to spare."""


def rounded(body: Builder, function: Any, node: ast.expr) -> Expr | None:
    """`ceil`, `floor` or `int` of a quotient; None for any other expression.

    Within `_EXACT`, rounding moves no quotient onto or across an int.
    """
    if not (isinstance(node, ast.BinOp) and symbols.is_quotient(body, node)):
        return None
    above, below = (body.int_expression(one) for one in (node.left, node.right))
    if not is_subtype(above.type, _EXACT):
        above = body.coerce(above, _EXACT, node, NO_NUMBER)
    calculated = construct.calculated
    down = calculated(Op.FLOORDIV, above, below)
    up = calculated(Op.NEG, calculated(Op.FLOORDIV, calculated(Op.NEG, above), below))
    if function is int and min(construct.bounds(one).low for one in (above, below)) < 0:
        return calculated(Op.MAX, down, calculated(Op.MIN, up, 0))
    return up if function is math.ceil else down


@hooks.compared_operands.register
def compared_quotients(
    body: Builder, op: ast.cmpop, left: ast.expr, right: ast.expr
) -> tuple[Expr, Expr]:
    """The operands of `<` and its relatives. `votes > n / 2` becomes `votes > n // 2`."""
    down = isinstance(op, ast.Gt | ast.LtE)
    if (first := rounded(body, math.ceil if down else math.floor, left)) is not None:
        return first, body.expression(right)
    first = body.expression(left)
    second = rounded(body, math.floor if down else math.ceil, right)
    return first, second or body.expression(right)
