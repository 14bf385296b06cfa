"""Collects the reads and writes of the current step, and gives their objects identities."""

from __future__ import annotations

import sys
import threading
import weakref
from collections.abc import Hashable
from dataclasses import dataclass, field
from typing import Any

from .steps import WHOLE, Identity, Step

SIZE = Identity(-2)
"""The part of a collection that is its length and, for a dict, the order of its keys."""
_UNUSED = max(map(sys.getrefcount, {0: object()}.values()))


@dataclass(slots=True)
class NativeWork:
    """The native part of an instruction. If it calls Python, it may go on in a later step."""

    uses_contents: bool = False
    """True if it uses a collection, which other threads may have changed by then."""
    uses_results: bool = False
    """True if it looks into the values that Python returns to it."""
    generators: list[Identity] = field(default_factory=list)


class AccessLog:
    """The accesses of one run.

    An address must not pass to another object unnoticed. So objects without weak references are
    held, and are let go before any step could tell: when it ends, and before it does anything
    opaque. A finalizer that runs then is late, which the recorder sees by `releasing`.
    """

    def __init__(self) -> None:
        self.step = Step((), is_opaque=True)
        self.work = NativeWork()
        self.numbered = 0
        self.releasing: int | None = None
        """The thread that is letting go of objects."""
        self._objects: dict[int, Identity] = {}
        self._keys: dict[Hashable, Identity] = {}
        self._held: dict[int, object] = {}
        self._watched: dict[int, weakref.ref[Any]] = {}

    def known(self, value: object) -> Identity | None:
        """The identity of an object, if it has one."""
        watched = self._watched.get(id(value))
        if watched is not None and watched() is None:
            del self._watched[id(value)]
            del self._objects[id(value)]
        return self._objects.get(id(value))

    def identity(self, value: object) -> Identity:
        """The identity of an object."""
        if (found := self.known(value)) is None:
            found = self._objects[id(value)] = self._next(type(value).__name__)
            if type(value).__weakrefoffset__:
                self._watched[id(value)] = weakref.ref(value)
            else:
                self._held[id(value)] = value
        return found

    def key(self, key: Hashable) -> Identity:
        """The part for a key or an index. It may be another in each run, as an address is."""
        return self._keys.get(key) or self._keys.setdefault(key, self._next(""))

    def name(self, name: str) -> Identity:
        """The part for an attribute or a global variable."""
        return self._keys.get(name) or self._keys.setdefault(name, self._next(name))

    def _next(self, kind: str) -> Identity:
        self.numbered += 1
        return Identity(self.numbered - 1, kind)

    def read(self, value: object, part: Identity = WHOLE) -> None:
        """Note a read."""
        self.step.reads.add((self.identity(value), part))

    def write(self, value: object, part: Identity = WHOLE) -> None:
        """Note a write, which includes a read."""
        self.step.writes.add((self.identity(value), part))

    def opaque(self) -> None:
        """Note that the step is about to do something that is not followed."""
        self.step.is_opaque = True
        self.work.uses_contents = True
        self.release()

    def release(self) -> None:
        """Let go of the objects that the program has dropped."""
        held = self._held
        while _UNUSED in (counts := list(map(sys.getrefcount, held.values()))):
            unused = [key for key, count in zip(held, counts, strict=True) if count == _UNUSED]
            self.releasing = threading.get_ident()
            for address in unused:
                del self._objects[address]
                sys.call_tracing(held.__delitem__, (address,))
            self.releasing = None

    def close(self) -> None:
        """Let go of all objects."""
        self._held.clear()
        self._watched.clear()
        self._objects.clear()
