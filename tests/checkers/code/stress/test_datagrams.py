"""The faults of a UDP link, and nodes that talk in datagrams."""

from __future__ import annotations

import socket
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from quorate.checkers.code.stress.calls import HOST
from quorate.checkers.code.stress.links import datagrams
from quorate.checkers.code.stress.links.network import UNKNOWN
from quorate.checkers.code.stress.links.proxies import FaultProxyNetwork, free_port
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.stress.runs import events, isolate, strike, troubles, wait_for
from quorate.tests.depth import when_deep

THERE = "n1", "n2"
BACK = "n2", "n1"


class Pair:
    """The sockets of n1 and n2, and the address by which each reaches the other."""

    def __init__(self, stack, *, is_shared):
        self.stack = stack
        self.owners = {}
        network = FaultProxyNetwork(lambda *_: "n1", self.owners.get)
        self.network = stack.enter_context(closing(network))
        _, self.near = self.sockets("n1")
        self.listener, self.far = self.sockets("n2")
        self.there = (
            HOST,
            network.port(None if is_shared else "n1", "n2", self.far.getsockname()[1]),
        )
        self.back = (
            HOST,
            network.port(None if is_shared else "n2", "n1", self.near.getsockname()[1]),
        )

    def sockets(self, node):
        stream, end = map(self.stack.enter_context, free_port())
        end.settimeout(30)
        self.owners[end.getsockname()[1]] = node
        return stream, end

    def send_under(self, fault, data):
        self.network.run(self.network.switch(fault, on=True))
        self.near.sendto(data, self.there)
        wait_for(lambda: fault in self.network.struck)
        self.network.run(self.network.switch(fault, on=False))


@pytest.fixture(params=[False, True], ids=["own", "shared"])
def pair(request):
    with ExitStack() as stack:
        yield Pair(stack, is_shared=request.param)


def test_a_datagram_comes_whole_from_the_address_of_its_sender(pair):
    for data in (b"", bytes(65_507)):
        pair.near.sendto(data, pair.there)
        assert pair.far.recvfrom(1 << 16) == (data, pair.back)
    pair.far.sendto(b"reply", pair.back)
    assert pair.near.recvfrom(9) == (b"reply", pair.there)
    assert pair.network.passed == {THERE: 2, BACK: 1}


def test_the_same_port_carries_tcp(pair):
    pair.listener.listen()
    with socket.create_connection(pair.there, 30) as near, pair.listener.accept()[0] as far:
        near.sendall(b"t")
        pair.near.sendto(b"u", pair.there)
        assert (far.recv(9), pair.far.recv(9)) == (b"t", b"u")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "arrived"),
    [
        (ScheduledFault(1, "one_way", 0, 1, ("n1",), (THERE,)), [b"b"]),
        (ScheduledFault(1, "delay", 0, 1, ("n1",), (THERE,), amount=999), [b"b"]),
        (ScheduledFault(1, "loss", 0, 1, amount=1), [b"b"]),
        (ScheduledFault(1, "duplicate", 0, 1, amount=1), [b"a", b"a", b"b"]),
        (ScheduledFault(1, "slow", 0, 1, amount=1), [b"a", b"b"]),
    ],
)
def test_a_fault_strikes_a_datagram(pair, fault, arrived):
    pair.send_under(fault, b"a")
    pair.near.sendto(b"b", pair.there)
    assert sorted(pair.far.recv(9) for _ in arrived) == arrived


def test_a_reply_meets_the_faults_of_the_way_back(pair):
    network = pair.network
    cut = ScheduledFault(1, "one_way", 0, 1, ("n2",), (BACK,))
    network.run(network.switch(cut, on=True))
    _, asker = pair.sockets("n1")
    asker.connect(pair.there)
    asker.send(b"?")
    _, sender = pair.far.recvfrom(9)
    pair.far.sendto(b"lost", sender)
    wait_for(lambda: cut in network.struck)
    network.run(network.switch(cut, on=False))
    pair.far.sendto(b"kept", sender)
    assert asker.recv(9) == b"kept"


def test_a_held_datagram_waits(pair):
    pair.network.run(pair.network.hold(frozenset([THERE])))
    pair.near.sendto(b"a", pair.there)
    wait_for(lambda: pair.network.waiting[THERE])
    pair.network.run(pair.network.hold(frozenset()))
    assert pair.far.recv(9) == b"a"


