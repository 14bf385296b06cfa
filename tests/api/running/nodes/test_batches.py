"""A campaign on free nodes with workers, alone in its small pass, and for all its time."""

import json
import os
import shutil
from pathlib import Path

import pytest

from quorate.api.running.nodes.files import OF_NODES
from quorate.checkers.code.nodes import batches
from quorate.checkers.code.nodes.results import ClaimCoverage
from quorate.checkers.code.nodes.search import NodeSearch


@pytest.fixture(autouse=True)
def short_batches(monkeypatch):
    monkeypatch.setattr(batches, "_FIRST_RUNS", 1)
    monkeypatch.setattr(batches, "_BATCH", 3)


def conform(project, code, *words):
    return project("conform", "tally", "--against", code, *words, "--json", "-")


@pytest.mark.slow
@pytest.mark.parametrize("code", ["Right", "Races", "Lies"])
def test_the_result_does_not_depend_on_the_workers(project, code):
    results = []
    for workers in (1, 3):
        shutil.rmtree("quorate-traces", ignore_errors=True)
        found = conform(project, f"glue.py:{code}", "--runs", 10, "--workers", workers).json
        results.append(found | {"seconds": 0})
    assert results[0] == results[1]
    assert (results[0]["runs"], bool(results[0]["failures"])) == (10, code != "Right")


@pytest.mark.slow
def test_workers_take_the_later_batches(project):
    assert conform(project, "faults.py:NotesProcess", "--runs", 10, "--workers", 2).status == 0
    assert len(list(Path().glob("*.pid"))) == 3


def test_code_that_fails_only_beside_workers_is_run_alone(project, monkeypatch):
    monkeypatch.setenv("ONLY_PROCESS", str(os.getpid()))
    ran = conform(project, "faults.py:SharesAFile", "--runs", 10, "--workers", 2)
    assert (ran.status, ran.json["runs"]) == (0, 10)
    assert "unrepeated_failure" in [limit["kind"] for limit in ran.json["limits"]]


def test_a_gap_of_one_batch_stays_and_what_another_has_reached_is_no_gap():
    before = ClaimCoverage(judged=("a", "b"), unreached=("v", "w"), constant=("x", "y"))
    one = ClaimCoverage(
        judged=("a",), lacking={"b": ("log",), "w": ("log",)}, unreached=("v",), constant=("x",)
    )
    other = ClaimCoverage(judged=("a", "b"), reached=("w",), unreached=("v",), constant=("x", "y"))
    assert before.with_changes(before, one).with_changes(before, other) == ClaimCoverage(
        judged=("a",), lacking={"b": ("log",)}, reached=("w",), unreached=("v",), constant=("x",)
    )


@pytest.mark.slow
def test_the_small_pass_says_so(project):
    found = conform(project, "glue.py:Right", "--runs", 9, "--quick").json
    assert (found["runs"], found["tried"].startswith("a small pass of 3 runs")) == (3, True)
    assert "the runs after the small pass" in [limit["subject"] for limit in found["limits"]]


@pytest.mark.slow
def test_a_soak_ends_only_with_its_time(project, manual_clock, monkeypatch):
    seeds = []
    running = NodeSearch._running

    def timed(search, seed):
        seeds.append(seed)
        manual_clock.advance(1)
        return running(search, seed)

    monkeypatch.setattr(NodeSearch, "_running", timed)
    ran = conform(project, "glue.py:Right", "--soak", "--time-limit", 9.5, "--workers", 1)
    assert (ran.status, ran.json["runs"], len(set(seeds))) == (0, 9, len(seeds))
    assert "unfinished_work" not in ran.doubts


def test_a_saved_failure_runs_first(project):
    words = "--runs", 30, "--fail-fast", "--workers", 1
    assert conform(project, "glue.py:Races", *words).status == 1
    again = conform(project, "glue.py:Races", *words, "--seed", 5).json
    assert (again["runs"], again["failures"][0]["steered_by"]) == (1, "a saved failure")


@pytest.mark.slow
def test_a_saved_failure_stays_beside_another_run_of_its_name(project):
    def saved():
        ran = conform(project, "glue.py:Races", "--runs", 30, "--fail-fast", "--workers", 1)
        return Path(ran.json["failures"][0]["trace"])

    first = saved()
    assert saved() == first
    earlier = json.loads(first.read_text())
    earlier["#meta"][OF_NODES]["steps"] = []  # It no longer fails.
    del earlier["states"][1:]
    first.write_text(json.dumps(earlier))
    assert first != saved() == saved()
    assert json.loads(first.read_text()) == earlier
