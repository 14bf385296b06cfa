"""Judges one implementation: conformance with its spec, and replay of counterexamples."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from quorate.checkers.code.stages import CampaignCounts, CampaignStage
from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import Verdict
from quorate.checkers.specs.second_opinion.budgets import budget
from quorate.harness.adapter import Control
from quorate.harness.evidence.verdict import NO_CODE
from quorate.harness.judgement import (
    CodeGrade,
    ReplayVerdict,
    has_mistake,
    judge_replay,
    of_correct,
)
from quorate.harness.nodes.events import NodeSystem
from quorate.harness.outside import stall_doubts
from quorate.harness.replay import ReplayResult, omitting
from quorate.harness.servers.leases import without_setup
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.reports.judged import CiVerdict, JobResult
from quorate.reports.summaries import ConformanceSummary, FlawVerdict, ReplayPair
from quorate.support.coverage_py.forks import is_measuring
from quorate.support.errors import UsageError
from quorate.support.limits import Limit, is_lasting, kind_of
from quorate.support.omissions import OmissionClass, OmissionKind, SourceLine, Variant, sentences
from quorate.support.plurals import counted
from quorate.support.processes import was_task_interrupted
from quorate.support.results import Status, TestedCode
from quorate.support.stalls import WorkerStalled
from quorate.traces.itf.document import ItfDocument
from quorate.traces.trace import Outcome, Trace

from ..cache.entries import code_key, read_entry, source_digest, write_entry
from ..catalog.expectations import are_known, how_to_list
from ..catalog.locations import actions, entry_in
from ..catalog.manifest import ImplementationEntry, InstanceEntry, Manifest
from ..catalog.model import Model
from ..catalog.named_code import replay_command
from ..catalog.registry import from_manifest
from ..catalog.settings import resolve_settings
from ..observer import SharedMeter, running_user_code
from ..running import conform, replay
from ..running.campaign_verdict import decisive, differs, further_details, summary
from ..running.causes import DivergenceCause, cause_of
from ..running.engines import EXPLORE, CheckLimits
from ..running.instances import CORRECT, free_nodes
from ..running.lifts import lift_of
from ..running.saving import in_memory
from ..spec_errors import entries_of
from ..tested_code import files_of_implementation
from .code_lines import lines_in, raced_lines

REPLAY = "replay"
_USUAL = conform.ConformRequest("", workers=None, cores=1)
_DEFAULTS = InstanceEntry("defaults", {})
"""The instance of a manifest that lists none."""


class TypedJobResult(JobResult):
    """A result that reads its counterexamples with their spec, to draw them as `check` does."""

    def decoded(self, document: ItfDocument) -> Trace:
        """Load the spec into this process. Without it, the values have no types."""
        # Another spec may have a module of its name.
        with suppress(Exception), running_user_code():
            return replay.load(document, anywhere=True).trace
        return super().decoded(document)


@dataclass(frozen=True)
class ConformanceJob:
    """An implementation to run a campaign on, or to replay `trace` on.

    A campaign chooses its instances, and `entry` only names it until then. `asked` has the
    options that all campaigns of the project share.
    """

    manifest: Manifest
    entry: InstanceEntry
    code: ImplementationEntry
    trace: Path | ItfDocument | None = None
    asked: conform.ConformRequest = _USUAL
    is_saved: bool = False
    """True for a `trace` that an earlier run has left, which `entry` only names."""
    meter: SharedMeter | None = None
    """Receives the progress of a campaign that runs on this machine."""
    failures: tuple[str, ...] = ()
    """The files that campaigns have saved. A new one outdates a pass, since it would run first."""
    lone_flaws: tuple[str, ...] = ()
    """The flaws that have a counterexample of their own, which is replayed on this code too."""

    @property
    def engine(self) -> str:
        """The kind of test: `conform` or `replay`."""
        return conform.ENGINE if self.trace is None else REPLAY

    @property
    def name(self) -> str:
        """Display name: model, instance and implementation."""
        return f"{self.manifest.name}/{self.entry.name}: {self.code.name}"

    def request(self, limits: CheckLimits) -> conform.ConformRequest:
        """The options of the campaign that adapters and free nodes have in common."""
        seconds = limits.time_limit or 0
        return replace(self.asked, against=self.code.name, code_time=seconds, meter=self.meter)

    def failed(self, problem: str, place: SourceLine | None = None) -> JobResult:
        """The result for a case that could not be run."""
        return _judged(self, problem=problem, place=place)

    def unanswered(self, reason: str) -> JobResult:
        """The result for a case that hit a limit."""
        return _judged(self, verdict=Verdict.INCONCLUSIVE, reason=reason)

    def blocked(self, stall: WorkerStalled) -> JobResult:
        """The result for a case whose process was killed in a call that did not return."""
        return replace(self.unanswered(str(stall)), doubts_without_evidence=stall_doubts(stall))


def code_cases(
    manifests: Sequence[Manifest],
    judged: Sequence[JobResult],
    *,
    slow: bool = False,
    against: str | None = None,
) -> list[ConformanceJob]:
    """List each implementation's conformance case, and a replay case per counterexample."""
    found = []
    for manifest in manifests:
        own = [job for job in judged if job.model == manifest.name and job.engine == EXPLORE]
        lone_flaws = tuple(_lone_flaws(manifest, slow=slow))
        for code in manifest.implementations:
            if code.fast or slow or code.name == against:
                entry = manifest.driven_on(code) if manifest.instances else _DEFAULTS
                found.append(ConformanceJob(manifest, entry, code))
                found += _tried(manifest, code, own, lone_flaws)
        for lift in manifest.lifts:
            tried = _tried(manifest, ImplementationEntry(lift.name), own)
            found += [case for case in tried if case.entry.implementation == lift.name]
    return [case for case in found if against in (None, case.code.name)]


