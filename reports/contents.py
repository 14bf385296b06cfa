"""The data model of the HTML report."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum
from functools import cached_property

from quorate.checkers.code.conformance.tested_guards import TestedGuard
from quorate.checkers.code.switches import SwitchedOff
from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.review.result import ReviewResult
from quorate.harness.evidence.summary import Evidence
from quorate.support.omissions import (
    Omission,
    OmissionKind,
    as_limits,
    merged,
    within,
)
from quorate.support.omissions.omission import BaseKind
from quorate.support.results import Status
from quorate.traces.itf.document import ItfDocument
from quorate.traces.itf.untyped import as_trace
from quorate.traces.trace import Trace

from .counterexample import CounterexampleView
from .doubts import omissions_of
from .implementations import ImplementationResults
from .judged import CiVerdict, JobResult, PropertySource
from .listing import CoverageListing
from .measures import MarkovReport
from .pictures.design import DesignPictures
from .summaries import NodeSummary, NodeVerdict

GOOD = ("holds", "reached")
NOT_CHECKED = "not checked"
NOT_COMPARED = "not compared"
DESIGN_HAS_ERROR = "the design has an error"
SPEC_ERROR = "bounds"
"""The name and kind of the "violation" with which a search reports an error in the spec."""
_VERDICTS = ("violated", "unreached", "inconclusive", "limited", *GOOD, NOT_CHECKED)
_OF_ONE_SEARCH = OmissionKind.OTHER_PARAMETERS, OmissionKind.FLAW
"""Limits that apply to a single search, but not to the report as a whole."""
_REPLAYS = "the replays of counterexamples"


@dataclass(frozen=True)
class FlawDescription:
    """A known flaw: optional identifier, switch name, description and source."""

    identifier: str
    switch: str
    text: str
    source: str


@dataclass(frozen=True)
class MissingPart:
    """A part of the page that an error has kept from being gathered."""

    name: str
    error: str


@dataclass(frozen=True)
class ReportedLimit:
    """Some things of one kind that were not checked, and the `meaning` of that.

    `where` names the instances, if the others do not have the limit.
    """

    kind: BaseKind
    text: str
    meaning: str
    where: tuple[str, ...] = ()


@dataclass(frozen=True)
class ReportedInstance:
    """An instance, its flaws, and the counterexample that was found. `control` says why nothing
    breaks where a reader would expect it.
    """

    judged: JobResult
    flaws: tuple[FlawDescription, ...] = ()
    control: str = ""
    shown: CounterexampleView | None = None

    @property
    def holds(self) -> bool:
        """True if properties were checked and all of them hold."""
        return self.judged.verdict is Verdict.HOLDS and not self.judged.claims_nothing

    @property
    def is_broken(self) -> bool:
        """True if a violation was expected or found. An error in the spec is none."""
        is_expected = self.judged.expected in (Verdict.VIOLATED.value, Verdict.ERROR.value)
        return is_expected or bool(self.shown and self.violated)

    @property
    def error(self) -> str:
        """The error that stands in place of a verdict, or an empty string."""
        return error_of(self.judged)

    @property
    def violated(self) -> str:
        """The claim that was seen to be violated, whatever the manifest expects; or else empty."""
        violations = self.judged.check.violations
        names = [one.property for one in violations if not (self.error and one.kind == SPEC_ERROR)]
        if self.shown and not self.error:
            return self.shown.property
        return next((name for name in (self.judged.violates or "", *names) if name in names), "")

    @property
    def why_undecided(self) -> str:
        """The reason why its search has left claims without a verdict."""
        if self.error:
            return DESIGN_HAS_ERROR
        violations = self.judged.check.violations
        if violations and not self.judged.reason:
            return f"the search stopped at a violation of {violations[0].property}"
        return self.judged.reason or "the search gave no verdict on it"

    @property
    def is_proof(self) -> bool:
        """True if the result is a proof, which a search of the same instance stands beside."""
        return bool(self.judged.result.proof.obligations)

    @property
    def is_unfinished_proof(self) -> bool:
        """True for a proof without an answer. `ci` runs none, so it does not stop a report."""
        job = self.judged
        is_open = job.as_expected is CiVerdict.INCONCLUSIVE and not job.interrupted
        has_failed = any(part.answer == "failed" for part in job.result.proof.obligations)
        return job.engine in ("prove", "induction") and is_open and not has_failed


@dataclass(frozen=True)
class FaultDescription:
    """A kind of environment step, with its actions."""

    kind: str
    actions: tuple[str, ...]


@dataclass(frozen=True)
class ConformanceRow:
    """A conformance result: of the instance's `edges`, `driven` agreed and `differing` did not.

    `answer` is the verdict, `notes` list differences and omissions, and `shown` is the shortest run
    to a divergence. `overlapped` is true if races were tried, too, and `same_node` if that
    includes those within a node. `tried` is the campaign's other work, in words.
    """

    implementation: str
    instance: str
    answer: str
    edges: int
    driven: int
    notes: tuple[str, ...]
    shown: CounterexampleView | None = None
    overlapped: bool = False
    same_node: bool = False
    guards: tuple[TestedGuard, ...] = ()
    tried: str = ""
    has_nodes: bool = False
    replayed: str = ""
    """The instance along whose counterexample free nodes have failed; empty for a campaign."""
    evidence: Evidence = field(default_factory=Evidence)
    sources: Mapping[str, Mapping[int, str]] | None = None
    """The lines to show of each file of the `evidence`, by their numbers, if that is asked for."""
    switched_off: tuple[SwitchedOff, ...] = ()
    differing: int = 0

    @property
    def key(self) -> str:
        """The name of the row among those of its protocol."""
        return f"{self.implementation}/{self.replayed}" if self.replayed else self.implementation


@dataclass(frozen=True)
class NodeClaims:
    """The verdicts of a campaign on free nodes, claim by claim."""

    test: NodeSummary

    @property
    def names(self) -> tuple[str, ...]:
        """The claims that were judged, including those that exist only for running code."""
        coverage = self.test.result.coverage
        return (*coverage.judged, *coverage.judged_in_part)

    def verdict(self, claim: str) -> tuple[str, str]:
        """A word for a claim, and its scope or reason."""
        coverage = self.test.result.coverage
        if any(failure.name == claim for failure in self.test.failures):
            return "violated", ""
        if claim in coverage.reached:
            return "reached", ""
        if claim in coverage.unreached:
            return "inconclusive", "no run has reached it"
        if claim in coverage.judged_in_part:
            return "inconclusive", "only a part was judged"
        if claim in coverage.of_the_design:
            return NOT_CHECKED, "no finite run decides it"
        if claim not in coverage.judged:
            return NOT_CHECKED, ""
        if self.test.verdict is NodeVerdict.PASSED:
            return "passed", "in the runs that were tried"
        return "inconclusive", "not broken, but the campaign has not passed"


@dataclass(frozen=True)
class UnreachedFlaw:
    """A known flaw that no instance shows: why, and what was tried."""

    name: str
    text: str
    source: str
    reason: str
    tried: str


@dataclass(frozen=True)
class ModelAssumption:
    """An assumption of some `claims`, or of all, and what was found without it.

    `told` is a sentence, or with `breaks`, the name of a claim, where that is violated. The
    counterexample is `shown`, or that of `instance`. Nothing is told of one that was not tried.
    One that `is_spare` was tried, and the claims hold without it. It `is_violation` if a claim
    breaks with a fault that the manifest does not give as a limit of the design.
    """

    text: str
    meaning: str = ""
    claims: tuple[str, ...] = ()
    told: str = ""
    breaks: str = ""
    instance: str = ""
    shown: CounterexampleView | None = None
    is_spare: bool = False
    is_fairness: bool = False
    is_violation: bool = False


@dataclass(frozen=True)
class SpecGlossary:
    """The author's words on the actions, variables and messages of a spec; some have none."""

    steps: Mapping[str, str] = field(default_factory=dict)
    variables: Mapping[str, str] = field(default_factory=dict)
    messages: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class DesignCommit:
    """The commit of git that a design is from. With `has_changes`, the files differ from it."""

    name: str
    subject: str
    has_changes: bool = False


