"""Looks for runs of a spec that a log may be the log of.

What is kept is the set of all states that are possible after the events so far. An event leads each
of them on directly, as long as it can; most logs need nothing else. Where no state lets the event
happen, something happened that the log does not say, or in another order: then the way is looked
for again from earlier and earlier on, with every unlogged step before every event, and at last from
the start in every order that is allowed. Where too many states are possible at once, one way is
followed at a time (`depth_first.py`).
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from functools import cached_property

from quorate.language.values.core import State
from quorate.support.limits import Limit, LimitReached
from quorate.support.memory import without_collector
from quorate.support.plurals import counted

from .depth_first import DepthFirstLogSearch
from .independence import EventIndependence
from .log import LogEvent
from .moves import LogMatchPoint, LogStepper, States
from .order import Cut, EventOrder
from .renaming import NodeSymmetry

NEAR = 1000
"""The most events to back up by before the search restarts from the beginning."""


ABREAST = 100
"""States that are followed at once, at most."""


class _TooManyStatesError(Exception):
    """More states are possible than can be followed at once."""


class LogMatchSearch(LogStepper):
    """The search for a run that matches one log."""

    @without_collector()
    def run(self) -> LogEvent | None:
        """Go as far as possible; the event that cannot come next, None at the end of the log.

        `trail` has the positions passed, the last one furthest on; `possible`, once an event cannot
        come next, all states found there. Raises LimitReached.
        """
        self._window = self.limits.window
        self.trail = [self._start()]
        for state in self.trail[0].states:
            self._note_if_full(state)
        try:
            return self._abreast()
        except _TooManyStatesError:
            return self._in_depth()

    def _afresh(self) -> None:
        """Reset the limits; states that one has cut off stay lost unless the search goes back."""
        self.effort = 0
        if self.unlogged or self.runs.order is not EventOrder.LOG:
            self._cut_short = ""

    def _start(self) -> LogMatchPoint:
        states = tuple(filter(self.claims.allow_start, self.steps.initial_states()))
        return LogMatchPoint(self.runs.start, states, 0)

    @cached_property
    def independence(self) -> EventIndependence:
        """The analysis of events that commute."""
        actions = self.steps.actions
        universe = self.steps.universe
        return EventIndependence(
            self.runs, actions, universe, self.growing, self.unlogged, self.heeded
        )

    def may_be_first(self, event: LogEvent, cut: Cut) -> bool:
        """See `EventIndependence`."""
        return self.independence.may_be_first(event, cut)

    def symmetry(self) -> NodeSymmetry:
        """The nodes that the spec treats alike."""
        return NodeSymmetry(self.steps.ir, self.steps.universe, self.heeded)

    def _in_depth(self) -> LogEvent | None:
        """Search depth-first, from the earliest position whose states are all known."""
        self._afresh()
        if self.runs.order is not EventOrder.LOG:
            self.trail = [self._start()]
        depth = DepthFirstLogSearch(self, self.symmetry())
        try:
            if depth.run():
                return None
        finally:
            self.trail = [LogMatchPoint(depth.cut, tuple(depth.states), depth.count)]
            self.possible = ()
        if self._cut_short or self._held_back:
            raise LimitReached(self._cut_short or self._near_only(), Limit.STATES)
        head = next(self.runs.next(depth.cut), None)
        return self.runs.waiting(depth.cut) if head is None else head[0]

    def _near_only(self) -> str:
        return f"no event was moved by more than {counted(self.limits.window, 'other')}"

    def _abreast(self) -> LogEvent | None:
        """The way of all possible states at once. Raises _TooManyStatesError."""
        while True:
            self._afresh()
            self.watch()
            here = self.trail[-1]
            head = next(self.runs.next(here.cut), None)
            if head is None:
                return self.runs.waiting(here.cut)
            event, cut = head
            states = self.after(here.states, event)
            if states:
                self._keep(LogMatchPoint(cut, states, here.count + 1))
            elif (found := self._get_past(event)) is not None:
                self.possible = ()
                self._keep(found)
            elif self._cut_short:
                raise LimitReached(self._cut_short, Limit.STATES)
            else:
                return event

    def _keep(self, position: LogMatchPoint) -> None:
        if len(position.states) > min(ABREAST, self.limits.states):
            raise _TooManyStatesError
        self.trail.append(position)
        if not self.unlogged:  # the search never backs up beyond the window
            del self.trail[: -1 - self.limits.window]

    # What the log does not say

    def _get_past(self, event: LogEvent) -> LogMatchPoint | None:
        """Find a way past an event that is not possible directly, and back up to its beginning."""
        orders = self.runs.order is not EventOrder.LOG
        if not orders and not self.unlogged:
            return None
        self._afresh()
        back = 0
        far = len(self.trail) - 1
        while True:
            moved = orders and back <= self.limits.window
            found = self._path(self.trail[-1 - back], event, moved)
            if found is not None:
                del self.trail[len(self.trail) - back :]
                return found
            if back == far or (not self.unlogged and not moved):
                return self._get_past_in_any_order(event) if orders else None
            back = min(far, max(1, 2 * back)) if back < NEAR else far

    def _get_past_in_any_order(self, event: LogEvent) -> LogMatchPoint | None:
        """Retry from the start in every order, since earlier choices may have excluded a match."""
        for window in (self.limits.window, math.inf):
            self._afresh()
            self._held_back = False
            self._window = window
            found = self._any_path(event)
            self._window = self.limits.window
            if found is not None and window == math.inf:
                raise LimitReached(self._near_only(), Limit.STATES)
            if found is not None:
                self.trail = [self._start()]
                return found
            if self._cut_short or not self._held_back:
                break
        return None

    def _any_path(self, event: LogEvent) -> LogMatchPoint | None:
        """The first position behind an event and all before it, in any order from the start."""
        begin = self._start()
        level = {begin.cut: dict.fromkeys(begin.states)}
        count = 0
        while level:
            count += 1
            behind: dict[Cut, dict[State, None]] = {}
            for cut, states in level.items():
                near = tuple(self.near(cut))
                for state in states:
                    self.watch()
                    for next_cut, after in self._choices(state, cut, near):
                        behind.setdefault(next_cut, {}).update(dict.fromkeys(after))
            for cut, states in behind.items():
                if self.runs.is_behind(cut, event):
                    return LogMatchPoint(cut, tuple(states), count)
            level = behind
        return None

    def _choices(
        self, state: State, cut: Cut, near: Iterable[tuple[LogEvent, Cut]]
    ) -> list[tuple[Cut, States]]:
        """The successors under each possible next event, or under one that is independent."""
        found = []
        possible = self.closure((state,), self.unlogged)
        for event, behind in near:
            is_free = self.may_be_first(event, cut)
            after = self.after((state,) if is_free else possible, event)
            if after and is_free:
                return [(behind, after)]
            if is_free and self.independence.waits(event):
                after = self.after(possible, event)
            elif is_free:
                return []
            if after:
                found.append((behind, after))
        return found

    def _path(self, begin: LogMatchPoint, event: LogEvent, moved: bool) -> LogMatchPoint | None:
        """The first position behind an event and all before it, with unlogged steps anywhere.

        `moved`: whether events may come in any order that is allowed; else as they are sorted.
        """
        last = self.runs.places[event.line] + (self.limits.window if moved else 0)
        level = {begin.cut: dict.fromkeys(begin.states)}
        count = begin.count
        while level:
            count += 1
            behind: dict[Cut, dict[State, None]] = {}
            for cut, states in level.items():
                possible = self.closure(states, self.unlogged)
                for number, (one, next_cut) in enumerate(self.runs.next(cut)):
                    if (number and not moved) or self.runs.places[one.line] > last:
                        break
                    after = self.after(possible, one)
                    if one is event and cut == self.trail[-1].cut:
                        self.possible = possible
                    if after and self.runs.is_behind(next_cut, event):
                        return LogMatchPoint(next_cut, after, count)
                    if after:
                        behind.setdefault(next_cut, {}).update(dict.fromkeys(after))
            level = behind
            self.watch()
        return None
