"""The campaign: the stages of a conformance check over some instances, which share its time."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass, replace

from quorate.harness import outside
from quorate.harness.adapter import Adapter, Control, is_threaded
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.language.instance import Instance
from quorate.support.limits import NO_DEADLINE, Deadline, Limit
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.processes import ProcessDied
from quorate.support.stalls import WorkerStalled
from quorate.traces.trace import Setting

from ..stages import CampaignStage
from .campaign_plan import TRANSITIONS, Part, Work
from .campaign_work import SECONDS, CampaignWork, Finding, InstanceFamily
from .inputs import ConformanceOptions, ExploredInstance, explore
from .result import Conformance, DivergenceGroup
from .runner.timeouts import StopReason
from .tested_guards import combined
from .totals import total, total_overlaps, with_broken_claims, with_contacts
from .transitions.search import TransitionTester
from .turns import Task
from .wrong_results import result_group

__all__ = ["SECONDS", "CampaignResult", "InstanceFamily", "run", "run_campaign"]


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

    The verdict needs every transition of the named instance, or else of the smallest, unless
    runs are rationed. All other work that does not fit into the time limit is a doubt.
    Larger instances need a `family`.

    If a failure with several workers does not repeat, one worker runs the campaign again.
    """
    spent = min(
        sum(instance.seconds for instance in instances), (options.time_limit or math.inf) / 2
    )
    campaign = _Campaign(adapter, options, family, Deadline(options.time_limit, spent))
    found = campaign.completed(instances)
    if not campaign.may_be_disturbed(found):
        return found
    alone = _Campaign(adapter, replace(options, workers=1), family, campaign.deadline)
    found = alone.completed(instances)
    if found.conformance.is_cut_short and not found.conformance.divergences:
        reasons = *found.conformance.reasons, "a failure did not repeat within the time limit"
        return replace(found, conformance=replace(found.conformance, reasons=reasons))
    return found


