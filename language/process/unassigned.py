"""Keeps a local across a point at which it may have no value yet, as after a failed `try`.

The state has None for it then. A second local tells the two apart, and each read tests that one.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable
from typing import Any

from ..declare.processes import is_assigned
from .nodes import AwaitNode, BasicBlock, BranchNode, FlowNode, FunctionEntry
from .source import ProcessScope, bound_in, code, expression, rebuilt, standing_for


def track_assignments(nodes: Iterable[FlowNode], name: str, names: ProcessScope) -> None:
    """Give a local its flag. One that is bound in another way than by a statement gets none."""
    nodes = list(nodes)
    tracker = _Tracker(name, names)
    parts = [one for node in nodes for one in getattr(node, "statements", ())]
    parts += [node.statement for node in nodes if isinstance(node, BranchNode)]
    others = ast.NamedExpr, ast.pattern, ast.Delete, ast.withitem, ast.ExceptHandler
    for one in (one for part in parts for one in ast.walk(part) if isinstance(one, others)):
        if name in ([one.name] if isinstance(one, ast.ExceptHandler) else bound_in(one)):
            return
    for node in nodes:
        match node:
            case BasicBlock():
                node.statements = tracker.visit(ast.Module(rebuilt(node.statements), [])).body
            case BranchNode():
                node.statement = tracker.visit(rebuilt(node.statement))
            case AwaitNode(until=ast.expr() as until):
                node.until = tracker.visit(rebuilt(until))
        if isinstance(node, FunctionEntry) and name in node.locals:
            node.statements += code(f"{name} = None; {tracker.flag} = None")


class _Tracker(ast.NodeTransformer):
    def __init__(self, name: str, names: ProcessScope) -> None:
        self._name = name
        self.flag = names.local((name, "assigned"), f"{name}_assigned")
        self._test = f"{names.constant('is_assigned', is_assigned)}({self.flag}, {name!r})"

    def _read(self, at: ast.AST) -> ast.expr:
        test = expression(self._test)
        value = standing_for(expression(self._name), at)
        return standing_for(ast.IfExp(standing_for(test, at), value, rebuilt(value)), at)

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.Lambda | ast.FunctionDef):
            hides = any(getattr(one, "arg", "") == self._name for one in ast.walk(node.args))
        else:
            targets = (one.target for one in getattr(node, "generators", ()))
            hides = any(self._name in bound_in(one) for one in targets)
        match node if hides else self.generic_visit(node):
            case ast.Name(self._name, ast.Load()):
                return self._read(node)
            case ast.AugAssign(ast.Name(self._name)):
                return [*code(f"{self._name} = OLD", OLD=self._read(node)), node]
            case ast.Assign() | ast.AnnAssign(value=ast.expr()) if self._name in bound_in(node):
                return [node, *code(f"{self.flag} = True")]
            case ast.For(target, _, body) if self._name in bound_in(target):
                body[:0] = code(f"{self.flag} = True")
        return node