def has_attached_code(manifests: Sequence[Manifest], *, slow: bool) -> bool:
    """True if there is code to test against a built-in model, which needs no instance."""
    return any(case.manifest.extends for case in code_cases(manifests, (), slow=slow))


def _lone_flaws(manifest: Manifest, *, slow: bool) -> Iterator[str]:
    """Yield the flaws that have a counterexample of their own, whose replay must be decisive."""
    for entry in manifest.instances:
        is_replayed = entry.expected == "violated" and (entry.fast or slow)
        if is_replayed and len(entry.flaws) == 1 and entry.replay != Outcome.INCONCLUSIVE.value:
            yield entry.flaws[0]


def _tried(
    manifest: Manifest,
    code: ImplementationEntry,
    judged: Iterable[JobResult],
    lone_flaws: tuple[str, ...] = (),
) -> Iterator[ConformanceJob]:
    """Yield replay cases for instances that have flaws or an expectation for this code."""
    for result in judged:
        entry = manifest.instance(result.instance)
        trace = result.counterexamples.get(result.violates or "")
        is_mistake = entry.flaws or manifest.module  # A module has configurations for flaws.
        wanted = is_mistake or _said(entry, code) or entry.name in code.mistakes
        if trace is not None and entry.expected == "violated" and wanted:
            yield ConformanceJob(manifest, entry, code, trace, lone_flaws=lone_flaws)


def _said(entry: InstanceEntry, code: ImplementationEntry) -> str | None:
    """The outcome that the manifest expects of a counterexample on this implementation."""
    return entry.replay if entry.implementation == code.name else None


def is_decided_now(said: str | None, outcome: Outcome) -> bool:
    """True if the manifest expects no answer from a replay that the code now escapes."""
    return said == Outcome.INCONCLUSIVE.value and outcome is Outcome.NOT_REPRODUCED


