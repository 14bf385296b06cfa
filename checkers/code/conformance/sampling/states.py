"""The states in which cases begin: those of a state graph, or of runs in a larger instance."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from functools import cache, partial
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
from ..moves import edge_coverage
from ..planning import ShortestPathTree

T = TypeVar("T")

_NEAR = 1000  # the first states of a graph, which are all looked at
_FAR = 2000  # the number of its other states that are looked at
_PLACES = 120  # steps of runs that are looked at
_FREE = 80  # states from which processes run


class SampledStep(NamedTuple):
    """A step out of a state, with its node and the numbers of the variables that it changes."""

    label: Label
    target: int
    node: str
    changes: tuple[int, ...]


class SampledStates(ABC):
    """States by their numbers. Cases begin in the `starts`, of which the best come first.

    The steps of processes are left out, since the code cannot be told to take them.
    `messages` are the variables in which a crash may lose a message.
    """

    starts: Sequence[int]
    has_shortest_ways = False

    def __init__(self, instance: Instance, messages: Mapping[str, Omission | None]) -> None:
        self.instance = instance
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

    def awaits(self, state: int) -> Hashable:
        """The code's awaits in the first step out of one of the `starts`, if they are known."""
        return None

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
        return SampledStep(
            label, target, self.node(label), tuple(at for at, (a, b) in both if a != b)
        )


class GraphStates(SampledStates):
    """The first states of a graph, and a sample of the others."""

    has_shortest_ways = True

    def __init__(self, spec: SpecGraph, seed: int) -> None:
        super().__init__(spec.graph.instance, spec.roles.lossy)
        self._spec = spec
        self._graph = graph = spec.graph
        self._actions = [action.name for action in self.instance.ir.actions]
        moves = edge_coverage(graph)
        steered = [at for at, name in enumerate(self._actions) if name in self._steered]
        usable = ~np.isin(graph.action, steered)[moves.edge]
        self._tree = ShortestPathTree.of(moves, usable, moves.initial)
        reached = [x for x in np.concatenate(self._tree.levels).tolist() if x < graph.expanded]
        far = Random(seed).sample(reached[_NEAR:], min(_FAR, len(reached[_NEAR:])))
        self.starts = [*reached[:_NEAR], *sorted(far)]

    def values(self, state: int) -> State:
        """See `SampledStates`."""
        return self._spec.values(state)

    def way(self, state: int) -> SpecRun:
        """The shortest run."""
        path = self._tree.path(state)
        numbers = [*(int(self._graph.source[edge]) for edge in path), state]
        edges = zip(numbers, path, strict=False)
        labels = tuple(self._spec.labels(at)[edge - self._graph.first[at]] for at, edge in edges)
        return SpecRun(tuple(map(self.values, numbers)), labels)

    def _targets(self, state: int, kind: Kind | None) -> Iterable[tuple[Label, int]]:
        if state >= self._graph.expanded:
            return ()
        return self._spec.steps(state, kind)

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


class RunStates(SampledStates):
    """Some states of runs on which the code has agreed. A case begins with the run's next step.

    `awaits` has the code's awaits in each step. Each action gets its share, with each set of
    variables that it changes and each set of awaits. Those with the most awaits come first.
    `is_partial` is true if the awaits of the last runs are missing, and so those runs are too.
    """

    def __init__(
        self,
        instance: Instance,
        runs: Sequence[SpecRun],
        awaits: Sequence[Sequence[frozenset[Hashable]]],
        seed: int,
        assumptions: Assumptions | None = None,
    ) -> None:
        super().__init__(instance, _lossy_in(instance, runs, assumptions or Assumptions()))
        self.is_partial = len(awaits) < len(runs)
        self._evaluator = AutoCapacityEvaluator(instance, instance)
        self._of_action = cache(self._steps_of)
        places = [
            (self._kind(run, at, state), (run, at, state))
            for run, some in zip(runs, awaits, strict=False)
            for at, state in enumerate(some)
        ]
        chosen = spread(sorted(places, key=lambda place: place[1][1]), Random(seed))[:_PLACES]
        self._chosen = sorted(chosen, key=lambda place: (-len(place[2]), place[1]))
        self._values = [run.states[at] for run, at, _ in self._chosen]
        self.starts = range(len(self._values))

    def _kind(self, run: SpecRun, at: int, awaits: Hashable) -> Hashable:
        """The kind of a step. Those after which the bounds leave no crash are a kind apart."""
        before, after = run.states[at : at + 2]
        crashes = (action.name for action in self.instance.ir.actions if action.kind is Kind.CRASH)
        can_crash = any(self._evaluator(methodcaller("steps_of", x, after))[0] for x in crashes)
        return run.labels[at].action, tuple(map(ne, before, after)), awaits, can_crash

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

    def awaits(self, state: int) -> Hashable:
        """See `SampledStates`."""
        return self._chosen[state][2]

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
