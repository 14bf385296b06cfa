"""Loops over built-in sets and dicts whose rounds may not commute.

One that picks an element by a test gets a run-time check that there is no tie. One that plainly
keeps the order is refused. Any other is tried in every order at run time (`order_trials`).
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import cast

from ...base.diagnostics import Code
from ...evaluation.traps import TIE
from ...ir import walk
from ...ir.analysis.commutativity import IterationAccesses, LoopOrderAnalysis, is_key_of
from ...ir.analysis.order_conditions import CommuteCondition, commute_condition
from ...ir.nodes import Apply, Assign, Bind, Change, Do, Expr, For, If, Local, Mutate, Op, Stmt
from ...ir.types import SeqType
from ..analysis.ordering import OrderTracker
from ..core import construct
from ..core.builder import Builder
from ..core.context import LoopOrderVerdicts, OrderRiskLoops, loop_key
from ..core.ir_paths import store_of
from ..dispatch import blocks, hooks
from ..passes import set_loops


@hooks.judge_ties.register
def judge(body: Builder, loop: For, rounds: LoopOrderAnalysis, verdicts: LoopOrderVerdicts) -> None:
    """Give a loop its checks for ties, leave it to the trials of order, or refuse it."""
    found = _judge(body, loop, rounds, verdicts.doubts)
    for stmt, before in found or ():
        verdicts.checks[id(stmt)] += before
    if found is None:
        verdicts.doubts.orders.add(loop_key(loop))
        if (claim := commute_condition(loop, rounds.carried, rounds.known)) and claim.tests:
            test = construct.junction(Op.AND, claim.tests)
            verdicts.filters[id(loop)] = _preparing(body, claim)(test)


def _judge(
    body: Builder, loop: For, rounds: LoopOrderAnalysis, doubts: OrderRiskLoops
) -> list[tuple[Stmt, list[Stmt]]] | None:
    """The checks to put before statements of a loop. None if it has to be tried in every order."""
    source, _ = body.unit[OrderTracker].loose_loops[loop_key(loop)]
    trouble = rounds.trouble()
    claim = trouble and trouble.name and commute_condition(loop, rounds.carried, rounds.known)
    if claim and _picks(loop, claim, rounds):
        return [(loop, _watched(body, loop, claim, source))]
    checks: list[tuple[Stmt, list[Stmt]]] = []
    while trouble is not None and trouble.name:
        touched = rounds.touched.pop(trouble.name)
        if not _is_only_stored(touched):
            if (trouble.kept and _is_unconditional(touched, loop)) or not set_loops.can_try(loop):
                _refuse(body, loop, trouble.name)
            return None
        checks += _agreeing(body, loop, trouble.name, source)
        trouble = rounds.trouble()
    if not set_loops.may_hide(loop, rounds.carried, rounds.known):
        return checks
    if any(_wears_out(one, rounds) for one in rounds.touched.values()):
        if not set_loops.can_try(loop):
            _refuse(body, loop, "broken")
        return None
    doubts.guards.add(loop_key(loop))
    return checks


def _refuse(body: Builder, loop: For, name: str) -> None:
    source, span = body.unit[OrderTracker].loose_loops[loop_key(loop)]
    name = re.sub(r"_\d+$", "", name)
    text = ast.unparse(source)
    name = "the way out of this loop" if name in ("kept", "broken", "returned") else name
    message = f"{name} may depend on the order of Python's own sets and dicts, which is not fixed"
    advice = (
        f"take any element with `choose({text})`, "
        f"or loop in one fixed order: over `sorted({text})`, or for nodes `Set({text})`"
    )
    body.sink.error(Code.ORDER, message, span, advice)


def _is_unconditional(touched: IterationAccesses, loop: For) -> bool:
    """True if every round changes the same place, and none looks at it."""
    stops = set_loops.stops_of(loop)
    return not touched.reads and all(
        loop.binder.name not in walk.locals_read(one.keys)
        and all(part in stops for test in one.guards for part in walk.conjuncts(test))
        for one in touched.writes
    )


def _picks(loop: For, claim: CommuteCondition, rounds: LoopOrderAnalysis) -> bool:
    """True if a loop is there to pick one element, so that a tie shows its order."""
    if claim.same or not claim.tests:
        return bool(claim.same)
    if not set_loops.can_try(loop):
        appends = any(one.change is Change.APPEND for one in walk.find(loop.body, Mutate))
        return not appends or bool(set_loops.stops_of(loop))
    tests = walk.conjuncts(cast(If, loop.body[-1]).condition)
    held = tuple(one for one in tests if one not in claim.tests)
    if any(one.op not in (Op.NOT, Op.IS_NONE) for one in walk.find(held, Apply)):
        return False
    changed = [one for one in rounds.touched.values() if one.writes]
    return bool(held) or all(map(_is_only_stored, changed))


def _wears_out(touched: IterationAccesses, rounds: LoopOrderAnalysis) -> bool:
    """True if a round that succeeds as the first one may fail after others."""
    repeats = isinstance(rounds.loop.binder.source.type, SeqType)
    if touched.reads and touched.writes and (repeats or set_loops.changes_bag(rounds.loop)):
        return True
    taking = [one for one in touched.writes if one.form in ("remove", "pop_first", "pop_last")]
    if len(taking) == 1 and not repeats:
        named = (*taking[0].keys, taking[0].value)
        return not any(one and is_key_of(one, rounds.element) for one in named)
    return bool(taking)


def _is_only_stored(touched: IterationAccesses) -> bool:
    """True if rounds overwrite a whole variable or local under a test, and never read it."""
    plain = (one.form == "store" and one.guards and not one.steps for one in touched.writes)
    return all(plain) and not touched.reads


def _agreeing(
    body: Builder, loop: For, name: str, source: ast.expr
) -> Iterator[tuple[Stmt, list[Stmt]]]:
    """Checks that all rounds which store to a name store the same value."""
    first = blocks.PureBlock(body, source)
    stored = None
    for stmt in walk.statements_of(loop.body):
        if isinstance(stmt, Assign | Bind) and store_of(stmt)[0] == name:
            kind = stmt.type if isinstance(stmt, Bind) else stmt.place.type
            stored = stored or first.empty(kind, 1)
            block = blocks.PureBlock(body, source, loop.span)
            value = block.let(block.listed(stmt.value))
            unset = construct.calculated(Op.EQ, construct.size(stored), 0)
            agrees = construct.junction(Op.OR, [unset, block.equal(stored, value)])
            block.require(agrees, f"{TIE}for")
            yield stmt, [*block.out, block.set(stored, value)]
    yield loop, first.out


def _preparing(body: Builder, claim: CommuteCondition) -> Callable[[Expr], Expr]:
    """A function that gives a part of a claim the locals that it reads."""
    names = {one.name: body.unit.fresh(one.name) for one in claim.binds}

    def prepared(value: Expr) -> Expr:
        made = Do(value.type, claim.binds, value) if claim.binds else value
        return walk.rewritten(
            made, Local | Bind, lambda n: replace(n, name=names.get(n.name, n.name))
        )

    return prepared


def _watched(body: Builder, loop: For, claim: CommuteCondition, source: ast.expr) -> list[Stmt]:
    """Statements that trap unless a claim holds of the elements."""
    block = blocks.PureBlock(body, source, loop.span)
    prepared = _preparing(body, claim)
    binder = construct.where(loop.binder, prepared(construct.junction(Op.AND, claim.tests)))

    def distinct(*parts: Expr) -> Expr:
        value = parts[0] if len(parts) == 1 else construct.tuple_display(parts)
        return construct.size(block.gathered([binder], prepared(value)))

    groups = distinct(*claim.same) if claim.same else 1
    found = distinct(*claim.same, *claim.alike)
    block.require(construct.calculated(Op.LE, found, groups), f"{TIE}for")
    return block.out
