"""`return`, and the value of a function with several statements."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from functools import lru_cache

from ..diagnostics import Code
from ..ir.nodes import Bind, Do, Local, Stmt
from ..ir.types import BOOL, OptionType, Type
from . import assertions, construct, loops, searches, sequencing, statements
from .context import Body, Skip
from .expressions import condition, expression, expression_hinted, is_none
from .scopes import own_statements


def leave(body: Body, node: ast.Return, result: str | None) -> list[Stmt]:
    """Translate `return`. `result` is the local for its value, if the caller uses that."""
    body.stale_at_return.update(body.unit.stale)
    value = node.value or sequencing.located(ast.Constant(None), node)
    out: list[Stmt] = []
    result = body.loop.result if body.loop else result
    if result is not None:
        if is_none(value) and len(body.calls) == 1:
            advice = "write `return True` or `return False`"
            body.fail(Code.EFFECT, "a property returns a bool", node, advice)
        if is_test(body, value):
            made = condition(body, value)
        else:
            made = expression_hinted(body, value, body.unit.hints.get(result))
        out.append(statements._bind(body, result, made, value))
    elif not is_none(value):
        if len(body.calls) == 1:
            advice = "write `return`; to disable the step, write `require(...)`"
            body.fail(Code.EFFECT, "an action returns no value", node, advice)
        made = (condition if isinstance(value, ast.BoolOp) else expression)(body, value)
        out.append(Bind(body.unit.fresh("unused"), made.type, made, made.span))
    return [*out, *loops.returned(body, node)]


def is_test(body: Body, value: ast.expr) -> bool:
    """True if only the truth of a returned value matters.

    A property that returns a bare collection or number has probably lost its `all` or comparison,
    so it gets no such leniency.
    """
    return body.tested or (len(body.calls) == 1 and isinstance(value, ast.BoolOp))


@lru_cache(maxsize=1024)
def has_value(function: ast.FunctionDef) -> bool:
    """True if a function returns something other than None."""
    returns = (one for one in own_statements(function) if isinstance(one, ast.Return))
    return any(one.value is not None and not is_none(one.value) for one in returns)


def returning(body: Body, nodes: Sequence[ast.stmt], expected: Type | None) -> Do:
    """The value of a helper with several statements."""
    unit, function = body.unit, body.node
    result = unit.fresh("result")
    if expected is not None:
        unit.hint(result, expected)
    optional = expected is None or isinstance(expected, OptionType)
    if (optional or body.tested) and len(body.calls) > 1 and has_value(function):
        nodes = [*nodes, _implicit_return(function)]
    names, narrowed, grown = dict(body.names), dict(body.narrowed), len(unit.grown)
    taken, ruled_out, bound = dict(unit.names), set(unit.ruled_out), set(unit.bound)
    made, ended = statements.block(body, nodes, result)
    if set(unit.grown[grown:]) == {result} and not body.effects and not body.sink.all():
        # Nothing has read the result yet, so repeating this helper saves a round of the unit.
        del unit.grown[grown:]
        body.names, body.narrowed, unit.names, unit.ruled_out = names, narrowed, taken, ruled_out
        unit.bound = bound
        made, ended = statements.block(body, nodes, result)
    if body.errors:
        raise Skip
    if not ended:
        message = f"{function.name}() does not return a value on every way through"
        advice = "end it with `return ...`, or with `assert False` if the end is never reached"
        body.fail(Code.EFFECT, message, function, advice)
    kind, block = unit.type_of(result, expected or BOOL), tuple(made)
    own = own_statements(function)
    if any(isinstance(one, ast.While) or assertions.always_fails(one) for one in own):
        block = assertions.with_results(block, kind)
    searching = any(isinstance(one, ast.For) and loops.jumps(one) for one in own)
    if (
        searching
        and kind == BOOL
        and (formula := searches.as_formula(block, result, frozenset(taken)))
    ):
        return formula if isinstance(formula, Do) else Do(kind, (), formula)
    return Do(kind, block, Local(kind, result))


@lru_cache(maxsize=1024)
def _implicit_return(function: ast.FunctionDef) -> ast.stmt:
    return sequencing.located(ast.Return(), function)


def asserting(body: Body) -> Do:
    """The value of an invariant that returns nothing: True, unless one of its assertions fails."""
    count = body.unit.assertions
    body.function.only_asserts = True  # type: ignore[attr-defined]
    made, _ = statements.block(body, body.node.body, None)
    if body.unit.assertions == count and not body.errors:
        message = f"{body.node.name}() neither returns nor asserts anything"
        body.fail(Code.EFFECT, message, body.node, "write `return ...` or `assert ...`")
    return Do(BOOL, tuple(made), construct.truth(True), body.span(body.node))
