"""Every form of a pass on code names the lines that never ran, and what the adapter played."""

import json
from pathlib import Path

import pytest

from quorate import api
from quorate.api.running.replay_verdict import ReplayedFile
from quorate.cli.rendering.replays import replay_details
from quorate.harness.evidence.summary import Evidence, FileLines
from quorate.harness.replay import IMPLEMENTATION, ReplayResult, omitting
from quorate.reports.counterexample import replay_lane
from quorate.reports.evidence.sources import code_sources
from quorate.reports.evidence.words import evidence_lines
from quorate.support.omissions import OmissionKind
from quorate.support.results import Status
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import edited, write
from quorate.traces.trace import Outcome

__all__ = ["own_imports", "quorate"]

SPEC = """\
from quorate.language import Spec, action, invariant, require


class Lamp(Spec):
    is_on: bool = False
    is_dark: bool = False

    @action
    def press(self):
        require(self.is_dark)
        self.is_on = not self.is_on

    @action
    def dusk(self):
        self.is_dark = True

    @invariant
    def thrifty(self) -> bool:
        return self.is_dark or not self.is_on
"""
CODE = """\
class Bulb:
    is_on = False

    def press(self):
        if self.is_on is None:
            self.note = "<script>"
            return
        self.is_on = not self.is_on
"""
ADAPTER = """\
from bulb import Bulb
from quorate.harness import Control


class Session:
    def __init__(self):
        self.bulb = Bulb()

    def apply(self, label, before, after):
        if label.action == "press":
            self.bulb.press()

    def project(self):
        return {"is_on": self.bulb.is_on}

    def close(self):
        pass


class Adapter:
    control = Control.IN_PROCESS
    plays = {"dusk": "The <sun> sets."}
    trusted = {"press": "Nobody presses by <day>."}
    power_loss = False

    def start(self, parameters, flaws):
        return Session()
"""
MANIFEST = """\
[model]
name = "lamp"
title = "A lamp"
source = "our own"
spec = "lamp:Lamp"

[[instances]]
name = "one"
parameters = {}

[[implementations]]
name = "bulb"
adapter = "adapter:Adapter"

[[accepted_doubts]]
kind = "hidden_state"
because = "It has no <eye>."
"""
PROJECT = '[tool.quorate]\nmanifests = ["manifest.toml"]\nstages = ["transitions", "larger"]\n'
LINES = "2 of 4 lines of the code ran; never ran: bulb.py:6-7"
PLAYED = "played by the adapter, without the code: dusk"


@pytest.fixture
def lamp(quorate):
    files = {"lamp.py": SPEC, "bulb.py": CODE, "adapter.py": ADAPTER, "manifest.toml": MANIFEST}
    for name, text in (files | {"pyproject.toml": PROJECT}).items():
        write(Path(), name, text)


@pytest.mark.slow
def test_ci_has_the_evidence_in_every_form_and_from_the_cache(quorate, lamp, monkeypatch):
    for _ in range(2):
        ran = quorate("ci", "--json", "json", "--junit", "junit", "--markdown", "markdown")
        assert ("2 of 4" in ran.out, "dusk" in ran.out) == (True, True)
        for text in (Path("junit").read_text(), Path("markdown").read_text()):
            assert LINES in text
            assert PLAYED in text
        (entry,) = json.loads(Path("json").read_text())["implementations"]
        evidence = entry["result"]["evidence"]
        assert evidence["files"] == [{"file": "bulb.py", "ran": [5, 8], "missed": [6, 7]}]
        assert evidence["played"] == ["dusk"]
    assert entry["cached"]
    write(Path(), "bulb.py", f"# One more line.\n{CODE}")
    assert "never ran: bulb.py:7-8" in quorate("ci").out
    monkeypatch.chdir("..")
    assert "never ran: here/bulb.py:7-8" in quorate("ci", "--config", "here/pyproject.toml").out


