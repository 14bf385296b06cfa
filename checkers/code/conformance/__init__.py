"""Conformance: an implementation compared with a spec, step by step.

`campaign.py` runs five stages: `transitions/`, `crashes/`, `overlaps/`, `larger/` and `guards/`.
None imports another. The `stage.py` of each has a `Search` of `campaign_work.py`, and `tasks.py`
takes those in order. `campaign_plan.py` sets their amounts of work, by the cost of a step and the
kinds of point that the code's resources have.

A stage proposes runs, and `runner/` takes them. The transitions note the code's paths in
`sightings.py`, from which `plan/` lists the crashes and the overlaps. `probes/` finds their gaps.
`../roles/` tells the network and the downtime of a spec from its behaviour.

`conform`, `ci`, `report` and `check_code` all enter through `api/running/conform.py`.

If a planned run fails, `runner/following.py` takes it again, to see whether the code has only
chosen another outcome that the spec allows. From then on the code is followed:
`transitions/exploring.py` finds the states that it reaches, and the later stages begin in those
(`reach.py`). Code with background work is followed from the start.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from quorate.harness.adapter import Adapter
from quorate.language.instance import Instance
from quorate.support.errors import UsageError

from ..result_parts import (
    CoverageGoal,
    FaultCoverage,
    ForbiddenSteps,
    StateComparison,
    TransitionCoverage,
)
from ..stages import CampaignStage, stages_named
from .inputs import ConformanceOptions
from .one_instance import run_from
from .result import Conformance, ConformanceVerdict, Divergence, DivergenceGroup

__all__ = [
    "ConformanceVerdict",
    "Conformance",
    "CoverageGoal",
    "Divergence",
    "DivergenceGroup",
    "FaultCoverage",
    "ForbiddenSteps",
    "StateComparison",
    "TransitionCoverage",
    "conform",
]


def conform(
    instance: Instance,
    adapter: Adapter,
    *,
    cover: CoverageGoal = CoverageGoal.EDGES,
    flaws: tuple[str, ...] | None = None,
    beyond: bool = False,
    roomy: Instance | None = None,
    workers: int = 1,
    max_states: int | None = None,
    time_limit: float | None = None,
    step_limit: float = 10.0,
    progress: Callable[[str], None] = lambda _: None,
    schedules: int | None = None,
    seed: int = 0,
    stages: Iterable[str] | None = None,
) -> Conformance:
    """Drive an implementation along few runs of the spec that together cover its state graph.

    States are compared after each step. Each run is one session. If a step fails, the rest of its
    run is covered by other routes where possible. If all agree and the adapter is `SCHEDULED`,
    nodes then crash inside steps, and steps overlap in that many `schedules`; `seed` decides where.
    Then come random runs in larger instances of the spec, and last the steps that it forbids. The
    trace of a divergence has the sizes in `meta.parameters`. `stages` selects among `transitions`,
    `larger`, `crashes`, `overlaps` and `guards`.

    `flaws` are enabled in the implementation (None: those of the instance). With `beyond`, each
    step that the spec forbids in a state, except the environment's, is tried on a copy of the
    session (`fork`), or on a new session that is driven to that state. It must refuse the step, do
    nothing, or take another step of the spec. If `roomy` is the same instance with larger bounds,
    steps forbidden only by bounds are counted separately. `workers` is the number of processes.

    `max_states` limits the graph, `time_limit` the whole check and `step_limit` each adapter call,
    both in seconds. `progress` is called up to a few times a second.

    Raises UsageError, SpecErrors, and SpecProblem if a step of the spec traps.
    """
    if not 1 <= workers <= 64:
        raise UsageError(f"workers is {workers}; allowed: 1 to 64")
    for name, limit in (("max_states", max_states), ("time_limit", time_limit)):
        if limit is not None and limit <= 0:
            raise UsageError(f"{name} is {limit}; it has to be above 0")
    if flaws is None:
        flaws = instance.flaws
    options = ConformanceOptions(
        cover=cover,
        flaws=flaws,
        beyond=beyond,
        larger=roomy,
        workers=workers,
        max_states=max_states,
        time_limit=time_limit,
        step_limit=step_limit,
        progress=progress,
        schedules=schedules,
        seed=seed,
        stages=tuple(CampaignStage) if stages is None else stages_named(stages),
        are_stages_named=stages is not None,
    )
    return run_from(instance, adapter, options)
