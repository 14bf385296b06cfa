"""`heapq`, with the layout that CPython gives to the list, whether it is a heap or not."""

from __future__ import annotations

import ast
import heapq
from typing import Any, cast

from quorate.language.base.diagnostics import Code
from quorate.language.evaluation.traps import EMPTY_HEAP
from quorate.language.ir.nodes import Const, Expr, If, Local, Op
from quorate.language.ir.signatures import element_type
from quorate.language.ir.types import (
    IntType,
    NodeType,
    RecordType,
    SeqType,
    Type,
    is_mutable,
    is_string,
)
from quorate.language.ir.walk import inner_types
from quorate.language.schema.tables import SpecFeature
from quorate.language.syntax import scopes
from quorate.language.syntax.imports import global_named
from quorate.language.syntax.templates import edited, located, noted, written

from ...analysis import aliases, ordering
from ...changes import in_place
from ...core import construct, symbols
from ...core.alias_facts import DEQUE
from ...core.builder import Builder
from ...core.construct import integer, size
from ...core.context import LazyIterable
from ...core.typing_rules import is_positional, most_elements
from ...dispatch import blocks, hooks
from ...dispatch.tables import FUNCTIONS, ITERATORS
from ...values import arguments, selection, slices, streams

_METHODS: dict[Any, str] = {
    heapq.heappush: "append",
    heapq.heappop: "pop",
    heapq.heapify: "reverse",
}
"""For each function, a method that changes a list's elements and length in the same way."""


@hooks.heap_method.register
def as_method(body: Builder, node: ast.Call) -> ast.Call | None:
    """A call of `heapq` as one of a method that is marked with `heap`; None for other calls."""
    function = global_named(body.function, node.func)
    if not ast.unparse(node.func).endswith(function.__name__):
        return None
    arguments.given(body, node, "heap", *["item"] * (function is heapq.heappush))
    method = ast.Attribute(node.args[0], _METHODS[function], ast.Load())
    return noted(located(ast.Call(method, node.args[1:], []), node), in_place.OF_HEAP, True)


@hooks.changed_heap.register
def changed(
    block: blocks.PureBlock, old: Expr, name: str, node: ast.Call
) -> tuple[Expr, Expr | None]:
    """The new list, and the element that was popped."""
    body = block.body
    taken = None
    if not isinstance(old.type, SeqType) or DEQUE in aliases.facts_of(body.unit, old):
        body.fail(Code.TYPE, "a heap is a list", node, "declare it as `list[...]`")
    ordering.require_fixed(body, old, node)
    label = EMPTY_HEAP + symbols.label_for(body, old, cast(ast.Attribute, node.func).value)
    old = block.let(old)
    if name == "append":
        item = arguments.item(body, node.args[0], arguments.element_hint(old))
        heap = block.local(block.joined(old, block.listed(item)))
        _rise(block, heap, _position(block, heap, size(old)), integer(0))
    elif name == "pop":
        taken = block.local(block.at(old, integer(0), label))
        moved = block.joined(block.drop(old, integer(-1)), block.drop(old, integer(1)))
        heap = block.local(block.within(block.take(moved, integer(-1)), most_elements(old.type)))
        _sink(block, heap, integer(0))
    else:
        heap = block.local(old)
        inner = blocks.PureBlock(body, node)
        parents = construct.calculated(Op.FLOORDIV, size(old), 2)
        binder, done = block.below(parents)
        top = construct.calculated(Op.SUB, parents, construct.calculated(Op.ADD, done, 1))
        _sink(inner, heap, top)
        block.loop([binder], *inner.out)
    new = name != "append" or aliases.is_new(body.unit, item)
    kind = element_type(heap.type)
    flat = is_mutable(kind) and not any(map(aliases.holds_live, inner_types(kind)))
    if aliases.holds_live(kind) and not (flat and new):
        advice = "push a tuple of a priority and a key, and keep the rest in a dict"
        body.fail(Code.ALIAS, "the elements of a heap cannot hold anything mutable", node, advice)
    return heap, taken


def _position(block: blocks.PureBlock, heap: Local, start: Expr) -> Local:
    return block.local(block.fitted(start, IntType(0, most_elements(heap.type))))


def _less(block: blocks.PureBlock, heap: Local, one: Expr, other: Expr) -> Expr:
    return block.body.ordered(Op.LT, block.at(heap, one), block.at(heap, other), block.node)


