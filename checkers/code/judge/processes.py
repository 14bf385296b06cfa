"""Follows processes that have run freely, of which only some states were seen."""

from __future__ import annotations

import heapq
from collections.abc import Iterable
from functools import cache
from itertools import count, islice

from quorate.harness.history import FreeRun, ProcessesEnd
from quorate.language.base.kinds import Kind
from quorate.language.declare.processes import ALL_ENDED
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.traces.partial_states import Named

from .steps import SpecSteps

_MOST = 20_000  # states in which processes are followed
_NEAR = 100  # states that must look alike if processes are idle
_BONUS = 8  # steps by which a state that explains one more observation is preferred


class ProcessFollower:
    """Searches the steps of some processes, and the time-outs, for the states of a free run."""

    def __init__(self, spec: SpecSteps, actions: frozenset[str]) -> None:
        self._spec = spec
        self._own = actions
        kinds = spec.semantics.actions
        timeouts = {name for name, kind in kinds.items() if kind is Kind.TIMEOUT}
        self._unseen = {*actions, *timeouts, ALL_ENDED}
        self._moves = cache(self._moves_from)

    def follows(self, starts: Iterable[State], run: FreeRun) -> bool | None:
        """True if the spec has such a run; None if there are too many states to tell."""
        last = len(run.states) - 1
        numbers = count()
        queue = [(0, next(numbers), 0, state) for state in starts]
        known = {(0, state) for *_, state in queue}
        while queue and len(known) < _MOST:
            rank, _, at, state = heapq.heappop(queue)
            following = [(rank + 1, at, after) for _, after in self._moves(state)]
            if self._spec.shows(state, run.states[at]):
                if at < last:
                    following.append((rank - _BONUS, at + 1, state))
                elif self._is_end(state, run.end, run.states[at]):
                    return True
            for rank, at, state in following:
                if (at, state) not in known:
                    known.add((at, state))
                    heapq.heappush(queue, (rank, next(numbers), at, state))
        return None if queue else False

    def _moves_from(self, state: State) -> list[tuple[str, State]]:
        steps = self._spec.semantics.unbounded_steps(state, self._unseen)
        return [(x.label.action, x.target) for x in steps if not isinstance(x.target, Trap)]

    def _is_end(self, state: State, end: ProcessesEnd, shown: Named) -> bool:
        actions = {action for action, _ in self._moves(state)}
        match end:
            case ProcessesEnd.RUNNING:
                return True
            case ProcessesEnd.ENDED:
                return ALL_ENDED in actions
            case ProcessesEnd.STUCK:
                return actions.isdisjoint(self._own)
            case ProcessesEnd.IDLE:
                near = [state]
                for source in islice(near, _NEAR):
                    own = (to for action, to in self._moves(source) if action in self._own)
                    near += [to for to in dict.fromkeys(own) if to not in near]
                return all(self._spec.shows(other, shown) for other in near)
