"""The stage `crashes`, and its part of the result."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Self

from quorate.harness.adapter import CancellableAdapter, loses_answers
from quorate.language.ir.nodes import Kind
from quorate.support.omissions import BaseKind, Omission, OmissionKind, Variant

from ...stages import CampaignStage
from ..campaign_plan import Part, Work
from ..campaign_work import (
    CampaignWork,
    StartStates,
    unsent_messages,
    with_omissions,
    without_crash,
)
from ..case_search import CaseSearch
from ..plan.rounds import Amount
from ..plan.states import SampledStates
from ..result import Conformance, CrashCoverage
from .lost_answers import LostAnswers, LostAnswerTester
from .search import CrashTester


class CrashSearch(CaseSearch[CrashTester]):
    """Crashes and cancellations inside the steps of one instance."""

    tester_class = CrashTester
    coverage = CrashCoverage()

    @classmethod
    def starts(cls, work: CampaignWork, part: Part) -> Sequence[StartStates]:
        """See `Search`."""
        cancels = isinstance(work.adapter, CancellableAdapter) and work.adapter.cancellable
        every = super().starts(work, part)
        return [start for start in every if part.is_in_larger or cancels or start.may_crash]

    def search(self, tester: CrashTester, states: SampledStates, amount: Amount) -> None:
        """See `CaseSearch`."""
        found, group = tester.searched(states, amount)
        self.coverage = found
        self.omissions = found.omissions
        self.finding = self.found(CampaignStage.CRASHES, group)
        self.tested = max(found.crashes, found.cancellations)

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """See `Search`."""
        every = [search.coverage for search in searches]
        faults = replace(
            result.faults,
            crashes=result.faults.crashes + sum(found.crashes for found in every),
            cancellations=sum(found.cancellations for found in every),
            crash_points=dict(sum((Counter(found.points) for found in every), Counter[str]())),
            cases=work.planned(Work.CRASHES),
        )
        omissions = [*_unmet(every), *_limits(work, every)]
        return replace(with_omissions(result, omissions), faults=faults)


class LostAnswerSearch(CaseSearch[LostAnswerTester]):
    """Lost answers to the commits in one instance."""

    tester_class = LostAnswerTester

    @classmethod
    def starts(cls, work: CampaignWork, part: Part) -> Sequence[StartStates]:
        """See `Search`."""
        return super().starts(work, part) if loses_answers(work.adapter) else ()

    @property
    def spent(self) -> int:
        """The amount counts steps, whether they commit or not."""
        return self.amount

    def search(self, tester: LostAnswerTester, states: SampledStates, amount: Amount) -> None:
        """Without the stage `transitions`, only these runs show if the code has a server."""
        found, group = tester.searched(states, 1 + amount.units)
        self.work.revise_plan()
        if not self.work.plan.can_lose_answers:
            found = LostAnswers()
        self.omissions = found.omissions
        self.finding = self.found(CampaignStage.CRASHES, group)
        self.tested = found.count

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """See `Search`."""
        omissions = [omission for search in searches for omission in search.omissions]
        if not loses_answers(work.adapter):
            why = "the adapter has `lost_answers = False`"
            omissions.append(OmissionKind.NO_LOST_ANSWER.of(why))
        count = sum(search.tested for search in searches)
        faults = replace(result.faults, lost_answers=count)
        return replace(with_omissions(result, omissions), faults=faults)


def _unmet(every: Sequence[CrashCoverage]) -> Iterator[Omission]:
    """Yield the omissions of each instance that no other has made up for."""
    notes = [note for found in every for note in (*found.omissions, *found.nodes)]
    striking = {action for found in every for action in found.striking}
    met: dict[BaseKind, set[str]] = {
        Variant.UNPLACED_CRASH: striking,
        OmissionKind.UNCRASHED_HOST: striking,
        Variant.UNOWNED_STEP: {action for found in every for action in found.struck},
    }
    for note in {(note.variant, note.subject): note for note in notes}.values():
        action = note.subject.partition(",")[0]
        if action not in met.get(note.variant, ()):
            yield note


def _limits(work: CampaignWork, every: Sequence[CrashCoverage]) -> Iterator[Omission]:
    """Yield what the spec or its instances have kept from being tried."""
    instance = work.small[0].instance
    if any(found.striking for found in every):
        yield OmissionKind.OTHER_MOMENTS.of()
    is_tried = any(found.striking or found.omissions or found.nodes for found in every)
    can_crash = any(action.kind is Kind.CRASH for action in instance.ir.actions)
    if can_crash and not (is_tried or any(small.may_crash for small in work.small)):
        yield OmissionKind.NO_CRASH.of()
    yield from without_crash(instance)
    if any(found.can_leave_unsent for found in every):
        yield from unsent_messages(work)
