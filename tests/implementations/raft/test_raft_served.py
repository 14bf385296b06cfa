"""The key-value store on real Raft nodes."""

import json
import re
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

import pytest

from quorate.api.catalog.layers import select_layer
from quorate.api.catalog.registry import find
from quorate.api.functions.validate import LogCheckOptions, judge_log
from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.storage.file import tear
from quorate.support.results import Status
from quorate.tests.depth import when_deep
from quorate.tests.runtime.node.forking import fork_servers, forked_nodes
from quorate.tests.runtime.node.nodes import PATIENCE, answer, eventually, health, leader_of

__all__ = ["fork_servers", "forked_nodes"]

OPTIONS = ["--set=snapshot_every=5", "--set=snapshot_chunk=50"]
OK = 200, {"ok": True}


def validated(folder, lines):
    (log := folder / "all.ndjson").write_text("".join(f"{json.dumps(one)}\n" for one in lines))
    model, settings = select_layer(find("raft"), None, None, None)
    return judge_log(str(log), model, settings, LogCheckOptions("served")).status


def fill(node, keys):
    for key in keys:
        assert answer(node, "PUT", f"/kv/{key}", {"value": key}) == OK


def change(node, method, path, body=None):
    """Change the members. A retry after an unknown outcome may find that done."""
    assert answer(node, method, path, body)[0] in (200, 409)
    return answer(node, "GET", "/members")[1]["voters"]


def test_data_and_sessions_outlive_kills_and_changes_of_members(tmp_path):
    joining = LocalCluster("raft", {"n4": None}, tmp_path, [*OPTIONS, "--set=join=true"])
    with (
        LocalCluster("raft", dict.fromkeys(["n1", "n2", "n3"]), tmp_path, OPTIONS) as first,
        joining,
    ):
        old = leader_of(first.nodes)
        (new,) = joining.nodes
        others = [one for one in first.nodes if one is not old]
        session = answer(others[0], "POST", "/sessions")[1]["session"]
        claim = {"expect": None, "value": "mine", "session": session, "sequence": 1}
        assert answer(others[0], "POST", "/kv/owner/cas", claim) == OK

        old.process.kill()
        old.process.wait()
        tear(old.data / "log", Random(1))
        fill(others[1], range(15))
        assert answer(others[1], "POST", "/kv/owner/cas", claim) == OK

        eventually(lambda: health(new))
        member = {"node": "n4", "address": f"127.0.0.1:{new.peer_port}"}
        assert change(others[0], "POST", "/members", member) == ["n1", "n2", "n3", "n4"]
        old.start()
        eventually(lambda: (now := health(old)).get("keys") == 16 and now["peers"].get("n4"))
        gone = others.pop()
        assert gone.name not in change(new, "DELETE", f"/members/{gone.name}")
        assert gone.stop() == 0

        # The two that are left were down at a change, or no founder.
        assert others[0].stop() == 0
        assert answer(new, "POST", "/kv/owner/cas", claim) == OK
        assert answer(old, "GET", "/kv/14") == (200, {"value": 14})

    text = "".join(one.read_text() for one in tmp_path.glob("*/events.ndjson"))
    lines = [json.loads(line) for line in text.splitlines()]
    assert re.search('"length":[1-9]', text)  # a snapshot was sent
    assert validated(tmp_path, lines) is Status.HOLDS
    next(one for one in lines if one["event"] == "Append")["state"]["commit_index"] += 1
    assert validated(tmp_path, lines) is Status.VIOLATED


def add(leader, new):
    eventually(lambda: health(new))
    member = {"node": new.name, "address": f"127.0.0.1:{new.peer_port}"}
    assert new.name in change(leader, "POST", "/members", member)


@pytest.mark.slow
def test_a_member_that_has_founded_a_cluster_by_mistake_says_who_claims_it(tmp_path):
    joining = LocalCluster("raft", {"n2": None}, tmp_path, ["--set=join=true"])
    with LocalCluster("raft", {"n1": None}, tmp_path) as first, joining:
        (old,) = first.nodes
        (new,) = joining.nodes
        add(old, new)
        assert health(new)["claimed_by"] == {}
        new.stop()
        shutil.rmtree(new.data)
        new.arguments.remove("--set=join=true")
        new.start()
        advice = eventually(lambda: health(new).get("claimed_by"))["n1"]
        assert "takes n2 for a member" in advice
        assert "--data" in advice
        assert advice in new.output.read_text()
        assert answer(new, "PUT", "/kv/a", {"value": 1}) == OK
        assert new.request("GET", "/health")[0] == 200


