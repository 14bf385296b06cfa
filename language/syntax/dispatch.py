"""Rewrites the call of a method that a dict, a condition or `getattr` picks into branches."""

from __future__ import annotations

import ast
import inspect
import re
from functools import lru_cache
from types import FunctionType
from typing import Any

from ..declare.records import family
from ..values.tuples import is_record_class
from .templates import cloned


def is_pure(node: ast.AST) -> bool:
    """True for an expression that can be evaluated several times."""
    calls = (one for one in ast.walk(node) if isinstance(one, ast.Call | ast.NamedExpr))
    return all(
        re.fullmatch(r"type\(\w+\)|.*\.(__name__|name)\.(lower|upper)\(\)", ast.unparse(one))
        for one in calls
    )


def rewrite(function: ast.FunctionDef) -> None:
    """Replace each such call in a method. Other uses of methods as values stay, to be refused."""
    for node in list(ast.walk(function)):
        for block in (getattr(node, "body", None), getattr(node, "orelse", None)):
            if isinstance(block, list):
                for at in range(len(block)):
                    _forward(function, block, at)
                    block[at] = _branched(block[at])


def _picks(node: ast.expr) -> bool:
    """True if an expression picks among named functions. Its keys must have no effects."""
    match node:
        case ast.Attribute(ast.Name("self")):
            return True
        case ast.IfExp(_, then, orelse):
            return all(isinstance(o, ast.Attribute | ast.Name) or _picks(o) for o in (then, orelse))
        case ast.Subscript(ast.Dict(keys, [_, *_] as values)) if None not in keys:
            methods = all(isinstance(one, ast.Attribute) and _picks(one) for one in values)
            return methods and is_pure(node)
    return False


def _call(node: ast.stmt) -> ast.Call | None:
    value = node.value if isinstance(node, ast.Expr | ast.Return | ast.Assign) else None
    return value if isinstance(value, ast.Call) else None


def _forward(function: ast.FunctionDef, block: list[ast.stmt], at: int) -> None:
    """Move `handler = ...` or `handlers = {...}` into the next statement, its only use."""
    match block[at : at + 2]:
        case [ast.Assign([ast.Name(name)], value), user] if call := _call(user):
            match call.func:
                case ast.Subscript(ast.Name(used), key):
                    value = ast.copy_location(ast.Subscript(value, key, ast.Load()), call.func)
                case _:
                    used = getattr(call.func, "id", "")
            uses = (getattr(one, "id", "") == name for one in ast.walk(function))
            if used == name and _picks(value) and sum(uses) == 2:
                call.func = value
                block[at] = ast.copy_location(ast.Pass(), block[at])


def _branched(node: ast.stmt) -> ast.stmt:
    def calling(method: ast.expr) -> ast.stmt:
        made = cloned(node)
        vars(_call(made))["func"] = method
        return _branched(made)

    call = _call(node)
    match call.func if call and _picks(call.func) else None:
        case ast.IfExp(test, then, orelse):
            return ast.copy_location(ast.If(test, [calling(then)], [calling(orelse)]), node)
        case ast.Subscript(ast.Dict(keys, methods), key):
            numbers = ast.Dict(keys, [ast.Constant(at) for at in range(len(keys))])
            made = calling(methods[0])
            for at, method in list(enumerate(methods))[len(methods) > 1 :]:
                found = cloned(ast.Subscript(numbers, key, ast.Load()))
                test = ast.Compare(found, [ast.Eq()], [ast.Constant(at)])
                made = ast.copy_location(ast.If(test, [calling(method)], [made]), node)
            return ast.fix_missing_locations(made)
    return node


@lru_cache(maxsize=256)
def without_super(method: ast.FunctionDef, function: Any) -> ast.FunctionDef:
    """A record's method with `Base.f(self)` for `super().f()`, if no class has two bases."""
    cls = function.__closure__[function.__code__.co_freevars.index("__class__")].cell_contents
    base = cls.__bases__[0]
    if not is_record_class(cls) or any(len(one.__bases__) > 1 for one in family(cls)):
        return method
    if function.__globals__.get(base.__name__) is not base:
        return method
    made = cloned(method)
    for node in ast.walk(made):
        match node:
            case ast.Call(ast.Attribute(ast.Call(ast.Name("super"), []), name) as called):
                if isinstance(inspect.getattr_static(base, name, None), FunctionType):
                    called.value = ast.Name(base.__name__, ast.Load())
                    node.args.insert(0, ast.Name(function.__code__.co_varnames[0], ast.Load()))
    return ast.fix_missing_locations(made)
