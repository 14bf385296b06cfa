"""Takes a snapshot of the memory that the steps of a session can share, without running code."""

from __future__ import annotations

import gc
import logging
import threading
from collections import deque
from functools import cache, partial
from types import CellType, FunctionType, MappingProxyType, MethodType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from quorate.harness.user_errors import is_own, is_quorates
from quorate.language.base.sources import module_file

_MOST = 3000  # objects
_IS_NATIVE = 1 << 8  # the flag of a class that cannot be changed
_LEADS_TO_CODE = "quorate.harness.system.hosts"
_VALUES = str, bytes, int, float
_SHOW_THEIR_PARTS = (
    *(dict, list, tuple, set, frozenset, deque),
    *(CellType, MappingProxyType, MethodType, SimpleNamespace, partial),
)
_UNSHARED = logging.Logger, threading.local
"""No step reads what another has written there."""


class Snapshot(NamedTuple):
    """The `contents` of the objects, the `id` of each, and that of each module's variables."""

    contents: list[object]
    objects: set[int]
    modules: set[int]


def snapshot(root: object, of_resources: tuple[type, ...] = ()) -> Snapshot | None:
    """All that an object leads to, but not into those `of_resources`. None if some is hidden."""
    found = Snapshot([], set(), set())
    seen: dict[int, object] = {}
    waiting = [root]
    while waiting:
        one = waiting.pop()
        kind: Any = type(one)
        found.contents.append(one if kind in _VALUES else id(one))
        if kind in _VALUES or id(one) in seen or issubclass(kind, _UNSHARED):
            continue
        found.objects.add(id(one))
        if issubclass(kind, of_resources):
            continue
        seen[id(one)] = one
        if (parts := _parts(one, found.modules)) is None or len(seen) > _MOST:
            return None
        found.contents.append(len(parts))
        waiting += parts
    return found


def _parts(one: Any, modules: set[int]) -> list[object] | None:
    kind: Any = type(one)
    if kind is FunctionType:
        wrapped = [*(one.__closure__ or ())] if "__wrapped__" in vars(one) else []
        if not is_own(one.__code__.co_filename):
            return wrapped
        own = one.__defaults__, one.__kwdefaults__, one.__closure__, vars(one)
        return [*own, *_of_module(one.__globals__, modules)]
    if issubclass(kind, ModuleType):
        return _of_module(vars(one), modules) if _is_users(one.__name__) else []
    if issubclass(kind, type):
        return [*_named(vars(one)), *one.__bases__] if _is_users(one.__module__) else []
    if kind in (staticmethod, classmethod, property):
        return gc.get_referents(one)
    if is_quorates(module_file(kind.__module__)) and kind.__module__ != _LEADS_TO_CODE:
        return []  # It is used through calls, which count as operations.
    if _is_opaque(kind):
        return [] if _is_constant(kind) else None
    attributes = object.__getattribute__(one, "__dict__") if kind.__dictoffset__ else None
    keys = [*dict.keys(one)] if issubclass(kind, dict) else []
    return [attributes, *keys, *gc.get_referents(one)]


def _of_module(variables: dict[str, object], modules: set[int]) -> list[object]:
    is_new = id(variables) not in modules
    modules.add(id(variables))
    return _named(variables) if is_new else []


def _named(variables: Any) -> list[object]:
    """The values of a module or a class, but for Python's own entries."""
    return [x for name, x in variables.items() if not name.startswith("__") or callable(x)]


def _is_users(module: str) -> bool:
    file = module_file(module)
    return bool(file) and is_own(file)


@cache
def _is_opaque(kind: Any) -> bool:
    """True if native code keeps a state in the objects of a class."""
    native = next(base for base in kind.__mro__ if base.__flags__ & _IS_NATIVE)
    return native is not object and not issubclass(native, _SHOW_THEIR_PARTS)


def _is_constant(kind: Any) -> bool:
    """True for values, which are hashed by their contents, and for native descriptors."""
    is_descriptor = hasattr(kind, "__get__") and kind.__module__ == "builtins"
    return kind is type(None) or is_descriptor or kind.__hash__ not in (None, object.__hash__)
