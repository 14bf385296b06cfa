"""Notices objects of the code that go on working after their host has crashed."""

from __future__ import annotations

import gc
import weakref
from collections.abc import Callable, Iterable
from types import MethodType, ModuleType

from .module_state import ModuleState
from .table import SharedTable

HAS_HOSTS = "has hosts"
_OUTLIVED = "outlived"
_HANDED_OVER = "handed over"


class HostedObjects:
    """The objects that the adapter has made or called in the hosts of one session.

    An object that is given to another one of its host is a store, and is meant to survive.
    """

    def __init__(self, table: SharedTable) -> None:
        self.table = table
        self.entered: list[str] = []
        self.lives: dict[str, int] = {}
        self.modules: ModuleState | None = None
        self._in_step: set[str] = set()
        self._down: set[str] = set()
        self._known: dict[tuple[str, int], tuple[Callable[[], object], int]] = {}
        self._newest: dict[tuple[str, type], Callable[[], object]] = {}
        self._working: dict[tuple[str, type], tuple[Callable[[], object], int]] = {}

    def enter(self, host: str) -> None:
        """Hear that the adapter calls code in a host."""
        self.entered.append(host)
        self._in_step.add(host)

    def follow(self, modules: Iterable[ModuleType]) -> None:
        """Begin to follow the variables of the code's modules, once the session has started."""
        self.modules = ModuleState(self.table, modules)
        self._in_step.clear()

    def end_step(self) -> None:
        """Hear that a step has ended."""
        if self.modules is not None:
            self.modules.after_step(self._in_step - self._down, self._in_step & self._down)
            self._down -= self._in_step
            self._in_step.clear()

    def crash(self, host: str) -> None:
        """Begin a new life of a host."""
        self._in_step.discard(host)
        self._down.add(host)
        self.table.note(HAS_HOSTS)
        self.lives[host] = self.lives.get(host, 0) + 1

    def made(self, target: object, parts: Iterable[object]) -> None:
        """Note an object of the present life, with the objects that it is made of."""
        host = self.entered[-1]
        reference = weakref.ref(target) if type(target).__weakrefoffset__ else lambda: target
        self._known[host, id(target)] = reference, self.lives.get(host, 0)
        self._newest[host, type(target)] = reference
        for part in parts:
            kind = type(part.__self__ if type(part) is MethodType else part)
            if kind is not type(target) and kind.__module__ != "builtins":
                self.table.note(_HANDED_OVER, host, kind.__name__)

    def called(self, target: object, *, has_memory: bool) -> None:
        """Note that the adapter lets an object take a step."""
        host = self.entered[-1]
        reference, life = self._known.get((host, id(target)), (None, 0))
        if reference is None or reference() is not target:
            parts = gc.get_referents(target)
            self.made(target, [*parts, *gc.get_referents(*(x for x in parts if type(x) is dict))])
        elif has_memory and life < self.lives.get(host, 0):
            self.table.note(_OUTLIVED, host, type(target).__name__)
        if has_memory:
            self._working[host, type(target)] = self._known[host, id(target)]

    def restarted(self, *, has_run_code: bool) -> None:
        """Note the old objects that a restart has left in their places, even if no step follows.

        If it `has_run_code`, those are the ones whose replacements were thrown away.
        """
        for (host, kind), (old, life) in self._working.items():
            is_replaced = has_run_code and self._newest[host, kind]() is not None
            if life < self.lives.get(host, 0) and old() is not None and not is_replaced:
                self.table.note(_OUTLIVED, host, kind.__name__)


def survivors(table: SharedTable) -> list[str]:
    """The classes whose objects have kept their memory through a crash."""
    outlived = table.notes(_OUTLIVED)
    return sorted({kind for host, kind in outlived if not table.has(_HANDED_OVER, host, kind)})
