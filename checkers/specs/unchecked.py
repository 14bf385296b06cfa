"""Makes a result say which formulas of its spec no engine can decide."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import replace
from pathlib import Path

from quorate.language.machine import PropertyRule, UncheckedClaim
from quorate.support.omissions import OmissionKind

from ..result import CheckResult, PropertyVerdict, Verdict


def with_parts(result: CheckResult, claims: Iterable[PropertyRule]) -> CheckResult:
    """A result in which the name of a property holds only if all its parts do."""
    verdicts = dict(result.properties)
    for claim in claims:
        is_kept = verdicts.get(claim.name, PropertyVerdict.HOLDS) is PropertyVerdict.HOLDS
        if claim.temporal and not is_kept and verdicts.get(claim.part_of) is PropertyVerdict.HOLDS:
            verdicts[claim.part_of] = PropertyVerdict.INCONCLUSIVE
    return replace(result, properties=verdicts)


def with_unchecked(
    result: CheckResult, unchecked: Iterable[UncheckedClaim], properties: Collection[str] | None
) -> CheckResult:
    """A result in which nothing holds that has such a formula, if it is among the `properties`."""
    for name, reason, place in unchecked:
        subject = f"{name} at {Path(place.file).name}:{place.line}"
        omission = OmissionKind.UNCHECKED_FORMULA.of(subject, place=place)
        if omission in result.omissions or not (properties is None or name in properties):
            continue
        result = result.omitting(omission)
        if result.properties.get(name) is not PropertyVerdict.VIOLATED:
            verdicts = {**result.properties, name: PropertyVerdict.INCONCLUSIVE}
            result = replace(result, properties=verdicts)
        if result.verdict in (Verdict.HOLDS, Verdict.INCONCLUSIVE) and name not in result.open_for:
            reasons = filter(None, [result.reason, f"{subject} was not checked: {reason}"])
            result = replace(
                result,
                verdict=Verdict.INCONCLUSIVE,
                reason="; ".join(reasons),
                open_for=(*result.open_for, name),
            )
    return result
