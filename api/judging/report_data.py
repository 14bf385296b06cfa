"""Gathers a model's report data beyond verdicts: replays, conformance and line coverage."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from pathlib import Path

from quorate.checkers.code.interleaving.timeline import table_lines
from quorate.checkers.code.stages import CampaignStage
from quorate.checkers.code.switches import SwitchedOff
from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import PYTHON, PropertyVerdict
from quorate.checkers.specs.line_coverage import line_coverage
from quorate.checkers.specs.review.result import ReviewResult
from quorate.harness.judgement import ReplayVerdict, judge_replay, of_correct, shows_no_switch
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.replay import ReplayResult
from quorate.harness.user_errors import is_own
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.sources import class_file
from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.ir.nodes import Kind
from quorate.reports.contents import (
    DESIGN_HAS_ERROR,
    NOT_COMPARED,
    SPEC_ERROR,
    ConformanceRow,
    FaultDescription,
    FlawDescription,
    MissingPart,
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
from quorate.traces.trace import Outcome

from ..catalog.flaws import source_of, split_identifier
from ..catalog.loading import split
from ..catalog.manifest import Manifest
from ..catalog.model import Model
from ..catalog.named_code import replay_command
from ..catalog.registry import from_manifest, manifests
from ..catalog.settings import CheckSettings, resolve_settings
from ..catalog.texts.contents import SpecTexts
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
ALL_PARTS = "everything but the verdicts"
_ERRORS = UsageError, SpecErrors, SpecProblem
"""The errors in a user's files. Any other exception is our bug."""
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
    """Everything about a model whose instances were judged.

    The verdicts come first, and need none of the user's files. Each further part is added on its
    own. So an error costs only the parts that it is in, and the page names those as missing.
    """
    protocol = only_verdicts(manifest, judged)
    try:
        parts = _FurtherParts(manifest, from_manifest(manifest), judged, effort, cache)
    except _ERRORS as error:
        return lacking(protocol, ALL_PARTS, error)
    for name, add in parts.in_order():
        try:
            protocol = add(protocol)
        except _ERRORS as error:
            protocol = lacking(protocol, name, error)
    return protocol


def only_verdicts(manifest: Manifest, judged: Sequence[JobResult]) -> ProtocolReport:
    """The results of a model with what its manifest says of them, which decides their meaning."""
    cases = []
    for job in instances(judged):
        entry = manifest.instance(job.instance)
        flaws = tuple(FlawDescription("", name, name, "") for name in entry.flaws)
        cases.append(ReportedInstance(job, flaws, entry.control))
    return ProtocolReport(
        name=manifest.name,
        title=manifest.title,
        source=manifest.source,
        about=(),
        cases=tuple(cases),
        conformed=tuple(_code_row(job) for job in judged if _has_row(job)),
        code=tuple(implementations(judged)),
        untested=tuple(job for job in judged if job.has_only_doubts),
        out_of_reach=tuple(
            UnreachedFlaw(entry.name, entry.about, entry.source, entry.reason, entry.tried)
            for entry in manifest.out_of_reach
        ),
    )


def lacking(protocol: ProtocolReport, part: str, error: Exception) -> ProtocolReport:
    """A protocol that says that it lacks a part."""
    return replace(protocol, missing=(*protocol.missing, MissingPart(part, _headline(error))))


def _headline(error: object) -> str:
    """The first line of an error. The others may quote code that the page must not show."""
    return str(error).partition("\n")[0]


_AddPart = Callable[[ProtocolReport], ProtocolReport]


