"""The faults that the user asks for: writes that fail, and partitions that last."""

import json
import sys
from pathlib import Path

import pytest

from quorate.harness.nodes import simulator
from quorate.tests.api.running.nodes.conftest import extend_manifest


@pytest.fixture(autouse=True)
def little_patience(monkeypatch):
    monkeypatch.setattr(simulator, "_PATIENCE", 10 * simulator.TIMEOUT)
    monkeypatch.setattr(simulator, "_PATIENCE_MILLISECONDS", 0)


def conform(project, code, servers, runs=16):
    words = "--set", f"servers={servers}", "--runs", runs, "--workers", 1, "--fail-fast"
    return project("conform", "tally", "--against", code, *words, "--json", "-")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ("faults.py:Stops", "faults.py:Swallows"),
        ("faults.py:StopsWithFiles", "faults.py:IgnoresSync"),
        (f"exec:{sys.executable} files.py stop", f"exec:{sys.executable} files.py ignore"),
    ],
    ids=["store", "files", "program"],
)
def test_after_a_failed_write_a_node_may_stop_but_not_acknowledge(project, right, wrong):
    ran = conform(project, right, 1, runs=8)
    assert ran.status == 0, ran
    assert ran.json["happened"]["failed writes"]
    (failure,) = conform(project, wrong, 1).json["failures"]
    assert failure["kind"] == "answers"
    assert "since the option `failing_writes` is set" in " ".join(failure["details"])
    assert project("replay", failure["trace"], "--against", wrong).status == 1
    assert project("replay", failure["trace"], "--against", right).status == 0


@pytest.mark.slow
def test_a_commit_that_fails_is_rolled_back_as_sqlite_would(project):
    ran = conform(project, "faults.py:RefusesInSqlite", 1, runs=4)
    assert (ran.status, "failed writes" in ran.json["happened"]) == (0, True), ran


@pytest.mark.slow
def test_writes_fail_only_on_request(project):
    source = Path("faults.py").read_text().replace('"failing_writes": True', '"prints": False')
    Path("faults.py").write_text(source)
    assert conform(project, "faults.py:Swallows", 1).status == 0


def test_a_fault_that_never_happens_is_a_doubt(project):
    doubts = conform(project, "faults.py:NeverWrites", 1, runs=4).json["doubts"]
    assert "faults that were never injected: failed writes" in [x["text"] for x in doubts]


def test_a_connected_majority_has_to_make_progress(project):
    rule = "return any(self.count[server] < after"
    Path("tally.py").write_text(
        Path("tally.py").read_text().replace(rule, rule.replace("any", "all"))
    )
    ran = conform(project, "faults.py:AsksMajority", 3)
    assert (ran.status, ran.json["happened"]["lasting partitions"] > 3) == (0, True), ran
    (failure,) = conform(project, "faults.py:AsksAll", 3).json["failures"]
    assert failure["text"] == "a connected majority makes no progress while a partition lasts"
    assert project("replay", failure["trace"], "--against", "faults.py:AsksAll").status == 1
    assert project("replay", failure["trace"], "--against", "faults.py:AsksMajority").status == 0


def test_two_nodes_have_no_majority_to_spare(project):
    ran = conform(project, "faults.py:AsksMajority", 2)
    assert (ran.status, "no node set has three hosts" in ran.err) == (2, True)


@pytest.mark.slow
def test_a_crash_cuts_the_power_except_in_a_run_that_was_saved_without(project):
    def replayed():
        return project("replay", file, "--against", "faults.py:NeverSyncs").status

    failure = conform(project, "faults.py:NeverSyncs", 1).json["failures"][0]
    assert "a crash loses unsynced writes" in " ".join(failure["details"])
    file = Path(failure["trace"])
    assert replayed() == 1
    saved = json.loads(file.read_text())
    del saved["#meta"]["nodes"]["power_loss"]
    file.write_text(json.dumps(saved))
    assert replayed() == 0
    extend_manifest("power_loss = false")
    assert conform(project, "faults.py:NeverSyncs", 1, runs=4).status == 0


@pytest.mark.slow
def test_answers_are_judged_if_the_requests_of_the_spec_have_results(project):
    spec = Path("tally.py").read_text().replace("server: Node) -> None", "server: Node) -> int", 1)
    Path("tally.py").write_text(spec.replace("+= 1\n", "+= 1\n        return self.count[server]\n"))
    (failure,) = conform(project, "faults.py:Miscounts", 1, runs=4).json["failures"]
    assert failure["kind"] == "answers"
    right = conform(project, "faults.py:CountsAloud", 1, runs=4)
    assert (right.status, right.json["answers"] > 0) == (0, True), right
    extend_manifest('answers = "none"')
    assert conform(project, "faults.py:Miscounts", 1, runs=4).status == 0
