"""Rewrites a `nonlocal` into a list of one item, which inner functions change in place."""

from __future__ import annotations

import ast

from ...declare.late_guards import names_read
from ...syntax import rewrites
from ...syntax.forms import keep_text
from ...syntax.scopes import assigned_in, own_statements
from ...syntax.templates import cloned


@rewrites.box_nonlocal.register
def box(function: ast.FunctionDef, name: str) -> None:
    """Turn `name` into `name[0]`, if it is one variable that is first set at the top level."""
    first = next((one for one in function.body if name in names_read(one)), None)
    if not isinstance(first, ast.Assign | ast.AnnAssign) or first.value is None:
        return
    targets = first.targets if isinstance(first, ast.Assign) else [first.target]
    if [getattr(one, "id", "") for one in targets] != [name] or name in names_read(first.value):
        return
    if isinstance(first, ast.Assign) and ast.unparse(first.value) == "None":
        return
    inner = (one for one in ast.walk(function) if one is not function)
    if any(_binds(one, name) for one in inner) or not _binds(function, name):
        return
    first.value = ast.copy_location(ast.List([first.value], ast.Load()), first.value)
    if isinstance(first, ast.AnnAssign):
        first.annotation = ast.Subscript(ast.Name("list", ast.Load()), first.annotation, ast.Load())
    for one in ast.walk(function):
        keep_text(one)
    boxer = _NonlocalBoxer(name)
    function.body = [one if one is first else boxer.visit(one) for one in function.body]
    ast.fix_missing_locations(function)


def _binds(node: ast.AST, name: str) -> bool:
    """True if a node binds a name in a scope of its own, or where no subscript can stand."""
    match node:
        case ast.For() | ast.comprehension() | ast.NamedExpr():
            return name in names_read(node.target)
        case ast.FunctionDef() if node.name != name:
            node = cloned(node)  # The answers below are cached, and the original may change.
            shared = (one for one in own_statements(node) if isinstance(one, ast.Nonlocal))
            return name in assigned_in(node.body) and all(name not in one.names for one in shared)
        case ast.arg():
            return node.arg == name
    return getattr(node, "name", None) == name


class _NonlocalBoxer(ast.NodeTransformer):
    def __init__(self, name: str) -> None:
        self.name = name

    def visit_Name(self, node: ast.Name) -> ast.expr:
        item = ast.Subscript(ast.Name(node.id, ast.Load()), ast.Constant(0), node.ctx)
        return ast.copy_location(item, node) if node.id == self.name else node

    def visit_Nonlocal(self, node: ast.Nonlocal) -> ast.stmt:
        node.names = [name for name in node.names if name != self.name]
        return node if node.names else ast.copy_location(ast.Pass(), node)