def test_a_held_datagram_dies_with_its_sender(pair):
    network = pair.network
    network.run(network.hold(frozenset([THERE])))
    pair.near.sendto(b"held", pair.there)
    wait_for(lambda: network.waiting[THERE])
    network.run(network.silence("n1"))
    network.run(network.revive("n1"))
    network.run(network.hold(frozenset()))
    pair.near.sendto(b"new", pair.there)
    assert pair.far.recv(9) == b"new"


@pytest.mark.slow
@pytest.mark.parametrize("owner", ["n1", UNKNOWN])
def test_nothing_gets_past_a_cut_or_out_of_a_dying_node(pair, owner):
    pair.owners[pair.near.getsockname()[1]] = owner
    pair.send_under(isolate("n1", 0, 1), b"cut")
    pair.network.run(pair.network.silence("n1"))
    pair.near.sendto(b"torn", pair.there)
    pair.network.run(pair.network.revive("n1"))
    pair.near.sendto(b"new", pair.there)
    assert pair.far.recv(9) == b"new"


def test_only_idle_return_addresses_are_given_up(pair, monkeypatch):
    monkeypatch.setattr(datagrams, "MOST_RETURN_ROUTES", 2)
    busy, *others = (pair.sockets("n1")[1] for _ in range(9))
    descriptors = len([*Path("/proc/self/fd").iterdir()])
    seen = set()
    for other in others:
        busy.sendto(b"", pair.there)
        seen.add(pair.far.recvfrom(9)[1])
        other.sendto(b"", pair.there)
        pair.far.recv(9)
    assert len(seen) == 1
    assert len([*Path("/proc/self/fd").iterdir()]) <= descriptors + 2


TARGET = """
rate = 60
client = { port = "http", read = { path = "/{key}" }, write = { path = "/{key}/{value}" } }

[nodes]
command = ["{python}", "-S", "store.py", "{node}", "{port.http}", "{port.peer}", "PRIMARY"]
ports = ["peer", "http"]
files."store.py" = '''
import os, socket, sys, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

node, http, own, primary = sys.argv[1:]
os.symlink(own, "port")
inbox = socket.socket(type=socket.SOCK_DGRAM)
inbox.bind(("127.0.0.1", int(own)))

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with socket.socket(type=socket.SOCK_DGRAM) as link:
            link.settimeout(0.3)
            link.sendto(self.path.encode(), ("{host}", int(primary or os.readlink("../n1/port"))))
            self.wfile.write(b"HTTP/1.0 200\\r\\n\\r\\n" + link.recv(99))

threading.Thread(target=ThreadingHTTPServer(("{host}", int(http)), Handler).serve_forever).start()
data = {}
while True:
    request, sender = inbox.recvfrom(99)
    key, _, value = request[1:].partition(b"/")
    data[key] = value or data.get(key, b"null")
    inbox.sendto(data[key], sender)
'''
"""


@pytest.mark.slow
@pytest.mark.usefixtures("quorate")
@pytest.mark.parametrize("primary", ["{n1.peer}", *when_deep("{n1.public.peer}")])
def test_a_store_works_through_its_links(primary):
    def serves_everywhere(found):
        served = {event["node"] for event in events(found) if event["type"] == "ok"}
        return len(served) == 3 and not found.reason

    Path("udp.toml").write_text(TARGET.replace("PRIMARY", primary))
    faults = [isolate("n1", 0, 0.5), ScheduledFault(1, "loss", 0, 0.5, amount=1)]
    found = strike("udp.toml", faults, 1.5, until=serves_everywhere)
    assert not troubles(found)
    assert [injected.struck for injected in found.injected] == [True, True]
    assert OmissionKind.BYPASSED_LINK not in {gap.kind for gap in found.gaps}
    assert OmissionKind.DATAGRAM_FAULTS.of("slow, duplicate") in found.gaps


@pytest.mark.slow
@pytest.mark.usefixtures("quorate")
def test_datagrams_past_the_links_are_a_doubt():
    Path("udp.toml").write_text(TARGET.replace("PRIMARY", ""))
    found = strike("udp.toml", [isolate("n1", 0, 0.5)], 1)
    assert "no datagram passed a link to or from these UDP ports" in found.reason
