"""Chooses the strides in which a program's own clock advances.

A program cannot list its timers. It only lets some seconds pass, and fires all that are due in
them. So the strides grow from 10 ms, and the state is read after each. A fast ticker makes long
strides slow. Real time may then end a wait, which counts against the code only past a horizon.
Most runs repeat the beginning of an earlier one, and take each of its waits in a single stride.

All timers fire during a wait, so `background` has to list every action that time alone can cause. A
fair one is demanded only while no other step comes, so a timer that each request puts off for ever
passes.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

_FIRST = 0.01  # seconds
_ROUND = 60.0  # seconds that background work gets at least
_MARGIN = 8  # times the longest wait so far
_PAUSE = 1800.0  # seconds that pass at the end of a run, if that is more than a round
_ROUNDS = 12  # of such a pause, after the first
_GROWTH = 2.5  # from one round of a pause to the next, and from one stride to the next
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
    """The longest time for which the state has stayed the same before it changed."""
    has_run_out: bool = False
    """True once a wait was cut short."""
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
        """The seconds that a wait must last before the code is blamed for work that is left."""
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
        span = idle.until(advance, _LONGEST if is_long else self.round)
        if span is None:
            self._in_vain[expected] += 1
        elif not span.before:
            span = span._replace(before=known.before)
        if idle.spent < _SLOW:  # One longer stride might pass for a hang.
            self._waits[history] = span or Span(0, self.round)
        return span


@dataclass
class IdleTime:
    """The time that has `passed` since the last step, and the real seconds `spent` on it."""

    timers: ProgramTimers
    stride: float = _FIRST
    passed: float = 0.0
    spent: float = 0.0
    _goal: float = 0.0
    _has_changed: bool = False
    _is_late: bool = False

    @property
    def goal(self) -> float:
        """The time at which the present round of a pause ends."""
        return self._goal or max(_PAUSE, self.timers.round) / _GROWTH**_ROUNDS

    def go_on(self, advance: Advance, *, leaps: bool) -> None:
        """Go on with a pause: to the end of its round or, unless it `leaps`, to the next change."""
        goal = self.goal
        watched = (lambda seconds: advance(seconds) and False) if leaps else advance
        self.until(watched, goal, limit=goal)
        self._goal = goal if self.passed < goal - _FIRST else min(goal * _GROWTH, _LONGEST)

    def until(self, advance: Advance, goal: float, limit: float = _LONGEST) -> Span | None:
        """Take strides until the state changes or a `goal` has passed. None goes past a `limit`."""
        while True:
            before = self.passed
            if self._stride(advance, round(max(min(self.stride, limit - before), _FIRST), 3)):
                return Span(before, self.passed)
            if self.passed >= goal - _FIRST or self.is_over:
                return None

    def _stride(self, advance: Advance, seconds: float) -> bool:
        """After a change the strides are shorter, so that few steps fall into one."""
        timers = self.timers
        began = time.monotonic()
        has_changed = advance(seconds)
        real_seconds = time.monotonic() - began
        if has_changed and not self._has_changed:
            self._has_changed = True
            timers.longest = max(timers.longest, self.passed)
        self.passed = round(self.passed + seconds, 3)
        self.spent += real_seconds
        if has_changed:
            self.stride = seconds / 4
        elif real_seconds < _SLOW:
            longest = (_GROWTH - 1) * self.passed + _FIRST
            self.stride = min(max(self.stride, _GROWTH * seconds), longest)
        is_hopeless = timers.has_run_out and self.passed < timers.horizon
        patience = _SLOW if is_hopeless else _PATIENCE
        self._is_late = self.spent >= patience and self.passed >= timers.round
        timers.has_run_out |= self.is_cut_short
        return has_changed

    @property
    def is_cut_short(self) -> bool:
        """True if real time has run out while a timer could still be expected."""
        return self._is_late and self.passed < self.timers.horizon

    @property
    def is_over(self) -> bool:
        """True once no timer is expected to have any work left, or none can be waited for."""
        return self.passed >= _LONGEST or self._is_late
