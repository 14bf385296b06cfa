"""Paths in the IR: a root, and the keys, indexes and fields that lead on from it."""

from __future__ import annotations

from ...ir.nodes import Apply, Assign, Bind, Const, Expr, Key, Local, Mutate, Op, Stmt
from ...ir.types import strings
from ...ir.walk import bare


def path_of(expr: Expr) -> tuple[Expr, list[Expr]]:
    """The root of an expression, and the keys, indexes and field names that lead on from it."""
    steps: list[Expr] = []
    while isinstance(expr, Apply) and expr.op in (Op.GET, Op.AT, Op.FIELD, Op.NARROW, Op.COERCE):
        named = [Const(strings([expr.name]), expr.name)] if expr.op is Op.FIELD else []
        steps[:0] = named or expr.args[1:]
        expr = expr.args[0]
    return expr, steps


def store_of(stmt: Stmt) -> tuple[str, list[Expr], Expr | None]:
    """The name that a statement changes, as in `reads`, the steps from it, and the stored value."""
    if isinstance(stmt, Assign | Mutate):
        steps = [one.key if isinstance(one, Key) else one.index for one in stmt.place.steps]
        return f"self.{stmt.place.var}", steps, stmt.value if isinstance(stmt, Assign) else None
    if not isinstance(stmt, Bind):
        return "", [], None
    steps = []
    value = bare(stmt.value)
    while isinstance(value, Apply) and value.op is Op.WITH:
        root, before = path_of(value.args[0])
        if not (isinstance(root, Local) and root.name == stmt.name and before == steps):
            break
        steps = [*steps, value.args[1]]
        value = bare(value.args[2])
    return stmt.name, steps, value
