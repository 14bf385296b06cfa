"""`assert`, `raise` and `print`. Their texts are left to CPython (see `instrumented.py`)."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Iterable

from ..base.diagnostics import Code
from ..base.loggers import LEVELS, logs
from ..ir.nodes import Apply, Bind, Const, Expr, Op, Stmt, TrapKind
from ..ir.types import BOOL, OptionType, Type
from ..ir.walk import rewritten
from ..reference import instrumented
from . import construct, recursion, sequencing
from .context import Body, SpecObject
from .effects import effects_of
from .expressions import condition, meaning
from .narrowing import contradictory, learn

_NO_RESULT = Const(BOOL, False)


class Limit(ast.Assert):
    """The check that a `while` is within its limit."""


def always_fails(node: ast.AST) -> bool:
    """True for `raise` and `assert False`."""
    if isinstance(node, ast.Assert):
        return isinstance(node.test, ast.Constant) and not node.test.value
    return isinstance(node, ast.Raise)


def instrument(body: Body) -> None:
    """Prepare the function under translation for the reference interpreter."""
    while (outer := getattr(body.function, "enclosing", None)) is not None:
        body = outer
    for function in (body.function, *getattr(body.node, "managers", ())):
        instrumented.instrument(function, "\n".join(body.file.lines))


def claim(body: Body, node: ast.Assert | ast.Raise) -> list[Stmt]:
    """Translate `assert` or `raise`."""
    if isinstance(node, Limit):
        limit = str(body.shape.while_limits[body.file.path, node.lineno])
        return [check(body, condition(body, node.test), node, TrapKind.LIMIT, limit)]
    body.unit.assertions += 1
    if isinstance(node, recursion.TooDeep):
        return [recursion.trap(body, node)]
    _require_text(body, [node.msg] if isinstance(node, ast.Assert) else [node.exc, node.cause])
    test = node.test if isinstance(node, ast.Assert) else ast.Constant(False)
    if isinstance(test, ast.Tuple) and test.elts:
        advice = f"write `assert {', '.join(map(ast.unparse, test.elts[:2]))}`"
        body.fail(Code.TYPE, "a tuple is always true", test, advice)
    out: list[Stmt] = []
    for part in sequencing.conjuncts(body, test, out):
        holds = condition(body, part)
        if not construct.is_true(holds):  # Otherwise it is there for type checkers.
            out.append(check(body, holds, node, TrapKind.ASSERT, instrumented.text_of(node)))
            learnt = learn(body, part, True)
            body.narrowed = {**body.narrowed, **({} if contradictory(learnt) else learnt)}
    if out:
        instrument(body)
    return out


def check(body: Body, test: Expr, node: ast.stmt, kind: TrapKind, label: str) -> Stmt:
    """A statement that traps unless a test holds."""
    span = body.span(node)
    made = Apply(BOOL, Op.CHECK, (test,), kind.value, label, span)
    return Bind(body.unit.fresh("checked"), BOOL, made, span)


def is_logged(body: Body, node: ast.Call) -> bool:
    """True for `log.info(...)` and its relatives, of a logger in the module or the class."""
    name = getattr(node.func, "attr", None) or getattr(node.func, "id", "")
    if name not in LEVELS:
        return False
    match node.func:
        case ast.Attribute(ast.Attribute(ast.Name(owner), held)) if (
            isinstance(body.names.get(owner), SpecObject) and held not in body.shape.variables
        ):
            logger = inspect.getattr_static(body.shape.spec, held, None)
            return logs(getattr(logger, name, None), name)
    return logs(getattr(meaning(body, node.func), "value", None), name)


def is_shown(body: Body, node: ast.Call) -> bool:
    """True for a call of `print` or of a logger."""
    return getattr(meaning(body, node.func), "value", None) is print or is_logged(body, node)


def printed(body: Body, node: ast.Call) -> list[Stmt]:
    """Translate `print(...)` or `log.info(...)`, of which a check only computes the values."""
    from . import messages

    _require_text(body, [*node.args, *(keyword.value for keyword in node.keywords)])
    instrument(body)
    instrumented.printing.add(body.shape.spec)
    (messages.require_line if is_logged(body, node) else messages.require_options)(body, node)
    return messages.evaluated(body, node)


def _require_text(body: Body, parts: Iterable[ast.expr | None]) -> None:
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
