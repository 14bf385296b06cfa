"""The distribution of the time until a run first enters some nodes.

Uniformisation takes a step for each tick of the quickest rate, which a stiff chain cannot afford
over days. It then takes a few hundred implicit steps, each of an exponentially distributed length.
Their total length is not fixed but has a gamma distribution, whose spread extrapolation removes.
The difference between two degrees of extrapolation estimates the error.
"""

from __future__ import annotations

import math
from collections.abc import Callable

import numpy as np
from scipy import optimize, special

from . import clock
from .elimination import Flags, Floats, UnsolvableChain, eliminate_states, exactly, matrix
from .process import MarkovProcess, ValueBounds

_Curve = Callable[[float], tuple[Floats, Floats]]
"""For a time, the probability of having arrived at each end, and the errors of those."""

# The work of uniformisation, in edges.
_QUICK = 1e8
_SLOW = 3e10
_STEP = 5000  # the cost of a step itself, in edges
_SPAN = 4.0  # the ratio of the last and the first time for which implicit steps are good


class FirstPassageTime:
    """The runs of a process without open choices, from the distribution `start` to an end."""

    def __init__(
        self, process: MarkovProcess, timed: Flags, start: Floats, ends: list[Flags]
    ) -> None:
        size = process.size
        ended = np.any(ends, axis=0)
        # Behind the process's nodes come one for each end, and one before the start.
        merged = np.select(ends, size + np.arange(len(ends)), np.arange(size))
        on = ~ended[process.source]
        first = np.flatnonzero(start)
        before = size + len(ends)
        whole = MarkovProcess(
            np.append(process.source[on], np.full(len(first), before)),
            merged[np.append(process.target[on], first)],
            np.append(process.rate[on], start[first] / start.sum()),
            np.zeros(before + 1, bool),
            before,
        )
        leads = np.isfinite(whole.distances(np.arange(before + 1) >= size, back=True))
        live = np.append((whole.reachable & leads)[:size], np.ones(len(ends) + 1, bool))
        # Runs that can no longer end gather in one node, which comes first.
        number = np.where(live, np.cumsum(live), 0)
        edges = live[whole.source]
        source = number[whole.source[edges]]
        target = number[whole.target[edges]]
        rates = matrix(int(live.sum()) + 1, source, target, whole.rate[edges])
        passing = np.concatenate([[False], ~timed[live[:size]], np.zeros(len(ends) + 1, bool)])
        rates, _ = eliminate_states(rates, passing, np.zeros((len(passing), 0)))
        inner = slice(1, -len(ends) - 1)
        outer = slice(-len(ends) - 1, -1)
        begin = rates[[-1]].toarray()[0]
        self._start = begin[inner]
        self._at_once = begin[outer]
        self._rates = rates[inner, inner]
        self._ends = rates[inner, outer].toarray()
        self._leak = self._ends.sum(axis=1) + rates[inner, :1].toarray()[:, 0]
        self._out = self._rates.sum(axis=1) + self._leak
        self._curves: dict[tuple[float, int], _Curve] = {}

    def by(self, time: float) -> list[ValueBounds]:
        """The probability of having arrived at each end by a time. Raises UnsolvableChain."""
        for steps in (256, 2048):
            values, errors = self._curve(time, steps)(time)
            if (errors <= 1e-7 * values).all():
                break
        both = zip(values.tolist(), errors.tolist(), strict=True)
        return [ValueBounds(max(value - error, 0), min(value + error, 1)) for value, error in both]

    def quantile(self, share: float, guess: float, doubt: float) -> ValueBounds:
        """The time by which a share of the runs has reached the first end. Raises UnsolvableChain.

        `doubt` is the error of the start's probabilities.
        """
        if self._at_once[0] >= share:
            return ValueBounds(0.0, 0.0)

        def excess(time: float, errors: int) -> float:
            horizon = _SPAN ** math.ceil(math.log(time, _SPAN) - 1e-9)
            value, error = (one[0] for one in self._curve(horizon, 256)(time))
            return float(value + errors * (error + doubt) - share)

        def crossing(errors: int) -> float:
            high = _SPAN ** math.ceil(math.log(guess, _SPAN))
            for _ in range(60):
                if excess(high, errors) < 0:
                    high *= _SPAN
                elif excess(low := high / _SPAN * (1 + 1e-6), errors) <= 0:
                    return float(optimize.brentq(excess, low, high, (errors,), xtol=high * 1e-13))
                elif excess(high / _SPAN, errors) <= 0:
                    return low if errors < 0 else high / _SPAN
                else:
                    high /= _SPAN
            raise UnsolvableChain("a percentile cannot be located")

        return ValueBounds(*sorted((crossing(1), crossing(-1))))

    def _curve(self, horizon: float, steps: int) -> _Curve:
        if (horizon, steps) not in self._curves:
            work = self._out.max(initial=0) * horizon * (self._rates.nnz + _STEP)
            try:
                curve = self._uniform(horizon) if work < _QUICK else self._implicit(horizon, steps)
            except UnsolvableChain:
                if work > _SLOW:
                    raise
                curve = self._uniform(horizon)
            self._curves[horizon, steps] = curve
        return self._curves[horizon, steps]

    def _arrivals(self, count: int, step: Callable[[Floats], tuple[Floats, Floats]]) -> Floats:
        """The probability at each end after each step. `step` gives times and where runs are."""
        where = self._start
        arrived = [self._at_once]
        for _ in range(count):
            clock.check_deadline()
            times, where = step(where)
            arrived.append(times @ self._ends)
        return np.cumsum(arrived, axis=0)

    def _uniform(self, horizon: float) -> _Curve:
        tick = float(self._out.max(initial=1 / horizon))
        entering = (self._rates.T / tick).tocsr()
        stays = 1 - self._out / tick
        count = int(tick * horizon + 12 * math.sqrt(tick * horizon) + 60)
        arrived = self._arrivals(count, lambda at: (at / tick, entering @ at + stays * at))
        ticks = np.arange(count + 1)
        possible = self._ends.any(axis=0)

        def curve(time: float) -> tuple[Floats, Floats]:
            mean = tick * time
            weights = np.exp(special.xlogy(ticks, mean) - mean - special.gammaln(ticks + 1))
            values = weights @ arrived / weights.sum()
            return values, values * count * 1e-14 + special.pdtrc(count, mean) * possible

        return curve

    def _implicit(self, horizon: float, steps: int) -> _Curve:
        tick = steps / horizon
        reduced = exactly(self._rates, self._leak + tick)

        def step(where: Floats) -> tuple[Floats, Floats]:
            times = reduced.times(where)
            return times, times * tick

        arrived = self._arrivals(steps + 4 * math.isqrt(steps) + 8, step)

        def curve(time: float) -> tuple[Floats, Floats]:
            fine, *rough = (_extrapolated(arrived, tick * time, side) for side in (6, 5, 4))
            return fine, np.max([abs(fine - one) for one in rough], axis=0) + 1e-11 * abs(fine)

        return curve


def _extrapolated(arrived: Floats, mean: float, side: int) -> Floats:
    """The value at exactly `mean` ticks, from those after nearby numbers of random steps.

    After k steps, the moments of the time are k, k (k + 1), ... So interpolate in k, and take the
    expectation as if these were mean, mean², ...: the cumulants of such a k are ±mean.
    """
    gap = max(1, round(0.6 * math.sqrt(mean)))
    centre = round(mean)
    places = np.arange(-side, side + 1)
    cumulants = [(mean - centre) / gap, *(-mean / (-gap) ** n for n in range(2, len(places)))]
    moments = [1.0]
    for order in range(len(cumulants)):
        terms = (math.comb(order, n) * cumulants[n] * moments[order - n] for n in range(order + 1))
        moments.append(math.fsum(terms))
    others = [places[places != place] for place in places]
    weights = [
        np.poly(rest)[::-1] @ moments / np.prod(place - rest)
        for place, rest in zip(places, others, strict=True)
    ]
    return np.array(weights) @ arrived[centre + gap * places]
