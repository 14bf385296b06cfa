"""The turns of the stage `guards`, and its part of the result."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Self

from quorate.harness.assumptions import Assumptions
from quorate.harness.fail_stop import surviving_exits
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind

from ...stages import CampaignStage
from ..campaign_work import (
    CampaignWork,
    Search,
    Turn,
)
from ..result import Conformance
from ..tested_guards import GuardVerdict, combined
from .record import GuardCoverage
from .tester import check_guards


class GuardSearch(Search):
    """The guards of one instance. Only a strict project fails for a missing one."""

    coverage = GuardCoverage()

    def advance(self, turn: Turn) -> None:
        """See `Search`."""
        work = self.work
        claims = None if work.family is None else work.family.properties
        deadline = Deadline(work.seconds_of(turn))
        with surviving_exits():
            found = check_guards(
                self.start.about.graph, work.adapter, work.options, claims, self.amount, deadline
            )
        self._note(found)

    def _note(self, found: GuardCoverage) -> None:
        self.coverage = found
        self.tested = self.effort = found.steps
        self.is_done = not found.is_late
        if found.findings and self.work.options.strict:
            self.finding = self.found(CampaignStage.GUARDS, replace(found.findings[0], doubt=None))

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """See `Search`."""
        guards = [guard for search in searches for guard in search.coverage.guards]
        omissions = [omission for search in searches for omission in search.coverage.omissions]
        steps = sum(search.tested for search in searches)
        if steps:
            used = {guard.name for guard in guards if guard.verdict is GuardVerdict.ASSUMED}
            entries = Assumptions.of(work.adapter).entries
            written = (entry.name for entry in entries if isinstance(entry.action, str))
            unused = (f"`{name}`" for name in written if name not in used)
            omissions += OmissionKind.UNUSED_ASSUMPTION.each(unused)
        tolerated = list(result.tolerated)
        for search in searches:
            known = [group.guard.names for group in tolerated if group.guard]
            groups = search.coverage.findings[1 if search.finding else 0 :]
            tolerated += [x for x in groups if x.guard and x.guard.names not in known]
        return replace(
            result,
            guards=combined(guards),
            guard_steps=steps,
            tolerated=tuple(tolerated),
            left_out=(*result.left_out, *omissions),
        )
