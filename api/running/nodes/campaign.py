"""Runs the campaign on free nodes: in their usual cluster, and in those that some traces need."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate.checkers.code.nodes.campaign import RUNS, NodeTester, run_campaign
from quorate.checkers.code.nodes.results import NodeResult
from quorate.checkers.code.stages import progress_line
from quorate.checkers.code.switches import node_switches
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.traces.trace import Trace

from ...folders import DEFAULT_TRACE_DIR
from ...observer import notify, progress_meter, running_user_code
from ..conform import SECONDS, ConformRequest
from .clusters import ClusterPlan
from .guides import GuideTraces, add_searched, stored_guides
from .lines import NodeLines
from .verdict import NodeReport, reported, unstarted

_SEARCH_SECONDS = 20
_GUIDE_SHARE = 1 / 3  # of the time
_OTHER_SIZES_SHARE = 0.2  # of the runs
_NAMED = 4  # unused guides


class _CampaignPart(NamedTuple):
    """The runs in one cluster, which differs from the usual one in `sizes`."""

    sizes: Mapping[str, int]
    guides: Mapping[str, Trace]
    runs: int


def require_options(asked: ConformRequest) -> None:
    """Raise UsageError for an option that only an adapter can follow."""
    given = {
        "--cover": asked.cover,
        "--beyond": asked.beyond,
        "--schedules": asked.schedules,
        "--stages": asked.stages,
        "--max-states": asked.max_states,
    }
    for option, value in given.items():
        if value:
            raise UsageError(
                f"{option} is for step-by-step adapters, and {asked.against} has free nodes: "
                "their campaign takes --runs, --seed, --time-limit and --fail-fast"
            )
    if asked.workers not in (None, 1):
        notify("note: --workers is not used, since the runs of free nodes build on each other")


def run(
    plan: ClusterPlan, asked: ConformRequest, trace_dir: Path | None, *, quiet: bool
) -> NodeReport:
    """Run a campaign, and save its failures. Raises UsageError, SpecErrors."""
    has_default_limit = asked.by_itself and asked.runs is None
    deadline = Deadline(asked.seconds(SECONDS if has_default_limit else None))
    listed = (manifest.nodes.runs for manifest in (*plan.named.lineage, *plan.model.lineage))
    runs = asked.runs or next(filter(None, listed), RUNS)
    total = NodeResult()
    lines = NodeLines(plan)
    testers: list[NodeTester] = []
    with asked.meter or progress_meter(quiet=quiet) as progress, running_user_code():

        def tell(result: NodeResult) -> None:
            failed = "".join(f"; {failure.name} fails" for failure in result.failures[:1])
            done = total.runs + result.runs
            detail = f"{done:,} of {counted(runs, 'run')}{failed}"
            progress.say(progress_line("runs", done / runs, deadline, detail))

        try:
            with plan.tester() as trial:
                trial.try_briefly()  # A mistake in the glue is told before the slower work begins.
            progress.say("gathering traces")
            guides = _guides(plan, runs, deadline)
            parts = _parts(plan, guides.traces, runs)
            with lines.recording():
                for number, part in enumerate(parts):
                    share = part.runs / sum(later.runs for later in parts[number:])
                    resized = plan.resized(part.sizes)
                    with resized.testing() as tester:
                        result = run_campaign(
                            tester,
                            part.guides,
                            seed=asked.seed,
                            runs=part.runs,
                            deadline=deadline.within(deadline.remaining * share),
                            stops_at_first=asked.fail_fast,
                            on_progress=tell,
                        )
                    total = _added(total, result) if testers else result
                    testers.append(tester)
                    if result.failures or result.was_interrupted:
                        break
        except KeyboardInterrupt:
            if not testers:
                return unstarted(plan, _command(plan, asked))
            total.was_interrupted = True
        total.evidence = lines.evidence
        total.switched_off = tuple(node_switches(testers[0].options))
        report = reported(
            resized,
            testers[-1] if total.failures else testers[0],
            replace(total, seconds=deadline.elapsed),
            command=_command(plan, asked),
            folder=trace_dir or DEFAULT_TRACE_DIR,
            sizes=[len(tester.layout.hosts) for tester in testers],
            left_out=_left_out(guides, total, asked),
        )
    summary = replace(report.summary, omissions=asked.advised(report.summary.omissions))
    return replace(report, summary=summary)


def _guides(plan: ClusterPlan, runs: int, deadline: Deadline) -> GuideTraces:
    """The guides. At most every second run follows one, so a short campaign needs few."""
    limit = Deadline(deadline.remaining * _GUIDE_SHARE)
    guides = stored_guides(plan.named, plan.model, limit, most=runs // 2)
    if len(guides.traces) < runs // 2:
        add_searched(guides, plan.model, limit.within(_SEARCH_SECONDS))
    return guides


def _parts(plan: ClusterPlan, guides: Mapping[str, Trace], runs: int) -> list[_CampaignPart]:
    """Divide the runs among the clusters. The usual one is the first."""
    groups: dict[tuple[tuple[str, int], ...], dict[str, Trace]] = {}
    for name, trace in guides.items():
        if sizes := plan.sizes_for(trace):
            groups.setdefault(tuple(sizes.items()), {})[name] = trace
    for_each = int(runs * _OTHER_SIZES_SHARE) // max(sum(map(len, groups.values())), 1)
    others = [
        _CampaignPart(dict(sizes), traces, for_each * len(traces))
        for sizes, traces in groups.items()
        if for_each > 1  # At most every second run follows a trace.
    ]
    fitting = {name: trace for name, trace in guides.items() if plan.has_room_for(trace)}
    return [_CampaignPart({}, fitting, runs - sum(part.runs for part in others)), *others]


def _added(total: NodeResult, more: NodeResult) -> NodeResult:
    """The result of the usual cluster, with the runs and failures of another."""
    scenarios = {name: runs + more.scenarios.get(name, 0) for name, runs in total.scenarios.items()}
    return replace(
        total,
        failures=[replace(x, found_in_run=total.runs + x.found_in_run) for x in more.failures],
        coverage=total.coverage.with_cluster(more.coverage),
        steered=total.steered + more.steered,
        scenarios=scenarios,
        never_compacted=tuple(x for x in total.never_compacted if x in more.never_compacted),
        runs=total.runs + more.runs,
        events=total.events + more.events,
        distinct_states=total.distinct_states + more.distinct_states,
        happened=total.happened + more.happened,
        settled=total.settled + more.settled,
        undecided_progress=total.undecided_progress + more.undecided_progress,
        left_down=total.left_down + more.left_down,
        unretrieved=total.unretrieved | more.unretrieved,
        error=more.error,
        answers=total.answers + more.answers,
        has_written=total.has_written or more.has_written,
        has_seen_effect=total.has_seen_effect or more.has_seen_effect,
        undecided_histories=total.undecided_histories + more.undecided_histories,
        is_deterministic=total.is_deterministic and more.is_deterministic,
        is_late=total.is_late or more.is_late,
        was_interrupted=more.was_interrupted,
    )


def _left_out(guides: GuideTraces, result: NodeResult, asked: ConformRequest) -> Iterator[Omission]:
    used = {trace.name for trace in result.steered if trace.has_steered}
    unused = [name for name in (*guides.traces, *guides.missing) if name not in used]
    if len(unused) > _NAMED + 1:
        unused[_NAMED:] = [f"{len(unused) - _NAMED} more"]
    if not result.failures:
        yield from OmissionKind.UNUSED_GUIDE.each(unused)
    if asked.stages:  # `ci` has them for all implementations.
        yield OmissionKind.OUT_OF_SCOPE.of("the chosen stages, since free nodes have none")


def _command(plan: ClusterPlan, asked: ConformRequest) -> str:
    words = ["quorate", "conform", plan.named.name, "--against", plan.against]
    if plan.instance:
        words += ["--instance", plan.instance]
    for assignment in plan.set_:
        words += ["--set", assignment]
    for flaw in plan.flaws:
        words += ["--flaw", flaw]
    if asked.runs:
        words += ["--runs", str(asked.runs)]
    if seconds := asked.seconds(None):
        words += ["--time-limit", f"{seconds:g}"]
    if asked.seed:
        words += ["--seed", str(asked.seed)]
    if asked.fail_fast:
        words.append("--fail-fast")
    return shlex.join(words)