@dataclass(frozen=True)
class ProtocolReport:
    """A model. `about` is its spec's docstring; `assumptions` constrain its parameters.

    `declared` are all its properties, checked or not, and `definitions` their code.
    """

    name: str
    title: str
    source: str
    about: tuple[str, ...]
    cases: tuple[ReportedInstance, ...]
    faults: tuple[FaultDescription, ...] = ()
    assumptions: tuple[str, ...] = ()
    conformed: tuple[ConformanceRow, ...] = ()
    out_of_reach: tuple[UnreachedFlaw, ...] = ()
    listing: CoverageListing | None = None
    code: tuple[ImplementationResults, ...] = ()
    declared: tuple[PropertySource, ...] = ()
    definitions: Mapping[str, str] = field(default_factory=dict)
    premises: tuple[ModelAssumption, ...] = ()
    glossary: SpecGlossary = SpecGlossary()
    measurements: tuple[MarkovReport, ...] = ()
    review: ReviewResult | None = None
    untested: tuple[JobResult, ...] = ()
    """The results that have doubts in place of a verdict."""
    files: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The lines of each source file, for a spec that has no `listing`."""
    comments: Mapping[str, str] = field(default_factory=dict)
    """The comments on the claims that have no description of their own."""
    pictures: DesignPictures | None = None
    sources: tuple[str, ...] = ()
    """The files that the spec is read from, with those that it imports."""
    commit: DesignCommit | None = None
    is_built_in: bool = False
    missing: tuple[MissingPart, ...] = ()
    """The parts that could not be gathered. Their fields are empty, which then means nothing."""

    @property
    def found(self) -> tuple[ReportedInstance, ...]:
        """The instances that a counterexample is expected of, or was found in."""
        return tuple(one for one in self.cases if one.is_broken)

    def blamed(self, address: str) -> JobResult | None:
        """The result of the code whose line is quoted beside the run that has this address."""
        for one in (one for code in self.code for one in code.judged if one.place):
            if address == (one.instance if one.readings else f"code/{one.implementation}"):
                return one
        return None

    @property
    def clean(self) -> tuple[ReportedInstance, ...]:
        """The instances with no expected or actual violation."""
        return tuple(one for one in self.cases if not one.is_broken)

    @property
    def only_nodes(self) -> dict[str, NodeClaims]:
        """The campaigns on free nodes by implementation, if the design has no instance."""
        return {
            job.implementation: NodeClaims(job.evidence)
            for job in self.judged
            if isinstance(job.evidence, NodeSummary) and not (self.cases or job.readings)
        }

    @property
    def unchecked(self) -> list[JobResult]:
        """The results without a verdict whose doubts keep the design from passing."""
        return [job for job in self.untested if job.stopping_doubts and not job.implementation]

    @property
    def broken_nearby(self) -> set[str]:
        """The claims that its review or its trials have violated, just beyond the instances."""
        findings = self.review.findings if self.review else ()
        names = {finding.subject for finding in findings if finding.kind.is_violation}
        return names | {premise.breaks for premise in self.premises if premise.is_violation}

    def count(self, ci_verdict: CiVerdict) -> int:
        """The number of instances, implementations and claims broken nearby with this verdict."""
        cases = (case for case in self.cases if not case.is_unfinished_proof)
        specs = sum(case.judged.ci_verdict is ci_verdict for case in cases)
        if ci_verdict is CiVerdict.SURPRISING:
            specs += len(self.broken_nearby)
        specs += sum(job.ci_verdict is ci_verdict for job in self.unchecked)
        return specs + sum(one.ci_verdict is ci_verdict for one in self.code)

    @property
    def ci_verdict(self) -> CiVerdict:
        """The worst verdict among its instances and implementations."""
        order = (CiVerdict.FAILED, CiVerdict.SURPRISING, CiVerdict.INCONCLUSIVE)
        return next((one for one in order if self.count(one)), CiVerdict.EXPECTED)

    @property
    def judged(self) -> list[JobResult]:
        """The results of its instances and implementations."""
        return [*(one.judged for one in self.cases), *(j for one in self.code for j in one.judged)]

    @property
    def searched(self) -> list[JobResult]:
        """The checks of the design as it is, without those that have ended in an error."""
        return [case.judged for case in self.cases if not (case.flaws or case.error)]

    @property
    def not_checked(self) -> list[ReportedLimit]:
        """The limits of the design's checks, unless another of them makes up for one."""
        closed = {str(gap) for job in self.searched for gap in _gaps_closed_by(job.result)}
        gaps = (gap for job in self.searched for gap in job.omissions)
        left_out = {gap for gap in gaps if gap.kind in _OF_ONE_SEARCH or str(gap) in closed}
        return _limits(self.searched, left_out)

    def not_checked_in(self, code: ImplementationResults) -> list[ReportedLimit]:
        """The limits of an implementation's campaign, and then those of its replays alone."""
        limits = _limits([job for job in code.judged if not job.readings])
        replays = [job for job in code.judged if job.readings]
        known = {limit.text for limit in limits}
        further = (limit for limit in _limits(replays) if limit.text not in known)
        return [*limits, *(replace(limit, where=(_REPLAYS,)) for limit in further)]

    @property
    def remarks(self) -> tuple[str, ...]:
        """Findings on the assumptions of claims of progress, such as that a run satisfies them."""
        found = (
            f"{name}: {line}"
            for case in self.cases
            if not case.flaws
            for name, lines in case.judged.premises.items()
            for line in lines[len(case.judged.result.assumed[name]) :]
        )
        return tuple(dict.fromkeys(found))

    @cached_property
    def claims(self) -> tuple[PropertyRow, ...]:
        """The properties with their results: the worst first, and the unchecked last."""
        checked = (claim for one in self.cases for claim in one.judged.claims)
        named = {claim.name: claim for claim in (*self.declared, *checked)}
        found = [PropertyRow(claim, *self._answers(name)) for name, claim in named.items()]
        return tuple(sorted(found, key=lambda one: _VERDICTS.index(one.verdict)))

    @property
    def sentences(self) -> dict[str, str]:
        """The description of each property."""
        return {one.claim.name: one.claim.text for one in self.claims if one.claim.text}

    def _answers(self, name: str) -> Iterator[tuple[ReportedInstance, ...]]:
        asked = [(one, one.judged.result.properties.get(name)) for one in self.cases]
        for status in (Status.HOLDS, Status.VIOLATED, Status.INCONCLUSIVE):
            yield tuple(one for one, answer in asked if answer and answer.status is status)


