"""Splits a condition into the filters of a loop, also through negations, and joins them again."""

from __future__ import annotations

from quorate.language.ir.nodes import Apply, Expr, Op


def conjuncts(expr: Expr | None) -> list[Expr]:
    """The conditions that have to hold, one after the other, for a condition to hold."""
    match expr:
        case None:
            return []
        case Apply(op=Op.AND, args=args):
            return [item for arg in args for item in conjuncts(arg)]
        case Apply(op=Op.NOT, args=(Apply(op=Op.NOT, args=(inner,)),)):
            return conjuncts(inner)
        case Apply(type=kind, op=Op.NOT, args=(Apply(op=Op.OR, args=args),)):
            return [item for arg in args for item in conjuncts(Apply(kind, Op.NOT, (arg,)))]
    return [expr]


def conjunction(items: list[Expr]) -> Expr | None:
    """The conditions as one; None where there are none."""
    if len(items) < 2:
        return items[0] if items else None
    return Apply(items[0].type, Op.AND, tuple(items))
