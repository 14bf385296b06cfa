"""Reads the values of a parameter from the text of a guard, where a probe cannot get that far."""

from __future__ import annotations

import ast
import bisect
import dis
import heapq
import warnings
from collections import Counter, OrderedDict, deque
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from types import (
    CodeType,
    FunctionType,
    GeneratorType,
    MappingProxyType,
    MethodType,
    SimpleNamespace,
)
from typing import Any, NamedTuple

from quorate.support.annotations import signature_of

from ..base.diagnostics import read_source
from ..base.failures import ActionDisabled
from ..base.sources import nested
from ..declare.declarations import require
from ..declare.late_guards import conjuncts, late_guard
from .probes import is_listing

_DEEPEST = 4  # helpers within helpers
_STORES = {
    code
    for name, code in dis.opmap.items()
    if name.startswith(("STORE_", "DELETE_")) and name.endswith(("_ATTR", "_SUBSCR", "_SLICE"))
}
_READERS = {*dir(tuple), *dir(frozenset), *dir(MappingProxyType)}
_READERS |= {"total", "most_common", "maxlen", "__name__"}
_MUTATORS = {
    *(name for one in (list, set, deque, OrderedDict, Counter, heapq, bisect) for name in dir(one)),
    *("setattr", "delattr", "next", "lose_volatile"),
} - _READERS


class _ParameterGuardFinder(NamedTuple):
    """The search for the guard of a parameter, in a function `depth` helpers below the step."""

    function: FunctionType
    name: str
    changes: frozenset[str]
    depth: int


class _UnboundNameError(Exception):
    """An expression reads a local, or a parameter that has no value yet."""


class GuardError(Exception):
    """The values of a guard cannot be evaluated: an earlier guard is false, or the step fails."""


def mutating_names(functions: Iterable[FunctionType]) -> frozenset[str]:
    """The names of the methods and functions that may change an object, Python's and these."""
    codes = [(one.__name__, list(nested(one.__code__))) for one in functions]
    storing = (name for name, own in codes for code in own if _STORES & {*code.co_code[::2]})
    found = _MUTATORS.union(storing)
    while more := {
        name
        for name, own in codes
        if name not in found and any(not found.isdisjoint(code.co_names) for code in own)
    }:
        found |= more
    return frozenset(found)


def may_change(node: ast.AST, names: frozenset[str]) -> bool:
    """True if some code stores into an object, or uses one of the `mutating_names`."""
    return any(
        isinstance(one, ast.AugAssign | ast.With)
        or (isinstance(one, ast.Attribute | ast.Subscript) and not isinstance(one.ctx, ast.Load))
        or getattr(one, "attr", None) in names
        or (isinstance(one, ast.Call) and getattr(one.func, "id", None) in names)
        for one in ast.walk(node)
    )


def is_switched_off(step: Any, parameters: Mapping[str, object]) -> bool:
    """True if the spec's parameters alone make a guard false, outside all branches of a step."""
    code = step.__code__
    own = {*code.co_varnames, *code.co_cellvars, *code.co_freevars}
    scope = {name: value for name, value in step.__globals__.items() if name not in own}
    scope[code.co_varnames[0]] = SimpleNamespace(**parameters)
    for statement in body_of(code):
        match statement:
            case ast.Expr(ast.Call(ast.Name(name), [test, *_])) if scope.get(name) is require:
                if any(_is_false(part, scope) for part in conjuncts(test)):
                    return True
        if any(isinstance(part, ast.Return) for part in ast.walk(statement)):
            break
    return False


def _is_false(test: ast.expr, scope: dict[str, Any]) -> bool:
    if any(isinstance(part, ast.Call) for part in ast.walk(test)):
        return False
    try:
        return not eval(_compiled(test), {**scope, "__builtins__": {}})
    except Exception:  # noqa: BLE001 - it reads more than parameters
        return False


def late_values(
    step: Any, name: str, known: Mapping[str, Any], *, is_int: bool
) -> list[Any] | None:
    """The values that a late guard admits; None without one, or if they cannot be evaluated.

    `known` are the spec, which comes first, and the values of other parameters.
    """
    spec: type = type(next(iter(known.values())))
    code = _late_code(spec, step, name, is_int)
    if code is None:
        return None
    scope = {**step.__globals__, "_entries": _entries}
    for local in step.__code__.co_varnames:
        scope.pop(local, None)
    scope |= known
    try:
        exec(code, scope)
        values = scope["_values"]
        return list(values) if is_listing(values) or isinstance(values, GeneratorType) else None
    except ActionDisabled:
        return []
    except Exception:  # noqa: BLE001 - the step itself shows whether it gets this far
        return None


