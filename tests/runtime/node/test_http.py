"""HTTP as RFC 9110 and 9112 describe it, and as the usual clients speak it."""

import http.client
import json
import re
import shutil
import socket
import subprocess
from contextlib import closing
from email.utils import parsedate_to_datetime

import pytest

from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.node.http_head import RequestHead
from quorate.runtime.node.request import HttpRequest
from quorate.runtime.node.service import route
from quorate.tests.depth import when_deep
from quorate.tests.runtime.node.nodes import PATIENCE, leader_of
from quorate.tests.runtime.node.test_clients import connect, put, statuses
from quorate.tests.runtime.node.test_driver import drive

VALUE = b'{"value":1}'
CHUNKS = b'4;a=b\r\n{"va\r\n7\r\nlue":1}\r\n0\r\nOrigin: x\r\nExpect: y\r\n\r\n'
CHUNKED = b"Transfer-Encoding: chunked"
H2C = b"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    folder = tmp_path_factory.mktemp("one")
    patient = [f"--set=request_seconds={PATIENCE}"]
    with LocalCluster("raft", {"n1": None}, folder, patient) as cluster:
        yield leader_of(cluster.nodes)
        assert cluster.nodes[0].stop() == 0
        assert len(cluster.nodes[0].output.read_text().splitlines()) == 2  # founded, ready


def message(line, *fields, body=b""):
    return b"\r\n".join([line, *fields, b"", body])


def get(*fields, target=b"/kv/h"):
    return message(b"GET %b HTTP/1.1" % target, *fields)


def write(*fields, body=VALUE, version=b"1.1"):
    length = [] if b"Transfer" in b"".join(fields) else [b"Content-Length: %d" % len(body)]
    return message(b"PUT /kv/h HTTP/" + version, *fields, *length, body=body)


def exchange(node, data):
    """All that the node answers to a client that then closes its sending side."""
    with connect(node) as link, link.makefile("rb") as stream:
        link.sendall(data)
        link.shutdown(socket.SHUT_WR)
        return stream.read()


ANSWERS = {
    "an upgrade": (get(H2C) + get(), [200, 200]),
    "an upgrade with a body": (write(H2C) * 2 + get(), [200] * 3),
    "an upgrade with chunks": (write(H2C, CHUNKED, body=CHUNKS) + get(), [200, 200]),
    "an upgrade and close": (get(b"Connection: upgrade, close", b"Upgrade: x") + get(), [200]),
    "an absolute target": (get(target=b"HTTP://a:1/kv/h?") + get(target=b"http://a"), [200, 200]),
    "a query": (get(target=b"/kv/h?revision=1") + get(target=b"/health?probe"), [400, 200]),
    "another scheme": (get(target=b"ftp://a/kv/h"), [400]),
    "a fragment": (get(target=b"/kv/h#x"), [400]),
    "a star": (message(b"OPTIONS * HTTP/1.1") + get(target=b"*"), [200, 400]),
    "hosts": (get(b"Host: [::1]:80") + get(b"Host: a", b"Host: a"), [200, 400]),
    "names of loopback": (get(b"Host: LocalHost:1") + get(b"Host: 127.0.0.2"), [200, 200]),
    "a foreign host": (get(b"Host: example.org:8001"), [403]),
    "a host that begins like ours": (get(b"Host: 127.0.0.1.example.org"), [403]),
    "a bad host": (get(b"Host: a b"), [400]),
    "empty lines first": (b"\r\n" + get(), [200]),
    "chunks and trailers": (write(CHUNKED, body=CHUNKS) + get(), [200, 200]),
    "a bad chunk": (write(CHUNKED, body=b"x\r\n"), [400]),
    "endless trailers": (write(CHUNKED, body=b"0\r\n" + b"A: b\r\n" * 9000), [431]),
    "two lengths": (write(b"Content-Length: 3"), [400]),
    "a length and chunks": (write(CHUNKED, b"Content-Length: 3", body=CHUNKS), [400]),
    "a negative length": (get(b"Content-Length: -1"), [400]),
    "a space before the colon": (get(b"Content-Length : 0"), [400]),
    "chunks in HTTP/1.0": (write(CHUNKED, body=CHUNKS, version=b"1.0"), [400]),
    "no last coding": (write(b"Transfer-Encoding: gzip"), [400]),
    "another coding": (write(b"Transfer-Encoding: gzip, chunked", body=CHUNKS), [501]),
    "a compressed body": (write(b"Content-Encoding: gzip"), [415]),
    "a condition": (write(b"If-None-Match: *"), [412]),
    "a part": (write(b"Content-Range: bytes 0-10/20"), [400]),
    "another expectation": (write(b"Expect: luck"), [417]),
    "too much to continue": (get(b"Expect: 100-continue", b"Content-Length: 9999999"), [413]),
    "no interim answer in HTTP/1.0": (write(b"Expect: 100-continue", version=b"1.0")[:-1], []),
    "HTTP/1.0 closes": (write(version=b"1.0") * 2, [200]),
    "nothing after close": (get(b"Connection: close") + get() * 9000, [200]),
    "a pipeline": ((write() + get()) * 20 + get()[:9], [200] * 40),
    "a long path": (get(target=b"/" * 30_000), [414]),
    "an unknown method": (message(b"BREW / HTTP/1.1"), [501]),
    "a tunnel": (message(b"CONNECT a:1 HTTP/1.1"), [501]),
    "HTTP/2": (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", [505]),
    "HTTP/3": (message(b"GET / HTTP/3.0"), [505]),
}


def test_the_status_of_each_request(node):
    found = {
        name: [*map(int, re.findall(rb"HTTP/1.1 (\d+)", exchange(node, data)))]
        for name, (data, _) in ANSWERS.items()
    }
    assert found == {name: wanted for name, (_, wanted) in ANSWERS.items()}


def test_with_tls_a_node_may_have_any_name():
    head = RequestHead("GET", b"/kv/h", "1.1", [(b"Host", b"example.org")])
    assert head.check(has_tls=True) == (0, False)


def test_a_write_with_a_query_has_no_effect(node):
    status, said = node.request("PUT", "/kv/lease?ttl=5", {"value": 1})
    assert (status, said) == (400, {"error": "unknown query parameter 'ttl' (allowed: none)"})
    assert node.request("GET", "/kv/lease") == (200, {"value": None})


def test_a_new_member_has_no_unknown_fields(node):
    member = {"node": "n1", "address": f"127.0.0.1:{node.peer_port}", "voter": False}
    assert node.request("POST", "/members", member)[0] == 400


def test_a_users_route_judges_its_own_query_unless_it_names_its_parameters(tmp_path):
    def scenario(node, _, left):
        for path, more in {"/any": {}, "/named": {"query": ["a"]}}.items():
            handler = eval("lambda request: request.path", {"__name__": "users_file"})
            node.route("GET", path, route("GET", path, **more)(handler))
        for path in ("/any?b=1", "/named?a=1", "/named?a=1&b"):
            node.dispatch(HttpRequest("GET", path, b"", lambda _, status, __: left.append(status)))

    assert drive(tmp_path, scenario)[1] == [200, 200, 400]


def test_an_upgrade_may_arrive_byte_by_byte(node):
    with connect(node) as link:
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in write(H2C):
            link.send(bytes([byte]))
            node.request("GET", "/") if byte == ord("\n") else None  # The node has read it.
        link.shutdown(socket.SHUT_WR)
        assert statuses(link) == [200]


def test_the_fields_of_answers(node):
    kept = exchange(node, write(b"Connection: keep-alive", version=b"1.0") + get())
    assert kept.count(b"HTTP/1.1 200") == 2
    assert b"Connection: keep-alive\r\n" in kept
    assert exchange(node, message(b"HEAD / HTTP/1.1", b"Origin: x")).endswith(b"\r\n\r\n")
    with closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=PATIENCE)) as link:
        for method, status in {"PATCH": 405, "OPTIONS": 200}.items():
            link.request(method, "/health")
            with link.getresponse() as answer:
                assert (answer.status, answer.headers["Allow"]) == (status, "GET, HEAD, OPTIONS")
                assert parsedate_to_datetime(answer.headers["Date"]).tzname() == "UTC"
                assert json.load(answer)
        link.request("PUT", "/kv/python", iter([b'{"value"', b":7}"]))
        assert json.load(link.getresponse()) == {"ok": True}