def _limits(jobs: Sequence[JobResult], left_out: Container[Omission] = ()) -> list[ReportedLimit]:
    """The limits of some results, with one entry for all those that mean the same."""
    by_variant: dict[BaseKind, list[tuple[Omission, str]]] = {}
    for job in jobs:
        for limit in job.omissions:
            if not (limit.is_doubt or limit in left_out):
                by_variant.setdefault(limit.variant, []).append((limit, job.instance))
    instances = {job.instance for job in jobs}
    limits = []
    for variant, entries in by_variant.items():
        texts = dict.fromkeys(map(str, merged(limit for limit, _ in entries)))
        where = tuple(dict.fromkeys(instance for _, instance in entries))
        where = () if instances == set(where) else where
        # The meaning of this kind only repeats that something was not checked.
        meaning = "" if variant is OmissionKind.OUT_OF_SCOPE else variant.meaning
        limits.append(ReportedLimit(variant.kind, "; ".join(texts), meaning, where))
    return limits


def _gaps_closed_by(result: CheckResult) -> Iterator[Omission]:
    """The omissions of other searches that a search makes up for, even if it has ended early."""
    answers = result.properties.items()
    decided = {name for name, answer in answers if answer.status is not Status.INCONCLUSIVE}
    yield from OmissionKind.UNASKED_PROPERTY.each(decided)
    yield from OmissionKind.UNTAKEN_ACTION.each(
        name for name, n in result.search.coverage.items() if n
    )
    if "deadlock" in decided:
        yield OmissionKind.DEADLOCK.of()
    if not decided.isdisjoint(result.claims.progress_assumptions):
        yield OmissionKind.LIVENESS.of()