@pytest.mark.slow
def test_the_report_marks_the_lines_and_lists_what_is_off(quorate, lamp, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,review_steps=0")
    assert "never ran: bulb.py:6-7" in quorate("report", "--trials", 0).out
    page = Path("quorate-report.html").read_text()
    assert LINES in page
    assert "self.note" not in page
    assert "never ran: bulb.py:6-7" in quorate("report", "--trials", 0, "--source").out
    page = Path("quorate-report.html").read_text()
    assert '<li class=x>            self.note = "&lt;script&gt;"' in page
    assert "<li>        if self.is_on is None:" in page
    assert LINES in page
    assert page.count("<b>the adapter</b>") == 1
    off = page.partition("What was switched off")[2].partition("</table>")[0]
    for part in ("crashes, overlaps, guards", "0: larger", "power_loss", "trusted: press"):
        assert part in off
    for word in ("sun", "day", "eye"):
        assert f"&lt;{word}&gt;" in off


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "place"),
    [
        (CODE.replace("not self.is_on", "False  # hush"), "bulb.py:8"),
        (f"{CODE}TOKEN = 'hush' + 1\n", "bulb.py:9"),
        (f"{CODE}TOKEN = 'hush' 1\n", "bulb.py:9"),
    ],
    ids=["divergence", "failed import", "syntax error"],
)
def test_a_page_names_the_line_of_a_failure_and_quotes_it_only_if_asked(quorate, lamp, code, place):
    write(Path(), "bulb.py", code)
    assert "hush" in quorate("ci", "--markdown", "summary.md").out
    for page in (Path("summary.md").read_text(), api.report(out=None, trials=0).page()):
        assert place in page
        assert "hush" not in page
    assert "hush" in api.report(out=None, trials=0, source=True).page()


@pytest.mark.slow
def test_the_fixture_keeps_its_evidence_for_the_summary(lamp, check_code, request):
    check_code(str(Path("manifest.toml").absolute()))
    assert ("quorate evidence", LINES) in request.node.user_properties
    request.node.user_properties.clear()


def test_large_code_is_named_and_shown_in_part(tmp_path):
    file = str(write(tmp_path, "large.py", "connect('redis://app:secret@db')\n" * 1000))
    every = tuple(range(1, 1001))
    evidence = Evidence((FileLines(file, every, tuple(line for line in every if line % 20)),))
    assert next(evidence_lines(evidence)).endswith("980, 1000")
    assert next(evidence_lines(evidence, brief=True)).endswith("800; and 10 more, which -v names")
    shown = code_sources(evidence)[file]
    assert list(shown)[:8] == [*range(17, 24), 37]
    assert "secret" not in shown[20]


def test_code_that_breaks_a_claim_is_not_said_to_conform(quorate, lamp, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,guard_steps=50")
    adapter = edited(
        ADAPTER,
        ("trusted =", "unused ="),
        ("Bulb()", "Bulb(); self.steps = []"),
        ("after):", "after):\n        self.steps.append(label.action)"),
        ("is_on}", 'is_on, "is_dark": "dusk" in self.steps}'),
    )
    write(Path(), "adapter.py", adapter)
    ran = quorate("conform", "lamp")
    assert ran.status == 1
    assert ran.out.startswith("diverged: bulb lacks the guard `press: self.is_dark`")


def test_a_sum_of_replays_says_if_it_leaves_traces_out():
    evidence = Evidence((FileLines("bulb.py", executable=(1, 2), ran=(1,)),))
    plain = ReplayedFile(path=Path("plain"), status=Status.HOLDS, reason="", code_evidence=evidence)
    race = ReplayedFile(path=Path("race"), status=Status.HOLDS, reason="")
    lines = "1 of 2 lines of the code ran"
    assert next(replay_details([plain, plain])) == lines
    assert next(replay_details([plain, race])) == f"{lines}, not counting 1 of the traces"


def test_the_page_does_not_tell_a_limit_of_a_replay_as_an_event():
    outcome = Outcome.REPRODUCED
    result = ReplayResult(outcome, IMPLEMENTATION, 1, None, "", outcome, 1, notes=("a remark",))
    limit = OmissionKind.REPLAYED_CRASH.of()
    lane = replay_lane("code", omitting(result, [limit]), None)
    assert lane.notes == ("a remark", f"not checked: {limit}")
