"""`**`, `<<`, `>>`, `&`, `|` and `^` of ints and bools, in terms of the IR's + - * // %."""

from __future__ import annotations

import ast
import re
from functools import reduce

from ...base.diagnostics import Code
from ...evaluation.traps import NEGATIVE
from ...ir.nodes import Apply, Bind, Binder, Comprehension, Const, Expr, Fold, For, Local, Op
from ...ir.types import BOOL, INT, IntType, SeqType, SetType
from ..core import construct
from ..core.builder import Builder
from ..dispatch.tables import OPERATORS
from ..values.arithmetic import IntExprBuilder, is_number

_BITWISE = (ast.BitAnd, ast.BitOr, ast.BitXor)
_REPEATED = (ast.Pow, ast.LShift, ast.RShift)
_BITS = 64


@OPERATORS.entry(*((int, sign) for sign in (*_BITWISE, *_REPEATED, ast.MatMult)))
def _binary(body: Builder, sign: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    if not (is_number(left) and is_number(right)):
        return None
    kind = type(sign)
    truths = left.type == right.type == BOOL
    if not (truths and kind in _BITWISE):
        left = body.require_int(left, node)
        right = body.require_int(right, node)
    if kind is ast.MatMult:
        body.fail(Code.TYPE, "ints have no such operator", node)
    steps = IntExprBuilder(body, node)
    left = steps.held(left)
    right = steps.held(right)
    if kind in _BITWISE:
        return steps.done((_logical if truths else _bitwise)(steps, kind, left, right))
    count = steps.held(steps.bounded(right, 0, max(0, construct.ends(right)[1]), NEGATIVE))
    if kind is ast.Pow:
        return steps.done(_repeated(steps, construct.integer(1), Op.MUL, left, count))
    op = Op.MUL if kind is ast.LShift else Op.FLOORDIV
    return steps.done(_repeated(steps, left, op, construct.integer(2), count))


def _repeated(steps: IntExprBuilder, start: Expr, op: Op, factor: Expr, count: Expr) -> Expr:
    """`start`, multiplied or divided by `factor` `count` times."""
    # After 64 rounds a value has overflowed or is 0, 1 or -1: only the parity still matters.
    if construct.ends(count)[1] > _BITS:
        enough = steps.apply(Op.ADD, steps.apply(Op.MOD, count, 2), _BITS)
        count = steps.held(steps.apply(Op.MIN, count, enough))
    most = construct.ends(count)[1]
    if isinstance(count, Const):
        count = construct.integer(most)
        whole = construct.ends(factor)[0] ** most if isinstance(factor, Const) else None
        if whole is not None and abs(whole) <= INT.high:
            return steps.apply(op, start, whole)
        if most <= 4:
            return reduce(lambda value, _: steps.apply(op, value, factor), range(most), start)
    name = steps.body.unit.fresh("power")
    index = steps.body.unit.fresh("round")
    low, high = construct.ends(start)
    for _ in range(most):
        least, greatest = construct.ends(steps.apply(op, Local(IntType(low, high), name), factor))
        low = min(low, least)
        high = max(high, greatest)
    value = Local(IntType(low, high), name)
    at = Local(IntType(0, max(0, most - 1)), index)
    rounds = Apply(SetType(at.type), Op.RANGE, (construct.integer(0), count))
    step = Bind(name, value.type, steps.bounded(steps.apply(op, value, factor), low, high))
    binder = Binder(index, at.type, rounds)
    steps.out += [Bind(name, value.type, start), For(binder, (step,), steps.span)]
    return value


def _logical(steps: IntExprBuilder, kind: type, left: Expr, right: Expr) -> Expr:
    if kind is ast.BitXor:
        return construct.negation(steps.apply(Op.EQ, left, right), steps.span)
    return construct.junction(Op.AND if kind is ast.BitAnd else Op.OR, [left, right], steps.span)


def _bitwise(steps: IntExprBuilder, kind: type, left: Expr, right: Expr) -> Expr:
    """`&`, and from it `|` and `^`: sums of parts that share no bit."""
    if isinstance(left, Const):
        left, right = right, left
    if isinstance(right, Const):
        both = _masked(steps, left, construct.ends(right)[0])
    else:
        both = _common_bits(steps, left, right)
    value = both
    if kind is not ast.BitAnd:
        both = steps.held(both)
        first = left if kind is ast.BitOr else steps.apply(Op.SUB, left, both)
        value = steps.apply(Op.ADD, first, steps.apply(Op.SUB, right, both))
    limit = 2 ** max(_width(left), _width(right))
    signed = min(construct.ends(left) + construct.ends(right)) < 0
    return steps.bounded(value, -limit if signed else 0, limit - 1)


def _width(number: Expr) -> int:
    """The bits of a number, without its sign."""
    return max(1, *(end.bit_length() for end in construct.ends(number)))


def _masked(steps: IntExprBuilder, number: Expr, mask: int) -> Expr:
    """`number & mask`: a quotient and a remainder for each run of ones in the mask."""
    if mask < 0:
        return steps.apply(Op.SUB, number, _masked(steps, number, ~mask))
    total: Expr = construct.integer(0)
    for run in re.finditer("1{1,30}", f"{mask:b}"[::-1]):
        unit = 2 ** run.start()
        digits = steps.apply(Op.MOD, steps.apply(Op.FLOORDIV, number, unit), 2 ** len(run[0]))
        total = steps.apply(Op.ADD, total, steps.apply(Op.MUL, digits, unit))
    return total


def _common_bits(steps: IntExprBuilder, left: Expr, right: Expr) -> Expr:
    """`left & right`, bit by bit, in two's complement."""
    pair = left, right
    unsigned = [_width(one) for one in pair if construct.ends(one)[0] >= 0]
    width = min(unsigned, default=max(map(_width, pair)))
    top = 2 ** (width - 1)
    bit = Local(IntType(1, top), steps.body.unit.fresh("bit"))
    powers = tuple(Const(bit.type, 2**place) for place in range(width))
    digits = [steps.apply(Op.MOD, steps.apply(Op.FLOORDIV, one, bit), 2) for one in pair]
    in_both = construct.junction(Op.AND, [steps.apply(Op.EQ, digit, 1) for digit in digits])
    binder = Binder(bit.name, bit.type, Apply(SeqType(bit.type, width), Op.SEQ, powers), in_both)
    added = Comprehension(IntType(0, width * top), Fold.SUM, (binder,), bit, span=steps.span)
    total = steps.bounded(construct.checked(added), 0, 2 * top - 1)
    if unsigned:
        return total
    negative = construct.junction(Op.AND, [steps.apply(Op.LT, one, 0) for one in pair])
    kind = IntType(0, top)  # half the sign's weight, which itself may not fit
    half = steps.held(construct.conditional(negative, Const(kind, top), Const(kind, 0)))
    return steps.apply(Op.SUB, steps.apply(Op.SUB, total, half), half)
