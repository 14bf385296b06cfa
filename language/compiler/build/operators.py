"""Operators: and, or, not, arithmetic, comparison, membership, displays."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable
from typing import Any

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, Op
from ...ir.types import (
    BOOL,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    is_string,
)
from ...ir.unions import is_mixed
from ...syntax import idioms
from ...syntax.scopes import is_none
from ..analysis import aliases, class_uses, ordering
from ..analysis.alias_facts import FROZEN
from ..analysis.narrowing import contradictory, learn
from ..core import construct, hooks, meanings, refusals
from ..core.builder import Builder
from ..core.construct import where
from ..core.meanings import declines, described
from ..core.tables import EXPRESSIONS
from ..core.typing_rules import BLANK_SET, COUNTER_OPERATORS, is_counter, is_positional, join
from ..values import (
    arithmetic,
    dict_making,
    eager,
    entries,
    enumerations,
    none_checks,
    ranges,
    tuples,
    unions,
)
from ..values.blocks import Block
from ..values.comprehensions import as_set

SET_OPERATORS = {
    ast.BitOr: Op.UNION,
    ast.BitAnd: Op.INTERSECTION,
    ast.Sub: Op.DIFFERENCE,
}


@EXPRESSIONS.entry(ast.UnaryOp)
def unary(body: Builder, node: ast.UnaryOp, _: Type | None) -> Expr:
    """not, minus."""
    if meanings.infinity_sign(body, node):
        hooks.revise_infinity(body, node)
    match node.op:
        case ast.Not():
            return construct.negation(body.condition(node.operand), body.span(node))
    return _signed(body, node)


@EXPRESSIONS.entry(ast.BinOp)
def binary_operator(body: Builder, node: ast.BinOp, expected: Type | None) -> Expr:
    """The operand that is a display takes its element type from the other."""
    if isinstance(node.right, ast.Dict) and (merged := entries.as_display(body, node)):
        return body.translate(merged, expected)
    displays = (ast.Set, ast.List, ast.SetComp)
    if isinstance(node.left, ast.List) and isinstance(node.op, ast.Mult):
        left, right = body.translate(node.left, expected), body.expression(node.right)
    elif isinstance(node.left, displays) and not isinstance(node.right, displays):
        right = body.expression(node.right)
        left = body.translate(node.left, right.type)
    else:
        shown = isinstance(node.left, displays)
        left = body.translate(node.left, expected) if shown else body.expression(node.left)
        hinted = isinstance(node.right, displays) or idioms.needs_hint(node.right)
        right = body.translate(node.right, left.type) if hinted else body.expression(node.right)
    match node.left, right.type:
        case ast.Call(ast.Attribute(whole, "keys")), SeqType():  # A view takes any iterable.
            if isinstance(getattr(body.unit.translated.get(whole), "type", None), DictType):
                right = as_set(body, node.right)
    if isinstance(node.op, ast.Add):
        class_uses.joined(body, left, right, node)
    if isinstance(node.op, ast.Add | ast.BitOr) and join(left.type, right.type) is None:
        left, right = unions.with_typed_none([left, right])
    made = binary(body, node.op, left, right, node)
    if (
        isinstance(node.op, ast.Sub)
        and isinstance(node.right, ast.Set)
        and any(map(is_none, node.right.elts))
    ):
        return _without_none(body, made, node)
    return made


def _without_none(body: Builder, items: Expr, node: ast.expr) -> Expr:
    """The result of `s - {None}`, in a type that shows that it has no None."""
    block = Block(body, node)
    binder, item = block.each(items)
    if not isinstance(item.type, OptionType) or not ordering.is_loose(body.unit, items):
        return items
    present = where(binder, construct.negation(Apply(BOOL, Op.IS_NONE, (item,))))
    made = block.gathered([present], Apply(item.type.inner, Op.NARROW, (item,), span=block.span))
    facts = aliases.facts_of(body.unit, items) & {FROZEN}
    return ordering.marked(body.unit, aliases.marked(body, made, node, facts), loose=True)


def binary(body: Builder, operator: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """A binary operator on translated operands."""
    kind = type(operator)
    if kind is ast.Div:
        refusals.refuse_division(body, node)
    span = body.span(node)
    left = none_checks.present(body, left, node, none_checks.NONE_OPERAND)
    if not (kind is ast.Mod and is_string(left.type)):
        right = none_checks.present(body, right, node, none_checks.NONE_OPERAND)
    if own := hooks.special_operator(body, operator, left, right, node):
        return own
    if kind in (ast.Add, ast.Sub, ast.Mult) and any(map(construct.may_be_infinite, (left, right))):
        return hooks.float_operator(body, operator, left, right, node)
    if kind in (ast.BitOr, ast.BitAnd) and is_mixed(right.type):
        left = hooks.mixed_part(body, left, BLANK_SET)
    left, right = unions.operands(
        *((left, right) if kind in (ast.Mult, ast.Mod) else _beside(body, left, right))
    )
    if (is_string(left.type) or is_string(right.type)) and kind in _OF_STRINGS:
        return hooks.apply_to_scalars(body, node, _OF_STRINGS[kind], left, right)
    if kind in COUNTER_OPERATORS and is_counter(left) and is_counter(right):
        return hooks.counter_operator(body, operator, left, right, node)
    if kind in (ast.BitOr, ast.BitAnd, ast.BitXor) and (
        meanings.is_flag(body, left) or meanings.is_flag(body, right)
    ):
        return hooks.flag_operator(body, operator, left, right, node)
    if kind is ast.BitOr and isinstance(left.type, DictType | MapType):
        return dict_making.merged(body, left, right, node)
    if kind is ast.Add and is_positional(left.type) and is_positional(right.type):
        return tuples.joined(left, right, span)
    left, right = enumerations.as_number(body, left), enumerations.as_number(body, right)
    left, right = tuples.alike(body, left, right, node)
    if arithmetic.is_number(left) and arithmetic.is_number(right):
        return arithmetic.binary(body, operator, left, right, node)
    sets = isinstance(left.type, SetType) and isinstance(right.type, SetType)
    if sets and kind is ast.BitXor:
        return _exclusive(body, left, right, node)
    for items, times in ((left, right), (right, left)) if kind is ast.Mult else ():
        if isinstance(times.type, IntType):
            repeated = tuples.as_sequence(body, items, node)
            if isinstance(repeated.type, SeqType):
                return hooks.repeated(body, repeated, times, node)
    if sets and kind in SET_OPERATORS:
        return _set_operator(body, SET_OPERATORS[kind], left, right, node)
    if isinstance(left.type, SeqType) and isinstance(right.type, SeqType) and kind is ast.Add:
        element = getattr(join(left.type, right.type), "element", None)
        if element is not None:
            kinds = SeqType(element, left.type.capacity), SeqType(element, right.type.capacity)
            args = body.coerce(left, kinds[0], node), body.coerce(right, kinds[1], node)
            total = SeqType(element, kinds[0].capacity + kinds[1].capacity)
            return Apply(total, Op.CONCAT, args, span=span)
    message = f"no such operator between {described(left)} and {described(right)}"
    body.fail(Code.TYPE, message, node, enumerations.apart(body, left.type, right.type))


def _set_operator(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    left, right = body.unify(left, right, node)
    kind = left.type
    assert isinstance(kind, SetType)
    if op is Op.UNION and kind.capacity is not None:
        kind = SetType(kind.element, 2 * kind.capacity)
    return ranges.sized(body, Apply(kind, op, (left, right), span=body.span(node)))


@EXPRESSIONS.entry(ast.IfExp)
def conditional(body: Builder, node: ast.IfExp, expected: Type | None) -> Expr:
    """`a if test else b`."""
    test = body.condition(node.test)
    before = dict(body.narrowed)
    arms = []
    known = learn(body, node.test, True), learn(body, node.test, False)
    try:
        for arm, learnt in zip((node.body, node.orelse), known, strict=True):
            dead = isinstance(test, Const) and test.value is (arm is node.orelse)
            if contradictory(learnt) or (dead and declines(body, arm)):
                continue
            body.narrowed = {**before, **learnt}
            arms.append(body.expression_hinted(arm, expected))
    finally:
        body.narrowed = before
    if len(arms) == 1:
        return eager.after(body, [test], arms[0])
    then, orelse = arms
    if isinstance(test, Const):
        return then if test.value else orelse
    if (made := _item_by_item(body, test, then, orelse, node)) is not None:
        return made
    if is_none(node.body) or is_none(node.orelse):
        then, orelse = _with_none(body, then, orelse, node)
    if join(then.type, orelse.type) is None and (
        kind := hooks.mixed_type(body, [then.type, orelse.type], node)
    ):
        then, orelse = body.coerce(then, kind, node), body.coerce(orelse, kind, node)
    then, orelse = body.unify(then, orelse, node)
    return construct.conditional(test, then, orelse, body.span(node))


def _item_by_item(
    body: Builder, test: Expr, then: Expr, orelse: Expr, node: ast.expr
) -> Expr | None:
    """One of two tuple displays as a tuple of choices, whose items keep types and places."""
    match then, orelse:
        case Apply(RecordType("tuple"), Op.RECORD, first), Apply(
            RecordType("tuple"), Op.RECORD, second
        ) if len(first) == len(second):
            if join(then.type, orelse.type) and not aliases.holds_live(then.type):
                return None
        case _:
            return None
    pairs = list(zip(first, second, strict=True))
    if not all(join(a.type, b.type) or any(map(tuples.is_none, (a, b))) for a, b in pairs):
        return None
    items = []
    for pair in pairs:
        kind = body.common_type(list(pair), node)
        a, b = (body.coerce(one, kind, node) for one in pair)
        items.append(construct.conditional(test, a, b, body.span(node)))
    return eager.after(
        body,
        [test] * all(a == b for a, b in pairs),
        construct.tuple_display(items, body.span(node)),
    )


def _with_none(body: Builder, then: Expr, orelse: Expr, node: ast.IfExp) -> tuple[Expr, Expr]:
    other = orelse if is_none(node.body) else then
    kind = other.type if isinstance(other.type, OptionType) else OptionType(other.type)
    none = construct.none(kind, body.span(node))
    return (none, orelse) if is_none(node.body) else (then, none)


def _signed(body: Builder, node: ast.UnaryOp) -> Expr:
    """`-x`, `+x`, `~x`."""
    value, inverts = none_checks.operand(body, node.operand), isinstance(node.op, ast.Invert)
    if is_counter(value) and not inverts:
        return hooks.signed_counter(body, value, node)
    if inverts and meanings.is_flag(body, value):
        return hooks.inverted_flags(body, value, node)
    number, steps = body.require_int(value, node.operand), arithmetic.Steps(body, node)
    if isinstance(node.op, ast.Invert):
        return steps.apply(Op.SUB, -1, number)
    return steps.apply(Op.NEG, number) if isinstance(node.op, ast.USub) else number


def _exclusive(body: Builder, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`left ^ right` of sets."""
    block = Block(body, node)
    left, right = block.let(left), block.let(right)
    ours = binary(body, ast.Sub(), left, right, node)
    theirs = binary(body, ast.Sub(), right, left, node)
    return block.done(binary(body, ast.BitOr(), ours, theirs, node))


def _beside(body: Builder, left: Expr, right: Expr) -> tuple[Expr, Expr]:
    """The operands of an operator. A mixed one beside a collection is such a collection."""
    return hooks.mixed_part(body, left, right.type), hooks.mixed_part(body, right, left.type)


_OF_STRINGS: dict[type, Callable[[Any, Any], Any]] = {
    ast.Add: operator.add,
    ast.Mult: operator.mul,
    ast.Mod: operator.mod,
}
