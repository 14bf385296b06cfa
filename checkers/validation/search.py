"""Looks for runs of a spec that a log may be the log of.

What is kept is the set of all states that are possible after the events so far. An event leads each
of them on directly, as long as it can; most logs need nothing else. Where no state lets the event
happen, something happened that the log does not say, or in another order: then the way is looked
for again from earlier and earlier on, with every unlogged step before every event, and at last from
the start in every order that is allowed. Where too many states are possible at once, one way is
followed at a time (`depth.py`).
"""

from __future__ import annotations

import math
import time
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice

from ...language.counting import counted
from ...language.ir.drawing import drawn_from
from ...language.ir.expressions import Frame
from ...language.ir.nodes import TrapKind
from ...language.ir.types import cardinality
from ...language.labels import Trap
from ...language.values import FrozenBag, State, Value
from ..memory import without_collector
from .depth import DepthFirst
from .independence import Independence
from .log import Candidate, Event, Told
from .order import Cut, Order, Runs
from .patterns import Exact, Includes, Pattern
from .renaming import Renaming
from .sharing import LargeBag, shared, without
from .steps import Steps, Way

States = tuple[State, ...]

LISTED = 100_000
"""Values of a parameter that the log leaves open, at most."""


NEAR = 1000
"""Events back that are tried step by step; who finds no way from there begins at the start."""


FEW = 1000
"""Bindings that are remembered, where they do not depend on the state."""

ABREAST = 100
"""States that are followed at once, at most."""


@dataclass(frozen=True)
class Limits:
    """How far to look. Where one ends a search, its answer is "inconclusive".

    `states`: that unlogged steps lead to; `unlogged`: steps in a row without a line; `effort`:
    steps tried to get past one event; `window`: places that an event may be moved by against the
    others; `seconds`: for all of it, None for as long as it takes.
    """

    states: int = 1000
    unlogged: int = 8
    effort: int = 1_000_000
    window: int = 32
    seconds: float | None = None


class LimitReachedError(Exception):
    """A search that was not finished; the text says why."""


class _TooManyError(Exception):
    """More states are possible than can be followed at once."""


@dataclass
class Position:
    """Events that have happened, and the states that are possible then."""

    cut: Cut
    states: States
    count: int


