"""Finds expressions that cannot trap in any state, and so may be evaluated early.

Conservative: False only says that it is not known. What a condition has established is a *fact*:
after `isinstance(m, Promise) and`, `m` is a Promise; after `x is not None and`, `x` is something.
"""

from __future__ import annotations

from .....language.ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    Local,
    Op,
    Var,
)
from .....language.ir.types import (
    BagType,
    Collection,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_subtype,
)
from ..states.layout import ArrayLayout, BitLayout, LayoutError, layout_of

Fact = tuple[Expr, str]
"""A union and the name of the record that it is; an option and '': it is not None."""

Facts = frozenset[Fact]

NOTHING: Facts = frozenset()


def cannot_trap(expr: Expr, facts: Facts = NOTHING) -> bool:
    """True if the expression cannot trap, given the facts."""
    match expr:
        case Const() | Local() | Var():
            return True
        case Apply(op=Op.AND | Op.OR as op, args=args):
            return _in_turn(args, facts, op is Op.AND)
        case Apply(op=Op.IF, args=(test, then, orelse)):
            return (
                cannot_trap(test, facts)
                and cannot_trap(then, facts | _established(test, True))
                and cannot_trap(orelse, facts | _established(test, False))
            )
        case Apply(args=args):
            return all(cannot_trap(arg, facts) for arg in args) and _defined(expr, facts)
        case Comprehension(binders=binders):
            return _fold_safe(expr, binders, facts)
        case Do(_, body, result):
            plain = all(isinstance(stmt, Bind) and cannot_trap(stmt.value, facts) for stmt in body)
            return plain and cannot_trap(result, facts)


def _in_turn(args: tuple[Expr, ...], facts: Facts, truth: bool) -> bool:
    for arg in args:
        if not cannot_trap(arg, facts):
            return False
        facts |= _established(arg, truth)
    return True


def _established(test: Expr, truth: bool) -> Facts:
    """The facts that follow from the outcome of a test."""
    match test:
        case Apply(op=Op.NOT, args=(inner,)):
            return _established(inner, not truth)
        case Apply(op=Op.AND | Op.OR as op, args=args) if (op is Op.AND) == truth:
            return frozenset().union(*(_established(arg, truth) for arg in args))
        case Apply(op=Op.IS, args=(union,), name=name) if truth:
            return frozenset({(union, name)})
        case Apply(op=Op.IS_NONE, args=(option,)) if not truth:
            return frozenset({(option, "")})
    return NOTHING


def _defined(expr: Apply, facts: Facts) -> bool:
    """True if the operator itself cannot trap, given defined operands."""
    match expr.op:
        case Op.NARROW:
            name = expr.type.name if isinstance(expr.type, RecordType) else ""
            source = expr.args[0]
            union = isinstance(source.type, UnionType)
            return (source, name if union else "") in facts
        case Op.FLOORDIV | Op.MOD:
            divisor = expr.args[1]
            return isinstance(divisor, Const) and divisor.value != 0
        case Op.COERCE:
            source = expr.args[0]
            inner = expr.type.inner if isinstance(expr.type, OptionType) else expr.type
            # A collection that is converted is built anew, and its layout may run out of room.
            rebuilt = isinstance(inner, Collection | MapType) and inner != source.type
            return is_subtype(source.type, expr.type) and not rebuilt
        case Op.AT | Op.CHECK:
            return False
    return _cannot_overflow(expr.type)


def _cannot_overflow(kind: Type) -> bool:
    """True if building a collection of this type cannot overflow."""
    match kind:
        case SetType(_, capacity):
            return capacity is None and _dense(kind)
        case BagType():
            return False
        case SeqType():
            return True  # the type of an operator's result has room for what it can give
    return True


def _dense(kind: Type) -> bool:
    try:
        return isinstance(layout_of(kind), BitLayout | ArrayLayout)
    except LayoutError:
        return False


def _fold_safe(expr: Comprehension, binders: tuple[Binder, ...], facts: Facts) -> bool:
    for binder in binders:
        if not cannot_trap(binder.source, facts):
            return False
        if binder.condition is not None:
            if not cannot_trap(binder.condition, facts):
                return False
            facts |= _established(binder.condition, True)
    if expr.fold in (Fold.MIN, Fold.MAX) and expr.default is None:
        return False
    given = expr.default is None or cannot_trap(expr.default, facts)
    return given and cannot_trap(expr.body, facts) and _cannot_overflow(expr.type)
