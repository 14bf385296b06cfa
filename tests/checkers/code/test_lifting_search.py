"""The search for a run that follows a trace, against a fixed point over all of a random graph."""

from __future__ import annotations

import random
from collections import Counter
from itertools import groupby, pairwise

import pytest

from quorate.checkers.code.lifting.search import AbstractStateTargets, LiftingSearch
from quorate.language.ir.nodes import TrapKind
from quorate.language.values.labels import Transition, Trap

TRAP = Trap(TrapKind.BOUND, "x", "too large")


class Graph:
    """Coloured states; a step's label is its two ends."""

    def __init__(self, seed):
        pick = random.Random(seed)
        states = range(pick.randint(2, 9))
        self.colour = [pick.randrange(3) for _ in states]
        self.first = pick.sample(states, 2)
        self.closed = {one for one in states if pick.random() < 0.1}
        self.edges = [(a, b) for a in states for b in states if pick.random() < 0.3]
        self.ends = {one for one in [*self.edges, *zip(states)] if pick.random() < 0.3}
        self.stages = [one for one, _ in groupby(pick.choices(range(3), k=pick.randint(1, 6)))]
        self.course = AbstractStateTargets(
            self.stages, self.colour.__getitem__, lambda s: tuple(s) in self.ends
        )

    def initial_states(self):
        return [TRAP, *self.first]

    def allowed(self, state):
        return state not in self.closed

    def successors(self, state):
        steps = [Transition((a, b), b) for a, b in self.edges if a == state]
        return [Transition(None, TRAP), *steps]

    def steps(self, states):
        return {(a, b) for a, b in self.edges if a in states and a not in self.closed}

    def closure(self, states, colours):
        for _ in self.colour:
            states = states | {b for _, b in self.steps(states) if self.colour[b] in colours}
        return states


def twin(graph):
    """Return if a run follows, the furthest stage, and the last stage that a detour can leave."""
    ways = set(zip(graph.first))
    layers = []
    for colour in graph.stages:
        entering = {way for way in ways if graph.colour[way[-1]] == colour}
        layers.append(graph.closure({way[-1] for way in entering}, [colour]))
        ways = graph.steps(layers[-1])
    last = entering | {way for way in ways if graph.colour[way[-1]] == colour}
    free = [graph.steps(graph.closure(one, range(3))) & graph.ends for one in layers]
    leaves = max((at for at, ends in enumerate(free) if ends), default=None)
    return bool(last & graph.ends), sum(map(bool, layers)) - 1, leaves


@pytest.mark.slow
def test_the_search_agrees_with_its_twin():
    seen = Counter()
    for seed in range(2000):
        graph = Graph(seed)
        follows, furthest, leaves = twin(graph)
        search = LiftingSearch(graph, graph.course, 1000)
        exact = search.run()
        found = LiftingSearch(graph, graph.course, 1000).run(detour=True)
        assert (bool(exact), search.cut) == (follows, False), seed
        assert found == exact if follows else search.furthest == furthest, seed
        seen[follows, bool(found)] += 1
        stage = len(graph.stages) - 1 if follows else leaves
        assert (found and found.stages[-1]) == stage, seed
        if found:
            assert found.states[0] in graph.first
            assert found.labels == tuple(pairwise(found.states))
            assert set(found.labels) <= graph.steps(found.states)
            assert found.states[-2:] in graph.ends
            assert (len(found.stages) == len(found.states)) == follows
            colours = [graph.colour[one] for one in found.states[: len(found.stages)]]
            assert [one for one, _ in groupby(colours)] == graph.stages[: stage + 1]
        short = LiftingSearch(graph, graph.course, 2)
        assert short.run(detour=True) == found or short.cut, seed
        assert short.expanded <= 2
    assert len(seen) == 3
    assert min(seen.values()) > 200


class Endless:
    """A counter that stutters for ever, and reaches stage 2 only if it left stage 0 at 5."""

    def initial_states(self):
        return [(0, 0, 0)]

    def allowed(self, state):
        return True

    def successors(self, state):
        stage, count, left = state
        onward = [(stage + 1, 0, count)] if stage == 0 or left == 5 else []
        return [Transition(None, one) for one in [*onward, (stage, count + 1, left)]]


def test_endless_stuttering_in_a_dead_end_does_not_hide_the_run():
    assert LiftingSearch(
        Endless(), AbstractStateTargets([0, 1, 2], lambda s: s[0], lambda _: True), 100
    ).run()
