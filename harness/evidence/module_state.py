"""Notices variables of the code's modules and classes that keep their values through a crash.

A real process would lose them. Here all hosts share one process, so they can hide a lost write.
"""

from __future__ import annotations

import gc
from collections import deque
from collections.abc import Collection, Iterable, Iterator
from itertools import islice
from types import ModuleType

from quorate.language.base.sources import own_names

from .table import SharedTable

_KEPT = "kept by a module"
_PLAIN = bool, int, float, str, bytes
_COLLECTIONS = dict, set, frozenset, list, tuple, deque
_WIDTH = 30  # The parts of a collection that are read, beside its size
_DEPTH = 3


class ModuleState:
    """Follows those variables through the steps of one session."""

    def __init__(self, table: SharedTable, modules: Iterable[ModuleType]) -> None:
        self._table = table
        self._modules = {module.__name__: module for module in modules}
        self._first = self._last = self._digests()
        self._writers: dict[str, Collection[str]] = {}

    def after_step(self, working: Collection[str], restarted: Collection[str]) -> None:
        """Hear of the hosts that have worked in a step, and of those that have begun a new life."""
        now = self._digests()
        for name, digest in now.items():
            if digest != self._last.get(name):
                self._writers[name] = working if digest != self._first.get(name) else ()
            elif any(host in restarted for host in self._writers.get(name, ())):
                self._table.note(_KEPT, name)
        self._last = now

    def _digests(self) -> dict[str, int]:
        return {
            f"{owner}.{name}": self._digest(value, _DEPTH)
            for owner, variables in self._namespaces()
            for name, value in variables
            if not name.startswith("__") and (type(value) in _PLAIN or self._has_parts(value))
        }

    def _namespaces(self) -> Iterator[tuple[str, list[tuple[str, object]]]]:
        for name, module in self._modules.items():
            variables = [*own_names(module).items()]
            yield name, variables
            for _, value in variables:
                if issubclass(type(value), type) and value.__module__ == name:
                    yield f"{name}.{value.__qualname__}", [*vars(value).items()]

    def _has_parts(self, value: object) -> bool:
        kind = type(value)
        return issubclass(kind, _COLLECTIONS) or kind.__module__ in self._modules

    def _digest(self, value: object, depth: int) -> int:
        """It changes with the value, and when another object takes its place. It runs no code."""
        if type(value) in _PLAIN:
            return hash(value)
        if not (depth and self._has_parts(value)):
            return id(value)
        parts = gc.get_referents(value)
        inner = (self._digest(part, depth - 1) for part in islice(parts, _WIDTH))
        return hash((id(value), len(parts), *inner))


def kept_variables(table: SharedTable) -> list[str]:
    """The variables that a host has changed, and that its restart has left as they were."""
    return [name for (name,) in table.notes(_KEPT)]
