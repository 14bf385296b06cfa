"""Gathers a model's report data beyond verdicts: replays, conformance and line coverage."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.code.interleaving.timeline import table_lines
from quorate.checkers.code.switches import SwitchedOff
from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import PYTHON, PropertyVerdict
from quorate.checkers.specs.line_coverage import line_coverage
from quorate.checkers.specs.review.result import ReviewResult
from quorate.harness.judgement import judge_replay, of_correct, same_end
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.user_errors import is_own
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.sources import class_file
from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.ir.nodes import Kind
from quorate.reports.contents import (
    ConformanceRow,
    FaultDescription,
    FlawDescription,
    ModelAssumption,
    ProtocolReport,
    ReportedInstance,
    UnreachedFlaw,
)
from quorate.reports.counterexample import CounterexampleView, counterexample, run_of_nodes
from quorate.reports.implementations import implementations, instances
from quorate.reports.judged import CiVerdict, JobResult
from quorate.reports.listing import CoverageListing, listing
from quorate.reports.summaries import ConformanceSummary, NodeSummary, counted_nodes
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.omissions import OmissionKind, merged, sentences
from quorate.support.plurals import counted
from quorate.traces.display.statements import statement_lines
from quorate.traces.itf.document import ItfDocument

from ..catalog.flaws import source_of, split_identifier
from ..catalog.loading import split
from ..catalog.manifest import Manifest
from ..catalog.model import Model
from ..catalog.registry import from_manifest, manifests
from ..catalog.settings import resolve_settings
from ..running import replay
from ..running.conform import ENGINE
from ..running.instances import CORRECT as WITHOUT_FLAWS
from ..running.instances import runnable
from ..running.measure import for_report
from ..tested_code import files_behind
from .implementations import REPLAY
from .opening.pictures import pictures_of
from .premises import premises
from .reviewing import subject_of
from .specs import claims

FLAWED = "code with the flaw"
CORRECT = "code without the flaw"
CODE = "code"
"""The only lane beside a counterexample if the code has no switch for the flaw."""
_WIDE = 400  # columns of a race's table: a page wraps its lines, so none is cut
_FAULTS = *BY_ENVIRONMENT, Kind.TIMEOUT


@dataclass(frozen=True)
class ReportLimits:
    """Limits for measuring line coverage, and the seconds of `trials` of each kind.

    These are the checks without assumptions, and the review. The search for the pictures of a
    design also has `seconds`.
    """

    max_states: int = 100_000
    seconds: float = 10.0
    trials: float = 15.0
    slow: bool = False
    """True if a manifest's slow measures are taken too. Without `seconds`, none is."""


def protocol_of(
    manifest: Manifest, judged: Sequence[JobResult], effort: ReportLimits, *, cache: bool = True
) -> ProtocolReport:
    """Everything about a model whose instances were judged. Raises UsageError, SpecErrors."""
    model = from_manifest(manifest)
    flaws = _flaws(model)
    settings = resolve_settings(model)
    instance = runnable(model, settings.parameters, settings.flaws)
    entry = settings.entry.name if settings.entry else ""
    cases = tuple(
        _case(model, job, flaws, _code_of(model, job.instance, judged)) for job in instances(judged)
    )
    texts = model.texts(instance)
    configured = _configured(model, cases)
    files = dict.fromkeys(file for own in configured for file in own.files)
    data_files = [file for own in configured for file in own.data_files]
    tried = premises(model, cases, texts.meanings, effort.trials, instance.assumptions)
    return ProtocolReport(
        name=manifest.name,
        title=manifest.title,
        source=manifest.source,
        about=texts.about,
        cases=cases,
        faults=tuple(_faults(model, instance, cases)),
        assumptions=(*(condition.text for condition in instance.assumptions), *texts.conditions),
        conformed=tuple(_code_row(job) for job in judged if _has_row(job)),
        code=tuple(implementations(judged)),
        untested=tuple(job for job in judged if job.has_only_doubts),
        out_of_reach=tuple(
            UnreachedFlaw(entry.name, entry.about, entry.source, entry.reason, entry.tried)
            for entry in manifest.out_of_reach
        ),
        listing=None if manifest.extends else _listing(model, instance, entry, effort),
        declared=claims(model, replace(settings, properties=None, deadlock=False)),
        premises=(*tried, *map(_untried, texts.conditions)),
        definitions=texts.definitions,
        comments=texts.comments,
        files={from_here(str(file)): texts.lines_of(file) for file in files if texts.lines_of},
        sources=(*map(str, [*files, *data_files]), *_imported_files(model)),
        glossary=model.glossary(instance),
        measurements=tuple(
            for_report(model, entry)
            for entry in manifest.measures
            if effort.seconds and (entry.fast or effort.slow)
        ),
        review=_review(model, cases, effort.trials),
        pictures=pictures_of(model, cases, effort.seconds, cache=cache),
    )


