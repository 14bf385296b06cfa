"""The search of a review by the plain engine, for a spec whose own language makes its mutants."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.support.limits import Limit, LimitReached

from ..cpython.search import CPythonStateSearch, PythonSearchLimits
from ..mutation.past_errors import machine_of


def reachable_states(instance: Instance, *, symmetry: bool) -> Iterator[State]:
    """The states of a complete search. Raises LimitReached."""
    machine = machine_of(instance)
    reduction = machine.reduction(symmetry=symmetry)
    search = CPythonStateSearch(machine, (), PythonSearchLimits(), reduction=reduction)
    with machine.entered():
        if reason := search.run():
            raise LimitReached(reason, Limit.METHOD)
    return map(machine.shown, search.states)
