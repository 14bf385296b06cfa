"""The stages `crashes` and `overlaps` for a program, and their part of the result."""

from __future__ import annotations

from abc import abstractmethod
from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import chain, count, islice, zip_longest
from random import Random
from typing import ClassVar, Self

from quorate.harness.assumptions import Assumptions
from quorate.harness.outside import note_limit
from quorate.harness.programs.launcher import ON_LINUX
from quorate.harness.programs.watching.calls import Unwatchable
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.plurals import counted
from quorate.support.shrinking import shrink
from quorate.traces.spec_run import SpecRun

from ...interleaving import Interleaving
from ...stages import CampaignStage, shrinking
from ..campaign_plan import Part
from ..campaign_work import CampaignWork, Search, StartStates, unsent_messages, with_omissions
from ..plan.cases import CasePlanner
from ..plan.states import GraphStates, RunStates, SampledStates, in_turn
from ..result import Conformance, OverlapCoverage
from ..runner.cases import OverlapCase
from .crashes import CrashCase, CrashRecord
from .findings import group_of
from .overlaps import OverlapRecord, OverlapTrials, are_worth_a_queue, behind_last_step
from .runs import FAILURES, Failure, ProgramSubjects

_SHRINKING = 60  # other ways to a case that are tried
_WALKS = 12  # random runs of a small instance that are sampled together
_ROUNDS = 3
_WALK_LENGTHS = 6, 30
_WITHOUT_FILES = 40  # cases after which a program is taken to write none
_OTHER_MOMENTS = (
    "a second crash during the recovery from half a step, and a crash in the first start"
)


