"""Crashes a node at each await of its steps, or cancels a request there."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Container, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count
from typing import NamedTuple

from .....harness.adapter import CancellableAdapter
from .....harness.event_loop.schedule import CANCEL, CRASH
from .....harness.event_loop.scheduler import AbortKind, AbortReason
from .....harness.event_loop.sessions import SessionDriver
from .....language.values.core import State
from .....support.limits import NO_DEADLINE, Deadline
from .....support.omissions import Omission, OmissionKind
from .....traces.differences import state_differences
from .....traces.display.glossary import roles_of
from .....traces.formatting import step_text
from .....traces.trace import Trace
from ...interleaving import Interleaving
from ..graph import SpecGraph
from ..result import CrashCoverage, DivergenceGroup
from .atomicity import HarmSearch
from .cases import OverlapCase
from .probing import StepProbe, StepProber
from .runner import CaseRunner
from .sampling import OverlapSampler
from .states import SampledStates, sampled
from .trials import CrashInStep, FaultTrial, TrialSubjects


class _FaultRun(NamedTuple):
    """A fault at one moment, with the `callees` of that. `ending` is None if all is well."""

    moment: int
    callees: frozenset[str]
    ending: AbortKind | None
    text: str
    half: State | None
    loss: int = 0
    unfollowed: tuple[str, ...] = ()
    excused: tuple[str, ...] = ()
    unsplit: tuple[str, ...] = ()
    leaves_open: bool = False


@dataclass
class CrashTester(CaseRunner):
    """Strikes steps with crashes and, if the adapter is `cancellable`, with cancellations."""

    _probe: StepProbe = field(default_factory=StepProbe)

    def __post_init__(self) -> None:
        super().__post_init__()
        self._subjects = TrialSubjects(self.adapter, self.instance, self._paths)

    def searched(
        self,
        spec: SpecGraph | SampledStates,
        most: int,
        seconds: float,
        *,
        seed: int = 0,
        workers: int = 1,
    ) -> tuple[CrashCoverage, DivergenceGroup | None]:
        """Try about `most` faults of each kind, in a sample of the steps out of some states."""
        states, steps = sampled(spec, seed), -(-most // 3)
        sampler = OverlapSampler(states, seed, concurrent=self._concurrent)
        cases = [*sampler.crashes(steps - steps // 8), *sampler.crashes_in_overlaps(steps // 8 + 1)]
        if isinstance(self.adapter, CancellableAdapter) and self.adapter.cancellable:
            cases += sampler.cancellations(steps)
        found = self._each(self._struck, cases, workers, Deadline(seconds))
        runs = list(_of_the_node(cases, found))
        harmless = self._harmless(runs)
        failed = [
            (case, run)
            for case, run in runs
            if run.ending not in (None, *_UNJUDGED)
            if run.half is None or case.steps[0].action not in harmless
        ]
        judged = Counter(case.fault for case, run in runs if run.ending not in _UNJUDGED)
        roles = roles_of(self.instance.spec) if self.instance.spec else {}
        omissions = [*_omissions(cases[: len(found)], runs, roles)]
        omissions += OmissionKind.HALF_STEP.each(harmless)
        if len(found) < len(cases):
            late = f"faults within {len(cases) - len(found):,} more steps, for lack of time"
            omissions.append(OmissionKind.STOPPED.of(late))
        group = None
        if failed:
            case, run = min(failed, key=lambda one: _plainness(one[0]))
            if not states.has_shortest_ways:
                case = self._shortened(case, partial(self._fails_alike, run))
            self._probe = self._each(self._probed, [case], 1, NO_DEADLINE)[0] or StepProbe()
            group = self._group(self._shown_again(case))
            text = f"a {case.fault} within {step_text(case.steps[0])} failed, but not a second time"
            omissions += [] if group else [OmissionKind.UNREPEATED_FAILURE.of(text)]
        counts = judged[CRASH], judged[CANCEL]
        sends = any(self._sends(case) for case, _ in runs if case.fault == CRASH and case.moment)
        return CrashCoverage(*counts, tuple(omissions), _striking(runs), sends), group

    def _sends(self, case: OverlapCase) -> bool:
        (step,) = self._paths.lane(case.states[-1], case.steps[:1])
        network = {name: step.before[name] for name in case.messages}
        return any(one.right for one in state_differences(network, step.after))

    def _harmless(self, runs: Sequence[tuple[OverlapCase, _FaultRun]]) -> list[str]:
        """The actions whose half steps, which a retry completes, lead to no violation."""
        halves: dict[str, list[State]] = {}
        for case, run in runs:
            if run.half is not None:
                halves.setdefault(case.steps[0].action, []).append(run.half)
        search = HarmSearch(self.instance) if halves else None
        return [name for name, some in halves.items() if search and not search.finds_harm(some)]

    def repeated(self, trace: Trace) -> tuple[Interleaving, DivergenceGroup | None]:
        """A harmless half step is no failure here either."""
        found, group = super().repeated(trace)
        half = found.ending.data.half if found.ending and found.ending.data else None
        if half is None or HarmSearch(self.instance).finds_harm([half]):
            return found, group
        doubt = OmissionKind.HALF_STEP.of(self.cases[0].steps[0].action)
        return Interleaving(schedules=1, different=1, omissions=(doubt,)), None

    def prepare(self, trace: Trace) -> None:
        """Also learn whose the variables are and where faults may strike, in the present code."""
        super().prepare(trace)
        self._probe = self._each(self._probed, self.cases, 1, NO_DEADLINE)[0] or StepProbe()
        (case,) = self.cases
        later = (one.number for one in self._probe.moments if one.number >= case.moment > 0)
        self.cases = [replace(case, moment=next(later, 0))]

    def _reason(self, case: OverlapCase, ending: AbortReason) -> str:
        within = f", after {case.fault_text} within {step_text(case.steps[0])}"
        return ending.text + within * (ending.data is None)

    # -- in the workers ----------------------------------------------------------------------------

    def _probed(self, case: OverlapCase) -> StepProbe | None:
        step, *then = self._paths.lane(case.states[-1], (case.steps[0], *case.then))
        return self._ran(case, lambda driver: StepProber(driver, step).for_fault(case, then))[0]

    def _struck(self, case: OverlapCase) -> tuple[frozenset[str], list[_FaultRun]]:
        """The classes of the node's objects, and a run for each moment of a case."""
        if (probe := self._probed(case)) is None:
            return frozenset(), []
        self._probe, runs = probe, list[_FaultRun]()
        moments = [(one.number, one.callees) for one in probe.moments if not one.is_repeat]
        moments += [(0, frozenset())] if FaultTrial.kind_of(case) is CrashInStep else []
        for number, callees in moments:
            runs += self._with_each_loss(replace(case, moment=number), callees)
        return probe.classes, runs

    def _with_each_loss(self, case: OverlapCase, callees: frozenset[str]) -> Iterator[_FaultRun]:
        """Strike at one moment: first so that the files lose nothing, then in all other ways."""
        for loss in count():
            begun = list[FaultTrial]()
            test = partial(self._test, replace(case, loss=loss), begun=begun.append)
            is_judged, ending = self._ran(case, test)
            if begun and begun[-1].is_void:
                return
            kind, text = (ending.kind, ending.text) if ending else (None, "")
            half = ending.data.half if ending and ending.data else None
            files = begun[-1].driver.files if begun else None
            unfollowed = files.omissions() if files else ()
            if is_judged or ending:
                excused, probe = begun[-1].excused if begun else (), self._probe
                doubts = tuple(unfollowed), excused, probe.unsplit, probe.files.leaves_open
                yield _FaultRun(case.moment, callees, kind, text, half, loss, *doubts)
            if files is None or loss >= files.ways or (ending and half is None):
                return

    def _fails_alike(self, failed: _FaultRun, case: OverlapCase) -> bool:
        """True if a case fails at the same moment, and no more mildly."""
        runs = (one for one in self._struck(case)[1] if one[:3] == failed[:3])
        runs = (one for one in runs if one.loss == failed.loss)
        return any(one.half is None or one.half == failed.half for one in runs)

    async def _test(
        self,
        case: OverlapCase,
        driver: SessionDriver,
        begun: Callable[[FaultTrial], None] = lambda _: None,
    ) -> bool:
        trial = FaultTrial.kind_of(case)(self._subjects, case, self._probe, driver)
        begun(trial)
        await trial.run()
        return trial.is_judged


