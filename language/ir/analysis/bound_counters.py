"""Finds the variables that a spec has only to keep its model finite, such as a count of crashes."""

from __future__ import annotations

from ..nodes import Apply, Assign, Const, Op, Path, Require, SpecIR, Var
from ..walk import bare, children, find, state_read


def bound_counters(ir: SpecIR) -> frozenset[str]:
    """The numbers that steps only count up, and that nothing reads but the model's bounds."""
    bounds = tuple(guard for guard in find(ir, Require) if guard.beyond)
    counted: set[str] = set()
    used: set[str] = set()
    parts = [part for part in children(ir) if part is not ir.constraint]
    while parts:
        match part := parts.pop():
            case Require() if part.beyond:
                pass
            case Assign() if _is_increment(part):
                counted.add(part.place.var)
            case Var(name=name) | Path(var=name):
                used.add(name)
                parts += children(part)
            case _:
                parts += children(part)
    return (state_read((*bounds, ir.constraint)) & counted) - used


def _is_increment(store: Assign) -> bool:
    match bare(store.value):
        case Apply(op=Op.ADD, args=(Var(name=name), Const())):
            return name == store.place.var
    return False
