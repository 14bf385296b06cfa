"""A name that stands for one of two things without a common type: `kind = Ack if ok else Nack`.

The assignment becomes a branch, with the rest of its block in each arm. A class, a function or a
lambda takes the place of the name there, and any other value gets a name of its own. A loop over
one of two collections becomes a branch with a loop in each arm.
"""

from __future__ import annotations

import ast
from types import BuiltinFunctionType, FunctionType

from ...syntax.forms import keep_text
from ...syntax.scopes import assigned_names, parents_in
from ...syntax.templates import cloned, edited, located
from ..analysis import callees
from ..analysis.effects import effects_of
from ..core.builder import Builder
from ..core.context import LoadTimeConstant
from . import revisions

_MOST_NODES = 4000  # of a function, since each branch may double it


def split(body: Builder, refused: ast.stmt) -> None:
    """Start the unit again with a branch in place of a statement. Returns if it has no choice."""
    parents = parents_in(body.node)
    if refused not in parents or len(parents) > _MOST_NODES:
        return
    match refused:
        case ast.Assign([ast.Name() as target], value) if choice := _choice(body, value):
            _split_store(body, refused, target, choice)
        case ast.For(iter=source) if choice := _choice(body, source):
            first, second = (edited(refused, iter=arm) for arm in (choice.body, choice.orelse))
            branch = ast.If(choice.test, [first], [second])
            revisions.restart(body, {refused: located(branch, refused)})


def _choice(body: Builder, value: ast.expr) -> ast.IfExp | None:
    match value:
        case ast.IfExp():
            return value
        case ast.BoolOp(ast.Or(), [first, second]) if not effects_of(body, first):
            return ast.IfExp(first, first, second)
    return None


def _split_store(body: Builder, store: ast.stmt, target: ast.Name, choice: ast.IfExp) -> None:
    parents = parents_in(body.node)
    blocks = (block for _, block in ast.iter_fields(parents[store]) if isinstance(block, list))
    block = next(block for block in blocks if store in block)
    rest = block[block.index(store) + 1 :]
    if not _is_confined(body, target, rest):
        return
    arms = [_arm(body, target, value, rest) for value in (choice.body, choice.orelse)]
    changes: dict[ast.AST, ast.AST] = {node: located(ast.Pass(), node) for node in rest}
    changes[store] = located(ast.If(choice.test, *arms), store)
    revisions.restart(body, changes)


def _is_confined(body: Builder, target: ast.Name, rest: list[ast.stmt]) -> bool:
    """True if a name has no other value, and only some statements read it."""
    inside = {node for statement in rest for node in ast.walk(statement)}
    if any(isinstance(node, ast.FunctionDef) for node in inside):
        return False
    for node in ast.walk(body.node):
        if isinstance(node, ast.arg) and node.arg == target.id:
            return False
        is_use = isinstance(node, ast.Name) and node.id == target.id and node is not target
        if is_use and (node not in inside or not isinstance(vars(node)["ctx"], ast.Load)):
            return False
    return assigned_names(body.node).get(target.id) == 1


def _arm(body: Builder, target: ast.Name, value: ast.expr, rest: list[ast.stmt]) -> list[ast.stmt]:
    first: ast.stmt = located(ast.Pass(), target)
    meant = value
    if not _is_function(body, value, rest):
        name = edited(target, id=f"{target.id}_in_{value.lineno}_{value.col_offset}")
        first = located(ast.Assign([name], value), target)
        meant = edited(name, ctx=ast.Load())

    class Replacer(ast.NodeTransformer):
        def visit(self, node: ast.AST) -> ast.AST:
            keep_text(node)
            if isinstance(node, ast.Name) and node.id == target.id:
                return ast.copy_location(cloned(meant), node)
            return self.generic_visit(node)

    statements = cloned(rest)
    for statement in statements:
        Replacer().visit(statement)
    return [first, *statements]


def _is_function(body: Builder, value: ast.expr, rest: list[ast.stmt]) -> bool:
    """True for a function or class whose text means the same anywhere in some statements."""
    names = {node.id for node in ast.walk(value) if isinstance(node, ast.Name)}
    if isinstance(value, ast.Lambda):
        names -= {argument.arg for argument in value.args.args}
    for node in (node for statement in rest for node in ast.walk(statement)):
        match node:
            case ast.Name(name, ast.Store()) | ast.arg(name) if name in names:
                return False
    match value, body.meaning(value):
        case ast.Lambda(arguments), _:
            return not arguments.defaults and not arguments.kwonlyargs
        case _, LoadTimeConstant(found):
            return isinstance(found, type | FunctionType | BuiltinFunctionType)
        case ast.Attribute(ast.Name(), name), _:
            is_method = isinstance(getattr(body.shape.spec, name, None), FunctionType)
            return is_method and callees.method_of(body, value) is not None
    return False
