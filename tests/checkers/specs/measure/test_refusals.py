"""Bounds, open choices and wrong input: no figure, and the reason."""

import importlib.util
import json
import math
from pathlib import Path

import pytest

from quorate.tests.checkers.specs.measure.conftest import QUORUM, RATES

BUDGET = """
from quorate.language import *

class Budget(Spec):
    up: bool = True
    crashes: int = 0
    {extra}

    @{kind}
    def fail(self, hard: bool) -> None:
        require(self.up)
        {guard}
        self.up, self.crashes = False, self.crashes + 1

    @restart
    def repair(self) -> None:
        require(not self.up)
        self.up = True

    @timeout
    def tick(self) -> None:
        pass

    def available(self) -> bool:
        return self.up

    def twice(self) -> bool:
        return self.crashes == 2

    def thrice(self) -> bool:
        return self.crashes == 3
"""
CONSTRAINT = "@constraint\n    def few(self) -> bool: return self.crashes < 3"
WITHIN = 'within(self.crashes < 2, "more crashes")'
UNCOMPILED = "turn: complex = 1j"
BUDGET_RATES = '[rates]\nfail = "2 s"\nrepair = "1 s"\ntick = "1 s"\n'


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "guard", "extra", "more", "words", "mean"),
    [
        ("crash", WITHIN, "", "", "the bound in fail (more crashes)", 5),
        ("crash", WITHIN, "", '"fail(true)" = "never"', "the bound in fail", 8),
        ("crash", WITHIN, UNCOMPILED, "", "the bound in fail", 5),
        ("crash", "", CONSTRAINT, "", "the constraint", 5),
        ("action", "require(self.crashes < 2)", "", "", "after which fail never happens", 4),
        ("action", "require(self.crashes != 2)", UNCOMPILED, "", "after which fail", 4),
    ],
)
def test_a_long_run_that_ends_at_a_bound_is_refused(measure, kind, guard, extra, more, words, mean):
    spec = BUDGET.format(kind=kind, guard=guard, extra=extra)
    ran = measure(spec, BUDGET_RATES + more, "--share=available")
    assert (ran.status, ran.json["share"], ran.json["bound_probability"]) == (3, None, 1)
    assert ran.json["bound_mean"] == pytest.approx(mean)
    assert words in ran.json["refusals"][0]


def test_a_probability_by_a_time_counts_what_reaches_the_bound(measure):
    spec = BUDGET.format(kind="crash", guard=WITHIN, extra="")

    def erlang(phases):
        return pytest.approx(1 - sum(4**n / math.factorial(n) for n in range(phases)) / math.e**4)

    before = measure(spec, BUDGET_RATES, "--reach=twice", "--by=4 s").json
    assert (before["reach_probability"], before["reach_mean"]) == (erlang(3), pytest.approx(3))
    beyond = measure(spec, BUDGET_RATES, "--reach=thrice", "--by=4 s").json
    assert beyond["intervals"]["reach_probability"] == {
        "low": 0,
        "high": erlang(5),
        "cause": "bound",
    }
    assert (beyond["reach_probability"], beyond["bound_probability_by"]) == (None, erlang(5))
    assert measure(spec, BUDGET_RATES, "--reach=thrice").status == 3


def test_a_simulation_does_not_pass_a_bound_either(measure):
    spec = BUDGET.format(kind="crash", guard=WITHIN, extra="")
    ran = measure(spec, BUDGET_RATES, "--share=available", "--max-states=2")
    assert (ran.status, ran.json["share"]) == (3, None)
    assert "the bound in fail" in ran.json["refusals"][0]


FORK = """
from quorate.language import *

class Fork(Spec):
    side: int = 0
    on: bool = False

    @action
    def enter(self) -> None:
        require(self.side == 0)
        self.side = choose({1, 2})

    @action
    def flip(self) -> None:
        require(self.side > 0)
        self.on = not self.on

    def lit(self) -> bool:
        return self.on

    def left(self) -> bool:
        return self.side == 1
"""
FORK_RATES = '[rates]\nenter = "1 s"\nflip = "1 s"\n'


def test_a_step_of_start_up_is_no_bound(measure):
    ran = measure(FORK, FORK_RATES + "[choices]\nenter = { 1 = 1 }", "--share=lit")
    assert (ran.status, ran.json["share"]) == (0, pytest.approx(0.5))
    once = FORK_RATES + "[choices]\nenter = { 1 = 1 }\n"
    assert measure(FORK, once, "--share=left").status == 3
    assert measure(FORK, once + '[bounds]\nstart_up = ["enter"]', "--share=left").json["share"] == 1


def test_the_probability_of_a_part(measure):
    found = measure(FORK, FORK_RATES + '[choices]\nenter = { 1 = "30%" }', "--reach=left").json
    assert found["reach_eventually"] == pytest.approx(0.3)
    ends = measure(FORK, FORK_RATES, "--reach=left").json["intervals"]["reach_eventually"]
    assert ends == {"low": 0, "high": pytest.approx(1), "cause": "schedules"}


