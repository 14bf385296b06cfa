"""Figures of whole specs: against closed forms, the twin, published values and Storm."""

import itertools
import math
from collections import Counter
from fractions import Fraction
from pathlib import Path

import pytest

from quorate.benchmarks.markov.published import LARGE, SMALL
from quorate.tests.checkers.specs.measure import twin
from quorate.tests.checkers.specs.measure.conftest import QUORUM, RATES
from quorate.tests.depth import by_depth, when_deep

FAIL = Fraction(1, 30 * 86400)
REPAIR = Fraction(1, 120)
DOWN = FAIL / (FAIL + REPAIR)


def close(value, rel=1e-10):
    return pytest.approx(float(value), rel=rel, abs=0)


def no_quorum(n, p=DOWN):
    return sum(math.comb(n, k) * p**k * (1 - p) ** (n - k) for k in range((n + 1) // 2, n + 1))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("servers", "symmetry", "states"), [(3, False, 8), (5, False, 32), (5, True, 6)]
)
def test_a_quorum_has_its_closed_form(measure, servers, symmetry, states):
    option = "--symmetry" if symmetry else "--no-symmetry"
    found = measure(QUORUM, RATES, "--share=available", f"--set=servers={servers}", option).json
    assert found["unavailability"] == close(no_quorum(servers))
    assert found["share"] == close(1 - no_quorum(servers), 1e-15)
    assert found["downtime_per_year"] == close(no_quorum(servers) * 31_557_600)
    assert (found["method"], found["states"]) == ("computed", states)


def test_a_node_that_differs_is_not_renamed(measure):
    found = measure(QUORUM, RATES + '"restart(server2)" = "1 day"', "--share=available").json
    slow = FAIL / (FAIL + Fraction(1, 86400))
    assert found["unavailability"] == close(DOWN**2 + 2 * DOWN * (1 - DOWN) * slow)
    assert not found["symmetry"]


def test_times_and_costs_of_a_quorum(measure):
    counters = "[counters.pages]\nfail = 2\n"
    asked = ["--recovery=available", "--reach=not available", "--by=1 year", "--per=repair"]
    found = measure(QUORUM, RATES + counters, *asked).json
    rates = {(k, k + 1): (3 - k) * FAIL for k in range(3)} | {
        (k, k - 1): k * REPAIR for k in (1, 2, 3)
    }
    assert found["recovery_mean"] == close(twin.mean_times(rates, [2, 3])[2])
    assert twin.left_by(rates, [2, 3], found["recovery_p99"])[2] == close(0.99, 1e-8)
    assert found["reach_mean"] == close(twin.mean_times(rates, [0, 1])[0])
    assert found["reach_probability"] == close(twin.left_by(rates, [0, 1], 31_557_600)[0], 1e-7)
    assert found["cost.pages"] == close(2)


def test_a_sweep_and_the_rates_that_matter(measure):
    asked = ["--share=available", "--sensitivity", "--sweep=restart=2 min,4 h"]
    points = measure(QUORUM, RATES, *asked).json["sweep"]["points"]
    assert points[1]["unavailability"] == close(no_quorum(3, FAIL / (FAIL + Fraction(1, 14400))))
    assert points[0]["sensitivity"] == {"crash": close(2.01, 1e-3), "restart": close(-1.97, 1e-3)}


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(3, 60)))
@pytest.mark.parametrize("scheduled", [False, True])
@pytest.mark.parametrize("compiled", [False, True])
def test_a_generated_spec_has_the_share_or_range_of_the_twin(measure, seed, scheduled, compiled):
    made = twin.Generated(seed, scheduled=scheduled)
    found = measure(made.spec(compiled=compiled), made.rates(), "--share=good").json
    shares = made.bad_shares()
    ends = found["intervals"]["unavailability"]
    assert (ends["low"], ends["high"]) == (close(min(shares), 1e-9), close(max(shares), 1e-9))
    assert (found["share"] is None) == (max(shares) > min(shares) * (1 + 1e-7))
    assert any("not compiled" in note for note in found["notes"]) != compiled


@pytest.mark.slow
@pytest.mark.parametrize("case", [*SMALL, *when_deep(*LARGE)], ids=lambda one: one.asked.name)
def test_a_model_of_qcomp_has_its_published_value(case):
    found = case.measured()
    assert found.states == case.states
    assert found.figures[case.figure].value == pytest.approx(case.value, rel=0, abs=case.within)


