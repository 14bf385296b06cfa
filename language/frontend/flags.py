"""Operators of `Flag` and `IntFlag`. To engines, each combination is a member (see `enums.py`)."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable
from enum import Flag
from typing import Any

from ..base.diagnostics import Code
from ..ir.nodes import Const, Expr
from ..ir.types import EnumType
from ..values.enums import members_of
from . import arithmetic, lowering, tabulation
from .context import Body
from .typing_rules import describe

OPERATORS: dict[type, Callable[[Any, Any], Any]] = {
    ast.BitOr: operator.or_,
    ast.BitAnd: operator.and_,
    ast.BitXor: operator.xor,
}


def is_flag(body: Body, value: Expr) -> bool:
    """True for a combination of flags."""
    kind = value.type
    return isinstance(kind, EnumType) and issubclass(
        body.shape.resolver.enums.get(kind.name, str), Flag
    )


def combined(body: Body, sign: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`|`, `&` or `^`. Of two unknown operands, it is computed on their positions."""
    if left.type != right.type or isinstance(left, Const) or isinstance(right, Const):
        return tabulation.tabulated(body, node, OPERATORS[type(sign)], left, right)
    assert isinstance(left.type, EnumType)
    every = list(members_of(body.shape.resolver.enums[left.type.name]).values())
    a, b = (tabulation.tabulated(body, node, every.index, one) for one in (left, right))
    block = lowering.Block(body, node)
    position = block.let(arithmetic.binary(body, sign, a, b, node))
    return block.done(tabulation.selected(block, position, every, left.type))


def inverted(body: Body, value: Expr, node: ast.expr) -> Expr:
    """`~value`."""
    return tabulation.tabulated(body, node, operator.invert, value)


def contains(body: Body, whole: Expr, part: Expr, node: ast.expr) -> Expr:
    """`part in whole`."""
    if part.type != whole.type:
        body.fail(
            Code.TYPE, f"{describe(whole.type)} is needed, this is {describe(part.type)}", node
        )
    block = lowering.Block(body, node)
    part = block.let(part)
    return block.done(block.equal(combined(body, ast.BitAnd(), part, whole, node), part))
