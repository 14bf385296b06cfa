"""Nodes' folders of earlier releases open, and get their identity and their marks.

In version 1, written by commit f48bcdc6, `n1` and `n2` founded a Raft cluster, set `colour` to
"red", and added `n3`. In version 2, written by commit 931c242a before there were marks, all three
founded it.
"""

import json
import tarfile
from pathlib import Path

import pytest

from quorate.runtime.contract.identity import ClusterIdentity, NodeIdentity
from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.node.config import ConfigError
from quorate.runtime.node.disk import DataFolder
from quorate.runtime.storage import FileLog
from quorate.tests.runtime.node.nodes import answer, eventually, health
from quorate.tests.runtime.node.test_restoring import Store, assert_ends, back_up, kill, restore


def unpack(version, folder):
    with tarfile.open(Path(__file__).parent / f"folders-version-{version}.tar.xz") as archive:
        for member in archive:
            (folder / member.name).parent.mkdir(exist_ok=True)
            (folder / member.name).write_bytes(archive.extractfile(member).read())
    return folder


@pytest.fixture
def kept(tmp_path):
    return unpack(1, tmp_path)


def identity_in(folder):
    disk = DataFolder(folder, {"protocol": "raft", "node": folder.name, "role": None}, ())
    disk.log.close()
    disk.identity.same_founders = True
    return disk.identity


@pytest.mark.slow
def test_the_data_is_whole_and_all_nodes_get_one_identity(kept):
    with LocalCluster("raft", dict.fromkeys(("n1", "n2", "n3")), kept) as cluster:
        nodes = cluster.nodes
        assert answer(nodes[2], "GET", "/kv/colour") == (200, {"value": "red"})
        eventually(lambda: all(sum(health(x).get("peers", {}).values()) == 2 for x in nodes))
    first, *others = (identity_in(one.data).cluster for one in nodes)
    assert (first.founders, others) == (("n1", "n2"), [first, first])


@pytest.mark.slow
def test_a_folder_without_marks_serves_and_is_noticed_if_it_is_restored_later(tmp_path):
    cluster = Store("raft", unpack(2, tmp_path))
    first, second, third = cluster.nodes
    back_up(third)
    with cluster:
        cluster.wait_until_met()
        assert answer(third, "GET", "/kv/colour") == (200, {"value": "red"})
        kill(second)  # A write now needs the third node.
        cluster.write(first, times=1)
        kill(third)
        restore(third)
        assert_ends(third)


@pytest.mark.parametrize("name", ["n1", "west"])
def test_a_node_that_had_joined_refuses_another_cluster_at_once(kept, name):
    other = NodeIdentity(name, "new", ClusterIdentity((name,), {name: "new"}), same_founders=True)
    assert identity_in(kept / "n3").objection(other.greeting("n3"))


def test_a_later_version_is_refused(kept):
    log = FileLog(kept / "n1" / "log")
    log.append("\x1fcluster", json.dumps({"version": 3}).encode(), forced=True)
    log.close()
    with pytest.raises(ConfigError, match="a later release"):
        identity_in(kept / "n1")
