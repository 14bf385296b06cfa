"""Operations on strings. CPython computes each for all values of its operands, in advance.

The result is a decision tree. An int without bounds gets provisional capacity, and a new string
joins `str` when it is first stored (see `ir/capacity.py`).
"""

from __future__ import annotations

import ast
import itertools
import math
import operator
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ...base.diagnostics import Code
from ...evaluation.traps import OTHER_TYPE
from ...ir import types
from ...ir.capacity import Capacity, StringFact, parts
from ...ir.nodes import Apply, Const, Expr, If, Op
from ...ir.unions import is_variant
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import describe
from ..dispatch import blocks, hooks
from ..values import node_order

MOST = 4096
"""Combinations of operands, at most."""

MANY = 256
"""Combinations, at most, of a `+` of strings that gets its full table at once."""
FEW = 64
"""Values, at most, of an int that needs no provisional capacity."""

_FAILS = object()
_ADVICE = (
    'keep the parts in a tuple, `("w", n)`, edit text as a `list[str]`, '
    'or declare the operands as `Literal["a", "b"]`'
)


class _TabulatedOperand(NamedTuple):
    """The values of an operand, and the test that it is one of the first so many."""

    values: Sequence[Any]
    before: Callable[[int], Expr]


@hooks.tabulated.register
def tabulated(
    body: Builder,
    node: ast.expr,
    function: Callable[..., Any],
    *values: Expr,
    most: int = MOST,
    advice: str = _ADVICE,
) -> Expr:
    """The result of a pure function of Python on scalars."""
    block = blocks.PureBlock(body, node)
    operands = [_operand(block, block.let(value)) for value in values]
    count = math.prod(len(one.values) for one in operands)
    if function is operator.add and all(types.is_string(one.type) for one in values):
        capacities = body.shape.resolver.capacities
        capacities.used.add(StringFact.JOINED)
        if MANY < count <= MOST * FEW and StringFact.JOINED not in capacities.sizes:
            return block.done(_joined(block, operands))
    if count > most:
        message = f"these operands have {count:,} combinations, and {most:,} is the limit"
        body.fail(Code.SIZE, message, node, advice)
    rows = list(itertools.product(*(one.values for one in operands)))
    results = [_result(block, function, row) for row in rows]
    good = [one for one in results if one is not _FAILS] or [0 if function is int else ""]
    kind = hooks.type_of_constants(body, good, node)
    if any(map(types.is_string, parts(kind))):
        resolver = body.shape.resolver
        resolver.capacities.learn(StringFact.BUILT)
        texts = [set(one.values) for one in operands if isinstance(one.values[-1], str)]
        if types.is_string(kind) and not any(one >= resolver.texts() for one in texts):
            usual = (all(type(one) is not int or one >= 0 for one in row) for row in rows)
            if len(made := set(itertools.compress(results, usual)) - {_FAILS}) <= FEW:
                resolver.capacities.related.add(frozenset(made))
    return block.done(_LookupTreeBuilder(block, kind, good[0]).of(operands, results))


def _joined(block: blocks.PureBlock, operands: list[_TabulatedOperand]) -> Expr:
    """`a + b`, where that is a part of a known string. Any other result asks for the full table."""
    resolver = block.body.shape.resolver
    resolver.capacities.learn(StringFact.BUILT)
    texts = ((text, range(len(text) + 1)) for text in resolver.texts())
    known = {text[a:b] for text, ends in texts for a in ends for b in ends[a:]}
    sums = (a + b for a, b in itertools.product(*(one.values for one in operands)))
    results = [one if one in known else None for one in sums]
    kind = types.strings(one or "" for one in results)
    found = block.let(_LookupTreeBuilder(block, types.OptionType(kind), None).of(operands, results))
    missing = block.body.require_int(Apply(types.BOOL, Op.IS_NONE, (found,)), block.node)
    allowed = types.IntType(0, Capacity(0, StringFact.JOINED))
    block.local(Apply(allowed, Op.COERCE, (missing,), span=block.span))
    return Apply(kind, Op.NARROW, (found,), span=block.span)


@hooks.constant_at.register
def selected(block: blocks.PureBlock, index: Expr, values: list[Any], kind: types.Type) -> Expr:
    """The constant at an index that is known to be valid."""
    operand = _TabulatedOperand(values, lambda at: construct.calculated(Op.LT, index, at))
    return _LookupTreeBuilder(block, kind, values[0]).of([operand], values)


