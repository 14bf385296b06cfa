"""Finds the methods of the code that a subclass in the adapter overrides."""

from __future__ import annotations

from collections.abc import Collection
from types import FrameType
from typing import Any

from quorate.language.base.sources import class_file, nested

from .probes import ProbedFunction
from .syntax import CONSTRUCTORS


class OverrideSearch:
    """Looks among the `functions` of the code, to which late imports may add."""

    def __init__(self, functions: Collection[ProbedFunction]) -> None:
        self._functions = functions
        self._originals: dict[ProbedFunction, ProbedFunction | None] = {}
        self._used: dict[tuple[str, int], bool] = {}

    def original_of(self, own: ProbedFunction, frame: FrameType) -> ProbedFunction | None:
        """The method that one of the adapter overrides, unless that is a stub or a constructor."""
        if own not in self._originals:
            self._originals[own] = self._search(own, frame)
        return self._originals[own]

    def _search(self, own: ProbedFunction, frame: FrameType) -> ProbedFunction | None:
        code = own.code
        if not (own.is_method and code.co_argcount) or code.co_name in CONSTRUCTORS:
            return None
        methods = {
            (method.code.co_filename, method.code.co_qualname): method
            for method in self._functions
            if method.code.co_name == code.co_name and method.is_expected
        }
        if not methods:
            return None
        first: Any = frame.f_locals.get(code.co_varnames[0])
        kind = first if issubclass(type(first), type) else type(first)
        keys = ((class_file(base), f"{base.__qualname__}.{code.co_name}") for base in kind.__mro__)
        return next((methods[key] for key in keys if key in methods), None)

    def is_used_by_code(self, name: str) -> bool:
        """True if the code refers to a method of this name, outside that method."""
        key = name, len(self._functions)
        if key not in self._used:
            others = (one.code for one in self._functions if one.code.co_name != name)
            self._used[key] = any(name in code.co_names for one in others for code in nested(one))
        return self._used[key]
