"""The sentences that a report opens with: what is wrong, for a reader who has not seen Quorate."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.checkers.specs.review.result import FindingKind
from quorate.harness.judgement import CodeGrade
from quorate.support.omissions import OmissionKind, SourceLine, gravest_first
from quorate.support.plurals import counted
from quorate.support.results import stopping_reason
from quorate.traces.differences import FieldDiff
from quorate.traces.trace import Outcome

from .contents import GOOD, SPEC_ERROR, PropertyRow, ProtocolReport, ReportedInstance
from .counterexample import CounterexampleView
from .findings import SPEC_FIRST, is_broken
from .judged import CiVerdict, FurtherWork, JobResult
from .summaries import ConformanceSummary, FlawVerdict, NodeSummary, ReplayPair, ViolationSummary

WRONG = "wrong"
ERROR = "error"
OPEN = "open"
KNOWN = "known"
"""A problem is new, or an error has kept a check from its verdict, or it is not decided if there
is a problem, or the manifest lists it.
"""

BROKEN_BY_CODE = "broken by the code"

PROVISOS = {
    OmissionKind.CONSTRAINT: "as far as a constraint let the search go",
    OmissionKind.TRUSTED_SYMMETRY: "if its SYMMETRY is sound",
    OmissionKind.TRUSTED_VIEW: "if its VIEW is sound",
    OmissionKind.KEPT_VOLATILE: "although no crash was seen to reset the volatile {}",
}
"""The limits that can hide reachable states from a search, with their clause in a verdict."""
_NODES_PASS = "code satisfies the claims that were judged, in every run that was tried"
_WITHOUT_VERDICT = {
    "": "The design has no instance",
    FurtherWork.MEASURE: "A measure does not pass",
}
"""Earlier claims and the findings of a review have sentences of their own."""
_EMPTY = {
    FindingKind.TYPES: "it is true whatever the design does",
    FindingKind.PREMISE: "the situation that it is about never arises",
    FindingKind.UNTESTED: "none of the mistakes that were put into the design breaks it",
}


@dataclass(frozen=True)
class ReportedProblem:
    """A sentence, with the address of its evidence on the page and the line that it is about.

    Of several problems with the same `claim`, only the first is told. `why` are the lines about
    the values that make it false.
    """

    weight: str
    text: str
    link: str
    place: SourceLine | None = None
    has_run: bool = False
    claim: str = ""
    why: tuple[str, ...] = ()


def problems(protocols: Sequence[ProtocolReport]) -> list[ReportedProblem]:
    """The problems of all protocols, the gravest first."""
    once: dict[tuple[str, ...], ReportedProblem] = {}
    for protocol in protocols:
        for problem in (*_of_design(protocol), *_of_code(protocol)):
            once.setdefault((protocol.name, problem.weight, problem.claim or problem.text), problem)
    order = (WRONG, ERROR, OPEN, KNOWN)
    return sorted(
        once.values(), key=lambda problem: (order.index(problem.weight), not problem.has_run)
    )


def assurance(protocols: Sequence[ProtocolReport]) -> str:
    """The sentence for a report in which nothing has failed."""
    claims = [claim for protocol in protocols for claim in protocol.claims]
    kept = [claim for claim in claims if claim.verdict in GOOD]
    code = _code_clause(protocols)
    if all(claim.is_witness for claim in kept):
        if code.startswith(f"the {_NODES_PASS}"):
            return f"T{code[1:]}."
        if kept:
            return "No claim of the design but a witness was found to hold."
        return "No claim of the design was found to hold."
    design = "The design satisfies" if len(protocols) == 1 else "The designs satisfy"
    searched = [claim for claim in kept if claim.unflawed]
    if searched:
        clauses = [f"{design} {_in_instances(searched)}"]
    else:
        clauses = [f"{design} {counted(len(kept), 'claim')} by a proof"]
    if searched and (proved := len(kept) - len(searched)):
        clauses.append(f"{counted(proved, 'more is', 'more are')} proved")
    if undecided := sum(claim.verdict == "inconclusive" for claim in claims):
        clauses.append(f"{counted(undecided, 'more is', 'more are')} not decided")
    if unchecked := sum(claim.is_unchecked for claim in claims):
        clauses.append(f"{counted(unchecked, 'more was', 'more were')} not checked")
    if broken := [claim for claim in claims if claim.failures]:
        is_expected = all(
            case.judged.violates == claim.claim.name for claim in broken for case in claim.failures
        )
        where = " where that is expected" if is_expected else ""
        clauses.append(f"{counted(len(broken), 'more fails', 'more fail')}{where}")
    told = "; ".join(clauses)
    if not code:
        return f"{told}."
    return f"{told}; {code}." if clauses[1:] else f"{told}, and {code}."


def _in_instances(claims: Sequence[PropertyRow]) -> str:
    """The number of some claims, and of the instances in which searches have found them to hold."""
    cases = [case.judged for claim in claims for case in claim.unflawed]
    count = len({(judged.model, judged.instance) for judged in cases})
    is_partial = any(len(claim.unflawed) < count for claim in claims)
    where = ", each in at least one of" if is_partial else " in"
    told = f"{counted(len(claims), 'claim')}{where} {counted(count, 'small instance')}"
    limits = [limit for job in cases for limit in job.omissions]
    for kind, clause in PROVISOS.items():
        if subjects := dict.fromkeys(limit.subject for limit in limits if limit.kind is kind):
            told += f", {clause.format(', '.join(subjects))}"
    return told


def _code_clause(protocols: Sequence[ProtocolReport]) -> str:
    """The clause about the code; empty if its tests are not complete."""
    if any(problem.weight == KNOWN for protocol in protocols for problem in _of_code(protocol)):
        return "some code is known to differ from the design"
    verdicts = {code.ci_verdict for protocol in protocols for code in protocol.code}
    if CiVerdict.FAILED in verdicts:
        is_all = verdicts == {CiVerdict.FAILED}
        return f"{'the' if is_all else 'some'} code could not be compared with the design"
    if verdicts - {CiVerdict.EXPECTED}:
        return ""
    driven = [test for protocol in protocols for test in protocol.conformed]
    if not driven:
        jobs = (job for protocol in protocols for job in protocol.judged)
        if any(job.readings for job in jobs):
            return "the code was tested only on the design's counterexamples"
        return "no code was tested"
    if not all(test.answer in ("passed", "conforms") for test in driven):
        return ""
    tested = sum(bool(protocol.conformed) for protocol in protocols)
    share = f" (for {tested} of the {len(protocols)} designs)" if protocols[tested:] else ""
    if any(test.has_nodes for test in driven):
        return f"the {_NODES_PASS}{share}"
    return f"the code does what the design says in every step that was tried{share}"


def promise(protocol: ProtocolReport, name: str) -> str:
    """A claim in its author's words, and by name."""
    return quoted_claim(protocol.sentences, name)


