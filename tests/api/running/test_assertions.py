"""`assert` is a claim in every engine, `while` has a limit, and only traces show `print`."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from quorate.tests.depth import quick_cases

SPEC = """
from typing import Annotated
from quorate.language import *
class Counter(Spec):
    while_limit = 2
    top: int = parameter(2)
    n: Annotated[int, between(0, 3)] = 0
    @start
    def begin(self):
        assert self.top > 0, f"top is {self.top}"
    @action
    def up(self):
        require(self.n < 3)
        k = choose([0, 1])
        print(f"adding {k}")
        self.n += k
        assert self.n != self.top, f"n is {self.n}"
        while self.top == 7:
            pass
class Low(Counter):
    @invariant
    def low(self):
        if self.n == 3:
            raise ValueError(f"{self.n} is high")
"""
MANIFEST = """
[model]
name = "counter"
spec = "counter:Counter"
title = "A counter"
[[instances]]
name = "two"
parameters = { top = 2 }
properties = ["assertions"]
expected = "violated"
violates = "assertions"
length = 2
"""


@pytest.fixture(autouse=True)
def counter(quorate) -> None:
    Path("counter.py").write_text(SPEC)


@quick_cases(
    "Counter-2-assertions-line 17: n is 2-simulate", "Low-9-low-line 24: 3 is high-induction"
)
@pytest.mark.parametrize("engine", ["explore", "stateful", "simulate", "bmc", "induction", "swarm"])
@pytest.mark.parametrize(
    ("spec", "top", "name", "message"),
    [
        ("Counter", 2, "assertions", "line 17: n is 2"),
        ("Counter", 0, "assertions", "line 10: top is 0"),
        ("Low", 9, "low", "line 24: 3 is high"),
    ],
)
def test_a_failed_claim_is_a_violation(quorate, engine, spec, top, name, message) -> None:
    ran = quorate(
        "check", f"counter.py:{spec}", "--set", f"top={top}", "--engine", engine, "--json", "-"
    )
    assert ran.status == 1, ran.err
    assert ran.json["properties"][name] == "violated"
    assert message in ran.json["violations"][0]["message"]
    assert "adding" not in ran.out + ran.err
    if top:
        replayed = quorate("replay", *Path().rglob("*.itf.json"))
        assert replayed.status == 0
        assert message in replayed.out
        assert "adding 1" in replayed.out


@pytest.mark.slow
def test_assertions_alone_are_a_claim(quorate) -> None:
    ran = quorate("check", "counter.py:Counter", "--set", "top=9")
    assert "holds: every" in ran.out
    assert "adding" not in ran.out


@pytest.mark.slow
def test_a_manifest_names_them_and_the_trace_shows_its_own_output(quorate) -> None:
    Path("manifest.toml").write_text(MANIFEST)
    ran = quorate("check", "counter")
    assert "as the manifest expects" in ran.out, ran.err
    assert (ran.out.count("adding 1"), ran.out.count("adding 0")) == (2, 0)


@pytest.mark.parametrize("engine", ["explore", "bmc"])
def test_an_endless_loop_is_an_error_with_a_trace(quorate, engine) -> None:
    ran = quorate(
        "check", "counter.py:Counter", "--set", "top=7", "--engine", engine, "--json", "-"
    )
    (error,) = ran.json["spec_errors"]
    assert (ran.json["verdict"], error["code"], error["line"]) == ("error", "Q601", 18)
    assert ran.violations == {"bounds": 1}
    assert "2 rounds" in error["message"]
    assert quorate("replay", *Path().rglob("*.itf.json")).status == 0


@pytest.mark.slow
def test_optimised_python_keeps_assertions_and_a_person_hears_print() -> None:
    code = """
