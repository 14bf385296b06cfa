"""The rewritings of syntax that extensions provide. Without one, its form stays and is refused."""

from __future__ import annotations

import ast
from collections.abc import Callable
from typing import Any

from ..base.hooks import hook


@hook("computed_names", optional=True)
def with_variables_named(
    function: ast.FunctionDef, variables: tuple[str, ...], strings: frozenset[str]
) -> ast.FunctionDef:
    """A method of a spec without computed names. `strings` are those that the program names."""
    return function


@hook("computed_names", optional=True)
def with_methods_named(function: ast.FunctionDef, helpers: tuple[str, ...]) -> ast.FunctionDef:
    """A method in which `getattr(self, f"on_{kind}")` picks among the helpers that begin so."""
    return function


@hook("context_managers", optional=True)
def with_managers_opened(
    node: ast.FunctionDef, function: Any, spec: type, source: Callable[[Any], ast.FunctionDef]
) -> ast.FunctionDef:
    """A method with its managers written out. A `with` that stays is refused when it is met."""
    return node


@hook("nonlocals", optional=True)
def box_nonlocal(function: ast.FunctionDef, name: str) -> None:
    """Turn `name` into `name[0]`, if it is one variable that is first set at the top level."""
