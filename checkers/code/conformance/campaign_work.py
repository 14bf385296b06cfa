"""The work of each part of a campaign, and what it has covered and found so far."""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

import numpy as np

from quorate.harness import outside
from quorate.harness.adapter import Adapter, CancellableAdapter, Control, loses_answers
from quorate.harness.assumptions import Assumptions
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.event_loop.resources import RunProfile
from quorate.harness.event_loop.scheduler import AbortKind
from quorate.harness.fail_stop import surviving_exits
from quorate.harness.lockstep.collisions import COLLISION
from quorate.harness.replay import meets_leftover
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.support.limits import Deadline
from quorate.support.omissions import INTERRUPTION, BaseKind, Omission, OmissionKind
from quorate.traces.trace import Outcome, Setting, stored

from ..stages import CampaignCounts, CampaignStage
from .campaign_plan import TRANSITIONS, CampaignPlan, Part, Work
from .inputs import ConformanceOptions, ExploredInstance
from .result import CrashCoverage, DivergenceGroup, LargerCoverage, OverlapCoverage
from .runner.timeouts import StopReason
from .tested_guards import GuardVerdict, TestedGuard
from .transitions.search import TransitionTester
from .turns import Steps, Task, Turns

if TYPE_CHECKING:
    from .crashes.search import CrashTester
    from .graph import SpecGraph
    from .larger import AgreedRuns, LargerRuns
    from .runner.scheduled import CaseRunner
    from .sampling.states import SampledStates

T = TypeVar("T")
Runner = TypeVar("Runner", bound="CaseRunner")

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


def _crashes_in(tester: TransitionTester) -> set[str]:
    """The crash actions that have an edge in a graph."""
    actions = tester.instance.ir.actions
    enabled = (actions[at] for at in np.unique(tester.graph.action).tolist())
    return {action.name for action in enabled if action.kind is Kind.CRASH}


def _coverage_of(found: LargerRuns) -> LargerCoverage:
    return LargerCoverage(
        runs=found.runs,
        steps=found.steps,
        reached=found.reached,
        node_sets=found.node_sets,
        actions=found.actions,
        keys=found.keys,
    )


def _without_pause(found: OverlapCoverage) -> OverlapCoverage:
    """A search that has paused takes that for the end of its time, which it is not."""
    others = (each for each in found.search.omissions if each.kind is not OmissionKind.STOPPED)
    return replace(found, search=replace(found.search, omissions=tuple(others)))


@dataclass(frozen=True)
class Finding:
    """A divergence that a stage after the first has found."""

    stage: CampaignStage
    about: ExploredInstance
    instance: Instance
    group: DivergenceGroup


class _StartStates(NamedTuple):
    """An instance, a small one of its kind, and the states in which steps are interrupted."""

    about: ExploredInstance
    instance: Instance
    states: SampledStates


@dataclass
class _CrashSearch:
    """The search for `most` crashes in one instance, with what it has covered so far."""

    start: _StartStates
    tester: CrashTester
    most: int
    found: CrashCoverage = field(default_factory=CrashCoverage)

    @property
    def is_late(self) -> bool:
        """True if time has cut off some crashes. A pause does not."""
        is_stopped = any(omission.kind is OmissionKind.STOPPED for omission in self.found.omissions)
        return is_stopped and not self.tester.has_paused


