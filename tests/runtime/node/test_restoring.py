"""Nodes with older copies of their folders: marks, the way back, and backups of a cluster."""

import shutil
import signal
from contextlib import ExitStack
from itertools import count
from random import Random

import pytest

from quorate.runtime.contract.identity import WriteMark
from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.node.marks import FolderHistory, PeerMarks
from quorate.runtime.storage import FileLog, file
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.runtime.node.nodes import PATIENCE, answer, eventually, health

REJOIN = "--set=rejoin=true"
LOGS = "raft", "multi-paxos", "zab"
STORES = *LOGS, "locks", "sharding", "gfs"
OPTIONS = {"sharding": ["--set=arcs=8"], "gfs": ["--set=lease=1600", "--set=drift=400"]}


def ok(node, method, path, body=None):
    status, found = answer(node, method, path, body)
    assert status == 200, found
    return found


def kill(*nodes):
    for node in nodes:
        node.process.kill()
        node.process.wait()


def start(*nodes):
    for node in nodes:
        node.start()


def back_up(node):
    shutil.copytree(node.data, node.data.with_suffix(".copy"))


def restore(node):
    shutil.rmtree(node.data)
    shutil.copytree(node.data.with_suffix(".copy"), node.data)


def wait_until_ready(*nodes):
    eventually(lambda: all(health(node).get("ready") for node in nodes))


def assert_ends(node, *, remedy="--set rejoin=true"):
    """Start a node. It must end without ever reporting health."""

    def has_ended():
        assert node.request("GET", "/health")[0] != 200
        return node.process.poll() is not None

    node.start()
    eventually(has_ended)
    assert node.process.poll() == 2
    assert remedy in node.output.read_text()


class Store(LocalCluster):
    """A cluster, and what its clients were told."""

    def __init__(self, protocol, folder, *options, size=3):
        names = dict.fromkeys(f"n{number + 1}" for number in range(size))
        super().__init__(protocol, names, folder, [*OPTIONS.get(protocol, ()), *options])
        self.protocol = protocol
        self.told = []

    def wait_until_met(self):
        for node in self.nodes:
            peers = {other.name: True for other in self.nodes if other is not node}
            eventually(lambda node=node, peers=peers: health(node).get("peers") == peers)
        wait_until_ready(*self.nodes)

    def leader_first(self):
        leader = eventually(lambda: health(self.nodes[0]).get("leader"))
        return sorted(self.nodes, key=lambda node: node.name != leader)

    def write(self, node, times=6):
        for _ in range(times):
            text = f"k{len(self.told)}."
            if self.protocol == "gfs":
                ok(node, "POST", "/files/a", {"data": text})
            elif self.protocol == "locks":
                text = self._token(node)
            else:
                ok(node, "PUT", f"/kv/{text}", {"value": text})
            self.told.append(text)

    def assert_whole(self, node):
        if self.protocol == "gfs":
            data = ok(node, "GET", "/files/a")["data"]
            assert all(text in data for text in self.told)
        elif self.protocol == "locks":
            assert self._token(node) > max(self.told)
        else:
            assert [ok(node, "GET", f"/kv/{text}")["value"] for text in self.told] == self.told

    def _token(self, node):
        def attempt():
            session = answer(node, "POST", "/sessions")[1].get("session")
            token = answer(node, "PUT", f"/sessions/{session}/locks/x")[1].get("token")
            answer(node, "DELETE", f"/sessions/{session}/locks/x")
            return token

        return eventually(attempt)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(3, 50)))
