"""Operations on integers. The bounds of each result follow from those of the operands."""

from __future__ import annotations

from quorate.language.ir.nodes import Expr, Op
from quorate.language.ir.signatures import natural_type
from quorate.language.ir.types import BOOL, IntType

from ..building.builder import NO, YES, Undefined
from ..building.context import Context
from ..building.symbolic import Known, Symbolic
from ..inference.encoding import shared, type_of
from ..inference.lattice import LARGEST
from ..inference.shapes import Extent, Integers, Kind


def number(code: Context, value: Symbolic) -> tuple[Expr, Extent]:
    """A value that has to be an integer, and its bounds."""
    value = code.of_kind(value, Kind.INTEGER)
    assert isinstance(value.shape, Integers)
    return code.converted(value, value.shape), value.shape.extent


def calculated(code: Context, op: Op, *operands: Symbolic) -> Symbolic:
    """The result of an arithmetic operator of the IR. As in TLC, it has to fit 32 bits."""
    exprs = [number(code, operand)[0] for operand in operands]
    natural = natural_type(op, [expr.type for expr in exprs])
    assert isinstance(natural, IntType)
    extent = Extent(max(natural.low, -LARGEST - 1), min(natural.high, LARGEST))
    if extent.low > extent.high:
        raise Undefined
    if op is Op.MOD and isinstance(operands[1], Known):
        extent = Extent.exactly(0, operands[1].value - 1)
    shape = Integers(extent)
    result = code.apply(shared(natural), op, *exprs)
    code.check(code.fits(code.computed(result, Integers(Extent(natural.low, natural.high))), shape))
    return code.computed(code.coerced(code.kept(result), type_of(shape)), shape)


def plus(code: Context, value: Symbolic, addend: int) -> Symbolic:
    """An integer plus a constant."""
    return calculated(code, Op.ADD, value, code.known(addend))


def at_most(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """`left <= right`."""
    first, ours = number(code, left)
    second, theirs = number(code, right)
    if ours.high <= theirs.low or first is second:
        return YES
    if ours.low > theirs.high:
        return NO
    return code.decided(code.apply(BOOL, Op.LE, first, second))


def below(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """`left < right`."""
    return code.negation(at_most(code, right, left))


def between(code: Context, low: Symbolic, value: Symbolic, high: Symbolic) -> Expr:
    """`low <= value <= high`."""
    return code.junction(Op.AND, [at_most(code, low, value), at_most(code, value, high)])
