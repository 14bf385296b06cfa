"""What TLC warns of is a warning and a doubt. With `QUORATE_TLC`, TLC runs beside Quorate."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

import pytest

from quorate import api
from quorate.tests.cli.tlc.test_against_tlc import tlc, warnings_in, with_tlc

MODULE = r"""---- MODULE M ----
EXTENDS Integers, TLC
VARIABLES x, f
vars == <<x, f>>
Init == x = 0 /\ f = [n \in 1..2 |-> [leads |-> FALSE]]
Tick == x' = (x + 1) % 4 /\ UNCHANGED f
Fair == WF_vars(Tick)
Spec == Init /\ [][Tick \/ Other]_vars /\ Fair
"""
KEY = "M.tla:8: this EXCEPT names a field or a key that is not there"
BOTH = "M.tla:8: x is both changed and UNCHANGED here"
NO_STEP = r"x = 9 /\ UNCHANGED vars"


class Case(NamedTuple):
    other: str = NO_STEP
    claim: str = ""
    statement: str = "PROPERTY"
    warning: str = ""
    status: int = 0
    when_continued: int = 0

    def write(self):
        *head, spec = MODULE.splitlines()
        lines = [*head, f"Other == {self.other}", spec, f"Claim == {self.claim or 'TRUE'}", "===="]
        Path("M.tla").write_text("\n".join(lines))
        claim = f"{self.statement} Claim" if self.claim else ""
        Path("M.cfg").write_text(f"SPECIFICATION Spec {claim}")


CASES = {
    "misspelt field": Case(r"x' = x /\ f' = [f EXCEPT ![1].laeds = TRUE]", warning=KEY),
    "right field": Case(r"x' = x /\ f' = [f EXCEPT ![1].leads = TRUE]"),
    "key outside": Case(r"x' = x /\ f' = [f EXCEPT ![x].leads = TRUE]", warning=KEY),
    "guarded key": Case(r"x \in 1..2 /\ x' = x /\ f' = [f EXCEPT ![x].leads = TRUE]"),
    "changed and unchanged": Case(r"x' = x - 1 /\ UNCHANGED vars", warning=BOTH),
    "assigned its own value": Case(r"x' = x /\ UNCHANGED vars"),
    "unchanged as a test": Case(r"x' \in 0..1 /\ f' = f /\ UNCHANGED x"),
    "predicate as a property": Case(claim="x < 2", warning="Claim is checked only in the initial"),
    "predicate as an invariant": Case(claim="x < 4", statement="INVARIANT"),
    "constant invariant": Case(claim="1 < 2", statement="INVARIANT", warning="reads no variable"),
    "always": Case(claim="[](x # 2)", status=12),
    "always, for all": Case(claim=r"\A n \in 2..3 : [](x # n)", status=12),
    "not eventually": Case(claim="~<>(x = 2)", status=13, when_continued=13),
    "always, twice": Case(claim="[]([](x # 2))", status=13, when_continued=13),
    "always, on a condition": Case(claim="1 < 2 => [](x # 2)", status=13, when_continued=13),
    "each step": Case(claim="[][x' > x]_x", status=13),
}


@pytest.mark.slow
@pytest.mark.parametrize("compiling", ["auto", "always"])
@pytest.mark.parametrize("name", CASES)
def test_the_status_and_the_warning(name, compiling, quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", compiling)
    case = CASES[name]
    case.write()
    ran = quorate("tlc", "M")
    assert ran.status == case.status
    assert [case.warning in line for line in warnings_in(ran.out)] == [True] * bool(case.warning)
    assert "not compiled" not in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_the_status_of_a_search_that_goes_on(name, quorate):
    CASES[name].write()
    assert quorate("tlc", "-continue", "M").status == CASES[name].when_continued


@pytest.mark.slow
@with_tlc
@pytest.mark.usefixtures("quorate")
@pytest.mark.parametrize("name", CASES)
def test_tlc_agrees(name):
    case = CASES[name]
    case.write()
    theirs = tlc(["-noTE", "M"])
    assert theirs.returncode == case.status
    assert bool(warnings_in(theirs.stdout)) == bool(case.warning)
    assert tlc(["-noTE", "-continue", "M"]).returncode == case.when_continued


def test_no_search_goes_on_after_a_formula_about_steps_that_tlc_refuses(quorate):
    Case(claim="~<><<x' < x>>_x").write()
    assert quorate("tlc", "-continue", "M").status == 13


def test_a_search_goes_on_to_an_invariant_after_a_temporal_formula_has_failed(quorate):
    Case(claim=r"[](x # 3) /\ ~<>(x = 2)").write()
    ran = quorate("tlc", "-continue", "M")
    assert ran.status == 13
    assert "Error: Invariant Claim is violated." in ran.out


def test_no_warning_comes_from_a_table_of_arguments_that_no_run_has(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    Path("M.tla").write_text(r"""---- MODULE M ----
EXTENDS Integers
VARIABLES x, y
RECURSIVE G(_)
G(k) == IF k > 9 THEN G(k - 1) ELSE [[n \in {0, 2} |-> 1] EXCEPT ![k] = 2][0]
Init == x = 0 /\ y = 1
Next == x' = 2 - x /\ y' = G(x)
====""")
    Path("M.cfg").write_text("INIT Init NEXT Next")
    ran = quorate("tlc", "M")
    assert (ran.status, warnings_in(ran.out)) == (0, [])


@pytest.mark.slow
@pytest.mark.parametrize("unused", ["[f EXCEPT ![x] = 1]", "f[x]"])
def test_an_argument_that_a_library_does_not_use_gives_no_warning(unused, quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    Path("M.tla").write_text(rf"""---- MODULE M ----
EXTENDS Integers, Functions
VARIABLES x, f
Init == x = 0 /\ f = <<<<0>>, <<0>>>>
Next == x' = (x + 1) % 4 /\ f' = f /\ IsRestriction(<<>>, {unused})
====""")
    Path("M.cfg").write_text("INIT Init NEXT Next")
    ran = quorate("tlc", "M")
    assert (ran.status, warnings_in(ran.out)) == (0, [])
    assert "not compiled" not in ran.out
    assert quorate("check", "M.tla", "--checkpoint", "saved").status == 0


def test_a_property_that_the_specification_assumes_is_named(quorate):
    Case().write()
    Path("M.cfg").write_text("SPECIFICATION Spec PROPERTY Fair")
    assert "Warning: M.tla:7: Fair cannot fail" in quorate("tlc", "M").out


LATE = r"""---- MODULE Late ----
EXTENDS Integers
VARIABLES x, f
Init == x = 0 /\ f = [n \in 0..1 |-> 0]
Next == x < 300 /\ x' = x + 1 /\ f' = [f EXCEPT ![IF x = WRONG THEN 2 ELSE 1] = 1]
====
"""


def late_doubts(quorate, wrong, *words):
    """The key is wrong at one depth, which lies beyond the random runs of the evaluator."""
    Path("Late.tla").write_text(LATE.replace("WRONG", str(wrong)))
    Path("Late.cfg").write_text("INIT Init NEXT Next CHECK_DEADLOCK FALSE")
    ran = quorate("check", "Late.tla", "--json", "-", *words)
    assert ran.json["engine"] == "explore"
    return [doubt for doubt in ran.json["doubts"] if doubt["kind"] == "module_warning"]


@pytest.mark.slow
def test_a_warning_of_compiled_code_outlasts_the_cache_but_not_a_repair(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    (doubt,) = late_doubts(quorate, 240)
    assert doubt["class"] == "failure"
    assert late_doubts(quorate, 240) == [doubt]
    assert not late_doubts(quorate, 999)


@pytest.mark.slow
def test_a_warning_of_compiled_code_outlasts_a_checkpoint(quorate, monkeypatch, tmp_path):
    assert late_doubts(quorate, 240, "--checkpoint", "saved", "--max-depth", "280")
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "empty"))
    assert late_doubts(quorate, 240, "--resume", "saved")


@pytest.mark.slow
@pytest.mark.parametrize(("key", "is_named"), [("IF x = 9999 THEN 3 ELSE 1", True), ("1", False)])
def test_a_solver_names_the_lines_at_which_it_has_not_looked(key, is_named, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("M.tla").write_text(
        "---- MODULE M ----\nEXTENDS Naturals\nVARIABLES x, f\nInit == x = 0 /\\ f = <<0, 0>>\n"
        f"Next == x' = (x + 1) % 10000 /\\ f' = [f EXCEPT ![{key}] = 1]\nLow == f[2] = 0\n===="
    )
    Path("M.cfg").write_text("INIT Init NEXT Next INVARIANT Low CHECK_DEADLOCK FALSE")
    omissions = api.check("M.tla", engine="bmc", max_depth=2).omissions
    assert any("UNCHANGED at M.tla:5" in str(omission) for omission in omissions) == is_named