@dataclass(eq=False)
class ProgramSearch(Search):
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
    def _cases(self, sampler: CasePlanner) -> Iterator[OverlapCase]:
        """The cases, the most promising first."""

    @abstractmethod
    def _failure(self, case: OverlapCase, *, counts: bool) -> Failure | None:
        """Run a case, and update `tested` if it `counts`."""

    @property
    def _is_futile(self) -> bool:
        """True if further cases can show nothing."""
        return False

    def run(self) -> None:
        """See `Search`."""
        for case in self._planned():
            self.is_late = self.work.deadline.is_over
            if self._is_futile or self.is_late:
                break
            self.work.options.progress(f"{self.tested:,} of {counted(self.amount, 'run')}")
            if case and (failure := self._failure(case, counts=True)):
                self._conclude(failure)
                break
            if self.tested >= self.amount:
                break

    def _planned(self) -> Iterator[OverlapCase | None]:
        """The cases at the ends of shortest ways, in turn with those along random runs.

        None stands for a piece of preparation, after which the time limit can end the search.
        """
        graph = self.start.graph
        first = graph.values(0) if graph else self.start.runs[0].states[0]
        try:
            with suppress(*FAILURES), self.subjects.run(OverlapCase((first,), (), ())):
                pass
        except Unwatchable as reason:
            self.unwatched = str(reason)
        if graph is None:
            return self._along(self.start.runs)
        sample = self.start.sample = self.start.sample or GraphStates(graph, self.work.options.seed)
        chance = Random(self.work.options.seed)
        starts = [sample.way(state).states[0] for state in sample.starts[:_WALKS]] or [first]
        walks = ([self._walk(chance, starts) for _ in range(_WALKS)] for _ in range(_ROUNDS))
        wandering = chain.from_iterable(map(self._along, walks))
        return chain.from_iterable(zip_longest(self._cases(self._sampler(sample)), wandering))

    def _sampler(self, states: SampledStates) -> CasePlanner:
        seed = self.work.options.seed
        concurrent = self.subjects.adapter.concurrent
        return CasePlanner(states, seed, self.subjects.trusted, concurrent=concurrent)

    def _walk(self, chance: Random, starts: Sequence[State]) -> SpecRun:
        """A random run, in which each action is as likely as another. Only crashes are rare."""
        states = [chance.choice(starts)]
        labels = []
        for _ in range(chance.randint(*_WALK_LENGTHS)):
            if not (steps := self.subjects.paths.successors(states[-1])):
                break
            times = Counter(label.action for label, _ in steps)
            weights = [(0.2 if x.kind is Kind.CRASH else 1) / times[x.action] for x, _ in steps]
            label, state = chance.choices(steps, weights)[0]
            labels.append(label)
            states.append(state)
        return SpecRun(tuple(states), tuple(labels))

    def _along(self, runs: Sequence[SpecRun]) -> Iterator[OverlapCase | None]:
        """The cases in the states of some runs, sampled by what the next step does to the files."""
        calls = []
        for run in runs:
            calls.append(self._calls_in(run))
            yield None
        assumptions = Assumptions.of(self.work.adapter)
        states = RunStates(self.start.instance, runs, calls, self.work.options.seed, assumptions)
        yield from self._cases(self._sampler(states))

    def _calls_in(self, run: SpecRun) -> list[frozenset[Hashable]]:
        """The kinds of file call in each step of a run, and of the changes that stay unsynced."""
        found: list[frozenset[Hashable]] = []
        start = OverlapCase(run.states[:1], (), ())
        with suppress(*FAILURES), self.subjects.run(start, watched=not self.unwatched) as taken:
            for step in self.subjects.paths.steps(*run):
                kinds = Counter[object](point.call.effect for point in taken.follow(step))
                kinds.update(set(map(type, taken.unsynced)))
                found.append(frozenset((x, at) for x in kinds for at in range(kinds[x])))
        return found

    def _conclude(self, failure: Failure) -> None:
        """Make the finding, and then one with a shorter way to its case."""
        self.finding = self.found(self.stage, group_of(self.subjects, failure))
        attempts = count()

        def tried(labels: tuple[Label, ...]) -> tuple[Label, ...] | None:
            self.work.options.progress(shrinking(len(labels)))
            moved = self.subjects.paths.after(failure.case, labels)
            if moved is None or next(attempts) >= _SHRINKING or self.work.deadline.is_over:
                return None
            if (found := self._failure(moved, counts=False)) is None:
                return None
            self.finding = self.found(self.stage, group_of(self.subjects, found))
            return moved.labels

        shrink(failure.case.labels, tried)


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
        has_no_files = self.record.cases.total() >= _WITHOUT_FILES and not self.record.has_files
        return bool(self.unwatched) or has_no_files

    def _cases(self, sampler: CasePlanner) -> Iterator[OverlapCase]:
        alone = list(islice(chain(*sampler.crashes()), self.part.amount))
        beside = []
        if self.subjects.adapter.concurrent:
            beside = list(sampler.crashes_after_reads(self.subjects.sways))
            beside += islice(sampler.crashes_in_overlaps(), self.part.amount // 8)
        note_limit(OmissionKind.UNJUDGED_STATE, (x.actions for x in sampler.forced_crashes()))
        yield from in_turn([alone[::2], alone[1::2], beside])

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
        faults = replace(result.faults, crashes=points.total(), crash_points=dict(points))
        omissions = [omission for search in searches for omission in search.record.omissions]
        omissions += cls._limits(work, searches)
        omissions += _never_struck([search.record for search in searches])
        return replace(with_omissions(result, omissions), faults=faults)

    @staticmethod
    def _limits(work: CampaignWork, searches: Sequence[ProgramCrashSearch]) -> Iterator[Omission]:
        instance = work.small[0].instance
        records = [search.record for search in searches]
        if all(action.kind is not Kind.CRASH for action in instance.ir.actions):
            yield from [OmissionKind.NO_CRASH_KIND.of()] if instance.spec is None else []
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


def _never_struck(records: Sequence[CrashRecord]) -> Iterator[Omission]:
    """Name each folder that no crash strikes. It may rightly be that of a node that never fails."""
    struck = {name for record in records for name in record.struck}
    for name in sorted({name for record in records for name in record.spared} - struck):
        is_of_a_node = any(record.spared.get(name) for record in records)
        omission = Variant.UNFOLLOWED_WRITE.of(f"no crash of the spec names {name}")
        remedy = "put the name of its node into the name of the folder, as in `n1-log`"
        yield replace(omission, is_doubt=not is_of_a_node, own_remedy=remedy)


@dataclass(eq=False)
class ProgramOverlapSearch(ProgramSearch):
    """Overlapping steps in one instance."""

    stage = CampaignStage.OVERLAPS
    record: OverlapRecord = field(default_factory=OverlapRecord)

    def _cases(self, sampler: CasePlanner) -> Iterator[OverlapCase]:
        self.record.is_watched = not self.unwatched
        longer = iter(sampler.longer(self.part.amount // 16))
        pairs = (case for case in chain(*sampler.pairs()) if not case.is_of_restart)
        for at, case in enumerate(pairs):
            yield case
            is_contested = are_worth_a_queue(self.subjects.paths, case.states[-1], case.lanes)
            queued = behind_last_step(case) if is_contested else None
            if queued and self.subjects.trusted.admit(queued.states[-1], queued.lanes, case.then):
                yield queued
            if at % 4 == 3 and (further := next(longer, None)):
                yield further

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
