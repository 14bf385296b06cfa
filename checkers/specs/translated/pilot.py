"""Decides when a search of the plain engine is also compiled, and when it yields its core."""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import cache

from quorate.language.machine import MachineState
from quorate.support.limits import Deadline

from ..cpython.check import DEEPEST
from ..cpython.search import CPythonStateSearch

_LEAST_SECONDS = 0.05
_STILL_TO_COME = 4  # times the states so far, while levels grow: they must peak, and shrink again
_USUAL_STATE = 2e-4  # seconds, until one has been expanded; more initial states may follow
_SAMPLE = 1000  # states for the translation
_NEAR_THE_END = 0.8  # seconds: about what a second opinion takes
_ROUND = 1.0  # seconds
_PAUSE_SECONDS = 0.5
_PAUSE_SHARE = 0.15  # of the whole search


class Pilot:
    """Estimates the rest of a search. `compiling` gives the seconds that compiled code costs."""

    def __init__(self, compiling: Callable[[], float]) -> None:
        self._compiling = cache(compiling)
        self._made = time.thread_time()
        self._began: float | None = None

    def is_long(self, search: CPythonStateSearch) -> bool:
        """True if the rest would cost more than compiling, or the search has done so already."""
        spent = self._spent()
        if search.failures:
            return False
        if len(search.levels) >= DEEPEST:
            return True
        if not search.levels:  # The initial states come in batches, the first before any watch.
            spent = time.thread_time() - self._made
        return spent > _LEAST_SECONDS and max(spent, self._rest(search)) > self._compiling()

    def ends_soon(self, search: CPythonStateSearch, known: int) -> bool:
        """True if a search should not pause. The spec has at least `known` states."""
        return bool(search.failures) or self._rest(search, known) < _NEAR_THE_END

    def ends_soon_at(self, search: CPythonStateSearch, total: int) -> bool:
        """The same for a search that is known to end at `total` states."""
        waiting = total - search.expanded
        return self._spent() * waiting < _NEAR_THE_END * search.expanded

    def allowed_pause(self, search: CPythonStateSearch) -> float:
        """The seconds that a search may pause in all, for compiled code that may never come."""
        return _PAUSE_SECONDS + _PAUSE_SHARE * (self._spent() + self._rest(search))

    def _spent(self) -> float:
        if self._began is None:  # The first steps also prepare their code.
            self._began = time.thread_time()
        return time.thread_time() - self._began

    def _rest(self, search: CPythonStateSearch, known: int = 0) -> float:
        found = len(search.states)
        waiting = found - search.expanded
        if search.levels and waiting > search.levels[-1]:
            waiting += _STILL_TO_COME * found
        waiting = max(waiting, known - search.expanded)
        if search.limits.states is not None:
            waiting = min(waiting, search.limits.states - found)
        if not search.levels:
            return waiting * _USUAL_STATE
        return self._spent() * waiting / max(1, search.expanded)


class Pace:
    """Compares the growth of a compiled search with that of the plain one, second by second."""

    def __init__(self) -> None:
        self.restart()

    def restart(self) -> None:
        """Forget all counts."""
        self._counts: tuple[int, int] | None = None
        self._round = Deadline(_ROUND)
        self._slower = 0.0

    def seconds_slower(self, compiled: int, plain: int) -> float:
        """Take the states of both. Give the time for which the first has been the slower one."""
        if self._counts is not None and not self._round.is_over:
            return self._slower
        if self._counts is not None:
            is_slower = 0 <= compiled - self._counts[0] < plain - self._counts[1]
            self._slower = self._slower + self._round.elapsed if is_slower else 0
        self._counts = compiled, plain
        self._round = Deadline(_ROUND)
        return self._slower


def sample_of(search: CPythonStateSearch) -> list[MachineState]:
    """Some states of all levels, from which a translation takes its types."""
    return search.states[:: -1 - len(search.states) // _SAMPLE]
