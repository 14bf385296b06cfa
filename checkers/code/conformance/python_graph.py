"""The state graph of an instance under CPython, for those that drive code through it."""

from __future__ import annotations

from dataclasses import dataclass, field

import numpy as np

from quorate.language.instance import Instance
from quorate.language.outline import SpecOutline
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.limits import Limit, kind_of, raise_if_cancelled

from ...specs.cpython.search import OUTSIDE, CPythonStateSearch, PythonSearchLimits
from ...specs.explorer.bfs.search import SearchEnd
from ...specs.explorer.queries.graph import StateGraph, no_next_state


@dataclass(frozen=True)
class _StoredStateGraph(StateGraph):
    """A graph that holds its states and labels."""

    _states: list[State] = field(default_factory=list, repr=False)
    _labels: list[Label] = field(default_factory=list, repr=False)

    @property
    def states(self) -> int:
        return len(self._states)

    def state(self, number: int) -> State:
        return self._states[number]

    def labels(self, number: int) -> list[Label]:
        return self._labels[self.first[number] : self.first[number + 1]]


def python_graph(
    instance: Instance, *, max_states: int | None = None, time_limit: float | None = None
) -> StateGraph:
    """`graph_of` for an instance that is not compiled."""
    assert isinstance(instance.ir, SpecOutline)
    machine = instance.ir.semantics.machine
    search = CPythonStateSearch(
        machine, (), PythonSearchLimits(max_states, None, time_limit), graph=True
    )
    with instance.ir.semantics.guard(), machine.entered():
        stop = search.run()
    raise_if_cancelled(stop)
    for finding in search.failures.values():
        assert finding.trap is not None
        raise no_next_state(instance, finding.trap)
    numbers = {state: at for at, state in enumerate(search.states)}
    initial = [*search.initial, *(numbers.setdefault(s, len(numbers)) for s in search.unexpanded)]
    first = [0]
    steps = []
    for edges in search.edges or ():
        steps += [one for one in edges.steps if one[0] != OUTSIDE]
        steps += [(numbers.setdefault(to, len(numbers)), label) for label, to in edges.leaving]  # type: ignore[arg-type]
        first.append(len(steps))
    limit = SearchEnd.TIME_LIMIT if kind_of(stop) is Limit.TIME else SearchEnd.MEMORY
    if max_states is not None and len(search.states) > max_states:
        limit = SearchEnd.MAX_STATES
    actions = list(machine.rules.actions)
    return _StoredStateGraph(
        instance,
        limit if stop else SearchEnd.COMPLETE,
        np.array(initial, np.int64),
        len(first) - 1,
        np.array(first + [len(steps)] * (len(numbers) + 1 - len(first)), np.int64),
        np.array([to for to, _ in steps], np.int64),
        np.array([actions.index(label.action) for _, label in steps], np.int64),
        None,  # type: ignore[arg-type]
        None,  # type: ignore[arg-type]
        [machine.shown(state) for state in numbers],
        [label for _, label in steps],
    )
