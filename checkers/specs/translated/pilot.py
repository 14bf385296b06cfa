"""Decides when a search of the plain engine had better be compiled."""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import cache

from quorate.language.machine import MachineState

from ..cpython.check import DEEPEST
from ..cpython.search import CPythonStateSearch

_LEAST_SECONDS = 0.2
_STILL_TO_COME = 4  # times the states so far, while levels grow: they must peak, and shrink again
_SAMPLE = 1000  # states for the translation


class Pilot:
    """Watches a search, and calls `translate` once if the rest would cost more than compiling.

    A search that has taken as long as compiling would is not trusted to end soon.
    """

    def __init__(
        self, compiling: Callable[[], float], translate: Callable[[list[MachineState]], None]
    ) -> None:
        self._compiling = cache(compiling)
        self._translate = translate
        self._began: float | None = None
        self._is_done = False
        self._search: CPythonStateSearch | None = None

    def finish(self) -> None:
        """Translate after all if the search has run out of memory."""
        if self._search and self._search.is_out_of_memory and not self._is_done:
            self._hand_over(self._search)

    def _hand_over(self, search: CPythonStateSearch) -> None:
        self._is_done = True
        self._translate(search.states[:: -1 - len(search.states) // _SAMPLE])

    def __call__(self, search: CPythonStateSearch) -> None:
        """Look at a search between two states."""
        if self._is_done or search.failures:
            return
        self._search = search
        if self._began is None:  # The first steps also prepare their code.
            self._began = time.thread_time()
        spent = time.thread_time() - self._began
        is_deep = len(search.levels) >= DEEPEST
        if is_deep or (spent > _LEAST_SECONDS and self._is_long(search, spent)):
            self._hand_over(search)

    def _is_long(self, search: CPythonStateSearch, spent: float) -> bool:
        found = len(search.states)
        waiting = found - search.expanded
        if search.levels and waiting > search.levels[-1]:
            waiting += _STILL_TO_COME * found
        if search.limits.states is not None:
            waiting = min(waiting, search.limits.states - found)
        rest = spent * waiting / max(1, search.expanded)
        return max(spent, rest) > self._compiling()
