"""Picks the steps that are to overlap: in which state, and of which clients."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations_with_replacement, islice, zip_longest
from operator import methodcaller
from random import Random
from typing import NamedTuple

import numpy as np

from .....harness.lockstep.session_run import BY_ENVIRONMENT
from .....language.declare.processes import ALL_ENDED, move_of
from .....language.instance import Instance
from .....language.retries import AutoCapacityEvaluator
from .....language.values.core import State
from .....language.values.labels import Label, Trap
from .....traces.display.events import SYSTEM, infer_event
from .....traces.partial_states import Named
from ..graph import SpecGraph
from ..moves import edge_coverage
from ..planning import ShortestPathTree, plan_walks

Lanes = tuple[tuple[Label, ...], ...]

_STATES, _PAIRS = 2000, 20_000  # that are looked at
_CASES = 160, 80  # pairs of steps, and longer cases
_SHAPES = (1, 2), (1, 2), (1, 3), (2, 2), (1, 1, 1)


class OverlappingStep(NamedTuple):
    """A step, with the states between which the spec takes it if nothing else happens."""

    label: Label
    before: Named
    after: Named


@dataclass(frozen=True)
class OverlapCase:
    """Lanes of steps that run at the same time, after the `labels` have led through the `states`.

    1. The steps of a lane follow each other. Only a concurrent node has steps in two lanes.
    2. If the lanes are the first steps of processes, those processes run freely instead.
    3. With `strict`, the code must refuse a step that the spec forbids, and may not just ignore it;
       processes must end as the spec's do.
    4. A case `is_blind` if an order of its steps leaves the spec's types, and so explains anything.
    """

    states: tuple[State, ...]
    labels: tuple[Label, ...]
    lanes: Lanes
    strict: bool = True
    is_blind: bool = False

    @property
    def steps(self) -> tuple[Label, ...]:
        """The steps of all lanes."""
        return tuple(one for lane in self.lanes for one in lane)

    @property
    def actions(self) -> str:
        """The names of the steps' actions."""
        return " and ".join(sorted(one.action for one in self.steps))


class LabelFollower:
    """Follows labels through a spec."""

    def __init__(self, instance: Instance) -> None:
        self._semantics = AutoCapacityEvaluator(instance, instance)
        self._names = [one.name for one in instance.ir.variables]

    def named(self, state: State) -> Named:
        """A state by its variables."""
        return dict(zip(self._names, state, strict=True))

    def taken(self, state: State, labels: Iterable[Label]) -> list[tuple[Label, State]]:
        """Those of the steps that are possible one after another, with their states."""
        found = []
        for label in labels:
            steps = self._semantics(methodcaller("taken", state, label))
            # A step with the label's choices, or else with others.
            for one in sorted(steps, key=lambda one: one.label != label):
                if not isinstance(one.target, Trap):
                    found.append((one.label, state := one.target))
                    break
        return found

    def steps(self, states: Sequence[State], labels: Sequence[Label]) -> list[OverlappingStep]:
        """The steps of a path."""
        named = list(map(self.named, states))
        return list(map(OverlappingStep, labels, named, named[1:]))

    def lane(self, state: State, labels: Sequence[Label]) -> list[OverlappingStep]:
        """The steps of a lane, as if it ran alone."""
        states = [state, *(after for _, after in self.taken(state, labels))]
        return self.steps([*states, *states[-1:] * len(labels)], labels)


def client(label: Label) -> str:
    """The node that takes a step. A step without one can overlap with any other."""
    return infer_event(label).target


def orders(lanes: Sequence[Sequence[OverlappingStep]]) -> Iterator[tuple[OverlappingStep, ...]]:
    """All ways to run the steps one at a time."""
    if not any(lanes):
        yield ()
    for at, lane in enumerate(lanes):
        if lane:
            others = [*lanes[:at], lane[1:], *lanes[at + 1 :]]
            yield from ((lane[0], *rest) for rest in orders(others))