@dataclass
class CampaignWork:
    """The state of a campaign. Each part is a generator, which yields to pause: see `turns`."""

    adapter: Adapter
    options: ConformanceOptions
    family: InstanceFamily | None
    deadline: Deadline
    testers: list[TransitionTester] = field(default_factory=list)

    ran: list[CampaignStage] = field(default_factory=list)
    finding: Finding | None = None
    larger: LargerCoverage | None = None
    agreed: Sequence[AgreedRuns] = ()
    small_starts: dict[SpecGraph, _StartStates] = field(default_factory=dict)
    larger_starts: list[_StartStates] = field(default_factory=list)
    are_larger_starts_late: bool = False  # Time ran out before all their states were known.
    crash_searches: list[_CrashSearch] = field(default_factory=list)
    tears: int = 0  # of the stage `larger` alone
    lost_answers: int = 0
    overlaps: list[OverlapCoverage] = field(default_factory=list)
    guards: list[TestedGuard] = field(default_factory=list)
    guard_steps: int = 0
    tolerated: list[DivergenceGroup] = field(default_factory=list)
    late: set[Work] = field(default_factory=set)  # cut by a deadline, in some instance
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
        tasks = [self._task(part) for part in (TRANSITIONS, *self.plan.later_parts())]
        self.turns = Turns(self.deadline, tasks, options.progress)
        self.options = replace(options, progress=self.turns.tell)

    def _revise_plan(self) -> None:
        """Take into account what the runs so far have shown about the code."""
        self.plan = replace(self.plan, resources=RunProfile.noted())
        if outside.has_connected():  # Workers would disturb each other on that server.
            self.options = replace(self.options, workers=1)

    def _task(self, part: Part) -> Task:
        methods = {
            Work.TRANSITIONS: self._drive,
            Work.CRASHES: self._crash,
            Work.OVERLAPS: self._overlap,
            Work.LOST_ANSWERS: self._lose_answers,
            Work.LARGER: self._run_larger,
            Work.GUARDS: self._test_guards,
        }
        is_selected = part.work.stage in self.options.stages
        return Task(part, methods[part.work](part), is_selected=is_selected)

    def _starts(self, part: Part) -> list[_StartStates]:
        """The instances in which a part has something to do."""
        if part.is_in_larger:
            starts = self._in_larger()
            if self.are_larger_starts_late:
                self.late.add(part.work)
            return starts
        testers = self.testers
        if part.work is Work.CRASHES:
            cancels = isinstance(self.adapter, CancellableAdapter) and self.adapter.cancellable
            testers = [tester for tester in testers if cancels or _crashes_in(tester)]
        else:
            testers = [tester for tester in testers if tester.done.failures] or testers
        return list(map(self._in_small, testers))

    def _in_small(self, tester: TransitionTester) -> _StartStates:
        """A sample of the states of a graph. All parts share it, with the steps that it knows."""
        from .sampling.states import GraphStates

        if tester.spec not in self.small_starts:
            states = GraphStates(tester.spec, self.options.seed)
            self.small_starts[tester.spec] = _StartStates(tester.explored, tester.instance, states)
        return self.small_starts[tester.spec]

    def _in_larger(self) -> list[_StartStates]:
        """The larger instances in which the code has agreed with random runs."""
        from .overlaps.search import OverlapTester

        options = self.options
        for instance, runs in self.agreed[len(self.larger_starts) :]:
            tester = self._tester(OverlapTester, instance)
            states = tester.states_along(runs, options.seed, options.workers, self.deadline)
            self.larger_starts.append(_StartStates(self._nearest(instance), instance, states))
            self.are_larger_starts_late |= states.is_partial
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
        if self.finding or self.was_interrupted or self._has_failed_before(stage):
            return False
        return not any(tester.is_halted for tester in self.testers)

    def _has_failed_before(self, stage: CampaignStage) -> bool:
        """True after a failed step. Processes that steering left undecided still run freely."""
        if self.options.strict and self.testers[0].compared.results.wrong():
            return True
        outcomes = {failure.outcome for tester in self.testers for failure in tester.done.failures}
        if stage is CampaignStage.OVERLAPS and self.testers[0].instance.processes:
            outcomes.discard(Outcome.INCONCLUSIVE)
        return bool(outcomes)

    # -- the stages --------------------------------------------------------------------------------

    def _drive(self, part: Part) -> Steps:
        """Drive the transitions. Keep the instances that were begun, and that can start."""
        begun = list[TransitionTester]()
        unstarted = list[TransitionTester]()
        for tester, parts in self._divided(self.testers):
            self._drive_in(tester, parts)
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
        paused = [tester for tester in begun if tester.ended is StopReason.PAUSED]
        if not paused or begun[-1].is_halted:
            return
        if self._can_go_on(part.work.stage):
            covered = sum(int(tester.done.covered.sum()) for tester in begun)
            self.turns.current.fraction = covered / sum(tester.moves.number for tester in begun)
            yield False
        elif self.plan.fail_fast:
            return
        self.turns.share = 1.0
        for tester, parts in self._divided(paused):
            self._drive_in(tester, parts)
            if tester.done.failures:  # The failure in a smaller instance is the one to show.
                del self.testers[self.testers.index(tester) + 1 :]
            if tester.done.failures or tester.is_halted:
                break

    def _drive_in(self, tester: TransitionTester, parts: int) -> None:
        deadline = Deadline(self.turns.deadline.remaining / parts)
        with strict_awaiting(self.adapter):
            tester.drive(deadline, self.turns.pause(deadline))

    def _run_larger(self, part: Part) -> Steps:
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
        deadline = self.turns.deadline
        pause = self.turns.pause(deadline)
        found = search(runs=self.plan.counts.runs, deadline=deadline, pause=pause)
        if found.resume is not None:
            self.larger = _coverage_of(found)
            yield False
            deadline = self.turns.deadline
            found = found.resume(deadline)
        if not (found.is_complete or found.steps or INTERRUPTION in found.omissions):
            # Preparing many runs took all the time. A single one needs little preparation.
            found = replace(search(runs=1, deadline=Deadline(deadline.seconds)), is_complete=False)
        self.larger = _coverage_of(found)
        self.tears += found.tears
        self.testers[0].compared.add(found.compared)
        self.omissions += [
            omission for omission in found.omissions if omission.kind is not OmissionKind.STOPPED
        ]
        if INTERRUPTION in found.omissions:
            self._note_interrupt()
        elif not (found.is_complete or found.finding):
            self.late.add(part.work)
        self.agreed = found.agreed
        if found.finding is None:
            return
        instance, group = found.finding
        if self._is_collision(instance, group):
            self.reasons.append(COLLISION)
        else:
            self.finding = Finding(CampaignStage.LARGER, self._nearest(instance), instance, group)

    def _is_collision(self, instance: Instance, group: DivergenceGroup) -> bool:
        if group.first.outcome is Outcome.INCONCLUSIVE or group.trace.meta.keys is not None:
            return False
        flaws = self.options.flaws
        limit = self.options.step_limit
        return meets_leftover(
            group.trace, self.adapter, ir=instance.ir, flaws=flaws, step_limit=limit
        )

    def _crash(self, part: Part) -> Steps:
        from .crashes.search import CrashTester

        left = part.amount
        for start, parts in self._divided(self._starts(part)):
            tester = self._tester(CrashTester, start.instance)
            search = _CrashSearch(start, tester, max(left // parts, 1))
            self.crash_searches.append(search)
            self._advance(search, parts)
            if tester.has_paused:  # The other cases may yet show that a failure is harmless.
                has_failure = self.finding is not None
                self.finding = None
                yield has_failure
                tester.resume()
                self._advance(search, parts)
            left -= min(max(search.found.crashes, search.found.cancellations), left // parts)

    def _resume_crashes(self) -> Steps:
        """Use the spare time, or half of it if transitions need some too."""
        is_shared = any(tester.ended is StopReason.LATE for tester in self.testers)
        self.turns.deadline = Deadline(self.turns.spare.remaining / (2 if is_shared else 1))
        for search in self.crash_searches:
            if search.is_late and not (self.finding or self.turns.deadline.is_over):
                search.tester.resume()
                self._advance(search, 1)
        yield from ()

    def _advance(self, search: _CrashSearch, parts: int) -> None:
        about, instance, states = search.start
        seconds = self._seconds(parts)
        search.found, group = search.tester.searched(states, search.most, seconds, **self._common)
        if group is not None:
            self.finding = Finding(CampaignStage.CRASHES, about, instance, group)

    def _lose_answers(self, part: Part) -> Steps:
        from .crashes.lost_answers import LostAnswerTester

        if not loses_answers(self.adapter):
            why = "the adapter has `lost_answers = False`"
            self.omissions.append(OmissionKind.NO_LOST_ANSWER.of(why))
            return
        for (about, instance, states), parts in self._divided(every := self._starts(part)):
            tester = self._tester(LostAnswerTester, instance)
            most = 1 + part.amount // len(every)
            found, group = tester.searched(states, most, self._seconds(parts), **self._common)
            if tester.has_paused and group is None:
                yield False
                tester.resume()
                found, group = tester.searched(states, most, self._seconds(parts), **self._common)
            self._revise_plan()
            if not self.plan.can_lose_answers:
                self.late.discard(part.work)
                continue
            self.lost_answers += found.count
            for omission in found.omissions:
                if omission.kind is OmissionKind.UNREPEATED_FAILURE:
                    self.reasons.append(str(omission))
                else:
                    self.omissions.append(omission)
            if found.is_late and not tester.has_paused:
                self.late.add(part.work)
            if group is not None:
                self.finding = Finding(CampaignStage.CRASHES, about, instance, group)

    def _note_crashes(self) -> None:
        """Say what the crashes of all instances have left out."""
        every = [search.found for search in self.crash_searches]
        notes = [note for found in every for note in (*found.omissions, *found.nodes)]
        striking = {action for found in every for action in found.striking}
        if any(search.is_late for search in self.crash_searches):
            self.late.add(Work.CRASHES)
        met: dict[BaseKind, set[str]] = {  # in another instance
            OmissionKind.UNPLACED_CRASH: striking,
            OmissionKind.UNCRASHED_HOST: striking,
            OmissionKind.UNOWNED_STEP: {action for found in every for action in found.struck},
        }
        for note in {(note.kind, note.subject): note for note in notes}.values():
            if note.kind is OmissionKind.STOPPED:
                continue
            if note.kind is OmissionKind.UNREPEATED_FAILURE:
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

    def _overlap(self, part: Part) -> Steps:
        from .overlaps.search import OverlapTester

        left = part.amount
        for (about, instance, states), parts in self._divided(self._starts(part)):
            tester = self._tester(OverlapTester, instance)
            search = partial(tester.searched, states, max(left // parts, 1))
            found, group = search(self._seconds(parts), **self._common)
            if tester.has_paused:
                found = _without_pause(found)
            self.overlaps.append(found)
            if tester.has_paused and not (group and self.plan.fail_fast):
                at = len(self.overlaps) - 1
                yield group is not None
                tester.resume()
                whole = search(self._seconds(parts), **self._common)
                if whole[1] is not None or group is None:  # Its cases may be others.
                    found, group = whole
                self.overlaps[at] = found
            left -= found.search.schedules + found.search.trivial
            if group is not None:
                self.finding = Finding(CampaignStage.OVERLAPS, about, instance, group)
            else:
                self._note_hindrances(found)

    def _test_guards(self, part: Part) -> Steps:
        from .guards.tester import check_guards

        stage = CampaignStage.GUARDS
        left = part.amount
        claims = None if self.family is None else self.family.properties
        for tester, parts in self._divided(self.testers):
            about = tester.explored
            steps = left // parts
            deadline = Deadline(self._seconds(parts))
            with surviving_exits():
                found = check_guards(
                    about.graph, self.adapter, self.options, claims, steps, deadline
                )
            left -= min(found.steps, steps)
            self.guards += found.guards
            self.guard_steps += found.steps
            self.omissions += found.omissions
            if found.is_late:
                self.late.add(part.work)
            groups = list(found.findings)
            if groups and self.options.strict:
                first = replace(groups.pop(0), doubt=None)
                self.finding = Finding(stage, about, tester.instance, first)
            known = [group.guard.names for group in self.tolerated if group.guard]
            self.tolerated += [x for x in groups if x.guard and x.guard.names not in known]
        if self.guard_steps:
            self.omissions += self._unused_assumptions()
        yield from ()

    def _unused_assumptions(self) -> list[Omission]:
        used = {guard.name for guard in self.guards if guard.verdict is GuardVerdict.ASSUMED}
        entries = Assumptions.of(self.adapter).entries
        written = (entry.name for entry in entries if isinstance(entry.action, str))
        unused = (f"`{name}`" for name in written if name not in used)
        return OmissionKind.UNUSED_ASSUMPTION.each(unused)

    def _divided(self, instances: Sequence[T]) -> Iterator[tuple[T, int]]:
        """Yield each instance with the number of those that are left, until the campaign ends."""
        for at, instance in enumerate(instances):
            if not (self.finding or self.was_interrupted):
                task = self.turns.current
                task.fraction = max(task.fraction, at / len(instances))
                yield instance, len(instances) - at

    def _tester(self, kind: type[Runner], instance: Instance) -> Runner:
        turns = self.turns
        flaws = self.options.flaws
        return kind(
            instance, self.adapter, flaws, plan=self.plan, tell=turns.tell, share=turns.share
        )

    def _seconds(self, parts: int) -> float:
        """The time for the first of so many searches on the scheduled loop."""
        seconds = self.turns.deadline.remaining / parts
        if seconds == math.inf:
            return 1e9 if self.options.schedules else SECONDS
        return max(seconds, 1)

    @property
    def _common(self) -> dict[str, Any]:
        """The options of each such search."""
        return {"seed": self.options.seed, "workers": self.options.workers}

    def _note_late(self, what: str, done: int) -> None:
        """Say that time ran out for some work, of which so much was `done`."""
        kind = OmissionKind.CUT_SHORT if done else OmissionKind.UNTESTED_WORK
        self.omissions.append(kind.of(what))

    def _note_late_work(self) -> None:
        """Name each kind of work that is `late` once, by what it has done in all instances."""
        crashes = (search.found for search in self.crash_searches)
        done = {
            Work.LARGER: self.larger.steps if self.larger else 0,
            Work.CRASHES: sum(found.crashes + found.cancellations for found in crashes),
            Work.OVERLAPS: sum(found.search.schedules for found in self.overlaps),
            Work.LOST_ANSWERS: self.lost_answers,
            Work.GUARDS: self.guard_steps,
        }
        for work, amount in done.items():
            if work in self.late:
                self._note_late(work.value, amount)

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
            self.late.add(Work.OVERLAPS)
            is_late = search.obstacle is not None and search.obstacle.kind is AbortKind.OUT_OF_TIME
            others = tuple(
                omission for omission in search.omissions if omission.kind not in _OF_TIME
            )
            search = replace(
                search, omissions=others, obstacle=None if is_late else search.obstacle
            )
        self.reasons += [f"while steps overlapped: {hindrance}" for hindrance in search.hindrances]
