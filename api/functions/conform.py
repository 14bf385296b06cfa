"""The function behind `quorate conform`."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING, TypedDict, Unpack, overload

from quorate.harness.replay import PARTED
from quorate.reports.json_objects import Json, nodes_json
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.traces.display.statements import statement_lines
from quorate.traces.formatting import step_text

from .. import arguments
from ..accepted_doubts import Acceptances
from ..apart.calls import apart_if, is_name
from ..arguments import AdapterLike, Parameters, PathLike, SpecLike
from ..calls import api_function
from ..figures import Figure, node_figures, trace_figure
from ..folders import require_trace_dir
from ..observer import current_observer
from ..progress import ProgressCallback
from ..results import Counterexample, Result, failures_of
from ..running.campaign_verdict import conformance_document, conformance_result, decisive
from ..running.conform import ConformanceReport, ConformRequest, resolved, run
from ..running.instances import free_nodes, implementation
from ..running.saving import say_unsaved

if TYPE_CHECKING:
    from quorate.harness.nodes import FreeNode
    from quorate.harness.programs import Program

    from ..running.nodes.verdict import NodeReport


class ConformedCode(Result[ConformanceReport]):
    """The result of `conform`."""

    def _document(self) -> Json:
        return conformance_document(self.evidence)

    def _counterexamples(self) -> Iterator[Counterexample]:
        report = self.evidence
        for group, path in zip(report.result.groups, report.saved, strict=True):
            yield Counterexample(group.trace, path, report.model, report.instance)

    def _figures(self) -> Iterator[Figure]:
        from quorate.reports.counterexample import ReplayLane

        report = self.evidence
        for group in report.result.groups:
            first = group.first
            last = len(group.trace.labels)
            has_parted = first.outcome in PARTED and not first.beyond
            reason = first.reason
            if first.beyond and first.label:
                reason = f"{step_text(first.label)} after the last step: {reason}"
            timeline = () if group.race is None else group.race.timeline(said=reason)
            lane = ReplayLane(
                title="code",
                outcome=first.outcome,
                agreed=last if first.beyond else last - 1,
                parts=last if has_parted else None,
                reason=reason,
                differences=first.differences,
                notes=tuple(timeline),
                statements=tuple(statement_lines(report.statements(group), said=reason)),
            )
            cause = report.cause(group)
            yield trace_figure(group.trace, report.model, report.instance, lane, cause)


class JudgedNodes(Result["NodeReport"]):
    """The result of `conform` on free nodes."""

    def _document(self) -> Json:
        return nodes_json(self.evidence.summary)

    def _counterexamples(self) -> Iterator[Counterexample]:
        return failures_of(self.evidence)

    def _figures(self) -> Iterator[Figure]:
        report = self.evidence
        return node_figures(report.summary, report.model, report.instance)


class ConformKeywords(TypedDict, total=False):
    """The keywords of `conform` on which the type of its result does not depend."""

    instance: str | None
    flaws: Iterable[str] | None
    cover: str | None
    beyond: bool
    schedules: int | None
    runs: int | None
    stages: Iterable[str] | None
    seed: int | None
    workers: int | None
    max_states: int | None
    time_limit: float | None
    fail_fast: bool
    quick: bool
    soak: bool
    trace_dir: PathLike | None
    cfg: PathLike | None
    progress: ProgressCallback | None


@overload
def conform(  # type: ignore[overload-overlap]
    spec: SpecLike,
    parameters: Parameters | None = None,
    *,
    against: type[FreeNode],
    **options: Unpack[ConformKeywords],
) -> Result[NodeReport]: ...
@overload
def conform(  # type: ignore[overload-overlap]
    spec: SpecLike,
    parameters: Parameters | None = None,
    *,
    against: Program,
    **options: Unpack[ConformKeywords],
) -> Result[NodeReport | ConformanceReport]: ...
@overload
def conform(
    spec: SpecLike,
    parameters: Parameters | None = None,
    *,
    against: AdapterLike | None = None,
    **options: Unpack[ConformKeywords],
) -> Result[ConformanceReport]: ...
@api_function
@apart_if(lambda given: given["against"] is None or is_name(given["against"]))
def conform(
    spec: SpecLike,
    parameters: Parameters | None = None,
    *,
    against: AdapterLike | None = None,
    instance: str | None = None,
    flaws: Iterable[str] | None = None,
    cover: str | None = None,
    beyond: bool = False,
    schedules: int | None = None,
    runs: int | None = None,
    stages: Iterable[str] | None = None,
    seed: int | None = None,
    workers: int | None = None,
    max_states: int | None = None,
    time_limit: float | None = None,
    fail_fast: bool = False,
    quick: bool = False,
    soak: bool = False,
    trace_dir: PathLike | None = None,
    cfg: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[ConformanceReport | NodeReport]:
    """Test an implementation against a spec, as `quorate conform` does.

    A campaign that chooses its own instances has a limit on states, and the project's
    `code_time`, if that sets one. `time_limit=math.inf` lifts both.
    For free nodes, also if they are given by name, the evidence is a `NodeReport`.
    """
    is_unlimited = time_limit == math.inf
    if is_unlimited:
        time_limit = None
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_whole(0, arguments.LARGEST_SEED, seed=seed)
    arguments.require_whole(schedules=schedules, runs=runs, max_states=max_states)
    arguments.require_seconds(time_limit=time_limit)
    clock = Deadline(spent=current_observer().seconds_before_call())
    code = None if against is None else arguments.code_name(against)
    named = arguments.model_of(spec, cfg)
    assignments = arguments.assignments_of(parameters)
    asked = ConformRequest(
        against=code or named.only_implementation(),
        cover=cover,
        beyond=beyond,
        workers=workers,
        max_states=max_states,
        time_limit=time_limit,
        by_itself=not (instance or assignments or is_unlimited),
        schedules=schedules,
        seed=seed or 0,
        runs=runs,
        stages=arguments.stages_of(stages),
        fail_fast=fail_fast,
        quick=quick,
        soak=soak,
        clock=clock,
    )
    flaws = arguments.names_of("flaws", flaws)
    folder = arguments.optional_path("trace_dir", trace_dir)
    require_trace_dir(folder)
    system = free_nodes(named, asked.against)
    is_sized = bool(instance or assignments or max_states) if system is None else bool(runs)
    if not (is_unlimited or is_sized):
        asked = asked.in_project(named)
    if system is not None:
        from ..running.nodes import campaign, clusters

        campaign.require_options(asked)
        plan = clusters.planned(
            named, asked.against, system, instance=instance, set_=assignments, flaws=flaws
        )
        tested = campaign.run(plan, replace(asked, by_itself=not is_unlimited), folder, quiet=False)
        say_unsaved(tested.unsaved, folder, "traces")
        return JudgedNodes.of(tested.verdict(), Acceptances(tested.model, asked.name))
    model, settings, asked = resolved(named, asked, instance, assignments, flaws)
    if runs is not None:
        implementation(model, asked.against, flaws)  # A name that is wrong has a better message.
        raise UsageError(f"--runs is for free nodes, and {asked.against} is an adapter")
    report, unsaved = run(model, settings, asked, folder, quiet=False)
    say_unsaved(unsaved, folder, "traces")
    if (group := decisive(report.result)) is not None:
        # Both run the code again, which reading a result must not do.
        report.cause(group)
        report.printed(group)
    return ConformedCode.of(conformance_result(report), Acceptances(model, asked.name))
