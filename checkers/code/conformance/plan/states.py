"""The states in which cases begin: those of a state graph, or of runs in a larger instance."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import (
    Callable,
    Collection,
    Container,
    Hashable,
    Iterable,
    Iterator,
    Mapping,
    Sequence,
)
from functools import cache, lru_cache, partial
from itertools import zip_longest
from operator import methodcaller, ne
from random import Random
from typing import NamedTuple, TypeVar

import numpy as np

from quorate.harness.assumptions import Assumptions
from quorate.language.declare.processes import ALL_ENDED, move_of
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, call_of
from quorate.support.omissions import Omission
from quorate.traces.participants.nodes import node_of
from quorate.traces.spec_run import SpecRun

from ...roles import sample
from ...roles.network import lossy_variables
from ..graph import SpecGraph
from ..moves import Mask, edge_coverage
from ..planning import ShortestPathTree
from ..sightings import Sighting, Sightings

T = TypeVar("T")

_NEAR = 1000  # the first states of a graph, which are all looked at
_LEADING = 40  # of those, which come first
_OF_A_PATH = 3  # states that come first too, for each path of the code
_FAR = 2000  # the number of its other states that are looked at
_PLACES = 120  # steps of runs that are looked at
_FREE = 80  # states from which processes run


class SampledStep(NamedTuple):
    """A step out of a state, with its node and the numbers of the variables that it changes.

    Steps of one `kind` have the same action, and take the same path through the code.
    """

    label: Label
    target: int
    node: str
    changes: tuple[int, ...]
    kind: Hashable


class SampledStates(ABC):
    """States by their numbers. Cases begin in the `starts`, of which the best come first.

    The steps of processes are left out, since the code cannot be told to take them.
    `messages` are the variables in which a crash may lose a message. A step that the code has
    not taken is assumed to take the path that is `usual` for its action and its changes.
    """

    starts: Sequence[int]
    leading: Collection[int]
    """The starts that are always looked at, since each of the code's paths begins in some."""

    def __init__(
        self,
        instance: Instance,
        messages: Mapping[str, Omission | None],
        usual: dict[Hashable, Hashable] | None,
    ) -> None:
        self.instance = instance
        self._usual = {} if usual is None else usual
        self.node = partial(node_of, roles=instance.roles)
        self.messages = tuple(sorted(messages))
        self.network_doubts = messages
        self._steered = steered_actions(instance)
        self.steps = cache(self._steps)

    @abstractmethod
    def values(self, state: int) -> State:
        """The values of the variables."""

    @abstractmethod
    def way(self, state: int) -> SpecRun:
        """A run to one of the `starts`."""

    @abstractmethod
    def _targets(self, state: int, kind: Kind | None) -> Iterable[tuple[Label, int]]:
        """The steps of a kind, or of any, out of a state."""

    def step(self, state: int, label: Label) -> SampledStep | None:
        """The step out of a state that has the action and the parameters of a label."""
        return self.steps(state).get(call_of(label))

    def firsts(self, state: int) -> Collection[SampledStep]:
        """The steps out of one of the `starts` with which a case may begin."""
        return self.steps(state).values()

    def is_shortest(self, way: Sequence[Label]) -> bool:
        """True if no way to the same state has fewer steps."""
        return False

    @abstractmethod
    def _path(self, state: int, label: Label) -> Hashable:
        """The path that the code has taken in a step; None if it has not taken the step."""

    def free_runs(self) -> tuple[Sequence[int], Sequence[Label], bool]:
        """States from which processes run freely, their first steps, and True if they all end."""
        return (), (), False

    def _steps(self, state: int, kind: Kind | None = None) -> Mapping[Hashable, SampledStep]:
        """The steps out of a state, by action and parameters, and with any one of their choices."""
        own = (
            target for target in self._targets(state, kind) if target[0].action not in self._steered
        )
        return {call_of(label): self._step(state, label, target) for label, target in own}

    def _step(self, state: int, label: Label, target: int) -> SampledStep:
        both = enumerate(zip(self.values(state), self.values(target), strict=True))
        changes = tuple(at for at, (old, new) in both if old != new)
        if (path := self._path(state, label)) is None:
            path = self._usual.get((label.action, changes), changes)
        else:
            self._usual.setdefault((label.action, changes), path)
        return SampledStep(label, target, self.node(label), changes, (label.action, path))