@pytest.mark.slow
def test_a_larger_graph_is_simulated_and_says_so(measure, monkeypatch):
    monkeypatch.setattr("quorate.checkers.specs.measure.simulation._PRECISION", 0.05)
    monkeypatch.setattr("quorate.checkers.specs.measure.simulation._MOST_RUNS", 2000)
    rates = '[rates]\ncrash = "10 h"\nrestart = "2 h"\n[counters.pages]\nfail = 1'
    asked = ["--share=available", "--recovery=available", "--reach=not available", "--per=day"]
    for more in ([], ["--by=5 h"]):
        exact = measure(QUORUM, rates, *asked, *more).json
        found = measure(QUORUM, rates, *asked, *more, "--max-states=2").json
        assert found["method"] == "simulated"
        assert "simulated, because" in found["notes"][0]
        assert len(found["intervals"]) == len(exact["intervals"]) - len(more)
        for name, ends in found["intervals"].items():
            assert ends["cause"] == "sampling"
            assert ends["low"] < exact[name] < ends["high"] < 1.3 * ends["low"], name


@pytest.mark.slow
def test_a_simulation_that_sees_no_failure_gives_no_share(measure, monkeypatch):
    monkeypatch.setattr("quorate.checkers.specs.measure.simulation._MOST_STEPS", 100_000)
    ran = measure(QUORUM, RATES, "--share=available", "--max-states=2")
    assert (ran.status, ran.json["share"]) == (3, None)
    assert "too few events" in ran.json["refusals"][0]


def test_an_export_has_rates_labels_and_rewards(measure):
    rates = '[rates]\ncrash = "4 s"\nrestart = "2 / s"\n[counters.pages]\nfail = 2'
    measure(QUORUM, rates, "--set=servers=1", "--share=available", "--export=chain.prism")
    lines = [line.strip() for line in Path("chain.prism").read_text().splitlines()]
    wanted = ["[] s=0 -> 0.25:(s'=1);", "[] s=1 -> 2.0:(s'=0);", 'label "available" = s=0;']
    assert {*wanted, "init s=0 endinit", "s=0 : 0.5;"} <= set(lines)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(2, 40)))
def test_storm_agrees_on_an_exported_chain(measure, seed):
    stormpy = pytest.importorskip("stormpy", "2", reason="needs `pip install 'stormpy>=2'`")
    made = twin.Generated(seed, scheduled=False)
    for file in ("chain.prism", "chain.drn"):
        asked = ["--share=good", "--per=second", f"--export={file}"]
        found = measure(made.spec(compiled=True), made.rates(), *asked).json
    program = stormpy.parse_prism_program("chain.prism", prism_compatibility=True)
    formulas = stormpy.parse_properties('LRA=? [!"good"]; R{"steps"}=? [LRA]', program)
    for chain in (
        stormpy.build_model[stormpy.Rational](program, formulas),
        stormpy.build_model_from_drn[stormpy.Rational]("chain.drn"),
    ):
        for formula, name in zip(formulas, ("unavailability", "cost.steps"), strict=True):
            value = stormpy.model_checking(chain, formula)[chain.initial_states[0]]
            assert found[name] == close(Fraction(str(value).split()[0]))


GOSSIP = """
from quorate.language import *

class Gossip(Spec):
    nodes: Nodes = parameter(3)
    told: set[Node] = set()
    log: list[int] = []

    @action
    def tell(self, sender: Node) -> None:
        for _ in range({rounds}):
            self.told.add(choose(self.nodes - {{sender}}))
        if len(self.log) < 5:
            self.log.append(0)

    @crash
    def forget(self, node: Node) -> None:
        require(node in self.told)
        self.told.remove(node)
        self.log.clear()

    def all_told(self) -> bool:
        return len(self.told) == 3
"""


@pytest.mark.slow
@pytest.mark.parametrize("rounds", [1, 2])
def test_choices_keep_their_weight_under_symmetry_in_loops_and_as_a_list_grows(measure, rounds):
    rates = '[rates]\ntell = "1 s"\nforget = "4 s"\n[choices]\ntell = "uniform"'
    found = measure(GOSSIP.format(rounds=rounds), rates, "--share=all_told").json
    sets = [frozenset(n for n in range(3) if bits >> n & 1) for bits in range(8)]
    chain = Counter()
    for told, node in itertools.product(sets, range(3)):
        chain[told, told - {node}] += Fraction(1, 4)
        for chosen in itertools.product({0, 1, 2} - {node}, repeat=rounds):
            chain[told, told.union(chosen)] += Fraction(1, 2**rounds)
    assert found["share"] == close(twin.steady(chain, sets)[sets[-1]])
    assert found["symmetry"] or rounds > 1
