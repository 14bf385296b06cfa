"""Tries the searches for an order of versions, the cheapest first, and confirms what they find."""

from __future__ import annotations

from collections.abc import Iterator

from ..limits import HistoryBudget
from .inference import InferredDependencies
from .levels import IsolationLevel
from .propagation import PropagatingSearch
from .replay import replays
from .version_orders import OrderOfVersions, find_order

_MOST_PROPAGATED = 12_000
"""Transactions up to which the transitive closure is affordable."""
_FIRST_SHARE = 20
"""The sort in the order of the answers first gets one part in so many of the effort."""
_PROPAGATION_STEPS = 30
"""Steps of propagation for each unit of effort. They are far cheaper than those of the sort."""
_WITH_SESSIONS = {
    IsolationLevel.SERIALIZABLE: IsolationLevel.STRONG_SESSION_SERIALIZABLE,
    IsolationLevel.SNAPSHOT_ISOLATION: IsolationLevel.STRONG_SESSION_SNAPSHOT_ISOLATION,
}


def confirmed_order(
    graph: InferredDependencies, level: IsolationLevel, effort: int, budget: HistoryBudget
) -> OrderOfVersions:
    """Search for an order of versions in which a level holds. Raises LimitReached."""
    for found in _attempts(graph, level, effort, budget):
        if found.exists is not None:
            break
    if found.exists:
        events = [event for event in found.events if graph.committed[event // level.events_each]]
        if not replays(events, graph.transactions, level, budget):
            raise AssertionError(f"the order that was found for {level} does not replay")
    return found


def _attempts(
    graph: InferredDependencies, level: IsolationLevel, effort: int, budget: HistoryBudget
) -> Iterator[OrderOfVersions]:
    if len(graph.committed) <= _MOST_PROPAGATED:
        yield find_order(graph, level, effort // _FIRST_SHARE, budget)
        steps = effort * _PROPAGATION_STEPS
        # Most databases keep the order of each process, which leaves far fewer orders to try.
        if level in _WITH_SESSIONS and graph.sessions:
            found = PropagatingSearch(graph, _WITH_SESSIONS[level], budget).run(steps)
            if found.exists:
                yield found
        yield PropagatingSearch(graph, level, budget).run(steps)
    yield find_order(graph, level, effort, budget)
