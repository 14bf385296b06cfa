"""Iterables that go by position: `zip(*rows)`, `islice`, `takewhile` and their relatives."""

from __future__ import annotations

import ast
import itertools
from functools import partial, reduce

from quorate.language.base.diagnostics import Code
from quorate.language.evaluation.traps import NO_NUMBER
from quorate.language.ir.nodes import Comprehension, Const, Expr, Fold, Op
from quorate.language.ir.signatures import element_type
from quorate.language.ir.types import BOOL, IntType, OptionType
from quorate.language.syntax import scopes
from quorate.language.syntax.templates import written

from ...analysis import aliases
from ...core import construct, symbols
from ...core.builder import Builder
from ...core.context import LazyIterable
from ...core.typing_rules import is_positional, most_elements
from ...dispatch import blocks, hooks
from ...dispatch.tables import ITERATORS
from ...values import arguments, slices, streams
from . import arrangements, endless

MOST_FACTORS = 8
"""Rows, at most, of a `product(*rows)`."""


def transposed(block: blocks.PureBlock, node: ast.expr) -> LazyIterable:
    """`zip(*rows)`."""
    body = block.body
    free = arrangements.ignores_inner_order(body, block.node)
    rows = streams.once(block, body.listed(node) if free else streams.sequence(body, node))
    each, row = block.each(rows)
    row_items = streams.sequence(body, symbols.named(body, row, node))
    binder, at = block.below(construct.integer(most_elements(row_items.type)))
    other, same = block.each(rows)
    length = construct.size(streams.sequence(body, symbols.named(body, same, node)))
    inside = Comprehension(BOOL, Fold.ALL, (other,), construct.calculated(Op.LT, at, length))
    binder = construct.where(binder, construct.calculated(Op.LT, 0, construct.size(rows)))
    column = block.done(block.collected([each], block.at(row_items, at)))
    block.binders.append(construct.where(binder, inside))
    return LazyIterable(tuple(block.binders), streams.as_tuple(body, column, node))


def one_of_each(block: blocks.PureBlock, node: ast.expr) -> LazyIterable:
    """`product(*rows)`: a binder for each row that there may be."""
    body = block.body
    lists = written("[[*_row] for _row in R]", node, R=node)
    rows = streams.once(block, streams.sequence(body, lists))
    if (most := most_elements(rows.type)) > MOST_FACTORS:
        message = f"this is a product of up to {most} iterables, and {MOST_FACTORS} is the limit"
        body.fail(Code.SIZE, message, node, "bound their list with `at_most(...)`")
    positions = []
    for number in map(construct.integer, range(max(1, most))):
        present = construct.calculated(Op.LT, number, construct.size(rows))
        length = block.either(present, construct.size(block.at(rows, number)), construct.integer(1))
        binder, at = block.below(length)
        block.binders.append(binder)
        positions.append(block.listed(at))
    each, row = block.below(construct.size(rows))
    item = block.at(block.at(rows, row), block.at(block.joined(*positions), row))
    made = block.done(block.collected([each], item))
    return LazyIterable(tuple(block.binders), streams.as_tuple(body, made, node))


@hooks.unzipped.register
def unzipped(body: Builder, node: ast.expr) -> Expr | None:
    """The right side of `a, b = zip(*pairs)`, whose columns need no common type; else None."""
    match node:
        case ast.Call(_, [ast.Starred(source)], []) if body.is_call_of(node, zip):
            block = blocks.PureBlock(body, node)
            rows = block.let(streams.sequence(body, source))
        case _:
            return None
    if not is_positional(element_type(rows.type)):
        return None
    first = block.local(block.at(rows, construct.integer(0), "unpacking"))
    columns = []
    for at in range(len(construct.fields_of(first))):
        each, row = block.each(rows)
        column = block.collected([each], construct.fields_of(row)[at])
        columns.append(streams.as_tuple(body, column, node))
    return block.done(construct.tuple_display(columns))


