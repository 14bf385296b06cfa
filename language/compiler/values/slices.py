"""Positions in sequences: slices, `del`, slice assignment, repetition and comparison."""

from __future__ import annotations

import ast

from ...ir.nodes import Apply, Comprehension, Expr, Fold, Op
from ...ir.types import BOOL, IntType, OptionType
from ..analysis import aliases
from ..core import construct
from ..core.builder import Builder
from ..core.construct import integer, size
from ..core.typing_rules import most_elements
from ..dispatch import blocks, hooks


def from_front(block: blocks.PureBlock, items: Expr, index: Expr) -> Expr:
    """An index that is not negative. Traps if there is no such element."""
    index = block.let(index)
    block.local(block.at(items, index))
    return index if construct.bounds(index).low >= 0 else block.let(size(block.take(items, index)))


def or_else(block: blocks.PureBlock, end: Expr, default: Expr) -> Expr:
    """An end of a slice as an int, with a `default` that means the same as None."""
    kind = end.type
    if not isinstance(kind, OptionType):
        return block.body.require_int(end, block.node)
    end = block.let(end)
    number = block.body.require_int(Apply(kind.inner, Op.NARROW, (end,)), block.node)
    return block.let(block.either(Apply(BOOL, Op.IS_NONE, (end,)), default, number))


def with_item(block: blocks.PureBlock, items: Expr, index: Expr, item: Expr | None) -> Expr:
    """A sequence with the element at an index replaced, or removed."""
    at = from_front(block, items, index)
    middle = [] if item is None else [block.listed(item)]
    rest = block.drop(items, construct.calculated(Op.ADD, at, 1))
    whole = block.joined(block.take(items, at), *middle, rest)
    return block.within(whole, most_elements(items.type))


def first_index(block: blocks.PureBlock, items: Expr, item: Expr) -> Expr:
    """`items.index(item)`."""
    item = block.let(item)
    binder, at = block.below(size(items))
    binder = construct.where(binder, block.equal(block.at(items, at), item))
    return block.let(Comprehension(at.type, Fold.MIN, (binder,), at, span=block.span))


def backwards(block: blocks.PureBlock, items: Expr) -> Expr:
    """`items[::-1]`."""
    binder, item = block.each(items)
    made = block.empty(item.type, most_elements(items.type))
    block.loop([binder], block.set(made, block.joined(block.listed(item), made)))
    aliases.note_alias(block.body.unit, made.name, block.take(items, integer(0)))
    return made


def order(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`<` or `<=` of two sequences: the first difference decides, or else the lengths."""
    block = blocks.PureBlock(body, node)
    left = block.let(left)
    right = block.let(right)
    common = block.let(construct.calculated(Op.MIN, size(left), size(right)))
    binder, at = block.below(common)
    differs = construct.negation(block.equal(block.at(left, at), block.at(right, at)))
    kind = IntType(0, construct.bounds(common).high)
    binders = (construct.where(binder, differs),)
    ends = block.fitted(at, kind), block.fitted(common, kind)
    first = block.let(Comprehension(kind, Fold.MIN, binders, *ends, block.span))
    hooks.sort_key(body, block.at(left, first), op, node)  # Python applies `op` itself.
    smaller = body.ordered(Op.LT, block.at(left, first), block.at(right, first), node)
    shorter = construct.calculated(op, size(left), size(right))
    return block.done(block.either(construct.calculated(Op.LT, first, common), smaller, shorter))
