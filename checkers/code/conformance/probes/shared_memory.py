"""Reads the memory that the steps of a session can share, without running code.

That is all that the session leads to, and the frames of other tasks and threads. It is divided into
*variables* by the names of attributes, globals and locals, since those are the same in every run.
A collection belongs to the first variable that leads to it. All attributes of one name are one
variable. Of a library's modules and classes, only the names count that the program's code has.
"""

from __future__ import annotations

import asyncio
import dis
import gc
import logging
import re
import sys
import threading
import types
import weakref
from collections import defaultdict, deque
from collections.abc import Iterable, Mapping
from contextvars import ContextVar
from datetime import date, time, timezone
from functools import cache, partial
from typing import Any, NamedTuple

from quorate.harness.user_errors import is_own, is_quorates
from quorate.language.base.sources import module_file, nested

from ...interleaving.reduction.classes import ATOMS, NATIVE_METHODS, attributes_of, is_special
from ...interleaving.reduction.operands import slots_of, value_at, variables_of
from ...interleaving.reduction.steps import Identity

ANY_VARIABLE = "any variable"
"""The name of an object that has variables, such as a class, if it is used as a whole."""
LEADS_TO_CODE = "quorate.harness.system.hosts"
"""Our only module whose objects are looked into. They stand for those of the program."""
_MOST = 3000  # objects
_IS_NATIVE = 1 << 8  # the flag of a class that cannot be changed
_CONSTANTS: tuple[type, ...] = (
    *ATOMS,
    *NATIVE_METHODS,
    types.CodeType,
    *(date, time, timezone, re.Pattern, types.EllipsisType, types.GenericAlias, types.UnionType),
    *(types.MemberDescriptorType, types.GetSetDescriptorType, types.ClassMethodDescriptorType),
    type(vars(Identity)["number"]),  # the field of a named tuple
)
_IS_CONSTANT = frozenset(map(id, _CONSTANTS))
_SHOW_THEIR_PARTS = (
    *_CONSTANTS,
    *(dict, list, tuple, set, frozenset, deque, partial, staticmethod, classmethod, property),
    *(types.BuiltinFunctionType, types.MethodType, types.MethodWrapperType, types.CellType),
    *(types.MappingProxyType, types.SimpleNamespace, ContextVar),
)
"""The native classes whose objects have no state but their references. Any other is hidden."""
_SEALED = logging.Logger, asyncio.Future
"""Their objects lead far from the program. Only what they refer to directly is compared."""


class _Variables(NamedTuple):
    """The named values of an object, a class, a module or a frame, with their holder."""

    holder: object
    values: Iterable[tuple[str, object]]


class _Address(NamedTuple):
    """Stands for an object that is not looked into."""

    number: int


class _Snapshot(NamedTuple):
    """The `contents` of each variable, and by its `id` the variable of each object.

    It keeps the `constants`, so that no other value gets their addresses.
    """

    contents: dict[str, list[int]]
    names: dict[int, str]
    constants: list[object]


