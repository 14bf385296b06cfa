"""Joining a cluster, and refusing one."""

import os
import signal
import socket
import subprocess
import sys
import threading
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from quorate.support.errors import UsageError
from quorate.support.processes import ProcessPool
from quorate.support.ray.connection import connect, require_quorate, version, watching
from quorate.tests.depth import when_deep
from quorate.tests.support.ray.isolated import (
    alone,
    another_node,
    attempts_to_leave,
    on_two_nodes,
    private_folder,
)
from quorate.tests.support.ray.tasks import seen


@pytest.mark.parametrize(
    ("address", "advice"),
    [
        ("ray://127.0.0.1:10001", "too slow.*--cluster 127.0.0.1:6379"),
        ("", "write `local`, `auto`, or HOST:PORT"),
        ("localhost", "HOST:PORT"),
        ("127.0.0.1:70000", "HOST:PORT"),
        ("http://127.0.0.1:8265", "HOST:PORT"),
    ],
)
def test_a_malformed_address_is_refused_with_what_to_write(address, advice, monkeypatch):
    monkeypatch.setitem(sys.modules, "ray", None)  # whatever goes wrong, Ray does not start here
    with pytest.raises(UsageError, match=advice), connect(address):
        pass


@pytest.mark.parametrize(
    ("minor", "advice"),
    [(14, r"pip install .*\[cluster\]"), (15, r"no release for Python 3\.15: use 3\.14$")],
)
def test_without_ray_the_error_says_how_to_get_it(minor, advice, monkeypatch):
    monkeypatch.setitem(sys.modules, "ray", None)
    monkeypatch.setattr(
        "quorate.support.ray.connection.sys", SimpleNamespace(version_info=(3, minor, 0))
    )
    with pytest.raises(UsageError, match=advice), connect("local"):
        pass


@alone
def test_an_address_without_a_cluster_is_refused():
    def refusal(address):
        with pytest.raises(UsageError) as caught, connect(address):
            pass
        return str(caught.value)

    def answer():
        with web.accept()[0] as line:
            line.recv(100)
            line.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")

    with socket.create_server(("127.0.0.1", 0)) as web:
        address = f"127.0.0.1:{web.getsockname()[1]}"
        threading.Thread(target=answer).start()
        assert "not the port of Ray's head" in refusal(address)
    dead = f"--cluster {address}: no Ray cluster answers there (Connection refused)"
    assert refusal(address) == dead
    assert "Ray does not run on this machine" in refusal("auto")
    assert "RAY_BACKEND_LOG_LEVEL" not in os.environ
    assert attempts_to_leave() == 0


@alone
def test_the_loss_of_the_head_is_an_error_and_no_verdict():
    def work(_):
        head = socket.create_server(("127.0.0.1", 0))
        with watching(f"127.0.0.1:{head.getsockname()[1]}", 0.2):
            head.accept()[0].close()
            head.close()
            signal.pause()

    (ended,) = ProcessPool(capture=True).run(work, [None])
    assert str(ended.error) == "exit status 2"
    assert ended.error.last_line.endswith("is gone")


@pytest.mark.slow
@on_two_nodes
def test_a_new_driver_joins_in_silence_and_needs_the_token(tmp_path):
    def driver(**environment):
        command = [sys.executable, "-P", "-c", DRIVER, cluster.address]
        ran = subprocess.run(command, env=os.environ | environment, capture_output=True, text=True)
        return ran.stdout + ran.stderr

    with connect("local") as cluster:
        assert driver() == "2 machines\n"
        for token in ("", *when_deep("another")):
            refused = driver(RAY_AUTH_TOKEN=token, HOME=str(tmp_path))
            assert refused.startswith(f"--cluster {cluster.address}: the Ray cluster there refuses")
            assert refused.count("\n") == 1
    assert attempts_to_leave() == 0


DRIVER = """
import signal, sys
from quorate.support.ray.connection import UsageError, connect
signal.signal(signal.SIGTERM, lambda *_: print(len(cluster.machines()), "machines"))
try:
    with connect(sys.argv[1]) as cluster:
        signal.raise_signal(signal.SIGTERM)
except UsageError as error:
    print(error)
"""


@pytest.mark.slow
@on_two_nodes
def test_nested_use_shares_the_connection_and_lists_the_machines():
    with connect("local") as outer:
        with connect(outer.address) as inner:
            assert inner is outer
        machines = outer.machines()
    assert sorted(one.cores for one in machines) == [1, 2]
    assert all(one.memory > 1 << 20 for one in machines)
    assert len({one.node_id for one in machines}) == 2
    assert signal.getsignal(signal.SIGTERM) is signal.SIG_DFL
    assert attempts_to_leave() == 0


@on_two_nodes
def test_each_machine_runs_tasks_and_none_sees_the_private_folder():
    import ray

    with connect("local") as cluster:
        for machine in cluster.machines():
            task = ray.remote(seen).options(scheduling_strategy=machine.placement())
            assert ray.get(task.remote(private_folder())) == (machine.node_id, False)


@pytest.mark.slow
def test_a_machine_with_this_quorate_is_accepted(monkeypatch):
    """The question to a machine runs in this process, so the test needs no cluster."""

    def task(function):
        return SimpleNamespace(options=lambda **_: SimpleNamespace(remote=function))

    answers = []

    def get(answer):
        answers.append(answer)
        return answer

    monkeypatch.setitem(sys.modules, "ray", SimpleNamespace(remote=lambda **_: task, get=get))
    require_quorate([Mock(cores=1)])
    assert answers == [version()]


@pytest.mark.slow
@on_two_nodes
def test_a_machine_without_this_quorate_is_refused_by_name(tmp_path):
    sources = tmp_path / "quorate/support/ray/connection.py"
    sources.parent.mkdir(parents=True)
    sources.write_text("raise ModuleNotFoundError")
    (tmp_path / "quorate/__init__.py").touch()
    with connect("local") as cluster, another_node(PYTHONPATH=str(tmp_path)) as node_id:

        def refusal():
            with pytest.raises(UsageError) as caught:
                require_quorate(cluster.machines())
            return str(caught.value)

        name = f"{socket.gethostname()} (node {node_id[:8]})"
        assert refusal() == f"{name} has no Quorate; install {version()} on every machine"
        sources.write_text("def version(): return 'Quorate 0.1.0 (sources 0)'")
        assert refusal().startswith(f"{name} has Quorate 0.1.0 (sources 0);")
