"""Searches for the steps of background work that lead to a state which the code has shown.

A batch of ten rows can be explained in millions of orders, and any one will do. So the search goes
on from the state that is most like the code's.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from itertools import count, takewhile
from typing import Any, TypeVar

from quorate.traces.differences import differences, state_differences
from quorate.traces.partial_states import Named

N = TypeVar("N")

MOST_NODES = 3000  # after which a search gives up
_FURTHER = 100  # nodes after the first that fits. Others may differ from it in hidden variables.


def nearest_first(
    starts: Iterable[N],
    onward: Callable[[N], Iterable[N]],
    distance: Callable[[N], int],
    key: Callable[[N], Hashable] = lambda node: node,
) -> Iterator[tuple[N, int]]:
    """Yield the nodes that some starts lead to, each with its distance. It fits if that is 0.

    Once one has fitted, only the ways are followed on which the distance has never grown.
    """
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


def distance_between(expected: Named, shown: Named) -> int:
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


def _common_start(ours: Sequence[Any], theirs: Sequence[Any]) -> int:
    pairs = zip(ours, theirs, strict=False)
    return len(list(takewhile(lambda pair: not any(differences(*pair, "")), pairs)))
