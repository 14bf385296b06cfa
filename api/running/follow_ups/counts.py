"""Confirms a manifest's counts that were recorded under another choice of reductions.

Whether symmetry or partial order reduction is applied depends on what Quorate can see in a spec.
A spec that has not changed keeps its recorded counts when Quorate sees more.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial

from quorate.checkers.result import CheckResult
from quorate.checkers.specs.explorer.attempt import ExplorerOptions
from quorate.checkers.specs.explorer.bfs.search import SearchLimits
from quorate.checkers.specs.explorer.check import check
from quorate.checkers.specs.explorer.compiled import restricted_to
from quorate.checkers.specs.explorer.partial_order.choice import Decision, PartialOrderChoice
from quorate.checkers.specs.explorer.partial_order.search import why_not_reducible
from quorate.language.instance import Instance
from quorate.language.ir.nodes import SpecIR
from quorate.language.ir.walk import with_sorts
from quorate.support.limits import Deadline

from ...catalog.expectations import unmet_counts
from ...catalog.manifest import InstanceEntry
from ...catalog.settings import CheckSettings
from ..engines import CheckLimits


def recounted(
    result: CheckResult,
    entry: InstanceEntry,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    deadline: Deadline,
) -> CheckResult:
    """The result with a note, if a search with other reductions has the entry's counts.

    `deadline` is that of the whole check, so these searches get the time that the first has left.
    """
    most = limits.max_states if entry.distinct is None else entry.distinct + 1
    for ordered, skips, told in _other_searches(result, instance.ir, settings):
        if deadline.is_over:
            break
        options = ExplorerOptions(
            workers=limits.workers,
            limits=SearchLimits(max_states=most, memory_bytes=limits.memory_bytes),
            deadlock=settings.deadlock,
            partial_order=PartialOrderChoice(Decision.REDUCE) if skips else None,
            proposals_up_to=0,
        )
        other = check(
            instance.edited(partial(_with_order, ordered)),
            properties=settings.properties,
            symmetry=bool(settings.symmetry),
            options=options,
            time_limit=limits.time_limit and deadline.remaining,
        ).ended()
        if other.verdict is result.verdict and not unmet_counts(entry, other):
            note = (
                f"the manifest's counts are those of a search {told}, which has confirmed them; "
                f"record `distinct = {result.distinct_states}` and this search's other counts "
                "to save its time"
            )
            return replace(result, search=replace(result.search, recounted=note))
    return result


def _other_searches(
    result: CheckResult, ir: SpecIR, settings: CheckSettings
) -> Iterator[tuple[tuple[str, ...], bool, str]]:
    """For each other search, the sorts that it does not rename, if it skips steps, and its name."""
    has_skipped = result.search.skipped_steps is not None
    checked = restricted_to(ir, settings.properties)
    skipping = {has_skipped: ""}
    if settings.partial_order and not why_not_reducible(checked, settings.deadlock):
        word = "without" if has_skipped else "with"
        skipping[not has_skipped] = f"{word} partial order reduction"
    sorts = [sort.name for sort in ir.sorts if settings.symmetry and not sort.ordered]
    for size in range(len(sorts), -1, -1):
        for ordered in itertools.combinations(sorts, size):
            renaming = f"without the symmetry of {' and '.join(ordered)}" if ordered else ""
            for skips, words in skipping.items():
                if told := " and ".join(filter(None, (renaming, words))):
                    yield ordered, skips, told


def _with_order(names: Collection[str], ir: SpecIR) -> SpecIR:
    return with_sorts(ir, lambda sort: replace(sort, ordered=True) if sort.name in names else sort)
