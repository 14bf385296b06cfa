"""The limits of time, memory and steps, which every long loop checks.

When one is reached, the events before position `done` of the exception are known to be right.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager
from itertools import chain
from typing import TypeVar

from quorate.language.base.attributes import replaced
from quorate.support.limits import Deadline, Limit, LimitReached, Stop
from quorate.support.memory import free_memory
from quorate.support.system import resident_memory

T = TypeVar("T")

USUAL_MEMORY = 4 << 30
_PIECE = 10_000


class HistoryBudget:
    """Seconds from now, and bytes beyond those that the process has now."""

    def __init__(
        self, seconds: float | None = None, memory: int | None = None, *, in_all: bool = False
    ) -> None:
        """With `in_all`, the memory is that of the whole process."""
        free = free_memory()
        used = resident_memory()
        if memory is None:
            memory = min(free // 2, USUAL_MEMORY)
            in_all = False
        self._base = 0 if in_all else used
        self._ceiling = min(self._base + memory, used + free * 9 // 10)
        self._deadline = Deadline(seconds)
        self._next_check = Deadline(0)
        self.steps = 0
        """The work of all searches so far. Unlike time, it is the same in every run."""
        self.most_steps = math.inf
        self.configurations = 0

    def check(self, more: int = 0) -> None:
        """Raise LimitReached at a limit, or if `more` bytes would exceed that of memory."""
        if more > 1 << 18 or self._next_check.is_over:
            if self._deadline.is_over:
                raise LimitReached(Stop.at(Limit.TIME, shown=f"{self._deadline.seconds:g} s"))
            if resident_memory() + more > self._ceiling:
                size = (self._ceiling - self._base) / 2**20
                raise LimitReached(Stop.at(Limit.MEMORY, shown=f"{size:,.0f} MiB"))
            self._next_check = self._deadline.within(0.005)

    @property
    def has_deadline(self) -> bool:
        """True if there is a time limit."""
        return self._deadline.seconds is not None

    @property
    def is_over(self) -> bool:
        """True if the time or the effort is spent. Unlike memory, they do not come back."""
        return self.steps > self.most_steps or self._deadline.is_over

    def spend(self, steps: int) -> None:
        """Count some work, and check all limits."""
        self.steps += steps
        if self.steps > self.most_steps:
            raise LimitReached("the search is too long", Limit.STEPS)
        self.check()

    def each(self, items: Sequence[T]) -> Iterator[T]:
        """The items, with a check now and then."""
        return chain.from_iterable(self._pieces(items))

    def _pieces(self, items: Sequence[T]) -> Iterator[Sequence[T]]:
        for at in range(0, len(items), _PIECE):
            self.check()
            yield items[at : at + _PIECE]

    def effort(self, steps: float) -> AbstractContextManager[None]:
        """Within it, searches reach their limit after so many further steps."""
        return replaced(self, "most_steps", min(self.most_steps, self.steps + steps))
