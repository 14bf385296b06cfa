"""Judges the claims about a search itself, while the plain engine makes it."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace

from quorate.language.machine import SearchFigures, UncheckedClaim
from quorate.language.values.labels import Trapped
from quorate.support.plurals import counted
from quorate.traces.trace import Trace, TraceMeta

from ...result import CheckResult
from ..unchecked import SearchVerdict, about_search, verdict_at_end
from .search import CPythonStateSearch, PathToState


class SearchClaims:
    """Follows a search, and has verdicts once that has expanded all its states."""

    def __init__(
        self, search: CPythonStateSearch, meta: TraceMeta, properties: Collection[str] | None
    ) -> None:
        self._search = search
        self._meta = meta
        self._claims = about_search(search.machine.unchecked, properties)
        self._at_end: dict[UncheckedClaim, SearchVerdict] = {}
        self._false_in: dict[UncheckedClaim, int] = {}
        self._undecided: dict[UncheckedClaim, str] = {}
        self._is_complete = False
        if self._claims:
            search.on_expanded = self._expanded

    def _expanded(self, number: int) -> None:
        search = self._search
        figures = search.figures()
        for claim in self._claims:
            assert claim.of_search is not None
            if claim.of_search.when is not None:
                self._judge(claim, figures, number)
            elif not figures.waiting:  # Whatever is evaluated later may change a register.
                self._at_end[claim] = verdict_at_end(claim, figures)
        self._is_complete = not figures.waiting

    def _judge(self, claim: UncheckedClaim, figures: SearchFigures, number: int) -> None:
        rule = claim.of_search
        assert rule is not None
        if claim in self._false_in:
            return
        state = self._search.states[number]
        try:
            if rule.holds(figures, state):
                return
            if self._search.machine.is_true(rule.when, [state]):
                self._false_in[claim] = number
            else:
                self._undecided[claim] = "its conclusion fails only where its premise is false"
        except Trapped as trapped:
            self._undecided[claim] = f"it has no value: {trapped.trap.message}"

    def verdicts(self, result: CheckResult) -> Iterator[SearchVerdict]:
        """Yield the verdicts, if the search that gave a result was complete."""
        if not self._is_complete or result.cut_short or self._search.failures:
            return
        judged = {claim.name for claim in self._search.claims}
        for claim in self._claims:
            assert claim.of_search is not None
            if left := next((name for name in claim.of_search.needs if name not in judged), None):
                yield SearchVerdict(claim, undecided=f"{left} sets a register; ask for that too")
            elif claim in self._false_in:
                number = self._false_in[claim]
                steps = counted(len(self._search.run_along(PathToState(number))[1]), "step")
                message = f"{claim.name} is false at the expansion of a state after {steps}"
                yield self._rejected(claim, message, [number])
            elif claim not in self._at_end:
                yield SearchVerdict(claim, undecided=self._undecided.get(claim, ""))
            elif (violation := self._at_end[claim].violation) is None:
                yield self._at_end[claim]
            else:
                count = len(self._search.states)
                deepest = range(count - self._search.levels[-1], count)
                yield self._rejected(claim, violation.message, deepest)

    def _rejected(
        self, claim: UncheckedClaim, message: str, suspects: Collection[int]
    ) -> SearchVerdict:
        """A violation, with the run to one of some states if no step is possible there."""
        search = self._search
        machine = search.machine
        stuck = (number for number in suspects if not machine.steps(search.states[number]))
        end = next(stuck, None)
        if end is None:
            return SearchVerdict.violated(claim, message)
        states, labels = search.run_along(PathToState(end))
        meta = replace(self._meta, property=claim.name, property_kind="deadlock")
        trace = Trace(machine.variables, tuple(map(machine.shown, states)), tuple(labels), meta)
        return SearchVerdict.violated(claim, message, trace)
