"""Readings of Python's syntax that need no types."""

from __future__ import annotations

import ast
import heapq
from typing import Any

from .facts import SyntaxFact
from .templates import edited

TEXT = SyntaxFact[str]()
"""The source of an `assert` or `raise` before it was rewritten."""


def text_of(node: ast.Assert | ast.Raise) -> str:
    """The source of a claim on one line, as the IR labels it."""
    return TEXT.get(node) or " ".join(ast.unparse(node).replace('"', "'").split())


def keep_text(node: ast.AST) -> None:
    """Have a claim keep its label while it is rewritten. Any other node stays as it is."""
    if isinstance(node, ast.Assert | ast.Raise):
        TEXT.set(node, text_of(node))


def appends_to_source(loop: ast.For) -> set[int]:
    """The lines in which a loop makes the local list longer that it runs over."""
    name = getattr(loop.iter, "id", None)
    methods = (one for one in (ast.walk(loop) if name else ()) if isinstance(one, ast.Attribute))
    growing = (one for one in methods if one.attr in ("append", "extend"))
    return {one.lineno for one in growing if getattr(one.value, "id", "") == name}


def reread(node: ast.AST) -> ast.Assign | None:
    """The assignment to add after a statement, if that stores a name in a place."""
    place: ast.Attribute | ast.Subscript
    match node:
        case (
            ast.Assign([ast.Attribute() | ast.Subscript() as place], ast.Name(name))
            | ast.Assign([ast.Name(name), ast.Attribute() | ast.Subscript() as place])
            | ast.Assign([ast.Attribute() | ast.Subscript() as place, ast.Name(name)])
        ):
            place = edited(place)
            place.ctx = ast.Load()
        case ast.Expr(
            ast.Call(
                ast.Attribute(whole, "append" | "appendleft" as method),
                [ast.Name(name) | ast.NamedExpr(ast.Name(name))],
            )
        ):
            place = ast.Subscript(whole, ast.Constant(-(method == "append")), ast.Load())
        case _:
            return None
    if not _is_steady(place, getattr(place, "attr", "")):
        return None
    made = ast.Assign([ast.Name(name, ast.Store())], place)
    return ast.fix_missing_locations(ast.copy_location(made, node))


def _is_steady(place: ast.expr, field: str) -> bool:
    """True for a path whose keys stay the same when an item, or that field, is stored."""
    match place:
        case ast.Attribute(inner):
            return _is_steady(inner, field)
        case ast.Subscript(inner, key):
            simple = ast.Name | ast.Constant | ast.Attribute | ast.Tuple | ast.Load
            parts = ast.walk(key)
            fixed = all(isinstance(n, simple) and getattr(n, "attr", None) != field for n in parts)
            return fixed and _is_steady(inner, field)
    return isinstance(place, ast.Name)


SET_FUNCTIONS: tuple[Any, ...] = (
    set.union,
    set.intersection,
    frozenset.union,
    frozenset.intersection,
)

HEAP_FUNCTIONS: tuple[Any, ...] = heapq.heapify, heapq.heappop, heapq.heappush
