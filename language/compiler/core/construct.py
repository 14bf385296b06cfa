"""Making IR expressions: operators with their result types, constants folded on the way."""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Sequence
from dataclasses import replace

from ...evaluation.traps import may_be_unbound
from ...ir import types
from ...ir.dicts import is_needed
from ...ir.nodes import Apply, Binder, Const, Expr, Op, SourceSpan
from ...ir.unions import BOOLS, INFINITY, NUMBERS, content, is_variant, variant_for
from .typing_rules import most_elements

LIMIT = types.INT.high


def integer(value: int, span: SourceSpan | None = None) -> Const:
    """An int literal."""
    return Const(types.IntType(value, value), value, span)


def opaque(expr: Expr) -> Expr:
    """Wrap a value so that constant folding leaves it in place."""
    return Apply(expr.type, Op.COERCE, (expr,), span=expr.span) if isinstance(expr, Const) else expr


def truth(value: bool, span: SourceSpan | None = None) -> Const:
    """A bool literal."""
    return Const(types.BOOL, value, span)


def is_true(expr: Expr) -> bool:
    """True for the literal True."""
    return isinstance(expr, Const) and expr.value is True


def is_false(expr: Expr) -> bool:
    """True for the literal False."""
    return isinstance(expr, Const) and expr.value is False


def negation(expr: Expr, span: SourceSpan | None = None) -> Expr:
    """Not."""
    if isinstance(expr, Const):
        return truth(not expr.value, span)
    if isinstance(expr, Apply) and expr.op is Op.NOT:
        return expr.args[0]
    return Apply(types.BOOL, Op.NOT, (expr,), span=span)


def junction(op: Op, args: Sequence[Expr], span: SourceSpan | None = None) -> Expr:
    """and, or: flattened, with literals removed."""
    neutral = op is Op.AND
    kept: list[Expr] = []
    for arg in args:
        if isinstance(arg, Const):
            if arg.value is not neutral:
                # What comes before may still trap, so only the rest can be left out.
                kept.append(arg)
                break
        elif isinstance(arg, Apply) and arg.op is op:
            kept.extend(arg.args)
        else:
            kept.append(arg)
    if kept and isinstance(kept[-1], Const) and not any(map(may_trap, kept[:-1])):
        return truth(not neutral, span)
    if not kept:
        return truth(neutral, span)
    return kept[0] if len(kept) == 1 else Apply(types.BOOL, op, tuple(kept), span=span)


def may_trap(expr: Expr) -> bool:
    """False only if evaluation obviously cannot trap."""
    if isinstance(expr, Apply):
        checked = expr.op in (Op.AT, Op.CHECK, Op.FLOORDIV, Op.MOD)  # NARROW follows a test
        checked = checked or may_be_unbound(expr)
        coerced = expr.op is Op.COERCE and not types.is_subtype(expr.args[0].type, expr.type)
        return checked or coerced or is_needed(expr) or any(map(may_trap, expr.args))
    return not isinstance(expr, Const) and hasattr(expr, "body")


def arithmetic(op: Op, args: Sequence[Expr], span: SourceSpan | None = None) -> Expr:
    """An int operator, with the interval of its result."""
    known = [arg.value for arg in args if isinstance(arg, Const) and isinstance(arg.value, int)]
    divides_by_zero = op in (Op.FLOORDIV, Op.MOD) and known[1:] == [0]
    if len(known) == len(args) and not divides_by_zero:
        folded = _FOLDED[op](*known)
        if abs(folded) <= LIMIT:
            return integer(folded, span)
    ranges = [(arg.type.low, arg.type.high) for arg in args if isinstance(arg.type, types.IntType)]
    low, high = _interval(op, ranges)
    return checked(Apply(types.IntType(low, high), op, tuple(args), span=span))


def checked(expr: Expr) -> Expr:
    """An int operation or a sum, with a run-time check if its result may leave 64 bits."""
    assert isinstance(expr.type, types.IntType)
    if types.is_subtype(expr.type, types.INT):
        return expr
    low, high = (max(-LIMIT, min(LIMIT, end)) for end in (expr.type.low, expr.type.high))
    return Apply(types.IntType(low, high), Op.COERCE, (expr,), span=expr.span)


_FOLDED: dict[Op, Callable[..., int]] = {
    Op.NEG: operator.neg,
    Op.ADD: operator.add,
    Op.SUB: operator.sub,
    Op.MUL: operator.mul,
    Op.FLOORDIV: operator.floordiv,
    Op.MOD: operator.mod,
    Op.MIN: min,
    Op.MAX: max,
}