@dataclass(frozen=True)
class PropertyRow:
    """A property, with the instances in which it holds, fails, and is not decided."""

    claim: PropertySource
    holds: tuple[ReportedInstance, ...]
    broken: tuple[ReportedInstance, ...]
    undecided: tuple[ReportedInstance, ...] = ()

    @property
    def is_witness(self) -> bool:
        """True for something that has to be possible, as opposed to a promise."""
        return "sometimes" in self.claim.kind

    @property
    def failures(self) -> tuple[ReportedInstance, ...]:
        """The instances without flaws in which the property fails."""
        return tuple(one for one in self.broken if not one.flaws)

    @property
    def verdict(self) -> str:
        """One word for all instances without flaws.

        A property is `limited` if it holds in some, and fails only where the manifest says so.
        """
        holds = self.unflawed or self.proofs
        if any(one.judged.violates != self.claim.name or not holds for one in self.failures):
            return "unreached" if self.is_witness else "violated"
        if holds:
            return "limited" if self.failures else "reached" if self.is_witness else "holds"
        return "inconclusive" if any(not one.flaws for one in self.undecided) else NOT_CHECKED

    @property
    def why_undecided(self) -> tuple[str, ...]:
        """The reasons why instances without flaws have no verdict on the property."""
        return tuple(dict.fromkeys(one.why_undecided for one in self.undecided if not one.flaws))

    @property
    def is_unchecked(self) -> bool:
        """True if no instance without flaws has checked the property."""
        return self.verdict == NOT_CHECKED

    @property
    def unflawed(self) -> tuple[ReportedInstance, ...]:
        """The explored instances without flaws in which the property holds."""
        return tuple(one for one in self.holds if not one.flaws and not one.is_proof)

    @property
    def proofs(self) -> tuple[str, ...]:
        """The scope of each proof of the property."""
        return tuple(one.judged.result.covered for one in self.holds if one.is_proof)

    @property
    def largest(self) -> ReportedInstance | None:
        """The largest instance without flaws in which the property holds."""
        return max(self.unflawed, key=lambda one: states(one) or 0, default=None)


