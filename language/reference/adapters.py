"""Lets functions that CPython has only for its own lists and sets take those of the state."""

from __future__ import annotations

import heapq
from functools import partial
from typing import Any

SET_FUNCTIONS: tuple[Any, ...] = (
    set.union,
    set.intersection,
    frozenset.union,
    frozenset.intersection,
)
HEAP_FUNCTIONS: tuple[Any, ...] = heapq.heapify, heapq.heappop, heapq.heappush


def adapted(function: Any) -> Any:
    """The adapter of one of these functions; any other value as it is."""
    if any(function is one for one in HEAP_FUNCTIONS):
        return partial(_on_heap, function)
    return (
        partial(_on_sets, function) if any(function is one for one in SET_FUNCTIONS) else function
    )


def _on_heap(function: Any, heap: Any, *item: Any) -> Any:
    if function is heapq.heappop and not heap:
        return heap[0]  # Raises the IndexError that names the list.
    items = list(heap)
    result = function(items, *item)
    heap[:] = items
    return result


def _on_sets(function: Any, *sets: Any) -> Any:
    return function(function.__objclass__(sets[0]), *sets[1:])
