"""A saved failure is repeated by the rules of order under which it was found."""

import json
from pathlib import Path

import pytest

OVERTAKING = [
    {"kind": "request", "node": "server1", "request": {"id": 1, "action": "add", "arguments": {}}},
    {"kind": "deliver", "node": "server2", "peer": "server1", "origin": [1, 0]},
    {"kind": "deliver", "node": "server1", "peer": "server2", "origin": [2, 0]},
    {"kind": "request", "node": "server1", "request": {"id": 2, "action": "add", "arguments": {}}},
    {"kind": "deliver", "node": "server2", "peer": "server1", "origin": [4, 0]},
]
"""The end of the first connection never arrives, as is usual after shrinking."""


@pytest.mark.slow
def test_connections_overtake_each_other_only_in_a_file_of_an_earlier_release(project):
    def replayed():
        file.write_text(json.dumps(saved))
        return project("replay", file, "--against", "glue.py:Dials")

    project("conform", "tally", "--against", "glue.py:Dials", "--fail-fast")
    [file] = Path("quorate-traces").rglob("*.itf.json")
    saved = json.loads(file.read_text())
    schedule = saved["#meta"]["nodes"]
    schedule["steps"] = [step | {"serial": at} for at, step in enumerate(OVERTAKING, start=1)]
    in_order = replayed()
    assert (in_order.status, "(stale_schedule)" in in_order.out) == (3, True)
    schedule.pop("orders_connections", None)
    assert replayed().status == 1