def _untried(condition: str) -> ModelAssumption:
    told = "Not tried: constants that make it false are refused."
    return ModelAssumption(condition, "a condition on the constants", told=told)


def _configured(model: Model, cases: Iterable[ReportedInstance]) -> list[Model]:
    """The model in each of its configurations whose files can be read."""
    models = [model]
    for case in cases:
        with contextlib.suppress(UsageError, SpecErrors):  # The instance's verdict has the error.
            own = model.for_instance(case.judged.instance)
            if own.files:
                models.append(own)
    return models


def _imported_files(model: Model) -> Iterator[str]:
    for module in model.python_modules:
        if is_own(getattr(module, "__file__", None) or ""):
            yield from files_behind(module).files


def _review(model: Model, cases: Iterable[ReportedInstance], seconds: float) -> ReviewResult | None:
    """Review the instances that hold as they should, unless only CPython may run them."""
    held = (case for case in cases if case.holds and not case.flaws and not case.is_proof)
    names = [
        case.judged.instance
        for case in held
        if case.judged.result.engine != PYTHON or not model.language.compiles_ahead
    ]
    if names:  # The first configuration may be one that is meant to fail.
        model = model.for_instance(names[0])
    names = [entry.name for entry in model.instances if entry.name in names and not entry.violates]
    if not (names and seconds):
        return None
    from quorate.checkers.specs.review.engine import review

    return review(subject_of(model, instances=names), time_limit=seconds)


def without_more(manifest: Manifest, judged: Sequence[JobResult], problem: str) -> ProtocolReport:
    """A protocol with verdicts only, for a model that fails to load or kills its process."""
    return ProtocolReport(
        name=manifest.name,
        title=manifest.title,
        source=manifest.source,
        about=(f"Only verdicts are available: {problem}",),
        cases=tuple(ReportedInstance(job) for job in instances(judged)),
        code=tuple(implementations(judged)),
        untested=tuple(job for job in judged if job.has_only_doubts),
    )


def _flaws(model: Model) -> dict[str, FlawDescription]:
    """The flaws of a model. Their sources are its own manifest's, or that of a spec it extends."""
    own = model.manifest.flaws if model.manifest else {}
    others = () if own.keys() >= model.flaws.keys() else manifests().values()
    bases = {owner.__name__ for owner in model.classes}  # to load all models takes a second
    known = [
        model,
        *(from_manifest(manifest) for manifest in others if split(manifest.spec)[1] in bases),
    ]
    found = {}
    for switch, told in model.flaws.items():
        identifier, text = split_identifier(told)
        found[switch] = FlawDescription(identifier, switch, text, source_of(model, switch, known))
    return found


def _case(
    model: Model, judged: JobResult, flaws: dict[str, FlawDescription], code: str | None
) -> ReportedInstance:
    entry = model.for_instance(judged.instance).instance(judged.instance)
    found = judged.counterexamples
    unexpected = (trace for name, trace in found.items() if name != judged.violates)
    trace = next(unexpected, None) if judged.surprises else None
    trace = trace or found.get(judged.violates or "") or next(iter(found.values()), None)
    return ReportedInstance(
        judged=judged,
        flaws=tuple(flaws[name] for name in entry.flaws),
        control=entry.control,
        shown=None if trace is None else _shown(trace, code),
    )


