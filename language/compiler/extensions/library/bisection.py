"""`bisect`: binary search and insertion."""

from __future__ import annotations

import ast
import bisect

from quorate.language.ir.nodes import Expr, Op, Stmt
from quorate.language.ir.types import Type
from quorate.language.syntax.templates import edited, located

from ...analysis import aliases
from ...checks import class_uses
from ...core import construct, symbols
from ...core.builder import Builder
from ...core.typing_rules import most_elements
from ...dispatch import blocks
from ...dispatch.tables import FUNCTIONS, PROCEDURES
from ...values import arguments, streams


def _bisected(body: Builder, node: ast.Call, *, left: bool) -> Expr:
    """A binary search with CPython's probes, so that it agrees on unsorted lists too."""
    block = blocks.PureBlock(body, node)
    calculated = construct.calculated
    given = arguments.given(body, node, "a", "x", "*", "key=")
    if not aliases.is_range(body, given["a"]):
        class_uses.indexed(body, body.peek(given["a"]), given["a"])
    items = block.let(streams.sequence(body, given["a"]))
    wanted = block.let(body.expression(given["x"]))
    low: Expr = construct.integer(0)
    high = block.let(construct.size(items))
    for _ in range(most_elements(items.type).bit_length()):
        middle = block.let(calculated(Op.FLOORDIV, calculated(Op.ADD, low, high), 2))
        probe = block.at(items, middle)
        probe = arguments.applied(body, given["key"], probe) if "key" in given else probe
        a, b = (probe, wanted) if left else (wanted, probe)
        less = body.ordered(Op.LT, a, b, node)
        tests = [calculated(Op.LT, low, high), less if left else construct.negation(less)]
        above = block.let(construct.junction(Op.AND, tests))
        low = block.let(block.either(above, calculated(Op.ADD, middle, 1), low))
        high = block.let(block.either(above, high, middle))
    return block.done(low)


@PROCEDURES.entry(bisect.insort_left, bisect.insort_right)
def _insort(body: Builder, node: ast.Call) -> list[Stmt]:
    """`bisect.insort(a, x)` as a call of `a.insert`."""
    function = body.called(node)
    given = arguments.given(body, node, "a", "x", "*", "key=")
    if "key" in given:  # Unlike `bisect`, it applies the key to the new element too.
        rank = arguments.applied(body, given["key"], body.expression(given["x"]))
        args = [given["a"], symbols.named(body, rank, node)]
        node = edited(node, args=args, keywords=[ast.keyword("key", given["key"])])
    index = symbols.named(body, _bisected(body, node, left=function is bisect.insort_left), node)
    method = ast.Attribute(given["a"], "insert", ast.Load())
    return body.block([located(ast.Expr(ast.Call(method, [index, given["x"]], [])), node)], None)[0]


@FUNCTIONS.entry(bisect.bisect_left, bisect.bisect_right)
def _bisect(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    return _bisected(body, node, left=body.called(node) is bisect.bisect_left)