def quoted_claim(sentences: Mapping[str, str], name: str) -> str:
    """A claim by its sentence, if it has one, and by name."""
    text = sentences.get(name, "").removesuffix(".")
    return f"“{text}” ({name})" if text else name


def _of_design(protocol: ProtocolReport) -> Iterator[ReportedProblem]:
    for case in protocol.cases:
        judged = case.judged
        link = f"{protocol.name}/{judged.instance}"
        if case.is_unfinished_proof:
            continue
        if judged.ci_verdict is CiVerdict.FAILED:
            told = f"The design could not be checked: {judged.problem}"
            yield ReportedProblem(ERROR, told, link, judged.place)
        elif case.error:
            yield _error(case, link)
            for violation in judged.check.violations:
                if violation.kind != SPEC_ERROR and violation.property != judged.violates:
                    yield _violation(protocol, case, violation, WRONG, link)
        elif judged.stopping_doubts:
            told = _undecided(protocol, judged, f"The check of {judged.instance}")
            yield ReportedProblem(OPEN, told, link)
        elif judged.ci_verdict is CiVerdict.INCONCLUSIVE:
            told = f"The check of {judged.instance} has no answer: {judged.reason}."
            yield ReportedProblem(OPEN, told, link)
        elif judged.ci_verdict is CiVerdict.SURPRISING:
            yield from _surprises(protocol, case, link)
        elif not case.flaws:
            for violation in judged.check.violations:
                yield _violation(protocol, case, violation, KNOWN, link)
    for judged in protocol.unchecked:
        if lead := _WITHOUT_VERDICT.get(judged.engine if judged.is_further_work else ""):
            told = f"{lead}: {stopping_reason(judged.stopping_doubts)}."
            yield ReportedProblem(OPEN, told, protocol.name)
    yield from _of_review(protocol)
    yield from _of_trials(protocol)


