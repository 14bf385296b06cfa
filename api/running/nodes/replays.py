"""Steers free nodes along a trace, or repeats a saved failure, and says what that has shown.

A spec's trace has the status 0 if it is reproduced, which means that its claim breaks in the code's
own state. With `--fixed`, and always for a saved failure, any failure has the status 1 instead.

Code that does not fail is cleared only if it was led to the step at which the mistake would show
(`deciding_step`). Otherwise the trace is "not judged", with the doubt `uncleared_trace`. Even "not
reproduced" does not show that the code lacks the mistake, since another run may lead to it. A saved
failure that passes is inconclusive if the code has its own randomness, or if its claim is no longer
judged.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NamedTuple

from quorate.checkers.code.nodes.campaign import NodeTester, repeat_schedule, replay_trace
from quorate.checkers.code.nodes.deciding_step import deciding_step
from quorate.checkers.code.nodes.results import NodeResult
from quorate.harness.judgement import CodeGrade, ReplayVerdict
from quorate.harness.nodes.events import NodeSystem
from quorate.harness.repairs import shows_mistake
from quorate.harness.replay import IMPLEMENTATION
from quorate.harness.simulation.session import LINEARIZABLE
from quorate.language.retries import with_capacity
from quorate.reports.summaries import NodeVerdict, ReplaySummary
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind, Variant, as_limits
from quorate.support.plurals import counted
from quorate.support.results import Status
from quorate.traces.itf.document import ItfDocument
from quorate.traces.itf.keeping import SUFFIX
from quorate.traces.trace import Outcome, Trace, TraceError

from ...catalog.model import Model
from ...catalog.settings import assignments
from ...observer import running_user_code
from ..instances import CORRECT
from ..replay import LoadedTrace, correct_design, load
from ..replay_verdict import ReplayedFile
from .clusters import ClusterPlan, planned
from .files import decode_failure
from .verdict import NodeReport, reported

_STAYING_DOUBTS = OmissionKind.OWN_RANDOMNESS, Variant.CUT_SHORT, OmissionKind.OTHER_MODULE
"""The doubts of a campaign that can also turn the outcome of one trace."""
_LEAD_FURTHER = "give the trace's instance the cluster's size, and the spec the code's steps"


@dataclass(frozen=True)
class NodeReplay:
    """A finished replay on free nodes, in which the code has followed `led` steps."""

    document: ItfDocument
    report: NodeReport
    outcome: Outcome
    reading: ReplayVerdict
    led: int
    own_doubts: tuple[Omission, ...] = ()

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The omissions. Those about other claims than the trace's are no doubts here."""
        general = self.report.summary.omissions
        staying = [omission for omission in general if omission.variant in _STAYING_DOUBTS]
        others = as_limits(omission for omission in general if omission not in staying)
        return *self.own_doubts, *staying, *others

    def _status(self, *, fixed: bool) -> Status:
        """A spec's trace must be reproduced, unless the code should be `fixed`."""
        if fixed or self.document.is_of_nodes:
            return self.reading.mark.status
        if self.outcome is Outcome.INCONCLUSIVE:
            return Status.INCONCLUSIVE
        return Status.HOLDS if self.outcome is Outcome.REPRODUCED else Status.VIOLATED

    def judged(self, *, fixed: bool) -> ReplayedFile:
        """The outcome, as the result of `replay` keeps it."""
        return ReplayedFile(
            path=Path(self.document.path),
            status=self._status(fixed=fixed),
            reason=self.reading.detail,
            word=self.reading.headline,
            summary=self._summary(),
            reading=self.reading,
            nodes=replace(self.report.summary, omissions=self.omissions),
            must_pass=self.document.is_of_nodes,
        )

    def _summary(self) -> ReplaySummary:
        meta = self.document.required_header()
        expected = Outcome.NOT_REPRODUCED if self.document.is_of_nodes else Outcome.REPRODUCED
        return ReplaySummary(
            trace=self.document.path,
            model=meta.model,
            parameters=meta.parameters,
            flaws=meta.flaws,
            property=meta.property,
            length=len(self.document.states),
            loop=self.document.loop,
            against=self.report.summary.against,
            outcome=self.outcome,
            expected=expected,
            as_expected=self._status(fixed=False) is Status.HOLDS,
            on=IMPLEMENTATION,
            step=self.led,
            label=None,
            reason=self.reading.detail,
            steps=self.led,
            diff=(),
            why_not=(),
            control=None,
            notes=(),
            lifted=None,
            omissions=self.omissions,
        )


