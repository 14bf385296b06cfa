"""Finds a shortest cycle of each kind among the dependencies that are known."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any

from ..limits import HistoryBudget
from .dependencies import (
    PROCESS,
    REAL_TIME,
    RW,
    WR,
    WW,
    Cycle,
    Dependency,
    kind_of,
    shortened,
    simple,
)
from .inference import InferredDependencies

_Automaton = Sequence[Mapping[str, int]]
"""The next state, by state and kind of dependency. A cycle leads from the first to the last."""

_G0: _Automaton = [{WW: 0}]
_G1C: _Automaton = [{WR: 1}, {WW: 1, WR: 1}]
_G_SINGLE: _Automaton = [{RW: 1}, {WW: 1, WR: 1}]
_G_NONADJACENT: _Automaton = [{RW: 1}, {WW: 2, WR: 2}, {WW: 2, WR: 2, RW: 1}]
_G2: _Automaton = [{RW: 1}, {RW: 2}, {WW: 2, WR: 2, RW: 2}]
_BACK_IN_TIME: _Automaton = [{WW: 0, WR: 0, RW: 0, REAL_TIME: 0}]
"""One step of real time closes this path. A cycle with two has a shortcut with one."""

_STRENGTH = {WW: 0, WR: 1, PROCESS: 2, RW: 3, REAL_TIME: 4}
_COUNTS_AS = {WW: WW, WR: WR, PROCESS: WW, RW: RW, REAL_TIME: REAL_TIME}
"""The order of a process changes the kind of a cycle as little as that of two writes does."""
_EFFORT = 300_000


class CycleSearch:
    """Breadth-first searches within strongly connected components.

    A cycle of G0 or G1c is always found if there is one. The other searches may give up in a large
    component, as may the search for a shorter cycle: then `is_complete` is False.
    """

    def __init__(
        self, graph: InferredDependencies, budget: HistoryBudget, *, sessions: bool = False
    ) -> None:
        self._graph = graph
        self._budget = budget
        self.is_complete = graph.has_all_dependencies
        self._outgoing: list[dict[int, Dependency]] = [{} for _ in graph.incoming]
        """The strongest dependency from each transaction to each other."""
        of_processes = list(graph.sessions.values()) if sessions else []
        for incoming in budget.each([*graph.incoming, of_processes]):
            for one in incoming:
                other = self._outgoing[one.source].setdefault(one.target, one)
                if other is not one and _STRENGTH[one.kind] < _STRENGTH[other.kind]:
                    self._outgoing[one.source][one.target] = one
        self._steps = 0

    def cycles(self, *, is_serializable: bool) -> list[Cycle]:
        """The shortest of each kind. Real time counts only if there is no cycle without it."""
        everyone = range(len(self._outgoing))
        cyclic = {} if is_serializable else self._components(self._edges(everyone, WW, WR, RW))
        if not cyclic:
            return self._back_in_time()
        forks = self._without_rw_in_a_row(cyclic)
        flows = self._components(self._edges(forks, WW, WR))
        found = [
            *self._shortest(_G0, self._components(self._edges(flows, WW))),
            *self._shortest(_G1C, flows),
            *self._shortest(_G_SINGLE, forks),
        ]
        found = found or list(self._shortest(_G_NONADJACENT, forks))
        kinds = set(map(kind_of, found))
        return found + [one for one in self._shortest(_G2, cyclic) if kind_of(one) not in kinds]

    def _back_in_time(self) -> list[Cycle]:
        """A cycle with real time. Most have two transactions, and need no components."""
        everyone = dict.fromkeys(range(len(self._outgoing)), 0)
        for start in self._budget.each(range(len(everyone))):
            if pair := self._from(start, _BACK_IN_TIME, everyone, 2):
                return [pair]
        cyclic = self._components([*self._edges(everyone, *_STRENGTH), *self._real_time()])
        return list(self._shortest(_BACK_IN_TIME, cyclic))

    def _edges(self, among: Collection[int], *kinds: str) -> Iterator[tuple[int, int]]:
        for source in among:
            for target, one in self._outgoing[source].items():
                if _COUNTS_AS[one.kind] in kinds and target in among:
                    yield source, target

    def _real_time(self) -> Iterator[tuple[int, int]]:
        """Edges through a chain of moments, which are the negative nodes."""
        operations = self._graph.transactions.operations
        committed = self._graph.committed
        moments = []
        for number, one in enumerate(operations):
            if committed[number]:
                moments += [-1 - one.call, -1 - one.answered]
                yield from ((-1 - one.call, number), (number, -1 - one.answered))
        yield from pairwise(sorted(set(moments), reverse=True))

    def _without_rw_in_a_row(self, among: Collection[int]) -> dict[int, int]:
        """The components of such cycles. `~n` is `n` as a read-write dependency reaches it."""
        edges = [(source, ~target) for source, target in self._edges(among, RW)]
        for source, target in self._edges(among, WW, WR):
            edges += [(source, target), (~source, target)]
        cyclic = {max(node, ~node) for node in self._components(edges)}
        return self._components(self._edges(cyclic, WW, WR, RW))

    def _components(self, edges: Iterable[tuple[int, int]]) -> dict[int, int]:
        """The number of the component of each node that is on a cycle."""
        import networkx  # takes long to load

        self._budget.check()
        graph: Any = networkx.DiGraph(list(edges))
        self._budget.check()
        components = (one for one in networkx.strongly_connected_components(graph) if len(one) > 1)
        return {node: number for number, nodes in enumerate(components) for node in nodes}

    def _shortest(self, automaton: _Automaton, components: Mapping[int, int]) -> Iterator[Cycle]:
        """The shortest cycle, if one is found. Short ones come first, as they are cheap."""
        best: Cycle = ()
        starts = sorted(node for node in components if node >= 0)
        effort = _EFFORT + sum(len(self._outgoing[node]) for node in starts)
        least = 2
        for most in (2, 4, len(starts) * len(automaton)):
            self._steps = 0
            for start in starts:
                if self._steps > effort:
                    self.is_complete = False
                    break
                self._budget.check()
                longest = len(best) - 1 if best else most
                best = self._from(start, automaton, components, longest) or best
                if len(best) == least:
                    break
            if best:
                yield shortened(simple(best), self._graph.places)
                return
            least = most + 1

    def _from(
        self, start: int, automaton: _Automaton, components: Mapping[int, int], most: int
    ) -> Cycle:
        """A shortest closed walk from a transaction, of at most so many dependencies."""
        operations = self._graph.transactions.operations
        component = components[start]
        called = operations[start].call if automaton is _BACK_IN_TIME else -1
        paths: dict[tuple[int, int], tuple[int, Dependency] | None] = {(start, 0): None}
        level = [(start, 0)]
        for length in range(1, most + 1):
            following = []
            for node, state in level:
                last = self._outgoing[node].get(start)
                if operations[node].answered < called:
                    last = Dependency(node, start, REAL_TIME)
                elif last and automaton[state].get(_COUNTS_AS[last.kind]) != len(automaton) - 1:
                    last = None
                if last is not None:
                    walk = [last]
                    while (step := paths[node, state]) is not None:
                        state = step[0]
                        node = step[1].source
                        walk.append(step[1])
                    return walk[::-1]
                for target, one in self._outgoing[node].items() if length < most else ():
                    self._steps += 1
                    place = target, automaton[state].get(_COUNTS_AS[one.kind], -1)
                    if place[1] >= 0 and place not in paths and components.get(target) == component:
                        paths[place] = state, one
                        following.append(place)
            if not (level := following):
                break
        return ()