def outdated_expectations(manifest: Manifest, judged: Iterable[JobResult]) -> Iterator[str]:
    """Yield a warning for each replay that passes in spite of the manifest's `replay`."""
    for job in judged:
        if isinstance(job.evidence, ReplayPair) and not job.surprises:
            entries = (entry for entry in manifest.instances if entry.name == job.instance)
            said = (entry.replay for entry in entries if entry.implementation == job.implementation)
            if is_decided_now(next(said, None), job.evidence.with_flaws.outcome):
                decided = f"{job.model}/{job.instance}: the replay is no longer inconclusive"
                yield f'warning: {decided}; write replay = "not_reproduced" in the manifest'


def judge_code(
    case: ConformanceJob, limits: CheckLimits, trace_dir: Path, *, cache: bool = False
) -> JobResult:
    """Judge an implementation; errors are returned in `problem`.

    With `cache`, the result is stored for `recalled_code`.
    """
    try:
        model = from_manifest(case.manifest).for_code(case.code.name)
        if case.is_saved:
            return _of_saved(case, model)
        if (system := free_nodes(model, case.code.name)) is not None:
            found = _of_nodes(case, model, system, limits, trace_dir)
            return replace(found, tested=_tested(model, case.code.name))
        source = _source(model, case.code.name) if cache else None
        if case.trace is None:
            found = _driven(case, model, limits, trace_dir, cache=cache)
        else:
            found = _replayed(case, model, case.trace)
        found = replace(found, tested=_tested(model, case.code.name))
        if source is not None and source == _source(model, case.code.name):
            _keep(_key(case, model, limits, source), found)
    except (UsageError, SpecErrors, SpecProblem) as error:
        return replace(case.failed(str(error)), spec_errors=entries_of(error))
    except CapacityLimitReached as limit:
        return case.unanswered(str(limit))
    return found


def _tested(model: Model, name: str) -> TestedCode:
    """The files of an implementation, or of the one behind a lift."""
    if (lift := lift_of(model, name)) is not None:
        return files_of_implementation(lift.target, lift.implementation)
    return files_of_implementation(model, name)


def _of_nodes(
    case: ConformanceJob, model: Model, system: NodeSystem, limits: CheckLimits, trace_dir: Path
) -> JobResult:
    """Judge free nodes. That is never cached, since they may have their own randomness."""
    from .nodes import NodeJudge

    judge = NodeJudge(_judged(case), model, case.code, system)
    with closing(system):
        if case.trace is not None:
            seconds = limits.time_limit
            return judge.replay(case.trace, _said(case.entry, case.code), seconds, trace_dir)
        return judge.campaign(case.request(limits), trace_dir)


# -- earlier runs ---------------------------------------------------------------------------------


def recalled_code(jobs: Sequence[ConformanceJob], limits: CheckLimits) -> list[JobResult | None]:
    """Return the cached results that are still valid for one manifest's implementations."""
    if is_measuring():  # coverage.py can count only what runs.
        return [None] * len(jobs)
    try:
        first = from_manifest(jobs[0].manifest)
        pairs = [(job, first.for_code(job.code.name)) for job in jobs]
        models = {(model.name, job.code.name): model for job, model in pairs}
        sources = {key: _cached_source(model, key[1]) for key, model in models.items()}
    except (UsageError, SpecErrors, SpecProblem):
        return [None] * len(jobs)  # reported when they are judged
    return [
        _recalled(job, model, limits, sources[model.name, job.code.name]) for job, model in pairs
    ]


def _cached_source(model: Model, name: str) -> str | None:
    """Like `_source`, but starts no server: a verdict on code with a database is never cached."""
    try:
        with without_setup():
            return _source(model, name)
    except UsageError:
        return None


def _source(model: Model, name: str) -> str | None:
    """The `code_key` of an implementation, or of a lift with both its specs."""
    lift = lift_of(model, name)
    if lift is None:
        return code_key(model, name)
    abstract = source_digest(model)
    return abstract and code_key(lift.target, lift.implementation, abstract, lift.entry)


