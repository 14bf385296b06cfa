"""The key-value store on Multi-Paxos and on Zab, as real processes."""

import json

import pytest

from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.storage import FileLog
from quorate.tests.cli.conftest import quorate
from quorate.tests.runtime.node.nodes import answer, eventually, health

__all__ = ["quorate"]

NODES = dict.fromkeys(("n1", "n2", "n3"))
CLAIM = {"expect": None, "value": "mine", "session": 1, "sequence": 1}


def kill(node):
    node.process.kill()
    node.process.wait()


@pytest.fixture(scope="module", params=["multi-paxos", "zab"])
def survived(request, tmp_path_factory):
    """A leader is killed, misses snapshots, and returns with what only a snapshot can tell it."""
    folder = tmp_path_factory.mktemp("nodes")
    with LocalCluster(request.param, NODES, folder, ["--set=snapshot_every=5"]) as cluster:
        assert answer(cluster.nodes[0], "POST", "/sessions")[0] == 200
        seen = {"first": answer(cluster.nodes[1], "POST", "/kv/lock/cas", CLAIM)}
        leader = eventually(lambda: health(cluster.nodes[0]).get("leader"))
        [old] = [one for one in cluster.nodes if one.name == leader]
        other, third = (one for one in cluster.nodes if one is not old)
        kill(old)
        for number in range(30):
            assert answer(other, "PUT", f"/kv/k{number}", {"value": number})[0] == 200
        old.start()
        eventually(lambda: health(old).get("keys") == 31)
        kill(other)
        seen["again"] = answer(old, "POST", "/kv/lock/cas", CLAIM)
        seen["next"] = answer(old, "POST", "/kv/lock/cas", {**CLAIM, "sequence": 2})
        seen["read"] = answer(third, "GET", "/kv/k29")
        kill(old)
        seen["alone"] = third.request("GET", "/kv/k29")[0]
    logs = (one.data / "events.ndjson" for one in cluster.nodes)
    texts = [text for log in logs for text in log.read_text().splitlines(keepends=True)]
    return request.param, seen, [json.loads(one) for one in texts if one.endswith("\n")], third


@pytest.mark.slow
def test_values_and_sessions_outlive_leaders_and_snapshots(survived):
    _, seen, _, _ = survived
    assert seen["first"] == seen["again"] == (200, {"ok": True})
    assert seen["next"] == (200, {"ok": False, "value": "mine"})
    assert seen["read"] == (200, {"value": 29})
    assert seen["alone"] in (503, 504)


def test_snapshots_keep_the_log_short(survived):
    with FileLog(survived[3].data / "log") as log:
        assert len(log.entries()) < 30


def test_the_event_logs_are_valid_but_not_without_a_commands_votes(survived, quorate, tmp_path):
    model, _, lines, _ = survived

    def status(lines):
        (tmp_path / "log").write_text("".join(f"{json.dumps(one)}\n" for one in lines))
        return quorate("validate", tmp_path / "log", "--model", model, "--map", "served").status

    assert status(lines) == 0
    votes = [one for one in lines if one["event"] in ("Vote", "SaveProposal")]
    key = "slot" if model == "multi-paxos" else "zxid"
    first = min(votes, key=lambda one: one["time"])[key]
    assert status([one for one in lines if one not in votes or one[key] != first]) == 1