@lru_cache(maxsize=1024)
def _late_code(spec: type, step: Any, name: str, is_int: bool) -> CodeType | None:
    """Code that runs the leading statements of a step, and then sets `_values`."""
    guard = late_guard(spec, step, name, lambda called: body_of(called.__code__), is_int=is_int)
    if guard is None:
        return None
    lines = [ast.unparse(statement) for statement in body_of(step.__code__)[: guard.leading]]
    lines.append("_values = " + guard.collection(lambda _, text: f"_entries({text})"))
    return compile("\n".join(lines), "<guard>", "exec")


def _entries(collection: Any) -> Any:
    return collection.values() if hasattr(collection, "values") else collection


def guarded_values(
    function: Any, name: str, known: Mapping[str, Any], changes: frozenset[str], depth: int = 0
) -> list[Any] | None:
    """The values that `require(name in ...)` or `require(name == ...)` admits; None without one.

    Every way through the function passes such a guard, in itself or in a helper that gets the
    parameter, and none of the `changes` before. `known` are the values of the other parameters.
    Raises GuardError.
    """
    body = body_of(function.__code__) if depth < _DEEPEST else []
    return _of_block(_ParameterGuardFinder(function, name, changes, depth), body, dict(known))


def _branches(statement: ast.stmt) -> list[list[ast.stmt]]:
    """The blocks of a statement, if it always runs one of them."""
    match statement:
        case ast.If(_, then, otherwise):
            return [then, otherwise]
        case ast.Match(_, [*_, ast.match_case(ast.MatchAs(None, None), None)] as cases):
            return [one.body for one in cases]
    return []


def _of_block(
    at: _ParameterGuardFinder, block: list[ast.stmt], known: dict[str, Any]
) -> list[Any] | None:
    _, name, changes, _ = at
    for statement in block:
        match statement:
            case ast.Expr(ast.Call() as call) | ast.Assign(value=ast.Call() as call):
                if (found := _of_call(at, call, known)) is not None:
                    return found
        branches = [_of_block(at, one, dict(known)) for one in _branches(statement)]
        test: Any = getattr(statement, "test", None) or getattr(statement, "subject", statement)
        if branches and None not in branches and not may_change(test, changes):
            return [value for one in branches for value in one or ()]
        if may_change(statement, changes):
            return None
        for node in ast.walk(statement):
            stored = isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
            if isinstance(node, ast.Return) or (stored and getattr(node, "id", "") == name):
                return None
            known.pop(getattr(node, "id", "") if stored else "", None)
    return None


def _of_call(at: _ParameterGuardFinder, call: ast.Call, known: dict[str, Any]) -> list[Any] | None:
    function, name, changes, depth = at

    def value(node: ast.expr) -> Any:
        code = _compiled(node)
        names = {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}
        own = function.__code__
        if names & {*own.co_varnames, *own.co_cellvars, *own.co_freevars} - known.keys():
            raise _UnboundNameError
        return eval(code, {**function.__globals__, **known})

    given = [getattr(one, "id", None) for one in call.args]
    try:
        called = value(call.func)
    except Exception:  # noqa: BLE001 - then it is no guard that can be read
        return None
    if any(may_change(one, changes) for one in call.args):
        return None
    if called is require and call.args:
        for many, node in _sources(call.args[0], name):
            try:
                found = value(node)
            except _UnboundNameError:
                continue
            except Exception as error:
                raise GuardError from error
            if not many or is_listing(found):
                return list(found) if many else [found]
    elif name in given and isinstance(called, FunctionType | MethodType):
        own = [called.__self__] if isinstance(called, MethodType) else []
        called = getattr(called, "__func__", called)
        names = list(signature_of(called).parameters)
        passed = dict(zip(names, own, strict=False))
        mapped = dict(zip(names[len(own) :], given, strict=False))
        passed |= {inner: known[outer] for inner, outer in mapped.items() if outer in known}
        for inner in (inner for inner, outer in mapped.items() if outer == name):
            return guarded_values(called, inner, passed, changes, depth + 1)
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
def body_of(code: CodeType) -> list[ast.stmt]:
    """The statements of a function; none if its source is not known."""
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
