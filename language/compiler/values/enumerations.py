"""Enumerations whose members have an order, or are numbers, as those of an IntEnum are."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from enum import Enum, Flag, IntEnum, IntFlag

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Const, Expr, Op, SourceSpan
from ...ir.types import BOOL, EnumType, IntType, SeqType, Type, UnionType, is_string
from ...ir.unions import INFINITY, NUMBERS, is_mixed, is_tagged
from ...schema.payloads import ADVICE
from ...syntax.wrappers import is_helper
from ...values.enums import members_of, name_of
from ..core import construct
from ..core.builder import Builder
from . import eager_operands


def listed(body: Builder, members: type[Enum], node: ast.expr) -> Expr:
    """An enumeration as the sequence of its members."""
    kind = _type_of(body, members, node)
    items = tuple(Const(kind, member.name) for member in members)
    return Apply(SeqType(kind, len(items), "Enum"), Op.SEQ, items, span=body.span(node))


def _type_of(body: Builder, members: type[Enum], node: ast.expr) -> Type:
    with body.resolving(node):
        return body.shape.resolver.resolve(members)


def literal(body: Builder, member: Enum, node: ast.expr) -> Expr:
    """A member, or a combination of flags."""
    kind = _type_of(body, type(member), node)
    if name_of(member) not in members_of(type(member)):
        message = f"this can be {member!r}, which has a bit without a member"
        body.fail(Code.TYPE, message, node, "give each bit a member")
    return Const(kind, name_of(member), body.span(node))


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
    return eager_operands.after(body, [value], number(value, numbers, value.span))


def beside_int(body: Builder, left: Expr, right: Expr) -> tuple[Expr, Expr]:
    """The operands of a comparison; a member of an IntEnum that meets an int is its number."""
    if isinstance(left.type, IntType) or isinstance(right.type, IntType):
        return as_number(body, left), as_number(body, right)
    return left, right


def _integers(body: Builder, kind: EnumType) -> list[int] | None:
    """The values of the members; None where one is no int."""
    values = [one.value for one in members_of(body.shape.resolver.enums[kind.name]).values()]
    return values if all(type(value) is int for value in values) else None


def number(member: Expr, numbers: Sequence[int], span: SourceSpan | None) -> Expr:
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
