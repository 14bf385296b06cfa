"""Compares a result with the expectations in the manifest."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable
from dataclasses import replace
from typing import TYPE_CHECKING

from quorate.support.plurals import counted
from quorate.support.suggestions import unknown

from .manifest import ImplementationEntry, InstanceEntry

if TYPE_CHECKING:
    from quorate.checkers.result import CheckResult
    from quorate.support.errors import UsageError

    from .model import Model

_WITHOUT_CLAIM = "bounds", "deadlock", "assertions"
"""The violations that any spec can have."""


def for_violated_part(
    entry: InstanceEntry, model: Model, violated: Collection[str]
) -> InstanceEntry:
    """An entry whose `violates` names the part of its property that is violated, if one is."""
    if entry.violates is None or entry.violates in violated:
        return entry
    parts = (part for part in model.parts_of([entry.violates]) if part in violated)
    return replace(entry, violates=next(parts, entry.violates))


def unmet_expectations(entry: InstanceEntry, result: CheckResult) -> list[str]:
    """List the differences between a result and its manifest entry.

    Engines that do not count states may skip properties; a skipped property is not a difference.
    """
    if result.distinct_states is None:
        return _of_verdict(entry, result) if _looked_at(entry, result) else []
    found = _of_verdict(entry, result)
    violated = any(violation.property == entry.violates for violation in result.violations)
    if violated and entry.loop not in (None, loop := _loop(entry, result)):
        told = "none" if loop is None else f"one to state {loop}"
        found.append(f"{entry.violates}: expected a loop back to state {entry.loop}, got {told}")
    if not result.search.recounted:
        found += unmet_counts(entry, result)
    for name in entry.witnesses:
        verdict = result.properties.get(name)
        if verdict is not None and verdict.value == "inconclusive" and result.violations:
            found.append(f"witness {name}: not decided, because the search stopped at a violation")
        elif verdict is None or verdict.value != "reached":
            told = "not checked" if verdict is None else verdict.value
            found.append(f"witness {name}: expected to be reached, {told}")
    return found


def unmet_counts(entry: InstanceEntry, result: CheckResult) -> list[str]:
    """List the counts of an entry that a search does not have."""
    found = []
    counts = (
        ("distinct states", entry.distinct, result.distinct_states),
        ("generated states", entry.generated, result.generated_states),
        ("depth", entry.depth, result.depth),
    )
    for what, expected, actual in counts:
        if expected is not None and expected != actual:
            found.append(f"{what}: expected {expected:,} ({entry.provenance}), got {actual}")
    return found


def unknown_violation(entry: InstanceEntry, model: Model, result: CheckResult) -> UsageError | None:
    """The error for an entry that expects the violation of a claim which the model lacks."""
    claims = [*dict.fromkeys([*model.properties, *result.properties])]
    if entry.violates is None or entry.violates in (*claims, *_WITHOUT_CLAIM):
        return None
    return unknown("claim", entry.violates, claims)


def _looked_at(entry: InstanceEntry, result: CheckResult) -> bool:
    """Return True if the property expected to fail was checked."""
    return entry.violates in {None, "bounds", *result.properties}


def _of_verdict(entry: InstanceEntry, result: CheckResult) -> list[str]:
    found = []
    if result.verdict.value != entry.expected:
        reason = f" ({result.reason})" if result.reason else ""
        found.append(f"expected {entry.expected}, got {result.verdict.value}{reason}")
    lengths = {
        violation.property: len(violation.trace) if violation.trace else None
        for violation in result.violations
    }
    if entry.violates is not None and entry.violates not in lengths:
        broken = f"{', '.join(lengths) or 'no claim'} {'are' if len(lengths) > 1 else 'is'}"
        unknown = "" if _looked_at(entry, result) else f" ({entry.violates} was not checked)"
        found.append(f"expected a violation of {entry.violates}, but {broken} violated{unknown}")
    elif result.distinct_states is None and _loop(entry, result) is not None:
        pass  # the manifest describes the explorer's lasso, and other engines find others
    elif entry.violates is not None and entry.length is not None:
        length = lengths[entry.violates]
        # Random runs need not come to a shortest one; without a trace there is no length.
        longer = _is_random(result) and (length is None or length > entry.length)
        if length != entry.length and not longer:
            wanted = f"{counted(entry.length - 1, 'step')} (length = {entry.length})"
            got = "no run" if length is None else length - 1
            found.append(f"{entry.violates}: expected {wanted}, got {got}")
    return found


def _loop(entry: InstanceEntry, result: CheckResult) -> int | None:
    """The state that the expected violation's trace returns to, if it is a lasso."""
    traces = (
        violation.trace for violation in result.violations if violation.property == entry.violates
    )
    return next((trace.loop for trace in traces if trace is not None), None)


def _is_random(result: CheckResult) -> bool:
    """Return True if the result comes from random runs."""
    return result.random_runs.reach is not None or result.random_runs.events is not None


def are_known(code: ImplementationEntry, found: Iterable[str]) -> bool:
    """True if the manifest expects all these divergences."""
    return bool(code.divergences) and set(found) <= set(code.divergences)


def how_to_list(code: ImplementationEntry, found: Iterable[str]) -> tuple[str, ...]:
    """The lines that add divergences to the entry of code which is expected to have some."""
    if code.expected != "diverges":
        return ()
    listed = json.dumps(sorted({*code.divergences, *found}), ensure_ascii=False)
    advice = f"if this is the known bug ({code.because}), write in the entry of {code.name}:"
    return advice, f"divergences = {listed}"
