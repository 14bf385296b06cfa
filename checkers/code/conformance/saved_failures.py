"""Runs the failures that earlier campaigns have saved, before any other work."""

from __future__ import annotations

from dataclasses import replace

from quorate.harness.adapter import concurrency
from quorate.language.instance import Instance
from quorate.support.limits import NO_DEADLINE, Cause, Reason
from quorate.support.processes import CannotFork
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome, Trace, stored

from ..stages import CampaignStage
from .campaign_work import CampaignWork, Finding
from .larger.driving import CodeUnderTest
from .result import DivergenceGroup, campaign_trace
from .runner.cases import LabelFollower, OverlapCase

_UNDECIDED = Outcome.INCONCLUSIVE, Outcome.ADAPTER_ERROR


def first_failure(work: CampaignWork) -> Finding | None:
    """The first saved failure that happens again, among those that this campaign could find."""
    small = [stored(start.instance.parameters) for start in work.small]
    for instance, trace in work.options.saved:
        is_small = stored(instance.parameters) in small
        stage = CampaignStage.TRANSITIONS if is_small else CampaignStage.LARGER
        if (overlap := trace.meta.overlap) is not None:
            stage = CampaignStage.CRASHES if overlap.fault else CampaignStage.OVERLAPS
        needed = {stage} if is_small else {stage, CampaignStage.LARGER}
        if not (needed.issubset(work.options.stages) and _is_of_spec(instance, trace)):
            continue
        if trace.meta.forbidden or (overlap and not _is_sure(work, instance, trace)):
            continue
        if not is_small and {"--set", "--instance"} & {*trace.meta.command.split()}:
            continue  # The user chose those parameters, and no stage would.
        try:
            group = _repeated(work, instance, trace)
        except CannotFork as refusal:
            work.reasons.append(Reason(f"stage {stage.value}: {refusal}", Cause.UNSUPPORTED))
            continue
        work.repeated += 1
        if group is None or group.first.outcome in _UNDECIDED:
            continue
        # In a larger instance, the stage may excuse another failure, such as a refusal when full.
        if is_small or group.first.reason == trace.meta.note:
            return Finding(stage, work.nearest(instance), instance, group)
    return None


def _is_sure(work: CampaignWork, instance: Instance, trace: Trace) -> bool:
    """True if a saved case can run, and needs nothing of which the adapter does not speak."""
    case = replace(OverlapCase.of(trace), roles=instance.roles)
    is_assumed = trace.meta.overlap is not None and trace.meta.overlap.threaded
    is_tentative = case.is_within_a_node and not concurrency(work.adapter)
    return work.plan.is_scheduled and not (is_assumed or is_tentative)


def _is_of_spec(instance: Instance, trace: Trace) -> bool:
    paths = LabelFollower(instance)
    steps = zip(trace.states, trace.labels, trace.states[1:], strict=False)
    return all(paths.named(after) in paths.ends(state, [label]) for state, label, after in steps)


def _repeated(work: CampaignWork, instance: Instance, trace: Trace) -> DivergenceGroup | None:
    meta = trace.meta
    options = work.options
    code = CodeUnderTest(work.adapter, options.flaws, options.step_limit, NO_DEADLINE)
    if meta.overlap is not None:
        from .saved_cases import repeated_case  # The scheduled loop takes long to import.

        return repeated_case(instance, work.adapter, options.flaws, trace)[1]
    if meta.keys is not None:
        from .larger.keys.search import KeyTester

        keyed = KeyTester(instance, code).repeated(trace.states[0], meta.keys).failure
        return keyed and DivergenceGroup(keyed.divergence, 1, trace)
    run = SpecRun(trace.states, trace.labels)
    if (failure := code.failure(instance, meta.parameters, [run])) is None:
        return None
    first = failure.divergence
    return DivergenceGroup(first, 1, campaign_trace(instance, failure.run, first.reason))