def _plainness(case: OverlapCase) -> tuple[int, ...]:
    """A key by which the failure comes first that is easiest to understand."""
    return len(case.lanes), len(case.labels), bool(case.loss), not case.moment


_UNJUDGED = AbortKind.ESCAPED, AbortKind.OUT_OF_TIME, AbortKind.STUCK, AbortKind.ENDLESS


def _of_the_node(
    cases: Sequence[OverlapCase], found: Sequence[tuple[frozenset[str], list[_FaultRun]]]
) -> Iterator[tuple[OverlapCase, _FaultRun]]:
    """The runs, without those in which the node waited in the code of another that can crash."""
    crashes = [(case, *one) for case, one in zip(cases, found, strict=False)]
    classes: dict[str, set[str]] = {}
    for case, own, _ in crashes:
        if case.fault == CRASH:
            classes.setdefault(case.then[0].action, set()).update(own)
    every = set().union(*classes.values())
    for case, _, runs in crashes:
        others = every - classes[case.then[0].action] if case.fault == CRASH else set()
        mine = (one for one in runs if not one.callees & others)
        yield from ((replace(case, moment=one.moment, loss=one.loss), one) for one in mine)


def _omissions(
    cases: Sequence[OverlapCase],
    runs: Sequence[tuple[OverlapCase, _FaultRun]],
    of_roles: Container[str],
) -> Iterator[Omission]:
    """The doubts. An action `of_roles` is no node's, even if it names one."""
    unjudged = {case.steps[0].action: run.text for case, run in runs if run.ending in _UNJUDGED}
    yield from (OmissionKind.UNJUDGED_FAULT.of(*one) for one in unjudged.items())
    unfollowed = dict.fromkeys(text for _, run in runs for text in run.unfollowed)
    yield from OmissionKind.UNFOLLOWED_WRITE.each(unfollowed)
    excused = {f"`{name}` in {case.steps[0].action}" for case, run in runs for name in run.excused}
    yield from OmissionKind.EXCUSED_WRITE.each(sorted(excused))
    yield from OmissionKind.UNSPLIT_CALL.each(sorted({x for _, run in runs for x in run.unsplit}))
    left_open = {case.steps[0].action for case, run in runs if run.leaves_open}
    yield from OmissionKind.OPEN_TRANSACTION.each(sorted(left_open))
    hit = {case.steps[0].action for case, _ in runs if case.fault == CRASH}
    own = (
        one.steps[0].action for one in cases if one.is_of_crashing_node and not one.is_of_restart
    )
    missed = (one for one in own if hit and one not in hit and one not in of_roles)
    yield from OmissionKind.UNSTRUCK_STEP.each(dict.fromkeys(missed))
    tried = dict.fromkeys(one.then[0].action for one in cases if one.fault == CRASH)
    yield from OmissionKind.UNPLACED_CRASH.each(one for one in tried if one not in _striking(runs))


def _striking(runs: Sequence[tuple[OverlapCase, _FaultRun]]) -> frozenset[str]:
    return frozenset(case.then[0].action for case, _ in runs if case.fault == CRASH)
