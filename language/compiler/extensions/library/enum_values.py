"""The values and the order of the members of an enumeration, and the member for a value."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable, Hashable
from enum import Enum, Flag
from functools import lru_cache
from itertools import pairwise, product
from typing import Any

from quorate.language.base.diagnostics import Code
from quorate.language.ir.nodes import Apply, Bind, Const, Do, Expr, Local, Op
from quorate.language.ir.types import BOOL, EnumType, IntType, SeqType, is_string
from quorate.language.values.enums import members_of

from ...core import construct
from ...core.builder import Builder
from ...dispatch import hooks
from ...values import enumerations, texts

_PYTHON: dict[Op, tuple[Callable[[Any, Any], Any], ...]] = {
    Op.LT: (operator.lt, operator.gt),
    Op.LE: (operator.le, operator.ge),
}


@hooks.member_by_value.register
def by_value(body: Builder, members: type[Enum], node: ast.Call) -> Expr:
    """`Color(value)`. A value of no member is a trap."""
    if len(node.args) != 1 or "_missing_" in vars(members):
        body.fail(Code.CALL, f"{members.__name__}() takes the value of a member", node)
    if issubclass(members, Flag):
        return hooks.call_on_scalars(body, members, node)
    value = body.expression(node.args[0])
    span = body.span(node)
    every = enumerations.listed(body, members, node)
    assert isinstance(every.type, SeqType)
    held = Local(value.type, body.unit.fresh("value"))
    places = IntType(0, len(members))
    index: Expr = Const(places, len(members))
    for at, member in enumerate(members):
        pair = body.unify(held, body.constant(member.value, node), node)
        index = construct.conditional(construct.comparison(Op.EQ, *pair), Const(places, at), index)
    found = Apply(every.type.element, Op.AT, (every, index), label=members.__name__, span=span)
    return Do(found.type, (Bind(held.name, held.type, value, span),), found, span)


@hooks.compare_members.register
def order(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`a < b` or `a <= b` of members, as Python compares them."""
    kind = left.type
    span = body.span(node)
    assert isinstance(kind, EnumType)
    if is_string(kind):
        return Apply(BOOL, op, (left, right), span=span)
    ranks = _ranks(body.shape.resolver.enums[kind.name], op)
    if ranks is None:
        advice = "derive it from IntEnum: its members have the order of their numbers"
        body.fail(Code.TYPE, f"{kind.name} has no order", node, advice)
    known = isinstance(left, Const) and isinstance(right, Const)
    if not known and all(one < other for one, other in pairwise(ranks)):
        return Apply(BOOL, op, (left, right), span=span)  # their order is that of definition
    a, b = (enumerations.number(one, ranks, span) for one in (left, right))
    return construct.comparison(op, a, b, span)


@lru_cache
def _ranks(found: type[Enum], op: Op) -> tuple[int, ...] | None:
    """A number for each member that compares as the member does; None where they have no order."""
    below, above = _PYTHON[op]
    every = members_of(found).values()
    try:
        ranks = tuple(sum(below(other, one) is True for other in every) for one in every)
        agrees = all(
            below(one, other) is above(other, one) is below(first, second)
            for (one, first), (other, second) in product(zip(every, ranks, strict=True), repeat=2)
        )
    except TypeError:  # there is no such comparison
        return None
    return ranks if agrees else None


@hooks.member_attribute.register
def value_of(body: Builder, member: Expr, node: ast.Attribute) -> Expr:
    """`x.name`, `x.value`, or an attribute that `__init__` gives each member."""
    assert isinstance(member.type, EnumType)
    every = members_of(body.shape.resolver.enums[member.type.name]).values()
    given = [getattr(one, node.attr) for one in every]
    if node.attr == "name" and None in given:  # of the empty Flag
        return hooks.apply_to_scalars(body, node, operator.attrgetter("name"), member)
    if all(type(one) is str for one in given):
        return texts.of_member(body, member, given)
    if not all(type(one) is int for one in given):
        if all(isinstance(one, Hashable) and not isinstance(one, float) for one in given):
            return hooks.tabulated(body, node, operator.attrgetter(node.attr), member)
        message = f"the values of {member.type.name} are not all ints"
        body.fail(Code.TYPE, message, node, "compare the members themselves")
    if max(map(abs, given)) > construct.LIMIT:
        message = f"a value of {member.type.name} is beyond -2**62 .. 2**62"
        body.fail(Code.RANGE, message, node, "give its members smaller values")
    return enumerations.number(member, given, body.span(node))
