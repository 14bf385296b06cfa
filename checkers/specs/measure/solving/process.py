"""Long-run ratios of rewards in a chain, and their range over the schedules of its open choices."""

from __future__ import annotations

import math
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import numpy as np
from scipy.sparse import csgraph

from . import clock
from .elimination import Flags, Floats, Ints, Matrix, UnsolvableChain, matrix, sum_at
from .stationary import NEGLIGIBLE, RewardBias, StationaryDistribution, stationary

_POLICIES = 200


class UndefinedRatio(Exception):
    """A ratio without a value: some schedule stops its denominator, or confines a run for good."""


class RewardStructure(NamedTuple):
    """A reward for each unit of time in a node, and one for taking an edge."""

    nodes: Floats | Flags | float = 0.0
    edges: Floats | Flags | float = 0.0


class ValueBounds(NamedTuple):
    """Bounds on a value."""

    low: float
    high: float


@dataclass(frozen=True)
class MarkovProcess:
    """Edges with rates. A node that `decides` has just one of its edges, as a scheduler likes.

    A node in which no time passes is one like any other whose time earns no reward.
    """

    source: Ints
    target: Ints
    rate: Floats
    decides: Flags
    start: int

    @property
    def size(self) -> int:
        """The number of nodes."""
        return len(self.decides)

    @cached_property
    def rates(self) -> Matrix:
        """All edges as a matrix."""
        return matrix(self.size, self.source, self.target, self.rate)

    def only(self, edges: Flags) -> MarkovProcess:
        """The process with some of its edges."""
        kept = self.source[edges], self.target[edges], self.rate[edges]
        return MarkovProcess(*kept, self.decides, self.start)

    def distances(self, nodes: Flags, *, back: bool = False) -> Floats:
        """The number of edges from some nodes to each node or, going `back`, from each to them."""
        graph = self.rates.T if back else self.rates
        ends = np.flatnonzero(nodes)
        if not len(ends):
            return np.full(self.size, np.inf)
        found: Floats = csgraph.dijkstra(graph, indices=ends, unweighted=True, min_only=True)
        return found

    def avoiding(self, nodes: Flags) -> Flags:
        """The nodes from which some schedule never reaches these."""
        order = np.argsort(self.target, kind="stable")
        first = np.searchsorted(self.target[order], np.arange(self.size + 1)).tolist()
        before = self.source[order].tolist()
        # A node that decides is lost with its last edge, and any other with its first.
        edges = np.where(self.decides, np.bincount(self.source, minlength=self.size), 1)
        left = np.where(nodes, 0, edges).tolist()
        lost = np.flatnonzero(nodes).tolist()
        while lost:
            node = lost.pop()
            for one in before[first[node] : first[node + 1]]:
                left[one] -= 1
                if not left[one]:
                    lost.append(one)
        return np.array(left) > 0

    @cached_property
    def reachable(self) -> Flags:
        """The nodes that some run from the start reaches."""
        found = np.zeros(self.size, bool)
        found[csgraph.breadth_first_order(self.rates, self.start, return_predecessors=False)] = True
        return found

    @cached_property
    def part(self) -> Ints:
        """For each node, the number of its strongly connected part if that is never left, or -1."""
        count, part = csgraph.connected_components(self.rates, connection="strong")
        left = np.zeros(count, bool)
        left[part[self.source[part[self.source] != part[self.target]]]] = True
        return np.where(left[part], -1, part)

    def closed(self, among: Flags) -> Ints:
        """The numbers of the parts that are never left, among some nodes."""
        return np.unique(self.part[among & (self.part >= 0)])

    @cached_property
    def lasting(self) -> Flags:
        """The nodes of the parts that are reached and never left."""
        return self.reachable & (self.part >= 0)

    @cached_property
    def is_open(self) -> bool:
        """True if a schedule may matter in the long run."""
        chosen = self.decides & self.reachable
        chosen[self.start] &= self.lasting[self.start]
        return bool(chosen.any())

    @cached_property
    def steady(self) -> StationaryDistribution:
        """The long run of the one lasting part, without open choices. Raises UnsolvableChain."""
        return self._steady(self.lasting)

    def _steady(self, nodes: Flags) -> StationaryDistribution:
        at = np.flatnonzero(nodes)
        found = stationary(self.rates[at][:, at])
        times = np.zeros(self.size)
        errors = np.zeros(self.size)
        times[at] = found.times
        errors[at] = found.errors
        return StationaryDistribution(times, errors, int(at[found.reference]))

    def earned(self, reward: RewardStructure) -> Floats:
        """The reward of each node for a unit of time, with that of its edges."""
        earned: Floats = sum_at(self.source, self.rate * reward.edges, self.size)
        return earned + reward.nodes

    def ratio(
        self, gain: RewardStructure, per: RewardStructure, signs: tuple[int, ...] = (-1, 1)
    ) -> ValueBounds:
        """The long-run ratio of two rewards. Raises UndefinedRatio, UnsolvableChain.

        The process must have one lasting part. `signs` has -1 for the lowest and 1 for the highest.
        """
        if not self.is_open:
            return _ratio(self.steady, self.earned(gain), self.earned(per))
        ends = [_PolicyIteration(self, gain, per, sign).best() for sign in signs]
        return ValueBounds(ends[0].low, ends[-1].high)


