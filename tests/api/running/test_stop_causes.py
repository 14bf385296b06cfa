"""The cause that ends a check is a field of its result, whatever the words of its reason are."""

from pathlib import Path

import pytest

SPEC = """
from typing import Annotated

from quorate.language import Spec, action, between, constraint, invariant, require, witness


class Count(Spec):
    n: Annotated[int, between(0, 3)] = 0

    @action
    def up(self) -> None:
        require(self.n < 3)
        if self.n == 2:
            self.n = 0
        else:
            self.n += 1

    @constraint
    def small(self) -> bool:
        return self.n < 2

    @invariant
    def fits(self) -> bool:
        return self.n < 3

    @witness
    def interrupted_once(self) -> bool:
        return self.n == 3
"""


@pytest.fixture
def spec(tmp_path: Path) -> str:
    (tmp_path / "count.py").write_text(SPEC, encoding="utf-8")
    return f"{tmp_path / 'count.py'}:Count"


@pytest.mark.slow
def test_the_name_of_an_undecided_property_is_no_interrupt(quorate, spec):
    found = quorate("check", spec, "--json", "-").json
    assert found["reason"].startswith("interrupted_once: ")
    assert found["second_opinion"] is not None


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [(), ("--seeds", "2")])
@pytest.mark.usefixtures("unhurried_start")
def test_long_walks_name_the_branches_that_they_missed(quorate, spec, seeds):
    options = "--engine", "simulate", "--time-limit", "0.2", *seeds
    found = quorate("check", spec, *options, "--json", "-").json
    assert sum("1 of 2 branches never taken" in one["text"] for one in found["limits"]) == 1
    assert found["reach"] is None


@pytest.mark.slow
def test_seeds_that_stop_alike_give_one_reason(quorate, spec):
    options = "--engine", "stateful", "--runs", "5", "--seeds", "3"
    reason = quorate("check", spec, *options, "--json", "-").json["reason"]
    assert reason.endswith("; seed 0: the limit of 5 runs was reached: nothing found in 5 runs")
