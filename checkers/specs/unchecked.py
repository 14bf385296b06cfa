"""Makes a result say what has become of the formulas of its spec that no run decides."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate.language.base.kinds import PropertyKind, TrapKind
from quorate.language.machine import PropertyRule, SearchFigures, UncheckedClaim
from quorate.language.values.labels import Trapped
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.traces.trace import Trace

from ..result import (
    POSTCONDITION,
    SWARM,
    CheckResult,
    PropertyVerdict,
    Verdict,
    Violation,
    as_claimed,
    conclusion,
)

_HIDING_WITNESSES = {
    OmissionKind.TRUSTED_VIEW: "VIEW {} hides one",
    OmissionKind.TRUSTED_SYMMETRY: "SYMMETRY {} hides one",
    OmissionKind.FIRST_LEVEL: "a state is one at a later level than its first",
}


def with_parts(result: CheckResult, claims: Iterable[PropertyRule]) -> CheckResult:
    """A result in which the name of a property has the verdict of all its parts together."""
    verdicts = dict(result.properties)
    unrefuted = list(result.claims.passed_by_tlc)
    for claim in claims:
        if claim.kind is not PropertyKind.TEMPORAL or claim.part_of not in verdicts:
            continue
        own = verdicts.get(claim.name, PropertyVerdict.HOLDS)
        if own is PropertyVerdict.VIOLATED or verdicts[claim.part_of] is PropertyVerdict.HOLDS:
            verdicts[claim.part_of] = own
            unrefuted += [claim.part_of] if claim.name in result.claims.passed_by_tlc else []
    still_open = (name for name in unrefuted if verdicts.get(name) is not PropertyVerdict.VIOLATED)
    return replace(
        result, properties=verdicts, claims=replace(result.claims, passed_by_tlc=tuple(still_open))
    )


def with_whole_configuration(result: CheckResult, *, deadlock: bool) -> CheckResult:
    """A result that does not hold if its engine has left out a part of a configuration."""
    left = [one.subject for one in result.omissions if one.kind is OmissionKind.UNJUDGED_PROPERTY]
    left += ["deadlock"] if deadlock else []
    if result.verdict is not Verdict.HOLDS or not left:
        return result
    ways = ["the default engine checks all of a configuration"]
    ways += ["if the spec may stop, --no-deadlock"] if deadlock else []
    return replace(
        result,
        verdict=Verdict.INCONCLUSIVE,
        reason=f"--engine {result.engine} cannot check {', '.join(left)}; all else holds",
        would_help=(*result.would_help, *ways),
        claims=replace(result.claims, undecided=tuple(left)),
    )


def with_hidden_witnesses(result: CheckResult) -> CheckResult:
    """A result whose missing witnesses name the trusted reductions, as no run confirms them."""
    causes = " or ".join(
        _HIDING_WITNESSES[omission.kind].format(omission.subject)
        for omission in result.omissions
        if omission.kind in _HIDING_WITNESSES
    )

    def qualified(violation: Violation) -> Violation:
        if causes and violation.kind == PropertyKind.SOMETIMES.value:
            return replace(violation, message=f"{violation.message}, unless {causes}")
        return violation

    return replace(result, violations=tuple(map(qualified, result.violations)))


def with_unchecked(
    result: CheckResult,
    unchecked: Iterable[UncheckedClaim],
    properties: Collection[str] | None,
    verdicts: Iterable[SearchVerdict] = (),
) -> CheckResult:
    """A result in which nothing holds that has such a formula, if it is among the `properties`.

    The exceptions are the claims about the search that have `verdicts`.
    """
    reasons_of = {claim: claim.reason for claim in unchecked}
    for verdict in verdicts:
        reasons_of[verdict.claim] = verdict.undecided
        if not verdict.undecided:
            result = _with_verdict(result, verdict)
            del reasons_of[verdict.claim]
    for (name, _, place, of_search), reason in reasons_of.items():
        subject = f"{name} at {Path(place.file).name}:{place.line}"
        omission = OmissionKind.UNCHECKED_FORMULA.of(subject, place=place)
        if omission in result.omissions or not (properties is None or name in properties):
            continue
        is_open = result.verdict is not Verdict.HOLDS
        has_ended_early = is_open and (result.stopped_by or result.violations)
        if of_search and has_ended_early and result.engine != SWARM:  # The result says why.
            known = {name: result.properties.get(name, PropertyVerdict.INCONCLUSIVE)}
            result = replace(result, properties={**result.properties, **known})
            continue
        result = result.omitting(omission)
        if result.properties.get(name) is not PropertyVerdict.VIOLATED:
            known = {**result.properties, name: PropertyVerdict.INCONCLUSIVE}
            result = replace(result, properties=known)
        undecided = result.claims.undecided
        if result.verdict in (Verdict.HOLDS, Verdict.INCONCLUSIVE) and name not in undecided:
            reasons = filter(None, [result.reason, f"{subject} was not checked: {reason}"])
            result = replace(
                result,
                verdict=Verdict.INCONCLUSIVE,
                reason="; ".join(reasons),
                claims=replace(result.claims, undecided=(*undecided, name)),
            )
    return result


class SearchVerdict(NamedTuple):
    """A claim about a search. It holds, unless it has a `violation` or is `undecided`."""

    claim: UncheckedClaim
    violation: Violation | None = None
    undecided: str = ""

    @classmethod
    def violated(cls, claim: UncheckedClaim, why: str, trace: Trace | None = None) -> SearchVerdict:
        """The verdict on a false claim."""
        return cls(claim, Violation(claim.name, POSTCONDITION, trace, why, claim.place))


def about_search(
    unchecked: Iterable[UncheckedClaim], properties: Collection[str] | None
) -> list[UncheckedClaim]:
    """The claims about a search that are among the `properties`."""
    asked = (claim for claim in unchecked if properties is None or claim.name in properties)
    return [claim for claim in asked if claim.of_search is not None]


def verdict_at_end(claim: UncheckedClaim, figures: SearchFigures) -> SearchVerdict:
    """Judge a postcondition on the figures of a complete search."""
    assert claim.of_search is not None
    try:
        if claim.of_search.holds(figures, None):
            return SearchVerdict(claim)
    except Trapped as trapped:
        if trapped.trap.kind is TrapKind.ASSERT:
            return SearchVerdict.violated(claim, f"{claim.name} fails: {trapped.trap.message}")
        return SearchVerdict(claim, undecided=f"it has no value: {trapped.trap.message}")
    steps = counted(figures.depth - 1, "step")
    return SearchVerdict.violated(claim, f"{claim.name} is false after a search of up to {steps}")


def postconditions_after(
    result: CheckResult, unchecked: Iterable[UncheckedClaim], properties: Collection[str] | None
) -> list[SearchVerdict]:
    """Judge the postconditions on the figures of a result, if those are of all states."""
    if result.violations or result.stopped_by or result.cut_short or result.search.skipped_steps:
        return []
    if not (result.depth and result.distinct_states and result.generated_states):
        return []
    figures = SearchFigures(result.depth, result.distinct_states, result.generated_states, 0)
    claims = about_search(unchecked, properties)
    return [verdict_at_end(it, figures) for it in claims if it.of_search and not it.of_search.when]


def _with_verdict(result: CheckResult, found: SearchVerdict) -> CheckResult:
    name = found.claim.name
    result = replace(result, covered=as_claimed(result.covered))
    if found.violation is None:
        known = result.properties.get(name, PropertyVerdict.HOLDS)
        return replace(result, properties={**result.properties, name: known})
    violations = (*result.violations, found.violation)
    verdict, reason = conclusion(violations)
    return replace(
        result,
        verdict=verdict,
        reason=reason,
        violations=violations,
        properties={**result.properties, name: PropertyVerdict.VIOLATED},
        claims=replace(result.claims, undecided=()),
    )
