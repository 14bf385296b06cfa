"""Notices a step that changes an object outside the spec: of a module, a class or a closure."""

from __future__ import annotations

import contextlib
import decimal
import gc
import pickle
import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from enum import Enum
from functools import cached_property
from types import CellType
from typing import Any

from ..collections.frozen import MutableCollection
from .object_structure import LOCKS, attributes_of, is_written_in_python
from .reachable_code import ReachableCode, has_identity

_ABSENT = object()
_MOST = 100_000  # results of one cache that are remembered


class GlobalStateWatch:
    """The objects outside the state, as they were when it was made."""

    def __init__(self, reach: ReachableCode, spec: type) -> None:
        self._watched: list[tuple[Callable[[Any], Any], Any, Any, str]] = []
        for value, name in reach.objects.values():
            read = _reader(value)
            self._watched.append((read, value, _copy(read(value)), name))
        for scope, name in reach.rebound:
            read = _global(name)
            self._watched.append((read, scope, read(scope), name))
        if {"getcontext", "setcontext"} & reach.names:
            self._watched.append((_decimals, None, _decimals(None), "the context of `decimal`"))
        self._caches = [_CachedFunction(one) for one in reach.caches]
        classes = (cls for cls in (spec, *reach.classes) if not issubclass(cls, Enum))
        self._classes = [(vars(cls), dict(vars(cls)), cls) for cls in classes]

    def changed(self) -> str | None:
        """The name of an object that has changed. It gets its content back, where it can."""
        for read, value, before, name in self._watched:
            if read(value) != before:
                _restore(value, before, name)
                return name
        for now, before, cls in self._classes:
            if now != before:
                # Python keeps caches of its own there, and a translation its marks.
                own = (name for name in (*now, *before) if not name.startswith("__"))
                for name in own:
                    if now.get(name, _ABSENT) is not before.get(name, _ABSENT):
                        setattr(cls, name, before[name]) if name in before else delattr(cls, name)
                        return f"{cls.__name__}.{name}"
                before.clear()
                before.update(now)
        return next((one.name for one in self._caches if one.would_show()), None)


class _CachedFunction:
    """A cached function. An object that it keeps is outside the spec, unless it cannot change."""

    def __init__(self, function: Any) -> None:
        function.cache_clear()
        self.name = f"the cache of {function.__name__}()"
        self._function = function
        self._results: dict[object, object] = {}
        self._own = {id(one): one for one in gc.get_referents(function)}

    def would_show(self) -> bool:
        """True if it has a mutable object, or another result for an earlier key. Empties it."""
        function = self._function
        if not function.cache_info().currsize:
            return False
        tables = (v for v in self._own.values() if type(v) is dict and v is not vars(function))
        pairs = [pair for table in tables for pair in table.items()]
        if function.cache_info().maxsize is not None:  # Its table leads to links, which are opaque.
            links = {type(link) for _, link in pairs}
            kept = [one for one in gc.get_referents(function) if not any(one is k for k in links)]
            kept = [one for one in kept if id(one) not in self._own]
            pairs = list(zip(kept[::2], kept[1::2], strict=False))
        function.cache_clear()
        if len(self._results) > _MOST:
            self._results.clear()
        return any(
            _is_mutable((key, result)) or self._results.setdefault(key, result) != result
            for key, result in pairs
        )


def _is_mutable(value: object) -> bool:
    if isinstance(value, tuple | frozenset):
        return any(map(_is_mutable, value))
    try:
        hash(value)
    except TypeError:
        return True
    is_object = has_identity(value) and not isinstance(value, Enum)
    return is_object or isinstance(value, MutableCollection | Iterator)


def _reader(value: object) -> Callable[[Any], Any]:
    """A function that gives the content of an object, which `==` can compare."""
    if type(value) in (dict, list, set):
        return lambda one: one
    if isinstance(value, dict | list | set | deque | bytearray):
        return dict if isinstance(value, dict) else set if isinstance(value, set) else list
    if isinstance(value, LOCKS):
        return lambda one: repr(one).startswith("<locked")
    if isinstance(value, threading.local):
        return vars
    if isinstance(value, CellType):
        return lambda cell: [cell.cell_contents]
    if isinstance(value, ContextVar):
        return lambda one: [one.get(_ABSENT)]
    opaque = not (is_written_in_python(value) or hasattr(value, "__dict__"))
    return _progress if opaque or isinstance(value, Iterator) else _attributes


def _attributes(value: object) -> dict[str, Any]:
    """The attributes of an object, without the immutable results of its cached properties."""
    own = attributes_of(value)
    cached = {name for name in own if isinstance(getattr(type(value), name, None), cached_property)}
    return {name: one for name, one in own.items() if name not in cached or _is_mutable(one)}


def _decimals(_: None) -> tuple[object, ...]:
    context = decimal.getcontext()
    return context.prec, context.rounding, context.Emin, context.Emax, *context.traps.values()


def _global(name: str) -> Callable[[Any], Any]:
    return lambda scope: (scope.get(name, _ABSENT),)


def _progress(iterator: Any) -> object:
    """The position of an iterator, or the content of an object in C, as far as Python shows it."""
    if frame := getattr(iterator, "gi_frame", None):
        return frame.f_lasti, repr(frame.f_locals)
    with contextlib.suppress(Exception):
        return pickle.dumps(iterator)
    return repr(iterator)


def _copy(content: Any) -> Any:
    return content.copy() if hasattr(content, "copy") else content


def _restore(value: Any, before: Any, name: str) -> None:
    if isinstance(value, dict) and isinstance(before, tuple):
        value.pop(name, None)
        value.update({} if before[0] is _ABSENT else {name: before[0]})
    elif isinstance(value, dict | set):
        value.clear()
        value.update(before)
    elif isinstance(value, list | deque | bytearray):
        value.clear()
        value.extend(before)
    elif isinstance(value, CellType):
        value.cell_contents = before[0]
    elif isinstance(before, dict):
        for attribute, one in before.items():
            object.__setattr__(value, attribute, one)
