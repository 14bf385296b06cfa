"""Searches a design for a run to a violation that the code has not yet been seen to avoid.

A choice may depend on a history that the spec lacks: the spec has a set of jobs, and the code takes
the oldest. So an outcome is ruled out for good only after the calls that the code has really had.
In the same state after other calls, it is just tried later, and given up after some attempts.
"""

from __future__ import annotations

import heapq
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import count, pairwise
from typing import NamedTuple, cast

from quorate.language.values.core import State
from quorate.language.values.labels import Transition, call_of
from quorate.traces.spec_run import SpecRun

from ..judge.choices import ChoiceJudge
from .walks import Walk

Steps = tuple[Transition, ...]
"""The steps of the spec that the code takes in one call."""

_HISTORIES = 8  # after which an outcome is taken to be one that the code never chooses
_STATES = 10_000  # whose steps are computed
_VISITS = 200_000  # in all searches


class SearchTooLong(Exception):
    """The design has too many states or runs."""


@dataclass(eq=False)
class _History:
    """Some calls that the code has had, with what it has done in each further one."""

    onward: dict[object, tuple[Steps, _History]] = field(default_factory=dict)


class _Visit(NamedTuple):
    """A state, with the way there. It has a `history` if the code has had just those calls."""

    state: State
    history: _History | None
    earlier: _Visit | None = None
    steps: Steps = ()
    is_violation: bool = False

    def run(self) -> SpecRun:
        visits = [self]
        while visits[-1].earlier is not None:
            visits.append(visits[-1].earlier)
        steps = [step for visit in reversed(visits) for step in visit.steps]
        states = visits[-1].state, *(cast(State, step.target) for step in steps)
        return SpecRun(states, tuple(step.label for step in steps))


class ViolationSearch:
    """`violates` tells if a step between two states breaks the claim, or the state after it does.

    Steps that the code takes at once can be explained in several orders. So the states between
    them count only if the search is to look `within_calls`.
    """

    def __init__(
        self, judge: ChoiceJudge, violates: Callable[[State, State], bool], *, within_calls: bool
    ) -> None:
        self._judge = judge
        self._violates = violates
        self._within_calls = within_calls
        self._histories: dict[State, _History] = {}
        self._declined: set[State] = set()
        self._seen: dict[tuple[State, object], dict[Steps, None]] = {}
        self._attempts = Counter[tuple[State, object]]()
        self._steps: dict[State, list[Transition]] = {}
        self._visits = 0

    def learn(self, planned: SpecRun, walk: Walk) -> None:
        """Hear what the code has done when it was given a run."""
        states, labels = walk.run
        if states[0] != planned.states[0]:
            self._declined.add(planned.states[0])
        history = self._histories.setdefault(states[0], _History())
        ends = [*(call.length for call in walk.calls), len(labels)]
        calls = [None, *(call_of(call.label) for call in walk.calls)]
        if walk.stopped is not None:
            ends[-1] = ends[-2] if walk.calls else 0
        for call, (begin, end) in zip(calls, pairwise([0, *ends]), strict=True):
            steps = tuple(map(Transition, labels[begin:end], states[begin + 1 : end + 1]))
            if call not in history.onward:
                history.onward[call] = steps, _History()
                self._attempts[states[begin], call] += 1
                self._seen.setdefault((states[begin], call), {})[steps] = None
            _, history = history.onward[call]

    def next_run(self) -> SpecRun | None:
        """A short run with few outcomes that the code has passed over. Raises SearchTooLong."""
        starts = (x for x in self._judge.starts if x not in self._declined)
        order = count()
        heap = [(0, 0, next(order), _Visit(x, self._histories.get(x))) for x in starts]
        visited = set()
        while heap:
            cost, length, _, visit = heapq.heappop(heap)
            if visit.is_violation:
                return visit.run()
            if (visit.state, visit.history) in visited:
                continue
            visited.add((visit.state, visit.history))
            self._visits += 1
            if self._visits > _VISITS or len(self._steps) > _STATES:
                raise SearchTooLong
            for attempts, steps, history in self._onward(visit):
                after = self._after(visit, steps, history)
                heapq.heappush(heap, (cost + attempts, length + len(steps), next(order), after))
        return None

    def _onward(self, visit: _Visit) -> Iterator[tuple[int, Steps, _History | None]]:
        """Yield the steps of each call, after the number of times that the code has not done so."""
        known = visit.history.onward if visit.history else {}
        if None in known:  # The start of a session comes first.
            yield 0, *known[None]
            return
        for step in self._steps_from(visit.state):
            call = call_of(step.label)
            seen = self._seen.get((visit.state, call), {})
            if call in known:
                yield from [(0, *known[call])] if known[call][0] else []
                continue
            yield from ((0, steps, None) for steps in seen if steps)
            if (attempts := self._attempts[visit.state, call]) < _HISTORIES:
                yield attempts, (step,), None

    def _steps_from(self, state: State) -> list[Transition]:
        if state not in self._steps:
            actions = self._judge.instance.ir.actions
            steps = (step for x in actions for step in self._judge.steps(state, x.name)[0])
            self._steps[state] = [step for step in steps if step.target != state]
        return self._steps[state]

    def _after(self, visit: _Visit, steps: Steps, history: _History | None) -> _Visit:
        states = [visit.state, *(cast(State, step.target) for step in steps)]
        pairs = list(pairwise(states))
        if pairs[1:] and not self._within_calls:
            pairs = [(states[-1], states[-1])]
        is_violation = any(self._violates(*pair) for pair in pairs)
        return _Visit(states[-1], history, visit, steps, is_violation)
