"""The searches of a review by the plain engine, for a spec whose own language makes its mutants."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from quorate.language.instance import Instance
from quorate.language.machine import Machine
from quorate.language.outline import SpecOutline
from quorate.language.values.core import State
from quorate.support.limits import Limit, LimitReached

from ...result import PropertyVerdict
from ..cpython.search import CPythonStateSearch, EvidenceRun, PythonSearchLimits
from ..second_opinion.plain_search import search_under_cpython
from .inputs import DEADLOCK
from .violations import CheckBudget, KillReport


class _SearchPastErrors(CPythonStateSearch):
    """Goes around steps and claims that have no value, as many have in a mutant."""

    def _fail(self, finding: EvidenceRun) -> None:
        if finding.trap is None:
            super()._fail(finding)


def _machine_of(instance: Instance) -> Machine:
    assert isinstance(instance.ir, SpecOutline)
    return instance.ir.semantics.machine


def violations_in(
    mutant: Instance, claims: Sequence[str], effort: CheckBudget, *, symmetry: bool
) -> KillReport:
    """Search a mutant, and again after each violation, which ends a search before other claims."""
    machine = _machine_of(mutant)
    names = [name for name in claims if name != DEADLOCK]
    has_progress = any(machine.rules.claims[name].kind.of_runs for name in names)
    search = _SearchPastErrors(
        machine,
        names,
        PythonSearchLimits(effort.states, seconds=effort.seconds),
        deadlock=DEADLOCK in claims,
        graph=has_progress,
        reduction=None if has_progress else machine.reduction(symmetry=symmetry),
    )
    result = search_under_cpython(mutant, properties=names, search=search)
    others = [name for name in claims if result.properties[name] is not PropertyVerdict.VIOLATED]
    if len(others) == len(claims):
        return KillReport() if result.cut_short else KillReport(kept=frozenset(claims))
    found = KillReport(violated=frozenset(claims).difference(others))
    return found | violations_in(mutant, others, effort, symmetry=symmetry) if others else found


def reachable_states(instance: Instance, *, symmetry: bool) -> Iterator[State]:
    """The states of a complete search. Raises LimitReached."""
    machine = _machine_of(instance)
    reduction = machine.reduction(symmetry=symmetry)
    search = CPythonStateSearch(machine, (), PythonSearchLimits(), reduction=reduction)
    with machine.entered():
        if reason := search.run():
            raise LimitReached(reason, Limit.METHOD)
    return map(machine.shown, search.states)
