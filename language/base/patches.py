"""Changes that the reference interpreter needs in the author's classes and functions.

The originals are kept, so that a digest of the sources is the same before and after translation.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator
from types import CodeType, FunctionType
from typing import Any
from weakref import WeakKeyDictionary

HOOKS = "__quorate__"
"""The global name through which patched code calls the interpreter."""

_ORIGINALS = "__quorate_originals__"
_METHODS = "__init__", "__new__", "__setattr__", "_make"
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


@contextlib.contextmanager
def unpatched(functions: Iterable[FunctionType], classes: Iterable[type]) -> Iterator[None]:
    """Within it, some functions have their own code, and some classes their own methods."""
    with contextlib.ExitStack() as stack:
        for function in filter(_codes.__contains__, functions):
            stack.callback(setattr, function, "__code__", function.__code__)
            function.__code__ = _codes[function]
        for cls in classes:
            originals = vars(cls).get(_ORIGINALS, {})
            for name in (name for name in _METHODS if name in originals and name in vars(cls)):
                stack.callback(setattr, cls, name, vars(cls)[name])
                if originals[name] is _ABSENT:
                    delattr(cls, name)
                else:
                    setattr(cls, name, originals[name])
        yield