SHARE = ["--share=available"]
WRONG = [
    (QUORUM, RATES + 'repiar = "1 s"', SHARE, ["rates.toml:4", "did you mean 'repair'"]),
    (QUORUM, RATES + 'fail = "30"', SHARE, ["rates.toml:4", "has no unit", "2 min"]),
    (QUORUM, RATES + "fail = 0.5", SHARE, ["rates.toml:4", "has no unit"]),
    (QUORUM, RATES + 'fail = "1 / 30"', SHARE, ["rates.toml:4", "has no unit"]),
    (QUORUM, RATES + 'fail = "3 m"', SHARE, ["rates.toml:4", "unknown unit 'm'"]),
    (QUORUM, RATES + 'fail = "0 s"', SHARE, ["rates.toml:4", "out of range"]),
    (QUORUM, RATES + 'fail = "-1 s"', SHARE, ["rates.toml:4", "not understood"]),
    (QUORUM, RATES + '"fail(server4)" = "1 s"', SHARE, ["rates.toml:4", "server=server3"]),
    (QUORUM, RATES + "[rate]", SHARE, ["rates.toml:4", "did you mean 'rates'"]),
    (QUORUM, RATES + "[counters.x]\nfail = -1", SHARE, ["rates.toml:5", "a cost is a number"]),
    (QUORUM, RATES + "[counters.x]\ndeliver = 1", SHARE, ["rates.toml:5", "no such step"]),
    (QUORUM, 'crash = "1 s"', SHARE, ["rates.toml:1", "[rates] above it"]),
    (QUORUM, RATES + "fail = 2 min", SHARE, ["line 4", "need plain quotes"]),
    (QUORUM, RATES + "=", SHARE, ["not TOML", "line 4"]),
    (QUORUM, '[rates]\ncrash = "1 s"', SHARE, ["repair can happen and has no rate"]),
    (QUORUM, '[rates]\ncrash = "instant"\nrestart = "instant"', SHARE, [":2", "for ever"]),
    (QUORUM, RATES, ["--share=availabel"], ["did you mean 'available'"]),
    (QUORUM, RATES, ["--share=fail"], ["takes only `self`"]),
    (QUORUM, RATES, [], ["nothing is asked"]),
    (QUORUM, RATES, ["--by=1 s"], ["--by needs --reach"]),
    (QUORUM, RATES, ["--per=fail"], ["--per needs a counter"]),
    (QUORUM, RATES, [*SHARE, "--sweep=reboot=1 s"], ["--sweep", "or kind 'reboot'\n"]),
    (FORK, FORK_RATES + "[choices]\nenter = { 1 = 1.5 }", ["--share=lit"], [":5", "from 0 to 1"]),
    (FORK, FORK_RATES + "[choices.enter]\n1 = 0.7\n2 = 0.7", ["--share=lit"], [":4", "above 1"]),
    (FORK, FORK_RATES + "[choices.enter]\n1 = 0.2\n2 = 0.7", ["--share=lit"], [":4", "up to 0.9"]),
    (FORK, FORK_RATES + "[choices.enter]\n3 = 0.2", ["--share=lit"], ["'3' can never be chosen"]),
    (FORK, FORK_RATES, ["--share=lit"], ["2 parts that are never left", "rates.toml:2: enter"]),
    (FORK, FORK_RATES, ["--reach=left", "--by=1 s"], ["the choice in enter", "[choices]"]),
    (FORK, FORK_RATES, ["--reach=left", "--max-states=1"], ["the choice in enter"]),
    (FORK, FORK_RATES, ["--export=chain.prism"], ["the choice in enter"]),
    (FORK.replace("choose({1, 2})", "1 // self.side"), FORK_RATES, ["--share=lit"], ["next state"]),
]


@pytest.mark.parametrize(("spec", "rates", "options", "words"), WRONG, ids=range(len(WRONG)))
def test_wrong_input_is_named(measure, spec, rates, options, words):
    ran = measure(spec, rates, *options)
    assert ran.status == 2
    assert not ran.out or json.loads(ran.out)["spec_errors"]
    assert [one for one in words if one not in ran.err] == [], ran.err
    assert not Path("chain.prism").exists()


def test_the_time_limit(measure):
    ran = measure(QUORUM, RATES, *SHARE, "--time-limit=1e-9")
    assert (ran.status, ran.json["refusals"]) == (3, ["the time limit was reached"])


def test_without_scipy_the_extra_is_named(measure, monkeypatch):
    find = importlib.util.find_spec
    monkeypatch.setattr(
        importlib.util, "find_spec", lambda n, *a: None if n == "scipy" else find(n, *a)
    )
    assert "[measure]" in measure(QUORUM, RATES, *SHARE).err