class OverlapSampler:
    """A sample of the cases of a state graph. Each combination of actions gets an equal share.

    With `concurrent`, a node may have steps in several lanes.
    """

    def __init__(self, spec: SpecGraph, seed: int, *, concurrent: bool = False) -> None:
        self._concurrent = concurrent
        self._spec, self._graph, self._chance = spec, spec.graph, Random(seed)
        self._processes = spec.graph.instance.processes
        own = {ALL_ENDED, *(name for table in self._processes for name in table.actions)}
        actions = [one.name for one in spec.graph.instance.ir.actions]
        self._moves = moves = edge_coverage(spec.graph)
        steered = np.isin(spec.graph.action, [at for at, n in enumerate(actions) if n in own])
        self._usable = ~steered[moves.edge]
        self._tree = ShortestPathTree.of(moves, self._usable, moves.initial)
        reached = np.concatenate(self._tree.levels).tolist()
        self._states = [one for one in reached if one < spec.graph.expanded][:_STATES]
        self._ends = ALL_ENDED in actions and actions.index(ALL_ENDED) in spec.graph.action
        self._own = own

    def chosen(self) -> list[OverlapCase]:
        """The cases; the first has the shortest way."""
        pairs = _spread(islice(self._pairs(), _PAIRS), _CASES[0], self._chance)
        longer = _spread(self._longer(), _CASES[1], self._chance)
        return [*self._of_processes(), *(self._case(*one) for one in (*pairs, *longer))]

    def walks(self) -> Iterator[OverlapCase]:
        """Runs that cover every edge which needs no process, each with its last step as a lane."""
        moves, graph = self._moves, self._graph
        wanted = self._usable & self._tree.reached()[moves.source]
        for run in plan_walks(self._tree, wanted):
            states = [int(moves.source[one]) for one in run]
            edges = zip(states, run, strict=True)
            labels = [self._spec.labels(at)[edge - graph.first[at]] for at, edge in edges]
            yield OverlapCase(tuple(map(graph.state, states)), tuple(labels[:-1]), ((labels[-1],),))

    def _case(self, state: int, lanes: Lanes, *, strict: bool = True) -> OverlapCase:
        moves, path = self._moves, self._tree.path(state)
        numbers = [*(int(moves.source[one]) for one in path), state]
        edges = zip(numbers, (int(moves.edge[one]) for one in path), strict=False)
        labels = [self._spec.labels(at)[edge - self._graph.first[at]] for at, edge in edges]
        return OverlapCase(tuple(map(self._graph.state, numbers)), tuple(labels), lanes, strict)

    def _enabled(self, state: int) -> list[tuple[Label, int]]:
        if state >= self._graph.expanded:
            return []
        steps = zip(self._spec.labels(state), self._graph.targets(state), strict=True)
        return [
            s for s in steps if s[0].kind not in BY_ENVIRONMENT and s[0].action not in self._own
        ]

    def _pairs(self) -> Iterator[tuple[int, Lanes]]:
        for state in self._states:
            labels = [label for label, _ in self._enabled(state)][:40]
            for one, other in combinations_with_replacement(labels, 2):
                if self._concurrent or client(one) != client(other) or client(one) == SYSTEM:
                    yield state, ((one,), (other,))

    def _longer(self) -> Iterator[tuple[int, Lanes]]:
        for _ in range(_STATES if self._states else 0):
            state, busy = self._chance.choice(self._states), set[str]()
            lanes = [self._lane(state, length, busy) for length in self._chance.choice(_SHAPES)]
            if all(lanes) and sum(map(len, lanes)) > 2:
                yield state, tuple(lanes)

    def _lane(self, state: int, length: int, busy: set[str]) -> tuple[Label, ...]:
        lane: list[Label] = []
        while len(lane) < length:
            if not (free := [one for one in self._enabled(state) if client(one[0]) not in busy]):
                break
            label, state = self._chance.choice(free)
            lane.append(label)
        busy |= set() if self._concurrent else set(map(client, lane)) - {SYSTEM}
        return tuple(lane)

    def _of_processes(self) -> list[OverlapCase]:
        """All instances of all processes, from states that they have not acted in."""
        firsts: dict[object, Label] = {}
        for state in range(min(self._graph.expanded, 10 * _STATES) if self._processes else 0):
            for label in self._spec.labels(state):
                if move := move_of(self._processes, label):
                    firsts.setdefault((move.process.name, move.arguments), label)
        lanes = tuple((one,) for one in firsts.values())
        states = self._states[: _CASES[1]] if lanes else []
        return [self._case(state, lanes, strict=self._ends) for state in states]


def _spread(
    found: Iterable[tuple[int, Lanes]], most: int, chance: Random
) -> list[tuple[int, Lanes]]:
    """Some cases of each combination of actions in turn: the nearest, and then any."""
    kinds: dict[object, list[tuple[int, Lanes]]] = {}
    for state, lanes in dict.fromkeys(found):
        actions = sorted(tuple(label.action for label in lane) for lane in lanes)
        kinds.setdefault(tuple(actions), []).append((state, lanes))
    mixed = ([first, *chance.sample(rest, len(rest))] for first, *rest in kinds.values())
    return list(islice((one for each in zip_longest(*mixed) for one in each if one), most))