@ITERATORS.entry(itertools.combinations_with_replacement)
def _with_replacement(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    given = arguments.given(body, node, "iterable", "r")
    items = streams.once(block, streams.sequence(body, given["iterable"]))
    count = body.int_expression(given["r"])
    if not (isinstance(count, Const) and isinstance(count.value, int) and count.value > 0):
        advice = "use a number or a parameter"
        body.fail(Code.CALL, "`r` must be a positive constant", given["r"], advice)
    taken: list[Expr] = [construct.integer(0)]
    for _ in range(count.value):
        binder, at = block.below(construct.size(items))
        block.binders.append(construct.where(binder, construct.calculated(Op.LE, taken[-1], at)))
        taken.append(at)
    selected = construct.tuple_display([block.at(items, at) for at in taken[1:]])
    return LazyIterable(tuple(block.binders), selected)


@ITERATORS.entry(itertools.accumulate)
def _accumulate(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    given = arguments.given(body, node, "iterable", "func=", "*", "initial=")
    items = streams.items_of(block, given["iterable"])
    if "initial" in given and not scopes.is_none(given["initial"]):
        first = body.expression(given["initial"])
        items = streams.once(block, block.joined(block.listed(first), items))
    binder, at = block.below(construct.size(items))
    prefix = block.take(items, construct.calculated(Op.ADD, at, 1))
    if isinstance(element_type(items.type), OptionType):
        body.fail(Code.TYPE, "accumulate() takes no None", node, "write a `for` loop")
    if "func" in given:
        step = partial(arguments.applied, body, given["func"])
        value = streams.folded(block, prefix, block.at(items, construct.integer(0)), step, 1)
        return LazyIterable((*block.binders, binder), value)
    if not isinstance(element_type(items.type), IntType):
        body.fail(Code.TYPE, "accumulate() adds up ints", node, "give it a function")
    adding = symbols.named(body, prefix, node)
    total = body.expression(written("sum(A)", node, A=adding))
    return LazyIterable((*block.binders, binder), total)


@ITERATORS.entry(itertools.takewhile, itertools.dropwhile)
def _takewhile(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    given = arguments.given(body, node, "predicate", "iterable")
    items = streams.items_of(block, given["iterable"])
    binder, at = block.below(construct.size(items))
    each, item = block.each(block.take(items, construct.calculated(Op.ADD, at, 1)))
    test = arguments.applied(body, given["predicate"], item, tested=True)
    kept: Expr = Comprehension(BOOL, Fold.ALL, (each,), test, span=block.span)
    if body.called(node) is itertools.dropwhile:
        kept = construct.negation(kept)
    return LazyIterable((*block.binders, construct.where(binder, kept)), block.at(items, at))


_BEYOND_ANY_LIST = 2**30


@ITERATORS.entry(itertools.islice)
def _islice(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    names = ["start", "stop", "step="] if len(node.args) > 2 else ["stop"]
    given = arguments.given(body, node, "iterable", *names)
    calculated = construct.calculated
    source = given.pop("iterable")
    ends: dict[str, Expr] = {}
    defaults = {"start": 0, "step": 1}
    if not symbols.endless_function(body, source):
        defaults["stop"] = _BEYOND_ANY_LIST
    for name, one in given.items():
        if not scopes.is_none(one):
            inner = blocks.PureBlock(body, one)
            least = int(name == "step")
            if name in defaults:
                end = slices.or_else(inner, body.expression(one), construct.integer(defaults[name]))
            else:
                end = body.end_expression(one)
            if construct.bounds(end).low < least:
                inner.require(calculated(Op.LE, least, end), NO_NUMBER)
            ends[name] = streams.once(block, inner.done(end))
    start = ends.get("start", construct.integer(0))
    if "stop" in ends and symbols.endless_function(body, source):
        elements = endless.indexed(block, source)
        count = elements.among(calculated(Op.SUB, ends["stop"], start))
        binder, at = streams.counting(block, count)
        item = elements.at(calculated(Op.ADD, start, at))
    else:
        items = streams.items_of(block, source)
        items = block.take(items, ends["stop"]) if "stop" in ends else items
        items = block.drop(items, start) if "start" in ends else items
        binder, at = block.below(construct.size(items)) if "step" in ends else block.each(items)
        item = block.at(items, at) if "step" in ends else at
    if "step" in ends:
        binder = construct.where(binder, calculated(Op.EQ, calculated(Op.MOD, at, ends["step"]), 0))
    return LazyIterable((*block.binders, binder), item)


@ITERATORS.entry(itertools.compress)
def _compress(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    given = arguments.given(block.body, node, "data", "selectors")
    form = "(_item for _item, _kept in zip(data, selectors) if _kept)"
    return block.body.stream(written(form, node, **given))


@ITERATORS.entry(itertools.starmap)
def _starmap(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    function, source = arguments.given(body, node, "function", "iterable").values()
    binders, row = streams.evaluated(body, source)
    if not is_positional(row.type):
        advice = f"write `{ast.unparse(function)}(a, b) for a, b in {ast.unparse(source)}`"
        body.fail(Code.TYPE, "starmap() takes tuples of a fixed length", source, advice)
    return LazyIterable(binders, arguments.applied(body, function, *construct.fields_of(row)))


@ITERATORS.entry(itertools.zip_longest)
def _zip_longest(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    given = arguments.given(body, node, "iterable", "...", "fillvalue=")
    sources = [streams.items_of(block, one) for one in node.args]
    fill = given.get("fillvalue") or written("None", node)
    if not isinstance(fill, ast.Constant):
        value = body.expression(fill)
        if construct.may_trap(value) or aliases.holds_live(value.type):
            advice = f"write `a[k] if k < len(a) else {ast.unparse(fill)}`"
            body.fail(Code.SUBSET, "this fill value may fail or change", fill, advice)
    most = reduce(partial(construct.calculated, Op.MAX), map(construct.size, sources))
    binder, at = block.below(most)
    items = []
    for one in sources:
        parts = block.at(one, at), construct.calculated(Op.LT, at, construct.size(one))
        item, inside = (symbols.named(body, part, node) for part in parts)
        either = written("A if C else F", node, A=item, C=inside, F=fill)
        items.append(body.expression(either))
    return LazyIterable((*block.binders, binder), construct.tuple_display(items))
