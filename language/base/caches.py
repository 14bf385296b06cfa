"""Caches of facts about a class that depend on the globals of its module.

A caller of the library can change these between two calls, as by running a cell again.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import TypeVar

R = TypeVar("R")

_clearers: list[Callable[[], None]] = []


def depends_on_globals(cached: functools._lru_cache_wrapper[R]) -> Callable[..., R]:
    """Decorate a cached function, so that `forget_globals` clears it."""
    _clearers.append(cached.cache_clear)
    return cached


def forget_globals() -> None:
    """Clear the caches that depend on the globals of users' modules."""
    for clear in _clearers:
        clear()
