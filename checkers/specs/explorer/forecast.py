"""Forecasts the states, time and memory of a running search from the sizes of its levels.

In most finite specs the levels rise and fall like a bell: the logarithm of their growth falls in a
straight line. That line is extended to the end of the search. The margins around its result are
fitted on built-in models, and `benchmarks/forecast.py` judges them on the others.

Early forecasts are often wrong, and all leave out the time for the disk and for liveness
properties.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from quorate.language.instance import Instance
from quorate.language.symmetry.order_dependence import symmetric_sorts

from ...errors import AsymmetricSpec
from .compiled import restricted_to
from .symmetry_reduction import SymmetryReduction

if TYPE_CHECKING:
    from .bfs.search import SearchProgress

_FEWEST_LEVELS = 12  # fewer say nothing about the end
_WINDOW = 0.2  # share of the levels over which growth is averaged
_STEADY = 0.95  # a degree of growth that keeps this much of itself is not falling
_FARTHEST = 6  # times the depth so far; the line says nothing about a later end
_DRIFT = 1.5  # factor by which the speed and the bytes of a state may still change
_PACKED = 4, 20  # bytes of a state of a few words in a large search, at least and at most
_SHRINKING = 8  # times fewer bytes than flat that it usually takes there


class SearchForecastRange(NamedTuple):
    """The likely ends of a figure. `high` is infinite while no end of the search is in sight."""

    low: float
    high: float


class SearchForecast(NamedTuple):
    """The figures of a whole search that finds nothing and stays in memory, from its start."""

    states: SearchForecastRange
    seconds: SearchForecastRange
    memory_bytes: SearchForecastRange


def forecast(now: SearchProgress, before: SearchProgress | None = None) -> SearchForecast:
    """Forecast a search. Its speed is that since `before`, because it starts on slower code."""
    low, high = total_states(now.levels)
    if now.growing or high < now.distinct:
        high = math.inf
    low = max(low, now.distinct)
    done = _expanded(now)
    pace = now.seconds / max(done, 1)
    if before is not None and before.seconds < now.seconds and _expanded(before) < done:
        pace = (now.seconds - before.seconds) / (done - _expanded(before))
    each = max(now.engine_bytes, 1) / max(now.distinct, 1)

    def extended(so_far: float, states: int, cost: float) -> SearchForecastRange:
        least = (low - states) * cost
        most = (high - states) * cost
        return SearchForecastRange(so_far + least / _DRIFT, so_far + most * _DRIFT)

    seconds = extended(now.seconds, done, pace)
    memory = extended(now.memory_bytes, now.distinct, each)
    if now.distinct < _SHRINKING * now.flat_states:  # the peak so far is that of flat states
        memory = SearchForecastRange(*map(partial(_memory_from_flat, now), (low, high), _PACKED))
    return SearchForecast(SearchForecastRange(low, high), seconds, memory)


def _memory_from_flat(now: SearchProgress, states: float, packed: int) -> float:
    """The greater of two peaks: of flat states, and of all states in `packed` bytes each."""
    flat = now.engine_bytes * max(1, min(states, now.flat_states) / max(now.distinct, 1))
    return now.memory_bytes - now.engine_bytes + max(flat, states * packed)


def total_states(levels: Sequence[int]) -> SearchForecastRange:
    """The likely number of all states, given the sizes of the first levels."""
    seen = sum(levels)
    rest = _rest(levels) if len(levels) >= _FEWEST_LEVELS else None
    if rest is None:
        rising = len(levels) > 1 and levels[-1] > levels[-2]
        return SearchForecastRange(2 * seen if rising else seen, math.inf)
    # The farther the line is extended, the more likely are steps that have not begun to matter.
    return SearchForecastRange(seen + rest / 3, seen + 2 * rest * (1 + rest / seen))


def _rest(levels: Sequence[int]) -> float | None:
    """The states on the levels to come; None if their growth does not fall towards an end."""
    depth = len(levels)
    width = max(2, round(depth * _WINDOW))
    first, middle, size = (math.log(levels[-1 - back * width]) for back in (2, 1, 0))
    earlier = (middle - first) / width
    later = (size - middle) / width
    at = depth - width / 2  # the depth at which `later` was the growth
    # Growth times depth is the degree of a polynomial. Counters keep theirs, and have no end.
    if later >= 0 and later * at >= _STEADY * earlier * (at - width):
        return None
    slope = min((later - earlier) / width, 0)
    rest = 0.0
    for level in range(depth, _FARTHEST * depth):
        size += later + slope * (level + 0.5 - at)
        rest += math.exp(size)
        if size < 0:
            return rest
    return None


def _expanded(figures: SearchProgress) -> int:
    """The states whose successors are known. Time goes with them, not with the states found."""
    return (sum(figures.levels) or figures.distinct) - figures.frontier


def symmetry_gain(instance: Instance, properties: Sequence[str] | None) -> int:
    """The most times fewer states that symmetry reduction gives; 1 unless it will surely be used.

    A search gives it up if a watched loop turns out to tell nodes apart.
    """
    ir = restricted_to(instance.ir, properties)
    try:
        reduction = SymmetryReduction.of(ir)
    except AsymmetricSpec:
        return 1
    if reduction.open or reduction.watched:
        return 1
    stored = {name for variable in ir.variables for name in symmetric_sorts(variable.type)}
    return math.prod(math.factorial(sort.size) for sort in ir.sorts if sort.name in stored)
