"""The forecast of a search, from the sizes of its levels."""

from __future__ import annotations

import math
from dataclasses import replace

import pytest

from quorate.checkers.specs.explorer import SearchProgress, explore
from quorate.checkers.specs.explorer.forecast import forecast, symmetry_gain, total_states
from quorate.language import instantiate
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
from quorate.models.paxos.spec import Paxos
from quorate.tests.generated.sources import instance_of

BELL = tuple(math.comb(40, taken) for taken in range(41))
"""The levels of 40 independent steps."""

ORDERED = """
from quorate.language import *

class Generated(Spec):
    nodes: Nodes = parameter(3)
    last: Node | None = None

    @action
    def elect(self) -> None:
        for node in self.nodes:
            self.last = node
"""


def after(depth: int, seconds: float) -> SearchProgress:
    """A search that has found `depth` levels of the bell, with 10 bytes a state."""
    found = sum(BELL[:depth])
    levels = BELL[:depth]
    figures = SearchProgress(found, 0, depth, levels[-1], 0.0, 10 * found, seconds)
    return replace(figures, levels=levels, engine_bytes=10 * found)


@pytest.mark.slow
def test_the_range_has_the_count_of_a_real_search_and_narrows() -> None:
    paxos = instantiate(Paxos, {"acceptors": 3, "values": 2, "ballots": 3})
    levels = explore(paxos, properties=[]).search.levels
    ranges = [total_states(levels[:depth]) for depth in range(1, len(levels))]
    assert all(low <= sum(levels) <= high for low, high in ranges)
    widths = [high / low for low, high in ranges if high < math.inf]
    assert len(widths) >= 10
    assert widths[-1] < 1.1 < widths[0]


@pytest.mark.parametrize(
    "levels",
    [
        (),
        BELL[:8],
        (1,) * 5000,
        *([depth**degree for depth in range(1, end)] for degree in (1, 4) for end in (13, 900)),
        [3**depth for depth in range(20)],
        [math.factorial(depth) for depth in range(15)],
    ],
)
def test_levels_that_show_no_end_give_only_a_lower_bound(levels: tuple[int, ...]) -> None:
    low, high = total_states(levels)
    assert sum(levels) <= low <= 2 * sum(levels)
    assert high == math.inf


def test_time_and_memory_follow_the_states() -> None:
    now = after(18, sum(BELL[:17]) / 1e6)
    states, seconds, memory = forecast(now)
    assert now.distinct < states.low < 2**40 < states.high < 10 * 2**40
    assert now.seconds < seconds.low < 2**40 / 1e6 < seconds.high < 15 * 2**40 / 1e6
    assert now.memory_bytes < memory.low < 10 * 2**40 < memory.high < 150 * 2**40


def test_the_speed_is_that_since_the_last_look() -> None:
    now = after(18, 100.0)
    assert forecast(now, after(12, 99.0)).seconds.high < forecast(now).seconds.low
    assert forecast(now, after(19, 99.0)) == forecast(now)  # the search has begun anew


def test_no_end_is_promised_against_the_evidence() -> None:
    now = after(25, 9.0)
    assert forecast(replace(now, growing=("term",))).states.high == math.inf
    assert forecast(replace(now, distinct=2**50)).states == (2**50, math.inf)


def test_symmetry_gains_no_more_than_is_said() -> None:
    commit = instantiate(TwoPhaseCommit, {"rms": 4})
    whole, reduced = (explore(commit, properties=[], symmetry=on) for on in (False, True))
    assert (
        1 < sum(whole.search.levels) / sum(reduced.search.levels) <= symmetry_gain(commit, []) == 24
    )


def test_symmetry_is_not_advised_where_it_is_not_sound() -> None:
    assert symmetry_gain(instance_of(ORDERED), None) == 1


def test_the_bytes_of_flat_states_count_only_as_long_as_they_stay_flat() -> None:
    now = after(14, 5.0)
    now = replace(now, engine_bytes=200 * now.distinct, memory_bytes=200 * now.distinct)
    plain = forecast(now)
    flat = forecast(replace(now, flat_states=2 * now.distinct))
    assert 2 * now.memory_bytes <= flat.memory_bytes.low < plain.memory_bytes.low
    assert flat.memory_bytes.high == 20 * flat.states.high
    assert forecast(replace(now, flat_states=now.distinct // 10)) == plain
