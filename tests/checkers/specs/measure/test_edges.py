"""Budgets in disguise, partly cut steps, endless schedules and exports, against closed forms."""

from pathlib import Path
from textwrap import dedent, indent

import pytest

from quorate.checkers.specs.measure import units

MACHINE = """
from quorate.language import *

@record
class Put:
    key: int

@record
class Get:
    pass

class Machine(Spec):
    up: bool = True
    n: int = 0
    {extra}

    @timeout
    def step(self) -> None:
{body}

    @action
    def flip(self) -> None:
        self.up = not self.up

    def available(self) -> bool:
        return self.up

    def one(self) -> bool:
        return self.n == 1
"""
RATES = '[rates]\nstep = "1 s"\nflip = "1 s"\n'
UNIFORM = RATES + '[choices]\nstep = "uniform"\n'
EITHER = pytest.mark.parametrize("extra", ["", "turn: complex = 1j"], ids=["compiled", "cpython"])


@pytest.fixture
def short_runs(monkeypatch):
    monkeypatch.setattr("quorate.checkers.specs.measure.simulation._MOST_STEPS", 60_000)


def machine(body, extra=""):
    return MACHINE.format(body=indent(dedent(body), " " * 8), extra=extra)


def test_a_budget_without_a_comparison_is_a_bound(measure, short_runs):
    spec = machine("require(self.n != 2)\nself.up, self.n = False, self.n + 1")
    ran = measure(spec, RATES, "--share=available")
    assert (ran.status, ran.json["share"]) == (3, None)
    assert "after which step never happens" in ran.json["refusals"][0]
    simulated = measure(spec, RATES, "--share=available", "--max-states=1")
    assert "step has stopped happening" in simulated.json["refusals"][0]


@pytest.mark.slow
@EITHER
def test_a_budget_for_one_choice_is_a_bound(measure, extra):
    body = """
    self.up = choose({True, False})
    if not self.up:
        require(self.n < 2)
        self.n += 1
    """
    ran = measure(machine(body, extra), UNIFORM, "--share=available")
    assert (ran.status, ran.json["bound_mean"]) == (3, pytest.approx(4))
    assert "step never changes n again" in ran.json["refusals"][0]
    meant = UNIFORM + '[bounds]\nstart_up = ["step"]'
    found = measure(machine(body, extra), meant, "--share=available").json
    assert found["share"] == pytest.approx(2 / 3)


@pytest.mark.slow
@EITHER
def test_a_flag_for_one_choice_is_a_bound(measure, extra):
    body = "self.up = choose({True, False})\nif self.up: require(not self.used); self.used = True"
    ran = measure(machine(body, f"{extra}\n    used: bool = False"), UNIFORM, "--share=available")
    assert "step never changes used again" in ran.json["refusals"][0]


@EITHER
def test_a_budget_of_faults_leaves_no_probability_of_reaching(measure, extra):
    body = "require(self.n != 2)\nself.n += 2"
    spec = machine(body, extra).replace("@timeout", "@crash")
    ran = measure(spec, RATES, "--reach=one", "--by=1 s")
    assert (ran.status, ran.json["intervals"]) == (3, {})
    assert "write the budget with `within`" in ran.json["refusals"][0]


def test_a_budget_of_no_faults_is_a_bound(measure):
    body = "require(self.n < self.most)\nself.up, self.n = False, self.n + 1"
    spec = machine(body, "most: int = parameter(0)").replace("@timeout", "@crash")
    ran = measure(spec, RATES, "--share=available")
    assert (ran.status, ran.json["bound_mean"]) == (3, 0)


@EITHER
def test_only_the_choices_that_end_at_a_bound_count_as_that(measure, extra):
    spec = machine('self.n = choose({0, 1, 2})\nwithin(self.n < 2, "two")', extra)
    rates = RATES + "[choices]\nstep = { 1 = 0.3, 2 = 0.1 }"
    found = measure(spec, rates, "--share=available", "--reach=one").json
    assert found["bound_mean"] == pytest.approx(10)
    assert "probability 0.25 the chain first" in found["refusals"][1]
    assert found["intervals"]["reach_eventually"]["low"] == pytest.approx(0.75)


