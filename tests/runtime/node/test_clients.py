"""One real node, and clients that behave well or badly."""

import json
import re
import socket
import sys
import urllib.request
from contextlib import ExitStack

import pytest
from prometheus_client.parser import text_string_to_metric_families

from quorate.runtime.node.cluster import LocalCluster, free_ports
from quorate.tests.runtime.node.nodes import PATIENCE, answer, leader_of

LIMITS = ["--set=request_seconds=2", "--set=max_connections=20", "--set=max_request_bytes=5000"]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    with LocalCluster("raft", {"n1": None}, tmp_path_factory.mktemp("one"), LIMITS) as cluster:
        yield leader_of(cluster.nodes)
        assert cluster.nodes[0].stop() == 0
        assert len(cluster.nodes[0].output.read_text().splitlines()) == 2  # founded, ready


def connect(node):
    return socket.create_connection(("127.0.0.1", node.port), timeout=PATIENCE)


def statuses(link):
    """The statuses of all answers until the node closes the connection."""
    with link.makefile("rb") as stream:
        return [int(one) for one in re.findall(rb"HTTP/1.1 (\d+)", stream.read())]


def put(body, path=b"/kv/k", more=b"Connection: close\r\n"):
    return b"PUT %b HTTP/1.1\r\n%bContent-Length: %d\r\n\r\n%b" % (path, more, len(body), body)


@pytest.mark.skipif(sys.platform != "linux", reason="the rules for TIME_WAIT are those of Linux")
def test_a_free_port_is_kept_for_its_server():
    address = "127.0.0.1", free_ports(1)[0]
    with socket.socket() as other, pytest.raises(OSError, match="in use"):
        other.bind(address)
    socket.create_server(address).close()


def test_get_put_and_compare_and_set(node):
    path = "/kv/a%2F%C3%BC"
    first = {"x": [1, "ü"], "y": 10**30}
    assert answer(node, "GET", path) == (200, {"value": None})
    assert answer(node, "PUT", path, {"value": first}) == (200, {"ok": True})
    refused = answer(node, "POST", f"{path}/cas", {"expect": None, "value": 2})
    assert refused == (200, {"ok": False, "value": first})
    swap = {"expect": dict(reversed(first.items())), "value": 2}
    assert answer(node, "POST", f"{path}/cas", swap) == (200, {"ok": True})
    assert answer(node, "GET", path) == (200, {"value": 2})


def test_head_is_answered_like_get_without_the_body(node):
    with connect(node) as link, link.makefile("rb") as stream:
        link.sendall(b"HEAD /health HTTP/1.1\r\nConnection: close\r\n\r\n")
        assert re.fullmatch(rb"HTTP/1.1 200 [^{]*\r\n\r\n", stream.read())


BAD = {
    "not HTTP": (b"\x16\x03\x01 hello\r\n\r\n", 400),
    "not JSON": (put(b"{"), 400),
    "not UTF-8": (put(b'{"value":"\xff"}'), 400),
    "half a character": (put(b'{"value":"\\ud800"}'), 400),
    "too deep": (put(b'{"value":%b%b}' % (b"[" * 2000, b"]" * 2000)), 400),
    "a misspelt field": (put(b'{"value":1,"sesion":1}'), 400),
    "no sequence": (put(b'{"value":1,"session":1}'), 400),
    "a huge sequence": (put(b'{"value":1,"session":1,"sequence":%d}' % 2**70), 400),
    "no such session": (put(b'{"value":1,"session":99,"sequence":1}'), 410),
    "a bad key": (put(b'{"value":1}', b"/kv/%ff"), 400),
    "no route": (put(b"", b"/kv/"), 404),
    "a wrong method": (put(b"", b"/health"), 405),
    "from a web page": (put(b'{"value":1}', more=b"Origin: null\r\n"), 403),
    "a large body": (put(b"1" * 300_000), 413),
    "large chunks": (
        b"PUT /kv/k HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + b"1\r\nx\r\n" * 6000,
        413,
    ),
    "large headers": (b"GET / HTTP/1.1\r\nX: " + b"x" * 50_000, 431),
}


def test_bad_requests_get_an_error_and_change_nothing(node):
    for name, (request, status) in BAD.items():
        with connect(node) as link:
            link.sendall(request)
            assert statuses(link) == [status], name
    assert answer(node, "GET", "/kv/k") == (200, {"value": None})


def test_a_pipeline_is_answered_in_order_up_to_its_first_fault(node):
    with connect(node) as link:
        good = put(b'{"value":1}', b"/kv/p", b"")
        bad = put(b"?", more=b"")
        link.sendall(good + bad + good + b"junk\r\n" + good)
        assert statuses(link) == [200, 400, 200, 400]


@pytest.mark.slow
def test_slow_clients_keep_nobody_out(node):
    with ExitStack() as stack:
        regular = stack.enter_context(connect(node))
        regular.sendall(put(b'{"value":1}', b"/kv/s", b""))
        assert regular.recv(1000).startswith(b"HTTP/1.1 200")
        for _ in range(60):
            slow = stack.enter_context(connect(node))
            slow.sendall(put(b'{"value":3}', b"/kv/s")[:-1])
        assert node.request("GET", "/health")[1]["connections"] <= 20
        regular.sendall(put(b'{"value":2}', b"/kv/s"))
        assert statuses(regular) == [200]
        assert statuses(slow) == [408]
    assert answer(node, "GET", "/kv/s") == (200, {"value": 2})


def test_metrics_are_for_prometheus(node):
    answer(node, "PUT", "/kv/m", {"value": 1})
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{node.port}/metrics") as page:
        families = list(text_string_to_metric_families(page.read().decode()))
    found = {(one.name, json.dumps(one.labels)): one.value for f in families for one in f.samples}
    assert found["quorate_request_seconds_count", '{"status": "200"}'] >= 1
    assert found["quorate_sync_seconds_count", "{}"] >= 2
    assert found["quorate_term", "{}"] == 1
