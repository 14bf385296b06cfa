"""The coverage goal as a graph of positions and moves.

For edge coverage, positions are states. For edge-pair coverage, a position is the edge by which a
state was entered, so each outgoing edge is tried after each incoming one.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

import numpy as np
from numpy.typing import NDArray

from ...specs.explorer.bfs.expansion import Numbers
from ...specs.explorer.queries.graph import StateGraph

Mask = NDArray[np.bool_]


@dataclass(frozen=True)
class CoverageGraph:
    """1. The moves out of position `p` are those from `first[p]` up to `first[p + 1]`.
    2. A position is in the state `state[p]`; a move leads to `target[m]` along `edge[m]`.
    3. Runs begin at the `initial` positions.
    """

    first: Numbers
    target: Numbers
    state: Numbers
    edge: Numbers
    initial: Numbers

    @property
    def positions(self) -> int:
        """The number of positions."""
        return len(self.state)

    @property
    def number(self) -> int:
        """The number of moves."""
        return len(self.edge)

    @cached_property
    def source(self) -> Numbers:
        """The position that each move leaves."""
        return np.repeat(np.arange(self.positions), np.diff(self.first))


def edge_coverage(graph: StateGraph) -> CoverageGraph:
    """Positions are states, moves are edges."""
    states = np.arange(graph.states)
    edges = np.arange(graph.edges)
    return CoverageGraph(graph.first, graph.target, states, edges, graph.initial)


def pairs(graph: StateGraph) -> CoverageGraph:
    """Positions are initial states, and edges; a move adds an edge to another."""
    starts = len(graph.initial)
    state = np.concatenate([graph.initial, graph.target])
    edge = out_of(graph.first, state)
    degrees = graph.first[state + 1] - graph.first[state]
    first = np.concatenate([[0], np.cumsum(degrees)])
    return CoverageGraph(first, edge + starts, state, edge, np.arange(starts))


def out_of(first: Numbers, sources: Numbers) -> Numbers:
    """The numbers from `first[s]` up to `first[s + 1]`, for each of the sources."""
    degrees = first[sources + 1] - first[sources]
    ends = np.cumsum(degrees)
    before = np.repeat(first[sources] - (ends - degrees), degrees)
    return before + np.arange(len(before))
