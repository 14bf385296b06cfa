"""Enumerations whose members have an order, or are numbers, as those of an IntEnum are."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable, Hashable, Sequence
from enum import Enum, Flag, IntEnum, IntFlag
from functools import lru_cache
from itertools import pairwise, product
from typing import Any

from ...base.diagnostics import Code
from ...declare.members import AnnotationError
from ...ir.nodes import Apply, Bind, Const, Do, Expr, Local, Op, Span
from ...ir.types import BOOL, EnumType, IntType, SeqType, Type, UnionType, is_string
from ...ir.unions import INFINITY, NUMBERS, is_mixed, is_tagged
from ...schema.payloads import ADVICE
from ...syntax.wrappers import is_helper
from ...values.enums import members_of, name_of
from ..core import construct, hooks
from ..core.builder import Builder
from . import eager, texts

_PYTHON: dict[Op, tuple[Callable[[Any, Any], Any], ...]] = {
    Op.LT: (operator.lt, operator.gt),
    Op.LE: (operator.le, operator.ge),
}


def listed(body: Builder, members: type[Enum], node: ast.expr) -> Expr:
    """An enumeration as the sequence of its members."""
    try:
        kind = body.shape.resolver.resolve(members)
    except AnnotationError as error:
        body.fail(Code.TYPE, error.message, node, error.advice)
    items = tuple(Const(kind, member.name) for member in members)
    return Apply(SeqType(kind, len(items), "Enum"), Op.SEQ, items, span=body.span(node))


def literal(body: Builder, member: Enum, node: ast.expr) -> Expr:
    """A member, or a combination of flags."""
    try:
        kind = body.shape.resolver.resolve(type(member))
    except AnnotationError as error:
        body.fail(Code.TYPE, error.message, node, error.advice)
    if name_of(member) not in members_of(type(member)):
        message = f"this can be {member!r}, which has a bit without a member"
        body.fail(Code.TYPE, message, node, "give each bit a member")
    return Const(kind, name_of(member), body.span(node))


def by_value(body: Builder, members: type[Enum], node: ast.Call) -> Expr:
    """`Color(value)`. A value of no member is a trap."""
    if len(node.args) != 1 or "_missing_" in vars(members):
        body.fail(Code.CALL, f"{members.__name__}() takes the value of a member", node)
    if issubclass(members, Flag):
        return hooks.call_on_scalars(body, members, node)
    value, every, span = (
        body.expression(node.args[0]),
        listed(body, members, node),
        body.span(node),
    )
    assert isinstance(every.type, SeqType)
    held, places = Local(value.type, body.unit.fresh("value")), IntType(0, len(members))
    index: Expr = Const(places, len(members))
    for at, member in enumerate(members):
        pair = body.unify(held, body.constant(member.value, node), node)
        index = construct.conditional(construct.comparison(Op.EQ, *pair), Const(places, at), index)
    found = Apply(every.type.element, Op.AT, (every, index), label=members.__name__, span=span)
    return Do(found.type, (Bind(held.name, held.type, value, span),), found, span)


def order(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`a < b` or `a <= b` of members, as Python compares them."""
    kind, span = left.type, body.span(node)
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
    return construct.comparison(op, _number(left, ranks, span), _number(right, ranks, span), span)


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


def apart(body: Builder, one: Type, other: Type) -> str:
    """Advice where a member meets an int, which it is in Python if its class is an IntEnum."""
    match one, other:
        case _ if is_tagged(one) or is_mixed(getattr(one, "inner", one)):
            return ADVICE
        case (IntType(), kind) if kind in (INFINITY, NUMBERS):
            return "write `float` in place of `int` in the annotation"
        case (UnionType(), IntType()) | (IntType(), UnionType()):
            return "test its type first: `if isinstance(x, int):`"
        case (EnumType("str"), kind) | (kind, EnumType("str")):
            return "write the member, or take its `.value`" if isinstance(kind, EnumType) else ""
        case (EnumType() as kind, IntType()) | (IntType(), EnumType() as kind):
            if _integers(body, kind) is None:
                return "say which member is meant"
            return "say which member is meant, or take the member's `.value`"
    return ""


def value_of(body: Builder, member: Expr, node: ast.Attribute) -> Expr:
    """`x.name`, `x.value`, or an attribute that `__init__` gives each member."""
    assert isinstance(member.type, EnumType)
    every = members_of(body.shape.resolver.enums[member.type.name]).values()
    given = [getattr(one, node.attr) for one in every]
    if node.attr == "name" and None in given:  # of the empty Flag
        return hooks.apply_to_scalars(body, node, operator.attrgetter("name"), member)
    if all(type(one) is str for one in given):
        return texts.of_member(body, member, given)
    values = given if all(type(one) is int for one in given) else None
    if values is None and all(
        isinstance(one, Hashable) and not isinstance(one, float) for one in given
    ):
        return hooks.tabulated(body, node, operator.attrgetter(node.attr), member)
    if values is None:
        message = f"the values of {member.type.name} are not all ints"
        body.fail(Code.TYPE, message, node, "compare the members themselves")
    if max(map(abs, values)) > construct.LIMIT:
        message = f"a value of {member.type.name} is beyond -2**62 .. 2**62"
        body.fail(Code.RANGE, message, node, "give its members smaller values")
    return _number(member, values, body.span(node))


def as_number(body: Builder, value: Expr) -> Expr:
    """A member of an IntEnum as its int. Any other value stays as it is."""
    if not isinstance(value.type, EnumType) or is_string(value.type):
        return value
    members = body.shape.resolver.enums[value.type.name]
    own = [
        one
        for base in members.__mro__
        if base not in (*IntEnum.__mro__, *IntFlag.__mro__)
        for name, one in vars(base).items()
        if name.startswith("__") and one is not vars(Flag).get(name)
    ]
    if not issubclass(members, int) or any(map(is_helper, own)):  # It may define operators.
        return value
    numbers = _integers(body, value.type)
    if numbers is None or max(map(abs, numbers)) > construct.LIMIT:
        return value
    return eager.after(body, [value], _number(value, numbers, value.span))


def beside_int(body: Builder, left: Expr, right: Expr) -> tuple[Expr, Expr]:
    """The operands of a comparison; a member of an IntEnum that meets an int is its number."""
    if isinstance(left.type, IntType) or isinstance(right.type, IntType):
        return as_number(body, left), as_number(body, right)
    return left, right


def _integers(body: Builder, kind: EnumType) -> list[int] | None:
    """The values of the members; None where one is no int."""
    values = [one.value for one in members_of(body.shape.resolver.enums[kind.name]).values()]
    return values if all(type(value) is int for value in values) else None


def _number(member: Expr, numbers: Sequence[int], span: Span | None) -> Expr:
    """The number of a member, of one for each: found by halves."""
    kind = member.type
    assert isinstance(kind, EnumType)
    if isinstance(member, Const):
        return construct.integer(numbers[kind.members.index(str(member.value))], span)
    result = IntType(min(numbers), max(numbers))

    def between(first: int, end: int) -> Expr:
        if len(set(numbers[first:end])) == 1:
            return Const(result, numbers[first], span)
        middle = (first + end) // 2
        earlier = Apply(BOOL, Op.LT, (member, Const(kind, kind.members[middle], span)), span=span)
        return construct.conditional(earlier, between(first, middle), between(middle, end), span)

    return between(0, len(numbers))
