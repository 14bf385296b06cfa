"""Iterables that go by position: `zip(*rows)`, `islice`, `takewhile` and their relatives."""

from __future__ import annotations

import ast
import heapq
import itertools
from collections.abc import Callable
from functools import partial
from typing import Any

from ..base.diagnostics import Code
from ..evaluation.traps import NO_NUMBER
from ..ir.nodes import Binder, Comprehension, Const, Expr, Fold, Op
from ..ir.signatures import element_type
from ..ir.types import BOOL, IntType, NodeType, OptionType, RecordType, Type, is_string
from . import (
    aliases,
    construct,
    dict_reads,
    endless,
    expressions,
    functions,
    library,
    lowering,
    selection,
    streams,
    tuples,
)
from .context import Body, Constant
from .syntax import edited, located
from .typing_rules import most_elements

MOST_FACTORS = 8
"""Rows, at most, of a `product(*rows)`."""


def items_of(block: lowering.Block, node: ast.expr, binders: list[Binder]) -> Expr:
    """The elements of an iterable that Python may read only in part."""
    body = block.body
    endless.refuse_listing(body, node)
    # `reversed` evaluates its sequence at once, and only reads indexes that it has.
    # `merged` refuses whatever may fail later.
    called = expressions.meaning(body, node.func) if isinstance(node, ast.Call) else None
    safe = called in (Constant(reversed), Constant(heapq.merge))
    if not safe and streams.is_lazy(body, node) and functions.may_fail(streams.stream(body, node)):
        message = "an element of this iterator may fail, and it may not be read to its end"
        body.fail(Code.SUBSET, message, node, f"write `list({ast.unparse(node)})`")
    return streams.once(block, streams.sequence(body, node), binders)


def transposed(block: lowering.Block, node: ast.expr) -> streams.Stream:
    """`zip(*rows)`."""
    body, binders = block.body, list[Binder]()
    read = streams.listed if streams.ignores_inner_order(body, block.node) else streams.sequence
    rows = streams.once(block, read(body, node), binders)
    each, row = block.each(rows)
    row_items = streams.sequence(body, lowering.named(body, row, node))
    binder, at = block.below(construct.integer(most_elements(row_items.type)))
    other, same = block.each(rows)
    length = construct.size(streams.sequence(body, lowering.named(body, same, node)))
    inside = Comprehension(BOOL, Fold.ALL, (other,), lowering.calculated(Op.LT, at, length))
    binder = lowering.where(binder, lowering.calculated(Op.LT, 0, construct.size(rows)))
    column = block.done(block.collected([each], block.at(row_items, at)))
    return streams.Stream(
        (*binders, lowering.where(binder, inside)), functions.as_tuple(body, column, node)
    )


def one_of_each(block: lowering.Block, node: ast.expr) -> streams.Stream:
    """`product(*rows)`: a binder for each row that there may be."""
    body, binders = block.body, list[Binder]()
    lists = dict_reads.written("[[*_row] for _row in R]", node, R=node)
    rows = streams.once(block, streams.sequence(body, lists), binders)
    if (most := most_elements(rows.type)) > MOST_FACTORS:
        message = f"this is a product of up to {most} iterables, and {MOST_FACTORS} is the limit"
        body.fail(Code.SIZE, message, node, "bound their list with `at_most(...)`")
    positions = []
    for number in map(construct.integer, range(max(1, most))):
        present = lowering.calculated(Op.LT, number, construct.size(rows))
        length = block.either(present, construct.size(block.at(rows, number)), construct.integer(1))
        binder, at = block.below(length)
        binders.append(binder)
        positions.append(block.listed(at))
    each, row = block.below(construct.size(rows))
    item = block.at(block.at(rows, row), block.at(block.joined(*positions), row))
    made = block.done(block.collected([each], item))
    return streams.Stream(tuple(binders), functions.as_tuple(body, made, node))


def unzipped(body: Body, node: ast.expr) -> Expr | None:
    """The right side of `a, b = zip(*pairs)`, whose columns need no common type; else None."""
    match node:
        case ast.Call(name, [ast.Starred(source)], []) if expressions.meaning(
            body, name
        ) == Constant(zip):
            block = lowering.Block(body, node)
            rows = block.let(streams.sequence(body, source))
        case _:
            return None
    if not tuples.is_positional(element_type(rows.type)):
        return None
    first = block.local(block.at(rows, construct.integer(0), "unpacking"))
    columns = []
    for at in range(len(tuples.parts(first))):
        each, row = block.each(rows)
        columns.append(
            functions.as_tuple(body, block.collected([each], tuples.parts(row)[at]), node)
        )
    return block.done(tuples.make(columns))


