"""The stages `crashes` and `overlaps` for a program, and their part of the result."""

from __future__ import annotations

from abc import abstractmethod
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain
from typing import ClassVar, Self, cast

from quorate.harness.outside import note_limit, note_omission
from quorate.harness.programs.launcher import ON_LINUX
from quorate.harness.programs.session import FAILURES
from quorate.harness.programs.watching.calls import Unwatchable
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.plurals import counted

from ...interleaving import Interleaving
from ...stages import CampaignStage, shrinking
from ..campaign_plan import Part, Work
from ..campaign_work import (
    CampaignWork,
    StartStates,
    unsent_messages,
    with_omissions,
    without_crash,
)
from ..case_search import PlannedSearch
from ..plan.cases import CasePlanner
from ..plan.rounds import Amount, Rounds, work_through
from ..result import Conformance, OverlapCoverage
from ..runner.cases import OverlapCase
from ..runner.ways import OTHER_WAYS, shortest_way
from .crashes import CrashCase, CrashRecord
from .findings import group_of
from .overlaps import OverlapRecord, OverlapTrials, are_worth_a_queue, behind_another_step
from .runs import Failure, LeftWay, ProgramSubjects

_WITHOUT_FILES = 40  # cases after which a program is taken to write none
_OTHER_MOMENTS = (
    "a second crash during the recovery from half a step, and a crash in the first start"
)


class _KindsWithFileCalls:
    """The kinds of step that have gaps. The path of a step without a file call is 0."""

    def __contains__(self, kind: object) -> bool:
        return cast(tuple[str, Hashable], kind)[1] != 0


_WITH_FILE_CALLS = _KindsWithFileCalls()


@dataclass(eq=False)
class ProgramSearch(PlannedSearch):
    """Takes the cases of one instance in turn, up to the first failure."""

    stage: ClassVar[CampaignStage]
    unwatched: str = ""
    """The reason why the program's files cannot be watched, if there is one."""

    @cached_property
    def subjects(self) -> ProgramSubjects:
        """The code and the spec."""
        options = self.work.options
        return ProgramSubjects.of(
            self.start.instance, self.work.adapter, flaws=options.flaws, seconds=options.step_limit
        )

    @abstractmethod
    def _take_plan(self, planner: CasePlanner, amount: Amount) -> None:
        """Take the cases, the most promising first."""

    @abstractmethod
    def _failure(self, case: OverlapCase, *, counts: bool) -> Failure | None:
        """Run a case, and update `tested` if it `counts`. Raises LeftWay."""

    @property
    def _is_futile(self) -> bool:
        """True if further cases can show nothing."""
        return False

    def run(self) -> None:
        """See `Search`."""
        states, amount = self._states_and_amount()
        self._progress = amount.progress
        if not states.starts:  # The code's state is never sure.
            return
        start = OverlapCase(states.way(states.starts[0]).states[:1], (), ())
        try:
            with suppress(LeftWay, *FAILURES), self.subjects.run(start):
                pass
        except Unwatchable as reason:
            self.unwatched = str(reason)
        planner = CasePlanner(
            states,
            self.work.options.seed,
            self.subjects.trusted,
            concurrent=self.subjects.adapter.concurrent,
            known=amount.progress.done,
            answering=self.subjects.answering,
        )
        self._take_plan(planner, amount)

    def _take(self, cases: list[OverlapCase]) -> int | None:
        """See `Taker`."""
        earlier = self.tested
        for done, case in enumerate(cases):
            self.is_late = self.work.deadline.is_over
            if self._is_futile or self.is_late or self.finding:
                return None
            self.work.options.progress(f"{done:,} of {counted(len(cases), 'case')}")
            try:
                if failure := self._failure(case, counts=True):
                    self._conclude(failure)
            except LeftWay:
                note_omission(OTHER_WAYS)
                continue
            self._progress.done |= self._progress.planned & {case.kinds}
        return self.tested - earlier

    def _conclude(self, failure: Failure) -> None:
        """Make the finding, and then one with a shorter way to its case."""
        self.finding = self.found(self.stage, group_of(self.subjects, failure))

        def fails(moved: OverlapCase) -> bool:
            self.work.options.progress(shrinking(len(moved.labels) + len(moved.steps)))
            with suppress(LeftWay):
                if not self.work.deadline.is_over and (found := self._failure(moved, counts=False)):
                    self.finding = self.found(self.stage, group_of(self.subjects, found))
                    return True
            return False

        shortest_way(self.subjects.paths, fails, failure.case)


