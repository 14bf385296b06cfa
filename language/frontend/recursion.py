"""Recursive helpers. They are inlined down to `recursion_limit`, and a deeper call is a trap."""

from __future__ import annotations

import ast
import contextlib
import inspect

from ..base.diagnostics import Code
from ..evaluation.traps import CALLS
from ..inference.variables import result_hint
from ..ir.nodes import Stmt, TrapKind
from ..ir.types import BOOL, IntType, OptionType, RecordType, Type, tuple_of
from ..schema.annotations import AnnotationError
from . import assertions, construct, sequencing
from .context import Body, Skip
from .typing_rules import BLANK_LIST

RECURSION_LIMIT, DEEPEST = 6, 20
"""The default `recursion_limit`, and the largest."""

MOST_COPIES = 400
"""Recursive calls that are inlined into one action or property, at most."""


class TooDeep(ast.Raise):
    """The body of a call beyond the limit."""


def enter(body: Body, child: Body, node: ast.Call) -> None:
    """Count a recursive call, and cut it off if it is beyond the limit."""
    shape, name = body.shape, child.node.name
    if body.unit.unrolled > MOST_COPIES:  # It has been reported.
        raise Skip
    if child.function.__code__.co_name == "<lambda>":
        body.fail(Code.RECURSION, "a lambda calls itself", node, f"write `def {name}(...):`")
    usual = getattr(shape.spec, "recursion_limit", RECURSION_LIMIT)
    limit = shape.parameters.get("recursion_limit", usual)
    if "recursion_limit" in shape.variables or type(limit) is not int or not 0 < limit <= DEEPEST:
        message = f"recursion_limit must be a constant from 1 to {DEEPEST}"
        advice = "write `recursion_limit = 10` in the class, without a type"
        body.fail(Code.DECLARATION, message, node, advice)
    body.unit.unrolled += 1
    if body.unit.unrolled > MOST_COPIES:
        message = f"{name} calls itself, and {limit} levels take over {MOST_COPIES} copies of it"
        advice = (
            "write a loop, or in the class the depth that the calls really reach, "
            f"such as `recursion_limit = {max(1, limit * 2 // 3, min(limit - 1, 3))}`"
        )
        body.fail(Code.RECURSION, message, node, advice)
    assertions.instrument(child)
    shape.while_limits[child.file.path, child.node.lineno] = limit
    if body.calls.count(child.function) >= limit:
        child.node = sequencing.edited(child.node, body=[sequencing.located(TooDeep(), child.node)])


def trap(body: Body, node: TooDeep) -> Stmt:
    """The check that fails in a call beyond the limit."""
    label = f"{body.shape.while_limits[body.file.path, node.lineno]}{CALLS}{body.node.name}"
    return assertions.check(body, construct.truth(False), node, TrapKind.LIMIT, label)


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


def result_type(body: Body) -> Type:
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
