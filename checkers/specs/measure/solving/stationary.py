"""The long-run behaviour of an irreducible chain, with a bound on the error in every state.

Runs are cut where they enter one reference state. The visits between two cuts solve `x A = b`,
where `A` has no negative entry in its inverse. So if `x` leaves a residual of at most `r x`, and
`w A >= x / 2`, the error is at most `2 r w`, however `x` and `w` were found.

Residuals are sums of flows along edges, added without rounding. Rounding a flow is the same as
changing a rate in its last digit, which moves no result by more than `2 n` such digits among `n`
states (O'Cinneide, 1993).
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
from scipy import sparse

from . import clock
from .elimination import (
    Flags,
    Floats,
    Ints,
    Matrix,
    ReducedLinearSystem,
    UnsolvableChain,
    exactly,
    sources,
    sum_at,
)

_DIGIT = 2.0**-52
_FLOOR = 1e-250
"""Runs begin in every state this often, so that no number underflows."""
NEGLIGIBLE = 1e-200
"""More than the floor adds to any result."""
_FILL = 6e5  # edges up to which elimination is quicker than iteration
_ROUNDS = 25


@dataclass(frozen=True)
class StationaryDistribution:
    """The time in each state in the long run, up to a common factor, and bounds on its errors."""

    times: Floats
    errors: Floats
    reference: int


class _AbsorbingChain:
    """The steps of a chain until it enters the reference state."""

    def __init__(self, steps: Matrix, reference: int) -> None:
        self.reference = reference
        self.source = sources(steps)
        self.target = steps.indices
        self.chance = steps.data
        self.ends = self.target == reference
        self.size = size = steps.shape[0]
        self.rates = steps.copy()
        self.rates.data[self.ends] = 0
        self.rates.eliminate_zeros()
        # A reference that is hardly ever reached must not make the visits overflow.
        self.leak = sum_at(self.source[self.ends], self.chance[self.ends], size) + 1e-100
        self.start = np.full(size, _FLOOR)
        self.start[reference] = 1

    def solver(self) -> tuple[Callable[[Floats], Floats], Floats, float]:
        """A function that solves the system roughly, the visits, and a tolerance that it suits."""
        reduced = ReducedLinearSystem(self.rates, self.leak, _FILL)
        if reduced.exact:
            return reduced.times, reduced.times(self.start), 1e-14
        from .multilevel import MultilevelSolver

        start, parts = reduced.entering(self.start)
        inner = MultilevelSolver(reduced.rates, reduced.leak, start)

        def solve(start: Floats) -> Floats:
            start, parts = reduced.entering(start)
            return reduced.spread(inner.times(start), parts)

        return solve, reduced.spread(inner.estimate, parts), 1e-8

    def gains(self, visits: Floats) -> tuple[Floats, Floats]:
        """The flow into each state less that out of it, as an exact part and a tiny rest."""
        leaving = visits[self.source] * self.chance
        entering = np.where(self.ends, 0, leaving)
        total = sum_at(self.target, abs(entering), self.size) + abs(visits)
        # Beside this power of two, a flow keeps only digits that can be added without rounding.
        unit = np.ldexp(4.0, np.frexp(total)[1])
        exact = np.zeros(self.size)
        rest = np.zeros(self.size)
        for states, flows in ((self.target, entering), (self.source, -leaving)):
            large = unit[states]
            high = (large + flows) - large
            exact += sum_at(states, high, self.size)
            rest += sum_at(states, flows - high, self.size)
        return exact, rest


class _IterativeRefinement:
    """Visits as a sum of corrections, with their residual in twice the precision."""

    def __init__(self, cut: _AbsorbingChain, start: Floats, first: Floats) -> None:
        self._cut = cut
        self._high = start
        self._low = np.zeros(cut.size)
        self.visits = np.zeros(cut.size)
        self._sizes = np.zeros(cut.size)
        self._add(first)

    def _add(self, change: Floats) -> None:
        for part in self._cut.gains(change):
            high = self._high + part
            taken = high - self._high
            self._low += (self._high - (high - taken)) + (part - taken)
            self._high = high
        self.visits += change
        self._sizes += abs(change)

    def refine(self, solve: Callable[[Floats], Floats], scale: Floats, wanted: float) -> float:
        """Correct the visits until the residual is `wanted` times `scale`; return what it is."""
        seen: list[float] = []
        while True:
            clock.check_deadline()
            residual = self._high + self._low
            seen.append(float(((abs(residual) + 1e-29 * self._sizes) / scale).max()))
            stuck = len(seen) > 4 and not seen[-1] < seen[-4] / 2
            if seen[-1] <= wanted or stuck or len(seen) > _ROUNDS:
                return seen[-1]
            self._add(solve(residual))

    def rounding(self) -> float:
        """The relative effect of rounded rates and flows."""
        if not (self.visits > 0).all():
            return np.inf
        return float(2 * self._cut.size * _DIGIT * (2 + (self._sizes / self.visits).max()))


def stationary(rates: Matrix) -> StationaryDistribution:
    """Solve an irreducible chain. Raises UnsolvableChain."""
    if rates.shape[0] == 1:
        return StationaryDistribution(np.ones(1), np.zeros(1), 0)
    out = rates.sum(axis=1)
    steps = sparse.diags_array(1 / out) @ rates
    visits = np.ones(len(out))
    for _ in range(30):
        visits += steps.T @ visits
    with np.errstate(all="ignore"):  # a method that breaks down fails the check below
        for _ in range(4):
            cut = _AbsorbingChain(steps, int(visits.argmax()))
            solve, visits, tolerance = cut.solver()
            if visits.max() < 1e3:  # else the bound is better with a more frequent reference
                break
        slack = _IterativeRefinement(cut, visits, solve(visits))
        if not (slack.refine(solve, visits, 0.4) <= 0.4 and slack.rounding() < 0.05):
            raise UnsolvableChain("the error of the solution cannot be bounded")
        found = _IterativeRefinement(cut, cut.start, visits)
        residual = found.refine(solve, visits, tolerance / (slack.visits / visits).max())
        errors = 2 * residual * slack.visits + found.rounding() * found.visits
    if not (errors < found.visits / 100).all():
        raise UnsolvableChain("the solution does not converge")
    return StationaryDistribution(found.visits / out, errors / out, cut.reference)


class RewardBias:
    """The expected reward from each state until the reference is entered, in twice the precision.

    `size` is the same for the absolute rewards: the scale of the rounding errors.
    """

    def __init__(
        self, rates: Matrix, reference: int, live: Flags, reward: Floats, size: Floats
    ) -> None:
        """Rewards are for a unit of time. All `live` states must lead to the reference."""
        moving = live & (np.arange(len(live)) != reference)
        scale = np.divide(1, rates.sum(axis=1), out=np.zeros(len(live)), where=moving)
        cut = _AbsorbingChain(sparse.diags_array(scale) @ rates, reference)
        cut.leak[~moving] = 1
        reduced = exactly(cut.rates, cut.leak)
        reward = reward * scale
        self.size = reduced.totals(size * scale)
        self._high = high = reduced.totals(reward)
        ahead = sum_at(cut.source, cut.chance * (high[cut.target] - high[cut.source]), cut.size)
        self._low = reduced.totals(reward + ahead)

    def gain(self, source: Ints, target: Ints) -> Floats:
        """The change along some edges."""
        return (self._high[target] - self._high[source]) + (self._low[target] - self._low[source])