@dataclass(frozen=True)
class ReportChange:
    """A fact of a model that differs from an earlier report; None where there is no such fact."""

    model: str
    topic: str
    subject: str
    before: str | None
    now: str | None
    link: str
    through: tuple[str, ...] = ()
    """The helpers and constants that have changed it."""

    @property
    def word(self) -> str:
        """`new`, `gone` or `changed`."""
        if self.before is None:
            return "new"
        return "gone" if self.now is None else "changed"


class OldClaimVerdict(Enum):
    """The verdicts of an earlier claim on today's design, the gravest first."""

    FAILS = "fails"
    UNDECIDED = "undecided"
    HOLDS = "holds"


@dataclass(frozen=True)
class OldClaimResult:
    """A verdict, the instances `where` it was reached, and the `reason` for any doubt about it."""

    verdict: OldClaimVerdict
    where: str = ""
    reason: str = ""
    shown: CounterexampleView | None = None
    document: ItfDocument | None = None
    roles: Mapping[str, str] = field(default_factory=dict)

    @property
    def why(self) -> list[str]:
        """The lines about the values that make the claim false."""
        return self.shown.why.lines() if self.shown and self.shown.why else []

    def trace(self) -> Trace | None:
        """The counterexample, as far as it can be read without its spec."""
        if self.document is None:
            return None
        trace = as_trace(self.document)
        return replace(trace, meta=replace(trace.meta, roles=self.roles))


