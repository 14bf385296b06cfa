"""What a node, and `resolve`, can tell from data folders alone."""

import shutil
from contextlib import closing

import pytest

from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.node.config import ConfigError
from quorate.runtime.node.disk import DataFolder, require_latest
from quorate.runtime.storage import FileLog
from quorate.tests.runtime.node.nodes import leader_of


def run_in(folder):
    disk = DataFolder(folder, {"protocol": "raft", "node": folder.name, "role": None}, ())
    with closing(disk.log):
        disk.log.force()
        disk.history.note_write()
    return disk


def test_a_peer_s_folder_shows_an_older_copy(tmp_path):
    latest, peer, copy = (tmp_path / name for name in ("n1", "n2", "copy"))
    run_in(latest)
    shutil.copytree(latest, copy)
    disk = run_in(latest)
    with closing(run_in(peer).peer_marks) as marks:
        marks.put("n1", disk.identity.folder, disk.history.mark)
    with FileLog(latest / "log") as new, FileLog(copy / "log") as old, FileLog(peer / "log") as its:
        require_latest({latest: new, peer: its})
        with pytest.raises(ConfigError, match="copy is an older copy"):
            require_latest({copy: old, peer: its})


@pytest.mark.slow
def test_only_the_first_start_says_that_it_founds_a_store(tmp_path):
    for is_first in True, False:
        with LocalCluster("raft", {"n1": None}, tmp_path) as cluster:
            said = leader_of(cluster.nodes).output.read_text()
        assert ("founds a new store alone" in said) is is_first
