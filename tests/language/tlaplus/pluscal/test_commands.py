"""Proofs and tests of code do not trouble the author with what the translator has added."""

from pathlib import Path

import pytest

from quorate import api

STEPS = "{ up: x := x + 1; down: x := x - 1; goto up }"
ADAPTER = """
from quorate.harness import Control

class Session:
    x = 0

    def apply(self, label, before, after):
        self.x += 1 if label.action == "up" else -1

    def project(self):
        return {"x": self.x}

    def close(self): ...

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(process=""):
    lines = [
        "---- MODULE M ----",
        "EXTENDS Integers",
        f"(* --algorithm M {{ variable x = 0; {process} {STEPS} }} *)",
        r"Low == x \in 0..1",
        r'Exact == <<pc, x>> \in {<<"up", 0>>, <<"down", 1>>}',
        "====",
    ]
    Path("M.tla").write_text("\n".join(lines), encoding="utf-8")
    Path("M.cfg").write_text("SPECIFICATION Spec INVARIANT Low", encoding="utf-8")
    Path("counting.py").write_text(ADAPTER, encoding="utf-8")


@pytest.mark.slow
def test_a_proof_does_not_miss_the_step_after_the_end():
    write()
    result = api.check("M.tla", engine="induction", properties=["Exact"])
    assert result
    assert not result.doubts


@pytest.mark.slow
def test_code_need_not_take_the_step_after_an_end_that_never_comes():
    write()
    result = api.conform("M.tla", against="counting.py:Adapter", stages=["transitions"])
    assert [doubt.subject for doubt in result.doubts] == ["pc"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("process", "place"),
    [("", "pc"), (r"process (P \in {1})", "pc[self]"), ('process (P = "p")', 'pc["p"]')],
)
def test_the_guard_of_a_label_reads_as_in_the_translation(process, place, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    write(process)
    result = api.conform("M.tla", against="counting.py:Adapter", stages=["guards"])
    assert f'`up: {place} = "up"`' in str(result)
