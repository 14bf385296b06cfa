"""Floats inside an expression whose value is an int or a bool: `bad / total > 0.5`.

CPython computes the expression for all values of its ints (see `tabulation.py`), so it rounds as
Python does. A local that is assigned once can name a part of it.
"""

from __future__ import annotations

import ast
import functools
import itertools
import math
import operator
import statistics
from collections.abc import Callable, Iterator
from typing import Any, cast

from quorate.language.evaluation.traps import NO_NUMBER
from quorate.language.ir.nodes import Bind, Const, Expr, Local, Op, Stmt
from quorate.language.ir.types import Type
from quorate.language.syntax import idioms
from quorate.language.syntax.scopes import assigned_names, parents_in
from quorate.language.syntax.templates import written

from ...core import construct, symbols
from ...core.builder import Builder
from ...core.context import FloatFormula, LoadTimeConstant
from ...dispatch import blocks, hooks
from ...dispatch.tables import FUNCTIONS
from ...values import arguments
from . import quotients

MOST = 20_000
"""Combinations of ints, at most. Neighbours mostly agree, so the decision tree is far smaller."""


def _power(base: float, exponent: float) -> float:
    """`**`. `math.pow` raises for a complex or huge result, but would round that of ints."""
    math.pow(base, exponent)
    return cast(float, base**exponent)


def _mean(total: int, count: int) -> float:
    return total / count if total % count else total // count


_OPERATORS: dict[type, Callable[..., Any]] = {
    ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul, ast.Mod: operator.mod,
    ast.Div: operator.truediv, ast.FloorDiv: operator.floordiv, ast.Pow: _power,
    ast.Lt: operator.lt, ast.LtE: operator.le, ast.Gt: operator.gt, ast.GtE: operator.ge,
    ast.Eq: operator.eq, ast.NotEq: operator.ne,
}  # fmt: skip
_MEANS = statistics.mean, statistics.fmean
_COUNTING = math.isqrt, math.comb, math.perm, math.factorial
_WHOLE = round, math.ceil, math.floor, math.trunc, *_COUNTING
_MEDIANS = {
    statistics.median_low: "S[(len(S) - 1) // 2]",
    statistics.median_high: "S[len(S) // 2]",
}
_ADVICE = "compute with ints, as in `2 * x > n` for `x > 0.5 * n`, or declare their bounds"


def _ints(part: FloatFormula | Expr) -> Iterator[Expr]:
    if isinstance(part, FloatFormula):
        yield from (one for operand in part._operands for one in _ints(operand))
    else:
        yield part


def _value(part: FloatFormula | Expr, known: dict[Expr, int]) -> Any:
    if isinstance(part, FloatFormula):
        return part._function(*(_value(one, known) for one in part._operands))
    return known[part]


@hooks.has_partial_domain.register
def is_partial(function: object) -> bool:
    """True for those of these functions that may raise a ValueError."""
    return function in (*symbols.REAL, *_MEANS, *_MEDIANS, *_COUNTING, statistics.median)


def _of_items(
    block: blocks.PureBlock, node: ast.Call, listing: str, *forms: str
) -> tuple[Expr, ...]:
    """Ints that are computed from the argument of a function of `statistics`."""
    body = block.body
    source = written(listing, node, **arguments.given(body, node, "data"))
    items = symbols.named(body, block.let(body.expression(source)), node)
    made = (written(form, node, S=items) for form in forms)
    block.require(body.condition(items), NO_NUMBER)
    return tuple(block.let(body.int_expression(one)) for one in made)


def _formula(block: blocks.PureBlock, node: ast.expr) -> FloatFormula | Expr:
    body = block.body
    if not symbols.is_real(body, node):
        value = body.int_expression(node)
        same = (one for one in block.out if isinstance(one, Bind) and one.value == value)
        if (earlier := next(same, None)) is not None:
            return Local(earlier.type, earlier.name)
        return value if isinstance(value, Const) else block.local(value)
    match node:
        case ast.BinOp(left, op, right):
            return _applied(block, _OPERATORS[type(op)], left, right)
        case ast.UnaryOp(_, operand):
            return _applied(block, operator.neg, operand)
        case ast.Call(name) if (mean := symbols.constant_value(body, name)) in _MEANS:
            divide = _mean if mean is statistics.mean else operator.truediv
            return FloatFormula(divide, _of_items(block, node, "[*data]", "sum(S)", "len(S)"))
        case ast.Call(name) if symbols.constant_value(body, name) is statistics.median:
            ints = _of_items(block, node, "sorted(data)", " + ".join(_MEDIANS.values()))
            return FloatFormula(lambda total: total / 2, ints)
        case ast.Call(name, args):
            return _applied(block, symbols.constant_value(body, name), *args)
    found = symbols.constant_value(body, node)
    return found if isinstance(found, FloatFormula) else FloatFormula(lambda: found)


