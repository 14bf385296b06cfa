"""Solves systems that are too dense to eliminate: GMRES on a hierarchy of aggregated chains.

After Horton and Leutenegger (1994). Gauss-Seidel sweeps settle the quick exchanges between
neighbours. States with a strong flow between them are then merged, so that the slow exchanges
become the quick ones of a smaller chain. Nothing here is trusted: `stationary.py` checks it.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import numba
import numpy as np
from scipy import sparse
from scipy.sparse import csgraph
from scipy.sparse.linalg import LinearOperator, gmres, splu

from . import clock
from .elimination import Floats, Ints, Matrix, inverse, sum_at, without_loops

_COARSEST = 300
_SETUPS = 30
_NARROW = 3000  # states at one distance from a state, up to which LU factors stay sparse


@numba.njit
def _sweep(
    first: Ints, other: Ints, rate: Floats, out: Floats, start: Floats, times: Floats, way: int
) -> None:
    size = len(out)
    for step in range(size):
        state = step if way > 0 else size - 1 - step
        total = start[state]
        # Unsigned, so that no code is made for negative indices.
        for edge in range(np.uint64(first[state]), np.uint64(first[state + 1])):
            total += rate[edge] * times[np.uint32(other[edge])]
        times[state] = total / out[state]


@numba.njit
def _pair(first: Ints, other: Ints, flow: Floats, group: Ints) -> int:
    """Pair each state with a free neighbour of strong flow, or add it to the strongest's group."""
    groups = 0
    for state in range(len(group)):
        if group[state] >= 0:
            continue
        strongest = state
        free = state
        most = 0.0
        most_free = 0.0
        for edge in range(first[state], first[state + 1]):
            if flow[edge] > most:
                strongest = other[edge]
                most = flow[edge]
            if flow[edge] > most_free and group[other[edge]] < 0:
                free = other[edge]
                most_free = flow[edge]
        if most_free >= most / 4:
            group[state] = group[free] = groups
            groups += 1
        else:
            group[state] = group[strongest]
    return groups


@dataclass
class _MultigridLevel:
    """A system, by the edges into each state, and the smaller one that its states are merged to."""

    entering: Matrix
    out: Floats
    group: Ints
    share: Floats
    coarse: _MultigridLevel | Floats
    visits: int

    def sweep(self, start: Floats, times: Floats, *directions: int) -> None:
        edges = self.entering
        for direction in directions:
            _sweep(edges.indptr, edges.indices, edges.data, self.out, start, times, direction)

    def net(self, times: Floats) -> Floats:
        """The flow out of each state, less that into it."""
        flow: Floats = self.out * times - self.entering @ times
        return flow

    def cycle(self, start: Floats) -> Floats:
        """An approximate solution, linear in `start`."""
        clock.check_deadline()
        times = np.zeros(len(start))
        self.sweep(start, times, 1)
        left = sum_at(self.group, start - self.net(times))
        if isinstance(self.coarse, _MultigridLevel):
            more = self.coarse.cycle(left)
            if self.visits > 1:
                more += self.coarse.cycle(left - self.coarse.net(more))
        else:
            more = left @ self.coarse
        times += self.share * more[self.group]
        self.sweep(start, times, -1)
        return times


def _built(
    rates: Matrix, leak: Floats, start: Floats, times: Floats, credit: float = 1.0
) -> tuple[_MultigridLevel, Floats]:
    """A hierarchy for an estimate of the times, and a better estimate. Nothing is subtracted."""
    size = len(leak)
    group = np.full(size, -1, np.int32)
    level = _MultigridLevel(rates.T.tocsr(), rates.sum(axis=1) + leak, group, times, times, 1)
    level.sweep(start, times, 1, -1, 1, -1)
    flows = sparse.diags_array(times) @ rates
    flows = flows + flows.T
    groups = _pair(flows.indptr, flows.indices, flows.data, group)
    if groups > 0.9 * size:  # states without neighbours
        group //= 2
        groups = int(group.max()) + 1
    mass = sum_at(group, times)
    level.share = times / mass[group]
    rows = np.arange(size + 1, dtype=np.int32)
    merge = sparse.csr_array((np.ones(size), group, rows))
    split = sparse.csr_array((level.share, group, rows)).T.tocsr()
    merged = without_loops(split @ rates @ merge), split @ leak, sum_at(group, start)
    if groups <= _COARSEST:
        level.coarse = inverse(merged[0].toarray(), merged[1])
        mass = merged[2] @ level.coarse
    else:
        # A level is visited twice where the cycle's cost still falls from level to level.
        credit *= 0.85 * rates.nnz / max(merged[0].nnz, 1)
        level.visits = 2 if credit >= 2 else 1
        level.coarse, mass = _built(*merged, mass, credit / level.visits)
    times = level.share * mass[group]
    level.sweep(start, times, 1, -1)
    return level, times


def _factors(rates: Matrix, leak: Floats) -> Any:
    """The LU factors of a system whose graph is narrow, such as a plane; else None."""
    distance = csgraph.dijkstra(rates, directed=False, indices=0, unweighted=True)
    if np.unique(distance, return_counts=True)[1].max() > _NARROW:
        return None
    system = (sparse.diags_array(rates.sum(axis=1) + leak) - rates.T).tocsc()
    try:
        return splu(system, "MMD_AT_PLUS_A", diag_pivot_thresh=0, options={"SymmetricMode": True})
    except RuntimeError:  # singular after rounding
        return None


class MultilevelSolver:
    """A solver for one system. `estimate` has the rough times for `start`, which is positive.

    Sweeps carry little along a random walk without drift. If the first estimate is that far off,
    ordinary elimination takes over where it can.
    """

    def __init__(self, rates: Matrix, leak: Floats, start: Floats) -> None:
        times = np.zeros(len(leak))
        self._factors: Any = None
        for attempt in range(_SETUPS):
            self._top, self.estimate = _built(rates, leak, start, times)
            times = self.estimate.copy()
            if attempt:
                change = self.times(start - self._top.net(times), 1e-3, 12)
                if attempt == 1 and (abs(change) > 1e8 * times).any():
                    factors = _factors(rates, leak)
                    if factors is not None and ((direct := factors.solve(start)) > 0).all():
                        self._factors = factors
                        times = direct
                        break
                times = np.maximum(times + change, times / 100)
                if (abs(change) < self.estimate / 2).all():
                    break
        self.estimate = times

    def times(self, start: Floats, tolerance: float = 1e-5, steps: int = 40) -> Floats:
        """Approximate times, with errors in proportion to `estimate`."""
        if self._factors is not None:
            return np.asarray(self._factors.solve(start))
        top = self._top
        scale = self.estimate
        operator = LinearOperator(
            (len(scale), len(scale)), lambda v: top.cycle(top.net(v * scale)) / scale, dtype=float
        )
        wanted = top.cycle(start) / scale
        size = abs(wanted).max() or 1.0
        found: Floats = gmres(operator, wanted / size, rtol=tolerance, restart=steps, maxiter=1)[0]
        return found * size * scale
