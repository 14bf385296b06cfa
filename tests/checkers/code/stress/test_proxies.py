"""The faults of a TCP link."""

from __future__ import annotations

import socket
import time
from contextlib import closing

import pytest

from quorate.checkers.code.stress.calls import HOST
from quorate.checkers.code.stress.links.proxies import FaultProxyNetwork
from quorate.checkers.code.stress.processes import socket_between
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.support.system import can_trace_processes


@pytest.fixture(params=["n1", None])
def link(request):
    """The proxies, and both ends of a connection from n1 to n2."""
    if request.param is None and not can_trace_processes():
        pytest.skip("only Linux tells which process has made a connection")
    proxies = FaultProxyNetwork(lambda port, remote: "n1" if socket_between(port, remote) else None)
    with closing(proxies), socket.create_server((HOST, 0)) as server:
        port = proxies.port(request.param, "n2", server.getsockname()[1])
        with socket.create_connection((HOST, port), 30) as near, server.accept()[0] as far:
            far.settimeout(30)
            yield proxies, near, far


def is_quiet(end):
    time.sleep(0.05)
    end.setblocking(False)
    with pytest.raises(BlockingIOError):
        end.recv(1)
    end.settimeout(30)
    return True


def test_a_cut_holds_one_direction_until_it_heals(link):
    proxies, near, far = link
    cut = ScheduledFault(1, "one_way", 0, 1, ("n1",), (("n1", "n2"),))
    proxies.run(proxies.switch(cut, on=True))
    near.sendall(b"a")
    near.shutdown(socket.SHUT_WR)
    far.sendall(b"b")
    assert near.recv(1) == b"b"
    assert is_quiet(far)
    proxies.run(proxies.switch(cut, on=False))
    assert (far.recv(1), far.recv(1)) == (b"a", b"")


def test_a_delay(link):
    proxies, near, far = link
    proxies.run(
        proxies.switch(ScheduledFault(1, "delay", 0, 1, links=(("n2", "n1"),), amount=99), on=True)
    )
    far.sendall(b"b")
    near.sendall(b"a")
    assert far.recv(1) == b"a"
    assert is_quiet(near)


def test_nothing_of_a_silenced_node_ever_arrives(link):
    proxies, near, far = link
    proxies.run(proxies.silence("n2"))
    far.sendall(b"acknowledged")
    far.shutdown(socket.SHUT_WR)
    assert is_quiet(near)
    proxies.run(proxies.revive("n2"))
    with pytest.raises(ConnectionResetError):
        near.recv(1)