def replayed(
    document: ItfDocument,
    model: Model,
    against: str,
    system: NodeSystem,
    *,
    seconds: float | None = None,
    folder: Path | None = None,
) -> NodeReplay:
    """Replay either kind of file. The failures along a spec's trace are saved in `folder`.

    Raises UsageError, SpecErrors, KeyboardInterrupt.
    """
    header = document.required_header()
    flaws = () if against.endswith(CORRECT) else header.flaws
    with running_user_code():
        if document.is_of_nodes:
            try:
                plan = planned(model, against, system, set_=assignments(header.parameters))
            except UsageError as error:
                raise TraceError(f"{document.path}: {error}") from None
            return _repeated(document, replace(plan, flaws=flaws))
        loaded = load(document, model, compiles=False)
        trace = loaded.trace
        if against.endswith(CORRECT) and model.failing_instance(loaded.instance, header.property):
            model = model.unpinned()  # The code must not get the constants of the mistake.
        plan = planned(model, against, system)
        plan = plan.resized(plan.sizes_for(trace))
        name = Path(document.path).name.removesuffix(SUFFIX)
        runs = _steered(name, trace, replace(plan, flaws=flaws), seconds)
        if flaws and runs.result.failures:
            correct = _steered(name, trace, plan, seconds)
            if correct.result.failures:  # Most code has no switches for flaws.
                runs = correct
        sizes = plan.exact_sizes_for(trace)
        if sizes and not flaws and _missed_step(loaded, against, runs):
            # The code may wait for nodes that the trace lacks, and need not work without them.
            with suppress(UsageError):
                smaller = _steered(name, trace, plan.resized(sizes), seconds)
                if smaller.result.steered[0].is_reproduced or not smaller.result.failures:
                    runs = smaller
        report = reported(runs.plan, runs.tester, runs.result, folder=folder, replayed=name)
    replay = _outcome(document, report, has_all_nodes=plan.has_room_for(trace))
    if runs.plan.flaws and runs.result.failures and replay.outcome is Outcome.REPRODUCED:
        detail = "the code has the flaw switched on"
        reading = ReplayVerdict(CodeGrade.GOOD, "reproduced, as it should be", detail)
        return replace(replay, reading=reading)
    is_clearing = replay.reading.mark is CodeGrade.GOOD and replay.outcome is not Outcome.REPRODUCED
    if is_clearing and (step := _missed_step(loaded, against, runs)):
        return _uncleared(replay, step)
    return replay


def _missed_step(loaded: LoadedTrace, against: str, runs: _SteeredRuns) -> int | None:
    """The step at which the mistake would show, if runs without a failure have not reached it."""
    if runs.result.failures or not shows_mistake(loaded.trace.meta):
        return None
    tester = runs.tester
    shown = frozenset(tester.monitor.cluster.ever_reported)
    with running_user_code():
        correct = correct_design(loaded, against) or loaded.design(frozenset())
        step = with_capacity(
            correct, lambda: deciding_step(loaded.trace, correct.evaluator(), tester.layout, shown)
        )
    return None if step.is_reached(runs.result.steered[0]) else step.number


def _uncleared(replay: NodeReplay, step: int) -> NodeReplay:
    """The replay of code that has not come to the step at which the mistake would show."""
    lack = f"the code was not led to step {step}, where the mistake would show"
    reading = ReplayVerdict(CodeGrade.OPEN, "not judged", f"{lack}: {replay.reading.detail}")
    claim = replay.document.required_header().property
    doubt = replace(OmissionKind.UNCLEARED_TRACE.of(claim, lack), own_remedy=_LEAD_FURTHER)
    return replace(replay, reading=reading, own_doubts=replay.own_doubts or (doubt,))


class _SteeredRuns(NamedTuple):
    plan: ClusterPlan
    tester: NodeTester
    result: NodeResult


def _steered(name: str, trace: Trace, plan: ClusterPlan, seconds: float | None) -> _SteeredRuns:
    with plan.testing() as tester:
        result = _finished(replay_trace(tester, name, trace, deadline=Deadline(seconds)))
    return _SteeredRuns(plan, tester, result)


