"""No process and no data outlive the command, however it ends."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.support.supervisor import descendants
from quorate.tests.checkers.code.stress.runs import wait_for
from quorate.tests.depth import shallow_cases, when_deep

NODE = """
import os, socket, sys, time
if not os.fork():  # a daemon: an orphan with a session of its own
    os.setsid()
    os._exit(0) if os.fork() else time.sleep(600)
os.wait()
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
time.sleep(600)
"""
TARGET = """
faults = { pause = 50 }
lasts = 1000
workload = "echo"
nodes = { count = 1, ports = ["p"], command = ["{python}", "-IS", "{here}/node.py", "{port.p}"] }
client = { python = "client.py:Client" }
clients = 1
"""
CLIENT = """
import os, subprocess, time

class Client:
    def __init__(self, node):
        subprocess.Popen(["sleep", "600"], start_new_session=True)
        if not os.fork():
            os.setsid()
            open("forked", "w").close()
        time.sleep(600)

    def echo(self, text): ...
"""


def state(process):
    try:
        return Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[0]
    except OSError:
        return "Z"


@pytest.mark.slow
@shallow_cases("9")
@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM, *when_deep(signal.SIGINT)])
def test_daemons_of_nodes_and_clients_end_with_the_command(number, tmp_path):
    (tmp_path / "node.py").write_text(NODE)
    (tmp_path / "client.py").write_text(CLIENT)
    (tmp_path / "t.toml").write_text(TARGET)
    (scratch := tmp_path / "scratch").mkdir()
    command = [Path(sys.executable).with_name("quorate"), "stress", "t.toml", "--json=out.json"]
    with subprocess.Popen(
        [*command, "--time-limit=600"],
        cwd=tmp_path,
        env={**os.environ, "TMPDIR": str(scratch)},
        start_new_session=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    ) as process:
        try:
            wait_for(lambda: [*map(state, descendants(process.pid))].count("T") == 2)
            wait_for((tmp_path / "forked").exists)
            family = descendants(process.pid)
        finally:
            os.killpg(process.pid, number)
    wait_for(lambda: {*map(state, family)} == {"Z"})
    assert not [*scratch.iterdir()]
    if number != signal.SIGKILL:
        found = json.loads((tmp_path / "out.json").read_text())
        assert process.returncode == 3
        assert (found["verdict"], found["interrupted"]) == ("showed nothing", True)
