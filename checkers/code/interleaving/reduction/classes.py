"""Sorts classes by what native code can do with their instances.

Nothing here runs code of the program. `isinstance` could, so `type` takes its place.
"""

from __future__ import annotations

import ctypes
import itertools
import threading
import types
from collections import OrderedDict, defaultdict, deque
from datetime import timedelta
from decimal import Decimal
from functools import partial, partialmethod
from typing import Any

MISSING = object()
ATOMS: frozenset[type] = frozenset(
    {type(None), bool, int, float, complex, str, bytes, range, Decimal, timedelta}
)
MAPPINGS: frozenset[type] = frozenset({dict, defaultdict, OrderedDict})
SEQUENCES: frozenset[type] = frozenset({list, deque})
MUTABLE = MAPPINGS | SEQUENCES | {set}
FROZEN: frozenset[type] = frozenset({tuple, frozenset, slice})
_VIEWS: list[Any] = [
    view
    for mapping in (dict[int, int](), OrderedDict[int, int]())
    for view in (mapping.keys(), mapping.values(), mapping.items())
]
VIEWS: frozenset[type] = frozenset(map(type, _VIEWS))
CURSORS: frozenset[type] = frozenset(
    type(cursor)
    for cursor in (
        *map(iter, [[], (), "", "é", b"", range(0), set(), deque(), *_VIEWS]),
        *map(reversed, [[], deque(), *_VIEWS]),
    )
)
"""The iterators that only go through one collection."""
ADAPTERS: frozenset[type] = frozenset[Any](
    {enumerate, zip, map, filter, reversed, type(iter(int, 0))}
    | {itertools.count, itertools.chain, itertools.islice, itertools.repeat}
)
"""The iterators that use nothing but the objects that they refer to."""
INERT = ATOMS | {object, types.FunctionType, type(NotImplemented), type(...), threading.local}
"""The bases of objects which operators and pure functions reach only through Python's code."""
WITH_PLAIN_ATTRIBUTES = (INERT | MUTABLE | FROZEN | VIEWS | CURSORS | ADAPTERS) | {
    type,
    partial,
    BaseException,
    types.ModuleType,
    types.SimpleNamespace,
    types.GeneratorType,
}
NATIVE_METHODS = types.MethodDescriptorType, types.WrapperDescriptorType
_OF_CLASSES = "__class_getitem__", "__init_subclass__", "__members__", "__new_member__"
"""Special names that no operation on an instance calls."""
_HEAP_TYPE = 1 << 9
_IMMUTABLE = 1 << 8
_generic_dict = ctypes.PYFUNCTYPE(ctypes.py_object, ctypes.py_object, ctypes.c_void_p)(
    ("PyObject_GenericGetDict", ctypes.pythonapi)
)


_native_bases: dict[type, type] = {}


def native_base(cls: type) -> type:
    """The first class among the bases whose special methods are not all written in Python."""
    if cls not in _native_bases:
        base = next(base for base in cls.__mro__ if not _is_in_python(base))
        is_error = issubclass(base, BaseException) and base.__module__ in ("builtins", "_queue")
        _native_bases[cls] = BaseException if is_error else base
    return _native_bases[cls]


def forget_classes() -> None:
    """Note that a special method of some class changes."""
    _native_bases.clear()


def _is_in_python(cls: type) -> bool:
    if cls.__flags__ & (_HEAP_TYPE | _IMMUTABLE) != _HEAP_TYPE:
        return False
    special = (name for name in vars(cls) if is_special(name) and name not in _OF_CLASSES)
    return not any(_hides_native_call(vars(cls)[name]) for name in special)


def _hides_native_call(method: Any) -> bool:
    kind = type(method)
    if kind in (staticmethod, classmethod):
        return _hides_native_call(method.__func__)
    if kind is partialmethod:
        return _hides_native_call(method.func)
    if kind in NATIVE_METHODS:
        return method.__objclass__ not in ATOMS and method is not object.__hash__
    if type(class_attribute(kind, "__get__")) is types.FunctionType:
        return True  # It may return any function.
    return kind is not types.FunctionType and (callable(method) or kind is property)


def is_special(name: str) -> bool:
    """True for a name such as `__len__`, which the interpreter looks up by itself."""
    return name.startswith("__") and name.endswith("__")


def class_attribute(cls: type, name: str) -> Any:
    """The attribute as a class or its bases define it, or MISSING."""
    for base in cls.__mro__:
        if name in base.__dict__:
            return base.__dict__[name]
    return MISSING


def attributes_of(value: object) -> dict[str, Any] | None:
    """The dict with an object's own attributes, which the program can also reach as `vars`."""
    return _generic_dict(ctypes.py_object(value), None) if type(value).__dictoffset__ else None


def is_plain_key(key: Any) -> bool:
    """True for a value that never changes, and is compared without any code of the program."""
    return type(key) in ATOMS or (type(key) is tuple and all(map(is_plain_key, key)))
