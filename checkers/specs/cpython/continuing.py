"""A search that notes each violation and goes on."""

from __future__ import annotations

from collections.abc import Callable

from quorate.language.machine import MachineState, Predicate, PropertyRule
from quorate.language.semantics import SAFETY

from .search import CPythonStateSearch, EvidenceRun, PathToState
from .uniform_runs import UniformRuns


class ContinuingSearch(CPythonStateSearch):
    """Offers `passes` each state and step that breaks a claim, and judges no later claim there.

    What that accepts is not among the `failures`, so the result of the check does not know of it.
    A deadlock and an error still end the search.
    """

    passes: Callable[[EvidenceRun], bool]
    _last: EvidenceRun | None = None

    def _judge(
        self,
        claim: PropertyRule,
        states: list[MachineState],
        path: PathToState,
        part: Predicate | None = None,
    ) -> None:
        last = self._last
        is_passed = last is not None and last.path is path and last.kind == claim.kind.value
        if claim.name in self.failures or (is_passed and part is None):
            return
        super()._judge(claim, states, path, part)
        finding = self.failures.get(claim.name)
        if finding and claim.kind in SAFETY and self.passes(finding):
            self._last = self.failures.pop(claim.name)


class ContinuingRuns(ContinuingSearch, UniformRuns):
    """Random runs that go on in the same way, and also after a deadlock."""

    def _fail(self, finding: EvidenceRun) -> None:
        if not (finding.kind == "deadlock" and self.passes(finding)):
            super()._fail(finding)
