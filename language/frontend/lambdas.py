"""Lambdas that are passed to a helper or given a name. Each call is translated in their scope."""

from __future__ import annotations

import ast
from dataclasses import dataclass

from ..diagnostics import Code
from ..ir.nodes import Expr
from . import expressions, functions, lowering
from .context import Body, Constant
from .scopes import assigned_names


@dataclass(eq=False)
class Closure:
    """A lambda, and the body in which it is written."""

    node: ast.Lambda
    owner: Body
    running: bool = False


def define(body: Body, name: str, node: ast.Lambda) -> bool:
    """Bind `name = lambda ...`. False if one of its names may mean something else."""
    read = {one.id for one in ast.walk(node.body) if isinstance(one, ast.Name)}
    read -= {one.arg for one in node.args.args}
    for scope in set(ast.walk(body.node)) - set(ast.walk(node)):
        if isinstance(scope, ast.Lambda) and read & {one.arg for one in scope.args.args}:
            return False
        if isinstance(scope, ast.comprehension) and read & {
            getattr(one, "id", "") for one in ast.walk(scope.target)
        }:
            return False
    outermost = any(getattr(one, "value", None) is node for one in body.node.body)
    if not outermost or assigned_names(body.node)[name] != 1 or node.args.defaults:
        return False
    body.names[name] = Constant(Closure(node, body))
    return True


def call(body: Body, closure: Closure, node: ast.Call) -> Expr:
    """The value of a call."""
    if closure.running or node.keywords:
        message = "a lambda takes no keywords, and does not call itself"
        body.fail(Code.CALL, message, node, "write it with `def`")
    block, owner = lowering.Block(body, node), closure.owner
    values = [block.let(expressions.expression(body, one)) for one in node.args]
    known = owner.narrowed  # The helper may have changed the state since.
    owner.narrowed = {key: kind for key, kind in known.items() if key.isidentifier()}
    closure.running = True
    try:
        return block.done(functions.applied(owner, closure.node, *values))
    finally:
        owner.narrowed, closure.running = known, False
