"""Crashes a host at each point of its steps, or cancels a request at each await."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Container, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from itertools import chain, count
from typing import NamedTuple

from quorate.harness.adapter import CancellableAdapter, StepRefused
from quorate.harness.event_loop.moments import SLOW_JOBS
from quorate.harness.event_loop.resources import Moment, PointKind
from quorate.harness.event_loop.schedule import CANCEL, CRASH
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason
from quorate.harness.evidence.record import Fact, count_trial
from quorate.harness.history import Event, History
from quorate.harness.outside import note_limit
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.observable import unguarded
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.participants.actors import declared_actors, steps_of_roles
from quorate.traces.participants.nodes import guess_behind, node_doubt
from quorate.traces.trace import Trace

from ...interleaving import Interleaving
from ...interleaving.alarm import BLOCKS
from ...judge import Judge
from ..campaign_plan import CampaignPlan
from ..graph import SpecGraph
from ..plan.cases import CasePlanner
from ..plan.gaps import distinct
from ..plan.rounds import Amount, weight, work_through
from ..plan.states import SampledStates, sampled
from ..probes.probes import InferredNode, StepMoment, StepProbe
from ..probes.probing import StepProber
from ..probes.sections import is_like_last
from ..result import CrashCoverage, DivergenceGroup
from ..runner.cases import OverlapCase
from ..runner.scheduled import CaseRunner, TrialSubjects
from ..runner.second_key import keyed_cases
from ..runner.skipped import note_past_bound
from ..runner.watching import CaseDriver
from .declared import HostProber
from .trials import CrashInStep, FaultTrial

_LOOKS = 8  # moments of a probe that cost as much as a run
_UNJUDGED = AbortKind.ESCAPED, AbortKind.OUT_OF_TIME, AbortKind.STUCK, AbortKind.ENDLESS
_CUT_SHORT = OmissionKind.STOPPED.of("some faults within a step, for lack of time")


class _FaultRun(NamedTuple):
    """A fault at one moment, with the `callees` of that. `ending` is None if all is well."""

    moment: Moment
    callees: frozenset[str]
    ending: AbortKind | None
    text: str
    half: History | None = None
    loss: int = 0
    point: PointKind | None = None

    def placed(self, case: OverlapCase) -> OverlapCase:
        """The case with this run's moment and loss."""
        return replace(case, moment=self.moment, loss=self.loss)

    def fails_like(self, other: _FaultRun) -> bool:
        """True if it fails at the same moment and in the same way, or less mildly."""
        if self.half is not None and (other.half is None or self.half.events != other.half.events):
            return False
        return self._replace(text="", half=None) == other._replace(text="", half=None)


class _StruckStep(NamedTuple):
    """All runs of a case. It has no `probe` if the step failed even without a fault."""

    probe: StepProbe | None
    runs: list[_FaultRun]
    doubts: list[Omission]
    decisive: Sequence[_FaultRun] = ()
    """The failures that no other case can show to be harmless, or a wrong guess."""

    @property
    def cost(self) -> int:
        """Its units of work. A probe looks at every moment, also at those that need no run."""
        alike = sum(map(is_like_last, self.probe.moments)) if self.probe else 0
        return len(self.runs) + alike // _LOOKS

    @property
    def node(self) -> InferredNode:
        return (self.probe and self.probe.inferred) or InferredNode()


Results = Sequence[tuple[OverlapCase, _StruckStep]]
Runs = Sequence[tuple[OverlapCase, _FaultRun]]


