"""The order of a campaign with an adapter: saved failures, the small pass, and the rest."""

import os
import shutil
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate.checkers.code.conformance import campaign_plan
from quorate.checkers.code.conformance.campaign_plan import Work
from quorate.checkers.code.conformance.larger.drawing import RunDrawer
from quorate.checkers.code.conformance.tasks import Tasks
from quorate.checkers.code.conformance.transitions import search

pytestmark = pytest.mark.slow

SPEC = """
from quorate.language import Spec, invariant, parameter, request, within

class Pair(Spec):
    max_count: int = parameter(4)
    left: int = 0
    right: int = 0

    @request
    def step_left(self) -> None:
        within(self.left < self.max_count)
        self.left += 1

    @request
    def step_right(self) -> None:
        within(self.right < self.max_count)
        self.right += 1

    @invariant
    def natural(self) -> bool:
        return self.left >= 0 and self.right >= 0
"""
CODE = """
import asyncio

class Counts:
    left = right = 0

    async def step(self, side):
        await asyncio.sleep(0.001)
        setattr(self, side, getattr(self, side) + 1)
"""
RACE = CODE.replace("        await", "        old = getattr(self, side)\n        await").replace(
    "getattr(self, side) + 1", "old + 1"
)
ADAPTER = """
from counts import Counts
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = True

    @host
    def counts(self):
        return Counts()

    async def step_left(self):
        await self.counts.step("left")

    async def step_right(self):
        await self.counts.step("right")

    def project(self):
        return {"left": self.counts.left, "right": self.counts.right}
"""
MANIFEST = """
[model]
name = "pair"
spec = "pair:Pair"
title = "Two counts"

[[instances]]
name = "four"
parameters = { max_count = 4 }

[[implementations]]
name = "counts"
adapter = "adapter:Adapter"
"""


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,guard_steps=0")
    monkeypatch.setattr(search, "_WORTH_A_SAMPLE", 0)
    monkeypatch.setattr(campaign_plan, "SCHEDULES", 160)
    files = {"pair.py": SPEC, "counts.py": CODE, "adapter.py": ADAPTER, "manifest.toml": MANIFEST}
    for name, text in files.items():
        Path(name).write_text(text)
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]')
    return lambda *words: quorate("conform", "pair", "--workers", 1, *words)


def text(ran):
    return " ".join(ran.out.split())


def test_the_small_pass_alone_says_so_and_the_full_amounts_follow_it_otherwise(conform):
    quick = conform("--quick")
    assert quick.status == 0
    assert "after every step in a small pass" in text(quick)
    assert "the runs after the small pass" in text(quick)
    small, whole = (conform(*words, "--json", "-").json for words in (["--quick"], []))
    assert small["edges_driven"] < whole["edges_driven"] == 40
    assert 0 < small["overlaps"]["schedules"] < whole["overlaps"]["schedules"]


def test_a_saved_failure_runs_first_until_the_adapter_changes(conform):
    Path("counts.py").write_text(RACE)
    assert conform().status == 1
    again = conform("--fail-fast", "--json", "-")
    assert (again.status, again.json["stages"]) == (1, ["overlaps"])
    (trace,) = Path("quorate-traces").iterdir()
    os.utime(trace, (0, 0))
    assert "transitions" in conform("--fail-fast", "--json", "-").json["stages"]


def test_a_saved_failure_fails_a_campaign_that_would_miss_it(conform, monkeypatch):
    Path("counts.py").write_text(RACE)
    assert conform().status == 1
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,schedules=0,guard_steps=0")
    assert conform().status == 1
    shutil.rmtree("quorate-traces")
    assert conform().status == 0


def test_a_failure_under_other_parameters_is_not_held_against_the_code(conform):
    Path("counts.py").write_text(CODE.replace("+ 1)", "% 5 + 1)"))
    assert conform("--set", "max_count=6").status == 1
    assert conform("--quick").status == 0


def test_drawn_runs_outlast_an_edit_of_the_code_but_not_of_the_spec(conform, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=2,schedules=0,guard_steps=0")
    first = conform("--json", "-").json["larger"]
    monkeypatch.setattr(RunDrawer, "runs", drawn := Mock(return_value=[]))
    Path("counts.py").write_text(CODE + "\nUNUSED = 1\n")
    assert (conform("--json", "-").json["larger"], drawn.called) == (first, False)
    Path("pair.py").write_text(SPEC.replace("self.right >= 0", "self.right > -1"))
    conform()
    assert drawn.called


def test_a_soak_goes_on_until_its_time_has_ended(conform, manual_clock, monkeypatch):
    usual = conform("--json", "-").json["overlaps"]["schedules"]
    take = Tasks._take

    def timed(tasks, task, run):
        take(tasks, task, run)
        manual_clock.advance(100 * (task.is_extra and task.part.work is not Work.THREADS))

    monkeypatch.setattr(Tasks, "_take", timed)
    ran = conform("--soak", "--time-limit", 650, "--json", "-")
    assert (ran.status, ran.json["doubts"]) == (0, [])
    assert ran.json["overlaps"]["schedules"] > 3 * usual


def test_a_soak_without_a_time_limit_takes_a_few_seeds(conform):
    assert "a soak with 3 further seeds" in conform("--soak", "--json", "-").json["tried"]


def test_a_soak_has_no_early_end(conform):
    ran = conform("--soak", "--quick")
    assert (ran.status, "give only one" in ran.err) == (2, True)
