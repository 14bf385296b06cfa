"""Judges loops over built-in sets and dicts, whose order is an accident.

A loop whose rounds commute is accepted. The extension `loop_ties` deals with any other.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from typing import Any, TypeVar, cast

from ...evaluation.traps import may_overflow
from ...ir import walk
from ...ir.analysis.commutativity import IterationAccesses, LoopOrderAnalysis
from ...ir.analysis.definedness import FITS, KnownFacts
from ...ir.capacity import is_open
from ...ir.nodes import (
    Action,
    Apply,
    Bind,
    Binder,
    Change,
    Choose,
    Comprehension,
    Const,
    Expr,
    Fold,
    For,
    If,
    Index,
    Key,
    Local,
    Mutate,
    Op,
    Refinement,
    Require,
    Stmt,
)
from ...ir.types import BOOL, INT, BagType, DictType, SetType, strings
from ...ir.walk import bare
from ...symmetry.order_dependence import loops_in
from ..analysis import aliases
from ..analysis.ordering import OrderTracker
from ..core import construct
from ..core.builder import Builder
from ..core.context import LoopOrderVerdicts, OrderRiskLoops, loop_key
from ..dispatch import hooks

N = TypeVar("N")


def judged(body: Builder, root: N, doubts: OrderRiskLoops) -> N:
    """A translated unit with its checks for ties. Other loops become doubts, or errors."""
    loose = body.unit[OrderTracker].loose_loops
    verdicts = LoopOrderVerdicts(doubts, defaultdict(list), {})
    trees: tuple[Any, ...] = root.mapping if isinstance(root, Refinement) else (root,)
    for tree in trees:
        for loop, carried, known in loops_in(tree.body if isinstance(tree, Action) else tree):
            if loop_key(loop) not in loose:
                continue
            filled = body.unit[OrderTracker].filled_loosely[loop_key(loop)]
            rounds = LoopOrderAnalysis(_simplified(loop, filled), carried, known)
            accesses = rounds.touched.items()
            rounds.touched = dict(part for one in accesses for part in _by_field(*one))
            trouble = rounds.trouble()
            if (trouble and trouble.name) or may_hide(loop, carried, known):
                hooks.judge_ties(body, loop, rounds, verdicts)
    _, checks, filters = verdicts

    def visit(node: Any) -> Any:
        made = walk.mapped(node, visit)
        if id(node) in filters:
            made = replace(made, binder=construct.where(made.binder, filters[id(node)]))
        return (*checks[id(node)], made) if id(node) in checks else made

    return cast(N, visit(root)) if checks or filters else root


def may_hide(loop: For, carried: frozenset[str], known: KnownFacts) -> bool:
    """True if one round may disable the step, and another may fail other than for lack of room."""
    if all(construct.is_true(not_disabling(one)) for one in walk.statements_of(loop.body)):
        return False

    def roomy(node: Apply | Mutate) -> Apply | Mutate:
        if isinstance(node, Mutate):
            grows = node.change in (Change.ADD, Change.APPEND, Change.UNITE)
            return replace(node, change=Change.DISCARD) if grows else node
        wide = node.op is Op.COERCE and node.type == INT and may_overflow(node.args[0])
        return replace(node, label=FITS) if wide else node

    return LoopOrderAnalysis(walk.rewritten(loop, Apply | Mutate, roomy), carried, known).may_fail()


def _by_field(name: str, touched: IterationAccesses) -> Iterator[tuple[str, IterationAccesses]]:
    """Split the accesses to a variable by the first step that is a string in every change."""
    for at in range(min((len(one.keys) for one in touched.writes), default=0)):
        fields = [_field(one.keys, at) for one in touched.writes]
        if None not in fields:
            for field in dict.fromkeys(fields):
                reads = [one for one in touched.reads if _field(one[0], at) in (None, field)]
                writes = [one for one in touched.writes if _field(one.keys, at) == field]
                yield f"{field!r} in {name}", IterationAccesses(reads, writes)
            return
    yield name, touched


def _field(keys: tuple[Expr, ...], at: int) -> str | None:
    key = bare(keys[at]) if at < len(keys) else None
    return key.value if isinstance(key, Const) and isinstance(key.value, str) else None


def _simplified(loop: For, filled: frozenset[str]) -> For:
    """The loop in terms that `LoopOrderAnalysis` knows. The result is not well-typed.

    Indexes and fields are keys. The element is an entry of a set. Appending to a local in
    `filled` is a union, because that list is loose afterwards.
    """
    own = Local(loop.binder.type, loop.binder.name)
    tests = [one.args for one in walk.find(loop.body, Apply) if one.op is Op.CONTAINS]
    asked = [bare(whole) for whole, item in tests if bare(item) == own]

    def simple(node: Any) -> Any:
        match node:
            case Index(index) if getattr(index.type, "low", 0) >= 0 or is_open(index.type):
                return Key(index)
            case Apply(op=Op.FIELD, args=(whole,), name=name) if _is_mutable(whole):
                return Apply(node.type, Op.GET, (whole, Const(strings([name]), name)))
            case Apply(op=Op.AT):
                return replace(node, op=Op.GET)
            case Apply(op=Op.CONTAINS, args=(whole, item)) if isinstance(whole.type, SetType):
                return replace(node, op=Op.GET, args=(whole, own)) if bare(item) == own else node
            case Mutate(_, place, (item,)) if asked and isinstance(place.type, SetType):
                entry = replace(place, steps=(*place.steps, Key(own)))
                return replace(node, place=entry) if bare(item) == own else node
            case Bind(value=value) if isinstance(new := bare(value), Apply):
                if new.op is Op.CONCAT and node.name in filled:
                    return replace(node, value=replace(new, op=Op.UNION))
                if new.op in (Op.UNION, Op.DIFFERENCE) and bare(new.args[0]) in asked:
                    more = bare(new.args[1])
                    if isinstance(more, Apply) and (more.op, more.args) == (Op.SET, (own,)):
                        args = new.args[0], own, construct.truth(new.op is Op.UNION)
                        return replace(node, value=replace(new, op=Op.WITH, args=args))
        return node

    return walk.rewritten(loop, Index | Apply | Mutate | Bind, simple)


def _is_mutable(record: Expr) -> bool:
    return aliases.may_be_live(record.type) and not isinstance(record.type, DictType)


def changes_bag(stmt: Stmt) -> bool:
    """True if a statement may change a bag. The IR cannot do that to a copy."""
    changes = (one for one in walk.statements_of((stmt,)) if isinstance(one, Mutate))
    return any(isinstance(one.place.type, BagType) for one in changes)


def can_try(stmt: Stmt) -> bool:
    """True if a statement can run in every order."""
    return not (walk.has_choice((stmt,)) or changes_bag(stmt))


def stops_of(loop: For) -> list[Expr]:
    """The tests of flags with which a loop skips all its remaining rounds."""
    found: list[Expr] = []
    match loop.body:
        case (If(test, then, ()),):
            for part in walk.conjuncts(test):
                flag = construct.negation(part)
                if not isinstance(flag, Local) or flag.name not in walk.locals_bound(then):
                    break
                found.append(part)
    return found


def not_disabling(stmt: Stmt) -> Expr:
    """The condition that a statement itself does not disable the step."""
    match stmt:
        case Require(test):
            return test
        case Choose(Binder(source=source, condition=None)):
            op = getattr(source, "op", None)
            args = getattr(source, "args", ())
            if not (op is Op.DOMAIN or (op in (Op.SET, Op.SEQ) and args)):
                return construct.comparison(Op.LT, construct.integer(0), construct.size(source))
        case Choose(binder):
            return Comprehension(BOOL, Fold.ANY, (binder,), construct.truth(True))
    return construct.truth(True)
