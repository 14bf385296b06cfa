"""Unary, binary and conditional expressions. The operators of each type are in `tables.py`."""

from __future__ import annotations

import ast

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, Op
from ...ir.types import BOOL, DictType, OptionType, RecordType, SeqType, Type, is_string
from ...ir.unions import is_mixed
from ...syntax import idioms
from ...syntax.scopes import is_none
from ..analysis import aliases, ordering
from ..analysis.narrowing import contradictory, learn
from ..checks import class_uses
from ..core import construct, symbols
from ..core.alias_facts import FROZEN
from ..core.builder import Builder
from ..core.construct import where
from ..core.symbols import declines, described
from ..core.typing_rules import BLANK_SET, join, with_none, without_none
from ..dispatch import hooks, refusals, tables
from ..dispatch.blocks import PureBlock
from ..dispatch.tables import EXPRESSIONS
from ..values import arithmetic, eager_operands, enumerations, none_checks, tuples, unions
from ..values.comprehensions import as_set


@EXPRESSIONS.entry(ast.UnaryOp)
def unary(body: Builder, node: ast.UnaryOp, _: Type | None) -> Expr:
    """`not x`, `-x`, `+x`, `~x`."""
    if symbols.infinity_sign(body, node):
        hooks.revise_infinity(body, node)
    if isinstance(node.op, ast.Not):
        return construct.negation(body.condition(node.operand), body.span(node))
    value = none_checks.operand(body, node.operand)
    if handler := tables.SIGNS.get((tables.operand_class(body, value), type(node.op))):
        return handler(body, value, node)
    number = body.require_int(value, node.operand)
    steps = arithmetic.IntExprBuilder(body, node)
    if isinstance(node.op, ast.Invert):
        return steps.apply(Op.SUB, -1, number)
    return steps.apply(Op.NEG, number) if isinstance(node.op, ast.USub) else number


@EXPRESSIONS.entry(ast.BinOp)
def binary_operator(body: Builder, node: ast.BinOp, expected: Type | None) -> Expr:
    """The operand that is a display takes its element type from the other."""
    if isinstance(node.right, ast.Dict) and (merged := hooks.as_display(body, node)):
        return body.translate(merged, expected)
    displays = (ast.Set, ast.List, ast.SetComp)
    if isinstance(node.left, ast.List) and isinstance(node.op, ast.Mult):
        left = body.translate(node.left, expected)
        right = body.expression(node.right)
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
            viewed = body.unit.translated.get(whole)
            if viewed and isinstance(without_none(viewed.type), DictType):
                right = as_set(body, node.right)
    if isinstance(node.op, ast.Add):
        class_uses.joined(body, left, right, node)
    if isinstance(node.op, ast.Add | ast.BitOr) and join(left.type, right.type) is None:
        left, right = unions.with_typed_none([left, right])
    made = binary(body, node.op, left, right, node)
    match node:
        case ast.BinOp(_, ast.Sub(), ast.Set(removed)) if any(map(is_none, removed)):
            return _without_none(body, made, node)
    return made


def _without_none(body: Builder, items: Expr, node: ast.expr) -> Expr:
    """The result of `s - {None}`, in a type that shows that it has no None."""
    block = PureBlock(body, node)
    binder, item = block.each(items)
    if not isinstance(item.type, OptionType) or not ordering.is_loose(body.unit, items):
        return items
    present = where(binder, construct.negation(Apply(BOOL, Op.IS_NONE, (item,))))
    made = block.gathered([present], Apply(item.type.inner, Op.NARROW, (item,), span=block.span))
    facts = aliases.facts_of(body.unit, items) & {FROZEN}
    return ordering.marked(body.unit, aliases.marked(body, made, node, facts), loose=True)


def binary(body: Builder, operator: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """A binary operator on translated operands."""
    if isinstance(operator, ast.Div):
        refusals.refuse_division(body, node)
    left = none_checks.present(body, left, node, none_checks.NONE_OPERAND)
    if not (isinstance(operator, ast.Mod) and is_string(left.type)):
        right = none_checks.present(body, right, node, none_checks.NONE_OPERAND)
    if own := hooks.special_operator(body, operator, left, right, node):
        return own
    for convert in (_unmixed, _coerced):
        left, right = convert(body, operator, left, right, node)
        if made := tables.operate(body, operator, left, right, node):
            return made
    message = f"no such operator between {described(left)} and {described(right)}"
    body.fail(Code.TYPE, message, node, enumerations.apart(body, left.type, right.type))


def _unmixed(
    body: Builder, sign: ast.operator, left: Expr, right: Expr, node: ast.expr
) -> tuple[Expr, Expr]:
    """Two operands, a mixed one as the variant that goes with the other."""
    endless = any(map(construct.may_be_infinite, (left, right)))
    if endless and tables.OPERATORS.get((float, type(sign))):
        return left, right
    if isinstance(sign, ast.BitOr | ast.BitAnd) and is_mixed(right.type):
        left = hooks.mixed_part(body, left, BLANK_SET)
    if not isinstance(sign, ast.Mult | ast.Mod):
        kind = left.type
        left = hooks.mixed_part(body, left, right.type)
        right = hooks.mixed_part(body, right, kind)
    return unions.operands(left, right)


def _coerced(
    body: Builder, sign: ast.operator, left: Expr, right: Expr, node: ast.expr
) -> tuple[Expr, Expr]:
    """Two operands, a member as its int, and a tuple beside a sequence as a sequence."""
    left = enumerations.as_number(body, left)
    right = enumerations.as_number(body, right)
    return tuples.alike(body, left, right, node)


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
        return eager_operands.after(body, [test], arms[0])
    then, orelse = arms
    if isinstance(test, Const):
        return then if test.value else orelse
    if (made := _item_by_item(body, test, then, orelse, node)) is not None:
        return made
    if is_none(node.body):
        then = construct.none(with_none(orelse.type), body.span(node))
    elif is_none(node.orelse):
        orelse = construct.none(with_none(then.type), body.span(node))
    if join(then.type, orelse.type) is None and (
        kind := hooks.mixed_type(body, [then.type, orelse.type], node)
    ):
        then = body.coerce(then, kind, node)
        orelse = body.coerce(orelse, kind, node)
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
    made = construct.tuple_display(items, body.span(node))
    return eager_operands.after(body, [test] * all(a == b for a, b in pairs), made)