def _code_of(model: Model, instance: str, judged: Iterable[JobResult]) -> str | None:
    """Choose the implementation to show: one with the bug, else the instance's, else the first."""
    known = model.manifest.implementations if model.manifest else ()
    tried = [job for job in judged if job.engine == REPLAY and job.instance == instance]
    wrong = [job.implementation for job in tried if job.ci_verdict is CiVerdict.SURPRISING]
    own = model.for_instance(instance).instance(instance)
    names = [*wrong, own.implementation, *(entry.name for entry in known)]
    return next((name for name in names if name), None)


def _shown(trace: Path | ItfDocument, implementation: str | None) -> CounterexampleView:
    """A counterexample, replayed on an implementation if there is one."""
    loaded = replay.load(trace, anywhere=True)  # its code was judged just now
    replays = {}
    readings = {}
    about = loaded.trace.meta
    with contextlib.suppress(UsageError):  # reported with the implementation's verdict
        if implementation is not None:
            correct = replay.run(loaded, f"{implementation}{WITHOUT_FLAWS}")
            flawed = replay.run(loaded, implementation) if about.flaws else correct
            title = CODE if same_end(flawed, correct) else CORRECT
            if title == CORRECT:
                replays[FLAWED] = flawed
                readings[FLAWED] = judge_replay(about, flawed, correct)
            replays[title] = correct
            readings[title] = of_correct(about, correct, accepted=replay.accepted(loaded))
    replays = {title: result.along(loaded.trace) for title, result in replays.items()}
    shown = counterexample(loaded.trace, loaded.instance, replays, readings)
    return replace(shown, implementation=implementation or "")


def _faults(
    model: Model, instance: Instance, cases: Sequence[ReportedInstance]
) -> Iterator[FaultDescription]:
    """The kinds of environment steps that were taken in instances without flaws.

    A fault that only occurs where no claim holds is not one that the design tolerates.
    """
    searched = [case.judged for case in cases if not (case.flaws or case.is_proof)]
    holding = [job for job in searched if PropertyVerdict.HOLDS in job.result.properties.values()]
    correct = holding or searched
    taken = {
        action for job in correct for action, times in job.result.search.coverage.items() if times
    }
    given = (job.check.inputs.parameters for job in correct)
    switched = {name for parameters in given for name, value in parameters.items() if value is True}
    kinds = dict(model.step_kinds(instance))
    if model.manifest:  # Another configuration of a module may have other actions.
        kinds |= model.manifest.kinds
    for kind in _FAULTS:
        actions = [name for name, own in kinds.items() if own is kind]
        switches = [f"{name}=true" for name in switched if model.fault_switches.get(name) is kind]
        if found := [name for name in actions if name in taken] or switches:
            yield FaultDescription(kind.value, tuple(found))


def _has_row(judged: JobResult) -> bool:
    """True for a campaign, and for a failed replay on free nodes, which has a run of its own."""
    return judged.engine == ENGINE or (isinstance(judged.evidence, NodeSummary) and judged.diverges)


def _answer(judged: JobResult, word: str) -> str:
    """The word of a campaign's verdict, unless its doubts speak against that."""
    if not judged.stopping_doubts:
        return word
    return "diverged" if judged.ci_verdict is CiVerdict.SURPRISING else judged.ci_verdict.value


def _code_row(judged: JobResult) -> ConformanceRow:
    """The row of a test of code, with its evidence."""
    return replace(
        _conformed(judged),
        evidence=judged.code_evidence,
        switched_off=tuple(_switched_off(judged)),
    )


