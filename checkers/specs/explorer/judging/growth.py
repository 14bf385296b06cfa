"""Watches a search for variables that keep growing and for a graph that will not fit."""

from __future__ import annotations

import contextlib
import logging
import math
import sys
from dataclasses import KW_ONLY, dataclass, replace

from quorate.checkers.growing_parts import GrowingPart
from quorate.language.ir.capacity import OutOfCapacity, cells, has_built_strings, is_open
from quorate.language.ir.nodes import Variable
from quorate.language.symmetry.order_dependence import needs_graph
from quorate.support.limits import Deadline
from quorate.support.memory import free_memory

from ...growth import limits_of
from ..bfs.search import BreadthFirstSearch, SearchEnd, SearchProgress
from ..compiled import CompiledCheck

CHECK_AFTER = 3.0
"""Seconds of a search before it first looks for values that keep growing."""

_FOR_RUNS = 0.1
"""The share of the time so far for the runs that tell which of them are bounded."""

_LONG_RUN = 16
"""Levels of a search that runs out of capacity, from which on it looks for growth."""

_ENDLESS = 1 << 24
"""States before which a search never ends for variables that keep growing."""

_GRAPH = 16
"""Bytes that the graph for claims of progress takes for each state beside its words, at least."""

_NUMPY = 112 << 20
"""Bytes that the import of NumPy maps, with one thread."""


def _unbounded(compiled: CompiledCheck) -> list[Variable]:
    return [one for one in compiled.instance.ir.variables if is_open(one.type)]


@dataclass(eq=False)
class UnboundedGrowthMonitor:
    """Measures the variables without bounds, and ends a search that cannot succeed.

    `growing` has the parts of variables that keep growing; `proposed` has, after a complete
    search, the bounds that all states keep. With `measures` False both stay empty. `may_be_huge`
    says that the user expects more states than memory holds.
    """

    compiled: CompiledCheck
    search: BreadthFirstSearch
    _: KW_ONLY
    measures: bool
    may_be_huge: bool

    def __post_init__(self) -> None:
        self.growing: tuple[GrowingPart, ...] = ()
        self._announced: dict[str, str] = {}
        self.proposed: dict[str, str] = {}
        self._next_check = CHECK_AFTER
        functions = self.search.functions
        each = 8 * functions.words
        budget = self.search.budget
        unpacked = max(each, 8 * sum(cells(one.type) for one in _unbounded(self.compiled)))
        fitting = budget // (unpacked + 16)
        self._endless_from = math.inf if self.may_be_huge else max(_ENDLESS, fitting)
        self._graph_up_to = budget // (each + _GRAPH) if functions.conditions else math.inf

    def reason_to_stop(self, states: int) -> SearchEnd | None:
        """A reason not to go on with more states than memory would hold uncompressed."""
        if states > self._graph_up_to:
            self._graph_up_to = math.inf
            claims = self.compiled.properties
            lost = [one.name for one in claims if needs_graph(one)]
            goals = self.search.goals
            if len(lost) == len(claims) and not goals.refinements and not goals.deadlock:
                return SearchEnd.MEMORY
            logging.getLogger("quorate").warning(
                "warning: %s will stay undecided: that needs all states in the memory of one "
                "machine. Check a smaller instance for it; this search goes on for the others",
                ", ".join(lost),
            )
        if states > self._endless_from:
            self._endless_from *= 2
            self.measure(complete=False)
            return SearchEnd.ENDLESS if self.growing else None
        return None

    def with_growth(self, figures: SearchProgress) -> SearchProgress:
        """A report of progress with the growing variables, measured at doubling intervals."""
        if figures.seconds > self._next_check and not figures.stage:
            self._next_check = 2 * figures.seconds
            self.measure(complete=False)
            self._announced = limits_of(
                self._without_bounded(Deadline(_FOR_RUNS * figures.seconds))
            )
        limits = self._announced
        return replace(figures, growing=tuple(sorted(limits)), growth_limits=limits)

    def _without_bounded(self, deadline: Deadline) -> tuple[GrowingPart, ...]:
        if not self.growing:
            return ()
        from ...boundedness import plain_engine_of, unbounded

        return unbounded(self.growing, plain_engine_of(self.compiled.instance), deadline)

    def at_limit(self) -> None:
        """Measure a search that has ended at a limit, for advice that keeps its witnesses."""
        self.measure(complete=False)
        parts = self.growing
        self.growing = ()
        if parts:
            from ..extremes import admitting_witnesses

            with contextlib.suppress(MemoryError):
                self.growing = admitting_witnesses(parts, self.compiled, self.search)

    def out_of_capacity(self) -> None:
        """Measure a deep search that has run out of capacity."""
        if self.search.figures.depth > _LONG_RUN:  # this may be the last attempt
            self.at_limit()

    def begins_anew(self, short: OutOfCapacity) -> None:
        """Tell of a long search whose states are given up for more capacity."""
        if self.search.figures.seconds > CHECK_AFTER:
            told = "%s: the search starts again with a larger capacity, which a bound would avoid"
            logging.getLogger("quorate").info(told, short)

    def measure(self, *, complete: bool) -> None:
        """Look at the values of the variables without bounds."""
        instance = self.compiled.instance
        types = [one.type for one in instance.ir.variables]
        has_strings = not complete and any(map(has_built_strings, types))
        unbounded = has_strings or _unbounded(self.compiled)
        if not self.measures or instance.shape is None or not unbounded:
            return
        if self.search.figures.cut and "numpy" not in sys.modules and free_memory() < _NUMPY:
            return  # advice is not worth the verdict
        from ..extremes import proposed, still_growing

        with contextlib.suppress(MemoryError):
            self.growing = () if complete else still_growing(self.compiled, self.search)
            if complete and not self.search.figures.skipped:
                self.proposed = proposed(self.compiled, self.search)
