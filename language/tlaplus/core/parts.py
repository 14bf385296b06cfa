"""Paths to the parts of a value that something reads.

A path has a step for each level: a key, or `EACH` for all results of a function and all elements of
a set. All of the value at its end is read. A last step `OUTLINE` reads no more than the domain of a
function, whether a set is empty, and any other value.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from .values import Function, Value, function_of, pairs_of

Path = tuple[Value, ...]
Paths = frozenset[Path]

EACH = ("each",)
OUTLINE = ("outline",)
WHOLE: Path = ()


def below(paths: Iterable[Path], key: Value) -> Paths:
    """The paths into the part at a key. For `EACH`, the paths into all parts."""
    return frozenset(path[1:] for path in paths if not path or path[0] in (key, EACH))


@lru_cache(maxsize=1 << 16)
def projected(paths: Paths, value: Value) -> Value:
    """A value with 0 in place of each part that no path reads."""
    if not paths:
        return 0
    if WHOLE in paths or type(value) not in (frozenset, tuple, Function):
        return value
    if type(value) is frozenset:
        return frozenset(projected(below(paths, EACH), element) for element in value)
    return function_of((key, projected(below(paths, key), part)) for key, part in pairs_of(value))
