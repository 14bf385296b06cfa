"""Functions of `operator`, `functools`, `bisect` and `math`, and exact uses of `/`."""

from __future__ import annotations

import ast
import bisect
import functools
import heapq
import math
import operator
from collections.abc import Callable
from typing import Any

from ..base.diagnostics import Code
from ..declare.records import SPECIAL
from ..evaluation.traps import NO_NUMBER
from ..ir.nodes import Expr, Op
from ..ir.signatures import element_type
from ..ir.types import BoolType, IntType, SetType, is_subtype
from ..reference.adapters import SET_FUNCTIONS
from . import (
    aliases,
    class_uses,
    construct,
    dict_reads,
    expressions,
    formulas,
    functions,
    iteration,
    lowering,
    merges,
    operators,
    ordering,
    selection,
    sequencing,
    special,
    streams,
)
from .context import Body, Constant
from .syntax import edited, new_name
from .typing_rules import most_elements

_OPERATORS: dict[Any, str] = {
    operator.add: "A + B", operator.sub: "A - B", operator.mul: "A * B", operator.mod: "A % B",
    operator.floordiv: "A // B", operator.and_: "A & B", operator.or_: "A | B",
    operator.xor: "A ^ B", operator.lshift: "A << B", operator.rshift: "A >> B",
    operator.lt: "A < B", operator.le: "A <= B", operator.eq: "A == B", operator.ne: "A != B",
    operator.ge: "A >= B", operator.gt: "A > B", operator.getitem: "A[B]",
    operator.neg: "-A", operator.not_: "not A", operator.invert: "~A",
    operator.contains: "B in A", operator.truth: "not not A", operator.pow: "A ** B",
}  # fmt: skip
_ORDERLESS = (operator.and_, operator.or_, operator.xor)
_INSERTIONS: dict[Any, Any] = {
    bisect.insort_left: bisect.bisect_left,
    bisect.insort_right: bisect.bisect_right,
}

MOST_FOLDED = 128
"""Elements, at most, of a `reduce`, which is written out for each."""

_EXACT = IntType(-(2**52), 2**52)
"""Ints that a float holds exactly, with a bit to spare."""


def call(body: Body, function: Any, node: ast.Call) -> Expr | None:
    """Translate a call of one of these functions; None for any other."""
    if function is heapq.nsmallest or function is heapq.nlargest:
        block, given = (
            lowering.Block(body, node),
            functions.given(body, node, "n", "iterable", "key="),
        )
        count = block.let(
            lowering.calculated(Op.MAX, expressions.int_expression(body, given.pop("n")), 0)
        )
        keys = f"f(key={'key' if 'key' in given else None}, reverse={function is heapq.nlargest})"
        elements = streams.stream(body, given["iterable"])
        if SPECIAL in body.shape.resolver.features:
            key = elements.value
            if "key" in given and not expressions.is_none(given["key"]):
                key = functions.applied(body, given["key"], key)
            special.require_equal_ties(body, key.type, node)
        items = selection.in_order(block, elements, dict_reads.written(keys, node, **given))
        return aliases.copy_of(body, block.done(block.take(items, count)), node)
    if not isinstance(function, type(len)) and function is not int:
        return None
    if form := _OPERATORS.get(function):
        given = functions.given(body, node, *(name for name in "AB" if name in form))
        return expressions.expression(body, dict_reads.written(form, node, **given))
    if function is functools.reduce:
        return _reduced(body, node)
    if function is math.prod:
        block = lowering.Block(body, node)
        items = streams.listed(body, functions.given(body, node, "iterable")["iterable"])
        return folded(
            block,
            block.let(items),
            construct.integer(1),
            lambda a, b: operators.binary(
                body, ast.Mult(), a, expressions.require_int(body, b, node), node
            ),
        )
    if function in _INSERTIONS.values():
        return _bisected(body, node, left=function is bisect.bisect_left)
    if function in (math.ceil, math.floor, int) and len(node.args) == 1 and not node.keywords:
        return _rounded(body, function, node.args[0])
    return None


def from_table(body: Body, node: ast.Call) -> Expr | None:
    """`OPS[sign](a, b)`, for a constant dict of operators; None for any other call."""
    if not isinstance(lookup := node.func, ast.Subscript):
        return None
    table = getattr(expressions.meaning(body, lookup.value), "value", None)
    known = *_OPERATORS, min, max
    if type(table) is not dict or not table or any(one not in known for one in table.values()):
        return None

    def named(value: object) -> ast.Name:
        name = new_name(body, lookup.value)
        body.names[name.id] = Constant(value)
        return name

    block, numbers = lowering.Block(body, node), {key: at for at, key in enumerate(table)}
    at = block.let(expressions.expression(body, edited(lookup, value=named(numbers))))
    made, *others = (
        expressions.expression(body, edited(node, func=named(one))) for one in table.values()
    )
    for number, other in enumerate(others, 1):
        made = block.either(lowering.calculated(Op.EQ, at, number), other, made)
    return block.done(made)


