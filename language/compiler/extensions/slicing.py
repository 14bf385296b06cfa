"""Slices with a step or without an end, `del` and assignment of slices, and `*` of a sequence."""

from __future__ import annotations

import ast
from dataclasses import replace

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, Op
from ...ir.signatures import element_type
from ...ir.types import IntType, OptionType, SeqType
from ...syntax import scopes
from ..analysis import aliases, ordering
from ..core import construct
from ..core.alias_facts import FROZEN, UNKNOWN, Facts
from ..core.builder import Builder
from ..core.construct import integer, size
from ..core.typing_rules import most_elements
from ..dispatch import blocks, hooks
from ..dispatch.tables import OPERATORS
from ..values import slices, streams, tuples


def _given(block: blocks.PureBlock, node: ast.expr | None) -> Expr | None:
    """An end or the step of a slice: an int or an optional one. None if it is always None."""
    if node is None or scopes.is_none(node):
        return None
    value = block.body.expression_hinted(node, None)
    if tuples.is_none(value) or block.body.unit.is_blank(value):
        return None
    is_optional = isinstance(value.type, OptionType)
    return block.let(value if is_optional else block.body.require_int(value, node))


def _or_else(block: blocks.PureBlock, end: Expr | None, default: Expr) -> Expr | None:
    return end and slices.or_else(block, end, default)


@hooks.sliced.register
def sliced(body: Builder, items: Expr, cut: ast.Slice, node: ast.expr) -> Expr:
    """`items[a:b:c]`."""
    block = blocks.PureBlock(body, node)
    made = _sliced(block, block.let(items), cut)
    frozen = aliases.facts_of(body.unit, items) & {FROZEN}
    return aliases.copy_of(body, block.done(_like(made, items)), node, frozen)


def _like(made: Expr, items: Expr) -> Expr:
    """A result in the Python class of the sequence that it was made from."""
    assert isinstance(made.type, SeqType)
    return replace(made, type=replace(made.type, spelled=getattr(items.type, "spelled", "")))


def _sliced(block: blocks.PureBlock, items: Expr, cut: ast.Slice) -> Expr:
    first, last, step = (_given(block, end) for end in (cut.lower, cut.upper, cut.step))
    step = _or_else(block, step, integer(1)) or integer(1)
    calculated = construct.calculated
    if not isinstance(step, Const) or not step.value:
        block.require(construct.negation(calculated(Op.EQ, step, 0)), "a step of zero")

    def forwards(items: Expr, first: Expr | None, last: Expr | None, step: Expr) -> Expr:
        first = _or_else(block, first, integer(0))
        last = _or_else(block, last, size(items))
        part = items if last is None else block.take(items, last)
        part = part if first is None else block.drop(part, size(block.take(items, first)))
        if construct.bounds(step).high <= 1:
            return part
        part = block.let(part)
        binder, at = block.below(size(part))
        hit = calculated(Op.EQ, calculated(Op.MOD, at, calculated(Op.MAX, step, 1)), 0)
        return block.collected([construct.where(binder, hit)], block.at(part, at))

    if construct.bounds(step).low >= 0:
        return forwards(items, first, last, step)
    # Index i of a sequence is index -1 - i of its reverse.
    beyond = calculated(Op.SUB, -1, size(items))
    ends = _or_else(block, first, integer(-1)), _or_else(block, last, beyond)
    start, stop = (end and calculated(Op.SUB, -1, end) for end in ends)
    down = forwards(slices.backwards(block, items), start, stop, calculated(Op.NEG, step))
    if construct.bounds(step).high <= 0:
        return down
    return block.either(calculated(Op.LT, step, 0), down, forwards(items, first, last, step))


@hooks.spliced.register
def spliced(
    block: blocks.PureBlock, items: Expr, cut: ast.expr, value: ast.expr | None
) -> tuple[Expr, Facts]:
    """A sequence after `items[cut] = value` or `del items[cut]`, and the facts of what is new."""
    body = block.body
    ordering.require_fixed(body, items, block.node)
    if not isinstance(cut, ast.Slice):
        return slices.with_item(block, items, body.int_expression(cut), None), frozenset()
    new = [] if value is None else [block.let(streams.sequence(body, value, items.type))]
    gains = aliases.elements_of(body.unit, new[0]) if new else frozenset()
    if cut.step is not None and _given(block, cut.step) not in (None, integer(1)):
        return _strided(block, items, cut, new[0] if new else None), gains
    first = _or_else(block, _given(block, cut.lower), integer(0))
    last = _or_else(block, _given(block, cut.upper), size(items))
    parts = [block.let(block.take(items, first or integer(0))), *new]
    if last is not None:
        end = construct.calculated(Op.MAX, size(parts[0]), size(block.take(items, last)))
        parts.append(block.drop(items, end))
    most = sum(most_elements(one.type) for one in (items, *new))
    return block.within(block.joined(*parts), most), gains


def _strided(block: blocks.PureBlock, items: Expr, cut: ast.Slice, new: Expr | None) -> Expr:
    if new is not None and cut.step and not isinstance(_given(block, cut.step), Const):
        message = "the step of an assigned slice must be a constant"
        block.body.fail(Code.SUBSET, message, cut.step, "write a loop over `range(a, b, step)`")
    binder, at = block.below(size(items))
    hit = block.let(_sliced(block, block.collected([binder], at), cut))
    inside = block.body.contains(hit, at.type, at, block.node, block.node)
    if new is None:
        kept = construct.where(binder, construct.negation(inside))
        return block.collected([kept], block.at(items, at))
    block.require(block.equal(size(hit), size(new)), "a slice of another length")
    inner = blocks.PureBlock(block.body, block.node)
    other = inner.done(inner.at(new, slices.first_index(inner, hit, at)))
    return block.collected([binder], block.either(inside, other, block.at(items, at)))


@OPERATORS.entry((list, ast.Mult), (tuple, ast.Mult))
def _times(body: Builder, _: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    items, times = (right, left) if isinstance(left.type, IntType) else (left, right)
    if not isinstance(times.type, IntType):
        return None
    return repeated(body, tuples.as_sequence(body, items, node), times, node)


def repeated(body: Builder, items: Expr, times: Expr, node: ast.expr) -> Expr:
    """`items * times`."""
    block = blocks.PureBlock(body, node)
    element = element_type(items.type)
    facts = aliases.facts_of(body.unit, items) & {FROZEN}
    empty = isinstance(items, Apply) and items.op is Op.SEQ and all(map(tuples.is_none, items.args))
    facts |= {UNKNOWN} if aliases.holds_live(element) and not empty else set()
    made: Expr
    match items, times:
        case Apply(op=Op.SEQ, args=args), Const(value=int(count)) if 0 < count <= blocks.LONG:
            made = Apply(SeqType(element, len(args) * count), Op.SEQ, args * count, span=block.span)
        case _:
            binder, item = block.each(block.let(items))
            made = block.collected([streams.counting(block, times)[0], binder], item)
    mark = aliases.marked if empty else aliases.copy_of
    return mark(body, block.done(_like(made, items)), node, facts)