def test_a_folder_has_exactly_the_marks_of_its_own_writes(seed, tmp_path, monkeypatch):
    """The twin keeps the set of all writes, across crashes, rewrites and restored copies."""
    monkeypatch.setattr(file, "sync", lambda *_, **__: None)
    monkeypatch.setattr(file, "_SLACK", 0)
    random = Random(seed)
    path = tmp_path / "log"
    numbers = count()
    written = set()
    marks = {}
    copies = []
    for _ in range(40):
        log = FileLog(path)
        history = FolderHistory(log, log.entries())
        assert history.mark == (marks[max(written)] if written else (0, 0))
        for _ in range(random.randrange(4)):
            copies.append((path.read_bytes(), set(written)))
            log.discard("key")
            log.append("key", bytes(500), forced=True)
            history.note_write()
            written.add(number := next(numbers))
            marks[number] = history.mark
        assert {number for number, mark in marks.items() if history.has(mark)} == written
        log.append("key", b"never synced", forced=False)
        log.abandon()
        file.tear(path, random)
        if copies and random.random() < 0.3:
            data, written = copies.pop(random.randrange(len(copies)))
            path.write_bytes(data)
    assert written < marks.keys()


def test_a_damaged_mark_is_forgotten_and_never_misread(tmp_path):
    path = tmp_path / "marks"
    marks = PeerMarks(path)
    for writes in range(5):
        marks.put("n2", "folder", WriteMark(7, writes))
    assert PeerMarks(path).get("n2", "folder") == (7, 4)
    assert PeerMarks(path).get("n2", "another") is None
    marks.close()
    whole = path.read_bytes()
    for at in range(len(whole)):
        for damaged in (whole[:at], whole[:at] + b"\xff" + whole[at + 1 :]):
            path.write_bytes(damaged)
            assert PeerMarks(path).get("n2", "folder") in (None, (7, 4))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "role"),
    [
        ("raft", "follower"),
        *when_deep(("raft", "leader"), ("locks", "follower")),
        *when_deep(*((name, role) for name in LOGS[1:] for role in ("leader", "follower"))),
    ],
)
def test_writes_survive_a_restored_node_and_the_loss_of_their_other_holder(
    protocol, role, tmp_path
):
    with Store(protocol, tmp_path) as store:
        store.wait_until_met()
        leader, follower, behind = store.leader_first()
        restored, holder = (leader, follower) if role == "leader" else (follower, leader)
        back_up(restored)
        kill(behind)
        store.write(holder)
        kill(holder, restored)
        restore(restored)
        holder.start()
        eventually(lambda: health(holder))
        assert_ends(restored)
        assert f"lacks what {holder.name} was told" in restored.output.read_text()

        kill(holder)
        behind.start()
        assert_ends(restored)
        restored.arguments.append(REJOIN)
        restored.start()
        eventually(lambda: f"cannot reach {holder.name}" in health(restored).get("problem", ""))
        assert restored.request("GET", "/health")[0] == 503
        assert not eventually(lambda: health(behind))["ready"]

        holder.start()
        wait_until_ready(restored)
        kill(holder, restored)
        restored.arguments.remove(REJOIN)
        restored.start()
        store.assert_whole(restored)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "index", "is_empty"),
    by_depth(
        [("sharding", 0, False), ("multi-paxos", 2, True)],
        [
            *((name, 0, is_empty) for name in STORES for is_empty in (False, True)),
            *((name, 2, name == "multi-paxos") for name in STORES),
            ("gfs", 1, False),
        ],
    ),
)
def test_a_node_rejoins_while_the_others_run(protocol, index, is_empty, tmp_path):
    with Store(protocol, tmp_path) as store:
        store.wait_until_met()
        others = store.leader_first() if protocol in LOGS else list(store.nodes)
        node = others.pop(index)
        store.write(node)
        back_up(node)
        if protocol == "sharding":  # The directory has something to forget too.
            ok(node, "DELETE", "/ring/n2")
            ok(node, "PUT", "/ring/n2")
        store.write(node, 12)
        if protocol in LOGS:
            eventually(lambda: health(node)["keys"] == len(store.told))
        node.stop()
        restore(node)
        if is_empty:
            shutil.rmtree(node.data)
        assert_ends(node)
        node.arguments.append(REJOIN)
        node.start()
        wait_until_ready(node)
        if protocol in LOGS:
            assert health(node)["keys"] == len(store.told)
        assert others[0].request("POST", "/peer/rejoin")[0] == 403
        store.write(node)
        if protocol == "gfs":
            eventually(lambda: health(node)["replicas"])

        # The setting does nothing to a folder that is current, so it needs no peer.
        kill(node, others[1])
        node.start()
        if protocol == "sharding":
            ok(node, "DELETE", f"/ring/{others[1].name}")
        store.assert_whole(node)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "size"),
    by_depth([("zab", 2)], [(name, size) for name in LOGS for size in (2, 5)]),
)
def test_up_to_half_of_the_nodes_rejoin_together(protocol, size, tmp_path):
    with Store(protocol, tmp_path, "--set=snapshot_every=3", size=size) as store:
        store.wait_until_met()
        lost = store.leader_first()[: size // 2]
        store.write(lost[0])
        kill(*lost)
        for node in lost:
            shutil.rmtree(node.data)
            node.arguments.append(REJOIN)
        start(*lost)
        wait_until_ready(*lost)
        assert {health(node)["keys"] for node in lost} == {len(store.told)}


@pytest.mark.slow
@pytest.mark.parametrize("is_empty", [True, *when_deep(False)])
def test_an_older_copy_cannot_accuse_a_peer_that_has_rejoined_since(is_empty, tmp_path):
    with Store("raft", tmp_path, size=2) as store:
        store.wait_until_met()
        sound, restored = store.nodes
        back_up(sound)
        store.write(sound)
        back_up(restored)
        kill(sound)
        restore(sound)
        if is_empty:
            shutil.rmtree(sound.data)
        sound.arguments.append(REJOIN)
        sound.start()
        store.write(sound)
        kill(sound, restored)
        restore(restored)
        sound.start()
        eventually(lambda: health(sound))
        restored.arguments.append(REJOIN)
        restored.start()
        eventually(lambda: sound.process.poll() or health(restored).get("ready"))
        assert sound.process.poll() is None, sound.output.read_text()
        store.assert_whole(restored)

        kill(sound)
        restore(sound)
        sound.arguments.remove(REJOIN)
        assert_ends(sound)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", by_depth(["raft"], ["raft", "sharding", "gfs"]))
def test_the_latest_folders_still_count_after_others_have_waited_to_rejoin(protocol, tmp_path):
    def waits(node):
        status = health(node)
        return "waits to rejoin:" in status.get("problem", "") and all(status["peers"].values())

    with Store(protocol, tmp_path) as store:
        store.wait_until_met()
        older, empty, witness = store.nodes
        if protocol in LOGS:  # Only the leader hears of a follower's writes at once.
            witness, older, empty = store.leader_first()
        back_up(older)
        store.write(older, 12)
        kill(older, empty)
        for node in (older, empty):
            node.data.rename(node.data.with_suffix(".latest"))
            node.arguments.append(REJOIN)
        older.data.with_suffix(".copy").rename(older.data)
        start(older, empty)
        eventually(lambda: waits(older) and waits(empty))
        kill(older, empty)
        for node in (older, empty):
            shutil.rmtree(node.data)
            node.data.with_suffix(".latest").rename(node.data)
            node.arguments.remove(REJOIN)
        start(older, empty)
        for node in (older, empty):
            eventually(lambda node=node: node.process.poll() or health(node).get("ready"))
            assert node.process.poll() is None, node.output.read_text()
        store.assert_whole(witness)


@pytest.mark.slow
def test_a_folder_with_outdated_members_is_replaced_under_a_new_name(tmp_path):
    joining = LocalCluster("raft", {"n4": None}, tmp_path, ["--set=join=true"])
    with Store("raft", tmp_path) as store, joining:
        store.wait_until_met()
        leader, _, node = store.leader_first()
        (new,) = joining.nodes
        back_up(node)
        answer(leader, "POST", "/members", {"node": "n4", "address": f"127.0.0.1:{new.peer_port}"})
        store.write(node)
        eventually(lambda: health(node)["keys"] == len(store.told))
        node.stop()
        restore(node)
        assert_ends(node, remedy=f"DELETE /members/{node.name}")
        node.arguments.append(REJOIN)
        assert_ends(node, remedy="add a node with a new name")
        answer(leader, "DELETE", f"/members/{node.name}")
        kill(leader)
        store.assert_whole(new)


@pytest.mark.slow
def test_an_empty_folder_that_an_ignorant_peer_took_in_ends_when_a_witness_returns(tmp_path):
    store = Store("raft", tmp_path, "--timeout=1")
    holder, behind, emptied = store.nodes
    with ExitStack() as running:
        running.push(store)
        start(holder, behind)
        wait_until_ready(holder, behind)
        kill(behind)
        emptied.start()
        store.write(holder)
        kill(holder, emptied)
        shutil.rmtree(emptied.data)
        start(behind, emptied)
        eventually(lambda: health(emptied).get("peers", {}).get(behind.name))
        holder.start()
        assert emptied.process.wait(PATIENCE) == 2
        assert "n1 has met n3 with another data folder" in emptied.output.read_text()


def test_one_witness_of_an_emptied_folder_takes_the_node_out_of_service(tmp_path):
    with Store("gfs", tmp_path) as store:
        store.wait_until_met()
        master, witness, _ = store.nodes
        kill(*store.nodes)
        shutil.rmtree(master.data)
        master.start()
        wait_until_ready(master)
        witness.start()
        eventually(lambda: "rejoin=true" in health(master).get("problem", ""))
        assert [master.request("GET", path)[0] for path in ("/health", "/files/a")] == [503, 503]


@pytest.mark.slow
def test_a_restored_counter_cannot_outgrow_its_mark_and_returns_empty(tmp_path):
    with Store("counters", tmp_path, size=2) as store:
        store.wait_until_met()
        node, peer = store.nodes
        back_up(node)
        ok(node, "POST", "/counter", {"amount": 100})
        eventually(lambda: health(peer)["value"] == 100)
        kill(node, peer)
        restore(node)
        node.start()
        for _ in range(10):
            ok(node, "POST", "/counter")
        peer.start()
        assert node.process.wait(PATIENCE) == 2
        assert "start it with an empty folder" in node.output.read_text()
        shutil.rmtree(node.data)
        node.start()
        eventually(lambda: health(node).get("value") == 100)


@pytest.mark.slow
def test_lost_data_takes_a_restored_follower_back_and_it_catches_up(tmp_path):
    with Store("raft", tmp_path, "--timeout=2", size=2) as store:
        store.wait_until_met()
        leader, node = store.leader_first()
        back_up(node)
        store.write(leader)
        kill(node)
        restore(node)
        node.arguments.append("--set=lost_data=true")
        node.start()
        eventually(lambda: health(node).get("keys") == len(store.told))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "is_paused"),
    by_depth([("raft", True)], [(name, how) for name in STORES for how in (False, True)]),
)
def test_a_whole_cluster_is_restored_as_the_manual_says(protocol, is_paused, tmp_path):
    with Store(protocol, tmp_path) as store:
        store.wait_until_met()
        first = store.nodes[0]
        store.write(first)
        for node in store.nodes:
            node.process.send_signal(signal.SIGSTOP) if is_paused else node.stop()
        for node in store.nodes:
            back_up(node)
        for node in store.nodes:
            node.process.send_signal(signal.SIGCONT) if is_paused else node.start()
        kept = list(store.told)
        store.write(first)
        kill(*store.nodes)
        for node in store.nodes:
            restore(node)
        start(*store.nodes)
        store.wait_until_met()
        if protocol in LOGS:
            assert ok(first, "GET", f"/kv/{store.told[-1]}") == {"value": None}
        store.told = kept
        store.assert_whole(first)
        store.write(first)
