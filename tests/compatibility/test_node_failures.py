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
    ("code", "status", "words"),
    [
        ("Overwrites", 1, "reproduced: natural is broken"),
        ("Panics", 1, "the code fails in another way"),
        ("Right", 0, "not reproduced"),
        ("Alone", 3, "no longer fits the code"),
        ("Random", 3, "the code has its own randomness"),
        ("HidesCount", 3, "natural could not be judged"),
    ],
)
def test_the_failure_is_repeated(project, code, status, words):
    ran = project("replay", KEPT, "--against", f"glue.py:{code}")
    assert (ran.status, words in ran.out) == (status, True), ran


def test_version_2_repeats_slow_work(project):
    ran = project(
        "replay", KEPT.with_name("nodes-version-2.itf.json"), "--against", "glue.py:Races"
    )
    assert (ran.status, "reproduced: grows is broken" in ran.out) == (1, True), ran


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
