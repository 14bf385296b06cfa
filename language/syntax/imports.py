"""Imports from Python's library inside a function. Their names are treated as globals."""

from __future__ import annotations

import ast
import builtins
import sys
from functools import lru_cache
from typing import Any
from weakref import WeakKeyDictionary

from .scopes import assigned_names
from .templates import edited

_names: WeakKeyDictionary[Any, dict[str, Any]] = WeakKeyDictionary()


def names_of(function: Any) -> dict[str, Any]:
    """The names that a function, or one around it, imports."""
    while (outer := getattr(function, "enclosing", None)) is not None:
        function = outer.function
    return _names.get(function, {}) if _names else {}


def removed(function: Any, node: ast.FunctionDef) -> ast.FunctionDef:
    """A function without its imports. One that stays is refused when it is met."""
    made, names = _split(node)
    if not names or hasattr(function, "enclosing"):
        return node
    _names[function] = names
    return made


@lru_cache(maxsize=4096)
def _split(node: ast.FunctionDef) -> tuple[ast.FunctionDef, dict[str, Any]]:
    names: dict[str, Any] = {}
    made = edited(node, body=[])
    for one in node.body:
        found = _imported(one)
        taken = {*names, *assigned_names(node)} if found else set()
        for part in ast.walk(node) if found else ():
            if isinstance(part, ast.arg):
                taken.add(part.arg)
            elif isinstance(part, ast.Name) and (
                (part.lineno, part.col_offset) < (one.lineno, one.col_offset)
                or isinstance(part.ctx, ast.Store)
            ):
                taken.add(part.id)
        if found and taken.isdisjoint(found):
            names |= found
        else:
            made.body.append(one)
    return made, names


def _imported(node: ast.stmt) -> dict[str, Any]:
    match node:
        case ast.Import(aliases):
            modules = {one.name for one in aliases}
        case ast.ImportFrom(str(module), _, 0):
            modules = {module}
        case _:
            return {}
    names: dict[str, Any] = {}
    if modules <= sys.stdlib_module_names:
        try:
            exec(ast.unparse(node), {}, names)
        except ImportError:
            return {}
    return names


class UnassignedLocal:
    """Stands for a local of the enclosing function that has no value yet."""


_ERRORS = {
    name: one for name, one in vars(builtins).items() if name.endswith(("Error", "Iteration"))
}


def global_named(function: Any, node: ast.expr) -> Any:
    """The value of a dotted name that is not a local, or None."""
    match node:
        case ast.Name(id=name) if name in names_of(function):
            return names_of(function)[name]
        case ast.Name(id=name) if name in function.__code__.co_freevars:
            return function.__closure__[function.__code__.co_freevars.index(name)].cell_contents
        case ast.Name(id=name) if name not in function.__code__.co_varnames:
            return function.__globals__.get(name, _ERRORS.get(name))
        case ast.Attribute():
            return getattr(global_named(function, node.value), node.attr, None)
    return None