def test_a_client_is_asked_for_its_body_after_the_answers_before(node):
    with connect(node) as link, link.makefile("rb") as stream:
        asking = put(VALUE, more=b"Expect: 100-Continue\r\nConnection: close\r\n")
        link.sendall(write() + asking.removesuffix(VALUE))
        assert stream.readline().startswith(b"HTTP/1.1 200")
        assert b"HTTP/1.1 100 Continue\r\n" in iter(stream.readline, b"")
        link.sendall(VALUE)
        assert stream.read().startswith(b"\r\nHTTP/1.1 200")


JAVA = """
import java.net.URI;
import java.net.http.*;

public class Client {
    public static void main(String[] words) throws Exception {
        var client = HttpClient.newHttpClient();
        var value = HttpRequest.BodyPublishers.ofString(words[1]);
        var chunks = HttpRequest.BodyPublishers.fromPublisher(value);
        var to = HttpRequest.newBuilder(URI.create(words[0]));
        for (var one : new HttpRequest.Builder[] {
            to.copy().PUT(value), to.copy().PUT(chunks).expectContinue(true), to
        }) System.out.print(client.send(one.build(), HttpResponse.BodyHandlers.ofString()).body());
    }
}
"""
JAVASCRIPT = """
const [url, body] = process.argv.slice(1);
const show = async (options) => process.stdout.write(await (await fetch(url, options)).text());
show({method: "PUT", body})
    .then(() => show({method: "PUT", body: new Blob([body]).stream(), duplex: "half"}))
    .then(() => show());
"""


@pytest.mark.parametrize("program", ["curl", *when_deep("node", "java")])
def test_a_usual_client_writes_whole_and_in_chunks_and_reads(node, program, tmp_path):
    if not shutil.which(program):
        pytest.skip(f"{program} is not installed")
    url = f"http://127.0.0.1:{node.port}/kv/{program}"
    body = f'{{"value":"{program}"}}'
    (tmp_path / "Client.java").write_text(JAVA)
    plain = ["-s", "--noproxy", "*", "--http2", url]
    sent = [*plain, "-X", "PUT", "-d", body]
    chunks = ["-H", CHUNKED.decode(), "-H", "Expect: 100-continue"]
    words = {
        "curl": ["-q", *sent, "--next", *sent, *chunks, "--next", *plain],
        "node": ["-e", JAVASCRIPT, url, body],
        "java": ["Client.java", url, body],
    }[program]
    ran = subprocess.run(
        [program, *words], cwd=tmp_path, capture_output=True, text=True, check=False, timeout=300
    )
    assert ran.stdout.split() == ['{"ok":true}', '{"ok":true}', body], ran.stderr
