"""Judges one instance of a manifest, for reports and pipelines."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer.compiled import restricted_to
from quorate.checkers.specs.explorer.queries.structure import SpecDigests, spec_digests
from quorate.checkers.specs.second_opinion.aliasing import may_differ
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.reports.judged import JobResult, PropertySource
from quorate.reports.summaries import CheckSummary, RunInputs
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.omissions import SourceLine
from quorate.traces.itf.document import ItfDocument

from ..cache.entries import source_digest
from ..catalog.expectations import for_violated_part, unknown_violation, unmet_expectations
from ..catalog.locations import actions, entry_in
from ..catalog.manifest import DEADLOCK, InstanceEntry, Manifest
from ..catalog.model import Model
from ..catalog.registry import from_manifest
from ..catalog.settings import CheckSettings, resolve_settings, with_inductive
from ..running.check import run
from ..running.engines import EXPLORE, INDUCTION, PROVE, CheckLimits
from ..running.instances import build, runnable
from ..running.results import CheckReport
from ..running.saving import in_memory
from ..spec_errors import entries_of, failures_of
from .cached_verdicts import (
    CachedVerdict,
    VerdictCacheQuery,
    cached_digests,
    cached_verdict,
    store_digests,
    store_verdict,
)


@dataclass(frozen=True)
class SpecCheckJob:
    """An instance and the engine to check it with."""

    manifest: Manifest
    entry: InstanceEntry
    engine: str = EXPLORE

    @property
    def name(self) -> str:
        """Display name: model and instance."""
        return f"{self.manifest.name}/{self.entry.name}"

    def failed(self, problem: str, place: SourceLine | None = None) -> JobResult:
        """The result for a case that could not be run."""
        return _judged(self, problem=problem, place=place)

    def unanswered(self, reason: str) -> JobResult:
        """The result for a case that hit a limit."""
        entry = self.entry
        inputs = RunInputs(self.manifest.name, entry.name, entry.parameters, entry.flaws)
        check = CheckSummary.unanswered(inputs, self.engine, reason)
        return _judged(self, evidence=check, verdict=Verdict.INCONCLUSIVE, reason=reason)


def cases_of(manifests: Iterable[Manifest], *, slow: bool = False) -> list[SpecCheckJob]:
    """All instances of manifests; those that are not `fast` only with `slow`."""
    return [
        SpecCheckJob(manifest, entry)
        for manifest in manifests
        for entry in manifest.instances
        if entry.fast or slow
    ]


def proof_of(manifest: Manifest) -> SpecCheckJob:
    """The proof of a manifest's `inductive`. That of a module is about its first instance."""
    engine = PROVE if manifest.module is None else INDUCTION
    return SpecCheckJob(manifest, manifest.instances[0], engine)


def unchecked_specs(manifests: Iterable[Manifest]) -> list[JobResult]:
    """A result with a doubt for each manifest that has a spec of its own, and no instance."""
    return [
        replace(unreadable(manifest.path, ""), model=manifest.name, is_untested=True)
        for manifest in manifests
        if not (manifest.instances or manifest.extends or manifest.runs)
    ]


def unreadable(path: Path, problem: str) -> JobResult:
    """The result that represents an unusable manifest."""
    return JobResult(
        model=str(path),
        title="",
        source="",
        instance="",
        engine=EXPLORE,
        expected="",
        violates=None,
        claims=(),
        problem=problem,
        described=SourceLine(from_here(str(path.absolute())), 1),
    )


def judge(
    case: SpecCheckJob, limits: CheckLimits, trace_dir: Path, *, cache: bool = True
) -> JobResult:
    """Check an instance as its manifest defines it; errors are returned in `problem`.

    With `cache`, an earlier verdict for an equivalent spec is reused.
    """
    try:
        question = _question(case, limits)
        model = question.model
        settings = question.settings
        source = source_digest(model) if cache else None
        make = build if case.engine == PROVE else runnable
        instance = make(model, settings.parameters, settings.flaws)
        means = None
        if cache and case.engine == EXPLORE and (means := _meaning(instance, settings, source)):
            store_digests(question, means, source)
            known = cached_verdict(question, means, trace_dir)
            if known is not None:
                return _told(case, question, known)
        report = run(
            model,
            settings,
            engine=case.engine,
            limits=limits,
            trace_dir=trace_dir,
            quiet=True,
            instance=instance,
            explains=case.entry.expected != Verdict.INCONCLUSIVE.value,
        )
    except SpecErrors as error:
        span = error.diagnostics[0].span
        place = None if span is None else SourceLine(from_here(span.file), span.line)
        return replace(case.failed(str(error), place), spec_errors=entries_of(error))
    except (UsageError, SpecProblem) as error:
        return replace(case.failed(str(error)), spec_errors=entries_of(error))
    limited = report.result.verdict is Verdict.INCONCLUSIVE
    violated = [violation.property for violation in report.result.violations]
    entry = for_violated_part(case.entry, report.model, violated)
    found = () if limited else tuple(unmet_expectations(entry, report.result))
    if found and (misspelt := unknown_violation(entry, report.model, report.result)):
        return case.failed(f"violates: {misspelt}")
    # A busy machine may be their obstacle.
    opinions = report.result.compilation.second_opinion, report.result.compilation.coroutines
    has_obstacle = any(opinion and opinion.obstacle for opinion in opinions)
    if means and not (limited or found or report.unsaved or has_obstacle):
        store_verdict(question, means, report)
    told = _told(case, question, CachedVerdict(report.summary(), report.saved), found)
    told = replace(told, unsaved=report.unsaved, in_memory=_not_saved(report))
    if not found:
        return told
    return replace(told, code=_code(case, model, report), spec_errors=failures_of(report.result))