def _error(case: ReportedInstance, link: str) -> ReportedProblem:
    """The problem of a search that has ended at an expression without a value."""
    flawed = f", with t{_mistake(case)[1:]}," if case.flaws else ""
    lengths = (one.length for one in case.judged.check.violations if one.kind == SPEC_ERROR)
    steps = _when(next(lengths, None))
    where = f"in the instance {case.judged.instance}"
    told = f"The design{flawed} has an error {steps}: {case.error} ({where})."
    return ReportedProblem(ERROR, told, link, has_run=case.shown is not None, claim=case.error)


def _when(length: int | None) -> str:
    """The end of a run of so many states. A first state that fails has no run."""
    return f"after {counted(length - 1, 'step')}" if length and length > 1 else "at the very start"


def consequence(protocol: ProtocolReport, claim: str) -> str:
    """The words that follow "the design" if a search has reported a claim as violated."""
    return "runs into an error" if claim == SPEC_ERROR else f"breaks {promise(protocol, claim)}"


def _of_trials(protocol: ProtocolReport) -> Iterator[ReportedProblem]:
    findings = protocol.review.findings if protocol.review else ()
    reviewed = {finding.subject for finding in findings if finding.kind.is_violation}
    for premise in protocol.premises:
        if premise.is_violation and premise.breaks not in reviewed:
            told = f"{premise.told}, the claim {promise(protocol, premise.breaks)} is broken."
            if premise.breaks == SPEC_ERROR:
                told = f"{premise.told}, the design {consequence(protocol, premise.breaks)}."
            yield ReportedProblem(WRONG, told, f"{protocol.name}/assumptions")


def _of_review(protocol: ProtocolReport) -> Iterator[ReportedProblem]:
    for finding in protocol.review.findings if protocol.review else ():
        weight = WRONG
        where = ", ".join(finding.instances)
        if finding.kind.is_empty:
            if not _is_stopped_by(protocol, finding.subject):
                continue
            weight = OPEN
            told = f"says nothing in {where}: {_EMPTY[finding.kind]}"
        elif finding.change:
            told = f"holds in {where}, but is broken with {finding.change}"
        elif finding.kind.is_violation:
            told = f"is broken in {where}"
        elif finding.kind is FindingKind.FAIR_FAULT:
            weight = OPEN
            told = finding.text
        else:
            continue
        told = f"The claim {promise(protocol, finding.subject)} {told}."
        place = SourceLine(finding.file, finding.line) if finding.file else None
        yield ReportedProblem(weight, told, f"{protocol.name}/review", place)


def _is_stopped_by(protocol: ProtocolReport, empty_claim: str) -> bool:
    jobs = *protocol.judged, *protocol.untested
    doubts = {(doubt.kind, doubt.subject) for job in jobs for doubt in job.stopping_doubts}
    return (OmissionKind.EMPTY_CLAIM, empty_claim) in doubts


def _surprises(
    protocol: ProtocolReport, case: ReportedInstance, link: str
) -> Iterator[ReportedProblem]:
    judged = case.judged
    violations = judged.check.violations
    new = [violation for violation in violations if violation.property != judged.violates]
    for violation in new:
        yield _violation(protocol, case, violation, WRONG, link)
    if new:
        return
    if judged.violates and not violations:
        subject = _mistake(case) if case.flaws else f"The instance {judged.instance}"
        told = f"{subject} should break {promise(protocol, judged.violates)}, but it does not."
    else:
        told = f"The design behaves differently than was recorded for {judged.instance}: "
        told += f"{'; '.join(judged.surprises)}."
    yield ReportedProblem(WRONG, told, link, judged.described)


