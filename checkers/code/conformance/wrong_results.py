"""Turns the wrong results that a campaign has recorded into divergences."""

from __future__ import annotations

from quorate.harness.lockstep.result_record import WrongResult
from quorate.harness.lockstep.stops import ReasonParts, ReplayStopped
from quorate.language.instance import Instance
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from .result import DivergenceGroup, campaign_trace, divergence_of


def result_group(wrong: WrongResult, instance: Instance) -> DivergenceGroup:
    """The divergence of a wrong result. `instance` is the spec in any size."""
    run = wrong.run
    own = SpecRun(run.states, run.labels)
    trace = campaign_trace(
        instance, own, wrong.reason, parameters=run.parameters, keys=run.keys, needs_result=True
    )
    parts = ReasonParts(wrong.reason, only_states=True)
    stopped = ReplayStopped(Outcome.STATE_MISMATCH, parts, wrong.differences)
    return DivergenceGroup(divergence_of(stopped, run.states[-2], wrong.label), 1, trace)