def _interval(op: Op, ranges: list[tuple[int, int]]) -> tuple[int, int]:
    if op is Op.NEG:
        return -ranges[0][1], -ranges[0][0]
    (a, b), (c, d) = ranges
    match op:
        case Op.ADD:
            return a + c, b + d
        case Op.SUB:
            return a - d, b - c
        case Op.MUL:
            corners = [a * c, a * d, b * c, b * d]
            return min(corners), max(corners)
        case Op.MIN:
            return min(a, c), min(b, d)
        case Op.MAX:
            return max(a, c), max(b, d)
        case Op.FLOORDIV:
            divisors = [x for x in (c, d, -1, 1) if c <= x <= d and x != 0]
            corners = [x // y for x in (a, b) for y in divisors] or [0]
            return min(corners), max(corners)
        case Op.MOD:
            return min(0, c + 1), max(0, d - 1)
    raise TypeError(op)


def comparison(op: Op, left: Expr, right: Expr, span: SourceSpan | None = None) -> Expr:
    """eq, lt, le of operands of the same type; ints by their intervals where that decides."""
    if isinstance(left, Const) and isinstance(right, Const):
        a = left.value
        b = right.value
        if op is Op.EQ:
            return truth(a == b, span)
        if isinstance(a, int) and isinstance(b, int):
            return truth(a < b if op is Op.LT else a <= b, span)
    return Apply(types.BOOL, op, (left, right), span=span)


def conditional(condition: Expr, then: Expr, orelse: Expr, span: SourceSpan | None = None) -> Expr:
    """Two arms of the same type."""
    if isinstance(condition, Const):
        return then if condition.value else orelse
    return Apply(then.type, Op.IF, (condition, then, orelse), span=span)


def size(collection: Expr, span: SourceSpan | None = None) -> Expr:
    """len(...) of a collection."""
    most = most_elements(collection.type)
    if is_domain(collection):
        return integer(most, span)
    return Apply(types.IntType(0, most), Op.SIZE, (collection,), span=span)


def domain(element: types.Type, span: SourceSpan | None = None) -> Apply:
    """All values of a type."""
    return Apply(types.SetType(element), Op.DOMAIN, span=span)


def is_domain(expr: Expr) -> bool:
    """True if an expression is all values of a type."""
    return isinstance(expr, Apply) and expr.op is Op.DOMAIN


def is_node_domain(expr: Expr) -> bool:
    """True if an expression is a whole node set."""
    return is_domain(expr) and isinstance(getattr(expr.type, "element", None), types.NodeType)


def none(kind: types.OptionType, span: SourceSpan | None = None) -> Const:
    """None, as a value of an option type."""
    return Const(kind, None, span)


def tuple_display(items: Sequence[Expr], span: SourceSpan | None = None) -> Expr:
    """The tuple of some values."""
    return Apply(types.tuple_of(item.type for item in items), Op.RECORD, tuple(items), span=span)


def fields_of(whole: Expr) -> list[Expr]:
    """The fields of a tuple or record. Each of them traps if the whole does."""
    assert isinstance(whole.type, types.RecordType)
    if isinstance(whole, Apply) and whole.op is Op.RECORD and not may_trap(whole):
        return list(whole.args)
    return [Apply(k, Op.FIELD, (whole,), name=n, span=whole.span) for n, k in whole.type.fields]


def bounds(number: Expr) -> types.IntType:
    """The type of an int."""
    assert isinstance(number.type, types.IntType)
    return number.type


def calculated(op: Op, *operands: Expr | int) -> Expr:
    """An int operator or comparison, of expressions and plain numbers."""
    args = [integer(one) if isinstance(one, int) else one for one in operands]
    if op in (Op.EQ, Op.LT, Op.LE):
        return comparison(op, args[0], args[1])
    return arithmetic(op, args)


def where(binder: Binder, test: Expr) -> Binder:
    """A binder with one more condition."""
    both = junction(Op.AND, [binder.condition or truth(True), test])
    return replace(binder, condition=None if is_true(both) else both)


def rounds_of(binders: Sequence[Binder]) -> int:
    """The largest number of rounds that nested binders make."""
    return math.prod(most_elements(binder.source.type) for binder in binders)


def ends(number: Expr) -> tuple[int, int]:
    """The least and the greatest value of an int expression."""
    assert isinstance(number.type, types.IntType)
    if isinstance(number, Const) and isinstance(number.value, int):
        return number.value, number.value
    return number.type.low, number.type.high


def string(text: str, span: SourceSpan | None) -> Const:
    """A string literal."""
    return Const(types.strings([str(text)]), str(text), span)


TEXT = types.strings([])


def unwrapped(value: Expr) -> Expr:
    """The plain value in a variant. Any other value stays as it is."""
    if not (isinstance(value.type, types.RecordType) and is_variant(value.type)):
        return value
    inner = Apply(value.type.fields[0][1], Op.FIELD, (value,), name="real", span=value.span)
    return comparison(Op.LT, integer(0), inner) if value.type == BOOLS else inner


def opened(value: Expr, variant: types.RecordType) -> tuple[Expr, Expr]:
    """The test that a union holds a variant, and its content then."""
    test = Apply(types.BOOL, Op.IS, (value,), name=variant.name, span=value.span)
    return test, unwrapped(Apply(variant, Op.NARROW, (value,), span=value.span))


def plain_part(value: Expr, like: types.Type = types.INT) -> Expr:
    """A mixed value for a use that needs one of its types. Any other value stays as it is."""
    variant = variant_for(value.type, like)
    return Apply(content(variant), Op.COERCE, (value,), span=value.span) if variant else value


def may_be_infinite(value: Expr) -> bool:
    """True for a `float`."""
    return value.type in (NUMBERS, INFINITY)
