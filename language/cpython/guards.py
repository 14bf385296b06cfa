"""Reads the values of a parameter from the text of a guard, where a probe cannot get that far."""

from __future__ import annotations

import ast
import inspect
import warnings
from collections.abc import Iterator, Mapping
from functools import lru_cache
from types import CodeType, FunctionType, MethodType
from typing import Any

from ..base.diagnostics import read_source
from ..declare.declarations import require
from .probes import is_listing

_DEEPEST = 4  # helpers within helpers


class _UnknownError(Exception):
    """An expression reads a local, or a parameter that has no value yet."""


def guarded_values(
    function: Any, name: str, known: Mapping[str, Any], depth: int = 0
) -> list[Any] | None:
    """The values that `require(name in ...)` or `require(name == ...)` admits; None without one.

    Every way through the function passes such a guard, in itself or in a helper that gets the
    parameter. `known` are the values of the other parameters.
    """
    function = inspect.unwrap(function)
    body = _body(function.__code__) if depth < _DEEPEST else []
    return _of_block(function, body, name, dict(known), depth)


def _branches(statement: ast.stmt) -> list[list[ast.stmt]]:
    """The blocks of a statement, if it always runs one of them."""
    match statement:
        case ast.If(_, then, otherwise):
            return [then, otherwise]
        case ast.Match(_, [*_, ast.match_case(ast.MatchAs(None, None), None)] as cases):
            return [one.body for one in cases]
    return []


def _of_block(
    function: FunctionType, block: list[ast.stmt], name: str, known: dict[str, Any], depth: int
) -> list[Any] | None:
    for statement in block:
        call = getattr(statement, "value", None)
        if isinstance(statement, ast.Expr | ast.Assign) and isinstance(call, ast.Call):
            found = _of_call(function, call, name, known, depth)
            if found is not None:
                return found
        ways = [_of_block(function, one, name, dict(known), depth) for one in _branches(statement)]
        if ways and None not in ways:
            return [value for one in ways for value in one or ()]
        for node in ast.walk(statement):
            stored = isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
            if isinstance(node, ast.Return) or (stored and getattr(node, "id", "") == name):
                return None
            known.pop(getattr(node, "id", "") if stored else "", None)
    return None


def _of_call(
    function: FunctionType, call: ast.Call, name: str, known: dict[str, Any], depth: int
) -> list[Any] | None:
    def value(node: ast.expr) -> Any:
        code = _compiled(node)
        names = {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}
        own = function.__code__
        if names & {*own.co_varnames, *own.co_cellvars, *own.co_freevars} - known.keys():
            raise _UnknownError
        return eval(code, {**function.__globals__, **known})

    given = [getattr(one, "id", None) for one in call.args]
    try:
        called = value(call.func)
    except Exception:  # noqa: BLE001 - then it is no guard that can be read
        return None
    if called is require and call.args:
        for many, node in _sources(call.args[0], name):
            try:
                found = value(node)
            except _UnknownError:
                continue
            except Exception:  # noqa: BLE001 - an earlier guard is false here
                return []
            if not many or is_listing(found):
                return list(found) if many else [found]
    elif name in given and isinstance(called, FunctionType | MethodType):
        own = [called.__self__] if isinstance(called, MethodType) else []
        called = getattr(called, "__func__", called)
        names = list(inspect.signature(called).parameters)
        passed = dict(zip(names, own, strict=False))
        mapped = dict(zip(names[len(own) :], given, strict=False))
        passed |= {inner: known[outer] for inner, outer in mapped.items() if outer in known}
        for inner in (inner for inner, outer in mapped.items() if outer == name):
            return guarded_values(called, inner, passed, depth + 1)
    return None


def _sources(test: ast.expr, name: str) -> Iterator[tuple[bool, ast.expr]]:
    """The expressions that a test ties a name to, each with True if it is a collection."""
    match test:
        case ast.Constant(False):
            yield True, ast.copy_location(ast.Tuple([], ast.Load()), test)
        case ast.BoolOp(ast.And(), parts):
            yield from (one for part in parts for one in _sources(part, name))
        case ast.Compare(ast.Name(left), [ast.In() | ast.Eq() as op], [right]) if left == name:
            yield isinstance(op, ast.In), right
        case ast.Compare(left, [ast.Eq()], [ast.Name(right)]) if right == name:
            yield False, left


@lru_cache(maxsize=1024)
def _compiled(node: ast.expr) -> CodeType:
    return compile(ast.Expression(node), "<guard>", "eval")


@lru_cache(maxsize=1024)
def _body(code: CodeType) -> list[ast.stmt]:
    try:
        with warnings.catch_warnings(action="ignore"):  # The import has shown them.
            tree = ast.parse(read_source(code.co_filename))
    except (OSError, SyntaxError, ValueError):
        return []
    for node in (one for one in ast.walk(tree) if isinstance(one, ast.FunctionDef)):
        first = min([node.lineno, *(one.lineno for one in node.decorator_list)])
        if (node.name, first) == (code.co_name, code.co_firstlineno):
            return node.body
    return []
