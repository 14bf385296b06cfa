"""Finds expressions that cannot trap in any state, and so may be evaluated early.

Conservative: False only says that it is not known. What a condition has established is a *fact*:
after `isinstance(m, Promise) and`, `m` is a Promise; after `x is not None and`, `x` is something.
"""

from __future__ import annotations

from quorate.language.ir import nodes, types

from ..states.layout import ArrayLayout, BitLayout, LayoutError, layout_of

Fact = tuple[nodes.Expr, str]
"""A union and the name of the record that it is; an option and '': it is not None."""

Facts = frozenset[Fact]

NOTHING: Facts = frozenset()


def cannot_trap(expr: nodes.Expr, facts: Facts = NOTHING) -> bool:
    """True if the expression cannot trap, given the facts."""
    match expr:
        case nodes.Const() | nodes.Local() | nodes.Var():
            return True
        case nodes.Apply(op=nodes.Op.AND | nodes.Op.OR as op, args=args):
            return _in_turn(args, facts, op is nodes.Op.AND)
        case nodes.Apply(op=nodes.Op.IF, args=(test, then, orelse)):
            return (
                cannot_trap(test, facts)
                and cannot_trap(then, facts | _established(test, True))
                and cannot_trap(orelse, facts | _established(test, False))
            )
        case nodes.Apply(args=args):
            return all(cannot_trap(arg, facts) for arg in args) and _defined(expr, facts)
        case nodes.Comprehension():
            return _fold_safe(expr, facts)
        case nodes.Do(_, body, result):
            plain = all(
                isinstance(stmt, nodes.Bind) and cannot_trap(stmt.value, facts) for stmt in body
            )
            return plain and cannot_trap(result, facts)


def _in_turn(args: tuple[nodes.Expr, ...], facts: Facts, truth: bool) -> bool:
    for arg in args:
        if not cannot_trap(arg, facts):
            return False
        facts |= _established(arg, truth)
    return True


def _established(test: nodes.Expr, truth: bool) -> Facts:
    """The facts that follow from the outcome of a test."""
    match test:
        case nodes.Apply(op=nodes.Op.NOT, args=(inner,)):
            return _established(inner, not truth)
        case nodes.Apply(op=nodes.Op.AND | nodes.Op.OR as op, args=args) if (
            op is nodes.Op.AND
        ) == truth:
            return frozenset().union(*(_established(arg, truth) for arg in args))
        case nodes.Apply(op=nodes.Op.IS, args=(union,), name=name) if truth:
            return frozenset({(union, name)})
        case nodes.Apply(op=nodes.Op.IS_NONE, args=(option,)) if not truth:
            return frozenset({(option, "")})
    return NOTHING


def _defined(expr: nodes.Apply, facts: Facts) -> bool:
    """True if the operator itself cannot trap, given defined operands."""
    match expr.op:
        case nodes.Op.NARROW:
            name = expr.type.name if isinstance(expr.type, types.RecordType) else ""
            source = expr.args[0]
            union = isinstance(source.type, types.UnionType)
            return (source, name if union else "") in facts
        case nodes.Op.FLOORDIV | nodes.Op.MOD:
            divisor = expr.args[1]
            return isinstance(divisor, nodes.Const) and divisor.value != 0
        case nodes.Op.COERCE:
            source = expr.args[0]
            inner = expr.type.inner if isinstance(expr.type, types.OptionType) else expr.type
            # A collection that is converted is built anew, and its layout may run out of room.
            rebuilt = isinstance(inner, types.Collection | types.MapType) and inner != source.type
            return types.is_subtype(source.type, expr.type) and not rebuilt
        case nodes.Op.AT | nodes.Op.CHECK:
            return False
    return _cannot_overflow(expr.type)


def _cannot_overflow(kind: types.Type) -> bool:
    """True if building a collection of this type cannot overflow."""
    match kind:
        case types.SetType(_, capacity):
            return capacity is None and _dense(kind)
        case types.BagType():
            return False
    return True  # the type of an operator's result has room for the sequence that it can give


def _dense(kind: types.Type) -> bool:
    try:
        return isinstance(layout_of(kind), BitLayout | ArrayLayout)
    except LayoutError:
        return False


def _fold_safe(expr: nodes.Comprehension, facts: Facts) -> bool:
    for binder in expr.binders:
        if not cannot_trap(binder.source, facts):
            return False
        if binder.condition is not None:
            if not cannot_trap(binder.condition, facts):
                return False
            facts |= _established(binder.condition, True)
    if expr.fold in (nodes.Fold.MIN, nodes.Fold.MAX) and expr.default is None:
        return False
    given = expr.default is None or cannot_trap(expr.default, facts)
    return given and cannot_trap(expr.body, facts) and _cannot_overflow(expr.type)