def _ratio(steady: StationaryDistribution, gain: Floats, per: Floats) -> ValueBounds:
    def bounds(reward: Floats) -> ValueBounds:
        if not reward[steady.times > 0].any():
            return ValueBounds(0.0, 0.0)
        total = float(steady.times @ reward)
        error = float(steady.errors @ reward) + NEGLIGIBLE
        return ValueBounds(max(total - error, 0.0), total + error)

    above = bounds(gain)
    below = bounds(per)
    if not below.high:
        raise UndefinedRatio
    if not below.low:
        raise UnsolvableChain("an event is too rare for floating-point numbers")
    return ValueBounds(above.low / below.high, above.high / below.low)


class _PolicyIteration:
    """Policy iteration for the highest ratio or, with a `sign` of -1, the lowest."""

    def __init__(
        self, process: MarkovProcess, gain: RewardStructure, per: RewardStructure, sign: int
    ) -> None:
        self.process = process
        self.sign = sign
        self.nodes = [one.nodes for one in (gain, per)]
        self.edges = [np.broadcast_to(one.edges, process.rate.shape) for one in (gain, per)]
        self.options = np.flatnonzero((process.decides & process.reachable)[process.source])
        self.owner = process.source[self.options]
        self.target = process.target[self.options]

    def _picked(self, worth: Floats) -> Ints:
        """The position of the option of the highest worth, for each node that decides."""
        order = np.lexsort((-worth, self.owner))
        return order[np.unique(self.owner[order], return_index=True)[1]]

    def _under(self, policy: Ints) -> tuple[MarkovProcess, list[Floats]]:
        process = self.process
        edges = (process.reachable & ~process.decides)[process.source]
        edges[self.options[policy]] = True
        chain = process.only(edges)
        both = zip(self.nodes, self.edges, strict=True)
        return chain, [chain.earned(RewardStructure(nodes, along[edges])) for nodes, along in both]

    def _judged(self, policy: Ints) -> tuple[Ints, ValueBounds, Floats, Floats]:
        """Lead all runs to the policy's best part. Return that policy, its ratio, and for each
        option its advantage and the rounding error of that.
        """
        clock.check_deadline()
        process = self.process
        chain, (gain, per) = self._under(policy)
        parts = [chain._steady(chain.part == one) for one in chain.closed(process.reachable)]
        steady = max(parts, key=lambda one: self.sign * _ratio(one, gain, per).low)
        ratio = _ratio(steady, gain, per)
        if len(parts) > 1:
            distance = process.distances(steady.times > 0, back=True)
            if not np.isfinite(distance[process.reachable]).all():
                raise UndefinedRatio
            astray = np.isfinite(chain.distances((chain.part >= 0) & (distance > 0), back=True))
            nearest = self._picked(-distance[self.target])
            policy = np.where(astray[self.owner[policy]], nearest, policy)
            chain, (gain, per) = self._under(policy)
        value = float(steady.times @ gain) / float(steady.times @ per)
        net = gain - value * per
        size = gain + value * per
        bias = RewardBias(chain.rates, steady.reference, process.reachable, net, size)
        gained, spent = (one[self.options] for one in self.edges)
        worth = self.sign * (gained - value * spent + bias.gain(self.owner, self.target))
        noise = 1e-13 * (bias.size[self.owner] + bias.size[self.target] + gained + value * spent)
        return policy, ratio, worth, noise

    def best(self) -> ValueBounds:
        """The ratio of the best schedule."""
        # The first schedule heads for the denominator, so that its ratio has a value.
        earning = self.process.earned(RewardStructure(self.nodes[1], self.edges[1])) > 0
        distance = self.process.distances(earning & self.process.lasting, back=True)
        policy, ratio, worth, noise = self._judged(self._picked(-distance[self.target]))
        for _ in range(_POLICIES):
            better = self._picked(worth)
            advantage = worth[better] - worth[policy]
            sure = advantage > noise[better] + noise[policy]
            # An advantage within the rounding errors counts if it changes the ratio.
            changed = sure if sure.any() else advantage > 0
            better = self._without_idling(np.where(changed, better, policy), policy)
            if (better == policy).all():
                return ratio
            before = ratio
            policy, ratio, worth, noise = self._judged(better)
            is_better = ratio.low > before.high if self.sign > 0 else ratio.high < before.low
            if not sure.any() and not is_better:
                return ValueBounds(min(ratio.low, before.low), max(ratio.high, before.high))
        raise UnsolvableChain("the search for the best schedule does not end")

    def _without_idling(self, policy: Ints, old: Ints) -> Ints:
        """Undo changes that shut runs in without either reward: only rounding speaks for those."""
        while True:
            chain, (gain, per) = self._under(policy)
            idle = (chain.part >= 0) & ~np.isin(chain.part, chain.part[gain + per > 0])
            undone = idle[self.owner[policy]] & (policy != old)
            if not undone.any():
                return policy
            policy = np.where(undone, old, policy)


def is_point(interval: ValueBounds) -> bool:
    """True if an interval is no wider than rounding makes it."""
    return math.isclose(*interval, rel_tol=1e-7)
