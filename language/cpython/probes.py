"""Finds the values of a parameter that has too many to try, by watching the guards of its step.

A `ParameterProbe` stands for every value that the step does not name. It can be compared, and
nothing else. If the step is disabled for it, only the values that it was compared with can enable
the step.
"""

from __future__ import annotations

import math
import sys
import threading
from collections import deque
from collections.abc import Callable
from typing import Any, NoReturn

from ..collections.collections import Bag, Map, Seq, Set
from ..collections.frozen import FrozenSet
from ..values.core import FrozenMap
from .library import SetVariableValue

_LISTS: list[Any] = [set, frozenset, dict, range, tuple, list, deque, type({}.keys())]
_LISTS += [type({}.items()), Set, SetVariableValue, FrozenSet, Seq, Map, Bag, FrozenMap]
_SEARCHES = {id(cls.__contains__) for cls in _LISTS}


class ProbeRangeSplit(BaseException):
    """A probe was compared with a number: ints below `at` and the others take separate ways."""

    def __init__(self, probe: ParameterProbe, at: float) -> None:
        self.probe = probe
        self.at = at


class ProbeValueNeeded(BaseException):
    """A step needs the value of a probe itself."""


class _ParameterProbeContext(threading.local):
    """While a step runs on probes: a function that tries each of some options in turn."""

    either: Callable[[list[Any]], Any] | None = None
    raised: BaseException | None = None
    """The exception that a probe has raised in this run. A step's `except` cannot take it back."""


probing = _ParameterProbeContext()


def _raise(error: BaseException) -> NoReturn:
    probing.raised = probing.raised or error
    raise error


def _needed(*_: object, **__: object) -> NoReturn:
    _raise(ProbeValueNeeded())


def caught() -> None:
    """Look at an exception in flight: code in C answers a probe with a TypeError."""
    if probing.either is not None and isinstance(sys.exception(), TypeError):
        _needed()


class ParameterProbe:
    """Any value of a parameter but those in `met`. If it may be an int, `span` is its range."""

    __slots__ = ("_met", "_span")
    _met: list[Any]
    _span: tuple[float, float] | None

    def __init__(self, met: list[Any], span: tuple[float, float] | None) -> None:
        object.__setattr__(self, "_met", met)
        object.__setattr__(self, "_span", span)

    __getattr__ = __setattr__ = __bool__ = __repr__ = __format__ = _needed
    __class__ = property(_needed)

    def __eq__(self, other: object) -> bool:
        if type(other) is ParameterProbe:
            _needed()
        self._met.append(other)
        return False

    __hash__ = _needed

    def __lt__(self, other: Any) -> bool:
        return _is_below(self, other, 0)

    def __le__(self, other: Any) -> bool:
        return _is_below(self, other, 1)

    def __gt__(self, other: Any) -> bool:
        return not _is_below(self, other, 1)

    def __ge__(self, other: Any) -> bool:
        return not _is_below(self, other, 0)


def _is_below(probe: ParameterProbe, other: Any, more: int) -> bool:
    """`probe < other + more`. The ranges are split until the answer is the same for all of them."""
    theirs: tuple[float, float] | None = (other, other) if type(other) is int else None
    if type(other) is ParameterProbe:
        theirs = other._span
    if probe._span is None or theirs is None:
        _needed()
    low, high = probe._span
    least = theirs[0] + more
    most = theirs[1] + more
    if high < least or low >= most:
        return bool(high < least)
    if high >= most and math.isfinite(most):
        _raise(ProbeRangeSplit(probe, most))
    if least <= low and math.isfinite(low):
        _raise(ProbeRangeSplit(other, low + 1 - more))
    assert probing.either is not None
    return bool(probing.either([False, True]))


def is_listing(items: object) -> bool:
    """True for a collection that contains what a loop over it gives, and nothing else."""
    return id(getattr(type(items), "__contains__", None)) in _SEARCHES


def contains(item: Any, items: Any) -> bool:
    """`item in items`. While there are probes it compares each element, and hashes nothing."""
    if probing.either is None or not is_listing(items):
        return item in items
    return any(item is one or item == one for one in items)


def getter(items: Any) -> Any:
    """`items.get`. While there are probes it compares each key."""
    if probing.either is None or not (is_listing(items) and hasattr(items, "keys")):
        return items.get
    return lambda key, default=None: items[key] if contains(key, items) else default


def is_same(one: Any, other: Any) -> bool:
    """`one is other`."""
    if type(one) is ParameterProbe or type(other) is ParameterProbe:
        return bool(one == other if type(one) is ParameterProbe else other == one)
    return one is other


def seen(value: Any) -> Any:
    """The subject of `match` or `type`, which look at an object without calling it."""
    parts = value if type(value) in (tuple, list) else [value]
    return _needed() if any(type(one) is ParameterProbe for one in parts) else value