@dataclass
class Search:
    """The way through one log.

    `full`: places of variables, and with how many elements they may keep others out where those of
    a run of the spec need not; `crowded`: so many were met. `growing`: the sets that never keep
    anything from happening otherwise.
    """

    steps: Steps
    runs: Runs
    unlogged: tuple[Candidate, ...]
    limits: Limits
    full: tuple[tuple[int, float], ...] = ()
    growing: Collection[str] = ()
    begun: float = field(default_factory=time.monotonic)
    crowded: bool = False
    ways: list[Position] = field(default_factory=list)
    possible: States = ()
    effort: int = 0
    _window: float = 0
    _held_back: bool = False
    _cut_short: str = ""
    _listed: dict[int, tuple[Candidate, tuple[tuple[Value, ...], ...]]] = field(
        default_factory=dict
    )

    @without_collector()
    def run(self) -> Event | None:
        """Go as far as possible; the event that cannot come next, None at the end of the log.

        `ways` has the positions passed, the last one furthest on; `possible`, once an event cannot
        come next, all states found there. Raises LimitReachedError.
        """
        self._window = self.limits.window
        self.ways = [self._start()]
        for state in self.ways[0].states:
            self._look(state)
        try:
            return self._abreast()
        except _TooManyError:
            return self._in_depth()

    def _afresh(self) -> None:
        """Reset the limits; states that one has cut off stay lost unless the search goes back."""
        self.effort = 0
        if self.unlogged or self.runs.order is not Order.LOG:
            self._cut_short = ""

    def _start(self) -> Position:
        return Position(self.runs.start, self.steps.initial_states(), 0)

    @cached_property
    def independence(self) -> Independence:
        """Which events need not be tried in every order."""
        steps = self.steps
        return Independence(self.runs, steps.actions, steps.universe, self.growing, self.unlogged)

    def _in_depth(self) -> Event | None:
        """The same, a state at a time, from the earliest position with all its states."""
        self._afresh()
        if self.runs.order is not Order.LOG:
            self.ways = [self._start()]
        depth = DepthFirst(self, Renaming(self.steps.ir, self.steps.universe))
        try:
            if depth.run():
                return None
        finally:
            self.ways, self.possible = [Position(depth.cut, tuple(depth.states), depth.count)], ()
        if self._cut_short or self._held_back:
            raise LimitReachedError(self._cut_short or self._near_only())
        head = next(self.runs.next(depth.cut), None)
        return self.runs.waiting(depth.cut) if head is None else head[0]

    def watch(self) -> None:
        """Raise LimitReachedError where a search has taken too long."""
        seconds = self.limits.seconds
        if seconds is not None and time.monotonic() > self.begun + seconds:
            raise LimitReachedError(f"the time limit of {counted(seconds, 'second')} was reached")
        if self.effort > self.limits.effort:
            raise LimitReachedError(f"{self.limits.effort:,} steps were tried to get past it")

    def near(self, cut: Cut) -> Iterator[tuple[Event, Cut]]:
        """The events that may come next, and are not moved too far."""
        last = None
        for event, behind in self.runs.next(cut):
            place = self.runs.places[event.line]
            last = place + self._window if last is None else last
            if place > last:
                self._held_back = True
                return
            yield event, behind

    def _near_only(self) -> str:
        return f"no event was moved by more than {counted(self.limits.window, 'other')}"

    def _abreast(self) -> Event | None:
        """The way of all possible states at once. Raises _TooManyError."""
        while True:
            self._afresh()
            self.watch()
            here = self.ways[-1]
            head = next(self.runs.next(here.cut), None)
            if head is None:
                return self.runs.waiting(here.cut)
            event, cut = head
            states = self.after(here.states, event)
            if states:
                self._keep(Position(cut, states, here.count + 1))
            elif not self._get_past(event):
                return event

    def _keep(self, position: Position) -> None:
        if len(position.states) > min(ABREAST, self.limits.states):
            raise _TooManyError
        self.ways.append(position)
        if not self.unlogged:  # nobody goes further back than events may be moved
            del self.ways[: -1 - self.limits.window]

    # One event

    def after(self, states: Iterable[State], event: Event) -> States:
        """The states that an event may lead to."""
        if event.before:
            states = self.closure(states, event.before)
        found: list[State] = []
        for state in states:
            if event.shows(state):
                found.append(state)
            for candidate in event.candidates:
                for binding in self.bindings(state, candidate):
                    found += self.targets(event, state, candidate, binding)
        return tuple(found) if len(found) < 2 else tuple(dict.fromkeys(found))

    def targets(
        self, event: Event, state: State, candidate: Candidate, binding: tuple[Value, ...]
    ) -> Iterator[State]:
        """Where one step leads to, if the event may be that step."""
        self.effort += 1
        for way, target in self.steps.ways(state, candidate.action.name, binding):
            self._look(target)
            if isinstance(target, Trap) or not event.admits(target):
                continue
            step = candidate.action.name, binding
            if all(self._adds(one, way, (state, target), step) for one in event.added):
                yield target

    def _taken(
        self, state: State, candidate: Candidate, binding: tuple[Value, ...]
    ) -> Iterator[State]:
        self.effort += 1
        for transition in self.steps.taken(state, candidate.action.name, binding):
            self._look(transition.target)
            if not isinstance(transition.target, Trap):
                yield transition.target

    def _look(self, target: State | Trap) -> None:
        """Note whether there may have been no room for something."""
        if self.full and not self.crowded:
            self.crowded = (
                target.kind is TrapKind.BOUND
                if isinstance(target, Trap)
                else any(len(target[place]) >= size for place, size in self.full)
            )

    def _adds(
        self,
        added: tuple[Told, Includes],
        way: Way,
        ends: tuple[State, State],
        step: tuple[str, tuple[Value, ...]],
    ) -> bool:
        """Whether a step puts into a variable what the log says that the event has put there.

        Where it stores the variable as a whole, and that was there before, nobody can tell from the
        next state: but from what the same step does without it, whatever its guards say. So it is
        for one value of a map.
        """
        place, told = added
        held, new = map(place.value, ends)
        if not place.at and place.position not in way.stored:
            put = [one for one in way.put.get(place.position, ()) if one in new]
            if isinstance(new, FrozenBag | LargeBag):
                return told.matches(put)
            return all(any(map(one.admits, put)) for one in told.elements)
        there = {one for part in told.elements for one in _meant(part, held)}
        if not there:
            return True
        before = place.changed(ends[0], without(held, there))
        targets = [
            target
            for other, target in self.steps.unguarded.ways(before, *step)
            if other.chosen == way.chosen and not isinstance(target, Trap)
        ]
        return not targets or any(told.admits(place.value(target)) for target in targets)

    def bindings(self, state: State, candidate: Candidate) -> Iterator[tuple[Value, ...]]:
        """The parameters that the log allows and for which the action may be enabled."""
        if candidate.is_whole:
            yield tuple(one.value for one in candidate.parameters if isinstance(one, Exact))
            return
        if id(candidate) in self._listed:
            yield from self._listed[id(candidate)][1]
            return
        names = [variable.name for variable in self.steps.ir.variables]
        found = self._bound(candidate, {}, dict(zip(names, state, strict=True)))
        depths = range(len(candidate.parameters))
        if any(drawn_from(candidate.action, depth) is not None for depth in depths):
            yield from found
            return
        first = tuple(islice(found, FEW))
        if len(first) < FEW:  # the same in every state
            self._listed[id(candidate)] = candidate, first
        yield from first
        yield from found

    def _bound(
        self, candidate: Candidate, bound: dict[str, Value], variables: dict[str, Value]
    ) -> Iterator[tuple[Value, ...]]:
        action, depth = candidate.action, len(bound)
        if depth == len(action.parameters):
            yield tuple(bound.values())
            return
        parameter, told = action.parameters[depth], candidate.parameters[depth]
        values: Iterable[Value]
        if isinstance(told, Exact):
            values = (told.value,)
        else:
            frame = Frame(variables, None, bound)
            values = map(shared, self.steps.evaluator.candidates(action, depth, frame))
        for number, value in enumerate(values):
            if number == LISTED:
                size = cardinality(parameter.type)
                raise LimitReachedError(
                    f"{action.name}: {parameter.name} has {size} values: log which"
                )
            if told is None or told.admits(value):
                yield from self._bound(candidate, {**bound, parameter.name: value}, variables)

    # What the log does not say

    def _get_past(self, event: Event) -> bool:
        """Find a way past an event that is not possible directly, and go it."""
        orders = self.runs.order is not Order.LOG
        if not orders and not self.unlogged:
            if self._cut_short:
                raise LimitReachedError(self._cut_short)
            return False
        self.effort, self._cut_short = 0, ""
        back, far = 0, len(self.ways) - 1
        while True:
            moved = orders and back <= self.limits.window
            found = self._way(self.ways[-1 - back], event, moved)
            if found is not None:
                del self.ways[len(self.ways) - back :]
                self.possible = ()
                self._keep(found)
                return True
            if back == far or (not self.unlogged and not moved):
                break
            back = min(far, max(1, 2 * back)) if back < NEAR else far
        if orders:
            return self._get_past_in_any_order(event)
        if self._cut_short:
            raise LimitReachedError(self._cut_short)
        return False

    def _get_past_in_any_order(self, event: Event) -> bool:
        """The same from the start: what was possible then may have been ruled out since."""
        possible = self.possible
        for window in (self.limits.window, math.inf):
            self.effort, self._cut_short, self._held_back = 0, "", False
            self._window = window
            found = self._any_way(event)
            self._window = self.limits.window
            if found is not None and window == math.inf:
                raise LimitReachedError(self._near_only())
            if found is not None:
                self.ways, self.possible = [self._start()], ()
                self._keep(found)
                return True
            if self._cut_short:
                raise LimitReachedError(self._cut_short)
            if not self._held_back:
                break
        self.possible = possible
        return False

    def _any_way(self, event: Event) -> Position | None:
        """The first position behind an event and all before it, in any order from the start."""
        begin = self._start()
        level, count = {begin.cut: dict.fromkeys(begin.states)}, 0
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
                    return Position(cut, tuple(states), count)
            level = behind
        return None

    def _choices(
        self, state: State, cut: Cut, near: Iterable[tuple[Event, Cut]]
    ) -> list[tuple[Cut, States]]:
        """Where the events that may come next lead to; one of them if the others can wait."""
        found = []
        possible = self.closure((state,), self.unlogged)
        for event, behind in near:
            is_free = self.independence.may_be_first(event, cut)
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

    def _way(self, begin: Position, event: Event, moved: bool) -> Position | None:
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
                    if one is event and cut == self.ways[-1].cut:
                        self.possible = possible
                    if after and self.runs.is_behind(next_cut, event):
                        return Position(next_cut, after, count)
                    if after:
                        behind.setdefault(next_cut, {}).update(dict.fromkeys(after))
            level = behind
            self.watch()
        return None

    def closure(self, states: Iterable[State], unlogged: tuple[Candidate, ...]) -> States:
        """These states, and those that unlogged steps lead to."""
        found = dict.fromkeys(states)
        newest = tuple(found) if unlogged else ()
        for _ in range(self.limits.unlogged):
            reached = [
                target
                for state in newest
                for one in unlogged
                for binding in self.bindings(state, one)
                for target in self._taken(state, one, binding)
            ]
            newest = tuple(state for state in dict.fromkeys(reached) if state not in found)
            found.update(dict.fromkeys(newest))
            if len(found) > self.limits.states:
                self._cut_short = (
                    f"unlogged steps lead to more than {counted(self.limits.states, 'state')}"
                )
                return tuple(found)
            if not newest:
                return tuple(found)
        self._cut_short = f"more than {self.limits.unlogged} unlogged steps may come in a row"
        return tuple(found)


def _meant(part: Pattern, held: Collection[Value]) -> Iterable[Value]:
    """The elements of a collection that a log may speak of."""
    if isinstance(part, Exact):
        return (part.value,) if part.value in held else ()
    return filter(part.admits, held)
