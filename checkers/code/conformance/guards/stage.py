"""The stage `guards`, and its part of the result."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Self

from quorate.harness.assumptions import Assumptions
from quorate.harness.fail_stop import surviving_exits
from quorate.support.omissions import OmissionKind

from ...stages import CampaignStage
from ..campaign_work import CampaignWork, Search
from ..result import Conformance, DivergenceGroup
from ..tested_guards import GuardVerdict, combined
from .misspelt import require_trusted_guards
from .record import GuardCoverage
from .tester import GuardTester


class GuardSearch(Search):
    """The guards of one instance."""

    coverage = GuardCoverage()
    further: Sequence[DivergenceGroup] = ()
    """The findings after the first."""

    def run(self) -> None:
        """See `Search`."""
        work = self.work
        claims = None if work.family is None else work.family.properties
        assert self.start.graph is not None
        graph = self.start.graph
        tester = GuardTester(
            graph.roles, work.adapter, work.options, claims, self.amount, graph.choices
        )
        try:
            with surviving_exits():
                tester.run(work.deadline)
        finally:
            self._note(tester.coverage())

    def _note(self, found: GuardCoverage) -> None:
        self.coverage = found
        self.tested = found.steps
        self.is_late = found.is_late
        if found.findings:
            first, *self.further = sorted(found.findings, key=lambda group: group.doubt is not None)
            self.finding = self.found(CampaignStage.GUARDS, replace(first, doubt=None))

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
            unused = [x for x in entries if isinstance(x.action, str) and x.name not in used]
            if not any(search.is_late for search in searches):
                require_trusted_guards(unused, searches[0].start.instance)
            omissions += OmissionKind.UNUSED_ASSUMPTION.each(f"`{x.name}`" for x in unused)
        doubted = list(result.doubted)
        for search in searches:
            known = [group.guard.names for group in doubted if group.guard]
            doubted += [x for x in search.further if x.guard and x.guard.names not in known]
        changes = [group for search in searches for group in search.coverage.doubted]
        doubted += {group.doubt.subject: group for group in changes[::-1] if group.doubt}.values()
        return replace(
            result,
            guards=combined(guards),
            guard_steps=steps,
            doubted=tuple(doubted),
            left_out=(*result.left_out, *omissions),
        )
