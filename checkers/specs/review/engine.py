"""Reviews a model within a time limit, and gathers the findings."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from .claims import Claims, Lessons
from .result import Finding, Kind, Rating, Review, Worth
from .session import Part, Session
from .subject import Subject
from .usage import Usage

_RATE = 50_000
"""States a second, roughly. A large instance waits until the others have had its check's time."""
_LEAD = 3
"""Each of the smallest instances begins a second before the next: what they find saves time."""


def review(
    subject: Subject,
    *,
    time_limit: float,
    workers: int = 1,
    progress: Callable[[str], None] = lambda _: None,
) -> Review:
    """Say how much each claim is worth in each instance. Raises UsageError, SpecErrors.

    At the time limit or an interrupt, the review has what is known by then.
    """
    begun, interrupted = time.monotonic(), False
    session = Session(subject, time_limit, workers)
    lessons = Lessons()
    claims = [Claims(session, case, lessons) for case in subject.cases]
    usage = Usage(session, sorted(claims, key=lambda one: one.case.states))
    parts = [
        Part(one.case.name, one.run(), min(rank, _LEAD) + one.case.states / _RATE, one.weight)
        for rank, one in enumerate(usage.claims)
    ]
    known = (step for one in usage.claims for step in one.try_known_flaws())
    parts += [
        Part("options", usage.combinations(), delay=1),
        Part("guards and branches", usage.coverage(), delay=_LEAD),
        Part("parameters", usage.parameters(), delay=_LEAD, weight=lambda: 0.5),
        Part("known flaws", known, delay=_LEAD, weight=lambda: 0.3),
    ]
    try:
        session.run(parts, progress)
    except KeyboardInterrupt:
        interrupted = True
    ratings = [one.rating(name) for one in claims for name in one.case.claims]
    findings = [*_merged(claims), *usage.findings]
    return Review(
        model=subject.name,
        instances=tuple(case.name for case in subject.cases),
        findings=tuple(sorted(findings, key=lambda one: list(Kind).index(one.kind))),
        ratings=tuple(ratings),
        unfinished=(*_unfinished(claims, ratings), *usage.unfinished()),
        seconds=time.monotonic() - begun,
        interrupted=interrupted,
    )


def _merged(claims: Sequence[Claims]) -> Iterator[Finding]:
    """The findings about claims, each with all instances in which it is the same."""
    instances: dict[Finding, list[str]] = {}
    for one in claims:
        told = [(Kind.VIOLATED, name, "is violated") for name in one.base.failed]
        for name in one.case.claims:
            rating = one.rating(name)
            if rating.worth in (Worth.EMPTY, Worth.ACCEPTED):
                kind = one.empty[name][0] if rating.worth is Worth.EMPTY else Kind.ACCEPTED
                told.append((kind, name, f"is empty: {rating.why}"))
        told += [(Kind.BLIND, name, f"holds with the flaw {flaw}") for name, flaw in one.blind]
        for kind, name, text in told:
            place = one.session.subject.places.get(name, ("", 0))
            instances.setdefault(Finding(kind, name, text, (), *place), []).append(one.case.name)
    return (replace(finding, instances=tuple(names)) for finding, names in instances.items())


def _unfinished(claims: Sequence[Claims], ratings: Sequence[Rating]) -> Iterator[str]:
    unchecked: dict[str, list[str]] = {}
    for one in claims:
        name = one.case.name
        if not one.base.holding and not one.base.idle and one.case.claims:
            unchecked.setdefault(one.base.reason, []).append(name)
            continue
        for rating in ratings:
            if rating.instance == name and rating.worth is Worth.UNDECIDED:
                yield f"{rating.claim} in {name}: {rating.why}"
    yield from (f"all claims in {', '.join(names)}: {why}" for why, names in unchecked.items())
    if names := [one.case.name for one in claims if one.unasked]:
        yield f"known flaws in {', '.join(names)}"
