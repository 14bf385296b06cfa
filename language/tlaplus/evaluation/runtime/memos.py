"""Remembers results by the values that they depend on.

Most formulas read few variables, and those have far fewer values than the module has states.
"""

from __future__ import annotations

from contextlib import AbstractContextManager
from typing import Any

from quorate.language.base.attributes import replaced

_MAX_WEIGHT = 400_000
"""The most results and successor states that all memos of a module hold together."""
_TRIAL = 4096
"""A memo is given up if it has fewer than a quarter as many hits during so many misses."""
_LONG_TRIAL = 4 * _TRIAL


class Memo:
    """The `results` of one formula. Its user looks them up, and counts the `hits`."""

    __slots__ = ("_misses", "_pool", "hits", "is_active", "results")

    def __init__(self, pool: MemoPool) -> None:
        self.results: dict[Any, Any] = {}
        self.hits = 0
        self.is_active = pool.is_active
        self._misses = 0
        self._pool = pool
        pool.memos.append(self)

    def store(self, key: Any, result: Any, weight: int = 1) -> None:
        """Remember a result that was missing."""
        self._pool.reserve(weight)
        self.results[key] = result
        self._misses += 1
        if self._misses < self._pool.trial:
            return
        if self.hits < self._pool.trial // 4:
            self.is_active = False
            self.results.clear()
        self._misses = 0
        self.hits //= 2


class MemoPool:
    """Bounds the memory of some memos, by emptying all of them when they are full."""

    def __init__(self, is_active: bool) -> None:
        self.is_active = is_active
        self.memos: list[Memo] = []
        self.trial = _TRIAL
        self._weight = 0

    def patient(self) -> AbstractContextManager[None]:
        """Keep memos longer. Constants often filter one large set, so hits come a pass later."""
        return replaced(self, "trial", _LONG_TRIAL)

    def reserve(self, weight: int) -> None:
        """Make space for a result."""
        self._weight += weight
        if self._weight > _MAX_WEIGHT:
            self._weight = weight
            for memo in self.memos:
                memo.results.clear()
