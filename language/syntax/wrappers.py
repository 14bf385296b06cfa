"""Functions under a decorator of the author's, which has put a wrapper in their place.

The wrapper is translated like any closure, and its call of the function is inlined. Everything
else knows the function by the signature that `functools.wraps` shows, so the two must agree.
"""

from __future__ import annotations

import ast
import contextlib
import dis
import inspect
from functools import lru_cache
from types import FunctionType
from typing import Any

from quorate.support.annotations import signature_of

from ..base.diagnostics import REDEFINE, DefinitionAdvice
from ..base.origin import is_built_in
from .facts import SyntaxFact

ENTRY = SyntaxFact[list[ast.AST]]()
"""The code in a manager's `try` that runs before its `yield`."""

_CACHE = type(lru_cache(len))


def is_wrapper(function: Any) -> bool:
    """True for a function that has taken the name of another with `functools.wraps`."""
    return inspect.isfunction(function) and hasattr(function, "__wrapped__")


def _parameters(function: Any) -> list[tuple[str, object, int]]:
    found = signature_of(function, follow_wrapped=False).parameters.values()
    return [(one.name, one.kind, id(one.default)) for one in found]


def objection(function: Any) -> tuple[str, str] | None:
    """The reason why a wrapper cannot be translated, with advice; None if it can."""
    while is_wrapper(function):
        inner = function.__wrapped__
        code = function.__code__
        stores = (one.argval for one in dis.get_instructions(code) if one.opname == "STORE_DEREF")
        if kept := [name for name in stores if name in code.co_freevars]:
            message = f"{code.co_name} keeps {kept[0]} between calls, outside the state"
            return message, DefinitionAdvice(
                f"{REDEFINE}{code.co_name} to use a variable, `self.{kept[0]}`"
            )
        if not inspect.isfunction(inner) or _parameters(function) != _parameters(inner):
            own = code.co_name
            wanted = signature_of(inner)
            bare = (one.replace(annotation=one.empty) for one in wanted.parameters.values())
            head = wanted.replace(parameters=list(bare), return_annotation=wanted.empty)
            message = f"{own} does not have the parameters of {function.__name__}, which it wraps"
            return message, DefinitionAdvice(
                f"{REDEFINE}{own} to `def {own}{head}:`, or call a helper instead"
            )
        function = inner
    return None


def uncached(value: Any) -> Any:
    """The function inside `functools.cache` or `lru_cache`; any other value as it is."""
    return value.__wrapped__ if type(value) is _CACHE else value


def is_helper(value: object) -> bool:
    """True for a function that is inlined, unlike those of Python's library and the language."""
    return isinstance(value, FunctionType) and not is_built_in(value.__code__.co_filename)


_PLAIN = contextlib.contextmanager(iter).__code__
_ASYNC = contextlib.asynccontextmanager(aiter).__code__


def generator_of(method: Any, *, is_async: bool = False) -> Any:
    """The function under `@contextmanager`, or under `@asynccontextmanager`; else None."""
    wrapper = _ASYNC if is_async else _PLAIN
    return method.__wrapped__ if getattr(method, "__code__", None) is wrapper else None


def owner_of(spec: type, path: str, node: ast.AST) -> Any:
    """The manager in whose lines a node was written, or None."""
    members = (generator_of(one) for owner in spec.__mro__ for one in vars(owner).values())
    for code in (one.__code__ for one in members if one and one.__code__.co_filename == path):
        last = max(line or 0 for *_, line in code.co_lines())
        if code.co_firstlineno <= getattr(node, "lineno", 0) <= last:
            return code
    return None
