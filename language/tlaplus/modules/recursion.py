"""Finds the definitions whose bodies can reach them again."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from functools import cache

from ..core import terms
from ..core.terms import Definition


def mark_recursive(candidates: Iterable[Definition]) -> None:
    """Set `is_recursive` along every cycle of calls that passes one of the `candidates`."""
    callees = cache(_callees)
    for candidate in candidates:
        if candidate.is_recursive:
            continue
        callers: defaultdict[Definition, list[Definition]] = defaultdict(list)
        pending = [candidate]
        while pending:
            caller = pending.pop()
            for callee in callees(caller):
                if callee not in callers:
                    pending.append(callee)
                callers[callee].append(caller)
        pending = callers.pop(candidate, [])
        while pending:
            caller = pending.pop()
            caller.is_recursive = True
            pending += callers.pop(caller, [])


def _callees(definition: Definition) -> set[Definition]:
    seen = set()
    pending = [definition.body]
    while pending:
        term = pending.pop()
        if term not in seen:
            seen.add(term)
            pending += terms.subterms(term)
    return {term.definition for term in seen if isinstance(term, terms.Call)}
