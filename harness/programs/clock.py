"""Chooses the strides in which a program's own clock advances.

A program cannot list its timers. It only lets some seconds pass, and fires all that are due in
them. So the strides double from 10 ms, and the state is read after each. A fast ticker makes long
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
_PAUSE = 1800.0  # seconds that pass at least at the end of a run, unless the state keeps changing
_WAITS = 13  # that make up such a pause
_GROWTH = 2.5  # from one of them to the next
_MOST_CHANGES = 1000  # in a pause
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
        is_long = bool(expected) and self._in_vain[expected] < _LONG_WAITS
        idle = IdleTime(self, stride=known.after)
        if span := idle.until(advance, _LONGEST if is_long else self.round):
            self._waits[history] = span._replace(before=span.before or known.before)
            return self._waits[history]
        self._waits[history] = Span(0, self.round)
        self._in_vain[expected] += 1
        return None


@dataclass
class IdleTime:
    """The time that has `passed` since the last step, and the next `stride`."""

    timers: ProgramTimers
    passed: float = 0.0
    stride: float = _FIRST
    is_cut_short: bool = False
    """True if real time, or a state that never rests, has ended it before each timer could fire."""
    _goal: float = 0.0
    _changes: int = 0
    _spent: float = 0.0

    def go_on(self, advance: Advance) -> None:
        """Wait for the next change, and each time for longer than before."""
        first = max(_PAUSE, self.timers.round) / _GROWTH**_WAITS
        self._goal = min(max(self._goal, first) * _GROWTH, _LONGEST)
        self.until(advance, self._goal)

    def until(self, advance: Advance, goal: float) -> Span | None:
        """Take strides until the state changes, or until a `goal` has passed."""
        while True:
            before = self.passed
            if self._stride(advance, round(max(min(self.stride, goal - before), _FIRST), 3)):
                return Span(before, self.passed)
            if self.passed >= goal or self.is_over:
                return None

    def _stride(self, advance: Advance, seconds: float) -> bool:
        """After a change the strides are shorter, so that few steps fall into one."""
        timers = self.timers
        began = time.monotonic()
        has_changed = advance(seconds)
        real_seconds = time.monotonic() - began
        self.passed = round(self.passed + seconds, 3)
        self._spent += real_seconds
        if has_changed:
            timers.longest = max(timers.longest, 0 if self._changes else self.passed)
            self._changes += 1
            self.stride = seconds / 4
        elif real_seconds < _SLOW:
            self.stride = min(max(self.stride, 2 * seconds), self.passed)
        patience = _SLOW if timers.has_run_out else _PATIENCE
        is_late = self._spent >= patience and timers.round <= self.passed < timers.horizon
        timers.has_run_out |= is_late
        self.is_cut_short = is_late or self._changes >= _MOST_CHANGES
        return has_changed

    @property
    def is_over(self) -> bool:
        """True once no timer is expected to have any work left, or none can be waited for."""
        return self.passed >= self.timers.horizon or self.is_cut_short