class GraphStates(SampledStates):
    """The first states of a graph, a sample of the others, and some for each of the code's paths.

    A path may need a history that the spec's state does not show, as a cache or a compaction does.
    If only a detour has led to it, that walk gives a further start, with a negative number.
    """

    def __init__(
        self,
        spec: SpecGraph,
        seed: int,
        sightings: Sightings | None = None,
        usual: dict[Hashable, Hashable] | None = None,
    ) -> None:
        super().__init__(spec.graph.instance, spec.roles.lossy, usual)
        self._spec = spec
        self._graph = graph = spec.graph
        self._actions = [action.name for action in self.instance.ir.actions]
        moves = edge_coverage(graph)
        steered = [at for at, name in enumerate(self._actions) if name in self._steered]
        usable = ~np.isin(graph.action, steered)[moves.edge]
        if spec.choices is None:
            tree = ShortestPathTree.of(moves, usable, moves.initial)
            self._edges_to: Callable[[int], list[int]] = tree.path
            depths = {x: far for far, level in enumerate(tree.levels) for x in level.tolist()}
        else:
            self._edges_to = spec.choices.ways.__getitem__
            depths = {state: len(edges) for state, edges in spec.choices.ways.items()}
        reached = [state for state in depths if state < graph.expanded]
        far = Random(seed).sample(reached[_NEAR:], min(_FAR, len(reached[_NEAR:])))
        self._paths: dict[int, int] = {}  # of edges
        self._places = lru_cache(8)(self._places_in)
        self._firsts: dict[int, Collection[SampledStep]] = {}
        self._detours: list[tuple[list[int], int]] = []  # the edges of each, and its last path
        self._of_paths = self._follow(sightings or Sightings(), usable, depths)
        detours = range(-1, -1 - len(self._detours), -1)
        first = [*detours, *sorted({*reached[:_NEAR], *self._of_paths})]
        self.starts = [*first, *sorted({*far} - {*first})]
        self.leading = dict.fromkeys([*detours, *sorted({*reached[:_LEADING], *self._of_paths})])
        self._long_ways = {self.way(detour).labels for detour in detours}
        for state in (*self._of_paths, *detours):  # They show the usual paths.
            self.firsts(state)

    def _follow(self, sightings: Sightings, usable: Mask, depths: dict[int, int]) -> list[int]:
        """Note the paths. Return some states for each one that a shortest way has led to."""
        graph = self._graph
        direct: dict[tuple[str, int], list[int]] = {}
        for move, sighting in sorted(sightings.of_moves.items()):
            edge = self._spec.moves.edge.item(move)
            source = graph.source.item(edge)
            self._paths.setdefault(edge, sighting.path)
            if sighting.length == depths.get(source, -1) + 1:
                kind = self._actions[graph.action.item(edge)], sighting.path
                direct.setdefault(kind, []).append(source)
        for kind, (length, walk, path) in sorted(sightings.of_paths.items(), key=_walk_of):
            edges = self._spec.moves.edge[list(walk[:length])]
            if kind not in direct and usable[edges].all():
                self._detours.append((edges.tolist(), path))
        return sorted({state for states in direct.values() for state in states[:_OF_A_PATH]})

    def _in_graph(self, state: int) -> int:
        return state if state >= 0 else self._graph.source.item(self._detours[~state][0][-1])

    def _places_in(self, state: int) -> dict[Label, int]:
        return {label: at for at, label in enumerate(self._spec.labels(state))}

    def _label(self, edge: int) -> Label:
        source = self._graph.source.item(edge)
        return self._spec.labels(source)[edge - self._graph.first.item(source)]

    def values(self, state: int) -> State:
        """See `SampledStates`."""
        return self._spec.values(self._in_graph(state))

    def way(self, state: int) -> SpecRun:
        """The shortest run, or the detour."""
        edges = self._edges_to(state) if state >= 0 else self._detours[~state][0][:-1]
        numbers = [*map(self._graph.source.item, edges), state]
        return SpecRun(tuple(map(self.values, numbers)), tuple(map(self._label, edges)))

    def is_shortest(self, way: Sequence[Label]) -> bool:
        """See `SampledStates`."""
        return self._spec.choices is None and tuple(way) not in self._long_ways

    def firsts(self, state: int) -> Collection[SampledStep]:
        """A step for each call and each path that its choices lead to. A detour has only one."""
        if state not in self._firsts:
            targets = [x for x in self._targets(state, None) if x[0].action not in self._steered]
            if state < 0:
                rare = self._label(self._detours[~state][0][-1])
                targets = [(label, target) for label, target in targets if label == rare]
            steps = (self._step(state, *target) for target in targets)
            self._firsts[state] = {(call_of(x.label), x.kind): x for x in steps}.values()
        return self._firsts[state]

    def _path(self, state: int, label: Label) -> Hashable:
        source = self._in_graph(state)
        edge = self._graph.first.item(source) + self._places(source)[label]
        if state < 0 and edge == self._detours[~state][0][-1]:
            return self._detours[~state][1]
        return self._paths.get(edge)

    def _targets(self, state: int, kind: Kind | None) -> Iterable[tuple[Label, int]]:
        if state >= self._graph.expanded:
            return ()
        steps = self._spec.steps(self._in_graph(state), kind)
        if (choices := self._spec.choices) is None:
            return steps
        before = self.values(state)
        return (x for x in steps if choices.may_take(before, x[0], self.values(x[1])))

    def free_runs(self) -> tuple[Sequence[int], Sequence[Label], bool]:
        """See `SampledStates`."""
        firsts: dict[object, Label] = {}
        processes = self.instance.processes
        graph = self._graph
        for state in range(min(graph.expanded, 10 * _FAR) if processes else 0):
            for label in self._spec.labels(state):
                if move := move_of(processes, label):
                    firsts.setdefault((move.process.name, move.arguments), label)
        ends = ALL_ENDED in self._actions and self._actions.index(ALL_ENDED) in graph.action
        return self.starts[:_FREE] if firsts else (), list(firsts.values()), ends


