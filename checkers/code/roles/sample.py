"""A sample of a design's steps, from which the roles of its variables are learnt."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

import numpy as np

from quorate.checkers.specs.explorer.queries.graph import StateGraph
from quorate.language.values.core import State
from quorate.language.values.labels import Label

_PER_ACTION = 60
_FIRST_STATES = 2000


class SampledStep(NamedTuple):
    """A step with its two states."""

    before: State
    label: Label
    after: State

    @property
    def changed(self) -> set[int]:
        """The positions of the variables that the step changes."""
        return {at for at, value in enumerate(self.before) if value != self.after[at]}


def sampled_steps(graph: StateGraph) -> Iterator[list[SampledStep]]:
    """Yield some steps of each action that has any, spread over the graph."""
    for action in np.unique(graph.action):
        edges = np.flatnonzero(graph.action == action)
        steps = []
        for edge in edges[:: 1 + len(edges) // _PER_ACTION].tolist():
            source = graph.source.item(edge)
            label = graph.labels(source)[edge - graph.first.item(source)]
            after = graph.state(graph.target.item(edge))
            steps.append(SampledStep(graph.state(source), label, after))
        yield steps


def spread_steps(steps: Iterable[SampledStep]) -> list[list[SampledStep]]:
    """Some of these steps for each of their actions."""
    found: dict[str, list[SampledStep]] = {}
    for step in steps:
        found.setdefault(step.label.action, []).append(step)
    return [own[:: 1 + len(own) // _PER_ACTION] for own in found.values()]


def labels_by_action(graph: StateGraph) -> dict[str, list[Label]]:
    """Steps of the design's first states, among which all their arguments and choices occur."""
    found: dict[str, list[Label]] = {}
    seen: set[tuple[object, ...]] = set()
    for number in range(min(graph.expanded, _FIRST_STATES)):
        for label in graph.labels(number):
            parts = {(label.action, label.parameters), (label.action, *label.choices)}
            if not parts <= seen:
                seen |= parts
                found.setdefault(label.action, []).append(label)
    return found
