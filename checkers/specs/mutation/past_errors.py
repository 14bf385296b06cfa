"""Finds all the claims that a mutant violates, by a plain search that goes around its errors."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.language.instance import Instance
from quorate.language.machine import Machine
from quorate.language.outline import SpecOutline

from ...result import PropertyVerdict
from ..cpython.search import CPythonStateSearch, EvidenceRun, PythonSearchLimits
from ..second_opinion.plain_search import search_under_cpython

_DEADLOCK = "deadlock"


class _SearchPastErrors(CPythonStateSearch):
    """Goes around steps and claims that have no value, as many have in a mutant."""

    def _fail(self, finding: EvidenceRun) -> None:
        if finding.trap is None:
            super()._fail(finding)


def machine_of(instance: Instance) -> Machine:
    """The machine of an instance that is not compiled."""
    assert isinstance(instance.ir, SpecOutline)
    return instance.ir.semantics.machine


def violated_claims(
    mutant: Instance, claims: Sequence[str], limits: PythonSearchLimits, *, symmetry: bool
) -> tuple[frozenset[str], frozenset[str]]:
    """The violated claims, and those that a complete search has not found violated.

    A violation ends a search before other claims, so there is another search after each.
    """
    machine = machine_of(mutant)
    names = [name for name in claims if name != _DEADLOCK]
    has_progress = any(machine.rules.claims[name].kind.of_runs for name in names)
    search = _SearchPastErrors(
        machine,
        names,
        limits,
        deadlock=_DEADLOCK in claims,
        graph=has_progress,
        reduction=None if has_progress else machine.reduction(symmetry=symmetry),
    )
    result = search_under_cpython(mutant, properties=names, search=search)
    others = [name for name in claims if result.properties[name] is not PropertyVerdict.VIOLATED]
    violated = frozenset(claims).difference(others)
    if not (violated and others):
        undecided = result.claims.undecided
        return violated, frozenset(() if result.cut_short else others).difference(undecided)
    later, kept = violated_claims(mutant, others, limits, symmetry=symmetry)
    return violated | later, kept
