"""Finds the values of `str`: the strings that a spec's program names."""

from __future__ import annotations

import ast
import dataclasses
import inspect
import linecache
import logging
import sys
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from functools import lru_cache
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any, Literal, get_args, get_origin

from ..base.caches import depends_on_globals
from ..base.kinds import Kind
from ..base.loggers import LEVELS, LOGGERS
from ..base.origin import is_built_in
from ..base.sources import NOTEBOOK, file_of_globals, module_syntax, own_names
from ..collections.frozen import UniformMap
from ..values.tuples import field_names, has_fields
from .declarations import InitialValue
from .members import own_code
from .records import field_default

_RULES = "derives", "permits", "recovers", "scenario"
_PROSE = frozenset({
    "print", "flaw", "between", "at_most", "named", "always_possible", "TypeVar", "NewType",
    "eventually", "always_eventually", "eventually_always", "leads_to", "weak_fairness",
    "strong_fairness", "temporal",
})  # fmt: skip
"""Functions whose string arguments are not values."""

_BUILDING = "str", "repr", "chr", "asdict", "_asdict"


@depends_on_globals
@lru_cache(maxsize=256)
def named_strings(spec: type) -> frozenset[str]:
    """The literals and constants of the modules of a spec, and of their neighbours that they use.

    Docstrings, messages, quoted annotations and rules for running code do not count.
    """
    found: set[str] = set()
    for module in _modules(spec):
        tree = _without_logging(module_syntax(module), module)
        names = any(isinstance(n, ast.Attribute) and n.attr == "name" for n in ast.walk(tree))
        found.update(_written(tree), _held(_globals(module), module.__name__, names))
    for owner in spec.__mro__:
        for method in filter(inspect.isfunction, vars(owner).values()):
            path = method.__code__.co_filename
            if path.startswith("<") and own_code(method.__code__) and not linecache.getlines(path):
                found.update(set(_constants(method.__code__)) - {method.__doc__})
    return frozenset(found)


def _constants(value: object) -> Iterator[str]:
    """The strings in compiled code, which stand in for the literals of code without source."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, CodeType):
        yield from _constants(value.co_consts)
    elif isinstance(value, tuple | frozenset):
        for item in value:
            yield from _constants(item)


def _without_logging(tree: ast.AST, module: ModuleType) -> ast.AST:
    """Drop the first argument of each call of a logger: it is a message, not a value."""
    loggers = {n for n, one in vars(module).items() if one is logging or type(one) in LOGGERS}
    for node in ast.walk(tree) if loggers else ():
        match node:
            case ast.Call(ast.Attribute(ast.Name(name), level), [ast.Constant(), *rest]):
                node.args = rest if name in loggers and level in LEVELS else node.args
    return tree


def syntax_of(spec: type) -> Iterator[ast.AST]:
    """Every node of the modules of a spec."""
    return (node for module in _modules(spec) for node in ast.walk(module_syntax(module)))


def class_named(spec: type, name: str) -> type | None:
    """A class at the top of the modules of a spec, or in its own body."""
    values = (one for scope in (*_modules(spec), *spec.__mro__) for one in vars(scope).values())
    return next((one for one in values if isinstance(one, type) and one.__name__ == name), None)


def formats(spec: type) -> bool:
    """True if the program may build a string without naming one."""
    return any(
        isinstance(node, ast.JoinedStr)
        or (isinstance(node, ast.Call) and _last_name(node.func) in _BUILDING)
        for node in syntax_of(spec)
    )


def _modules(spec: type) -> list[ModuleType]:
    owners = (sys.modules.get(owner.__module__) for owner in spec.__mro__)
    found = [m for m in dict.fromkeys(owners) if m is not None and _folder(m) is not None]
    for module in found:  # It grows on the way.
        for value in _globals(module):
            if isinstance(value, ModuleType | FunctionType | type):
                used = inspect.getmodule(value)
                if used is not None and used not in found and _folder(used) == _folder(module):
                    found.append(used)
    return found


def _folder(module: ModuleType) -> Path | None:
    """The folder of a module, unless it is part of Python or of the language."""
    if file_of_globals(vars(module)) == NOTEBOOK:
        return Path.cwd()
    file = getattr(module, "__file__", None)
    return None if file is None or is_built_in(file) else Path(file).parent


def _globals(module: ModuleType) -> list[Any]:
    """The values in a module. A notebook also has its history, so only those in use count."""
    if file_of_globals(vars(module)) != NOTEBOOK:
        return _public(module)
    nodes = ast.walk(module_syntax(module))
    used = {node.id if isinstance(node, ast.Name) else getattr(node, "name", "") for node in nodes}
    return [value for name, value in own_names(module).items() if name in used and name[:2] != "__"]


def _public(owner: object) -> list[Any]:
    return [value for name, value in vars(owner).items() if not name.startswith("__")]


def _names_actor(decorator: ast.expr) -> bool:
    """True for `@action(by="...")`, whose string is no value of the spec."""
    match decorator:
        case ast.Call(function, [], [ast.keyword("by")]):
            return _last_name(function) in {"action", *(kind.value for kind in Kind)}
    return False


def _last_name(node: ast.expr) -> str:
    return node.id if isinstance(node, ast.Name) else getattr(node, "attr", "")


def _written(node: ast.AST, annotation: bool = False) -> Iterator[str]:
    children: Iterable[ast.AST] = ast.iter_child_nodes(node)
    match node:
        case ast.Constant(value=str(text)) if not annotation:
            yield text
        case ast.Expr(value=ast.Constant()) | ast.Raise() | ast.JoinedStr():
            return
        case ast.If(ast.Compare(ast.Name("__name__"))) | ast.Assign([ast.Name("__all__")]):
            return
        case ast.FunctionDef(decorator_list=[*_, ast.Call(func=rule) | rule]) if (
            _last_name(rule) in _RULES
        ):
            return
        case ast.FunctionDef(decorator_list=decorators):
            actors = [one for one in decorators if _names_actor(one)]
            children = (child for child in children if child not in actors)
        case ast.Assert(test=test):
            children = [test]
        case ast.Call(func=function) if _last_name(function) in _PROSE:
            return
        case ast.Call(func=function) if _last_name(function) in ("within", "require"):
            children = node.args[:1]
        case ast.Subscript(value=base) if _last_name(base) == "Literal":
            annotation = False
    hints = getattr(node, "annotation", None), getattr(node, "returns", None)
    for child in children:
        yield from _written(child, annotation or child in hints)


def _held(values: list[Any], module: str, names: bool) -> Iterator[str]:
    """The strings inside some constants; with `names`, also the names of enumerations' members."""
    seen: dict[int, Any] = {}
    while values:
        value = values.pop()
        if id(value) in seen:
            continue
        seen[id(value)] = value
        match value:
            case Enum():
                values += [value.value, value.name] if names else [value.value]
            case str():
                yield value
            case type() if issubclass(value, Enum):
                values += list(value)
            case type() if value.__module__ == module and not issubclass(value, tuple):
                values += _public(value)
            case Mapping():
                values += [*value.keys(), *value.values()]
            case list() | tuple() | set() | frozenset() | deque():
                values += value
            case UniformMap() | InitialValue():
                values.append(value.value)
            case dataclasses.Field():
                values.append(field_default(value))
            case _ if get_origin(value) is Literal:
                values += get_args(value)
            case _ if has_fields(value) and type(value).__module__ == module:
                values += [getattr(value, name) for name in field_names(value)]
