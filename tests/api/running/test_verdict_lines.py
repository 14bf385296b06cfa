"""The first line of a verdict says what it rests on: a constraint, no property, random runs."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.checkers.result import EVERY_STATE, Verdict
from quorate.cli.testing import UnexpectedResult, checked
from quorate.reports.markdown import headline
from quorate.tests.cli.conftest import Quorate
from quorate.tests.reports.pages import job_result

COUNTER = """
from typing import Annotated

from quorate.language import (
    Spec, action, always_possible, between, constraint, invariant, require, start,
    witness,
)


class Unclaimed(Spec):
    at: Annotated[int, between(0, 9)] = 0

    @action
    def up(self) -> None:
        require(self.at < 9)
        self.at += 1


class Cut(Unclaimed):
    @constraint
    def low(self) -> bool:
        return self.at <= 2

    @invariant
    def not_seven(self) -> bool:
        return self.at != 7


class Outside(Unclaimed):
    @start
    def high(self) -> None:
        self.at = 5

    @constraint
    def low(self) -> bool:
        return self.at < 5


class Broken(Outside):
    @invariant
    def below(self) -> bool:
        return self.at < 5


class Kept(Outside):
    @invariant
    def at_most_five(self) -> bool:
        return self.at <= 5


class Reached(Unclaimed):
    @witness
    def three(self) -> bool:
        return self.at == 3


class Returning(Reached):
    @always_possible()
    def back(self) -> bool:
        return self.at == 9
"""


@pytest.fixture(autouse=True)
def _specs(quorate: Quorate) -> None:
    Path("counter.py").write_text(COUNTER, encoding="utf-8")


def first_line(quorate: Quorate, *words: str) -> tuple[int, str]:
    """Exit status and verdict of a check; the verdict is the same in the JSON object."""
    ran = quorate("check", *words)
    return ran.status, ran.out.splitlines()[0]


CUT = "every state inside the constraint was checked; the constraint cut the search"


@pytest.mark.slow
def test_a_constraint_that_cut_the_search_is_in_the_first_line(quorate: Quorate) -> None:
    assert first_line(quorate, "counter.py:Cut") == (0, f"holds: {CUT}")
    ran = quorate("check", "counter.py:Cut", "--json", "-")
    assert ran.json["covered"] == CUT
    assert "the steps from states outside the constraint" in ran.json["not_checked"]
    assert ran.json["distinct_states"] == 3


@pytest.mark.slow
def test_an_initial_state_outside_the_constraint_is_checked_and_not_expanded(
    quorate: Quorate,
) -> None:
    ran = quorate("check", "counter.py:Broken", "--json", "-")
    assert (ran.status, ran.json["violations"][0]["length"]) == (1, 1)
    assert (ran.json["distinct_states"], ran.json["generated_states"]) == (0, 1)
    status, told = first_line(quorate, "counter.py:Kept")
    assert (status, "no_step" in told) == (3, True)


@pytest.mark.slow
def test_where_nothing_was_claimed_the_first_line_says_so(quorate: Quorate) -> None:
    status, told = first_line(quorate, "counter.py:Unclaimed")
    assert (status, told) == (3, "inconclusive: not all was checked that was asked for (no_claim)")
    ran = quorate("check", "counter.py:Unclaimed", "--json", "-")
    assert ran.json["covered"].startswith("nothing was claimed")


def test_a_test_that_claims_nothing_fails(tmp_path: Path) -> None:
    def check(name: str) -> None:
        checked(
            f"counter.py:{name}",
            instance=None,
            parameters={},
            flaws=(),
            properties=(),
            violates=None,
            time_limit=None,
            trace_dir=tmp_path,
        )

    with pytest.raises(UnexpectedResult, match="no claim was judged"):
        check("Unclaimed")
    check("Cut")


@pytest.mark.parametrize(
    ("properties", "covered", "shown", "told"),
    [
        ({"small": "holds"}, EVERY_STATE, "", False),
        ({"small": "holds"}, CUT, CUT, False),
        ({}, "nothing was claimed: ...", "nothing was claimed: ...", True),
    ],
)
def test_reports_say_what_an_answer_rests_on(
    properties: dict[str, str], covered: str, shown: str, told: bool
) -> None:
    judged = job_result("lock", "one", Verdict.HOLDS, properties, covered)
    assert judged.covered == shown
    assert ("1 without a claim that was judged" in headline([judged])) is told


@pytest.mark.slow
@pytest.mark.parametrize("engine", [("stateful", "--runs", "30"), ("simulate",)])
def test_random_runs_that_find_nothing_are_inconclusive(
    quorate: Quorate, engine: tuple[str, ...], manual_clock
) -> None:
    manual_clock.tick = 0.005
    options = ("--engine", *engine, "--time-limit", "0.3")
    for name in ("Cut", "Unclaimed", "Returning"):
        status, told = first_line(quorate, f"counter.py:{name}", *options)
        assert (status, told.split(":")[0]) == (3, "inconclusive"), (name, told)
        assert ("nothing was claimed" in told) is (name == "Unclaimed")
    # A witness that was reached is a fact.
    assert first_line(quorate, "counter.py:Reached", *options) == (
        0,
        "holds: a run to each witness was found",
    )


EXTENDS = """
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit


