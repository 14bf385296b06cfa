"""`assert`, `raise` and `print`. Their texts are left to CPython."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Iterable

from ...base.diagnostics import Code
from ...base.loggers import LEVELS, logs
from ...ir.nodes import Apply, Bind, Const, Expr, Op, Stmt, TrapKind
from ...ir.types import BOOL, OptionType, Type
from ...ir.walk import rewritten
from ..analysis.effects import effects_of
from ..core import construct
from ..core.builder import Builder
from ..core.context import SpecReference

_NO_RESULT = Const(BOOL, False)


def check(body: Builder, test: Expr, node: ast.stmt, kind: TrapKind, label: str) -> Stmt:
    """A statement that traps unless a test holds."""
    span = body.span(node)
    made = Apply(BOOL, Op.CHECK, (test,), kind.value, label, span)
    return Bind(body.unit.fresh("checked"), BOOL, made, span)


def is_logged(body: Builder, node: ast.Call) -> bool:
    """True for `log.info(...)` and its relatives, of a logger in the module or the class."""
    name = getattr(node.func, "attr", None) or getattr(node.func, "id", "")
    if name not in LEVELS:
        return False
    match node.func:
        case ast.Attribute(ast.Attribute(ast.Name(owner), held)) if (
            isinstance(body.names.get(owner), SpecReference) and held not in body.shape.variables
        ):
            logger = inspect.getattr_static(body.shape.spec, held, None)
            return logs(getattr(logger, name, None), name)
    return logs(getattr(body.meaning(node.func), "value", None), name)


def is_shown(body: Builder, node: ast.Call) -> bool:
    """True for a call of `print` or of a logger."""
    return getattr(body.meaning(node.func), "value", None) is print or is_logged(body, node)


def require_text(body: Builder, parts: Iterable[ast.expr | None]) -> None:
    """Refuse a message with effects."""
    for part in parts:
        if part is not None and effects_of(body, part):
            message = "a message is only computed when it is shown, so it cannot have effects"
            advice = f"write `shown = {ast.unparse(part)}` on the line before"
            body.fail(Code.EFFECT, message, part, advice)


def no_result(result: str | None) -> list[Stmt]:
    """Bind the result of a helper after a statement that always traps, as the verifier demands."""
    return [] if result is None else [Bind(result, BOOL, _NO_RESULT)]


def with_results(statements: tuple[Stmt, ...], kind: Type) -> tuple[Stmt, ...]:
    """Give the statements of `no_result` the type of the result, once that is known."""
    if kind == BOOL:
        value: Expr = construct.truth(False)
    elif isinstance(kind, OptionType):
        value = construct.none(kind)
    else:
        value = Apply(kind, Op.NARROW, (construct.none(OptionType(kind)),))
    return rewritten(
        statements,
        Bind,
        lambda one: Bind(one.name, kind, value) if one.value is _NO_RESULT else one,
    )