@dataclass
class _FurtherParts:
    """Adds the parts of a report that need the model. Each may raise one of the `_ERRORS`."""

    manifest: Manifest
    model: Model
    judged: Sequence[JobResult]
    effort: ReportLimits
    cache: bool

    def in_order(self) -> Iterator[tuple[str, _AddPart]]:
        """The parts with their names. The later ones read the runs."""
        yield "the descriptions of the flaws", self._flaws
        for number, job in enumerate(instances(self.judged)):
            yield f"the run of {job.instance}", partial(self._run_of_design, number)
        for number, job in enumerate(filter(_has_row, self.judged)):
            yield f"the run of {job.implementation}", partial(self._run_of_code, number, job)
        yield "the list of claims", self._claims
        yield "the description of the design", self._description
        yield "the assumptions", self._assumptions
        yield "the source", self._listing
        yield "the measures", self._measures
        yield "the review", self._review
        yield "the pictures", self._pictures

    @cached_property
    def _settings(self) -> CheckSettings:
        return resolve_settings(self.model)

    @cached_property
    def _instance(self) -> Instance:
        return runnable(self.model, self._settings.parameters, self._settings.flaws)

    @cached_property
    def _texts(self) -> SpecTexts:
        return self.model.texts(self._instance)

    def _flaws(self, protocol: ProtocolReport) -> ProtocolReport:
        known = _flaws(self.model)
        cases = (
            replace(case, flaws=tuple(known.get(flaw.switch, flaw) for flaw in case.flaws))
            for case in protocol.cases
        )
        return replace(protocol, cases=tuple(cases))

    def _run_of_design(self, number: int, protocol: ProtocolReport) -> ProtocolReport:
        cases = list(protocol.cases)
        job = cases[number].judged
        if (trace := _trace_of(job)) is not None:
            code = _code_of(self.model, job.instance, self.judged)
            cases[number] = replace(cases[number], shown=_shown(trace, code, self.judged))
        return replace(protocol, cases=tuple(cases))

    def _run_of_code(self, number: int, job: JobResult, protocol: ProtocolReport) -> ProtocolReport:
        rows = list(protocol.conformed)
        trace = job.counterexamples.get(job.implementation)
        if trace is not None and isinstance(test := job.evidence, ConformanceSummary):
            shown = _with_course(_shown(trace, job.implementation, self.judged), job, test)
            rows[number] = replace(rows[number], shown=shown)
        return replace(protocol, conformed=tuple(rows))

    def _claims(self, protocol: ProtocolReport) -> ProtocolReport:
        every_claim = replace(self._settings, properties=None, deadlock=False)
        return replace(protocol, declared=claims(self.model, every_claim))

    def _description(self, protocol: ProtocolReport) -> ProtocolReport:
        texts = self._texts
        configured = _configured(self.model, protocol.cases)
        files = dict.fromkeys(file for own in configured for file in own.files)
        data_files = [file for own in configured for file in own.data_files]
        return replace(
            protocol,
            about=texts.about,
            definitions=texts.definitions,
            comments=texts.comments,
            files={from_here(str(file)): texts.lines_of(file) for file in files if texts.lines_of},
            sources=(*map(str, [*files, *data_files]), *_imported_files(self.model)),
            glossary=self.model.glossary(self._instance),
        )

    def _assumptions(self, protocol: ProtocolReport) -> ProtocolReport:
        texts = self._texts
        conditions = self._instance.assumptions
        tried = premises(self.model, protocol.cases, texts.meanings, self.effort.trials, conditions)
        return replace(
            protocol,
            faults=tuple(_faults(self.model, self._instance, protocol.cases)),
            assumptions=(*(condition.text for condition in conditions), *texts.conditions),
            premises=(*tried, *map(_untried, texts.conditions)),
        )

    def _listing(self, protocol: ProtocolReport) -> ProtocolReport:
        if self.manifest.extends:
            return protocol
        entry = self._settings.entry.name if self._settings.entry else ""
        return replace(protocol, listing=_listing(self.model, self._instance, entry, self.effort))

    def _measures(self, protocol: ProtocolReport) -> ProtocolReport:
        entries = (entry for entry in self.manifest.measures if entry.fast or self.effort.slow)
        measured = (for_report(self.model, entry) for entry in entries if self.effort.seconds)
        return replace(protocol, measurements=tuple(measured))

    def _review(self, protocol: ProtocolReport) -> ProtocolReport:
        return replace(protocol, review=_review(self.model, protocol.cases, self.effort.trials))

    def _pictures(self, protocol: ProtocolReport) -> ProtocolReport:
        pictures = pictures_of(self.model, protocol.cases, self.effort.seconds, cache=self.cache)
        return replace(protocol, pictures=pictures)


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


def _trace_of(judged: JobResult) -> Path | ItfDocument | None:
    """The counterexample to show: one that is not expected, before the one that is."""
    found = judged.counterexamples
    unexpected = (trace for name, trace in found.items() if name != judged.violates)
    trace = next(unexpected, None) if judged.surprises else None
    return trace or found.get(judged.violates or "") or next(iter(found.values()), None)


def _code_of(model: Model, instance: str, judged: Sequence[JobResult]) -> str | None:
    """Choose the implementation to show: one with the bug, else the instance's, else the first.

    Free nodes take no steps of the spec, so they have runs of their own.
    """
    known = model.manifest.implementations if model.manifest else ()
    tried = [job for job in judged if job.engine == REPLAY and job.instance == instance]
    wrong = [job.implementation for job in tried if job.ci_verdict is CiVerdict.SURPRISING]
    own = model.for_instance(instance).instance(instance)
    names = [*wrong, own.implementation, *(entry.name for entry in known)]
    name = next((name for name in names if name), None)
    tests = (job.evidence for job in judged if job.implementation == name)
    return None if any(isinstance(test, NodeSummary) for test in tests) else name


def _shown(
    trace: Path | ItfDocument, implementation: str | None, judged: Sequence[JobResult]
) -> CounterexampleView:
    """A counterexample, replayed on an implementation if there is one and nothing prevents it."""
    loaded = replay.load(trace, anywhere=True)  # its code was judged just now
    replays: dict[str, ReplayResult] = {}
    readings: dict[str, ReplayVerdict] = {}
    obstacle = "" if implementation is None else _obstacle(loaded, implementation, judged)
    if implementation is not None and not obstacle:
        try:
            replays, readings = _replayed(loaded, implementation)
        except _ERRORS as error:
            obstacle = _headline(error)
    shown = counterexample(loaded.trace, loaded.instance, replays, readings)
    if implementation is None:
        return shown
    command = ""
    if replays and isinstance(trace, Path):
        command = replay_command(trace, loaded.trace.meta.model, implementation)
    return replace(shown, implementation=implementation, replay=command, not_compared=obstacle)


