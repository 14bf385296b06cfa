"""The reachable states themselves, for engines that learn from them or walk between them."""

from __future__ import annotations

from dataclasses import dataclass

from .....language.instance import Instance
from .....language.values.core import State
from ..bfs.search import BreadthFirstSearch, SearchEnd, SearchGoals, SearchLimits
from ..compiled import CompiledCheck
from ..threads.workers import unpacked


@dataclass(frozen=True)
class VisitedStates:
    """States in the order of a breadth-first search, and how many were visited.

    `complete` says that there are no others.
    """

    states: tuple[State, ...]
    number: int
    complete: bool


def visited_states(
    instance: Instance,
    *,
    most: int | None = None,
    max_states: int | None = None,
    time_limit: float | None = None,
) -> VisitedStates:
    """The states that can be reached inside the constraint, as far as the limits allow.

    With `most`, at most so many of them, spread over all. No property is checked. Raises
    UsageError, SpecErrors, KeyboardInterrupt.
    """
    compiled = CompiledCheck.of(instance, (), False)
    search = BreadthFirstSearch(
        compiled.functions(), SearchGoals(), SearchLimits(max_states, None, time_limit)
    )
    try:
        reason = search.run()
        if reason is SearchEnd.INTERRUPTED:
            raise KeyboardInterrupt
        number = search.figures.distinct
        stride = 1 if most is None else max(1, -(-number // most))
        words = unpacked(search.space.states(range(0, number, stride)), compiled.native.words)
        states = tuple(compiled.unpack(one) for one in words)
        return VisitedStates(states, number, reason is SearchEnd.COMPLETE)
    finally:
        search.close()
