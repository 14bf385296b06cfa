"""Chooses a short run without faults that shows how a design works."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from quorate.language.ir.nodes import Property
from quorate.language.semantics import WITNESSES, Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped

from .graph import Edge, SampledGraph

MOST_STEPS = 14
"""The steps of a run that is still taken in at a glance."""

_Path = tuple[Edge, ...]


@dataclass(frozen=True)
class TypicalRun:
    """A run that ends in a `witness`, or without one, that takes the main actions."""

    states: tuple[State, ...]
    labels: tuple[Label, ...]
    witness: str = ""

    @property
    def actions(self) -> frozenset[str]:
        """The actions that it takes."""
        return frozenset(label.action for label in self.labels)


def is_ordinary(label: Label) -> bool:
    """False for a fault."""
    return not label.kind.is_fault


def typical_run(graph: SampledGraph, claims: Sequence[Property]) -> TypicalRun | None:
    """The run to the witness that takes the main actions. None if there is no step.

    An action weighs as much as the steps that must come before it, so a commit counts for more than
    an abort. A witness is passed over if another run takes more than twice as many actions.
    """
    paths = list(_shortest_paths(graph))
    weights: dict[str, int] = {}
    for path in paths:
        weights.setdefault(path[-1].label.action, len(path))
    if not weights:
        return None
    widest = _run_of(graph, _heaviest_path(graph, weights))
    runs = [
        run
        for claim in claims
        if claim.kind in WITNESSES
        and (run := _witness_run(graph, paths, claim))
        and 2 * len(run.actions) >= len(widest.actions)
    ]
    if runs:
        return max(runs, key=lambda run: sum(weights.get(action, 0) for action in run.actions))
    return _shrunk(graph.semantics, widest, lambda run: run.actions >= widest.actions)


def _ordinary_edges(graph: SampledGraph, number: int) -> Iterator[Edge]:
    return (edge for edge in graph.edges.get(number, ()) if is_ordinary(edge.label))


def _shortest_paths(graph: SampledGraph) -> Iterator[_Path]:
    """Yield a shortest path that ends with each edge, the shorter ones first."""
    level: dict[int, _Path] = dict.fromkeys(range(graph.starts), ())
    seen = set(level)
    for _ in range(2 * MOST_STEPS):  # A sample has detours, which shrinking removes.
        following = {}
        for number, path in level.items():
            for edge in _ordinary_edges(graph, number):
                yield (*path, edge)
                if edge.target not in seen:
                    seen.add(edge.target)
                    following[edge.target] = (*path, edge)
        level = following


def _heaviest_path(graph: SampledGraph, weights: dict[str, int]) -> _Path:
    """A short path whose actions weigh much. Each length keeps one path to each state."""
    level: dict[int, tuple[int, _Path]] = dict.fromkeys(range(graph.starts), (0, ()))
    best: tuple[int, _Path] = 0, ()
    for _ in range(MOST_STEPS):
        following: dict[int, tuple[int, _Path]] = {}
        for number, (weight, path) in level.items():
            taken = {edge.label.action for edge in path}
            for edge in _ordinary_edges(graph, number):
                action = edge.label.action
                total = weight if action in taken else weight + weights[action]
                if edge.target not in following or total > following[edge.target][0]:
                    following[edge.target] = total, (*path, edge)
        level = following
        best = max([best, *level.values()], key=lambda entry: entry[0])
    return best[1]


def _run_of(graph: SampledGraph, path: _Path, witness: str = "") -> TypicalRun:
    numbers = path[0].source, *(edge.target for edge in path)
    states = tuple(graph.states[number] for number in numbers)
    return TypicalRun(states, tuple(edge.label for edge in path), witness)


def _witness_run(graph: SampledGraph, paths: Sequence[_Path], claim: Property) -> TypicalRun | None:
    """A short run to a witness, unless that is true from the start."""
    of_steps = claim.kind.of_steps

    def holds(before: State, after: State) -> bool:
        with contextlib.suppress(Trapped):
            if of_steps:
                return graph.semantics.holds(claim.name, before, after)
            return graph.semantics.holds(claim.name, after)
        return False

    if not of_steps and any(holds(start, start) for start in graph.states[: graph.starts]):
        return None
    judged = set()
    for path in paths:
        source, _, target = path[-1]
        if (of_steps or target not in judged) and holds(graph.states[source], graph.states[target]):
            found = _run_of(graph, path, claim.name)
            found = _shrunk(graph.semantics, found, lambda run: holds(*run.states[-2:]))
            return found if len(found.labels) <= MOST_STEPS else None
        judged.add(target)
    return None


def _shrunk(
    semantics: Semantics, run: TypicalRun, is_enough: Callable[[TypicalRun], bool]
) -> TypicalRun:
    """Leave out each step that is not needed, from the last to the first."""
    shortest = run
    for index in reversed(range(len(run.labels))):
        shorter = _without_step(semantics, shortest, index)
        if shorter is not None and shorter.labels and is_enough(shorter):
            shortest = shorter
    return shortest if shortest is run or _is_possible(semantics, shortest) else run


def _is_possible(semantics: Semantics, run: TypicalRun) -> bool:
    """False if an action constraint forbids a step, which can be `taken` all the same."""
    return all(
        any((step.label, step.target) == (label, after) for step in semantics.successors(before))
        for before, label, after in zip(run.states, run.labels, run.states[1:], strict=False)
    )


def _without_step(semantics: Semantics, run: TypicalRun, index: int) -> TypicalRun | None:
    states = list(run.states[: index + 1])
    labels = list(run.labels[:index])
    for label in run.labels[index + 1 :]:
        try:
            steps = semantics.taken(states[-1], label) if semantics.allowed(states[-1]) else ()
        except Trapped:
            return None
        target = next((step.target for step in steps if step.label == label), None)
        if target is None or isinstance(target, Trap) or target == states[-1]:
            return None
        states.append(target)
        labels.append(label)
    return TypicalRun(tuple(states), tuple(labels), run.witness)
