"""Claims of progress through the commands: verdicts, manifests, reports, replays and mutants."""

import json
from pathlib import Path

import pytest

from quorate.tests.cli.specs import write

COURIER = Path(__file__).parents[2] / "traces" / "courier.py"
MANIFEST = """
[model]
name = "courier"
title = "A courier"
spec = "courier:Courier"

[[instances]]
name = "sure"
parameters = {}
properties = ["surely"]

[[instances]]
name = "once"
parameters = {}
flaws = ["gives_up"]
properties = ["surely"]
expected = "violated"
violates = "surely"
length = 3
loop = 2

[[implementations]]
name = "code"
adapter = "courier:adapter"
"""
HOPEFUL = '[[instances]]\nname = "hopeful"\nparameters = {}\nproperties = ["arrives"]\n'
MODEL = "courier.py:Courier"
CI = ("ci", "--config", "ci.toml", "--workers", 1)


@pytest.fixture(autouse=True)
def project(quorate):
    write(Path(), "courier.py", COURIER.read_text(encoding="utf-8"))
    write(Path(), "manifest.toml", MANIFEST)
    write(Path(), "ci.toml", 'manifests = ["manifest.toml"]')


def edit(file, old, new):
    text = Path(file).read_text()
    assert old in text
    Path(file).write_text(text.replace(old, new))


def test_a_verdict_names_its_assumptions(quorate):
    ran = quorate("check", MODEL, "-v")
    assert ran.status == 0
    assert "assumes: strongly (strong fairness of receive)\n    some run satisfies" in ran.out
    assert "sends     weak fairness of @timeout" in quorate("list", MODEL, "-v").out


def test_an_empty_claim_is_no_success(quorate):
    edit("courier.py", 'assuming=(), once="busy"', 'once="busy"')
    ran = quorate("check", MODEL, "--property", "when_busy", "--json", "-")
    assert ran.status == 3
    assert ran.json["fair_runs"] == {"when_busy": False}
    assert ran.omissions("stopped") == []


@pytest.mark.slow
def test_a_saved_lasso_tells_code_with_the_mistake_from_code_without(quorate):
    found = quorate("check", MODEL, "--instance", "once", "--json", "-").json
    (violation,) = found["violations"]
    assert (violation["kind"], violation["loop"]) == ("eventually", 2)
    assert not any("beyond depth" in note for note in found["not_checked"])
    for name, mark in {"adapter": "good", "trusting": "good", "lazy": "bad"}.items():
        ran = quorate("replay", violation["trace"], "--against", f"courier:{name}", "--json", "-")
        assert [ran.json["traces"][0][key] for key in ("outcome", "code")] == ["reproduced", mark]


@pytest.mark.slow
def test_code_without_a_switch_for_the_flaw_does_not_reproduce_it(quorate):
    resend = "def resend(self): require(not self.gives_up and self.sent); self.flying = True"
    edit("courier.py", "require(not (self.gives_up and self.sent))", "require(not self.sent)")
    edit("courier.py", "    @drop", f"    @timeout\n    {resend}\n    @drop")
    edit("courier.py", 'case "send" if', 'case name if name == "re" * self.sent + "send" and')
    edit("courier.py", "1 if flaws else self.tries", "self.tries")
    (found,) = quorate("check", MODEL, "--instance", "once", "--json", "-").json["violations"]
    ran = quorate("replay", found["trace"], "--against", "courier:adapter", "--json", "-")
    assert (ran.status, ran.grade, ran.omissions("unreached_flaw")) == (1, ("good", "correct"), [])


@pytest.mark.slow
def test_a_manifest_s_loop_is_compared_although_the_verdict_is_remembered(quorate):
    assert quorate(*CI).status == 0
    assert quorate(*CI, "--junit", "j.xml", "--json", "-").json["instances"][0]["cached"]
    assert "<system-out>assumes: sends" in Path("j.xml").read_text()
    edit("manifest.toml", "loop = 2", "loop = 1")
    _, job = quorate(*CI, "--json", "-").json["instances"]
    assert (job["standing"], job["result"]["violations"][0]["loop"]) == ("surprising", 2)
    (surprise,) = job["surprises"]
    assert "back to state 1" in surprise
    edit("manifest.toml", "loop = 1", "loop = 3")
    assert quorate(*CI).status == 2


@pytest.mark.slow
def test_a_remembered_verdict_does_not_outlive_its_fairness(quorate):
    assert quorate(*CI).status == 0
    write(Path(), "weaker.py", COURIER.read_text().replace("= strong_", "= weak_"))
    edit("manifest.toml", "courier:Courier", "weaker:Courier")
    assert quorate(*CI).status == 1


def test_an_export_says_that_tlc_has_to_run_again(quorate):
    command = ("export", MODEL, "--to", "tla", "--property", "arrives")
    assert "TLC" not in quorate(*command).err
    said = " ".join(quorate(*command, "--property", "surely").err.split())
    assert "need further runs of TLC: Courier_surely.cfg" in said


@pytest.mark.slow
def test_setting_a_variable_says_how_to_declare_a_parameter(quorate):
    assert "= parameter(...)" in quorate("check", MODEL, "--set", "got=true").err
    assert "= parameter(...)" not in quorate("check", MODEL, "--set", "other=true").err


@pytest.mark.slow
def test_reports_show_the_loop(quorate):
    write(Path(), "courier.py", COURIER.read_text() + "\nCourier.__doc__ = None\n")
    write(Path(), "manifest.toml", MANIFEST + HOPEFUL)
    assert quorate(*CI, "--markdown", "m.md", "--sarif", "s.json").status == 1
    assert "loop for ever" in Path("m.md").read_text()
    assert "assumes: weakly" in Path("m.md").read_text()
    assert "lose() (in the loop" in Path("s.json").read_text()
    quorate("report", MODEL, "--out", "page.html", "--workers", 1, "--trials", 0)
    page = Path("page.html").read_text(encoding="utf-8")
    for text in ("∞ back to state", "∞ nothing more happens", "answered(True)"):
        assert text in page
    for text in ('"row">weakly <span', "found to hold even with it", "some run satisfies"):
        assert text in page
    assert "A protocol as state variables" not in page  # the docstring of Spec


@pytest.mark.slow
def test_commands_about_finite_runs_say_that_progress_is_not_checked(quorate):
    write(Path(), "log", json.dumps({"event": "send"}))
    for words in (("conform", MODEL, "--against", "code"), ("validate", "log", "--model", MODEL)):
        ran = quorate(*words, "--json", "-")
        assert ran.status == 0
        assert any("arrives, surely" in text for text in ran.omissions("out_of_scope", "text"))


@pytest.mark.slow
def test_a_claim_of_progress_notices_mutants(quorate):
    edit("courier.py", "@eventually\n", '@eventually(once="quiet")\n')
    mutants = quorate("mutate", MODEL, "--json", "-").json["mutants"]
    noticed = {one["place"]["text"]: one["noticed"] for one in mutants}
    assert noticed["self.got = True"] == ["surely (empty)"]
    assert noticed["self.flying = True"] == ["surely"]
