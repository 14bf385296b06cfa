"""The values in a text that is only shown. They can fail, so they are computed. The text is not."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Iterator

from ...base.diagnostics import Code
from ...ir.nodes import Bind, Const, Expr, Local, Stmt, Var
from ...ir.types import BoolType, IntType, is_string
from ...syntax.templates import edited, located
from ..core.builder import Builder
from ..core.context import LoadTimeConstant, SpecReference
from ..dispatch import hooks
from ..functions import assertions
from ..values import eager_operands


@hooks.evaluate_message.register
def evaluated(body: Builder, call: ast.Call) -> list[Stmt]:
    """Statements that fail where the arguments of a call do."""
    return [
        Bind(body.unit.fresh("shown"), value.type, value, body.span(call))
        for one in (*call.args, *(keyword.value for keyword in call.keywords))
        for value in _values(body, one)
        if not isinstance(value, Const | Local | Var)
    ]


def require_options(body: Builder, call: ast.Call) -> None:
    """Refuse the keywords that `print` does not take."""
    for one in call.keywords:
        text = one.arg in ("sep", "end")
        if not (is_text(body, one.value) if text else one.arg in ("file", "flush")):
            message = "print() takes `file`, `flush`, and strings for `sep` and `end`"
            body.fail(Code.CALL, message, one.value)


def require_line(body: Builder, call: ast.Call) -> None:
    """Refuse the arguments for which a logger may raise."""
    odd = any(one.arg not in ("exc_info", "stack_info") for one in call.keywords)
    if odd or not call.args or isinstance(call.args[0], ast.Starred):
        message = "a logger takes a message, its values, `exc_info` and `stack_info` here"
        body.fail(Code.CALL, message, call, f'write `{ast.unparse(call.func)}("got %s", value)`')


def _values(body: Builder, node: ast.expr) -> Iterator[Expr]:
    if (parts := _parts(body, node)) is not None:
        for part in parts:
            yield from _values(body, part)
    elif isinstance(node, ast.Starred):
        yield body.listed(node.value)
    elif isinstance(node, ast.FormattedValue):
        yield body.expression(located(ast.JoinedStr([node]), node))
    else:
        yield body.expression(node)


def _parts(body: Builder, node: ast.expr) -> list[ast.expr] | None:
    """The operands of an operation that fails only if they do; None for any other."""
    match node:
        case ast.Constant():
            return []
        case ast.JoinedStr(parts) | ast.Tuple(parts) | ast.List(parts):
            return parts
        case ast.FormattedValue(value) if _has_valid_format(body, node):
            return [value]
        case ast.Call(_, [value], []) if _converts(body, node):
            return [value]
        case ast.BinOp(left, ast.Add(), right) if is_text(body, left) and is_text(body, right):
            return [left, right]
        case ast.BinOp(op=ast.Div()):
            return [edited(node, op=ast.FloorDiv())]
        case ast.Name(name) if name not in body.names and any(
            isinstance(one, ast.ExceptHandler)
            and one.name == name
            and one.lineno <= node.lineno <= (one.end_lineno or 0)
            for one in ast.walk(body.node)
        ):
            return []
    return [] if isinstance(body.meaning(node), LoadTimeConstant | SpecReference) else None


def _converts(body: Builder, node: ast.expr) -> bool:
    return any(body.is_call_of(node, one) for one in (str, repr))


@hooks.evaluate_reason.register
def reason(body: Builder, call: ast.Call) -> list[Stmt]:
    """Statements that fail where the reason of a `require` does."""
    (given,) = *call.args[1:], *(one.value for one in call.keywords)
    if not is_text(body, given):
        message = "require() takes one condition, and a string as its reason"
        body.fail(Code.CALL, message, call, "join conditions with `and`")
    shown = evaluated(body, ast.copy_location(ast.Call(call.func, [given], []), call))
    if not shown:
        return []
    return [*eager_operands.evaluated(body, [body.condition(call.args[0])]), *shown]


def is_text(body: Builder, node: ast.expr) -> bool:
    """True for an expression that gives a string."""
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
        return is_text(body, node.left) and is_text(body, node.right)
    built = isinstance(node, ast.JoinedStr) or _converts(body, node)
    return built or is_string(body.peek(node).type)


def _has_valid_format(body: Builder, node: ast.FormattedValue) -> bool:
    match node.format_spec:
        case ast.JoinedStr([ast.Constant(str(form))]):
            sample: object = None
            if node.conversion >= 0:
                sample = ""
            elif isinstance(getattr(node.value, "op", None), ast.Div):
                sample = 0.5
            elif is_text(body, node.value):
                sample = ""
            elif isinstance(body.peek(node.value).type, IntType | BoolType):
                sample = -1
            with contextlib.suppress(TypeError, ValueError, OverflowError):
                format(sample, form)
                return True
    return node.format_spec is None


@hooks.printed.register
def printed(body: Builder, node: ast.Call) -> list[Stmt]:
    """Translate `print(...)` or `log.info(...)`, of which a check only computes the values."""
    assertions.require_text(body, [*node.args, *(keyword.value for keyword in node.keywords)])
    (require_line if assertions.is_logged(body, node) else require_options)(body, node)
    return evaluated(body, node)
