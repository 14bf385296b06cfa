"""Operators of `Flag` and `IntFlag`. To engines, each combination is a member (see `enums.py`)."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable
from enum import Flag
from typing import Any

from quorate.language.base.diagnostics import Code
from quorate.language.ir.nodes import Const, Expr
from quorate.language.ir.types import EnumType
from quorate.language.values.enums import members_of

from ...core import symbols
from ...core.builder import Builder
from ...core.typing_rules import describe
from ...dispatch import blocks, hooks
from ...dispatch.tables import OPERATORS, SIGNS

_FUNCTIONS: dict[type, Callable[[Any, Any], Any]] = {
    ast.BitOr: operator.or_,
    ast.BitAnd: operator.and_,
    ast.BitXor: operator.xor,
}


@OPERATORS.entry(*((Flag, sign) for sign in _FUNCTIONS))
def combined(body: Builder, sign: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`|`, `&` or `^`. Of two unknown operands, it is computed on their positions."""
    if left.type != right.type or isinstance(left, Const) or isinstance(right, Const):
        return hooks.tabulated(body, node, _FUNCTIONS[type(sign)], left, right)
    assert isinstance(left.type, EnumType)
    every = list(members_of(body.shape.resolver.enums[left.type.name]).values())
    a, b = (hooks.tabulated(body, node, every.index, one) for one in (left, right))
    block = blocks.PureBlock(body, node)
    position = block.let(body.binary(sign, a, b, node))
    return block.done(hooks.constant_at(block, position, every, left.type))


@SIGNS.entry((Flag, ast.Invert))
def inverted(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """`~value`."""
    return hooks.tabulated(body, node, operator.invert, value)


@OPERATORS.entry((Flag, ast.In))
def contains(body: Builder, _: ast.In, part: Expr, whole: Expr, node: ast.expr) -> Expr | None:
    """`part in whole`."""
    if not symbols.is_flag(body, whole):
        return None
    if part.type != whole.type:
        message = f"{describe(whole.type)} is needed, this is {describe(part.type)}"
        body.fail(Code.TYPE, message, node)
    block = blocks.PureBlock(body, node)
    part = block.let(part)
    return block.done(block.equal(body.binary(ast.BitAnd(), part, whole, node), part))
