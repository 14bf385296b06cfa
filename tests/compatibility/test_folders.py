"""Nodes' folders of version 1, written by commit f48bcdc6, open and get their identity.

`n1` and `n2` founded a Raft cluster, set `colour` to "red", and added `n3`.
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


@pytest.fixture
def kept(tmp_path):
    with tarfile.open(Path(__file__).parent / "folders-version-1.tar.xz") as archive:
        for one in archive:
            (tmp_path / one.name).parent.mkdir(exist_ok=True)
            (tmp_path / one.name).write_bytes(archive.extractfile(one).read())
    return tmp_path


def identity_in(folder):
    disk = DataFolder(folder, {"protocol": "raft", "node": folder.name, "role": None}, ())
    disk.log.close()
    disk.identity.same_founders = True
    return disk.identity


def test_the_data_is_whole_and_all_nodes_get_one_identity(kept):
    with LocalCluster("raft", dict.fromkeys(("n1", "n2", "n3")), kept) as cluster:
        nodes = cluster.nodes
        assert answer(nodes[2], "GET", "/kv/colour") == (200, {"value": "red"})
        eventually(lambda: all(sum(health(x).get("peers", {}).values()) == 2 for x in nodes))
    first, *others = (identity_in(one.data).cluster for one in nodes)
    assert (first.founders, others) == (("n1", "n2"), [first, first])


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
