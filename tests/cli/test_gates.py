"""Reports, fixtures and the marker stop at a doubt, and pass once its printed entry is pasted."""

import re
from pathlib import Path

import pytest

from quorate import api
from quorate.api.judging.specs import judge
from quorate.checkers.code.histories import check_history
from quorate.checkers.specs.review.result import (
    ClaimStrength,
    ClaimStrengthRating,
    FindingKind,
    ReviewFinding,
    ReviewResult,
)
from quorate.support.omissions import OmissionKind
from quorate.tests.cli.specs import write

pytest_plugins = "pytester"

SPEC = """
from quorate.language import *

class Hall(Spec):
    lossy: bool = parameter(False)
    inside: int = 0
    tickets: int = 0

    @request
    def enter(self) -> None:
        require(self.inside < 2)
        self.inside += 1
        self.tickets += 1

    @request
    def leave(self) -> None:
        require(self.inside > 0)
        self.inside -= 1
        self.tickets -= 1

    def has_room(self) -> bool:
        return self.inside < 2

    @invariant
    def paid(self) -> bool:
        return self.inside <= self.tickets
"""
LOSS = """
    @drop
    def lose(self) -> None:
        require(self.lossy)
        require(self.tickets > 0)
        self.tickets -= 1
"""
NEVER_TAKEN = """
    @action
    def evacuate(self) -> None:
        require(self.inside > 2)
        self.inside = 0
"""
MANIFEST = """
[model]
name = "hall"
title = "A hall"
spec = "hall:Hall"

[[instances]]
name = "small"
parameters = {}
"""
ADAPTER = """
from gate import Gate
from quorate.harness.system import System, host

class Adapter(System):
    @host
    def gate(self):
        return Gate()

    def enter(self):
        self.gate.enter()

    def leave(self):
        self.gate.leave()

    def project(self):
        return {"inside": self.gate.inside}
"""
GATE = """
class Gate:
    inside = 0

    def enter(self):
        if self.inside < 2:
            self.inside += 1

    def leave(self):
        if self.inside > 0:
            self.inside -= 1
"""
REPORT = "report", "--workers", "1"
REVIEW = "quorate.checkers.specs.review.engine.review"


