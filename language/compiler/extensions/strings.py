"""F-strings, and the operators, functions and methods of strings (see `tabulation.py`)."""

from __future__ import annotations

import ast
import math
import operator
from collections.abc import Callable
from typing import Any

from ...base.diagnostics import Code
from ...ir.nodes import Expr, Op
from ...ir.signatures import element_type
from ...ir.types import Type, is_string, is_tuple
from ..analysis import class_flow
from ..analysis.class_flow import ClassFlowAnalysis
from ..checks import class_uses
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import most_elements
from ..dispatch import blocks, hooks
from ..dispatch.tables import EXPRESSIONS, FUNCTIONS, METHODS, OPERATORS
from ..values import none_checks, streams


@hooks.apply_to_scalars.register
def applied(body: Builder, node: ast.expr, function: Callable[..., Any], *values: Expr) -> Expr:
    """A function of scalars and tuples of scalars."""
    block = blocks.PureBlock(body, node)
    for one in values:
        _note_formatted(body, one, node)
    held = [block.let(one) for one in values]
    parts = [construct.fields_of(one) if is_tuple(one.type) else [one] for one in held]

    def regrouped(*flat: Any) -> Any:
        rest = iter(flat)
        groups = zip(held, [tuple(next(rest) for _ in group) for group in parts], strict=True)
        return function(*(group if is_tuple(one.type) else group[0] for one, group in groups))

    called = regrouped if any(is_tuple(one.type) for one in held) else function
    return block.done(hooks.tabulated(body, node, called, *(p for ps in parts for p in ps)))


@EXPRESSIONS.entry(ast.JoinedStr)
def formatted(body: Builder, node: ast.JoinedStr, _: Type | None) -> Expr:
    """An f-string."""
    values: list[Expr] = []

    def template(part: ast.expr | None) -> str:
        if isinstance(part, ast.FormattedValue):
            values.append(body.expression(part.value))
            conversion = "" if part.conversion < 0 else f"!{chr(part.conversion)}"
            return f"{{{conversion}:{template(part.format_spec)}}}"
        if isinstance(part, ast.Constant):
            return str(part.value).replace("{", "{{").replace("}", "}}")
        return "".join(map(template, getattr(part, "values", ())))

    text = template(node)
    return applied(body, node, text.format, *values)


@hooks.call_on_scalars.register
def call(body: Builder, function: Callable[..., Any], node: ast.Call, *first: Expr) -> Expr:
    """A call of a function of strings; `first` is the receiver of a method."""
    names = [one.arg or "" for one in node.keywords]
    given = [*node.args, *(one.value for one in node.keywords)]
    count = len(first) + len(node.args)

    def called(*args: Any) -> Any:
        return function(*args[:count], **dict(zip(names, args[count:], strict=True)))

    return applied(body, node, called, *first, *(body.expression(a) for a in given))


_METHODS = [one for one in vars(str).values() if getattr(one, "__objclass__", None) is str]


@FUNCTIONS.entry(str, repr, format, chr, ord, bin, hex, math.gcd, math.lcm, *_METHODS)
def _function(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    return call(body, body.called(node), node)


@METHODS.entry(*((str, name) for name in dir(str)))
def _method(body: Builder, text: Expr, name: str, node: ast.Call) -> Expr:
    """A method of a string."""
    if name == "join" and len(node.args) == 1 and not node.keywords:
        return _joined(body, text, node)
    return call(body, getattr(str, name), node, text)


def _joined(body: Builder, separator: Expr, node: ast.Call) -> Expr:
    block = blocks.PureBlock(body, node)
    separator = block.let(separator)
    items = block.let(streams.sequence(body, node.args[0]))
    if not is_string(element_type(items.type)):
        advice = f"write `map(str, {ast.unparse(node.args[0])})`"
        body.fail(Code.TYPE, "join() takes strings", node.args[0], advice)
    result: Expr = construct.string("", block.span)
    for at in range(most_elements(items.type)):
        longer = block.at(items, construct.integer(at))
        if at:
            longer = applied(body, node, "{}{}{}".format, result, separator, longer)
        present = construct.calculated(Op.LT, at, construct.size(items))
        result = block.let(block.either(present, longer, result))
    return block.done(result)


@hooks.string_subscript.register
def subscript(body: Builder, text: Expr, node: ast.Subscript) -> Expr:
    """A character or a slice."""
    at = node.slice
    if not isinstance(at, ast.Slice):
        return applied(body, node, operator.getitem, text, none_checks.operand(body, at))
    ends = at.lower, at.upper, at.step

    def sliced(whole: str, *given: int) -> str:
        rest = iter(given)
        return whole[slice(*(next(rest) if end else None for end in ends))]

    return applied(body, node, sliced, text, *(body.expression(e) for e in ends if e))


_OPERATORS: dict[type, Callable[[Any, Any], Any]] = {
    ast.Add: operator.add,
    ast.Mult: operator.mul,
    ast.Mod: operator.mod,
}


@OPERATORS.entry(*((str, sign) for sign in _OPERATORS))
def _binary(body: Builder, sign: ast.AST, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    return applied(body, node, _OPERATORS[type(sign)], left, right)


@OPERATORS.entry((str, ast.In))
def _contains(body: Builder, _: ast.In, part: Expr, whole: Expr, node: ast.expr) -> Expr | None:
    return applied(body, node, lambda a, b: a in b, part, whole) if is_string(whole.type) else None


@METHODS.entry((int, "bit_count"), (int, "bit_length"))
def _bits(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    return call(body, getattr(int, name), node, base)


def _note_formatted(body: Builder, value: Expr, node: ast.expr) -> None:
    """Note a value that becomes part of a string."""

    def use(flow: ClassFlowAnalysis) -> None:
        if "NamedTuple" in class_flow.outermost(flow.of(value)):
            message = "a NamedTuple cannot be part of a string"
            body.fail(Code.SUBSET, message, node, "name its fields")

    if is_tuple(value.type):
        body.unit[class_uses.CollectionUses].checks.append(use)
