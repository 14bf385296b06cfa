"""Judges loops over built-in sets and dicts, whose order is an accident.

A loop whose rounds commute is accepted. One that picks an element by a test gets a run-time check
that there is no tie. One that plainly keeps the order is refused. Any other is tried in every order
at run time (`placement.py`).
"""

from __future__ import annotations

import ast
import re
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any, TypeVar, cast

from ...base.diagnostics import Code
from ...evaluation.traps import TIE, may_overflow
from ...ir import walk
from ...ir.analysis.commutativity import Rounds, Touched, is_key_of
from ...ir.analysis.definedness import FITS, Known
from ...ir.analysis.order_conditions import Claim, claim_of
from ...ir.capacity import is_open
from ...ir.nodes import (
    Action,
    Apply,
    Assign,
    Bind,
    Binder,
    Change,
    Choose,
    Comprehension,
    Const,
    Do,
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
from ...ir.types import BOOL, INT, BagType, DictType, SeqType, SetType, strings
from ...symmetry.order_dependence import loops_in
from ..analysis import aliases
from ..analysis.ordering import Orders
from ..core import construct
from ..core.builder import Builder
from ..core.context import Doubts, loop_key
from ..core.ir_paths import bare, store_of
from ..dispatch import blocks

N = TypeVar("N")


def judged(body: Builder, root: N, doubts: Doubts) -> N:
    """A translated unit with its checks for ties. Other loops become doubts, or errors."""
    loose = body.unit[Orders].loose_loops
    checks: dict[int, list[Stmt]] = defaultdict(list)  # by the statement that they precede
    filters: dict[int, Expr] = {}  # Elements whose rounds do nothing need not be permuted.
    trees: tuple[Any, ...] = root.mapping if isinstance(root, Refinement) else (root,)
    for tree in trees:
        for loop, carried, known in loops_in(tree.body if isinstance(tree, Action) else tree):
            if loop_key(loop) not in loose:
                continue
            found = _judge(body, loop, carried, known, doubts)
            for stmt, before in found or ():
                checks[id(stmt)] += before
            if found is None:
                doubts.orders.add(loop_key(loop))
                if (claim := claim_of(loop, carried, known)) and claim.tests:
                    test = construct.junction(Op.AND, claim.tests)
                    filters[id(loop)] = _preparing(body, claim)(test)

    def visit(node: Any) -> Any:
        made = walk.mapped(node, visit)
        if id(node) in filters:
            made = replace(made, binder=construct.where(made.binder, filters[id(node)]))
        return (*checks[id(node)], made) if id(node) in checks else made

    return cast(N, visit(root)) if checks or filters else root


def _judge(
    body: Builder, loop: For, carried: frozenset[str], known: Known, doubts: Doubts
) -> list[tuple[Stmt, list[Stmt]]] | None:
    """The checks to put before statements of a loop. None if it has to be tried in every order."""
    source, _ = body.unit[Orders].loose_loops[loop_key(loop)]
    filled = body.unit[Orders].filled_loosely[loop_key(loop)]
    rounds = Rounds(_simplified(loop, filled), carried, known)
    rounds.touched = dict(part for one in rounds.touched.items() for part in _by_field(*one))
    trouble = rounds.trouble()
    claim = claim_of(loop, carried, known) if trouble and trouble.name else None
    if claim is not None and _picks(loop, claim, rounds):
        return [(loop, _watched(body, loop, claim, source))]
    checks: list[tuple[Stmt, list[Stmt]]] = []
    while trouble is not None and trouble.name:
        touched = rounds.touched.pop(trouble.name)
        if not _is_only_stored(touched):
            if (trouble.kept and _is_unconditional(touched, loop)) or not can_try(loop):
                _refuse(body, loop, trouble.name)
            return None
        checks += _agreeing(body, loop, trouble.name, source)
        trouble = rounds.trouble()
    if not _may_hide(loop, carried, known):
        return checks
    if any(_wears_out(one, rounds) for one in rounds.touched.values()):
        if not can_try(loop):
            _refuse(body, loop, "broken")
        return None
    doubts.guards.add(loop_key(loop))
    return checks


def _refuse(body: Builder, loop: For, name: str) -> None:
    source, span = body.unit[Orders].loose_loops[loop_key(loop)]
    name, text = re.sub(r"_\d+$", "", name), ast.unparse(source)
    name = "the way out of this loop" if name in ("kept", "broken", "returned") else name
    message = f"{name} may depend on the order of Python's own sets and dicts, which is not fixed"
    advice = (
        f"take any element with `choose({text})`, "
        f"or loop in one fixed order: over `sorted({text})`, or for nodes `Set({text})`"
    )
    body.sink.error(Code.ORDER, message, span, advice)


def _is_unconditional(touched: Touched, loop: For) -> bool:
    """True if every round changes the same place, and none looks at it."""
    stops = stops_of(loop)
    return not touched.reads and all(
        loop.binder.name not in walk.locals_read(one.keys)
        and all(part in stops for test in one.guards for part in walk.conjuncts(test))
        for one in touched.writes
    )


def _picks(loop: For, claim: Claim, rounds: Rounds) -> bool:
    """True if a loop is there to pick one element, so that a tie shows its order."""
    if claim.same or not claim.tests:
        return bool(claim.same)
    if not can_try(loop):
        return not any(one.change is Change.APPEND for one in walk.find(loop.body, Mutate)) or bool(
            stops_of(loop)
        )
    tests = walk.conjuncts(cast(If, loop.body[-1]).condition)
    held = tuple(one for one in tests if one not in claim.tests)
    if any(one.op not in (Op.NOT, Op.IS_NONE) for one in walk.find(held, Apply)):
        return False
    changed = [one for one in rounds.touched.values() if one.writes]
    return bool(held) or all(map(_is_only_stored, changed))


def _may_hide(loop: For, carried: frozenset[str], known: Known) -> bool:
    """True if one round may disable the step, and another may fail other than for lack of room."""
    if all(construct.is_true(not_disabling(one)) for one in walk.statements_of(loop.body)):
        return False

    def roomy(node: Apply | Mutate) -> Apply | Mutate:
        if isinstance(node, Mutate):
            grows = node.change in (Change.ADD, Change.APPEND, Change.UNITE)
            return replace(node, change=Change.DISCARD) if grows else node
        wide = node.op is Op.COERCE and node.type == INT and may_overflow(node.args[0])
        return replace(node, label=FITS) if wide else node

    return Rounds(walk.rewritten(loop, Apply | Mutate, roomy), carried, known).may_fail()


def _wears_out(touched: Touched, rounds: Rounds) -> bool:
    """True if a round that succeeds as the first one may fail after others."""
    repeats = isinstance(rounds.loop.binder.source.type, SeqType)
    if touched.reads and touched.writes and (repeats or changes_bag(rounds.loop)):
        return True
    taking = [one for one in touched.writes if one.form in ("remove", "pop_first", "pop_last")]
    if len(taking) == 1 and not repeats:
        named = (*taking[0].keys, taking[0].value)
        return not any(one and is_key_of(one, rounds.element) for one in named)
    return bool(taking)


def _by_field(name: str, touched: Touched) -> Iterator[tuple[str, Touched]]:
    """Split the accesses to a variable by the first step that is a string in every change."""
    for at in range(min((len(one.keys) for one in touched.writes), default=0)):
        fields = [_field(one.keys, at) for one in touched.writes]
        if None not in fields:
            for field in dict.fromkeys(fields):
                reads = [one for one in touched.reads if _field(one[0], at) in (None, field)]
                writes = [one for one in touched.writes if _field(one.keys, at) == field]
                yield f"{field!r} in {name}", Touched(reads, writes)
            return
    yield name, touched


def _field(keys: tuple[Expr, ...], at: int) -> str | None:
    key = bare(keys[at]) if at < len(keys) else None
    return key.value if isinstance(key, Const) and isinstance(key.value, str) else None


def _is_only_stored(touched: Touched) -> bool:
    """True if rounds overwrite a whole variable or local under a test, and never read it."""
    plain = (one.form == "store" and one.guards and not one.steps for one in touched.writes)
    return all(plain) and not touched.reads


def _agreeing(
    body: Builder, loop: For, name: str, source: ast.expr
) -> Iterator[tuple[Stmt, list[Stmt]]]:
    """Checks that all rounds which store to a name store the same value."""
    first, stored = blocks.Block(body, source), None
    for stmt in walk.statements_of(loop.body):
        if isinstance(stmt, Assign | Bind) and store_of(stmt)[0] == name:
            kind = stmt.type if isinstance(stmt, Bind) else stmt.place.type
            stored = stored or first.empty(kind, 1)
            block = blocks.Block(body, source)
            block.span = loop.span or block.span
            value = block.let(block.listed(stmt.value))
            unset = construct.calculated(Op.EQ, construct.size(stored), 0)
            block.require(
                construct.junction(Op.OR, [unset, block.equal(stored, value)]), f"{TIE}for"
            )
            yield stmt, [*block.out, block.set(stored, value)]
    yield loop, first.out


def _simplified(loop: For, filled: frozenset[str]) -> For:
    """The loop in terms that `Rounds` knows. The result is not well-typed.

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


def _preparing(body: Builder, claim: Claim) -> Callable[[Expr], Expr]:
    """A function that gives a part of a claim the locals that it reads."""
    names = {one.name: body.unit.fresh(one.name) for one in claim.binds}

    def prepared(value: Expr) -> Expr:
        made = Do(value.type, claim.binds, value) if claim.binds else value
        return walk.rewritten(
            made, Local | Bind, lambda n: replace(n, name=names.get(n.name, n.name))
        )

    return prepared


def _watched(body: Builder, loop: For, claim: Claim, source: ast.expr) -> list[Stmt]:
    """Statements that trap unless a claim holds of the elements."""
    block = blocks.Block(body, source)
    block.span = loop.span or block.span
    prepared = _preparing(body, claim)
    binder = construct.where(loop.binder, prepared(construct.junction(Op.AND, claim.tests)))

    def distinct(*parts: Expr) -> Expr:
        value = parts[0] if len(parts) == 1 else construct.tuple_display(parts)
        return construct.size(block.gathered([binder], prepared(value)))

    groups = distinct(*claim.same) if claim.same else 1
    found = distinct(*claim.same, *claim.alike)
    block.require(construct.calculated(Op.LE, found, groups), f"{TIE}for")
    return block.out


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
            op, args = getattr(source, "op", None), getattr(source, "args", ())
            if not (op is Op.DOMAIN or (op in (Op.SET, Op.SEQ) and args)):
                return construct.comparison(Op.LT, construct.integer(0), construct.size(source))
        case Choose(binder):
            return Comprehension(BOOL, Fold.ANY, (binder,), construct.truth(True))
    return construct.truth(True)
