"""`quorate serve` and `quorate cluster`."""

import os
import re
import signal
import socket
import subprocess
import sys

import psutil
import pytest

from quorate.runtime.node.cluster import LocalNode
from quorate.tests.cli.documents import ROOT, block
from quorate.tests.runtime.node.nodes import PATIENCE, answer, eventually

QUORATE = [sys.executable, "-c", "from quorate.cli.main import main; main()"]
NODE = ["--node", "n1", "--data", "data", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"]


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("raft --http 192.0.2.1:80", "not on loopback"),
        ("raft --peer n2=example.invalid:1", "not on loopback"),
        ("raft --peer n1=127.0.0.1:1", "its own peer"),
        ("raft --peer n2", "NAME=HOST:PORT"),
        ("raft --listen 7001", "not an address"),
        ("raft --node ../x", "not a node's name"),
        ("raft --tls-ca ca.pem", "go together"),
        ("raft --tls-ca a --tls-cert b --tls-key c", "a: No such file"),
        ("raft --role boss", "takes none"),
        ("raft --set max_requests=-1", "above 0"),
        ("raft --set snapshot=1", "snapshot_every"),
        ("raft --set read=lease", "did you mean 'reads'?"),
        ("raft --set eager=false", "its own value of eager"),
        ("raft --flaw nothing", "vote_not_persisted"),
        ("rafts", "give FILE.py:NAME, or one of"),
        ("absent.py:Core", "cannot load absent.py"),
    ],
)
def test_a_wrong_option_gets_one_message(quorate, words, message):
    protocol, *options = words.split()
    ran = quorate("serve", protocol, *NODE, *options)
    assert (ran.status, ran.err.count("\n")) == (2, 1)
    assert message in ran.err


def test_a_missing_extra_is_named(quorate, monkeypatch):
    monkeypatch.setitem(sys.modules, "uvloop", None)
    monkeypatch.delitem(sys.modules, "quorate.runtime.node.process", raising=False)
    assert "[serve]" in quorate("serve", "raft", *NODE).err


def test_the_manuals_service_runs_until_it_is_told_to_stop(tmp_path):
    name, text = block("file", "tickets.py", ROOT / "runtime/README.md")
    (tmp_path / name).write_text(text)
    command = [*QUORATE, "serve", "tickets.py:Counter", *NODE]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True) as process:
        port = int(re.search(r"ready: http://127.0.0.1:(\d+)", process.stdout.readline())[1])
        try:
            node = LocalNode("n1", tmp_path, port, 0, [])
            assert answer(node, "POST", "/tickets/ann") == (200, {"number": 1})
        finally:
            process.terminate()
    assert process.returncode == 0


def test_a_cluster_reports_a_node_that_cannot_start(quorate):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        ran = quorate("cluster", "raft", "--nodes", 1, "--port", taken.getsockname()[1])
    assert ran.status == 2
    assert "n1: cannot listen on" in ran.err


@pytest.mark.slow
def test_a_cluster_shows_where_a_users_core_has_raised(quorate, tmp_path):
    _, text = block("file", "tickets.py", ROOT / "runtime/README.md")
    (file := tmp_path / "typo.py").write_text(text.replace("len(records)", "records.size"))
    ran = quorate("cluster", f"{file}:Counter", "--nodes", 1)
    assert ran.status == 4
    assert re.search(r'typo.py", line \d+, in _open', ran.err)


def test_a_cluster_shows_its_nodes_and_leaves_none_behind(tmp_path):
    command = [*QUORATE, "cluster", "raft", "--nodes=2", f"--data={tmp_path}", "--timeout=3"]
    command += [f"--time-limit={PATIENCE}", "--flaw=local_read_at_leader"]
    with subprocess.Popen(
        [*command, "--set=check_quorum=false"], stdout=subprocess.PIPE
    ) as process:

        def until(pattern):
            return next(filter(None, (re.search(pattern, one.decode()) for one in process.stdout)))

        try:
            nodes = {one[1]: one for one in (until(r"(n.) .*:(\d+)  pid (\d+)") for _ in "12")}
            _, port, pid = nodes.pop(until("(n.)  role=leader")[1]).groups()
            ((follower, found),) = nodes.items()
            until("ready")
            os.kill(int(found[3]), signal.SIGKILL)
            until(f"is down; to restart it: quorate serve raft --node {follower}")
            # Only a flawed leader reads without a majority.
            assert LocalNode("", tmp_path, int(port), 0, []).request("GET", "/kv/a")[0] == 200
        finally:
            process.kill()

    def has_ended():
        try:
            return psutil.Process(int(pid)).status() == psutil.STATUS_ZOMBIE
        except psutil.NoSuchProcess:
            return True

    eventually(has_ended)