@pytest.mark.slow
def test_an_address_for_clients_is_named_as_the_wrong_one_for_a_member(tmp_path):
    with LocalCluster("raft", {"n1": None}, tmp_path, ["--set=request_seconds=1"]) as cluster:
        (node,) = cluster.nodes
        member = {"node": "n2", "address": f"127.0.0.1:{node.port}"}
        text = f"cannot reach n2 at {member['address']}: give its --listen address, not its --http"
        eventually(lambda: text in str(node.request("POST", "/members", member)[1]))


@pytest.mark.slow
@pytest.mark.parametrize("leads", [True, *when_deep(False)])
def test_a_removed_node_says_that_it_was_removed(tmp_path, leads):
    with LocalCluster("raft", dict.fromkeys(["n1", "n2"]), tmp_path) as cluster:
        leader = leader_of(cluster.nodes)
        gone, kept = sorted(cluster.nodes, key=lambda one: (one is leader) != leads)
        assert change(kept, "DELETE", f"/members/{gone.name}") == [kept.name]
        for restarts in (False, True):
            if restarts:
                gone.start()
            eventually(lambda: health(gone).get("removed"))
            eventually(lambda: f"{gone.name} was removed" in str(gone.request("GET", "/kv/a")))
            assert gone.request("GET", "/kv/a")[0] == 503
            assert "was removed" in gone.output.read_text()
        assert "removed" not in health(kept)


@pytest.mark.slow
@pytest.mark.parametrize("damaged", [False, True])
def test_a_folder_of_version_1_is_served_unless_it_is_damaged(tmp_path, damaged):
    (tmp_path / "n1").mkdir()
    log = Path(shutil.copy(Path(__file__).with_name("served-1.filelog"), tmp_path / "n1" / "log"))
    if damaged:
        log.write_bytes(log.read_bytes()[:-2] + b"??")
    with LocalCluster("raft", {"n1": None}, tmp_path) as cluster:
        (node,) = cluster.nodes
        if damaged:
            assert node.process.wait(PATIENCE) == 2
            assert "log: damaged at byte" in node.output.read_text()
        else:
            values = [answer(node, "GET", f"/kv/{key}")[1]["value"] for key in range(7)]
            assert values == list(range(7))


def test_no_write_is_taken_that_a_message_cannot_hold(tmp_path):
    with LocalCluster("raft", {"n1": None}, tmp_path, ["--set=max_request_bytes=1000"]) as cluster:
        (node,) = cluster.nodes
        assert answer(node, "PUT", "/kv/a", {"value": "x" * 900}) == OK
        assert answer(node, "PUT", f"/kv/{'a' * 200}", {"value": "x" * 900})[0] == 413
        node.arguments[-1] = "--set=max_request_bytes=20000000"
        node.start()
        assert node.process.wait(PATIENCE) == 2
        assert "need max_message_bytes" in node.output.read_text()


@pytest.mark.slow
def test_a_leader_that_stops_answers_its_open_requests_and_hands_over(tmp_path):
    options = ["--timeout=10", f"--set=request_seconds={PATIENCE}"]
    with LocalCluster("raft", dict.fromkeys(["n1", "n2"]), tmp_path, options) as cluster:
        leader = leader_of(cluster.nodes)
        (other,) = (one for one in cluster.nodes if one is not leader)
        fill(leader, "a")
        other.process.send_signal(signal.SIGSTOP)
        with ThreadPoolExecutor() as pool:
            try:
                write = pool.submit(leader.request, "PUT", "/kv/b", {"value": 1}, PATIENCE)
                eventually(lambda: health(leader).get("open_requests"))
                leader.process.terminate()
                eventually(lambda: not health(leader))
            finally:
                other.process.send_signal(signal.SIGCONT)
            assert write.result() == OK
        assert leader.process.wait(PATIENCE) == 0
        # Alone it could not have won a pre-vote, and so not have begun a term.
        assert eventually(lambda: health(other))["term"] > 1
