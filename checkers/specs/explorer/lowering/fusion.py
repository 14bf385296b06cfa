"""Comprehensions over sets that are only made to be gone through: one loop in place of two.

    any(p(x) for x in {f(m) for m in messages if c(m)})   any(p(f(m)) for m in messages if c(m))

Only where how often an element comes up makes no difference, and where making the set cannot run
into a trap (an early end of the loop would hide it).
"""

from __future__ import annotations

from dataclasses import replace

from quorate.language.ir.nodes import Binder, Comprehension, Expr, Fold
from quorate.language.ir.walk import N, locals_bound, parts_of, rewritten, substituted

from .rewriting import conjunction, conjuncts
from .safety import cannot_trap

_BODY = 2
"""Nodes of an expression that may be written out for each use of what it stands for."""


def fused(node: N) -> N:
    """A tree with its comprehensions fused."""
    return rewritten(node, Comprehension, _fused)


def _fused(expr: Comprehension) -> Comprehension:
    if expr.fold in (Fold.SUM, Fold.MAP):
        return expr
    for position, binder in enumerate(expr.binders):
        source = binder.source
        if isinstance(source, Comprehension) and _can(expr, position, source):
            return _fused(_in_place(expr, position, source))
    return expr


def _can(expr: Comprehension, position: int, source: Comprehension) -> bool:
    if source.fold is not Fold.SET or not cannot_trap(source):
        return False
    inner = locals_bound(source)
    binders = list(expr.binders)
    binders[position] = replace(binders[position], source=expr.body)
    others = replace(expr, binders=tuple(binders))
    short = len(list(parts_of(source.body))) <= _BODY and not locals_bound(source.body)
    return short and not inner & locals_bound(others)


def _in_place(expr: Comprehension, position: int, source: Comprehension) -> Comprehension:
    binder = expr.binders[position]
    later: tuple[tuple[Binder, ...], Expr] = (expr.binders[position + 1 :], expr.body)
    condition = binder.condition
    if condition is not None:
        condition = substituted(condition, binder.name, source.body)
    rest, body = substituted(later, binder.name, source.body)
    *first, last = source.binders
    both = conjunction([*conjuncts(last.condition), *conjuncts(condition)])
    binders = (*expr.binders[:position], *first, replace(last, condition=both), *rest)
    return replace(expr, binders=binders, body=body)
