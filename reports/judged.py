"""The input of all reports: results together with their expectations."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from pathlib import Path

from quorate.checkers.result import EVERY_STATE, CheckResult, Verdict, premises, with_stop_kind
from quorate.harness.evidence.summary import Evidence
from quorate.harness.judgement import ReplayVerdict
from quorate.support.limits import Limit, kind_of
from quorate.support.omissions import (
    CodeLine,
    Omission,
    SourceLine,
    Variant,
    omission_keys,
)
from quorate.support.omissions.acceptances import AcceptedDoubt, with_reasons
from quorate.support.results import Status, TestedCode, VerdictEnum, status_with, stopping_doubts
from quorate.traces.itf.document import ItfDocument
from quorate.traces.itf.untyped import as_trace
from quorate.traces.statements import StatementRow
from quorate.traces.trace import Trace

from .json_objects import Json, check_json, conformance_json, nodes_json, replay_pair_json
from .summaries import (
    CheckSummary,
    ConformanceSummary,
    FlawVerdict,
    NodeSummary,
    ReplayPair,
    RunInputs,
)


class CiVerdict(VerdictEnum):
    """A result compared with the manifest's expectation.

    EXPECTED: as it should be, which may be a flaw that was found. SURPRISING: another verdict,
    another property, other counts. INCONCLUSIVE: a limit was reached, or a doubt is not
    accepted. FAILED: it cannot be judged.
    """

    EXPECTED = "expected", Status.HOLDS
    SURPRISING = "surprising", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE
    FAILED = "failed", Status.USAGE


class FurtherWork(StrEnum):
    """The `engine` of a result that has only doubts: of earlier claims, a measure or a review."""

    SINCE = "since"
    MEASURE = "measure"
    REVIEW = "review"


@dataclass(frozen=True)
class PropertySource:
    """A property as its author wrote it. `kind` is as in `PropertyKind`, or `refinement`.

    `file` and `line` are where it is defined; a file of the project is relative to its folder.
    """

    name: str
    kind: str
    text: str
    file: str
    line: int


@dataclass(frozen=True)
class JobResult:
    """The result for one instance of a manifest.

    `model`, `title`, `source`, `expected` and `violates` come from the manifest, and `surprises`
    lists the differences from it. `verdict` and `reason` rest on the `evidence`; if the check could
    not run, there is no verdict, and `problem` and `place` give the error. `cached` marks a reused
    verdict.

    `traces` has the counterexample files by claim. Those that could not be saved are
    `in_memory`, with the reason in `unsaved`. `actions` locates the spec's actions, and `code` the
    implementation's functions for each step of each counterexample. `roles` name its life lines.

    If `implementation` is set, the result is for that code, and `engine` is `conform` or `replay`.
    `readings` interpret the replays, first without the flaw. `expected` is `right`, or `wrong` for
    a known bug. `breaks` has the claims that are false of the code's state where it diverges, each
    with the hidden variables that were taken from the spec. `lines` are those of the code to look
    at, best first; the first is also the `place`. `details` continue the `surprises` after those
    lines, as with the timeline of a race.
    """

    model: str
    title: str
    source: str
    instance: str
    engine: str
    expected: str
    violates: str | None
    claims: tuple[PropertySource, ...]
    evidence: CheckSummary | ConformanceSummary | ReplayPair | NodeSummary | None = None
    verdict: VerdictEnum | None = None
    reason: str = ""
    surprises: tuple[str, ...] = ()
    traces: Mapping[str, Path] = field(default_factory=dict)
    problem: str = ""
    cached: bool = False
    actions: Mapping[str, SourceLine] = field(default_factory=dict)
    place: SourceLine | None = None
    code: Mapping[str, Sequence[Sequence[SourceLine]]] = field(default_factory=dict)
    described: SourceLine | None = None
    implementation: str = ""
    listed_as: str = ""
    """The instance that a campaign is listed under, in whichever of its instances it ends."""
    readings: tuple[ReplayVerdict, ...] = ()
    unsaved: str = ""
    in_memory: Mapping[str, ItfDocument] = field(default_factory=dict)
    roles: Mapping[str, str] = field(default_factory=dict)
    spec_errors: tuple[dict[str, object], ...] = ()
    """The `problem` as JSON data, if it is in the spec."""
    breaks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    lines: tuple[CodeLine, ...] = ()
    details: tuple[str, ...] = ()
    is_untested: bool = False
    """True for a spec or code that has no instance. It gets a doubt in place of a verdict."""
    doubts_without_evidence: tuple[Omission, ...] = ()
    """The doubts of further work, or about code whose process had to be killed."""
    statements: tuple[StatementRow, ...] = ()
    """The requests to servers in the steps at which the code diverges."""
    printed: tuple[str, ...] = ()
    """The output of the code in the run in which it diverges. Only the terminal shows it."""
    tested: TestedCode = field(default_factory=TestedCode)
    """The files of the implementation."""
    further_doubts: tuple[Omission, ...] = ()
    """The doubts about the whole command, which a project's first result carries."""
    accepted: tuple[AcceptedDoubt, ...] = ()
    """The manifest's acceptances that apply to this result."""
    unneeded: tuple[AcceptedDoubt, ...] = ()
    """The manifest's acceptances that no doubt needs, which a model's first result carries."""
    is_gated: bool = False
    """True if the acceptances are applied, so that any other doubt keeps it from passing."""
    has_own_manifest: bool = True
    """False if the user has no manifest to edit, and accepts doubts in `[tool.quorate]`."""

    def __post_init__(self) -> None:
        object.__setattr__(self, "reason", with_stop_kind(self.reason))

    @property
    def is_further_work(self) -> bool:
        """True for the doubts of earlier claims, a measure or a review."""
        return self.engine in tuple(FurtherWork)

    @property
    def has_only_doubts(self) -> bool:
        """True if it has doubts in place of a verdict."""
        return self.is_untested or self.is_further_work

    @property
    def counterexamples(self) -> Mapping[str, Path | ItfDocument]:
        """All counterexamples by claim, saved or not."""
        return {**self.traces, **self.in_memory}

    def decoded(self, document: ItfDocument) -> Trace:
        """A counterexample, as far as it can be read without its spec. Raises TraceError."""
        trace = as_trace(document)
        return replace(trace, meta=replace(trace.meta, roles=self.roles))

    @property
    def check(self) -> CheckSummary:
        """The check of the spec; an empty one if none has run."""
        if isinstance(self.evidence, CheckSummary):
            return self.evidence
        return CheckSummary.unanswered(RunInputs(self.model), self.engine, self.problem)

    @property
    def result(self) -> CheckResult:
        """The engine's result of that check."""
        return self.check.result

    @property
    def interrupted(self) -> bool:
        """True if the user has stopped the job, or the run before its turn."""
        return kind_of(self.reason) is Limit.INTERRUPT or self.result.interrupted

    @property
    def code_evidence(self) -> Evidence:
        """The lines and actions that a campaign has run; none if a failure has cut it short."""
        test = self.evidence
        if not isinstance(test, ConformanceSummary | NodeSummary):
            return Evidence()
        has_failed = test.verdict.status in (Status.VIOLATED, Status.USAGE)
        return Evidence() if has_failed else test.result.evidence

    @property
    def command(self) -> str:
        """The command that repeats the run, or an empty string."""
        found = self.evidence
        about = found if isinstance(found, ReplayPair | None) else found.inputs
        return (about and about.command) or ""

    @property
    def seconds(self) -> float:
        """The time of the search, the campaign or the replays."""
        found = self.evidence
        timed = found.result if isinstance(found, CheckSummary) else found
        return timed.seconds if timed else 0.0

    @property
    def reported_omissions(self) -> tuple[Omission, ...]:
        """The omissions of the verdict, before the manifest has accepted any."""
        if self.is_untested:
            kind = Variant.UNTESTED_CODE if self.implementation else Variant.NO_INSTANCE
            return (kind.of(self.reason), *self.further_doubts)
        own = self.evidence.omissions if self.evidence else self.doubts_without_evidence
        return (*own, *self.tested.doubts, *self.further_doubts)

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The omissions of the verdict. An accepted doubt has its reason."""
        return tuple(with_reasons(self.reported_omissions, self.accepted))

    @property
    def stopping_doubts(self) -> tuple[Omission, ...]:
        """The doubts that keep a result from passing which is otherwise as expected."""
        if not self.is_gated or self.as_expected is not CiVerdict.EXPECTED:
            return ()
        return stopping_doubts(self.omissions, is_gate=True)

    @property
    def document(self) -> Json:
        """The JSON object of the check, the conformance test or the replays."""
        found = self._document()
        if self.accepted and "doubts" in found:
            found["doubts"] = omission_keys(self.omissions)["doubts"]
        return found

    def _document(self) -> Json:
        told = {"verdict": self.verdict.value, "reason": self.reason} if self.verdict else {}
        match self.evidence:
            case CheckSummary():
                return check_json(self.evidence)
            case ConformanceSummary():
                return conformance_json(self.evidence) | told
            case NodeSummary():
                return nodes_json(self.evidence)
            case ReplayPair():
                return replay_pair_json(self.evidence) | told
        return told

    @property
    def premises(self) -> dict[str, list[str]]:
        """The assumptions of each liveness property, and if a run satisfies them."""
        assumed = self.result.assumed
        fair = self.result.claims.fair_runs
        found = {name: premises(texts, fair.get(name)) for name, texts in assumed.items()}
        for name, text in self.result.claims.remarks:
            if name in found:
                found[name].append(text)
        return found

    @property
    def claims_nothing(self) -> bool:
        """True if the search completed without checking any claim."""
        return self.verdict is Verdict.HOLDS and not self.result.properties

    @property
    def covered(self) -> str:
        """The scope of a `holds` verdict that does not cover every state; otherwise empty."""
        told = self.result.covered
        return told if self.verdict is Verdict.HOLDS and told != EVERY_STATE else ""

    @property
    def ci_verdict(self) -> CiVerdict:
        """The verdict compared with the expectation and with its doubts."""
        if not (doubts := self.stopping_doubts):
            return self.as_expected
        return next(verdict for verdict in CiVerdict if verdict.status is status_with(doubts))

    @property
    def as_expected(self) -> CiVerdict:
        """The verdict compared with the expectation alone."""
        if self.has_only_doubts:
            return CiVerdict.EXPECTED
        if self.problem or self.verdict is None:
            return CiVerdict.FAILED
        if self.verdict.status is Status.INCONCLUSIVE:
            return CiVerdict.INCONCLUSIVE
        return CiVerdict.SURPRISING if self.surprises else CiVerdict.EXPECTED

    @property
    def diverges(self) -> bool:
        """True for code that leaves its spec, in a conformance test or a replay."""
        test = self.evidence
        if isinstance(test, ConformanceSummary | NodeSummary):
            return test.verdict.status is Status.VIOLATED
        return self.verdict is FlawVerdict.DIFFERS
