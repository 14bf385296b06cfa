"""HTTP templates: an operation has failed only if the target says so."""

from __future__ import annotations

import socket
import threading
from contextlib import closing, suppress
from http.client import HTTPException

import pytest

from quorate.checkers.code.stress import ClientCall, Endpoint, Refused
from quorate.checkers.code.stress.calls import HOST
from quorate.checkers.code.stress.clients import HistoryWriter
from quorate.checkers.code.stress.http_client import HttpRequestTemplate, HttpTemplateClient
from quorate.checkers.code.stress.loopback import NonLoopbackAddress

REQUESTS = {
    "read": HttpRequestTemplate("/{key}", result="kvs.0", missing=[404], refused=[503]),
    "write": HttpRequestTemplate("/{key}/{session}/{sequence}/{value}", "PUT", refused=[503]),
    "session": HttpRequestTemplate("/session"),
}


def said(status, body="", headers=""):
    return f"HTTP/1.0 {status}\r\n{headers}\r\n{body}"


def perform(call, *answers, asked=None, requests=REQUESTS, times=1):
    """Make a call at a server that gives these answers, each over a connection of its own."""

    def serve():
        for answer in answers:
            with suppress(OSError), server.accept()[0] as link:
                (asked if asked is not None else []).append(link.recv(4096).split()[1].decode())
                link.sendall(answer.encode())

    with socket.create_server((HOST, 0)) as server:
        ports = {"http": server.getsockname()[1]}
        threading.Thread(target=serve, daemon=True).start()
        node = Endpoint("n1", ports, 30, others={"n1": ports}, routes={9: ports["http"]})
        with closing(HttpTemplateClient(requests, "http", node)) as client:
            for _ in range(times - 1):
                client.perform(call)
            return client.perform(call)


def test_results():
    assert perform(ClientCall("read", 1), said(200, '{"kvs": [7]}')) == 7
    assert perform(ClientCall("read", 1), said(404)) is None
    with pytest.raises(Refused):
        perform(ClientCall("read", 1), said(503))


@pytest.mark.parametrize(
    "answer",
    [
        *(said(500), said(400), said(200, "{}"), said(200), "", "nonsense"),
        said(200, '{"kvs": [7]}', "Content-Length: 99\r\n"),
        said(307, headers=f"Location: http://{HOST}:10/\r\n"),
    ],
)
def test_all_else_is_unknown(answer):
    with pytest.raises((OSError, HTTPException)):
        perform(ClientCall("read", 1), answer)


@pytest.mark.parametrize(("status", "body"), [(404, ""), (502, "upstream said HTTP 404")])
def test_an_unlisted_status_is_noted_whatever_the_body_says(tmp_path, status, body):
    requests = {"read": HttpRequestTemplate("/{key}")}
    with pytest.raises(HTTPException) as raised:
        perform(ClientCall("read", 1), said(status, body), requests=requests)
    with closing(HistoryWriter(tmp_path / "history")) as journal:
        journal.blame(raised.value, "read")
    assert journal.unlisted_statuses == {status}


def test_redirections_stay_among_the_nodes():
    there = said(307, headers=f"Location: http://{HOST}:9/x\r\n")
    assert perform(ClientCall("read", 1), there, said(200, '{"kvs": [7]}')) == 7
    with pytest.raises(NonLoopbackAddress):
        perform(ClientCall("read", 1), there.replace(f"{HOST}:9", "node.invalid:10"))


def test_a_refusal_after_a_lost_answer_is_no_failure(monkeypatch):
    monkeypatch.setattr("quorate.checkers.code.stress.http_client.time.sleep", lambda _: None)
    asked = []
    with pytest.raises(HTTPException):
        perform(ClientCall("write", 1, 5), said(200, "42"), "", *[said(503)] * 4, asked=asked)
    assert asked == ["/session", *["/1/42/1/5"] * 5]


def test_a_client_that_is_its_own_session_uses_no_number_twice():
    asked = []
    requests = {"read": HttpRequestTemplate("/{client}/{sequence}", missing=[410])}
    perform(ClientCall("read", 1), said(410), said(410), asked=asked, requests=requests, times=2)
    assert asked == ["/0/1", "/0/2"]


@pytest.mark.parametrize(
    ("template", "body", "result"),
    [
        ({}, "", True),
        ({"refused": [409]}, '{"version": 3}', True),
        ({"refused": [409]}, "false", False),
        ({"refused": [503]}, "mismatch", "mismatch"),
        ({"result": "ok"}, '{"ok": null}', None),
    ],
)
def test_a_status_alone_says_that_a_cas_has_happened_only_if_nothing_else_can(
    template, body, result
):
    requests = {"cas": HttpRequestTemplate("/{key}", **template)}
    assert perform(ClientCall("cas", 1, (2, 3)), said(200, body), requests=requests) == result


def test_a_request_without_a_sequence_gets_its_session_and_is_sent_once():
    asked = []
    requests = {**REQUESTS, "read": HttpRequestTemplate("/{key}/{session}")}
    with pytest.raises(HTTPException, match="HTTP 500"):
        perform(ClientCall("read", 1), said(200, "42"), said(500), asked=asked, requests=requests)
    assert asked == ["/session", "/1/42"]
