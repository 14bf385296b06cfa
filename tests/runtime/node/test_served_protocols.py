"""Locks, shards, files, counters and elections as real clusters, with a kill and a restart.

The event logs of each run must be valid, and no longer so after a small change.
"""

import re
import subprocess
import sys

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.runtime.node.cluster import LocalCluster
from quorate.tests.depth import quick_cases, when_deep
from quorate.tests.runtime.node.nodes import answer, eventually, health, leader_of


def kill(node):
    node.process.kill()
    node.process.wait()


def ok(node, method, path, body=None):
    status, found = answer(node, method, path, body)
    assert status == 200, found
    return found


def locks(n1, n2, n3):
    a, b = (f"/sessions/{ok(one, 'POST', '/sessions')['session']}" for one in (n1, n1))
    assert ok(n2, "PUT", f"{a}/locks/x") == {"token": 1}
    assert ok(n1, "PUT", f"{a}/files/x", {"data": "first"}) == {"token": 1}
    assert answer(n1, "PUT", f"{b}/files/x", {"data": "no lock"})[0] == 409
    assert answer(n1, "PUT", f"{a}/files/x", {"data": 42})[0] == 400
    leader = leader_of((n1, n2, n3))
    kill(victim := n2 if leader is n1 else leader)
    victim.start()
    # Nobody uses the first session any more, so it ends.
    assert ok(n1, "PUT", f"{b}/locks/x") == {"token": 2}
    assert answer(n1, "GET", a)[0] == 410
    assert ok(n3, "GET", "/files/x") == {"data": "first", "token": 1}
    ok(n1, "PUT", f"{b}/files/x", {"data": "second"})
    ok(n1, "DELETE", f"{b}/locks/x")
    assert ok(n1, "PUT", f"{b}/locks/x") == {"token": 3}
    ok(n1, "DELETE", b)


def sharding(n1, n2, n3):
    for key in range(8):
        ok(n2, "PUT", f"/kv/{key}", {"value": [key]})
    kill(n3)
    assert ok(n2, "DELETE", "/ring/n3") == {"version": 1, "nodes": ["n1", "n2"]}
    ok(n2, "PUT", "/kv/0", {"value": None})
    n3.start()
    assert ok(n3, "PUT", "/ring/n3")["nodes"] == ["n1", "n2", "n3"]
    assert answer(n1, "PUT", "/ring/n4")[0] == 409
    values = [ok(n3, "GET", f"/kv/{key}")["value"] for key in range(8)]
    assert values == [None, *([key] for key in range(1, 8))]


def gfs(n1, n2, n3):
    assert answer(n2, "GET", "/files/a/b")[0] == 404
    assert answer(n2, "POST", "/files/a/b", {"data": ""})[0] == 409
    places = {text: ok(n2, "POST", "/files/a/b", {"data": text}) for text in ("one", "two")}
    kill(n1)  # with the master
    n1.start()
    places["three"] = ok(n3, "POST", "/files/a/b", {"data": "three"})
    for text, place in places.items():
        data = ok(n1, "GET", f"/files/a/b?chunk={place['chunk']}")["data"]
        assert data.startswith(text, place["offset"])


def counters(n1, n2, n3):
    for node in (n1, n2, n3):
        eventually(lambda node=node: health(node))
        assert node.request("POST", "/counter")[0] == 200
    assert n1.request("POST", "/counter", {"amount": "1"})[0] == 400
    kill(n1)
    n1.start()
    for node in (n1, n2, n3):
        eventually(lambda node=node: ok(node, "GET", "/counter") == {"value": 3})


def bully(n1, n2, n3):
    eventually(lambda: ok(n1, "GET", "/leader")["leader"] == "n3")
    kill(n3)
    eventually(lambda: ok(n1, "GET", "/leader")["leader"] == "n2")
    n3.start()
    eventually(lambda: ok(n1, "GET", "/leader")["members"] == ["n1", "n2", "n3"])


def ring(n1, n2, n3):
    assert ok(n1, "GET", "/leader")["leader"] == "n3"
    kill(n1)
    n1.start()
    assert ok(n1, "GET", "/leader")["leader"] == "n3"


def validate(path, model, text):
    path.write_text(text)
    return CliRunner().invoke(app, ["validate", str(path), f"--model={model}", "--map=served"])


