"""Remembers the result of a method by the variables that it has read.

A method is a function of those: in a state that agrees on them, it would run in the same way.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from operator import itemgetter
from typing import Any

MOST = 400_000
"""Results that are kept. With one more, all are forgotten."""


class MemoByReadSet:
    """Results by question, by the positions that were read, and by the values there."""

    def __init__(self) -> None:
        self._tables: dict[Hashable, dict[tuple[int, ...], tuple[Callable[..., Any], Any]]] = {}
        self._size = 0

    def get(self, question: Hashable, state: Sequence[Hashable]) -> Any:
        """An earlier result that holds in a state too; None if there is none."""
        if tables := self._tables.get(question):
            for values, table in tables.values():
                if (found := table.get(values(state))) is not None:
                    return found
        return None

    def put(
        self, question: Hashable, state: Sequence[Hashable], read: set[int], result: object
    ) -> None:
        """Keep a result that depends on some positions of a state."""
        if self._size >= MOST:
            self._tables, self._size = {}, 0
        tables, positions = self._tables.setdefault(question, {}), tuple(sorted(read))
        if positions not in tables:
            tables[positions] = itemgetter(*positions) if positions else len, {}
        values, table = tables[positions]
        table[values(state)] = result
        self._size += 1
