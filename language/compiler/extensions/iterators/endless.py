"""`count`, `cycle` and `repeat` of `itertools`: an element is a function of its position.

Under `zip` and `islice` they are exact. Any other reader has to stop within `while_limit` elements,
and a `for` becomes a `while`.
"""

from __future__ import annotations

import ast
import itertools
from collections.abc import Callable
from typing import NamedTuple

from quorate.language.base.diagnostics import Code
from quorate.language.evaluation.traps import ENDLESS
from quorate.language.ir.nodes import Expr, Op
from quorate.language.syntax.templates import located, store_to, written

from ...analysis import aliases
from ...core import construct, symbols
from ...core.alias_facts import UNKNOWN
from ...core.builder import Builder
from ...core.context import LazyIterable
from ...dispatch import blocks
from ...dispatch.tables import ITERATORS
from ...values import arguments, streams


class InfiniteIterator(NamedTuple):
    """The element at a position, and the number of elements among the first so many positions."""

    at: Callable[[Expr], Expr]
    among: Callable[[Expr], Expr]


def progression(body: Builder, node: ast.Call) -> list[ast.expr]:
    """The start and the step of a `count`."""
    given = arguments.given(body, node, "start=", "step=")
    defaults = {"start": 0, "step": 1}
    return [given.get(name) or located(ast.Constant(one), node) for name, one in defaults.items()]


def indexed(block: blocks.PureBlock, node: ast.expr) -> InfiniteIterator:
    """An endless iterator. The block's binders evaluate its arguments."""
    assert isinstance(node, ast.Call)
    body = block.body
    calculated = construct.calculated
    function = symbols.endless_function(body, node)
    if function is itertools.count:
        given = progression(body, node)
        start, step = (streams.once(block, body.int_expression(one)) for one in given)
        return InfiniteIterator(
            lambda at: calculated(Op.ADD, start, calculated(Op.MUL, at, step)), lambda most: most
        )
    source = arguments.given(body, node, "iterable")["iterable"]
    if function is itertools.repeat:
        source = located(ast.List([source], ast.Load()), node)
    items = streams.items_of(block, source)
    size = construct.size(items)
    if aliases.holds_live(block.at(items, size).type):  # An element comes up several times.
        facts = aliases.facts_of(body.unit, items) | {UNKNOWN}
        items = aliases.marked(body, items, node, facts)
    return InfiniteIterator(
        lambda at: block.at(items, calculated(Op.MOD, at, calculated(Op.MAX, size, 1))),
        lambda most: block.either(calculated(Op.LT, 0, size), most, construct.integer(0)),
    )


@ITERATORS.entry(itertools.count, itertools.cycle, itertools.repeat)
def stream(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    """The first `while_limit` elements, and then a trap."""
    body = block.body
    if symbols.endless_function(body, node) is None:
        given = arguments.given(body, node, "object", "times=")
        return body.stream(written("[object] * times", node, **given))
    source = indexed(block, node)
    limit = symbols.limit_of(body, node, symbols.WHILE_LIMIT)
    binder, at = block.below(source.among(construct.integer(limit + 1)))
    block.require(construct.calculated(Op.LT, at, limit), ENDLESS)
    binder = construct.where(binder, block.done(construct.truth(True)))
    return LazyIterable((*block.binders, binder), source.at(at))


def as_while(body: Builder, node: ast.For, emit: Callable[[ast.stmt], None]) -> ast.stmt:
    """A loop over an endless iterator. Emits the evaluation of its arguments."""
    call = node.iter
    assert isinstance(call, ast.Call)

    def saved(value: ast.expr) -> ast.Name:
        name = body.new_name(value)
        emit(store_to(name, value, call))
        return name

    test: ast.expr = ast.Constant(True)
    if symbols.endless_function(body, call) is itertools.count:
        turn, step = map(saved, progression(body, call))
        value: ast.expr = turn
    else:
        source = arguments.given(body, call, "iterable")["iterable"]
        if symbols.endless_function(body, call) is itertools.repeat:
            source = located(ast.List([source], ast.Load()), call)
        copy = written("[*S]", call, S=source)
        if not streams.is_stable(body, source, body.peek(copy), [node]):
            advice = f"run over a copy: `list({ast.unparse(source)})`"
            body.fail(Code.ALIAS, "the loop may change what it runs over", source, advice)
        test = saved(copy)
        turn, step = (saved(located(ast.Constant(one), call)) for one in (0, 1))
        value = written("S[K % len(S)]", call, S=test, K=turn)
    first = located(ast.Assign([node.target], value), node.target)
    advance = written("K += D", call, K=turn, D=step)
    return located(ast.While(test, [first, advance, *node.body], node.orelse), node)
