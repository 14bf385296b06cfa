"""Turns a loop that only searches into `any(...)`.

`for n in nodes: if bad(n): return False` changes nothing until it stops, and what it does then is
the same for every element. As a quantifier it keeps symmetry, stops early and can be proved.
"""

from __future__ import annotations

from dataclasses import replace

from ...ir.nodes import Bind, Comprehension, Const, Do, Expr, Fold, For, If, Op, Stmt
from ...ir.types import BOOL
from ...ir.walk import locals_bound, locals_read, statements_of
from ..core import construct

Block = tuple[Stmt, ...]


def as_search(loop: For, flag: str, outer: frozenset[str]) -> tuple[Expr, Block] | None:
    """The condition that a loop stops, and its last statements then. None if it does more.

    The loop stops by setting `flag`. `outer` are the locals that exist before it.
    """
    endings: list[Block] = []

    def stops(body: Block, varying: frozenset[str]) -> Expr | None:
        match body:
            case (*before, Bind(name)) if name == flag:
                count = next(i for i in range(len(body)) if _is_fixed(tuple(before), i, varying))
                endings.append(body[count:-1])
                return _after(body[:count], construct.truth(True), outer | varying)
            case (*_, If(condition, then, orelse) as last) if flag in locals_bound(last):
                first = body[:-1]
                yes, no = (stops(arm, varying | locals_bound(first)) for arm in (then, orelse))
                if yes is None or no is None:
                    return None
                return _after(first, _either(condition, yes, no), outer | varying)
        return _after(body, construct.truth(False), outer | varying)

    test = stops(loop.body, frozenset({loop.binder.name}))
    if test is None or any(ending != endings[0] for ending in endings):
        return None
    return Comprehension(BOOL, Fold.ANY, (loop.binder,), test, span=loop.span), endings[0]


def _is_fixed(body: Block, start: int, varying: frozenset[str]) -> bool:
    """True if the statements from `start` on read nothing that belongs to the round."""
    return not locals_read(body[start:]) & (varying | locals_bound(body[:start]))


def _after(first: Block, value: Expr, taken: frozenset[str]) -> Expr | None:
    """A value after some statements. None if they change the state or a local that is taken."""
    pure = all(isinstance(stmt, Bind | If | For) for stmt in statements_of(first))
    if not pure or locals_bound(first) & taken:
        return None
    return Do(value.type, first, value, value.span) if first else value


def _either(test: Expr, then: Expr, orelse: Expr) -> Expr:
    if isinstance(orelse, Const) and not isinstance(then, Const):
        return _either(construct.negation(test), orelse, then)
    if construct.is_true(then):
        return construct.junction(Op.OR, [test, orelse], test.span)
    if construct.is_false(then):
        return construct.junction(Op.AND, [_opposite(test), orelse], test.span)
    return construct.conditional(test, then, orelse, test.span)


def _opposite(test: Expr) -> Expr:
    if isinstance(test, Comprehension) and test.fold is Fold.ANY:
        return replace(test, fold=Fold.ALL, body=_opposite(test.body))
    return construct.negation(test, test.span)


def as_formula(body: Block, result: str, taken: frozenset[str] = frozenset()) -> Expr | None:
    """The bool that statements store to `result`, as one expression. None if there is none."""
    match body:
        case (*_, Bind(name, _, value)) if name == result:
            return _after(body[:-1], value, taken)
        case (*_, If(condition, then, orelse)):
            inner = taken | locals_bound(body[:-1])
            yes, no = (as_formula(arm, result, inner) for arm in (then, orelse))
            if yes is not None and no is not None:
                return _after(body[:-1], _either(condition, yes, no), taken)
    return None