def _violation(
    protocol: ProtocolReport,
    case: ReportedInstance,
    violation: ViolationSummary,
    weight: str,
    link: str,
) -> ReportedProblem:
    name = violation.property
    kind = violation.kind
    length = violation.length
    said = promise(protocol, name)
    steps = _when(length)
    if kind.startswith("sometimes"):
        told = f"can never do what it should be able to: {said}"
    elif kind == "postcondition":
        told = f"breaks the claim {said}: {violation.message}"
    elif kind == "deadlock":
        told = f"can get stuck: nothing more can happen {steps}"
    elif kind in ("bounds", "assertion"):
        told = f"fails {steps}: {violation.message}"
    elif violation.loop is not None:
        told = f"breaks the claim {said} in a run that never ends"
    else:
        told = f"breaks the claim {said}"
        if length:
            told += f" {steps}"
    flawed = f", with t{_mistake(case)[1:]}," if case.flaws else ""
    claim = next((claim for claim in case.judged.claims if claim.name == name and claim.file), None)
    place = SourceLine(claim.file, claim.line) if claim else None
    has_run = case.shown is not None and case.shown.property == name
    text = f"The design{flawed} {told} (in the instance {case.judged.instance})."
    same = name if weight == WRONG else ""
    return ReportedProblem(weight, text, link, place, has_run, claim=same, why=violation.why)


def _mistake(case: ReportedInstance) -> str:
    return f"The known mistake “{'; '.join(flaw.text for flaw in case.flaws)}”"


def _of_code(protocol: ProtocolReport) -> Iterator[ReportedProblem]:
    for code in protocol.code:
        for judged in code.judged:
            link = f"{protocol.name}/code"
            subject = f"The code ({code.name})"
            if judged.ci_verdict is CiVerdict.FAILED:
                told = f"{subject} could not be compared with the design: {judged.problem}"
                yield ReportedProblem(ERROR, told, link, judged.place)
            elif judged.ci_verdict is CiVerdict.INCONCLUSIVE:
                yield ReportedProblem(OPEN, _undecided(protocol, judged, subject), link)
            elif bugs := gravest_first(judged.stopping_doubts):
                yield ReportedProblem(WRONG, f"{subject} is wrong: {bugs[0]}.", link, bugs[0].place)
            elif judged.surprises or judged.expected == "wrong":
                yield _wrong_code(protocol, judged, subject)


def _case_of(protocol: ProtocolReport, judged: JobResult) -> ReportedInstance | None:
    return next((case for case in protocol.cases if case.judged.instance == judged.instance), None)


def _undecided(protocol: ProtocolReport, judged: JobResult, subject: str) -> str:
    if judged.stopping_doubts:
        return f"{subject} does not pass: {stopping_reason(judged.stopping_doubts)}."
    reason = judged.reason
    if judged.evidence is None:
        return f"{subject} was not compared with the design: {reason}."
    case = _case_of(protocol, judged)
    if not (judged.readings and case and case.flaws):
        return f"{subject} was compared only in part: {reason}."
    why = next(reading.detail for reading in judged.readings if reading.mark is CodeGrade.OPEN)
    return f"It cannot be told if t{subject[1:]} makes t{_mistake(case)[1:]}: {why}."


def _follows(judged: JobResult) -> bool:
    """True if code without flaws follows a counterexample to its end."""
    if judged.verdict is not FlawVerdict.MISTAKEN or not isinstance(judged.evidence, ReplayPair):
        return False
    followed = judged.evidence.without_flaws.outcome is Outcome.REPRODUCED
    return followed and judged.readings[0].mark is CodeGrade.BAD


def _broken(judged: JobResult) -> list[str]:
    """The claims that are false in the code's own state, without values from the spec."""
    if isinstance(judged.evidence, NodeSummary):
        return [failure.name for failure in judged.evidence.failures if failure.why]
    return [name for name, assumed in judged.breaks.items() if not assumed]


def broken_by_code(protocol: ProtocolReport) -> dict[str, str]:
    """The claims that an implementation breaks, each with the address of a run that shows it."""
    found: dict[str, str] = {}
    for judged in (judged for code in protocol.code for judged in code.judged):
        case = _case_of(protocol, judged)
        names = [case.judged.violates or ""] if case and _follows(judged) else _broken(judged)
        found |= dict.fromkeys(names, _run_address(protocol, judged))
    return found


def claims_by_verdict(protocol: ProtocolReport) -> dict[str, list[str]]:
    """The names of the claims under the word for their verdict, for the first screen.

    A design without instances has only the verdicts on its free nodes.
    """
    verdicts = [(row.verdict, row.claim.name) for row in protocol.claims]
    if campaigns := protocol.only_nodes.values():
        declared = [name for _, name in verdicts]
        verdicts = [
            (campaign.verdict(name)[0], name)
            for campaign in campaigns
            for name in (*declared, *campaign.names)
        ]
    else:
        verdicts[:0] = ((BROKEN_BY_CODE, name) for name in broken_by_code(protocol) if name)
    names: dict[str, list[str]] = {}
    for word, name in dict.fromkeys(verdicts):
        names.setdefault(word, []).append(name)
    return names