class Ours(TwoPhaseCommit):
    pass
"""


@pytest.mark.slow
def test_what_is_claimed_of_a_model_is_claimed_of_specs_that_extend_it(quorate: Quorate) -> None:
    Path("ours.py").write_text(EXTENDS, encoding="utf-8")
    ours = quorate("check", "ours.py:Ours", "--set", "rms=3", "--json", "-").json
    model = quorate("check", "two-phase-commit", "--set", "rms=3", "--json", "-").json
    assert ours["properties"] == model["properties"]
    assert ours["properties"]


MANIFEST = """
[model]
name = "ours"
spec = "ours:Ours"
title = "Two-phase commit, and more"

[[instances]]
name = "three"
parameters = { rms = 3 }
"""
OWN = """
[[properties]]
name = "AC1"
target = "quorate.invariants.atomic_commitment:ac1"
"""


@pytest.mark.slow
def test_a_manifest_that_lists_no_properties_leaves_them_to_the_extended_model(
    quorate: Quorate,
) -> None:
    Path("ours.py").write_text(EXTENDS, encoding="utf-8")
    Path("manifest.toml").write_text(MANIFEST, encoding="utf-8")
    ours = quorate("check", "ours", "--json", "-").json
    model = quorate("check", "two-phase-commit", "--set", "rms=3", "--json", "-").json
    assert ours["properties"] == model["properties"]


@pytest.mark.slow
def test_what_a_manifest_leaves_out_of_an_extended_model_is_said(quorate: Quorate) -> None:
    Path("ours.py").write_text(EXTENDS, encoding="utf-8")
    Path("manifest.toml").write_text(MANIFEST + OWN, encoding="utf-8")
    ours = quorate("check", "ours", "--json", "-").json
    (note,) = [one for one in ours["not_checked"] if one.startswith("claims of base specs")]
    model = quorate("check", "two-phase-commit", "--set", "rms=3", "--json", "-").json
    left = set(note.partition(": ")[2].split(", "))
    assert left == set(model["properties"]) - set(ours["properties"])


@pytest.mark.slow
def test_strings_that_were_guessed_are_a_doubt(quorate: Quorate, tmp_path: Path) -> None:
    source = f"""{COUNTER}
class Named(Cut):
    @action
    def greet(self, name: str) -> None:
        require(name != "")
"""
    (tmp_path / "named.py").write_text(source, encoding="utf-8")
    ran = quorate("check", f"{tmp_path}/named.py:Named", "--engine", "python", "--json", "-")
    assert ran.doubts["untried_value"] == ["greet(name)"]
    assert "strings" in ran.omissions("untried_value", "text")[0]


@pytest.mark.slow
def test_a_bounded_search_that_is_cut_off_does_not_claim_to_cover_all_runs(quorate, lock):
    found = quorate("check", lock, "--engine", "bmc", "--max-depth", 1, "--json", "-").json
    assert (found["verdict"], "all" in found["covered"].split()) == ("inconclusive", False)
