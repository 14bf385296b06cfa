"""The assignment that makes a local the state's own object again, after a store has copied it.

`self.jobs.append(job)` is followed by `job = self.jobs[-1]`, which does nothing in plain Python.
The front end and the reference interpreter both add it where a step goes on to change `job`.
"""

from __future__ import annotations

import ast
import copy


def reread(node: ast.AST) -> ast.Assign | None:
    """The assignment to add after a statement, if that stores a name in a place."""
    place: ast.Attribute | ast.Subscript
    match node:
        case (
            ast.Assign([ast.Attribute() | ast.Subscript() as place], ast.Name(name))
            | ast.Assign([ast.Name(name), ast.Attribute() | ast.Subscript() as place])
            | ast.Assign([ast.Attribute() | ast.Subscript() as place, ast.Name(name)])
        ):
            place = copy.copy(place)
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
            return _is_steady(inner, field) and all(
                isinstance(one, simple) and getattr(one, "attr", None) != field
                for one in ast.walk(key)
            )
    return isinstance(place, ast.Name)
