"""Functions under a decorator of the author's, which has put a wrapper in their place.

The wrapper is translated like any closure, and its call of the function is inlined. Everything
else knows the function by the signature that `functools.wraps` shows, so the two must agree.
"""

from __future__ import annotations

import dis
import inspect
from typing import Any

from ..base.diagnostics import REDEFINE


def is_wrapper(function: Any) -> bool:
    """True for a function that has taken the name of another with `functools.wraps`."""
    return inspect.isfunction(function) and hasattr(function, "__wrapped__")


def _parameters(function: Any) -> list[tuple[str, object, int]]:
    found = inspect.signature(function, follow_wrapped=False).parameters.values()
    return [(one.name, one.kind, id(one.default)) for one in found]


def objection(function: Any) -> tuple[str, str] | None:
    """The reason why a wrapper cannot be translated, with advice; None if it can."""
    while is_wrapper(function):
        inner, code = function.__wrapped__, function.__code__
        stores = (one.argval for one in dis.get_instructions(code) if one.opname == "STORE_DEREF")
        if kept := [name for name in stores if name in code.co_freevars]:
            message = f"{code.co_name} keeps {kept[0]} between calls, outside the state"
            return message, f"{REDEFINE}{code.co_name} to use a variable, `self.{kept[0]}`"
        if not inspect.isfunction(inner) or _parameters(function) != _parameters(inner):
            own, wanted = code.co_name, inspect.signature(inner)
            bare = (one.replace(annotation=one.empty) for one in wanted.parameters.values())
            head = wanted.replace(parameters=list(bare), return_annotation=wanted.empty)
            message = f"{own} does not have the parameters of {function.__name__}, which it wraps"
            return message, f"{REDEFINE}{own} to `def {own}{head}:`, or call a helper instead"
        function = inner
    return None
