"""Lambdas and methods that are passed to a helper. Each call is translated in their scope."""

from __future__ import annotations

import ast
from dataclasses import dataclass

from ..base.diagnostics import Code
from ..ir.nodes import Expr
from . import expressions, functions, lowering
from .context import Body


@dataclass(eq=False)
class Closure:
    """A lambda or a method of the spec, and the body in which it is written."""

    node: ast.Lambda | ast.Attribute
    owner: Body
    running: bool = False


def call(body: Body, closure: Closure, node: ast.Call) -> Expr:
    """The value of a call."""
    if closure.running or node.keywords:
        message = "a lambda takes no keywords, and does not call itself"
        body.fail(Code.CALL, message, node, "write it with `def`")
    if any(isinstance(one, ast.Try) for one in ast.walk(body.node)):
        body.fail(
            Code.SUBSET, "a function with a `try` cannot call a lambda", node, "pass its value"
        )
    block, owner = lowering.Block(body, node), closure.owner
    values = [block.let(expressions.expression(body, one)) for one in node.args]
    known = owner.narrowed  # The helper may have changed the state since.
    owner.narrowed = {key: kind for key, kind in known.items() if key.isidentifier()}
    closure.running = True
    try:
        return block.done(functions.applied(owner, closure.node, *values))
    finally:
        owner.narrowed, closure.running = known, False