def _walk_of(entry: tuple[Hashable, Sighting]) -> tuple[int, Sequence[int]]:
    """A key for sorting. The number of a path depends on the project's folder."""
    return entry[1].length, entry[1].moves


class RunStates(SampledStates):
    """Some states of runs on which the code has agreed. A case begins with the run's next step.

    `paths` has the code's path in each step, or None if no case is to begin there. Each path gets
    its share, with each set of variables that it changes. The kinds that are not `known` lead.
    """

    def __init__(
        self,
        instance: Instance,
        runs: Sequence[SpecRun],
        paths: Sequence[Sequence[Hashable]],
        seed: int,
        assumptions: Assumptions | None = None,
        usual: dict[Hashable, Hashable] | None = None,
        known: Container[Hashable] = (),
    ) -> None:
        super().__init__(instance, _lossy_in(instance, runs, assumptions or Assumptions()), usual)
        self._evaluator = AutoCapacityEvaluator(instance, instance)
        self._of_action = cache(self._steps_of)
        places = [
            (self._kind(run, at, path), (run, at, path))
            for run, some in zip(runs, paths, strict=False)
            for at, path in enumerate(some)
            if path is not None
        ]
        chosen = spread(sorted(places, key=lambda place: place[1][1]), Random(seed))[:_PLACES]
        self._chosen = sorted(
            chosen, key=lambda x: ((x[0].labels[x[1]].action, x[2]) in known, x[1])
        )
        self._values = [run.states[at] for run, at, _ in self._chosen]
        self.starts = self.leading = range(len(self._values))

    def _kind(self, run: SpecRun, at: int, path: Hashable) -> Hashable:
        """The kind of a step. Those after which the bounds leave no crash are a kind apart."""
        before, after = run.states[at : at + 2]
        crashes = (action.name for action in self.instance.ir.actions if action.kind is Kind.CRASH)
        can_crash = any(self._evaluator(methodcaller("steps_of", x, after))[0] for x in crashes)
        return run.labels[at].action, tuple(map(ne, before, after)), path, can_crash

    def values(self, state: int) -> State:
        """See `SampledStates`."""
        return self._values[state]

    def way(self, state: int) -> SpecRun:
        """The run up to there."""
        run, length, _ = self._chosen[state]
        return run.until(length)

    def step(self, state: int, label: Label) -> SampledStep | None:
        """See `SampledStates`."""
        target = self._of_action(state, label.action).get(call_of(label))
        return target and self._step(state, *target)

    def firsts(self, state: int) -> Collection[SampledStep]:
        """The run's step."""
        run, length, _ = self._chosen[state]
        return list(filter(None, [self.step(state, run.labels[length])]))

    def _path(self, state: int, label: Label) -> Hashable:
        if state >= len(self._chosen):
            return None
        run, length, path = self._chosen[state]
        return path if call_of(label) == call_of(run.labels[length]) else None

    def _targets(self, state: int, kind: Kind | None) -> Iterable[tuple[Label, int]]:
        names = (action.name for action in self.instance.ir.actions if kind in (None, action.kind))
        return (step for name in names for step in self._of_action(state, name).values())

    def _steps_of(self, state: int, action: str) -> dict[Hashable, tuple[Label, int]]:
        found = {}
        for step in self._evaluator(methodcaller("steps_of", action, self._values[state]))[0]:
            if not isinstance(step.target, Trap):
                found[call_of(step.label)] = step.label, len(self._values)
                self._values.append(step.target)
        return found


def _lossy_in(
    instance: Instance, runs: Sequence[SpecRun], assumptions: Assumptions
) -> dict[str, Omission | None]:
    if not runs:
        return {}
    steps: list[sample.SampledStep] = []
    for run in runs:
        steps += map(sample.SampledStep, run.states, run.labels, run.states[1:])
    return lossy_variables(instance, runs[0].states[0], sample.spread_steps(steps), assumptions)


def steered_actions(instance: Instance) -> set[str]:
    """The actions that belong to processes."""
    return {ALL_ENDED, *(name for process in instance.processes for name in process.actions)}


def sampled(spec: SpecGraph | SampledStates, seed: int) -> SampledStates:
    """The states of a graph, unless they have been sampled already."""
    return GraphStates(spec, seed) if isinstance(spec, SpecGraph) else spec


def spread(found: Iterable[tuple[Hashable, T]], chance: Random) -> list[T]:
    """Pairs of a kind and an item as items of each kind in turn: the first, and then any."""
    kinds: dict[object, list[T]] = {}
    for kind, item in found:
        kinds.setdefault(kind, []).append(item)
    mixed = ([first, *chance.sample(rest, len(rest))] for first, *rest in kinds.values())
    return list(in_turn(mixed))


def in_turn(lists: Iterable[Sequence[T]]) -> Iterator[T]:
    """The first item of each list, then the second of each, and so on."""
    return (action for each in zip_longest(*lists) for action in each if action is not None)
