"""Turns the doubts of earlier claims, measures and reviews into results, which a gate judges."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from quorate.checkers.specs.review.result import ReviewResult
from quorate.reports.contents import ChangeReview, ProtocolReport
from quorate.reports.judged import FurtherWork, JobResult
from quorate.support.omissions import Omission, OmissionKind, SourceLine, within

from ..catalog.manifest import Manifest
from .specs import unreadable


def of_earlier_claims(review: ChangeReview, manifests: Sequence[Manifest]) -> list[JobResult]:
    """A result for each model. The first one also answers for the models that are gone."""
    doubts: dict[str, list[Omission]] = {manifest.name: [] for manifest in manifests}
    for promise in review.promises if manifests else ():
        if promise.doubt is not None:
            doubts.get(promise.model, doubts[manifests[0].name]).append(promise.doubt)
    return [
        _result(manifest, FurtherWork.SINCE, within(manifest.name, doubts[manifest.name]))
        for manifest in manifests
    ]


def of_report(manifest: Manifest, protocol: ProtocolReport) -> Iterator[JobResult]:
    """The results for the measures of a model, and for the claims that its review finds empty."""
    for measure in protocol.measurements:
        doubts = [omission for omission in measure.omissions if omission.is_doubt]
        if missing := measure.problem or "; ".join(one.subject for one in measure.refusals):
            doubts.append(OmissionKind.UNMEASURED.of(measure.name, missing))
        scope = f"{protocol.name}, measure {measure.name}"
        yield _result(manifest, FurtherWork.MEASURE, within(scope, doubts))
    if protocol.review is None:
        return
    for case in protocol.cases:
        if not case.is_proof and (doubts := list(_empty_claims(protocol.review, case.judged))):
            name = case.judged.instance
            found = within(f"review of {protocol.name}/{name}", doubts)
            yield replace(_result(manifest, FurtherWork.REVIEW, found), instance=name)


def _empty_claims(review: ReviewResult, check: JobResult) -> Iterator[Omission]:
    """The empty claims of an instance that no other one tests, unless its check has named them."""
    known = {one.subject for one in check.omissions if one.kind is OmissionKind.EMPTY_CLAIM}
    for finding in review.findings:
        is_new = check.instance in finding.instances and finding.subject not in known
        if finding.kind.is_empty and is_new and not review.is_tested(finding.subject):
            place = SourceLine(finding.file, finding.line) if finding.file else None
            doubt = OmissionKind.EMPTY_CLAIM.of(finding.subject, f"it {finding.text}", place)
            yield replace(doubt, own_remedy=finding.kind.advice.removesuffix("."))


def _result(manifest: Manifest, work: FurtherWork, doubts: Iterable[Omission]) -> JobResult:
    return replace(
        unreadable(manifest.path, ""),
        model=manifest.name,
        engine=work.value,
        doubts_without_evidence=tuple(doubts),
    )
