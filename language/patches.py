"""Changes that the reference interpreter needs in the author's classes and functions.

The originals are kept, so that a digest of the sources is the same before and after translation.
"""

from __future__ import annotations

from types import CodeType, FunctionType
from typing import Any
from weakref import WeakKeyDictionary

HOOKS = "__quorate__"
"""The global name through which patched code calls the interpreter."""

_ORIGINALS = "__quorate_originals__"
_ABSENT = object()
_codes: WeakKeyDictionary[FunctionType, CodeType] = WeakKeyDictionary()


def patch_class(cls: type, name: str, value: object) -> None:
    """Set an attribute of a class."""
    if _ORIGINALS not in vars(cls):
        setattr(cls, _ORIGINALS, {_ORIGINALS: _ABSENT})
    vars(cls)[_ORIGINALS].setdefault(name, vars(cls).get(name, _ABSENT))
    setattr(cls, name, value)


def original_vars(cls: type) -> dict[str, Any]:
    """The attributes of a class without its patches."""
    found = {**vars(cls), **vars(cls).get(_ORIGINALS, {})}
    return {name: value for name, value in found.items() if value is not _ABSENT}


def patch_code(function: FunctionType, code: CodeType) -> None:
    """Replace the code of a function."""
    _codes.setdefault(function, function.__code__)
    function.__code__ = code


def original_code(function: FunctionType) -> CodeType:
    """The code of a function as it was imported."""
    return _codes.get(function, function.__code__)
