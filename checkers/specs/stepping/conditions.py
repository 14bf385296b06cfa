"""Turns a condition that a person types into a witness of the spec.

The text comes from a web page. It can name only what the spec declares and a few built-in
functions, so it reaches neither files nor modules.
"""

from __future__ import annotations

import ast
import inspect
import itertools
import linecache
from collections.abc import Callable
from typing import Any

from quorate.language import witness
from quorate.language.instance import Instance
from quorate.support.annotations import annotations_of
from quorate.support.errors import UsageError

NAME = "typed_condition"
LONGEST = 1000  # characters

_FUNCTIONS = ("abs", "all", "any", "isinstance", "len", "max", "min", "set", "sorted", "sum")
_METHODS = ("count", "get", "items", "keys", "values")
_REFUSED = (ast.Lambda, ast.NamedExpr, ast.Await, ast.Yield, ast.YieldFrom, ast.Pow, ast.LShift)
_numbers = itertools.count()


def require_short(text: str) -> None:
    """Raise UsageError for a condition that is too long."""
    if len(text) > LONGEST:
        raise UsageError(f"the condition is longer than {LONGEST} characters")


def condition(text: str, instance: Instance, spec: type) -> Callable[..., Any]:
    """A witness of an expression, in which `self.` may be left out. Raises UsageError."""
    require_short(text)
    try:
        tree = ast.parse(text.strip(), mode="eval")
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        raise UsageError(f"the condition is no expression: {getattr(error, 'msg', '')}") from None
    universe = instance.universe
    classes = {one.__name__: one for one in (*universe.enums.values(), *universe.records.values())}
    members = {*dir(spec), *instance.parameters, *(one.name for one in instance.ir.variables)}
    bases = (one for kind in classes.values() for one in kind.__mro__)
    fields = map(annotations_of, bases)
    meanings = {name: {f"self.{name}"} for name in members}
    for name, kind in universe.enums.items():
        for member in kind.__members__:
            meanings.setdefault(member, set()).add(f"{name}.{member}")
    for sort, nodes in universe.nodes.items():
        for at, one in enumerate(nodes):
            meanings.setdefault(one.name, set()).add(f"sorted(self.{sort})[{at}]")
    attributes = {*meanings, *_METHODS, *itertools.chain(*fields)}
    meanings |= {name: {name} for name in ("self", *classes)}
    methods = {name for name in dir(spec) if inspect.isroutine(getattr(spec, name, None))}
    body = ast.unparse(_ConditionNameResolver(meanings, attributes, methods).visit(tree))
    return witness(_defined(f"def {NAME}(self):\n    return {body}\n", classes))


def _defined(source: str, classes: dict[str, type]) -> Callable[..., Any]:
    file = f"<condition {next(_numbers)}>"
    linecache.cache[file] = len(source), None, source.splitlines(keepends=True), file
    names: dict[str, Any] = {"__name__": "condition", **classes}
    exec(compile(source, file, "exec"), names)
    function: Callable[..., Any] = names[NAME]
    return function


class _ConditionNameResolver(ast.NodeTransformer):
    """Writes names out. It refuses all that the spec does not declare, or that has two meanings."""

    def __init__(
        self, meanings: dict[str, set[str]], attributes: set[str], methods: set[str]
    ) -> None:
        self._meanings = meanings
        self._attributes = attributes
        self._methods = methods
        self._bound: list[str] = []  # by the comprehensions around a node
        self._functions: set[ast.AST] = set()  # nodes that are called, or are a `key=`

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, _REFUSED):
            raise UsageError(f"a condition cannot use {type(node).__name__}")
        if isinstance(node, ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Store):
            raise UsageError("a condition cannot change the state")
        match node:
            case ast.Call(func=function, keywords=keywords):
                self._functions |= {function, *(one.value for one in keywords)}
            case ast.Attribute(value=owner, attr=name):
                if name.startswith("_") or name not in self._attributes:
                    raise UsageError(f"the spec has nothing called {name!r}")
                if isinstance(owner, ast.Name) and owner.id == "self":
                    self._check_called(node, name)
            case ast.Name():
                return ast.parse(self._meaning(node), mode="eval").body
            case ast.GeneratorExp() | ast.ListComp() | ast.SetComp() | ast.DictComp():
                return self._comprehension(node)
        return self.generic_visit(node)

    def _comprehension(self, node: Any) -> Any:
        outer = self._bound
        first = node.generators[0]
        source = self.visit(first.iter)
        first.iter = ast.Constant(None)  # it lies outside the scope
        targets = (one for each in node.generators for one in ast.walk(each.target))
        self._bound = [*outer, *(one.id for one in targets if isinstance(one, ast.Name))]
        self.generic_visit(node)
        self._bound = outer
        first.iter = source
        return node

    def _meaning(self, node: ast.Name) -> str:
        name = node.id
        if name in self._bound:
            return f"each_{name}"  # It must not hide `self` or `sorted`, which other names need.
        is_called = node in self._functions and name not in self._methods
        if name in _FUNCTIONS and (is_called or name not in self._meanings):
            return name
        if name.startswith("__") or name not in self._meanings:
            raise UsageError(f"the spec has nothing called {name!r}")
        first, *others = sorted(self._meanings[name])
        if others:
            raise UsageError(f"{name} has several meanings: write {' or '.join([first, *others])}")
        self._check_called(node, name)
        return first

    def _check_called(self, node: ast.AST, name: str) -> None:
        if name in self._methods and node not in self._functions:
            raise UsageError(f"{name} is a method, which is always true: write {name}()")