def _obstacle(loaded: replay.LoadedTrace, implementation: str, judged: Iterable[JobResult]) -> str:
    """The reason not to replay a trace on some code, if there is one.

    Code that has no result at all may have ended or blocked its process, and would do so again.
    """
    own = [job for job in judged if job.implementation == implementation and not job.is_untested]
    if own and not any(job.evidence for job in own):
        return _headline(own[0].problem or own[0].reason)
    if loaded.trace.meta.property_kind == SPEC_ERROR:  # Any right code follows such a run.
        return DESIGN_HAS_ERROR
    return ""


def _replayed(
    loaded: replay.LoadedTrace, implementation: str
) -> tuple[dict[str, ReplayResult], dict[str, ReplayVerdict]]:
    """The replays of a trace and their readings, by lane. Raises UsageError if one has failed."""
    about = loaded.trace.meta
    correct = replay.run(loaded, f"{implementation}{WITHOUT_FLAWS}")
    flawed = replay.run(loaded, implementation) if about.flaws else correct
    for result in (correct, flawed):
        if result.outcome in (Outcome.ADAPTER_ERROR, Outcome.DIVERGED_ON_SPEC):
            raise UsageError(result.reason)
    replays = {}
    readings = {}
    title = CODE if shows_no_switch(flawed, correct) else CORRECT
    if title == CORRECT:
        replays[FLAWED] = flawed.along(loaded.trace)
        readings[FLAWED] = judge_replay(about, flawed, correct)
    replays[title] = correct.along(loaded.trace)
    readings[title] = of_correct(about, correct, accepted=replay.accepted(loaded))
    return replays, readings


def _faults(
    model: Model, instance: Instance, cases: Sequence[ReportedInstance]
) -> Iterator[FaultDescription]:
    """The kinds of environment steps that were taken in instances without flaws.

    A fault that only occurs where no claim holds is not one that the design tolerates.
    """
    searched = [case.judged for case in cases if not (case.flaws or case.is_proof or case.error)]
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
    """An implementation that was driven through a state graph, without the run to a difference."""
    name = judged.implementation
    test = judged.evidence
    if isinstance(test, NodeSummary):
        return _of_nodes(judged, test)
    if not isinstance(test, ConformanceSummary):
        why = judged.problem or judged.reason
        return ConformanceRow(name, "", NOT_COMPARED, edges=0, driven=0, notes=(why,))
    result = test.result
    overlaps = test.result.overlaps
    notes = [f"in {counted(group.count, 'step')}, {group.happened}" for group in test.groups]
    gaps = *result.reasons, *sentences(OmissionKind.HIDDEN_STATE.each(result.never_shown))
    notes += gaps if judged.diverges else filter(None, [judged.reason])
    transitions = result.transitions
    names = ", ".join(instance.name for instance in transitions.instances)
    further = replace(result, transitions=replace(transitions, driven=0))
    return ConformanceRow(
        implementation=name,
        instance=judged.instance if name in judged.counterexamples else names,
        answer=_answer(judged, test.verdict.value),
        edges=transitions.edges,
        driven=transitions.driven,
        differing=_differing(test),
        notes=tuple(notes),
        tried="" if further.is_untried and not further.saved_failures else further.tried,
        overlapped=bool(overlaps and overlaps.cases),
        same_node=bool(overlaps and overlaps.same_node),
        guards=result.guards,
    )


def _differing(test: ConformanceSummary) -> int:
    """The number of the spec's transitions that were tried, and on which the code did not agree."""
    if test.result.failed_stage not in (None, CampaignStage.TRANSITIONS):
        return 0
    transitions = test.result.transitions
    failures = sum(group.count for group in test.groups if group.action and not group.beyond)
    return min(failures, transitions.edges - transitions.driven)


def _with_course(
    shown: CounterexampleView, judged: JobResult, test: ConformanceSummary
) -> CounterexampleView:
    """The run to a difference, with the timeline of its race and its database statements."""
    if (race := test.race) is not None and race.failure:
        lines = table_lines(race.failure.rows, _WIDE) if race.needs_lines else ()
        course = *race.failure.told, *lines
        shown = replace(shown, lanes=tuple(replace(lane, notes=course) for lane in shown.lanes))
    if table := tuple(statement_lines(judged.statements)):
        shown = replace(shown, lanes=tuple(replace(lane, statements=table) for lane in shown.lanes))
    return shown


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
        shown = replace(shown, command="", replay=first.replay or "", reasons=reasons)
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
