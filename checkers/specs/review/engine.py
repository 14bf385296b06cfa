"""Reviews a model within a time limit, and gathers the findings."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from .claims import ClaimStrengthReview, SharedReviewHints
from .fairness import FairFaultFinder
from .harmless import HarmlessFlawFinder
from .inputs import ReviewedModel
from .nearby import NearbyInstanceChecker
from .random_runs import RandomRunChecker
from .result import (
    ClaimStrength,
    ClaimStrengthRating,
    FindingKind,
    ModuleReviewResult,
    ReviewFinding,
    ReviewResult,
)
from .session import ReviewScheduler, ReviewTask
from .usage import UnusedSpecPartFinder

_RATE = 50_000
"""States a second, roughly. A large instance waits until the others have had its check's time."""
_LEAD = 3
"""Each of the smallest instances begins a second before the next: what they find saves time."""


def review(
    subject: ReviewedModel,
    *,
    time_limit: float,
    workers: int = 1,
    progress: Callable[[str], None] = lambda _: None,
) -> ReviewResult:
    """Say how much each claim is worth in each instance. Raises UsageError, SpecErrors.

    At the time limit or an interrupt, the review has what is known by then.
    """
    begun = time.monotonic()
    interrupted = False
    session = ReviewScheduler(subject, time_limit, workers)
    hints = SharedReviewHints()
    claims = [ClaimStrengthReview(session, case, hints) for case in subject.cases]
    usage = UnusedSpecPartFinder(session, sorted(claims, key=lambda one: one.case.states))
    nearby = NearbyInstanceChecker(session, usage.claims, int(min(_RATE * time_limit, 1 << 40)))
    runs = RandomRunChecker(session, usage.claims, nearby, time_limit)
    fair = FairFaultFinder(session, usage.claims)
    harmless = HarmlessFlawFinder(session, usage.claims)
    parts = [
        ReviewTask(one.case.name, one.run(), min(rank, _LEAD) + one.case.states / _RATE, one.weight)
        for rank, one in enumerate(usage.claims)
    ]
    known = (step for one in usage.claims for step in one.try_known_flaws())
    parts += [
        ReviewTask("larger instances and faults", nearby.run(), delay=1, weight=nearby.weight),
        ReviewTask("the fairness of faults", fair.run(), delay=1),
        ReviewTask("random runs", runs.run(), delay=_LEAD),
        ReviewTask("flaws that break nothing", harmless.run(), delay=1),
        ReviewTask("options", usage.combinations(), delay=1),
        ReviewTask("guards and branches", usage.coverage(), delay=_LEAD),
        ReviewTask("parameters", usage.parameters(), delay=_LEAD, weight=lambda: 0.5),
        ReviewTask("known flaws", known, delay=_LEAD, weight=lambda: 0.3),
    ]
    try:
        session.run(parts, progress)
    except KeyboardInterrupt:
        interrupted = True
    ratings = [
        one.rating(name)
        for one in claims
        for name in one.case.claims
        if name not in one.case.implicit
    ]
    findings = [
        *_merged(claims),
        *nearby.findings(),
        *runs.findings(),
        *fair.findings(),
        *harmless.findings(),
        *usage.findings,
    ]
    result_class = ModuleReviewResult if subject.is_module else ReviewResult
    return result_class(
        model=subject.name,
        instances=tuple(case.name for case in subject.cases),
        findings=tuple(sorted(findings, key=lambda one: list(FindingKind).index(one.kind))),
        ratings=tuple(ratings),
        unfinished=(
            *_unfinished(claims, ratings),
            *fair.unfinished(),
            *harmless.unfinished(),
            *usage.unfinished(),
            *usage.undecidable(),
            *subject.left_out,
        ),
        undecidable=tuple(usage.undecidable()),
        seconds=time.monotonic() - begun,
        interrupted=interrupted,
        nearby=tuple(nearby.checks()),
        random_runs=tuple(runs.checks()),
        has_no_step=all(one.base.has_no_step for one in claims),
    )


def _merged(claims: Sequence[ClaimStrengthReview]) -> Iterator[ReviewFinding]:
    """The findings about claims, each with all instances in which it is the same."""
    instances: dict[ReviewFinding, list[str]] = {}
    for one in claims:
        told = [(FindingKind.VIOLATED, name, "is violated") for name in one.base.failed]
        for name in one.case.claims:
            rating = one.rating(name)
            if rating.worth in (ClaimStrength.EMPTY, ClaimStrength.ACCEPTED):
                is_accepted = rating.worth is ClaimStrength.ACCEPTED
                kind = FindingKind.ACCEPTED if is_accepted else one.empty[name][0]
                told.append((kind, name, f"is empty: {rating.why}"))
        for name, flaw in one.blind:
            told.append((FindingKind.BLIND, name, f"holds with the flaw {flaw}"))
        for kind, name, text in told:
            place = one.session.subject.places.get(name, ("", 0))
            finding = ReviewFinding(kind, name, text, (), *place)
            instances.setdefault(finding, []).append(one.case.name)
    return (replace(finding, instances=tuple(names)) for finding, names in instances.items())


def _unfinished(
    claims: Sequence[ClaimStrengthReview], ratings: Sequence[ClaimStrengthRating]
) -> Iterator[str]:
    unchecked: dict[str, list[str]] = {}
    for one in claims:
        name = one.case.name
        if not one.base.holding and not one.base.idle and one.case.claims:
            unchecked.setdefault(one.base.reason, []).append(name)
            continue
        for rating in ratings:
            if rating.instance == name and rating.worth is ClaimStrength.UNDECIDED:
                yield f"{rating.claim} in {name}: {rating.why}"
    yield from (f"all claims in {', '.join(names)}: {why}" for why, names in unchecked.items())
    if names := [one.case.name for one in claims if one.unasked]:
        yield f"known flaws in {', '.join(names)}"
