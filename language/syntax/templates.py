"""Builds Python syntax for the parts of the front end that rewrite statements."""

from __future__ import annotations

import ast
import builtins
from functools import lru_cache
from typing import Any, TypeVar, cast

from ..base.sources import root_of as root_of
from .facts import SyntaxFact, inherit
from .nodes import WANT

N = TypeVar("N", bound=ast.AST)
T = TypeVar("T")

BUILTIN = SyntaxFact[object]()
"""The built-in function that a name in a template means."""


def substitute_for(made: N, node: ast.expr) -> N:
    """New syntax with the demand on the expression that it replaces."""
    return noted(made, WANT, want) if made is not node and (want := WANT.get(node)) else made


def edited(node: N, **fields: Any) -> N:
    """A copy of a node with other fields."""
    made = type(node).__new__(type(node))
    vars(made).update(vars(node), **fields)
    inherit(made, node)
    return made


def cloned(syntax: T) -> T:
    """A deep copy of a node or a list of nodes. Notes that name a node then name its copy."""
    copies: dict[ast.AST, ast.AST] = {}

    def clone(part: Any) -> Any:
        if type(part) in (list, tuple):
            return type(part)(map(clone, part))
        if isinstance(part, tuple) and hasattr(part, "_fields"):
            return type(part)(*map(clone, part))
        if not isinstance(part, ast.AST):
            return part
        if part not in copies:
            made = copies[part] = type(part).__new__(type(part))
            vars(made).update({name: clone(one) for name, one in vars(part).items()})
            inherit(made, part, clone)
        return copies[part]

    return cast(T, clone(syntax))


def noted(node: N, note: SyntaxFact[T], value: T) -> N:
    """A copy of a node with one more note."""
    made = edited(node)
    note.set(made, value)
    return made


def located(made: N, at: ast.AST) -> N:
    """Give new syntax the position of the source that it stands for."""
    return ast.fix_missing_locations(ast.copy_location(made, at))


def store_to(name: ast.Name, value: ast.expr, at: ast.AST | None = None) -> ast.stmt:
    """`name = value`, by default at the position of the value."""
    return located(ast.Assign([edited(name, ctx=ast.Store())], value), at or value)


def parsed_at(text: str, at: ast.AST) -> ast.expr:
    """An expression in the author's own names, at a place in the source."""
    made = ast.parse(text, mode="eval").body
    for part in ast.walk(made):
        ast.copy_location(part, at)
    return made


@lru_cache(maxsize=4096)
def written(template: str, at: ast.AST, **holes: ast.expr) -> Any:
    """The statement or expression of a template, at a place in the source, with names replaced.

    Names that start with `_` get the place as a suffix, so they are none of the author's.
    Built-in functions keep their meaning, even if the author has taken their names.
    """
    suffix = f"_{getattr(at, 'lineno', 0)}_{getattr(at, 'col_offset', 0)}"

    class Filler(ast.NodeTransformer):
        def visit_Name(self, node: ast.Name) -> ast.expr:
            if node.id.startswith("_"):
                node.id = node.id[1:] + suffix
            found: Any = holes.get(node.id, node)
            if type(getattr(found, "ctx", node.ctx)) is not type(node.ctx):
                found = edited(found, ctx=node.ctx)
            return found  # type: ignore[no-any-return]

    (tree,) = ast.parse(template).body
    for part in ast.walk(tree):
        ast.copy_location(part, at)
        if isinstance(part, ast.Call) and hasattr(builtins, name := getattr(part.func, "id", "")):
            BUILTIN.set(part.func, getattr(builtins, name))
    return Filler().visit(tree.value if isinstance(tree, ast.Expr) else tree)


def with_root(node: ast.expr, root: ast.expr) -> ast.expr:
    """A chain of subscripts and attributes with another start."""
    if isinstance(node, ast.Subscript | ast.Attribute):
        return edited(node, value=with_root(node.value, root))
    return root
