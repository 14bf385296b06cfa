"""Runs that cover a graph: all of it, from the start, and not in many more steps than needed."""

from __future__ import annotations

import random

import networkx
import numpy as np
import pytest

from quorate.checkers.code.conformance.moves import CoverageGraph, Mask, out_of
from quorate.checkers.code.conformance.planning import ShortestPathTree, least_steps, plan_walks


def some_graph(seed: int) -> CoverageGraph:
    """A graph whose positions can all be reached from one of the first two."""
    chance = random.Random(seed)
    size = chance.randint(3, 30)
    ways = [(chance.randrange(max(1, to)), to) for to in range(2, size)]
    ways += [(chance.randrange(size), chance.randrange(size)) for _ in range(chance.randint(0, 60))]
    ways.sort()
    source = np.array([one for one, _ in ways])
    first = np.searchsorted(source, np.arange(size + 1))
    target = np.array([to for _, to in ways])
    return CoverageGraph(first, target, np.arange(size), np.arange(len(ways)), np.array([0, 1]))


def planned(moves: CoverageGraph, wanted: Mask, usable: Mask) -> list[list[int]]:
    """The plan for what is wanted and can be reached, checked to be one."""
    tree = ShortestPathTree.of(moves, usable, moves.initial)
    wanted = wanted & usable & tree.reached()[moves.source]
    runs = list(plan_walks(tree, wanted))
    for run in runs:
        assert moves.source[run[0]] in moves.initial
        assert (moves.target[run[:-1]] == moves.source[run[1:]]).all()
        assert usable[run].all()
    made = {move for run in runs for move in run}
    assert made >= set(np.flatnonzero(wanted).tolist())
    return runs


def optimum(moves: CoverageGraph) -> int:
    """The fewest steps that make all moves, as a flow: what the plan comes near to."""
    graph = networkx.DiGraph()
    left = np.bincount(moves.source, minlength=moves.positions)
    entered = np.bincount(moves.target, minlength=moves.positions)
    for position in range(moves.positions):
        graph.add_node(position, demand=int(left[position] - entered[position]))
        graph.add_edge(position, "anywhere", weight=0)
    graph.add_node("anywhere", demand=0)
    for start in moves.initial.tolist():
        graph.add_edge("anywhere", start, weight=0)
    for one, to in zip(moves.source.tolist(), moves.target.tolist(), strict=True):
        if one != to:
            graph.add_edge(one, to, weight=1)
    cost, _ = networkx.network_simplex(graph)
    return moves.number + int(cost)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(60))
def test_all_moves_are_made_in_few_steps(seed: int) -> None:
    moves = some_graph(seed)
    every = np.ones(moves.number, bool)
    runs = planned(moves, every, every)
    steps = sum(map(len, runs))
    best = optimum(moves)
    assert least_steps(moves) <= best
    assert best <= steps <= 1.4 * best + 5


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(60))
def test_what_is_wanted_is_made_without_what_cannot_be_used(seed: int) -> None:
    moves = some_graph(seed)
    chance = np.random.default_rng(seed)
    wanted = chance.random(moves.number) < 0.3
    usable = chance.random(moves.number) < 0.8
    planned(moves, wanted, usable)


@pytest.mark.slow
def test_a_long_way_round_is_several_runs() -> None:
    """A circle of two thousand positions."""
    size = 2000
    around = np.arange(size)
    moves = CoverageGraph(np.arange(size + 1), (around + 1) % size, around, around, np.array([0]))
    every = np.ones(size, bool)
    runs = planned(moves, every, every)
    assert len(runs) > 3
    assert sum(map(len, runs)) < 2 * size


def test_the_numbers_of_moves_out_of_several_positions() -> None:
    first = np.array([0, 2, 2, 5])
    assert out_of(first, np.array([2, 1, 0])).tolist() == [2, 3, 4, 0, 1]
