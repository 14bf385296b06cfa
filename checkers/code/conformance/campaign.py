"""The campaign: the stages of a conformance check over some instances, which share its time."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from quorate.harness import outside
from quorate.harness.adapter import Adapter, CancellableAdapter, Control, is_threaded, loses_answers
from quorate.harness.assumptions import Assumptions
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.event_loop.resources import RunProfile
from quorate.harness.event_loop.scheduler import AbortKind
from quorate.harness.fail_stop import surviving_exits
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.support.limits import NO_DEADLINE, Deadline, Limit
from quorate.support.omissions import INTERRUPTION, BaseKind, Omission, OmissionKind
from quorate.support.processes import ProcessDied
from quorate.support.stalls import WorkerStalled
from quorate.traces.trace import Outcome, Setting, stored

from ..stages import CampaignCounts, CampaignStage
from .campaign_plan import TRANSITIONS, CampaignPlan, Part, Work
from .engine import ConformanceOptions, ExploredInstance, TransitionTester, explore
from .result import Conformance, CrashCoverage, DivergenceGroup, LargerCoverage, OverlapCoverage
from .tested_guards import GuardVerdict, TestedGuard, combined
from .timeouts import StopReason
from .totals import total, total_overlaps, with_contacts
from .wrong_results import result_group

if TYPE_CHECKING:
    from .graph import SpecGraph
    from .larger import AgreedRuns
    from .overlap.crashes import CrashTester
    from .overlap.states import SampledStates

SECONDS = 120.0
"""The time of a search through schedules, if the campaign has no limit."""
_OF_TIME = OmissionKind.STOPPED, OmissionKind.CUT_RUNS


@dataclass(frozen=True)
class InstanceFamily:
    """A spec in any size: its name in commands, its builder, and its claims (None: all).

    `threshold` finds the highest count that the code compares with, which some sizes are to pass.
    """

    model: str
    make: Callable[[Mapping[str, Setting]], Instance]
    properties: Collection[str] | None
    threshold: Callable[[], int] = lambda: 0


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


def _crashes_in(tester: TransitionTester) -> set[str]:
    """The crash actions that have an edge in a graph."""
    actions = tester.instance.ir.actions
    enabled = (actions[at] for at in np.unique(tester.graph.action).tolist())
    return {action.name for action in enabled if action.kind is Kind.CRASH}


@dataclass(frozen=True)
class _Finding:
    """A divergence that a stage after the first has found."""

    stage: CampaignStage
    about: ExploredInstance
    instance: Instance
    group: DivergenceGroup


class _StartStates(NamedTuple):
    """An instance, a small one of its kind, and the states in which steps are interrupted."""

    about: ExploredInstance
    instance: Instance
    states: SpecGraph | SampledStates


@dataclass
class _CrashSearch:
    """The search for `most` crashes in one instance, with what it has covered so far."""

    start: _StartStates
    tester: CrashTester
    most: int
    found: CrashCoverage = field(default_factory=CrashCoverage)

    @property
    def is_late(self) -> bool:
        return any(omission.kind is OmissionKind.STOPPED for omission in self.found.omissions)


@dataclass
class _Campaign:
    adapter: Adapter
    options: ConformanceOptions
    family: InstanceFamily | None
    deadline: Deadline
    testers: list[TransitionTester] = field(default_factory=list)

    ran: list[CampaignStage] = field(default_factory=list)
    finding: _Finding | None = None
    larger: LargerCoverage | None = None
    agreed: Sequence[AgreedRuns] = ()
    larger_starts: list[_StartStates] = field(default_factory=list)
    crash_searches: list[_CrashSearch] = field(default_factory=list)
    tears: int = 0  # of the stage `larger` alone
    lost_answers: int = 0
    overlaps: list[OverlapCoverage] = field(default_factory=list)
    guards: list[TestedGuard] = field(default_factory=list)
    guard_steps: int = 0
    tolerated: list[DivergenceGroup] = field(default_factory=list)
    are_overlaps_late: bool = False
    was_interrupted: bool = False
    reasons: list[str] = field(default_factory=list)
    omissions: list[Omission] = field(default_factory=list)

    def __post_init__(self) -> None:
        options = self.options
        counts = CampaignCounts.configured()
        if options.schedules and not counts.skips(CampaignStage.OVERLAPS):
            counts = replace(counts, schedules=options.schedules)
        self.plan = CampaignPlan(
            stages=options.stages,
            counts=counts,
            is_scheduled=self.adapter.control is Control.SCHEDULED,
            can_grow=self.family is not None,
            fail_fast=options.fail_fast,
        )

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
        return replace(found, conformance=with_contacts(found.conformance, record))

    def may_be_disturbed(self, found: CampaignResult) -> bool:
        """True if a failure may stem from sessions in several workers that share a file."""
        result = found.conformance
        options = self.options
        if options.workers == 1 or self.adapter.control is not Control.SCHEDULED:
            return False
        if self.deadline.is_over or self.was_interrupted:
            return False
        if any(tester.ended is StopReason.INTERRUPTED for tester in self.testers):
            return False
        if not result.groups or result.groups[0].race is not None:
            return bool(self.reasons) and not result.groups  # A search repeats its own failures.
        if result.groups[0].trace.meta.keys is not None or result.groups[0].guard is not None:
            return False  # One process takes the runs with several keys, and tests the guards.
        from .larger.drawing import SpecRun
        from .larger.driving import CodeUnderTest

        code = CodeUnderTest(self.adapter, options.flaws, options.step_limit, NO_DEADLINE)
        trace = result.groups[0].trace
        with suppress(KeyboardInterrupt), strict_awaiting(self.adapter):
            runs = [SpecRun(trace.states, trace.labels)]
            return code.failure(found.instance, trace.meta.parameters, runs) is None
        return False

    def _run(self) -> None:
        """Run the stages. Time that is left goes to the work that can be resumed."""
        later = list(self.plan.later_parts())
        weights = TRANSITIONS.weight + sum(part.weight for part in later)
        least = self.deadline.remaining / weights / 2  # for each weight, if earlier work overruns

        def share(weight: float, rest: Sequence[Part]) -> Deadline:
            whole = weight + sum(part.weight for part in rest)
            return Deadline(weight * max(self.deadline.remaining / whole, least))

        self._drive(share(TRANSITIONS.weight, later))
        self._wrap_new_locks()
        later = list(self.plan.later_parts())
        for at, part in enumerate(later, 1):
            work = partial(self._work, part)
            self._run_part(part.work.stage, work, share(part.weight, later[at:]))
        if self.plan.is_rationed and any(search.is_late for search in self.crash_searches):
            is_shared = any(tester.ended is StopReason.LATE for tester in self.testers)
            spare = Deadline(self.deadline.remaining / (2 if is_shared else 1))
            self._run_part(CampaignStage.CRASHES, self._resume_crashes, spare)
        self._note_crashes()
        if self.are_overlaps_late:
            self._note_late("overlapping steps", sum(x.search.schedules for x in self.overlaps))
        for tester in sorted(self.testers, key=lambda tester: tester is not self._needed):
            is_open = self._can_go_on(CampaignStage.TRANSITIONS) and not self.deadline.is_over
            if is_open and tester.ended is StopReason.LATE:
                with strict_awaiting(self.adapter):
                    tester.drive(self.deadline)

    def _run_part(
        self, stage: CampaignStage, work: Callable[[Deadline], None], deadline: Deadline
    ) -> None:
        if not self._can_go_on(stage):
            return
        self._revise_plan()
        self.ran += {stage}.difference(self.ran)
        self.options.progress(f"stage {stage.value}")
        try:
            work(deadline)
        except ProcessDied as died:
            self.reasons.append(f"stage {stage.value}: the code's process ended with {died}")
        except Limit.TIME.reached():
            self.reasons.append(f"stage {stage.value}: the code ran past the time limit")

    def _revise_plan(self) -> None:
        """Take into account what the runs so far have shown about the code."""
        self.plan = replace(self.plan, resources=RunProfile.noted())
        if outside.has_connected():  # Workers would disturb each other on that server.
            self.options = replace(self.options, workers=1)

    def _wrap_new_locks(self) -> None:
        """The steps may have imported modules with locks. Rationed runs cannot each look."""
        self._revise_plan()
        if self.plan.is_rationed and is_threaded(self.adapter):
            from quorate.harness.event_loop.intercepting import wrap_all_locks_once

            wrap_all_locks_once.cache_clear()
            wrap_all_locks_once()

    def _work(self, part: Part, deadline: Deadline) -> None:
        methods = {
            Work.CRASHES: self._crash,
            Work.OVERLAPS: self._overlap,
            Work.LOST_ANSWERS: self._lose_answers,
            Work.LARGER: self._run_larger,
            Work.GUARDS: self._test_guards,
        }
        methods[part.work](part, deadline)

    def _starts(self, part: Part) -> list[_StartStates]:
        """The instances in which a part has something to do."""
        if part.is_in_larger:
            return self._in_larger()
        testers = self.testers
        if part.work is Work.CRASHES:
            cancels = isinstance(self.adapter, CancellableAdapter) and self.adapter.cancellable
            testers = [tester for tester in testers if cancels or _crashes_in(tester)]
        elif part.work is not Work.GUARDS:
            testers = [tester for tester in testers if tester.done.failures] or testers
        return [_StartStates(tester.explored, tester.instance, tester.spec) for tester in testers]

    def _in_larger(self) -> list[_StartStates]:
        """The larger instances in which the code has agreed with random runs."""
        from .overlap.running import OverlapTester

        options = self.options
        for instance, runs in self.agreed[len(self.larger_starts) :]:
            tester = OverlapTester(instance, self.adapter, options.flaws, plan=self.plan)
            states = tester.states_along(runs, options.seed, options.workers, self.deadline)
            self.larger_starts.append(_StartStates(self._nearest(instance), instance, states))
        return self.larger_starts

    def _nearest(self, larger: Instance) -> ExploredInstance:
        given = stored(larger.parameters).items()
        return max(self.testers, key=lambda tester: len(tester.parameters.items() & given)).explored

    @property
    def _needed(self) -> TransitionTester:
        return next(
            (tester for tester in self.testers if tester.explored.is_named), self.testers[0]
        )

    def _can_go_on(self, stage: CampaignStage) -> bool:
        """False after a divergence. Processes that steering left undecided still run freely."""
        if self.finding or self.was_interrupted:
            return False
        if self.options.strict and self.testers[0].compared.results.wrong():
            return False
        outcomes = {failure.outcome for tester in self.testers for failure in tester.done.failures}
        if stage is CampaignStage.OVERLAPS and self.testers[0].instance.processes:
            outcomes.discard(Outcome.INCONCLUSIVE)
        return not outcomes and not any(tester.is_halted for tester in self.testers)

    # -- the stages --------------------------------------------------------------------------------

    def _drive(self, deadline: Deadline) -> None:
        """Drive the transitions. Keep the instances that were begun, and that can start."""
        self.ran += {CampaignStage.TRANSITIONS}.intersection(self.options.stages)
        begun = list[TransitionTester]()
        unstarted = list[TransitionTester]()
        for at, tester in enumerate(self.testers):
            with strict_awaiting(self.adapter):
                tester.drive(Deadline(deadline.remaining / (len(self.testers) - at)))
            is_excused = tester.cannot_start and not (tester.explored.is_named or tester.is_halted)
            (unstarted if is_excused else begun).append(tester)
            if not is_excused and (tester.done.failures or tester.is_halted):
                break
        self.testers = begun or unstarted[:1]
        self.omissions += [doubt for tester in begun for doubt in tester.spec.unasked_guards()]
        for tester in unstarted if begun else ():
            name = tester.explored.name
            why = tester.done.failures[0].reason
            self.omissions.append(OmissionKind.UNSTARTED_INSTANCE.of(name, why))

    def _run_larger(self, part: Part, deadline: Deadline) -> None:
        from .larger import run_larger

        options = self.options
        family = self.family
        assert family is not None
        search = partial(
            run_larger,
            family.make,
            [tester.parameters for tester in self.testers],
            self.adapter,
            options.flaws,
            seed=options.seed,
            workers=options.workers,
            progress=options.progress,
            step_limit=options.step_limit,
            properties=family.properties,
            model=family.model,
            threshold=family.threshold(),
            plan=self.plan,
        )
        found = search(runs=self.plan.counts.runs, deadline=deadline)
        if not (found.is_complete or found.steps or INTERRUPTION in found.omissions):
            # Preparing many runs took all the time. A single one needs little preparation.
            found = replace(search(runs=1, deadline=Deadline(deadline.seconds)), is_complete=False)
        self.larger = LargerCoverage(
            runs=found.runs,
            steps=found.steps,
            reached=found.reached,
            node_sets=found.node_sets,
            actions=found.actions,
            keys=found.keys,
        )
        self.tears += found.tears
        self.testers[0].compared.add(found.compared)
        self.omissions += [
            omission for omission in found.omissions if omission.kind is not OmissionKind.STOPPED
        ]
        if INTERRUPTION in found.omissions:
            self._note_interrupt()
        elif not (found.is_complete or found.finding):
            self._note_late(part.work.value, found.steps)
        self.agreed = found.agreed
        if found.finding is not None:
            about = self._nearest(found.finding.instance)
            self.finding = _Finding(CampaignStage.LARGER, about, *found.finding)

    def _crash(self, part: Part, deadline: Deadline) -> None:
        from .overlap.crashes import CrashTester

        left = part.amount
        for start, parts in self._divided(self._starts(part)):
            tester = CrashTester(start.instance, self.adapter, self.options.flaws, plan=self.plan)
            search = _CrashSearch(start, tester, max(left // parts, 1))
            self.crash_searches.append(search)
            self._advance(search, deadline, parts)
            left -= min(max(search.found.crashes, search.found.cancellations), left // parts)

    def _resume_crashes(self, deadline: Deadline) -> None:
        for search in self.crash_searches:
            if search.is_late and not (self.finding or deadline.is_over):
                self._advance(search, deadline, 1)

    def _advance(self, search: _CrashSearch, deadline: Deadline, parts: int) -> None:
        about, instance, states = search.start
        own, options = self._allowance("crashes inside steps", deadline, parts)
        search.found, group = search.tester.searched(states, search.most, own.remaining, **options)
        if group is not None:
            self.finding = _Finding(CampaignStage.CRASHES, about, instance, group)

    def _lose_answers(self, part: Part, deadline: Deadline) -> None:
        from .overlap.lost_answers import LostAnswerTester

        if not loses_answers(self.adapter):
            why = "the adapter has `lost_answers = False`"
            self.omissions.append(OmissionKind.NO_LOST_ANSWER.of(why))
            return
        for (about, instance, states), parts in self._divided(every := self._starts(part)):
            tester = LostAnswerTester(instance, self.adapter, self.options.flaws, plan=self.plan)
            own, options = self._allowance("lost answers", deadline, parts)
            most = 1 + part.amount // len(every)
            found, group = tester.searched(states, most, own.remaining, **options)
            self._revise_plan()
            if not self.plan.can_lose_answers:
                continue
            self.lost_answers += found.count
            for omission in found.omissions:
                if omission.kind is OmissionKind.UNREPEATED_FAILURE:
                    self.reasons.append(str(omission))
                else:
                    self.omissions.append(omission)
            if found.is_late:
                self._note_late(part.work.value, self.lost_answers)
            if group is not None:
                self.finding = _Finding(CampaignStage.CRASHES, about, instance, group)

    def _note_crashes(self) -> None:
        """Say what the crashes of all instances have left out."""
        every = [search.found for search in self.crash_searches]
        notes = [note for found in every for note in (*found.omissions, *found.nodes)]
        striking = {action for found in every for action in found.striking}
        faults = sum(found.crashes + found.cancellations for found in every)
        met: dict[BaseKind, set[str]] = {  # in another instance
            OmissionKind.UNPLACED_CRASH: striking,
            OmissionKind.UNCRASHED_HOST: striking,
            OmissionKind.UNOWNED_STEP: {action for found in every for action in found.struck},
        }
        for note in {(note.kind, note.subject): note for note in notes}.values():
            if note.kind is OmissionKind.STOPPED:
                self._note_late("crashes inside steps", faults)
            elif note.kind is OmissionKind.UNREPEATED_FAILURE:
                self.reasons.append(str(note))
            elif note.subject not in met.get(note.kind, ()):
                self.omissions.append(note)
        if striking:
            self.omissions.append(OmissionKind.OTHER_MOMENTS.of())
        is_tried = striking or notes or any(map(_crashes_in, self.testers))
        can_crash = any(action.kind is Kind.CRASH for action in self.testers[0].instance.ir.actions)
        if CampaignStage.CRASHES in self.ran and can_crash and not is_tried:
            self.omissions.append(OmissionKind.NO_CRASH.of())
        needs_kinds = self.testers[0].instance.spec is None and not can_crash
        if CampaignStage.CRASHES in self.ran and needs_kinds:
            self.omissions.append(OmissionKind.NO_CRASH_KIND.of())
        settings = (pair for tester in self.testers for pair in tester.parameters.items())
        losses = [value for name, value in settings if name.endswith("lossy")]
        if any(found.can_leave_unsent for found in every) and losses and not any(losses):
            self.omissions.append(OmissionKind.UNSENT_MESSAGE.of())

    def _overlap(self, part: Part, deadline: Deadline) -> None:
        from .overlap.running import OverlapTester

        left = part.amount
        for (about, instance, states), parts in self._divided(self._starts(part)):
            tester = OverlapTester(instance, self.adapter, self.options.flaws, plan=self.plan)
            own, options = self._allowance("overlapping steps", deadline, parts)
            found, group = tester.searched(states, max(left // parts, 1), own.remaining, **options)
            left -= found.search.schedules + found.search.trivial
            self.overlaps.append(found)
            if group is not None:
                self.finding = _Finding(CampaignStage.OVERLAPS, about, instance, group)
            else:
                self._note_hindrances(found)

    def _test_guards(self, part: Part, deadline: Deadline) -> None:
        from .guards.tester import check_guards

        stage = CampaignStage.GUARDS
        left = part.amount
        claims = None if self.family is None else self.family.properties
        for (about, instance, _), parts in self._divided(self._starts(part)):
            own, _ = self._allowance("guards", deadline, parts)
            steps = left // parts
            with surviving_exits():
                found = check_guards(about.graph, self.adapter, self.options, claims, steps, own)
            left -= min(found.steps, steps)
            self.guards += found.guards
            self.guard_steps += found.steps
            self.omissions += found.omissions
            if found.is_late:
                self._note_late("guards", found.steps)
            groups = list(found.findings)
            if groups and self.options.strict:
                self.finding = _Finding(stage, about, instance, replace(groups.pop(0), doubt=None))
            known = [group.guard.names for group in self.tolerated if group.guard]
            self.tolerated += [x for x in groups if x.guard and x.guard.names not in known]
        if self.guard_steps:
            self.omissions += self._unused_assumptions()

    def _unused_assumptions(self) -> list[Omission]:
        used = {guard.name for guard in self.guards if guard.verdict is GuardVerdict.ASSUMED}
        entries = Assumptions.of(self.adapter).entries
        written = (entry.name for entry in entries if isinstance(entry.action, str))
        unused = (f"`{name}`" for name in written if name not in used)
        return OmissionKind.UNUSED_ASSUMPTION.each(unused)

    def _divided(self, starts: Sequence[_StartStates]) -> Iterator[tuple[_StartStates, int]]:
        """Yield each instance with the number of those that are left, until the campaign ends."""
        for at, start in enumerate(starts):
            if not (self.finding or self.was_interrupted):
                yield start, len(starts) - at

    def _allowance(
        self, what: str, deadline: Deadline, parts: int
    ) -> tuple[Deadline, dict[str, Any]]:
        """Give a search on the scheduled loop its part of the time, and its options."""
        options = self.options
        seconds = deadline.remaining / parts
        if seconds == math.inf:
            seconds = 1e9 if options.schedules else SECONDS
        options.progress(f"testing {what}")
        return Deadline(max(seconds, 1)), {"seed": options.seed, "workers": options.workers}

    def _note_late(self, what: str, done: int) -> None:
        """Say that time ran out for some work, of which so much was `done`."""
        kind = OmissionKind.CUT_SHORT if done else OmissionKind.UNTESTED_WORK
        self.omissions.append(kind.of(what))

    def _note_interrupt(self) -> None:
        self.was_interrupted = True
        self.reasons.append(str(INTERRUPTION))

    def _note_hindrances(self, found: OverlapCoverage) -> None:
        """A search that was hindered makes the result inconclusive, unless only time was short."""
        search = found.search
        if INTERRUPTION in search.omissions:
            self._note_interrupt()
            return
        if any(omission.kind is OmissionKind.STOPPED for omission in search.omissions):
            self.are_overlaps_late = True
            is_late = search.obstacle is not None and search.obstacle.kind is AbortKind.OUT_OF_TIME
            others = tuple(
                omission for omission in search.omissions if omission.kind not in _OF_TIME
            )
            search = replace(
                search, omissions=others, obstacle=None if is_late else search.obstacle
            )
        self.reasons += [f"while steps overlapped: {hindrance}" for hindrance in search.hindrances]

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

    def _found_in(self, parameters: Mapping[str, Setting], group: DivergenceGroup) -> _Finding:
        for tester in self.testers:
            if tester.parameters == parameters:
                stage = CampaignStage.LARGER if group.trace.meta.keys else self.ran[0]
                return _Finding(stage, tester.explored, tester.instance, group)
        assert self.family is not None
        instance = self.family.make(parameters)
        return _Finding(CampaignStage.LARGER, self._nearest(instance), instance, group)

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
            result = replace(result, reasons=("the selected stages have nothing to try",))
        if (found := self.finding) is None:
            return CampaignResult(result, main.explored, main.instance)
        divergences = (found.group.first, *result.divergences)
        groups = (found.group, *result.groups)
        result = replace(result, divergences=divergences, groups=groups, failed_stage=found.stage)
        return CampaignResult(result, found.about, found.instance)
