"""`heapq`, with the layout that CPython gives to the list, whether it is a heap or not."""

from __future__ import annotations

import ast
import heapq
from typing import Any

from ..base.diagnostics import Code
from ..ir.nodes import Expr, If, Local, Op
from ..ir.signatures import element_type
from ..ir.types import IntType, SeqType, is_mutable
from ..ir.walk import inner_types
from . import (
    aliases,
    assertions,
    collection_methods,
    construct,
    functions,
    lowering,
    operators,
    ordering,
    slices,
)
from .construct import integer, size
from .context import Body
from .effects import global_named
from .syntax import edited, located
from .typing_rules import is_blank, most_elements

_METHODS: dict[Any, str] = {
    heapq.heappush: "append",
    heapq.heappop: "pop",
    heapq.heapify: "reverse",
}
"""For each function, a method that changes a list's elements and length in the same way."""


def as_method(body: Body, node: ast.Call) -> ast.Call | None:
    """A call of `heapq` as one of a method that is marked with `heap`; None for other calls."""
    function = global_named(body.function, node.func)
    if not any(function is one for one in _METHODS):
        return None
    if not ast.unparse(node.func).endswith(function.__name__):
        return None  # `instrumented.py` finds the call by its name.
    functions.given(body, node, "heap", *["item"] * (function is heapq.heappush))
    assertions.instrument(body)
    method = ast.Attribute(node.args[0], _METHODS[function], ast.Load())
    return edited(located(ast.Call(method, node.args[1:], []), node), heap=True)


def changed(
    block: lowering.Block, old: Expr, name: str, node: ast.Call
) -> tuple[Expr, Expr | None]:
    """The new list, and the element that was popped."""
    body, taken = block.body, None
    if not isinstance(old.type, SeqType) or aliases.DEQUE in aliases.facts_of(body.unit, old):
        body.fail(Code.TYPE, "a heap is a list", node, "declare it as `list[...]`")
    ordering.require_fixed(body, old, node)
    old = block.let(old)
    if name == "append":
        hint = None if is_blank(old.type) else element_type(old.type)
        item = collection_methods.item(body, node.args[0], hint)
        heap = block.local(block.joined(old, block.listed(item)))
        _rise(block, heap, _position(block, heap, size(old)), integer(0))
    elif name == "pop":
        taken = block.local(block.at(old, integer(0)))
        moved = block.joined(block.drop(old, integer(-1)), block.drop(old, integer(1)))
        heap = block.local(block.within(block.take(moved, integer(-1)), most_elements(old.type)))
        _sink(block, heap, integer(0))
    else:
        heap, inner = block.local(old), lowering.Block(body, node)
        parents = lowering.calculated(Op.FLOORDIV, size(old), 2)
        binder, done = block.below(parents)
        _sink(
            inner, heap, lowering.calculated(Op.SUB, parents, lowering.calculated(Op.ADD, done, 1))
        )
        block.loop([binder], *inner.out)
    new = name != "append" or aliases.is_new(body.unit, item)
    kind = element_type(heap.type)
    flat = is_mutable(kind) and not any(map(aliases.holds_live, inner_types(kind)))
    if aliases.holds_live(kind) and not (flat and new):
        advice = "push a tuple of a priority and a key, and keep the rest in a dict"
        body.fail(Code.ALIAS, "the elements of a heap cannot hold anything mutable", node, advice)
    return heap, taken


def _position(block: lowering.Block, heap: Local, start: Expr) -> Local:
    return block.local(block.fitted(start, IntType(0, most_elements(heap.type))))


def _less(block: lowering.Block, heap: Local, one: Expr, other: Expr) -> Expr:
    return operators.ordered(
        block.body, Op.LT, block.at(heap, one), block.at(heap, other), block.node
    )


def _move(block: lowering.Block, heap: Local, at: Local, to: Expr, test: Expr) -> None:
    """Swap the element at a position with the one at `to` and follow it, while a test holds."""
    inner = lowering.Block(block.body, block.node)
    to = inner.local(to)
    one, other = inner.local(inner.at(heap, at)), inner.local(inner.at(heap, to))
    for index, item in ((at, other), (to, one)):
        inner.out.append(inner.set(heap, slices.with_item(inner, heap, index, item)))
    levels, _ = block.below(integer(most_elements(heap.type).bit_length() - 1))
    block.loop([levels], If(test, (*inner.out, inner.set(at, to)), span=block.span))


def _rise(block: lowering.Block, heap: Local, at: Local, top: Expr) -> None:
    parent = lowering.calculated(Op.FLOORDIV, lowering.calculated(Op.SUB, at, 1), 2)
    tests = [lowering.calculated(Op.LT, top, at), _less(block, heap, at, parent)]
    _move(block, heap, at, parent, construct.junction(Op.AND, tests))


def _sink(block: lowering.Block, heap: Local, top: Expr) -> None:
    """Move an element down to a leaf along the smaller children, and up again to its place."""
    calculated, at = lowering.calculated, _position(block, heap, top)
    left, right = (calculated(Op.ADD, calculated(Op.MUL, at, 2), side) for side in (1, 2))
    tests = [calculated(Op.LE, size(heap), right), _less(block, heap, left, right)]
    child = block.either(construct.junction(Op.OR, tests), left, right)
    _move(block, heap, at, child, calculated(Op.LT, left, size(heap)))
    _rise(block, heap, at, top)
