"""The limits of time and memory, which every long loop looks at."""

from __future__ import annotations

import math
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import chain
from typing import TypeVar

from ....support.memory import free_memory, resident_memory

T = TypeVar("T")

USUAL_MEMORY = 4 << 30
_PIECE = 10_000


class Undecided(Exception):
    """The work has stopped without an answer; the message is the reason.

    The events before position `reached` are known to be right.
    """

    reached = 0


class Tired(Undecided):
    """The steps that `Budget.effort` allowed are spent."""


class Budget:
    """Seconds from now, and bytes beyond those that the process has now."""

    def __init__(
        self, seconds: float | None = None, memory: int | None = None, *, in_all: bool = False
    ) -> None:
        """With `in_all`, the memory is that of the whole process."""
        free, used = free_memory(), resident_memory()
        if memory is None:
            memory, in_all = min(free // 2, USUAL_MEMORY), False
        self._base = 0 if in_all else used
        self._ceiling = min(self._base + memory, used + free * 9 // 10)
        self._seconds, self._looked = seconds, -math.inf
        self._deadline = time.monotonic() + (math.inf if seconds is None else seconds)
        self.steps = 0
        """The work of all searches so far. Unlike time, it is the same in every run."""
        self.most_steps = math.inf
        self.configurations = 0

    def check(self, more: int = 0) -> None:
        """Raise Undecided at a limit, or if `more` bytes would exceed that of memory."""
        now = time.monotonic()
        if now > self._deadline:
            raise Undecided(f"the time limit of {self._seconds:g} s was reached")
        if more > 1 << 18 or now > self._looked + 0.005:
            if resident_memory() + more > self._ceiling:
                size = (self._ceiling - self._base) / 2**20
                raise Undecided(f"the memory limit of {size:,.0f} MiB was reached")
            self._looked = now

    @property
    def is_over(self) -> bool:
        """True if the time or the effort is spent. Unlike memory, they do not come back."""
        return self.steps > self.most_steps or time.monotonic() > self._deadline

    def spend(self, steps: int) -> None:
        """Count some work, and check all limits."""
        self.steps += steps
        if self.steps > self.most_steps:
            raise Tired("the search is too long")
        self.check()

    def each(self, items: Sequence[T]) -> Iterator[T]:
        """The items, with a check now and then."""
        return chain.from_iterable(self._pieces(items))

    def _pieces(self, items: Sequence[T]) -> Iterator[Sequence[T]]:
        for at in range(0, len(items), _PIECE):
            self.check()
            yield items[at : at + _PIECE]

    @contextmanager
    def effort(self, steps: float) -> Iterator[None]:
        """Within it, searches raise Tired after so many further steps."""
        before, self.most_steps = self.most_steps, min(self.most_steps, self.steps + steps)
        try:
            yield
        finally:
            self.most_steps = before