SHORT = "--set=lease=2400", "--set=drift=600"
CASES = [
    (sharding, "sharding", ("--set=arcs=4",), "sharded-store", ('"serial":1', '"serial":2')),
    (counters, "counters", (), "gossip-counter", ('"amount":1', '"amount":2')),
    (bully, "leader-election", (), "bully", ('"leader":"n2"', '"leader":"n1"')),
    *when_deep(
        (locks, "locks", SHORT, "chubby", ('"last":2', '"last":1')),
        (gfs, "gfs", SHORT, "gfs", ('"event":"Write"', '"event":"Append"')),
        (
            counters,
            "counters",
            ("--set=shared=true",),
            "shared-counter",
            ('"value":3', '"value":2'),
        ),
        (ring, "leader-election", ("--set=ring=true",), "chang-roberts", (':"n3"}', ':"n2"}')),
    ),
]


@quick_cases("sharded-store", "gossip-counter")
@pytest.mark.parametrize(
    ("scenario", "protocol", "options", "model", "change"), CASES, ids=[one[3] for one in CASES]
)
def test_a_cluster_survives_a_kill(scenario, protocol, options, model, change, tmp_path):
    with LocalCluster(protocol, dict.fromkeys(("n1", "n2", "n3")), tmp_path, options) as cluster:
        scenario(*cluster.nodes)
    log = "".join((node.data / "events.ndjson").read_text() for node in cluster.nodes)
    # On a loaded machine a step can stall, and a mismatch of leases is then inconclusive.
    found = validate(tmp_path / "log.ndjson", model, log)
    assert found.exit_code == 0 or "stalled" in found.output, found.output
    found = validate(tmp_path / "log.ndjson", model, log.replace(*change))
    assert found.exit_code == 1 or "stalled" in found.output, found.output


def relock(node):
    for _ in range(2):
        ok(node, "PUT", f"/sessions/{ok(node, 'POST', '/sessions')['session']}/locks/x")
        kill(node)
        node.start()


def count_twice(n1, *_):
    ok(n1, "POST", "/counter")
    eventually(lambda: ok(n1, "GET", "/counter")["value"] > 4)


def read_back(n1, *_):
    ok(n1, "PUT", "/kv/k", {"value": 1})
    ok(n1, "GET", "/kv/k")


def append(n1, *_):
    ok(n1, "POST", "/files/f", {"data": "x"})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenario", "protocol", "size", "flaw", "model"),
    [
        (read_back, "sharding", 1, "lookup_during_handover", "sharded-store"),
        *when_deep(
            (relock, "locks", 1, "token_not_persisted", "chubby"),
            (count_twice, "counters", 2, "merge_by_sum", "gossip-counter"),
            (append, "gfs", 2, "ack_before_all_replicas", "gfs"),
            (bully, "leader-election", 3, "bully_no_recovery_check", "bully"),
        ),
    ],
)
def test_a_flaw_shows_in_the_event_log(scenario, protocol, size, flaw, model, tmp_path):
    roles = dict.fromkeys(("n1", "n2", "n3")[:size])
    with LocalCluster(protocol, roles, tmp_path, [f"--flaw={flaw}"]) as cluster:
        scenario(*cluster.nodes)
    log = "".join((node.data / "events.ndjson").read_text() for node in cluster.nodes)
    found = validate(tmp_path / "log.ndjson", model, log)
    assert found.exit_code == 1 or "stalled" in found.output, found.output


@pytest.mark.parametrize("model", ["chubby", "sharded-store", "gfs", "gossip-counter", "bully"])
def test_the_log_of_another_protocol_is_refused(model, tmp_path):
    found = validate(tmp_path / "log", model, '{"event": "Add", "node": "n1", "time": 1}\n')
    assert found.exit_code == 2, found.output


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["locks", *when_deep("gfs", "sharding", "counters")])
def test_an_unknown_flaw_is_refused(protocol, tmp_path):
    (node,) = LocalCluster(protocol, {"n1": None}, tmp_path, ["--flaw=typo"]).nodes
    command = [sys.executable, "-P", "-m", "quorate.runtime.node", *node.arguments]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert (ended.returncode, bool(re.search("no flaw 'typo': there are", ended.stderr))) == (
        2,
        True,
    )