def _outcome(document: ItfDocument, report: NodeReport, *, has_all_nodes: bool) -> NodeReplay:
    result = report.result
    best = result.steered[0]
    if result.failures:
        return _failed(document, report, best.claim, best.led)
    led = f"led {best.led:,} of {counted(best.steps, 'step')}"
    if best.passed_over:
        led += f", passing over {len(best.passed_over):,}"
    if best.is_reproduced or (not best.claim and best.led == best.steps):
        detail = f"the code has reached {best.claim}" if best.claim else led
        reading = ReplayVerdict(CodeGrade.GOOD, "reproduced", detail)
        return NodeReplay(document, report, Outcome.REPRODUCED, reading, best.led)
    if report.summary.verdict is NodeVerdict.INCONCLUSIVE:
        return _undecided(document, report, f"{report.summary.reason}; {led}", best.led)
    doubts = tuple(_unjudged(best.claim, result))
    if not has_all_nodes:
        doubts += (OmissionKind.UNTRIED_TRACE.of(f"{best.name} (needs more nodes)"),)
    detail = f"{led}; {best.obstacle or 'nothing has failed'}"
    reading = ReplayVerdict(CodeGrade.GOOD, "not judged" if doubts else "not reproduced", detail)
    outcome = Outcome.INCONCLUSIVE if doubts else Outcome.NOT_REPRODUCED
    return NodeReplay(document, report, outcome, reading, best.led, doubts)


def _repeated(document: ItfDocument, plan: ClusterPlan) -> NodeReplay:
    saved = decode_failure(document)
    steps = saved.schedule.steps
    if plan.options.power_loss is None:
        plan = replace(plan, options=replace(plan.options, power_loss=saved.power_loss))
    with plan.tester() as tester:
        for step in steps:
            if step.node not in tester.layout.hosts:
                raise TraceError(f"{document.path}: the cluster has no node {step.node!r}")
        result = _finished(repeat_schedule(tester, saved.schedule, saved.name))
        report = reported(plan, tester, result)
    led = len(steps) - result.skipped_steps
    if result.failures:
        return _failed(document, report, saved.name, led)
    if claim := document.required_header().property:
        is_judged = claim in (*result.coverage.judged, *result.coverage.judged_in_part)
    elif saved.schedule.settles:
        is_judged = result.coverage.is_progress_judged and result.settled > 0
    else:
        is_judged = saved.name != LINEARIZABLE or tester.options.judges_answers
    if not is_judged:
        return _undecided(document, report, f"{saved.name} could not be judged this time", led)
    if not (result.is_deterministic and saved.repeats):
        reason = "nothing has failed this time, but the code has its own randomness"
        return _undecided(document, report, reason, led)
    detail = "the saved run was repeated, and nothing has failed"
    doubts = tuple(_unjudged(claim, result)) if claim in result.coverage.judged_in_part else ()
    if result.skipped_steps:
        detail = "nothing has failed, but only a part of the saved run could be repeated"
        lost = counted(result.skipped_steps, "step")
        stale = f"{Path(document.path).name} no longer fits the code, which cannot take {lost}"
        doubts += (OmissionKind.STALE_SCHEDULE.of(stale),)
    reading = ReplayVerdict(CodeGrade.GOOD, "not reproduced", detail)
    summary = replace(report.summary, verdict=NodeVerdict.PASSED, reason=detail)
    report = replace(report, summary=summary)
    return NodeReplay(document, report, Outcome.NOT_REPRODUCED, reading, led, doubts)


def _finished(result: NodeResult) -> NodeResult:
    if result.was_interrupted:
        raise KeyboardInterrupt
    return result


def _failed(document: ItfDocument, report: NodeReport, wanted: str, led: int) -> NodeReplay:
    first = report.summary.failures[0]
    if first.name == wanted:
        reading = ReplayVerdict(CodeGrade.BAD, "reproduced", first.headline)
        return NodeReplay(document, report, Outcome.REPRODUCED, reading, led)
    reading = ReplayVerdict(CodeGrade.BAD, "the code fails in another way", first.headline)
    return NodeReplay(document, report, Outcome.NOT_REPRODUCED, reading, led)


def _undecided(document: ItfDocument, report: NodeReport, reason: str, led: int) -> NodeReplay:
    reading = ReplayVerdict(CodeGrade.OPEN, "inconclusive", reason)
    summary = replace(report.summary, verdict=NodeVerdict.INCONCLUSIVE, reason=reason)
    report = replace(report, summary=summary)
    return NodeReplay(document, report, Outcome.INCONCLUSIVE, reading, led)


def _unjudged(claim: str, result: NodeResult) -> Iterator[Omission]:
    """The doubt about a trace whose own claim could not have failed."""
    coverage = result.coverage
    if claim in coverage.lacking:
        needed = ", ".join(coverage.lacking[claim])
        yield OmissionKind.UNREPORTED_VARIABLE.of(f"{claim} (needs {needed})")
    elif claim in coverage.undefined:
        yield OmissionKind.UNDEFINED_CLAIM.of(claim, coverage.undefined[claim])
    elif claim and claim not in (*coverage.judged, *coverage.reached, *coverage.unreached):
        name = result.steered[0].name
        yield OmissionKind.UNTRIED_TRACE.of(f"{name} ({claim} is not judged on nodes)")