class SharedMemory:
    """All that a `root` leads to. Objects `of_resources` are sealed: their calls count as acts."""

    def __init__(self, root: object, of_resources: tuple[type, ...]) -> None:
        self._root = root
        self._sealed = (*of_resources, *_SEALED)
        self._mentioned: set[str] = set()
        self._last = _Snapshot({}, {}, [])

    def look(self, frames: Iterable[types.FrameType]) -> set[str] | None:
        """The variables that have changed since the last look. None if some part is hidden."""
        roots = [*map(_of_frame, frames), self._root]
        mentioned = len(self._mentioned)
        now = self._snapshot(roots)
        if len(self._mentioned) > mentioned:
            now = self._snapshot(roots)
        old = self._last.contents
        self._last = now or self._last._replace(contents={})
        if now is None:
            return None
        return {name for name in {*old, *now.contents} if old.get(name) != now.contents.get(name)}

    def has(self, value: object) -> bool:
        """True if the last look has come to an object."""
        return id(value) in self._last.names

    def names_of(self, objects: Iterable[int]) -> set[str]:
        """The variables of some objects, which are given by their `id`."""
        return {self._last.names[key] for key in objects if key in self._last.names}

    def names_behind(self, values: list[object]) -> set[str]:
        """The variables that some values lead to."""
        found = self._snapshot(values)
        return {ANY_VARIABLE} if found is None else self.names_of(found.names)

    def _snapshot(self, roots: list[object]) -> _Snapshot | None:
        found = _Snapshot(defaultdict(list), {}, [])
        contents, names, constants = found
        seen: dict[int, object] = {}
        waiting: list[tuple[str, Any]] = [(ANY_VARIABLE, root) for root in roots]
        while waiting:
            name, one = waiting.pop()
            kind: Any = type(one)
            if kind is _Variables:
                if id(one.holder) not in names:
                    names[id(one.holder)] = ANY_VARIABLE
                    waiting += one.values
                continue
            if kind is _Address:
                contents[name].append(one.number)
                continue
            contents[name].append(id(one))
            if id(kind) in _IS_CONSTANT:
                constants.append(one)
            elif id(one) not in names and id(one) not in seen:
                seen[id(one)] = one
                if (parts := self._parts(one)) is None or len(seen) > _MOST:
                    return None
                if issubclass(kind, self._sealed):  # Its use does not change its holder.
                    names[id(one)] = state = f"the state of {name}"
                    contents[state] += map(id, gc.get_referents(one))
                elif not issubclass(kind, type):
                    names[id(one)] = name
                waiting += ((name, part) for part in parts)
        return found

    def _parts(self, one: Any) -> list[object] | None:
        """The objects that one refers to. Its variables come last, and so are read first."""
        kind: Any = type(one)
        if kind is types.FunctionType:
            return self._of_function(one)
        if issubclass(kind, types.ModuleType):
            return self._of_namespace(vars(one), vars(one), one.__name__)
        if issubclass(kind, type):
            if one.__flags__ & _IS_NATIVE:
                return []
            return [*one.__bases__, *self._of_namespace(one, vars(one), one.__module__)]
        if issubclass(kind, threading.local):
            return []
        if is_quorates(module_file(kind.__module__)) and kind.__module__ != LEADS_TO_CODE:
            return []  # It is used through calls, which count as acts.
        attributes = attributes_of(one)
        if issubclass(kind, self._sealed):
            others = (x for x in gc.get_referents(one) if issubclass(type(x), self._sealed))
            return [*others, *([self._by_mention(attributes, attributes)] if attributes else [])]
        own = [] if attributes is None else [_Variables(attributes, attributes.items())]
        if issubclass(kind, weakref.ref):
            return [weakref.ref.__call__(one), *own]
        native = next(base for base in kind.__mro__ if base.__flags__ & _IS_NATIVE)
        if native is not object and not issubclass(native, _SHOW_THEIR_PARTS):
            return None
        keys = [*dict.keys(one)] if issubclass(kind, dict) else []
        return [*keys, *gc.get_referents(one), *own]

    def _of_function(self, function: types.FunctionType) -> list[object]:
        closure = function.__closure__ or ()
        if not is_own(function.__code__.co_filename):
            return [*closure] if "__wrapped__" in vars(function) else []
        names, imports = _mentions(function.__code__)
        self._mentioned |= names
        package = function.__globals__.get("__package__") or ""
        imported = (x for name in imports for x in (name, f"{package}.{name}".rstrip(".")))
        own = function.__defaults__, function.__kwdefaults__, vars(function)
        return [*map(sys.modules.get, imported), *closure, *own, _all(function.__globals__)]

    def _of_namespace(
        self, holder: object, variables: Mapping[str, object], module: str
    ) -> list[object]:
        file = module_file(module)
        if file and is_own(file):
            return [_all(variables)._replace(holder=holder)]
        return [] if file and is_quorates(file) else [self._by_mention(holder, variables)]

    def _by_mention(self, holder: object, variables: Mapping[str, object]) -> _Variables:
        """The variables of a library. Its functions are watched when they run."""
        names = sorted(x for x in variables.keys() & self._mentioned if not is_special(x))
        values = (variables[name] for name in names)
        kept = (_Address(id(value)) if _is_routine(value) else value for value in values)
        return _Variables(holder, zip(names, kept, strict=True))


def _is_routine(value: object) -> bool:
    kind = type(value)
    return not issubclass(kind, type) and (callable(value) or hasattr(kind, "__get__"))


def _all(variables: Mapping[str, object]) -> _Variables:
    """The values of a module or a class, but for Python's own entries."""
    own = ((name, x) for name, x in variables.items() if not is_special(name) or callable(x))
    return _Variables(variables, own)


def _of_frame(frame: types.FrameType) -> _Variables:
    slots = slots_of(frame)
    names = variables_of(frame.f_code)
    return _Variables(frame, [(name, value_at(slots, at)) for at, name in enumerate(names)])


@cache
def _mentions(function: types.CodeType) -> tuple[frozenset[str], tuple[str, ...]]:
    """The attributes and globals that a function names, and the modules that it imports."""
    codes = list(nested(function))
    importing = (code for code in codes if dis.opmap["IMPORT_NAME"] in code.co_code[::2])
    instructions = (x for code in importing for x in dis.get_instructions(code))
    imports = tuple(x.argval for x in instructions if x.opname == "IMPORT_NAME")
    return frozenset(name for code in codes for name in code.co_names), imports
