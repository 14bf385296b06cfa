"""A failure of free nodes that any version of the format has saved is repeated, and validated."""

import json
from pathlib import Path

import pytest

from quorate.tests.api.running.nodes.conftest import project
from quorate.tests.cli.conftest import own_imports, quorate

pytestmark = pytest.mark.slow

__all__ = ["own_imports", "project", "quorate"]

KEPT = Path(__file__).parent / "nodes-version-1.itf.json"


@pytest.mark.parametrize(
    ("code", "status", "outcome", "failures", "omitted"),
    [
        ("Overwrites", 1, "reproduced", [("claim", "natural")], None),
        ("Panics", 1, "not_reproduced", [("panic", "no-exception")], None),
        ("Right", 0, "not_reproduced", [], None),
        ("Alone", 3, "not_reproduced", [], ("stale_schedule", "no longer fits")),
        ("Random", 3, "inconclusive", [], ("own_randomness", "")),
        ("HidesCount", 3, "inconclusive", [], ("unreported_variable", "natural")),
    ],
)
def test_the_failure_is_repeated(project, code, status, outcome, failures, omitted):
    ran = project("replay", KEPT, "--against", f"glue.py:{code}", "--json", "-")
    assert (ran.status, ran.replayed["outcome"], ran.failures) == (status, outcome, failures), ran
    if omitted:
        kind, part = omitted
        assert any(part in subject for subject in ran.omissions(kind)), ran


def test_version_2_repeats_slow_work(project):
    trace = KEPT.with_name("nodes-version-2.itf.json")
    ran = project("replay", trace, "--against", "glue.py:Races", "--json", "-")
    assert (ran.status, ran.replayed["outcome"]) == (1, "reproduced"), ran
    assert ran.failures == [("claim", "grows")]


def test_it_is_no_trace_of_the_spec(project):
    assert "this is a run of free nodes" in project("replay", KEPT).err


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"version": 4}, "this Quorate reads no other"),
        ({"severed": [["server1"]]}, "a list of pairs of nodes"),
        ({"seed": "7"}, "nodes, seed"),
        ({"steps": None}, "a list of steps"),
        ({"steps": [{"kind": "jump"}]}, "step 1, kind"),
        ({"steps": [{"kind": "timeout", "node": "server1", "slow": -1}]}, "step 1, slow"),
        ({"steps": [{"kind": "request", "node": "server1"}]}, "step 1, request"),
        ({"steps": [{"kind": "crash", "node": "server1", "cut": [1]}]}, "step 1, cut"),
        ({"steps": [{"kind": "crash", "node": "server9"}]}, "no node 'server9'"),
    ],
)
def test_a_damaged_file_gets_one_message(project, change, words):
    document = json.loads(KEPT.read_text())
    document["#meta"]["nodes"] |= change
    Path("damaged.itf.json").write_text(json.dumps(document))
    ran = project("replay", "damaged.itf.json", "--against", "glue.py:Right")
    assert (ran.status, words in ran.err) == (2, True), ran
