"""Gaussian elimination of states without subtraction (Grassmann, Taksar and Heyman, 1985).

A system is a matrix of `rates` between states, without a diagonal, and the rate `leak` at which
each state is left for good. A state's total rate is always summed afresh and never updated, so a
rate of 1e-12 beside one of 1e3 keeps all its digits.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, TypeAlias

import numpy as np
from numpy.typing import NDArray
from scipy import sparse

from . import clock

Floats = NDArray[np.float64]
Flags = NDArray[np.bool_]
Ints = NDArray[np.integer[Any]]
Matrix: TypeAlias = Any  # a sparse.csr_array

SMALL = 200
"""States of a system that is inverted as a dense matrix at once."""
DENSE = 2500
"""States of the largest system that is inverted as a dense matrix."""


class UnsolvableChain(Exception):
    """A chain that is too large or too stiff for the method."""


def sum_at(place: Ints, values: Floats, size: int = 0) -> Floats:
    """The sum of the values at each place."""
    return np.asarray(np.bincount(place, values, size), np.float64)


def matrix(size: int, source: Ints, target: Ints, rate: Floats) -> Matrix:
    """The rates of some edges. Parallel ones add up, and loops are left out."""
    moving = (source != target) & (rate > 0)
    ends = source[moving].astype(np.int32), target[moving].astype(np.int32)
    return sparse.csr_array((rate[moving], ends), shape=(size, size))


def sources(rates: Matrix) -> Ints:
    """The row of each stored entry."""
    return np.repeat(np.arange(rates.shape[0], dtype=np.int32), np.diff(rates.indptr))


def without_loops(rates: Matrix) -> Matrix:
    """Drop the diagonal, in place."""
    rates.data[sources(rates) == rates.indices] = 0
    rates.eliminate_zeros()
    return rates


def inverse(rates: Floats, leak: Floats) -> Floats:
    """The expected time in each state, from each state. The diagonal of `rates` is ignored."""
    if len(leak) <= 1:
        return 1 / leak.reshape(len(leak), len(leak))
    half = len(leak) // 2
    across = rates[:half, half:]
    back = rates[half:, :half]
    first = inverse(rates[:half, :half], leak[:half] + across.sum(axis=1))
    leaves = first @ across
    enters = back @ first
    second = inverse(rates[half:, half:] + back @ leaves, leak[half:] + enters @ leak[:half])
    beyond = leaves @ second
    return np.block([[first + beyond @ enters, beyond], [second @ enters, second]])


@dataclass(frozen=True)
class StateEliminationRound:
    """The elimination of states between which there is no edge.

    `into` has the rates from the kept states to them, `onward` their probabilities of going on to
    each kept state, and `stay` their mean times.
    """

    gone: Ints
    kept: Ints
    into: Matrix
    onward: Matrix
    stay: Floats


def eliminated(
    rates: Matrix, leak: Floats, chosen: Flags
) -> tuple[StateEliminationRound, Matrix, Floats]:
    """Eliminate independent states, and return the system of the others."""
    gone = np.flatnonzero(chosen)
    kept = np.flatnonzero(~chosen)
    leaving = rates[gone][:, kept]
    others = rates[kept]
    stay = 1 / (leaving.sum(axis=1) + leak[gone])
    into = others[:, gone]
    onward = sparse.diags_array(stay) @ leaving
    rest = without_loops(others[:, kept] + into @ onward)
    made = StateEliminationRound(gone, kept, into, onward, stay)
    return made, rest, leak[kept] + into @ (stay * leak[gone])


def independent(rates: Matrix, among: Flags | None = None) -> tuple[Flags, float]:
    """States that are cheap to eliminate together, and the most edges that this adds."""
    size = rates.shape[0]
    entering = np.bincount(rates.indices, minlength=size)
    leaving = np.diff(rates.indptr)
    growth = entering * leaving.astype(float) - entering - leaving
    free = growth <= np.quantile(growth, 0.4) if among is None else among.copy()
    rank = growth + np.random.default_rng(size).random(size)
    source = sources(rates)
    target = rates.indices
    chosen = np.zeros(size, bool)
    for _ in range(3):
        rivals = free[source] & free[target]
        source = source[rivals]
        target = target[rivals]
        best = free.copy()
        best[np.where(rank[source] > rank[target], source, target)] = False
        chosen |= best
        free &= ~best
        free[source[best[target]]] = free[target[best[source]]] = False
    return chosen, float(growth[chosen].sum())


class ReducedLinearSystem:
    """A system from which states were eliminated for as long as it had at most `most` edges.

    If few enough are left, it is `exact`, and can be solved. Otherwise `rates` and `leak` are the
    system with the fewest edges on the way, for an iterative method.
    """

    def __init__(self, rates: Matrix, leak: Floats, most: float) -> None:
        self._rounds: list[StateEliminationRound] = []
        best = (0, rates, leak)
        work = 0
        while len(leak) > SMALL and (len(leak) > DENSE or rates.nnz < len(leak) ** 2 / 100):
            clock.check_deadline()
            chosen, growth = independent(rates)
            work += rates.nnz
            if rates.nnz + growth > max(most, best[1].nnz) or work > 30 * max(most, best[1].nnz):
                break
            made, rates, leak = eliminated(rates, leak, chosen)
            self._rounds.append(made)
            if rates.nnz <= best[1].nnz:
                best = len(self._rounds), rates, leak
        self.exact = len(leak) <= DENSE
        if self.exact:
            self._inverse = inverse(rates.toarray(), leak)
        else:
            count, rates, leak = best
            del self._rounds[count:]
        self.rates = rates
        self.leak = leak

    def entering(self, start: Floats) -> tuple[Floats, list[Floats]]:
        """The first of the remaining states that runs enter, and the parts that `spread` needs."""
        parts = []
        for one in self._rounds:
            parts.append(start[one.gone])
            start = start[one.kept] + one.onward.T @ parts[-1]
        return start, parts

    def spread(self, times: Floats, parts: list[Floats]) -> Floats:
        """The times in all states, from those in the remaining ones."""
        for one, part in zip(reversed(self._rounds), reversed(parts), strict=True):
            times = _merged(one, times, (part + one.into.T @ times) * one.stay)
        return times

    def times(self, start: Floats) -> Floats:
        """The expected time in each state, for runs that begin as in `start`."""
        start, parts = self.entering(start)
        return self.spread(start @ self._inverse, parts)

    def totals(self, reward: Floats) -> Floats:
        """The expected reward from each state on, if each earns `reward` for a unit of time."""
        parts = []
        for one in self._rounds:
            parts.append(reward[one.gone] * one.stay)
            reward = reward[one.kept] + one.into @ parts[-1]
        total = self._inverse @ reward
        for one, part in zip(reversed(self._rounds), reversed(parts), strict=True):
            total = _merged(one, total, part + one.onward @ total)
        return total


def exactly(rates: Matrix, leak: Floats) -> ReducedLinearSystem:
    """A system that is solved by elimination alone. Raises UnsolvableChain."""
    reduced = ReducedLinearSystem(rates, leak, 6e6)
    if not reduced.exact:
        raise UnsolvableChain(f"{len(leak):,} states are too densely connected to be eliminated")
    return reduced


def _merged(one: StateEliminationRound, kept: Floats, gone: Floats) -> Floats:
    both = np.empty(len(kept) + len(gone))
    both[one.kept] = kept
    both[one.gone] = gone
    return both


def eliminate_states(rates: Matrix, passing: Flags, rewards: Floats) -> tuple[Matrix, Floats]:
    """The rates between the states that are not `passing`, and their rewards with those passed.

    `rewards` has a row for each state. No run may stay among the passing states for ever.
    """
    while passing.any():
        chosen, _ = independent(rates, passing)
        one, rates, _ = eliminated(rates, np.zeros(len(passing)), chosen)
        rewards = rewards[one.kept] + one.into @ (rewards[one.gone] * one.stay[:, None])
        passing = passing[one.kept]
    return rates, rewards
