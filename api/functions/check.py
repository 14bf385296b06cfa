"""The function behind `quorate check`."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial
from typing import Literal

from quorate.checkers.specs.second_opinion.budgets import confirm_seconds
from quorate.reports.json_objects import Json
from quorate.support.limits import Deadline, limited_overall
from quorate.support.system import require_unix

from .. import arguments
from ..accepted_doubts import Acceptances
from ..apart.calls import apart_if, is_name
from ..arguments import AdapterLike, Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.layers import layer_implementation, select_layer
from ..catalog.settings import with_inductive
from ..folders import require_trace_dir
from ..observer import current_observer
from ..progress import ProgressCallback
from ..results import Counterexample, Result
from ..running.check import run
from ..running.check_verdict import check_result
from ..running.engines import EXPLORE, INDUCTION, CheckLimits, require_options
from ..running.instances import CORRECT
from ..running.results import CheckReport, instance_of
from ..running.saving import say_unsaved
from ..spec_errors import SpecErrorEntry, failures_of

MOST_ACTORS = 1024
LARGEST_K = 100


class CheckedSpec(Result[CheckReport]):
    """The result of `check`."""

    def _document(self) -> Json:
        return self.evidence.document()

    def _spec_errors(self) -> Iterable[SpecErrorEntry]:
        return failures_of(self.evidence.result)

    def _counterexamples(self) -> Iterator[Counterexample]:
        report = self.evidence
        for violation in (*report.result.violations, *report.result.proof.counterexamples):
            if violation.trace is not None:
                path = report.saved.get(violation.property)
                instance = instance_of(report.model, report.instance, violation.trace)
                yield Counterexample(violation.trace, path, report.model, instance)


@api_function
@apart_if(lambda given: is_name(given["against"]))
def check(
    spec: SpecLike,
    parameters: Parameters | None = None,
    *,
    instance: str | None = None,
    flaws: Iterable[str] | None = None,
    properties: Iterable[str] | None = None,
    engine: str = EXPLORE,
    workers: int | None = None,
    cluster: str | None = None,
    actors: int | None = None,
    max_memory: int | None = None,
    checkpoint: PathLike | None = None,
    checkpoint_every: float | None = None,
    resume: PathLike | None = None,
    symmetry: bool | None = None,
    partial_order: bool | None = None,
    max_states: int | None = None,
    max_depth: int | None = None,
    time_limit: float | None = None,
    k: int | None = None,
    runs: int | None = None,
    seed: int | None = None,
    seeds: int | None = None,
    against: AdapterLike | None = None,
    operator: bool = False,
    confirm: float | Literal["all", "none"] | None = None,
    trace_dir: PathLike | None = None,
    flaw_bounds: bool = True,
    propose_bounds: bool = True,
    cfg: PathLike | None = None,
    view: bool = True,
    deadlock: bool | None = None,
    reduce: bool | None = None,
    progress: ProgressCallback | None = None,
) -> Result[CheckReport]:
    """Check the claims of a spec on a bounded instance, as `quorate check` does.

    `max_memory` is in bytes. With `flaw_bounds`, flaws without an `instance` get the parameters
    and claims of the manifest's instance that shows them. Without `propose_bounds`, a complete
    search saves the pass over its states that finds the bounds of plain variables. `cfg` is the
    configuration of a TLA+ module, whose `VIEW` counts only with `view`. `deadlock` turns the check
    for deadlock on or off, whatever the configuration and the manifest say. `reduce` applies every
    reduction that is sound for the claims.

    `time_limit` counts from the start of the call, and takes effect within two seconds. There are
    three exceptions. Random runs get the whole limit once they have started, and each seed gets it
    anew. A checkpoint is saved first, however long that takes. With a solver, on a cluster, or
    outside the main thread, only the searches see the limit, so the call can take longer.

    Without limits, `swarm` takes runs of up to 10,000 steps for ten seconds, and `simulate` on a
    spec alone runs of 1,000 steps for as long. `stateful` takes 10,000 runs of 50 states, or 500
    runs with `against`. Random runs pass only if you check nothing but witnesses, and they reach
    them all. `bmc` stops after a minute, and `induction` after 300 seconds.
    """
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_whole(1, MOST_ACTORS, actors=actors)
    arguments.require_whole(1, LARGEST_K, k=k)
    arguments.require_whole(0, seed=seed)
    arguments.require_whole(max_states=max_states, max_depth=max_depth, max_memory=max_memory)
    arguments.require_whole(runs=runs, seeds=seeds)
    arguments.require_seconds(time_limit=time_limit, checkpoint_every=checkpoint_every)
    clock = Deadline(spent=current_observer().seconds_before_call())
    with limited_overall(time_limit, clock.elapsed):
        named = arguments.model_of(spec, cfg)
    assignments = arguments.assignments_of(parameters)
    selected = partial(
        select_layer,
        named,
        instance,
        flaws=arguments.names_of("flaws", flaws),
        properties=arguments.names_of("properties", properties),
        symmetry=symmetry,
        shown=flaw_bounds,
    )
    with limited_overall(time_limit, clock.elapsed):  # Reading a module evaluates its assumptions.
        model, settings = selected(assignments)
        if seed is not None and model.seed_parameter:
            model, settings = selected([*assignments, f"{model.seed_parameter}={seed}"])
    if engine == INDUCTION and not settings.given.properties:
        model, settings = with_inductive(model, settings)
    if not view:
        model = model.without_view()
    given = replace(settings.given, partial_order=partial_order, reduce=reduce)
    settings = replace(settings, given=given).with_deadlock(deadlock)
    if against is not None:
        require_unix("--against")
        against = layer_implementation(arguments.code_name(against), named, model)
    limits = CheckLimits(
        workers=workers or 1,
        all_cores=workers is None,
        cluster=cluster,
        actors=actors,
        memory_bytes=max_memory,
        checkpoint=arguments.optional_path("checkpoint", checkpoint),
        checkpoint_every=checkpoint_every,
        resume=arguments.optional_path("resume", resume),
        max_states=max_states,
        max_depth=max_depth,
        time_limit=time_limit,
        k=k,
        runs=runs,
        seed=seed,
        seeds=seeds,
        against=against,
        operator=operator,
        confirm=None if confirm is None else confirm_seconds(confirm),
        proposals_up_to=math.inf if propose_bounds else 0,
    )
    require_options(engine, settings, limits, model)
    folder = arguments.optional_path("trace_dir", trace_dir)
    require_trace_dir(folder)
    with limited_overall(time_limit, clock.elapsed):
        report = run(
            model,
            settings,
            engine=engine,
            limits=limits,
            trace_dir=folder,
            quiet=False,
            explains=True,
        )
    report = replace(report, result=replace(report.result, total_seconds=clock.elapsed))
    say_unsaved(report.unsaved, folder)
    code = (against or "").removesuffix(CORRECT)
    return CheckedSpec.of(check_result(report), Acceptances.of_check(model, settings, code))
