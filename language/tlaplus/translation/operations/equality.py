"""Equality of values of any two shapes."""

from __future__ import annotations

from quorate.language.ir.nodes import Expr, Op
from quorate.language.ir.types import BOOL

from ..building.builder import NO, YES, Undefined
from ..building.context import Context, has_cases, identity
from ..building.symbolic import Computed, Fields, Known, Symbolic
from ..inference.encoding import covers, type_of
from ..inference.shapes import (
    Integers,
    Kind,
    Sequences,
    Sets,
    integers,
    is_scalar,
    kind_of,
)
from .arithmetic import number


def compared(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """`left = right` in a spec, where values of different kinds are an error."""
    if isinstance(left, Fields) and isinstance(right, Fields):
        ours = left.fields
        theirs = right.fields
        if ours.keys() == theirs.keys():
            return code.every(code.order.sorted(ours), lambda k: compared(code, ours[k], theirs[k]))
    code.check(code.negation(code.clash(left, right)))
    return equal(code, left, right)


def is_comparable_as(value: Symbolic, kind: Kind) -> bool:
    """True for a value of a kind and False for a model value. Raises Undefined for others."""
    if kind_of(value.shape) not in (kind, Kind.MODEL_VALUE):
        raise Undefined
    return kind_of(value.shape) is kind


def equal(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """The condition that two values are the same."""
    if identity(left) == identity(right):
        return YES
    if isinstance(left, Known):
        return NO if isinstance(right, Known) else equal(code, right, left)
    if isinstance(right, Known) and is_scalar(right.shape) and has_cases(left):
        return code.test_by_case(left, lambda case: equal(code, case, right))
    if isinstance(left.shape, Integers) and isinstance(right.shape, Integers):
        first, ours = number(code, left)
        second, theirs = number(code, right)
        are_apart = ours.high < theirs.low or theirs.high < ours.low
        return NO if are_apart else code.apply(BOOL, Op.EQ, first, second)
    if isinstance(right, Computed) and (
        not isinstance(left, Computed) or covers(right.shape, left.shape)
    ):
        return _in_one_shape(code, right, left)
    return _in_one_shape(code, code.built(left), right)


def _in_one_shape(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    shape = left.shape
    first = code.converted(left, shape)

    def test() -> Expr:
        if isinstance(shape, Sets | Sequences) and isinstance(right, Known) and not right.value:
            size = code.apply(type_of(integers(0, shape.size.high)), Op.SIZE, first)
            return code.apply(BOOL, Op.EQ, size, code.constant(size.type, 0))
        return code.apply(BOOL, Op.EQ, first, code.converted(right, shape))

    return code.both(code.fits(right, shape), test)