def _meaning(instance: Instance, settings: CheckSettings, source: str | None) -> SpecDigests | None:
    """The key of a verdict. Where equal IR may hide a copy or a `finally`, the source counts."""
    if not instance.compiled:
        # A class that CPython runs may read anything. Without one, the sources say it all.
        if source is None or instance.spec is not None:
            return None
        asked = sorted(instance.parameters.items()), settings.properties
        return SpecDigests(structure=f"{source} {asked}", names="", places="")
    means = spec_digests(restricted_to(instance.ir, settings.properties))
    if not (may_differ(instance) or instance.processes):
        return means
    return None if source is None else replace(means, structure=f"{means.structure} {source}")


def _not_saved(report: CheckReport) -> dict[str, ItfDocument]:
    """The unsaved counterexamples by property, so that they can still be replayed."""
    found = {}
    for violation in (*report.result.proof.counterexamples, *report.result.violations):
        trace = violation.trace
        if trace is not None and violation.property not in report.saved:
            instance = report.instance
            if instance.compiled:
                instance = build(report.model, trace.meta.parameters, report.settings.flaws)
            found[violation.property] = in_memory(trace, instance)
    return found


def _code(
    case: SpecCheckJob, model: Model, report: CheckReport
) -> dict[str, tuple[tuple[SourceLine, ...], ...]]:
    """The lines of code that counterexamples run through, by property, if there is code."""
    names = [case.entry.implementation, *(code.name for code in case.manifest.implementations)]
    name = next((name for name in names if name), None)
    traces = {
        violation.property: violation.trace
        for violation in report.result.violations
        if violation.trace
    }
    if name is None or not traces:
        return {}
    from .code_lines import code_lines

    return {
        claim: code_lines(model, name, report.instance, trace) for claim, trace in traces.items()
    }


def recalled(
    cases: Sequence[SpecCheckJob], limits: CheckLimits, trace_dir: Path
) -> list[JobResult | None]:
    """Return cached results for one manifest's instances if its sources are unchanged."""
    try:
        questions = [_question(case, limits) for case in cases]
        models = {(asked.model.name, asked.model.options): asked.model for asked in questions}
        sources = {key: source_digest(model) for key, model in models.items()}
    except (UsageError, SpecErrors, SpecProblem):
        return [None] * len(cases)  # reported when the cases are judged
    found: list[JobResult | None] = []
    for case, question in zip(cases, questions, strict=True):
        source = sources[question.model.name, question.model.options]
        means = cached_digests(question, source) if case.engine == EXPLORE else None
        known = None if means is None else cached_verdict(question, means, trace_dir)
        found.append(None if known is None else _told(case, question, known))
    return found


def _question(case: SpecCheckJob, limits: CheckLimits) -> VerdictCacheQuery:
    model = from_manifest(case.manifest).for_instance(case.entry.name)
    settings = resolve_settings(model, instance=case.entry.name)
    if case.engine == INDUCTION:  # The search of the same instance decides the other claims.
        model, settings = with_inductive(model, settings)
        names = model.properties if settings.properties is None else settings.properties
        invariants = (name for name in names if model.properties[name].kind == "always")
        settings = replace(settings, properties=tuple(invariants), deadlock=False)
    return VerdictCacheQuery(model, settings, case.entry, limits)


def _told(
    case: SpecCheckJob,
    question: VerdictCacheQuery,
    known: CachedVerdict,
    surprises: tuple[str, ...] = (),
) -> JobResult:
    violated = [violation.property for violation in known.check.violations]
    return _judged(
        case,
        violates=for_violated_part(case.entry, question.model, violated).violates,
        claims=claims(question.model, question.settings),
        actions=actions(question.model),
        roles=question.model.roles,
        evidence=known.check,
        verdict=known.check.result.verdict,
        reason=known.check.result.reason,
        surprises=surprises,
        traces=dict(known.traces),
        cached=known.earlier,
    )


def _judged(case: SpecCheckJob, **found: Any) -> JobResult:
    manifest = case.manifest
    entry = case.entry
    return JobResult(
        model=manifest.name,
        title=manifest.title,
        source=manifest.source,
        instance=entry.name,
        engine=case.engine,
        expected=entry.expected,
        described=entry_in(manifest.path, "instances", entry.name),
        **{"claims": (), "violates": entry.violates, **found},
    )


def claims(model: Model, settings: CheckSettings) -> tuple[PropertySource, ...]:
    """The properties that a check is about, as their authors wrote them."""
    names = settings.properties if settings.properties is not None else tuple(model.properties)
    found = []
    for name in names:
        info = model.properties[name]
        place = model.place_of(name)
        found.append(PropertySource(name, info.kind, info.text, place.file, place.line))
    if settings.deadlock:
        found.append(PropertySource(DEADLOCK, DEADLOCK, "Some step is always possible.", "", 0))
    return tuple(found)
