"""Strings as members of an enumeration. `strings.py` builds them and takes them apart."""

from __future__ import annotations

import ast
from collections.abc import Sequence

from ...base.diagnostics import Code
from ...ir.nodes import Const, Expr, Op
from ...ir.types import EnumType, Type, is_string, strings
from ...syntax.facts import SyntaxFact
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import without_none
from . import eager_operands

BUILT = SyntaxFact[bool]()
"""A string literal is not one that the author wrote."""


def retyped(body: Builder, text: Const, target: Type, node: ast.expr) -> Expr:
    """A literal in the target's type of strings. One that is written there must be among them."""
    target = without_none(target)
    if isinstance(target, EnumType) and is_string(target):
        if text.value in target.members:
            return Const(target, text.value, text.span)
        if isinstance(node, ast.Constant) and not (body.unit.dead or BUILT.get(node)):
            message = f"{text.value!r} is not one of {', '.join(map(repr, target.members))}"
            body.fail(Code.TYPE, message, node, "correct it, or add it to the `Literal[...]`")
    return text


def of_member(body: Builder, member: Expr, texts: Sequence[str]) -> Expr:
    """The string for a member of an enumeration, given one for each."""
    assert isinstance(member.type, EnumType)
    kind = strings(texts)
    result: Expr = Const(kind, texts[-1], member.span)
    for name, text in zip(member.type.members, texts[:-1], strict=False):
        found = construct.comparison(Op.EQ, member, Const(member.type, name))
        result = construct.conditional(found, Const(kind, text), result, member.span)
    return eager_operands.after(body, [member], result)


def comparable(body: Builder, value: Expr, other: Expr) -> Expr:
    """An operand of `==`. A member of a StrEnum that meets a string is its value."""
    if is_string(other.type) and isinstance(value.type, EnumType) and not is_string(value.type):
        members = body.shape.resolver.enums[value.type.name]
        if issubclass(members, str):
            return of_member(body, value, [str.__str__(member) for member in members])
    return value
