"""Refuses a part whose bounds stand outside its class, where they would get no prefix.

Such a bound would name nothing, or silently a parameter of the spec that has the part.
"""

from __future__ import annotations

import ast
import inspect
import re
import typing
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from quorate.support.annotations import is_alias
from quorate.support.errors import UsageError

from .declarations import IntBounds, SizeBound


def require_own_bounds(mixin: ast.ClassDef, scope: dict[str, Any], members: frozenset[str]) -> None:
    """Raise UsageError if an alias, record or function in use has a member as a bound."""
    seen = {id(scope.get(mixin.name)): scope.get(mixin.name)}
    for name, value in _named(mixin, scope):
        if taken := members.intersection(_in_bounds(value, scope, seen)):
            raise UsageError(
                f"{mixin.name} cannot be a part: a bound in {name} names {min(taken)}, and gets no "
                "prefix outside the class. Write the type out in the class, pass it as a type "
                "argument, or drop the bound"
            )


def _named(tree: ast.AST | str, scope: dict[str, Any]) -> Iterator[tuple[str, Any]]:
    """The names in some code, also dotted or in quoted annotations, with their global values."""
    with suppress(SyntaxError):
        for node in ast.walk(ast.parse(tree) if isinstance(tree, str) else tree):
            if isinstance(node, ast.Name | ast.Attribute):
                first, *rest = ast.unparse(node).split(".")
                value = scope.get(first)
                for name in rest:
                    value = inspect.getattr_static(value, name, None)
                yield ast.unparse(node), value
            hint = getattr(node, "annotation", None) or getattr(node, "returns", None)
            for inner in ast.walk(hint) if hint else ():
                if isinstance(inner, ast.Constant) and isinstance(inner.value, str):
                    yield from _named(inner.value, scope)


def _in_bounds(value: Any, scope: dict[str, Any], seen: dict[int, Any]) -> Iterator[str]:
    """The names in all bounds that a type or a function's signature contains."""
    if id(value) in seen:
        return
    seen[id(value)] = value
    inner = [typing.get_origin(value), *typing.get_args(value)]
    if isinstance(value, IntBounds | SizeBound):
        yield from re.findall(r"(?<![.\w])\w+", " ".join(map(str, vars(value).values())))
    elif isinstance(value, typing.NewType):
        inner = [value.__supertype__]
    elif is_alias(value):
        inner = [value.__value__]
    elif isinstance(value, typing.ForwardRef):
        inner = [found for _, found in _named(value.__forward_arg__, scope)]
    elif inspect.isclass(value) or inspect.isfunction(value):
        with suppress(Exception):  # The front end reports annotations that cannot be evaluated.
            inner = [*typing.get_type_hints(value, include_extras=True).values()]
    for one in inner:
        yield from _in_bounds(one, scope, seen)
