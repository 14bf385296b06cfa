"""The tests by which a step of a process confirms what its translation assumes of a class.

Python does not enforce declarations. So a loop or a call that was translated for a declared class
looks at the real object first, and ends in a limit if that behaves in another way.
"""

from __future__ import annotations

import sys
from collections import Counter, OrderedDict, deque
from collections.abc import Callable
from enum import Enum
from typing import Any

from ..collections.frozen import EmptyCollection, MutableCollection

VALUES = MutableCollection, EmptyCollection, tuple, frozenset, str, range, int
"""Classes whose objects never change, or give a loop a snapshot."""
_PLAIN = list, dict, deque, OrderedDict, Counter, bytes, bytearray
_ITERATING = {"__iter__", "__reversed__", "items", "keys", "values"}
_READING = {*_ITERATING, "__getitem__", "__missing__", "__contains__", "__len__", "get"}


class Source(Enum):
    """A kind of object for which a loop is translated."""

    VALUE = "never changes"
    UNSHARED = "never changes, or is held by nothing but one local"
    PASSIVE = "does not change when it is read"
    LIST = "is iterated by position, whatever changes"
    COLLECTION = "has an iterator of Python's own collections"


def fits(cls: type, kind: Source) -> bool:
    """True if the objects of a class are of some kind."""
    if issubclass(cls, VALUES) or kind in (Source.VALUE, Source.UNSHARED):
        return issubclass(cls, VALUES)
    if kind is Source.LIST and not issubclass(cls, list):
        return False
    if issubclass(cls, set):  # No result may depend on its order.
        return True
    special = _READING if kind is Source.PASSIVE else _ITERATING
    added = (one for one in cls.__mro__ if one not in _PLAIN)
    return issubclass(cls, _PLAIN) and all(special.isdisjoint(vars(one)) for one in added)


def _references(source: Callable[[], object]) -> int:
    return sys.getrefcount(source())


def _of_one_local() -> int:
    """The count of references for an object that nothing but a local has."""
    held: list[object] = []
    return _references(lambda: held)


def is_other_source(source: Callable[[], object], kind: str) -> bool:
    """True if a loop runs over an object that is not of the kind with this name."""
    try:
        if Source[kind] is Source.UNSHARED and _references(source) == _of_one_local():
            return False
        return not fits(type(source()), Source[kind])
    except (LookupError, AttributeError):  # The loop itself raises it, where a handler may take it.
        return False


def has_other_method(receiver: Any, cls: type, name: str) -> bool:
    """True if an object's method is not that of a class."""
    own = getattr(receiver, name)
    declared = getattr(cls, name)
    return getattr(own, "__func__", own) is not getattr(declared, "__func__", declared)
