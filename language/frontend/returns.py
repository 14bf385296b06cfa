"""`return`, and the value of a function with several statements."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from functools import lru_cache

from ..base.diagnostics import Code
from ..ir.nodes import Apply, Bind, Const, Do, Expr, Local, Op, Stmt
from ..ir.types import (
    BOOL,
    BoolType,
    EnumType,
    IntType,
    OptionType,
    SeqType,
    SetType,
    Type,
)
from ..ir.walk import rewritten
from . import assertions, catching, construct, loops, recursion, searches, sequencing, statements
from .context import Body, Skip
from .expressions import condition, expression, expression_hinted, is_none
from .scopes import own_statements

_UNUSED = Const(BOOL, False)
"""The result of a helper that has raised, until its type is known."""


def leave(body: Body, node: ast.Return, result: str | None) -> list[Stmt]:
    """Translate `return`. `result` is the local for its value, if the caller uses that."""
    body.stale_at_return.update(body.unit.stale)
    value = node.value or sequencing.located(ast.Constant(None), node)
    out: list[Stmt] = []
    result = body.loop.result if body.loop else result
    if result is not None and isinstance(node, catching.Abandon):
        out.append(Bind(result, BOOL, _UNUSED))
    elif result is not None:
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
    once = body.effects or unit.unrolled  # Recursion would repeat it at each level.
    if set(unit.grown[grown:]) == {result} and not once and not body.sink.all():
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
    raises = function.returns is not None and result not in unit.bound
    if expected is None and (raises or any(isinstance(one, recursion.TooDeep) for one in own)):
        kind = recursion.result_type(body)
    if any(isinstance(one, catching.Abandon) for one in own):

        def filled(one: Bind) -> Bind:
            return Bind(result, kind, _any_value(body, kind)) if one.value is _UNUSED else one

        return Do(
            kind, assertions.with_results(rewritten(block, Bind, filled), kind), Local(kind, result)
        )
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


def _any_value(body: Body, kind: Type) -> Expr:
    """A value for a result that is never read."""
    match kind:
        case BoolType():
            return construct.truth(False)
        case IntType():
            return Const(kind, min(max(0, kind.low), kind.high))
        case EnumType():
            return Const(kind, kind.members[0])
        case OptionType():
            return construct.none(kind)
        case SeqType() | SetType():
            return Apply(kind, Op.SEQ if isinstance(kind, SeqType) else Op.SET)
    message = f"{body.node.name}() raises into a `try`, so its result has to be optional"
    body.fail(Code.SUBSET, message, body.node, "declare it as `-> ... | None`")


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
