"""Positions in sequences: slices, `del`, slice assignment, repetition and comparison."""

from __future__ import annotations

import ast
from dataclasses import replace

from ..base.diagnostics import Code
from ..ir.nodes import Apply, Comprehension, Const, Expr, Fold, Op
from ..ir.signatures import element_type
from ..ir.types import IntType, SeqType
from . import aliases, construct, expressions, lowering, operators, ordering, special, streams
from .construct import integer, size
from .context import Body
from .typing_rules import most_elements


def from_front(block: lowering.Block, items: Expr, index: Expr) -> Expr:
    """An index that is not negative. Traps if there is no such element."""
    index = block.let(index)
    block.local(block.at(items, index))
    return index if lowering.bounds(index).low >= 0 else block.let(size(block.take(items, index)))


def with_item(block: lowering.Block, items: Expr, index: Expr, item: Expr | None) -> Expr:
    """A sequence with the element at an index replaced, or removed."""
    at = from_front(block, items, index)
    middle = [] if item is None else [block.listed(item)]
    rest = block.drop(items, lowering.calculated(Op.ADD, at, 1))
    return block.within(
        block.joined(block.take(items, at), *middle, rest), most_elements(items.type)
    )


def first_index(block: lowering.Block, items: Expr, item: Expr) -> Expr:
    """`items.index(item)`."""
    item = block.let(item)
    binder, at = block.below(size(items))
    binder = lowering.where(binder, block.equal(block.at(items, at), item))
    return block.let(Comprehension(at.type, Fold.MIN, (binder,), at, span=block.span))


def backwards(block: lowering.Block, items: Expr) -> Expr:
    """`items[::-1]`."""
    binder, item = block.each(items)
    made = block.empty(item.type, most_elements(items.type))
    block.loop([binder], block.set(made, block.joined(block.listed(item), made)))
    aliases.note_alias(block.body.unit, made.name, block.take(items, integer(0)))
    return made


def _end(block: lowering.Block, node: ast.expr | None) -> Expr | None:
    if node is None or expressions.is_none(node):
        return None
    return block.let(expressions.end_expression(block.body, node))


def sliced(body: Body, items: Expr, cut: ast.Slice, node: ast.expr) -> Expr:
    """`items[a:b:c]`."""
    block = lowering.Block(body, node)
    made = _sliced(block, block.let(items), cut)
    frozen = aliases.facts_of(body.unit, items) & {aliases.FROZEN}
    return aliases.copy_of(body, block.done(_like(made, items)), node, frozen)


def _like(made: Expr, items: Expr) -> Expr:
    """A result in the Python class of the sequence that it was made from."""
    assert isinstance(made.type, SeqType)
    return replace(made, type=replace(made.type, spelled=getattr(items.type, "spelled", "")))


def _sliced(block: lowering.Block, items: Expr, cut: ast.Slice) -> Expr:
    first, last, step = (_end(block, end) for end in (cut.lower, cut.upper, cut.step))
    step = step or integer(1)
    calculated = lowering.calculated
    if not isinstance(step, Const) or not step.value:
        block.require(construct.negation(calculated(Op.EQ, step, 0)), "a step of zero")

    def forwards(items: Expr, first: Expr | None, last: Expr | None, step: Expr) -> Expr:
        part = items if last is None else block.take(items, last)
        part = part if first is None else block.drop(part, size(block.take(items, first)))
        if lowering.bounds(step).high <= 1:
            return part
        part = block.let(part)
        binder, at = block.below(size(part))
        hit = calculated(Op.EQ, calculated(Op.MOD, at, calculated(Op.MAX, step, 1)), 0)
        return block.collected([lowering.where(binder, hit)], block.at(part, at))

    if lowering.bounds(step).low >= 0:
        return forwards(items, first, last, step)
    # Index i of a sequence is index -1 - i of its reverse.
    start, stop = (end and calculated(Op.SUB, -1, end) for end in (first, last))
    down = forwards(backwards(block, items), start, stop, calculated(Op.NEG, step))
    if lowering.bounds(step).high <= 0:
        return down
    return block.either(calculated(Op.LT, step, 0), down, forwards(items, first, last, step))


