"""Turns the wrong results that a campaign has recorded into divergences."""

from __future__ import annotations

from dataclasses import replace

from quorate.harness.lockstep.result_record import WrongResult
from quorate.harness.lockstep.session_run import ReasonParts
from quorate.language.instance import Instance
from quorate.traces.trace import Outcome, Trace

from .result import Divergence, DivergenceGroup, campaign_meta


def result_group(wrong: WrongResult, instance: Instance) -> DivergenceGroup:
    """The divergence of a wrong result. `instance` is the spec in any size."""
    run = wrong.run
    meta = replace(
        campaign_meta(instance, wrong.reason),
        parameters=run.parameters,
        keys=run.keys,
        needs_result=True,
    )
    first = Divergence(
        state=run.states[-2],
        label=wrong.label,
        outcome=Outcome.STATE_MISMATCH,
        reason=wrong.reason,
        differences=wrong.differences,
        reason_parts=ReasonParts(wrong.reason, only_states=True),
    )
    names = tuple(variable.name for variable in instance.ir.variables)
    return DivergenceGroup(first, 1, Trace(names, run.states, run.labels, meta))
