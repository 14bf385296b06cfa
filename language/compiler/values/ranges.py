"""Ranges and sets of ints without bounds, whose types would allow any number of elements."""

from __future__ import annotations

import ast
from dataclasses import replace

from ...base.diagnostics import Code
from ...ir.capacity import RANGE, capacity_of, is_wide, parts
from ...ir.nodes import Apply, Binder, Comprehension, Const, Expr, Fold, Local, Op
from ...ir.signatures import applied
from ...ir.types import INT_MAX, IntType, SetType, Type, per_object
from ..core import construct
from ..core.builder import Builder
from ..core.construct import ends
from ..core.typing_rules import most_elements
from .arithmetic import IntExprBuilder

LONGEST = 1_000_000
"""Elements of a range, at most: engines step through one, and never lay it out."""

_NEAR = 64
"""Values of a range's start, at most, for its end to be measured from the least of them."""


def span_of(body: Builder, first: Expr, last: Expr, node: ast.expr) -> Expr:
    """`range(first, last)` as a set. If an end has no bounds, its capacity is provisional."""
    steps = IntExprBuilder(body, node)
    low, high = ends(first)
    length = ends(last)[1] - 1 - low
    if length <= LONGEST:
        return _range(steps, first, last)
    if length < INT_MAX // 2 or (isinstance(first, Const) and isinstance(last, Const)):
        body.fail(Code.RANGE, f"the range may have more than {LONGEST:,} elements", node)
    if high - low < _NEAR:
        count = _length(steps, construct.integer(low), last)
        return _range(steps, first, steps.apply(Op.ADD, count, low) if low else count)
    first = steps.held(first)
    offsets = _range(steps, construct.integer(0), _length(steps, first, last))
    assert isinstance(offsets.type, SetType)
    offset = Local(offsets.type.element, body.unit.fresh("offset"))
    number = steps.apply(Op.ADD, first, offset)
    kind = SetType(number.type, most_elements(offsets.type))
    binder = Binder(offset.name, offset.type, offsets)
    return steps.done(Comprehension(kind, Fold.SET, (binder,), number, span=steps.span))


def _range(steps: IntExprBuilder, first: Expr, last: Expr) -> Expr:
    # A literal may have the wide type of the place that it was passed to.
    first, last = (
        construct.integer(ends(end)[0]) if isinstance(end, Const) and is_wide(end.type) else end
        for end in (first, last)
    )
    return replace(applied(Op.RANGE, first, last), span=steps.span)


def _length(steps: IntExprBuilder, first: Expr, last: Expr) -> Expr:
    count = steps.apply(Op.MAX, last, first)
    if ends(first) != (0, 0):
        count = steps.apply(Op.SUB, count, first)
    kind = IntType(0, steps.body.shape.resolver.capacities.of(RANGE))
    label = f"{RANGE} in line {steps.span.line}"
    return Apply(kind, Op.COERCE, (count,), label=label, span=steps.span)


def sized(body: Builder, value: Expr) -> Expr:
    """Give a capacity to a set that was just built, if its element type does not limit it."""
    kind = value.type
    if not isinstance(kind, SetType) or not _is_endless(kind.element):
        return value
    match value:
        case Apply(op=Op.SET, args=items) if kind.capacity is None:
            return replace(value, type=replace(kind, capacity=len(items)))
        case Comprehension(binders=binders) if kind.capacity is None:
            count = construct.rounds_of(binders)
            return replace(value, type=replace(kind, capacity=count))
        case Apply(op=Op.UNION):  # or the capacity of a local would double in each round of a loop
            roomy = replace(kind, capacity=body.shape.resolver.capacity("set", kind.element))
            label = f"the set in line {value.span.line}" if value.span else "a set"
            return Apply(roomy, Op.COERCE, (value,), label=label, span=value.span)
    return value


@per_object
def _is_endless(element: Type) -> bool:
    return any(is_wide(part) or capacity_of(part) for part in parts(element))
