"""Chooses the strides in which a program's own clock advances.

A program cannot list its timers. It only lets some seconds pass, and fires all that are due in
them. So the strides grow from 10 ms, and the state is read after each. A fast ticker makes long
strides slow. Real time may then end a wait, but such a wait never counts against the code.
Most runs repeat the beginning of an earlier one, and take each of its waits in a single stride.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

_FIRST = 0.01  # seconds
_ROUND = 60.0  # seconds that background work gets at least
_MARGIN = 4  # times the longest wait so far
_GROWTH_IN_ROUND = 1.0  # of the time that has passed
_GROWTH = 1.5
_BUSY_GROWTH = 1.1  # of a stride that has changed the state, so that few steps fall into one
_DAY = 86_400.0
_LONGEST = 2 * 365 * _DAY
_NEVER = 1000  # times the longest wait so far
_SLOW = 0.25  # real seconds of a stride, after which the next is no longer
_PATIENCE = 5.0  # real seconds of a wait, until the first has ended that way
_LONG_WAITS = 2  # that an action gets in vain

Advance = Callable[[float], bool]
"""Lets some seconds pass. Returns True if the state has changed."""


class Span(NamedTuple):
    """The seconds after which the state was still the same, and those after which it was not."""

    before: float
    after: float


@dataclass
class ProgramTimers:
    """What all sessions have shown of a program's timers."""

    longest: float = 0.0
    """The longest wait that has ended with a change."""
    has_run_out: bool = False
    """True once real time has ended a wait."""
    is_seen: dict[str, bool] = field(default_factory=dict)
    """For each action of the background, True once a timer has taken it."""
    _in_vain: Counter[str] = field(default_factory=Counter)
    _waits: dict[int, Span] = field(default_factory=dict)

    @property
    def round(self) -> float:
        """The seconds in which every timer that was seen so far does its work."""
        return min(max(_ROUND, _MARGIN * self.longest), _LONGEST)

    @property
    def horizon(self) -> float:
        """The seconds after which a timer's work is taken never to come."""
        if not (self.is_seen and all(self.is_seen.values())):
            return _LONGEST
        return min(max(_DAY, _NEVER * self.longest), _LONGEST)

    def change(self, advance: Advance, history: int, expected: str = "") -> Span | None:
        """Let a round pass, or less if the state changes. `history` is a hash of the run so far.

        The timer of an `expected` action may be slower than any before it, so that gets more.
        """
        known = self._waits.get(history, Span(0, _FIRST))
        idle = IdleTime(self, growth=_GROWTH_IN_ROUND, stride=known.after)
        is_long = bool(expected) and self._in_vain[expected] < _LONG_WAITS
        while idle.passed < self.round or (is_long and not idle.is_over):
            before = idle.passed
            if idle.advance(advance):
                self._waits[history] = Span(before or known.before, idle.passed)
                return self._waits[history]
        self._waits[history] = Span(0, self.round)
        self._in_vain[expected] += 1
        return None


@dataclass
class IdleTime:
    """The time that has `passed` since the last step, and the next `stride`."""

    timers: ProgramTimers
    growth: float = _GROWTH
    passed: float = 0.0
    stride: float = _FIRST
    is_cut_short: bool = False
    """True if real time has run out before every timer could fire."""
    _has_changed: bool = False
    _spent: float = 0.0

    def advance(self, advance: Advance) -> bool:
        """Take the next stride. True if the state has changed."""
        timers = self.timers
        began = time.monotonic()
        has_changed = advance(self.stride)
        real_seconds = time.monotonic() - began
        self.passed = round(self.passed + self.stride, 3)
        self._spent += real_seconds
        if has_changed and not self._has_changed:
            self._has_changed = True
            timers.longest = max(timers.longest, self.passed)
        if real_seconds < _SLOW:
            longer = self.stride * (_BUSY_GROWTH if has_changed else 1 + self.growth)
            self.stride = round(min(longer, max(self.passed * self.growth, _FIRST)), 3)
        patience = _SLOW if timers.has_run_out else _PATIENCE
        self.is_cut_short = self._spent >= patience and timers.round <= self.passed < timers.horizon
        timers.has_run_out |= self.is_cut_short
        return has_changed

    @property
    def is_over(self) -> bool:
        """True once no timer is expected to have any work left, or none can be waited for."""
        return self.passed >= self.timers.horizon or self.is_cut_short