def project(spec=SPEC, manifest=MANIFEST):
    write(Path(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\n')
    write(Path(), "manifest.toml", manifest)
    write(Path(), "hall.py", spec)


def paste(output):
    """Add the entries that some output advises to the file that it names."""
    file = Path(re.search(r"add this to (\S+) and", output)[1])
    entries = re.findall(r'(?ms)^\[\[[\w.]*accepted_doubts\]\]$.*?^because = "', output)
    pasted = "".join(f'\n{entry}It is known."\n' for entry in dict.fromkeys(entries))
    file.write_text(file.read_text() + pasted)


def reviewed_as(monkeypatch, **parts):
    found = ReviewResult("hall", ("small",), **parts)
    monkeypatch.setattr(REVIEW, lambda *_, **__: found)


def finding(kind, **parts):
    return (ReviewFinding(kind, "paid", "is reviewed", ("small",), **parts),)


@pytest.mark.slow
def test_a_violation_in_the_review_fails_a_report(quorate, monkeypatch):
    project()
    reviewed_as(monkeypatch, findings=finding(FindingKind.LARGER, change="seats=3"))
    ran = quorate(*REPORT)
    assert ran.status == 1
    assert ran.out.startswith("The claim paid holds in small, but is broken with seats=3")


@pytest.mark.slow
def test_a_violation_in_a_trial_fails_a_report_unless_it_is_a_known_limit(quorate, monkeypatch):
    accepted = '[[accepted_doubts]]\nkind = "untaken_action"\nbecause = "Nothing is lost."\n'
    project(SPEC + LOSS, MANIFEST + accepted)
    reviewed_as(monkeypatch)
    ran = quorate(*REPORT, "--trials", "600")
    assert ran.status == 1
    assert ran.out.startswith("In the instance small with lossy=true, the claim paid is broken")
    limit = '[[limits]]\nparameters = ["lossy"]\nclaims = ["paid"]\nbecause = "Paper is safe."\n'
    write(Path(), "manifest.toml", MANIFEST + accepted + limit)
    assert quorate(*REPORT, "--trials", "600").status == 0


@pytest.mark.slow
def test_an_empty_claim_stops_a_report_until_it_is_accepted(quorate, monkeypatch):
    project()
    reviewed_as(monkeypatch, findings=finding(FindingKind.TYPES))
    ran = quorate(*REPORT)
    assert ran.status == 3
    assert "The checks are not complete" in Path("quorate-report.html").read_text()
    paste(ran.out)
    assert quorate(*REPORT).status == 0
    assert "nothing wrong was found" in Path("quorate-report.html").read_text()
    assert "unneeded_acceptances" not in quorate("ci", "--json", "-").json


@pytest.mark.slow
def test_a_claim_that_another_instance_tests_stops_no_report(quorate, monkeypatch):
    project()
    rating = ClaimStrengthRating("paid", "large", ClaimStrength.TESTED, "a mutant")
    reviewed_as(monkeypatch, findings=finding(FindingKind.PREMISE), ratings=(rating,))
    assert quorate(*REPORT).status == 0


@pytest.mark.slow
def test_an_unfinished_review_or_proof_does_not_stop_a_report(quorate, monkeypatch):
    project(manifest=MANIFEST.replace("[[instances]]", 'inductive = ["paid"]\n[[instances]]'))
    rating = ClaimStrengthRating("paid", "small", ClaimStrength.UNDECIDED, "no time")
    reviewed_as(monkeypatch, ratings=(rating,))
    monkeypatch.setattr(
        "quorate.api.judging.parallel.judge",
        lambda job, *given, **named: (
            job.unanswered("no time") if job.engine == "prove" else judge(job, *given, **named)
        ),
    )
    result = api.report(out=None, workers=1, cache=False)
    assert [job.verdict.value for job in result.evidence.judged] == ["holds", "inconclusive"]
    assert result
    assert OmissionKind.UNDECIDED_CLAIM in {omission.kind for omission in result.omissions}
    assert "Nothing wrong was found" in result.page()


@pytest.mark.slow
def test_a_claim_that_is_listed_as_inductive_and_is_not_stops_a_report(quorate):
    spec = SPEC.replace("self.inside <= self.tickets", "self.tickets >= 0")
    project(spec, MANIFEST.replace("[[instances]]", 'inductive = ["paid"]\n[[instances]]'))
    assert quorate(*REPORT, "--trials", "0").status == 3


@pytest.mark.slow
@pytest.mark.parametrize(("question", "status"), [("has_room", 0), ("misspelt", 3)])
def test_a_listed_measure_is_work_that_a_report_was_asked_for(quorate, question, status):
    rates = '[rates]\nenter = "1 s"\nleave = "1 s"\n'
    project(manifest=f'{MANIFEST}{rates}[[measures]]\nname = "room"\nshare = "{question}"\n')
    ran = quorate(*REPORT, "--trials", "0")
    assert ran.status == status
    if status:
        paste(ran.out)
        assert quorate(*REPORT, "--trials", "0").status == 0
        assert "unneeded_acceptances" not in quorate("ci", "--json", "-").json


@pytest.mark.slow
def test_a_manifest_accepts_the_doubts_of_a_command_that_is_no_gate(quorate):
    project(SPEC.replace("self.inside < 2)", "self.inside < 0)"))
    write(Path(), "log.jsonl", '{"process": 0, "type": "invoke", "f": "enter"}\n')
    words = "histories", "log.jsonl", "--model", "hall"
    ran = quorate(*words)
    assert ran.status == 3
    assert ran.out.startswith("not decided")
    result = api.histories("log.jsonl", "hall")
    paste(result.as_gate().advice)
    assert "accepted_doubts" in Path("manifest.toml").read_text()
    assert quorate(*words).status == 0


@pytest.mark.slow
def test_a_guard_that_only_the_adapters_subclass_has_stops_ci(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    subclass = """
class Guarded(Gate):
    def enter(self):
        if self.inside < 2:
            super().enter()
"""
    code = '[[implementations]]\nname = "gate"\nadapter = "adapter:Adapter"\n'
    project(SPEC.replace("<= self.tickets", "<= 2").replace("self.tickets", "# "), MANIFEST + code)
    write(Path(), "gate.py", GATE.replace("self.inside < 2", "True"))
    write(Path(), "adapter.py", ADAPTER.replace("Gate()", "Guarded()") + subclass)
    ran = quorate("ci", "--stages", "transitions,guards", "--json", "-")
    assert ran.status == 3
    assert ran.doubts["overridden_code"] == ["Gate.enter"]


def test_the_function_check_history_does_not_pass_a_check_of_nothing():
    write_one = {"process": 0, "f": "write", "value": 1}
    read = {"process": 0, "f": "read", "value": 1}
    events = [{**call, "type": kind} for call in (write_one, read) for kind in ("invoke", "ok")]
    assert check_history(events, "register")
    assert not check_history(events[:1], "register")


UNANSWERED = [{"process": 0, "type": "invoke", "f": "read"}]
FIXTURES = {
    "check_instance": ("@pytest.mark.quorate('manifest.toml')", "check_instance()", NEVER_TAKEN),
    "check_spec": ("", "check_spec('hall')", NEVER_TAKEN),
    "check_code": ("", "check_code('hall', against='gate', stages=['transitions'])", ""),
    "replay_corpus": ("", "replay_corpus()", ""),
    "check_history": (
        "",
        f"check_history({UNANSWERED}, 'register')",
        "",
    ),
    "request": ("@pytest.mark.interleave(schedules=3, workers=1, time_limit=600)", "pass", ""),
}


@pytest.mark.slow
@pytest.mark.parametrize("fixture", FIXTURES)
def test_a_test_fails_for_a_doubt_until_it_is_accepted(pytester, monkeypatch, fixture):
    mark, call, more = FIXTURES[fixture]
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("PYTHONHASHSEED", "0")
    code = '[[implementations]]\nname = "gate"\nadapter = "adapter:Adapter"\n'
    project(SPEC + more, MANIFEST + code)
    test = f"import pytest\n{mark}\ndef test_it({fixture}): {call}"
    pytester.makepyfile(adapter=ADAPTER, gate=GATE, test_it=test)
    ran = pytester.runpytest_subprocess("-p", "quorate.cli.plugin")
    ran.assert_outcomes(failed=1)
    paste(ran.stdout.str())
    ran = pytester.runpytest_subprocess("-p", "quorate.cli.plugin")
    ran.assert_outcomes(passed=1)
    ran.stdout.fnmatch_lines(["*accepted doubt*It is known.*"])
