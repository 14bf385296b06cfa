"""Functions defined inside a function. They are inlined, and read the locals around them."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from types import CellType, CodeType, FunctionType
from typing import Any, TypeVar

from quorate.support.annotations import type_parameters

from ...base.attributes import replaced
from ...base.diagnostics import Code
from ...ir.nodes import Expr, Stmt
from ...syntax import imports
from ...syntax.desugaring import CODE_NAME
from ...syntax.scopes import assigned_names
from ..core.builder import Builder, Closure
from ..core.context import LoadTimeConstant
from ..dispatch import blocks, hooks
from ..dispatch.tables import STATEMENTS
from ..values import arguments

_PARTS = "body", "orelse", "finalbody"


@STATEMENTS.entry(ast.FunctionDef)
def define(body: Builder, node: ast.FunctionDef) -> list[Stmt]:
    """Bind the name of an inner function."""
    outer: Any = body.function
    advice = f"make it a method: `def {node.name}(self, ...)`"
    defaults = [value for one in node.args.defaults for value in _literal(one)]
    if node.decorator_list or len(defaults) < len(node.args.defaults) or node.args.kwonlyargs:
        message = "an inner function takes plain parameters, literal defaults and no decorator"
        body.fail(Code.SUBSET, message, node, advice)
    if not _dominates(body.node, node):
        message = f"{node.name!r} does not stand for this function wherever it is used"
        body.fail(Code.NAME, message, node, advice)
    codes = _inner_codes(outer.__code__)
    key = node.lineno, CODE_NAME.get(node) or node.name
    code = next((c for c in codes if (c.co_firstlineno, c.co_name) == key), None)
    if code is None:
        body.fail(Code.SUBSET, "this function is never defined", node, "remove it")
    for name in sorted(_shadowed(body.node).intersection(code.co_freevars)):
        message = f"{node.name}() reads {name!r}, which a comprehension around a call binds too"
        body.fail(Code.NAME, message, node, "use another name in the comprehension")
    cells = dict(zip(outer.__code__.co_freevars, outer.__closure__ or (), strict=True))
    closure = tuple(cells.get(name, CellType(imports.UnassignedLocal)) for name in code.co_freevars)
    made: Any = FunctionType(code, outer.__globals__, node.name, tuple(defaults), closure)
    made.enclosing = body
    own = map(TypeVar, (one.name for one in getattr(node, "type_params", ())))
    made.__type_params__ = (*type_parameters(outer, body.owner).values(), *own)
    body.names[node.name] = LoadTimeConstant(made)
    return []


def _inner_codes(code: CodeType) -> Iterator[CodeType]:
    """The functions in a function. Python puts a scope of its own around `def f[T]`."""
    for one in code.co_consts:
        if isinstance(one, CodeType):
            yield from _inner_codes(one) if one.co_name.startswith("<generic") else [one]


def _literal(node: ast.expr) -> list[object]:
    """The value of an immutable literal, in a list. Empty for any other expression."""
    try:
        hash(value := ast.literal_eval(node))
    except (ValueError, TypeError):
        return []
    return [value]


def _dominates(function: ast.FunctionDef, inner: ast.FunctionDef) -> bool:
    """True if the name has no other value, and is only used in the block that defines it."""
    blocks = (getattr(n, part, None) for n in ast.walk(function) for part in _PARTS)
    block = next(one for one in blocks if isinstance(one, list) and inner in one)
    uses = (n for n in ast.walk(function) if isinstance(n, ast.Name) and n.id == inner.name)
    within = all(block[0].lineno <= use.lineno <= block[-1].end_lineno for use in uses)
    return within and assigned_names(function)[inner.name] == 1


def _shadowed(function: ast.FunctionDef) -> set[str]:
    """The names bound by comprehensions and lambdas that use an inner function."""
    inner = {node.name for node in ast.walk(function) if isinstance(node, ast.FunctionDef)}
    found: set[str] = set()
    for scope in ast.walk(function):
        if isinstance(scope, ast.Lambda) or hasattr(scope, "generators"):
            names = [node for node in ast.walk(scope) if isinstance(node, ast.Name)]
            if any(name.id in inner for name in names):
                found.update(name.id for name in names if isinstance(name.ctx, ast.Store))
                found.update(node.arg for node in ast.walk(scope) if isinstance(node, ast.arg))
    return found


@hooks.call_lambda.register
def call_lambda(body: Builder, closure: Closure, node: ast.Call) -> Expr:
    """The value of a call."""
    if closure.running or node.keywords:
        message = "a lambda takes no keywords, and does not call itself"
        body.fail(Code.CALL, message, node, "write it with `def`")
    if any(isinstance(one, ast.Try) for one in ast.walk(body.node)):
        message = "a function with a `try` cannot call a lambda"
        body.fail(Code.SUBSET, message, node, "pass its value")
    block = blocks.PureBlock(body, node)
    owner = closure.owner
    values = [block.let(body.expression(one)) for one in node.args]
    # The helper may have changed the state since.
    known = {key: kind for key, kind in owner.narrowed.items() if key.isidentifier()}
    with replaced(owner, "narrowed", known), replaced(closure, "running", True):
        return block.done(arguments.applied(owner, closure.node, *values))
