"""The campaign: the stages of a conformance check over some instances, which share its time."""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from typing import Any

import numpy as np

from ....harness.adapter import Adapter, CancellableAdapter, Control
from ....harness.coroutines import strict_awaiting
from ....harness.event_loop.scheduler import AbortKind
from ....harness.lockstep.coverage import ComparedVariableCounts
from ....language.base.diagnostics import SpecErrors
from ....language.bound_parameters import bound_names
from ....language.instance import Instance
from ....language.ir.capacity import CapacityLimitReached
from ....language.ir.nodes import Kind
from ....support.errors import UsageError
from ....support.limits import NO_DEADLINE, Deadline, Limit
from ....support.omissions import INTERRUPTION, Omission, OmissionKind
from ....support.plurals import counted
from ....support.processes import ProcessDied
from ....traces.trace import Outcome, Setting
from ...errors import SpecProblem
from ..stages import CampaignCounts, CampaignStage
from .engine import ConformanceOptions, ExploredInstance, TransitionTester, explore
from .result import Conformance, DivergenceGroup, LargerCoverage, OverlapCoverage
from .timeouts import StopReason
from .totals import total, total_overlaps

_SHARES = {
    CampaignStage.TRANSITIONS: 4,
    CampaignStage.LARGER: 3,
    CampaignStage.CRASHES: 2,
    CampaignStage.OVERLAPS: 2,
}
"""The weights by which the time that is left is divided among the stages that are left."""
SECONDS = 120.0
"""The time of a search through schedules, if the campaign has no limit."""
_UNPLACED = OmissionKind.UNPLACED_CRASH
_OF_TIME = OmissionKind.STOPPED, OmissionKind.CUT_RUNS


@dataclass(frozen=True)
class InstanceFamily:
    """A spec in any size: its name in commands, its builder, and its claims (None: all)."""

    model: str
    make: Callable[[Mapping[str, Setting]], Instance]
    properties: Collection[str] | None


@dataclass(frozen=True)
class CampaignResult:
    """The result of a campaign, and the instance that its divergences are in.

    That is `about`, or a larger one of its kind. Without divergences, `about` is the instance that
    the user has named, or else the largest.
    """

    conformance: Conformance
    about: ExploredInstance
    instance: Instance


def run(instance: Instance, adapter: Adapter, options: ConformanceOptions) -> Conformance:
    """Run the campaign in one instance. See `conform`."""
    options.progress("exploring")
    explored = explore(instance, options.max_states, options.time_limit)
    return run_campaign([explored], adapter, options).conformance


def run_campaign(
    instances: Sequence[ExploredInstance],
    adapter: Adapter,
    options: ConformanceOptions,
    family: InstanceFamily | None = None,
) -> CampaignResult:
    """Run the stages in instances that are given smallest first, until one finds a divergence.

    The verdict needs every transition of the named instance, or else of the smallest. All other
    work that does not fit into the time limit is a doubt. Larger instances need a `family`.

    If a failure with several workers does not repeat, one worker runs the campaign again.
    """
    spent = min(sum(one.seconds for one in instances), (options.time_limit or math.inf) / 2)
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
    return {one.name for one in enabled if one.kind is Kind.CRASH}


@dataclass(frozen=True)
class _Finding:
    """A divergence that a stage after the first has found."""

    stage: CampaignStage
    about: ExploredInstance
    instance: Instance
    group: DivergenceGroup