@dataclass
class CrashTester(CaseRunner):
    """Strikes steps with crashes and, if the adapter is `cancellable`, with cancellations."""

    _probe: StepProbe = field(default_factory=StepProbe)
    _harmless_so_far: list[Event] = field(default_factory=list, init=False)
    _tried: list[tuple[OverlapCase, _StruckStep]] = field(default_factory=list, init=False)

    def searched(
        self, spec: SpecGraph | SampledStates, amount: Amount
    ) -> tuple[CrashCoverage, DivergenceGroup | None]:
        """Strike each kind of step at each of its moments, and then an amount of further cases."""
        states = sampled(spec, self.seed)
        self._strike_all(states, amount)
        counting = [
            (case, x) for case, x in self._tried if not (case.is_forced or case.is_tentative)
        ]
        results = _without_wrong_guesses(counting)
        runs = [(run.placed(case), run) for case, struck in results for run in struck.runs]
        decisive = [(run.placed(case), run) for case, x in self._tried for run in x.decisive]
        harmful = {case.actions for case, _ in decisive}
        undecided = [pair for pair in runs if pair[0].steps[0].action not in harmful]
        harmless = self._harmless(undecided)
        omissions = [*_doubts(results, runs), *_unstruck(results, runs, self.instance)]
        omissions += (doubt for case, x in self._tried if case.is_forced for doubt in x.doubts)
        omissions += OmissionKind.HALF_STEP.each(harmless)
        omissions += self._of_tentative(harmless)
        self.is_late |= _CUT_SHORT in omissions
        group = None
        if failed := decisive or [pair for pair in runs if _has_failed(*pair, harmless)]:
            case, run = min(failed, key=lambda pair: _plainness(pair[0]))
            if not states.is_shortest(case.labels):
                case = self._shortened(case, partial(self._fails_alike, run))
            self._probe = self._probed_apart(case)
            if (group := self._group(self._shown_again(case))) is None:
                omissions.append(_unrepeated(case))
        judged = [(case.fault, run.point) for case, run in runs if run.ending not in _UNJUDGED]
        faults = Counter(fault for fault, _ in judged)
        sent = {name for x, _ in runs if x.fault == CRASH and x.moment for name in self._sends(x)}
        omissions += filter(None, map(states.network_doubts.get, sorted(sent)))
        coverage = CrashCoverage(
            crashes=faults[CRASH],
            cancellations=faults[CANCEL],
            omissions=tuple(dict.fromkeys(omissions)),
            striking=_striking(runs),
            can_leave_unsent=bool(sent),
            points=Counter(kind.value for fault, kind in judged if fault == CRASH and kind),
            nodes=tuple(_guesses(results, self.plan)),
            struck=frozenset(case.steps[0].action for case, _ in runs if case.fault == CRASH),
        )
        return coverage, group

    def _of_tentative(self, harmless: Container[str]) -> Iterator[Omission]:
        """The doubts about failures that cannot happen if a node takes its steps in turn."""
        effect = "the code fails if it crashes while steps of one node overlap"
        for case, struck in (tried for tried in self._tried if tried[0].is_tentative):
            failed = next((run for run in struck.runs if _has_failed(case, run, harmless)), None)
            if failed and self.concurrent is False and (guess := self._guess_behind(case)):
                yield node_doubt(self.instance, guess, effect)
            elif failed and self.possible_race is None:
                self._probe = self._probed_apart(failed.placed(case))
                self._note_possible_race(self._group(self._shown_again(failed.placed(case))))
                yield from [] if self.possible_race else [_unrepeated(case)]

    def _strike_all(self, states: SampledStates, amount: Amount) -> None:
        """Take the plan. A crash that comes during an overlap, or beside a key, is on top of it."""
        planner = CasePlanner(
            states,
            self.seed,
            self._trusted,
            concurrent=self.concurrent,
            known=amount.progress.done,
            answering=self._subjects.answering,
        )
        take = partial(self._strike, amount)
        units = amount.units
        plan = planner.crashes()
        amount.take(plan, units, take)
        self._strike_with_each(plan.first, amount)
        alone = [case for case, _ in self._tried]
        keyed = chain.from_iterable(keyed_cases(x, self.adapter, self._paths) for x in alone)
        waits = {case.kinds[0] for case, x in self._tried if x.probe and x.probe.moments}
        if waits:
            work_through(planner.crashes_after_reads(self._subjects.sways, waits), units // 3, take)
            work_through(planner.crashes_in_overlaps(waits), units // 3, take)
        work_through(() if self.plan.code_chooses else keyed, units // 3, take)
        if isinstance(self.adapter, CancellableAdapter) and self.adapter.cancellable:
            amount.take(planner.cancellations(), units, take)
        take(list(filter(self._can_force, planner.forced_crashes())))

    def _strike_with_each(self, planned: Sequence[OverlapCase], amount: Amount) -> None:
        """Go on with each crash that has struck nothing, as a sample may lack its host's steps."""
        tried = {case.kinds for case, _ in self._tried}
        known = amount.progress.crashes  # It grows in place, so that later instances skip them.
        begun = {case.then[0].action for case, _ in self._tried}
        known |= _striking([(case, run) for case, x in self._tried for run in x.runs])
        for case in planned:
            crash = case.then[0].action
            if crash not in begun - known or case.kinds in tried or case.is_of_restart:
                continue
            if self._strike(amount, [case]) is None:
                return
            if self._tried[-1][1].runs:
                known.add(crash)
        known |= begun

    def _strike(self, amount: Amount, cases: list[OverlapCase]) -> int | None:
        """See `Taker`."""
        if any(struck.decisive for _, struck in self._tried):
            return None
        if not self.concurrent:
            cases = [replace(case, is_tentative=case.is_within_a_node) for case in cases]
        is_hasty = self.plan.fail_fast or self.plan.has_round_trips
        found = self.in_workers(
            self._struck_and_weighed, cases, lambda x: is_hasty and bool(x.decisive)
        )
        tried = list(zip(cases, found, strict=False))
        self._tried += tried
        amount.progress.done.update(amount.progress.planned.intersection(x.kinds for x, _ in tried))
        cost = sum(weight(case) * struck.cost for case, struck in tried)
        return None if self.has_stopped else cost

    @cached_property
    def _forcing(self) -> TrialSubjects:
        """The subjects with a judge for which crashes and restarts have no guards."""
        semantics = unguarded(self.instance, lambda _: True)
        if semantics is None:
            return self._subjects
        choices = self._choices
        forced = Kind.CRASH, Kind.RESTART
        judge = Judge(semantics, forced, choices.background, arguments=choices.arguments)
        return replace(self._subjects, judge=judge)

    def _can_force(self, case: OverlapCase) -> bool:
        """True if the spec can tell what the crash would leave of the whole step."""
        if self._forcing.judge.can_take(self._paths.history(case), (*case.steps, *case.then)):
            return True
        note_limit(OmissionKind.UNJUDGED_STATE, [case.actions])
        return False

    def _sends(self, case: OverlapCase) -> Iterator[str]:
        """Yield the variables to which the first step of a case adds a message."""
        (step,) = self._paths.lane(case.states[-1], case.steps[:1])
        for name in case.messages:
            if any(x.right for x in state_differences({name: step.before[name]}, step.after)):
                yield name

    def _harmless(self, runs: Runs) -> list[str]:
        """The actions whose half steps, which a retry completes, lead to no violation."""
        halves: dict[str, list[History]] = {}
        for case, run in runs:
            if run.half is not None:
                halves.setdefault(case.steps[0].action, []).append(run.half)
        return [name for name, some in halves.items() if not self._judge.are_harmful(some)]

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """Run the saved fault, and then the step's others. A harmless half step is no failure."""
        found, group = super().repeated(trace)
        if group is None and found.obstacle is None and (moved := self._failing_elsewhere()):
            found = self._shown_again(moved)
            group = self._group(found)
        half = found.ending.data.half if found.ending and found.ending.data else None
        if half is None or self._judge.are_harmful([half]):
            return found, group
        doubt = OmissionKind.HALF_STEP.of(self.cases[0].steps[0].action)
        return Interleaving(schedules=1, different=1, omissions=(doubt,)), None

    def _failing_elsewhere(self) -> OverlapCase | None:
        """The prepared case at a moment and with a loss at which it fails, if there are any.

        A change of the code may have moved the mistake, and with it the numbers of both. An
        inferred node is struck in no other callee, since that may be another node.
        """
        (case,) = self.cases
        saved = (moment.callees for moment in self._probe.moments if moment.at == case.moment)
        callees = next(saved, frozenset[str]())
        struck = self._apart(self._struck, case)
        own = (run for run in struck.runs if run.callees <= callees)
        runs = [(run.placed(case), run) for run in own]
        harmless = self._harmless(runs)
        return next((moved for moved, run in runs if _has_failed(moved, run, harmless)), None)

    def prepare(self, trace: Trace) -> None:
        """Also learn whose the variables are and where faults may strike, in the present code."""
        super().prepare(trace)
        (case,) = self.cases
        self._probe = self._probed_apart(case)
        is_unguarded = self._apart(self._relies_on_guard, case)
        moments = [] if is_unguarded else sorted(moment.at for moment in self._probe.moments)
        later = (moment for moment in moments if case.moment and moment >= case.moment)
        self.cases = [replace(case, moment=next(later, Moment()))]

    def _probed_apart(self, case: OverlapCase) -> StepProbe:
        probe, _ = self._apart(self._probed, case)
        return probe or StepProbe(inferred=InferredNode())

    def _reason(self, case: OverlapCase, ending: AbortReason) -> str:
        text = ending.text
        if ending.data is None:
            text += f", after {case.fault_text} within {step_text(case.steps[0])}"
        if case.loss:
            text += "; this run needs a loss of power"
        return text

    # -- in the workers ----------------------------------------------------------------------------

    def _probed(self, case: OverlapCase) -> tuple[StepProbe | None, AbortReason | None]:
        """Probe with jobs that take no time and, if that can matter, again with slow ones."""
        probe, ending = self._probed_once(replace(case, moment=Moment()))
        if probe and probe.is_theirs and probe.can_overtake_job and case.fault == CRASH:
            slow, _ = self._probed_once(replace(case, moment=Moment(SLOW_JOBS)))
            more = [x for x in slow.moments if x.at.resource == SLOW_JOBS] if slow else []
            probe = replace(probe, moments=(*probe.moments, *more))
        return probe, ending

    def _probed_once(self, case: OverlapCase) -> tuple[StepProbe | None, AbortReason | None]:
        """Probe by the declared hosts. A session may declare its first one as late as the step."""
        step, *then = self._paths.lane(case.states[-1], (case.steps[0], *case.then))
        if case.is_forced:
            then = self._paths.lane(case.states[-1], case.then)
        has_hosts = False

        async def probe(driver: CaseDriver) -> StepProbe:
            nonlocal has_hosts
            driver.monitor.is_real = not case.is_forced
            if has_hosts or driver.loop.hosts.lives:
                return await HostProber(driver, step).for_fault(case, then)
            inferred = await StepProber(driver, step).for_fault(case, then)
            has_hosts = bool(driver.loop.hosts.lives)
            return inferred

        found = self.run_case(case, probe)
        return self.run_case(case, probe) if has_hosts else found

    def _struck_and_weighed(self, case: OverlapCase) -> _StruckStep:
        """Also find out if the case is decisive."""
        struck = self._struck(case, distinct)
        failed = [run for run in struck.runs if _has_failed(case, run, ())]
        if case.lanes[1:] or case.is_forced or struck.node.is_holder:
            return struck
        return struck._replace(decisive=[x for x in failed if not x.callees and self._does_harm(x)])

    def _does_harm(self, failed: _FaultRun) -> bool:
        """False for a harmless half step. To find that out is a search, once for each state."""
        if failed.half is None:
            return True
        if (state := failed.half.events[-1]) not in self._harmless_so_far:
            if self._judge.are_harmful([failed.half]):
                return True
            self._harmless_so_far.append(state)
        return False

    def _struck(
        self, case: OverlapCase, chosen: Callable[[list[StepMoment]], list[StepMoment]] = list
    ) -> _StruckStep:
        """Run a case for each of its moments, or for some."""
        probe, ending = self._probed(case)
        struck = _StruckStep(probe, [], [])
        if probe is None:
            if ending is None or ending.signature == BLOCKS or case.is_forced:
                return struck
            if self._is_cut_short(ending):
                return struck._replace(doubts=[_CUT_SHORT])
            why = f"it fails even without that fault: {self._worded(ending)}"
            struck.doubts.append(OmissionKind.UNJUDGED_FAULT.of(case.steps[0].action, why))
        elif probe.is_theirs and probe.moments and self._relies_on_guard(case):
            first, second = case.steps
            order = f"`{second.action}` before `{first.action}`"
            if self._subjects.is_past_bound(case.states[-1], second):
                note_past_bound(self._subjects, second)
            else:
                struck.doubts.append(OmissionKind.UNGUARDED_OVERLAP.of(order))
        elif probe.is_theirs:
            self._probe = probe
            moments = [x for x in probe.moments if not (x.is_repeat or is_like_last(x))]
            if FaultTrial.kind_of(case) is CrashInStep:
                moments.append(StepMoment(Moment()))  # right after the step
            for moment in chosen(moments):
                self._with_each_loss(replace(case, moment=moment.at), moment.callees, struck)
        return struck._replace(doubts=list(dict.fromkeys(struck.doubts)))

    def _relies_on_guard(self, case: OverlapCase) -> bool:
        """True if only the first step enables a second, and the code takes that one unasked."""
        if not case.lanes[1:] or self._paths.taken(case.states[-1], case.steps[1:]):
            return False
        (_, start, _), second = self._paths.lane(case.states[-1], case.steps)

        async def is_guarded(driver: CaseDriver) -> bool:
            before = await driver.shown()
            try:
                await driver.step(*second, expected=second.before)
                is_ignored = not self._judge.returns(second.label.action)
            except Exception as error:  # noqa: BLE001 - a step that is forbidden may raise anything
                is_ignored = isinstance(error, StepRefused)
            driver.monitor.see_step(start, start, shown := await driver.shown())
            return is_ignored and shown == before

        return not self.run_case(case, is_guarded)[0]

    def _with_each_loss(
        self, case: OverlapCase, callees: frozenset[str], struck: _StruckStep
    ) -> None:
        """Strike at one moment: first so that the files lose nothing, then in all other ways."""
        for loss in count():
            begun = list[FaultTrial]()
            test = partial(self._test, replace(case, loss=loss), begun=begun.append)
            is_judged, ending = self.run_case(case, test)
            struck.doubts.extend(doubt for trial in begun for doubt in trial.doubts)
            if (begun and begun[-1].is_void) or (case.is_forced and ending):
                return
            point = begun[-1].point_kind if begun else None
            half = ending.data.half if ending and ending.data else None
            if ending is not None and ending.signature == BLOCKS:
                return  # The campaign names the line.
            if ending is not None and self._is_cut_short(ending):
                struck.doubts.append(_CUT_SHORT)
                return
            if ending is None and is_judged is None:  # Something has unwound the trial itself.
                note_limit(OmissionKind.UNJUDGED_STATE, [case.steps[0].action])
            if ending is not None or is_judged:
                run = _FaultRun(
                    moment=case.moment,
                    callees=callees,
                    ending=ending.kind if ending else None,
                    text=self._worded(ending) if ending else "",
                    half=half,
                    loss=loss,
                    point=point,
                )
                struck.runs.append(run)
            if not begun or loss >= begun[-1].victim.ways or (ending and half is None):
                return

    def _fails_alike(self, failed: _FaultRun, case: OverlapCase) -> bool:
        struck = self._struck(case, lambda moments: [x for x in moments if x.at == failed.moment])
        return any(run.fails_like(failed) for run in struck.runs)

    async def _test(
        self,
        case: OverlapCase,
        driver: CaseDriver,
        begun: Callable[[FaultTrial], None] = lambda _: None,
    ) -> bool:
        subjects = self._forcing if case.is_forced else self._subjects
        trial = FaultTrial.kind_of(case)(subjects, case, self._probe, driver)
        begun(trial)
        await trial.run()
        if case.fault == CRASH and trial.is_judged:
            count_trial(Fact.CRASHES, case.steps[:1])
        return trial.is_judged


def _has_failed(case: OverlapCase, run: _FaultRun, harmless: Container[str]) -> bool:
    """True for a failure, unless it may be a harmless half, also one that a second step has met."""
    if run.ending is None or run.ending in _UNJUDGED:
        return False
    may_be_half = run.half is not None or bool(case.lanes[1:])
    return not (may_be_half and case.steps[0].action in harmless)


def _unrepeated(case: OverlapCase) -> Omission:
    text = f"a {case.fault} within {step_text(case.steps[0])} failed, but not a second time"
    return OmissionKind.UNREPEATED_FAILURE.of(text)


def _plainness(case: OverlapCase) -> tuple[int, ...]:
    """A key by which the failure comes first that is easiest to understand."""
    return len(case.lanes), len(case.labels), bool(case.loss), not case.moment


def _without_wrong_guesses(results: Results) -> Results:
    """Correct the inferred nodes by what all cases together have shown.

    An object that only holds a renewed part is no node if that part takes steps itself. And a node
    does not crash while it waits in the code of another that can crash.
    """
    crashes = [(case.then[0].action, struck) for case, struck in results if case.fault == CRASH]
    found = {crash for crash, x in crashes if x.node.classes and not x.node.is_holder}
    classes: dict[str, set[str]] = {crash: set() for crash, _ in crashes}
    for crash, struck in crashes:
        if not (struck.node.is_holder and crash in found):
            classes[crash] |= struck.node.classes
    every = set[str]().union(*classes.values())
    corrected = []
    for case, struck in results:
        if case.fault != CRASH or struck.probe is None or struck.probe.inferred is None:
            corrected.append((case, struck))
        elif struck.node.is_holder and case.then[0].action in found:
            unowned = StepProbe(inferred=InferredNode(), is_theirs=False, has_unowned_work=True)
            corrected.append((case, _StruckStep(unowned, [], [])))
        else:
            others = every - classes[case.then[0].action]
            runs = [run for run in struck.runs if run.callees.isdisjoint(others)]
            skips = struck.node.skips_points or len(runs) < len(struck.runs)
            probe = replace(struck.probe, inferred=replace(struck.node, skips_points=skips))
            corrected.append((case, _StruckStep(probe, runs, struck.doubts)))
    return corrected


def _guesses(results: Results, plan: CampaignPlan) -> Iterator[Omission]:
    """Say what was taken for the node of each crash."""
    names: dict[str, set[str]] = {}
    for case, struck in results:
        is_inferred = struck.probe is not None and struck.probe.inferred is not None
        if is_inferred and struck.runs and case.fault == CRASH and not case.is_of_restart:
            known = names.setdefault(case.then[0].action, set())
            known.update(f"`{name.rpartition('.')[2]}`" for name in struck.node.classes)
    for crash, classes in names.items():
        nameless = "all code that a step calls" if plan.has_round_trips else "the session itself"
        for node in sorted(classes) or [nameless]:
            yield OmissionKind.INFERRED_NODE.of(f"{node} in {crash}")


def _doubts(results: Results, runs: Runs) -> Iterator[Omission]:
    """The doubts of the trials, and those about the points of an inferred node."""
    unjudged = {}
    for case, run in runs:
        if run.ending in _UNJUDGED:
            action = case.steps[0].action
            unjudged[action] = OmissionKind.UNJUDGED_FAULT.of(action, run.text)
    yield from unjudged.values()
    for case, struck in results:
        action = case.steps[0].action
        yield from struck.doubts
        if case.fault == CRASH and struck.runs:
            yield from Variant.UNSPLIT_CALL.each(struck.node.unsplit)
            if struck.node.files.leaves_open:
                yield OmissionKind.OPEN_TRANSACTION.of(action)
            if struck.node.skips_points:
                yield Variant.SKIPPED_POINT.of(action)
            if struck.probe and struck.probe.has_unsplit_wait:
                yield Variant.UNSPLIT_WAIT.of(action)
        if struck.runs and struck.probe and struck.probe.has_too_many_points:
            yield OmissionKind.TOO_MANY_POINTS.of(action)
        if struck.probe and struck.probe.has_unowned_work and not struck.probe.inferred:
            yield OmissionKind.HOSTLESS_WORK.of(action)


def _unstruck(results: Results, runs: Runs, instance: Instance) -> Iterator[Omission]:
    """The steps and the crashes that never met."""
    of_roles = declared_actors(instance.spec) if instance.spec else set()
    described = steps_of_roles(instance.spec) if instance.spec else set()
    hit = {case.steps[0].action for case, _ in runs if case.fault == CRASH}
    striking = _striking(runs)
    for case, struck in results:
        if case.fault != CRASH or struck.probe is None:
            continue
        action = case.steps[0].action
        crash = case.then[0].action
        is_declared = struck.probe.inferred is None
        if crash not in striking and not case.is_of_restart:
            kind = OmissionKind.UNCRASHED_HOST if is_declared else Variant.UNPLACED_CRASH
            names = ", ".join(f"`{name}`" for name in sorted(struck.probe.hosts))
            yield kind.of(f"{crash}, which crashes {names}" if names else crash)
        if not striking or action in hit or action in of_roles or case.is_of_restart:
            continue
        effect = f"no crash was tried inside {action}"
        is_missed = case.is_of_crashing_node and not struck.probe.is_theirs
        if is_missed and (guess := guess_behind(case.steps[0], instance.roles)):
            yield node_doubt(instance, guess, f"{effect}, as that node does not take it")
        if is_declared or not (case.is_of_crashing_node or struck.probe.has_unowned_work):
            continue
        if action in described:
            subject = f"`{action}` is taken by its docstring to be no step of a node"
            remedy = 'name who takes it, with `by="ROLE"` in its decorator, or declare the hosts'
            doubt = OmissionKind.GUESSED_ROLE.of(subject, effect)
            yield replace(doubt, own_remedy=remedy)
        elif case.is_of_crashing_node:
            yield OmissionKind.UNSTRUCK_STEP.of(action)
        else:
            yield Variant.UNOWNED_STEP.of(action)


def _striking(runs: Runs) -> frozenset[str]:
    """The crashes that have struck a step other than their own restart."""
    struck = (case for case, _ in runs if case.fault == CRASH and not case.is_of_restart)
    return frozenset(case.then[0].action for case in struck)