from counter import *
print(instantiate(Counter, {"top": 0}).reference().initial_states()[0].message)
Counter().up()
"""
    out = subprocess.check_output([sys.executable, "-O", "-c", code], text=True)
    assert out.startswith("`assert self.top > 0")
    assert out.endswith("in line 10\nadding 0\n")


ADAPTER = """
from quorate.harness import Control
class Adapter:
    control = Control.IN_PROCESS
    n = 0
    def start(self, parameters, flaws): return Adapter()
    def apply(self, label, before, after): self.n += label.choices[0]
    def project(self): return {"n": self.n}
    def close(self): pass
"""
VALIDATE = "validate log.ndjson --model counter.py:Counter --set"
AGAINST = "counter.py:Counter --against code_of.py:Adapter --set"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "status", "text"),
    [
        (f"{VALIDATE} top=9", 0, "valid"),
        (f"{VALIDATE} top=1", 1, "`assert self.n != self.top"),
        (f"{VALIDATE} top=0", 2, "top is 0"),
        (f"conform {AGAINST} top=9", 0, "conforms"),
        (f"conform {AGAINST} top=2", 2, "violates an assertion"),
        (f"check --engine simulate {AGAINST} top=0", 2, "top is 0"),
    ],
)
def test_code_and_logs_are_compared_with_a_spec_that_asserts(
    quorate, command, status, text
) -> None:
    Path("code_of.py").write_text(ADAPTER)
    Path("log.ndjson").write_text('{"event": "up", "global": {"n": 1}}\n')
    ran = quorate(*command.split(), "--json", "out.json")
    assert ran.status == status, ran.err
    if status == 0:
        assert ran.json["verdict"] == text
    elif status == 1:
        (reason,) = ran.json["why_not"]
        assert text in reason["differences"][-1]
    else:
        assert text in ran.out + ran.err


@pytest.mark.slow
def test_ci_and_its_report_show_failed_assertions(quorate) -> None:
    zero = '[[instances]]\nname = "zero"\nparameters = { top = 0 }\nexpected = "holds"\n'
    Path("manifest.toml").write_text(f'{MANIFEST}{zero}properties = ["assertions"]')
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1')
    ran = quorate("ci")
    assert ran.status == 1
    assert "top is 0" in ran.out
    quorate("report", "--trials", 0)
    page = Path("quorate-report.html").read_text(encoding="utf-8")
    assert "n is 2" in page
    assert "top is 0" in page


@pytest.mark.slow
def test_an_assertion_notices_a_mutant(quorate) -> None:
    Path("counter.py").write_text(SPEC.replace("between(0, 3)", "between(0, 9)"))
    holding = MANIFEST.replace("top = 2", "top = 4").partition("expected")[0]
    Path("manifest.toml").write_text(f'{holding}expected = "holds"')
    assert "assertions  2" in quorate("mutate", "counter", "-v").out


STRICT = """
from quorate.language import *
from quorate.models.atomic_commit.two_phase_system import TwoPhaseCommitSystem
class Strict(TwoPhaseCommitSystem):
    @action
    def audit(self):
        assert len(self.no_votes) < 2 or not self.yes_votes
    @invariant
    def quiet(self):
        assert not self.yes_votes, "somebody agrees"
"""


@pytest.mark.slow
def test_a_simulation_of_code_judges_the_assertions_of_invariants_only(quorate) -> None:
    Path("strict.py").write_text(STRICT)
    adapter = "quorate.implementations.two_phase_commit.adapters.system:adapter"
    command = "check strict.py:Strict --set participants=2 --engine simulate --against"
    ran = quorate(*command.split(), adapter, "--time-limit", "20", "-v", "--json", "out.json")
    assert ran.status == 1, ran.err
    (violation,) = ran.json["violations"]
    assert (violation["property"], violation["kind"]) == ("quiet", "assertion")
    assert violation["message"].endswith("somebody agrees")
    assert any(one["subject"].startswith("assertions in") for one in ran.json["limits"])
    assert quorate("replay", *Path().rglob("*.itf.json")).status == 0
