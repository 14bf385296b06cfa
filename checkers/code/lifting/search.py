"""Searches a spec for a run whose view passes through given stages, with stuttering."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass

from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped

_Place = tuple[State, int | None]
"""A state with the index of its stage; None on a detour."""


@dataclass(frozen=True)
class AbstractStateTargets:
    """The values that `view` must take, in order; neighbours differ.

    `ends` accepts the last two states of a run, or its only one. It is asked in the last stage and
    on detours.
    """

    stages: Sequence[Hashable]
    view: Callable[[State], Hashable]
    ends: Callable[[Sequence[State]], bool]


@dataclass(frozen=True)
class LiftedRun:
    """A run, with the stage of each state before its detour, if it has one."""

    states: tuple[State, ...]
    labels: tuple[Label, ...]
    stages: tuple[int, ...]


class LiftingSearch:
    """One search, which expands at most `max_states` states.

    Afterwards `furthest` is the last stage reached (-1: none), and `cut` is True if the limit
    ended it. Steps that trap are not taken.
    """

    def __init__(self, semantics: Semantics, course: AbstractStateTargets, max_states: int) -> None:
        self._semantics = semantics
        self._course = course
        self._most = max_states
        self._came: dict[_Place, tuple[_Place, Label] | None] = {}
        self._waiting: dict[int | None, deque[_Place]] = {}
        self._expanded: Counter[int | None] = Counter()
        self.furthest = -1
        self.cut = False

    @property
    def expanded(self) -> int:
        """The number of states expanded so far."""
        return self._expanded.total()

    def run(self, *, detour: bool = False) -> LiftedRun | None:
        """Find a run. If none follows all stages, `detour` leaves them as late as possible."""
        course = self._course
        for state in self._semantics.initial_states():
            if not isinstance(state, Trap) and course.view(state) == course.stages[0]:
                self._add((state, 0), None)
                if len(course.stages) == 1 and course.ends([state]):
                    return LiftedRun((state,), (), (0,))
        found = self._drain()
        for stage in range(self.furthest, -1, -1) if detour else ():
            if found or self.cut:
                break
            self._waiting[None] = deque(one for one in self._came if one[1] == stage)
            found = self._drain()
        return found

    def _drain(self) -> LiftedRun | None:
        last = len(self._course.stages) - 1
        while open_ := [stage for stage, queue in self._waiting.items() if queue]:
            if self.expanded >= self._most:
                self.cut = True
                break
            # Each stage gets the same share, so endless stuttering in one starves no other.
            stage = min(reversed(open_), key=self._expanded.__getitem__)
            self._expanded[stage] += 1
            here = self._waiting[stage].popleft()
            for label, there in self._steps(here[0], stage):
                # Judged on the step: a claim about steps may fail on the way to a known state.
                if there[1] in (last, None) and self._course.ends([here[0], there[0]]):
                    return self._path(there, (here, label))
                self._add(there, (here, label))
        return None

    def _steps(self, state: State, stage: int | None) -> Iterable[tuple[Label, _Place]]:
        try:
            if not self._semantics.allowed(state):
                return
        except Trapped:
            return
        near = () if stage is None else self._course.stages[stage : stage + 2]
        for step in self._semantics.successors(state):
            if isinstance(step.target, Trap):
                continue
            if stage is None:
                yield step.label, (step.target, None)
            elif (view := self._course.view(step.target)) in near:
                yield step.label, (step.target, stage + near.index(view))

    def _add(self, place: _Place, came: tuple[_Place, Label] | None) -> None:
        if place not in self._came:
            self._came[place] = came
            self._waiting.setdefault(place[1], deque()).append(place)
            self.furthest = max(self.furthest, place[1] or 0)

    def _path(self, end: _Place, came: tuple[_Place, Label] | None) -> LiftedRun:
        places = deque([end])
        labels = deque[Label]()
        while came is not None:
            places.appendleft(came[0])
            labels.appendleft(came[1])
            came = self._came[came[0]]
        stages = tuple(stage for _, stage in places if stage is not None)
        return LiftedRun(tuple(state for state, _ in places), tuple(labels), stages)
