"""Group commit, in this process and without sockets."""

import asyncio

import pytest

from quorate.runtime.contract import Start
from quorate.runtime.node.config import ConfigError, HostPort, NodeConfig, NodeSettings
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.storage import SqliteLog, StorageError, file
from quorate.tests.runtime.node.notes import Note, Notes

HERE = HostPort("127.0.0.1", 0)


def drive(folder, scenario, name="n1", peers=("n2",)):
    """Run a function with a node's first core and the list of all that leaves it."""

    async def run():
        config = NodeConfig("notes", name, folder, HERE, HERE, dict.fromkeys(peers, HERE))
        node = NodeRuntime(config, NodeSettings(), {})
        left = []
        node.driver.send = lambda *_: left.append("message")
        try:
            scenario(node, node.host(Notes), left)
            await asyncio.sleep(0)
            node.driver.guarded(node.driver.commit)
        finally:
            node.driver.close()
        return node, left

    return asyncio.run(run())


def take_notes(node, hosted, left):
    hosted.step(Start())
    for _ in range(3):
        hosted.call(Note("x"), lambda _: left.append("answer"))


def test_waiting_requests_share_one_sync_and_nothing_leaves_before_it(tmp_path, monkeypatch):
    def scenario(node, hosted, left):
        monkeypatch.setattr(file, "sync", lambda _, data_only: left.append("sync"))
        take_notes(node, hosted, left)

    assert drive(tmp_path, scenario)[1] == ["sync", *["message", "answer"] * 3]


def test_nothing_leaves_after_a_failed_sync(tmp_path, monkeypatch):
    def fail(_, data_only):
        raise OSError(5, "Input/output error")

    def scenario(node, hosted, left):
        monkeypatch.setattr(file, "sync", fail)
        take_notes(node, hosted, left)

    node, left = drive(tmp_path, scenario)
    assert left == []
    assert isinstance(node.driver.ended.result(), StorageError)


def test_a_folder_keeps_its_owner_and_its_founders(tmp_path):
    drive(tmp_path, take_notes)
    node, _ = drive(tmp_path, take_notes, peers=("n2", "n3"))
    assert (node.founders, node.cores[""].core.count) == (("n1", "n2"), 6)
    with pytest.raises(ConfigError, match="belongs to the node n1, not n7"):
        drive(tmp_path, take_notes, name="n7")
    (tmp_path / "log").unlink()
    with pytest.raises(ConfigError, match="is missing"):
        drive(tmp_path, take_notes)


def test_a_further_core_recovers_from_its_own_records(tmp_path):
    def scenario(node, _, left):
        take_notes(node, node.host(Notes, part="other"), left)
        assert len(node.cores["other"].journal.load()) == node.cores["other"].core.count

    drive(tmp_path, scenario)
    node, _ = drive(tmp_path, scenario)
    assert [one.core.count for one in node.cores.values()] == [0, 6]


def test_a_log_in_sqlite_is_taken_over_once(tmp_path):
    with SqliteLog(tmp_path / "log.sqlite") as old:
        old.append("record", b'{"record":"note","text":"old","copies":1}', forced=True)
    assert [drive(tmp_path, take_notes)[0].cores[""].core.count for _ in "12"] == [4, 7]
