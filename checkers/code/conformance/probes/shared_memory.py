"""Reads the memory that the steps of a session can share, without running code.

That memory is divided into *variables* by the names of attributes and globals, since those are the
same in every run. A collection belongs to the first variable that leads to it. All attributes of
one name are one variable.
"""

from __future__ import annotations

import gc
import logging
import threading
from collections import defaultdict, deque
from collections.abc import Iterable
from functools import cache, partial
from itertools import chain, repeat
from types import (
    BuiltinFunctionType,
    CellType,
    FunctionType,
    MappingProxyType,
    MethodType,
    ModuleType,
    SimpleNamespace,
)
from typing import Any, NamedTuple

from quorate.harness.user_errors import is_own, is_quorates
from quorate.language.base.sources import module_file

ANY_VARIABLE = "any variable"
"""The name of an object that has variables, such as a class, if it is used as a whole."""
LEADS_TO_CODE = "quorate.harness.system.hosts"
"""Our only module whose objects are looked into. They stand for those of the program."""
_MOST = 3000  # objects
_IS_NATIVE = 1 << 8  # the flag of a class that cannot be changed
_SHOW_THEIR_PARTS = (
    *(dict, list, tuple, set, frozenset, deque),
    *(BuiltinFunctionType, CellType, MappingProxyType, MethodType, SimpleNamespace, partial),
)
_UNSHARED = logging.Logger, threading.local
"""No step reads what another has written there."""


class _Variables(NamedTuple):
    """The attributes of an object or a class, or the globals of a module, with their holder."""

    holder: object
    values: Iterable[tuple[str, object]]


class _Snapshot(NamedTuple):
    """The `contents` of each variable, and by its `id` the variable of each object."""

    contents: dict[str, list[object]]
    names: dict[int, str]


class SharedMemory:
    """All that an object leads to, apart from the state of objects `of_resources`."""

    def __init__(self, root: object, of_resources: tuple[type, ...]) -> None:
        self._root = root
        self._of_resources = of_resources
        self._last = _Snapshot({}, {})

    def look(self) -> set[str] | None:
        """The variables that have changed since the last look. None if some part is hidden."""
        if (now := self._snapshot(self._root)) is None:
            return None
        old = self._last.contents
        self._last = now
        return {name for name in {*old, *now.contents} if old.get(name) != now.contents.get(name)}

    def has(self, value: object) -> bool:
        """True if the last look has come to an object."""
        return id(value) in self._last.names

    def names_of(self, objects: Iterable[int]) -> set[str]:
        """The variables of some objects, which are given by their `id`."""
        return {self._last.names[key] for key in objects if key in self._last.names}

    def names_behind(self, value: object) -> set[str]:
        """The variables that a value leads to."""
        found = self._snapshot(value)
        return {ANY_VARIABLE} if found is None else self.names_of(found.names)

    def _snapshot(self, root: object) -> _Snapshot | None:
        contents = defaultdict[str, list[object]](list)
        names: dict[int, str] = {}
        held = []  # so that no address is used twice
        waiting: list[tuple[str, Any]] = [(ANY_VARIABLE, root)]
        while waiting:
            name, one = waiting.pop()
            kind: Any = type(one)
            if kind is _Variables:
                if id(one.holder) not in names:
                    names[id(one.holder)] = ANY_VARIABLE
                    waiting += one.values
                continue
            is_value = _is_value(kind)
            contents[name].append(one if is_value else id(one))
            if is_value or id(one) in names or issubclass(kind, _UNSHARED):
                continue
            held.append(one)
            if (parts := self._parts(one)) is None or len(held) > _MOST:
                return None
            if issubclass(kind, self._of_resources):  # Its use does not change its holder.
                names[id(one)] = f"the state of {name}"
            elif not issubclass(kind, type):
                names[id(one)] = name
            waiting += ((name, part) for part in parts)
        return _Snapshot(contents, names)

    def _parts(self, one: Any) -> list[object] | None:
        """The objects that one refers to. Its variables come last, and so are read first."""
        kind: Any = type(one)
        if issubclass(kind, self._of_resources):
            return [x for x in gc.get_referents(one) if issubclass(type(x), self._of_resources)]
        if kind is FunctionType:
            if not is_own(one.__code__.co_filename):
                return [*(one.__closure__ or ())] if "__wrapped__" in vars(one) else []
            own = one.__defaults__, one.__kwdefaults__, one.__closure__, vars(one)
            return [*own, _named(one.__globals__, one.__globals__)]
        if issubclass(kind, ModuleType):
            return [_named(vars(one), vars(one))] if _is_users(one.__name__) else []
        if issubclass(kind, type):
            return [_named(one, vars(one), one.__bases__)] if _is_users(one.__module__) else []
        if kind in (staticmethod, classmethod, property):
            return gc.get_referents(one)
        if is_quorates(module_file(kind.__module__)) and kind.__module__ != LEADS_TO_CODE:
            return []  # It is used through calls, which count as acts.
        if _is_opaque(kind):
            return [] if _is_constant(kind) else None
        keys = [*dict.keys(one)] if issubclass(kind, dict) else []
        if not kind.__dictoffset__:
            return [*keys, *gc.get_referents(one)]
        attributes = object.__getattribute__(one, "__dict__")
        return [*keys, *gc.get_referents(one), _Variables(attributes, attributes.items())]


def _named(holder: object, variables: Any, bases: tuple[type, ...] = ()) -> _Variables:
    """The values of a module or a class, but for Python's own entries."""
    own = ((name, x) for name, x in variables.items() if not name.startswith("__") or callable(x))
    return _Variables(holder, chain(own, zip(repeat("__bases__"), bases)))


def _is_users(module: str) -> bool:
    file = module_file(module)
    return bool(file) and is_own(file)


@cache
def _is_opaque(kind: Any) -> bool:
    """True if native code keeps a state in the objects of a class."""
    native = next(base for base in kind.__mro__ if base.__flags__ & _IS_NATIVE)
    return native is not object and not issubclass(native, _SHOW_THEIR_PARTS)


@cache
def _is_value(kind: Any) -> bool:
    """True for a native class whose objects are hashed by their contents, such as dates."""
    is_hashed = kind is type(None) or kind.__hash__ not in (None, object.__hash__)
    return is_hashed and bool(kind.__flags__ & _IS_NATIVE) and _is_opaque(kind)


def _is_constant(kind: Any) -> bool:
    """True for the subclasses of values, such as an `IntEnum`, and for native descriptors."""
    is_descriptor = hasattr(kind, "__get__") and kind.__module__ == "builtins"
    return is_descriptor or kind.__hash__ not in (None, object.__hash__)
