"""Recursive helpers. They are inlined down to `recursion_limit`, and a deeper call is a trap."""

from __future__ import annotations

import ast
import contextlib
import inspect

from ...base.diagnostics import Code
from ...declare.members import AnnotationError
from ...evaluation.traps import CALLS
from ...inference.variables import result_hint
from ...ir.nodes import Expr, Stmt, TrapKind
from ...ir.types import BOOL, IntType, OptionType, RecordType, SetType, Type, tuple_of
from ...syntax import scopes
from ...syntax.nodes import RecursionCutoff
from ...syntax.templates import edited, located
from ..analysis import aliases, callees
from ..analysis.callees import InlinedHelpers
from ..analysis.effects import effects_of
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.context import SkipStatement
from ..core.typing_rules import BLANK_LIST
from ..dispatch import hooks
from ..dispatch.tables import STATEMENTS
from ..functions import assertions
from ..values.eager_operands import ChecksKeptFromFolding

# The default `recursion_limit`, and the largest.
RECURSION_LIMIT = 6
DEEPEST = 20

MOST_COPIES = 400
"""Recursive calls that are inlined into one action or property, at most."""


@hooks.enter_recursion.register
def enter(body: Builder, child: Builder, node: ast.Call) -> None:
    """Count a recursive call, and cut it off if it is beyond the limit."""
    shape = body.shape
    name = child.node.name
    if body.unit[InlinedHelpers].recursive > MOST_COPIES:  # It has been reported.
        raise SkipStatement
    if child.function.__code__.co_name == "<lambda>":
        body.fail(Code.RECURSION, "a lambda calls itself", node, f"write `def {name}(...):`")
    limit = symbols.limit_of(body, node, RECURSION_LIMIT, "recursion_limit", DEEPEST)
    body.unit[InlinedHelpers].recursive += 1
    if body.unit[InlinedHelpers].recursive > MOST_COPIES:
        message = f"{name} calls itself, and {limit} levels take over {MOST_COPIES} copies of it"
        advice = (
            "write a loop, or in the class the depth that the calls really reach, "
            f"such as `recursion_limit = {max(1, limit * 2 // 3, min(limit - 1, 3))}`"
        )
        body.fail(Code.RECURSION, message, node, advice)
    shape.while_limits[child.file.path, child.node.lineno] = limit
    if body.calls.count(child.function) >= limit:
        child.node = edited(child.node, body=[located(RecursionCutoff(), child.node)])


@STATEMENTS.entry(RecursionCutoff)
def trap(body: Builder, node: RecursionCutoff) -> list[Stmt]:
    """The check that fails in a call beyond the limit."""
    label = f"{body.shape.while_limits[body.file.path, node.lineno]}{CALLS}{body.node.name}"
    body.unit[ChecksKeptFromFolding].assertions += 1
    return [assertions.check(body, construct.truth(False), node, TrapKind.LIMIT, label)]


def _least(kind: Type) -> Type:
    """A type of the same form that adds as little as possible to those of the other results."""
    match kind:
        case IntType():
            return IntType(0, 0)
        case OptionType(inner):
            return OptionType(_least(inner))
        case RecordType("tuple", fields):
            return tuple_of(_least(item) for _, item in fields)
    return kind


@hooks.declared_result.register
def result_type(body: Builder) -> Type:
    """The type of a call that reaches no `return`, such as one beyond the limit."""
    written, _ = body.sources.function(body.function)
    if body.tested:
        return BOOL
    if inspect.isgeneratorfunction(body.function):
        item = getattr(written.returns, "slice", None)  # of `Iterator[T]` or `Generator[T, ...]`
        element = item and body.hint(getattr(item, "elts", [item])[0])
        return body.shape.resolver.list_of(element) if element else BLANK_LIST
    kind = body.hint(written.returns) if written.returns else None
    if kind is None and (hint := result_hint(body.shape.spec, body.function, written.lineno)):
        with contextlib.suppress(AnnotationError):
            kind = body.shape.resolver.resolve(hint, unbounded=True)
    if kind is not None:
        return _least(kind)
    message = f"{written.name} calls itself, so it has to declare the type of its result"
    advice = f"write `def {written.name}({ast.unparse(written.args)}) -> ...:`"
    body.fail(Code.RECURSION, message, written, advice)


@hooks.visits_in_any_order.register
def visits_in_any_order(body: Builder, loop: ast.For, source: Expr) -> bool:
    """True for the loop of `def visit(n): seen.add(n); for m in edges[n]: visit(m)`.

    The function or the call is guarded by a test of `seen`, and nothing else reads it.
    """
    nodes = scopes.without_docstring(body.node)
    if nodes and isinstance(nodes[-1], ast.Return) and isinstance(nodes[-1].value, ast.Name):
        nodes = nodes[:-1]
    guard = ""
    match nodes:
        case [ast.If(test, [ast.Return(None | ast.Name())], []), *rest]:
            guard = ast.unparse(test)
            nodes = rest
        case [ast.If(ast.Compare(left, [ast.NotIn()], right), rest, [])]:
            guard = ast.unparse(ast.Compare(left, [ast.In()], right))
            nodes = rest
    match nodes:
        case [
            ast.Expr(
                ast.Call(
                    ast.Attribute(ast.Name() | ast.Attribute(ast.Name()) as seen, "add"),
                    [ast.Name(own)],
                    [],
                )
            ),
            ast.For(ast.Name(other), edges, [inner], []) as written,
        ] if written.lineno == loop.lineno:
            marks = ast.unparse(seen)
        case _:
            return False
    match inner:
        case ast.If(test, [call], []) if ast.unparse(test) == f"{other} not in {marks}":
            inner = call
            guard = guard or f"{own} in {marks}"
    guarded = guard == f"{own} in {marks}" and own not in marks.split(".")
    if not (guarded and _recurs(body, inner, own, other)):
        return False
    whole = body.peek(seen)
    named = any(ast.unparse(one) == marks for one in ast.walk(edges))
    apart = not (named or effects_of(body, edges) or aliases.reads_object(body, source, whole))
    return isinstance(whole.type, SetType) and apart


def _recurs(body: Builder, node: ast.stmt, own: str, other: str) -> bool:
    """True for a call of the function itself, with `other` for `own` and no further change."""
    match node:
        case ast.Expr(ast.Call(function, args, [])) if target := callees.helper_of(body, function):
            names = [one.arg for one in body.node.args.args][target.spec is not None :]
            passed = [other if name == own else name for name in names]
            plain = not (target.bound or body.node.args.kwonlyargs)
            alone = plain and own in names and other not in names
            return (
                target.function is body.function and alone and [*map(ast.unparse, args)] == passed
            )
    return False
