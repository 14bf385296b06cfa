"""Decides at run time if the order of loops over sets matters, by trying every order on copies.

A trial has a number. Each time that a loop picks one of `k` remaining elements, it takes a digit in
base `k` from that number. The trials go on up to the largest product of bases that any has met.
That covers all sequences of picks: with its last non-zero digit set to zero, a sequence has a
smaller number, and a product above its own number.
"""

from __future__ import annotations

import ast
import itertools
import math
from collections.abc import Callable

from quorate.language.evaluation.traps import (
    MOST_ORDERED,
    MOST_ORDERS,
    ORDER_MATTERS,
    TOO_MANY_ORDERS,
)
from quorate.language.ir import nodes
from quorate.language.ir.analysis.definedness import FITS
from quorate.language.ir.types import BOOL, IntType

from ...analysis.ordering import OrderTracker
from ...core import construct
from ...core.builder import Builder
from ...core.construct import calculated
from ...core.context import LoopKey, loop_key
from ...core.typing_rules import most_elements
from ...dispatch import blocks
from ...passes import set_loops
from ...passes.set_loops import can_try
from . import copies
from .copies import (
    ENDING,
    GOING,
    VIOLATED,
    Block,
    Names,
    ShadowLocals,
    each_statement,
    stored,
    unguarded,
    written,
)

_COUNT = IntType(0, MOST_ORDERS)


def orders_of(body: Builder, block: Block, loops: set[LoopKey]) -> int:
    """The number of trials that a block may need, or one more than are allowed."""
    count = 1
    for stmt in block:
        if isinstance(stmt, nodes.If):
            count *= max(orders_of(body, stmt.then, loops), orders_of(body, stmt.orelse, loops))
        elif isinstance(stmt, nodes.For):
            rounds = min(most_elements(stmt.binder.source.type), MOST_ORDERS.bit_length())
            count *= orders_of(body, stmt.body, loops) ** rounds
            if loop_key(stmt) in loops:
                picks = loop_key(stmt) in body.unit[OrderTracker].picks
                count *= max(1, rounds) if picks else math.factorial(rounds)
    return min(count, MOST_ORDERS + 1)


