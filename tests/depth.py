"""The depth of a run: `pytest --deep` gives the same test functions more and larger cases.

A test says what it takes at either depth, and never asks which one it is: `tests/meta` holds that.
"""

from collections.abc import Iterable
from typing import TypeVar

T = TypeVar("T")

_deep = False


def set_depth(*, deep: bool) -> None:
    """Called by `conftest.py`, before any test is collected."""
    global _deep
    _deep = deep


def by_depth(shallow: T, deep: T) -> T:
    """One of two counts, sizes or lists of cases."""
    if not shallow:
        raise ValueError(f"a shallow run on {shallow!r} cannot fail")
    return deep if _deep else shallow


def when_deep(*cases: T) -> tuple[T, ...]:
    """Further cases, to be unpacked beside those that always run: `[3, *when_deep(5, 8)]`."""
    return cases if _deep else ()


def sample(cases: Iterable[T], count: int) -> list[T]:
    """All cases in a deep run; otherwise `count` of them, evenly spaced from the first."""
    every = list(cases)
    few = min(count, len(every))
    return by_depth([every[at * len(every) // few] for at in range(few)], every)
