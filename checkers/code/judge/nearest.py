"""Searches for the steps of background work that lead to a state which the code has shown.

A batch of ten rows can be explained in millions of orders, and any one will do. So the search goes
on from the state that is most like the code's. That can mislead: a job that has the wrong worker
looks almost right, and never becomes so. Then two more searches take turns. One counts only whole
entries, and the other goes breadth-first, for steps that first lead away, as in a round trip.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from itertools import count, takewhile, zip_longest
from typing import Any, TypeVar

from quorate.traces.differences import differences, state_differences
from quorate.traces.partial_states import Named

N = TypeVar("N")
Measure = Callable[[Named, Named], int]
"""Tells how far a state of the spec is from one that the code has shown."""

MOST_NODES = 3000  # after which a search gives up
_BY_VALUES = 100  # nodes without a fit, after which the other searches have their turn
_FURTHER = 100  # nodes after the first that fits. Others may differ from it in hidden variables.


def nearest_first(
    starts: Iterable[N],
    onward: Callable[[N], Iterable[N]],
    distance: Callable[[N, Measure], int],
    key: Callable[[N], Hashable] = lambda node: node,
) -> Iterator[tuple[N, int]]:
    """Yield the nodes that some starts lead to, each with its distance. It fits if that is 0."""
    nodes = list(starts)

    def search(measure: Measure) -> Iterator[tuple[N, int]]:
        return _search(nodes, onward, lambda node: distance(node, measure), key)

    has_fit = False
    for number, (node, far) in enumerate(search(_values_between), 1):
        yield node, far
        has_fit |= not far
        if number == _BY_VALUES and not has_fit:
            fitting = _first_to_fit([search(_entries_between), search(_any_difference)])
            yield from fitting
            if fitting:
                return


def _first_to_fit(searches: Sequence[Iterator[tuple[N, int]]]) -> list[tuple[N, int]]:
    """Let searches take turns until one has a node that fits, and return all such nodes of it."""
    for turn in zip_longest(*searches):
        for search, found in zip(searches, turn, strict=True):
            if found is not None and not found[1]:
                return [found, *(other for other in search if not other[1])]
    return []


def _search(
    starts: Iterable[N],
    onward: Callable[[N], Iterable[N]],
    distance: Callable[[N], int],
    key: Callable[[N], Hashable],
) -> Iterator[tuple[N, int]]:
    """Once a node has fitted, only the ways are followed on which the distance has never grown."""
    heap: list[tuple[int, int, int, bool, N]] = []
    seen = set()
    order = count()

    def add(nodes: Iterable[N], depth: int, limit: float) -> None:
        for node in nodes:
            if key(node) not in seen:
                seen.add(key(node))
                far = distance(node)
                heapq.heappush(heap, (far, depth, next(order), far <= limit, node))

    add(starts, 0, math.inf)
    left = MOST_NODES
    has_fit = False
    while heap and left:
        far, depth, _, is_nearing, node = heapq.heappop(heap)
        if is_nearing or not has_fit or not far:
            yield node, far
            left = _FURTHER if not (far or has_fit) else left - 1
            has_fit |= not far
            add(onward(node), depth + 1, far if is_nearing else -1)


def _values_between(expected: Named, shown: Named) -> int:
    """The number of values in which two states differ. A queue or a log agrees from its start."""
    total = 0
    for name, ours in expected.items():
        if not (found := state_differences({name: ours}, shown)):
            continue
        theirs = shown[name]
        if isinstance(ours, tuple) and isinstance(theirs, list | tuple) and len(ours) < len(theirs):
            total += len(ours) + len(theirs) - 2 * _common_start(ours, theirs)
        else:
            total += sum(len(x.left) + len(x.right) if x.elements else 1 for x in found)
    return total


def _entries_between(expected: Named, shown: Named) -> int:
    """The same with one for each entry of a map, however many of its fields differ."""
    found = state_differences(expected, shown)
    entries = {x.field.partition("]")[0] for x in found if not x.elements}
    return len(entries) + sum(len(x.left) + len(x.right) for x in found if x.elements)


def _any_difference(expected: Named, shown: Named) -> int:
    return int(bool(state_differences(expected, shown)))


def _common_start(ours: Sequence[Any], theirs: Sequence[Any]) -> int:
    pairs = zip(ours, theirs, strict=False)
    return len(list(takewhile(lambda pair: not any(differences(*pair, "")), pairs)))
