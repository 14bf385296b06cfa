"""Repeats a program's failure before it is blamed, since no scheduler controls its threads."""

from __future__ import annotations

from dataclasses import replace

from quorate.language.instance import Instance
from quorate.support.limits import NO_DEADLINE
from quorate.support.omissions import OmissionKind
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from ...stages import CampaignStage
from ..campaign_work import CampaignWork
from ..larger.driving import CodeUnderTest
from ..result import Conformance, DivergenceGroup

_REPEATS = 3
_OF_PLAIN_RUNS = CampaignStage.TRANSITIONS, CampaignStage.LARGER
_BY_CHANCE = Outcome.STATE_MISMATCH, Outcome.STEP_REFUSED, Outcome.UNEXPECTED_EFFECT
_REMEDY = (
    "if a timer or a thread of the program runs by itself, give it the glue's clock; otherwise"
    " look for a race, or for an order that varies"
)


def with_repeats(work: CampaignWork, instance: Instance, result: Conformance) -> Conformance:
    """Turn each divergence that does not come again in every run into a doubt."""
    if result.failed_stage not in _OF_PLAIN_RUNS:
        return result
    steady = []
    doubted = []
    for group in result.groups:
        if (times := _failures(work, instance, group)) == _REPEATS:
            steady.append(group)
        else:
            doubted.append(_with_doubt(group, times))
    if steady or not doubted:
        return replace(result, groups=tuple(steady))
    return replace(
        result,
        divergences=(),
        groups=(),
        failed_stage=None,
        doubted=(*result.doubted, doubted[0]),
        reasons=(*result.reasons, "a failure that does not repeat has ended the campaign"),
    )


def _failures(work: CampaignWork, instance: Instance, group: DivergenceGroup) -> int:
    """The repeats that fail. A death or a hang is no matter of timing, and counts for all."""
    first = group.first
    trace = group.trace
    if first.outcome not in _BY_CHANCE or first.beyond or trace.meta.time_passes:
        return _REPEATS
    code = CodeUnderTest(work.adapter, work.options.flaws, work.options.step_limit, NO_DEADLINE)
    runs = [SpecRun(trace.states, trace.labels)]
    failures = (code.failure(instance, trace.meta.parameters, runs) for _ in range(_REPEATS))
    return sum(failure is not None for failure in failures)


def _with_doubt(group: DivergenceGroup, times: int) -> DivergenceGroup:
    label = group.first.label
    subject = f"the code differs in {label.action if label else 'its start'} only now and then"
    detail = f"{group.first.reason}; it failed again in {times} of {_REPEATS} runs"
    doubt = OmissionKind.UNDECIDED_STEP.of(subject, detail)
    return replace(group, doubt=replace(doubt, own_remedy=_REMEDY))