class LoopPermutationBuilder:
    """Builds the trials of one block. They vary the order of `loops`."""

    def __init__(self, body: Builder, span: nodes.SourceSpan | None, loops: set[LoopKey]) -> None:
        self.body = body
        self.span = span
        self.loops = loops
        self.digits, self.product, self.needed = (
            nodes.Local(_COUNT, body.unit.fresh(name)) for name in ("digits", "product", "needed")
        )
        self.ending = nodes.Local(ENDING, body.unit.fresh("ending"))
        self.places = itertools.count(3)  # the endings after `VIOLATED`
        self.outer = self._block()

    def _block(self) -> blocks.PureBlock:
        return blocks.PureBlock(self.body, ast.Constant(None), self.span)

    def check(self, block: Block, later: Names, unordered: Names) -> nodes.Stmt:
        """A statement that traps unless all orders end alike.

        They must agree on the state and on the locals in `later`. The lists among those that are
        `unordered` need only have the same elements.
        """
        copies = ShadowLocals(self.body, block, later)

        def compared(needed: Names) -> Block:
            out: Block = ()
            for one in written(self.body, block):
                out += self._as_before(copies.of(one), False)
            for local in stored(block, needed):
                out += self._as_before(copies.of(local), local.name in unordered)
            return out

        run = self._until_choice(block, later, compared)
        run = copies.used_in(each_statement(run, self._varied)) + compared(later)
        trial = (
            *copies.filled(copies.inputs),
            _set(self.product, construct.integer(1)),
            _set(self.ending, GOING),
            *unguarded(run, self.ending),
            *self._as_before(self.ending, False),
            _set(self.needed, calculated(nodes.Op.MAX, self.needed, self.product)),
        )
        self._repeat(trial, min(orders_of(self.body, block, self.loops), MOST_ORDERS))
        return nodes.Bind(
            self.body.unit.fresh("tried"), BOOL, self.outer.done(construct.truth(True))
        )

    def _until_choice(
        self, block: Block, later: Names, compared: Callable[[Names], Block]
    ) -> Block:
        """End at a statement that cannot be tried. All orders have to arrive there alike."""
        out: list[nodes.Stmt] = []
        for at, stmt in enumerate(block):
            if can_try(stmt):
                out.append(stmt)
            elif isinstance(stmt, nodes.If):
                after = copies.live(block[at + 1 :], later)
                arms = stmt.then, stmt.orelse
                then, orelse = (self._until_choice(arm, after, compared) for arm in arms)
                out.append(nodes.If(stmt.condition, then, orelse))
            else:
                place = construct.integer(next(self.places))
                return *out, *compared(copies.live(block[at:], later)), *self._ended(place)
        return tuple(out)

    def _ended(self, how: nodes.Expr) -> Block:
        return _set(self.ending, how), nodes.Require(construct.truth(False))

    def _repeat(self, trial: Block, most: int) -> None:
        """Count the trials in batches, so that few idle rounds follow the last."""
        width = min(most, 72)
        batches, batch = self.outer.below(construct.integer(-(-most // width)))
        offsets, offset = self.outer.below(construct.integer(width))
        start = calculated(nodes.Op.MUL, batch, width)
        number = calculated(nodes.Op.ADD, start, offset)
        self.outer.out.append(_set(self.needed, construct.integer(1)))
        binders = [
            construct.where(binder, calculated(nodes.Op.LT, value, self.needed))
            for binder, value in ((batches, start), (offsets, number))
        ]
        self.outer.loop(binders, _set(self.digits, number), *trial)

    def _as_before(self, value: nodes.Local, unordered: bool) -> Block:
        """Compare a result with that of the trial before."""
        block = self._block()
        kept = self.outer.empty(value.type, 1)
        earlier, old = block.each(kept)
        same = _same_elements(block, old, value) if unordered else _equal(old, value)
        block.require(nodes.Comprehension(BOOL, nodes.Fold.ALL, (earlier,), same), ORDER_MATTERS)
        return *block.out, _set(kept, block.listed(value))

    def _varied(self, stmt: nodes.Stmt) -> Block:
        match stmt:
            case nodes.For() if loop_key(stmt) in self.loops:
                return self._permuted(stmt)
            case nodes.Bind(value=nodes.Apply(op=nodes.Op.CHECK, name="assert", args=(claim,))):
                # If it fails in every order, the step itself will report that.
                return (nodes.If(construct.negation(claim), self._ended(VIOLATED)),)
        return (stmt,)

    def _permuted(self, loop: nodes.For) -> Block:
        """A loop in the order that the digits give."""
        block = self._block()
        gather = self._block()
        pick = self._block()
        own = nodes.Local(loop.binder.type, loop.binder.name)
        rest = block.empty(own.type, max(1, min(construct.rounds_of([loop.binder]), MOST_ORDERED)))
        left = construct.size(rest)
        gather.require(calculated(nodes.Op.LT, left, MOST_ORDERED), TOO_MANY_ORDERS)
        longer = _set(rest, block.joined(rest, block.listed(own)))
        block.loop([loop.binder], *gather.out, longer)
        base = pick.local(calculated(nodes.Op.MAX, left, 1))
        product = calculated(nodes.Op.MUL, self.product, base)
        pick.require(calculated(nodes.Op.LE, product, MOST_ORDERS), TOO_MANY_ORDERS)
        at = pick.local(calculated(nodes.Op.MOD, self.digits, base))
        others = pick.joined(pick.take(rest, at), pick.drop(rest, calculated(nodes.Op.ADD, at, 1)))
        picks = loop_key(loop) in self.body.unit[OrderTracker].picks
        rounds, _ = block.below(calculated(nodes.Op.MIN, left, 1) if picks else left)
        block.loop(
            [construct.where(rounds, construct.junction(nodes.Op.AND, set_loops.stops_of(loop)))],
            *pick.out,
            _set(self.product, product),
            _set(self.digits, calculated(nodes.Op.FLOORDIV, self.digits, base)),
            _set(own, pick.at(rest, at)),
            _set(rest, others),
            *loop.body,
        )
        return tuple(block.out)


def _set(local: nodes.Local, value: nodes.Expr) -> nodes.Stmt:
    if value.type != local.type:
        value = nodes.Apply(local.type, nodes.Op.COERCE, (value,), label=FITS)
    return nodes.Bind(local.name, local.type, value)


def _equal(one: nodes.Expr, other: nodes.Expr) -> nodes.Expr:
    return construct.comparison(nodes.Op.EQ, one, other)


def _same_elements(block: blocks.PureBlock, one: nodes.Expr, other: nodes.Expr) -> nodes.Expr:
    binder, item = block.each(one)
    counts = [
        block.count([construct.where(inner, _equal(element, item))])
        for inner, element in map(block.each, (one, other))
    ]
    alike = nodes.Comprehension(BOOL, nodes.Fold.ALL, (binder,), _equal(*counts))
    return construct.junction(
        nodes.Op.AND, [_equal(construct.size(one), construct.size(other)), alike]
    )
