"""Arithmetic. A result that may leave 64 bits is computed in 128, and traps unless it fits."""

from __future__ import annotations

from quorate.language.evaluation.traps import may_overflow
from quorate.language.ir.nodes import Apply, Comprehension, Op, TrapKind
from quorate.language.ir.types import INT, IntType

from ..states.layout import layout_of
from .access import LlvmValue
from .context import LoweringContext
from .llvm_builder import Pointer, Word


def arithmetic(cx: LoweringContext, expr: Apply, numbers: list[Word]) -> LlvmValue:
    """An int operator, applied to the values of its operands."""
    fn = cx.fn
    layout = layout_of(expr.type)
    match expr.op:
        case Op.ADD | Op.SUB | Op.MUL if may_overflow(expr):
            return fitted(cx, expr, *fn.exactly(expr.op.value, *numbers))
        case Op.FLOORDIV | Op.MOD:
            return _division(cx, expr, *numbers)
        case Op.NEG:
            return LlvmValue(layout, fn.sub(0, numbers[0]))
        case Op.MIN | Op.MAX:
            first, second = numbers
            smaller = fn.compare("sle", first, second)
            pair = (first, second) if expr.op is Op.MIN else (second, first)
            return LlvmValue(layout, fn.select(smaller, *pair))
    return LlvmValue(layout, fn.op(expr.op.value, *numbers))


def _division(cx: LoweringContext, expr: Apply, left: Word, right: Word) -> LlvmValue:
    fn = cx.fn
    fn.when(fn.compare("eq", right, 0), cx.refuse(TrapKind.DIVISION, expr))
    kinds = [arg.type for arg in expr.args]
    layout = layout_of(expr.type)
    if all(isinstance(kind, IntType) and kind.low >= 0 for kind in kinds) and right != 0:
        name = "udiv" if expr.op is Op.FLOORDIV else "urem"
        return LlvmValue(layout, fn.op(name, left, right))
    quotient = fn.division("sdiv", left, right)
    rest = fn.sub(left, fn.mul(quotient, right))
    # Machines round to zero, Python rounds down.
    opposite = fn.compare("slt", fn.op("xor", rest, right), 0)
    off = fn.both(fn.compare("ne", rest, 0), opposite)
    if expr.op is Op.FLOORDIV:
        return LlvmValue(layout, fn.sub(quotient, fn.word(off)))
    return LlvmValue(layout, fn.add(rest, fn.select(off, right, 0)))


def fitted(cx: LoweringContext, expr: Apply | Comprehension, low: Word, high: Word) -> LlvmValue:
    """The value of an expression, from the two halves of its exact result."""
    fn = cx.fn
    fits = fn.both(fn.compare("eq", high, _sign(cx, low)), fn.compare("sle", INT.low, low))
    check = Apply(INT, Op.COERCE, (expr,), span=expr.span)
    fn.when(fn.negated(fits), cx.refuse(TrapKind.BOUND, check))
    return LlvmValue(layout_of(INT), low)


def add_to(cx: LoweringContext, low: Pointer, high: Pointer, number: Word) -> None:
    """Add to a sum of two words. Only the total must fit, so the order of terms does not matter."""
    fn = cx.fn
    total = fn.add(fn.load(low), number)
    carry = fn.word(fn.compare("ult", total, number))
    fn.store(low, total)
    fn.store(high, fn.add(fn.load(high), fn.add(carry, _sign(cx, number))))


def _sign(cx: LoweringContext, number: Word) -> Word:
    return cx.fn.sub(0, cx.fn.right(number, 63))
