"""A shortest run to each action and each branch that a finished search has taken."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from itertools import accumulate

from quorate.checkers.result import ShortestRun
from quorate.language.values.labels import Trap
from quorate.support.limits import Deadline

from ..bfs.search import BreadthFirstSearch, initial_states
from ..calls import CountingExpander
from ..compiled import CompiledCheck
from ..threads.workers import Words, packed, unpacked

_PART = 1 << 11  # states that are read at once


class ShortestRunFinder:
    """Finds the runs by the counters of `expand`. Those near the start come first."""

    def __init__(self, compiled: CompiledCheck, search: BreadthFirstSearch) -> None:
        self._compiled = compiled
        self._search = search
        native = compiled.native
        self._expand = CountingExpander(native)
        self._names = [one.name for one in native.spec.actions]
        first = len(self._names) + len(native.bounds)
        actions = dict(enumerate(self._names)) | dict(enumerate(native.branches, first))
        counts = search.space.counters().coverage
        self._taken = {counter: name for counter, name in actions.items() if counts[counter]}
        self._ends = list(accumulate(search.space.levels))
        # By representative: the states of a run to one that it stands for, and the actions.
        self._runs: dict[Words, tuple[tuple[Words, ...], tuple[str, ...]]] = {}
        if compiled.symmetric:  # A representative need not be an initial state.
            starts, _ = initial_states(search.functions.initial, native.words)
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
        left = dict(self._taken)
        start = 0
        words = self._compiled.native.words
        while left and not deadline.is_over:
            start = max(start, min(self._search.uncounted.get(one, 0) for one in left))
            if start >= self._ends[-1]:
                return
            part = self._search.space.states(range(start, min(start + _PART, self._ends[-1])))
            for offset in range(0, len(part), 8 * words):
                state = part[offset : offset + 8 * words]
                for counter in list(filter(self._expand.counts(state).__getitem__, left)):
                    level = 1 + bisect_right(self._ends, start)
                    yield left.pop(counter), unpacked(state, words)[0], level
                start += 1
                if not left:
                    return

    def _reach(self, target: Words, level: int, deadline: Deadline) -> bool:
        """Enter a run to a stored state, unless the time runs out."""
        path = [target]
        while path[-1] not in self._runs:
            if len(path) == level:
                self._runs[path[-1]] = (path[-1],), ()
                break
            before = self._search.space.before(path[-1], level - len(path))
            if before is None or deadline.is_over:
                return False
            path.append(before)
        states, actions = self._runs[path.pop()]
        for wanted in reversed(path):
            steps = self._steps(states[-1])
            fitting = (step for step in steps if self._compiled.canonical(step[1]) == wanted)
            if (found := next(fitting, None)) is None:  # A trusted symmetry may not hold.
                return False
            name, after = found
            states = (*states, after)
            actions = (*actions, name)
            self._runs[wanted] = states, actions
        return True

    def _steps(self, state: Words) -> Iterable[tuple[str, Words]]:
        """The actions and targets of the steps out of a stored state, or out of a renaming."""
        compiled = self._compiled
        counts = self._expand.counts(packed([state]))
        if self._expand.trap:  # narrow code can lack room in another order of nodes
            steps = compiled.instance.evaluator().successors(compiled.unpack(state))
            return [
                (one.label.action, tuple(compiled.native.pack(one.target)))
                for one in steps
                if not isinstance(one.target, Trap)
            ]
        names = [name for at, name in enumerate(self._names) for _ in range(counts[at])]
        return zip(names, self._expand.successors(), strict=True)
