"""Finds the values of a parameter that has too many to try, by watching the guards of its step.

A `Probe` stands for every value that the step does not name. If the step is disabled for it, only
the values that it was compared with can enable the step.
"""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable
from typing import Any, NoReturn

from ..collections import Bag, Map, Seq, Set
from ..values import FrozenMap

_SEARCHED = set, frozenset, dict, Set, Seq, Map, Bag, FrozenMap, range, tuple, list, deque
_SEARCHED += type({}.keys()), type({}.items())  # type: ignore[assignment]


class Split(BaseException):
    """A probe was compared with a number: ints below `at` and the others take separate ways."""

    def __init__(self, probe: Probe, at: int) -> None:
        self.probe, self.at = probe, at


class Needed(BaseException):
    """A step needs the value of a probe itself."""


class _Probing(threading.local):
    """While a step runs on probes: a function that tries each of some options in turn."""

    either: Callable[[list[Any]], Any] | None = None


probing = _Probing()


def _either(options: list[Any]) -> Any:
    assert probing.either is not None
    return probing.either(options)


class _OfUnknown(type):
    """Makes `type(probe) == C` go both ways, too."""

    def __eq__(cls, other: object) -> bool:
        return cls is other or (probing.either is not None and bool(Unknown()))

    __hash__ = type.__hash__


class Unknown(metaclass=_OfUnknown):
    """A value that depends on a probe. A test of it goes both ways."""

    __slots__ = ()

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return Unknown()

    def __bool__(self) -> bool:
        return bool(_either([False, True]))

    def _unknown(self, *_: object) -> Any:
        return Unknown()

    def _needed(self, *_: object, **__: object) -> NoReturn:
        raise Needed

    __class__ = property(_needed)


for _name in ("eq", "ne", "lt", "le", "gt", "ge", "getitem", "neg", "add", "sub", "mul", "mod"):
    setattr(Unknown, f"__{_name}__", Unknown._unknown)
for _name in ("hash", "index", "iter", "call", "str", "format", "setattr"):
    setattr(Unknown, f"__{_name}__", Unknown._needed)


class Probe(Unknown):
    """Any value of a parameter but those in `met`. An int lies between `low` and `high`."""

    __slots__ = ("_classes", "_high", "_low", "_met")
    _classes: list[type]
    _met: list[Any]
    _low: float
    _high: float

    def __init__(self, met: list[Any], classes: list[type], low: float, high: float) -> None:
        for name, value in zip(Probe.__slots__, (classes, high, low, met), strict=True):
            object.__setattr__(self, name, value)

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        """Any of the classes of its values."""
        if not self._classes:
            raise Needed
        return _either(self._classes)  # type: ignore[no-any-return]

    def __eq__(self, other: object) -> Any:
        if issubclass(type(other), Unknown):
            return Unknown()
        self._met.append(other)
        return False

    def __ne__(self, other: object) -> Any:
        return not self == other

    def __hash__(self) -> NoReturn:
        raise Needed

    def _below(self, other: Any, more: int) -> Any:
        if type(other) is not int or self._classes not in ([], [int]):
            return Unknown()
        if self._low < other + more <= self._high:
            raise Split(self, other + more)
        return self._high < other + more

    def __lt__(self, other: Any) -> Any:
        return self._below(other, 0)

    def __le__(self, other: Any) -> Any:
        return self._below(other, 1)

    def __gt__(self, other: Any) -> Any:
        return not self._below(other, 1)

    def __ge__(self, other: Any) -> Any:
        return not self._below(other, 0)


def contains(item: Any, items: Any) -> bool:
    """`item in items`. While there are probes it compares each element, and hashes nothing."""
    if probing.either is None:
        return item in items
    if issubclass(type(items), Unknown):
        return bool(Unknown())
    if isinstance(items, _SEARCHED):
        return any(item is one or item == one for one in items)
    return item in items


def getter(items: Any) -> Any:
    """`items.get`. While there are probes it compares each key."""
    if probing.either is None or not isinstance(items, dict | Map | FrozenMap):
        return items.get
    return lambda key, default=None: items[key] if contains(key, items) else default


def is_same(one: Any, other: Any) -> bool:
    """`one is other`."""
    if probing.either is not None:
        for this, that in ((one, other), (other, one)):
            if issubclass(type(this), Unknown):
                return bool(this == that)
            if this is Probe or this is Unknown:  # the result of `type(...)`
                return bool(Unknown())
    return one is other