@dataclass(frozen=True)
class PromiseChange:
    """A promise, or a thing of another `kind`, after whose change a pass may mean less.

    `happened` continues a sentence about it. `old` is its earlier form, judged on today's design.
    """

    model: str
    kind: str
    name: str
    happened: str
    sentence: str = ""
    old: OldClaimResult | None = None
    accepted: str = ""
    """The reason with which the manifest accepts its `doubt`."""

    @property
    def doubt(self) -> Omission | None:
        """The doubt that the earlier form fails, or has no verdict."""
        if self.fails:
            return OmissionKind.BROKEN_PROMISE.of(self.name)
        return OmissionKind.UNCHECKED_PROMISE.of(self.name) if self.is_undecided else None

    @property
    def fails(self) -> bool:
        """True if today's design breaks the earlier form."""
        return self.old is not None and self.old.verdict is OldClaimVerdict.FAILS

    @property
    def is_undecided(self) -> bool:
        """True if the earlier form could not be checked."""
        return self.old is not None and self.old.verdict is OldClaimVerdict.UNDECIDED


@dataclass(frozen=True)
class ChangeReview:
    """The differences `since` a revision. The gravest of the `promises` comes first."""

    since: str
    changes: tuple[ReportChange, ...] = ()
    promises: tuple[PromiseChange, ...] = ()

    def as_accepted_in(self, judged: Iterable[JobResult]) -> ChangeReview:
        """The review with the reasons that some results have for its doubts."""
        reasons = {
            (job.model, doubt.kind, doubt.subject): doubt.accepted
            for job in judged
            for doubt in job.omissions
        }
        promises = (
            replace(one, accepted=reasons.get((one.model, one.doubt.kind, one.name), ""))
            if one.doubt
            else one
            for one in self.promises
        )
        return replace(self, promises=tuple(promises))


@dataclass(frozen=True)
class ReportContents:
    """A whole report, with the time, version and command that produced it.

    `changes` and `promises` are those that differ `since` a revision, if one is given.
    """

    made: str
    version: str
    command: str
    protocols: tuple[ProtocolReport, ...]
    since: str = ""
    changes: tuple[ReportChange, ...] = ()
    promises: tuple[PromiseChange, ...] = ()

    @property
    def review(self) -> ChangeReview:
        """The comparison with that revision; an empty one without."""
        return ChangeReview(self.since, self.changes, self.promises)

    @property
    def judged(self) -> list[JobResult]:
        """The results of all its instances and implementations."""
        return [job for design in self.protocols for job in (*design.judged, *design.untested)]

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The omissions of all its verdicts, figures and reviews."""
        return omissions_of(self.judged) + self.further_omissions

    @property
    def further_omissions(self) -> tuple[Omission, ...]:
        """The limits of its figures and reviews. The doubts that count are among `judged`."""
        found: tuple[Omission, ...] = ()
        for protocol in self.protocols:
            for one in protocol.measurements:
                limits = (omission for omission in one.omissions if not omission.is_doubt)
                found += within(f"{protocol.name}, measure {one.name}", limits)
            if protocol.review:  # Nobody has asked for it, so it need not be finished.
                found += within(f"review of {protocol.name}", as_limits(protocol.review.omissions))
        return found


def error_of(check: JobResult) -> str:
    """The error that has kept a check from its verdict, unless the manifest expects it.

    A search also ends at an expression without a value, as after a typo in a claim. It lists that
    among its violations, but no claim was found to be false.
    """
    if check.verdict is not Verdict.ERROR or check.expected == Verdict.ERROR.value:
        return check.problem
    return check.reason


def states(case: ReportedInstance) -> int | None:
    """The distinct states of an instance; None where its engine counts none."""
    return case.judged.result.distinct_states