@dataclass
class _Campaign:
    adapter: Adapter
    options: ConformanceOptions
    family: InstanceFamily | None
    deadline: Deadline
    testers: list[TransitionTester] = field(default_factory=list)
    counts: CampaignCounts = field(default_factory=CampaignCounts.configured)

    ran: list[CampaignStage] = field(default_factory=list)
    finding: _Finding | None = None
    larger: LargerCoverage | None = None
    tears: int = 0
    cancellations: int = 0
    overlaps: list[OverlapCoverage] = field(default_factory=list)
    reasons: list[str] = field(default_factory=list)
    omissions: list[Omission] = field(default_factory=list)

    def completed(self, instances: Sequence[ExploredInstance]) -> CampaignResult:
        """Run the stages, up to an interrupt, and add them up."""
        about = self.adapter, self.options, ComparedVariableCounts()
        self.testers = [TransitionTester(one, *about) for one in instances]
        try:
            self._run()
        except KeyboardInterrupt:
            self.reasons.append(str(INTERRUPTION))
        with strict_awaiting(self.adapter):
            return self._result()

    def may_be_disturbed(self, found: CampaignResult) -> bool:
        """True if a failure may stem from sessions in several workers that share a file."""
        result, options = found.conformance, self.options
        if options.workers == 1 or self.adapter.control is not Control.SCHEDULED:
            return False
        if self.deadline.is_over or str(INTERRUPTION) in result.reasons:
            return False
        if not result.groups or result.groups[0].race is not None:
            return bool(self.reasons) and not result.groups  # A search repeats its own failures.
        from .larger.drawing import SpecRun
        from .larger.driving import CodeUnderTest

        code = CodeUnderTest(self.adapter, options.flaws, options.step_limit, NO_DEADLINE)
        trace = result.groups[0].trace
        with suppress(KeyboardInterrupt), strict_awaiting(self.adapter):
            runs = [SpecRun(trace.states, trace.labels)]
            return code.failure(found.instance, trace.meta.parameters, runs) is None
        return False

    def _run(self) -> None:
        """Run the stages. Time that is left goes to the transitions that are left."""
        work = self._later_stages()
        later = [one for one in work if one in self.options.stages and not self.counts.skips(one)]
        self._drive(self._share([CampaignStage.TRANSITIONS, *later]))
        for at, stage in enumerate(later):
            if self._can_go_on(stage):
                self.ran.append(stage)
                self.options.progress(f"stage {stage.value}")
                try:
                    work[stage](self._share(later[at:]))
                except ProcessDied as died:
                    self.reasons.append(
                        f"stage {stage.value}: the code's process ended with {died}"
                    )
                except Limit.TIME.reached():
                    self.reasons.append(f"stage {stage.value}: the code ran past the time limit")
        for tester in sorted(self.testers, key=lambda one: one is not self._needed):
            is_open = self._can_go_on(CampaignStage.TRANSITIONS) and not self.deadline.is_over
            if is_open and tester.ended is StopReason.LATE:
                with strict_awaiting(self.adapter):
                    tester.drive(self.deadline)

    def _later_stages(self) -> dict[CampaignStage, Callable[[Deadline], None]]:
        """The stages that apply, in order. Those in the small instances have shorter findings."""
        work: dict[CampaignStage, Callable[[Deadline], None]] = {}
        if self.adapter.control is Control.SCHEDULED and self.testers[0].instance.spec is not None:
            work = {CampaignStage.CRASHES: self._crash, CampaignStage.OVERLAPS: self._overlap}
        if self.family is not None:
            work[CampaignStage.LARGER] = self._run_larger
        if CampaignStage.CRASHES in work and not any(map(_crashes_in, self.testers)):
            work[CampaignStage.CRASHES] = work.pop(CampaignStage.CRASHES)  # See `_with_crashes`.
        return work

    def _share(self, stages: Sequence[CampaignStage]) -> Deadline:
        """The time of the first of the stages that are left."""
        part = _SHARES[stages[0]] / sum(_SHARES[one] for one in stages)
        return Deadline(self.deadline.remaining * part)

    @property
    def _needed(self) -> TransitionTester:
        return next((one for one in self.testers if one.explored.is_named), self.testers[0])

    def _can_go_on(self, stage: CampaignStage) -> bool:
        """False after a divergence. Processes that steering left undecided still run freely."""
        if self.finding or str(INTERRUPTION) in self.reasons:
            return False
        outcomes = {one.outcome for tester in self.testers for one in tester.done.failures}
        if stage is CampaignStage.OVERLAPS and self.testers[0].instance.processes:
            outcomes.discard(Outcome.INCONCLUSIVE)
        return not outcomes and not any(one.is_halted for one in self.testers)

    # -- the stages --------------------------------------------------------------------------------

    def _drive(self, deadline: Deadline) -> None:
        """Drive the transitions. Keep the instances that were begun, and that can start."""
        self.ran += {CampaignStage.TRANSITIONS}.intersection(self.options.stages)
        begun, unstarted = list[TransitionTester](), list[TransitionTester]()
        for at, tester in enumerate(self.testers):
            with strict_awaiting(self.adapter):
                tester.drive(Deadline(deadline.remaining / (len(self.testers) - at)))
            is_excused = tester.cannot_start and not (tester.explored.is_named or tester.is_halted)
            (unstarted if is_excused else begun).append(tester)
            if not is_excused and (tester.done.failures or tester.is_halted):
                break
        self.testers = begun or unstarted[:1]
        for tester in unstarted if begun else ():
            name, why = tester.explored.name, tester.done.failures[0].reason
            self.omissions.append(OmissionKind.UNSTARTED_INSTANCE.of(name, why))

    def _run_larger(self, deadline: Deadline) -> None:
        from .larger import run_larger

        options, family = self.options, self.family
        assert family is not None
        found = run_larger(
            family.make,
            [one.parameters for one in self.testers],
            self.adapter,
            options.flaws,
            runs=self.counts.runs,
            deadline=deadline,
            seed=options.seed,
            workers=options.workers,
            progress=options.progress,
            step_limit=options.step_limit,
            properties=family.properties,
            model=family.model,
        )
        sizes = found.reached, found.node_sets
        self.larger = LargerCoverage(found.runs, found.steps, *sizes, found.actions)
        self.tears += found.tears
        self.testers[0].compared.add(found.compared)
        self.omissions += [one for one in found.omissions if one.kind is not OmissionKind.STOPPED]
        if INTERRUPTION in found.omissions:
            self.reasons.append(str(INTERRUPTION))
        elif not found.is_complete:
            self.omissions.append(OmissionKind.CUT_SHORT.of("runs in larger instances"))
        if found.finding is not None:
            given = found.finding.group.trace.meta.parameters.items()
            nearest = max(self.testers, key=lambda one: len(one.parameters.items() & given))
            self.finding = _Finding(CampaignStage.LARGER, nearest.explored, *found.finding)

    def _crash(self, deadline: Deadline) -> None:
        from .overlap.crashes import CRASHES, CrashTester

        cancels = isinstance(self.adapter, CancellableAdapter) and self.adapter.cancellable
        testers = [one for one in self.testers if cancels or _crashes_in(one)]
        if not any(map(_crashes_in, testers)):
            testers += self._with_crashes(deadline)
        left, notes, placed = self.counts.crashes or CRASHES, list[Omission](), set[str]()
        for tester, parts in self._divided(testers):
            with self._searching(tester, "crashes inside steps", deadline, parts) as (own, options):
                found, group = CrashTester(
                    tester.instance, self.adapter, self.options.flaws
                ).searched(tester.spec, max(left // parts, 1), own.remaining, **options)
            left -= min(max(found.crashes, found.cancellations), left // parts)
            self.tears += found.crashes
            self.cancellations += found.cancellations
            notes += found.omissions
            placed |= {
                one for one in _crashes_in(tester) if _UNPLACED.of(one) not in found.omissions
            }
            if group is not None:
                about = (tester if tester in self.testers else self.testers[0]).explored
                self.finding = _Finding(CampaignStage.CRASHES, about, tester.instance, group)
        for one in {(one.kind, one.subject): one for one in notes}.values():
            if one.kind is OmissionKind.STOPPED:
                self.omissions.append(OmissionKind.CUT_SHORT.of("crashes inside steps"))
            elif one.kind is OmissionKind.UNREPEATED_FAILURE:
                self.reasons.append(str(one))
            elif not (one.kind is _UNPLACED and one.subject in placed):
                self.omissions.append(one)

    def _with_crashes(self, deadline: Deadline) -> list[TransitionTester]:
        """The start of a graph with higher bounds, if those of the small ones allow no crash.

        The random runs have gone first, so that a step that fails by itself is not blamed on one.
        """
        small = self.testers[0]
        if not any(one.kind is Kind.CRASH for one in small.instance.ir.actions):
            return []
        if self.family is not None and CampaignStage.LARGER in self.options.stages:
            assert small.instance.spec is not None
            is_bound = bound_names(small.instance.spec).cuts_steps
            bounds = {n: v for n, v in small.parameters.items() if type(v) is int and is_bound(n)}
            raised = {name: 1 for name, value in bounds.items() if not value}
            raised = raised or {name: value + 1 for name, value in bounds.items()}
            with suppress(UsageError, SpecErrors, SpecProblem, CapacityLimitReached):
                instance = self.family.make({**small.parameters, **raised})
                seconds = None if deadline.remaining == math.inf else max(deadline.remaining, 1)
                explored = explore(instance, self.counts.states or 1, seconds)
                tester = TransitionTester(explored, self.adapter, self.options, small.compared)
                if _crashes_in(tester):
                    return [tester]
        self.omissions.append(OmissionKind.NO_CRASH.of())
        return []

    def _overlap(self, deadline: Deadline) -> None:
        from .overlap.running import SCHEDULES, OverlapTester

        left = self.options.schedules or self.counts.schedules or SCHEDULES
        undecided = [one for one in self.testers if one.done.failures]
        for tester, parts in self._divided(undecided or self.testers):
            with self._searching(tester, "overlapping steps", deadline, parts) as (own, options):
                found, group = OverlapTester(
                    tester.instance, self.adapter, self.options.flaws
                ).searched(tester.spec, max(left // parts, 1), own.remaining, **options)
            left -= found.search.schedules
            self.overlaps.append(found)
            if group is not None:
                about = tester.explored, tester.instance
                self.finding = _Finding(CampaignStage.OVERLAPS, *about, group)
            else:
                self._note_hindrances(found, own)

    def _divided(
        self, testers: Sequence[TransitionTester]
    ) -> Iterator[tuple[TransitionTester, int]]:
        """Yield each instance with the number of those that are left, until the campaign ends."""
        for at, tester in enumerate(testers):
            if not (self.finding or str(INTERRUPTION) in self.reasons):
                yield tester, len(testers) - at

    @contextmanager
    def _searching(
        self, tester: TransitionTester, what: str, deadline: Deadline, parts: int
    ) -> Iterator[tuple[Deadline, dict[str, Any]]]:
        """Give a search on the scheduled loop its part of the time, and its options."""
        options, seconds = self.options, deadline.remaining / parts
        if seconds == math.inf:
            seconds = 1e9 if options.schedules else SECONDS

        def progress(runs: str) -> None:
            options.progress(f"{what}: {runs}")

        given = {"seed": options.seed, "workers": options.workers, "progress": progress}
        with strict_awaiting(self.adapter):
            yield Deadline(max(seconds, 1)), given

    def _note_hindrances(self, found: OverlapCoverage, deadline: Deadline) -> None:
        """A search that was hindered makes the result inconclusive, unless only time was short."""
        search = found.search
        if INTERRUPTION in search.omissions:
            self.reasons.append(str(INTERRUPTION))
            return
        if deadline.is_over or any(one.kind is OmissionKind.STOPPED for one in search.omissions):
            self.omissions.append(OmissionKind.CUT_SHORT.of("overlapping steps"))
            is_late = search.obstacle is not None and search.obstacle.kind is AbortKind.OUT_OF_TIME
            others = tuple(one for one in search.omissions if one.kind not in _OF_TIME)
            search = replace(
                search, omissions=others, obstacle=None if is_late else search.obstacle
            )
        self.reasons += [f"while steps overlapped: {one}" for one in search.hindrances]

    # -- the result --------------------------------------------------------------------------------

    def _result(self) -> CampaignResult:
        """Add up what the stages have done."""
        named = [one for one in self.testers if one.explored.is_named]
        failed = [one for one in self.testers if one.done.failures]
        main = (failed or named or self.testers)[-1]
        result = total([one.result() for one in self.testers])
        overlaps = total_overlaps(self.overlaps)
        reasons = [*result.reasons, *self.reasons]
        if not result.edges:
            reasons.insert(0, "the instance has no step that could be tried")
        if overlaps and overlaps.unjudged and not self.finding:
            pairs = "; ".join(overlaps.unjudged)
            reasons.append(f"steps overlap only beyond a declared bound, so raise it: {pairs}")
        if overlaps and overlaps.blind:
            doubt = OmissionKind.UNJUDGED_OVERLAP.of(counted(overlaps.blind, "combination"))
            result = replace(result, unjudged=(*result.unjudged, doubt))
        for tester in (one for one in self.testers if one.ended is StopReason.LATE):
            if tester is self._needed and not tester.fits:
                reasons += tester.late()
            else:
                what = f"transitions of {tester.explored.name or 'the instance'}"
                self.omissions.append(OmissionKind.CUT_SHORT.of(what))
        result = replace(
            result,
            reasons=tuple(dict.fromkeys(reasons)),
            larger=self.larger,
            tears=result.tears + self.tears,
            cancellations=self.cancellations,
            overlaps=overlaps,
            stages=tuple(self.ran),
            failed_stage=CampaignStage.TRANSITIONS if failed else None,
            left_out=tuple(dict.fromkeys(self.omissions)),
        )
        if result.is_untried and not (failed or self.finding or result.reasons):
            result = replace(result, reasons=("the selected stages have nothing to try",))
        if (found := self.finding) is None:
            return CampaignResult(result, main.explored, main.instance)
        divergences, groups = (
            (found.group.first, *result.divergences),
            (found.group, *result.groups),
        )
        result = replace(result, divergences=divergences, groups=groups, failed_stage=found.stage)
        return CampaignResult(result, found.about, found.instance)
