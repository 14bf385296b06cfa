"""Tells the divergences that an implementation's manifest expects from new ones."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator

from quorate.checkers.code.conformance.result import Conformance
from quorate.traces.trace import Outcome

from ..catalog.manifest import ImplementationEntry


def divergence_names(result: Conformance) -> Iterator[str]:
    """Name each divergence of a campaign by its action and variable, or by the missing guard."""
    for group in result.groups:
        first = group.first
        action = "the start" if first.label is None else first.label.action
        if group.guard is not None:
            yield group.guard.names
        elif first.outcome not in (Outcome.INCONCLUSIVE, Outcome.ADAPTER_ERROR):
            yield from [f"{action}: {variable}" for variable in first.fields] or [action]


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
