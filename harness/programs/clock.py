"""Chooses the strides in which a program's own clock advances.

A program cannot list its timers. It only lets some seconds pass, and fires all that are due in
them. So the strides grow from 10 ms, and the state is read after each.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import dataclass

_FIRST = 0.01  # seconds
_ROUND = 600.0  # seconds that background work gets in one step
_GROWTH_IN_ROUND = 0.5  # of the time that has passed
_GROWTH = 1.5
_LONGEST = 2 * 365 * 86_400.0
_SLOW = 0.25  # real seconds of a stride, after which the next is no longer
_PATIENCE = 5.0  # real seconds, in which a ticker fires far more often than one of Python must


def strides_of_round() -> Iterator[float]:
    """Yield the strides in which background work may change the state."""
    idle = IdleTime(growth=_GROWTH_IN_ROUND)
    while idle.passed < _ROUND and not idle.is_over:
        began = time.monotonic()
        yield min(idle.stride, _ROUND - idle.passed)
        idle.note(time.monotonic() - began)


@dataclass
class IdleTime:
    """The time that has `passed` since the last step, and the next `stride`, as a share of it."""

    passed: float = 0.0
    stride: float = _FIRST
    growth: float = _GROWTH
    _spent: float = 0.0

    def note(self, real_seconds: float) -> None:
        """Note that the stride has been taken."""
        self.passed += self.stride
        self._spent += real_seconds
        if real_seconds < _SLOW:
            self.stride = round(max(self.passed * self.growth, _FIRST), 3)

    @property
    def is_over(self) -> bool:
        """True once no timer is expected to have any work left."""
        return self.passed >= _LONGEST or self._spent >= _PATIENCE
