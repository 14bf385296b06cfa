"""Chooses from a graph the transitions of the small pass, and walks for special questions."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Hashable, Iterator
from operator import ne
from random import Random

import numpy as np

from ...judge.arguments import OpenArguments
from ..graph import SpecGraph
from ..moves import Mask
from ..plan.states import spread
from ..planning import ShortestPathTree
from .driving import PlannedWalk

_OF_AN_EFFECT = 12  # transitions
_LOOKED_AT = 6000  # transitions, and states in which a task waits
_OF_AN_ACTION = 3  # calls whose outcomes are all asked for
_LONG_WAITS = 240  # walks


def few_of_each_effect(spec: SpecGraph) -> Mask:
    """Some edges for each action and each set of variables that it changes."""
    graph = spec.graph
    chosen = np.zeros(graph.edges, bool)
    chosen[np.unique(graph.action, return_index=True)[1]] = True
    counts = Counter[Hashable]()
    for edge in Random(0).sample(range(graph.edges), min(graph.edges, _LOOKED_AT)):
        effect = _effect(spec, edge, graph.source.item(edge))
        counts[effect] += 1
        chosen[edge] |= counts[effect] <= _OF_AN_EFFECT
    return chosen


def _effect(spec: SpecGraph, edge: int, since: int) -> Hashable:
    """The action of an edge, and the variables that differ between an earlier state and its end."""
    graph = spec.graph
    changed = map(ne, spec.values(since), spec.values(graph.target.item(edge)))
    return graph.action.item(edge), *changed


def each_outcome(spec: SpecGraph, agreed: Mask, arguments: OpenArguments) -> list[PlannedWalk]:
    """Walks that ask for each outcome of a few calls, all after the same steps.

    Code that chooses by itself cannot follow them all. Other walks may agree with it by luck, as
    when they ask for jobs in the order in which they have added them.
    """
    moves = spec.moves
    tree = ShortestPathTree.of(moves, agreed, moves.initial)
    calls: dict[Hashable, list[int]] = {}
    for move in np.flatnonzero(agreed & tree.reached()[moves.source])[:_LOOKED_AT].tolist():
        call = arguments.call_of(spec.label(move))
        calls.setdefault((moves.source.item(move), call), []).append(move)
    counts = Counter[Hashable]()
    walks = []
    for outcomes in sorted((x for x in calls.values() if x[1:]), key=len, reverse=True):
        counts[action := spec.label(outcomes[0]).action] += 1
        for move in outcomes if counts[action] <= _OF_AN_ACTION else ():
            whole = [*tree.path(moves.source.item(move)), move]
            walks.append(PlannedWalk(moves.source.item(whole[0]), whole, is_repeat=True))
    return walks


def long_waits(spec: SpecGraph, starters: Collection[str], seed: int) -> list[PlannedWalk]:
    """Walks in which a task begins as early as it can, and goes on only after many other steps.

    The `starters` are the actions that leave a task waiting. An action that one of them enables is
    taken to resume it.
    """
    actions = spec.graph.instance.ir.actions
    numbers = [at for at, action in enumerate(actions) if action.name in starters]
    is_start = np.isin(spec.graph.action, numbers)
    tree = ShortestPathTree.over_all(spec.moves)
    by_action = []
    for resumer in range(len(actions)):
        found = list(_resumptions(spec, is_start, resumer))
        by_action += [(resumer, moves) for moves in spread(found, Random(seed))[:_LONG_WAITS]]
    walks = []
    for moves in spread(by_action, Random(seed))[:_LONG_WAITS]:
        whole = [*tree.path(spec.graph.source.item(moves[0])), *moves]
        walks.append(PlannedWalk(spec.graph.source.item(whole[0]), whole, is_repeat=True))
    return walks


def _resumptions(
    spec: SpecGraph, is_start: Mask, resumer: int
) -> Iterator[tuple[Hashable, tuple[int, ...]]]:
    """Yield the edges from a start to each resumption, by what has changed in between.

    Edges are numbered breadth first, so the earliest start claims each state.
    """
    graph = spec.graph
    waits = np.zeros(graph.states, bool)
    waits[graph.source[graph.action == resumer]] = True
    seen = set[int]()
    for start in np.flatnonzero(is_start & waits[graph.target] & ~waits[graph.source]).tolist():
        began = graph.target.item(start)
        queue = deque[tuple[int, ...]]([(start,)])
        while queue and len(seen) < _LOOKED_AT:
            way = queue.popleft()
            state = graph.target.item(way[-1])
            if state in seen or not waits[state]:
                continue
            seen.add(state)
            for edge in range(graph.first.item(state), graph.first.item(state + 1)):
                if graph.action.item(edge) != resumer:
                    queue.append((*way, edge))
                elif len(way) > 1:
                    kind = _effect(spec, way[-1], began), _effect(spec, edge, state)
                    yield kind, (*way, edge)