def _with_replacement(block: lowering.Block, node: ast.Call) -> streams.Stream:
    body, binders = block.body, list[Binder]()
    given = functions.given(body, node, "iterable", "r")
    items = streams.once(block, streams.sequence(body, given["iterable"]), binders)
    count = expressions.int_expression(body, given["r"])
    if not (isinstance(count, Const) and isinstance(count.value, int) and count.value > 0):
        body.fail(
            Code.CALL, "`r` must be a positive constant", given["r"], "use a number or a parameter"
        )
    taken: list[Expr] = [construct.integer(0)]
    for _ in range(count.value):
        binder, at = block.below(construct.size(items))
        binders.append(lowering.where(binder, lowering.calculated(Op.LE, taken[-1], at)))
        taken.append(at)
    return streams.Stream(tuple(binders), tuples.make([block.at(items, at) for at in taken[1:]]))


def _accumulate(block: lowering.Block, node: ast.Call) -> streams.Stream:
    body, binders = block.body, list[Binder]()
    given = functions.given(body, node, "iterable", "func=", "*", "initial=")
    items = items_of(block, given["iterable"], binders)
    if "initial" in given and not expressions.is_none(given["initial"]):
        first = expressions.expression(body, given["initial"])
        items = streams.once(block, block.joined(block.listed(first), items), binders)
    binder, at = block.below(construct.size(items))
    prefix = block.take(items, lowering.calculated(Op.ADD, at, 1))
    if isinstance(element_type(items.type), OptionType):
        body.fail(Code.TYPE, "accumulate() takes no None", node, "write a `for` loop")
    if "func" in given:
        step = partial(functions.applied, body, given["func"])
        value = library.folded(block, prefix, block.at(items, construct.integer(0)), step, 1)
        return streams.Stream((*binders, binder), value)
    if not isinstance(element_type(items.type), IntType):
        body.fail(Code.TYPE, "accumulate() adds up ints", node, "give it a function")
    adding = lowering.named(body, prefix, node)
    total = expressions.expression(body, dict_reads.written("sum(A)", node, A=adding))
    return streams.Stream((*binders, binder), total)


def _takewhile(block: lowering.Block, node: ast.Call) -> streams.Stream:
    body, binders = block.body, list[Binder]()
    given = functions.given(body, node, "predicate", "iterable")
    items = items_of(block, given["iterable"], binders)
    binder, at = block.below(construct.size(items))
    each, item = block.each(block.take(items, lowering.calculated(Op.ADD, at, 1)))
    test = functions.applied(body, given["predicate"], item, read=expressions.condition)
    kept: Expr = Comprehension(BOOL, Fold.ALL, (each,), test, span=block.span)
    if expressions.meaning(body, node.func) == Constant(itertools.dropwhile):
        kept = construct.negation(kept)
    return streams.Stream((*binders, lowering.where(binder, kept)), block.at(items, at))


def _islice(block: lowering.Block, node: ast.Call) -> streams.Stream:
    body, binders = block.body, list[Binder]()
    names = ["start", "stop", "step="] if len(node.args) > 2 else ["stop"]
    given, calculated = functions.given(body, node, "iterable", *names), lowering.calculated
    source = given.pop("iterable")
    ends: dict[str, Expr] = {}
    for name, one in given.items():
        if not expressions.is_none(one):
            inner = lowering.Block(body, one)
            end, least = expressions.end_expression(body, one), int(name == "step")
            if lowering.bounds(end).low < least:
                inner.require(calculated(Op.LE, least, end), NO_NUMBER)
            ends[name] = streams.once(block, inner.done(end), binders)
    start = ends.get("start", construct.integer(0))
    if "stop" in ends and endless.function_of(body, source):
        elements = endless.indexed(block, source, binders)
        binder, at = streams.counting(
            block, elements.among(calculated(Op.SUB, ends["stop"], start))
        )
        item = elements.at(calculated(Op.ADD, start, at))
    else:
        items = items_of(block, source, binders)
        items = block.take(items, ends["stop"]) if "stop" in ends else items
        items = block.drop(items, start) if "start" in ends else items
        binder, at = block.below(construct.size(items)) if "step" in ends else block.each(items)
        item = block.at(items, at) if "step" in ends else at
    if "step" in ends:
        binder = lowering.where(binder, calculated(Op.EQ, calculated(Op.MOD, at, ends["step"]), 0))
    return streams.Stream((*binders, binder), item)


def _compress(block: lowering.Block, node: ast.Call) -> streams.Stream:
    given = functions.given(block.body, node, "data", "selectors")
    form = "(_item for _item, _kept in zip(data, selectors) if _kept)"
    return streams.stream(block.body, dict_reads.written(form, node, **given))


def _filterfalse(block: lowering.Block, node: ast.Call) -> streams.Stream:
    body = block.body
    test, source = functions.given(body, node, "function", "iterable").values()
    test = dict_reads.written("bool", test) if expressions.is_none(test) else test
    (*outer, last), value = streams.evaluated(body, source)
    passes = functions.applied(body, test, value, read=expressions.condition)
    return streams.Stream((*outer, lowering.where(last, construct.negation(passes))), value)


