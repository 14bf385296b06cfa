"""The campaign: the stages of a conformance check over some instances."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import dataclass, replace
from functools import partial

from quorate.harness import outside
from quorate.harness.adapter import Adapter, LayeredAdapter
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.external import ExternalAdapter, interface_of
from quorate.harness.lockstep.result_record import WrongResult
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.support.limits import (
    INTERRUPTED,
    NO_DEADLINE,
    Cause,
    Deadline,
    Limit,
    Stop,
    is_lasting,
    kind_of,
)
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.stalls import WorkerStalled
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import stored

from ..stages import CampaignStage
from .campaign_plan import TRANSITIONS, CampaignPlan, Work
from .campaign_work import CampaignWork, Finding, Search, lack_of_time
from .guards.misspelt import require_named_actions
from .guards.stage import GuardSearch
from .inputs import ConformanceOptions, ExploredInstance, InstanceFamily, explore
from .larger.driving import CodeUnderTest
from .larger.stage import LargerSearch
from .programs.repeats import with_repeats
from .result import Conformance, result_group
from .saved_failures import first_failure
from .tasks import Tasks
from .totals import with_broken_claims, with_contacts
from .transitions.agreed_claims import broken_in_agreement
from .transitions.stage import TransitionSearch

__all__ = ["CampaignResult", "InstanceFamily", "run", "run_campaign"]


@dataclass(frozen=True)
class CampaignResult:
    """The result of a campaign, and the instance that its divergences are in.

    That is `about`, or a larger one of its kind. Without divergences, `about` is the instance that
    the user has named, or else the largest.
    """

    conformance: Conformance
    about: ExploredInstance
    instance: Instance


def run(
    instance: Instance,
    adapter: Adapter,
    options: ConformanceOptions,
    family: InstanceFamily | None = None,
) -> Conformance:
    """Run the campaign in one instance, and in the larger ones of a `family`. See `conform`."""
    options.progress("exploring")
    explored = explore(instance, options.max_states, options.time_limit)
    return run_campaign([explored], adapter, options, family).conformance


def run_campaign(
    instances: Sequence[ExploredInstance],
    adapter: Adapter,
    options: ConformanceOptions,
    family: InstanceFamily | None = None,
) -> CampaignResult:
    """Run the stages in instances that are given smallest first, until one finds a divergence.

    If a time limit cuts off some work, the result is inconclusive.
    Larger instances need a `family`.

    If a failure with several workers does not repeat, one worker runs the campaign again.
    """
    require_named_actions(adapter, instances[0].graph.instance)
    spent = max(options.spent, sum(instance.seconds for instance in instances))
    deadline = Deadline(options.time_limit, min(spent, (options.time_limit or math.inf) / 2))
    campaign = _Campaign(CampaignWork(instances, adapter, options, family, deadline))
    found = campaign.completed()
    if campaign.work.plan.is_program:
        with suppress(KeyboardInterrupt):  # The failure then stands.
            repeated = with_repeats(campaign.work, found.instance, found.conformance)
            found = replace(found, conformance=repeated)
    if not campaign.may_be_disturbed(found):
        return found
    alone = replace(options, workers=1)
    return _Campaign(CampaignWork(instances, adapter, alone, family, deadline)).completed()


def _search_class(plan: CampaignPlan, work: Work) -> type[Search]:
    """The searches within steps take long to import, and many campaigns have none."""
    plain: dict[Work, type[Search]] = {
        Work.TRANSITIONS: TransitionSearch,
        Work.LARGER: LargerSearch,
        Work.GUARDS: GuardSearch,
    }
    if work in plain:
        return plain[work]
    if plan.is_program:
        from .programs.stage import ProgramCrashSearch, ProgramOverlapSearch

        return ProgramOverlapSearch if work is Work.OVERLAPS else ProgramCrashSearch
    from .crashes.stage import CrashSearch, LostAnswerSearch
    from .overlaps.stage import OverlapSearch, ThreadSearch

    within_steps: dict[Work, type[Search]] = {
        Work.CRASHES: CrashSearch,
        Work.LOST_ANSWERS: LostAnswerSearch,
        Work.OVERLAPS: OverlapSearch,
        Work.THREADS: ThreadSearch,
    }
    return within_steps[work]


class _Campaign:
    """Takes the parts, and adds up their results."""

    def __init__(self, work: CampaignWork) -> None:
        self.work = work
        self._tasks = Tasks(work, partial(_search_class, work.plan))
        work.options = replace(work.options, progress=self._tasks.tell)
        self._transitions = TransitionSearch(work, work.whole, 1, TRANSITIONS)
        self._saved: Finding | None = None

    def completed(self) -> CampaignResult:
        """Run the stages, up to an interrupt, and add them up."""
        work = self.work
        is_scheduled = work.plan.is_scheduled  # Intercepting anew takes time.
        late: list[Omission] = []
        adapter: object = work.adapter
        tidied = adapter.in_campaign() if isinstance(adapter, LayeredAdapter) else nullcontext()
        with tidied, self._with_paths(), outside.recording() as record:
            try:
                with strict_awaiting(work.adapter) if is_scheduled else nullcontext():
                    self._run()
                if not (self._tasks.has_failure or self._saved):
                    late += *self._late_work(), *self._cut_plan()
            except KeyboardInterrupt:
                work.reasons.append(INTERRUPTED)
            except WorkerStalled as stall:
                work.reasons.append(str(stall))
        with strict_awaiting(work.adapter):
            found = self._result(late)
        claims = None if work.family is None else work.family.properties
        result = with_broken_claims(found.conformance, record, claims, found.instance.roles)
        if not (result.divergences or result.reasons):
            doubts = broken_in_agreement(self._transitions.testers, claims)
            result = replace(result, left_out=(*result.left_out, *doubts))
        return replace(found, conformance=with_contacts(result, record))

    def _with_paths(self) -> AbstractContextManager[None]:
        """A program's paths are its file calls. Only crashes and overlaps need to know them."""
        work = self.work
        can_crash = any(action.kind is Kind.CRASH for action in work.whole.instance.ir.actions)
        needing = {Work.OVERLAPS, Work.CRASHES} if can_crash else {Work.OVERLAPS}
        is_needed = any(part.work in needing for part in work.plan.later_parts())
        if is_needed and isinstance(work.adapter, ExternalAdapter):
            return work.adapter.recording_paths()
        return nullcontext()

    def _run(self) -> None:
        """Forbidden steps come last. A soak follows them only if they have left no damage."""
        work = self.work
        tasks = self._tasks
        options = work.options
        self._saved = first_failure(work)
        if self._saved and (options.fail_fast or options.quick):
            tasks.ran.append(self._saved.stage)
            tasks.ruled_out += options.stages
            return
        tasks.take_first(self._transitions)
        parts = list(work.plan.later_parts())
        tasks.take_each(part for part in parts if not part.is_final)
        if self._can_run_again_alone() and not tasks.has_failure and self._is_hindered():
            return
        tasks.take_each(part for part in parts if part.is_final)
        may_soak = options.soak and not (tasks.has_failure or tasks.is_late)
        if may_soak and self._transitions.still_agrees():
            tasks.soak()

    def _is_hindered(self) -> bool:
        may_pass = not all(map(is_lasting, self.work.reasons))
        return may_pass or any(x.hindrances() for x in self._tasks.searches)

    def _can_run_again_alone(self) -> bool:
        work = self.work
        is_interrupted = Limit.INTERRUPT in map(kind_of, work.reasons)
        has_workers = work.options.workers > 1 and work.plan.is_scheduled
        return has_workers and not (work.deadline.is_over or is_interrupted)

    def may_be_disturbed(self, found: CampaignResult) -> bool:
        """True if a failure may stem from sessions in several workers that share a file."""
        if not self._can_run_again_alone():
            return False
        if not found.conformance.groups:
            return self._is_hindered()
        group = found.conformance.groups[0]
        trace = group.trace
        if group.race is not None:
            return False  # A search repeats its own failures.
        if trace.meta.time_passes:
            return False  # One process lets time pass.
        if trace.meta.keys is not None or found.conformance.failed_stage is CampaignStage.GUARDS:
            return False  # One process takes the runs with several keys, and tests the guards.
        work = self.work
        code = CodeUnderTest(work.adapter, work.options.flaws, work.options.step_limit, NO_DEADLINE)
        with suppress(KeyboardInterrupt), strict_awaiting(work.adapter):
            runs = [SpecRun(trace.states, trace.labels)]
            return code.failure(found.instance, trace.meta.parameters, runs) is None
        return False

    # -- the result --------------------------------------------------------------------------------

    def _begun(self) -> dict[Work, list[Search]]:
        """The searches of each kind of work after the transitions that has begun."""
        found: dict[Work, list[Search]] = {}
        for task in self._tasks.all[1:]:
            if task.has_begun:
                found.setdefault(task.part.work, []).extend(task.searches)
        return found

    def _late_work(self) -> Iterator[Omission]:
        """Name each kind of unfinished work once, by what it has done in all instances."""
        begun = self._begun()
        for task in self._tasks.all[1:]:
            if task.is_late and not task.is_extra:
                tested = sum(search.tested for search in begun.get(task.part.work, ()))
                yield lack_of_time(task.part.work.value, tested)

    def _cut_plan(self) -> Iterator[Omission]:
        """Name the cases of the plan for which a count of the user's was too small."""
        counts = self.work.plan.counts
        for work, count in (Work.CRASHES, counts.crashes), (Work.OVERLAPS, counts.schedules):
            cases = self.work.planned(work)
            if count and (left := cases.planned - cases.done):
                what = f"{counted(left, 'planned case')} of {work.value}, beyond the count {count}"
                remedy = "set no count of crashes or schedules"
                yield replace(OmissionKind.SAMPLE.of(what, cause=Cause.CHOSEN), own_remedy=remedy)

    def _unrun_stages(self, result: Conformance) -> list[Omission]:
        """The stages that the user has named, and that the adapter does not allow."""
        options = self.work.options
        if not options.are_stages_named:
            return []
        within = [Work.OVERLAPS] if result.faults.can_tear else [Work.OVERLAPS, Work.CRASHES]
        impossible = {work.stage for work in within if not self.work.plan.allows(work)}
        return OmissionKind.UNRUN_STAGE.each(x.value for x in options.stages if x in impossible)

    def _wrong_result(self, wrong: WrongResult) -> Finding:
        work = self.work
        group = result_group(wrong, work.whole.instance)
        for small in work.small:
            if stored(small.instance.parameters) == wrong.run.parameters:
                stage = CampaignStage.LARGER if group.trace.meta.keys else self._tasks.ran[0]
                return Finding(stage, small.about, small.instance, group)
        assert work.family is not None
        instance = work.family.make(wrong.run.parameters)
        return Finding(CampaignStage.LARGER, work.nearest(instance), instance, group)

    def _failures(self) -> CampaignResult:
        """The transitions with the plainest finding."""
        work = self.work
        transitions = self._transitions
        result = transitions.result()
        wrong = list(work.compared.results.wrong())
        findings = filter(None, (search.finding for search in self._tasks.searches))
        found = next((x for x in findings if not transitions.has_failed_before(x.stage)), None)
        if not (found or result.divergences):
            found = self._saved
        if wrong and not (found or result.divergences):
            found = self._wrong_result(wrong.pop(0))
        groups = (replace(result_group(x, work.whole.instance), doubt=x.doubt) for x in wrong)
        result = replace(result, doubted=(*result.doubted, *groups, *work.possible_races.values()))
        if found is None:
            named = [tester for tester in transitions.testers if tester.explored.is_named]
            main = (transitions.failed or named or transitions.testers)[-1]
            return CampaignResult(result, main.explored, main.instance)
        result = replace(
            result,
            divergences=(found.group.first, *result.divergences),
            groups=(found.group, *result.groups),
            failed_stage=found.stage,
        )
        return CampaignResult(result, found.about, found.instance)

    def _result(self, late: Sequence[Omission]) -> CampaignResult:
        """Add up what the stages have done."""
        work = self.work
        found = self._failures()
        result = found.conformance
        for kind, searches in self._begun().items():
            result = _search_class(work.plan, kind).summed(work, searches, result)
        reasons = [*result.reasons, *work.reasons]
        reasons += (reason for search in self._tasks.searches for reason in search.hindrances())
        is_late = self._tasks.is_late and not result.groups
        reasons += [Stop.at(Limit.TIME, work.options.time_limit)] if is_late else []
        uncompared = *work.compared.results.uncompared(), *work.compared.readings.doubts()
        omissions = *result.left_out, *uncompared, *late, *self._unrun_stages(result)
        result = replace(
            result,
            reasons=tuple(dict.fromkeys(reasons)),
            stages=tuple(self._tasks.ran),
            ruled_out=tuple(self._tasks.ruled_out),
            interface=interface_of(work.adapter),
            saved_failures=work.repeated,
            further_seeds=self._tasks.further_seeds,
            seconds_needed=self._tasks.seconds_needed() if is_late else 0.0,
            left_out=tuple(dict.fromkeys(omissions)),
        )
        if result.is_untried and not (result.groups or result.reasons):
            result = replace(result, reasons=("the selected stages have nothing to try",))
        return replace(found, conformance=result)