@dataclass(eq=False)
class ProgramCrashSearch(ProgramSearch):
    """Crashes inside the steps of one instance."""

    stage = CampaignStage.CRASHES
    record: CrashRecord = field(default_factory=CrashRecord)

    @classmethod
    def starts(cls, work: CampaignWork, part: Part) -> Sequence[StartStates]:
        """See `Search`."""
        return [start for start in super().starts(work, part) if start.may_crash]

    @property
    def _is_futile(self) -> bool:
        is_done = self.record.cases.total() >= max(_WITHOUT_FILES, len(self._progress.planned))
        return bool(self.unwatched) or (is_done and not self.record.has_files)

    def _take_plan(self, planner: CasePlanner, amount: Amount) -> None:
        units = amount.units
        amount.take(planner.crashes(), units, self._take)
        if self.subjects.adapter.concurrent:
            after_reads = planner.crashes_after_reads(self.subjects.sways, _WITH_FILE_CALLS)
            work_through(after_reads, units // 3, self._take)
            work_through(planner.crashes_in_overlaps(_WITH_FILE_CALLS), units // 3, self._take)
        note_limit(OmissionKind.UNJUDGED_STATE, (x.actions for x in planner.forced_crashes()))

    def _failure(self, case: OverlapCase, *, counts: bool) -> Failure | None:
        found = CrashCase(self.subjects, case, self.record if counts else CrashRecord()).failure()
        self.tested = self.record.points.total()
        return found

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """See `Search`."""
        points = sum((search.record.points for search in searches), Counter[str]())
        faults = replace(
            result.faults,
            crashes=points.total(),
            crash_points=dict(points),
            cases=work.planned(Work.CRASHES),
        )
        omissions = [omission for search in searches for omission in search.record.omissions]
        omissions += cls._limits(work, searches)
        omissions += _never_struck([search.record for search in searches])
        return replace(with_omissions(result, omissions), faults=faults)

    @staticmethod
    def _limits(work: CampaignWork, searches: Sequence[ProgramCrashSearch]) -> Iterator[Omission]:
        instance = work.small[0].instance
        records = [search.record for search in searches]
        if all(action.kind is not Kind.CRASH for action in instance.ir.actions):
            yield from without_crash(instance)
            yield from _lone_restarts(instance)
        elif unwatched := next((x.unwatched for x in searches if x.unwatched), ""):
            why = f"the program's files cannot be watched: {unwatched}"
            doubt = OmissionKind.UNJUDGED_FAULT.of("any step", why)
            yield replace(doubt, own_remedy=ON_LINUX)
        elif not any(record.cases for record in records):
            yield OmissionKind.NO_CRASH.of()
        elif not any(record.has_files for record in records):
            limit = OmissionKind.OUT_OF_SCOPE.of("crashes inside steps, as the code has no files")
            yield replace(limit, own_remedy="let it write below the folder that Quorate gives")
        else:
            yield OmissionKind.OUT_OF_SCOPE.of(_OTHER_MOMENTS)
            if not searches[0].subjects.adapter.zeros:
                yield OmissionKind.NO_ZEROS.of("the option `zeros`")
        if any(record.has_left_unsent for record in records):
            yield from unsent_messages(work)
        seen = {action for record in records for action in record.is_seen if record.is_seen[action]}
        for action in sorted({x for record in records for x in record.is_seen} - seen):
            why = "the state after the crash does not show what its files have"
            remedy = "let the glue drop the code in the crash, and show its state after the restart"
            doubt = OmissionKind.UNJUDGED_FAULT.of(action, why)
            yield replace(doubt, own_remedy=remedy)


def _lone_restarts(instance: Instance) -> Iterator[Omission]:
    """A class without a `@crash` never cuts the power. In a module, such a restart is the crash."""
    for action in instance.ir.actions:
        if action.kind is Kind.RESTART:
            doubt = OmissionKind.UNJUDGED_FAULT.of("any step", f"no crash precedes {action.name}")
            yield replace(doubt, own_remedy="mark an action that does both with `@crash`")


def _never_struck(records: Sequence[CrashRecord]) -> Iterator[Omission]:
    """Name each folder that no crash strikes. It may rightly be that of a node that never fails."""
    struck = {name for record in records for name in record.struck}
    for name in sorted({name for record in records for name in record.spared} - struck):
        is_of_a_node = any(record.spared.get(name) for record in records)
        omission = Variant.UNFOLLOWED_WRITE.of(f"no crash of the spec names {name}")
        remedy = "list it for a crash under `folders`, in the code's entry in the manifest"
        yield replace(omission, is_doubt=not is_of_a_node, own_remedy=remedy)


@dataclass(eq=False)
class ProgramOverlapSearch(ProgramSearch):
    """Overlapping steps in one instance."""

    stage = CampaignStage.OVERLAPS
    record: OverlapRecord = field(default_factory=OverlapRecord)

    def _take_plan(self, planner: CasePlanner, amount: Amount) -> None:
        """The plan has the steps that can be held. Any others meet only by luck."""
        self.record.is_watched = not self.unwatched
        units = amount.units
        pairs = planner.pairs(_WITH_FILE_CALLS, with_rivals=True)
        first, further = map(self._with_queues, pairs)
        amount.take(Rounds(list(first), further), units // 2, self._take)
        left = max(units - self.tested, units // 2)
        work_through(self._with_queues(chain(*planner.pairs())), left, self._take)
        work_through(planner.longer(units // 16), units // 8, self._take)

    def _with_queues(self, pairs: Iterable[OverlapCase]) -> Iterator[OverlapCase]:
        for case in (case for case in pairs if not case.is_of_restart):
            yield case
            is_contested = are_worth_a_queue(self.subjects.paths, case.states[-1], case.lanes)
            queued = behind_another_step(self.subjects, case) if is_contested else None
            if queued and self.subjects.trusted.admit(queued.states[-1], queued.lanes, case.then):
                yield queued

    def _failure(self, case: OverlapCase, *, counts: bool) -> Failure | None:
        record = self.record if counts else OverlapRecord(is_watched=not self.unwatched)
        trials = OverlapTrials(self.subjects, case, record)
        found = trials.failure()
        self.tested = self.record.watched_runs
        return found and trials.repeated(found)

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """See `Search`."""
        records = [search.record for search in searches]
        runs = sum(record.runs for record in records)
        blind = tuple(sorted({pair for record in records for pair in record.blind}))
        overlaps = OverlapCoverage(
            search=Interleaving(schedules=runs, different=runs),
            cases=sum(record.cases for record in records),
            left_out=sum(record.left_out for record in records),
            blind=len(blind),
            same_node=True,
            doubts=tuple({doubt: None for record in records for doubt in record.doubts}),
            blind_actions=blind,
            pairs=work.planned(Work.OVERLAPS),
        )
        omissions = [OmissionKind.UNJUDGED_OVERLAP.listing(blind)] if blind else []
        if unwatched := next((x.unwatched for x in searches if x.unwatched), ""):
            omissions.append(OmissionKind.OUT_OF_SCOPE.of("steps held at file calls", unwatched))
        omissions += _restarts_alone(work.small[0].instance) if runs else ()
        return replace(with_omissions(result, omissions), overlaps=overlaps)


def _restarts_alone(instance: Instance) -> list[Omission]:
    """Say that nothing overlaps a restart, which is a part of the crash if it is no action."""
    crashes, restarts = (
        [action.name for action in instance.ir.actions if action.kind is kind]
        for kind in (Kind.CRASH, Kind.RESTART)
    )
    subjects = (f"steps that reach the code during {name}" for name in restarts or crashes)
    return [OmissionKind.OUT_OF_SCOPE.of(subject) for subject in subjects]