def _recalled(
    case: ConformanceJob, model: Model, limits: CheckLimits, source: str | None
) -> JobResult | None:
    if case.asked.soak and case.trace is None:  # Its purpose is to use the time.
        return None
    entry = None if source is None else read_entry(_key(case, model, limits, source), JobResult)
    if entry is None:
        return None
    result = _judged(
        case,
        evidence=entry.evidence,
        verdict=entry.verdict,
        reason=entry.reason,
        readings=entry.readings,
        cached=True,
        tested=_tested(model, case.code.name),
    )
    return replace(result, instance=entry.instance, listed_as=entry.listed_as)


def _keep(key: str, judged: JobResult) -> None:
    """Cache an expected result of in-process code.

    External programs are not cached: the imported files do not determine their behaviour. Nor is a
    campaign that was cut short, since the next one may get further, or one whose doubts name a
    saved trace, since the cache does not keep that file.
    """
    has_trace = any(doubt.class_ in _SEEN for doubt in judged.omissions)
    if has_trace or was_task_interrupted():
        return
    control = None
    if isinstance(judged.evidence, ConformanceSummary):
        result = judged.evidence.result
        control = None if result.is_cut_short else result.control
    elif isinstance(judged.evidence, ReplayPair):
        control = judged.evidence.with_flaws.control
    if judged.as_expected is CiVerdict.EXPECTED and not judged.counterexamples and control in _HERE:
        write_entry(key, judged)


_SEEN = OmissionClass.BUG, OmissionClass.FAILURE
_HERE = Control.IN_PROCESS, Control.SCHEDULED


def _key(case: ConformanceJob, model: Model, limits: CheckLimits, source: str) -> str:
    """The cache key: code, instances or counterexample, expectations, options and limits."""
    entry = case.entry
    code = case.code
    trace = case.trace.read_bytes() if isinstance(case.trace, Path) else b""
    known = code.expected, code.mistakes.get(entry.name), _said(entry, code), case.lone_flaws
    given = sorted(entry.parameters.items()), sorted(code.parameters.items())
    far = limits.max_states, limits.time_limit, budget()
    campaign: tuple[object, ...] = ()
    if not case.trace:
        counts = CampaignCounts.configured()
        campaign = (case.manifest.instances, code.instance, counts, case.failures)
        campaign += case.asked.stages, case.asked.seed, case.asked.quick
    facts = case.engine, model.name, entry.name, given, far, str(case.trace), trace, known
    return hashlib.sha256(repr((source, facts, campaign)).encode()).hexdigest()


# -- the campaign ---------------------------------------------------------------------------------


def _driven(
    case: ConformanceJob, model: Model, limits: CheckLimits, trace_dir: Path, *, cache: bool
) -> JobResult:
    if not (case.manifest.instances or case.manifest.extends):
        needed = (name for name, parameter in model.parameters.items() if parameter.default is None)
        if unset := [name for name in needed if name not in case.code.parameters]:
            reason = f"no instance gives a value to {', '.join(unset)}"
            return _judged(case, is_untested=True, reason=reason)
    asked = replace(
        case.request(limits),
        max_states=limits.max_states,
        listed=True,
        cache=cache,
    )
    report, unsaved = conform.run(model, resolve_settings(model), asked, trace_dir, quiet=True)
    listed_as = case.entry.name
    case = replace(case, entry=report.about.settings.entry or case.entry)
    result = report.result
    verdict = result.agreement
    doubts = [omission for omission in report.omissions if omission.is_doubt]
    if verdict.status is Status.USAGE:
        return case.failed(summary(report))
    reason = "; ".join(result.reasons or sentences(doubts))
    found = _judged(case, evidence=report.summary(), verdict=verdict, reason=reason)
    found = replace(found, listed_as=listed_as)
    if verdict.status is Status.INCONCLUSIVE:
        if CampaignStage.TRANSITIONS not in result.stages and not result.groups:
            return found
        return replace(found, reason=_why_undecided(report))
    if verdict.status is not Status.HOLDS:
        return _with_divergence(found, case, report, unsaved)
    if case.code.expected == "diverges":
        told = f"{case.code.name} conforms, but its manifest says that it diverges"
        return replace(found, surprises=(f"{told} ({case.code.because})",))
    return found


