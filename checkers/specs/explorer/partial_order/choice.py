"""Decides if a check reduces, so that asking for the reduction costs little where it saves nothing.

The analysis of the steps can take longer than a whole search, and a reduced search is several times
slower for each state. So a check begins with a short analysis and a trial on its first states. An
analysis that needs more work waits until the full search has become large. Only counts decide,
never the clock, so the choice is the same on every machine.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from enum import Enum, auto
from typing import TYPE_CHECKING

from quorate.language.ir.nodes import SpecIR
from quorate.support.limits import Deadline, raise_if_cancelled

from ..bfs.search import TRAPS, BreadthFirstSearch, SearchEnd, SearchGoals, SearchLimits
from ..compiled import CompiledCheck
from .formulas import MOST_WORK, WorkBudget
from .search import search_factory, why_not_reducible

if TYPE_CHECKING:
    from ..store.checkpoint import Checkpoint

EARLY_WORK = 50_000
"""Operations of the analysis before the search, for all capacities together."""

LARGE = 8_000_000
"""States of a full search, beside which the longest analysis is cheap."""

TRIAL = 1_000
"""States of the trial."""

_WORTH = 0.05  # skipped steps for each state that the trial has expanded


class Decision(Enum):
    """The state of the choice."""

    OPEN = auto()
    REDUCE = auto()
    POSTPONED = auto()
    DECLINED = auto()
    FORBIDDEN = auto()


@dataclass
class PartialOrderChoice:
    """The choice of one check, through all its attempts. `why_not` explains a full search."""

    decision: Decision = Decision.OPEN
    why_not: str = ""

    def __post_init__(self) -> None:
        self._early = WorkBudget(EARLY_WORK)
        self._analysed: CompiledCheck | None = None
        self._search: Callable[..., BreadthFirstSearch] = BreadthFirstSearch

    @property
    def needs_marks(self) -> bool:
        """True if new code has to be able to skip steps."""
        return self.decision in (Decision.OPEN, Decision.REDUCE)

    @property
    def is_open(self) -> bool:
        """True until there is a decision."""
        return self.decision is Decision.OPEN

    @property
    def is_sound(self) -> bool:
        """True if the properties allow the reduction."""
        return self.decision is not Decision.FORBIDDEN

    @property
    def declined_for(self) -> str:
        """The reason, if the analysis or the trial has spoken against the reduction."""
        return self.why_not if self.decision is Decision.DECLINED else ""

    def begin(self, spec: SpecIR, deadlock: bool, checkpoint: Checkpoint | None) -> None:
        """Take the decision that the properties or a saved search have made already, if any."""
        if why := why_not_reducible(spec, deadlock):
            self.decision = Decision.FORBIDDEN
            self.why_not = why
        elif checkpoint is not None:
            from ..checkpoint_identity import saved_unskipped

            if (saved := saved_unskipped(checkpoint)) is not None:
                self.decision = Decision.DECLINED if saved else Decision.REDUCE
                self.why_not = saved

    def due_at(self, max_states: int | None) -> int | None:
        """The states of the full search at which a postponed analysis is due; None if none is."""
        if self.decision is not Decision.POSTPONED:
            return None
        return LARGE if max_states is None else max(1, min(LARGE, max_states - 1))

    def decide(
        self, marked: CompiledCheck, goals: SearchGoals, deadline: Deadline, *, is_large: bool
    ) -> None:
        """Analyse and try. The choice stays open if the trial may have run out of capacity."""
        budget = WorkBudget(MOST_WORK) if is_large else self._early
        self._analyse(marked, goals, deadline, budget)
        if budget.is_spent and not is_large:
            self.decision = Decision.POSTPONED
            self.why_not = "the analysis of the steps would cost more than it can save at this size"
            return
        if self.why_not:
            self.decision = Decision.DECLINED
            return
        limits = SearchLimits(max_states=TRIAL, seconds=deadline.seconds)
        trial = self._search(marked.functions(), goals, limits, spent=deadline.elapsed)
        with closing(trial):
            end = trial.run()
        if end is SearchEnd.INTERRUPTED:
            raise_if_cancelled(trial.cancellation)
        skipped = trial.figures.skipped or 0
        expanded = max(1, sum(trial.figures.levels[:-1]))
        if end is SearchEnd.MAX_STATES and skipped < _WORTH * expanded:
            self.decision = Decision.DECLINED
            self.why_not = f"it could skip almost no step out of the first {TRIAL:,} states"
        elif skipped or is_large or not any(hit.kind in TRAPS for hit in trial.findings):
            self.decision = Decision.REDUCE

    def search(
        self, compiled: CompiledCheck, goals: SearchGoals, deadline: Deadline
    ) -> Callable[..., BreadthFirstSearch]:
        """The constructor of the search on some code."""
        if not self.why_not and compiled is not self._analysed:
            self._analyse(compiled, goals, deadline, WorkBudget(MOST_WORK))
        return BreadthFirstSearch if self.why_not else self._search

    def _analyse(
        self, compiled: CompiledCheck, goals: SearchGoals, deadline: Deadline, budget: WorkBudget
    ) -> None:
        self._search, self.why_not = search_factory(compiled, goals.deadlock, deadline, budget)
        self._analysed = compiled
