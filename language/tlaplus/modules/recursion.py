"""Finds the definitions whose bodies can reach them again."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from functools import cache

from ...base.graphs import depth_first
from ..core import terms
from ..core.terms import Definition


def mark_recursive(candidates: Iterable[Definition]) -> None:
    """Set `is_recursive` along every cycle of calls that passes one of the `candidates`."""
    callees = cache(_callees)
    for candidate in candidates:
        if candidate.is_recursive:
            continue
        callers: defaultdict[Definition, list[Definition]] = defaultdict(list)
        for caller in depth_first([candidate], callees):
            for callee in callees(caller):
                callers[callee].append(caller)
        for caller in depth_first(callers[candidate], callers.__getitem__):
            caller.is_recursive = True


def _callees(definition: Definition) -> set[Definition]:
    parts = depth_first([definition.body], terms.subterms)
    return {term.definition for term in parts if isinstance(term, terms.Call)}
