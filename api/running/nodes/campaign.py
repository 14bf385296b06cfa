"""Runs the campaign on free nodes: in their usual cluster, and in those that some traces need.

Failures that were saved for this code run first. The runs go on after a failure, to find those of
other claims, unless `--fail-fast` is given. A cluster of another size is tried only if the user has
not set the size. The spec's bounds restrict no run. A flaw is handed to the code, which may have a
switch for it, while the claims stay those of the correct spec.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from itertools import count, cycle
from pathlib import Path
from typing import NamedTuple

from quorate.checkers.code.nodes.batches import NodeCampaign
from quorate.checkers.code.nodes.campaign import RUNS, NodeTester
from quorate.checkers.code.nodes.results import NodeResult
from quorate.checkers.code.stages import SOAK_SEEDS, progress_line
from quorate.checkers.code.switches import node_switches
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.traces.trace import Trace

from ...arguments import option_words
from ...folders import DEFAULT_TRACE_DIR
from ...observer import ProgressMeter, progress_meter, running_user_code
from ..conform import ConformRequest
from .clusters import ClusterPlan
from .failures import saved_failures
from .guides import GuideTraces, add_searched, stored_guides
from .lines import recorded_lines
from .verdict import NodeReport, reported, unstarted

_OTHER_SIZES_SHARE = 0.2  # of the runs
_NAMED = 4  # unused guides
_QUICK = 3  # The small pass has one in so many runs.
_SOAK_SEEDS = 1 << 20  # further seeds that belong to each given one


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
                "their campaign takes --runs, --seed, --time-limit, --workers, --fail-fast, "
                "--quick and --soak"
            )


def run(
    plan: ClusterPlan, asked: ConformRequest, trace_dir: Path | None, *, quiet: bool
) -> NodeReport:
    """Run a campaign, and save its failures. Raises UsageError, SpecErrors."""
    asked.validate()
    folder = trace_dir or DEFAULT_TRACE_DIR
    with asked.meter or progress_meter(quiet=quiet) as progress, running_user_code():
        clusters = _Clusters(plan, asked, progress)
        try:
            with plan.tester() as trial:
                trial.try_briefly()  # A mistake in the glue is told before the slower work begins.
            clusters.total.evidence = recorded_lines(plan, lambda: clusters.run_all(folder))
        except KeyboardInterrupt:
            if not clusters.testers:
                return unstarted(plan, _command(plan, asked))
            clusters.total.was_interrupted = True
        total = clusters.total
        testers = clusters.testers
        total.switched_off = tuple(node_switches(testers[0].options))
        report = reported(
            clusters.latest,
            testers[-1] if total.failures else testers[0],
            replace(total, seconds=clusters.deadline.elapsed),
            command=_command(plan, asked),
            folder=folder,
            sizes=[len(tester.layout.hosts) for tester in testers],
            left_out=_left_out(clusters.guides, total, asked),
            is_quick=asked.quick,
        )
    needed = clusters.deadline.elapsed * clusters.runs / max(total.runs, 1)
    summary = replace(report.summary, omissions=asked.advised(report.summary.omissions, needed))
    return replace(report, summary=summary)


class _Clusters:
    """The `total` of the runs so far, and the `testers` of their clusters."""

    def __init__(self, plan: ClusterPlan, asked: ConformRequest, progress: ProgressMeter) -> None:
        listed = (manifest.nodes.runs for manifest in (*plan.named.lineage, *plan.model.lineage))
        runs = asked.runs or next(filter(None, listed), RUNS)
        self.deadline = Deadline(asked.seconds)
        self.total = NodeResult()
        self.testers: list[NodeTester] = []
        self.guides = GuideTraces()
        self.latest = self._plan = plan
        self._asked = asked
        self._progress = progress
        self.runs = max(runs // _QUICK, min(runs, 2)) if asked.quick else runs

    def run_all(self, folder: Path) -> None:
        """The guides are gathered only if the first runs have not ended the campaign."""
        seed = self._asked.seed
        parts = [_CampaignPart({}, {}, self.runs)]
        with self._campaign({}, seed) as campaign:
            for saved in saved_failures(self._plan, campaign.tester, folder):
                campaign.repeat(saved.name, saved.schedule)
            campaign.open(self.runs)
            if not campaign.is_over:
                self._gather_guides(campaign)
                parts = _parts(self._plan, self.guides.traces, self.runs)
                campaign.go_on(parts[0].runs, parts[0].guides)
        for part in parts[1:]:
            self._run_part(part, seed)
        if self._asked.soak and not self.total.is_late:
            self._soak(parts)

    def _gather_guides(self, campaign: NodeCampaign) -> None:
        self._progress.say("gathering traces")
        campaign.tester.system.close()  # Searches fork, and run without its interception.
        try:
            self.guides = _guides(self._plan, self.runs, self.deadline)
        except KeyboardInterrupt:
            campaign.total.was_interrupted = True

    def _soak(self, parts: Sequence[_CampaignPart]) -> None:
        """Repeat the parts with further seeds. A time limit ends that, and cuts nothing."""
        steered = self.total.steered
        again = cycle(parts) if self.deadline.seconds else [*parts] * SOAK_SEEDS
        for seed, part in zip(count((self._asked.seed + 1) * _SOAK_SEEDS), again):
            if self._is_over or self.deadline.is_over:
                break
            self._run_part(part, seed)
            del self.testers[len(parts) : -1]
        self.total = replace(self.total, steered=steered, is_late=False)

    @property
    def _is_over(self) -> bool:
        return bool(self.total.failures) or self.total.was_interrupted

    def _run_part(self, part: _CampaignPart, seed: int) -> None:
        if not (self._is_over or self.total.is_late):
            with self._campaign(part.sizes, seed) as campaign:
                campaign.open(min(part.runs, 2))
                campaign.go_on(part.runs, part.guides)

    @contextmanager
    def _campaign(self, sizes: Mapping[str, int], seed: int) -> Iterator[NodeCampaign]:
        asked = self._asked
        self.latest = self._plan.resized(sizes)
        with self.latest.testing() as tester:
            campaign = NodeCampaign(
                tester, seed, self.deadline, asked.most_workers, asked.fail_fast, self._tell
            )
            yield campaign
            result = campaign.finished(shrinks=True)
        if self.testers:
            coverage = self.total.coverage.with_cluster(result.coverage)
            result = replace(self.total.plus(result), coverage=coverage)
        self.total = result
        self.testers.append(tester)

    def _tell(self, result: NodeResult) -> None:
        failed = "".join(f"; {failure.name} fails" for failure in result.failures[:1])
        done = self.total.runs + result.runs
        detail = f"{done:,} of {counted(max(self.runs, done), 'run')}{failed}"
        self._progress.say(progress_line("runs", detail, self.deadline))


def _guides(plan: ClusterPlan, runs: int, deadline: Deadline) -> GuideTraces:
    """The guides. At most every second run follows one, so a short campaign needs few."""
    guides = stored_guides(plan.named, plan.model, deadline, most=runs // 2)
    if len(guides.traces) < runs // 2:
        add_searched(guides, plan.model, deadline)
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
    words += option_words(instance=plan.instance, set=plan.set_, flaw=plan.flaws)
    return shlex.join([*words, *asked.run_options])
