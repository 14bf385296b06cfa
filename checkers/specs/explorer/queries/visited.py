"""The reachable states themselves, for engines that learn from them or walk between them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass

from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.support.limits import raise_if_cancelled

from ..bfs.search import BreadthFirstSearch, SearchEnd, SearchGoals, SearchLimits
from ..compiled import CompiledCheck
from ..jit_tiers import JitTierUpgrade
from ..threads.workers import unpacked


@dataclass(frozen=True)
class VisitedStates:
    """States in the order of a breadth-first search, and how many were visited.

    `complete` says that there are no others.
    """

    states: tuple[State, ...]
    number: int
    complete: bool


@contextmanager
def plain_search(
    compiled: CompiledCheck,
    max_states: int | None = None,
    time_limit: float | None = None,
    *,
    upgrades: bool = False,
) -> Iterator[tuple[BreadthFirstSearch, SearchEnd]]:
    """A finished search that checks no property, and why it ended. Raises KeyboardInterrupt.

    With `upgrades`, a long search switches to faster code.
    """
    limits = SearchLimits(max_states, None, time_limit)
    upgrade = JitTierUpgrade(compiled)
    faster = upgrade if upgrades else lambda: None
    search = BreadthFirstSearch(compiled.functions(), SearchGoals(), limits, faster=faster)
    with closing(search), closing(upgrade):
        if (reason := search.run()) is SearchEnd.INTERRUPTED:
            raise_if_cancelled(search.cancellation)
        upgrade.settle()
        yield search, reason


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
    with plain_search(compiled, max_states, time_limit) as (search, reason):
        number = search.figures.distinct
        stride = 1 if most is None else max(1, -(-number // most))
        words = unpacked(search.space.states(range(0, number, stride)), compiled.native.words)
        states = tuple(compiled.unpack(one) for one in words)
        return VisitedStates(states, number, reason is SearchEnd.COMPLETE)