def _reduced(body: Body, node: ast.Call) -> Expr:
    block = lowering.Block(body, node)
    given = functions.given(body, node, "function", "iterable", "initial=")
    items = block.let(streams.listed(body, given["iterable"]))
    function = getattr(expressions.meaning(body, given["function"]), "value", None)
    element = element_type(items.type)
    if "initial" in given:
        first = expressions.expression(body, given["initial"])
    else:
        first = block.at(items, construct.integer(0))
    step = functools.partial(functions.applied, body, given["function"])
    known = function in _ORDERLESS and isinstance(element, IntType | BoolType | SetType)
    known |= isinstance(element, IntType) and function in (operator.add, operator.mul, min, max)
    known |= function in SET_FUNCTIONS
    if not known and ordering.is_loose(body.unit, items):
        trial = lowering.Block(body, node)
        item = trial.local(trial.at(items, construct.integer(0)))
        most = min(most_elements(items.type), MOST_FOLDED)
        if not merges.is_orderless(trial, step, first, item, most, alike="initial" not in given):
            ordering.require_fixed(body, items, given["iterable"])
    return folded(block, items, first, step, skipped="initial" not in given)


def folded(
    block: lowering.Block,
    items: Expr,
    first: Expr,
    step: Callable[[Expr, Expr], Expr],
    skipped: int = 0,
) -> Expr:
    """A function applied to each element in turn, and to its last result."""
    if (most := most_elements(items.type)) > MOST_FOLDED:
        message = f"this folds up to {most:,} elements, and {MOST_FOLDED} is the limit"
        block.body.fail(Code.SIZE, message, block.node, "write a `for` loop")
    result = block.let(first)
    for at in range(skipped, most):
        present = lowering.calculated(Op.LT, at, construct.size(items))
        further = step(result, block.at(items, construct.integer(at)))
        result = block.let(block.either(present, further, result))
    return block.done(result)


def _bisected(body: Body, node: ast.Call, *, left: bool) -> Expr:
    """A binary search with CPython's probes, so that it agrees on unsorted lists too."""
    block, calculated = lowering.Block(body, node), lowering.calculated
    given = functions.given(body, node, "a", "x", "*", "key=")
    if not aliases.is_range(body, given["a"]):
        class_uses.indexed(body, iteration.peek(body, given["a"]), given["a"])
    items = block.let(streams.sequence(body, given["a"]))
    wanted = block.let(expressions.expression(body, given["x"]))
    low: Expr = construct.integer(0)
    high = block.let(construct.size(items))
    for _ in range(most_elements(items.type).bit_length()):
        middle = block.let(calculated(Op.FLOORDIV, calculated(Op.ADD, low, high), 2))
        probe = block.at(items, middle)
        probe = functions.applied(body, given["key"], probe) if "key" in given else probe
        a, b = (probe, wanted) if left else (wanted, probe)
        less = operators.ordered(body, Op.LT, a, b, node)
        tests = [calculated(Op.LT, low, high), less if left else construct.negation(less)]
        above = block.let(construct.junction(Op.AND, tests))
        low = block.let(block.either(above, calculated(Op.ADD, middle, 1), low))
        high = block.let(block.either(above, high, middle))
    return block.done(low)


def as_method(body: Body, function: Any, node: ast.Call) -> ast.Call | None:
    """`bisect.insort(a, x)` as a call of `a.insert`; None for any other function."""
    if not any(function is one for one in _INSERTIONS):
        return None
    given = functions.given(body, node, "a", "x", "*", "key=")
    if "key" in given:  # Unlike `bisect`, it applies the key to the new element too.
        rank = functions.applied(body, given["key"], expressions.expression(body, given["x"]))
        args = [given["a"], lowering.named(body, rank, node)]
        node = sequencing.edited(node, args=args, keywords=[ast.keyword("key", given["key"])])
    index = lowering.named(body, _bisected(body, node, left=function is bisect.insort_left), node)
    method = ast.Attribute(given["a"], "insert", ast.Load())
    return sequencing.located(ast.Call(method, [index, given["x"]], []), node)


def _quotient(body: Body, node: ast.expr) -> tuple[Expr, Expr] | None:
    """The operands of `a / b`.

    Within `_EXACT`, rounding moves no quotient onto or across an int.
    """
    if not (isinstance(node, ast.BinOp) and formulas.is_quotient(body, node)):
        return None
    above, below = (expressions.int_expression(body, one) for one in (node.left, node.right))
    if not is_subtype(above.type, _EXACT):
        above = expressions.coerce(body, above, _EXACT, node, NO_NUMBER)
    return above, below


def _rounded(body: Body, function: Any, node: ast.expr) -> Expr | None:
    if (found := _quotient(body, node)) is None:
        return None
    (above, below), calculated = found, lowering.calculated
    if function is math.ceil:
        return calculated(Op.NEG, calculated(Op.FLOORDIV, calculated(Op.NEG, above), below))
    if function is int and min(lowering.bounds(one).low for one in found) < 0:
        down = calculated(Op.FLOORDIV, above, below)
        up = calculated(Op.NEG, calculated(Op.FLOORDIV, calculated(Op.NEG, above), below))
        return calculated(Op.MAX, down, calculated(Op.MIN, up, 0))
    return calculated(Op.FLOORDIV, above, below)


def compared(body: Body, op: ast.cmpop, left: ast.expr, right: ast.expr) -> tuple[Expr, Expr]:
    """The operands of `<` and its relatives. `votes > n / 2` becomes `votes > n // 2`."""
    down = isinstance(op, ast.Gt | ast.LtE)
    if (first := _rounded(body, math.ceil if down else math.floor, left)) is not None:
        return first, expressions.expression(body, right)
    first = expressions.expression(body, left)
    second = _rounded(body, math.floor if down else math.ceil, right)
    return first, second or expressions.expression(body, right)
