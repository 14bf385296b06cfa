"""`quorate ci` on a TLA+ module: expected verdicts, the cache, and the review of a change."""

from __future__ import annotations

import json
import pickle
from pathlib import Path

import pytest

from quorate import api
from quorate.api.cache.entries import source_digest
from quorate.api.catalog.configuration import CiConfiguration
from quorate.api.catalog.manifest import load
from quorate.api.catalog.registry import find
from quorate.api.judging.change.modules import module_outline, review_module
from quorate.api.judging.specs import cases_of, judge, recalled
from quorate.api.running.engines import CheckLimits
from quorate.support.limits import Deadline
from quorate.tests.cli.tla_project import FILES, configure, edit, write_project
from quorate.tests.depth import quick_cases

BUG = "Lock.tla", "Careful => holders = {}", "TRUE"
WEAKER = "lib/Limits.tla", "Most == 1", "Most == 2"


@pytest.fixture(autouse=True)
def project(quorate):
    write_project()


def manifest():
    return load(Path("manifest.toml"))


@pytest.mark.slow
def test_a_failure_points_at_the_module(quorate):
    assert quorate("ci").status == 0
    edit(*BUG)
    assert quorate("ci", "--workers", 2, "--sarif", "ci.sarif", "--junit", "ci.xml").status == 1
    (result,) = json.loads(Path("ci.sarif").read_text())["runs"][0]["results"]
    place = result["locations"][0]["physicalLocation"]
    assert (place["artifactLocation"]["uri"], place["region"]["startLine"]) == ("Lock.tla", 14)
    assert "at: Lock.tla:14" in Path("ci.xml").read_text()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "kept"),
    [
        (lambda: None, [True, True]),
        (lambda: edit(*BUG), [False, False]),
        (lambda: edit(*WEAKER), [False, False]),
        (lambda: edit("Hasty.cfg", "INVARIANT", "CONSTRAINT Early INVARIANT"), [True, False]),
        (lambda: edit("manifest.toml", '"crash"', '"timeout"'), [False, False]),
        (
            lambda: edit("manifest.toml", "length", "parameters = { Most = 2 }\nlength"),
            [True, False],
        ),
        (lambda: Path("Limits.tla").write_text(FILES[WEAKER[0]].replace("1", "2")), [False, False]),
    ],
)
def test_a_verdict_is_kept_until_something_that_it_rests_on_changes(change, kept, tmp_path):
    edit("Lock.tla", "====", f"====\n{tmp_path}")  # The cases share a cache.
    for case in cases_of([manifest()]):
        assert not judge(case, CheckLimits(), tmp_path).surprises
    change()
    cases = cases_of([manifest()])
    assert [known is not None for known in recalled(cases, CheckLimits(), tmp_path)] == kept
    assert [judge(case, CheckLimits(), tmp_path).cached for case in cases] == kept


def test_a_file_that_is_saved_after_it_was_read_has_no_digest():
    model = find("Lock.tla")
    assert source_digest(model)
    edit(*BUG)
    assert source_digest(model) is None


@quick_cases("edits3-expected3")
@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        ([], []),
        ([BUG], []),
        ([("Lock.tla", "Exclusive ==", "Exclusive == (* one *)\n ")], []),
        ([WEAKER], [("was changed", "holds")]),
        ([BUG, WEAKER], [("was changed", "fails")]),
        (
            [BUG, WEAKER, ("Lock.tla", "S holders, turns", "S turns, holders")],
            [("was changed", "fails")],
        ),
        (
            [BUG, ("Lock.cfg", "INVARIANT Exclusive", "")],
            [("is no longer checked in two", "fails")],
        ),
        ([BUG, ("Lock.cfg", "c1, c2", "c1")], [("is now checked with other constants", "fails")]),
        (
            [BUG, ("Lock.cfg", "INV", "CONSTRAINT Early INV")],
            [("is now checked within other bounds", "fails")],
        ),
        ([("Lock.tla", "holders", "owners")], [("was changed", "undecided")]),
    ],
)
def test_an_old_promise_is_checked_on_the_new_steps(edits, expected):
    assert reviewed(edits) == expected


def test_more_fairness_does_not_keep_a_promise_of_progress():
    configure("PROPERTY Ends")
    assert reviewed([BUG]) == []
    assert reviewed([("Lock.tla", "WF_", "SF_")]) == [("assumes other fairness now", "undecided")]


def reviewed(edits):
    old = pickle.loads(pickle.dumps(module_outline(manifest())))
    for change in edits:
        edit(*change)
    _, promises = review_module(old, manifest(), CiConfiguration(()), Deadline(None))
    return [(promise.happened, promise.old.verdict.name.lower()) for promise in promises]


@pytest.mark.slow
def test_a_report_shows_the_proof_of_a_module():
    edit("Lock.tla", "====", "Typed == holders \\subseteq Clients /\\ turns \\in 0..Turns\n====")
    edit("manifest.toml", "grow =", 'inductive = ["Typed"]\ngrow =')
    configure("PROPERTY Ends")
    report = api.report(out=None, trials=0)
    assert report.status.value == 0
    assert "Exclusive, Typed are inductive by themselves" in report.page()
