"""Places the run-time checks that `set_loops.py` asks for in an encoded unit."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, TypeVar, cast

from quorate.language.evaluation.traps import MOST_ORDERS
from quorate.language.ir import dicts
from quorate.language.ir.capacity import parts
from quorate.language.ir.nodes import (
    Action,
    Bind,
    Binder,
    Choose,
    Do,
    For,
    If,
    Local,
    Refinement,
    Require,
    Stmt,
)
from quorate.language.ir.types import BOOL, SeqType
from quorate.language.ir.walk import has_choice, locals_bound, locals_read, mapped, statements_of

from ...analysis.ordering import OrderTracker
from ...core import construct
from ...core.builder import Builder
from ...core.context import OrderRiskLoops, loop_key
from ...dispatch import hooks
from ...passes import set_loops
from ...passes.set_loops import can_try
from . import permutations, ties
from .copies import (
    ENDING,
    GOING,
    Block,
    Names,
    ShadowLocals,
    each_statement,
    live,
    stored,
    unfiltered,
    unguarded,
)

N = TypeVar("N")


@hooks.try_orders.register
def checked(body: Builder, root: N, doubts: OrderRiskLoops) -> N:
    """A unit with the checks."""
    doubts.orders.update(body.unit[OrderTracker].drained)
    plain = dicts.unencoded(root)
    root = ties.lifted(body.unit, root, doubts.orders)
    if not (doubts.orders or doubts.guards):
        return root
    placer = _OrderCheckInserter(body, doubts)
    made: Any
    if isinstance(root, Refinement):
        return replace(root, mapping=placer.inside(root.mapping))
    if isinstance(root, tuple):
        return cast(N, placer.block(root, frozenset()))
    if isinstance(root, Action):
        made = replace(root, body=placer.block(root.body, frozenset()))
    else:
        made = placer.inside(root)
    dicts.remember(made, plain)  # The checks treat all orders alike.
    return cast(N, made)


class _OrderCheckInserter:
    """`later` is always the locals that are read after the statements at hand."""

    def __init__(self, body: Builder, doubts: OrderRiskLoops) -> None:
        self.body = body
        self.doubts = doubts

    def inside(self, node: Any) -> Any:
        """Check the loops inside expressions."""
        if isinstance(node, Do):
            result = Bind(self.body.unit.fresh("result"), node.type, node.result)
            *first, last = self.block((*node.body, result), frozenset({result.name}))
            return replace(node, body=tuple(first), result=cast(Bind, last).value)
        return mapped(node, self.inside)

    def block(self, block: Block, later: Names) -> Block:
        out: list[Stmt] = []
        while block:
            length = self._tried(block, later)
            first = block[: length or 1]
            block = block[length or 1 :]
            after = live(block, later)
            if length:
                out.append(self._trials(first, after))
            covered = length and can_try(first[-1])
            out += first if covered else (*first[:-1], *self._own(first[-1], after))
        return tuple(out)

    def _own(self, stmt: Stmt, later: Names) -> Block:
        """Check the parts of a statement."""
        match stmt:
            case If(test, then, orelse):
                arms = self.block(then, later), self.block(orelse, later)
                return (If(self.inside(test), *arms, stmt.span),)
            case For(binder, inner):
                loop = For(self.inside(binder), self.block(inner, live([stmt], later)), stmt.span)
                doubted = loop_key(stmt) in self.doubts.guards
                return _watched(self.body, loop) if doubted else (loop,)
        return (self.inside(stmt),)

    def _doubted(self, block: Block) -> list[For]:
        loops = (one for one in statements_of(block) if isinstance(one, For))
        return [one for one in loops if loop_key(one) in self.doubts.orders]

    def _scratch(self, loop: For) -> set[str]:
        """The locals that may well differ after a loop, though the code after it ends alike.

        These are lists that are not loose anyway, and the notes of a search that stops early.
        """
        if loop_key(loop) in self.body.unit[OrderTracker].picks:
            return set(locals_bound(loop.body))
        stops = tuple(set_loops.stops_of(loop))
        notes = live(loop.body, frozenset()) - locals_read(stops) - self._loose(loop)
        return {one.name for one in stored(loop.body, notes) if stops or _has_list(one)}

    def _loose(self, loop: For) -> Names:
        return self.body.unit[OrderTracker].filled_loosely.get(loop_key(loop), frozenset())

    def _tried(self, block: Block, later: Names) -> int:
        """The number of leading statements to try together: until no scratch is read any more."""
        head = block[0]
        loops = self._doubted(block[:1])
        if not loops or not can_try(head):
            return 0
        scratch = {name for loop in loops for name in self._scratch(loop)}
        tied = any(loop_key(loop) in self.body.unit[OrderTracker].picks for loop in loops)
        kept = live(block if isinstance(head, For) else block[1:], later)
        drained = self.body.unit[OrderTracker].drained
        drains = any(drained.get(loop_key(one), ()) == head.span for one in loops)
        if not (head is loops[0] or drains or scratch & kept or (tied and isinstance(head, If))):
            return 0
        length = 1
        while scratch and length < len(block) and can_try(block[length - 1]):
            left = stored(block[:length], live(block[length:], later))
            if not any(tied or one.name in scratch or _has_list(one) for one in left):
                break
            length += 1
        return length

    def _trials(self, block: Block, later: Names) -> Stmt:
        """Orders multiply. If they are many, inner loops without scratch get their own trials."""
        loops = self._doubted(block)
        joint = set(map(loop_key, loops))
        if permutations.orders_of(self.body, block, joint) > MOST_ORDERS:
            joint = {loop_key(one) for one in loops if one is block[0] or self._holds_scratch(one)}
        others = OrderRiskLoops(self.doubts.orders - joint, self.doubts.guards)
        inner = _OrderCheckInserter(self.body, others)
        loose = self._loose(loops[0]) if block == (loops[0],) else frozenset()
        trials = permutations.LoopPermutationBuilder(self.body, loops[0].span, joint)
        return trials.check(inner.block(block, later), later, loose)

    def _holds_scratch(self, loop: For) -> bool:
        return any(map(self._scratch, self._doubted((loop,))))


def _has_list(local: Local) -> bool:
    return any(isinstance(part, SeqType) for part in parts(local.type))


def _watched(body: Builder, loop: For) -> Block:
    """A loop that, before it disables the step, runs each round as if that were the first."""
    fresh = body.unit.fresh
    loop = unfiltered(loop)
    copies = ShadowLocals(body, (loop,), frozenset())
    saved = [Bind(fresh("saved"), one.type, one) for one in copies.inputs]
    start = copies.filled([Local(one.type, one.name) for one in saved])
    copy = cast(For, copies.used_in((loop,))[0])
    probe: Block
    if has_choice(loop.body):  # One branch tries a round, and the other goes on to the guard.
        tries = Binder(fresh("tries"), BOOL, construct.domain(BOOL))
        turn = each_statement(copy.body, _uncounted)
        turn = *start, Choose(copy.binder), *turn, Require(construct.truth(False))
        probe = Choose(tries), If(Local(BOOL, tries.name), turn)
    else:
        ending = Local(ENDING, fresh("ending"))
        begin = Bind(ending.name, ending.type, GOING)
        copy = replace(copy, body=(*start, begin, *unguarded(copy.body, ending)))
        probe = (Bind(fresh("tried"), BOOL, Do(BOOL, (*start, copy), construct.truth(True))),)

    def probed(stmt: Stmt) -> Block:
        passes = set_loops.not_disabling(stmt)
        if construct.is_true(passes):
            return (stmt,)
        return If(construct.negation(passes), probe), stmt

    return *saved, replace(loop, body=each_statement(loop.body, probed))


def _uncounted(stmt: Stmt) -> Block:
    return (Require(stmt.condition) if isinstance(stmt, Require) else stmt,)
