"""Prepares a tie in `min` or `max` over a dict for trials, as in `v, n = c.most_common(1)[0]`.

Such a tie is often harmless, because a test of the count follows. The loop that picks a candidate
moves out of its expression, so that `placement.py` can try the code after it with each.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TypeVar, cast

from quorate.language.ir.capacity import is_open
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Bind,
    Do,
    Expr,
    For,
    If,
    Local,
    Op,
    Refinement,
    Stmt,
)
from quorate.language.ir.walk import locals_read, rewritten, statements_of

from ...analysis.ordering import OrderTracker
from ...core.context import CompileUnit, LoopKey, loop_key

N = TypeVar("N")


def lifted(unit: CompileUnit, root: N, found: set[LoopKey]) -> N:
    """A unit in which the ties of stores to locals are statements. `found` gains their loops."""

    def lift(store: Bind) -> Bind | tuple[Stmt, ...]:
        if not _has_tie(unit, store.value):
            return store
        out: list[Stmt] = []
        value = _flat(unit, store.value, out)
        loops = (one for one in statements_of(out) if isinstance(one, For))
        found.update({*map(loop_key, loops)} & unit[OrderTracker].picks.keys())
        return *out, replace(store, value=value)

    if not unit[OrderTracker].picks or isinstance(root, Refinement):
        return root
    if not isinstance(root, Action):
        return rewritten(root, Bind, lift)
    # The guards that give parameters their values have to come before any trial.
    drawn = {one.name for one in root.parameters if is_open(one.type)}
    at = 0
    while drawn and at < len(root.body):
        drawn = drawn - locals_read(root.body[at])
        at = at + 1
    made = replace(root, body=root.body[:at] + rewritten(root.body[at:], Bind, lift))
    return cast(N, made) if found else root


def _has_tie(unit: CompileUnit, value: Expr) -> bool:
    match value:
        case Do(_, body, result):
            loops = (one for one in statements_of(body) if isinstance(one, For))
            here = any((one.span, one.binder.name) in unit[OrderTracker].picks for one in loops)
            return here or _has_tie(unit, result)
        case Apply(op=op, args=args) if op not in (Op.AND, Op.OR):
            return any(_has_tie(unit, one) for one in args)
    return False


def _flat(unit: CompileUnit, value: Expr, out: list[Stmt]) -> Expr:
    """A local with a value, which is computed by statements in `out`."""
    result = Local(value.type, unit.fresh("held"))

    def arm(part: Expr) -> tuple[Stmt, ...]:
        inner: list[Stmt] = []
        last = Bind(result.name, result.type, _flat(unit, part, inner))
        return *inner, last

    match value if _has_tie(unit, value) else None:
        case Do(_, body, last):
            checks = unit[OrderTracker].picks.values()
            body = tuple(one for one in body if not (isinstance(one, Bind) and one.name in checks))
            # The same expression may stand elsewhere too, so it gets new names.
            own = (one.name for one in statements_of(body) if isinstance(one, Bind))
            names = {name: unit.fresh(name) for name in dict.fromkeys(own)}
            block = (*body, *arm(last))
            out += rewritten(
                block, Local | Bind, lambda n: replace(n, name=names.get(n.name, n.name))
            )
        case Apply(op=Op.IF, args=(test, then, orelse)):
            out.append(If(_flat(unit, test, out), arm(then), arm(orelse)))
        case Apply(args=args) as whole:
            args = tuple(_flat(unit, one, out) for one in args)
            out.append(Bind(result.name, result.type, replace(whole, args=args)))
        case _:
            out.append(Bind(result.name, result.type, value))
    return result