def _move(block: blocks.PureBlock, heap: Local, at: Local, to: Expr, test: Expr) -> None:
    """Swap the element at a position with the one at `to` and follow it, while a test holds."""
    inner = blocks.PureBlock(block.body, block.node)
    to = inner.local(to)
    one = inner.local(inner.at(heap, at))
    other = inner.local(inner.at(heap, to))
    for index, item in ((at, other), (to, one)):
        inner.out.append(inner.set(heap, slices.with_item(inner, heap, index, item)))
    levels, _ = block.below(integer(most_elements(heap.type).bit_length() - 1))
    block.loop([levels], If(test, (*inner.out, inner.set(at, to)), span=block.span))


def _rise(block: blocks.PureBlock, heap: Local, at: Local, top: Expr) -> None:
    parent = construct.calculated(Op.FLOORDIV, construct.calculated(Op.SUB, at, 1), 2)
    tests = [construct.calculated(Op.LT, top, at), _less(block, heap, at, parent)]
    _move(block, heap, at, parent, construct.junction(Op.AND, tests))


def _sink(block: blocks.PureBlock, heap: Local, top: Expr) -> None:
    """Move an element down to a leaf along the smaller children, and up again to its place."""
    calculated = construct.calculated
    at = _position(block, heap, top)
    left, right = (calculated(Op.ADD, calculated(Op.MUL, at, 2), side) for side in (1, 2))
    tests = [calculated(Op.LE, size(heap), right), _less(block, heap, left, right)]
    child = block.either(construct.junction(Op.OR, tests), left, right)
    _move(block, heap, at, child, calculated(Op.LT, left, size(heap)))
    _rise(block, heap, at, top)


@ITERATORS.entry(heapq.merge)
def merged(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    """`heapq.merge`, also of inputs that are not sorted.

    An element that is out of order follows its predecessor at once. So the result is sorted by the
    largest key that the element's input has had so far, and ties stay in the order of the inputs.
    """
    body = block.body
    given = arguments.given(body, edited(node, args=[]), "*", "key=", "reverse=")
    down = body.condition(given["reverse"]) if "reverse" in given else None
    if down is not None and not isinstance(down, Const):
        advice = "write an `if` with a call in each arm"
        body.fail(Code.CALL, "`reverse` must be a constant here", given["reverse"], advice)
    rows: list[ast.expr] = [
        one
        if isinstance(one, ast.Starred)
        else symbols.named(body, streams.items_of(block, one), one)
        for one in node.args
    ]
    listed = streams.sequence(body, located(ast.List(rows, ast.Load()), node))
    outer, row = block.each(streams.once(block, listed))
    items = streams.sequence(body, symbols.named(body, row, node))
    each, item = block.each(items)
    keyed = "key" in given and not scopes.is_none(given["key"])
    key = arguments.applied(body, given["key"], item) if keyed else item
    if not _is_plain_key(key.type) or streams.may_fail(LazyIterable((outer, each), key)):
        message = "the keys of merge() must be ints, strings or tuples of them, and cannot fail"
        body.fail(Code.SUBSET, message, node, "if the inputs are sorted, write `sorted(a + b)`")
    inner, at = block.below(size(items))
    so_far = symbols.named(body, block.take(items, construct.calculated(Op.ADD, at, 1)), node)
    backwards = down is not None and construct.is_true(down)
    form = f"{'min' if backwards else 'max'}({'map(K, S)' if keyed else 'S'})"
    rank = body.expression(written(form, node, S=so_far, K=given.get("key", node)))
    ranked = LazyIterable((outer, inner), construct.tuple_display([rank, block.at(items, at)]))
    order = written(f"f(key=lambda pair: pair[0], reverse={backwards})", node)
    sorting = blocks.PureBlock(body, node)
    last, pair = block.each(sorting.done(selection.in_order(sorting, ranked, order)))
    return LazyIterable((*block.binders, last), construct.fields_of(pair)[1])


def _is_plain_key(kind: Type) -> bool:
    if isinstance(kind, RecordType):
        return is_positional(kind) and all(_is_plain_key(one) for _, one in kind.fields)
    return isinstance(kind, IntType | NodeType) or is_string(kind)


@FUNCTIONS.entry(heapq.nsmallest, heapq.nlargest)
def _extremes(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    block = blocks.PureBlock(body, node)
    given = arguments.given(body, node, "n", "iterable", "key=")
    count = block.let(construct.calculated(Op.MAX, body.int_expression(given.pop("n")), 0))
    largest = body.called(node) is heapq.nlargest
    keys = f"f(key={'key' if 'key' in given else None}, reverse={largest})"
    elements = body.stream(given["iterable"])
    if SpecFeature.SPECIAL in body.shape.resolver.features:
        key = elements.value
        if "key" in given and not scopes.is_none(given["key"]):
            key = arguments.applied(body, given["key"], key)
        hooks.require_equal_ties(body, key.type, node)
    items = selection.in_order(block, elements, written(keys, node, **given))
    return aliases.copy_of(body, block.done(block.take(items, count)), node)