def _run_address(protocol: ProtocolReport, judged: JobResult) -> str:
    """The address of the run in which some code has failed."""
    campaign = f"{protocol.name}/code/{judged.implementation}"
    if not judged.readings:
        return campaign
    if isinstance(judged.evidence, NodeSummary):
        return f"{campaign}/{judged.instance}"
    return f"{protocol.name}/{judged.instance}"


def _wrong_code(protocol: ProtocolReport, judged: JobResult, subject: str) -> ReportedProblem:
    weight = WRONG if judged.surprises else KNOWN
    address = _run_address(protocol, judged)
    if isinstance(judged.evidence, NodeSummary) and judged.evidence.failures:
        first = judged.evidence.failures[0]
        told = f"{subject} fails: {first.headline}."
        if first.why:
            told = f"{subject} breaks the claim {promise(protocol, first.name)}."
        values = tuple(first.why.lines()) if first.why else ()
        return ReportedProblem(weight, told, address, has_run=True, why=values)
    driven = (c.shown for c in protocol.conformed if c.implementation == judged.implementation)
    if not judged.readings and (shown := next(driven, None)):
        told = f"{subject} does not do what the design says{_parting(shown)}."
        if names := [promise(protocol, name) for name in _broken(judged)]:
            told += f" That breaks the claim {' and '.join(names)}."
        test = judged.evidence
        if isinstance(test, ConformanceSummary) and (race := test.race) is not None:
            told = f"{subject} {test.result.fault_inside_steps}: {race.reason}."
        if any(is_broken(case.judged) for case in protocol.cases):
            told += f" {SPEC_FIRST}"
        return ReportedProblem(weight, told, address, judged.place, has_run=True)
    case = _case_of(protocol, judged)
    link = f"{protocol.name}/{judged.instance}"
    if case and _follows(judged):
        told = f"{subject} breaks the claim {promise(protocol, case.judged.violates or '')}"
        if isinstance(judged.evidence, ReplayPair) and judged.evidence.fails_without_flaws:
            name = case.judged.violates or ""  # the design's own problem says it all
            return ReportedProblem(weight, f"{told}, as does the design.", link, claim=name)
        told += "".join(f": {flaw.text}" for flaw in case.flaws)
        has_run = case.shown is not None
        return ReportedProblem(weight, f"{told}.", link, judged.place, has_run=has_run)
    if case is None and judged.readings:
        told = f"{subject} fails on the saved counterexample {judged.instance}: "
        return ReportedProblem(
            weight, f"{told}{'; '.join(judged.surprises)}.", f"{protocol.name}/code"
        )
    why = judged.surprises or [reading.text for reading in judged.readings] or ["it differs"]
    told = f"{subject} does not behave as expected in {judged.instance}: {why[0]}."
    return ReportedProblem(weight, told, link, judged.place, has_run=bool(case and case.shown))


def _parting(shown: CounterexampleView) -> str:
    """The step at which the code leaves a run, and the first values that differ there."""
    lane = next((lane for lane in shown.lanes if lane.parts is not None), None)
    if lane is None or lane.parts is None:
        return ""
    step = shown.steps[min(lane.parts, len(shown.steps) - 1)]
    where = f"in step {lane.parts}, {step.text}" if lane.parts else "at the very start"
    values = [_difference(difference) for difference in lane.differences]
    reason = lane.reason.removesuffix(".")
    if lane.outcome is Outcome.STEP_REFUSED:
        reason = f"it refuses: {reason}"
    return f": {where}, {', and '.join(values[:2]) or reason}"


def _difference(difference: FieldDiff) -> str:
    ours = ", ".join(difference.left)
    theirs = ", ".join(difference.right)
    if difference.elements:
        parts = []
        if ours:
            parts.append(f"lacks {ours}")
        if theirs:
            parts.append(f"also has {theirs}")
        return f"{difference.field} {' and '.join(parts)}"
    return f"{difference.field} is {theirs or 'missing'} where it should be {ours or 'absent'}"