class _Campaign(CampaignWork):
    """Gives the parts their turns, and adds up their results."""

    def completed(self, instances: Sequence[ExploredInstance]) -> CampaignResult:
        """Run the stages, up to an interrupt, and add them up."""
        compared = ComparedVariableCounts()
        self.testers = [
            TransitionTester(instance, self.adapter, self.options, compared)
            for instance in instances
        ]
        is_scheduled = self.plan.is_scheduled  # Intercepting anew takes time.
        with outside.recording() as record:
            try:
                with strict_awaiting(self.adapter) if is_scheduled else nullcontext():
                    self._run()
            except KeyboardInterrupt:
                self._note_interrupt()
            except WorkerStalled as stall:
                self.reasons.append(str(stall))
        with strict_awaiting(self.adapter):
            found = self._result()
        claims = None if self.family is None else self.family.properties
        result = with_broken_claims(found.conformance, record, claims)
        return replace(found, conformance=with_contacts(result, record))

    def may_be_disturbed(self, found: CampaignResult) -> bool:
        """True if a failure may stem from sessions in several workers that share a file."""
        result = found.conformance
        options = self.options
        if not self._can_run_again_alone():
            return False
        if not result.groups or result.groups[0].race is not None:
            return bool(self.reasons) and not result.groups  # A search repeats its own failures.
        if result.groups[0].trace.meta.keys is not None or result.groups[0].guard is not None:
            return False  # One process takes the runs with several keys, and tests the guards.
        from .larger.driving import CodeUnderTest
        from .runner.runs import SpecRun

        code = CodeUnderTest(self.adapter, options.flaws, options.step_limit, NO_DEADLINE)
        trace = result.groups[0].trace
        with suppress(KeyboardInterrupt), strict_awaiting(self.adapter):
            runs = [SpecRun(trace.states, trace.labels)]
            return code.failure(found.instance, trace.meta.parameters, runs) is None
        return False

    def _can_run_again_alone(self) -> bool:
        if self.options.workers == 1 or self.adapter.control is not Control.SCHEDULED:
            return False
        if self.deadline.is_over or self.was_interrupted:
            return False
        return not any(tester.ended is StopReason.INTERRUPTED for tester in self.testers)

    def _run(self) -> None:
        """Give each part its turns. Time that is left goes to the work that was cut short."""
        self._take_turn(self.turns.tasks[0], self.turns.tasks[1:], may_pause=True)
        self.turns.tasks[1:] = map(self._task, self.plan.later_parts())
        waiting = self._first_turns()
        if self.finding is None:
            self._last_turns(self.turns.unfinished)
        elif waiting and not self.plan.fail_fast:
            self._look_for_earlier_failure(self.finding, waiting)
        self._revise_plan()
        if self.plan.is_rationed and any(search.is_late for search in self.crash_searches):
            self._take_turn(Task(Part(Work.CRASHES, weight=1), self._resume_crashes()), [])
        self._note_crashes()
        self._resume_transitions()
        if not (self.reasons and self._can_run_again_alone()):
            for task in self.turns.final:
                self._take_turn(task, [])

    def _resume_transitions(self) -> None:
        """Use the spare time. The transitions that the verdict needs may take all that is left."""
        self.turns.current = self.turns.tasks[0]
        for tester in sorted(self.testers, key=lambda tester: tester is not self._needed):
            deadline = self.deadline if tester is self._needed else self.turns.spare
            is_open = self._can_go_on(CampaignStage.TRANSITIONS) and not deadline.is_over
            if is_open and tester.ended is StopReason.LATE:
                with strict_awaiting(self.adapter):
                    tester.drive(deadline)

    def _first_turns(self) -> list[Task]:
        """Begin the later parts, up to one with a failure. Return the unfinished ones before it.

        The searches in larger instances begin no stage, so they wait for all that has paused.
        """
        tasks = [task for task in self.turns.tasks if not task.part.is_final]
        waiting = [] if tasks[0].is_done else [tasks[0]]
        for at, task in enumerate(tasks[1:], 1):
            if not (waiting and task.part.is_in_larger):
                self._take_turn(task, tasks[at + 1 :], may_pause=not task.part.is_in_larger)
            if self.finding or task.has_failure:
                break
            if not task.is_done:
                waiting.append(task)
        return waiting

    def _last_turns(self, waiting: list[Task]) -> None:
        while waiting:
            self._take_turn(task := waiting.pop(0), waiting)
            if task.part is TRANSITIONS:  # Its later steps may be the first to use a server.
                known = {planned.part.work for planned in self.turns.tasks}
                new = [self._task(x) for x in self.plan.later_parts() if x.work not in known]
                self.turns.tasks += new
                waiting += new

    def _look_for_earlier_failure(self, finding: Finding, waiting: list[Task]) -> None:
        """A failure of an earlier part is plainer, and the result must not depend on the pauses."""
        self.finding = None
        try:
            self._last_turns(waiting)
        finally:
            if self.finding is None and not self._has_failed_before(finding.stage):
                self.finding = finding

    def _take_turn(self, task: Task, later: Sequence[Task], *, may_pause: bool = False) -> None:
        stage = task.part.work.stage
        if not self._can_go_on(stage):
            return
        self._revise_plan()
        if stage in self.options.stages and stage not in self.ran:
            self.ran.append(stage)
        try:
            self.turns.take(task, later, may_pause=may_pause)
        except ProcessDied as died:
            self.reasons.append(f"stage {stage.value}: the code's process ended with {died}")
        except Limit.TIME.reached():
            self.reasons.append(f"stage {stage.value}: the code ran past the time limit")
        if task.part is TRANSITIONS:
            self._revise_plan()
            self._wrap_new_locks()

    def _wrap_new_locks(self) -> None:
        """The steps may have imported modules with locks. Rationed runs cannot each look."""
        if self.plan.is_rationed and is_threaded(self.adapter):
            from quorate.harness.event_loop.intercepting import wrap_all_locks_once

            wrap_all_locks_once.cache_clear()
            wrap_all_locks_once()

    # -- the result --------------------------------------------------------------------------------

    def _unrun_stages(self, result: Conformance) -> list[Omission]:
        """The stages that the user has named, and that the adapter does not allow."""
        stages = self.options.stages
        if not self.options.are_stages_named or self.adapter.control is Control.SCHEDULED:
            return []
        impossible = {CampaignStage.OVERLAPS}
        if not result.can_tear:
            impossible.add(CampaignStage.CRASHES)
        return OmissionKind.UNRUN_STAGE.each(x.value for x in stages if x in impossible)

    def _with_results(self, result: Conformance) -> Conformance:
        """Add the wrong results that have not ended their runs. One fails a strict project."""
        record = self.testers[0].compared.results
        self.omissions += record.uncompared()
        tolerated = list(result.tolerated)
        for wrong in record.wrong():
            group = result_group(wrong, self.testers[0].instance)
            if self.options.strict and not (self.finding or result.divergences):
                self.finding = self._found_in(wrong.run.parameters, group)
            else:
                tolerated.append(replace(group, doubt=wrong.doubt))
        return replace(result, tolerated=tuple(tolerated))

    def _found_in(self, parameters: Mapping[str, Setting], group: DivergenceGroup) -> Finding:
        for tester in self.testers:
            if tester.parameters == parameters:
                stage = CampaignStage.LARGER if group.trace.meta.keys else self.ran[0]
                return Finding(stage, tester.explored, tester.instance, group)
        assert self.family is not None
        instance = self.family.make(parameters)
        return Finding(CampaignStage.LARGER, self._nearest(instance), instance, group)

    def _result(self) -> CampaignResult:
        """Add up what the stages have done."""
        named = [tester for tester in self.testers if tester.explored.is_named]
        failed = [tester for tester in self.testers if tester.done.failures]
        main = (failed or named or self.testers)[-1]
        specs = [tester.graph.instance.ir for tester in self.testers]
        result = self._with_results(total([tester.result() for tester in self.testers], specs))
        overlaps = total_overlaps(self.overlaps)
        crashes = [search.found for search in self.crash_searches]
        reasons = [*result.reasons, *self.reasons]
        if not result.edges:
            reasons.insert(0, "the instance has no step that could be tried")
        if overlaps and overlaps.unjudged and not self.finding:
            pairs = "; ".join(overlaps.unjudged)
            reasons.append(f"steps overlap only beyond a declared bound, so raise it: {pairs}")
        if overlaps and overlaps.blind:
            doubt = OmissionKind.UNJUDGED_OVERLAP.listing(overlaps.blind_actions)
            result = replace(result, unjudged=(*result.unjudged, doubt))
        self._note_late_work()
        for tester in (tester for tester in self.testers if tester.ended is StopReason.LATE):
            is_sample_enough = self.plan.is_rationed and tester.done.covered.any()
            if tester is self._needed and not (tester.fits or is_sample_enough):
                reasons += tester.late()
            else:
                what = f"transitions of {tester.explored.name or 'the instance'}"
                self._note_late(what, tester.done.steps)
        result = replace(
            result,
            reasons=tuple(dict.fromkeys(reasons)),
            larger=self.larger,
            tears=result.tears + self.tears + sum(x.crashes for x in crashes),
            cancellations=sum(x.cancellations for x in crashes),
            lost_answers=self.lost_answers,
            crash_points=dict(sum((Counter(x.points) for x in crashes), Counter[str]())),
            overlaps=overlaps,
            guards=combined(self.guards),
            guard_steps=self.guard_steps,
            tolerated=(*result.tolerated, *self.tolerated),
            stages=tuple(self.ran),
            failed_stage=CampaignStage.TRANSITIONS if failed else None,
            left_out=tuple(dict.fromkeys(self.omissions)),
        )
        result = replace(result, left_out=(*result.left_out, *self._unrun_stages(result)))
        if result.is_untried and not (failed or self.finding or result.reasons):
            reason = "the selected stages have nothing to try"
            if result.is_cut_short:
                reason = "time ran out before anything was tried"
            result = replace(result, reasons=(reason,))
        if (found := self.finding) is None:
            return CampaignResult(result, main.explored, main.instance)
        divergences = (found.group.first, *result.divergences)
        groups = (found.group, *result.groups)
        result = replace(result, divergences=divergences, groups=groups, failed_stage=found.stage)
        return CampaignResult(result, found.about, found.instance)