def _starmap(block: lowering.Block, node: ast.Call) -> streams.Stream:
    body = block.body
    function, source = functions.given(body, node, "function", "iterable").values()
    binders, row = streams.evaluated(body, source)
    if not tuples.is_positional(row.type):
        advice = f"write `{ast.unparse(function)}(a, b) for a, b in {ast.unparse(source)}`"
        body.fail(Code.TYPE, "starmap() takes tuples of a fixed length", source, advice)
    return streams.Stream(binders, functions.applied(body, function, *tuples.parts(row)))


def _zip_longest(block: lowering.Block, node: ast.Call) -> streams.Stream:
    body, binders = block.body, list[Binder]()
    given = functions.given(body, node, "iterable", "...", "fillvalue=")
    sources = [items_of(block, one, binders) for one in node.args]
    fill = given.get("fillvalue") or dict_reads.written("None", node)
    if not isinstance(fill, ast.Constant):
        value = expressions.expression(body, fill)
        if construct.may_trap(value) or aliases.holds_live(value.type):
            advice = f"write `a[k] if k < len(a) else {ast.unparse(fill)}`"
            body.fail(Code.SUBSET, "this fill value may fail or change", fill, advice)
    most = construct.size(sources[0])
    for one in sources[1:]:
        most = lowering.calculated(Op.MAX, most, construct.size(one))
    binder, at = block.below(most)
    items = []
    for one in sources:
        parts = block.at(one, at), lowering.calculated(Op.LT, at, construct.size(one))
        item, inside = (lowering.named(body, part, node) for part in parts)
        either = dict_reads.written("A if C else F", node, A=item, C=inside, F=fill)
        items.append(expressions.expression(body, either))
    return streams.Stream((*binders, binder), tuples.make(items))


def merged(block: lowering.Block, node: ast.Call) -> streams.Stream:
    """`heapq.merge`, also of inputs that are not sorted.

    An element that is out of order follows its predecessor at once. So the result is sorted by the
    largest key that the element's input has had so far, and ties stay in the order of the inputs.
    """
    body, binders = block.body, list[Binder]()
    given = functions.given(body, edited(node, args=[]), "*", "key=", "reverse=")
    down = expressions.condition(body, given["reverse"]) if "reverse" in given else None
    if down is not None and not isinstance(down, Const):
        advice = "write an `if` with a call in each arm"
        body.fail(Code.CALL, "`reverse` must be a constant here", given["reverse"], advice)
    rows: list[ast.expr] = [
        one
        if isinstance(one, ast.Starred)
        else lowering.named(body, items_of(block, one, binders), one)
        for one in node.args
    ]
    listed = streams.sequence(body, located(ast.List(rows, ast.Load()), node))
    outer, row = block.each(streams.once(block, listed, binders))
    items = streams.sequence(body, lowering.named(body, row, node))
    each, item = block.each(items)
    keyed = "key" in given and not expressions.is_none(given["key"])
    key = functions.applied(body, given["key"], item) if keyed else item
    if not _is_plain_key(key.type) or functions.may_fail(streams.Stream((outer, each), key)):
        message = "the keys of merge() must be ints, strings or tuples of them, and cannot fail"
        body.fail(Code.SUBSET, message, node, "if the inputs are sorted, write `sorted(a + b)`")
    inner, at = block.below(construct.size(items))
    so_far = lowering.named(body, block.take(items, lowering.calculated(Op.ADD, at, 1)), node)
    backwards = down is not None and construct.is_true(down)
    form = f"{'min' if backwards else 'max'}({'map(K, S)' if keyed else 'S'})"
    rank = expressions.expression(
        body, dict_reads.written(form, node, S=so_far, K=given.get("key", node))
    )
    ranked = streams.Stream((outer, inner), tuples.make([rank, block.at(items, at)]))
    order = dict_reads.written(f"f(key=lambda pair: pair[0], reverse={backwards})", node)
    sorting = lowering.Block(body, node)
    last, pair = block.each(sorting.done(selection.in_order(sorting, ranked, order)))
    return streams.Stream((*binders, last), tuples.parts(pair)[1])


def _is_plain_key(kind: Type) -> bool:
    if isinstance(kind, RecordType):
        positional = tuples.is_positional(kind)
        return positional and all(_is_plain_key(one) for _, one in kind.fields)
    return isinstance(kind, IntType | NodeType) or is_string(kind)


MAKERS: dict[Any, Callable[[lowering.Block, ast.Call], streams.Stream]] = {
    itertools.accumulate: _accumulate,
    itertools.combinations_with_replacement: _with_replacement,
    itertools.compress: _compress,
    itertools.dropwhile: _takewhile,
    itertools.filterfalse: _filterfalse,
    itertools.starmap: _starmap,
    itertools.islice: _islice,
    itertools.takewhile: _takewhile,
    itertools.zip_longest: _zip_longest,
}
