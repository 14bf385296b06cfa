"""The walk over a graph that is given by a function."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import TypeVar

N = TypeVar("N")


def depth_first(starts: Iterable[N], successors: Callable[[N], Iterable[N]]) -> Iterator[N]:
    """Some nodes and all that they lead to, each once. The last successor comes first."""
    seen: set[N] = set()
    waiting = list(starts)
    while waiting:
        node = waiting.pop()
        if node not in seen:
            seen.add(node)
            yield node
            waiting += successors(node)
