"""The turns of the stage `overlaps`, and its part of the result."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Self

from quorate.harness.event_loop.scheduler import AbortKind
from quorate.support.limits import reworded
from quorate.support.omissions import OmissionKind
from quorate.support.omissions.lists import has_interrupt

from ...stages import CampaignStage
from ..campaign_work import CampaignWork, with_omissions
from ..case_search import CaseSearch
from ..result import Conformance, OverlapCoverage
from ..sampling.states import SampledStates
from ..totals import total_overlaps
from .search import OverlapTester

_OF_TIME = OmissionKind.STOPPED, OmissionKind.CUT_RUNS


class OverlapSearch(CaseSearch[OverlapTester]):
    """Overlapping steps in one instance."""

    tester_class = OverlapTester
    coverage: OverlapCoverage | None = None

    @property
    def spent(self) -> int:
        """Runs in which nothing overlapped count too."""
        if self.coverage is None or not self.is_done:
            return self.amount
        return self.coverage.search.schedules + self.coverage.search.trivial

    def search(self, states: SampledStates, seconds: float, **options: Any) -> None:
        """A finding stays unless a later turn has another, since its cases may be others."""
        found, group = self.tester.searched(states, self.amount, seconds, **options)
        omissions = found.search.omissions
        others = tuple(x for x in omissions if x.kind is not OmissionKind.STOPPED)
        if self.tester.has_paused:  # The search takes that for the end of its time.
            found = replace(found, search=replace(found.search, omissions=others))
        if group is not None or self.finding is None:
            self.coverage = found
            self.finding = self.found(CampaignStage.OVERLAPS, group)
        self.tested = found.search.schedules
        self.is_done = others == omissions or (group is not None and self.work.plan.fail_fast)
        if has_interrupt(omissions):
            raise KeyboardInterrupt

    def hindrances(self) -> list[str]:
        """The things that have hindered a search without a finding, apart from a lack of time."""
        if self.coverage is None or self.finding is not None:
            return []
        search = self.coverage.search
        if not self.is_done:
            others = tuple(x for x in search.omissions if x.kind not in _OF_TIME)
            search = replace(search, omissions=others)
            if search.obstacle is not None and search.obstacle.kind is AbortKind.OUT_OF_TIME:
                search = replace(search, obstacle=None)
        return [reworded(x, f"while steps overlapped: {x}") for x in search.hindrances]

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """See `Search`."""
        ordered = sorted(searches, key=lambda search: search.finding is not None)
        overlaps = total_overlaps([search.coverage for search in ordered if search.coverage])
        reasons = []
        if overlaps and overlaps.unjudged and not result.groups:
            pairs = "; ".join(overlaps.unjudged)
            reasons.append(f"steps overlap only beyond a declared bound, so raise it: {pairs}")
        if overlaps and overlaps.blind:
            doubt = OmissionKind.UNJUDGED_OVERLAP.listing(overlaps.blind_actions)
            result = replace(result, unjudged=(*result.unjudged, doubt))
        if overlaps and not overlaps.same_node:
            every = (small.graph.roles for small in work.small if small.graph)
            races = (limit for roles in every for limit in roles.untried_races())
            result = with_omissions(result, dict.fromkeys(races))
        return replace(result, overlaps=overlaps, reasons=(*result.reasons, *reasons))
