"""Lets a class body compute with a parameter. `computed.py` discards the results."""

from __future__ import annotations

import inspect
import operator
from collections.abc import Callable
from typing import Any


class ParamDefaultProxy:
    """Acts as its default in the class body that declares it, and nowhere else."""

    default: Any


def _sample(value: Any) -> Any:
    if not isinstance(value, ParamDefaultProxy):
        return value
    frame = inspect.currentframe()
    while frame is not None and frame.f_code.co_flags & inspect.CO_OPTIMIZED:
        frame = frame.f_back
    names = frame.f_locals if frame else {}
    if "__qualname__" not in names or not any(one is value for one in names.values()):
        raise TypeError("a parameter has no value here: read it through `self`, in a method")
    return (getattr(value, "at_least", None) or 3) if value.default is None else value.default


def _forward(name: str, function: Callable[..., Any], step: int = 1) -> None:
    setattr(ParamDefaultProxy, f"__{name}__", lambda *given: function(*map(_sample, given[::step])))


for _name in ("add", "sub", "mul", "floordiv", "truediv", "mod", "pow", "lshift", "rshift"):
    _forward(_name, getattr(operator, _name))
    _forward(f"r{_name}", getattr(operator, _name), -1)
for _name in ("lt", "le", "gt", "ge", "neg", "abs"):
    _forward(_name, getattr(operator, _name))
_forward("index", int)
_forward("len", int)
_forward("bool", bool)
_forward("iter", lambda size: iter(range(size)))