def _applied(
    block: blocks.PureBlock, function: Callable[..., Any], *nodes: ast.expr
) -> FloatFormula:
    return FloatFormula(function, tuple(_formula(block, one) for one in nodes))


def _tabulated(block: blocks.PureBlock, formula: FloatFormula, instead: int) -> Expr:
    """The value of a formula, or a trap. `instead` is any value of its type."""
    ints = list(dict.fromkeys(_ints(formula)))

    @functools.cache
    def computed(*row: int) -> Any:
        try:
            found = _value(formula, dict(zip(ints, row, strict=True)))
        except (ArithmeticError, ValueError):
            return None
        return found if abs(found) <= construct.LIMIT else None

    def table(read: Callable[[Any], int]) -> Expr:
        def entry(*row: int) -> int:
            return read(computed(*row))

        return hooks.tabulated(block.body, block.node, entry, *ints, most=MOST, advice=_ADVICE)

    block.require(table(lambda one: one is not None), NO_NUMBER)
    return block.done(table(lambda one: instead if one is None else one))


@hooks.compare_floats.register
def compared(body: Builder, node: ast.Compare) -> Expr | None:
    """A comparison with a float; None for any other, and for those that `quotients.py` makes."""
    sides = [node.left, *node.comparators]
    real = [one for one in sides if symbols.is_real(body, one)]
    if not real or not all(type(one) in _OPERATORS for one in node.ops):
        return None
    ordering = not any(isinstance(one, ast.Eq | ast.NotEq) for one in node.ops)
    if ordering and len(real) == 1 and symbols.is_quotient(body, real[0]):
        return None
    tests = []
    for op, pair in zip(node.ops, itertools.pairwise(sides), strict=True):
        block = blocks.PureBlock(body, node)
        tests.append(_tabulated(block, _applied(block, _OPERATORS[type(op)], *pair), False))
    return construct.junction(Op.AND, tests)


@hooks.name_float.register
def named(body: Builder, target: ast.Name, value: ast.expr) -> list[Stmt] | None:
    """`rate = bad / total`. None unless the value is a float, and the name has no other."""
    if not symbols.is_real(body, value) or target not in (parents := parents_in(body.node)):
        return None
    after = {one for part in idioms.following(body.node, parents[target]) for one in ast.walk(part)}
    uses = {one for one in parents if getattr(one, "id", "") == target.id} - {target}
    if assigned_names(body.node).get(target.id) != 1 or not uses <= after:
        return None
    block = blocks.PureBlock(body, value)
    formula = _formula(block, value)
    _tabulated(block, FloatFormula(lambda _: 0, (formula,)), 0)  # It fails here, if at all.
    body.names[target.id] = LoadTimeConstant(formula)
    return block.out


@FUNCTIONS.entry(*_WHOLE)
def _whole(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    function = body.called(node)
    exact = function in (math.ceil, math.floor, int) and len(node.args) == 1 and not node.keywords
    if exact and (made := quotients.rounded(body, function, node.args[0])):
        return made
    block = blocks.PureBlock(body, node)
    arguments.given(body, node, "x", *["k="] * (function in (math.comb, math.perm)))
    return _tabulated(block, _applied(block, function, *node.args), 0)


@hooks.truncated.register
def _truncated(body: Builder, node: ast.Call) -> Expr | None:
    return _whole(body, node, None)


@FUNCTIONS.entry(*_MEDIANS)
def _median(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    block = blocks.PureBlock(body, node)
    return block.done(*_of_items(block, node, "sorted(data)", _MEDIANS[body.called(node)]))