def _result(block: blocks.PureBlock, function: Callable[..., Any], row: Sequence[Any]) -> Any:
    try:
        return function(*row)
    except (TypeError, LookupError, ValueError, AttributeError, OverflowError) as error:
        if isinstance(error, IndexError) or str(error).startswith(("invalid literal", "substring")):
            return _FAILS
        message = f"for {', '.join(map(repr, row))} this raises {type(error).__name__}: {error}"
        block.body.fail(Code.TYPE, message, block.node)


def _operand(block: blocks.PureBlock, value: Expr) -> _TabulatedOperand:
    body = block.body
    kind = value.type
    calculated = construct.calculated
    universe = body.shape.universe
    match kind:
        case types.BoolType():
            return _TabulatedOperand([False, True], lambda _: construct.negation(value))
        case types.IntType(low, high):
            if high - low >= FEW:
                capacity = body.shape.resolver.capacities.of("a tabulated int")
                size = calculated(Op.MAX, value, calculated(Op.NEG, value))
                label = "the table of an operation on an int"
                block.local(body.coerce(size, types.IntType(0, capacity), block.node, label))
                low = max(low, -capacity)
                high = min(high, +capacity)
            numbers = range(low, max(low, high) + 1)
            return _TabulatedOperand(numbers, lambda at: calculated(Op.LT, value, numbers[at]))
        case types.EnumType(name, names):
            names = (str(value.value),) if isinstance(value, Const) else names
            found = (
                names if types.is_string(kind) else [universe.member(name, one) for one in names]
            )
            return _TabulatedOperand(
                found, lambda at: Apply(types.BOOL, Op.LT, (value, Const(kind, names[at])))
            )
        case types.NodeType(sort):
            nodes = universe.nodes[sort.name]
            rank = node_order.rank
            return _TabulatedOperand(nodes, lambda at: calculated(Op.LT, rank(block, value), at))
        case types.UnionType(variants) if all(map(is_variant, variants)):
            printable = hooks.printable_variants(body, kind, block.node)
            cases = [construct.opened(value, one) for one in printable]
            if len(cases) < len(variants):
                block.require(construct.junction(Op.OR, [test for test, _ in cases]), OTHER_TYPE)
            return _either(block, cases)
        case types.OptionType(inner):
            absent = Apply(types.BOOL, Op.IS_NONE, (value,))
            guarded = blocks.PureBlock(block.body, block.node)
            rest = _operand(guarded, Apply(inner, Op.NARROW, (value,), span=block.span))
            if guarded.out:
                block.out.append(If(construct.negation(absent), tuple(guarded.out)))
            return _TabulatedOperand(
                [None, *rest.values],
                lambda at: (
                    absent if at == 1 else construct.junction(Op.OR, [absent, rest.before(at - 1)])
                ),
            )
    message = f"{describe(kind)} cannot be part of a string"
    block.body.fail(Code.SUBSET, message, block.node, 'keep the parts in a tuple: `("w", n)`')


def _either(block: blocks.PureBlock, cases: list[tuple[Expr, Expr]]) -> _TabulatedOperand:
    """An operand that is one of several values, each under its test."""
    tests: list[Expr] = []
    values: list[Any] = []
    for count, (test, value) in enumerate(cases):
        guarded = blocks.PureBlock(block.body, block.node)
        own = _operand(guarded, value)
        earlier = [one for one, _ in cases[:count]]
        if guarded.out:
            block.out.append(If(test, tuple(guarded.out)))
        values += own.values
        for at in range(len(own.values)):
            inside = [construct.junction(Op.AND, [test, own.before(at)])] if at else []
            tests.append(construct.junction(Op.OR, earlier + inside))
    return _TabulatedOperand(values, tests.__getitem__)


class _LookupTreeBuilder(NamedTuple):
    """Builds the decisions. `sample` is any value of the type `kind`."""

    block: blocks.PureBlock
    kind: types.Type
    sample: Any

    def of(self, operands: Sequence[_TabulatedOperand], results: list[Any], first: int = 0) -> Expr:
        """Select among the results for the values of the first operand from `first` on."""
        if all(one == results[0] for one in results):
            return self._leaf(results[0])
        stride = math.prod(len(one.values) for one in operands[1:])
        if not (half := len(results) // stride // 2):
            return self.of(operands[1:], results)
        low = self.of(operands, results[: half * stride], first)
        high = self.of(operands, results[half * stride :], first + half)
        return construct.conditional(operands[0].before(first + half), low, high, self.block.span)

    def _leaf(self, value: Any) -> Expr:
        block = self.block
        if value is _FAILS:
            return block.at(block.listed(self._leaf(self.sample)), construct.integer(1), "string")
        return block.body.plain_value(value, self.kind, block.node)
