"""Refuses a `for` with a point whose elements cannot be listed before its first round.

This is about locals. Inference does the same for the state, and finds iterators behind calls.
"""

from __future__ import annotations

import ast
import inspect
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from .source import ParsedFunction, Untranslatable, name_of

Path = tuple[str, int]
"""A local, and the number of look-ups that lead from it to an object."""
Callee = Callable[[ast.expr], tuple[Any, int]]
"""The object that some syntax calls, and the number of arguments that are bound to it."""

_LAZY = {"map", "filter", "iter", "count", "cycle", "repeat", "takewhile", "dropwhile", "groupby"}
_WRAPPERS = {"enumerate", "zip", "reversed", "chain", "islice", "pairwise", "zip_longest"}
_READING = {"get", "index", "count", "copy", "items", "keys", "values"}
_CHANGING_MODULES = "heapq", "bisect", "random", "operator"


def sources(node: ast.expr) -> Iterator[ast.expr]:
    """The expressions whose objects a loop reads while it runs."""
    match node:
        case ast.Call(ast.Attribute(inner, "items" | "keys" | "values"), []):
            yield inner
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name), given) if name in _WRAPPERS:
            yield from (found for one in given for found in sources(one))
        case ast.IfExp(_, first, second):
            yield from (*sources(first), *sources(second))
        case ast.BoolOp(_, given):
            yield from (found for one in given for found in sources(one))
        case _:
            yield node


def require_snapshot(node: ast.For, around: Iterable[ast.stmt], own: str, callee: Callee) -> None:
    """Check a loop of the function with the body `around`, in which `own` is the spec."""
    advice = f"loop over `list({ast.unparse(node.iter)})`, or write a `while`"
    for source in sources(node.iter):
        called = getattr(source, "func", None)
        is_lazy = getattr(called, "attr", name_of(called)) in _LAZY
        if is_lazy or isinstance(source, ast.GeneratorExp):
            raise Untranslatable(source, "an iterator cannot be kept across a point", advice)
        if (path := _path(source))[0] not in ("", own):
            for one in _changes(node.body, _aliases({path}, around), callee, ()):
                raise Untranslatable(one, "the loop may change what it runs over", advice)


def _path(node: ast.AST) -> Path:
    match node:
        case ast.Subscript(_, ast.Slice()):
            pass
        case (
            ast.Subscript(inner)
            | ast.Attribute(inner)
            | ast.Call(ast.Attribute(inner, "get" | "setdefault"))
        ):
            name, depth = _path(inner)
            return name, depth + 1
    return name_of(node), 0


def _below(node: ast.AST, paths: set[Path]) -> list[int]:
    """The numbers of look-ups that lead from an expression to the objects at some paths."""
    name, depth = _path(node)
    return [far - depth for root, far in paths if root == name and far >= depth]


def _aliases(paths: set[Path], body: Iterable[ast.stmt]) -> set[Path]:
    """Some paths, and the others that assignments make lead to the same objects."""
    pairs = [
        (target, one.value)
        for one in (part for statement in body for part in ast.walk(statement))
        if isinstance(one, ast.Assign | ast.AnnAssign | ast.NamedExpr) and one.value
        for target in (one.targets if isinstance(one, ast.Assign) else [one.target])
    ]
    for _ in pairs:
        paths = paths | {
            (name, depth + more)
            for pair in pairs
            for known, other in (pair, pair[::-1])
            for name, depth in [_path(other)]
            for more in _below(known, paths)
            if name
        }
    return paths


def _changes(
    body: list[ast.stmt], paths: set[Path], callee: Callee, active: tuple[Any, ...]
) -> Iterator[ast.AST]:
    """The syntax that may change the objects at some paths, in place."""
    for one in (part for statement in body for part in ast.walk(statement)):
        match one:
            case ast.AugAssign(changed) | ast.Subscript(changed, _, ast.Store() | ast.Del()):
                yield from [one] * (0 in _below(changed, paths))
            case ast.Call(ast.Attribute(changed, method)) if 0 in _below(changed, paths):
                yield from [one] * (method not in _READING)
            case ast.Call():
                yield from [one] * _passes_on(one, paths, callee, active)


def _passes_on(call: ast.Call, paths: set[Path], callee: Callee, active: tuple[Any, ...]) -> bool:
    """True if a call hands one of the objects to a function that may change it."""
    called, bound = callee(call.func)
    if str(getattr(called, "__module__", "")).strip("_") in _CHANGING_MODULES:
        return any(0 in _below(one, paths) for one in call.args[:1])
    if not inspect.isfunction(called) or called in active:
        return False
    given = [*zip(called.__code__.co_varnames[bound:], call.args, strict=False)]
    given += [(one.arg or "", one.value) for one in call.keywords]
    if not (inner := {(name, more) for name, value in given for more in _below(value, paths)}):
        return False
    function = ParsedFunction.read(called, None, call)
    body, first = function.node.body, called.__code__.co_varnames[0]

    def from_there(node: ast.expr) -> tuple[Any, int]:
        match node:
            case ast.Name(name):
                return function.outer(name), 0
            case ast.Attribute(ast.Name(name), member) if name != first:
                return getattr(function.outer(name), member, None), 0
        return callee(node)

    return any(_changes(body, _aliases(inner, body), from_there, (*active, called)))