def _why_undecided(report: conform.ConformanceReport) -> str:
    """Say how far an inconclusive campaign came, and what stopped it."""
    result = report.result
    wanted = counted(result.transitions.wanted, "step was tried", "steps were tried")
    reasons = [*result.reasons, *(group.first.reason for group in result.groups)]
    is_blocked = any(omission.kind is OmissionKind.BLOCKED_CALL for omission in result.left_out)
    has_obstacle = NO_CODE in reasons or any(map(is_lasting, reasons))
    has_limit = any(kind_of(reason) not in (None, Limit.INTERRUPT) for reason in result.reasons)
    if has_limit and not (result.groups or is_blocked or has_obstacle):  # No size changes those.
        reasons.append("a smaller `instance` under [[implementations]] may help")
    return f"{result.transitions.covered:,} of {wanted}: {'; '.join(reasons)}"


def _divergence_names(report: conform.ConformanceReport) -> Iterator[str]:
    """Name each divergence of a campaign by its action and variable, or by the missing guard.

    The further bugs that it shows as doubts count too.
    """
    bugs = (x for x in report.result.doubted if x.doubt and x.doubt.class_ is OmissionClass.BUG)
    for group in (*report.result.groups, *bugs):
        first = group.first
        action = "the start" if first.label is None else first.label.action
        if group.guard is not None:
            yield group.guard.names
        elif first.outcome not in (Outcome.INCONCLUSIVE, Outcome.ADAPTER_ERROR):
            yield from [f"{action}: {variable}" for variable in first.fields] or [action]


def _with_bugs_known(test: ConformanceSummary) -> ConformanceSummary:
    """The test with its further bugs as information, since the manifest lists them.

    A campaign ends at a failure. That is a doubt here, since the gate would pass on less work.
    """
    omissions = tuple(
        replace(omission, is_doubt=False) if omission.class_ is OmissionClass.BUG else omission
        for omission in test.omissions
    )
    unrun = Variant.BEHIND_KNOWN_BUG.each(stage.value for stage in test.result.ruled_out)
    return replace(test, omissions=(*omissions, *unrun))


def _with_divergence(
    found: JobResult, case: ConformanceJob, report: conform.ConformanceReport, unsaved: str
) -> JobResult:
    """Attach the decisive divergence of a campaign, with its trace and its lines of code."""
    model = report.model
    instance = report.instance
    group = decisive(report.result)
    assert group is not None
    saved = report.saved[report.result.groups.index(group)]
    names = list(_divergence_names(report))
    is_known = are_known(case.code, names)
    if is_known:
        found = replace(found, evidence=_with_bugs_known(report.summary()))
    found = replace(
        found,
        surprises=() if is_known else tuple(differs(report)),
        details=() if is_known else (*further_details(report), *how_to_list(case.code, names)),
        statements=report.statements(group),
        printed=() if is_known else report.printed(group),
        traces={} if saved is None else {case.code.name: saved},
        unsaved=unsaved,
        roles=model.roles,
        in_memory={case.code.name: in_memory(group.trace, instance)} if saved is None else {},
    )
    if group.guard is not None:
        return _with_cause(found, model, case, report.cause(group))
    found = _with_cause(found, model, case, cause_of(model, case.code.name, instance, group.trace))
    if group.race is None:
        return found
    code = raced_lines(group.race, group.trace, model.adapter_module(case.code.name))
    return replace(found, code={case.code.name: code})


# -- tried on the counterexamples of flaws --------------------------------------------------------


