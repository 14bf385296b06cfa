"""Decides what some runs of free nodes have shown, and what they leave open."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.code.nodes.results import ClaimCoverage, NodeResult
from quorate.checkers.code.nodes.search import FAILED_WRITES, LASTING_PARTITIONS
from quorate.checkers.code.nodes.tester import NodeTester
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.simulator import SLOW_WORK
from quorate.harness.servers.leases import reset_in_place
from quorate.language.instance import Instance
from quorate.reports.summaries import NodeSummary, NodeVerdict, RunInputs, counted_nodes
from quorate.support.limits import INTERRUPTED, NO_TIME, Stop
from quorate.support.omissions import (
    INTERRUPTION,
    Cause,
    Omission,
    OmissionKind,
    Variant,
    as_limits,
)
from quorate.support.plurals import counted
from quorate.support.results import CommandResult
from quorate.traces.trace import stored

from ...catalog.model import Model
from ...observer import current_observer
from ..instances import under_python
from .clusters import ClusterPlan
from .failures import summarised

_COMPACTED_UNSEEN = (
    "entries were compacted before any report had shown them, so compact in a later event, and "
    "report all durable variables as `NotDurable` if writes take time"
)

_FOR_FAILING_WRITES = (
    "let nodes restart, and have them write with `store` or to their folder; a program needs files "
    "and crashes that cut the power"
)
_FOR_LASTING_PARTITIONS = "give the spec a rule of progress, and the campaign more runs"


@dataclass(frozen=True)
class NodeReport:
    """A finished test of free nodes.

    `result` has the figures, and each failure with all its events. `summary` has the verdict, and
    each failure with its words and its file. `unsaved` says why a file could not be written.
    """

    model: Model
    instance: Instance
    result: NodeResult
    summary: NodeSummary
    unsaved: str = ""

    def verdict(self) -> CommandResult[NodeReport]:
        """The result of `quorate conform`."""
        test = self.summary
        return CommandResult(
            status=test.verdict.status,
            outcome=test.verdict.value,
            reason=test.reason,
            evidence=self,
            covered=test.tried,
            omissions=test.omissions,
        )


def reported(
    plan: ClusterPlan,
    tester: NodeTester,
    result: NodeResult,
    *,
    command: str = "",
    folder: Path | None = None,
    replayed: str = "",
    sizes: Iterable[int] = (),
    left_out: Iterable[Omission] = (),
    is_quick: bool = False,
) -> NodeReport:
    """Judge a result, and save its failures in `folder`. Clusters of further `sizes` have run."""
    described = [
        summarised(found, plan, tester, command=command, folder=folder, replayed=replayed)
        for found in result.failures
    ]
    failures = tuple(failure for failure, _ in described)
    hosts = tuple(tester.layout.hosts)
    sizes = tuple(sorted({len(hosts), *sizes}))
    tried = _tried(result, counted_nodes(sizes))
    if is_quick:
        tried = f"a small pass of {tried}"
    judged = *result.coverage.judged, *result.coverage.judged_in_part
    omissions = (*_of_claims(result.coverage), *_of_runs(result, tester), *left_out)
    if failures:
        verdict = NodeVerdict.VIOLATED
        reason = failures[0].headline
        omissions = as_limits(omissions)
    elif reason := _why_undecided(result):
        verdict = NodeVerdict.INCONCLUSIVE
    else:
        verdict = NodeVerdict.PASSED
        reason = f"{plan.against} kept {_kept(result.coverage)} in {tried}"
    if not result.is_deterministic:
        omissions += (OmissionKind.OWN_RANDOMNESS.of(),)
    parameters = stored(tester.instance.parameters)
    summary = NodeSummary(
        inputs=RunInputs(plan.named.name, plan.instance, parameters, plan.flaws, command=command),
        against=plan.against,
        hosts=hosts,
        verdict=verdict,
        reason=reason,
        tried=tried,
        result=replace(result, failures=[]),
        failures=failures,
        omissions=(*current_observer().doubts, *omissions),
        sizes=sizes,
        claim_texts={claim: tester.monitor.semantics.claims[claim].text for claim in judged},
    )
    unsaved = next((problem for _, problem in described if problem), "")
    return NodeReport(plan.named, tester.instance, result, summary, unsaved)


def unstarted(plan: ClusterPlan, command: str) -> NodeReport:
    """The report of a campaign that was interrupted before its first run. No code runs for it."""
    instance = under_python(plan.model, plan.parameters, ())
    parameters = stored(instance.parameters)
    result = NodeResult(was_interrupted=True)
    summary = NodeSummary(
        inputs=RunInputs(plan.named.name, plan.instance, parameters, plan.flaws, command=command),
        against=plan.against,
        hosts=(),
        verdict=NodeVerdict.INCONCLUSIVE,
        reason=INTERRUPTED,
        tried="no run",
        result=result,
        failures=(),
        omissions=(OmissionKind.SAMPLE.of("all runs"), INTERRUPTION),
    )
    return NodeReport(plan.named, instance, result, summary)


def _kept(coverage: ClaimCoverage) -> str:
    whole = counted(len(coverage.judged), "claim")
    if not coverage.judged_in_part:
        return whole
    if coverage.judged:
        return f"{whole} and parts of {len(coverage.judged_in_part)} more"
    return f"parts of {counted(len(coverage.judged_in_part), 'claim')}"


def _tried(result: NodeResult, nodes: str) -> str:
    told = f"{counted(result.runs, 'run')} of {nodes}, with {counted(result.events, 'event')}"
    if result.answers:
        told += f" and {counted(result.answers, 'answer')}"
    if guides := len({trace.name for trace in result.steered if trace.has_steered}):
        told += f", guided by {counted(guides, 'run')} of the spec"
    return told


def _why_undecided(result: NodeResult) -> str:
    """The reason why runs without a failure are no pass; empty if they are one."""
    coverage = result.coverage
    if result.was_interrupted:
        return INTERRUPTED
    if result.is_late and result.runs < 2:
        return Stop(f"{NO_TIME} in the first run")
    if not (coverage.judged or coverage.judged_in_part):
        return "no claim could be judged on what the nodes report"
    if coverage.is_progress_judged:
        has_worked = result.settled > 0
        lack = "no run has ended with progress"
    elif coverage.has_progress_rule:
        has_worked = False
        lack = "its progress could not be judged"
    else:
        has_worked = bool(coverage.reached) and result.has_changed
        lack = "no run has led to a witness, and the spec has no rule of progress"
    if has_worked or result.has_written:
        return ""
    return f"nothing shows that the cluster has ever done its work: {lack}"


def _of_claims(coverage: ClaimCoverage) -> Iterator[Omission]:
    for kind, claims in (
        (OmissionKind.UNREPORTED_VARIABLE, coverage.lacking),
        (OmissionKind.OPTIONAL_CLAIM, coverage.optional),
    ):
        for name, variables in claims.items():
            part = "a part " if name in coverage.judged_in_part else ""
            omission = kind.of(f"{name} ({part}needs {', '.join(variables)})")
            is_reported = coverage.compacted_unseen.issuperset(variables)
            yield replace(omission, own_remedy=_COMPACTED_UNSEEN) if is_reported else omission
    yield from OmissionKind.VACUOUS_CLAIM.each(coverage.vacuous)
    for reason in dict.fromkeys(coverage.undefined.values()):
        names = (name for name, own in coverage.undefined.items() if own == reason)
        yield OmissionKind.UNDEFINED_CLAIM.of(", ".join(names), reason)
    yield from OmissionKind.UNREACHED_WITNESS.each(coverage.unreached)
    yield from OmissionKind.CONSTANT_VARIABLE.each(coverage.constant)
    yield from OmissionKind.SKIPPED_CLAIM.each(coverage.skipped)
    yield from OmissionKind.DESIGN_CLAIM.each(coverage.of_the_design)
    if not coverage.has_progress_rule:
        yield OmissionKind.NO_PROGRESS_RULE.of()
    yield from OmissionKind.AMBIGUOUS_VALUE.each(coverage.ambiguous)


def _of_runs(result: NodeResult, tester: NodeTester) -> Iterator[Omission]:
    options = tester.options
    yield OmissionKind.SAMPLE.of("other runs")
    if not options.hosts:
        yield from tester.instance.host_doubts(options.node_sets, tester.layout.node_sets)
    if result.was_interrupted:
        yield INTERRUPTION
    if result.is_late:
        yield Variant.CUT_SHORT.of(f"after {counted(result.runs, 'run')}")
    if not options.judges_answers:
        yield OmissionKind.UNCHECKED_ANSWERS.of()
    elif result.undecided_histories:
        runs = counted(result.undecided_histories, "run")
        yield OmissionKind.UNJUDGED_ANSWERS.of(f"the answers of {runs} were too hard to judge")
    elif not (result.answers or result.failures):
        yield OmissionKind.UNJUDGED_ANSWERS.of("no request was ever answered")
    elif not (result.has_seen_effect or result.failures):
        yield Variant.NO_EFFECT_SEEN.of()
    if result.undecided_progress:
        yield OmissionKind.UNDECIDED_PROGRESS.of()
    if result.left_down:
        runs = counted(result.left_down, "run")
        yield OmissionKind.OUT_OF_SCOPE.of(
            f"progress in {runs}, in which a node stayed down", cause=Cause.NEVER_REACHED
        )
    if result.error:
        yield OmissionKind.OUT_OF_SCOPE.of(
            f"further runs, after an error ({result.error})", cause=Cause.NEVER_REACHED
        )
    if long := ", ".join(failure.name for failure in result.failures if not failure.is_shrunk):
        yield OmissionKind.OUT_OF_SCOPE.of(
            f"shorter runs for {long}, as shrinking hit its limit", cause=Cause.OUT_OF_TIME
        )
    if not result.failures:
        yield from OmissionKind.NO_COMPACTION.each(result.never_compacted)
        unreached = (name for name, runs in result.scenarios.items() if not runs)
        yield from OmissionKind.UNREACHED_SCENARIO.each(
            name
            for name in unreached
            if tester.monitor.scenarios[name].compacts not in result.never_compacted
        )
    yield from OmissionKind.STORED_EXCEPTION.each(sorted(result.unretrieved))
    yield from OmissionKind.UNMADE_REQUEST.each(result.never_requested)
    yield from OmissionKind.FORBIDDEN_REQUEST.each(result.never_permitted)
    yield from OmissionKind.SPARED_HOST.each(result.never_crashed)
    if result.limits_crashes:
        yield OmissionKind.OUT_OF_SCOPE.of(
            "more crashes than the spec's `@permits` tolerates", cause=Cause.CHOSEN
        )
    yield from OmissionKind.ASSUMED_GUARANTEE.each(options.needs)
    if bounds := ", ".join(options.unbounded or ()):
        yield OmissionKind.OUT_OF_SCOPE.of(
            f"the bounds under `unbounded` ({bounds})", cause=Cause.CHOSEN
        )
    if options.connections:
        yield OmissionKind.ASSUMED_GUARANTEE.of("order within a connection")
    if options.leases:
        yield OmissionKind.ASSUMED_GUARANTEE.of("clocks in step")
    for function in dict.fromkeys(provider.function for provider in reset_in_place):
        yield OmissionKind.OUT_OF_SCOPE.of(f"a fresh database of `{function}` for each run")
    yield OmissionKind.NODE_RACES.of(_untried_races(result, tester))
    if result.happened[SLOW_WORK] and result.coverage.has_waited_for_work:
        yield OmissionKind.BUSY_NODE.of()
    yield from result.omissions
    if not result.failures:
        yield from _untried_faults(result, options)


def _untried_faults(result: NodeResult, options: NodeOptions) -> Iterator[Omission]:
    """A doubt for each fault that the user has asked for, and that has never happened."""
    for is_wanted, fault, remedy in (
        (options.failing_writes, FAILED_WRITES, _FOR_FAILING_WRITES),
        (options.lasting_partitions, LASTING_PARTITIONS, _FOR_LASTING_PARTITIONS),
    ):
        if is_wanted and not result.happened[fault]:
            yield replace(Variant.UNSTRUCK_FAULT.of(fault), own_remedy=remedy)


def _untried_races(result: NodeResult, tester: NodeTester) -> str:
    """The words that follow "races inside a node"."""
    if result.happened[SLOW_WORK]:
        return "except while its work takes time"
    if tester.options.allows_slow_work:
        return "as no node was seen to work in the background"
    return "as `bounded_delay` is set" if tester.options.slow_work else "as `slow_work` is off"
