"""A shortest run to each action and each branch that a finished search has taken."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator
from itertools import accumulate

import numpy as np

from .....support.limits import Deadline
from ....result import ShortestRun
from ..bfs.expansion import StateExpander, rows_of
from ..bfs.search import BreadthFirstSearch, initial_states
from ..compiled import CompiledCheck
from ..threads.workers import Words

_PART = 1 << 11  # states that are expanded at once


class ShortestRunFinder:
    """Finds the runs by the counters of `expand`. Those near the start come first."""

    def __init__(self, compiled: CompiledCheck, search: BreadthFirstSearch) -> None:
        self._compiled, self._search, native = compiled, search, compiled.native
        self._expand = StateExpander(native)
        self._names = [one.name for one in native.spec.actions]
        first = len(self._names) + len(native.bounds)
        actions = dict(enumerate(self._names)) | dict(enumerate(native.branches, first))
        counts = search.space.counters().coverage
        self._taken = {counter: name for counter, name in actions.items() if counts[counter]}
        starts, _ = initial_states(search.functions.initial, native.words)
        self._ends = list(accumulate(search.space.levels))
        # By representative: the states of a run to one that it stands for, and the actions.
        self._runs: dict[Words, tuple[tuple[Words, ...], tuple[str, ...]]]
        self._runs = {compiled.canonical(one): ((one,), ()) for one in starts}

    def runs(self, deadline: Deadline) -> tuple[ShortestRun | None, ...]:
        """A run for each action and branch; None for those that the time has not sufficed for."""
        found: list[ShortestRun | None] = []
        for action, state, level in self._first_states(deadline):
            if not self._reach(state, level, deadline):
                break
            states, actions = self._runs[state]
            found.append(ShortestRun(tuple(map(self._compiled.unpack, states)), (*actions, action)))
        return (*found, *[None] * (len(self._taken) - len(found)))

    def _first_states(self, deadline: Deadline) -> Iterator[tuple[str, Words, int]]:
        """For each counter, its action, and the first state that it counts in with its level."""
        left, start = dict(self._taken), 0
        while left and not deadline.is_over:
            start = max(start, min(self._search.uncounted.get(one, 0) for one in left))
            if start >= self._ends[-1]:
                return
            packed = self._search.space.states(range(start, min(start + _PART, self._ends[-1])))
            rows = rows_of(packed, self._compiled.native.words)
            counts = np.hstack([self._expand(rows)[1], self._expand.cuts]) > 0
            hits = sorted(
                (int(counts[:, one].argmax()), one) for one in left if counts[:, one].any()
            )
            for row, counter in hits:
                level = 1 + bisect_right(self._ends, start + row)
                yield left.pop(counter), tuple(rows[row].tolist()), level
            start += len(rows)

    def _reach(self, target: Words, level: int, deadline: Deadline) -> bool:
        """Enter a run to a stored state, unless the time runs out."""
        path = [target]
        while path[-1] not in self._runs:
            before = self._search.space.before(path[-1], level - len(path))
            if before is None or deadline.is_over:
                return False
            path.append(before)
        states, actions = self._runs[path.pop()]
        for wanted in reversed(path):
            targets, counts = self._expand(np.array([states[-1]], np.uint64))
            steps = zip(np.repeat(self._names, counts[0]).tolist(), targets.tolist(), strict=True)
            name, after = next(
                (name, one) for name, one in steps if self._compiled.canonical(tuple(one)) == wanted
            )
            states, actions = self._runs[wanted] = (*states, tuple(after)), (*actions, name)
        return True