def _replayed(case: ConformanceJob, model: Model, trace: Path | ItfDocument) -> JobResult:
    began = time.perf_counter()
    loaded = replay.load(trace, anywhere=True)  # the manifest names the code
    name = case.code.name
    about = loaded.trace.meta
    flawed = replay.run(loaded, name)
    correct = replay.run(loaded, f"{name}{CORRECT}") if about.flaws else flawed
    correct = _with_lone_flaws_settled(correct, case.lone_flaws)
    readings = [of_correct(about, correct, accepted=replay.accepted(loaded))]
    if about.flaws:
        readings.append(judge_replay(about, flawed, correct))
    for result in (correct, flawed):
        if result.outcome is Outcome.ADAPTER_ERROR:
            return case.failed(result.reason)
    surprises = tuple(dict.fromkeys(_surprises(case, readings, flawed, correct)))
    undecided = [reading.text for reading in readings if reading.mark is CodeGrade.OPEN]
    if correct.unfounded:  # It has a doubt instead, which the manifest can accept.
        undecided = [text for text in undecided if text != readings[0].text]
    only_differs = correct.finding is not None and correct.finding.only_differs
    reason = ""
    if undecided and not surprises and _said(case.entry, case.code) != "inconclusive":
        verdict = FlawVerdict.INCONCLUSIVE
        reason = undecided[0]
    elif only_differs:
        verdict = FlawVerdict.DIFFERS
    elif any(reading.mark is CodeGrade.BAD for reading in readings):  # expected or not
        verdict = FlawVerdict.MISTAKEN
    else:
        is_cleared = not correct.unfounded and readings[0].mark is not CodeGrade.OPEN
        verdict = FlawVerdict.CORRECT if is_cleared else FlawVerdict.DOUBTED
    pair = ReplayPair(
        command=replay_command(trace, about.model, name) if isinstance(trace, Path) else "",
        seconds=time.perf_counter() - began,
        with_flaws=replay.summarise(loaded, flawed, name),
        without_flaws=replay.summarise(loaded, correct, f"{name}{CORRECT}"),
        fails_without_flaws=correct.allowed and not only_differs,
    )
    found = _judged(
        case,
        evidence=pair,
        verdict=verdict,
        reason=reason,
        surprises=surprises,
        traces={name: trace} if surprises and isinstance(trace, Path) else {},
        in_memory={name: trace} if surprises and isinstance(trace, ItfDocument) else {},
        readings=tuple(readings),
        roles=about.roles,
    )
    if not surprises:
        return found
    return _with_cause(found, model, case, cause_of(model, name, loaded.instance, loaded.trace))


def _with_lone_flaws_settled(result: ReplayResult, lone_flaws: Sequence[str]) -> ReplayResult:
    """Point from a flaw that is behind another to the replay that tests it, if there is one."""
    omissions = tuple(
        replace(omission, own_remedy="see the replay of its own counterexample")
        if omission.kind is OmissionKind.UNREACHED_FLAW and omission.subject in lone_flaws
        else omission
        for omission in result.omissions
    )
    return replace(result, omissions=omissions)


def _surprises(
    case: ConformanceJob,
    readings: Sequence[ReplayVerdict],
    flawed: ReplayResult,
    correct: ReplayResult,
) -> Iterator[str]:
    """Yield the replay outcomes that the manifest does not expect."""
    said = _said(case.entry, case.code)
    known = case.code.mistakes.get(case.entry.name)
    follows = correct.outcome is Outcome.REPRODUCED or has_mistake(correct)
    if known is not None and not follows and readings[0].mark is CodeGrade.GOOD:
        yield f"{case.code.name} no longer has this mistake, but its manifest lists it: {known}"
    if (known is None or not follows) and readings[0].mark is CodeGrade.BAD:
        yield readings[0].text
    if said not in (None, flawed.outcome.value) and not is_decided_now(said, flawed.outcome):
        yield f"expected {said} with the flaw, got {flawed.outcome.value}: {flawed.reason}"
    elif said is None and not follows and readings[-1].mark is CodeGrade.BAD:
        yield readings[-1].text


