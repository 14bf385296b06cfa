"""Turns a condition that a person types into a witness of the spec.

The text comes from a web page. It can name only what the spec declares and a few built-in
functions, so it reaches neither files nor modules.
"""

from __future__ import annotations

import ast
import itertools
import linecache
from collections.abc import Callable
from typing import Any

from ...language import witness
from ...language.base.failures import UsageError
from ...language.instance import Instance

NAME = "typed_condition"
LONGEST = 1000  # characters

_FUNCTIONS = ("abs", "all", "any", "isinstance", "len", "max", "min", "set", "sorted", "sum")
_METHODS = ("count", "get", "items", "keys", "values")
_REFUSED = (ast.Lambda, ast.NamedExpr, ast.Await, ast.Yield, ast.YieldFrom, ast.Pow, ast.LShift)
_numbers = itertools.count()


def condition(text: str, instance: Instance, spec: type) -> Callable[..., Any]:
    """A witness of an expression, in which `self.` may be left out. Raises UsageError."""
    if len(text) > LONGEST:
        raise UsageError(f"the condition is longer than {LONGEST} characters")
    try:
        tree = ast.parse(text.strip(), mode="eval")
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        raise UsageError(f"the condition is no expression: {getattr(error, 'msg', '')}") from None
    universe = instance.universe
    classes = {one.__name__: one for one in (*universe.enums.values(), *universe.records.values())}
    members = {*dir(spec), *instance.parameters, *(one.name for one in instance.ir.variables)}
    fields = (
        vars(one).get("__annotations__", ()) for kind in classes.values() for one in kind.__mro__
    )
    meanings = {name: f"self.{name}" for name in members}
    for name, kind in universe.enums.items():
        meanings |= {member: f"{name}.{member}" for member in kind.__members__}
    for sort, nodes in universe.nodes.items():
        meanings |= {one.name: f"sorted(self.{sort})[{at}]" for at, one in enumerate(nodes)}
    attributes = {*meanings, *_METHODS, *itertools.chain(*fields)}
    meanings |= {name: name for name in ("self", *_FUNCTIONS, *classes)}
    for one in ast.walk(tree):
        if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store):
            # Renamed, or a use outside its comprehension would reach a built-in such as `open`.
            meanings[one.id] = f"each_{one.id}"
    body = ast.unparse(_Resolver(meanings, attributes).visit(tree))
    return witness(_defined(f"def {NAME}(self):\n    return {body}\n", classes))


def _defined(source: str, classes: dict[str, type]) -> Callable[..., Any]:
    file = f"<condition {next(_numbers)}>"
    linecache.cache[file] = len(source), None, source.splitlines(keepends=True), file
    names: dict[str, Any] = {"__name__": "condition", **classes}
    exec(compile(source, file, "exec"), names)
    function: Callable[..., Any] = names[NAME]
    return function


class _Resolver(ast.NodeTransformer):
    """Writes names out, and refuses all that the spec does not declare."""

    def __init__(self, meanings: dict[str, str], attributes: set[str]) -> None:
        self._meanings, self._attributes = meanings, attributes

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, _REFUSED):
            raise UsageError(f"a condition cannot use {type(node).__name__}")
        if isinstance(node, ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Store):
            raise UsageError("a condition cannot change the state")
        if isinstance(node, ast.Attribute):
            if node.attr.startswith("_") or node.attr not in self._attributes:
                raise UsageError(f"the spec has nothing called {node.attr!r}")
        elif isinstance(node, ast.Name):
            if node.id.startswith("__") or node.id not in self._meanings:
                raise UsageError(f"the spec has nothing called {node.id!r}")
            return ast.parse(self._meanings[node.id], mode="eval").body
        return self.generic_visit(node)
