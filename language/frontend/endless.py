"""`count`, `cycle` and `repeat` of `itertools`: an element is a function of its position.

Under `zip` and `islice` they are exact. Any other reader has to stop within `while_limit` elements,
and a `for` becomes a `while`.
"""

from __future__ import annotations

import ast
import itertools
from collections.abc import Callable
from typing import Any, NamedTuple

from ..base.diagnostics import Code
from ..evaluation.traps import ENDLESS
from ..ir.nodes import Binder, Expr, Op
from . import (
    aliases,
    construct,
    dict_reads,
    expressions,
    functions,
    iteration,
    loops,
    lowering,
    passing,
    streams,
    windows,
)
from .context import Body
from .syntax import edited, located, new_name


class Indexed(NamedTuple):
    """The element at a position, and the number of elements among the first so many positions."""

    at: Callable[[Expr], Expr]
    among: Callable[[Expr], Expr]


def function_of(body: Body, node: ast.expr) -> Any:
    """`count`, `cycle` or `repeat` for a call that makes an endless iterator, else None."""
    if not isinstance(node, ast.Call):
        return None
    found = getattr(expressions.meaning(body, node.func), "value", None)
    if found is itertools.repeat and len(node.args) + len(node.keywords) == 1:
        return found
    return found if found is itertools.count or found is itertools.cycle else None


def progression(body: Body, node: ast.Call) -> list[ast.expr]:
    """The start and the step of a `count`."""
    given = functions.given(body, node, "start=", "step=")
    defaults = {"start": 0, "step": 1}
    return [given.get(name) or located(ast.Constant(one), node) for name, one in defaults.items()]


def indexed(block: lowering.Block, node: ast.expr, binders: list[Binder]) -> Indexed:
    """An endless iterator. The binders evaluate its arguments."""
    assert isinstance(node, ast.Call)
    body, calculated = block.body, lowering.calculated
    function = function_of(body, node)
    if function is itertools.count:
        start, step = (
            streams.once(block, expressions.int_expression(body, one), binders)
            for one in progression(body, node)
        )
        return Indexed(
            lambda at: calculated(Op.ADD, start, calculated(Op.MUL, at, step)), lambda most: most
        )
    source = functions.given(body, node, "iterable")["iterable"]
    if function is itertools.repeat:
        source = located(ast.List([source], ast.Load()), node)
    items = windows.items_of(block, source, binders)
    size = construct.size(items)
    if aliases.holds_live(block.at(items, size).type):  # An element comes up several times.
        facts = aliases.facts_of(body.unit, items) | {aliases.UNKNOWN}
        items = aliases.marked(body, items, node, facts)
    return Indexed(
        lambda at: block.at(items, calculated(Op.MOD, at, calculated(Op.MAX, size, 1))),
        lambda most: block.either(calculated(Op.LT, 0, size), most, construct.integer(0)),
    )


def stream(block: lowering.Block, node: ast.Call) -> streams.Stream:
    """The first `while_limit` elements, and then a trap."""
    body, binders = block.body, list[Binder]()
    if function_of(body, node) is None:
        given = functions.given(body, node, "object", "times=")
        return streams.stream(body, dict_reads.written("[object] * times", node, **given))
    source, limit = indexed(block, node, binders), loops.limit_of(body, node, loops.WHILE_LIMIT)
    binder, at = block.below(source.among(construct.integer(limit + 1)))
    block.require(lowering.calculated(Op.LT, at, limit), ENDLESS)
    binder = lowering.where(binder, block.done(construct.truth(True)))
    return streams.Stream((*binders, binder), source.at(at))


def refuse_listing(body: Body, node: ast.expr) -> None:
    """Refuse to take all elements of an endless iterator."""
    if function_of(body, node):
        advice = f"give it an end: `itertools.islice({ast.unparse(node)}, 20)`"
        body.fail(Code.SUBSET, "this iterator has no end, and one is needed here", node, advice)
    if isinstance(node, ast.GeneratorExp | ast.ListComp):
        refuse_listing(body, node.generators[0].iter)


def as_while(body: Body, node: ast.For, emit: Callable[[ast.stmt], None]) -> ast.stmt:
    """A loop over an endless iterator. Emits the evaluation of its arguments."""
    call = node.iter
    assert isinstance(call, ast.Call)

    def saved(value: ast.expr) -> ast.Name:
        name = new_name(body, value)
        emit(located(ast.Assign([edited(name, ctx=ast.Store())], value), call))
        return name

    test: ast.expr = ast.Constant(True)
    if function_of(body, call) is itertools.count:
        turn, step = map(saved, progression(body, call))
        value: ast.expr = turn
    else:
        source = functions.given(body, call, "iterable")["iterable"]
        if function_of(body, call) is itertools.repeat:
            source = located(ast.List([source], ast.Load()), call)
        copy = dict_reads.written("[*S]", call, S=source)
        if not passing.is_stable(body, source, iteration.peek(body, copy), [node]):
            message = "the loop may change what it runs over"
            body.fail(
                Code.ALIAS, message, source, f"run over a copy: `list({ast.unparse(source)})`"
            )
        test = saved(copy)
        turn, step = (saved(located(ast.Constant(one), call)) for one in (0, 1))
        value = dict_reads.written("S[K % len(S)]", call, S=test, K=turn)
    first = located(ast.Assign([node.target], value), node.target)
    advance = dict_reads.written("K += D", call, K=turn, D=step)
    return located(ast.While(test, [first, advance, *node.body], node.orelse), node)
