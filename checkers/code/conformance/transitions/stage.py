"""The turns of the stage `transitions`, and its part of the result."""

from __future__ import annotations

from dataclasses import dataclass, replace

from quorate.harness import outside
from quorate.harness.adapter import is_threaded
from quorate.harness.assumptions import automatic_actions
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.timeouts import StopReason
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.trace import Outcome

from ...stages import CampaignStage
from ..campaign_work import Finding, Search, StartStates, Turn, lack_of_time
from ..result import Conformance
from ..totals import total
from .search import TransitionTester
from .timer_findings import TimerFindings

_UNFINISHED = StopReason.PAUSED, StopReason.LATE
_LONG_WAITS = "runs in which tasks wait long"
_FOR_TIMERS = 1.0  # seconds that the timers of an instance get even if time is up


@dataclass(eq=False)
class TransitionSearch(Search):
    """The transitions of all small instances. If they are not selected, sessions only start."""

    def __post_init__(self) -> None:
        work = self.work
        self.testers = [
            TransitionTester(explored, work.adapter, work.options, work.compared)
            for explored in work.instances
        ]
        self._starts = {x: StartStates(x.explored, x.instance, x.spec) for x in self.testers}
        self._waiting = list(self.testers)
        self._omissions: list[Omission] = []
        self._timers = TimerFindings()
        self._timed: set[tuple[TransitionTester, StopReason]] = set()
        self._resumed: set[TransitionTester] = set()
        work.small = list(self._starts.values())
        for tester in self.testers:
            tester.choose_sample()

    def grow(self, amount: int) -> None:
        """See `Search`."""
        if self.work.plan.fail_fast and self.rules_out(CampaignStage.TRANSITIONS):
            return
        for tester in self.testers:
            if tester.sample is not None and not (tester.is_halted or tester.done.failures):
                tester.sample = None
                tester.ended = StopReason.LATE  # It has to plan anew.
        self._take_stock()
        self.is_needed = False

    @property
    def failed(self) -> list[TransitionTester]:
        """The instances in which a step has failed."""
        return [tester for tester in self.testers if tester.done.failures]

    @property
    def _needed(self) -> TransitionTester:
        """The instance that the verdict needs in full: the named one, or else the smallest."""
        return next((x for x in self.testers if x.explored.is_named), self.testers[0])

    def advance(self, turn: Turn) -> None:
        """Drive the instances up to the first that fails, since its failure is the one to show."""
        work = self.work
        waiting = self._waiting
        if self.is_needed:  # It gets all the time, once each of the others has had a whole turn.
            waiting = [x for x in self.testers if x is self._needed or x.ended is StopReason.PAUSED]
        unstarted = []
        for at, tester in enumerate(waiting):
            own = turn.divided(len(waiting) - at)
            with strict_awaiting(work.adapter):
                tester.drive(own.deadline, own.pause())
                if tester.sample is not None and tester.done.failures and not work.plan.fail_fast:
                    tester.sample = None  # The shortest failure may lie outside it.
                    tester.drive(own.deadline)
                if tester.sample is None or work.options.quick:
                    self._resume_late(tester, turn.end)
                    self._pass_time(tester, turn.end)
            if tester.cannot_start and not (tester.explored.is_named or tester.is_halted):
                unstarted.append(tester)
            elif tester.done.failures or tester.is_halted or self.finding:
                del self.testers[self.testers.index(tester) + 1 :]
                break
        self._leave_out(unstarted)
        work.small = [self._starts[tester] for tester in self.failed or self.testers]
        self._take_stock()
        self.testers[-1].ended.raise_if_interrupted()
        self._wrap_new_locks()

    def _resume_late(self, tester: TransitionTester, end: Deadline) -> None:
        is_due = tester.ended is StopReason.DONE and not tester.done.failures
        if is_due and tester not in self._resumed:
            self._resumed.add(tester)
            tester.resume_late(end.within(max(self.work.deadline.remaining / 4, _FOR_TIMERS)))
            if tester.are_waits_cut:
                self._omissions.append(lack_of_time(_LONG_WAITS, 1))

    def _pass_time(self, tester: TransitionTester, end: Deadline) -> None:
        """Let timers fire once the transitions have agreed, and when time first runs out for them.

        The processes of a spec are steered, so they do not run by themselves.
        """
        work = self.work
        done = tester.done
        is_due = tester.ended in (StopReason.DONE, StopReason.LATE) and not done.failures
        if not (is_due and done.covered.any()) or (tester, tester.ended) in self._timed:
            return
        automatic = automatic_actions(work.adapter, tester.instance.ir)
        has_work = done.timers or automatic
        if not (has_work and work.plan.is_scheduled) or tester.instance.processes:
            return
        from .timers import TimerTester  # The scheduled loop takes long to import.

        self._timed.add((tester, tester.ended))
        work.revise_plan()
        deadline = end.within(max(work.deadline.remaining, _FOR_TIMERS))
        timers = TimerTester(tester, automatic, self._timers)
        timers.test(deadline, is_rationed=work.plan.is_rationed)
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

    def _take_stock(self) -> None:
        plan = self.work.plan
        self._waiting = [x for x in self.testers if x.ended in _UNFINISHED and not x.done.failures]
        has_failed_fast = plan.fail_fast and self.rules_out(CampaignStage.TRANSITIONS)
        self.is_done = not self._waiting or self.testers[-1].is_halted or has_failed_fast
        self.is_done |= self.finding is not None
        self.amount = max(sum(tester.moves.number for tester in self.testers), 1)
        self.tested = self.effort = sum(int(tester.done.covered.sum()) for tester in self.testers)
        self.work.revise_plan()
        is_sample_enough = self.work.plan.is_rationed and self._needed.done.covered.any()
        will_grow = self._needed.sample is not None and not self.work.options.quick
        is_late = self._needed.ended is StopReason.LATE
        self.is_needed = is_late and not (is_sample_enough or will_grow)

    def _wrap_new_locks(self) -> None:
        """The steps may have imported modules with locks. Rationed runs cannot each look."""
        if self.work.plan.is_rationed and is_threaded(self.work.adapter):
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

    def _is_late(self, tester: TransitionTester) -> bool:
        """True if time has cut it off, or has run out while it waited for the needed instance."""
        has_only_sample = tester.sample is not None and not self.work.options.quick
        is_waiting = tester.ended is StopReason.PAUSED or has_only_sample
        return tester.ended is StopReason.LATE or (self.is_needed and is_waiting)

    def result(self) -> Conformance:
        """The coverage and the failures, to which the other stages add theirs."""
        specs = [tester.instance.ir for tester in self.testers]
        result = total([tester.result() for tester in self.testers], specs)
        reasons = list(result.reasons)
        if not result.transitions.edges:
            reasons.insert(0, "the instance has no step that could be tried")
        omissions = [doubt for tester in self.testers for doubt in tester.spec.unasked_guards()]
        omissions += self._omissions
        for tester in (tester for tester in self.testers if tester.done.unguarded):
            omissions += tester.spec.roles.bounds.doubts_if_raised(tester.done.unguarded)
        for tester in filter(self._is_late, self.testers):
            if self.is_needed and tester is self._needed and not tester.fits:
                reasons += tester.late()
            else:
                what = f"transitions of {tester.explored.name or 'the instance'}"
                omissions.append(lack_of_time(what, tester.done.steps))
        stage = CampaignStage.TRANSITIONS if self.failed else None
        result = replace(
            result, reasons=tuple(reasons), left_out=tuple(omissions), failed_stage=stage
        )
        return self._timers.added_to(result, specs, automatic_actions(self.work.adapter, specs[0]))
