"""The stage `transitions`, and its part of the result."""

from __future__ import annotations

import sys
from dataclasses import dataclass, replace

from quorate.harness import outside
from quorate.harness.adapter import KeyedAdapter, is_threaded
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.evidence.timing import automatic_actions
from quorate.harness.lockstep.external import can_pass_time
from quorate.harness.lockstep.timeouts import StopReason
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.trace import Outcome

from ...stages import CampaignStage
from ..campaign_work import Finding, Search, StartStates, lack_of_time
from ..result import Conformance
from ..totals import total
from .reached import choices_of, recovery_actions, unreached
from .search import TransitionTester
from .timer_findings import TimerFindings

_ALL = "raise `steps` in QUORATE_COUNTS, or name the instance with --instance"
_SECOND_KEY = "crashes and overlaps with a second key, since the code makes choices"
_TIMERS = "the program's own timers, since the glue has no clock"
_SLOW_TIMERS = "timers outside `background` that take days, or hours beside a fast ticker"
_CLOCK = "let the glue supply their ticks in steps, or give the program the option `clock`"
_LONG_WAITS = "runs in which tasks wait long"


@dataclass(eq=False)
class TransitionSearch(Search):
    """The transitions of all small instances. If they are not selected, sessions only start."""

    def __post_init__(self) -> None:
        work = self.work
        self.testers = [
            TransitionTester(explored, work.adapter, work.options, work.compared)
            for explored in work.instances
        ]
        self._omissions: list[Omission] = []
        self._timers = TimerFindings()
        work.small = list(map(_start_states, self.testers))

    @property
    def failed(self) -> list[TransitionTester]:
        """The instances in which a step has failed."""
        return [tester for tester in self.testers if tester.done.failures]

    def run(self) -> None:
        """Drive the instances up to the first that fails, since its failure is the one to show."""
        work = self.work
        unstarted = []
        for at, tester in enumerate(self.testers):
            with strict_awaiting(work.adapter):
                self._drive(tester, parts=len(self.testers) - at)
                self._drive_further(tester)
                tester.spec.choices = choices_of(tester) if tester.has_chosen else None
                self._pass_time(tester)
            if tester.cannot_start and not (tester.explored.is_named or tester.is_halted):
                unstarted.append(tester)
            elif tester.done.failures or tester.is_halted or self.finding:
                self.has_skipped = at + 1 < len(self.testers) or self._has_work_left(tester)
                del self.testers[at + 1 :]
                break
        self._leave_out(unstarted)
        work.small = list(map(_start_states, self.failed or self.testers))
        work.plan = replace(work.plan, code_chooses=any(x.has_chosen for x in self.testers))
        self.tested = sum(tester.done.steps for tester in self.testers)
        wanted = sum(tester.moves.number for tester in self.testers)
        self.amount = max(min(wanted, self._most_steps), self.tested, 1)
        self.is_late |= any(tester.ended is StopReason.LATE for tester in self.testers)
        self.testers[-1].ended.raise_if_interrupted()
        self._wrap_new_locks()

    @property
    def _most_steps(self) -> int:
        return self.work.plan.steps if self.work.options.may_sample else sys.maxsize

    def _drive(self, tester: TransitionTester, parts: int) -> None:
        """Take some steps of each effect. They show what a step costs, and so how many follow."""
        work = self.work
        tester.choose_sample()
        tester.drive(work.deadline)
        work.revise_plan()
        has_failed = bool(tester.done.failures)
        is_enough = work.plan.fail_fast if has_failed else work.options.quick
        if not tester.is_sampled or is_enough or tester.ended is not StopReason.DONE:
            return
        earlier = sum(other.done.steps for other in self.testers if other is not tester)
        walks = tester.widen((self._most_steps - earlier) / parts - tester.done.steps)
        tester.drive(work.deadline, walks)  # The shortest failure may lie outside the sample.

    def _drive_further(self, tester: TransitionTester) -> None:
        if tester.ended is StopReason.DONE and not tester.done.failures:
            tester.look_for_choices(self.work.deadline)
        if tester.ended is StopReason.DONE and not tester.done.failures:
            tester.resume_late(self.work.deadline)
            if tester.are_waits_cut:
                self._omissions.append(lack_of_time(_LONG_WAITS, 1))
                self.is_late = True

    def _has_work_left(self, tester: TransitionTester) -> bool:
        """True if a failure has hidden some steps, or kept tasks and timers from being tested."""
        done = tester.done
        if not (done.covered | done.failing).all():
            return True
        return bool(done.failures) and (tester.has_long_waits or self._has_timers(tester))

    def _has_timers(self, tester: TransitionTester) -> bool:
        """True if the code does work as time passes. A spec's processes are steered, and do not."""
        adapter = self.work.adapter
        has_work = tester.done.timers or automatic_actions(adapter, tester.instance.ir)
        return bool(has_work) and can_pass_time(adapter) and not tester.instance.processes

    def _pass_time(self, tester: TransitionTester) -> None:
        """Let timers fire once the transitions have agreed."""
        work = self.work
        done = tester.done
        if tester.ended is not StopReason.DONE or done.failures or not done.covered.any():
            return
        if not self._has_timers(tester):
            return
        from .timers import TimerTester  # The scheduled loop takes long to import.

        automatic = automatic_actions(work.adapter, tester.instance.ir)
        timers = TimerTester(tester, automatic, self._timers)
        self.is_late |= not timers.test(work.deadline, is_rationed=work.plan.has_round_trips)
        if (group := self._timers.failure) is not None:
            stage = CampaignStage.TRANSITIONS
            self.finding = Finding(stage, tester.explored, tester.instance, group)

    def _leave_out(self, unstarted: list[TransitionTester]) -> None:
        """An instance in which the code does not start is no failure, if it starts in another."""
        started = [tester for tester in self.testers if tester not in unstarted]
        self.testers = started or unstarted[:1]
        for tester in unstarted if started else ():
            why = tester.done.failures[0].stopped.reason
            self._omissions.append(OmissionKind.UNSTARTED_INSTANCE.of(tester.explored.name, why))

    def _wrap_new_locks(self) -> None:
        """The steps may have imported modules with locks. A search in each fork would be slow."""
        if self.work.plan.is_scheduled and is_threaded(self.work.adapter):
            from quorate.harness.event_loop.intercepting import wrap_all_locks_once

            wrap_all_locks_once.cache_clear()
            wrap_all_locks_once()

    def rules_out(self, stage: CampaignStage) -> bool:
        """See `Search`."""
        if self.finding or self.work.compared.results.wrong():
            return True
        return self.testers[-1].is_halted or self.has_failed_before(stage)

    def has_failed_before(self, stage: CampaignStage) -> bool:
        """True after a failed step. Processes that steering left undecided still run freely."""
        outcomes = {outcome for tester in self.testers for outcome in tester.done.outcomes}
        if stage is CampaignStage.OVERLAPS and self.start.instance.processes:
            outcomes.discard(Outcome.INCONCLUSIVE)
        return bool(outcomes)

    def still_agrees(self) -> bool:
        """True if new sessions take each step as before, and so nothing global is damaged."""
        with outside.recording(), strict_awaiting(self.work.adapter):
            return all(tester.still_agrees(self.work.deadline) for tester in self.testers)

    def result(self) -> Conformance:
        """The coverage and the failures, to which the other stages add theirs."""
        specs = [tester.instance.ir for tester in self.testers]
        result = total([tester.result() for tester in self.testers], specs)
        result = replace(
            result,
            recovery_actions=recovery_actions(self.testers),
            has_background=bool(self.testers[0].choice_judge.background),
        )
        reasons = list(result.reasons)
        if not result.transitions.edges:
            reasons.insert(0, "the instance has no step that could be tried")
        omissions = [doubt for tester in self.testers for doubt in tester.spec.unasked_guards()]
        omissions += *self._omissions, *unreached(self.testers)
        if self.work.plan.is_program and not can_pass_time(self.work.adapter):
            omissions.append(replace(OmissionKind.OUT_OF_SCOPE.of(_TIMERS), own_remedy=_CLOCK))
        elif self.work.plan.is_program:
            omissions.append(OmissionKind.OUT_OF_SCOPE.of(_SLOW_TIMERS))
        if self.work.plan.code_chooses and isinstance(self.work.adapter, KeyedAdapter):
            omissions.append(OmissionKind.OUT_OF_SCOPE.of(_SECOND_KEY))
        for tester in (tester for tester in self.testers if tester.done.unguarded):
            omissions += tester.spec.roles.bounds.doubts_if_raised(tester.done.unguarded)
        for tester in self.testers:
            what = f"transitions of {tester.explored.name or 'the instance'}"
            if tester.ended is StopReason.LATE:
                omissions.append(lack_of_time(what, tester.done.steps))
            elif tester.is_sampled and not (tester.done.failures or self.work.options.quick):
                omissions.append(replace(OmissionKind.SAMPLE.of(f"other {what}"), own_remedy=_ALL))
        stage = CampaignStage.TRANSITIONS if self.failed else None
        result = replace(
            result, reasons=tuple(reasons), left_out=tuple(omissions), failed_stage=stage
        )
        return self._timers.added_to(result, specs, automatic_actions(self.work.adapter, specs[0]))


def _start_states(tester: TransitionTester) -> StartStates:
    sightings = tester.done.sightings
    return StartStates(tester.explored, tester.instance, tester.spec, sightings=sightings)