# -- tried on the counterexamples of earlier designs ----------------------------------------------


def _of_saved(case: ConformanceJob, model: Model) -> JobResult:
    """Run a saved counterexample on the code if the spec no longer has it.

    Otherwise the result has no evidence.
    """
    began = time.perf_counter()
    path = case.trace
    assert isinstance(path, Path)
    name = case.code.name
    skipped = _judged(case, verdict=FlawVerdict.CORRECT)
    if (system := free_nodes(model, name)) is not None:
        system.close()
        return skipped
    try:
        loaded = replay.load(path, model, for_code=True)
        if not replay.is_outdated(loaded):
            return skipped
        result = replay.run(loaded, name)
    except UsageError:
        unusable = OmissionKind.UNUSABLE_TRACE.of(str(path))
        return replace(skipped, doubts_without_evidence=(unusable,))
    if result.unfounded:
        return _replayed_once(case, loaded, result, began)
    reading = of_correct(loaded.trace.meta, result)
    is_wrong = reading.mark is CodeGrade.BAD and result.finding is not None
    if reading.mark is not CodeGrade.GOOD and not is_wrong:
        return _replayed_once(case, loaded, result, began, is_uncleared=True)
    found = _replayed_once(case, loaded, result, began)
    if not is_wrong:
        return found
    verdict = FlawVerdict.MISTAKEN if has_mistake(result) else FlawVerdict.DIFFERS
    surprises = reading.text, result.repair
    return replace(found, verdict=verdict, surprises=surprises, traces={name: path})


def _replayed_once(
    case: ConformanceJob,
    loaded: replay.LoadedTrace,
    result: ReplayResult,
    began: float,
    *,
    is_uncleared: bool = False,
) -> JobResult:
    """The result of a replay without flaws, as one that passes, with a doubt if `is_uncleared`."""
    about = loaded.trace.meta
    name = case.code.name
    reading = of_correct(about, result)
    command = ""
    if isinstance(case.trace, Path):
        command = f"{replay_command(case.trace, about.model, name)} --fixed"
    doubts = []
    if is_uncleared:
        parts = reading.detail, result.repair, command and f"see `{command}`"
        doubts.append(
            OmissionKind.UNCLEARED_TRACE.of(about.property, "; ".join(filter(None, parts)))
        )
    done = replay.summarise(loaded, omitting(result, doubts), name)
    pair = ReplayPair(
        command=command,
        seconds=time.perf_counter() - began,
        with_flaws=done,
        without_flaws=done,
        fails_without_flaws=False,
    )
    verdict = FlawVerdict.DOUBTED if doubts or result.unfounded else FlawVerdict.CORRECT
    return _judged(case, evidence=pair, verdict=verdict, readings=(reading,), roles=about.roles)


# -- both -----------------------------------------------------------------------------------------


def _with_cause(
    judged: JobResult, model: Model, case: ConformanceJob, cause: DivergenceCause
) -> JobResult:
    """Attach the run's source lines, those to look at first, and the claims that break."""
    return replace(
        judged,
        actions=actions(model),
        code={case.code.name: lines_in(cause)},
        place=cause.line.source_line if cause.line else None,
        lines=cause.lines,
        breaks={claim.name: claim.assumed for claim in cause.broken},
    )


def _judged(case: ConformanceJob, **found: Any) -> JobResult:
    manifest = case.manifest
    code = case.code
    known: Mapping[str, Any] = {"claims": (), **found}
    wrong = case.entry.name in code.mistakes if case.trace else code.expected == "diverges"
    family = "lifts" if manifest.lift(code.name) else "implementations"
    return JobResult(
        model=manifest.name,
        title=manifest.title,
        source=manifest.source,
        instance=case.entry.name,
        engine=case.engine,
        expected="wrong" if wrong else "right",
        violates=None,
        implementation=code.name,
        described=entry_in(manifest.path, family, code.name),
        **known,
    )
