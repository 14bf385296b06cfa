"""`zip`, `map`, `filter`, `reversed`, `iter`, and the chains and products of `itertools`."""

from __future__ import annotations

import ast
import itertools
from functools import partial, reduce

from quorate.language.base.diagnostics import Code
from quorate.language.ir.nodes import Const, Expr, Op
from quorate.language.syntax import scopes
from quorate.language.syntax.templates import edited, located, written

from ...core import construct, symbols
from ...core.construct import integer, size
from ...core.context import LazyIterable
from ...dispatch import blocks
from ...dispatch.tables import ITERATORS
from ...values import arguments, streams
from . import endless, positional


def _zipped(
    block: blocks.PureBlock, sources: list[Expr], strict: Expr | None = None
) -> LazyIterable:
    sources = [streams.once(block, one) for one in sources]
    # The first index that only some of the sequences have is the error of a strict zip.
    least = reduce(partial(construct.calculated, Op.MIN), map(size, sources))
    most = reduce(partial(construct.calculated, Op.MAX), map(size, sources))
    binder, at = block.below(least if strict is None else block.either(strict, most, least))
    items = construct.tuple_display([block.at(one, at) for one in sources])
    return LazyIterable((*block.binders, binder), items)


def _side_by_side(block: blocks.PureBlock, nodes: list[ast.expr]) -> LazyIterable:
    """`zip` of iterables of which some may be endless."""
    body = block.body
    finite = [one for one in nodes if not symbols.endless_function(body, one)]
    if len(finite) in (0, len(nodes)):
        return _zipped(block, [streams.sequence(body, one) for one in nodes])
    lists = {one: streams.once(block, streams.sequence(body, one)) for one in finite}
    others = {one: endless.indexed(block, one) for one in nodes if one not in lists}
    count = reduce(partial(construct.calculated, Op.MIN), map(size, lists.values()))
    for other in others.values():
        count = other.among(count)
    binder, at = block.below(count)
    items = [block.at(lists[one], at) if one in lists else others[one].at(at) for one in nodes]
    return LazyIterable((*block.binders, binder), construct.tuple_display(items))


@ITERATORS.entry(zip)
def _zip(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    match node:
        case ast.Call(args=[ast.Starred(value=rows)], keywords=[]):
            return positional.transposed(block, rows)
        case ast.Call(args=args, keywords=[]) if any(isinstance(a, ast.Starred) for a in args):
            return positional.transposed(block, ast.copy_location(ast.List(args, ast.Load()), node))
    given = arguments.given(body, node, "iterable", "...", "strict=")
    if "strict" not in given or getattr(given["strict"], "value", None) is False:
        return _side_by_side(block, node.args)
    strict = body.condition(given["strict"])
    return _zipped(block, [streams.sequence(body, one) for one in node.args], strict)


@ITERATORS.entry(itertools.pairwise)
def _pairwise(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    items = streams.sequence(block.body, arguments.given(block.body, node, "iterable")["iterable"])
    return _zipped(block, [items, block.drop(items, integer(1))])


@ITERATORS.entry(reversed)
def _reversed(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    given = arguments.given(body, node, "sequence")["sequence"]
    if body.is_lazy(given):
        advice = f"write `reversed(list({ast.unparse(given)}))`"
        body.fail(Code.TYPE, "an iterator cannot be reversed", given, advice)
    items = streams.once(block, streams.sequence(body, given))
    binder, at = block.below(size(items))
    return LazyIterable(
        (*block.binders, binder), block.at(items, construct.calculated(Op.SUB, -1, at))
    )


@ITERATORS.entry(iter)
def _iter(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    return streams.evaluated(block.body, arguments.given(block.body, node, "iterable")["iterable"])


@ITERATORS.entry(map)
def _map(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    arguments.given(body, node, "function", "iterable", "...")
    function, *sources = node.args
    if len(sources) == 1:
        made = streams.evaluated(body, sources[0])
        return LazyIterable(made.binders, arguments.applied(body, function, made.value))
    binders, row = _side_by_side(block, sources)
    return LazyIterable(binders, arguments.applied(body, function, *construct.fields_of(row)))


@ITERATORS.entry(filter, itertools.filterfalse)
def _filter(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    keeps = body.called(node) is filter
    function, source = arguments.given(body, node, "function", "iterable").values()
    if keeps and scopes.is_none(function):
        name = ast.Name("element", ast.Load())
        part = ast.comprehension(ast.Name(name.id, ast.Store()), source, [name], 0)
        return body.stream(located(ast.GeneratorExp(name, [part]), node))
    function = written("bool", function) if scopes.is_none(function) else function
    (*outer, last), value = streams.evaluated(body, source)
    test = arguments.applied(body, function, value, tested=True)
    last = construct.where(last, test if keeps else construct.negation(test))
    return LazyIterable((*outer, last), value)


@ITERATORS.entry(itertools.product)
def _product(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    body = block.body
    match node:
        case ast.Call(args=[ast.Starred(rows)], keywords=[]):
            return positional.one_of_each(block, rows)
    given = arguments.given(body, node, "iterable", "...", "repeat=")
    times = body.int_expression(given["repeat"]) if "repeat" in given else integer(1)
    if not (isinstance(times, Const) and isinstance(times.value, int) and times.value > 0):
        advice = "use a number or a parameter"
        body.fail(Code.CALL, "`repeat` must be a positive constant", given["repeat"], advice)
    sources = [streams.once(block, body.source_of(one)) for one in node.args]
    each = [block.each(one) for one in sources * times.value]
    items = construct.tuple_display([one for _, one in each])
    return LazyIterable((*block.binders, *(one for one, _ in each)), items)


@ITERATORS.entry(itertools.chain)
def _chain(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    match node.args:
        case [ast.Starred(value=inner)]:
            return _from_iterable(block, edited(node, args=[inner]))
    arguments.given(block.body, node, "iterable", "...")
    return streams.over(block, block.joined(*(block.body.listed(one) for one in node.args)))


@ITERATORS.entry(itertools.chain.from_iterable)
def _from_iterable(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    outer = arguments.given(block.body, node, "iterable")["iterable"]
    if isinstance(outer, ast.GeneratorExp):
        with block.body.binders_of(outer.generators) as binders:
            inner = streams.evaluated(block.body, outer.elt)
        return LazyIterable((*binders, *inner.binders), inner.value)
    return streams.flattened(block, streams.evaluated(block.body, outer))
