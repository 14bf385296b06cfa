"""Other runs to a state than the shortest. Code may tell them apart, although its spec does not."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from functools import cache
from itertools import islice

from .graph import Edge, UnguardedGraph

_NEARBY = 50  # states in which the loops through a state are looked for
_LOOPS = 6  # that one run takes before it joins the shortest
_REPEATS = 1, 2, 3, 5
_LAST_REPEATS = range(1, 11)  # of a loop at the end, where each run continues the one before

Detour = Iterable[list[Edge]]
"""One run, or a run with more and more iterations of a loop."""


class Detours:
    """The detours among the design's own states."""

    def __init__(self, graph: UnguardedGraph) -> None:
        self._steps = graph.allowed
        self._shortest = cache(graph.run_to)
        self._runs_from = cache(self._nearby)
        self._loops_at = cache(self._loops)
        self._into: dict[int, list[Edge]] = {}
        for pairs in graph.allowed.values():
            for step, target in pairs:
                self._into.setdefault(target, []).append(step)

    def to(self, end: int) -> Iterator[tuple[Hashable, Detour]]:
        """Yield the detours for each step that joins the shortest run, each with its kind."""
        run = self._shortest(end)
        for at, state in enumerate([*(step.source for step in run), end]):
            for step in self._into.get(state, ()):
                action = step.label.action
                if (away := self._runs_from(state).get(step.source)) is not None:
                    yield ("loop", action), _looping(run[:at], [*away, step], run[at:])
                other = [*self._shortest(step.source), step]
                if other not in (run[:at], [*run[:at], *(away or ()), step]):
                    yield ("join", action), [other + run[at:]]

    def with_loops_to(self, end: int) -> Iterator[tuple[Hashable, Detour]]:
        """Yield runs that take several loops away from the shortest run, and only then join it."""
        run = self._shortest(end)
        states = [*(step.source for step in run), end]
        for at, state in enumerate(states):
            for step in self._into.get(state, ()):
                if step.source not in states and (loops := self._loops_at(step.source)):
                    other = [*self._shortest(step.source), *loops, step]
                    yield step.label.action, [other + run[at:]]

    def _loops(self, state: int) -> list[Edge]:
        """The shortest loops through a state, one after the other."""
        away = self._runs_from(state)
        returns = [step for step in self._into.get(state, ()) if step.source in away]
        loops = sorted(([*away[step.source], step] for step in returns), key=len)
        return [step for loop in loops[:_LOOPS] for step in loop]

    def _nearby(self, start: int) -> dict[int, list[Edge]]:
        """A shortest run from a state to each of those near it."""
        runs: dict[int, list[Edge]] = {start: []}
        waiting = [start]
        for state in islice(waiting, _NEARBY):
            for step, target in self._steps.get(state, ()):
                if target not in runs:
                    runs[target] = [*runs[state], step]
                    waiting.append(target)
        return runs


def _looping(start: list[Edge], loop: list[Edge], rest: list[Edge]) -> Detour:
    return (start + loop * times + rest for times in (_REPEATS if rest else _LAST_REPEATS))
