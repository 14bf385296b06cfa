"""The stage `overlaps`, and its part of the result."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Self

from quorate.harness.adapter import assuming_threads, concurrency
from quorate.harness.event_loop.scheduler import AbortKind
from quorate.harness.evidence.record import Fact, current_record
from quorate.support.limits import reworded
from quorate.support.omissions import OmissionKind

from ...stages import CampaignStage
from ..campaign_plan import Part, Work
from ..campaign_work import CampaignWork, StartStates, with_omissions
from ..case_search import CaseSearch
from ..plan.rounds import Amount
from ..plan.states import SampledStates
from ..result import Conformance, OverlapCoverage
from ..totals import total_overlaps
from .search import OverlapTester

_LOCK_OR_LINE = (
    "protect what the threads share with a lock; if they never run at the same time,"
    " write `threaded = False` in the adapter"
)
_OF_TIME = OmissionKind.STOPPED, OmissionKind.CUT_RUNS


class OverlapSearch(CaseSearch[OverlapTester]):
    """Overlapping steps in one instance."""

    tester_class = OverlapTester
    coverage: OverlapCoverage | None = None

    @property
    def spent(self) -> int:
        """Runs in which nothing overlapped count too."""
        if self.coverage is None:
            return self.amount
        return self.coverage.search.schedules + self.coverage.search.trivial

    def search(self, tester: OverlapTester, states: SampledStates, amount: Amount) -> None:
        """See `CaseSearch`."""
        self.coverage, group = tester.searched(states, amount)
        self.finding = self.found(CampaignStage.OVERLAPS, group)
        self.tested = self.coverage.search.schedules

    def hindrances(self) -> list[str]:
        """The things that have hindered a search without a finding, apart from a lack of time."""
        if self.coverage is None or self.finding is not None:
            return []
        search = self.coverage.search
        if self.is_late:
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
        overlaps = overlaps and replace(overlaps, pairs=work.planned(Work.OVERLAPS))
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


class ThreadSearch(OverlapSearch):
    """The same with switches between the code's threads, of which the adapter says nothing."""

    assumed_option = "threaded"

    @classmethod
    def starts(cls, work: CampaignWork, part: Part) -> Sequence[StartStates]:
        """The code has run in a thread, or needs threads to be as `concurrent` as it says."""
        record = current_record()
        has_threads = record is not None and record.table.has(Fact.IN_THREAD)
        progress = work.progress.get(Work.OVERLAPS)
        never_waits = progress is not None and not any(progress.waits.values())
        is_wanted = has_threads or (never_waits and concurrency(work.adapter))
        return super().starts(work, part) if is_wanted else ()

    def run(self) -> None:
        """See `Search`."""
        if self.assumed_option not in self.work.possible_races:
            with assuming_threads():
                super().run()

    def search(self, tester: OverlapTester, states: SampledStates, amount: Amount) -> None:
        """A failure is only a doubt, since the threads may rightly never meet."""
        tester.concurrent = tester.concurrent is not False
        self.coverage, group = tester.searched(states, amount)
        self.tested = self.coverage.search.schedules
        if group is not None and group.race is not None:
            doubt = OmissionKind.POSSIBLE_RACE.of("its threads are switched", group.first.reason)
            tester.possible_race = replace(group, doubt=replace(doubt, own_remedy=_LOCK_OR_LINE))

    def hindrances(self) -> list[str]:
        """None, since the adapter need not be made for threads."""
        return []

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """Add the runs to those of the other overlaps."""
        if (overlaps := result.overlaps) is None:
            return result
        runs = overlaps.search.schedules + sum(search.tested for search in searches)
        counted = replace(overlaps, search=replace(overlaps.search, schedules=runs))
        return replace(result, overlaps=counted)
