"""Strings are names: they are stored and compared, but never built or taken apart."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from types import BuiltinMethodType
from typing import NoReturn

from ..diagnostics import Code
from ..ir.nodes import Const, Expr, Op, Span
from ..ir.types import EnumType, OptionType, Type, is_string, strings
from . import construct, eager
from .context import Body


def literal(text: str, span: Span | None) -> Const:
    """A string literal."""
    return Const(strings([str(text)]), str(text), span)


def builds(function: object) -> bool:
    """True for `str` and its like, and for a method of a constant string."""
    bound = isinstance(function, BuiltinMethodType) and isinstance(function.__self__, str)
    return bound or function in (str, repr, format, chr)


def refuse_building(body: Body, node: ast.expr, *_: object) -> NoReturn:
    """Refuse an operation that makes a new string, or looks inside one."""
    message = "strings cannot be built or taken apart: a str is one that the program names"
    advice = 'keep the parts in a tuple, `("w", n)`, or pick from a table: `("w0", "w1")[n]`'
    body.fail(Code.SUBSET, message, node, advice)


def require_no_string(body: Body, node: ast.expr, *operands: Expr) -> None:
    """Refuse an operation if one of its operands is a string."""
    if any(is_string(operand.type) for operand in operands):
        refuse_building(body, node)


def retyped(body: Body, text: Const, target: Type, node: ast.expr) -> Expr:
    """A literal in the target's type of strings. One that is written there must be among them."""
    target = target.inner if isinstance(target, OptionType) else target
    if isinstance(target, EnumType) and is_string(target):
        if text.value in target.members:
            return Const(target, text.value, text.span)
        if isinstance(node, ast.Constant) and not body.unit.dead:
            message = f"{text.value!r} is not one of {', '.join(map(repr, target.members))}"
            body.fail(Code.TYPE, message, node, "correct it, or add it to the `Literal[...]`")
    return text


def of_member(body: Body, member: Expr, texts: Sequence[str]) -> Expr:
    """The string for a member of an enumeration, given one for each."""
    assert isinstance(member.type, EnumType)
    kind = strings(texts)
    result: Expr = Const(kind, texts[-1], member.span)
    for name, text in zip(member.type.members, texts[:-1], strict=False):
        found = construct.comparison(Op.EQ, member, Const(member.type, name))
        result = construct.conditional(found, Const(kind, text), result, member.span)
    return eager.after(body, [member], result)


def comparable(body: Body, value: Expr, other: Expr) -> Expr:
    """An operand of `==`. A member of a StrEnum that meets a string is its value."""
    if is_string(other.type) and isinstance(value.type, EnumType) and not is_string(value.type):
        members = body.shape.resolver.enums[value.type.name]
        if issubclass(members, str):
            return of_member(body, value, [str.__str__(member) for member in members])
    return value