@pytest.mark.slow
def test_a_schedule_that_puts_off_for_ever_is_in_the_range(measure):
    body = """
    require(self.n == 0)
    if choose({True, False}):
        self.n = 1 if self.up else 2
    """
    found = measure(machine(body), RATES, "--reach=one").json
    wanted = {"low": 0, "high": pytest.approx(1), "cause": "schedules"}
    assert found["intervals"]["reach_eventually"] == wanted


def test_a_schedule_that_puts_off_widens_a_fair_coin(measure):
    body = "require(self.n == 0)\nself.n = choose({0, 3})"
    toss = "@action\n    def toss(self) -> None: require(self.n == 3); self.n = choose({1, 2})"
    rates = RATES + 'toss = "1 s"\n[choices]\ntoss = "uniform"'
    found = measure(machine(body, toss), rates, "--reach=one").json
    wanted = {"low": 0, "high": pytest.approx(0.5), "cause": "schedules"}
    assert found["intervals"]["reach_eventually"] == wanted


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("15\xa0Minutes", 900),
        ("1h 30min", 5400),
        ("once in 10 days", 864_000),
        ("every 2 h", 7200),
        ("3 per 1 h 30 min", 1800),
        ("2% / day", 50 * 86400),
        ("50 Hz", 0.02),
    ],
)
def test_rates_as_people_write_them(text, seconds):
    assert 1 / units.rate(text) == pytest.approx(seconds)


@pytest.mark.slow
def test_the_records_of_a_class_share_its_probability(measure):
    spec = machine("self.n = int(isinstance(choose({Put(1), Put(2), Get()}), Put))")
    found = measure(spec, RATES + "[choices]\nstep = { Put = 0.5 }", "--share=one").json
    assert found["share"] == pytest.approx(0.5)


@pytest.mark.slow
def test_a_simulation_that_misses_a_rare_choice_gives_no_share(measure, short_runs):
    rates = RATES + "[choices]\nstep = { 1 = 1e-9 }"
    ran = measure(machine("self.n = choose({0, 1})"), rates, "--share=available", "--max-states=1")
    assert "a choice of step is too rare" in ran.json["refusals"][0]


@pytest.mark.slow
def test_a_simulation_gives_no_share_of_several_parts(measure, short_runs):
    spec = machine("if self.n == 0:\n    self.n = choose({1, 2})\nself.up = self.n == 1")
    ran = measure(spec, UNIFORM, "--share=available", "--max-states=1")
    assert "the runs stay apart" in ran.json["refusals"][0]


@pytest.mark.slow
def test_entries_without_effect_are_named(measure):
    rates = RATES + "[choices]\nflip = { true = 0.5 }"
    found = measure(machine("pass"), rates, "--share=available", "--sweep=timeout=1 s").json
    assert found["sweep"]["points"][0]["notes"] == [
        "rates.toml:5: no step has made the choice of flip",
        "--sweep: no step has the rate of timeout",
    ]


def test_an_export_does_not_lose_the_chances_of_the_start(measure):
    spec = machine("require(self.n == 0)\nself.n = choose({1, 2})")
    rates = '[rates]\nstep = "instant"\nflip = "1 s"\n[choices]\nstep = { 1 = 0.25 }'
    ran = measure(spec, rates, "--reach=one", "--export=chain.prism")
    assert (ran.status, Path("chain.prism").exists()) == (2, False)
    assert "one of several states by chance" in ran.err
    again = spec.replace("self.up = not self.up", "self.n = 0")
    assert measure(again, rates, "--share=one", "--export=chain.prism").status == 0
    assert 'rewards "initial_probability"\n  s=0 : 0.25;' in Path("chain.prism").read_text()


def test_an_export_does_not_lose_the_goal(measure):
    spec = machine("require(self.n == 1)\nself.n = 0").replace("up = not self.up", "n = 1")
    ran = measure(spec, RATES.replace("1 s", "instant", 1), "--reach=one", "--export=chain.prism")
    assert (ran.status, "instant step step leaves" in ran.err) == (2, True)
