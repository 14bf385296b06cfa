"""Operands that Python evaluates though their value may not be needed: they can still fail."""

from __future__ import annotations

from collections.abc import Iterable

from ..ir.dicts import is_item
from ..ir.nodes import Apply, Bind, Do, Expr, Op, Stmt
from ..ir.walk import parts_of
from .context import Body

_FAILING = Op.AT, Op.CHECK, Op.FLOORDIV, Op.MOD


def evaluated(body: Body, operands: Iterable[Expr]) -> list[Stmt]:
    """Statements that evaluate the operands with an index or a division in them."""
    return [
        Bind(body.unit.fresh("operand"), one.type, one, one.span)
        for one in operands
        if any(
            isinstance(part, Apply) and (part.op in _FAILING or is_item(part))
            for part in parts_of(one)
        )
    ]


def after(body: Body, operands: Iterable[Expr], result: Expr) -> Expr:
    """An expression that first evaluates operands which it would skip."""
    first = evaluated(body, operands)
    return Do(result.type, tuple(first), result, result.span) if first else result
