"""The numerical methods against fractions and closed forms."""

import functools
from fractions import Fraction

import numpy as np
import pytest
from scipy import sparse

from quorate.checkers.specs.measure.solving import elimination, passage, stationary
from quorate.checkers.specs.measure.solving.elimination import UnsolvableChain
from quorate.checkers.specs.measure.solving.passage import FirstPassageTime
from quorate.checkers.specs.measure.solving.process import MarkovProcess, RewardStructure
from quorate.tests.checkers.specs.measure import twin
from quorate.tests.depth import by_depth, when_deep


def process_of(rates, size):
    source, target = np.array(list(rates)).T
    return MarkovProcess(
        source, target, np.array([*map(float, rates.values())]), np.zeros(size, bool), 0
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(12, 300)))
@pytest.mark.parametrize("dense", [2, 200])
def test_each_state_of_a_stiff_chain_lies_in_its_narrow_interval(seed, dense, monkeypatch):
    monkeypatch.setattr(elimination, "SMALL", dense)
    monkeypatch.setattr(elimination, "DENSE", dense)
    rates = twin.stiff_rates(seed, 10)
    process = process_of(rates, 10)
    for state, exact in twin.steady(rates, range(10)).items():
        low, high = process.ratio(RewardStructure(np.arange(10) == state), RewardStructure(1.0))
        assert low <= exact <= high <= low * (1 + 1e-11)


def product(parts):
    """Independent chains side by side, and the exact share of each state."""
    size = int(np.prod([count for _, count in parts]))
    edges = []
    stride = 1
    shares = []
    for rates, count in parts:
        for (a, b), rate in rates.items():
            source = np.flatnonzero(np.arange(size) // stride % count == a)
            edges.append((source, source + (b - a) * stride, np.full(len(source), float(rate))))
        shares.insert(0, np.array([*map(float, twin.steady(rates, range(count)).values())]))
        stride *= count
    rates = elimination.matrix(size, *map(np.concatenate, zip(*edges, strict=True)))
    return rates, functools.reduce(np.kron, shares)


@pytest.mark.parametrize("seed", range(by_depth(1, 12)))
def test_iteration_keeps_rare_faults_beside_quick_messages(seed, monkeypatch):
    monkeypatch.setattr(stationary, "_FILL", 0)
    faults = [({(0, 1): Fraction(1, 2592000), (1, 0): Fraction(1, 120 + n)}, 2) for n in range(5)]
    messages = [({(0, 1): 1000 + n, (1, 2): 900, (2, 0): 2000}, 3) for n in range(4)]
    rates, exact = product([*faults, *messages, (twin.stiff_rates(seed, 3), 3)])
    assert not elimination.ReducedLinearSystem(rates, np.ones(len(exact)), 0).exact
    found = stationary.stationary(rates)
    total = found.times.sum()
    assert exact.min() < 1e-20
    assert (found.errors < 1e-7 * found.times).all()
    assert (abs(found.times - exact * total) <= found.errors + exact * found.errors.sum()).all()


def test_a_solver_that_is_wrong_gives_no_figure(monkeypatch):
    monkeypatch.setattr(elimination, "inverse", lambda rates, leak: np.eye(len(leak)))
    with pytest.raises(UnsolvableChain):
        stationary.stationary(process_of(twin.stiff_rates(3, 10), 10).rates)


@pytest.mark.parametrize("up", [0.001, 1000.0])
def test_a_long_queue_neither_overflows_nor_underflows(up):
    size = 3000
    rates = {(i, i + 1): up for i in range(size - 1)} | {(i + 1, i): 1 for i in range(size - 1)}
    third = np.arange(size) == (3 if up < 1 else size - 4)
    assert process_of(rates, size).ratio(
        RewardStructure(third), RewardStructure(1.0)
    ).low == pytest.approx(0.999e-9)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(3, 60)))
@pytest.mark.parametrize("time", [1e-3, 50.0, 3e7])
def test_the_probability_by_a_time(seed, time, monkeypatch):
    monkeypatch.setattr(passage, "_QUICK", 1e6)
    rates = twin.stiff_rates(seed, 6)
    states = np.arange(6)
    runs = FirstPassageTime(process_of(rates, 6), states >= 0, 1.0 * (states == 0), [states == 5])
    ((low, high),) = runs.by(time)
    assert low <= twin.left_by(rates, range(5), time)[0] <= high <= low * (1 + 1e-6)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(2, 30)))
def test_a_percentile(seed, monkeypatch):
    monkeypatch.setattr(passage, "_QUICK", 1e6)
    rates = twin.stiff_rates(seed, 6)
    states = np.arange(6)
    runs = FirstPassageTime(process_of(rates, 6), states >= 0, 1.0 * (states == 0), [states == 5])
    low, high = runs.quantile(0.9, float(twin.mean_times(rates, range(5))[0]), 0.0)
    before, after = (twin.left_by(rates, range(5), one)[0] for one in (low, high))
    assert before - 1e-12 <= 0.9 <= after + 1e-12
    assert high < low * (1 + 1e-5)


@pytest.mark.slow
@pytest.mark.parametrize("side", [50, *when_deep(120, 775)])
def test_two_queues_without_drift(side, monkeypatch):
    monkeypatch.setattr(stationary, "_FILL", 0)
    line = sparse.diags_array([np.ones(side - 1)] * 2, offsets=[-1, 1])
    found = stationary.stationary(sparse.kronsum(line, 3 * line, "csr"))
    assert found.times == pytest.approx(np.full(side**2, found.times[0]), rel=1e-7)
