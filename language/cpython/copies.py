"""Keeps `Set`, `Seq`, `Map` and `Bag` values where Python's own collections and objects hold them.

A list or dict does not tell what is stored in it. So the step is traced, and after each store or
call, every value that has arrived in such a place is replaced by a copy.
"""

from __future__ import annotations

import contextlib
import dis
import sys
from collections import deque
from collections.abc import Callable, Container, Iterator, Mapping
from types import FrameType
from typing import Any

from ..values.tuples import assembled, field_names
from .declared_types import DeclaredType, StoreMode
from .library import LIBRARY, is_frozen
from .object_structure import attributes_of, is_written_in_python

_STORING = {
    code
    for name, code in dis.opmap.items()
    if name.startswith(("CALL", "PRECALL", "STORE_ATTR", "STORE_S", "BINARY_OP"))
}
_SCALARS = {int, bool, str, float, type(None)}


class StateCollectionCopies:
    """The values in the variables of one live spec, whose attributes are `own`.

    `restored` has the objects of the variables that are read only later.
    """

    def __init__(
        self, own: dict[str, Any], declared: Mapping[str, DeclaredType], restored: Mapping[int, Any]
    ) -> None:
        self._own = own
        self._declared = declared
        self._restored = restored
        self._places: dict[tuple[int, int], tuple[object, ...]] = {}
        """By the `id` of a holder and of its item: the item's key, and both objects."""
        self._before = self._places
        self._seen: set[int] = set()
        self._names: set[str] = set()
        self._loaded = 0
        self._due = self._copying = False
        self.settle(first=True)

    @contextlib.contextmanager
    def made(self, files: Container[str]) -> Iterator[None]:
        """Within it, the code of some files stores copies."""

        def watch(frame: FrameType, event: str, _: Any) -> Any:
            if frame.f_code.co_filename not in files:
                return None
            frame.f_trace_opcodes = True
            if self._due or self._loaded != len(self._own):
                self.settle()
            self._due = event != "opcode" or frame.f_code.co_code[frame.f_lasti] in _STORING
            return watch

        outer = sys.gettrace()
        sys._getframe().f_trace_opcodes = True  # Python 3.12 looks for one such frame at first.
        sys.settrace(watch)
        try:
            yield
        finally:
            sys.settrace(outer)

    def settle(self, *, first: bool = False) -> None:
        """Copy the values that have arrived since the last time."""
        self._before = self._places
        self._places = {}
        self._seen = set()
        self._loaded = len(self._own)
        for name, declared in self._declared.items():
            if name in self._own and not isinstance(value := self._own[name], LIBRARY):
                self._copying = name in self._names or not (
                    first or any(value is one for one in self._restored.values())
                )
                self._names.add(name)
                self._own[name] = self._item(self._own, name, value, declared, name, stays=True)

    def _item(
        self, holder: Any, key: Any, item: Any, kind: DeclaredType, subject: str, *, stays: bool
    ) -> Any:
        """The object to keep in a place. `stays` is False if a twin has the older claim to it."""
        if type(item) in _SCALARS or item is holder:
            return item
        kind = kind.variant(item)
        known = not self._copying or (stays and (id(holder), id(item)) in self._before)
        if isinstance(item, LIBRARY) or kind.is_library:
            item = item if known else kind.stored(item, subject, StoreMode.SHARED)
        elif isinstance(item, tuple) or is_frozen(type(item)):
            item = self._immutable(item, kind, subject, known=known)
        elif id(item) not in self._seen:
            self._seen.add(id(item))
            self._mutable(item, kind, subject)
        self._places[id(holder), id(item)] = key, holder, item
        return item

    def _mutable(self, holder: Any, kind: DeclaredType, subject: str) -> None:
        items, put = _items(holder)
        there = {id(item): key for key, item in reversed(items.items())}
        for key, item in items.items():
            if (place := self._before.get((id(holder), id(item)))) and place[0] == key:
                there[id(item)] = key
        for key, item in items.items():
            stays = there[id(item)] == key
            found = self._item(holder, key, item, kind.inner(key), subject, stays=stays)
            if found is not item:
                put(holder, key, found)

    def _immutable(self, holder: Any, kind: DeclaredType, subject: str, *, known: bool) -> Any:
        if hasattr(type(holder), "__quorate_record__"):
            return holder
        if isinstance(holder, tuple):
            items = dict(zip(getattr(holder, "_fields", range(len(holder))), holder, strict=True))
        else:
            items = {name: getattr(holder, name, None) for name in field_names(holder)}
        found = {
            key: self._item(holder, key, item, kind.inner(key), subject, stays=known)
            for key, item in items.items()
        }
        if all(found[key] is item for key, item in items.items()):
            return holder
        made = assembled(type(holder), found.values())
        self._places.update({(id(made), id(one)): (key, made, one) for key, one in found.items()})
        return made


def _items(holder: Any) -> tuple[dict[Any, Any], Callable[[Any, Any, Any], None]]:
    """The places of a mutable object, and a way to store into them that its class does not see."""
    if isinstance(holder, dict):
        return dict(dict.items(holder)), dict.__setitem__
    if isinstance(holder, list | deque):
        base: Any = list if isinstance(holder, list) else deque
        return dict(enumerate(base.__iter__(holder))), base.__setitem__
    plain = is_written_in_python(holder) and not hasattr(type(holder), "lose_volatile")
    return attributes_of(holder) if plain else {}, object.__setattr__