def spliced(
    block: lowering.Block, items: Expr, cut: ast.expr, value: ast.expr | None
) -> tuple[Expr, frozenset[str]]:
    """A sequence after `items[cut] = value` or `del items[cut]`, and the facts of what is new."""
    body = block.body
    ordering.require_fixed(body, items, block.node)
    if not isinstance(cut, ast.Slice):
        return with_item(block, items, expressions.int_expression(body, cut), None), frozenset()
    new = [] if value is None else [block.let(streams.sequence(body, value, items.type))]
    gains = aliases.elements_of(body.unit, new[0]) if new else frozenset()
    if cut.step is not None and _end(block, cut.step) not in (None, integer(1)):
        return _strided(block, items, cut, new[0] if new else None), gains
    first, last = _end(block, cut.lower), _end(block, cut.upper)
    parts = [block.let(block.take(items, first or integer(0))), *new]
    if last is not None:
        end = lowering.calculated(Op.MAX, size(parts[0]), size(block.take(items, last)))
        parts.append(block.drop(items, end))
    most = sum(most_elements(one.type) for one in (items, *new))
    return block.within(block.joined(*parts), most), gains


def _strided(block: lowering.Block, items: Expr, cut: ast.Slice, new: Expr | None) -> Expr:
    if new is not None and cut.step and not isinstance(_end(block, cut.step), Const):
        message = "the step of an assigned slice must be a constant"
        block.body.fail(Code.SUBSET, message, cut.step, "write a loop over `range(a, b, step)`")
    binder, at = block.below(size(items))
    hit = block.let(_sliced(block, block.collected([binder], at), cut))
    inside = operators.contains(block.body, hit, at.type, at, block.node, block.node)
    if new is None:
        kept = lowering.where(binder, construct.negation(inside))
        return block.collected([kept], block.at(items, at))
    block.require(block.equal(size(hit), size(new)), "a slice of another length")
    inner = lowering.Block(block.body, block.node)
    other = inner.done(inner.at(new, first_index(inner, hit, at)))
    return block.collected([binder], block.either(inside, other, block.at(items, at)))


def _is_none(value: Expr) -> bool:
    return isinstance(value, Const) and value.value is None


def repeated(body: Body, items: Expr, times: Expr, node: ast.expr) -> Expr:
    """`items * times`."""
    block, element = lowering.Block(body, node), element_type(items.type)
    facts = aliases.facts_of(body.unit, items) & {aliases.FROZEN}
    empty = isinstance(items, Apply) and items.op is Op.SEQ and all(map(_is_none, items.args))
    facts |= {aliases.UNKNOWN} if aliases.holds_live(element) and not empty else set()
    made: Expr
    match items, times:
        case Apply(op=Op.SEQ, args=args), Const(value=int(count)) if 0 < count <= lowering.LONG:
            made = Apply(SeqType(element, len(args) * count), Op.SEQ, args * count, span=block.span)
        case _:
            binder, item = block.each(block.let(items))
            made = block.collected([streams.counting(block, times)[0], binder], item)
    note = aliases.marked if empty else aliases.copy_of
    return note(body, block.done(_like(made, items)), node, facts)


def order(body: Body, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`<` or `<=` of two sequences: the first difference decides, or else the lengths."""
    block = lowering.Block(body, node)
    left, right = block.let(left), block.let(right)
    common = block.let(lowering.calculated(Op.MIN, size(left), size(right)))
    binder, at = block.below(common)
    differs = construct.negation(block.equal(block.at(left, at), block.at(right, at)))
    kind, binders = IntType(0, lowering.bounds(common).high), (lowering.where(binder, differs),)
    ends = block.fitted(at, kind), block.fitted(common, kind)
    first = block.let(Comprehension(kind, Fold.MIN, binders, *ends, block.span))
    special.sort_key(body, block.at(left, first), op, node)  # Python applies `op` itself.
    smaller = operators.ordered(body, Op.LT, block.at(left, first), block.at(right, first), node)
    shorter = lowering.calculated(op, size(left), size(right))
    return block.done(block.either(lowering.calculated(Op.LT, first, common), smaller, shorter))
