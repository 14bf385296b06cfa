"""Notices that a run has changed the program's global state, from which the next would start."""

from __future__ import annotations

import gc
import sys
from collections.abc import Iterator
from types import FunctionType, ModuleType
from typing import Any

from ....harness.user_errors import is_own
from .reduction.classes import ATOMS, attributes_of, is_special

_HOLDERS = {"builtins", "collections", "concurrent", "functools", "queue", "threading", "types"}
"""Python's packages whose objects hold the program's data. Others, such as loggers, fill caches."""
_MOST_OBJECTS = 100_000


class GlobalState:
    """The objects that the program's modules and its function lead to, each with its parts."""

    def __init__(self, program: object) -> None:
        self._modules = dict(_own_modules())
        self._objects: dict[int, tuple[object, list[object]]] = {}
        todo = [program, *_captured(program), *map(vars, self._modules.values())]
        for value in todo:  # It grows on the way.
            if id(value) not in self._objects and len(self._objects) < _MOST_OBJECTS:
                parts = self._parts(value)
                self._objects[id(value)] = value, parts
                todo += [part for part in parts if not _is_atom(part)]

    def has_changed(self) -> bool:
        """True if an object has other parts now, or another module of the program was imported."""
        if dict(_own_modules()).keys() != self._modules.keys():
            return True
        return not all(_are_same(old, self._parts(value)) for value, old in self._objects.values())

    def _parts(self, value: Any) -> list[object]:
        kind = type(value)
        if kind is dict:
            return _entries(value)
        if kind is bytearray:
            return [bytes(value)]
        if kind is FunctionType:
            return _captured(value) if is_own(value.__code__.co_filename) else []
        if issubclass(kind, type):
            return _entries(vars(value)) if _module_of(value) in self._modules else []
        module = _module_of(kind)
        holds_data = module in self._modules or module.partition(".")[0] in _HOLDERS
        if kind is ModuleType or not holds_data:
            return []
        attributes_of(value)  # Python makes this dict on demand, which would look like a change.
        return gc.get_referents(value)


def _own_modules() -> Iterator[tuple[str, ModuleType]]:
    for name, module in list(sys.modules.items()):
        file = vars(module).get("__file__") if type(module) is ModuleType else None
        if isinstance(file, str) and is_own(file):
            yield name, module


def _module_of(cls: type) -> str:
    return str(getattr(cls, "__module__", ""))


def _captured(function: object) -> list[object]:
    if type(function) is not FunctionType:
        return []
    return [function.__closure__, function.__defaults__, function.__kwdefaults__, vars(function)]


def _entries(mapping: Any) -> list[object]:
    """Its keys and values, without those that Python keeps, such as `__warningregistry__`."""
    items = list(mapping.items())
    kept = (item for item in items if not (type(item[0]) is str and is_special(item[0])))
    return [part for item in kept for part in item]


def _is_atom(value: object) -> bool:
    return type(type(value)) is type and type(value) in ATOMS  # A metaclass may forbid hashing.


def _are_same(old: list[object], new: list[object]) -> bool:
    return len(old) == len(new) and all(map(_is_same, old, new))


def _is_same(old: object, new: object) -> bool:
    return old is new or (type(old) is type(new) and _is_atom(old) and old == new)
