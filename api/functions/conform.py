"""The function behind `quorate conform`."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator

from ...harness.replay import PARTED
from ...reports.json_objects import Json
from ...traces.formatting import step_text
from .. import arguments
from ..arguments import AdapterLike, Parameters, PathLike, SpecLike
from ..calls import api_function
from ..figures import Figure, trace_figure
from ..folders import require_trace_dir
from ..progress import ProgressCallback
from ..results import Counterexample, Result
from ..running.campaign_verdict import conformance_document, conformance_result, decisive
from ..running.conform import ConformanceReport, ConformRequest, resolved, run
from ..running.saving import say_unsaved


class ConformedCode(Result[ConformanceReport]):
    """The result of `conform`."""

    def _document(self) -> Json:
        return conformance_document(self.evidence)

    def _counterexamples(self) -> Iterator[Counterexample]:
        report = self.evidence
        for group, path in zip(report.result.groups, report.saved, strict=True):
            yield Counterexample(group.trace, path, report.model, report.instance)

    def _figures(self) -> Iterator[Figure]:
        from ...reports.counterexample import ReplayLane

        report = self.evidence
        for group in report.result.groups:
            first = group.first
            last = len(group.trace.labels)
            has_parted = first.outcome in PARTED and not first.beyond
            reason = first.reason
            if first.beyond and first.label:
                reason = f"{step_text(first.label)} after the last step: {reason}"
            lane = ReplayLane(
                title="code",
                outcome=first.outcome,
                agreed=last if first.beyond else last - 1,
                parts=last if has_parted else None,
                reason=reason,
                differences=first.differences,
                notes=() if group.race is None else tuple(group.race.timeline(said=reason)),
            )
            cause = report.cause(group)
            yield trace_figure(group.trace, report.model, report.instance, lane, cause)


@api_function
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
    stages: Iterable[str] | None = None,
    seed: int | None = None,
    workers: int | None = None,
    max_states: int | None = None,
    time_limit: float | None = None,
    trace_dir: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[ConformanceReport]:
    """Test an implementation against a spec, as `quorate conform` does.

    A campaign that chooses its own instances has default limits. `time_limit=math.inf` lifts them.
    """
    is_unlimited = time_limit == math.inf
    if is_unlimited:
        time_limit = None
    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_whole(0, arguments.LARGEST_SEED, seed=seed)
    arguments.require_whole(schedules=schedules, max_states=max_states)
    arguments.require_seconds(time_limit=time_limit)
    code = None if against is None else arguments.code_name(against)
    named = arguments.model_of(spec)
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
        stages=arguments.stages_of(stages),
    )
    flaws = arguments.names_of("flaws", flaws)
    model, settings, asked = resolved(named, asked, instance, assignments, flaws)
    folder = arguments.optional_path("trace_dir", trace_dir)
    require_trace_dir(folder)
    report, unsaved = run(model, settings, asked, folder, quiet=False)
    say_unsaved(unsaved, folder, "traces")
    if (group := decisive(report.result)) is not None:
        report.cause(group)  # This runs the code again, which reading a result must not do.
    return ConformedCode.of(conformance_result(report))