def _switched_off(judged: JobResult) -> Iterator[SwitchedOff]:
    """The settings of a campaign, its declared actions, and the doubts that are accepted of it."""
    test = judged.evidence
    if not isinstance(test, ConformanceSummary | NodeSummary):
        return
    yield from test.result.switched_off
    for action in test.result.evidence.actions:
        if action.is_declared:
            yield SwitchedOff(f"plays: {action.action}", "no code has to run in it", action.because)
    if judged.expected == "wrong":
        yield SwitchedOff('expected = "diverges"', "the listed divergences are no failures")
    for doubt in merged(omission for omission in judged.omissions if omission.accepted):
        yield SwitchedOff(f"accepted_doubts: {doubt.kind.name.lower()}", str(doubt), doubt.accepted)


def _conformed(judged: JobResult) -> ConformanceRow:
    """An implementation that was driven through a state graph, with the run to a difference."""
    name = judged.implementation
    test = judged.evidence
    if isinstance(test, NodeSummary):
        return _of_nodes(judged, test)
    if not isinstance(test, ConformanceSummary):
        answer = judged.verdict.value if judged.verdict else "not compared"
        why = judged.problem or judged.reason
        return ConformanceRow(name, judged.instance, answer, edges=0, driven=0, notes=(why,))
    result = test.result
    overlaps = test.result.overlaps
    notes = [f"in {counted(group.count, 'step')}, {group.happened}" for group in test.groups]
    gaps = *result.reasons, *sentences(OmissionKind.HIDDEN_STATE.each(result.never_shown))
    notes += gaps if judged.diverges else filter(None, [judged.reason])
    trace = judged.counterexamples.get(name)
    shown = None if trace is None else _shown(trace, name)
    if shown and (race := test.race) is not None and race.failure:
        lines = table_lines(race.failure.rows, _WIDE) if race.needs_lines else ()
        course = *race.failure.told, *lines
        shown = replace(shown, lanes=tuple(replace(lane, notes=course) for lane in shown.lanes))
    if shown and (table := tuple(statement_lines(judged.statements))):
        shown = replace(shown, lanes=tuple(replace(lane, statements=table) for lane in shown.lanes))
    return ConformanceRow(
        implementation=name,
        instance=judged.instance
        if shown
        else ", ".join(instance.name for instance in result.transitions.instances),
        answer=_answer(judged, test.verdict.value),
        edges=result.transitions.edges,
        driven=result.transitions.driven,
        notes=tuple(notes),
        tried=result.tried,
        shown=shown,
        overlapped=bool(overlaps and overlaps.cases),
        same_node=bool(overlaps and overlaps.same_node),
        guards=result.guards,
    )


def _of_nodes(judged: JobResult, test: NodeSummary) -> ConformanceRow:
    """A campaign or a replay on free nodes, with the run of its first failure."""
    replayed = "" if judged.engine == ENGINE else judged.instance
    notes = [failure.headline for failure in test.failures] or [test.reason]
    if test.happened:
        notes.append(f"events and faults: {', '.join(test.happened)}")
    shown = None
    for first in test.failures[:1]:
        shown = run_of_nodes(first.trace, test.hosts, first.why)
        reasons = () if first.why else first.details
        shown = replace(shown, command=first.replay or "", reasons=reasons)
    return ConformanceRow(
        implementation=judged.implementation,
        instance=replayed or counted_nodes(test.sizes),
        answer=_answer(judged, test.verdict.value),
        edges=0,
        driven=0,
        notes=(*notes, test.claims_judged(brief=False)),
        shown=shown,
        tried="" if test.tried in test.reason else test.tried,
        has_nodes=True,
        replayed=replayed,
    )


def _listing(
    model: Model, instance: Instance, entry: str, effort: ReportLimits
) -> CoverageListing | None:
    """Measure line coverage; None if the spec is not compiled, or a step fails."""
    if not (instance.compiled and effort.seconds):
        return None
    path = Path(class_file(model.spec))
    try:
        lines = line_coverage(instance, max_states=effort.max_states, time_limit=effort.seconds)
    except (SpecProblem, CapacityLimitReached):
        return None
    return listing(path, from_here(str(path)), entry, lines)
