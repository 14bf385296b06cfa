"""Adds up what a stage has done in several instances."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any

from ....harness.adapter import Control
from ....harness.outside import Contact, OutsideRecord
from ..stages import CampaignStage
from .result import Conformance, OverlapCoverage

_ADDED = (
    *("states", "edges", "driven", "wanted", "covered", "steps", "sessions", "graph_seconds"),
    *("seconds", "attempts", "bounded", "tears"),
)
_JOINED = "divergences", "groups", "instances"


def total(parts: Sequence[Conformance]) -> Conformance:
    """The transitions of all instances. These share one record of what was compared."""
    found: dict[str, Any] = _sums(parts, _ADDED)
    found |= {name: sum((getattr(one, name) for one in parts), ()) for name in _JOINED}
    actions: dict[str, tuple[int, int]] = {}
    refused = Counter[str]()
    excused = Counter[str]()
    for one in parts:
        for name, (driven, there) in one.actions.items():
            before = actions.get(name, (0, 0))
            actions[name] = before[0] + driven, before[1] + there
        refused.update(one.refused)
        excused.update(one.excused)
    return replace(
        parts[-1],
        **found,
        actions=actions,
        refused=dict(refused),
        excused=excused,
        least=None if parts[0].least is None else sum(one.least or 0 for one in parts),
        compared={name: times for one in parts for name, times in one.compared.items()},
        reasons=tuple(dict.fromkeys(reason for one in parts for reason in one.reasons)),
        unjudged=tuple(dict.fromkeys(claim for one in parts for claim in one.unjudged)),
        not_driven=_highest(bound for one in parts for bound in one.not_driven),
    )


def total_overlaps(parts: Sequence[OverlapCoverage]) -> OverlapCoverage | None:
    """The searches of all instances, with the failure of the last, if it has one.

    A pair of actions is unjudged only if no instance may have judged it.
    """
    if not parts:
        return None
    searches = [one.search for one in parts]
    search = replace(
        searches[-1],
        **_sums(searches, ("schedules", "different", "trivial", "seconds")),
        omissions=tuple(dict.fromkeys(each for one in searches for each in one.omissions)),
    )
    unjudged = (pair for pair in parts[0].unjudged if all(pair in one.unjudged for one in parts))
    sums = _sums(parts, ("cases", "left_out", "blind"))
    sums["blind_actions"] = tuple(sorted({pair for one in parts for pair in one.blind_actions}))
    doubts = tuple(dict.fromkeys(doubt for one in parts for doubt in one.doubts))
    return replace(parts[-1], search=search, unjudged=tuple(unjudged), doubts=doubts, **sums)


def with_contacts(result: Conformance, record: OutsideRecord) -> Conformance:
    """Add the doubts about code that has reached past the scheduler, in whichever stage."""
    contacts = [Contact.BLOCKED, Contact.REFUSED]
    if {CampaignStage.CRASHES, CampaignStage.OVERLAPS}.intersection(result.stages):
        contacts.append(Contact.CONNECTED)
    result = replace(result, left_out=(*record.doubts(contacts), *result.left_out))
    if result.control is Control.SCHEDULED and record.places(Contact.BLOCKED):
        result = replace(result, reasons=("the code blocks outside the scheduler", *result.reasons))
    return result


def _sums(parts: Sequence[object], names: Iterable[str]) -> dict[str, Any]:
    return {name: sum(getattr(one, name) for one in parts) for name in names}


def _highest(bounds: Iterable[str]) -> tuple[str, ...]:
    """Keep one of the bounds that differ only in the values of parameters: the highest."""
    alike: dict[str, list[str]] = {}
    for text in bounds:
        alike.setdefault(re.sub(r"=\d+", "=", text), []).append(text)
    return tuple(
        max(some, key=lambda text: list(map(int, re.findall(r"=(\d+)", text))))
        for some in alike.values()
    )
