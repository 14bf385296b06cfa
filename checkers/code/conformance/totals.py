"""Adds up what a stage has done in several instances."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from quorate.harness.adapter import Control
from quorate.harness.outside import Contact, OutsideRecord
from quorate.language.instance_bounds import excused_claims_limit
from quorate.language.ir.bounds import highest_bounds
from quorate.language.ir.nodes import SpecIR
from quorate.language.roles.table import Role, SpecRoles

from ..judge.claims import broken_claim_doubt
from ..result_parts import (
    ForbiddenSteps,
    TransitionCoverage,
)
from ..stages import CampaignStage
from .result import Conformance, OverlapCoverage

if TYPE_CHECKING:
    from ..interleaving import Interleaving


def total(parts: Sequence[Conformance], specs: Iterable[SpecIR] = ()) -> Conformance:
    """The transitions of all instances. These share one record of what was compared.

    A bound that the instances' `specs` have at several heights is named once, at the highest.
    """
    last = parts[-1]
    variables = dict(item for part in parts for item in part.comparison.variables.items())
    return replace(
        last,
        **_sums(parts, ("divergences", "groups", "doubted"), start=()),
        transitions=_total_transitions([part.transitions for part in parts], specs),
        forbidden=_total_forbidden([part.forbidden for part in parts]),
        comparison=replace(last.comparison, variables=variables),
        faults=replace(last.faults, crashes=sum(part.faults.crashes for part in parts)),
        reasons=tuple(dict.fromkeys(reason for part in parts for reason in part.reasons)),
    )


def _total_transitions(
    parts: Sequence[TransitionCoverage], specs: Iterable[SpecIR]
) -> TransitionCoverage:
    highest = highest_bounds(specs)
    bounds = (highest.get(bound, bound) for part in parts for bound in part.bounds)
    actions: dict[str, tuple[int, int]] = {}
    for part in parts:
        for name, (driven, there) in part.actions.items():
            before = actions.get(name, (0, 0))
            actions[name] = before[0] + driven, before[1] + there
    min_steps = sum(part.min_steps or 0 for part in parts)
    return replace(
        parts[-1],
        **_sums(parts, ("states", "edges", "driven", "wanted", "covered")),
        **_sums(parts, ("steps", "sessions", "seconds", "graph_seconds")),
        instances=tuple(instance for part in parts for instance in part.instances),
        actions=actions,
        is_own_sample=any(part.is_own_sample for part in parts),
        min_steps=None if parts[0].min_steps is None else min_steps,
        bounds=tuple(dict.fromkeys(bounds)),
    )


def _total_forbidden(parts: Sequence[ForbiddenSteps]) -> ForbiddenSteps:
    refused = Counter[str]()
    excused = Counter[str]()
    for part in parts:
        refused.update(part.refused)
        excused.update(part.excused)
    sums = _sums(parts, ("attempts", "bounded"))
    return replace(parts[-1], refused=dict(refused), excused=excused, **sums)


def total_overlaps(parts: Sequence[OverlapCoverage]) -> OverlapCoverage | None:
    """The searches of all instances, with the failure of the last, if it has one.

    A pair of actions is unjudged only if no instance may have judged it.
    """
    if not parts:
        return None
    search = total_schedules([part.search for part in parts])
    unjudged = (pair for pair in parts[0].unjudged if all(pair in part.unjudged for part in parts))
    sums = _sums(parts, ("cases", "left_out", "blind", "on_two_keys"))
    sums["blind_actions"] = tuple(sorted({pair for part in parts for pair in part.blind_actions}))
    doubts = tuple(dict.fromkeys(doubt for part in parts for doubt in part.doubts))
    return replace(parts[-1], search=search, unjudged=tuple(unjudged), doubts=doubts, **sums)


def total_schedules(searches: Sequence[Interleaving]) -> Interleaving:
    """The runs of several searches, with the failure of the last, if it has one."""
    return replace(
        searches[-1],
        **_sums(searches, ("schedules", "different", "trivial", "seconds")),
        omissions=tuple(dict.fromkeys(each for search in searches for each in search.omissions)),
    )


def with_contacts(result: Conformance, record: OutsideRecord) -> Conformance:
    """Add the doubts about code that has reached past the scheduler, in whichever stage."""
    contacts = [Contact.BLOCKED, Contact.REFUSED]
    if {CampaignStage.CRASHES, CampaignStage.OVERLAPS}.intersection(result.stages):
        contacts.append(Contact.CONNECTED)
    result = replace(result, left_out=(*record.doubts(contacts), *result.left_out))
    if result.control is Control.SCHEDULED and record.places(Contact.BLOCKED):
        result = replace(result, reasons=("the code blocks outside the scheduler", *result.reasons))
    return result


def with_broken_claims(
    result: Conformance, record: OutsideRecord, claims: Collection[str] | None, roles: SpecRoles
) -> Conformance:
    """Add what runs have excused: some claims, or all, that were false, and unjudged steps."""
    found = {group.guard.claim for group in result.doubted if group.guard}
    excused = sorted(record.broken_claims().keys() & record.excused_claims())
    limits = [excused_claims_limit(f"{claim} in overlaps past a bound") for claim in excused]
    found.update(excused)
    if result.forbidden.bounded:
        found.update(roles.declared.get(Role.TYPE_INVARIANTS, ()))
    doubts = [
        broken_claim_doubt(claim, f"after {actions or 'a step'}, in a run that was excused")
        for claim, actions in record.broken_claims().items()
        if claim not in found and (claims is None or claim in claims)
    ]
    omissions = *result.left_out, *doubts, *limits, *record.limits()
    return result if result.divergences else replace(result, left_out=omissions)


def _sums(parts: Sequence[object], names: Iterable[str], start: Any = 0) -> dict[str, Any]:
    return {name: sum((getattr(part, name) for part in parts), start) for name in names}
